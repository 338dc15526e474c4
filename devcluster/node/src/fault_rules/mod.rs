//! Rules that inject faults into requests: errors, delays, throttling, silence and closed connections.
//!
//! A [`FaultRule`] describes a fault. [`FaultRules`] holds the rules of a cluster with their hits, and decides the
//! effects on a request. `api::faults` is the step of the request path that applies them, and
//! `api::rule_checks` checks a new rule against the table of APIs.

pub(crate) mod effects;
pub(crate) mod errors;
pub(crate) mod held;
mod rule;
mod rule_set;

pub use errors::ErrorName;
pub use rule::{Chance, FaultAction, FaultRule, RuleError};
pub use rule_set::{FaultRules, RuleState, RuleStatus};
