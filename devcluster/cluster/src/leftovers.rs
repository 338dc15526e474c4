//! Cleanup after ephemeral clusters whose process was killed. Their directories still exist, and so may the command
//! that `kr dev run` had started.
//!
//! A directory whose lock is free is left over; otherwise the cluster is still running. The operating system has
//! already released the ports.

use std::path::Path;

use kr_os::process_tree::ProcessTree;

use crate::cluster_dir::ClusterDir;
use crate::deletion::{DeletedCluster, Deletion, DeletionProof, delete};
use crate::state_file::State;

/// Environment variable with the [`run_id`]. `kr dev run` sets it for its command, so that all descendants of the
/// command can be found.
pub const RUN_VARIABLE: &str = "KR_DEV_RUN";
/// Prefix for the names of the clusters that `kr dev run` creates.
pub const RUN_PREFIX: &str = "run-";

/// Returns the value of [`RUN_VARIABLE`] for a cluster. The cluster id alone is not unique, because users can choose it.
pub fn run_id(state: &State) -> String {
    format!("{}:{}", state.name, state.cluster_id)
}

/// Deletes the directories of ephemeral clusters whose process was killed, and ends the processes that `kr dev run` had
/// started for them. Returns the clusters. Directories that cannot be deleted are left for the next call.
///
/// `own_run` is the value of [`RUN_VARIABLE`] for this process. Processes of this run are not ended.
pub async fn remove_leftovers(root: &Path, own_run: Option<&str>) -> Vec<DeletedCluster> {
    let mut removed = Vec::new();
    for cluster_dir in ClusterDir::all_directories(root) {
        if !is_leftover(&cluster_dir) {
            continue;
        }
        let Ok(Some(lock)) = cluster_dir.lock() else { continue };
        // Another process may have started a cluster here before this one got the lock.
        let Ok(state) = cluster_dir.state() else { continue };
        let proof = match &state {
            Some(state) => DeletionProof::from_ephemeral(&cluster_dir, state),
            None => DeletionProof::from_unused(&cluster_dir, &lock),
        };
        let Some(proof) = proof else { continue };

        if let Some(state) = &state
            && own_run != Some(run_id(state).as_str())
        {
            processes_of_run(state).end().await;
        }
        if let Ok(deleted) = delete(&proof, &lock, Deletion::Directory) {
            removed.extend(deleted);
        }
    }
    removed
}

/// Returns true if the directory can be deleted once its lock is free.
fn is_leftover(cluster_dir: &ClusterDir) -> bool {
    match cluster_dir.state() {
        Ok(Some(state)) => state.ephemeral,
        // The run was killed before it wrote a state file.
        Ok(None) => {
            cluster_dir.name().starts_with(RUN_PREFIX)
                && matches!(cluster_dir.obstacle_to_new_cluster(), Ok(None))
        }
        Err(_) => false,
    }
}

/// Returns the processes that have the [`run_id`] of a cluster.
pub fn processes_of_run(state: &State) -> ProcessTree {
    ProcessTree::new(RUN_VARIABLE, run_id(state))
}

#[cfg(test)]
mod tests {
    use std::process::{Child, Command, Stdio};

    use kr_node::Profile;

    use super::*;

    const WORKER_VARIABLE: &str = "IS_TEST_WORKER";

    fn cluster_dir(root: &Path, name: &str, ephemeral: bool) -> ClusterDir {
        let cluster_dir = ClusterDir::of(root, name);
        cluster_dir.create().expect("created");
        let state = State::new(name.to_owned(), format!("id-of-{name}"), Profile::Fast, ephemeral);
        state.write(cluster_dir.dir()).expect("written");
        cluster_dir
    }

    /// Starts a process of a run. It is this test program, because macOS hides the environment of system programs.
    fn start_worker(run: &str) -> Child {
        let mut command = Command::new(std::env::current_exe().expect("the program has a path"));
        command.arg("worker_waits_for_the_end_of_its_input").env(WORKER_VARIABLE, "1").env(RUN_VARIABLE, run);
        let mut worker =
            command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().expect("the worker runs");
        // A new process has no environment for a moment.
        std::io::Read::read_exact(worker.stdout.as_mut().unwrap(), &mut [0]).expect("the worker prints");
        worker
    }

    /// Entry point for `start_worker`.
    #[test]
    fn worker_waits_for_the_end_of_its_input() {
        if std::env::var_os(WORKER_VARIABLE).is_some() {
            std::io::read_to_string(std::io::stdin()).expect("the input can be read");
        }
    }

    #[tokio::test]
    async fn processes_of_another_cluster_with_the_same_id_are_not_ended() {
        let id = format!("id-{}", std::process::id());
        let states =
            ["run-1", "run-2"].map(|name| State::new(name.to_owned(), id.clone(), Profile::Fast, true));
        let mut children = states.each_ref().map(|state| start_worker(&run_id(state)));
        processes_of_run(&states[0]).end().await;
        // Waiting closes the input, so a process that got no signal succeeds.
        assert_eq!(
            children.each_mut().map(|child| child.wait().expect("the worker ends").success()),
            [false, true]
        );
    }

    #[tokio::test]
    async fn only_ephemeral_clusters_without_a_process_are_removed() {
        let root = tempfile::tempdir().expect("a directory");
        let kept = cluster_dir(root.path(), "kept", false);
        let running = cluster_dir(root.path(), "run-1", true);
        let _lock = running.lock().expect("lockable").expect("free");
        let dead = cluster_dir(root.path(), "run-2", true);
        let unborn = ClusterDir::of(root.path(), "run-3");
        unborn.create().expect("created");
        let removed = remove_leftovers(root.path(), None).await;
        assert_eq!(removed.into_iter().map(|cluster| cluster.name).collect::<Vec<_>>(), ["run-2"]);
        assert!(kept.dir().exists() && running.dir().exists());
        assert!(!dead.dir().exists() && !unborn.dir().exists());
        assert!(remove_leftovers(root.path(), None).await.is_empty());
    }
}
