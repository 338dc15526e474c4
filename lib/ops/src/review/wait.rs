//! Waits for reassignments that a step depends on. The review expects these waits, and uses the same rules.
//!
//! - A higher `min.insync.replicas` stops the writes to a partition whose new replicas are not in sync yet.
//! - New partitions must have as many replicas as the first one has at that moment, including those of a move.

use std::time::Duration;

use kr_client::Client;
use kr_client::admin::TopicPartition;
use kr_client::cluster_view::Partition;
use kr_health::{Facts, MinIsr, Replication};
use kr_kafka::configs::MIN_ISR;
use kr_text::count::counted;

use super::predict::{self, Placement};
use super::read;
use super::state::State;
use super::verdict::Review;
use crate::change::Change;
use crate::config::key_change::KeyChange;
use crate::error::OpsError;
use crate::finding::Finding;
use crate::topic::measure::all_partitions;

/// Pause between two checks.
const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// Returns a moving partition as it is after its reassignment, if that can end.
fn after_move(facts: &Facts, name: &TopicPartition) -> Option<Partition> {
    let mut placement = predict::reassignment(facts, name).and_then(|_| Placement::of(facts, name))?;
    placement.catch_up();
    placement.moving.is_none().then_some(placement.partition)
}

/// Returns true if a partition can satisfy this minimum only after its reassignment.
pub(super) fn needs_copy(facts: &Facts, name: &TopicPartition, min_isr: MinIsr) -> bool {
    let is_under =
        |partition: &Partition| Replication::of(partition, &[]).is_under_min(Some(min_isr)) == Some(true);
    predict::partition(facts, name).is_some_and(is_under)
        && after_move(facts, name).is_some_and(|later| !is_under(&later))
}

/// Returns the new value if a change raises `min.insync.replicas`.
pub fn raised_min_isr(change: &KeyChange) -> Option<i32> {
    if change.key != MIN_ISR || change.is_idle() {
        return None;
    }

    let number = |value: &Option<String>| value.as_ref()?.trim().parse::<i32>().ok();
    let after = number(&change.after)?;
    number(&change.before).is_none_or(|before| before < after).then_some(after)
}

/// Returns the partitions whose reassignments must end before a step is sent.
fn awaited(change: &Change, facts: &Facts) -> Vec<TopicPartition> {
    let partitions = |name: &str| all_partitions(predict::topic(facts, name));
    let mut awaited = Vec::new();
    if let Change::SetConfigs(changes, _) = change {
        for (change, configured) in
            changes.iter().filter_map(|change| Some((change, raised_min_isr(change)?)))
        {
            let min_isr = MinIsr::new(configured, facts.profile);
            let all = predict::topics_of(change, facts).into_iter().flat_map(|name| partitions(&name));
            awaited.extend(all.filter(|name| needs_copy(facts, name, min_isr)));
        }
    } else if let Change::AddPartitions(increases) = change {
        let all = increases.iter().filter(|more| more.follows_moves).flat_map(|more| partitions(&more.topic));
        awaited.extend(all.filter(|name| after_move(facts, name).is_some()));
    }
    awaited
}

/// Reports that a step waits for reassignments, and completes them in the state.
pub(super) fn expect(change: &Change, state: &mut State, review: &mut Review) {
    let partitions = awaited(change, &state.facts);
    if partitions.is_empty() {
        return;
    }
    let text =
        format!("waits until the new replicas of {} are in sync", counted(partitions.len(), "partition"));
    if partitions.iter().all(|name| state.own_moves.contains_key(name)) {
        review.effects.push(text);
    } else {
        review.report([Finding::note(format!("{text}; see `kr reassign status`"))]);
    }
    for name in &partitions {
        predict::update(&mut state.facts, name, |placement, _| placement.catch_up());
    }
}

/// Returns the number of partitions whose moves a step must still wait for.
pub async fn count_awaited(client: &Client, change: &Change) -> Result<usize, OpsError> {
    let may_wait = if let Change::SetConfigs(changes, _) = change {
        changes.iter().any(|change| raised_min_isr(change).is_some())
    } else if let Change::AddPartitions(increases) = change {
        increases.iter().any(|increase| increase.follows_moves)
    } else {
        false
    };
    if !may_wait {
        return Ok(0);
    }
    let state = read::partitions(client, std::slice::from_ref(change), &[MIN_ISR]).await?;
    Ok(awaited(change, &state.facts).len())
}

/// Waits until a step can be sent.
pub async fn until_ready(client: &Client, change: &Change) -> Result<(), OpsError> {
    loop {
        tokio::time::sleep(POLL_INTERVAL).await;
        if count_awaited(client, change).await? == 0 {
            return Ok(());
        }
    }
}
