//! Captions about the replicas of the partition.

use kr_client::produce::Acks;
use kr_monitor::format::{count, counted};
use kr_monitor::probe::acks_setting;

use super::{after, listed, losses};
use crate::observed::{Log, Observed};

pub(crate) fn replicas_at_start(seen: &Observed) -> Option<String> {
    let partition = seen.running_partition()?;
    Some(format!(
        "Broker {} leads the partition kr-lab-0, and takes all writes. A record is committed, and visible to consumers, \
         when all in-sync replicas (ISR), brokers {}, have it.",
        partition.leader?,
        listed(&partition.isr),
    ))
}

pub(crate) fn follower_leads(seen: &Observed) -> Option<String> {
    let change = seen.new_leader()?;
    let probe = seen.probe_after(change.time)?;
    Some(format!(
        "{}the controller fenced broker {}, whose heartbeats had stopped: it may no longer lead. Broker {} leads in leader \
         epoch {}, and as an in-sync replica it has every committed record; {}.",
        after(seen, change),
        seen.cast.leader,
        change.node,
        change.epoch,
        losses(probe),
    ))
}

pub(crate) fn broker_caught_up(seen: &Observed) -> Option<String> {
    seen.rejoined_isr()?;
    let partition = seen.running_partition()?;
    Some(format!(
        "Broker {} copied the records that it had missed, and rejoined the ISR. Broker {} leads in leader epoch {}.",
        seen.cast.leader, partition.leader?, partition.leader_epoch,
    ))
}

pub(crate) fn acks_at_start(seen: &Observed) -> Option<String> {
    let partition = seen.running_partition()?;
    Some(format!(
        "Broker {} leads, and acknowledges a record with acks=1 as soon as it has stored it. With acks=all, it waits until \
         all in-sync replicas (ISR), brokers {}, have a copy.",
        partition.leader?,
        listed(&partition.isr),
    ))
}

pub(crate) fn cut_off_leader_acknowledges(seen: &Observed) -> Option<String> {
    let change = seen.new_leader()?;
    let old = seen.cast.leader;
    seen.probe_after(change.time)?;
    if seen.diverged(Log::Partition, old).is_empty() && seen.truncated(Log::Partition, old).is_empty() {
        return None;
    }

    Some(format!(
        "{}broker {new} became the leader, but broker {old} did not hear of it, and went on acknowledging acks=1 records. \
         The acks=all producer got no acknowledgement, and sent its records again to broker {new}.",
        after(seen, change),
        new = change.node,
    ))
}

pub(crate) fn records_truncated(seen: &Observed) -> Option<String> {
    let safe = seen.probe_after(seen.rejoined_isr()?.time)?.counts;
    let lost = seen.probe(Acks::Leader)?.counts.lost;
    let truncated = seen.truncated(Log::Partition, seen.cast.leader);
    let risky = truncated.iter().filter(|record| record.key() == Some(acks_setting(Acks::Leader))).count();
    // The probe finds its losses one by one, as the new log grows past their offsets.
    if risky == 0 || lost < risky as u64 {
        return None;
    }

    let with_acks_all = match safe.lost {
        0 => "none is lost, because the new leader had every acknowledged record".to_owned(),
        lost => format!("the probe misses {}", count(lost as i64)),
    };
    Some(format!(
        "Broker {} truncated its log to match the new leader's, and lost {}. With acks=all, {with_acks_all}.",
        seen.cast.leader,
        counted(lost as i64, "acknowledged acks=1 record"),
    ))
}

pub(crate) fn registration_at_start(seen: &Observed) -> Option<String> {
    let leader = seen.running_partition()?.leader?;
    Some(format!(
        "Broker {leader} leads the partition kr-lab-0. It got broker epoch {} when it registered with the controller, and \
         keeps its id by sending heartbeats.",
        seen.history.broker_epochs(leader).first()?,
    ))
}

pub(crate) fn twin_refused(seen: &Observed) -> Option<String> {
    let code = seen.twin_refusal?;
    Some(format!(
        "The controller refused it with {}, because broker {} still sends heartbeats. An id is free only after its \
         broker has shut down, or its session has expired.",
        code.name(),
        seen.cast.leader,
    ))
}

pub(crate) fn broker_registers(seen: &Observed) -> Option<String> {
    let broker = seen.cast.leader;
    let [first, .., epoch] = seen.history.broker_epochs(broker)[..] else { return None };
    if seen.partition(Log::Partition)?.isr.contains(&broker) {
        return None;
    }

    Some(format!(
        "Broker {broker} registered with the same id, and got broker epoch {epoch} in place of {first}, so the controller \
         cannot mistake it for the one that had the data. It stays outside the in-sync replicas (ISR), and cannot lead.",
    ))
}

pub(crate) fn replica_copied(seen: &Observed) -> Option<String> {
    let probe = seen.probe_after(seen.rejoined_isr()?.time)?;
    Some(format!(
        "Broker {} copied the whole partition from broker {}, and only then rejoined the ISR. The other replicas had kept \
         the data, and {}.",
        seen.cast.leader,
        seen.running_partition()?.leader?,
        losses(probe),
    ))
}
