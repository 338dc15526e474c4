//! Sends signals to other processes, and reads their state, command line and environment.
//!
//! A minimal Linux system has neither `kill` nor `ps`, so this uses system calls and `/proc`. macOS has no `/proc`, but
//! always has `ps`.

use std::fs;
use std::process::Command;

use rustix::process::Pid;
pub use rustix::process::Signal;

/// Sends a signal to a process, which must exist.
pub fn signal(signal: Signal, pid: u64) {
    rustix::process::kill_process(to_pid(pid), signal).expect("the process exists");
}

/// Sends a signal to all processes of a group, which must exist.
pub fn signal_group(signal: Signal, leader: u64) {
    rustix::process::kill_process_group(to_pid(leader), signal).expect("the process group exists");
}

/// Returns true if the process exists and is not a zombie.
pub fn is_alive(pid: u64) -> bool {
    let state = if cfg!(target_os = "linux") {
        // The state follows the name of the program, which is in parentheses and can contain any character.
        proc_file(pid, "stat").rsplit_once(") ").map(|(_, fields)| fields.to_owned()).unwrap_or_default()
    } else {
        ps(pid, &["-o", "state="])
    };
    state.starts_with(|state| state != 'Z')
}

/// Returns the program and its arguments, separated by spaces. The text is empty if there is no such process.
pub fn command_line(pid: u64) -> String {
    if cfg!(target_os = "linux") { proc_file(pid, "cmdline") } else { ps(pid, &["-ww", "-o", "args="]) }
}

/// Returns the variables as `NAME=VALUE`, separated by spaces. On macOS, the command line precedes them.
pub fn environment(pid: u64) -> String {
    if cfg!(target_os = "linux") { proc_file(pid, "environ") } else { ps(pid, &["eww", "-o", "command="]) }
}

fn to_pid(pid: u64) -> Pid {
    i32::try_from(pid).ok().and_then(Pid::from_raw).expect("the number is a process id")
}

/// Returns `/proc/PID/NAME`, with spaces in place of null bytes.
fn proc_file(pid: u64, name: &str) -> String {
    // The file disappears with the process. `ps` prints nothing in that case either.
    let content = fs::read(format!("/proc/{pid}/{name}")).unwrap_or_default();
    String::from_utf8_lossy(&content).replace('\0', " ").trim().to_owned()
}

fn ps(pid: u64, options: &[&str]) -> String {
    let output = Command::new("ps").args(options).args(["-p", &pid.to_string()]).output().expect("ps runs");
    String::from_utf8_lossy(&output.stdout).trim().to_owned()
}
