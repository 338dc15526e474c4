//! The rehearsal with real Kafka. It reports durations, errors in Kafka's logs, and differences afterwards.

use std::collections::BTreeMap;
use std::path::Path;

use kr_migrate::config::Stage as FileStage;
use kr_migrate::convert::Settings;
use kr_migrate::model::Model;
use kr_migrate::runbook::site::{Site, rehearsed};
use kr_migrate::runbook::{Cluster, plan, rollback, text};
use kr_migrate::secrets::Mask;
use kr_migrate::source::complaints::Complaints;
use kr_migrate::source::metadata_log::MetadataLog;
use kr_migrate::verify::{Difference, compare};

use super::RehearseArgs;
use super::site::{FIRST_PORT, Stage, StepResult, absolute, check_distribution, phase_files};
use crate::commands::prelude::*;
use crate::signals::Signals;

/// Maximum number of logged errors per step in the table. JSON documents contain all.
const SHOWN: usize = 8;

/// Steps in order, as script and step name.
const STEPS: [(&str, &str); 12] = [
    ("start.sh", ""),
    ("plan.sh", "controllers"),
    ("plan.sh", "brokers"),
    ("plan.sh", "dual-write"),
    ("rollback.sh", "1"),
    ("rollback.sh", "2"),
    ("rollback.sh", "3"),
    ("plan.sh", "controllers"),
    ("plan.sh", "brokers"),
    ("plan.sh", "dual-write"),
    ("plan.sh", "final"),
    ("plan.sh", "clean-up"),
];

/// A step of the rehearsal.
#[derive(Debug, Serialize, JsonSchema)]
struct Step {
    /// Script that was run: `start.sh`, `plan.sh` or `rollback.sh`.
    script: &'static str,
    /// Its step; empty for the start of the cluster.
    step: &'static str,
    /// Duration in seconds.
    seconds: f64,
    /// True if all its commands succeeded.
    is_done: bool,
    /// Last output of a failed step; null if it succeeded.
    error: Option<String>,
    /// Errors that Kafka logged during the step, with their number.
    complaints: BTreeMap<String, usize>,
}

/// Result of the rehearsal.
#[derive(Debug, Serialize, JsonSchema)]
struct Rehearsal {
    /// True if every step succeeded and nothing differs.
    is_done: bool,
    steps: Vec<Step>,
    /// Metadata that is different after the migration; null if the rehearsal did not finish.
    differences: Option<Vec<String>>,
}

impl Item for Rehearsal {
    const KIND: &'static str = "kr.migrate.rehearsal/v1";

    fn write(items: &[Self], page: &mut Page) {
        for item in items {
            for step in &item.steps {
                let result = if step.is_done { "done" } else { "FAILED" };
                let name = if step.step.is_empty() { "start of the cluster" } else { step.step };
                page.line(&format!("{result:<7} {:>6.1} s  {} {name}", step.seconds, step.script));
                let error = step.error.iter().flat_map(|error| error.lines());
                error.for_each(|line| page.line(&format!("                   {line}")));
                for (what, times) in step.complaints.iter().take(SHOWN) {
                    page.line(&format!("                   Kafka, {times} times: {what}"));
                }
                if step.complaints.len() > SHOWN {
                    page.line(&format!(
                        "                   and {} more; show them with -o json",
                        step.complaints.len() - SHOWN
                    ));
                }
            }
            page.gap();
            match &item.differences {
                None => page.line("the rehearsal did not finish"),
                Some(none) if none.is_empty() => page.line("all metadata is the same after the migration"),
                Some(some) => {
                    page.heading("Different after the migration");
                    some.iter().for_each(|line| page.line(line));
                }
            }
        }
    }

    fn name(&self) -> String {
        if self.is_done { "done" } else { "failed" }.to_owned()
    }
}

published!(Rehearsal, "migrate rehearse");

/// Runs the migration forward, back, and to the end.
pub(super) async fn run(args: &RehearseArgs, kafka: &Path, context: &mut Context) -> Result<Exit, CliError> {
    check_distribution(kafka)?;
    if args.port == Some(0) {
        return Err(CliError::usage("--port 0 cannot be used with --kafka: specify the first port"));
    }
    let settings = args.target.settings(&args.source, context)?;
    let source = args.source.tree(context).await?;
    let model = Model::read(&source.tree);
    let directory = match &args.keep {
        Some(_) => None,
        None => Some(
            tempfile::tempdir()
                .map_err(|error| CliError::failed("cannot create a temporary directory").caused_by(error))?,
        ),
    };
    let home =
        args.keep.as_deref().or(directory.as_ref().map(|directory| directory.path())).expect("one is set");
    let site = site(args, kafka, home, &model, &settings)?;
    let first = site.first_port;
    context.note(&format!(
        "{} brokers and 3 controllers run in {} on the ports {first} to {}",
        site.brokers.len(),
        home.display(),
        usize::from(first) + site.ports() - 1
    ));
    let stage = set(site, &source.tree, source.zxid, &model)?;
    let mut signals =
        Signals::take().map_err(|error| CliError::internal("cannot handle signals").caused_by(error))?;
    let steps = tokio::select! {
        steps = run_steps(&stage, context) => steps?,
        () = signals.next() => return Err(CliError::new(crate::error::Kind::Interrupted, "interrupted")),
    };
    let is_through = steps.iter().all(|step| step.is_done) && steps.len() == STEPS.len();
    let differences = if is_through { Some(differences(&stage, &model, &settings)?) } else { None };
    let is_done = differences.as_ref().is_some_and(Vec::is_empty);
    let exit = context.show(&Report::of(vec![Rehearsal { is_done, steps, differences }]))?;
    Ok(if is_done { exit } else { Exit::CONDITION })
}

fn site(
    args: &RehearseArgs,
    kafka: &Path,
    home: &Path,
    model: &Model,
    settings: &Settings,
) -> Result<Site, CliError> {
    let assigned = model.replicas().map(|id| id.0.to_string());
    let names = model.brokers.keys().cloned().chain(assigned);
    let rack = |name: &str| model.brokers.get(name).and_then(|node| node.as_ref().ok()?.rack.clone());
    let brokers = names.filter_map(|name| Some((name.parse().ok()?, rack(&name)))).collect();
    Ok(Site {
        kafka: absolute(kafka)?,
        home: absolute(home)?,
        first_port: args.port.unwrap_or(FIRST_PORT),
        chroot: args.source.chroot().to_owned(),
        brokers,
        topic: model.topics.keys().find(|name| !model.deletions.contains(*name)).cloned(),
        password_secret: settings.password_secret.as_ref().map(|secret| secret.expose().to_owned()),
    })
}

/// Writes the files and scripts as `kr migrate config` and `kr migrate plan` do.
fn set(site: Site, tree: &kr_migrate::tree::Tree, zxid: i64, model: &Model) -> Result<Stage, CliError> {
    let made = phase_files(&site, Some(model))?;
    let directory = format!("{}/migration", site.home);
    let cluster = Cluster {
        files: &made,
        directory: &directory,
        model: Some(model),
        blockers: &[],
        has_old_names: false,
        restart_seconds: None,
    };
    let back = rollback(&cluster, FileStage::Kraft)
        .map_err(|impossible| CliError::internal("there is no way back").caused_by(impossible))?;
    let scripts = [("plan.sh", plan(&cluster)), ("rollback.sh", back)];
    let stage = Stage::set(site, tree, zxid)?;
    stage.put_files(&made)?;
    for (name, runbook) in scripts {
        let written = stage.put(name, text::script(&rehearsed(&runbook)).as_bytes());
        written.map_err(|error| CliError::failed("cannot write the scripts").caused_by(error))?;
    }
    Ok(stage)
}

/// Runs the steps until one fails.
async fn run_steps(stage: &Stage, context: &mut Context) -> Result<Vec<Step>, CliError> {
    let (mut steps, mut complaints) = (Vec::new(), Complaints::default());
    for (script, step) in STEPS {
        let StepResult { took, is_done, output } = stage.run(script, step).await?;
        let unread = |error| CliError::failed("cannot read the logs of the nodes").caused_by(error);
        let complaints = complaints.new_in(&stage.logs()).map_err(unread)?;
        let result = if is_done { "done" } else { "failed" };
        context.note(&format!("{script} {step}: {result} after {:.1} s", took.as_secs_f64()));
        let error = (!is_done).then_some(output);
        steps.push(Step { script, step, seconds: took.as_secs_f64(), is_done, error, complaints });
        if !is_done {
            break;
        }
    }
    Ok(steps)
}

/// Returns the differences between the metadata in ZooKeeper and in KRaft, except leaders and ISRs, which change with
/// each restart.
fn differences(stage: &Stage, model: &Model, settings: &Settings) -> Result<Vec<String>, CliError> {
    let unread = || CliError::failed("cannot read the metadata log of the rehearsal");
    let controller = metadata_log(stage.home()).ok_or_else(unread)?;
    let log = MetadataLog::open(&controller).map_err(|error| unread().caused_by(error))?;
    let image = log.image_at(log.end).map_err(|error| unread().caused_by(error))?;
    let comparison = compare(model, &image, settings, &Mask::default());
    let is_lasting = |difference: &&Difference| match difference.kind {
        "partition" => ["", "replicas"].contains(&difference.field.as_str()),
        "producer ids" => false,
        _ => true,
    };
    let shown = |side: &Option<String>| side.clone().unwrap_or_else(|| "nothing".to_owned());
    let line = |difference: &Difference| {
        let Difference { kind, name, field, other, kraft } = difference;
        format!("{kind} {name} {field}: {} before, {} afterwards", shown(other), shown(kraft))
    };
    Ok(comparison.differences.iter().filter(is_lasting).map(line).collect())
}

/// The metadata log of a controller of the site.
fn metadata_log(home: &Path) -> Option<std::path::PathBuf> {
    let entries = std::fs::read_dir(home).ok()?.flatten();
    let mut logs: Vec<_> = entries
        .filter(|entry| entry.file_name().to_string_lossy().starts_with("controller-"))
        .map(|entry| entry.path().join("data/__cluster_metadata-0"))
        .collect();
    logs.sort();
    logs.into_iter().find(|path| path.is_dir())
}
