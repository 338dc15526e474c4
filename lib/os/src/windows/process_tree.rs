//! A command with all its descendants, as the members of a job.

use std::io;
use std::time::{Duration, Instant};

use tokio::process::{Child, Command};

use super::job::Job;

/// Time that processes have to end after Ctrl-C.
const GRACE_PERIOD: Duration = Duration::from_secs(2);
/// Maximum time to wait for killed processes.
const END_TIMEOUT: Duration = Duration::from_secs(5);
const END_POLL: Duration = Duration::from_millis(10);

/// Commands with all their descendants. They outlive this value, but are killed if this process dies before.
#[derive(Debug)]
pub struct ProcessTree {
    variable: &'static str,
    value: String,
    job: Option<Job>,
}

impl ProcessTree {
    /// Returns the tree whose processes have this environment variable.
    pub fn new(variable: &'static str, value: String) -> Self {
        Self { variable, value, job: None }
    }

    /// Starts a command as the root. An earlier one must have been killed.
    pub fn spawn(&mut self, command: &mut Command) -> io::Result<Child> {
        // It must not keep connections of the cluster open.
        super::process::withhold_handles();
        self.job.insert(Job::new()?).spawn(command.env(self.variable, &self.value), 0)
    }

    /// Kills all processes at once, as a crash of their machine would. Returns when they have ended.
    pub async fn kill(&self, _root: u32) {
        self.kill_after(Duration::ZERO).await;
    }

    /// Kills the processes that have not ended after two seconds.
    pub async fn end(&self) {
        self.kill_after(GRACE_PERIOD).await;
    }

    async fn kill_after(&self, grace_period: Duration) {
        let Some(job) = &self.job else { return };
        wait_until_empty(job, grace_period).await;
        if job.kill().is_ok() {
            wait_until_empty(job, END_TIMEOUT).await;
        }
    }
}

impl Drop for ProcessTree {
    fn drop(&mut self) {
        // After a failure, a build daemon has to start again.
        let _ = self.job.as_ref().map(Job::release);
    }
}

async fn wait_until_empty(job: &Job, timeout: Duration) {
    let began = Instant::now();
    while job.has_members() && began.elapsed() < timeout {
        tokio::time::sleep(END_POLL).await;
    }
}

#[cfg(test)]
mod tests {
    use std::process::Stdio;

    use tokio::io::AsyncReadExt;

    use super::*;
    use crate::process::{shell, was_killed};
    use crate::windows::process::tests::exclusive_start;

    #[tokio::test]
    async fn kill_reaches_the_child_of_a_command() {
        let mut tree = ProcessTree::new("TEST_TREE", "1".to_owned());
        let mut command = Command::from(shell("cmd /d /k echo started"));
        let mut child = {
            let _starting = exclusive_start();
            tree.spawn(command.stdin(Stdio::piped()).stdout(Stdio::piped())).unwrap()
        };
        let _input = child.stdin.take();
        let mut output = child.stdout.take().unwrap();
        output.read_u8().await.unwrap();

        tree.kill(child.id().unwrap()).await;
        assert!(was_killed(child.wait().await.unwrap()));
        // The inner shell would keep the pipe open.
        tokio::time::timeout(Duration::from_secs(60), output.read_to_end(&mut Vec::new()))
            .await
            .unwrap()
            .unwrap();
    }
}
