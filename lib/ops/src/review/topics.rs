//! Steps that create, grow, trim and delete topics, and the records that they lose.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::{CreatedTopic, NewTopic, TopicPartition};
use kr_client::cluster_view::Topic;
use kr_client::safety::Operation;
use kr_kafka::rules::Rule;
use kr_kafka::topic_name::{REMOTE_LOG_METADATA, SCHEMAS, is_internal, system_owner};
use kr_maps::CollectMap;
use kr_text::count::counted;
use kr_text::list::first_few;

use super::row::{ReviewRow, Sign, Subject};
use super::state::State;
use super::verdict::{Review, Step};
use super::{limits, predict};
use crate::change::{PartitionIncrease, Trim};
use crate::finding::{Finding, Loss, Mistake};
use crate::manifest::config_value::show_value;
use crate::target::Target;
use crate::topic::internal::application_of;
use crate::topic::readers::Reader;
use crate::topic::usage::{RECENTLY, TopicUsage};

/// Maximum number of topics that a finding names.
const TOPICS_NAMED: usize = 3;

const COORDINATORS_MOVE: &str = "the topic is internal: after a restart, brokers look for committed offsets and \
        transactions in the wrong partitions";

pub fn create(topics: &[NewTopic], state: &mut State, review: &mut Review) -> Step {
    review.report(topics.iter().filter_map(unwritable));
    topics.iter().for_each(|topic| predict::create_topic(&mut state.facts, topic, &state.defaults));
    review.new_topics.extend(topics.iter().map(|topic| (topic.name.clone(), topic.clone())));
    let row = |topic: &NewTopic| {
        ReviewRow::new(
            Sign::Create,
            Subject::topic(&topic.name),
            describe_new_topic(topic, &CreatedTopic::default()),
        )
        .with_target(Target::Topic(topic.name.clone()))
    };

    Step {
        rows: topics.iter().map(row).collect(),
        targets: topics.iter().map(|topic| topic.name.clone()).collect(),
        ..Step::adding(format!("create {}", counted(topics.len(), "topic")), Operation::TOPIC_CREATE)
    }
}

/// Describes the partitions, replicas and configs of a new topic. `created` has the defaults that the cluster has reported.
pub(crate) fn describe_new_topic(topic: &NewTopic, created: &CreatedTopic) -> String {
    if kr_kafka::topic_name::check(&topic.name).is_err() {
        return "not created, because the name is illegal".to_owned();
    }

    let assigned = topic.assignments.first();
    let partitions = topic.partitions.or(created.partitions).map(i64::from);
    let partitions = assigned.map(|_| topic.assignments.len() as i64).or(partitions);
    let replicas = topic.replication_factor.or(created.replication_factor).map(i64::from);
    let replicas = assigned.map(|brokers| brokers.len() as i64).or(replicas);

    let amount = |count: Option<i64>, noun| {
        count.map_or_else(|| format!("default {noun}s"), |count| counted(count, noun))
    };
    let mut parts = vec![amount(partitions, "partition"), amount(replicas, "replica")];
    parts.extend(topic.configs.iter().map(|(key, value)| format!("{key} {}", show_value(key, value))));
    parts.join(", ")
}

/// Returns a consequence if a config of a new topic rejects ordinary records.
fn unwritable(topic: &NewTopic) -> Option<Finding> {
    let (key, _) = topic.configs.iter().find(|(key, value)| limits::rejects_every_batch(key, Some(value)))?;
    let text = format!("{key} of topic \"{}\": {}", topic.name, limits::REJECTS_EVERY_BATCH);
    Some(Finding::consequence(Loss::Availability, text).unsaved())
}

/// Describes the new partitions, and adds them to the predicted state. Reports keys that move to other partitions, and
/// groups that may skip records.
pub fn add_partitions(increases: &[PartitionIncrease], state: &mut State, review: &mut Review) -> Step {
    let added: usize = increases.iter().map(|increase| increase.after.saturating_sub(increase.before)).sum();
    let subject = match increases {
        [one] => format!("topic \"{}\"", one.topic),
        many => counted(many.len(), "topic"),
    };
    let action = format!("add {} to {subject}", counted(added, "partition"));
    let mut step = Step { partitions: added, ..Step::new(action, Operation::TOPIC_ADD_PARTITIONS) };
    let mut consequences = Vec::new();
    for PartitionIncrease { topic: name, before, after, assignments, .. } in increases {
        predict::add_partitions(&mut state.facts, name, assignments);
        step.targets.push(name.clone());
        let row =
            ReviewRow::new(Sign::Change, Subject::topic(name), format!("partitions {before} -> {after}"));
        step.rows.push(row.with_target(Target::Topic(name.clone())));

        if predict::topic(&state.facts, name).is_some_and(|topic| topic.is_internal) {
            consequences
                .push(Finding::consequence(Loss::ApplicationState, format!("{name}: {COORDINATORS_MOVE}")));
        } else if !state.empty_topics.contains(name) {
            consequences.extend(stranded_values(name, state));
        }
    }

    if !increases.is_empty() {
        step.effects.push("new partitions cannot be removed again".to_owned());
    }
    let with_records = Vec::from_iter(step.targets.iter().filter(|name| !state.empty_topics.contains(*name)));
    if !with_records.is_empty() {
        review.report([Finding::note(format!(
            "existing keys of {} may move to other partitions: their new records are no longer in order with the old ones",
            first_few(with_records, TOPICS_NAMED)
        ))]);
    }
    review.report(consequences);
    review.report(step.targets.iter().filter_map(|topic| broken_layout(topic)));
    review.report(state.readers.iter().map(|reader| {
        Finding::note(format!(
            "group \"{}\" skips the first records of the new partitions if its auto.offset.reset is latest",
            reader.group.id
        ))
        .about(Subject::new("group", &reader.group.id), "")
    }));
    step
}

/// Returns a consequence if a topic with records relies on each key staying in its partition.
fn stranded_values(name: &str, state: &State) -> Option<Finding> {
    if let Some(application) = application_of(name) {
        let text =
            format!("{name}: {application} may depend on the number of partitions of its internal topic");
        return Some(
            Finding::consequence(Loss::ApplicationState, text).about(Subject::topic(name), application),
        );
    }

    let Some(policy) =
        state.facts.topic_configs.get(name).and_then(|settings| settings.get("cleanup.policy"))
    else {
        let text = format!(
            "{name}: cleanup.policy is unknown: if the topic is compacted, old values of keys that move are never removed"
        );
        return Some(Finding::consequence(Loss::Unchecked, text).unsaved().about(Subject::topic(name), ""));
    };
    let text = format!("{name}: the topic is compacted: old values of keys that move are never removed");
    policy
        .value
        .contains("compact")
        .then(|| Finding::consequence(Loss::KeyPlacement, text).about(Subject::topic(name), ""))
}

/// Describes the deletion of the oldest records of partitions. Reports each group that has not read them all.
pub fn trim(trims: &[Trim], state: &State, review: &mut Review) -> Step {
    let by_partition: BTreeMap<&TopicPartition, &Trim> =
        trims.iter().map(|trim| (&trim.partition, trim)).collect_map();
    let unread_records = |reader: &Reader| {
        let unread_by_partition = reader.consumed.iter().filter_map(|(partition, committed)| {
            let trim = by_partition.get(partition)?;
            let first_unread = committed.as_ref()?.offset.0.max(trim.start);
            Some((trim.new_start - first_unread).max(0))
        });
        let unread = unread_by_partition.fold(0, i64::saturating_add);
        let group = &reader.group.id;
        (unread > 0).then(|| {
            let text =
                format!("group \"{group}\" loses up to {} that it has not read", counted(unread, "record"));
            Finding::consequence(Loss::UnreadRecords, text).about(Subject::new("group", group), unread)
        })
    };

    let unknown = "not all groups could be examined: some may lose records that they have not read";
    review.report(state.hides_readers.then(|| Finding::consequence(Loss::Unchecked, unknown)));
    review.report(state.readers.iter().filter_map(unread_records));
    let topics: BTreeSet<&str> = trims.iter().map(|trim| &*trim.partition.topic).collect();
    review.report(swept_along(&topics));
    review.report(topics.into_iter().filter_map(lost_state));

    let row = |Trim { partition, start, end, new_start, .. }: &Trim| {
        let detail = format!(
            "log start {start} -> {new_start}, deletes {} of {} records",
            new_start - start,
            end - start
        );
        ReviewRow::new(Sign::Change, Subject::new("partition", partition), detail)
            .with_target(Target::Partition(partition.clone()))
            .losing_records(new_start > start)
    };
    let records: i64 = trims.iter().map(|trim| trim.new_start - trim.start).sum();
    let action =
        format!("delete up to {} of {}", counted(records, "record"), counted(trims.len(), "partition"));
    Step {
        rows: trims.iter().map(row).collect(),
        targets: trims.iter().map(|trim| trim.partition.topic.to_string()).collect(),
        partitions: trims.len(),
        ..Step::new(action, Operation::TOPIC_TRIM)
    }
    .requested(review)
}

pub fn delete(topics: &[(Topic, TopicUsage)], state: &mut State, review: &mut Review) -> Step {
    let action = format!("delete {}", counted(topics.len(), "topic"));
    let mut step = Step::new(action, Operation::TOPIC_DELETE);
    let deleted: BTreeSet<&str> = topics.iter().map(|(topic, _)| topic.name.as_str()).collect();
    state.facts.topics.retain(|topic| !deleted.contains(topic.name.as_str()));

    // The warning of a single loss has its records and clients. Several losses get a total, and these facts in their rows.
    let mut losses: Vec<Finding> = topics.iter().filter_map(|(topic, usage)| loss(topic, usage)).collect();
    for (topic, usage) in topics {
        step.targets.push(topic.name.clone());

        let mut detail = usage.describe_storage(topic, state.now);
        if losses.len() != 1 || loss(topic, usage).is_none() {
            detail.extend([", ", &usage.describe_use()]);
        }
        let row = ReviewRow::new(Sign::Delete, Subject::topic(&topic.name), detail);
        step.rows.push(
            row.with_target(Target::Topic(topic.name.clone())).losing_records(usage.records != Some(0)),
        );
    }
    if losses.len() > 1 {
        let records = lost_records(topics.iter().map(|(_, usage)| usage.records).sum());
        let text = format!("deletes {} with {records}", counted(topics.len(), "topic"));
        review.report([Finding::consequence(Loss::Records, text).unsaved()]);
        losses.iter_mut().for_each(|loss| loss.repeats_row = true);
    }
    review.report(losses);
    review.report(topics.iter().flat_map(|(topic, usage)| other_users(topic, usage)));
    if let Some(reason) = topics.iter().find_map(|(_, usage)| usage.unknown_connectors.as_ref()) {
        let text = format!("unknown connectors may use the deleted topics: {reason}");
        review.report([Finding::consequence(Loss::Unchecked, text).unsaved()]);
    }

    review.report(swept_along(&deleted));
    review.report(topics.iter().filter_map(|(topic, _)| lost_state(&topic.name)));
    review.report(topics.iter().filter_map(|(topic, _)| lost_definition(&topic.name, state)));

    if state.facts.profile.follows(Rule::DeletesInBackground) {
        review.report(topics.iter().filter_map(|(topic, _)| delayed_deletion(topic, state)));
    }
    step.requested(review)
}

/// Returns a consequence if an application seems to keep its state in a topic.
pub(super) fn lost_state(topic: &str) -> Option<Finding> {
    let owner = system_owner(topic).or_else(|| application_of(topic))?;
    let text =
        format!("\"{topic}\" has the name of an internal topic of {owner}, which would lose its state");
    Some(Finding::consequence(Loss::ApplicationState, text).about(Subject::topic(topic), owner))
}

/// Returns a mistake for a topic whose owner works only if it keeps its partitions and all its records.
pub(super) fn broken_layout(topic: &str) -> Option<Finding> {
    if ![SCHEMAS, REMOTE_LOG_METADATA].contains(&topic) {
        return None;
    }

    let owner = system_owner(topic)?;
    let text = format!("{owner} needs \"{topic}\" to keep its number of partitions and its old records");
    Some(Finding::mistake(Mistake::SystemTopic, text).hint("leave this topic out"))
}

/// Returns a mistake for each topic that other data depends on, if ordinary topics lose their records too. A pattern or a pipe
/// has then included it by accident. Kafka's internal topics are selected only with `--include-internal`.
fn swept_along(selected: &BTreeSet<&str>) -> Vec<Finding> {
    if selected.iter().all(|topic| system_owner(topic).is_some()) {
        return Vec::new();
    }

    let mistake = |topic: &&str| {
        let owner = system_owner(topic)?;
        let text = format!("the selected topics include \"{topic}\", in which {owner} keeps its data");
        Some(
            Finding::mistake(Mistake::SystemTopic, text)
                .hint("leave it out, or change it with a command of its own"),
        )
    };
    selected.iter().filter(|topic| !is_internal(topic)).filter_map(mistake).collect()
}

fn lost_definition(topic: &str, state: &State) -> Option<Finding> {
    let reason = state.old_topics.definitions.get(topic)?.as_ref().err()?;
    let text = format!("an undo cannot create topic \"{topic}\" again: {reason}");
    Some(Finding::consequence(Loss::Undo, text).unsaved())
}

fn delayed_deletion(topic: &Topic, state: &State) -> Option<Finding> {
    let mut replicas = topic.partitions.iter().flat_map(|partition| &partition.replicas);
    let id = replicas.find(|id| !predict::is_live(&state.facts, **id))?;
    Some(Finding::note(format!("the name \"{}\" stays taken until broker {id} is back", topic.name)))
}

/// Returns a consequence unless a topic is known to be empty and unread.
fn loss(topic: &Topic, usage: &TopicUsage) -> Option<Finding> {
    let mut text = format!("deletes topic \"{}\" with {}", topic.name, lost_records(usage.records));
    text.extend(usage.remote_part().map(|part| format!(", {part}")));
    match usage.groups.as_slice() {
        [] if usage.records == Some(0) => return None,
        [] if !usage.knows_all_groups => text.push_str(", which other groups may read"),
        [] => {}
        [one] => text.push_str(&format!(", read by group \"{one}\"")),
        many => text.push_str(&format!(", read by {} groups", many.len())),
    }
    text.extend(
        usage
            .active_producers
            .filter(|count| *count > 0)
            .map(|count| format!(", written by {} {RECENTLY}", counted(count, "producer"))),
    );
    // Retention lowers the number of records by itself, but only a write raises the end offsets.
    let written = usage.written.map_or("an unknown offset".to_owned(), |sum| sum.to_string());
    let key = format!("deletes {} up to {written}, read by [{}]", topic.name, usage.groups.join(", "));
    Some(Finding::consequence(Loss::Records, text).keyed(key))
}

/// Returns consequences for the users that [`loss`] does not name: connectors, and the producers of an empty topic.
fn other_users(topic: &Topic, usage: &TopicUsage) -> Vec<Finding> {
    let used_by = |user: &str| format!("topic \"{}\" is used by {user}", topic.name);
    let connectors = usage.connectors.iter().map(|name| used_by(&format!("connector \"{name}\"")));
    let stops = |text| Finding::consequence(Loss::Availability, text);
    let mut findings: Vec<Finding> = connectors.map(|text| stops(text).predicted()).collect();

    if usage.active_producers.is_some_and(|count| count > 0) && loss(topic, usage).is_none() {
        let text = format!("a producer wrote to topic \"{}\" {RECENTLY}", topic.name);
        // Saved plans contain the key, so it must not follow the wording.
        findings.push(stops(text).keyed(used_by("an active producer")).predicted());
    }
    findings
}

fn lost_records(count: Option<i64>) -> String {
    count.map_or("an unknown number of records".to_owned(), |count| {
        format!("at most {}", counted(count, "record"))
    })
}
