//! Options for the inputs of the checks other than the metadata, such as disks, logs and certificates.

use std::path::PathBuf;
use std::str::FromStr;
use std::time::Duration;

use clap::Args;
use kr_migrate::inputs::{Evidence, GivenRelease};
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
    #[arg(long = "release", value_name = "VERSION", value_parser = GivenRelease::from_str)]
    #[arg(help_heading = HEADING)]
    #[arg(add = Names::Releases)]
    kafka_release: Option<GivenRelease>,
}

impl EvidenceArgs {
    /// Reads all specified inputs.
    ///
    /// Returns an error if one cannot be read. An unresponsive ZooKeeper server is not an error but a finding.
    pub(super) async fn read(&self, context: &mut Context) -> Result<Evidence, CliError> {
        let failed = || CliError::failed("cannot read everything that was specified");
        let mut evidence = Evidence { release: self.kafka_release, ..Evidence::default() };
        for directory in &self.disks {
            evidence.disks.push(Disk::open(directory).map_err(|error| failed().caused_by(error))?);
        }
        if !self.disks.is_empty() {
            evidence.mounts = std::fs::read_to_string(MOUNTS).ok();
        }
        for address in &self.zk_servers {
            evidence.zk_servers.push(ask(address.clone(), context).await?);
        }
        evidence.logs = logs(&self.logs)?;
        for path in expand(&self.scan)?.iter().filter(|path| path.is_file()) {
            evidence.texts.push(Text::open(path).map_err(|error| failed().caused_by(error))?);
        }
        for path in expand(&self.certificates)? {
            evidence.certificates.push(Certificate::open(&path).map_err(|error| failed().caused_by(error))?);
        }
        Ok(evidence)
    }

    /// Returns these options as words of a command line.
    pub(super) fn words(&self) -> Vec<String> {
        let disks: Vec<String> = self.disks.iter().map(|path| path.display().to_string()).collect();
        let release: Vec<String> = self.kafka_release.iter().map(GivenRelease::to_string).collect();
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
        context.warning(format!("cannot query ZooKeeper at {address}: {}", with_causes(&error)));
        ZkServer { address, ..ZkServer::default() }
    }))
}
