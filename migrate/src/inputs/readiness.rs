//! The answer to whether a migration can begin. READY needs facts: what is only assumed makes the answer UNKNOWN.

use schemars::JsonSchema;
use serde::Serialize;

use super::Inputs;
use crate::checks::{ABOUT_RELEASE, Input, ReleaseEvidence, Threshold, Verdict};
use crate::config::Files;
use crate::phase::Assessment;
use crate::runbook::{Route, RoutePosition};

/// Answer to the question of whether the migration can begin.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Readiness {
    /// ZooKeeper, the files of the brokers, their release and the hosts are known, and there is no blocker and no error.
    Ready,
    /// There is a blocker or an error, or the cluster must be upgraded first.
    NotReady,
    /// One of these facts is missing.
    Unknown,
}

/// Main reason why a migration cannot begin.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Obstacle {
    /// The brokers need a newer release or protocol version.
    Upgrade,
    /// There is another blocker or error.
    Findings,
    /// ZooKeeper was not read completely.
    UnreadZookeeper,
    /// The files of some or all brokers were not given.
    UnreadFiles,
    /// No input shows the release of Kafka.
    UnknownRelease,
    /// No input shows hosts for the controllers.
    UnknownHosts,
    /// The credentials of a folder may not describe all topics, so its gates would stay closed.
    HiddenTopics,
}

impl Obstacle {
    /// Returns the obstacle of a cluster whose nodes get these files, or `None` if it is ready.
    pub fn of(inputs: &Inputs, verdict: &Verdict, route: &Route, files: Option<&Files>) -> Option<Self> {
        let has_problems = verdict.reaching(Threshold::NOT_READY).next().is_some();
        if verdict.demands_upgrade() && route.position == RoutePosition::UpgradeToKafka3 {
            Some(Self::Upgrade)
        } else if has_problems {
            Some(Self::Findings)
        } else if inputs.is_finished() {
            None
        } else if verdict.lacks(Input::ZooKeeper) || !verdict.unread.is_empty() {
            Some(Self::UnreadZookeeper)
        } else if verdict.lacks(Input::Properties) || inputs.lacks_broker_files() {
            Some(Self::UnreadFiles)
        } else if inputs.facts().release_evidence() == ReleaseEvidence::None {
            Some(Self::UnknownRelease)
        } else if files.is_some_and(|files| files.has_invented_hosts) || inputs.folder_has_invented_hosts() {
            Some(Self::UnknownHosts)
        } else if inputs.folder.is_some() && inputs.nodes.iter().any(|node| node.hides_topics) {
            Some(Self::HiddenTopics)
        } else {
            None
        }
    }

    /// Returns the answer for a cluster with this obstacle, or with none.
    pub fn readiness(obstacle: Option<Self>) -> Readiness {
        match obstacle {
            None => Readiness::Ready,
            Some(Self::Upgrade | Self::Findings) => Readiness::NotReady,
            Some(_) => Readiness::Unknown,
        }
    }

    /// Returns the verdict for the operator, with the next thing to do.
    pub fn advice(self) -> &'static str {
        match self {
            Self::Upgrade => "NOT READY: the cluster must be upgraded to Kafka 3.9 first",
            Self::Findings => "NOT READY: the problems below must be solved first",
            Self::UnreadZookeeper => {
                "UNKNOWN: ZooKeeper was not read completely; specify --zookeeper and its credentials"
            }
            Self::UnreadFiles => "UNKNOWN: the files of the brokers were not read; specify --properties",
            Self::UnknownRelease => {
                "UNKNOWN: only Kafka 3.9 can migrate; specify the release of the brokers with --release"
            }
            Self::HiddenTopics => {
                "UNKNOWN: the steps need Describe on all topics; grant it to this user, or specify another with -c"
            }
            Self::UnknownHosts => {
                "UNKNOWN: the hosts of the controllers are placeholders; specify them with --voters ID@HOST:PORT,..."
            }
        }
    }
}

/// Returns true if no step of the migration is next, and the release is too old for it or nothing prevents Kafka 4.
pub fn is_upgrade_due(route: &Route, assessment: &Assessment) -> bool {
    if assessment.next_goal.is_some() {
        return false;
    }
    match route.position {
        RoutePosition::UpgradeToKafka3 => {
            assessment.troubles.iter().any(|trouble| ABOUT_RELEASE.contains(&trouble.check))
        }
        RoutePosition::UpgradeToKafka4 => assessment.troubles.is_empty(),
        RoutePosition::Migration | RoutePosition::Done => false,
    }
}
