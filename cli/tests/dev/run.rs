//! Tests of `kr dev run`: signals, exit codes and cleanup.

use std::io::{BufRead, BufReader, Read, Write};
use std::os::unix::process::CommandExt;
use std::process::{Child, ChildStdout, Command, Stdio};
use std::time::Duration;

use kr_test_support::process::{self, is_alive};

use super::{User, signal, text, within};

const TIMEOUT: Duration = Duration::from_secs(60);

/// Shell script run by `kr dev run`. It has printed `ready`.
struct Run {
    child: Child,
    stdout: BufReader<ChildStdout>,
}

impl Run {
    fn start(user: &User, script: &str) -> Self {
        let kr = user.command(&["dev", "run", "-n", "1", "--", "sh", "-c", script]);
        let mut child =
            with_default_signals(kr).stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().expect("kr runs");
        let stdout = BufReader::new(child.stdout.take().expect("the stream is piped"));
        let mut run = Self { child, stdout };
        assert_eq!(run.line(), "ready");
        run
    }

    fn line(&mut self) -> String {
        let mut line = String::new();
        self.stdout.read_line(&mut line).expect("the output can be read");
        line.trim_end().to_owned()
    }

    /// Reads a line that contains a process id.
    fn pid(&mut self) -> u64 {
        self.line().parse().expect("the line is a process id")
    }

    fn signal(&self, name: &str) {
        signal(name, self.child.id().into());
    }

    /// Waits for the end. Returns the exit code and the remaining output.
    fn end(mut self) -> (Option<i32>, String) {
        let mut rest = String::new();
        self.stdout.read_to_string(&mut rest).expect("the output can be read");
        (self.child.wait().expect("the process ends").code(), rest)
    }
}

/// Returns the command with default signal handling.
#[expect(unsafe_code, reason = "signals are reset between `fork` and `exec`")]
fn with_default_signals(mut command: Command) -> Command {
    // SAFETY: the function is async-signal-safe.
    unsafe { command.pre_exec(crate::pty::reset_signals) };
    command
}

/// Returns the names of the existing clusters.
pub(super) fn clusters(user: &User) -> Vec<String> {
    let entries = std::fs::read_dir(user.home.path().join(".local/share/kr/clusters"));
    let names = entries.into_iter().flatten().map(|entry| entry.expect("a name").file_name());
    names.map(|name| name.to_string_lossy().into_owned()).collect()
}

#[test]
fn signals_are_forwarded_to_the_command() {
    let user = User::new();
    for name in ["TERM", "INT", "HUP", "QUIT"] {
        let script = format!(
            "trap 'echo got {name}; exit 3' {name}; echo ready; for i in $(seq 3000); do sleep 0.02; done"
        );
        let run = Run::start(&user, &script);
        run.signal(&format!("-{name}"));
        assert_eq!(run.end(), (Some(3), format!("got {name}\n")));
    }
    assert!(clusters(&user).is_empty());
}

#[test]
fn exit_codes_follow_shell_conventions() {
    let user = User::new();
    let code = |command: &[&str]| {
        let output = user.kr(&[&["dev", "run", "-n", "1", "--"], command].concat());
        (output.status.code(), text(&output.stderr))
    };
    assert_eq!(code(&["sh", "-c", "kill -KILL $$"]).0, Some(137));
    assert_eq!(code(&["sh", "-c", "kill -TERM $$"]).0, Some(143));
    let without_separator = user.kr(&["dev", "run", "-n", "1", "sh", "-c", "exit 9"]);
    assert_eq!(without_separator.status.code(), Some(9), "{without_separator:?}");
    user.done(&["dev", "run", "-n1", "--", "true"]);
    assert_eq!(user.fails(&["dev", "run", "--no-such-option", "--", "true"]).0, 2);
    let (missing, message) = code(&["no-such-program"]);
    assert_eq!(missing, Some(127));
    assert!(message.starts_with("error: cannot run no-such-program: "), "{message}");
    assert_eq!(code(&["/dev/null"]).0, Some(126));
    assert!(clusters(&user).is_empty());
}

#[test]
fn run_waits_for_a_command_that_ignores_signals() {
    let user = User::new();
    let mut run = Run::start(&user, "trap '' TERM INT; echo ready; read line; echo \"$line\"; exit 4");
    run.signal("-TERM");
    run.signal("-INT");
    run.child
        .stdin
        .take()
        .expect("the stream is piped")
        .write_all(b"typed\n")
        .expect("the process reads its input");
    assert_eq!(run.end(), (Some(4), "typed\n".to_owned()));
}

#[test]
fn run_ends_with_its_command_but_keeps_background_processes() {
    let user = User::new();
    let mut run = Run::start(&user, "echo ready; sleep 600 </dev/null >/dev/null 2>&1 & echo $!; exit 5");
    let background = run.pid();
    assert_eq!(run.end(), (Some(5), String::new()));
    assert!(clusters(&user).is_empty());
    assert!(is_alive(background));
    signal("-KILL", background);
}

#[test]
#[cfg_attr(target_os = "macos", ignore = "macOS hides the environment of system programs such as `sleep`")]
fn workers_of_a_killed_command_are_ended() {
    let user = User::new();
    // The second command stands for a wrapper, which passes on the exit code of a killed runner.
    for end in ["kill -KILL $$", "exit 137"] {
        let mut run =
            Run::start(&user, &format!("echo ready; sleep 600 >/dev/null 2>&1 & echo $!; read line; {end}"));
        let worker = run.pid();
        let is_started = || process::command_line(worker).starts_with("sleep");
        assert!(within(TIMEOUT, is_started));
        drop(run.child.stdin.take());
        assert_eq!(run.end().0, Some(137));
        assert!(within(TIMEOUT, || !is_alive(worker)));
    }
}

#[test]
fn ephemeral_cluster_is_removed_if_its_output_is_closed() {
    let user = User::new();
    let (reader, writer) = std::io::pipe().expect("a pipe");
    drop(reader);
    let mut up = user.command(&["dev", "up", "-n", "1", "--port", "0", "--ephemeral"]);
    assert!(up.stdout(writer).status().expect("kr runs").success());
    assert!(clusters(&user).is_empty());
    assert_eq!(user.done(&["context", "list", "-o", "name"]), "");
}

#[test]
#[cfg_attr(target_os = "macos", ignore = "macOS hides the environment of system programs such as `sleep`")]
fn next_run_removes_only_the_leftovers_of_killed_runs() {
    let user = User::new();
    let script = "sleep 600 </dev/null >/dev/null 2>&1 & echo ready; echo $!; echo $$; wait";
    let mut living = Run::start(&user, script);
    let mut killed = Run::start(&user, script);
    let (kept, left) = ([living.pid(), living.pid()], [killed.pid(), killed.pid()]);
    killed.signal("-KILL");
    killed.child.wait().expect("the process ends");
    assert!(left.iter().all(|pid| is_alive(*pid)), "the command has lost its parent");
    assert_eq!(clusters(&user).len(), 2);

    assert_eq!(text(&user.kr(&["dev", "run", "-n", "1", "--", "echo", "next"]).stdout), "next\n");
    assert!(within(TIMEOUT, || left.iter().all(|pid| !is_alive(*pid))), "its processes were stopped");
    assert_eq!(clusters(&user), [format!("run-{}", living.child.id())]);
    assert!(kept.iter().all(|pid| is_alive(*pid)), "the other run continues");
    living.signal("-TERM");
    assert_eq!(living.end().0, Some(143));
    assert!(within(TIMEOUT, || kept.iter().all(|pid| !is_alive(*pid))));
}

#[test]
fn terminal_interrupt_reaches_the_command_once() {
    let user = User::new();
    let (pty, pts) = crate::pty::open();
    let script = "trap 'echo interrupted' INT; trap 'echo over; exit 7' TERM; echo ready; \
                  while :; do sleep 0.02; done";
    let mut child = crate::pty::command(env!("CARGO_BIN_EXE_kr"))
        .args(["dev", "run", "-n", "1", "--", "sh", "-c", script])
        .env_clear()
        .env("HOME", user.home.path())
        .env("PATH", std::env::var_os("PATH").unwrap_or_default())
        .spawn(pts)
        .expect("kr runs");
    let mut lines = BufReader::new(&pty).lines().map_while(Result::ok);
    let mut until = |wanted: &str| -> Vec<String> {
        let mut seen = Vec::new();
        while seen.last().is_none_or(|line: &String| !line.ends_with(wanted)) {
            seen.push(lines.next().unwrap_or_else(|| panic!("no {wanted} after {seen:?}")));
        }
        seen
    };
    until("ready");
    (&pty).write_all(b"\x03").expect("the terminal accepts input");
    until("interrupted");
    // Signals are forwarded in order, so a second interrupt would arrive before this one.
    signal("-TERM", child.id().into());
    assert_eq!(until("over"), ["over"]);
    // On macOS, a session leader ends only when its output has been read.
    lines.for_each(drop);
    assert_eq!(child.wait().expect("the process ends").code(), Some(7));
}

#[test]
fn background_cluster_started_by_the_command_survives_the_run() {
    let user = User::new();
    let kr = env!("CARGO_BIN_EXE_kr");
    let script = format!("{kr} dev up -d -n 1 --port 0 --name kept -o json");
    let output = user.kr(&["dev", "run", "-n", "1", "--", "sh", "-c", &script]);
    assert!(output.status.success(), "{output:?}");
    let pid = super::first_item(&text(&output.stdout))["pid"].as_u64().expect("the value is a process id");
    let environment = process::environment(pid);
    assert!(environment.contains("HOME="), "{environment}");
    assert!(!environment.contains("KR_DEV_RUN="), "the next run would remove it as a leftover");
    assert!(is_alive(pid));
}
