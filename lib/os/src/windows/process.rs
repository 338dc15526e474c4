//! Starts programs of the user, and processes without a console.

use std::ffi::OsStr;
use std::os::windows::io::{AsRawHandle, OwnedHandle};
use std::os::windows::process::CommandExt;
use std::path::Path;
use std::process::{Command, ExitStatus};
use std::sync::Arc;
use std::time::Duration;
use std::{env, io, ptr, thread};

use tokio::process::Child;
use windows_sys::Wdk::System::Threading::{NtQueryInformationProcess, ProcessBasicInformation};
use windows_sys::Win32::Foundation::{STATUS_CONTROL_C_EXIT, WAIT_OBJECT_0};
use windows_sys::Win32::System::Threading::{
    CREATE_BREAKAWAY_FROM_JOB, CREATE_NEW_PROCESS_GROUP, CREATE_NO_WINDOW, GetCurrentProcess, OpenProcess,
    PROCESS_BASIC_INFORMATION, PROCESS_SYNCHRONIZE, PROCESS_TERMINATE, TerminateProcess, WaitForSingleObject,
};

use super::calls::{check, keep_handle, owned};
use super::job::{Job, KILLED};

/// Exit code after Ctrl-C, as on other systems.
pub(super) const INTERRUPTED: i32 = 130;
/// Exit code after a crash, as for SIGABRT.
const ABORTED: i32 = 134;
/// Time for which a [`GuardedGroup`] outlives its value.
const GROUP_GRACE_PERIOD: Duration = Duration::from_secs(2);
/// Number of handles that [`withhold_handles`] tries. Handles are multiples of four, and Windows reuses low ones.
const WITHHELD_HANDLES: usize = 4096;

/// Returns the command for a program of the user. Like a shell, it finds `npm.cmd` for `npm`.
pub fn user_command(program: impl AsRef<OsStr>) -> Command {
    which::which(&program).map_or_else(|_| Command::new(&program), Command::new)
}

/// Returns the command that runs a line in the shell of the system.
pub fn shell(line: &str) -> Command {
    let mut shell = Command::new(env::var_os("ComSpec").unwrap_or_else(|| "cmd.exe".into()));
    // With `/s`, it removes the outer quotes and keeps all others. `/d` skips the commands that the registry names.
    shell.raw_arg(format!("/d /s /c \"{line}\""));
    shell
}

/// Returns the command that runs a line like [`shell`], with a file as its last argument.
pub fn shell_with_file(line: &str, file: &Path) -> Command {
    // A `%` in the value of a variable has no meaning.
    let mut shell = shell(&format!("{line} \"%KR_FILE%\""));
    shell.env("KR_FILE", file);
    shell
}

/// Starts a process that outlives this one and its console.
pub fn spawn_detached(command: &mut tokio::process::Command) -> io::Result<Child> {
    run_in_background(command.as_std_mut());
    match command.creation_flags(CREATE_NO_WINDOW | CREATE_BREAKAWAY_FROM_JOB).spawn() {
        // This process is in a job that nobody may leave.
        Err(error) if error.kind() == io::ErrorKind::PermissionDenied => {
            command.creation_flags(CREATE_NO_WINDOW).spawn()
        }
        spawned => spawned,
    }
}

/// Prepares a command that must not use the console, or keep a pipe of this process open.
pub fn run_in_background(command: &mut Command) {
    withhold_handles();
    command.creation_flags(CREATE_NO_WINDOW);
}

/// Keeps the handles that this process has now from its children.
///
/// A child inherits all inherited handles. Launchers such as Cargo pass on a second handle of their output, whose reader
/// would wait for the child. Windows does not list handles, and the standard library cannot select them.
///
/// No other thread may start a process meanwhile: that child would lose its standard streams.
pub(super) fn withhold_handles() {
    (1..=WITHHELD_HANDLES).map(|index| ptr::without_provenance_mut(index * 4)).for_each(keep_handle);
}

/// Gives the standard streams only to the children that ask for them, which get duplicates.
pub(super) fn keep_standard_handles() {
    [io::stdin().as_raw_handle(), io::stdout().as_raw_handle(), io::stderr().as_raw_handle()]
        .into_iter()
        .for_each(keep_handle);
}

/// Makes a command the leader of a new process group, which Ctrl-C does not reach.
pub fn lead_new_group(command: &mut Command) {
    command.creation_flags(CREATE_NEW_PROCESS_GROUP);
}

/// Ends a process immediately.
pub fn kill(id: u32) -> io::Result<()> {
    // SAFETY: the handle is new, and open during the second call.
    unsafe {
        let process = owned(OpenProcess(PROCESS_TERMINATE, 0, id))?;
        check(TerminateProcess(process.as_raw_handle(), KILLED))
    }
}

/// Fails with `Unsupported`, because a process group only selects who gets the events of the console.
pub fn kill_group(_leader: u32) -> io::Result<()> {
    Err(io::ErrorKind::Unsupported.into())
}

/// Processes that are killed two seconds after this value is dropped, or when this process ends. Ctrl-C does not reach them.
#[derive(Debug)]
pub struct GuardedGroup(Arc<Job>);

impl GuardedGroup {
    /// Starts a group without members.
    pub fn start() -> io::Result<Self> {
        Ok(Self(Arc::new(Job::new()?)))
    }

    /// Starts a command as a member.
    pub fn spawn(&self, command: Command) -> io::Result<Child> {
        self.0.spawn(&mut command.into(), CREATE_NEW_PROCESS_GROUP)
    }
}

impl Drop for GuardedGroup {
    fn drop(&mut self) {
        let job = Arc::clone(&self.0);
        // Without a thread, the members are killed now.
        let _ = thread::Builder::new().spawn(move || {
            thread::sleep(GROUP_GRACE_PERIOD);
            drop(job);
        });
    }
}

/// Returns true if this program has killed a process.
pub fn was_killed(status: ExitStatus) -> bool {
    status.code() == Some(KILLED.cast_signed())
}

/// Returns the exit code, which for Ctrl-C and a crash is the same as on other systems.
pub fn exit_code(status: ExitStatus) -> Option<i32> {
    status.code().map(|code| match code {
        STATUS_CONTROL_C_EXIT => INTERRUPTED,
        // The errors of the system, such as an access violation, begin with this digit.
        _ if code.cast_unsigned() >> 28 == 0xC => ABORTED,
        _ => code,
    })
}

/// Process that has started this one. If it cannot be opened, it counts as alive.
#[derive(Debug)]
pub struct Parent(Option<OwnedHandle>);

impl Parent {
    /// Returns the parent at this moment.
    pub fn current() -> Self {
        let mut own = PROCESS_BASIC_INFORMATION::default();
        // SAFETY: the buffer has the type and size of this class. After a failure, the id is 0, which cannot be opened.
        unsafe {
            NtQueryInformationProcess(
                GetCurrentProcess(),
                ProcessBasicInformation,
                (&raw mut own).cast(),
                size_of_val(&own) as u32,
                ptr::null_mut(),
            );
            Self(owned(OpenProcess(PROCESS_SYNCHRONIZE, 0, own.InheritedFromUniqueProcessId as u32)).ok())
        }
    }

    /// Returns true until the parent has ended.
    pub fn is_alive(&self) -> bool {
        // SAFETY: the handle is open.
        self.0
            .as_ref()
            .is_none_or(|parent| unsafe { WaitForSingleObject(parent.as_raw_handle(), 0) } != WAIT_OBJECT_0)
    }
}

/// Does nothing, because the parent has chosen the console; see [`run_in_background`].
pub fn leave_session() -> io::Result<()> {
    Ok(())
}

/// Does nothing. The parent reads only one line, and no other process has the pipe.
pub fn release_stdout() -> io::Result<()> {
    Ok(())
}

/// Does nothing. On a busy machine, Windows would not run such a thread for seconds, even while it holds a lock.
pub fn lower_thread_priority() {}

#[cfg(test)]
pub(super) mod tests {
    use std::sync::{Mutex, MutexGuard, PoisonError};

    use super::*;

    /// Keeps other tests from starting a process, as [`withhold_handles`] requires.
    pub(in crate::windows) fn exclusive_start() -> MutexGuard<'static, ()> {
        static STARTING: Mutex<()> = Mutex::new(());
        STARTING.lock().unwrap_or_else(PoisonError::into_inner)
    }

    #[test]
    fn shell_keeps_quotes_and_gets_the_file_as_it_is() {
        let _starting = exclusive_start();
        let printed = |mut command: Command| String::from_utf8(command.output().unwrap().stdout).unwrap();
        assert_eq!(printed(shell(r#"echo "a b" "c""#)).trim(), r#""a b" "c""#);
        assert_eq!(printed(shell_with_file("echo", Path::new(r"C:\R & D\x"))).trim(), r#""C:\R & D\x""#);
    }

    #[test]
    fn batch_file_is_found_beside_a_shell_script_of_the_same_name() {
        let dir = tempfile::tempdir().unwrap();
        std::fs::write(dir.path().join("npm"), "#!/bin/sh\n").unwrap();
        std::fs::write(dir.path().join("npm.cmd"), "@exit 3\r\n").unwrap();
        let command = user_command(dir.path().join("npm"));
        assert!(Path::new(command.get_program()).extension().unwrap().eq_ignore_ascii_case("cmd"));
    }
}
