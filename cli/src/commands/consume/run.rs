//! Main loop of `kr consume`: prints records until there are enough, and commits offsets if requested.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use kr_client::admin::TopicPartition;
use kr_client::consume::{LogMarks, ReadNotice};
use kr_client::{
    Chunk, ConsumedRecord, Consumer, ErrorClass, ErrorCode, GroupConsumer, GroupEvent, ReadEvent, RecordRef,
};
use kr_records::output::{BatchCursor, BatchStop, OutputError, RecordOutput};
use kr_records::schemas::MissingSchema;
use kr_text::causes::with_causes;
use kr_wire::ids::Offset;
use tokio::time::Instant;

use super::ignored_start::RequestedStart;
use super::layout::{Decoding, output_error};
use super::notices;
use super::partitions::PartitionSelection;
use super::request::ConsumeRequest;
use super::rows::RowWriter;
use crate::commands::prelude::*;
use crate::process::signals;

/// Interval between offset commits.
const COMMIT_INTERVAL: Duration = Duration::from_secs(5);

/// Time after which a group member that waits for the registry checks if a heartbeat is due.
const HEARTBEAT_CHECK: Duration = Duration::from_millis(500);

/// Reason for the end of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EndReason {
    /// All partitions were read to their end, or the time limit was reached.
    Reached,
    /// The requested number of records was printed.
    Counted,
    /// The share group had no records for this member for some time.
    Quiet,
    /// The share group gave no further records while this member held those that it had printed.
    Held,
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
            Self::Held => "the group may have more; a broker locks at most 2000 of a partition by default",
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
    /// A batch cannot be read. The partition has been reported as lost.
    Unreadable,
}

/// State of a run.
#[derive(Debug)]
pub struct Run {
    /// Selected records as text.
    pub output: RecordOutput,
    /// Offsets to commit: all earlier records have been written to standard output, or were not selected.
    positions: BTreeMap<TopicPartition, Offset>,
    /// Position after the records that have not been written yet.
    unflushed: Option<(TopicPartition, Offset)>,
    /// True if the run continues after the end.
    pub follows: bool,
    /// True if printed records are committed or acknowledged.
    commits: bool,
    rows: RowWriter,
    /// Reason why the first failed partition or schema cannot be read.
    lost: Option<Kind>,
    /// Offsets behind open transactions. They are reported if the run reaches its end.
    hidden: Vec<(TopicPartition, Range<Offset>)>,
}

impl Run {
    /// Creates a run that has not read anything.
    pub fn new(mut output: RecordOutput, request: &ConsumeRequest) -> Self {
        output.skips_for_good = request.reader.commits() && request.decoding != Decoding::Raw;
        Self {
            output,
            positions: BTreeMap::new(),
            unflushed: None,
            follows: request.follows,
            commits: request.reader.commits(),
            rows: RowWriter::new(request),
            lost: None,
            hidden: Vec::new(),
        }
    }

    /// Loads the schemas that a record needs.
    pub async fn load_schemas(
        &mut self,
        record: &RecordRef<'_>,
        context: &mut Context,
    ) -> Result<(), CliError> {
        while let Some(schema) = self.output.missing_schema(record) {
            self.load_schema(schema, context).await?;
        }
        Ok(())
    }

    /// Returns true if the keys of a topic have a schema, or may have one because the registry has failed.
    pub async fn decodes_keys_of(
        &mut self,
        topic: &Arc<str>,
        context: &mut Context,
    ) -> Result<bool, CliError> {
        let decodes = self.output.decoder.decodes_keys_of(topic).await;
        decodes.or_else(|error| self.lose_registry(error, context).map(|()| true))
    }

    async fn load_schema(&mut self, schema: MissingSchema, context: &mut Context) -> Result<(), CliError> {
        self.output.decoder.load(schema).await.or_else(|error| self.lose_registry(error, context))
    }

    /// Reports a failure of the registry. A run that commits ends, so that its group gets the records again. Other runs
    /// print them undecoded.
    fn lose_registry(&mut self, error: kr_registry::Error, context: &mut Context) -> Result<(), CliError> {
        let error = CliError::from(error);
        if self.commits {
            return Err(error.hint(
                "the group will read the remaining records again; --raw reads them without the registry",
            ));
        }
        self.lost.get_or_insert(error.kind);
        context.print_failures(&[Failure::of_command(&error)]);
        context.hint("the records are printed undecoded; use --raw to skip the schema registry");
        Ok(())
    }

    /// Loads a schema while sending the heartbeats of a group member. Gives up if it loses its partitions.
    async fn load_with_heartbeats(
        &mut self,
        schema: MissingSchema,
        mut member: Option<&mut GroupConsumer>,
        context: &mut Context,
    ) -> Result<(), CliError> {
        let mut loading = std::pin::pin!(self.load_schema(schema, context));
        loop {
            if let Ok(loaded) = tokio::time::timeout(HEARTBEAT_CHECK, &mut loading).await {
                return loaded;
            }
            if !pause_with_heartbeats(member.as_deref_mut(), Duration::ZERO).await? {
                return Ok(());
            }
        }
    }

    /// Reports that a topic or partition can no longer be read. The others continue.
    pub fn lose(&mut self, partition: &impl ToString, error: &kr_client::Error, context: &mut Context) {
        let mut failure = Failure::of(partition.to_string(), error);
        if matches!(error, kr_client::Error::Records { .. }) {
            failure.hint =
                Some("the rest of this partition was not read; -p and -o start at a later offset".to_owned());
        }
        self.lost.get_or_insert(failure.kind);
        context.print_failures(&[failure]);
    }

    /// Reports records of a partition that are skipped, repeated or not visible.
    pub fn notice(&mut self, partition: TopicPartition, notice: ReadNotice, context: &mut Context) {
        match notice {
            ReadNotice::BehindTransaction(offsets) if !self.follows => {
                self.hidden.retain(|(known, _)| *known != partition);
                self.hidden.push((partition, offsets));
            }
            notice => {
                notices::warn(&partition, &notice, context);
                if let ReadNotice::Truncated(Range { start: from, .. })
                | ReadNotice::CommitPastEnd { from, .. } = notice
                {
                    self.positions.insert(partition, from);
                }
            }
        }
    }

    /// Writes the remaining output, and says if records after the end are hidden.
    pub fn finish(&mut self, end: EndReason, context: &mut Context) -> Result<(), CliError> {
        self.flush(context)?;
        if end == EndReason::Reached {
            notices::warn_of_transactions(&self.hidden, context);
        }
        Ok(())
    }

    /// Returns the exit code of a run that was not interrupted: that of the failure, or 1 if records were printed
    /// before it.
    pub fn exit(&self) -> Exit {
        match self.lost {
            None => Exit::DONE,
            Some(kind) if self.output.count() == 0 => Exit::from(kind),
            Some(_) => Exit::FAILED,
        }
    }

    /// Returns the records of an event, or reports other events.
    pub fn records_of(&mut self, event: ReadEvent, context: &mut Context) -> Option<Chunk> {
        match event {
            ReadEvent::Records(chunk) => return Some(chunk),
            ReadEvent::Delayed { topic_partition, reason } => {
                context.warning(format!("cannot read {topic_partition} yet: {reason}; retrying"));
            }
            ReadEvent::Notice { topic_partition, notice } => self.notice(topic_partition, notice, context),
            ReadEvent::Grown { topic, count, .. } => {
                context.status(format!("topic \"{topic}\" now has {count} partitions"));
            }
            ReadEvent::Lost { topic_partition, error } => self.lose(&topic_partition, &error, context),
        }
        None
    }

    /// Reads until the end is reached or enough records were printed.
    pub async fn read(
        &mut self,
        mut consumer: Consumer,
        selection: &PartitionSelection<'_>,
        context: &mut Context,
    ) -> Result<EndReason, CliError> {
        tokio::select! {
            end = self.read_all(&mut consumer, selection, context) => end,
            () = signals::interrupted() => Ok(EndReason::Interrupted),
        }
    }

    async fn read_all(
        &mut self,
        consumer: &mut Consumer,
        selection: &PartitionSelection<'_>,
        context: &mut Context,
    ) -> Result<EndReason, CliError> {
        if self.output.is_complete() || self.output.selection().partition_limit == Some(0) {
            return Ok(EndReason::Counted);
        }
        while let Some(event) = consumer.next_event().await? {
            if let ReadEvent::Grown { topic, before, count } = &event {
                selection.extend(consumer, &(topic.clone(), *count), *before);
            }
            let Some(chunk) = self.records_of(event, context) else { continue };
            match self.print(&chunk, None, context).await? {
                PrintResult::Enough => return Ok(EndReason::Counted),
                PrintResult::Unreadable => consumer.finish(&chunk.topic_partition),
                PrintResult::All | PrintResult::CutShort => {}
            }
            if self.output.is_partition_complete(&chunk.topic_partition) {
                consumer.finish(&chunk.topic_partition);
                if consumer.assignment().next().is_none() {
                    return Ok(EndReason::Counted);
                }
            }
        }
        Ok(EndReason::Reached)
    }

    /// Reads as a member of a consumer group, and leaves the group at the end. Commits the printed records if requested.
    pub async fn read_group(
        &mut self,
        mut member: GroupConsumer,
        start: Option<RequestedStart<'_>>,
        context: &mut Context,
    ) -> Result<EndReason, CliError> {
        let end = tokio::select! {
            end = self.follow_group(&mut member, start, context) => end,
            () = signals::interrupted() => Ok(EndReason::Interrupted),
        };

        // Commit the printed records even if the run ended with an error.
        let flushed = self.flush(context);
        let commits = self.commits;
        let leaving = async {
            let committed = if commits { member.commit(&self.positions).await } else { Ok(()) };
            (committed, member.leave().await)
        };
        let is_interrupted = matches!(end, Ok(EndReason::Interrupted));
        let is_cut_off = matches!(&end, Err(error) if error.kind == Kind::Unreachable);
        let (committed, left) = if is_interrupted || is_cut_off {
            // The wait is limited here, and `None` means that it timed out.
            match signals::leave(leaving).await {
                Some(done) => done,
                None => return end.and_then(|_| Err(not_left(commits))),
            }
        } else {
            leaving.await
        };

        let end = end?;
        flushed?;
        committed?;
        if let Err(error) = left {
            context.status(format!(
                "cannot leave the group, so this member stays until its session expires: {error}"
            ));
        }
        Ok(end)
    }

    /// Prints the records of a group member until there are enough or no more. If requested, commits every
    /// [`COMMIT_INTERVAL`], when idle, and before partitions are revoked.
    async fn follow_group(
        &mut self,
        member: &mut GroupConsumer,
        mut start: Option<RequestedStart<'_>>,
        context: &mut Context,
    ) -> Result<EndReason, CliError> {
        let mut last_commit = Instant::now();
        while let Some(event) = member.next().await? {
            match event {
                GroupEvent::Assigned(partitions) => {
                    self.forget_previous_assignment(member);
                    context.status(format!("joined the group; {}", counted(partitions.len(), "partition")));
                    if let Some(start) = &mut start {
                        start.warn_if_ignored(&partitions, member, context);
                    }
                }
                GroupEvent::Revoking | GroupEvent::Idle => {
                    if self.commits {
                        self.commit(member, context).await?;
                        last_commit = Instant::now();
                    }
                }
                GroupEvent::Read(event) => {
                    let Some(chunk) = self.records_of(event, context) else { continue };
                    match self.print(&chunk, Some(&mut *member), context).await? {
                        PrintResult::Enough => return Ok(EndReason::Counted),
                        PrintResult::CutShort => {
                            self.put_back_unprinted(&chunk, member);
                            continue;
                        }
                        PrintResult::Unreadable => member.finish(&chunk.topic_partition),
                        PrintResult::All => {}
                    }

                    if self.commits && last_commit.elapsed() >= COMMIT_INTERVAL {
                        self.commit(member, context).await?;
                        last_commit = Instant::now();
                    }
                }
                GroupEvent::Delayed(error) => context.warning(format!("{}; retrying", with_causes(&error))),
            }
        }
        Ok(EndReason::Reached)
    }

    /// Forgets the positions of the partitions that a rebalance has taken from the member, and all open transactions.
    fn forget_previous_assignment(&mut self, member: &GroupConsumer) {
        self.positions.retain(|partition, _| member.has_kept(partition));
        self.hidden.clear();
    }

    /// Gives the records of a chunk that were not printed back to the member, which returns them again if it keeps the
    /// partition.
    fn put_back_unprinted(&self, chunk: &Chunk, member: &mut GroupConsumer) {
        let first_unprinted = match self.positions.get(&chunk.topic_partition) {
            Some(position) => chunk.from.max(*position),
            None => chunk.from,
        };
        member.put_back(chunk, first_unprinted);
    }

    /// Commits the positions. If this fails temporarily, a run that follows prints the error and continues.
    async fn commit(&mut self, member: &mut GroupConsumer, context: &mut Context) -> Result<(), CliError> {
        match member.commit(&self.positions).await {
            Ok(()) => Ok(()),
            Err(error) if self.follows && is_temporary(&error) => {
                context.status(format!("{}; retrying", with_causes(&error)));
                Ok(())
            }
            Err(error) => Err(error.into()),
        }
    }

    /// Prints the records of a chunk and flushes the output, also after an error.
    async fn print(
        &mut self,
        chunk: &Chunk,
        member: Option<&mut GroupConsumer>,
        context: &mut Context,
    ) -> Result<PrintResult, CliError> {
        let printed = self.print_batches(chunk, member, context).await;
        self.flush(context)?;
        printed
    }

    /// Prints records, pausing for the rate limit and to load schemas. A group member continues to send heartbeats, and stops
    /// if its partitions were revoked.
    async fn print_batches(
        &mut self,
        chunk: &Chunk,
        mut member: Option<&mut GroupConsumer>,
        context: &mut Context,
    ) -> Result<PrintResult, CliError> {
        for batch in &chunk.batches {
            let batch = match batch.open() {
                Ok(batch) => batch,
                Err(error) => return self.lose_rest(chunk, &error, context),
            };
            let mut cursor = BatchCursor::new(&batch, &chunk.topic_partition, chunk.marks);
            let mut pause = Duration::ZERO;
            loop {
                let keeps_partitions = pause_with_heartbeats(member.as_deref_mut(), pause).await?;
                if !keeps_partitions {
                    return Ok(PrintResult::CutShort);
                }

                let stop = self.output.append_batch(&mut cursor);
                if let Some(next) = cursor.next_offset() {
                    self.unflushed = Some((chunk.topic_partition.clone(), next));
                }
                pause = match stop {
                    Ok(BatchStop::End) => break,
                    Ok(BatchStop::Limit) => return Ok(PrintResult::Enough),
                    Ok(BatchStop::Pause(pause)) => pause,
                    Ok(BatchStop::Schema(schema)) => {
                        self.flush(context)?;
                        self.load_with_heartbeats(schema, member.as_deref_mut(), context).await?;
                        Duration::ZERO
                    }
                    Err(OutputError::Batch(error)) => return self.lose_rest(chunk, &error, context),
                    Err(error) => return Err(output_error(error)),
                };
                self.flush(context)?;
            }
        }

        self.unflushed = Some((chunk.topic_partition.clone(), chunk.next));
        Ok(PrintResult::All)
    }

    /// Writes the records before an unreadable batch, and reports its partition as lost.
    fn lose_rest(
        &mut self,
        chunk: &Chunk,
        error: &kr_client::Error,
        context: &mut Context,
    ) -> Result<PrintResult, CliError> {
        self.flush(context)?;
        self.lose(&chunk.topic_partition, error, context);
        Ok(PrintResult::Unreadable)
    }

    /// Prints the newest records, which were searched before. Returns true if there are enough.
    pub async fn print_newest(
        &mut self,
        records: &[ConsumedRecord],
        context: &mut Context,
    ) -> Result<bool, CliError> {
        for record in records {
            if self.output.is_complete() {
                break;
            }
            if self.output.is_partition_complete(&TopicPartition::new(record.topic.clone(), record.partition))
            {
                continue;
            }
            let record = record.borrow();
            if let Some(pause) = self.output.pause_before(&record) {
                self.flush(context)?;
                tokio::time::sleep(pause).await;
            }
            self.output.append(&record, LogMarks::default()).map_err(output_error)?;
        }
        self.flush(context)?;
        Ok(self.output.is_complete())
    }

    /// Writes the buffered output. Records may be committed or acknowledged only after this has succeeded.
    pub fn flush(&mut self, context: &mut Context) -> Result<(), CliError> {
        let position = self.unflushed.take();
        self.output.drain(|text| context.io.print(self.rows.convert(text)?))?;
        context.io.flush()?;
        self.positions.extend(position);
        Ok(())
    }
}

/// Returns true if a commit may succeed later, at the latest after the member has joined its group again.
fn is_temporary(error: &kr_client::Error) -> bool {
    matches!(error.class(), ErrorClass::Unreachable | ErrorClass::TimedOut | ErrorClass::Temporary)
        || matches!(
            error.code(),
            Some(
                ErrorCode::REBALANCE_IN_PROGRESS
                    | ErrorCode::ILLEGAL_GENERATION
                    | ErrorCode::UNKNOWN_MEMBER_ID
            )
        )
}

/// Returns the error for an interrupted member whose group did not respond.
fn not_left(commits: bool) -> CliError {
    let message = format!("the group coordinator did not answer within {:?}", signals::LEAVING);
    let error = CliError::new(Kind::Interrupted, message);
    if commits {
        error.hint("the last printed records may not be committed: the group will read them again")
    } else {
        error.hint("the group rebalances when the session of this member times out")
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
