//! Rehearsal with real Kafka: forward to dual write, back to ZooKeeper, and then to the end. The scripts are those of
//! `kr migrate plan` and `kr migrate rollback plan`, without their checks and gates.

use std::path::{Path, PathBuf};
use std::time::Duration;

use kr_kafka::finding::Severity;
use kr_migrate::checks::{Finding, Verdict};
use kr_migrate::config::Stage;
use kr_migrate::convert::Settings;
use kr_migrate::model::Model;
use kr_migrate::runbook::{Access, BrokerAccess, Cluster, plan, rollback, text};
use kr_migrate::secrets::Mask;
use kr_migrate::source::metadata_log::MetadataLog;
use kr_migrate::timeline::Step;
use kr_migrate::verify::{Difference, compare};
use kr_text::count::counted;
use kr_text::shell::quoted;

use crate::causes::causes;
use crate::error::Error;
use crate::isolation::Isolation;
use crate::layout::{HOST, Layout, start_with_zookeeper};
use crate::log_errors::{LogError, LogReader};
use crate::processes::{Directory, Distribution, Processes, StepResult, check_ports};
use crate::stand_ins::{CLIENT_FILE, Original, Replacement, StandIns};

/// Steps in order: the script, its argument, and the last step of the checks whose findings can make it fail.
const STEPS: [(&str, &str, Step); 12] = [
    // The first start is a restart for the brokers, as in migration mode.
    ("start.sh", "", Step::Migrate),
    ("plan.sh", "controllers", Step::Controllers),
    ("plan.sh", "brokers", Step::Migrate),
    ("plan.sh", "dual-write", Step::Kraft),
    ("rollback.sh", "1", Step::Kraft),
    ("rollback.sh", "2", Step::Kraft),
    ("rollback.sh", "3", Step::Kraft),
    ("plan.sh", "controllers", Step::Kraft),
    ("plan.sh", "brokers", Step::Kraft),
    ("plan.sh", "dual-write", Step::Kraft),
    ("plan.sh", "final", Step::Finalize),
    ("plan.sh", "clean-up", Step::Finalize),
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
    /// Network of the nodes.
    pub isolation: &'a Isolation,
    /// Chroot of the cluster, `/` for none.
    pub chroot: &'a str,
    /// Last transaction in the content of ZooKeeper.
    pub zxid: i64,
    /// The cluster.
    pub original: Original<'a>,
    /// Planned setup of the controllers.
    pub settings: &'a Settings,
    /// Findings about the cluster.
    pub verdict: &'a Verdict,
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
    /// Nodes that have ended, or the last output, if the step failed.
    pub failure: Option<String>,
    /// Errors that Kafka logged during the step, with the most likely cause of a failure first.
    pub log_errors: Vec<LogError>,
}

/// Result of a rehearsal.
#[derive(Debug)]
pub struct Report<'a> {
    /// Steps up to the first one that failed.
    pub steps: Vec<StepReport>,
    /// Findings that explain a failed step.
    pub causes: Vec<&'a Finding>,
    /// Metadata that is different after the migration; `None` if a step failed.
    pub differences: Option<Vec<String>>,
}

impl Report<'_> {
    /// Returns true if every step succeeded and nothing differs.
    pub fn is_done(&self) -> bool {
        self.differences.as_ref().is_some_and(Vec::is_empty)
    }
}

/// A rehearsal whose files are written. Dropping it kills the nodes, then deletes temporary files.
pub struct Rehearsal<'a> {
    settings: &'a Settings,
    verdict: &'a Verdict,
    layout: Layout,
    stand_ins: StandIns,
    processes: Processes,
}

impl<'a> Rehearsal<'a> {
    /// Writes the copy of ZooKeeper, the files and the scripts.
    ///
    /// # Errors
    /// A port is in use, or the files cannot be generated or written.
    pub fn prepare(options: &Options<'a>) -> Result<Self, Error> {
        let Options { kafka, settings, verdict, .. } = *options;
        let directory = Directory::new(options.keep)?;
        let mut layout =
            Layout::new(kafka.0.clone(), directory.path().to_owned(), options.chroot, options.first_port);
        let stand_ins = StandIns::of(&options.original, &mut layout)?;
        check_ports(&layout, options.isolation)?;
        stand_ins.write(&directory, &layout, options.zxid)?;
        directory.write("hosts", hosts(&stand_ins.model, verdict))?;
        write_scripts(&directory, &layout, &stand_ins)?;
        let processes = Processes::start(directory, options.isolation)?;
        Ok(Self { settings, verdict, layout, stand_ins, processes })
    }

    /// Returns a sentence about the nodes, their directory and their ports.
    pub fn describe(&self) -> String {
        let (first, last) = self.layout.port_range();
        let brokers = counted(self.stand_ins.brokers.len(), "broker");
        let controllers = counted(self.stand_ins.phase_files.voters.len(), "controller");
        format!("{brokers} and {controllers} run in {} on the ports {first} to {last}", self.layout.home)
    }

    /// Returns the differences between the stand-ins and the cluster.
    pub fn replacements(&self) -> &[Replacement] {
        &self.stand_ins.replacements
    }

    /// Runs the steps until one fails, and calls `progress` after each.
    ///
    /// # Errors
    /// A script cannot be started, or the logs of the nodes cannot be read.
    pub async fn run(&mut self, mut progress: impl FnMut(&str)) -> Result<Report<'a>, Error> {
        let mut steps = Vec::new();
        let mut logs = LogReader::default();
        for (script, step, checked) in STEPS {
            let StepResult { duration, failure } = self.processes.run(script, step).await?;
            let log_errors = logs.read_new(&self.processes.directory.logs(), failure.is_some());
            let log_errors = log_errors.map_err(Error::failed("cannot read the logs of the nodes"))?;

            let result = if failure.is_none() { "done" } else { "failed" };
            progress(&format!(
                "{}: {result} after {:.1} s",
                [script, step].join(" ").trim_end(),
                duration.as_secs_f64()
            ));

            let real: Vec<&LogError> = log_errors.iter().filter(|error| error.harmless.is_none()).collect();
            let causes = failure.is_some().then(|| causes(self.verdict, checked, &real));
            steps.push(StepReport { script, step, duration, failure, log_errors });
            if let Some(causes) = causes {
                return Ok(Report { steps, causes, differences: None });
            }
        }
        Ok(Report { steps, causes: Vec::new(), differences: Some(self.differences()?) })
    }

    /// Compares the metadata before the migration with the metadata log of a controller.
    fn differences(&self) -> Result<Vec<String>, Error> {
        const UNREAD: &str = "cannot read the metadata log of the rehearsal";
        let directory =
            metadata_log(&self.processes.directory).ok_or("there is none").map_err(Error::failed(UNREAD))?;
        let log = MetadataLog::open(&directory).map_err(Error::failed(UNREAD))?;
        let image = log.image_at(log.end).map_err(Error::failed(UNREAD))?;
        let settings =
            Settings { password_secret: self.stand_ins.password_secret.clone(), ..self.settings.clone() };
        let comparison = compare(&self.stand_ins.model, &image, &settings, &Mask::default());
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

/// Returns the host names that Java resolves. Brokers look up the names in connection quotas, but never connect to them.
/// A name that the checks could not resolve does not resolve here either.
fn hosts(model: &Model, verdict: &Verdict) -> String {
    const UNRESOLVED: &str = "C14";
    let is_unresolved = |name: &str| {
        let mut findings = verdict
            .findings
            .iter()
            .filter(|finding| finding.check.id == UNRESOLVED && finding.severity() == Severity::Blocker);
        findings.any(|finding| finding.symptom.subject.rsplit('/').next() == Some(name))
    };
    let is_name = |name: &str| name.chars().all(|c| c.is_ascii_alphanumeric() || "-._".contains(c));
    let names = model.configs.ips.keys().filter(|name| is_name(name) && !is_unresolved(name));
    // Each name has its own address, so that no quota applies to the nodes.
    let line =
        |(index, name): (usize, &String)| format!("127.1.{}.{} {name}\n", index / 250 % 250, index % 250 + 1);
    format!("{HOST} localhost\n{}", names.enumerate().map(line).collect::<String>())
}

/// Writes the scripts of a rehearsal: their shared functions, the start with ZooKeeper, the migration and its rollback.
fn write_scripts(directory: &Directory, layout: &Layout, stand_ins: &StandIns) -> Result<(), Error> {
    let StandIns { model, brokers, .. } = stand_ins;
    let mut functions = layout.functions(brokers, &stand_ins.client_options());
    let mut conditions = String::new();
    if stand_ins.dead.is_empty() {
        // Brokers that know one topic know all others.
        let topic = model.topics.keys().find(|name| !model.deletions.contains(*name));
        conditions.extend(topic.map(|topic| format!("--for {} ", quoted(&format!("topic={topic}")))));
        conditions.push_str("--for isr-full");
    } else {
        // The replicas of dead brokers are never in sync. The rehearsal goes on, to show how Kafka reacts.
        functions.push_str("wait_in_sync() { wait_for_brokers; }\n");
    }
    directory.write("functions.sh", functions)?;
    directory.write("start.sh", start_with_zookeeper(brokers, &conditions))?;

    let bootstrap = stand_ins.bootstrap.clone();
    let brokers =
        BrokerAccess { command_config: Some(CLIENT_FILE.to_owned()), bootstrap, ..BrokerAccess::default() };
    let cluster = Cluster {
        files: &stand_ins.phase_files,
        directory: "migration",
        model: Some(model),
        blockers: &[],
        has_old_names: false,
        restart_seconds: None,
        access: &Access { brokers, ..Access::default() },
    };

    let back = rollback(&cluster, Stage::Kraft).map_err(Error::failed("there is no way back"))?;
    directory.write("plan.sh", text::script(&plan(&cluster)))?;
    directory.write("rollback.sh", text::script(&back))
}

/// Returns the metadata log of a controller.
fn metadata_log(directory: &Directory) -> Option<PathBuf> {
    let is_controller = |path: &PathBuf| {
        path.file_name().is_some_and(|name| name.to_string_lossy().starts_with("controller-"))
    };
    let logs = directory.entries().into_iter().filter(is_controller);
    logs.map(|node| node.join("data/__cluster_metadata-0")).find(|log| log.is_dir())
}
