//! Active faults of a cluster, each with the time at which it ends. Pure functions.
//!
//! Faults add up: a node stays down, frozen or cut off until the last fault that makes it so has ended. A fault that is
//! undone by hand leaves the ledger, so its time limit cannot end a later fault.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use kr_text::duration::duration_value;

use super::fault::DiskFault;
use crate::faults::links::Links;
use crate::status::{Action, ActiveFault};

/// Effect of a fault on nodes that exist.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Effect {
    /// The node is down because of this action.
    Down(i32, Action),
    Paused(i32),
    Cut(Links),
    /// `nodes` are the ends of the links that the user named first.
    Slow {
        nodes: BTreeSet<i32>,
        links: Links,
        delay: Duration,
    },
    /// `log_dir` counts from 1; `None` stands for all directories.
    Disk {
        node: i32,
        defect: DiskFault,
        log_dir: Option<u32>,
    },
}

impl Effect {
    /// Returns the nodes that the fault was aimed at.
    pub(crate) fn nodes(&self) -> BTreeSet<i32> {
        match self {
            Self::Down(node, _) | Self::Paused(node) | Self::Disk { node, .. } => [*node].into(),
            Self::Cut(links) => links.nodes(),
            Self::Slow { nodes, .. } => nodes.clone(),
        }
    }

    /// Describes the effect. `ends_in` is its remaining time.
    pub(crate) fn describe(&self, ends_in: Option<Duration>) -> ActiveFault {
        let (fault, details) = match self {
            Self::Down(_, action) => (action.as_str(), None),
            Self::Paused(_) => (Action::Pause.as_str(), None),
            Self::Cut(links) => ("partition", Some(format!("links {links}"))),
            Self::Slow { links, delay, .. } => {
                ("slow", Some(format!("{} on links {links}", duration_value(*delay))))
            }
            Self::Disk { defect, log_dir, .. } => {
                (defect.verb(), log_dir.map(|number| format!("log directory {number}")))
            }
        };
        let ends_in_ms = ends_in.map(|time| u64::try_from(time.as_millis()).unwrap_or(u64::MAX));
        ActiveFault {
            fault: fault.to_owned(),
            nodes: self.nodes().into_iter().collect(),
            details,
            ends_in_ms,
        }
    }

    /// Returns true if this effect takes the place of another one when neither has a time limit.
    fn replaces(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Cut(_), Self::Cut(_)) => true,
            (Self::Slow { links, .. }, Self::Slow { links: others, .. }) => links == others,
            _ => false,
        }
    }
}

#[derive(Debug)]
struct Entry {
    effect: Effect,
    /// `None` if it lasts until it is undone.
    until: Option<Instant>,
    /// Time at which it began, in milliseconds since 1970.
    began_ms: i64,
}

/// Active faults, oldest first.
#[derive(Debug, Default)]
pub(crate) struct Ledger(Vec<Entry>);

impl Ledger {
    /// Adds a fault. One that is already active lasts until the later of both times. Returns false in that case.
    pub(crate) fn add(&mut self, effect: Effect, until: Option<Instant>) -> bool {
        if until.is_none() {
            self.0.retain(|old| old.until.is_some() || old.effect == effect || !effect.replaces(&old.effect));
        }
        match self.0.iter_mut().find(|old| old.effect == effect) {
            Some(old) => {
                old.until = later(old.until, until);
                false
            }
            None => {
                self.0.push(Entry { effect, until, began_ms: kr_server::Clock::now().wall_ms });
                true
            }
        }
    }

    /// Records an action on a node, which begins a fault or undoes one.
    pub(crate) fn record(&mut self, action: Action, node: i32, until: Option<Instant>) {
        match action {
            Action::Kill | Action::Stop | Action::PowerOff => {
                self.remove(|effect| *effect == Effect::Paused(node));
                self.add(Effect::Down(node, action), until);
            }
            Action::Pause => {
                self.add(Effect::Paused(node), until);
            }
            Action::Start => {
                drop(self.remove(|effect| matches!(effect, Effect::Down(down, _) if *down == node)))
            }
            Action::Resume => drop(self.remove(|effect| *effect == Effect::Paused(node))),
        }
    }

    /// Removes the faults that `is_undone` selects, and returns them.
    pub(crate) fn remove(&mut self, is_undone: impl Fn(&Effect) -> bool) -> Vec<Effect> {
        self.0.extract_if(.., |entry| is_undone(&entry.effect)).map(|entry| entry.effect).collect()
    }

    /// Removes the faults that have begun since a time, and returns them.
    pub(crate) fn remove_since(&mut self, since_ms: i64) -> Vec<Effect> {
        self.0.extract_if(.., |entry| entry.began_ms >= since_ms).map(|entry| entry.effect).collect()
    }

    /// Removes the faults whose time is up, and returns them.
    pub(crate) fn expire(&mut self, now: Instant) -> Vec<Effect> {
        let is_over = |entry: &mut Entry| entry.until.is_some_and(|until| until <= now);
        self.0.extract_if(.., is_over).map(|entry| entry.effect).collect()
    }

    /// Removes a node that has left the cluster from all faults.
    pub(crate) fn forget(&mut self, node: i32) {
        for entry in &mut self.0 {
            match &mut entry.effect {
                Effect::Cut(links) => links.forget(node),
                Effect::Slow { nodes, links, .. } => {
                    nodes.remove(&node);
                    links.forget(node);
                }
                Effect::Down(..) | Effect::Paused(_) | Effect::Disk { .. } => {}
            }
        }
        self.remove(|effect| match effect {
            Effect::Cut(links) | Effect::Slow { links, .. } => links.is_empty(),
            effect => effect.nodes().contains(&node),
        });
    }

    /// Returns true if a fault keeps the node down or frozen.
    pub(crate) fn holds(&self, node: i32) -> bool {
        self.effects().any(|effect| is_hold_of(effect, node))
    }

    /// Returns true if a fault can keep a peer from answering a node in time.
    pub(crate) fn disturbs(&self, node: i32, peer: i32) -> bool {
        self.effects().any(|effect| match effect {
            Effect::Down(faulty, _) | Effect::Paused(faulty) | Effect::Disk { node: faulty, .. } => {
                *faulty == peer
            }
            Effect::Cut(links) | Effect::Slow { links, .. } => {
                links.of(node).into_iter().any(|other| other == peer)
            }
        })
    }

    /// Returns the time at which the node runs again, or `None` if no time limit brings it back.
    pub(crate) fn held_until(&self, node: i32) -> Option<Instant> {
        self.last_end(|effect| is_hold_of(effect, node))
    }

    /// Returns the time at which the last of some faults ends, or `None` if there is none or one has no time limit.
    pub(crate) fn last_end(&self, is_selected: impl Fn(&Effect) -> bool) -> Option<Instant> {
        self.0.iter().filter(|entry| is_selected(&entry.effect)).map(|entry| entry.until).reduce(later)?
    }

    /// Returns the nodes that a node cannot reach.
    pub(crate) fn cut_off(&self, node: i32) -> BTreeSet<i32> {
        let cuts = self.effects().filter_map(|effect| match effect {
            Effect::Cut(links) => Some(links.of(node)),
            _ => None,
        });
        cuts.flatten().collect()
    }

    /// Returns the delays of a node's slow links, by peer. The longest delay of a link applies.
    pub(crate) fn delays(&self, node: i32) -> BTreeMap<i32, Duration> {
        let mut delays = BTreeMap::<i32, Duration>::new();
        for effect in self.effects() {
            let Effect::Slow { links, delay, .. } = effect else { continue };
            for peer in links.of(node) {
                let longest = delays.entry(peer).or_default();
                *longest = (*longest).max(*delay);
            }
        }
        delays
    }

    /// Returns the defects of a node's disk, each with its log directory.
    pub(crate) fn disk_faults(&self, node: i32) -> impl Iterator<Item = (DiskFault, Option<u32>)> + '_ {
        self.effects().filter_map(move |effect| match effect {
            Effect::Disk { node: owner, defect, log_dir } if *owner == node => Some((*defect, *log_dir)),
            _ => None,
        })
    }

    /// Describes all faults.
    pub(crate) fn describe(&self, now: Instant) -> Vec<ActiveFault> {
        let ends_in = |entry: &Entry| entry.until.map(|until| until.saturating_duration_since(now));
        self.0.iter().map(|entry| entry.effect.describe(ends_in(entry))).collect()
    }

    fn effects(&self) -> impl Iterator<Item = &Effect> {
        self.0.iter().map(|entry| &entry.effect)
    }
}

fn is_hold_of(effect: &Effect, node: i32) -> bool {
    matches!(effect, Effect::Down(held, _) | Effect::Paused(held) if *held == node)
}

/// Returns the later of two ends, where `None` is never.
fn later(first: Option<Instant>, second: Option<Instant>) -> Option<Instant> {
    Some(first?.max(second?))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn links(from: i32, to: &[i32]) -> Links {
        Links::connecting(&[from].into(), &to.iter().copied().collect())
    }

    fn slow(from: i32, to: &[i32], ms: u64) -> Effect {
        Effect::Slow { nodes: [from].into(), links: links(from, to), delay: Duration::from_millis(ms) }
    }

    /// Returns a function from seconds to instants.
    fn clock() -> impl Fn(u64) -> Instant {
        let start = Instant::now();
        move |seconds| start + Duration::from_secs(seconds)
    }

    #[test]
    fn node_stays_down_until_its_last_fault_ends() {
        let (at, mut ledger) = (clock(), Ledger::default());
        ledger.record(Action::Kill, 1, Some(at(10)));
        ledger.record(Action::Kill, 1, Some(at(2)));
        ledger.record(Action::PowerOff, 1, Some(at(5)));
        assert_eq!(ledger.held_until(1), Some(at(10)));
        assert_eq!(ledger.expire(at(5)), [Effect::Down(1, Action::PowerOff)]);
        assert!(ledger.holds(1) && !ledger.holds(2));

        ledger.record(Action::Kill, 1, None);
        assert_eq!((ledger.expire(at(60)), ledger.held_until(1)), (vec![], None));
    }

    #[test]
    fn time_limit_of_an_undone_fault_does_not_end_a_later_one() {
        let (at, mut ledger) = (clock(), Ledger::default());
        ledger.record(Action::Pause, 1, Some(at(2)));
        ledger.record(Action::Resume, 1, None);
        ledger.record(Action::Pause, 1, Some(at(9)));
        assert_eq!(ledger.expire(at(2)), []);

        ledger.record(Action::Kill, 1, Some(at(3)));
        assert_eq!(ledger.expire(at(3)), [Effect::Down(1, Action::Kill)]);
        assert!(!ledger.holds(1), "the frozen process is gone");
    }

    #[test]
    fn partitions_with_a_time_limit_add_up_and_others_replace_each_other() {
        let (at, mut ledger) = (clock(), Ledger::default());
        ledger.add(Effect::Cut(links(1, &[2])), None);
        ledger.add(Effect::Cut(links(1, &[3])), Some(at(1)));
        assert_eq!(ledger.cut_off(1), [2, 3].into());
        ledger.add(Effect::Cut(links(1, &[4])), None);
        assert_eq!(ledger.cut_off(1), [3, 4].into());
        ledger.expire(at(1));
        assert_eq!((ledger.cut_off(1), ledger.cut_off(4)), ([4].into(), [1].into()));
    }

    #[test]
    fn longest_delay_of_a_link_applies() {
        let (at, mut ledger) = (clock(), Ledger::default());
        let ms = Duration::from_millis;
        ledger.add(slow(1, &[2, 3], 500), None);
        ledger.add(slow(1, &[2, 3], 20), None);
        ledger.add(slow(2, &[1], 90), Some(at(1)));
        assert_eq!(ledger.delays(1), [(2, ms(90)), (3, ms(20))].into());
        ledger.expire(at(1));
        assert_eq!(ledger.delays(2), [(1, ms(20))].into());
    }

    #[test]
    fn removed_node_leaves_the_faults_of_the_others() {
        let mut ledger = Ledger::default();
        ledger.record(Action::Stop, 3, None);
        ledger.add(Effect::Cut(links(1, &[2, 3])), None);
        ledger.add(slow(3, &[1, 2], 20), None);
        ledger.forget(3);
        let left = ledger.describe(Instant::now());
        assert_eq!(
            left.iter().map(|fault| fault.details.as_deref()).collect::<Vec<_>>(),
            [Some("links 1|2")]
        );
    }
}
