//! Warnings about `min.insync.replicas`, for all commands that change it or the number of replicas.

use kr_client::health::MinIsr;
use kr_text::count::counted;

use crate::observer::{Observer, warn_each};

/// Replication settings of a topic after a change.
#[derive(Debug)]
pub struct PlannedReplication {
    /// Name of the topic.
    pub topic: String,
    /// Lowest number of replicas among its partitions.
    pub replicas: usize,
    /// Value of `min.insync.replicas`.
    pub min_isr: i32,
}

/// Warns of topics with fewer replicas than `min.insync.replicas`.
pub fn warn_of_too_few_replicas(
    observer: &mut dyn Observer,
    topics: impl IntoIterator<Item = PlannedReplication>,
) {
    let warning = |PlannedReplication { topic, replicas, min_isr }| {
        usize::try_from(min_isr).is_ok_and(|min_isr| replicas < min_isr).then(|| {
            format!(
                "topic \"{topic}\" would have {}, fewer than min.insync.replicas={min_isr}: Kafka before 3.7 \
                 rejects writes with acks=all, newer versions require only {replicas}",
                counted(replicas, "replica")
            )
        })
    };
    warn_each(observer, topics.into_iter().filter_map(warning));
}

/// Returns a warning if a partition with this number of replicas, of which `in_sync` are in sync, rejects writes.
pub fn rejected_writes(partition: &str, replicas: usize, in_sync: usize, min_isr: MinIsr) -> Option<String> {
    let needed = usize::try_from(min_isr.of(replicas)).ok()?;
    (in_sync < needed).then(|| {
        format!(
            "{partition} keeps {} in sync and needs {needed}: writes with acks=all will be rejected",
            counted(in_sync, "replica")
        )
    })
}
