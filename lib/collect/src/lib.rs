//! Readers of the facts that [`kr_health`] judges. Each kind of fact has one reader, which commands run once and the poller
//! runs on a schedule.

mod certificates;
mod connectors;
mod group_past;
mod groups;
mod history;
mod isr_history;
mod min_isr;
mod nodes;
mod offered;
mod overdue;
mod quorum;
mod readiness;
mod response_times;
mod throttles;
mod topic_writes;
mod transactions;
mod watch;
mod zookeeper;

pub use certificates::CertificateReader;
pub use connectors::{UnreadConnectors, connectors};
pub use group_past::{PastDepth, add_group_pasts};
pub use groups::{
    GroupPositions, RecordLookup, add_group_facts, group_positions, has_unread_records, read_next_records,
};
pub use history::{history, unreadable_log};
pub use min_isr::min_isr_by_name;
pub use nodes::{NodeRequest, config_values, configs, misrouted, probe_broker, probe_voters};
pub use overdue::find_overdue_records;
pub use quorum::{QuorumError, quorum};
pub use readiness::{is_isr_full, is_quorum_full};
pub use response_times::response_times;
pub use throttles::ThrottleWatch;
pub use topic_writes::writes_before_changes;
pub use transactions::{Survey, blocking_transactions};
pub use watch::GroupSurvey;
