//! Captions about the consumers of the partition.

use kr_monitor::format::{count, counted};

use crate::cast::BROKERS;
use crate::feeds::{COMMIT_INTERVAL, SESSION_TIMEOUT};
use crate::observed::{Log, Observed};

pub(crate) fn consumer_commits(seen: &Observed) -> Option<String> {
    seen.group_offset?;
    Some(format!(
        "Consumer A reads the partition, and commits its offset every {}s. A commit is a record in {}, whose leader, broker \
         {}, is therefore the coordinator of the group.",
        COMMIT_INTERVAL.as_secs(),
        Log::Offsets.name(),
        seen.partition(Log::Offsets)?.leader?,
    ))
}

pub(crate) fn second_consumer_idles(seen: &Observed) -> Option<String> {
    let have_partition =
        [0, 1].map(|index| seen.consumers.get(&index).and_then(|consumer| consumer.has_partition));
    (have_partition == [Some(true), Some(false)]).then(|| {
        "The group rebalanced: both members joined it again, and consumer A kept the partition. Only one member of a group \
         reads a partition, so consumer B is idle."
            .to_owned()
    })
}

pub(crate) fn successor_resumes(seen: &Observed) -> Option<String> {
    let dead = seen.consumers.get(&0).filter(|consumer| consumer.is_dead)?.read.as_ref()?;
    let again =
        seen.replicas(Log::Partition, &BROKERS).read_again(1).filter(|again| again.end == dead.end)?;
    Some(format!(
        "The group rebalanced after a session timeout of {}s; Kafka's default is 45s. Consumer B resumed at the committed \
         offset {}, and read {} again that consumer A had read but not committed.",
        SESSION_TIMEOUT.as_secs(),
        count(again.start.0),
        counted(again.end - again.start, "record"),
    ))
}
