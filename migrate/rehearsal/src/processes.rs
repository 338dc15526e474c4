//! Files and processes of Apache Kafka on this machine. All files are in one directory, and all processes are in one
//! process group, which a shell script supervises.

use std::fs::{self, File};
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::{Duration, Instant};

use kr_migrate::config::Files;
use kr_migrate::source::zk_files::write;
use kr_migrate::tree::Tree;
use kr_os::private_file::{ExistingFile, create_private_dir, open_private};
use kr_os::process;
use tempfile::TempDir;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader, Lines};
use tokio::process::{Child, ChildStdin, ChildStdout, Command};

use crate::error::Error;
use crate::isolation::Isolation;
use crate::layout::{HOST, Layout};

/// Default first port, below the kernel's ephemeral port range.
pub const FIRST_PORT: u16 = 23_100;
/// File with the output of all steps.
const STEPS_LOG: &str = "steps.log";
/// Number of the last lines of a step that are shown when it fails.
const LAST_LINES: usize = 8;
/// Logs in the folder of a node.
const LOGS: [&str; 3] = ["server.log", "logs/controller.log", "logs/state-change.log"];
/// Time that the killed nodes of the previous cluster get to release their ports.
const PORT_RELEASE_TIMEOUT: Duration = Duration::from_secs(5);
/// Pause between two searches for nodes that have ended.
const POLL: Duration = Duration::from_millis(200);
/// Timeout of each wait in minutes. It is short because there are no records to copy.
const WAIT_MINUTES: &str = "3";
/// Variables that the scripts inherit. Others, such as `KAFKA_OPTS` or `KR_CONTEXT`, can contain addresses.
const INHERITED: [&str; 8] =
    ["HOME", "JAVA_HOME", "LANG", "LC_ALL", "LD_LIBRARY_PATH", "TMPDIR", "TZ", "WAIT_MINUTES"];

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

fn absolute(path: &Path) -> Result<String, Error> {
    let path = std::path::absolute(path).map_err(Error::failed("cannot find the current directory"))?;
    Ok(path.display().to_string())
}

/// Directory with all files of a cluster. Only their owner can read them.
pub(crate) struct Directory {
    path: String,
    _temporary: Option<TempDir>,
}

impl Directory {
    /// Uses a new or empty directory that stays, or else a temporary one.
    pub(crate) fn new(keep: Option<&Path>) -> Result<Self, Error> {
        if let Some(keep) = keep {
            if fs::read_dir(keep).is_ok_and(|mut entries| entries.next().is_some()) {
                return Err(Error::NotEmpty(keep.to_owned()));
            }
            return Ok(Self { path: absolute(keep)?, _temporary: None });
        }
        let temporary = tempfile::tempdir().map_err(Error::failed("cannot create a temporary directory"))?;
        Ok(Self { path: absolute(temporary.path())?, _temporary: Some(temporary) })
    }

    /// Returns the absolute path.
    pub(crate) fn path(&self) -> &str {
        &self.path
    }

    /// Returns the path of a file.
    pub(crate) fn join(&self, name: &str) -> PathBuf {
        Path::new(&self.path).join(name)
    }

    /// Writes a file.
    pub(crate) fn write(&self, name: &str, content: impl AsRef<[u8]>) -> Result<(), Error> {
        self.create(name).and_then(|mut file| file.write_all(content.as_ref())).map_err(self.failed())
    }

    /// Writes the files of all phases.
    pub(crate) fn write_phase_files(&self, files: &Files) -> Result<(), Error> {
        let mut files = files.files.iter();
        files.try_for_each(|file| self.write(&format!("migration/{}", file.path()), file.properties.text()))
    }

    /// Writes the settings and the data of ZooKeeper.
    pub(crate) fn write_zookeeper(&self, layout: &Layout, tree: &Tree, zxid: i64) -> Result<(), Error> {
        self.write("zookeeper.properties", layout.zookeeper_properties())?;
        let snapshot = self.create(&format!("zookeeper/version-2/{}", write::file_name(zxid.max(1))));
        snapshot
            .and_then(|file| write::write(tree, &layout.chroot, io::BufWriter::new(file)))
            .map_err(self.failed())
    }

    /// Returns the folders of the nodes, among other entries.
    pub(crate) fn entries(&self) -> Vec<PathBuf> {
        let mut paths: Vec<PathBuf> =
            fs::read_dir(&self.path).into_iter().flatten().flatten().map(|entry| entry.path()).collect();
        paths.sort();
        paths
    }

    /// Returns the log files of the nodes.
    pub(crate) fn logs(&self) -> Vec<PathBuf> {
        let nodes = self.entries().into_iter().filter(|entry| entry.join(LOGS[0]).is_file());
        nodes.flat_map(|node| LOGS.map(|log| node.join(log))).filter(|log| log.is_file()).collect()
    }

    /// Describes the nodes that have ended by themselves, each with its last line of output.
    fn ended_nodes(&self) -> Vec<String> {
        let describe = |node: PathBuf| {
            let code = kr_text::file::read(&node.join("exit")).ok()?;
            let name = node.file_name()?.to_string_lossy().into_owned();
            // Without a log entry, only the output of the start script shows the cause.
            let log = kr_text::file::read_lossy(&node.join(LOGS[0])).unwrap_or_default();
            let last = log.lines().next_back().filter(|line| !line.starts_with(['[', '\t']));
            let cause = last.map(|line| format!(": {line}")).unwrap_or_default();
            Some(format!("{name} has ended with exit code {}{cause}", code.trim()))
        };
        self.entries().into_iter().filter_map(describe).collect()
    }

    fn create(&self, name: &str) -> io::Result<File> {
        let path = self.join(name);
        create_private_dir(path.parent().unwrap_or(&path))?;
        open_private(&path, ExistingFile::Overwrite)
    }

    fn failed(&self) -> impl FnOnce(io::Error) -> Error {
        Error::failed(format!("cannot rehearse in {}", self.path))
    }
}

/// Rejects ports that stay in use. In a new namespace, all are free.
pub(crate) fn check_ports(layout: &Layout, isolation: &Isolation) -> Result<(), Error> {
    let (first, last) = layout.port_range();
    let Ok(last) = u16::try_from(last) else {
        return Err(Error::Port {
            port: first,
            source: io::Error::other(format!("the nodes need the ports up to {last}")),
        });
    };
    if isolation.is_namespace() {
        return Ok(());
    }

    let began = Instant::now();
    for port in first..=last {
        while let Err(source) = TcpListener::bind((HOST, port)) {
            if source.kind() != io::ErrorKind::AddrInUse || began.elapsed() > PORT_RELEASE_TIMEOUT {
                return Err(Error::Port { port, source });
            }
            std::thread::sleep(POLL);
        }
    }
    Ok(())
}

/// Result of a step.
pub(crate) struct StepResult {
    /// Duration of the step.
    pub(crate) duration: Duration,
    /// Nodes that have ended, or the last lines of output, if the step failed.
    pub(crate) failure: Option<String>,
}

/// Supervisor of the nodes. Dropping it kills them, then deletes temporary files.
pub(crate) struct Processes {
    supervisor: Child,
    scripts: ChildStdin,
    exit_codes: Lines<BufReader<ChildStdout>>,
    /// Files of the nodes.
    pub(crate) directory: Directory,
}

impl Processes {
    /// Starts the supervisor in a directory that contains the scripts.
    pub(crate) fn start(directory: Directory, isolation: &Isolation) -> Result<Self, Error> {
        directory.write("log4j.properties", include_str!("log4j.properties"))?;
        directory.write("config.toml", "")?;
        directory.write(STEPS_LOG, "")?;
        let mut supervisor = spawn_supervisor(&directory, isolation).map_err(directory.failed())?;
        let scripts = supervisor.stdin.take().expect("it is piped");
        let exit_codes = BufReader::new(supervisor.stdout.take().expect("it is piped")).lines();
        Ok(Self { supervisor, scripts, exit_codes, directory })
    }

    /// Runs a script with an optional argument. Returns when it ends, or as soon as a node ends by itself.
    pub(crate) async fn run(&mut self, script: &str, argument: &str) -> Result<StepResult, Error> {
        let began = Instant::now();
        let failure = self.failure_of(script, argument).await.map_err(self.directory.failed())?;
        Ok(StepResult { duration: began.elapsed(), failure })
    }

    async fn failure_of(&mut self, script: &str, argument: &str) -> io::Result<Option<String>> {
        let mut log = File::open(self.directory.join(STEPS_LOG))?;
        log.seek(SeekFrom::End(0))?;
        self.scripts.write_all(format!("{script} {argument}\n").as_bytes()).await?;
        let exit_code = loop {
            let line = tokio::time::timeout(POLL, self.exit_codes.next_line()).await;
            let ended = self.directory.ended_nodes();
            if !ended.is_empty() {
                return Ok(Some(ended.join("\n")));
            }
            if let Ok(line) = line {
                break line?.ok_or_else(|| io::Error::other("the shell that runs the nodes has ended"))?;
            }
        };
        let mut output = Vec::new();
        log.read_to_end(&mut output)?;
        let output = String::from_utf8_lossy(&output);
        let lines: Vec<&str> = output.lines().filter(|line| !line.trim().is_empty()).collect();
        Ok((exit_code != "0").then(|| lines[lines.len().saturating_sub(LAST_LINES)..].join("\n")))
    }
}

fn spawn_supervisor(directory: &Directory, isolation: &Isolation) -> io::Result<Child> {
    // The scripts call `kr` by its name.
    let bin = directory.join("bin");
    fs::create_dir_all(&bin)?;
    kr_os::file::symlink(std::env::current_exe()?, bin.join("kr"))?;
    let path = std::env::var_os("PATH").unwrap_or_default();
    let path = std::env::join_paths(std::iter::once(bin).chain(std::env::split_paths(&path)));

    let mut supervisor = isolation.shell(include_str!("supervisor.sh"));
    process::lead_new_group(&mut supervisor);
    Command::from(supervisor)
        .env_clear()
        .env("WAIT_MINUTES", WAIT_MINUTES)
        .envs(INHERITED.into_iter().filter_map(|name| Some((name, std::env::var_os(name)?))))
        .env("PATH", path.map_err(io::Error::other)?)
        .env("FUNCTIONS", "./functions.sh")
        // The contexts of the user must not select another cluster.
        .env("KR_CONFIG", directory.join("config.toml"))
        .current_dir(directory.path())
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()
}

impl Drop for Processes {
    fn drop(&mut self) {
        // The supervisor is never waited for, so no other process can have its id.
        if let Some(group) = self.supervisor.id() {
            let _ = process::kill_group(group);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[cfg(unix)]
    #[tokio::test]
    async fn only_the_owner_can_read_what_the_nodes_write() {
        use std::os::unix::fs::PermissionsExt;

        let parent = tempfile::tempdir().unwrap();
        let kept = parent.path().join("kept");
        let directory = Directory::new(Some(&kept)).unwrap();
        directory.write("node.sh", "echo secret >data").unwrap();
        let mut processes = Processes::start(directory, &Isolation::Shared(String::new())).unwrap();
        assert_eq!(processes.run("node.sh", "").await.unwrap().failure, None);

        let modes =
            [kept.join("data"), kept].map(|path| path.metadata().unwrap().permissions().mode() & 0o777);
        assert_eq!(modes, [0o600, 0o700]);
    }

    #[test]
    fn port_is_rejected_only_if_it_stays_in_use() {
        let listener = TcpListener::bind((HOST, 0)).unwrap();
        let layout = Layout::new(String::new(), String::new(), "/", listener.local_addr().unwrap().port());
        let check = || check_ports(&layout, &Isolation::Shared(String::new()));
        assert!(matches!(check(), Err(Error::Port { .. })));

        std::thread::spawn(move || {
            std::thread::sleep(POLL);
            drop(listener);
        });
        check().unwrap();
    }
}
