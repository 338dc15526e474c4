//! Starts programs of the user, ends single processes, and detaches this process from its terminal.

use std::ffi::OsStr;
use std::fs::OpenOptions;
use std::io;
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::path::Path;
use std::process::{Command, ExitStatus, Stdio};

use rustix::process::{Pid, Signal};
use tokio::process::Child;

use super::open_files;

/// Returns the command for a program of the user. It gets the user's limit of open files, and not that of `kr`.
pub fn user_command(program: impl AsRef<OsStr>) -> Command {
    let mut command = Command::new(program);
    open_files::restore_for(&mut command);
    command
}

/// Returns the command that runs a line in the shell of the system.
pub fn shell(line: &str) -> Command {
    let mut shell = user_command("/bin/sh");
    shell.args(["-c", line]);
    shell
}

/// Returns the command that runs a line like [`shell`], with a file as its last argument.
pub fn shell_with_file(line: &str, file: &Path) -> Command {
    let mut shell = shell(&format!("exec {line} \"$1\""));
    shell.arg("sh").arg(file);
    shell
}

/// Starts a process that outlives this one and its terminal, once it has called [`leave_session`].
pub fn spawn_detached(command: &mut tokio::process::Command) -> io::Result<Child> {
    command.spawn()
}

/// Prepares a command that must not use the terminal, or keep a pipe of this process open. On Unix, the process
/// arranges that itself with [`leave_session`].
pub fn run_in_background(_command: &mut Command) {}

/// Makes a command the leader of a new process group. Ctrl-C does not reach it, and [`kill_group`] ends all of it.
pub fn lead_new_group(command: &mut Command) {
    command.process_group(0);
}

/// Script of the leader of a [`GuardedGroup`]. Its input ends when the group is dropped or this process dies. The
/// signals are those that the group gets if a member tries to use the terminal.
const WATCHDOG: &str = "trap '' HUP TTIN TTOU; read -r _; sleep 2; kill -s KILL 0";

/// Process group that is killed two seconds after this value is dropped or this process dies, even by SIGKILL. Ctrl-C
/// does not reach its members, and they cannot use the terminal.
#[derive(Debug)]
pub struct GuardedGroup {
    watchdog: Child,
}

impl GuardedGroup {
    /// Starts a group without members.
    pub fn start() -> io::Result<Self> {
        let mut watchdog = shell(WATCHDOG);
        lead_new_group(&mut watchdog);
        watchdog.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());
        Ok(Self { watchdog: tokio::process::Command::from(watchdog).spawn()? })
    }

    /// Starts a command as a member.
    pub fn spawn(&self, mut command: Command) -> io::Result<Child> {
        let leader = to_pid(self.watchdog.id().expect("the watchdog is never awaited"))?;
        command.process_group(leader.as_raw_nonzero().get());
        tokio::process::Command::from(command).spawn()
    }
}

/// Ends a process immediately.
pub fn kill(id: u32) -> io::Result<()> {
    send(id, Signal::KILL)
}

/// Ends all processes in the group of this leader immediately.
pub fn kill_group(leader: u32) -> io::Result<()> {
    Ok(rustix::process::kill_process_group(to_pid(leader)?, Signal::KILL)?)
}

pub(super) fn send(id: u32, signal: Signal) -> io::Result<()> {
    Ok(rustix::process::kill_process(to_pid(id)?, signal)?)
}

/// Rejects zero and the numbers that the system takes as negative, because they would address many processes.
fn to_pid(id: u32) -> io::Result<Pid> {
    i32::try_from(id).ok().and_then(Pid::from_raw).ok_or_else(|| io::ErrorKind::InvalidInput.into())
}

/// Returns true if a process has ended by SIGKILL.
pub fn was_killed(status: ExitStatus) -> bool {
    status.signal() == Some(Signal::KILL.as_raw())
}

/// Returns the exit code as a shell reports it: for a signal, 128 plus its number.
pub fn exit_code(status: ExitStatus) -> Option<i32> {
    status.code().or_else(|| status.signal().map(|signal| 128 + signal))
}

/// Process that has started this one.
#[derive(Debug)]
pub struct Parent(Option<Pid>);

impl Parent {
    /// Returns the parent at this moment.
    pub fn current() -> Self {
        Self(rustix::process::getppid())
    }

    /// Returns true until the parent has ended.
    pub fn is_alive(&self) -> bool {
        rustix::process::getppid() == self.0
    }
}

/// Makes this process the leader of a new session, so that it survives when the terminal is closed.
///
/// # Errors
/// Fails if the process already leads a process group, for example as a foreground command of a shell.
pub fn leave_session() -> io::Result<()> {
    rustix::process::setsid()?;
    Ok(())
}

/// Redirects standard output to `/dev/null`, so that a process that reads it sees the end of the stream.
pub fn release_stdout() -> io::Result<()> {
    let nowhere = OpenOptions::new().write(true).open("/dev/null")?;
    rustix::stdio::dup2_stdout(&nowhere)?;
    Ok(())
}

/// Lowers the priority of the calling thread if that is permitted. Has no effect on macOS, where the same call would
/// slow down the whole process.
pub fn lower_thread_priority() {
    /// Nice value: 0 is the default, 19 the lowest priority.
    const LOW_PRIORITY: i32 = 10;
    if cfg!(target_os = "linux") {
        let _ = rustix::process::setpriority_process(None, LOW_PRIORITY);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn end_by_a_signal_has_the_exit_code_of_a_shell() {
        let end = |line| shell(line).status().map(|status| (exit_code(status), was_killed(status))).unwrap();
        assert_eq!(end("exit 3"), (Some(3), false));
        assert_eq!(end("exit 137"), (Some(137), false));
        assert_eq!(end("kill -s KILL $$"), (Some(137), true));
    }

    #[test]
    fn ids_that_would_address_many_processes_are_rejected() {
        assert!(to_pid(0).is_err() && to_pid(u32::MAX).is_err());
        assert!(to_pid(std::process::id()).is_ok());
    }
}
