//! Problems that the metadata does not show, and the latest diagnosis.

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};

use kr_health::nodes::NodeFacts;
use kr_health::{BlockingTransaction, Cause, GroupSummary, StuckRebalance};
use serde::{Deserialize, Serialize};

use crate::snapshot::shared::Shared;
use crate::snapshot::{HiddenLists, ObservedValue, Search, UnknownReason};

/// Latest results of the searches. Recordings store it after a base frame.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Diagnosis {
    /// Transactions that hang or may hang.
    pub transactions: Search<BlockingTransaction>,
    /// Rebalances that make no progress, in recordings of earlier releases.
    pub rebalances: Search<StuckRebalance>,
    /// Lists that may be incomplete.
    pub hidden: HiddenLists,
    /// Groups that could not be described, with the reasons.
    pub undescribed: BTreeMap<Arc<str>, UnknownReason>,
}

/// Latest results of the polls that cover all groups and nodes. Recordings store it after a base frame.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Watched {
    /// Summaries by group id.
    pub groups: Shared<BTreeMap<Arc<str>, Arc<GroupSummary>>>,
    /// Answers of single nodes, and the reason why failed disks may be missing.
    pub nodes: Option<Arc<ObservedNodes>>,
}

pub(super) type ObservedNodes = ObservedValue<(NodeFacts, Option<UnknownReason>)>;

/// Results that are computed on first use. They are derived, so they do not affect whether two snapshots are equal.
#[derive(Clone, Debug, Default)]
pub struct Derived {
    pub(super) causes: OnceLock<Arc<[Cause]>>,
    /// Shared with the clones that are drawn, so that only the first of them computes it.
    pub(super) groups: Arc<OnceLock<GroupOverview>>,
}

/// Facts that need a look at every listed group.
#[derive(Debug, Default)]
pub(super) struct GroupOverview {
    pub(super) unmeasured: usize,
    /// Result of [`super::ClusterState::is_group_calm`] for each group.
    pub(super) calm: Vec<bool>,
    /// Summaries that have an alarm, followed by the current ones that have a note.
    pub(super) problems: Vec<Arc<GroupSummary>>,
}

impl PartialEq for Derived {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for Derived {}
