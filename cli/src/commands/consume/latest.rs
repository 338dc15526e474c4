//! `--latest-per-key`: the first pass over the partitions, which finds the newest record of each key.

use std::collections::BTreeSet;

use kr_client::{Consumer, ReadEvent, ReadPlan};
use kr_records::latest::{KeyTable, LatestOffsets, TABLE_BYTES};

use super::run::Run;
use crate::commands::prelude::*;

/// Reads the partitions to their current end, and restricts the output to the newest record of each key. Returns the plans
/// that read these records.
pub async fn narrow(
    mut consumer: Consumer,
    plans: Vec<ReadPlan>,
    keeps_tombstones: bool,
    run: &mut Run,
    context: &mut Context,
) -> Result<Vec<ReadPlan>, CliError> {
    consumer.add(plans.iter().map(|plan| ReadPlan { to_the_end: true, ..plan.clone() }).collect());
    let mut table = KeyTable::default();
    let mut lost = BTreeSet::new();
    while let Some(event) = consumer.next_event().await? {
        if let ReadEvent::Lost { topic_partition, .. } = &event {
            lost.insert(topic_partition.clone());
        }
        let Some(chunk) = run.records_of(event, context) else { continue };
        if let Err(error) = table.add(&chunk) {
            run.lose(&chunk.topic_partition, &error, context);
            consumer.finish(&chunk.topic_partition);
            lost.insert(chunk.topic_partition);
        }
        if table.is_full() {
            let message = format!("the keys need more than {} GiB of memory", TABLE_BYTES >> 30);
            return Err(CliError::failed(message).hint("read a few partitions at a time with -p"));
        }
    }

    // The newest record of a key is unknown in a partition that was not read to its end.
    lost.iter().for_each(|partition| table.forget(partition));
    if table.keyless > 0 {
        context.warning(format!("skipped {} without a key", counted(table.keyless, "record")));
    }

    let latest = table.into_offsets(keeps_tombstones);
    if latest.split_keys > 0 {
        let keys = counted(latest.split_keys, "key");
        context.warning(format!("found {keys} in several partitions; the newest value counts"));
        context.hint("a tombstone deletes a key only in its own partition");
    }

    let plans = plans.into_iter().filter(|plan| !lost.contains(&plan.topic_partition));
    let plans = plans.filter_map(|plan| latest.narrow(plan)).collect();
    run.output.latest = Some(latest);
    Ok(plans)
}

/// Fails the run if the second pass has reached its end without finding all records of the first.
pub fn report_unseen(run: &Run, context: &mut Context) {
    let unseen = run.output.latest.as_ref().map_or(0, LatestOffsets::unseen);
    if unseen > 0 && run.exit() == Exit::DONE && run.output.selection().partition_limit.is_none() {
        let keys = counted(unseen, "key");
        context.incomplete(format!(
            "compaction or retention removed the newest record of {keys} during the run"
        ));
        context.hint("run the command again to get their current values");
    }
}
