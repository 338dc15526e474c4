//! The problems that the diagnosis knows. Each file declares one, or a few that one rule tells apart, with the rank, the
//! numbers of its checks, the rule, the texts and the tests. [`crate::diagnose`] runs the rules.

pub(crate) mod absent_broker;
pub(crate) mod blocked_group;
pub(crate) mod connectors;
pub(crate) mod declaration;
pub(crate) mod expiring_certificate;
pub(crate) mod expiring_records;
pub(crate) mod failed_disk;
pub(crate) mod flapping_broker;
pub(crate) mod full_disk;
pub(crate) mod hanging_transaction;
pub(crate) mod late_group;
pub(crate) mod lost_quorum;
pub(crate) mod lost_records;
pub(crate) mod lost_voter;
pub(crate) mod lost_zookeeper;
pub(crate) mod missing_group;
pub(crate) mod no_answer;
pub(crate) mod no_offsets_topic;
pub(crate) mod rebalance_loop;
pub(crate) mod slow_answers;
pub(crate) mod slow_group;
pub(crate) mod slow_replication;
pub(crate) mod split_quorum;
pub(crate) mod stopped_group;
pub(crate) mod stopped_writes;
pub(crate) mod stuck_group;
pub(crate) mod stuck_rebalance;
pub(crate) mod throttle;
pub(crate) mod throttled_move;
pub(crate) mod unclean_election;
pub(crate) mod unsteady_controller;
pub(crate) mod unwritable;

use self::declaration::Problem;
use crate::kind::CauseKind;

impl CauseKind {
    pub(crate) fn problem(self) -> &'static Problem {
        match self {
            Self::NoAnswer | Self::LoginFailed => &no_answer::PROBLEM,
            Self::SplitQuorum => &split_quorum::PROBLEM,
            Self::QuorumLost => &lost_quorum::PROBLEM,
            Self::ZooKeeperDown => &lost_zookeeper::PROBLEM,
            Self::BrokerDown => &absent_broker::DOWN,
            Self::BrokerFrozen => &absent_broker::FROZEN,
            Self::BrokerCutOff => &absent_broker::CUT_OFF,
            Self::BrokerUnreachable => &absent_broker::UNREACHABLE,
            Self::DiskFailed => &failed_disk::PROBLEM,
            Self::ControllerDiskLost => &lost_voter::DISK_LOST,
            Self::ControllerDown => &lost_voter::DOWN,
            Self::NoOffsetsTopic => &no_offsets_topic::PROBLEM,
            Self::NoLeader => &unwritable::NO_LEADER,
            Self::MinIsrTooHigh => &unwritable::MIN_ISR_TOO_HIGH,
            Self::Throttle => &throttle::PROBLEM,
            Self::ThrottledMove => &throttled_move::PROBLEM,
            Self::SlowLink => &slow_replication::LINK,
            Self::SlowBroker => &slow_replication::BROKER,
            Self::HangingTransaction => &hanging_transaction::PROBLEM,
            Self::DiskFull => &full_disk::PROBLEM,
            Self::UncleanElection => &unclean_election::PROBLEM,
            Self::UnsteadyController => &unsteady_controller::PROBLEM,
            Self::RebalanceLoop => &rebalance_loop::PROBLEM,
            Self::StuckRebalance => &stuck_rebalance::PROBLEM,
            Self::LostRecords => &lost_records::PROBLEM,
            Self::ExpiringRecords => &expiring_records::PROBLEM,
            Self::BlockedGroup => &blocked_group::PROBLEM,
            Self::LateGroup => &late_group::PROBLEM,
            Self::MissingGroup => &missing_group::PROBLEM,
            Self::StuckGroup => &stuck_group::PROBLEM,
            Self::StoppedGroup => &stopped_group::PROBLEM,
            Self::StoppedWrites => &stopped_writes::PROBLEM,
            Self::SlowGroup => &slow_group::PROBLEM,
            Self::FlappingBroker => &flapping_broker::PROBLEM,
            Self::ExpiringCertificate => &expiring_certificate::PROBLEM,
            Self::ConnectDown => &connectors::DOWN,
            Self::FailedConnector => &connectors::FAILED,
            Self::IdleConnector => &connectors::IDLE,
        }
    }
}
