//! Captions of the steps. Each function returns `None` until its event has been observed, and takes every figure from the
//! observations. A caption has at most two sentences, for a reader who knows only topics and partitions.

use std::time::Duration;

use kr_client::produce::Acks;
use kr_monitor::format::{count, counted, span};
use kr_monitor::lab::report::Report;
use kr_wire::ids::NodeId;

use crate::observed::{Observed, Outcome};

/// Number of records that show that a producer continues.
const CONTINUED_RECORDS: u64 = 100;
/// Pause that shows that writes have stopped.
const STOPPED_WRITES: Duration = Duration::from_secs(2);

pub(crate) fn replicas_at_start(seen: &Observed) -> Option<String> {
    let partition = seen.running_partition()?;
    Some(format!(
        "Broker {} leads the partition kr-lab-0 in leader epoch {}, and takes all writes. Brokers {} are its in-sync \
         replicas (ISR): each has every acknowledged record.",
        partition.leader?,
        partition.epoch,
        listed(&partition.isr),
    ))
}

pub(crate) fn follower_leads(seen: &Observed) -> Option<String> {
    let change = seen.new_leader()?;
    let old = seen.cast.leader;
    let probe = seen.probe_after(Acks::All, change.time)?;
    if seen.partition.as_ref()?.isr.contains(&old) {
        return None;
    }

    Some(format!(
        "After {}, the controller removed broker {old} from the ISR, and made broker {} the leader in leader epoch {}. \
         The new leader had all acknowledged records, because it was in the ISR; {}.",
        seen.time_until(change.time),
        change.node,
        change.epoch,
        losses(probe),
    ))
}

pub(crate) fn broker_caught_up(seen: &Observed) -> Option<String> {
    let rejoined = seen.rejoined_isr()?;
    let partition = seen.partition.as_ref()?;
    Some(format!(
        "Broker {} copied the records that it had missed, and rejoined the ISR after {}. Broker {} leads in leader \
         epoch {}.",
        seen.cast.leader,
        seen.time_until(rejoined),
        partition.leader?,
        partition.epoch,
    ))
}

pub(crate) fn quorum_at_start(seen: &Observed) -> Option<String> {
    seen.running_partition()?;
    let (active, epoch) = seen.active_controller()?;
    Some(format!(
        "Controller {active} is active in epoch {epoch}, a number that each election raises. Only it may change metadata \
         such as topics, and a change is committed when a majority, {}, has stored it.",
        majority(seen),
    ))
}

pub(crate) fn standbys_at_start(seen: &Observed) -> Option<String> {
    seen.running_partition()?;
    let (active, epoch) = seen.active_controller()?;
    Some(format!(
        "Controller {active} is active in epoch {epoch}, and writes each change of topics or leaders to the metadata \
         log. The standby controllers {} copy that log all the time.",
        listed(&Vec::from_iter(seen.cast.standbys())),
    ))
}

pub(crate) fn standby_takes_over(seen: &Observed) -> Option<String> {
    let election = seen.successor()?;
    Some(format!(
        "After {}, a majority elected controller {} in epoch {}. It already had the {} of the metadata log, so it had \
         nothing to load.",
        seen.time_until(election.time),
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

pub(crate) fn frozen_controller_replaced(seen: &Observed) -> Option<String> {
    let election = seen.successor()?;
    let zombie = seen.controller(seen.cast.controller)?;
    Some(format!(
        "The others heard nothing from it, and after {} a majority elected controller {} in epoch {}. Controller {} \
         missed the election, and is still in epoch {}.",
        seen.time_until(election.time),
        election.node,
        election.epoch,
        zombie.id,
        zombie.epoch?,
    ))
}

pub(crate) fn change_committed(seen: &Observed) -> Option<String> {
    let offset = seen.config_change()?;
    let (active, epoch) = seen.active_controller()?;
    Some(format!(
        "Controller {active} committed the change at offset {offset} of the metadata log. It did not need controller {}, \
         because {} are a majority, and they are in epoch {epoch}.",
        seen.cast.controller,
        majority(seen),
    ))
}

pub(crate) fn zombie_steps_down(seen: &Observed) -> Option<String> {
    let (active, epoch) = seen.followed_by_former_controller()?;
    Some(format!(
        "It learned of epoch {epoch}, stepped down, and copied the change from controller {active}. It could not have \
         committed anything itself: a majority needs one of the controllers in epoch {epoch}, and they reject older epochs.",
    ))
}

pub(crate) fn producers_continue(seen: &Observed) -> Option<String> {
    let acknowledged = seen.acknowledged_since_action()?;
    let running = seen.running_voters();
    if seen.active_controller().is_some() || acknowledged < CONTINUED_RECORDS {
        return None;
    }

    Some(format!(
        "No controller is active, because {running} of {} is no majority. Running producers need none, and the brokers \
         have acknowledged {} since.",
        seen.cast.voters.len(),
        counted(acknowledged as i64, "more record"),
    ))
}

pub(crate) fn topic_not_created(seen: &Observed) -> Option<String> {
    let Some(Outcome::TimedOut(waited)) = seen.outcome else { return None };
    if seen.has_created_topic() {
        return None;
    }

    Some(format!(
        "The request timed out after {}. A topic is a record in the metadata log, and nothing can be committed there \
         without a majority.",
        span(waited),
    ))
}

pub(crate) fn no_leader_elected(seen: &Observed) -> Option<String> {
    let leader = seen.partition.as_ref()?.leader?;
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
    let probe = seen.probe_after(Acks::All, change.time)?;
    Some(format!(
        "With {} running, controller {} became active in epoch {}, and made broker {} the leader. Writes have resumed, \
         and {}.",
        majority(seen),
        election.node,
        election.epoch,
        change.node,
        losses(probe),
    ))
}

pub(crate) fn acks_at_start(seen: &Observed) -> Option<String> {
    let partition = seen.running_partition()?;
    Some(format!(
        "Broker {} leads, and acknowledges a record of a producer with acks=1 as soon as it has stored it. With acks=all, \
         it waits until all in-sync replicas (ISR), brokers {}, have a copy.",
        partition.leader?,
        listed(&partition.isr),
    ))
}

pub(crate) fn cut_off_leader_acknowledges(seen: &Observed) -> Option<String> {
    let change = seen.new_leader()?;
    let pause = seen.probe_after(Acks::All, change.time)?.longest_write?;
    let risky = seen.probe(Acks::Leader)?.counts;
    if risky.acknowledged <= risky.read {
        return None;
    }

    Some(format!(
        "Broker {new} became the leader in leader epoch {}, but broker {} did not know, and acknowledged acks=1 records that \
         no other broker got. The acks=all producer got no acknowledgement for {}, and sent its records again to broker {new}.",
        change.epoch,
        seen.cast.leader,
        span(pause.span),
        new = change.node,
    ))
}

pub(crate) fn records_truncated(seen: &Observed) -> Option<String> {
    let rejoined = seen.rejoined_isr()?;
    let risky = seen.probe_after(Acks::Leader, rejoined)?.counts;
    let safe = seen.probe_after(Acks::All, rejoined)?.counts;
    if risky.lost == 0 {
        return None;
    }

    let with_acks_all = match safe.lost {
        0 => "none is lost, because the new leader had every acknowledged record".to_owned(),
        lost => format!("the probe misses {}", count(lost as i64)),
    };
    Some(format!(
        "Broker {} truncated its log to match the new leader's, and lost {}. With acks=all, {with_acks_all}.",
        seen.cast.leader,
        counted(risky.lost as i64, "acknowledged acks=1 record"),
    ))
}

pub(crate) fn registration_at_start(seen: &Observed) -> Option<String> {
    let partition = seen.running_partition()?;
    let leader = partition.leader?;
    Some(format!(
        "Broker {leader} leads the partition kr-lab-0, whose in-sync replicas (ISR) are brokers {}. It got broker epoch {} \
         when it registered with the controller.",
        listed(&partition.isr),
        seen.first_broker_epoch(leader)?,
    ))
}

pub(crate) fn broker_registers(seen: &Observed) -> Option<String> {
    let broker = seen.cast.leader;
    let (epoch, _) = seen.registration()?;
    Some(format!(
        "Broker {broker} registered with the same id, and got broker epoch {epoch} in place of {}. The controller rejects \
         requests with the old epoch, so it cannot mistake the empty broker for the one that had the data.",
        seen.first_broker_epoch(broker)?,
    ))
}

pub(crate) fn replica_copied(seen: &Observed) -> Option<String> {
    let (_, registered) = seen.registration()?;
    let rejoined = seen.rejoined_isr()?;
    let probe = seen.probe_after(Acks::All, rejoined)?;
    Some(format!(
        "Broker {} copied the whole partition from broker {}, and only then rejoined the ISR, {} after it registered. The \
         other replicas had kept the data, and {}.",
        seen.cast.leader,
        seen.partition.as_ref()?.leader?,
        span(rejoined.since(registered)),
        losses(probe),
    ))
}

/// Returns the size of a majority, as in `2 of the 3 controllers`.
fn majority(seen: &Observed) -> String {
    let voters = seen.cast.voters.len();
    format!("{} of the {voters} controllers", voters / 2 + 1)
}

/// Returns a clause about the records that a probe has lost.
fn losses(probe: &Report) -> String {
    match probe.counts.lost {
        0 => "no record is lost".to_owned(),
        lost => format!("the probe misses {}", counted(lost as i64, "acknowledged record")),
    }
}

/// Returns ids in ascending order, as in `1, 2 and 3`.
fn listed(nodes: &[NodeId]) -> String {
    let mut nodes = nodes.to_vec();
    nodes.sort();
    let ids: Vec<String> = nodes.iter().map(ToString::to_string).collect();
    match ids.split_last() {
        Some((last, others)) if !others.is_empty() => format!("{} and {last}", others.join(", ")),
        _ => ids.concat(),
    }
}
