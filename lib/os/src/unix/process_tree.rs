//! Finds processes by their parents or their environment, and kills a process with all its descendants.
//!
//! Linux lists them in `/proc`. Other systems are asked with `ps`.

use std::collections::BTreeSet;
use std::process::Command;
use std::time::{Duration, Instant};
use std::{fs, io};

use rustix::process::Signal;
use tokio::process::Child;

use super::process::send;

/// Time between SIGTERM and SIGKILL.
const GRACE_PERIOD: Duration = Duration::from_secs(2);
/// Maximum time to wait for killed processes. One of another user, or one that waits for a disk, may not end.
const END_TIMEOUT: Duration = Duration::from_secs(5);
const END_POLL: Duration = Duration::from_millis(10);

/// Running process and its parent.
type Link = (u32, u32);

/// Commands with all their descendants. They outlive this process, and another one finds them by their variable.
#[derive(Debug)]
pub struct ProcessTree {
    variable: &'static str,
    value: String,
}

impl ProcessTree {
    /// Returns the tree whose processes have this environment variable.
    pub fn new(variable: &'static str, value: String) -> Self {
        Self { variable, value }
    }

    /// Starts a command as the root. An earlier one must have been killed.
    pub fn spawn(&mut self, command: &mut tokio::process::Command) -> io::Result<Child> {
        command.env(self.variable, &self.value).spawn()
    }

    /// Kills all processes at once, as a crash of their machine would. Returns when they have ended.
    pub async fn kill(&self, root: u32) {
        kill_tree(root, &self.assignment()).await;
    }

    /// Ends the processes with SIGTERM, and two seconds later with SIGKILL.
    pub async fn end(&self) {
        let began = Instant::now();
        let mut left = self.running().await;
        send_to_all(&left, Signal::TERM);
        while !left.is_empty() && began.elapsed() < GRACE_PERIOD {
            tokio::time::sleep(END_POLL).await;
            left = self.running().await;
        }
        send_to_all(&left, Signal::KILL);
    }

    /// Returns the processes that have the variable.
    async fn running(&self) -> Vec<u32> {
        let found = with_variable(&self.assignment());
        if !found.is_empty() {
            return found;
        }

        // While a process starts a program, its environment reads as empty.
        tokio::time::sleep(END_POLL).await;
        with_variable(&self.assignment())
    }

    fn assignment(&self) -> String {
        format!("{}={}", self.variable, self.value)
    }
}

/// Kills a process, all others that have a variable in the form `NAME=VALUE`, and all their descendants.
///
/// The variable finds processes that have left their parents, and the parents find those without the variable.
async fn kill_tree(root: u32, variable: &str) {
    let began = Instant::now();
    let mut frozen = BTreeSet::new();
    let mut found = vec![root];
    // All are frozen first, so that none can start another process or react to the end of one.
    while !found.is_empty() && began.elapsed() < END_TIMEOUT {
        send_to_all(&found, Signal::STOP);
        frozen.extend(found);
        found = with_variable(variable);
        found.extend(links().into_iter().filter(|(_, parent)| frozen.contains(parent)).map(|(pid, _)| pid));
        found.retain(|pid| !frozen.contains(pid));
    }
    found.extend(frozen);
    send_to_all(&found, Signal::KILL);

    let began = Instant::now();
    while links().iter().any(|(pid, _)| found.contains(pid)) && began.elapsed() < END_TIMEOUT {
        tokio::time::sleep(END_POLL).await;
    }
}

fn send_to_all(pids: &[u32], signal: Signal) {
    for pid in pids {
        // The process may have ended in the meantime.
        let _ = send(*pid, signal);
    }
}

/// Returns the processes of this user whose environment contains `variable`, in the form `NAME=VALUE`.
fn with_variable(variable: &str) -> Vec<u32> {
    if cfg!(target_os = "linux") { with_variable_in_proc(variable) } else { with_variable_by_ps(variable) }
}

fn with_variable_in_proc(variable: &str) -> Vec<u32> {
    let has_variable =
        |environment: &[u8]| environment.split(|byte| *byte == 0).any(|found| found == variable.as_bytes());
    proc_files("environ").filter(|(_, environment)| has_variable(environment)).map(|(pid, _)| pid).collect()
}

fn with_variable_by_ps(variable: &str) -> Vec<u32> {
    // `x` includes processes without a terminal, `e` appends the environment to the command, and `ww` does not cut it.
    let rows = ps_rows(&["xeww", "-o", "pid=", "-o", "command="]).into_iter();
    rows.filter(|(_, rest)| rest.split_whitespace().any(|word| word == variable))
        .map(|(pid, _)| pid)
        .collect()
}

/// Returns all processes that have not ended.
fn links() -> Vec<Link> {
    if cfg!(target_os = "linux") { links_in_proc() } else { links_by_ps() }
}

fn links_in_proc() -> Vec<Link> {
    // The name of the program is in parentheses, and can contain any character.
    proc_files("stat")
        .filter_map(|(pid, stat)| link(pid, String::from_utf8_lossy(&stat).rsplit_once(')')?.1))
        .collect()
}

fn links_by_ps() -> Vec<Link> {
    let rows = ps_rows(&["-A", "-o", "pid=", "-o", "state=", "-o", "ppid="]);
    rows.into_iter().filter_map(|(pid, rest)| link(pid, &rest)).collect()
}

/// Reads `STATE PARENT`. Returns `None` for a zombie.
fn link(pid: u32, fields: &str) -> Option<Link> {
    let mut fields = fields.split_whitespace();
    fields.next().filter(|state| !state.starts_with('Z'))?;
    Some((pid, fields.next()?.parse().ok()?))
}

/// Returns the content of `/proc/PID/NAME` for each process for which this user may read it.
fn proc_files(name: &str) -> impl Iterator<Item = (u32, Vec<u8>)> {
    fs::read_dir("/proc").into_iter().flatten().flatten().filter_map(move |entry| {
        let pid = entry.file_name().to_str()?.parse().ok()?;
        Some((pid, fs::read(entry.path().join(name)).ok()?))
    })
}

/// Runs `ps` with the process id as its first column. Returns each id with the rest of its row.
fn ps_rows(options: &[&str]) -> Vec<(u32, String)> {
    let Ok(output) = Command::new("ps").args(options).output() else { return Vec::new() };
    let read = |line: &str| {
        let (pid, rest) = line.trim_start().split_once(' ')?;
        Some((pid.parse().ok()?, rest.to_owned()))
    };
    String::from_utf8_lossy(&output.stdout).lines().filter_map(read).collect()
}

#[cfg(test)]
mod tests {
    use std::io::{self, BufRead, BufReader};
    use std::process::{Child, Stdio};

    use super::*;

    const WORKER_VARIABLE: &str = "TEST_WORKER";

    /// Starts this test program, because macOS hides the environment of system programs. Returns when it runs.
    fn start_worker(value: &str) -> Child {
        let mut command = Command::new(std::env::current_exe().unwrap());
        command.arg("worker_waits_for_the_end_of_its_input").env(WORKER_VARIABLE, value);
        let mut worker = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
        BufReader::new(worker.stdout.as_mut().unwrap()).fill_buf().unwrap();
        worker
    }

    /// Entry point for `start_worker`.
    #[test]
    fn worker_waits_for_the_end_of_its_input() {
        if std::env::var_os(WORKER_VARIABLE).is_some() {
            io::read_to_string(io::stdin()).unwrap();
        }
    }

    fn assert_finds_only_the_worker(name: &str, search: fn(&str) -> Vec<u32>) {
        let value = format!("{name}-{}", std::process::id());
        let mut workers = [start_worker(&value), start_worker(&format!("{value}0x"))];

        assert_eq!(search(&format!("{WORKER_VARIABLE}={value}")), [workers[0].id()]);
        for worker in &mut workers {
            // Waiting closes the input.
            worker.wait().unwrap();
        }
    }

    fn own_link() -> Link {
        (std::process::id(), std::os::unix::process::parent_id())
    }

    #[test]
    fn search_finds_only_the_processes_with_the_variable() {
        assert_finds_only_the_worker("native", with_variable);
    }

    #[test]
    fn listing_has_this_process_with_its_parent() {
        assert!(links().contains(&own_link()));
    }

    // The next two tests run the code for macOS on Linux too.
    #[test]
    #[ignore = "needs ps"]
    fn installed_ps_finds_only_the_processes_with_the_variable() {
        assert_finds_only_the_worker("ps", with_variable_by_ps);
    }

    #[test]
    #[ignore = "needs ps"]
    fn installed_ps_lists_this_process_with_its_parent() {
        assert!(links_by_ps().contains(&own_link()));
    }
}
