//! `kr migrate dry-run`: shows how Kafka's migration driver would convert the metadata, or where it would stop.

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;

use kr_migrate::checks;
use kr_migrate::convert::{Conversion, Outcome, convert};
use kr_migrate::inputs::Inputs;
use kr_migrate::model::NodeProblem;
use kr_migrate::runbook::{Route, zookeeper_on_host};
use kr_migrate::timeline::Step;
use kr_text::shell;

use super::finding::{Finding, SkippedChecks, write_findings};
use super::folder;
use super::inputs::{
    InputArgs, note_assumptions, require_zookeeper, suggest_repair_of_sample, use_live_properties,
};
use super::route::write_route;
use super::source::HEADING;
use crate::commands::prelude::*;

declare!("migrate dry-run", selects: Migration, needs: [], rights: []);

const EXAMPLES: &str = "Examples:
  kr migrate dry-run --sample
  kr migrate dry-run docker-compose.yml
  kr migrate dry-run --zookeeper zk1:2181,zk2:2181/kafka --properties 'nodes/*/server.properties'
  kr migrate dry-run --zk-data /var/lib/zookeeper
  kr migrate dry-run --zk-data /backup/zk1 --chroot /kafka -o json
  kr migrate dry-run --zk-data /backup/zk1 --out dry-run.checkpoint

A file in place of DIR counts as --properties. Without ZooKeeper, only the files are checked.

Exit code 3 means that the migration would fail, 1 that ZooKeeper or some of its nodes were not read.";

/// Arguments of `kr migrate dry-run`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct DryRunArgs {
    #[command(flatten)]
    pub(super) inputs: InputArgs,
    /// Use a built-in sample cluster in place of your own
    #[arg(long, help_heading = HEADING, conflicts_with = folder::ARG)]
    pub(super) sample: bool,
    /// Write the records to a file that kafka-metadata-shell can read
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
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
    /// Expected outcome.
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
    fn of(conversion: &Conversion, inputs: &Inputs, zxid: i64) -> Self {
        let verdict = &inputs.verdict();
        let blockers: Vec<&checks::Finding> = verdict.blockers(Step::Kraft).collect();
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
            skipped: SkippedChecks::of(verdict, Step::Kraft),
            is_sample: inputs.is_sample,
            has_zookeeper: true,
            route: inputs.route(),
        }
    }

    /// Summarizes the checks that need no ZooKeeper.
    fn without_zookeeper(inputs: &Inputs) -> Self {
        let verdict = &inputs.verdict();
        let (end, stop) = match verdict.blockers(Step::Kraft).next() {
            Some(blocker) => (End::Blocked, as_problem(blocker)),
            None => {
                let why = "was not read; the files have no blocker".to_owned();
                (End::Unknown, NodeProblem { path: "ZooKeeper".to_owned(), why })
            }
        };

        Self {
            end,
            stopped_by: Some(stop.path),
            why: Some(stop.why),
            records: 0,
            batches: 0,
            record_types: BTreeMap::new(),
            brokers: Vec::new(),
            warnings: Vec::new(),
            zxid: 0,
            blockers: verdict.blockers(Step::Kraft).map(Finding::from).collect(),
            skipped: SkippedChecks::of(verdict, Step::Kraft),
            is_sample: false,
            has_zookeeper: false,
            route: inputs.route(),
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

    /// Describes the result.
    fn sentence(&self) -> String {
        let [path, why] = [&self.stopped_by, &self.why].map(|part| part.as_deref().unwrap_or_default());
        let stop = || name_with_slash(path).unwrap_or_else(|| format!("{path} {why}"));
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

fn as_problem(blocker: &checks::Finding) -> NodeProblem {
    let checks::Finding { check, symptom, .. } = blocker;
    let why = format!("{} ({}: {})", symptom.evidence, check.id, check.title);
    NodeProblem { path: symptom.subject.clone(), why }
}

/// Describes the node of an ACL whose resource has a slash in its name. ZooKeeper stores it below another node.
fn name_with_slash(path: &str) -> Option<String> {
    let resource =
        ["/kafka-acl/", "/kafka-acl-extended/prefixed/"].iter().find_map(|root| path.strip_prefix(root))?;
    let (kind, name) = resource.split_once('/').filter(|(_, name)| name.contains('/'))?;
    Some(format!("an ACL names the {} \"{name}\", with a slash", kind.to_lowercase()))
}

impl Item for DryRun {
    const KIND: &'static str = "kr.migrate.dry-run/v1";

    fn write(items: &[Self], page: &mut Page) {
        for run in items {
            if run.has_zookeeper {
                run.write_conversion(page);
            } else {
                page.fields([("migration", run.sentence())]);
            }

            write_findings("Solve first", run.blockers.iter(), page);
            write_route(&run.route, page);
            if !run.warnings.is_empty() {
                page.heading("Skipped or guessed");
            }
            for warning in &run.warnings {
                page.line(warning);
            }
            SkippedChecks::write(&run.skipped, page);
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
    if inputs.zookeeper.is_none() && !inputs.properties.is_empty() && args.out.is_none() {
        return check_files(&args.inputs, &inputs, context);
    }

    use_live_properties(&mut inputs, context);
    let (source, model) = require_zookeeper(&inputs)?;
    let conversion = convert(model, &inputs.settings);
    let run = DryRun::of(&conversion, &inputs, source.zxid);
    let end = run.end;
    let exit = context.show(&Report::of(vec![run]))?;
    note_assumptions(&inputs, context);
    if let Some(path) = &args.out {
        let failed = |error| CliError::failed(format!("cannot write {}", path.display())).caused_by(error);
        fs::write(path, conversion.checkpoint(&inputs.settings)).map_err(failed)?;
        context.note(&format!("records written to {}", path.display()));
    }
    if end != End::Complete {
        suggest_repair_of_sample(&inputs, context);
    }
    if !inputs.is_sample && inputs.folder.is_none() && inputs.log.is_none() {
        let when = if end == End::Complete { "next" } else { "after these changes" };
        context.note(&format!(
            "hint: {when}, plan the migration with `kr migrate prepare migration {}`",
            options_for_prepare(&args.inputs)
        ));
    }
    Ok(match end {
        End::Complete => exit,
        End::Unknown => Exit::FAILED,
        End::SyncFails | End::Waits | End::Aborts | End::Blocked => Exit::CONDITION,
    })
}

/// Returns the typed options that describe the cluster, with a placeholder if the files of the brokers are missing.
fn options_for_prepare(args: &InputArgs) -> String {
    const OF_CLUSTER: [&str; 6] = ["zookeeper", "chroot", "address-map", "release", "jaas", "waivers"];
    let files = &args.properties.node_files;
    let mut words: Vec<String> = files.iter().map(|file| shell::option("--properties", file)).collect();
    if files.is_empty() {
        words.push("--properties FILES".to_owned());
    }

    let typed = &args.folder.typed;
    for name in typed.names().filter(|name| name.starts_with("zk-") || OF_CLUSTER.contains(name)) {
        words.extend(typed.get(name).iter().map(|value| shell::option(&format!("--{name}"), value)));
    }
    words.join(" ")
}

/// Shows the blockers in the files of the nodes, and the command that also converts the metadata.
fn check_files(args: &InputArgs, inputs: &Inputs, context: &mut Context) -> Result<Exit, CliError> {
    let run = DryRun::without_zookeeper(inputs);
    let exit = if run.end == End::Blocked { Exit::CONDITION } else { Exit::FAILED };
    let has_changes = run.end == End::Blocked || !run.route.steps.is_empty();
    context.show(&Report::of(vec![run]))?;
    note_assumptions(inputs, context);

    let words: Vec<String> = match &inputs.folder {
        Some(folder) => vec![shell::word(&folder.path.display().to_string())],
        None => args
            .properties
            .node_files
            .iter()
            .map(|file| format!("--properties {}", shell::word(file)))
            .collect(),
    };
    let files = words.join(" ");
    context
        .note(&format!("hint: `kr migrate check {files}` also shows the warnings, and needs no ZooKeeper"));
    let zookeeper =
        zookeeper_on_host(&inputs.properties).map_or("HOST:PORT".to_owned(), |servers| shell::word(&servers));
    context.note(&format!(
        "hint: `kr migrate dry-run {files} --zookeeper {zookeeper}` also converts the metadata"
    ));

    let folder = if inputs.folder.is_some() { "" } else { "migration " };
    let when = if has_changes { "after these changes" } else { "next" };
    context.note(&format!(
        "hint: {when}, plan the migration with `kr migrate prepare {folder}{files} --zookeeper {zookeeper}`"
    ));
    Ok(exit)
}
