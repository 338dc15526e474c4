//! `kr decode FILE`: prints segments, indexes and snapshots. Files are only opened for reading, and no cluster is needed.

use std::fs::File;
use std::path::Path;

use jiff::Timestamp;
use kr_client::consume::LogMarks;
use kr_client::{StartAt, StoredBatch};
use kr_log::inspect::{BatchReader, FileBatch, InspectError};
use kr_log::layout::METADATA_TOPIC;
use kr_records::decode::{TOPICS, pairs};
use kr_records::format::write::{DataStyle, RecordWriter};
use kr_records::json::JsonStyle;
use kr_records::output::{BatchCursor, BatchStop, OutputError, RecordLayout, RecordOutput, RecordSelection};
use kr_text::causes::with_causes;
use kr_text::escape::escape;
use kr_wire::control::ControlRecord;
use kr_wire::ids::Offset;
use serde_json::Value;

use super::log_file::{FileKind, LogFile};
use super::{DecodeArgs, entries};
use crate::commands::prelude::*;
use crate::inputs::record_options::filter;
use crate::inputs::record_options::schemas::DecodeFlags;
use crate::inputs::record_options::window::{self, Until, Window};

/// Runs `kr decode` for files. A damaged one does not stop the others.
pub async fn run(args: &DecodeArgs, context: &mut Context) -> Result<Exit, CliError> {
    let mut files = Vec::new();
    for source in &args.sources {
        files.extend(LogFile::find(Path::new(source), args.topic.as_deref())?);
    }
    let mut printer = Printer::new(args, &files, context).await?;

    for file in &files {
        let outcome = if file.kind.has_batches() {
            printer.print_batches(file, context).await
        } else {
            printer.print_entries(file, context)
        };
        let outcome = printer.report_damage(file, outcome, context);
        printer.records.end_folding();
        let flushed = printer.flush(context).map_err(FileError::Output);

        match outcome.and(flushed) {
            Ok(()) => {}
            Err(FileError::Output(error)) if error.kind == Kind::ClosedPipe => return Ok(printer.exit),
            Err(FileError::Output(error)) => return Err(error),
            Err(FileError::Input(error)) => {
                return Err(CliError::failed(format!("cannot read {}", file.path.display())).caused_by(error));
            }
        }
    }

    printer.summarize(context);
    Ok(printer.exit)
}

/// Reason why a file was not printed to its end.
#[derive(Debug, thiserror::Error)]
enum FileError {
    #[error(transparent)]
    Input(#[from] InspectError),
    #[error(transparent)]
    Output(#[from] CliError),
}

/// Output of all files together.
struct Printer<'a> {
    args: &'a DecodeArgs,
    window: Window,
    records: RecordOutput,
    /// Number of lines that are not records.
    lines: u64,
    /// True if each of these lines names its file.
    names_files: bool,
    /// True if the transactions in the files include aborted ones.
    has_aborts: bool,
    exit: Exit,
}

impl<'a> Printer<'a> {
    async fn new(args: &'a DecodeArgs, files: &[LogFile], context: &mut Context) -> Result<Self, CliError> {
        let now = Timestamp::now();
        let window = window::of_options(args.offset.as_deref(), args.until.as_deref(), now)?.checked()?;
        if let Some(warning) = window::clock_warning(args.offset.as_deref()) {
            context.warning(warning);
        }
        let needs_end = matches!(window.start, StartAt::Latest | StartAt::Tail(_) | StartAt::Skip(_))
            || args.tail.is_some();
        if needs_end || args.follow || !args.partitions.is_empty() {
            return Err(CliError::usage("-p, -F, --tail and relative positions do not work with files")
                .hint("-o and --until take an offset or a time"));
        }
        let has_range = args.offset.is_some() || args.until.is_some();
        if (has_range || args.batches || args.describes_records())
            && files.iter().any(|file| !file.kind.has_batches())
        {
            return Err(CliError::usage("index files and producer snapshots support only -J and -n"));
        }
        if args.batches && args.describes_records() {
            return Err(CliError::usage("--batches prints no records")
                .hint("leave out -f, --where and the options for schemas"));
        }

        let filter = filter::parse(args.condition.as_deref(), now)?;
        let selection = RecordSelection { filter, limit: args.count, ..RecordSelection::default() };
        let mut records =
            RecordOutput::new(layout(args, files, context.io.stdout_is_terminal)?, selection, None);
        // The files may come from another cluster than the registry of the context, so it is not used unasked.
        records.decoder = args.schemas.decoder(DecodeFlags::default(), &[], context).await?;
        Ok(Self {
            args,
            window,
            records,
            lines: 0,
            names_files: files.len() > 1,
            has_aborts: false,
            exit: Exit::DONE,
        })
    }

    fn is_complete(&self) -> bool {
        self.args.count.is_some_and(|limit| self.lines + self.records.count() >= limit)
    }

    /// Prints the damage in an outcome after the records that precede it, and returns any other error.
    fn report_damage(
        &mut self,
        file: &LogFile,
        outcome: Result<(), FileError>,
        context: &mut Context,
    ) -> Result<(), FileError> {
        let Err(FileError::Input(damage @ InspectError::Damaged { .. })) = outcome else { return outcome };

        self.records.end_folding();
        let flushed = self.flush(context);
        context.error(format!("{} is {damage}", file.path.display()));
        self.exit = Exit::CONDITION;
        Ok(flushed?)
    }

    /// Prints the selected batches of a segment or snapshot, or their records, and notes in `has_aborts` if a transaction was
    /// aborted. A snapshot without its footer counts as damaged.
    async fn print_batches(&mut self, file: &LogFile, context: &mut Context) -> Result<(), FileError> {
        let opened = File::open(&file.path).map_err(InspectError::Io)?;
        let mut reader = BatchReader::new(Box::new(opened));
        let mut has_footer = false;

        while !self.is_complete()
            && let Some(batch) = reader.next_batch().transpose()
        {
            let batch = match batch {
                Ok(batch) => batch,
                Err(error) => {
                    self.report_damage(file, Err(error.into()), context)?;
                    continue;
                }
            };

            let is_control = batch.header.attributes.is_control();
            if is_control {
                let controls = entries::controls(&batch);
                has_footer |= matches!(controls[..], [Some(ControlRecord::SnapshotFooter(_))]);
                self.has_aborts |= matches!(controls[..], [Some(ControlRecord::Abort(_))]);
            }

            let Some(selected) = self.select(file, &batch) else { continue };
            if self.args.batches {
                self.print_line(file, entries::of_batch(&batch), context)?;
            } else if !is_control || self.shows_elections(file) {
                let outcome = self.print_records(file, &selected, batch.position, context).await;
                self.report_damage(file, outcome, context)?;
            }
        }

        if file.kind == FileKind::MetadataSnapshot && !has_footer && !self.is_complete() {
            let reason = "the snapshot ends without its footer".to_owned();
            return Err(InspectError::Damaged { position: reader.position(), reason }.into());
        }
        if reader.zero_bytes() > 0 {
            let zeros = counted(reader.zero_bytes(), "zero byte");
            context.status(format!(
                "{} ends with {zeros}, as after log.preallocate or a loss of power",
                file.path.display()
            ));
        }
        Ok(())
    }

    /// Returns true if the control records of a file are those of the quorum, and are decoded like its other records.
    fn shows_elections(&self, file: &LogFile) -> bool {
        file.kind == FileKind::Segment
            && &*file.partition.topic == METADATA_TOPIC
            && self.args.format.is_none()
    }

    /// Returns the part of a batch that is within the window, if there is one.
    fn select(&self, file: &LogFile, batch: &FileBatch) -> Option<StoredBatch> {
        let whole = StoredBatch::of(file.partition.clone(), batch.bytes.clone());
        let end = batch.header.next_offset();
        let first_at = |ms: i64| {
            if batch.header.max_timestamp < ms {
                return end;
            }
            // A batch that cannot be opened is reported when it is printed.
            let Ok(open) = whole.open() else { return batch.header.base_offset };
            open.records()
                .flatten()
                .find(|record| record.timestamp_ms >= Some(ms))
                .map_or(end, |record| record.offset)
        };

        let from = match self.window.start {
            StartAt::Offset(offset) => offset,
            StartAt::Timestamp(ms) => first_at(ms),
            _ => Offset::ZERO,
        };
        let until = match self.window.until {
            Some(Until::Offset(offset)) => Offset(offset),
            Some(Until::Timestamp(ms)) => first_at(ms),
            Some(Until::End) | None => end,
        };
        (from.max(batch.header.base_offset) < until.min(end)).then(|| whole.within(from, until))
    }

    async fn print_records(
        &mut self,
        file: &LogFile,
        batch: &StoredBatch,
        position: u64,
        context: &mut Context,
    ) -> Result<(), FileError> {
        let damaged =
            |error: kr_client::Error| InspectError::Damaged { position, reason: with_causes(&error) };
        let open = batch.open().map_err(damaged)?;
        let mut cursor = BatchCursor::new(&open, &file.partition, LogMarks::default());

        loop {
            match self.records.append_batch(&mut cursor) {
                Ok(BatchStop::End | BatchStop::Limit) => return Ok(()),
                Ok(BatchStop::Pause(_)) => self.flush(context)?,
                Ok(BatchStop::Schema(schema)) => {
                    self.records.decoder.load(schema).await.map_err(CliError::from)?
                }
                Err(OutputError::Batch(error)) => return Err(damaged(error).into()),
                Err(error) => return Err(CliError::failed(error.to_string()).into()),
            }
        }
    }

    fn print_entries(&mut self, file: &LogFile, context: &mut Context) -> Result<(), FileError> {
        let content = Box::new(File::open(&file.path).map_err(InspectError::Io)?);
        let mut base = || {
            file.base_offset().unwrap_or_else(|| {
                context.warning(format!(
                    "the name of {} has no base offset, so offsets count from 0",
                    file.path.display()
                ));
                Offset::ZERO
            })
        };
        let entries = match file.kind {
            FileKind::OffsetIndex => entries::of_offset_index(content, base()),
            FileKind::TimeIndex => entries::of_time_index(content, base()),
            FileKind::TransactionIndex => entries::of_transaction_index(content),
            _ => entries::of_producer_snapshot(content)?,
        };

        let mut entries = entries.peekable();
        if entries.peek().is_none() {
            context.status(format!("{} has no entries", file.path.display()));
        }
        for entry in entries {
            if self.is_complete() {
                return Ok(());
            }
            self.print_line(file, entry?, context)?;
        }
        Ok(())
    }

    fn print_line(
        &mut self,
        file: &LogFile,
        mut fields: Value,
        context: &mut Context,
    ) -> Result<(), CliError> {
        self.lines += 1;
        if self.names_files {
            fields["file"] = file.path.display().to_string().into();
        }
        if self.args.json {
            return context.io.print(kr_text::json::line(&fields).map_err(CliError::json)?);
        }

        if let Value::Object(fields) = &mut fields {
            fields.retain(|_, value| !matches!(value, Value::Null | Value::Bool(false)));
        }
        context.io.print(format!("{}\n", escape(&pairs(&fields))))
    }

    fn flush(&mut self, context: &mut Context) -> Result<(), CliError> {
        self.records.drain(|text| context.io.print(text))?;
        context.io.flush()
    }

    fn summarize(&self, context: &mut Context) {
        self.records.missing_paths().iter().for_each(|note| context.status(note));
        if self.records.undecoded.count > 0 {
            context.warning(&self.records.undecoded);
        }
        self.records.decoder.doubts().for_each(|doubt| context.warning(doubt));
        if self.has_aborts && self.records.count() > 0 {
            context.status("records of aborted transactions are included; --batches shows the markers");
        }
    }
}

/// Returns the layout of records. Those of Kafka's internal topics are decoded, unless the user names a format.
fn layout(args: &DecodeArgs, files: &[LogFile], for_terminal: bool) -> Result<RecordLayout, CliError> {
    let is_internal = |file: &&LogFile| TOPICS.contains(&&*file.partition.topic);
    let internal = files.iter().filter(is_internal).count();
    if internal > 0 && args.format.is_none() {
        if internal < files.len() && !args.batches {
            return Err(CliError::usage(
                "files of internal topics and of other topics need separate commands",
            ));
        }
        return Ok(if args.json { RecordLayout::DecodedJson } else { RecordLayout::DecodedText });
    }
    if args.json {
        return Ok(RecordLayout::Json(JsonStyle::default()));
    }

    let text = args.format.as_deref().unwrap_or("%v\\n");
    let writer = RecordWriter::parse(
        text,
        DataStyle { for_terminal, decodes_headers: for_terminal, ..DataStyle::default() },
    );
    writer.map(RecordLayout::Format).map_err(|why| {
        CliError::usage(format!("-f {text}: {why}")).hint("`kr consume --help` lists the tokens")
    })
}
