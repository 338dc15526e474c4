//! `kr migrate dry-run`: shows how Kafka's migration driver would convert the metadata, or where it would stop.

use std::collections::BTreeMap;
use std::io::Write as _;
use std::path::PathBuf;

use kr_kafka::finding::Severity;
use kr_migrate::checks::{self, Threshold, Verdict};
use kr_migrate::convert::{Conversion, Outcome, convert};
use kr_migrate::inputs::{Inputs, Obstacle, Readiness};
use kr_migrate::model::NodeProblem;
use kr_migrate::runbook::Route;
use kr_migrate::timeline::Step;
use kr_os::private_file::write_named;

use super::finding::{Finding, SkippedChecks};
use super::folder;
use super::inputs::{InputArgs, note_assumptions, require_zookeeper, use_live_properties};
use super::readiness::Question;
use super::report::{self, Form};
use super::source::HEADING;
use crate::commands::prelude::*;
use crate::output::answer::{Answer, Block};
use crate::output::result_file::ResultKind;

declare!("migrate dry-run", selects: Migration, needs: []);

const EXAMPLES: &str = "Examples:
  kr migrate dry-run --sample
  kr migrate dry-run docker-compose.yml
  kr migrate dry-run brokers/*.properties
  kr migrate dry-run --zookeeper zk1:2181/kafka --report dry-run.md
  kr migrate dry-run --zookeeper zk1:2181,zk2:2181/kafka --properties 'nodes/*/server.properties'
  kr migrate dry-run --zk-data /var/lib/zookeeper
  kr migrate dry-run --zk-data /backup/zk1 --chroot /kafka -o json
  kr migrate dry-run --zk-data /backup/zk1 --out dry-run.checkpoint

Files in place of DIR count as --properties. Without ZooKeeper, only the files are checked: kr connects to no
address that it finds in them. -v also shows the warnings, and every step of a long upgrade.

Exit code 3 means NOT READY, 1 that ZooKeeper or some of its nodes were not read.";

/// Height of a small terminal. A longer answer shows only the outline of its route.
const SCREEN_LINES: usize = 24;

/// Arguments of `kr migrate dry-run`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct DryRunArgs {
    #[command(flatten)]
    pub(super) inputs: InputArgs,
    #[command(flatten)]
    pub(super) more: folder::MoreFiles,
    /// Use a built-in sample cluster in place of your own
    #[arg(long, help_heading = HEADING, conflicts_with = folder::ARG)]
    pub(super) sample: bool,
    /// Write the records to a file that kafka-metadata-shell can read
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
    /// Also write the report of `kr migrate check`: FILE.md as Markdown, FILE.xml for JUnit
    #[arg(long, value_name = "FILE", value_parser = report::parse(&[Form::Markdown, Form::Junit]))]
    #[arg(add = Names::Paths)]
    report: Vec<report::Target>,
}

/// Outcome of the migration.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
enum End {
    /// Everything is copied, and dual write begins.
    Complete,
    /// Everything is copied, but the synchronisation back to ZooKeeper keeps failing.
    SyncFails,
    /// The driver waits forever and never starts the copy.
    Waits,
    /// Every attempt to copy is aborted.
    Aborts,
    /// The metadata could be copied, but a problem that `kr migrate check` reports stops the migration.
    Blocked,
    /// Nothing that was read stops the migration, but some nodes could not be read.
    Unknown,
}

/// Result of a simulated migration.
#[derive(Debug, Serialize, JsonSchema)]
struct DryRun {
    /// Answer of the first line. `not_ready` is exit code 3.
    verdict: Readiness,
    /// Expected outcome of the copy.
    end: End,
    /// ZooKeeper node that stops the migration; null if there is none.
    stopped_by: Option<String>,
    /// Problem of that node.
    why: Option<String>,
    /// Number of records copied, excluding the transaction and migration state records.
    records: usize,
    /// Number of batches.
    batches: usize,
    /// Number of records of each type, by the names of Kafka's log line.
    record_types: BTreeMap<String, usize>,
    /// Brokers in the copied metadata.
    brokers: Vec<i32>,
    /// Nodes that would be skipped, and values that would be guessed.
    warnings: Vec<String>,
    /// Last ZooKeeper transaction that was read.
    zxid: i64,
    /// Problems that stop the migration, as `kr migrate check` reports them.
    blockers: Vec<Finding>,
    /// Problems that do harm, although Kafka would migrate.
    errors: Vec<Finding>,
    /// Checks whose input was not given.
    skipped: Vec<SkippedChecks>,
    /// True if the input is the sample cluster.
    is_sample: bool,
    /// False if ZooKeeper was not specified, so that nothing was converted.
    has_zookeeper: bool,
    /// Upgrades and other changes that come before the migration.
    route: Route,
}

impl DryRun {
    /// Summarizes a conversion. Even a complete one ends as blocked if a check blocks it, or as unknown if a node is unreadable.
    fn of(conversion: &Conversion, inputs: &Inputs, verdict: &Verdict, route: Route, zxid: i64) -> Self {
        let blockers: Vec<&checks::Finding> = verdict.blockers(Step::Finalize).collect();
        let (end, stop) = match (&conversion.outcome, blockers.first()) {
            (Outcome::Complete, None) => match verdict.unread.first() {
                None => (End::Complete, None),
                Some(path) => {
                    let why = "cannot be read by this client".to_owned();
                    (End::Unknown, Some(NodeProblem { path: path.clone(), why }))
                }
            },
            (Outcome::Complete, Some(blocker)) => (End::Blocked, Some(as_problem(blocker))),
            (Outcome::SyncFails(stop), _) => (End::SyncFails, Some(stop.clone())),
            (Outcome::Waits(stop), _) => (End::Waits, Some(stop.clone())),
            (Outcome::Aborts(stop), _) => (End::Aborts, Some(stop.clone())),
        };

        let record_types = conversion.counts();
        Self {
            verdict: match end {
                End::Complete | End::Unknown => {
                    Obstacle::readiness(Obstacle::of(inputs, verdict, &route, None))
                }
                End::SyncFails | End::Waits | End::Aborts | End::Blocked => Readiness::NotReady,
            },
            end,
            stopped_by: stop.as_ref().map(|stop| stop.path.clone()),
            why: stop.as_ref().map(|stop| stop.why.clone()),
            records: record_types.values().sum(),
            batches: conversion.batches.len(),
            record_types,
            brokers: conversion.brokers.iter().map(|id| id.0).collect(),
            warnings: conversion.warnings.iter().cloned().collect(),
            zxid,
            blockers: blockers.into_iter().map(Finding::from).collect(),
            errors: errors(verdict),
            skipped: SkippedChecks::of(verdict, Step::Kraft),
            is_sample: inputs.is_sample,
            has_zookeeper: true,
            route,
        }
    }

    /// Summarizes the checks that need no ZooKeeper.
    fn without_zookeeper(inputs: &Inputs, verdict: &Verdict, route: Route) -> Self {
        let (end, stop) = match verdict.blockers(Step::Finalize).next() {
            Some(blocker) => (End::Blocked, as_problem(blocker)),
            None => {
                let why = "was not read; the files have no blocker".to_owned();
                (End::Unknown, NodeProblem { path: "ZooKeeper".to_owned(), why })
            }
        };

        let obstacle = Obstacle::of(inputs, verdict, &route, None);
        Self {
            verdict: if inputs.has_only_kraft_nodes() {
                Readiness::Unknown
            } else {
                Obstacle::readiness(obstacle)
            },
            end,
            stopped_by: Some(stop.path),
            why: Some(stop.why),
            records: 0,
            batches: 0,
            record_types: BTreeMap::new(),
            brokers: Vec::new(),
            warnings: Vec::new(),
            zxid: 0,
            blockers: verdict.blockers(Step::Finalize).map(Finding::from).collect(),
            errors: errors(verdict),
            skipped: SkippedChecks::of(verdict, Step::Kraft),
            is_sample: false,
            has_zookeeper: false,
            route,
        }
    }

    fn write_conversion(&self, page: &mut Page) {
        page.fields([
            ("migration", self.sentence()),
            ("records", self.records.to_string()),
            ("batches", self.batches.to_string()),
            ("as of zxid", format!("0x{:x}", self.zxid)),
        ]);

        let table = Table::of_items(
            &self.record_types.iter().collect::<Vec<_>>(),
            &[("RECORD TYPE", |(name, _)| Cell::text(name)), ("COUNT", |(_, count)| Cell::number(count))],
        );
        page.gap();
        page.table_or(&table, "no records");
    }

    /// Returns the reason why Kafka would stop, if a waiver hides its finding.
    fn hidden_stop(&self) -> Option<String> {
        let stops = matches!(self.end, End::SyncFails | End::Waits | End::Aborts);
        (stops && self.blockers.is_empty()).then(|| format!("NOT READY: the migration {}", self.sentence()))
    }

    /// Describes the result.
    fn sentence(&self) -> String {
        let [path, why] = [&self.stopped_by, &self.why].map(|part| part.as_deref().unwrap_or_default());
        let stop = || format!("{path} {why}");
        match self.end {
            End::Complete => "would complete".to_owned(),
            End::SyncFails => format!("would not work: {}, so the controllers would get stuck", stop()),
            End::Waits => format!("would never start: {}", stop()),
            End::Aborts => format!("would be aborted: {}", stop()),
            End::Blocked => format!("would not succeed: {}", stop()),
            End::Unknown => format!("cannot be predicted: {}", stop()),
        }
    }
}

fn errors(verdict: &Verdict) -> Vec<Finding> {
    let problems = verdict.reaching(Threshold::NOT_READY);
    problems.filter(|finding| finding.severity() == Severity::Error).map(Finding::from).collect()
}

fn as_problem(blocker: &checks::Finding) -> NodeProblem {
    let checks::Finding { check, symptom, .. } = blocker;
    let why = format!("{} ({}: {})", symptom.evidence, check.id, check.title);
    NodeProblem { path: symptom.subject.clone(), why }
}

impl Item for DryRun {
    const KIND: &'static str = "kr.migrate.dry-run/v2";

    fn write(items: &[Self], page: &mut Page) {
        for run in items {
            if run.has_zookeeper {
                run.write_conversion(page);
            } else {
                page.fields([("migration", run.sentence())]);
            }
        }
    }

    fn name(&self) -> String {
        "dry-run".to_owned()
    }
}

published!(DryRun, "migrate dry-run");

/// Runs `kr migrate dry-run`.
pub async fn run(args: &DryRunArgs, context: &mut Context) -> Result<Exit, CliError> {
    let mut inputs = args.inputs.read(context).await?;
    args.out.iter().try_for_each(|path| ResultKind::Checkpoint.check_replaceable(path))?;
    let has_only_files = inputs.zookeeper.is_none() && !inputs.properties.is_empty() && args.out.is_none();
    use_live_properties(&mut inputs, context);
    let verdict = inputs.verdict();
    let route = inputs.route();

    let (run, conversion) = if has_only_files {
        (DryRun::without_zookeeper(&inputs, &verdict, route), None)
    } else {
        let (source, model) = require_zookeeper(&inputs)?;
        let conversion = convert(model, &inputs.settings);
        (DryRun::of(&conversion, &inputs, &verdict, route, source.zxid), Some(conversion))
    };
    report::write_checks(
        &args.report,
        checks::all(),
        &verdict,
        Threshold::NOT_READY,
        run.hidden_stop().as_deref(),
    )?;

    let mut question =
        Question::new(&inputs, &verdict, run.route.clone(), &args.inputs.folder.typed, context);
    question.shown_from = Severity::Error;
    let mut answer = answer(&question, &run, conversion.as_ref(), &inputs);
    if context.wants_details() {
        add_details(&run, &mut answer);
    } else {
        question.shorten_route(&mut answer, SCREEN_LINES);
    }

    let (readiness, end) = (run.verdict, run.end);
    let exit = context.show_answer(&Report::of(vec![run]), &answer)?;
    note_assumptions(&inputs, context);
    if let Some((path, conversion)) = args.out.as_ref().zip(conversion) {
        let failed = |error| CliError::failed(format!("cannot write {}", path.display())).caused_by(error);
        // The records include credentials and sensitive configs.
        write_named(path, |file| file.write_all(&conversion.checkpoint(&inputs.settings))).map_err(failed)?;
        context.status(format!("records written to {}", path.display()));
    }
    Ok(match readiness {
        Readiness::NotReady => Exit::CONDITION,
        Readiness::Unknown if end != End::Complete => Exit::FAILED,
        Readiness::Ready | Readiness::Unknown => exit,
    })
}

fn answer(question: &Question<'_>, run: &DryRun, conversion: Option<&Conversion>, inputs: &Inputs) -> Answer {
    if inputs.has_only_kraft_nodes() {
        return Answer::new(TextStyle::Plain, "Nothing to migrate: these nodes already use KRaft.");
    }
    if let Some(stop) = run.hidden_stop() {
        let mut answer = Answer::new(TextStyle::Bad, stop);
        answer.next = Some("repair that znode, and run this command again.".to_owned());
        return answer;
    }

    let mut answer = question.answer();
    if !matches!(run.end, End::Waits | End::Aborts) {
        answer.facts.extend(conversion.map(|conversion| ("To copy", conversion.describe())));
    }
    if !inputs.has_begun() {
        answer.facts.push(("Duration", inputs.describe_duration(&question.route)));
    }
    answer
}

/// Adds the records of the conversion, and the znodes that it skips.
fn add_details(run: &DryRun, answer: &mut Answer) {
    if run.has_zookeeper {
        let types: Vec<String> =
            run.record_types.iter().map(|(name, count)| format!("{count} {name}")).collect();
        answer
            .facts
            .push(("Records", format!("{} as of zxid 0x{:x}: {}", run.records, run.zxid, types.join(", "))));
    }
    if !run.warnings.is_empty() {
        let mut block = Block::new("Note", TextStyle::Plain, "Kafka would skip or guess some values.", None);
        run.warnings.iter().for_each(|warning| block.push_text(warning));
        answer.blocks.push(block);
    }
}
