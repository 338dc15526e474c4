//! Numbers for the conditions of gates and the problems of `status` that no check of [`crate::checks`] describes.
//!
//! A condition or a problem carries the number of a check only if it reports the same fault as that check.

use kr_kafka::finding::{Check, Severity};

use crate::timeline::Step;

/// A check of a running migration, which `status`, `watch` and the gates evaluate.
pub type ProgressCheck = Check<ProgressRule>;

/// Scope of a [`ProgressCheck`].
#[derive(Debug)]
pub struct ProgressRule {
    /// The first step that the problem can stop.
    pub step: Step,
}

const fn check(id: &'static str, step: Step, title: &'static str, fix: &'static str) -> ProgressCheck {
    ProgressCheck { id, severity: Severity::Blocker, title, fix, rule: ProgressRule { step } }
}

pub(super) const WRONG_PHASE: ProgressCheck = check(
    "M01",
    Step::Controllers,
    "the step does not begin in the current phase",
    "`kr migrate status` shows the phase and the next step",
);
pub(super) const OPEN_FINDINGS: ProgressCheck = check(
    "M02",
    Step::Controllers,
    "`kr migrate check` has findings that stop the step",
    "fix them, or accept them with --waivers",
);
pub(super) const ALARM: ProgressCheck = check(
    "M03",
    Step::Controllers,
    "there is an alarm, or the migration is stuck",
    "`kr migrate status` shows the cause and its remedy",
);
pub(super) const DUAL_WRITE_BEHIND: ProgressCheck = check(
    "M04",
    Step::Kraft,
    "ZooKeeper does not receive the changes of the controllers",
    "run `kr migrate check` with --logs of the controllers: a node that Kafka cannot write stops dual write. If it finds \
    none and ZooKeeper is healthy, restart the active controller",
);
pub(super) const SIDES_DIFFER: ProgressCheck = check(
    "M05",
    Step::Kraft,
    "`kr migrate verify` finds differences between ZooKeeper, the metadata log and the brokers",
    "`kr migrate verify` lists them with their remedy",
);
pub(super) const NO_QUORUM: ProgressCheck = check(
    "M06",
    Step::Migrate,
    "the controllers have no leader, or some of them do not follow",
    "start the controllers that are down",
);
pub(super) const BROKER_DOWN: ProgressCheck = check(
    "M07",
    Step::Migrate,
    "brokers are down or fenced",
    "restart no other broker; unless these are still starting, find the error in their logs, and start them with their \
    previous file",
);
pub(super) const NOT_REGISTERED: ProgressCheck = check(
    "M08",
    Step::Migrate,
    "brokers in migration mode do not register with the controllers",
    "look for rejected requests in the logs: the brokers' principal must be in the controllers' super.users, the \
    controllers' port open, and the cluster id the same",
);
pub(super) const COPY_NOT_STARTED: ProgressCheck = check(
    "M09",
    Step::Migrate,
    "all brokers are registered, but the copy does not start",
    "restart the active controller (KAFKA-16563, KAFKA-17506); its log shows the reason",
);
pub(super) const COPY_ABORTED: ProgressCheck = check(
    "M10",
    Step::Migrate,
    "the copy was aborted",
    "`kr migrate dry-run` finds the node that stops it; repair that node",
);
pub(super) const SILENT_BROKERS: ProgressCheck = check(
    "M11",
    Step::Controllers,
    "brokers do not answer",
    "restart no other broker; unless these are restarting, check their processes and the network",
);
pub(super) const TWO_CONTROLLERS: ProgressCheck = check(
    "M12",
    Step::Kraft,
    "there are two controllers: a broker has taken over, although the cluster has moved to the KRaft controllers",
    "if no broker runs in KRaft mode, finish the rollback: stop the controllers now; otherwise restart the active KRaft \
    controller, which takes /controller back if /migration exists",
);
pub(super) const REFUSED: ProgressCheck = check(
    "M13",
    Step::Migrate,
    "the controllers refused a request of kr, so their state is unknown",
    "use --controller-config with a principal that is in the super.users of the controllers",
);
pub(super) const NO_METADATA: ProgressCheck = check(
    "M14",
    Step::Controllers,
    "brokers are registered, but serve no metadata",
    "let the controller reach the address that they advertise for inter.broker.listener.name, or change that address and \
    restart them; the log of the controller shows its failed connections",
);

/// All checks of a running migration, by number.
pub const PROGRESS_CHECKS: [ProgressCheck; 14] = [
    WRONG_PHASE,
    OPEN_FINDINGS,
    ALARM,
    DUAL_WRITE_BEHIND,
    SIDES_DIFFER,
    NO_QUORUM,
    BROKER_DOWN,
    NOT_REGISTERED,
    COPY_NOT_STARTED,
    COPY_ABORTED,
    SILENT_BROKERS,
    TWO_CONTROLLERS,
    REFUSED,
    NO_METADATA,
];
