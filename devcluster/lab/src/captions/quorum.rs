//! Captions about the controllers.

use std::time::Duration;

use kr_client::produce::Acks;
use kr_monitor::format::{counted, span};

use super::{after, how_many, listed, losses, majority};
use crate::cast::{Role, VOTERS};
use crate::observed::{Log, Observed};

/// Topic that the zombie accepts, and the one that its successor commits.
pub(crate) const LOST_TOPIC: &str = "lost";
pub(crate) const KEPT_TOPIC: &str = "kept";
/// Topic that is requested without a majority.
pub(crate) const SECOND_TOPIC: &str = "another";

/// Number of records that show that a producer continues.
const CONTINUED_RECORDS: u64 = 100;
/// Pause that shows that no leader is elected. It is longer than the session of a broker.
const STOPPED_WRITES: Duration = Duration::from_secs(10);

pub(crate) fn quorum_at_start(seen: &Observed) -> Option<String> {
    seen.running_partition()?;
    let (active, epoch) = seen.active_controller()?;
    Some(format!(
        "Controller {active} is active in epoch {epoch}, a number that each election raises. Only it may append changes such \
         as new topics to the metadata log, and they are committed when {} have them.",
        majority(),
    ))
}

pub(crate) fn standbys_at_start(seen: &Observed) -> Option<String> {
    seen.running_partition()?;
    let (active, epoch) = seen.active_controller()?;
    Some(format!(
        "Controller {active} is active in epoch {epoch}, and writes each change of topics or leaders to the metadata \
         log. The standby controllers {} copy that log all the time.",
        listed(&[Role::Standby, Role::OtherStandby].map(|role| seen.cast.node(role))),
    ))
}

pub(crate) fn standby_takes_over(seen: &Observed) -> Option<String> {
    let election = seen.successor()?;
    Some(format!(
        "{}a majority elected controller {} in epoch {}. It already had the {} of the metadata log, so it had nothing to \
         load.",
        after(seen, election),
        election.node,
        election.epoch,
        counted(election.offset.0, "record"),
    ))
}

pub(crate) fn controller_returns(seen: &Observed) -> Option<String> {
    let (active, epoch) = seen.followed_by_former_controller()?;
    Some(format!(
        "Controller {} learned of epoch {epoch}, and copied the part of the log that it had missed. It is now a standby, \
         and controller {active} stays active.",
        seen.cast.controller,
    ))
}

pub(crate) fn two_are_active(seen: &Observed) -> Option<String> {
    let election = seen.successor()?;
    let zombie = seen.cast.controller;
    Some(format!(
        "{}the others elected controller {} in epoch {}, so two controllers believe that they are active. Controller \
         {zombie} has appended {} for the topic, which nobody could fetch.",
        after(seen, election),
        election.node,
        election.epoch,
        how_many(&seen.diverged(Log::Metadata, zombie))?,
    ))
}

pub(crate) fn zombie_resigns(seen: &Observed) -> Option<String> {
    let zombie = seen.cast.controller;
    let node = seen.node(zombie).filter(|node| node.is_running())?;
    node.quorum.as_deref().filter(|role| *role != "leader")?;
    Some(format!(
        "No majority has fetched from controller {zombie} for 3s, so it has resigned. It cannot win an election while it is \
         cut off, and it still has the records that were never committed.",
    ))
}

pub(crate) fn change_committed(seen: &Observed) -> Option<String> {
    seen.history.image.topic_by_name(KEPT_TOPIC)?;
    let (active, epoch) = seen.active_controller()?;
    Some(format!(
        "Controller {active} committed this topic in epoch {epoch}, because {} have it. Controller {} alone is no majority, \
         so it cannot commit its own records.",
        majority(),
        seen.cast.controller,
    ))
}

pub(crate) fn zombie_truncates(seen: &Observed) -> Option<String> {
    let (active, epoch) = seen.followed_by_former_controller()?;
    let zombie = seen.cast.controller;
    if seen.history.image.topic_by_name(LOST_TOPIC).is_some() {
        return None;
    }

    Some(format!(
        "Controller {zombie} learned of epoch {epoch}, truncated its {}, and copied the log of controller {active}. The \
         topic \"{LOST_TOPIC}\" never existed: it was not committed, so no client was told that it did.",
        how_many(&seen.truncated(Log::Metadata, zombie))?,
    ))
}

pub(crate) fn producers_continue(seen: &Observed) -> Option<String> {
    let acknowledged = seen.acknowledged_without_controller().filter(|count| *count >= CONTINUED_RECORDS)?;
    let running = VOTERS.iter().filter(|id| seen.is_running(**id)).count();
    if 2 * running > VOTERS.len() {
        return None;
    }

    Some(format!(
        "No controller is active, because {running} of {} is no majority. Running producers need none, and the brokers \
         have acknowledged {} since.",
        VOTERS.len(),
        counted(acknowledged as i64, "more record"),
    ))
}

pub(crate) fn topic_not_created(seen: &Observed) -> Option<String> {
    let waited = seen.timed_out.filter(|_| seen.history.image.topic_by_name(SECOND_TOPIC).is_none())?;
    Some(format!(
        "The client gave up after {}. A topic is a record in the metadata log, and nothing can be committed there without \
         a majority.",
        span(waited),
    ))
}

pub(crate) fn no_leader_elected(seen: &Observed) -> Option<String> {
    let leader = seen.partition(Log::Partition)?.leader?;
    let pause = seen.probe(Acks::All)?.write_pauses.last()?;
    let have_writes_stopped = pause.is_open && pause.span >= STOPPED_WRITES;
    if !have_writes_stopped || seen.is_running(leader) || seen.active_controller().is_some() {
        return None;
    }

    Some(format!(
        "Broker {leader} is down but remains the leader, because only an active controller can elect another. No write has \
         been acknowledged for {}.",
        span(pause.span),
    ))
}

pub(crate) fn majority_returns(seen: &Observed) -> Option<String> {
    let election = seen.election()?;
    let change = seen.new_leader()?;
    let probe = seen.probe_after(change.time)?;
    Some(format!(
        "With {} running, controller {} became active in epoch {}, and broker {} the leader. Writes have resumed, and {}.",
        majority(),
        election.node,
        election.epoch,
        change.node,
        losses(probe),
    ))
}

/// Returns the caption of a step that only compares the sizes of quorums.
pub(crate) fn odd_quorums(_: &Observed) -> Option<String> {
    Some(
        "A fourth controller would not have helped: a majority of four is three, so two failures stop that quorum as well. \
         Five tolerate two, which is why quorums have three or five controllers."
            .to_owned(),
    )
}
