//! Effective values of configs, their description and the validation of changes. [`kr_kafka::configs`] has the keys.
//!
//! A value is taken from the first of these sources: topic config, dynamic config of the broker, dynamic cluster-wide
//! default, static properties of the node, default of the key. Each broker source can contain a value for any synonym
//! of the key. Dynamic values are stored in the image, and only the controller changes them.

mod describe;
mod scope;
mod validate;

pub use describe::DescribeOptions;
pub use scope::Scope;
pub use validate::{validate_broker_change, validate_client_metrics, validate_group, validate_topic};
