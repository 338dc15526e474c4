//! Runs `kr` as its own process, for tests with signals and real files.

use std::io::{BufRead, BufReader};
use std::process::{Child, ChildStdout, Command, Stdio};
use std::time::{Duration, Instant};

use rustix::process::{Pid, Signal, kill_process};

use super::FakeCluster;

/// Returns the command that runs `kr` with a cluster, in a clean environment.
pub fn command(cluster: &FakeCluster, args: &[&str]) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_kr"));
    command.args(args).env_clear().env("KR_BOOTSTRAP_SERVERS", cluster.bootstrap().join(","));
    command.stdin(Stdio::null()).stderr(Stdio::null());
    command
}

/// Process with a clean environment, whose output can be read.
pub struct Started {
    child: Child,
    stdout: BufReader<ChildStdout>,
}

impl Started {
    /// Starts `kr` with a cluster.
    pub fn new(cluster: &FakeCluster, args: &[&str]) -> Self {
        let mut child = command(cluster, args).stdout(Stdio::piped()).spawn().expect("the program starts");
        let stdout = BufReader::new(child.stdout.take().expect("standard output is piped"));
        Self { child, stdout }
    }

    /// Waits for this number of lines.
    pub fn read_lines(&mut self, count: usize) {
        let mut line = String::new();
        for _ in 0..count {
            assert_ne!(self.stdout.read_line(&mut line).unwrap(), 0, "it ended after {line:?}");
        }
    }

    /// Repeats a signal until the process ends. Returns false if it still runs after the time limit.
    pub fn signal_until_exit(&mut self, signal: Signal, within: Duration) -> bool {
        let began = Instant::now();
        while began.elapsed() < within {
            if self.child.try_wait().unwrap().is_some() {
                return true;
            }
            // Ignore the error if the process has just ended.
            let _ = kill_process(Pid::from_child(&self.child), signal);
            std::thread::sleep(Duration::from_millis(50));
        }
        false
    }

    /// Sends a signal and returns the exit code, or `None` if the signal killed the process.
    pub fn end(&mut self, signal: Signal) -> Option<i32> {
        kill_process(Pid::from_child(&self.child), signal).unwrap();
        self.child.wait().unwrap().code()
    }
}

impl Drop for Started {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
