//! `kafka-consumer-groups --delete` and `--delete-offsets`.

use std::collections::BTreeMap;

use kr_client::ErrorCode;
use kr_client::admin::{GroupType, Subscription, TopicPartition};
use kr_ops::group::topics::{self, TopicChoice};
use kr_ops::report::Report;
use kr_wire::ids::PartitionId;

use super::output::{PARTITION, ScriptTable, TOPIC, aborted, cell, print_error};
use super::selection::{selected_groups, topic_choices};
use crate::commands::group::delete::GroupDeleteRow;
use crate::kafka_scripts::call::{Call, ScriptError, joined, words};

/// Errors with the text that Kafka's tool prints for them, after the name of the package.
const EXCEPTIONS: [(ErrorCode, &str); 4] = [
    (ErrorCode::GROUP_ID_NOT_FOUND, "GroupIdNotFoundException: The group id does not exist."),
    (ErrorCode::NON_EMPTY_GROUP, "GroupNotEmptyException: The group is not empty."),
    (
        ErrorCode::UNKNOWN_TOPIC_OR_PARTITION,
        "UnknownTopicOrPartitionException: This server does not host this topic-partition.",
    ),
    (
        ErrorCode::GROUP_SUBSCRIBED_TO_TOPIC,
        "GroupSubscribedToTopicException: Deleting offsets of a topic is forbidden while the consumer group is actively \
         subscribed to it.",
    ),
];

/// Row of `--delete-offsets`.
struct OffsetDeletion {
    topic: String,
    /// Absent if the whole topic was selected and does not exist.
    partition: Option<i32>,
    error: Option<ErrorCode>,
}

fn exception(code: ErrorCode) -> Option<String> {
    let (_, text) = EXCEPTIONS.iter().find(|(known, _)| *known == code)?;
    Some(format!("org.apache.kafka.common.errors.{text}"))
}

/// Runs `--delete`.
pub(super) async fn groups(call: &mut Call) -> Result<(), ScriptError> {
    let names = selected_groups(call).await?;
    let mut deleted = Report::<GroupDeleteRow>::default();
    if !names.is_empty() {
        deleted = call.change_report(&[&["group", "delete", "--"], &words(&names)[..]].concat()).await?;
    }
    let Some(first) = deleted.failures.first() else {
        let names = names.join("', '");
        return call
            .print_success(&format!("Deletion of requested consumer groups ('{names}') was successful."));
    };

    print_error(call, "Deletion of some consumer groups failed:")?;
    for error in &deleted.failures {
        let reason = error.code.map(ErrorCode).and_then(exception).unwrap_or_else(|| error.message.clone());
        call.print_escaped(&format!("* Group '{}' could not be deleted due to: {reason}", error.target))?;
    }
    if !deleted.items.is_empty() {
        let names: Vec<&str> = deleted.items.iter().map(|item| item.group.as_str()).collect();
        call.print("")?;
        call.print_escaped(&format!(
            "These consumer groups were deleted successfully: '{}'",
            names.join("', '")
        ))?;
    }
    Err(ScriptError::Reported(first.message.clone()))
}

/// Runs `--delete-offsets`. As in Kafka, a missing group or partition and a subscribed topic are rows of the result.
/// Unlike there, they fail the script.
pub(super) async fn offsets(call: &mut Call) -> Result<(), ScriptError> {
    let group = call.options.required("group")?;
    let choices = topic_choices(&mut call.options)?;
    if choices.is_empty() {
        return Err(call.options.missing("--topic").into());
    }
    call.connect().await?;

    let subscription = subscription(call, &group).await?;
    let mut rows = deletions(call, &choices, subscription.as_ref()).await?;
    match delete_offsets(call, &group, &rows).await {
        Err(ScriptError::Reported(message)) => return Err(aborted(call, message)),
        outcome => outcome?,
    }

    if subscription.is_none() {
        print_error(call, "The group id does not exist.")?;
    } else if rows.iter().any(|row| row.partition.is_some() && row.error.is_some()) {
        print_error(call, "Encountered some partition-level error, see the follow-up details.")?;
    } else {
        call.print_success(&format!("Request succeeded for deleting offsets from group {group}."))?;
    }

    // A dry run has already shown the offsets that it would delete.
    rows.retain(|row| row.error.is_some() || !call.consent.is_dry_run);
    if rows.is_empty() {
        return Ok(());
    }

    let first_error = rows.iter().find_map(|row| row.error);
    let cells = |row: OffsetDeletion| {
        let error = row.error.and_then(exception).map(|text| format!("Error: {text}"));
        let status = error.unwrap_or_else(|| "Successful".to_owned());
        [row.topic, cell(row.partition), format!("{status:15}")]
    };
    call.print("")?;
    // Unlike other columns, the last one does not grow with its longest cell.
    ScriptTable::new([TOPIC, PARTITION, ("STATUS         ", 0)], rows.into_iter().map(cells)).print(call)?;
    first_error.map_or(Ok(()), |code| Err(ScriptError::Reported(code.to_string())))
}

/// Returns the topics that the members of a group read, or `None` if there is no such consumer group.
async fn subscription(call: &mut Call, group: &str) -> Result<Option<Subscription>, ScriptError> {
    match call.context.client().await?.describe_group(group).await {
        Ok(described) if described.group_type == GroupType::Share => Ok(None),
        Ok(described) => Ok(Some(Subscription::from(&described))),
        Err(error) if error.code() == Some(ErrorCode::GROUP_ID_NOT_FOUND) => Ok(None),
        Err(error) => Err(error.into()),
    }
}

/// Returns the selected partitions in Kafka's order, each with the reason why its offset cannot be deleted.
async fn deletions(
    call: &mut Call,
    choices: &[TopicChoice],
    subscription: Option<&Subscription>,
) -> Result<Vec<OffsetDeletion>, ScriptError> {
    let (existing, mut failures) = topics::resolve(&call.context.client().await?, choices).await?;
    failures.retain(|failure| failure.code != Some(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION.0));
    if let Some(first) = failures.first() {
        call.context.print_gaps_and_failures(&failures);
        return Err(aborted(call, first.message.clone()));
    }

    let mut rows = Vec::new();
    for TopicChoice { topic, partitions } in choices {
        let whole_topic =
            || existing.iter().filter(|name| *name.topic == **topic).map(|name| name.partition.0);
        let numbers = partitions.clone().unwrap_or_else(|| whole_topic().collect());
        if numbers.is_empty() {
            let error = Some(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
            rows.push(OffsetDeletion { topic: topic.clone(), partition: None, error });
        }
        for number in numbers {
            let exists = existing.contains(&TopicPartition::new(topic.as_str(), PartitionId(number)));
            let error = match subscription {
                None => Some(ErrorCode::GROUP_ID_NOT_FOUND),
                Some(_) if !exists => Some(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION),
                Some(read) if reads(read, topic) => Some(ErrorCode::GROUP_SUBSCRIBED_TO_TOPIC),
                Some(_) => None,
            };
            rows.push(OffsetDeletion { topic: topic.clone(), partition: Some(number), error });
        }
    }

    // Kafka's tool sorts the numbers as text.
    rows.sort_by_cached_key(|row| (row.topic.clone(), cell(row.partition)));
    rows.dedup_by(|a, b| a.topic == b.topic && a.partition == b.partition);
    Ok(rows)
}

/// Returns true if members subscribe to a topic. A pattern shows only in their assignment.
fn reads(subscription: &Subscription, topic: &str) -> bool {
    subscription.topics.contains(topic) || subscription.assigned.iter().any(|name| *name.topic == *topic)
}

/// Deletes the offsets of the rows without an error.
async fn delete_offsets(call: &mut Call, group: &str, rows: &[OffsetDeletion]) -> Result<(), ScriptError> {
    let mut by_topic: BTreeMap<&str, Vec<i32>> = BTreeMap::new();
    for row in rows.iter().filter(|row| row.error.is_none()) {
        by_topic.entry(&row.topic).or_default().extend(row.partition);
    }
    if by_topic.is_empty() {
        return Ok(());
    }

    let topics: Vec<String> =
        by_topic.iter().map(|(topic, numbers)| format!("--topic={topic}:{}", joined(numbers))).collect();
    call.change(&[&["offset", "delete"], &words(&topics)[..], &["--", group]].concat()).await
}
