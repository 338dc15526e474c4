//! Files and processes of real Kafka on this machine, for a rehearsal. All files are in one directory; each step runs in
//! its own shell.

use std::fs::{self, OpenOptions};
use std::io::{self, Read, Seek, SeekFrom};
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::{Duration, Instant};

use kr_migrate::config::{ConfigOptions, Files, files};
use kr_migrate::model::Model;
use kr_migrate::runbook::site::Site;
use kr_migrate::secrets::Mask;
use kr_migrate::source::properties::Properties;
use kr_migrate::source::zk_files::write;
use kr_migrate::tree::Tree;
use tokio::process::Command;

use crate::commands::migrate::config::write_files;
use crate::config::secrets;
use crate::error::CliError;

/// File with the output of all steps.
const STEPS: &str = "steps.log";
/// Number of its last lines that are shown when a step fails.
const LAST_LINES: usize = 4;

/// Default first port, below the kernel's ephemeral port range.
pub(in crate::commands::migrate) const FIRST_PORT: u16 = 23_100;

/// Rejects a directory without the programs of Kafka and ZooKeeper.
pub(in crate::commands::migrate) fn check_distribution(kafka: &Path) -> Result<(), CliError> {
    if kafka.join("bin/zookeeper-server-start.sh").is_file() {
        return Ok(());
    }
    Err(CliError::usage(format!("there is no Kafka with ZooKeeper in {}", kafka.display()))
        .hint("use the directory of an unpacked Kafka 3.9, which contains bin and libs"))
}

/// Returns a path that scripts can use from every directory.
pub(in crate::commands::migrate) fn absolute(path: &Path) -> Result<String, CliError> {
    let path = std::path::absolute(path);
    path.map(|path| path.display().to_string())
        .map_err(|error| CliError::failed("cannot find the current directory").caused_by(error))
}

/// Rejects ports that are in use: the nodes would exit, and the first step would time out.
fn check_ports(site: &Site) -> Result<(), CliError> {
    for port in (site.first_port..).take(site.ports()) {
        if let Err(error) = TcpListener::bind(("127.0.0.1", port)) {
            return Err(CliError::failed(format!("cannot use port {port}"))
                .caused_by(error)
                .hint("specify the first of some free ports with --port"));
        }
    }
    Ok(())
}

/// Creates the files of all phases for the nodes of a site, as `kr migrate config` does.
pub(in crate::commands::migrate) fn phase_files(
    site: &Site,
    model: Option<&Model>,
) -> Result<Files, CliError> {
    let broker = |id: &i32| {
        Properties::parse(format!("before/broker-{id}.properties"), site.broker_properties(*id).as_bytes())
    };
    let brokers: Vec<Properties> = site.brokers.keys().map(broker).collect();
    let options = ConfigOptions {
        controllers: site.voters(),
        directory: Some(format!("{}/controller-{{id}}/data", site.home)),
        version: "3.9".to_owned(),
        model,
    };
    files(&brokers, &options, &Mask::default())
        .map_err(|error| CliError::failed("cannot create the files for the migration").caused_by(error))
}

/// The nodes of a site, with their files on disk.
pub(in crate::commands::migrate) struct Stage {
    site: Site,
    home: PathBuf,
}

/// Result of a step.
pub(in crate::commands::migrate) struct StepResult {
    /// Duration of the step.
    pub took: Duration,
    /// True if every command succeeded.
    pub is_done: bool,
    /// Last lines of the output.
    pub output: String,
}

impl Stage {
    /// Writes the files that the nodes need to start.
    pub(in crate::commands::migrate) fn set(site: Site, tree: &Tree, zxid: i64) -> Result<Self, CliError> {
        check_ports(&site)?;
        let home = PathBuf::from(&site.home);
        let stage = Self { site, home };
        stage.write(tree, zxid).map_err(|error| failed(&stage.home, error))?;
        Ok(stage)
    }

    fn write(&self, tree: &Tree, zxid: i64) -> io::Result<()> {
        let data = self.home.join("zookeeper/version-2");
        for directory in [&data, &self.home.join("before"), &self.home.join("bin")] {
            fs::create_dir_all(directory)?;
        }
        let snapshot = io::BufWriter::new(fs::File::create(data.join(write::file_name(zxid.max(1))))?);
        write::write(tree, &self.site.chroot, snapshot)?;
        self.put("zookeeper.properties", self.site.zookeeper_properties().as_bytes())?;
        self.put("site.sh", self.site.functions().as_bytes())?;
        self.put("config.toml", b"")?;
        self.put("start.sh", self.site.start().as_bytes())?;
        for id in self.site.brokers.keys() {
            self.put(&format!("before/broker-{id}.properties"), self.site.broker_properties(*id).as_bytes())?;
        }
        // The scripts call `kr` by its name.
        #[cfg(unix)]
        std::os::unix::fs::symlink(std::env::current_exe()?, self.home.join("bin/kr"))?;
        Ok(())
    }

    /// Writes the files of all phases.
    pub(in crate::commands::migrate) fn put_files(&self, files: &Files) -> Result<(), CliError> {
        write_files(&self.home.join("migration"), files)
    }

    /// Writes a file that only its owner can read.
    pub(in crate::commands::migrate) fn put(&self, name: &str, bytes: &[u8]) -> io::Result<()> {
        secrets::write_private(&self.home.join(name), bytes)
    }

    /// Runs a script, or one step of it, and waits until it ends.
    pub(in crate::commands::migrate) async fn run(
        &self,
        script: &str,
        step: &str,
    ) -> Result<StepResult, CliError> {
        let began = Instant::now();
        let path = std::env::var_os("PATH").unwrap_or_default();
        let bin = self.home.join("bin");
        let path = std::env::join_paths(std::iter::once(bin).chain(std::env::split_paths(&path)));
        let log = self.home.join(STEPS);
        let before = fs::metadata(&log).map_or(0, |file| file.len());
        let log = || OpenOptions::new().create(true).append(true).open(&log);
        let ran = async {
            let mut child = Command::new("sh")
                .arg(self.home.join(script))
                .args((!step.is_empty()).then_some(step))
                .env("PATH", path.map_err(io::Error::other)?)
                .env("FUNCTIONS", self.home.join("site.sh"))
                .env("LOGS", "")
                // The contexts of the user must not select another cluster.
                .env("KR_CONFIG", self.home.join("config.toml"))
                .current_dir(&self.home)
                .stdin(Stdio::null())
                .stdout(log()?)
                .stderr(log()?)
                .kill_on_drop(true)
                .spawn()?;
            let status = child.wait().await?;
            let mut output = Vec::new();
            let mut log = fs::File::open(self.home.join(STEPS))?;
            log.seek(SeekFrom::Start(before))?;
            log.read_to_end(&mut output)?;
            Ok((status.success(), String::from_utf8_lossy(&output).into_owned()))
        };
        let ran: io::Result<(bool, String)> = ran.await;
        let (is_done, output) = ran.map_err(|error| failed(&self.home, error))?;
        let lines: Vec<&str> = output.lines().filter(|line| !line.trim().is_empty()).collect();
        let output = lines[lines.len().saturating_sub(LAST_LINES)..].join("\n");
        Ok(StepResult { took: began.elapsed(), is_done, output })
    }

    /// Returns the log files of the nodes.
    pub(in crate::commands::migrate) fn logs(&self) -> Vec<PathBuf> {
        let entries = fs::read_dir(&self.home).into_iter().flatten().flatten();
        let mut logs: Vec<PathBuf> = entries.map(|entry| entry.path().join("server.log")).collect();
        logs.retain(|path| path.is_file());
        logs.sort();
        logs
    }

    /// Directory that contains all files.
    pub(in crate::commands::migrate) fn home(&self) -> &Path {
        &self.home
    }

    /// Kills a node, such as `broker-1`, without a shutdown.
    pub(in crate::commands::migrate) fn kill(&self, node: &str) {
        if let Ok(pid) = kr_text::file::read(&self.home.join(node).join("pid")) {
            let _ =
                std::process::Command::new("kill").args(["-9", pid.trim()]).stderr(Stdio::null()).status();
        }
    }

    /// Kills all processes of the nodes.
    fn end(&self) {
        let entries = fs::read_dir(&self.home).into_iter().flatten().flatten();
        entries.for_each(|entry| self.kill(&entry.file_name().to_string_lossy()));
    }
}

impl Drop for Stage {
    fn drop(&mut self) {
        self.end();
    }
}

fn failed(path: &Path, error: io::Error) -> CliError {
    CliError::failed(format!("cannot rehearse in {}", path.display())).caused_by(error)
}
