//! Selection of requests, for fault rules and the trace.
//!
//! A [`Selector`] is compared with the sender of a request ([`RequestInfo`]) and with the topics, groups and
//! transactional ids in it ([`Subject`]). `api::subjects` reads both from a request.

mod api;
mod request;
mod selector;

pub use api::Api;
pub use request::{RegistryRequest, RequestInfo, Source, Subject};
pub use selector::{Selector, SelectorError};

pub(crate) use request::NODE_SOFTWARE;
