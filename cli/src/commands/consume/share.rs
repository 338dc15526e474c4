//! `kr consume --share GROUP`: prints records of a share group and acknowledges them.
//!
//! Records are acknowledged only after they were written to the output. Records that were fetched but not printed are
//! released. With `--ack release`, all records are held until the end of the run. Otherwise they would be delivered
//! again and again, until the broker archives them.

use std::sync::Arc;
use std::time::Duration;

use kr_client::admin::ConfigTarget;
use kr_client::consume::LogMarks;
use kr_client::{AcknowledgeType, Error, ErrorCode, ShareChunk, ShareConsumer, ShareEvent, ShareOptions};
use kr_text::causes::with_causes;
use kr_text::shell::operand;
use kr_wire::ids::Offset;

use super::args::Ack;
use super::layout::output_error;
use super::reader::ShareReader;
use super::request::ConsumeRequest;
use super::run::{EndReason, Run};
use crate::commands::prelude::*;
use crate::process::signals;

/// Time without records after which a run without `--follow` ends; enough for several fetches.
const QUIET: Duration = Duration::from_secs(2);

/// Config of a group: position at which it starts to read a partition.
const OFFSET_RESET: &str = "share.auto.offset.reset";

impl From<Ack> for AcknowledgeType {
    fn from(ack: Ack) -> Self {
        match ack {
            Ack::Accept => Self::Accept,
            Ack::Release => Self::Release,
            Ack::Reject => Self::Reject,
        }
    }
}

/// Reads as a member of a share group, and leaves the group at the end.
pub(super) async fn read(
    client: &Client,
    ShareReader { group, ack }: &ShareReader,
    topics: Vec<Arc<str>>,
    request: &ConsumeRequest,
    run: &mut Run,
    context: &mut Context,
) -> Result<EndReason, CliError> {
    if run.output.is_complete() {
        return Ok(EndReason::Counted);
    }

    let options = ShareOptions {
        rack: request.rack.clone(),
        follows: request.follows,
        ..ShareOptions::new(group, topics)
    };
    let member = ShareConsumer::new(client, options);
    let mut work = Work { member, ack: *ack, limit: request.limit, kept: Vec::new(), released: None };
    let end = tokio::select! {
        end = work.follow(request.follows, run, context) => end,
        () = signals::interrupted() => Ok(EndReason::Interrupted),
    };
    // The group may only seem to have no more records, because partitions have no leader.
    if let Ok(EndReason::Quiet) = end {
        for partition in work.member.offline() {
            let error = Error::broker(format!("read {partition}"), ErrorCode::LEADER_NOT_AVAILABLE, None);
            run.lose(partition, &error, context);
        }
    }

    let end =
        end.map(|end| if end == EndReason::Quiet && !work.kept.is_empty() { EndReason::Held } else { end });
    let closed = if let Ok(EndReason::Interrupted) = end {
        // Records that were not acknowledged are delivered again.
        signals::leave(work.close()).await.unwrap_or(Ok(()))
    } else {
        work.close().await
    };
    if let Some(attempt) = work.released.max(work.member.waiting_delivery()) {
        context.warning(format!(
            "released records have used up to {} of share.delivery.count.limit (5 by default); \
             after the last one, the group never gets them",
            counted(attempt.unsigned_abs(), "delivery attempt")
        ));
        context.hint("to look at records without using an attempt, leave out --share");
    }
    let end = end.map_err(|error| with_hint(error, group))?;
    closed?;

    if end == EndReason::Quiet && run.output.count() == 0 && !starts_at_the_beginning(client, group).await {
        context.tip(format!(
            "a new share group starts at the end of the topics; to read existing records, first run \
        `kr group config set {} {OFFSET_RESET}=earliest`",
            operand(group)
        ));
    }
    Ok(end)
}

/// Returns true if the group is known to start at the first record of new partitions.
async fn starts_at_the_beginning(client: &Client, group: &str) -> bool {
    let configs = client.describe_configs(&ConfigTarget::Group(group.to_owned())).await.unwrap_or_default();
    configs.iter().any(|config| config.name == OFFSET_RESET && config.value.as_deref() == Some("earliest"))
}

/// Group member and the records that it has not acknowledged yet.
struct Work {
    member: ShareConsumer,
    ack: Ack,
    /// Number of records to print.
    limit: Option<u64>,
    kept: Vec<(ShareChunk, Offset)>,
    /// Highest delivery count of the records that are released.
    released: Option<i16>,
}

impl Work {
    async fn follow(
        &mut self,
        follows: bool,
        run: &mut Run,
        context: &mut Context,
    ) -> Result<EndReason, CliError> {
        loop {
            if let Some(limit) = self.limit {
                self.member.acquire_at_most(limit.saturating_sub(run.output.count()));
            }
            match self.member.next().await? {
                ShareEvent::Assigned(partitions) => {
                    context.status(format!("joined the group; {}", counted(partitions.len(), "partition")));
                }
                ShareEvent::Records(chunk) => {
                    if self.print(chunk, run, context).await? {
                        return Ok(EndReason::Counted);
                    }
                }
                ShareEvent::Lost(error) => {
                    context.warning(format!("{error}: the records will be delivered again"));
                }
                ShareEvent::Delayed(error) => {
                    context.warning(format!("{}; retrying", with_causes(&error)));
                }
                ShareEvent::Quiet(since) if !follows && since >= QUIET => return Ok(EndReason::Quiet),
                ShareEvent::Quiet(_) => {}
            }
        }
    }

    /// Prints records and records their acknowledgement. Returns true if there are enough.
    async fn print(
        &mut self,
        chunk: ShareChunk,
        run: &mut Run,
        context: &mut Context,
    ) -> Result<bool, CliError> {
        let mut printed = None;
        let appended = append_records(&chunk, run, &mut printed, context).await;
        let flushed = run.flush(context);
        let is_enough = run.output.is_complete();
        // The acquired range may end with offsets without records, such as transaction markers. They are acknowledged
        // as well.
        let last = chunk.acquired.last().map(|range| range.last);
        let up_to = if is_enough || appended.is_err() { printed } else { last };
        let up_to = up_to.filter(|_| flushed.is_ok());
        let is_released = |last: Offset| self.ack == Ack::Release || up_to < Some(last);
        let released = chunk.acquired.iter().filter(|range| is_released(range.last));
        self.released = self.released.max(released.map(|range| range.delivery).max());
        match up_to {
            Some(up_to) if self.ack == Ack::Release => self.kept.push((chunk, up_to)),
            Some(up_to) => self.member.acknowledge(&chunk, up_to, self.ack.into()),
            None => {}
        }
        flushed.and(appended).map(|()| is_enough)
    }

    async fn close(&mut self) -> Result<(), kr_client::Error> {
        for (chunk, up_to) in std::mem::take(&mut self.kept) {
            self.member.acknowledge(&chunk, up_to, self.ack.into());
        }
        self.member.close().await
    }
}

/// Appends records to the output until there are enough, and stores the offset of the last one.
async fn append_records(
    chunk: &ShareChunk,
    run: &mut Run,
    last: &mut Option<Offset>,
    context: &mut Context,
) -> Result<(), CliError> {
    for batch in &chunk.batches {
        for record in batch.open()?.records() {
            let record = record?;
            run.load_schemas(&record, context).await?;
            run.output.append(&record, LogMarks::default()).map_err(output_error)?;
            *last = Some(record.offset);
            if run.output.is_complete() {
                return Ok(());
            }
        }
    }
    Ok(())
}

/// Adds a hint if the cluster supports share groups but has not enabled them.
fn with_hint(error: CliError, group: &str) -> CliError {
    let source = error.source.as_ref().and_then(|source| source.downcast_ref::<kr_client::Error>());
    match source.and_then(kr_client::Error::code) {
        Some(ErrorCode::UNSUPPORTED_VERSION) => {
            error.hint("enable share groups with `kr feature upgrade share.version=1` (Kafka 4.1 and newer)")
        }
        Some(ErrorCode::GROUP_ID_NOT_FOUND | ErrorCode::INCONSISTENT_GROUP_PROTOCOL) => error.hint(format!(
            "the type of a group cannot be changed; see `kr group describe {}`",
            operand(group)
        )),
        _ => error,
    }
}
