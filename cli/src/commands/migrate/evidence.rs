//! Inputs of the checks other than the metadata: disks, servers, logs, texts, certificates and releases.

use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use kr_kafka::release::{ParseReleaseError, Release};
use kr_migrate::checks::Facts;
use kr_migrate::convert::Settings;
use kr_migrate::source::certificates::Certificate;
use kr_migrate::source::disks::Disk;
use kr_migrate::source::logs::Logs;
use kr_migrate::source::texts::Text;
use kr_migrate::source::zk_servers::ZkServer;
use kr_text::causes::with_causes;

use super::files::expand;
use crate::context::Context;
use crate::declaration::Names;
use crate::error::CliError;

/// Maximum time to wait for a ZooKeeper server.
const ZK_TIMEOUT: Duration = Duration::from_secs(5);
/// List of mounted file systems on Linux.
const MOUNTS: &str = "/proc/mounts";

// Heading in the help.
const HEADING: &str = "Input for further checks";

/// Additional things to check.
#[derive(Debug, Args)]
pub struct EvidenceArgs {
    /// Log directories of a broker or controller on this machine
    #[arg(long = "fs", value_name = "DIRS", num_args = 1.., help_heading = HEADING)]
    disks: Vec<PathBuf>,
    /// ZooKeeper servers to ask for their health, as HOST:PORT, separated by commas
    #[arg(long, value_name = "SERVERS", value_delimiter = ',', help_heading = HEADING)]
    #[arg(add = Names::FreeText)]
    zk_servers: Vec<String>,
    /// server.log and kafka-request.log files of nodes
    #[arg(long, value_name = "FILES", num_args = 1.., help_heading = HEADING)]
    #[arg(add = Names::Paths)]
    logs: Vec<String>,
    /// Scripts, runbooks, alert rules and dashboards to search for uses of ZooKeeper
    #[arg(long, value_name = "FILES", num_args = 1.., help_heading = HEADING)]
    #[arg(add = Names::Paths)]
    scan: Vec<String>,
    /// PEM certificates of planned controllers
    #[arg(long, value_name = "FILES", num_args = 1.., help_heading = HEADING)]
    #[arg(add = Names::Paths)]
    certificates: Vec<String>,
    /// Kafka release that all nodes run, such as 3.9.2 or 3.9
    #[arg(long = "release", value_name = "VERSION", value_parser = GivenRelease::parse)]
    #[arg(help_heading = HEADING)]
    #[arg(add = Names::Releases)]
    kafka_release: Option<GivenRelease>,
}

/// Value of `--release`, in which the patch number is optional.
#[derive(Clone, Copy, Debug)]
struct GivenRelease {
    release: Release,
    is_patch_unknown: bool,
}

impl GivenRelease {
    fn parse(text: &str) -> Result<Self, ParseReleaseError> {
        let exact = text.parse::<Release>();
        let is_patch_unknown = exact.is_err();
        let release = exact.or_else(|error| format!("{text}.0").parse::<Release>().ok().ok_or(error))?;
        Ok(Self { release, is_patch_unknown })
    }

    fn text(self) -> String {
        let Release { major, minor, .. } = self.release;
        if self.is_patch_unknown { format!("{major}.{minor}") } else { self.release.to_string() }
    }
}

impl EvidenceArgs {
    /// Returns these options as words of a command line.
    pub(super) fn words(&self) -> Vec<String> {
        let disks: Vec<String> = self.disks.iter().map(|path| path.display().to_string()).collect();
        let release: Vec<String> = self.kafka_release.into_iter().map(GivenRelease::text).collect();
        let options = [
            ("--fs", &disks),
            ("--zk-servers", &self.zk_servers),
            ("--logs", &self.logs),
            ("--scan", &self.scan),
            ("--certificates", &self.certificates),
            ("--release", &release),
        ];
        options
            .into_iter()
            .flat_map(|(name, values)| values.iter().map(move |value| format!("{name}={value}")))
            .collect()
    }
}

/// Makes `--logs` take one name or pattern at a time, which is its released form in `plan` and `brief`.
pub(super) fn one_log_at_a_time(arg: clap::Arg) -> clap::Arg {
    arg.num_args(1).value_name("FILE").help("server.log file of a node, or a pattern; may be repeated")
}

/// Data for the checks.
#[derive(Debug, Default)]
pub(super) struct Evidence {
    disks: Vec<Disk>,
    mounts: Option<String>,
    zk_servers: Vec<ZkServer>,
    logs: Option<Logs>,
    texts: Vec<Text>,
    certificates: Vec<Certificate>,
    release: Option<GivenRelease>,
}

impl Evidence {
    /// Reads all specified inputs.
    ///
    /// Returns an error if one cannot be read. An unresponsive ZooKeeper server is not an error but a finding.
    pub(super) async fn gather(args: &EvidenceArgs, context: &mut Context) -> Result<Self, CliError> {
        let failed = || CliError::failed("cannot read everything that was specified");
        let mut evidence = Self { release: args.kafka_release, ..Self::default() };
        for directory in &args.disks {
            evidence.disks.push(Disk::open(directory).map_err(|error| failed().caused_by(error))?);
        }
        if !args.disks.is_empty() {
            evidence.mounts = std::fs::read_to_string(MOUNTS).ok();
        }
        for address in &args.zk_servers {
            evidence.zk_servers.push(ask(address.clone(), context).await?);
        }
        evidence.logs = logs(&args.logs)?;
        for path in expand(&args.scan)?.iter().filter(|path| path.is_file()) {
            evidence.texts.push(Text::open(path).map_err(|error| failed().caused_by(error))?);
        }
        for path in expand(&args.certificates)? {
            evidence.certificates.push(Certificate::open(&path).map_err(|error| failed().caused_by(error))?);
        }
        Ok(evidence)
    }

    /// Returns true if there is no input.
    pub(super) fn is_empty(&self) -> bool {
        self.disks.is_empty()
            && self.zk_servers.is_empty()
            && self.logs.is_none()
            && self.texts.is_empty()
            && self.certificates.is_empty()
            && self.release.is_none()
    }

    /// Returns the inputs in the form that the checks require.
    pub(super) fn facts<'a>(&'a self, settings: &'a Settings, now_ms: i64) -> Facts<'a> {
        Facts {
            disks: &self.disks,
            mounts: self.mounts.as_deref(),
            zk_servers: &self.zk_servers,
            logs: self.logs.as_ref(),
            texts: &self.texts,
            certificates: &self.certificates,
            release: self.release.map(|given| given.release),
            is_patch_unknown: self.release.is_some_and(|given| given.is_patch_unknown),
            ..Facts::new(settings, now_ms)
        }
    }
}

/// Reads the logs of nodes; `None` if none were named.
///
/// Returns an error if a log cannot be read.
pub(super) fn logs(names: &[String]) -> Result<Option<Logs>, CliError> {
    if names.is_empty() {
        return Ok(None);
    }
    let mut logs = Logs::default();
    for path in expand(names)? {
        let failed = |error| CliError::failed("cannot read the logs of the nodes").caused_by(error);
        logs.add(&path).map_err(failed)?;
    }
    Ok(Some(logs))
}

/// Queries a ZooKeeper server. If it does not respond, the result has no version.
async fn ask(address: String, context: &mut Context) -> Result<ZkServer, CliError> {
    let wait = context.global.timeout.unwrap_or(ZK_TIMEOUT);
    let answer = ZkServer::ask(&address, &context.tunnel()?, wait).await;
    Ok(answer.unwrap_or_else(|error| {
        context.warn(&format!("warning: cannot query ZooKeeper at {address}: {}", with_causes(&error)));
        ZkServer { address, ..ZkServer::default() }
    }))
}
