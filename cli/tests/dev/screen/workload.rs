//! Topics, records and groups of the judged cluster. Nothing is written or committed later, so each lag stays the same.

use std::collections::BTreeMap;
use std::process::Stdio;

use super::CLUSTER;
use crate::diagnosis::Background;
use crate::{User, lasting_port, words};

/// Group that has unread records.
pub const LAGGING_GROUP: &str = "billing";
/// Group that a context can declare, and that never exists.
const MISSING_GROUP: &str = "shipping";

/// Returns the configured `min.insync.replicas` of a partition.
pub fn min_isr(partition: &str) -> usize {
    if partition.starts_with("ledger-") { 3 } else { 2 }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Situation {
    /// The context declares a group that does not exist.
    MissingGroup,
    /// No group has members.
    StoppedGroups,
    /// The lagging group has a member that never commits.
    StuckGroup,
}

impl Situation {
    pub const ALL: [Self; 3] = [Self::MissingGroup, Self::StoppedGroups, Self::StuckGroup];

    /// Returns the texts that the first line has before any fault.
    pub fn first_line(self) -> &'static [&'static str] {
        match self {
            Self::MissingGroup => &["! ", MISSING_GROUP],
            // A stuck group is named only after two minutes.
            Self::StoppedGroups | Self::StuckGroup => &["● Healthy"],
        }
    }
}

pub struct Workload {
    /// Unread records of each group.
    pub lags: BTreeMap<&'static str, usize>,
    pub member: Option<Background>,
}

impl Workload {
    /// Starts the cluster and fills it.
    pub fn start(user: &User, situation: Situation, records: u32) -> Self {
        let run = |line: &str| user.done(&words(line));
        // A partition of `audit` goes offline with any broker.
        let topics = "--topic orders:4:3 --topic payments:2:2 --topic audit:3:1";
        let configs = "--set min.insync.replicas=2 --set offsets.topic.num.partitions=3";
        run(&format!("dev up -d --name {CLUSTER} --port {} {topics} {configs}", lasting_port()));
        run("topic create ledger -p 1 -r 3 -C min.insync.replicas=3 --yes");

        user.produce("orders", 0..records);
        run(&format!("group create {LAGGING_GROUP} --topic orders --to earliest"));
        run("group create reports --topic orders --to latest");

        if situation == Situation::MissingGroup {
            run(&format!("context edit {CLUSTER} --max-lag {MISSING_GROUP}=5m"));
        }
        let member = (situation == Situation::StuckGroup).then(|| {
            let mut consume = user.command(&["consume", "orders", "-g", LAGGING_GROUP, "--follow"]);
            Background(consume.stdout(Stdio::null()).stderr(Stdio::null()).spawn().expect("kr runs"))
        });
        Self { lags: [(LAGGING_GROUP, records as usize), ("reports", 0)].into(), member }
    }
}
