//! Warns if the committed offsets of a group take precedence over the start that an option names.

use std::collections::BTreeSet;

use jiff::Timestamp;
use kr_client::admin::TopicPartition;
use kr_client::{GroupConsumer, StartAt};
use kr_text::list::first_few;
use kr_text::shell::{operand_with, option};

use super::reader::GroupReader;
use crate::commands::prelude::*;

/// Maximum number of partitions that the warning names.
const PARTITIONS_NAMED: usize = 5;

/// Start that the user has requested for a member of a group.
#[derive(Debug)]
pub struct RequestedStart<'a> {
    group: &'a str,
    /// Start as a value of `-o`.
    text: &'a str,
    start: StartAt,
    /// Partitions that the member has had before, whose offsets it may have committed itself.
    started: BTreeSet<TopicPartition>,
}

impl<'a> RequestedStart<'a> {
    /// Returns `None` unless an option sets the start. Every later run of a script that begins at the log start continues at
    /// its commits, as it should.
    pub fn new(reader: &'a GroupReader) -> Option<Self> {
        let text = reader.named_start.as_deref().filter(|_| reader.start != StartAt::Earliest)?;
        Some(Self { group: &reader.group, text, start: reader.start, started: BTreeSet::new() })
    }

    /// Warns of the newly assigned partitions that have a committed offset.
    pub fn warn_if_ignored(
        &mut self,
        assigned: &[TopicPartition],
        member: &GroupConsumer,
        context: &mut Context,
    ) {
        let mut ignored = Vec::new();
        for partition in assigned {
            let is_new = self.started.insert(partition.clone());
            if is_new && member.had_committed_offset(partition) {
                ignored.push(partition);
            }
        }
        if ignored.is_empty() {
            return;
        }

        context.warning(format!(
            "-o is ignored in {} of {}, where group \"{}\" has committed offsets: {}",
            ignored.len(),
            counted(assigned.len(), "partition"),
            self.group,
            first_few(&ignored, PARTITIONS_NAMED)
        ));

        let topics: BTreeSet<&str> = assigned.iter().map(|partition| &*partition.topic).collect();
        let topics = Vec::from_iter(topics.into_iter().map(|topic| option("--topic", topic))).join(" ");
        let offset = option("--offset", self.text);
        context.hint(format!("to start there, read without the group: `kr consume {topics} {offset}`"));
        if let Some(position) = reset_position(self.start) {
            let words = operand_with(self.group, &format!("{topics} {}", option("--to", &position)));
            context.hint(format!("or stop the group's members and reset it: `kr group reset {words}`"));
        }
    }
}

/// Returns the same position for `kr group reset --to`. There, `+N` and `-N` count from the committed offset instead.
fn reset_position(start: StartAt) -> Option<String> {
    match start {
        StartAt::Latest => Some("latest".to_owned()),
        StartAt::Offset(offset) => Some(format!("offset:{}", offset.0)),
        StartAt::Timestamp(ms) => Timestamp::from_millisecond(ms).ok().map(|time| time.to_string()),
        StartAt::Earliest | StartAt::Tail(_) | StartAt::Skip(_) => None,
    }
}
