//! Pseudoterminal that runs a program and keeps what it draws. The tests in `dev` use it as well.

use std::io::{Read, Write};
use std::num::NonZeroU16;
use std::process::{Child, ExitStatus};
use std::sync::{Arc, Condvar, Mutex};
use std::time::{Duration, Instant};

use pty_process::Size;
use pty_process::blocking::{Command, Pts, Pty};
use rustix::process::{Pid, Signal, kill_process};
use rustix::termios::{LocalModes, Termios, tcgetattr};
use tempfile::TempDir;
use vt100::MouseProtocolMode;

/// Deadline for operations that are normally fast.
const TIMEOUT: Duration = Duration::from_secs(60);

/// Control sequence that ends a synchronized update, and with it a frame.
const END_OF_FRAME: &[u8] = b"\x1b[?2026l";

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
    pts: Pts,
    before: Termios,
    pub output: Arc<(Mutex<Output>, Condvar)>,
    child: Child,
    pub home: TempDir,
}

impl Terminal {
    /// Starts a program in a terminal with 100 columns, 30 rows and a clean environment.
    pub fn start(program: &str, args: &[&str], environment: &[(&str, &str)]) -> Self {
        Self::start_at(tempfile::tempdir().unwrap(), program, args, environment)
    }

    /// Starts a program with this home directory.
    pub fn start_at(home: TempDir, program: &str, args: &[&str], environment: &[(&str, &str)]) -> Self {
        let (pty, pts) = pty_process::blocking::open().expect("a pseudoterminal is available");
        pty.resize(Size::new(30, 100)).unwrap();
        let before = tcgetattr(&pts).unwrap();
        let command = Command::new(program).args(args).env_clear().env("HOME", home.path());
        let command = command.env("PATH", std::env::var_os("PATH").unwrap_or_default());
        let command = command.env("TERM", "xterm-256color").envs(environment.iter().copied());
        let child = command.current_dir(home.path()).spawn_borrowed(&pts).expect("the program starts");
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
        Self { pty, pts, before, output, child, home }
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

    pub fn signal(&self, signal: Signal) {
        kill_process(Pid::from_child(&self.child), signal).unwrap();
    }

    /// Waits until the program ends.
    pub fn end(&mut self) -> ExitStatus {
        let end = Instant::now() + TIMEOUT;
        loop {
            if let Some(status) = self.child.try_wait().unwrap() {
                return status;
            }
            assert!(Instant::now() < end, "the program does not end");
            // There is no notification for the end of a child process.
            std::thread::park_timeout(Duration::from_millis(5));
        }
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
            (termios.input_modes, termios.output_modes, termios.control_modes, termios.local_modes)
        };
        assert_eq!(modes(&tcgetattr(&self.pts).unwrap()), modes(&self.before));
    }

    pub fn is_raw(&self) -> bool {
        !tcgetattr(&self.pts).unwrap().local_modes.contains(LocalModes::ICANON)
    }
}

impl Drop for Terminal {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Removes trailing blanks of lines and empty lines at the end.
pub fn trimmed(text: &str) -> String {
    text.lines().map(str::trim_end).collect::<Vec<_>>().join("\n").trim_end().to_owned()
}

fn cells(count: u16) -> NonZeroU16 {
    NonZeroU16::new(count).expect("the terminal has at least one cell")
}
