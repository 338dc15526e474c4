//! Files and processes of real Kafka on this machine, for a rehearsal. All files are in one directory; each step runs in
//! its own shell.

use std::fs::{self, OpenOptions};
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::net::TcpListener;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::{Duration, Instant};

use kr_migrate::config::{ConfigOptions, File, Files, files};
use kr_migrate::model::Model;
use kr_migrate::runbook::link_old_folders;
use kr_migrate::secrets::Mask;
use kr_migrate::source::properties::Properties;
use kr_migrate::source::zk_files::write;
use kr_migrate::tree::Tree;
use tempfile::TempDir;
use tokio::process::Command;

use crate::error::Error;
use crate::layout::Layout;

/// File with the output of all steps.
const STEPS: &str = "steps.log";
/// Number of its last lines that are shown when a step fails.
const LAST_LINES: usize = 4;

/// Default first port, below the kernel's ephemeral port range.
pub const FIRST_PORT: u16 = 23_100;

/// Directory of an unpacked Apache Kafka that includes ZooKeeper.
#[derive(Clone, Debug)]
pub struct Distribution(pub(crate) String);

impl Distribution {
    /// Opens a directory.
    ///
    /// # Errors
    /// It does not contain the programs of Kafka and ZooKeeper.
    pub fn open(directory: &Path) -> Result<Self, Error> {
        if !directory.join("bin/zookeeper-server-start.sh").is_file() {
            return Err(Error::NoDistribution(directory.to_owned()));
        }
        absolute(directory).map(Self)
    }
}

/// Returns a path that scripts can use from every directory.
pub(crate) fn absolute(path: &Path) -> Result<String, Error> {
    let path = std::path::absolute(path).map_err(Error::failed("cannot find the current directory"))?;
    Ok(path.display().to_string())
}

/// Creates a directory that is deleted when the result is dropped.
pub(crate) fn temporary_directory() -> Result<TempDir, Error> {
    tempfile::tempdir().map_err(Error::failed("cannot create a temporary directory"))
}

/// Rejects ports that are in use: the nodes would exit, and the first step would time out.
fn check_ports(layout: &Layout) -> Result<(), Error> {
    for port in (layout.first_port..).take(layout.ports()) {
        TcpListener::bind(("127.0.0.1", port)).map_err(|source| Error::Port { port, source })?;
    }
    Ok(())
}

/// Creates the files of all phases for the nodes of a layout, as `kr migrate config` does.
pub(crate) fn phase_files(layout: &Layout, model: Option<&Model>) -> Result<Files, Error> {
    let broker = |id: &i32| {
        Properties::parse(format!("before/broker-{id}.properties"), layout.broker_properties(*id).as_bytes())
    };
    let brokers: Vec<Properties> = layout.brokers.keys().map(broker).collect();
    let options = ConfigOptions {
        controllers: layout.voters(),
        directory: Some(format!("{}/controller-{{id}}/data", layout.home)),
        version: "3.9".to_owned(),
        model,
        ..ConfigOptions::default()
    };
    files(&brokers, &options, &Mask::default())
        .map_err(Error::failed("cannot create the files for the migration"))
}

/// Nodes of Kafka with their files. Dropping this kills them.
pub(crate) struct Processes {
    layout: Layout,
    home: PathBuf,
}

/// Result of a step.
pub(crate) struct StepResult {
    /// Duration of the step.
    pub took: Duration,
    /// True if every command succeeded.
    pub is_done: bool,
    /// Last lines of the output.
    pub output: String,
}

impl Processes {
    /// Writes the files that the nodes need to start.
    pub(crate) fn prepare(layout: Layout, tree: &Tree, zxid: i64) -> Result<Self, Error> {
        check_ports(&layout)?;
        let home = PathBuf::from(&layout.home);
        let processes = Self { layout, home };
        processes.write_start_files(tree, zxid).map_err(|error| failed(&processes.home, error))?;
        Ok(processes)
    }

    fn write_start_files(&self, tree: &Tree, zxid: i64) -> io::Result<()> {
        let data = self.home.join("zookeeper/version-2");
        for directory in [&data, &self.home.join("before"), &self.home.join("bin")] {
            fs::create_dir_all(directory)?;
        }
        let snapshot = io::BufWriter::new(fs::File::create(data.join(write::file_name(zxid.max(1))))?);
        write::write(tree, &self.layout.chroot, snapshot)?;
        self.write_private("zookeeper.properties", self.layout.zookeeper_properties().as_bytes())?;
        self.write_private("functions.sh", self.layout.functions().as_bytes())?;
        self.write_private("config.toml", b"")?;
        self.write_private("start.sh", self.layout.start().as_bytes())?;
        for id in self.layout.brokers.keys() {
            self.write_private(
                &format!("before/broker-{id}.properties"),
                self.layout.broker_properties(*id).as_bytes(),
            )?;
        }
        // The scripts call `kr` by its name.
        std::os::unix::fs::symlink(std::env::current_exe()?, self.home.join("bin/kr"))?;
        Ok(())
    }

    /// Writes the files of all phases.
    pub(crate) fn write_phase_files(&self, files: &Files) -> Result<(), Error> {
        let write = |file: &File| self.write(&format!("migration/{}", file.path()), &file.properties.text());
        files.files.iter().try_for_each(write)?;
        link_old_folders(&self.home.join("migration")).map_err(|error| failed(&self.home, error))
    }

    /// Writes a file that only its owner can read.
    pub(crate) fn write(&self, name: &str, content: &impl AsRef<[u8]>) -> Result<(), Error> {
        self.write_private(name, content.as_ref()).map_err(|error| failed(&self.home, error))
    }

    fn write_private(&self, name: &str, bytes: &[u8]) -> io::Result<()> {
        let path = self.home.join(name);
        fs::create_dir_all(path.parent().unwrap_or(&self.home))?;
        OpenOptions::new().write(true).create(true).truncate(true).mode(0o600).open(path)?.write_all(bytes)
    }

    /// Runs a script, or one step of it, and waits until it ends.
    pub(crate) async fn run(&self, script: &str, step: &str) -> Result<StepResult, Error> {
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
                .env("FUNCTIONS", self.home.join("functions.sh"))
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
    pub(crate) fn logs(&self) -> Vec<PathBuf> {
        let entries = fs::read_dir(&self.home).into_iter().flatten().flatten();
        let mut logs: Vec<PathBuf> = entries.map(|entry| entry.path().join("server.log")).collect();
        logs.retain(|path| path.is_file());
        logs.sort();
        logs
    }

    /// Directory that contains all files.
    pub(crate) fn home(&self) -> &Path {
        &self.home
    }

    /// Kills a node, such as `broker-1`, without a shutdown.
    pub(crate) fn kill(&self, node: &str) {
        if let Ok(pid) = kr_text::file::read(&self.home.join(node).join("pid")) {
            let _ =
                std::process::Command::new("kill").args(["-9", pid.trim()]).stderr(Stdio::null()).status();
        }
    }

    /// Kills all processes of the nodes.
    fn kill_all(&self) {
        let entries = fs::read_dir(&self.home).into_iter().flatten().flatten();
        entries.for_each(|entry| self.kill(&entry.file_name().to_string_lossy()));
    }
}

impl Drop for Processes {
    fn drop(&mut self) {
        self.kill_all();
    }
}

fn failed(path: &Path, error: io::Error) -> Error {
    Error::failed(format!("cannot rehearse in {}", path.display()))(error)
}
