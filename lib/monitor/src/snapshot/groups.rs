//! Results of watching a group: its verdict, the findings, and start times that Kafka does not report.

use std::sync::Arc;

use kr_client::admin::TopicPartition;
use kr_health::{GroupVerdict, Since, StuckRebalance};
use serde::{Deserialize, Serialize};

/// Judgement of a group by the rules of `kr explain`, at the time of its details.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GroupReport {
    /// Protocol of the group, such as `classic`.
    pub group_type: Arc<str>,
    /// State according to the most important problem.
    pub verdict: GroupVerdict,
    /// Findings, problems first.
    pub findings: Vec<ReportedFinding>,
    /// Start of the state that the coordinator reports.
    pub state_since: Since,
    /// Rebalance that makes no progress.
    pub stuck: Option<StuckRebalance>,
    /// Consumed partitions in their order.
    pub partitions: Vec<PartitionReport>,
    /// Reason why the timestamps of unread records cannot be read.
    pub time_gap: Option<Arc<str>>,
}

/// Stored form of a [`kr_health::GroupFinding`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReportedFinding {
    /// True for an alarm. In recordings of earlier releases, true for any problem.
    pub is_problem: bool,
    /// Title.
    pub what: String,
    /// Supporting values.
    pub evidence: Vec<String>,
    /// Suggested fix.
    pub advice: String,
    /// Ids of the members that cause it.
    pub members: Vec<String>,
}

/// Owners and lag of a partition.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PartitionReport {
    /// Partition.
    pub topic_partition: TopicPartition,
    /// Owners. Only a share group has more than one.
    pub owners: Vec<ReportedOwner>,
    /// Number of unread records. In a share group, this is less than the offsets suggest.
    pub lag: Option<i64>,
    /// Time at which the oldest unread record was written; `None` if there is none, or if the lag is unknown.
    pub unread_since: Option<Since>,
}

/// Stored form of a [`kr_health::PartitionOwner`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReportedOwner {
    /// Index of the member in the details of the group.
    pub member: usize,
    /// Start of the assignment.
    pub since: Since,
    /// True if the member had the partition before the current rebalance.
    pub is_former: bool,
}
