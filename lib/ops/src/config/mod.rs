//! Configs of topics, brokers, groups and other resources: the effect of an edit, and its requests.

pub mod edit;
pub mod entity;
pub mod key_change;
pub mod unknown_key;
