//! Captions about the consumers of the topic.

use kr_monitor::format::{count, counted};

use kr_text::list::enumeration;

use crate::cast::BROKERS;
use crate::feeds::{COMMIT_INTERVAL, SESSION_TIMEOUT};
use crate::observed::{Log, Observed};

pub(crate) fn consumer_commits(seen: &Observed) -> Option<String> {
    seen.group_offset?;
    Some(format!(
        "Consumer A reads all partitions, and commits its offsets every {}s. A commit is a record in {}, whose leader, broker \
         {}, is therefore the coordinator of the group.",
        COMMIT_INTERVAL.as_secs(),
        Log::Offsets.name(),
        seen.partition(Log::Offsets)?.leader?,
    ))
}

pub(crate) fn consumers_share(seen: &Observed) -> Option<String> {
    let own =
        |index| seen.consumers.get(&index)?.partitions.as_ref().filter(|partitions| !partitions.is_empty());
    Some(format!(
        "The group rebalanced: both members joined it again, and got their shares. Consumer A kept partitions {}, and \
         consumer B took {}, because only one member reads each partition.",
        enumeration(own(0)?),
        enumeration(own(1)?),
    ))
}

pub(crate) fn successor_resumes(seen: &Observed) -> Option<String> {
    let dead = seen.consumers.get(&0).filter(|consumer| consumer.died.is_some())?.read.as_ref()?;
    let again =
        seen.replicas(Log::Partition, &BROKERS).read_again(1).filter(|again| again.end == dead.end)?;
    Some(format!(
        "The group rebalanced after a session timeout of {}s; Kafka's default is 45s. Consumer B got all partitions, resumed the first at the committed \
         offset {}, and read {} of it again that consumer A had not committed.",
        SESSION_TIMEOUT.as_secs(),
        count(again.start.0),
        counted(again.end - again.start, "record"),
    ))
}
