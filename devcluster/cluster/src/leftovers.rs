//! Cleanup after ephemeral clusters whose process was killed. Their directories still exist, and so may the command
//! that `kr dev run` had started.
//!
//! A directory whose lock is free is left over; otherwise the cluster is still running. The operating system has
//! already released the ports.

use std::fs;
use std::path::Path;
use std::time::{Duration, Instant};

use rustix::process::{Pid, Signal, kill_process};

use crate::place::ClusterDir;

/// Environment variable with the cluster's id. `kr dev run` sets it for its command, so that all descendants of the
/// command can be found.
pub const RUN_VARIABLE: &str = "KR_DEV_RUN";
/// Prefix for the names of the clusters that `kr dev run` creates.
pub const RUN_PREFIX: &str = "run-";

/// Time between SIGTERM and SIGKILL.
const TERM_GRACE_PERIOD: Duration = Duration::from_secs(2);
const TERM_POLL: Duration = Duration::from_millis(10);

/// Deletes the directories of ephemeral clusters whose process was killed, and ends the processes that `kr dev run` had
/// started for them. Returns the names of the clusters. Directories that cannot be deleted are left for the next call.
///
/// `own_run` is the value of [`RUN_VARIABLE`] for this process. Processes of this run are not ended.
pub async fn remove_leftovers(root: &Path, own_run: Option<&str>) -> Vec<String> {
    let mut removed = Vec::new();
    for place in ClusterDir::all_directories(root) {
        if !is_leftover(&place) {
            continue;
        }
        let Ok(Some(_lock)) = place.lock() else { continue };
        // Another process may have started a cluster here before this one got the lock.
        if !is_leftover(&place) {
            continue;
        }
        if let Ok(Some(state)) = place.state()
            && own_run != Some(state.cluster_id.as_str())
        {
            end_processes(&state.cluster_id).await;
        }
        if place.remove().is_ok() {
            removed.push(place.name());
        }
    }
    removed
}

/// Returns true if the directory can be deleted once its lock is free.
fn is_leftover(place: &ClusterDir) -> bool {
    match place.state() {
        Ok(Some(state)) => state.ephemeral,
        // The run was killed before it wrote a state file.
        Ok(None) => place.name().starts_with(RUN_PREFIX) && matches!(place.holds_foreign_files(), Ok(None)),
        Err(_) => false,
    }
}

/// Ends the processes of a run with SIGTERM, and after [`TERM_GRACE_PERIOD`] with SIGKILL.
async fn end_processes(run: &str) {
    let began = Instant::now();
    for pid in processes(run) {
        // The process may have ended in the meantime.
        let _ = kill_process(pid, Signal::TERM);
    }
    loop {
        let left = processes(run);
        if left.is_empty() {
            return;
        }
        if began.elapsed() > TERM_GRACE_PERIOD {
            for pid in left {
                let _ = kill_process(pid, Signal::KILL);
            }
            return;
        }
        tokio::time::sleep(TERM_POLL).await;
    }
}

/// Returns the processes that have the variable of this run. Works only on Linux, and only for processes of this user.
fn processes(run: &str) -> Vec<Pid> {
    let wanted = format!("{RUN_VARIABLE}={run}");
    let Ok(entries) = fs::read_dir("/proc") else { return Vec::new() };
    let of_run = |entry: fs::DirEntry| {
        let pid = Pid::from_raw(entry.file_name().to_str()?.parse().ok()?)?;
        let environment = fs::read(entry.path().join("environ")).ok()?;
        environment.split(|byte| *byte == 0).any(|variable| variable == wanted.as_bytes()).then_some(pid)
    };
    entries.flatten().filter_map(of_run).collect()
}

#[cfg(test)]
mod tests {
    use kr_node::Profile;

    use super::*;
    use crate::state_file::State;

    fn place(root: &Path, name: &str, ephemeral: bool) -> ClusterDir {
        let place = ClusterDir::of(root, name);
        place.create().expect("created");
        let state = State::new(name.to_owned(), format!("id-of-{name}"), Profile::Fast, ephemeral);
        state.write(place.dir()).expect("written");
        place
    }

    #[tokio::test]
    async fn only_ephemeral_clusters_without_a_process_are_removed() {
        let root = tempfile::tempdir().expect("a directory");
        let kept = place(root.path(), "kept", false);
        let running = place(root.path(), "run-1", true);
        let _lock = running.lock().expect("lockable").expect("free");
        let dead = place(root.path(), "run-2", true);
        let unborn = ClusterDir::of(root.path(), "run-3");
        unborn.create().expect("created");
        assert_eq!(remove_leftovers(root.path(), None).await, ["run-2", "run-3"]);
        assert!(kept.dir().exists() && running.dir().exists());
        assert!(!dead.dir().exists() && !unborn.dir().exists());
        assert!(remove_leftovers(root.path(), None).await.is_empty());
    }
}
