//! Menu of actions (`!`) for the selected row, with the risk of each action and the reason if it is unavailable.

use std::sync::Arc;

use kr_client::admin::{TopicPartition, is_open_transaction};
use kr_monitor::lab::Fault;
use kr_wire::ids::NodeId;

use crate::change::dialog::{ActionEntry, NextDialog};
use crate::change::form::FormKind;
use crate::change::record_editor::DraftSource;
use crate::change::{ChangeRequest, RiskLevel};
use crate::model::Model;
use crate::tables::transactions::Transaction;
use crate::tables::{Entity, TransactionKey};

/// Reason why nothing can be changed while an earlier moment is shown.
pub const SHOWS_THE_PAST: &str = "you are looking at the past: press end to return to the present first";

/// Returns the actions for the selected row, least risky first.
pub fn offers(model: &Model) -> Vec<ActionEntry> {
    let mut offers = Vec::new();
    if let Some(partition) = model.subject_partition() {
        if !matches!(model.subject(), Some(Entity::Transaction(_))) {
            of_partition(model, partition, &mut offers);
        }
        offers.extend(abort(model, partition));
    }
    match model.subject() {
        Some(Entity::Topic(topic)) => of_topic(topic, &mut offers),
        Some(Entity::Transaction(key)) => offers.extend(terminate(model, key)),
        Some(Entity::Group(group)) => of_group(model, group, &mut offers),
        Some(Entity::Broker(id) | Entity::Voter(id)) => of_node(model, *id, &mut offers),
        Some(Entity::Records(_) | Entity::Record(..)) => {
            of_record(model, &mut offers);
            offers.extend(model.record_source().map(|source| write_new(model, &source.topic)));
        }
        _ => {}
    }
    for offer in &mut offers {
        let obstacle = forbidden(model, offer.level);
        offer.obstacle = obstacle.or(offer.obstacle.take());
    }
    offers.sort_by_key(|offer| offer.level);
    offers
}

/// Returns the reason why changes of this level are not allowed now.
pub fn forbidden(model: &Model, level: RiskLevel) -> Option<String> {
    let settings = &model.settings;
    if model.playback.replay.is_some() {
        return Some("this is a recording: nothing can be changed".to_owned());
    }
    if model.is_temporary() {
        return Some("only the scenario changes this cluster; esc on page 8 returns to yours".to_owned());
    }
    if settings.is_read_only {
        return Some("this cluster is opened read-only".to_owned());
    }
    if model.frozen.is_some() {
        // Warnings are based on the displayed state, which may be outdated.
        return Some(SHOWS_THE_PAST.to_owned());
    }
    // The supervisor undoes faults, so no broker is needed.
    if level != RiskLevel::Lab && model.live.lost_since().is_some() {
        return Some("no broker responds".to_owned());
    }
    (level == RiskLevel::Deletion && !settings.may_delete)
        .then(|| "not allowed: `kr context edit CONTEXT --tui-deletes`".to_owned())
}

fn offer(title: impl Into<String>, change: ChangeRequest) -> ActionEntry {
    ActionEntry {
        title: title.into(),
        level: change.level(),
        begins: NextDialog::Change(change),
        obstacle: None,
    }
}

fn draft(title: String, kind: FormKind) -> ActionEntry {
    ActionEntry { title, level: RiskLevel::Change, begins: NextDialog::Form(kind), obstacle: None }
}

fn of_partition(model: &Model, topic_partition: &TopicPartition, offers: &mut Vec<ActionEntry>) {
    let partitions = model.electable();
    let title = match partitions.len() {
        0 | 1 => "elect the preferred leader".to_owned(),
        count => format!("elect the preferred leaders of {count} partitions"),
    };
    let obstacle = partitions.is_empty().then(|| "it is already the leader, or not in sync".to_owned());
    offers.push(ActionEntry { obstacle, ..offer(title, ChangeRequest::ElectPreferred(partitions)) });
    offers.push(draft(
        format!("move the replicas of {topic_partition}"),
        FormKind::Replicas(topic_partition.clone()),
    ));
    let has_leader =
        model.cluster_state().partition(topic_partition).is_none_or(|partition| partition.leader.is_some());
    offers.push(ActionEntry {
        obstacle: has_leader.then(|| "the partition has a leader".to_owned()),
        ..offer(
            "elect an unclean leader: records may be lost",
            ChangeRequest::ElectUnclean(topic_partition.clone()),
        )
    });
    offers.push(delete_topic(&topic_partition.topic));
}

/// Returns the abort of the transaction that holds back the last stable offset of a partition, if there is one.
fn abort(model: &Model, partition: &TopicPartition) -> Option<ActionEntry> {
    let mut blocking = model.cluster_state().diagnosis.transactions.found.iter();
    let found = blocking.find(|found| found.topic_partition == *partition)?;
    let title = format!("abort the transaction at offset {} of {partition}", found.last_stable_offset);
    let change = ChangeRequest::AbortTransaction(partition.clone(), found.last_stable_offset);
    let obstacle = found.doubt.as_ref().map(|why| format!("it may be alive: {why}"));
    Some(ActionEntry { obstacle, ..offer(title, change) })
}

fn terminate(model: &Model, key: &TransactionKey) -> Option<ActionEntry> {
    let TransactionKey::Id(id) = key else { return None };
    let is_open = is_open_transaction(Transaction::find(model.cluster_state(), key)?.state());
    let title = format!("terminate the transaction of {id}");
    let obstacle = (!is_open).then(|| "no transaction is open".to_owned());
    Some(ActionEntry { obstacle, ..offer(title, ChangeRequest::TerminateTransaction(id.clone())) })
}

fn of_topic(topic: &Arc<str>, offers: &mut Vec<ActionEntry>) {
    offers.extend([
        draft("create a topic".to_owned(), FormKind::CreateTopic),
        draft(format!("edit a config of {topic}"), FormKind::EditConfig(topic.clone())),
        draft(format!("add partitions to {topic}"), FormKind::AddPartitions(topic.clone())),
        delete_topic(topic),
    ]);
}

fn delete_topic(topic: &Arc<str>) -> ActionEntry {
    offer(format!("delete topic {topic}"), ChangeRequest::DeleteTopic(topic.clone()))
}

fn of_group(model: &Model, group: &Arc<str>, offers: &mut Vec<ActionEntry>) {
    if model.settings.has_lab {
        offers.push(offer(format!("rebalance group {group}"), ChangeRequest::Rebalance(group.clone())));
    }
    offers.push(draft(format!("reset the offsets of {group}"), FormKind::Reset(group.clone())));
    offers.push(offer(format!("delete group {group}"), ChangeRequest::DeleteGroup(group.clone())));
}

fn editor(title: String, source: DraftSource) -> ActionEntry {
    ActionEntry { title, level: RiskLevel::Change, begins: NextDialog::Editor(source), obstacle: None }
}

fn write_new(model: &Model, topic: &Arc<str>) -> ActionEntry {
    editor(
        format!("write a new record to {topic}"),
        DraftSource::Sample(Arc::clone(topic), model.selected_record().cloned()),
    )
}

fn of_record(model: &Model, offers: &mut Vec<ActionEntry>) {
    let Some(record) = model.selected_record() else { return };
    let partition = TopicPartition::new(Arc::clone(&record.topic), record.partition);
    let offset = record.offset;
    if let Some((group, committed)) = model.group_position() {
        let is_next = model.records.as_ref().and_then(|browser| browser.record_at(committed)) == Some(offset);
        let skipped = if is_next || offset < committed {
            format!("offset {offset}")
        } else {
            format!("offsets {committed} to {offset}")
        };
        let change =
            ChangeRequest::SkipRecords { group: group.clone(), partition: partition.clone(), last: offset };
        offers.push(ActionEntry {
            obstacle: (offset < committed).then(|| "the group has passed it".to_owned()),
            ..offer(format!("let {group} skip {skipped} of {partition}"), change)
        });
    }
    let resend = ChangeRequest::Resend { partition: partition.clone(), offset, to: None };
    offers.push(offer(format!("send offset {offset} again; a dead letter goes back to its topic"), resend));
    offers
        .push(draft(format!("send offset {offset} to another topic"), FormKind::ResendTo(partition, offset)));

    let target = model.selected_origin().map_or_else(|| Arc::clone(&record.topic), |origin| origin.topic);
    offers.extend([
        editor(
            format!("edit and send offset {offset} to {target}"),
            DraftSource::Correction(Arc::clone(record)),
        ),
        editor(
            format!("write a record like offset {offset} to {}", record.topic),
            DraftSource::Copy(Arc::clone(record)),
        ),
    ]);
}

fn of_node(model: &Model, id: NodeId, offers: &mut Vec<ActionEntry>) {
    if model.cluster_state().broker(id).is_some() {
        offers.push(offer(format!("move all replicas away from broker {id}"), ChangeRequest::Drain(id)));
    }
    if !model.settings.has_lab {
        return;
    }
    let known_state = model.cluster_state().lab.state_of(id);
    let is = |state: &str| known_state.is_none_or(|found| found == state);
    for (fault, title, is_possible) in [
        (Fault::Kill, "kill", known_state != Some("killed")),
        (Fault::Pause, "pause", is("running")),
        (Fault::Stop, "shut down", is("running")),
        (Fault::PowerOff, "power off", true),
        (Fault::Partition, "isolate", true),
        (Fault::Slow, "delay the links of", true),
        (Fault::FillDisk, "fill the disk of", true),
        (Fault::FailDisk, "break the disk of", true),
        (Fault::Start, "start", is("killed") || is("stopped") || is("failed")),
        (Fault::Resume, "resume", is("paused")),
    ] {
        if is_possible {
            offers.push(offer(format!("{title} node {id}"), ChangeRequest::Lab(fault, Some(id))));
        }
    }
    offers.push(offer("undo all faults", ChangeRequest::Lab(Fault::Heal, None)));
}
