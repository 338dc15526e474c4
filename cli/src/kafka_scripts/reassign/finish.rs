//! `--verify` and `--cancel`, which both end by clearing the throttles.

use kr_client::admin::ConfigTarget;
use kr_ops::change::Change;
use kr_ops::topic::lookup::existing_topics;
use kr_text::list::comma_separated;

use super::{
    Assignment, brokers_of, change_args, check_failures, directories, plural, read_assignment, review, send,
    topics_of,
};
use crate::change::reassignment::earlier_runs;
use crate::change::throttles::clear_stale;
use crate::kafka_scripts::call::{Call, ScriptError};

/// Runs `--verify`. As in Kafka, it succeeds even if the replicas differ from the plan.
pub(super) async fn verify(call: &mut Call) -> Result<(), ScriptError> {
    let wanted = read_assignment(call)?;
    let keeps_throttles = call.options.flag("preserve-throttles");
    call.connect().await?;

    let under_way = call.context.client().await?.list_reassignments(None).await?;
    // The broker must know of the moves that the controller no longer lists.
    let client = call.context.client_to_change().await?;
    let names = topics_of(&wanted);
    let names: Vec<&str> = names.iter().map(String::as_str).collect();
    let topics = existing_topics(&client, &names).await?;

    let mut lines = vec!["Status of partition reassignment:".to_owned()];
    for (name, planned) in &wanted {
        let partition = topics.get(&*name.topic).and_then(|topic| topic.partition(name.partition));
        let replicas = partition.map_or(&[][..], |partition| &partition.replicas);
        lines.push(if under_way.contains_key(name) {
            format!("Reassignment of partition {name} is still in progress.")
        } else if replicas == planned.replicas {
            format!("Reassignment of partition {name} is completed.")
        } else {
            format!(
                "There is no active reassignment of partition {name}, but replica set is {} rather than {}.",
                comma_separated(replicas),
                comma_separated(&planned.replicas)
            )
        });
    }
    lines.iter().try_for_each(|line| call.print_escaped(line))?;

    let replicas = directories::planned_replicas(&client, &wanted).await?;
    if replicas.is_empty() {
        call.print("")?;
    }
    replicas.iter().try_for_each(|replica| call.print_escaped(&replica.status()))?;

    let is_finished = under_way.is_empty() && replicas.iter().all(|replica| replica.is_settled());
    if is_finished && !keeps_throttles {
        clear_throttles(call, &wanted).await?;
    }
    Ok(())
}

/// Runs `--cancel`.
pub(super) async fn cancel(call: &mut Call) -> Result<(), ScriptError> {
    let wanted = read_assignment(call)?;
    let keeps_throttles = call.options.flag("preserve-throttles");
    let timeout = directories::start_timeout(call)?;
    call.connect().await?;

    let client = call.context.client().await?;
    let mut under_way = client.list_reassignments(None).await?;
    under_way.retain(|name, _| wanted.contains_key(name));
    if under_way.is_empty() {
        call.print("None of the specified partition reassignments are active.")?;
    } else {
        let names = comma_separated(under_way.keys());
        let success =
            format!("Successfully cancelled partition reassignment{} for: {names}", plural(under_way.len()));
        let origins = earlier_runs(&client, &call.context).origins(&under_way, &wanted);
        let reviewed = review(call, Change::CancelMoves(under_way, origins)).await?;
        let failures = send(call, &reviewed).await?;
        let heading = format!("Error cancelling partition reassignment{} for:", plural(failures.len()));
        check_failures(call, &heading, &failures)?;
        call.print_success(&success)?;
    }

    directories::cancel(call, &wanted, timeout).await?;
    if !keeps_throttles {
        clear_throttles(call, &wanted).await?;
    }
    Ok(())
}

/// Clears the throttles of all brokers and of the plan's topics. Unlike Kafka's tool, it restores the values from before
/// `--execute`, and keeps those that another move needs.
async fn clear_throttles(call: &mut Call, wanted: &Assignment) -> Result<(), ScriptError> {
    let mut brokers = brokers_of(wanted);
    brokers.extend(call.context.client().await?.view().brokers().map(|broker| broker.id));
    let topics = topics_of(wanted);
    let broker_targets = brokers.iter().copied().map(ConfigTarget::Broker);
    let targets = broker_targets.chain(topics.iter().cloned().map(ConfigTarget::Topic)).collect();

    let args = change_args(call);
    let failures = clear_stale(&mut call.context, Some(&targets), &args).await?.failures;

    for (kind, count, names) in [
        ("broker", brokers.len(), comma_separated(&brokers)),
        ("topic", topics.len(), comma_separated(&topics)),
    ] {
        call.print_success(&format!("Clearing {kind}-level throttles on {kind}{} {names}", plural(count)))?;
    }
    check_failures(call, "Error: some throttles may remain:", &failures)
}
