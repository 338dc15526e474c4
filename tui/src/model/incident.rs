//! Latest incident as one chain of events, such as `broker 2 fenced → 61 leaders moved → 182 ISRs shrank`.
//!
//! A failover takes several batches of events in a large cluster. The chain has one step for each kind.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use kr_monitor::event::Change;
use kr_monitor::format::counted;
use kr_monitor::format::words::{ids, text_or};
use kr_monitor::snapshot::Time;
use kr_monitor::state::ClusterState;
use kr_monitor::state::event_groups::EventGroup;
use kr_wire::ids::NodeId;

use crate::tables::{notable_events, recent};

/// Pause that separates two incidents, and time for which one stays in view after its end.
const QUIET: Duration = Duration::from_secs(60);
/// Time before a failure in which moves of leaders belong to it, as in a controlled shutdown.
const HANDOVER: Duration = Duration::from_secs(10);
/// Time after a recovery in which a failure belongs to the same incident, as when a new controller fences a returning broker.
const AFTERMATH: Duration = Duration::from_secs(2);

/// Kinds of steps, in the order in which one leads to the next.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum StepKind {
    FirstElection,
    Shutdown,
    Fence,
    Failover,
    Shrink,
    LaterElection,
    Unfence,
    Expand,
    LeadersReturn,
}

impl StepKind {
    fn new(change: &Change) -> Option<Self> {
        Some(match change {
            Change::Controller { .. } => Self::FirstElection,
            Change::Shutdown(_) => Self::Shutdown,
            Change::Fence(_) => Self::Fence,
            Change::Leader { .. } => Self::Failover,
            Change::IsrShrink(_) => Self::Shrink,
            Change::Unfence(_) => Self::Unfence,
            Change::IsrExpand(_) => Self::Expand,
            _ => return None,
        })
    }

    fn is_failure(self) -> bool {
        matches!(self, Self::Shutdown | Self::Fence | Self::Shrink)
    }

    fn is_recovery(self) -> bool {
        matches!(self, Self::Unfence | Self::Expand)
    }
}

/// Group of events with its newest change.
type Link<'a> = (&'a EventGroup, &'a Change);

/// Chain of events.
#[derive(Clone, Debug, Default)]
pub struct Incident {
    /// Unescaped steps with the times at which they began.
    pub steps: Vec<(Time, String)>,
    /// Numbers of the newest events of the groups that the steps tell.
    told: BTreeSet<u64>,
}

impl Incident {
    /// Returns the latest incident while it is recent, or while its effects last. Otherwise it has no steps.
    pub fn latest(cluster: &ClusterState) -> Self {
        let links = links(cluster);
        let lasts = cluster.counts.offline + cluster.counts.under_replicated > 0
            || cluster.brokers().iter().any(|broker| broker.is_fenced);
        let is_recent = links.last().is_some_and(|(_, (group, _))| cluster.now.since(group.at) < QUIET);
        if !lasts && !is_recent {
            return Self::default();
        }

        let first = |is_wanted: fn(StepKind) -> bool| {
            links.iter().find(|(kind, _)| is_wanted(*kind)).map(|(_, (group, _))| group.at)
        };
        let failed = first(StepKind::is_failure);
        let recovered = first(StepKind::is_recovery);
        let mut by_kind: BTreeMap<StepKind, Vec<Link<'_>>> = BTreeMap::new();
        for (kind, link) in &links {
            let time = link.0.at;
            let kind = match kind {
                StepKind::FirstElection if failed.is_some_and(|failed| time > failed) => {
                    StepKind::LaterElection
                }
                StepKind::Failover if recovered.is_some_and(|recovered| time >= recovered) => {
                    StepKind::LeadersReturn
                }
                kind => *kind,
            };
            by_kind.entry(kind).or_default().push(*link);
        }

        // After a controlled shutdown, fencing is the last step, and causes nothing.
        let brokers_of = |kind| by_kind.get(&kind).map(|links| brokers(links.iter()));
        if brokers_of(StepKind::Shutdown) == brokers_of(StepKind::Fence) {
            by_kind.remove(&StepKind::Fence);
        }

        // With several brokers, a partition can change twice, and a sum of events is no number of partitions.
        let is_countable = brokers(links.iter().map(|(_, link)| link)).len() <= 1;
        let step = |(kind, links): (StepKind, Vec<Link<'_>>)| {
            // The step names only the last election.
            let link = if kind == StepKind::FirstElection { links.last() } else { links.first() };
            Some((link?.0.at, describe(kind, &links, is_countable)?))
        };
        Self {
            steps: by_kind.into_iter().filter_map(step).collect(),
            told: links.iter().map(|(_, (group, _))| group.newest).collect(),
        }
    }

    /// Returns true if the chain tells these events.
    pub fn tells(&self, group: &EventGroup) -> bool {
        self.told.contains(&group.newest)
    }
}

/// Returns the events of the latest incident, oldest first. It begins after a pause, or after the previous recovery.
fn links(cluster: &ClusterState) -> Vec<(StepKind, Link<'_>)> {
    let mut links: Vec<(StepKind, Link<'_>)> = Vec::new();
    let mut failed: Option<Time> = None;
    // True after an event that is never the aftermath of a recovery.
    let mut is_begun = false;
    for group in notable_events::recent_groups(cluster) {
        let Some(event) = cluster.event(group.newest) else { break };
        // This runs for each layout, so the cheap test comes first.
        let Some(kind) = StepKind::new(&event.change) else { continue };
        if !notable_events::is_notable(cluster, group) {
            continue;
        }

        let is_after_pause = links.last().is_some_and(|(_, (later, _))| later.at.since(group.at) >= QUIET);
        let precedes_failure_by = |time| failed.is_some_and(|failed| failed.since(group.at) >= time);
        let is_of_previous = match kind {
            StepKind::Failover => precedes_failure_by(HANDOVER),
            _ => kind.is_recovery() && (precedes_failure_by(AFTERMATH) || is_begun),
        };
        if is_after_pause || is_of_previous || recent::known_time(event.when).is_none() {
            break;
        }
        if kind.is_failure() {
            failed = Some(group.at);
        }
        is_begun |= matches!(kind, StepKind::FirstElection | StepKind::Shutdown);
        links.push((kind, (group, &event.change)));
    }
    links.reverse();
    links
}

/// Returns the text of a step, unless its events change nothing that users notice.
fn describe(kind: StepKind, links: &[Link<'_>], is_countable: bool) -> Option<String> {
    let sum =
        |count: fn(&EventGroup) -> u32| links.iter().map(|(group, _)| i64::from(count(group))).sum::<i64>();
    let some = |count: i64, noun: &str| if is_countable { counted(count, noun) } else { format!("{noun}s") };
    let isrs = some(sum(|group| group.count), "ISR");
    let brokers = Vec::from_iter(brokers(links.iter()));
    let brokers = format!("{} {}", if brokers.len() == 1 { "broker" } else { "brokers" }, ids(&brokers));

    Some(match kind {
        StepKind::FirstElection | StepKind::LaterElection => match links.last()?.1 {
            Change::Controller { to: Some(id), to_epoch, .. } => {
                format!("controller {id} elected in epoch {}", text_or(*to_epoch, "?"))
            }
            _ => "no active controller".to_owned(),
        },
        StepKind::Shutdown => format!("{brokers} shutting down"),
        StepKind::Fence => format!("{brokers} fenced"),
        StepKind::Unfence => format!("{brokers} back"),
        StepKind::Shrink => format!("{isrs} shrank"),
        StepKind::Expand => format!("{isrs} grew"),
        StepKind::Failover | StepKind::LeadersReturn => {
            let moved = sum(|group| group.count - group.offline - group.kept);
            let unclean = match sum(|group| group.unclean) {
                0 => String::new(),
                count => format!(" ({count} unclean)"),
            };
            match (moved, sum(|group| group.offline)) {
                (0, 0) => return None,
                (0, lost) => format!("{} lost", counted(lost, "leader")),
                (_, 0) => format!("{} moved{unclean}", some(moved, "leader")),
                (_, lost) => format!("{} moved{unclean}, {lost} lost", some(moved, "leader")),
            }
        }
    })
}

/// Returns the brokers that were stopped, fenced or unfenced in these events.
fn brokers<'a>(links: impl Iterator<Item = &'a Link<'a>>) -> BTreeSet<NodeId> {
    let broker = |(_, change): &Link<'_>| match change {
        Change::Shutdown(change) | Change::Fence(change) | Change::Unfence(change) => Some(change.broker),
        _ => None,
    };
    links.filter_map(broker).collect()
}
