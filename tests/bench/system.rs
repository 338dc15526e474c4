//! Starts and stops the cluster under test, injects faults, and measures its memory.
//!
//! Both systems are driven by commands, as a user would: `kr dev VERB NODE` and `SCRIPT VERB NAME NODE`.

use std::fs;
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::{Duration, Instant};

use kr_tests::traffic::faults::{FaultAction, InjectFault};
use kr_wire::ids::NodeId;
use tempfile::TempDir;
use tokio::io::{AsyncBufReadExt, BufReader, Lines};
use tokio::process::{Child, ChildStdout, Command};

use crate::options::System;

/// The name both systems give the cluster.
pub const NAME: &str = "bench";

/// Number of brokers. They use consecutive ports.
const NODES: u16 = 3;

/// Interval between checks for an expected file.
const POLL_INTERVAL: Duration = Duration::from_millis(2);

/// A cluster that has been started, ready or not.
pub struct Running {
    /// Addresses for clients.
    pub bootstrap: String,
    /// Start time of its processes.
    pub began: Instant,
    system: System,
    child: Child,
    stdout: Lines<BufReader<ChildStdout>>,
    home: TempDir,
}

impl Running {
    /// Starts a cluster in an empty directory and returns as soon as its processes run.
    ///
    /// The time that Apache Kafka needs to format its directories is not counted.
    pub async fn start(system: &System, dir: &Path) -> Result<Self, String> {
        Self::start_at(system, dir, Ports::find()?).await
    }

    /// Like [`Running::start`], on these ports.
    pub async fn start_at(system: &System, dir: &Path, ports: Ports) -> Result<Self, String> {
        let home = TempDir::with_prefix_in("kr-bench-", dir).map_err(|error| error.to_string())?;
        let port = ports.0;
        let mut command = match system {
            System::Kr { program, profile, .. } => {
                let mut command = Command::new(program);
                let port = port.to_string();
                command.args(["dev", "up", "--name", NAME, "--port", &port, "--profile", profile]);
                command
            }
            System::Apache { script, version } => {
                let mut command = Command::new(script);
                command.args(["up", version, NAME, "-p", &port.to_string()]);
                command
            }
            System::Kfake { program } => {
                let mut command = Command::new(program);
                command.args(["serve", &port.to_string()]);
                command
            }
        };
        environment(&mut command, &home);
        command.stdin(Stdio::null()).stdout(Stdio::piped()).kill_on_drop(true);
        let mut began = Instant::now();
        let spawned = command.spawn();
        let mut child = spawned.map_err(|error| format!("cannot start {command:?}: {error}"))?;
        let stdout = child.stdout.take().ok_or("it has no output")?;
        if let System::Apache { .. } = system {
            let first = home.path().join("ak").join(NAME).join("b1/pid");
            while !first.exists() {
                if let Ok(Some(status)) = child.try_wait() {
                    return Err(format!("{command:?} ended: {status}"));
                }
                tokio::time::sleep(POLL_INTERVAL).await;
            }
            began = Instant::now();
        }
        let stdout = BufReader::new(stdout).lines();
        Ok(Self { bootstrap: ports.bootstrap(system), began, system: system.clone(), child, stdout, home })
    }

    /// Waits until the cluster reports that it is ready. Returns the time since its start.
    pub async fn ready(&mut self) -> Result<Duration, String> {
        match self.stdout.next_line().await {
            Ok(Some(_)) => Ok(self.began.elapsed()),
            Ok(None) => Err("it ended before it was ready".to_owned()),
            Err(error) => Err(error.to_string()),
        }
    }

    /// Measured system.
    pub fn system(&self) -> &System {
        &self.system
    }

    /// Resident memory of its processes together, in megabytes.
    pub fn memory(&self) -> Result<f64, String> {
        self.resident("VmRSS:")
    }

    /// Like [`Running::memory`], without the pages of files.
    pub fn heap(&self) -> Result<f64, String> {
        self.resident("RssAnon:")
    }

    fn resident(&self, field: &str) -> Result<f64, String> {
        let pids = match &self.system {
            System::Kr { .. } | System::Kfake { .. } => {
                vec![self.child.id().ok_or("it has ended")?.to_string()]
            }
            System::Apache { .. } => {
                let pid = |node: u16| {
                    let file = self.home.path().join("ak").join(NAME).join(format!("b{node}/pid"));
                    fs::read_to_string(file).map(|pid| pid.trim().to_owned())
                };
                (1..=NODES).map(pid).collect::<Result<_, _>>().map_err(|error| error.to_string())?
            }
        };
        pids.iter().map(|pid| resident(pid, field)).sum()
    }

    /// Stops the cluster and removes its data.
    pub async fn down(mut self) {
        let words = match &self.system {
            System::Kr { .. } => vec!["dev", "down", "--name", NAME],
            System::Apache { .. } => vec!["down", NAME],
            System::Kfake { .. } => return drop(self.child.kill().await),
        };
        let timeout = Duration::from_secs(60);
        if let Err(what) = self.run(&words).await {
            eprintln!("warning: {}: {what}", self.system.name());
        }
        let _ = tokio::time::timeout(timeout, self.child.wait()).await;
    }

    /// Runs a command of the system, which must succeed.
    pub async fn run(&self, words: &[&str]) -> Result<(), String> {
        let program: &PathBuf = match &self.system {
            System::Kr { program, .. } | System::Kfake { program } => program,
            System::Apache { script, .. } => script,
        };
        let mut command = Command::new(program);
        command.args(words).stdin(Stdio::null()).stdout(Stdio::null());
        environment(&mut command, &self.home);
        match command.status().await {
            Ok(status) if status.success() => Ok(()),
            Ok(status) => Err(format!("{} ended: {status}", words.join(" "))),
            Err(error) => Err(format!("cannot start {}: {error}", program.display())),
        }
    }
}

impl InjectFault for Running {
    async fn act(&self, action: FaultAction, node: NodeId) -> Result<(), String> {
        match &self.system {
            System::Kr { .. } => self.run(&["dev", action.verb(), "--name", NAME, &node.to_string()]).await,
            System::Apache { .. } => self.run(&[action.verb(), NAME, &format!("b{node}")]).await,
            System::Kfake { .. } => Err("kfake has no faults".to_owned()),
        }
    }
}

/// Keeps state, contexts and logs of either system in the directory of the run.
fn environment(command: &mut Command, home: &TempDir) {
    command.env("KR_DATA_DIR", home.path().join("data"));
    command.env("XDG_CONFIG_HOME", home.path().join("config"));
    command.env("AK_STATE", home.path().join("ak"));
}

/// Resident memory in a field of the status of a process, in megabytes.
fn resident(pid: &str, field: &str) -> Result<f64, String> {
    let status = fs::read_to_string(format!("/proc/{pid}/status")).map_err(|error| error.to_string())?;
    kilobytes(&status, field)
        .map(|kilobytes| kilobytes * 1024.0 / 1e6)
        .ok_or(format!("process {pid} has no memory"))
}

/// Runs a command and returns its peak resident memory in megabytes.
pub fn peak(command: &mut std::process::Command) -> Result<f64, String> {
    let mut child = command.spawn().map_err(|error| error.to_string())?;
    let file = format!("/proc/{}/status", child.id());
    let mut most = 0.0;
    while child.try_wait().map_err(|error| error.to_string())?.is_none() {
        // The value disappears from the file shortly before the process ends.
        let status = fs::read_to_string(&file).unwrap_or_default();
        most = kilobytes(&status, "VmHWM:").map_or(most, |kilobytes| kilobytes * 1024.0 / 1e6);
    }
    Ok(most)
}

fn kilobytes(status: &str, name: &str) -> Option<f64> {
    let line = status.lines().find_map(|line| line.strip_prefix(name))?;
    line.split_whitespace().next()?.parse().ok()
}

/// Consecutive ports for the brokers, given by the first one.
#[derive(Clone, Copy)]
pub struct Ports(u16);

impl Ports {
    /// Returns ports that are free.
    pub fn find() -> Result<Self, String> {
        let is_free = |port: u16| TcpListener::bind(("127.0.0.1", port)).is_ok();
        let mut bases = (23092..30000).step_by(100);
        // Apache Kafka's controllers listen 1000 above.
        let found = bases.find(|base| (0..=NODES).all(|at| is_free(base + at) && is_free(base + 1000 + at)));
        found.map(Self).ok_or_else(|| "no ports are free".to_owned())
    }

    /// Returns the addresses for clients.
    pub fn bootstrap(self, system: &System) -> String {
        let host = if matches!(system, System::Apache { .. }) { "localhost" } else { "127.0.0.1" };
        (self.0..self.0 + NODES).map(|port| format!("{host}:{port}")).collect::<Vec<_>>().join(",")
    }
}
