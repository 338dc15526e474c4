//! Main loop of `kr consume`: prints records until there are enough, and commits offsets if requested.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use kr_client::admin::TopicPartition;
use kr_client::consume::{LogMarks, OpenBatch};
use kr_client::{
    Chunk, ConsumedRecord, Consumer, ErrorClass, GroupConsumer, GroupEvent, ReadEvent, RecordRef,
};
use kr_wire::ids::Offset;

use super::printer::Printer;
use crate::commands::prelude::*;
use crate::commands::record_pace::Pace;
use crate::signals;
use kr_records::filter::Filter;

/// Interval between offset commits.
const COMMIT_INTERVAL: Duration = Duration::from_secs(5);

/// Reason for the end of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EndReason {
    /// All partitions were read to their end, or the time limit was reached.
    Reached,
    /// The requested number of records was printed.
    Counted,
    /// The share group had no records for this member for some time.
    Quiet,
    /// The user interrupted the run.
    Interrupted,
}

impl EndReason {
    /// Returns the reason for the user.
    pub fn why(self) -> &'static str {
        match self {
            Self::Reached => "end reached; use -F to keep following",
            Self::Counted => "limit reached",
            Self::Quiet => "the group has no more records for now; use -F to keep following",
            Self::Interrupted => "interrupted",
        }
    }
}

/// Result of printing a chunk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum PrintResult {
    /// All matching records were printed.
    All,
    /// The requested number of records was printed.
    Enough,
    /// The remaining records no longer belong to the group member.
    CutShort,
}

/// State of a run.
#[derive(Debug)]
pub struct Run {
    /// Output format.
    pub printer: Printer,
    /// Filter of `--where`.
    pub filter: Option<Filter>,
    /// Key to search for.
    pub key: Option<String>,
    /// Rate limit.
    pub pace: Option<Pace>,
    /// Number of records left to print.
    pub left: Option<u64>,
    /// Limit per partition.
    pub per_partition: Option<u64>,
    /// Number of printed records per partition.
    pub taken: BTreeMap<TopicPartition, u64>,
    /// Number of printed records.
    pub printed: u64,
    /// Next offset of each partition.
    pub positions: BTreeMap<TopicPartition, Offset>,
    /// True if the run continues after the end.
    pub follows: bool,
    /// Reason why the first failed partition cannot be read.
    pub lost: Option<Kind>,
}

impl Run {
    /// Returns true if the record matches key and filter.
    pub fn wants(&self, record: &RecordRef<'_>) -> bool {
        self.key.as_ref().is_none_or(|key| record.key == Some(key.as_bytes()))
            && self.filter.as_ref().is_none_or(|filter| filter.holds(record))
    }

    /// Reports that a partition can no longer be read. The others continue.
    pub fn lose(&mut self, place: &TopicPartition, error: &kr_client::Error, context: &mut Context) {
        let failure = Failure::of(place.to_string(), error);
        self.lost.get_or_insert(failure.kind);
        context.print_failures(&[failure]);
    }

    /// Returns the exit code of a run that was not interrupted: that of the failure, or 1 if records were printed
    /// before it.
    pub fn exit(&self) -> Exit {
        match self.lost {
            None => Exit::DONE,
            Some(kind) if self.printed == 0 => kind.exit(),
            Some(_) => Exit::FAILED,
        }
    }

    /// Returns the records of an event, or reports other events.
    fn records_of(&mut self, event: ReadEvent, context: &mut Context) -> Option<Chunk> {
        match event {
            ReadEvent::Records(chunk) => return Some(chunk),
            ReadEvent::Delayed { place, reason } => {
                context.warn(&format!("warning: cannot read {place} yet: {reason}; retrying"));
            }
            ReadEvent::Lost { place, error } => self.lose(&place, &error, context),
        }
        None
    }

    /// Reads until the end is reached or enough records were printed.
    pub async fn read(
        &mut self,
        mut consumer: Consumer,
        context: &mut Context,
    ) -> Result<EndReason, CliError> {
        tokio::select! {
            end = self.read_all(&mut consumer, context) => end,
            () = signals::interrupted() => Ok(EndReason::Interrupted),
        }
    }

    async fn read_all(
        &mut self,
        consumer: &mut Consumer,
        context: &mut Context,
    ) -> Result<EndReason, CliError> {
        if self.left == Some(0) || self.per_partition == Some(0) {
            return Ok(EndReason::Counted);
        }
        while let Some(event) = consumer.next_event().await? {
            let Some(chunk) = self.records_of(event, context) else { continue };
            if self.print(&chunk, None, context).await? == PrintResult::Enough {
                return Ok(EndReason::Counted);
            }
            if self.has_all_of(&chunk.place) {
                consumer.finish(&chunk.place);
                if consumer.assignment().next().is_none() {
                    return Ok(EndReason::Counted);
                }
            }
        }
        Ok(EndReason::Reached)
    }

    /// Reads as a member of a consumer group.
    pub async fn read_group(
        &mut self,
        mut member: GroupConsumer,
        commits: bool,
        context: &mut Context,
    ) -> Result<EndReason, CliError> {
        let end = tokio::select! {
            end = self.follow_group(&mut member, commits, context) => end,
            () = signals::interrupted() => Ok(EndReason::Interrupted),
        };
        // Commit the printed records even if the run ended with an error.
        let leaving = async {
            let committed = if commits { member.commit(&self.positions).await } else { Ok(()) };
            (committed, member.leave().await)
        };
        let is_interrupted = matches!(end, Ok(EndReason::Interrupted));
        let is_cut_off = matches!(&end, Err(error) if error.kind == Kind::Unreachable);
        let (committed, left) = if is_interrupted || is_cut_off {
            match signals::leave(leaving).await {
                Some(done) => done,
                None => return end.and_then(|_| Err(not_left(commits))),
            }
        } else {
            leaving.await
        };
        let end = end?;
        committed?;
        if let Err(error) = left {
            context.note(&format!("waiting for the previous session of this member to expire: {error}"));
        }
        Ok(end)
    }

    async fn follow_group(
        &mut self,
        member: &mut GroupConsumer,
        commits: bool,
        context: &mut Context,
    ) -> Result<EndReason, CliError> {
        let mut committed_at = Instant::now();
        let mut is_behind = false;
        while let Some(event) = member.next().await? {
            match event {
                GroupEvent::Assigned(partitions) => {
                    self.positions.clear();
                    context.note(&format!("joined the group; {}", counted(partitions.len(), "partition")));
                }
                GroupEvent::Revoking => {
                    if commits {
                        self.commit(member, context).await?;
                    }
                }
                GroupEvent::Read(event) => {
                    let Some(chunk) = self.records_of(event, context) else { continue };
                    match self.print(&chunk, Some(&mut *member), context).await? {
                        PrintResult::Enough => return Ok(EndReason::Counted),
                        PrintResult::CutShort => continue,
                        PrintResult::All => {}
                    }
                    is_behind = commits && committed_at.elapsed() < COMMIT_INTERVAL;
                    if commits && !is_behind {
                        is_behind = !self.commit(member, context).await?;
                        committed_at = Instant::now();
                    }
                }
                GroupEvent::Idle => {
                    // Commit the last printed records even if no others follow.
                    if is_behind {
                        is_behind = !self.commit(member, context).await?;
                        committed_at = Instant::now();
                    }
                }
            }
        }
        Ok(EndReason::Reached)
    }

    /// Commits the positions. If this fails temporarily, prints the error and returns false, so that a run that follows
    /// can retry.
    async fn commit(&self, member: &mut GroupConsumer, context: &mut Context) -> Result<bool, CliError> {
        match member.commit(&self.positions).await {
            Ok(()) => Ok(true),
            Err(error)
                if self.follows
                    && matches!(
                        error.class(),
                        ErrorClass::Unreachable | ErrorClass::TimedOut | ErrorClass::Temporary
                    ) =>
            {
                context.note(&format!("{}; retrying", crate::error::with_causes(&error)));
                Ok(false)
            }
            Err(error) => Err(error.into()),
        }
    }

    fn has_all_of(&self, place: &TopicPartition) -> bool {
        self.per_partition.is_some_and(|most| self.taken.get(place).is_some_and(|taken| *taken >= most))
    }

    /// Prints records and flushes the output after each chunk. A group member continues to send heartbeats, and stops
    /// if its partitions were revoked.
    async fn print(
        &mut self,
        chunk: &Chunk,
        mut member: Option<&mut GroupConsumer>,
        context: &mut Context,
    ) -> Result<PrintResult, CliError> {
        for batch in &chunk.batches {
            if !pause_with_heartbeats(member.as_deref_mut(), Duration::ZERO).await? {
                return Ok(PrintResult::CutShort);
            }
            let mut reached = None;
            let printed =
                self.print_batch(&batch.open()?, chunk, member.as_deref_mut(), &mut reached, context).await;
            self.reach(&chunk.place, reached);
            self.printer.flush(context)?;
            match printed? {
                PrintResult::All => {}
                printed => {
                    context.io.flush()?;
                    return Ok(printed);
                }
            }
        }
        self.reach(&chunk.place, Some(chunk.next));
        context.io.flush()?;
        Ok(PrintResult::All)
    }

    /// Prints the records of a batch. `reached` is set to the offset after the last processed record, also in case of
    /// errors.
    async fn print_batch(
        &mut self,
        batch: &OpenBatch<'_>,
        chunk: &Chunk,
        mut member: Option<&mut GroupConsumer>,
        reached: &mut Option<Offset>,
        context: &mut Context,
    ) -> Result<PrintResult, CliError> {
        for record in batch.records() {
            let record = record?;
            if self.has_all_of(&chunk.place) {
                break;
            }
            if self.wants(&record) {
                if self.left == Some(0) {
                    return Ok(PrintResult::Enough);
                }
                if self.pace.is_some() {
                    // The process may be stopped during the pause, so save the position of the printed records first.
                    self.reach(&chunk.place, *reached);
                    if !self.pace(&record, member.as_deref_mut(), context).await? {
                        return Ok(PrintResult::CutShort);
                    }
                }
                self.print_one(&record, chunk.marks, context)?;
            }
            *reached = Some(record.offset + 1);
            if self.left == Some(0) {
                return Ok(PrintResult::Enough);
            }
        }
        Ok(PrintResult::All)
    }

    /// Stores the next offset of a partition.
    fn reach(&mut self, place: &TopicPartition, next: Option<Offset>) {
        let Some(next) = next else { return };
        match self.positions.get_mut(place) {
            Some(position) => *position = next,
            None => drop(self.positions.insert(place.clone(), next)),
        }
    }

    /// Waits until the record may be printed. Returns false if the group member lost the partition.
    async fn pace(
        &mut self,
        record: &RecordRef<'_>,
        member: Option<&mut GroupConsumer>,
        context: &mut Context,
    ) -> Result<bool, CliError> {
        let Some(pace) = &mut self.pace else { return Ok(true) };
        let size = record.key.map_or(0, <[u8]>::len) + record.value.map_or(0, <[u8]>::len);
        let pause = pace.pause(size);
        if !pause.is_zero() {
            self.flush(context)?;
        }
        pause_with_heartbeats(member, pause).await
    }

    /// Prints a matching record.
    pub fn print_one(
        &mut self,
        record: &RecordRef<'_>,
        marks: LogMarks,
        context: &mut Context,
    ) -> Result<(), CliError> {
        self.printed += 1;
        self.left = self.left.map(|left| left - 1);
        if self.per_partition.is_some() {
            let place = TopicPartition::new(std::sync::Arc::clone(record.topic), record.partition);
            *self.taken.entry(place).or_default() += 1;
        }
        self.printer.print(record, marks, self.printed, context)
    }

    /// Prints the newest records, which were searched before. Returns true if there are enough.
    pub fn print_newest(
        &mut self,
        records: Vec<ConsumedRecord>,
        context: &mut Context,
    ) -> Result<bool, CliError> {
        for record in records {
            if self.left == Some(0) {
                break;
            }
            self.print_one(&record.borrow(), LogMarks::default(), context)?;
        }
        self.flush(context)?;
        Ok(self.left == Some(0))
    }

    /// Writes the buffered output. Records may be committed or acknowledged only after this.
    pub fn flush(&mut self, context: &mut Context) -> Result<(), CliError> {
        self.printer.flush(context)?;
        context.io.flush()
    }
}

/// Returns the error for an interrupted member whose group did not respond.
fn not_left(commits: bool) -> CliError {
    let message = format!("the group coordinator did not answer within {:?}", signals::LEAVING);
    let error = CliError::new(Kind::Interrupted, message);
    if commits {
        error.hint("the last printed records may not be committed: the group will read them again")
    } else {
        error.hint("the group reassigns the partitions of this member when its session expires")
    }
}

/// Waits while sending the heartbeats of a group member. Returns false if it lost its partitions.
async fn pause_with_heartbeats(
    member: Option<&mut GroupConsumer>,
    pause: Duration,
) -> Result<bool, CliError> {
    match member {
        Some(member) => Ok(member.rest(pause).await?),
        None => {
            if !pause.is_zero() {
                tokio::time::sleep(pause).await;
            }
            Ok(true)
        }
    }
}
