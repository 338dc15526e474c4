//! Changes between two polls, as lines for `kr migrate watch`.

use std::collections::BTreeMap;

use kr_maps::CollectMap;

use super::{Assessment, Facts, list};
use crate::source::kafka::{KafkaNode, Mode};
use crate::timeline::Phase;

/// Dual write lag in offsets above which it is reported. A single broker restart writes hundreds of records.
const BEHIND_MAX: i64 = 1000;

/// A change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MigrationEvent {
    /// Kind of change: `phase`, `node`, `to-come`, `dual-write`, `alarm`, `stuck`, `notice`, `over`.
    pub kind: &'static str,
    /// Affected node or check; `None` for the whole cluster.
    pub subject: Option<String>,
    /// Description.
    pub text: String,
}

impl MigrationEvent {
    fn new(kind: &'static str, subject: Option<String>, text: impl Into<String>) -> Self {
        Self { kind, subject, text: text.into() }
    }
}

/// Compares a poll with the previous one. On the first poll, everything is new.
pub fn events(before: Option<(&Facts, &Assessment)>, now: (&Facts, &Assessment)) -> Vec<MigrationEvent> {
    let previous = before.map(|(_, assessment)| assessment);
    let (facts, current) = now;

    let mut found = Vec::new();
    if previous.is_none_or(|previous| previous.phase != current.phase) {
        let text = match current.phase {
            Some(phase) => format!("{phase}: {}", phase.meaning()),
            None => format!("unknown: {}", current.evidence.last().map_or("no data", String::as_str)),
        };
        found.push(MigrationEvent::new("phase", None, text));
    }

    found.extend(of_nodes(before.map(|(old_facts, _)| old_facts), facts));
    let to_come = &current.brokers_to_come;
    if previous.is_none_or(|previous| previous.brokers_to_come != *to_come) && !to_come.is_empty() {
        found.push(MigrationEvent::new("to-come", None, list(to_come)));
    }
    found.extend(of_dual_write(previous, current));

    let none = Vec::new();
    let old = previous.map_or(&none, |previous| &previous.troubles);
    let new = &current.troubles;
    // The text of a problem contains changing numbers, so it is identified by its check and urgency.
    let is_in = |list: &[super::Trouble], one: &super::Trouble| {
        list.iter().any(|other| (other.check, other.urgency) == (one.check, one.urgency))
    };
    for trouble in new.iter().filter(|trouble| !is_in(old, trouble)) {
        let text = format!("{}; {}", trouble.what, trouble.remedy);
        found.push(MigrationEvent::new(trouble.urgency.name(), Some(trouble.check.to_owned()), text));
    }
    for trouble in old.iter().filter(|trouble| !is_in(new, trouble)) {
        found.push(MigrationEvent::new("over", Some(trouble.check.to_owned()), trouble.what.clone()));
    }
    found
}

fn of_nodes(before: Option<&Facts>, now: &Facts) -> Vec<MigrationEvent> {
    let described = |facts: &Facts| -> BTreeMap<String, String> {
        facts
            .nodes
            .iter()
            .map(|node| {
                (node.name(), node.seen.as_ref().map_or_else(|_| "does not answer".to_owned(), describe_node))
            })
            .collect_map()
    };
    let old = before.map(described).unwrap_or_default();
    let new = described(now);
    let mut found: Vec<MigrationEvent> = new
        .iter()
        .filter(|(name, text)| old.get(*name) != Some(text))
        .map(|(name, text)| MigrationEvent::new("node", Some(name.clone()), text))
        .collect();
    let gone = old.keys().filter(|name| !new.contains_key(*name));
    found.extend(gone.map(|name| MigrationEvent::new("node", Some(name.clone()), "has disappeared")));
    found
}

/// Describes the mode and release of a node.
pub(super) fn describe_node(seen: &KafkaNode) -> String {
    let mode = match (seen.mode(), seen.is_migration_ready) {
        (Mode::ZooKeeper, false) => "broker in ZooKeeper mode",
        (Mode::ZooKeeper, true) => "broker in migration mode",
        (Mode::Broker, _) => "KRaft broker",
        (Mode::Controller, true) => "controller with the migration flag",
        (Mode::Controller, false) => "controller without the migration flag",
    };
    format!("{mode}, release {}", seen.releases())
}

fn of_dual_write(was: Option<&Assessment>, is: &Assessment) -> Option<MigrationEvent> {
    let late = |assessment: &Assessment| {
        assessment.dual_write.map(|dual| dual.behind.is_some_and(|behind| behind > BEHIND_MAX))
    };
    let was_late = was.and_then(late);
    let is_late = late(is)?;
    let dual = is.dual_write?;

    // An outage of ZooKeeper hides it for a while.
    let is_new = was.is_none_or(|was| was.phase < Some(Phase::Hybrid));
    let text = match (was_late, is_late) {
        (None, _) if is_new => {
            format!("has started; ZooKeeper has offset {}{}", dual.offset, behind(dual.behind))
        }
        (None | Some(false), true) => format!("ZooKeeper is behind{}", behind(dual.behind)),
        (Some(true), false) => "ZooKeeper has caught up".to_owned(),
        _ => return None,
    };
    Some(MigrationEvent::new("dual-write", None, text))
}

fn behind(records: Option<i64>) -> String {
    records.map_or_else(String::new, |records| format!(", the log is {records} ahead"))
}
