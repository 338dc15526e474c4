//! Rehearsal with real Kafka: forward to dual write, back to ZooKeeper, and then to the end.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;

use kr_migrate::config::Stage;
use kr_migrate::convert::Settings;
use kr_migrate::model::Model;
use kr_migrate::runbook::{Access, Cluster, plan, rollback, text};
use kr_migrate::secrets::Mask;
use kr_migrate::source::dump::Dump;
use kr_migrate::source::metadata_log::MetadataLog;
use kr_migrate::verify::{Difference, compare};
use tempfile::TempDir;

use crate::error::Error;
use crate::layout::Layout;
use crate::log_errors::LogErrors;
use crate::processes::{Distribution, Processes, StepResult, absolute, phase_files, temporary_directory};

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

/// Input of a rehearsal.
#[derive(Clone, Copy, Debug)]
pub struct Options<'a> {
    /// Programs of Kafka and ZooKeeper.
    pub kafka: &'a Distribution,
    /// Directory that keeps all files; `None` for a temporary one.
    pub keep: Option<&'a Path>,
    /// First port; the others follow.
    pub first_port: u16,
    /// Chroot of the cluster, `/` for none.
    pub chroot: &'a str,
    /// Content of ZooKeeper.
    pub dump: &'a Dump,
    /// The cluster that the content describes.
    pub model: &'a Model,
    /// Planned setup of the controllers.
    pub settings: &'a Settings,
}

/// Result of one step.
#[derive(Debug)]
pub struct StepReport {
    /// Name of the script.
    pub script: &'static str,
    /// Name of the step; empty for the start of the cluster.
    pub step: &'static str,
    /// Duration of the step.
    pub duration: Duration,
    /// Last output of a failed step.
    pub failure: Option<String>,
    /// Errors that Kafka logged during the step, with their number.
    pub log_errors: BTreeMap<String, usize>,
}

/// Result of a rehearsal.
#[derive(Debug)]
pub struct Report {
    /// Steps up to the first one that failed.
    pub steps: Vec<StepReport>,
    /// Metadata that is different after the migration; `None` if a step failed.
    pub differences: Option<Vec<String>>,
}

impl Report {
    /// Returns true if every step succeeded and nothing differs.
    pub fn is_done(&self) -> bool {
        self.differences.as_ref().is_some_and(Vec::is_empty)
    }
}

/// A rehearsal whose files are written. Dropping it kills the nodes, then deletes temporary files.
pub struct Rehearsal<'a> {
    options: Options<'a>,
    description: String,
    processes: Processes,
    _directory: Option<TempDir>,
}

impl<'a> Rehearsal<'a> {
    /// Writes the copy of ZooKeeper, the files and the scripts.
    ///
    /// # Errors
    /// A port is in use, or the files cannot be generated or written.
    pub fn prepare(options: &Options<'a>) -> Result<Self, Error> {
        let directory = options.keep.is_none().then(temporary_directory).transpose()?;
        let home = options.keep.or(directory.as_ref().map(TempDir::path)).expect("one is set");
        let layout = stand_ins(options, home)?;
        let description = format!(
            "{} brokers and 3 controllers run in {} on the ports {} to {}",
            layout.brokers.len(),
            home.display(),
            layout.first_port,
            usize::from(layout.first_port) + layout.ports() - 1
        );
        Ok(Self {
            options: *options,
            description,
            processes: write_files(layout, options)?,
            _directory: directory,
        })
    }

    /// Returns a sentence about the nodes, their directory and their ports.
    pub fn describe(&self) -> String {
        self.description.clone()
    }

    /// Runs the steps until one fails, and calls `progress` after each.
    ///
    /// # Errors
    /// A script cannot be started, or the logs of the nodes cannot be read.
    pub async fn run(&self, mut progress: impl FnMut(&str)) -> Result<Report, Error> {
        let (mut steps, mut errors) = (Vec::new(), LogErrors::default());
        for (script, step) in STEPS {
            let StepResult { took, is_done, output } = self.processes.run(script, step).await?;
            let log_errors = errors
                .read_new(&self.processes.logs())
                .map_err(Error::failed("cannot read the logs of the nodes"))?;
            let result = if is_done { "done" } else { "failed" };
            progress(&format!("{script} {step}: {result} after {:.1} s", took.as_secs_f64()));
            steps.push(StepReport {
                script,
                step,
                duration: took,
                failure: (!is_done).then_some(output),
                log_errors,
            });
            if !is_done {
                return Ok(Report { steps, differences: None });
            }
        }
        Ok(Report { steps, differences: Some(self.differences()?) })
    }

    /// Compares the metadata before the migration with the metadata log of a controller.
    fn differences(&self) -> Result<Vec<String>, Error> {
        const UNREAD: &str = "cannot read the metadata log of the rehearsal";
        let directory =
            metadata_log(self.processes.home()).ok_or("there is none").map_err(Error::failed(UNREAD))?;
        let log = MetadataLog::open(&directory).map_err(Error::failed(UNREAD))?;
        let image = log.image_at(log.end).map_err(Error::failed(UNREAD))?;
        let comparison = compare(self.options.model, &image, self.options.settings, &Mask::default());
        let is_lasting =
            |difference: &&Difference| !difference.is_partition_state() && !difference.is_producer_id_block();
        let shown = |side: &Option<String>| side.clone().unwrap_or_else(|| "nothing".to_owned());
        let line = |difference: &Difference| {
            let Difference { kind, name, field, other, kraft } = difference;
            format!("{kind} {name} {field}: {} before, {} afterwards", shown(other), shown(kraft))
        };
        Ok(comparison.differences.iter().filter(is_lasting).map(line).collect())
    }
}

fn stand_ins(options: &Options<'_>, home: &Path) -> Result<Layout, Error> {
    let Options { model, settings, .. } = options;
    let assigned = model.replicas().map(|id| id.0.to_string());
    let names = model.brokers.keys().cloned().chain(assigned);
    let rack = |name: &str| model.brokers.get(name).and_then(|node| node.as_ref().ok()?.rack.clone());
    let brokers = names.filter_map(|name| Some((name.parse().ok()?, rack(&name)))).collect();
    Ok(Layout {
        kafka: options.kafka.0.clone(),
        home: absolute(home)?,
        first_port: options.first_port,
        chroot: options.chroot.to_owned(),
        brokers,
        topic: model.topics.keys().find(|name| !model.deletions.contains(*name)).cloned(),
        password_secret: settings.password_secret.as_ref().map(|secret| secret.expose().to_owned()),
    })
}

/// Writes the files and scripts as `kr migrate config` and `kr migrate plan` do.
fn write_files(layout: Layout, options: &Options<'_>) -> Result<Processes, Error> {
    let Options { dump, model, .. } = *options;
    let made = phase_files(&layout, Some(model))?;
    let directory = format!("{}/migration", layout.home);
    let cluster = Cluster {
        files: &made,
        directory: &directory,
        model: Some(model),
        blockers: &[],
        has_old_names: false,
        restart_seconds: None,
        access: &Access::default(),
    };
    let back = rollback(&cluster, Stage::Kraft).map_err(Error::failed("there is no way back"))?;
    let scripts = [("plan.sh", plan(&cluster)), ("rollback.sh", back)];
    let processes = Processes::prepare(layout, &dump.tree, dump.zxid)?;
    processes.write_phase_files(&made)?;
    for (name, runbook) in scripts {
        processes.write(name, &text::script(&runbook))?;
    }
    Ok(processes)
}

/// The metadata log of a controller.
fn metadata_log(home: &Path) -> Option<PathBuf> {
    let entries = std::fs::read_dir(home).ok()?.flatten();
    let mut logs: Vec<_> = entries
        .filter(|entry| entry.file_name().to_string_lossy().starts_with("controller-"))
        .map(|entry| entry.path().join("data/__cluster_metadata-0"))
        .collect();
    logs.sort();
    logs.into_iter().find(|path| path.is_dir())
}
