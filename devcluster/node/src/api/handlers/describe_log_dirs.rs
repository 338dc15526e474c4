//! DescribeLogDirs: size of the partitions in each log directory.
//!
//! versions: 1-5
//! behaviours: all hosted partitions or the requested ones, and the copies of partitions that are being moved;
//! KAFKA_STORAGE_ERROR for a failed directory; total and free space of the file system (v4)
//! kips: 113, 827
//! left out: cordoned directories (KIP-1066, always false)

use std::collections::{BTreeMap, BTreeSet};

use kr_log::Disk;
use kr_wire::error_code::ErrorCode;
use kr_wire::message::{ResponseKind, StrBytes};
use kr_wire::messages::describe_log_dirs_request::DescribableLogDirTopic;
use kr_wire::messages::describe_log_dirs_response::{
    DescribeLogDirsPartition, DescribeLogDirsResult, DescribeLogDirsTopic,
};
use kr_wire::messages::{DescribeLogDirsRequest, DescribeLogDirsResponse, TopicName};

use crate::broker::driver::BrokerDriver;
use crate::broker::replica::Replicas;
use crate::log_dirs::LogDir;
use crate::request::{Answer, Context};

/// First version with the space of the file system.
const FIRST_WITH_SPACE: i16 = 4;

/// Handles DescribeLogDirs.
pub(crate) fn handle(
    driver: &mut BrokerDriver<'_>,
    ctx: &Context,
    request: DescribeLogDirsRequest,
) -> Answer {
    let dirs = &driver.env.log_dirs;
    let replicas = &driver.broker.replicas;
    let disk = &*driver.env.disk;
    let filter = Filter::new(request.topics.as_deref());
    let results = dirs.iter().map(|dir| describe(replicas, disk, ctx, dir, &filter)).collect();
    let response = DescribeLogDirsResponse::default().with_results(results);
    Answer::now(ResponseKind::DescribeLogDirs(response))
}

/// Describes one log directory: its space, and the requested logs in it. The copy of a log that is being moved there is
/// listed as a future log, with its lag behind the original.
fn describe(
    replicas: &Replicas,
    disk: &dyn Disk,
    ctx: &Context,
    dir: &LogDir,
    filter: &Filter<'_>,
) -> DescribeLogDirsResult {
    let mut result =
        DescribeLogDirsResult::default().with_log_dir(StrBytes::from_string(dir.path.display().to_string()));
    if !dir.is_online {
        return result.with_error_code(ErrorCode::KAFKA_STORAGE_ERROR.0);
    }

    let mut topics: BTreeMap<&str, Vec<DescribeLogDirsPartition>> = BTreeMap::new();
    for partition in replicas.iter() {
        let index = partition.key.partition.0;
        if !filter.wants(&partition.topic, index) {
            continue;
        }
        let copy = replicas.moves.copy(partition.key);
        for (log, is_copy) in [(Some(&partition.log), false), (copy, true)] {
            let Some(log) = log.filter(|log| log.dir().starts_with(&dir.path)) else { continue };
            let lag = if is_copy { partition.log.end_offset().0 - log.end_offset().0 } else { 0 };
            let described = DescribeLogDirsPartition::default()
                .with_partition_index(index)
                .with_partition_size(i64::try_from(log.size_bytes()).unwrap_or(i64::MAX))
                .with_offset_lag(lag.max(0))
                .with_is_future_key(is_copy);
            topics.entry(&partition.topic).or_default().push(described);
        }
    }

    let topics = topics.into_iter().map(|(name, partitions)| {
        let name = TopicName(StrBytes::from_string(name.to_owned()));
        DescribeLogDirsTopic::default().with_name(name).with_partitions(partitions)
    });
    result.topics = topics.collect();

    // If the size is unknown, both fields stay at -1, which is Kafka's value for "unknown".
    if ctx.version >= FIRST_WITH_SPACE
        && let Ok(space) = disk.free_space(&dir.path)
    {
        result.total_bytes = i64::try_from(space.total).unwrap_or(i64::MAX);
        result.usable_bytes = i64::try_from(space.usable).unwrap_or(i64::MAX);
    }
    result
}

/// Requested partitions.
struct Filter<'a> {
    /// `None` for all partitions.
    asked: Option<BTreeMap<&'a str, BTreeSet<i32>>>,
}

impl<'a> Filter<'a> {
    fn new(topics: Option<&'a [DescribableLogDirTopic]>) -> Self {
        let asked = topics.map(|topics| {
            let mut asked: BTreeMap<&str, BTreeSet<i32>> = BTreeMap::new();
            for topic in topics {
                asked.entry(topic.topic.as_str()).or_default().extend(&topic.partitions);
            }
            asked
        });
        Self { asked }
    }

    fn wants(&self, topic: &str, partition: i32) -> bool {
        self.asked.as_ref().is_none_or(|asked| asked.get(topic).is_some_and(|p| p.contains(&partition)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn null_topics_ask_for_all_and_an_empty_list_for_none() {
        assert!(Filter::new(None).wants("a", 3));
        assert!(!Filter::new(Some(&[])).wants("a", 3));
    }

    #[test]
    fn partitions_of_a_topic_are_asked_for_one_by_one() {
        let topic = DescribableLogDirTopic::default()
            .with_topic(TopicName(StrBytes::from_static_str("a")))
            .with_partitions(vec![1, 2]);
        let topics = [topic];
        let filter = Filter::new(Some(&topics));
        assert!(filter.wants("a", 1));
        assert!(!filter.wants("a", 0));
        assert!(!filter.wants("b", 1));
    }
}
