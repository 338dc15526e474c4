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

type ObservedNodes = ObservedValue<(NodeFacts, Option<UnknownReason>)>;

/// Result of the diagnosis. It is derived, so it does not affect whether two snapshots are equal.
#[derive(Clone, Debug, Default)]
pub struct CachedCauses(pub(super) OnceLock<Arc<[Cause]>>);

impl PartialEq for CachedCauses {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for CachedCauses {}
