//! Numbered checks of settings and single symptoms, and what they share with the checks in [`crate::problems`].

pub(crate) mod activity;
pub(crate) mod brokers;
pub(crate) mod check;
pub(crate) mod groups;
pub(crate) mod partitions;
pub(crate) mod quorum;
pub(crate) mod settings;
pub(crate) mod topic_skew;
