//! Problems that the metadata does not show, and the parts of the cluster that could not be examined.

use std::collections::BTreeMap;
use std::sync::Arc;

use kr_client::health::{BlockingTransaction, StuckRebalance};
use serde::{Deserialize, Serialize};

use crate::snapshot::{HiddenLists, Search, UnknownReason};

/// Latest results of the searches. Recordings store it after a base frame.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Diagnosis {
    /// Transactions that hang or may hang.
    pub transactions: Search<BlockingTransaction>,
    /// Rebalances that make no progress.
    pub rebalances: Search<StuckRebalance>,
    /// Lists that may be incomplete.
    pub hidden: HiddenLists,
    /// Groups that could not be described, with the reasons.
    pub undescribed: BTreeMap<Arc<str>, UnknownReason>,
}

impl Diagnosis {
    /// Returns a sentence for each reason why alarms may be missing.
    pub fn gaps(&self) -> Vec<String> {
        let hidden =
            [&self.hidden.topics, &self.hidden.groups].into_iter().flatten().map(ToString::to_string);
        let searches =
            [("hanging transactions", &self.transactions.gap), ("stuck rebalances", &self.rebalances.gap)];
        let unknown = |(what, gap): (&str, &Option<UnknownReason>)| {
            Some(format!("{what} may be missing: {}", gap.as_ref()?))
        };
        hidden.chain(searches.into_iter().filter_map(unknown)).collect()
    }
}
