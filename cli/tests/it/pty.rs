//! Pseudoterminal that runs a program and keeps what it draws. The tests in `dev` use it as well.
//!
//! macOS revokes a terminal when its session leader ends, and its modes can then no longer be read. So a shell leads the
//! session and outlives the program, as in a user's terminal.

use std::ffi::{OsStr, c_int};
use std::io::{self, Read, Write};
use std::num::NonZeroU16;
use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::process::ExitStatusExt;
use std::process::{Child, ExitStatus};
use std::sync::{Arc, Condvar, Mutex, PoisonError};
use std::time::{Duration, Instant};

use pty_process::Size;
use pty_process::blocking::{Command, Pts, Pty};
use rustix::process::{Pid, Signal, kill_process};
use rustix::termios::{LocalModes, Termios, tcgetattr};
use signal_hook::consts::{SIGHUP, SIGINT, SIGQUIT, SIGTERM};
use tempfile::TempDir;
use vt100::MouseProtocolMode;

/// Deadline for operations that are normally fast.
const TIMEOUT: Duration = Duration::from_secs(60);

/// Control sequence that ends a synchronized update, and with it a frame.
const END_OF_FRAME: &[u8] = b"\x1b[?2026l";

/// Script of the session leader. Its arguments are a directory for the files `pid` and `status`, and the command.
///
/// The shell survives Ctrl-C through a handler, because the command would inherit an ignored signal.
const SESSION_LEADER: &str = r#"
    reports=$1
    shift
    trap : INT
    sh -c 'echo $$ >"$0/pid" && exec "$@"' "$reports" "$@"
    status=$?
    trap '' INT
    echo $status >"$reports/status"
    exec sleep 3600
"#;

/// Opens a pseudoterminal. On macOS, this can fail if another thread does it at the same time.
pub fn open() -> (Pty, Pts) {
    static OPENING: Mutex<()> = Mutex::new(());

    let _opening = OPENING.lock().unwrap_or_else(PoisonError::into_inner);
    pty_process::blocking::open().expect("a pseudoterminal is available")
}

/// Returns a command for a pseudoterminal. It starts with default signal handling, as in a user's terminal.
#[expect(unsafe_code, reason = "signals are reset between `fork` and `exec`")]
pub fn command(program: impl AsRef<OsStr>) -> Command {
    // SAFETY: the function is async-signal-safe.
    unsafe { Command::new(program).pre_exec(reset_signals) }
}

/// Restores the default handling of signals in a child. The tests may have inherited ignored signals, from `nohup` or as
/// a background job of a script, and a shell cannot trap those.
#[expect(unsafe_code, reason = "the standard library cannot reset signals, nor can the `env` of macOS")]
pub fn reset_signals() -> io::Result<()> {
    const SIG_DFL: usize = 0;
    const SIG_ERR: usize = usize::MAX;
    unsafe extern "C" {
        fn signal(number: c_int, handler: usize) -> usize;
    }

    for number in [SIGHUP, SIGINT, SIGQUIT, SIGTERM] {
        // SAFETY: the default action runs no code of this process.
        if unsafe { signal(number, SIG_DFL) } == SIG_ERR {
            return Err(io::Error::last_os_error());
        }
    }
    Ok(())
}

/// Output of the program.
pub struct Output {
    pub bytes: Vec<u8>,
    /// Text of the screen after each complete frame, oldest first.
    pub frames: Vec<String>,
    pub screen: vt100::Parser,
    is_over: bool,
}

impl Output {
    fn append(&mut self, bytes: &[u8]) {
        for part in bytes.split_inclusive(|byte| END_OF_FRAME.ends_with(&[*byte])) {
            self.bytes.extend_from_slice(part);
            self.screen.process(part);
            if self.bytes.ends_with(END_OF_FRAME) {
                let rows: Vec<String> = self.screen.screen().rows(0, u16::MAX).collect();
                self.frames.push(trimmed(&rows.join("\n")));
            }
        }
    }
}

/// Terminal that runs a program.
pub struct Terminal {
    pty: Arc<Pty>,
    /// Copy of the side that the program has.
    pts: OwnedFd,
    before: Termios,
    pub output: Arc<(Mutex<Output>, Condvar)>,
    session_leader: Mutex<Child>,
    /// Directory in which the session leader reports the process id and the exit code of the program.
    reports: TempDir,
    pub home: TempDir,
}

impl Terminal {
    /// Starts a program in a terminal with 100 columns, 30 rows and a clean environment.
    pub fn start(program: &str, args: &[&str], environment: &[(&str, &str)]) -> Self {
        Self::start_at(tempfile::tempdir().unwrap(), program, args, environment)
    }

    /// Starts a program with this home directory.
    pub fn start_at(home: TempDir, program: &str, args: &[&str], environment: &[(&str, &str)]) -> Self {
        let (pty, pts) = open();
        pty.resize(Size::new(30, 100)).unwrap();
        let before = tcgetattr(&pts).unwrap();

        let reports = tempfile::tempdir().unwrap();
        let command = command("sh").args(["-c", SESSION_LEADER, "sh"]).arg(reports.path());
        // A shell would not pass on all of these: bash removes `PS1`.
        let command =
            command.arg("env").args(environment.iter().map(|(name, value)| format!("{name}={value}")));
        let command = command.arg(program).args(args).env_clear().env("HOME", home.path());
        let command = command.env("PATH", std::env::var_os("PATH").unwrap_or_default());
        let command = command.env("TERM", "xterm-256color").current_dir(home.path());
        let copy = pts.as_fd().try_clone_to_owned().unwrap();
        let session_leader = Mutex::new(command.spawn(pts).expect("a shell starts"));

        let pty = Arc::new(pty);
        let screen = vt100::Parser::new(cells(30), cells(100), 0);
        let output = Output { bytes: Vec::new(), frames: Vec::new(), screen, is_over: false };
        let output = Arc::new((Mutex::new(output), Condvar::new()));
        let (reader, shared) = (Arc::clone(&pty), Arc::clone(&output));
        std::thread::spawn(move || {
            let mut buffer = [0; 65536];
            loop {
                let read = (&*reader).read(&mut buffer).unwrap_or(0);
                let mut output = shared.0.lock().unwrap();
                output.append(&buffer[..read]);
                output.is_over = read == 0;
                shared.1.notify_all();
                if read == 0 {
                    return;
                }
            }
        });
        Self { pty, pts: copy, before, output, session_leader, reports, home }
    }

    pub fn wait(&self, what: &str, is_it: impl Fn(&Output) -> bool) {
        let end = Instant::now() + TIMEOUT;
        let mut output = self.output.0.lock().unwrap();
        while !is_it(&output) {
            let left = end.saturating_duration_since(Instant::now());
            let text = output.screen.screen().contents();
            assert!(
                !left.is_zero() && !output.is_over,
                "timeout while waiting for: {what}; the screen is\n{text}"
            );
            output = self.output.1.wait_timeout(output, left).unwrap().0;
        }
    }

    pub fn wait_text(&self, text: &str) {
        self.wait(text, |output| output.screen.screen().contents().contains(text));
    }

    /// Waits until the shell reads input. Earlier input may be read by a program that is about to end.
    pub fn wait_prompt(&self) {
        self.wait("the prompt", |output| {
            let screen = output.screen.screen();
            !screen.alternate_screen() && screen.contents().trim_end().ends_with("ready>")
        });
    }

    pub fn write(&self, keys: &str) {
        (&*self.pty).write_all(keys.as_bytes()).unwrap();
    }

    pub fn resize(&self, rows: u16, columns: u16) {
        self.output.0.lock().unwrap().screen.set_size(cells(rows), cells(columns));
        self.pty.resize(Size::new(rows, columns)).unwrap();
    }

    /// Sends a signal to the program.
    pub fn signal(&self, signal: Signal) {
        kill_process(self.pid().expect("the program starts"), signal).unwrap();
    }

    /// Waits until the program ends. If a signal has killed it, the exit code is above 128.
    pub fn end(&mut self) -> ExitStatus {
        let Some(code) = self.wait_for_report("status") else {
            panic!("the program does not end:\n{}", self.output.0.lock().unwrap().screen.screen().contents());
        };
        // The second byte of a wait status is the exit code.
        ExitStatus::from_raw(code << 8)
    }

    fn pid(&self) -> Option<Pid> {
        Pid::from_raw(self.wait_for_report("pid")?)
    }

    /// Returns the number in a file of the session leader, or `None` if it is not written yet.
    fn report(&self, name: &str) -> Option<i32> {
        let text = std::fs::read_to_string(self.reports.path().join(name)).ok()?;
        text.strip_suffix('\n')?.parse().ok()
    }

    /// Like [`Terminal::report`], but waits until the deadline or the end of the session.
    fn wait_for_report(&self, name: &str) -> Option<i32> {
        let end = Instant::now() + TIMEOUT;
        while self.report(name).is_none() && self.has_session_leader() && Instant::now() < end {
            // There is no notification for a new file.
            std::thread::park_timeout(Duration::from_millis(5));
        }
        self.report(name)
    }

    fn has_session_leader(&self) -> bool {
        matches!(self.session_leader.lock().unwrap().try_wait(), Ok(None))
    }

    fn end_session(&self) {
        let mut session_leader = self.session_leader.lock().unwrap();
        let _ = session_leader.kill();
        let _ = session_leader.wait();
    }

    /// Returns the settings of the terminal. Panics on every system if macOS would have revoked the terminal.
    fn settings(&self) -> Termios {
        let settings = tcgetattr(&self.pts);
        assert!(self.has_session_leader(), "the terminal was queried after its session leader had ended");
        settings.unwrap()
    }

    /// Panics unless the terminal is in the state before the program started.
    pub fn assert_restored(&self) {
        // The program has ended, but its last output may not have been read yet.
        self.wait("the old screen", |output| !output.screen.screen().alternate_screen());
        self.wait("the cursor", |output| !output.screen.screen().hide_cursor());
        let output = self.output.0.lock().unwrap();
        let screen = output.screen.screen();
        assert!(!screen.bracketed_paste());
        assert_eq!(screen.mouse_protocol_mode(), MouseProtocolMode::None);
        let modes = |termios: &Termios| {
            // macOS sets this flag by itself when a terminal leaves raw mode.
            let local_modes = termios.local_modes - LocalModes::PENDIN;
            (termios.input_modes, termios.output_modes, termios.control_modes, local_modes)
        };
        assert_eq!(modes(&self.settings()), modes(&self.before));
    }

    pub fn is_raw(&self) -> bool {
        !self.settings().local_modes.contains(LocalModes::ICANON)
    }
}

impl Drop for Terminal {
    fn drop(&mut self) {
        if self.report("status").is_none()
            && let Some(pid) = self.pid()
        {
            let _ = kill_process(pid, Signal::KILL);
            // The program must not write to its home directory while that is removed.
            self.wait_for_report("status");
        }
        // The terminal closes only afterwards, so that macOS cannot revoke a device that another test has just got.
        self.end_session();
    }
}

/// Removes trailing blanks of lines and empty lines at the end.
pub fn trimmed(text: &str) -> String {
    text.lines().map(str::trim_end).collect::<Vec<_>>().join("\n").trim_end().to_owned()
}

fn cells(count: u16) -> NonZeroU16 {
    NonZeroU16::new(count).expect("the terminal has at least one cell")
}

#[test]
#[should_panic(expected = "queried after its session leader had ended")]
fn terminal_cannot_be_queried_without_its_session_leader() {
    let mut terminal = Terminal::start("true", &[], &[]);
    terminal.end();

    terminal.end_session();
    terminal.is_raw();
}
