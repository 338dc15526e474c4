//! Kills a command with all its descendants at once, as a crash of its machine would.

use std::collections::BTreeSet;
use std::fs;
use std::process::Command;
use std::time::{Duration, Instant};

use rustix::process::{Pid, Signal, kill_process};

use crate::leftovers::processes;

/// Maximum time to wait for killed processes. One of another user, or one that waits for a disk, may not end.
const END_TIMEOUT: Duration = Duration::from_secs(5);
const END_POLL: Duration = Duration::from_millis(10);

/// Running process and its parent.
type Link = (i32, i32);

/// Sends SIGKILL to a command of `kr dev run`, to the other processes of the run, and to all their descendants. Returns
/// when they have ended.
///
/// The variable of the run finds processes that have left their parents, and the parents find those without the variable.
pub async fn kill_command(pid: u32, run: &str) {
    let began = Instant::now();
    let mut frozen = BTreeSet::new();
    let mut found: Vec<i32> = i32::try_from(pid).into_iter().collect();
    // All are frozen first, so that none can start another process or react to the end of one.
    while !found.is_empty() && began.elapsed() < END_TIMEOUT {
        send(&found, Signal::STOP);
        frozen.extend(found);
        found = processes(run).into_iter().map(|pid| pid.as_raw_nonzero().get()).collect();
        found.extend(links().into_iter().filter(|(_, parent)| frozen.contains(parent)).map(|(pid, _)| pid));
        found.retain(|pid| !frozen.contains(pid));
    }
    found.extend(frozen);
    send(&found, Signal::KILL);
    let began = Instant::now();
    while links().iter().any(|(pid, _)| found.contains(pid)) && began.elapsed() < END_TIMEOUT {
        tokio::time::sleep(END_POLL).await;
    }
}

fn send(pids: &[i32], signal: Signal) {
    for pid in pids.iter().copied().filter_map(Pid::from_raw) {
        // The process may have ended in the meantime.
        let _ = kill_process(pid, signal);
    }
}

/// Returns all processes that have not ended.
fn links() -> Vec<Link> {
    if cfg!(target_os = "linux") { links_in_proc() } else { links_by_ps() }
}

fn links_in_proc() -> Vec<Link> {
    let Ok(entries) = fs::read_dir("/proc") else { return Vec::new() };
    let read = |entry: fs::DirEntry| {
        let pid = entry.file_name().to_str()?.parse().ok()?;
        let stat = fs::read(entry.path().join("stat")).ok()?;
        // The name of the program is in parentheses, and can contain any character.
        link(pid, String::from_utf8_lossy(&stat).rsplit_once(')')?.1)
    };
    entries.flatten().filter_map(read).collect()
}

fn links_by_ps() -> Vec<Link> {
    let Ok(output) = Command::new("ps").args(["-A", "-o", "pid=", "-o", "state=", "-o", "ppid="]).output()
    else {
        return Vec::new();
    };
    let read = |line: &str| {
        let (pid, rest) = line.trim_start().split_once(' ')?;
        link(pid.parse().ok()?, rest)
    };
    String::from_utf8_lossy(&output.stdout).lines().filter_map(read).collect()
}

/// Reads `STATE PARENT`. Returns `None` for a zombie.
fn link(pid: i32, fields: &str) -> Option<Link> {
    let mut fields = fields.split_whitespace();
    fields.next().filter(|state| !state.starts_with('Z'))?;
    Some((pid, fields.next()?.parse().ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_listings_have_this_process_with_its_parent() {
        let own = (std::process::id() as i32, std::os::unix::process::parent_id() as i32);
        assert!(links().contains(&own) && links_by_ps().contains(&own));
    }
}
