//! Followers lag although their brokers run. The pattern of the lagging links tells a link from a broker.

use std::collections::BTreeSet;

use kr_kafka::finding::Severity;
use kr_text::list::comma_separated;
use kr_wire::ids::NodeId;

use super::declaration::Problem;
use crate::cause::Cause;
use crate::check_id::CheckId;
use crate::facts::Facts;
use crate::kind::CauseKind;
use crate::links::{Explained, Links};

pub(super) const LINK: Problem = Problem::of_cluster(150, &[]);
pub(super) const BROKER: Problem = Problem::of_cluster(160, &[CheckId::SlowBroker]);

/// Broker with the others to which its replication lags.
struct Suspect {
    id: NodeId,
    /// Leaders behind which it lags.
    leaders: BTreeSet<NodeId>,
    /// Followers that lag behind it.
    followers: BTreeSet<NodeId>,
}

impl Suspect {
    fn of(id: NodeId, links: &Links<'_>) -> Self {
        let lagging = || links.lagging.keys();
        Self {
            id,
            leaders: lagging().filter(|link| link.follower == id).map(|link| link.leader).collect(),
            followers: lagging().filter(|link| link.leader == id).map(|link| link.follower).collect(),
        }
    }

    fn peers(&self) -> BTreeSet<NodeId> {
        &self.leaders | &self.followers
    }

    fn evidence(&self) -> Vec<String> {
        let mut evidence = Vec::new();
        if !self.leaders.is_empty() {
            evidence.push(format!(
                "broker {} is out of sync where the leader is {}",
                self.id,
                comma_separated(&self.leaders)
            ));
        }
        if !self.followers.is_empty() {
            evidence.push(format!("where it leads, the ISR lacks {}", comma_separated(&self.followers)));
        }
        evidence
    }
}

/// Returns one cause for all followers that have just returned. While they catch up, the pattern of the lagging links
/// changes with each ISR that grows, and says nothing about a link or a disk.
pub(crate) fn find_recovery(facts: &Facts, links: &Links<'_>) -> Option<Explained> {
    let followers = links.lagging.keys().map(|link| link.follower);
    let returned: BTreeSet<NodeId> = followers.filter(|id| facts.history.may_be_catching_up(*id)).collect();

    let ids = comma_separated(&returned);
    let (name, verb) = match returned.len() {
        0 => return None,
        1 => (format!("broker {ids}"), "is"),
        _ => (format!("brokers {ids}"), "are"),
    };
    let cause =
        Cause::new(CauseKind::SlowBroker, &name, format!("{name} {verb} catching up after an outage"));
    Some(links.explain(cause.on(returned.iter().copied()), |link| returned.contains(&link.follower)))
}

/// Blames the broker that has trouble with the most others, or the link if it has trouble with only one.
pub(crate) fn find(links: &Links<'_>) -> Option<Explained> {
    let brokers: BTreeSet<NodeId> =
        links.lagging.keys().flat_map(|link| [link.follower, link.leader]).collect();
    let suspects = brokers.into_iter().rev().map(|id| Suspect::of(id, links));
    let suspect = suspects.max_by_key(|suspect| (suspect.peers().len(), suspect.leaders.len()))?;

    let id = suspect.id;
    let peers = suspect.peers();
    let follows_others =
        links.in_sync.iter().any(|link| link.follower == id && !peers.contains(&link.leader));
    let cause = match Vec::from_iter(peers)[..] {
        [peer] if follows_others || !suspect.followers.is_empty() => slow_link(&suspect, peer),
        _ => slow_broker(&suspect),
    };
    Some(links.explain(cause.on([id]), |link| link.follower == id || link.leader == id))
}

fn slow_link(suspect: &Suspect, peer: NodeId) -> Cause {
    let low = suspect.id.min(peer);
    let high = suspect.id.max(peer);

    let mut evidence = suspect.evidence();
    let title = if suspect.followers.is_empty() {
        evidence.push(format!(
            "their link may be slow or blocked; broker {} may also still be catching up, or have a slow disk or fetcher",
            suspect.id
        ));
        format!("broker {} does not keep up with broker {peer}", suspect.id)
    } else {
        format!("the link between brokers {low} and {high} is slow or broken")
    };
    Cause::new(CauseKind::SlowLink, format!("brokers {low},{high}"), title)
        .because(evidence)
        .then("check the network between them")
        .on([peer])
}

fn slow_broker(suspect: &Suspect) -> Cause {
    let name = format!("broker {}", suspect.id);
    let (title, possible) = if suspect.followers.is_empty() {
        (
            format!("{name} does not keep up with its leaders"),
            "possible: it catches up after a restart, its disks or links are slow, or a firewall blocks it",
        )
    } else if suspect.leaders.is_empty() {
        (
            format!("followers do not keep up with {name}"),
            "possible: a firewall or a wrong address of its inter-broker listener, slow disks or links, or too many records",
        )
    } else {
        (format!("the network of {name} is slow or broken"), "the broker may also be overloaded")
    };
    Cause::new(CauseKind::SlowBroker, name, title).because(suspect.evidence()).because([possible.to_owned()])
}

/// Turns the cause into a note if a clean restart explains it, and no partition rejects writes.
pub(crate) fn excuse_restart(facts: &Facts, cause: Cause) -> Cause {
    let restarting = cause.scope.nodes.iter().find(|id| facts.history.is_restarting(**id));
    match restarting {
        Some(id) if cause.kind != CauseKind::Throttle && cause.severity == Severity::Warning => {
            Cause { title: format!("broker {id} is being restarted"), evidence: Vec::new(), ..cause }.noted()
        }
        _ => cause,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::BrokerStep::{Fenced, ShuttingDown, Unfenced};
    use crate::diagnose;
    use crate::diagnose::tests::{lagging, steps_of_broker_3, titles};
    use crate::fact::Fact;

    #[test]
    fn pattern_of_lagging_followers_tells_a_link_from_a_broker() {
        for (links, title) in [
            (&[(2, 3), (3, 2)][..], "the link between brokers 2 and 3 is slow or broken"),
            (&[(3, 2)], "broker 3 does not keep up with broker 2"),
            (&[(3, 1), (3, 2)], "broker 3 does not keep up with its leaders"),
            (&[(1, 3), (2, 3)], "followers do not keep up with broker 3"),
            (&[(1, 3), (2, 3), (3, 1), (3, 2)], "the network of broker 3 is slow or broken"),
        ] {
            assert_eq!(titles(&lagging(links)), [title]);
        }
        assert!(diagnose(&lagging(&[(3, 2)]))[0].evidence.concat().contains("broker 3 may also"));
    }

    #[test]
    fn broker_that_catches_up_keeps_one_title_until_it_takes_too_long() {
        let history = steps_of_broker_3(&[Fenced, Unfenced]);
        let titles_with = |history: &crate::History, links| {
            titles(&Facts { history: Fact::complete(history.clone()), ..lagging(links) })
        };
        for links in [&[(3, 1), (3, 2)][..], &[(3, 2)], &[(3, 1)]] {
            assert_eq!(titles_with(&history, links), ["broker 3 is catching up after an outage"]);
        }
        assert_eq!(titles_with(&history, &[(1, 2)]), ["broker 1 does not keep up with broker 2"]);

        let mut old = history.clone();
        old.broker_events.iter_mut().for_each(|event| event.age = crate::history::RESTART_TAKES);
        assert_eq!(titles_with(&old, &[(3, 2)]), ["broker 3 does not keep up with broker 2"]);
    }

    #[test]
    fn broker_that_lags_around_a_clean_restart_is_no_alarm() {
        for (steps, is_alarm) in [
            (&[ShuttingDown][..], false),
            (&[ShuttingDown, Fenced, Unfenced], false),
            (&[Fenced, Unfenced], true),
        ] {
            let facts =
                Facts { history: Fact::complete(steps_of_broker_3(steps)), ..lagging(&[(3, 1), (3, 2)]) };
            assert_eq!(diagnose(&facts)[0].is_alarm(), is_alarm, "{steps:?}");
        }
    }
}
