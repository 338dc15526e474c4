//! Shows and changes configs of any resource, for `kr config` and the `config` verbs of topics, brokers, groups and client
//! metrics.

pub mod edit;
pub mod get;
pub mod pairs;
pub mod set;
