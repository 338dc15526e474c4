//! `kr migrate watch`: prints a line for each change in a migration.

use std::time::Duration;

use jiff::Timestamp;
use kr_migrate::phase::{Assessment, Facts, MigrationEvent, assess, events};
use kr_migrate::prepared::Reach;
use kr_migrate::timeline::Phase;
use kr_text::duration::parse_duration;
use kr_text::local_time::show_rfc3339;
use tokio::time::Instant;

use super::folder::FolderArg;
use super::metadata::MetadataArgs;
use super::source::SourceArgs;
use super::state::StatePoller;
use crate::commands::prelude::*;
use crate::output::escape::escape;
use crate::output::json;

declare!("migrate watch", selects: Cluster, needs: []);

const HELP: &str =
    "Prints changes of the phase, of each node's mode and release, of the missing brokers and of dual write, and
problems when they appear and disappear.

Examples:
  kr migrate watch migration
  kr migrate watch --zk-data /var/lib/zookeeper -b broker1:9092 --controllers c1:9093
  kr migrate watch --zk-data /var/lib/zookeeper --for 1h -o jsonl";

/// Arguments of `kr migrate watch`.
#[derive(Debug, Args)]
#[command(after_help = HELP)]
pub struct WatchArgs {
    #[command(flatten)]
    folder: FolderArg,
    /// Time between two checks
    #[arg(long, value_name = "DURATION", default_value = "1s", value_parser = parse_duration)]
    interval: Duration,
    /// Stop after this time
    #[arg(long = "for", value_name = "DURATION", value_parser = parse_duration)]
    span: Option<Duration>,
    /// Output format
    #[arg(short = 'o', long = "output", value_name = "FORM", value_enum, default_value_t = Form::Lines)]
    form: Form,
    #[command(flatten)]
    source: SourceArgs,
    #[command(flatten)]
    metadata: MetadataArgs,
}

impl WatchArgs {
    /// Replaces the folder, if there is one, by the arguments that it stands for.
    pub(super) fn resolve_folder(&mut self, context: &mut Context) -> Result<(), CliError> {
        if let Some(options) = self.folder.resolve(Reach::Cluster, context)? {
            self.source = options.inputs.source;
            self.metadata = options.inputs.metadata;
        }
        Ok(())
    }
}

/// Output formats of changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Form {
    /// One line of text per change
    Lines,
    /// One JSON object per change
    Jsonl,
}

/// Change as JSON.
#[derive(Debug, Serialize)]
struct MigrationEventRow<'a> {
    /// Always `kr.migrate.watch/v1`.
    kind: &'static str,
    /// Time at which the change was noticed.
    time: String,
    /// Type: phase, node, to-come, dual-write, alarm, stuck, notice or over.
    event: &'a str,
    /// Affected node or check.
    subject: Option<&'a str>,
    /// Letter of the current phase.
    phase: Option<char>,
    /// Description.
    text: &'a str,
}

/// Runs `kr migrate watch`.
pub async fn run(args: &WatchArgs, context: &mut Context) -> Result<Exit, CliError> {
    let end = args.span.map(|span| Instant::now() + span);
    let mut before: Option<(Facts, Assessment)> = None;
    let mut reader = StatePoller::new(&args.source, &args.metadata);
    loop {
        context.start_poll();
        let facts = reader.read_phase(context).await?;
        let assessment = assess(&facts);
        let changed =
            events(before.as_ref().map(|(facts, assessment)| (facts, assessment)), (&facts, &assessment));
        let time = format!("{:.0}", Timestamp::now());
        for change in &changed {
            let line = match args.form {
                Form::Lines => describe_change(change, &show_rfc3339(&time)).into_bytes(),
                Form::Jsonl => row(change, &time, assessment.phase)?,
            };
            context.io.print(line)?;
        }
        context.io.flush()?;
        before = Some((facts, assessment));
        if end.is_some_and(|end| Instant::now() + args.interval > end) {
            reader.close().await;
            return Ok(Exit::DONE);
        }
        tokio::time::sleep(args.interval).await;
    }
}

fn describe_change(change: &MigrationEvent, time: &str) -> String {
    let subject = change.subject.as_ref().map_or_else(String::new, |subject| format!(" {subject}"));
    format!("{time}  {}\n", escape(&format!("{}{subject}: {}", change.kind, change.text)))
}

fn row(change: &MigrationEvent, time: &str, phase: Option<Phase>) -> Result<Vec<u8>, CliError> {
    let row = MigrationEventRow {
        kind: "kr.migrate.watch/v1",
        time: time.to_owned(),
        event: change.kind,
        subject: change.subject.as_deref(),
        phase: phase.map(Phase::letter),
        text: &change.text,
    };
    json::line(&row).map_err(|error| CliError::internal("cannot write JSON").caused_by(error))
}
