//! A broker is fenced or falls out of sync again and again. The cause lasts while the broker works in between.

use std::collections::{BTreeMap, BTreeSet};

use kr_text::list::comma_separated;
use kr_wire::ids::NodeId;

use super::declaration::Problem;
use crate::cause::Cause;
use crate::facts::Facts;
use crate::history::RepeatedLag;
use crate::kind::CauseKind;
use crate::remedy::Remedy;

pub(super) const PROBLEM: Problem = Problem::of_cluster(105, &[]);

/// Number of fencings, or of episodes out of sync, in [`crate::History::WINDOW`] that cause an alarm.
const FREQUENT: usize = 3;

pub(crate) fn find(facts: &Facts) -> Vec<Cause> {
    let brokers: BTreeSet<NodeId> = facts.history.broker_events.iter().map(|event| event.broker).collect();
    let mut causes = lagging_brokers(facts);
    // A broker gets one cause, and being fenced is worse than lagging.
    causes.extend(brokers.into_iter().filter_map(|id| Some((id, fenced_broker(facts, id)?))));
    causes.into_values().collect()
}

fn lagging_brokers(facts: &Facts) -> BTreeMap<NodeId, Cause> {
    let mut frequent = facts.history.lagging_followers.clone();
    frequent.retain(|_, lag| lag.episodes >= FREQUENT);

    let mut causes = BTreeMap::new();
    for (&follower, lag) in &frequent {
        let id = slow_leader(lag, &frequent).unwrap_or(follower);
        let cause = causes.entry(id).or_insert_with(|| lagging_broker(id, frequent.contains_key(&id)));
        cause.evidence.push(format!(
            "broker {follower} fell out of sync {} times in 10 minutes where the leader was {}",
            lag.episodes,
            comma_separated(&lag.leaders)
        ));
    }
    causes
}

/// Returns the only leader behind which a follower falls, if that leader has trouble with other brokers too.
fn slow_leader(lag: &RepeatedLag, frequent: &BTreeMap<NodeId, RepeatedLag>) -> Option<NodeId> {
    let leader = *lag.leaders.first().filter(|_| lag.leaders.len() == 1)?;
    let loses_others = frequent.values().filter(|other| other.leaders == lag.leaders).count() > 1;
    let lags_behind_others = frequent.get(&leader).is_some_and(|own| own.leaders.len() > 1);
    (loses_others || lags_behind_others).then_some(leader)
}

fn lagging_broker(id: NodeId, lags_as_follower: bool) -> Cause {
    let name = format!("broker {id}");
    let title = if lags_as_follower {
        format!("{name} keeps falling out of sync")
    } else {
        format!("followers of {name} keep falling out of sync")
    };
    Cause::new(CauseKind::FlappingBroker, name, title)
        .then("check its disks, its network and its load; `kr pulse -o wide` lists the times")
        .proposing("meanwhile, move its leadership", Remedy::Demote(id))
        .on([id])
}

fn fenced_broker(facts: &Facts, id: NodeId) -> Option<Cause> {
    let fencings = facts.history.unplanned_fencings(id);
    if fencings < FREQUENT {
        return None;
    }

    let name = format!("broker {id}");
    let cause = Cause::new(CauseKind::FlappingBroker, &name, format!("{name} keeps failing and returning"))
        .because([
            format!("the controller has fenced it {fencings} times in 10 minutes"),
            "possible: crashes, long garbage collections, a slow disk, or its link to the controller"
                .to_owned(),
        ])
        .then("look in its log; `kr pulse -o wide` lists the times")
        .proposing("meanwhile, move its leadership", Remedy::Demote(id));
    Some(cause.on([id]))
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::BrokerStep::{Fenced, ShuttingDown, Unfenced};
    use crate::checks::tests::healthy;
    use crate::diagnose::tests::steps_of_broker_3;
    use crate::fact::Fact;
    use crate::{History, PastEvent};

    fn lag(follower: i32, leaders: &[i32]) -> PastEvent {
        PastEvent::OutOfSync {
            follower: NodeId(follower),
            leaders: leaders.iter().copied().map(NodeId).collect(),
        }
    }

    /// Returns the titles of the causes if all events happened at each of these ages in seconds.
    fn titles(ages: &[u64], events: &[PastEvent]) -> Vec<String> {
        let repeated = ages
            .iter()
            .flat_map(|&age| events.iter().map(move |event| (Duration::from_secs(age), event.clone())));
        let facts = Facts { history: Fact::complete(History::from_events(repeated)), ..healthy() };
        find(&facts).into_iter().map(|cause| cause.title).collect()
    }

    #[test]
    fn three_recent_episodes_are_an_alarm_unless_restarts_explain_them() {
        assert_eq!(titles(&[500, 300, 100], &[lag(3, &[1])]), ["broker 3 keeps falling out of sync"]);
        assert!(titles(&[600, 300, 100], &[lag(3, &[1])]).is_empty());

        let restart = [PastEvent::Broker(NodeId(3), ShuttingDown), lag(3, &[1])];
        assert!(titles(&[500, 300, 100], &restart).is_empty());
    }

    #[test]
    fn followers_of_a_slow_leader_are_not_blamed() {
        let events = [lag(1, &[3]), lag(2, &[3]), lag(3, &[1, 2])];
        assert_eq!(titles(&[500, 300, 100], &events), ["broker 3 keeps falling out of sync"]);
        assert_eq!(
            titles(&[500, 300, 100], &events[..2]),
            ["followers of broker 3 keep falling out of sync"]
        );
    }

    #[test]
    fn only_repeated_fencings_without_a_shutdown_are_an_alarm() {
        for (steps, causes) in [
            ([Fenced, Unfenced].repeat(3), 1),
            ([Fenced, Unfenced].repeat(2), 0),
            ([ShuttingDown, Fenced, Unfenced].repeat(3), 0),
        ] {
            let facts = Facts { history: Fact::complete(steps_of_broker_3(&steps)), ..healthy() };
            assert_eq!(find(&facts).len(), causes, "{steps:?}");
        }
    }
}
