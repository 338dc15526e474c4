//! Part of the cluster that the screen displays. The poller keeps it current.

use std::sync::Arc;

use kr_client::admin::TopicPartition;

/// Content of the screen, which determines what the poller requests.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DisplayedContent {
    /// Topics with displayed rows. Requires their Metadata and `min.insync.replicas`.
    pub topics: Vec<Arc<str>>,
    /// Partitions with displayed rows. Requires the end offsets of all replicas, and the ELR.
    pub partitions: Vec<TopicPartition>,
    /// True if the effect of a broker's failure is displayed. Requires `min.insync.replicas` of all topics.
    pub failure_effect: bool,
    /// True if the list of groups is shown.
    pub group_list: bool,
    /// Groups with displayed rows. Requires their members and offsets.
    pub groups: Vec<Arc<str>>,
    /// True if sizes are displayed. Requires log directories.
    pub sizes: bool,
    /// True if reassignments are displayed.
    pub moves: bool,
    /// True if the progress of a reassignment is displayed. Requires the sizes of its replicas.
    pub move_sizes: bool,
    /// True if alarms are displayed. Requires the polls of all groups, transactions and nodes.
    pub alarms: bool,
    /// True if the nodes of the development cluster are displayed.
    pub lab: bool,
    /// Topics whose record counts and rates are displayed. Requires their offsets and sizes.
    pub measured: Vec<Arc<str>>,
    /// True if the order or the filter of the list depends on the record counts or rates of all topics.
    pub measures_all: bool,
    /// True if the rates are for the overview, where they can be measured less often.
    pub measures_sum: bool,
    /// Topic whose configs are all displayed.
    pub configured: Option<Arc<str>>,
    /// True if the groups of a topic are displayed. Requires the committed offsets of all groups.
    pub readers: bool,
    /// True if the list of transactions is shown.
    pub transactions: bool,
    /// Selected transactional id.
    pub transaction: Option<Arc<str>>,
    /// True if the list of ACLs is shown.
    pub acls: bool,
}

impl DisplayedContent {
    /// Returns true if other objects are displayed, so that their polls must restart.
    pub fn has_other_objects_than(&self, other: &Self) -> bool {
        (&self.topics, &self.partitions, &self.groups, &self.configured)
            != (&other.topics, &other.partitions, &other.groups, &other.configured)
    }
}
