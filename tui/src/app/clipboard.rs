//! Copies text to the clipboard, through the terminal or through a program of the operating system.

use std::io::{self, Write};
use std::process::{Command, Stdio};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;

use crate::model::msg::TERMINAL_COPY_BYTES;

/// Programs for texts that a terminal may refuse, each with the variable that shows that it can work.
const PROGRAMS: [(&str, &str); 4] = [
    ("WAYLAND_DISPLAY", "wl-copy"),
    ("DISPLAY", "xclip -selection clipboard"),
    ("DISPLAY", "xsel --clipboard --input"),
    ("TMUX", "tmux load-buffer -w -"),
];

/// Way to reach the clipboard.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Clipboard {
    /// Escape sequence for the terminal (OSC 52), which also works through SSH.
    Terminal,
    /// Program that copies its standard input.
    Program(&'static str),
}

impl Clipboard {
    /// Returns the clipboard for an operating system, named as in [`std::env::consts::OS`]. Apple's Terminal ignores
    /// OSC 52, and so does iTerm2 by default.
    pub fn of(system: &str, is_remote: bool) -> Self {
        if system == "macos" && !is_remote { Self::Program("pbcopy") } else { Self::Terminal }
    }

    /// Copies text. Uses the terminal if the program fails.
    pub(super) fn copy(self, text: &str, terminal: &mut dyn Write) -> io::Result<()> {
        let copies = |program: &str| pipe_into(program, text).unwrap_or(false);
        if matches!(self, Self::Program(program) if copies(program)) {
            return Ok(());
        }
        let mut usable = PROGRAMS.into_iter().filter(|(variable, _)| std::env::var_os(variable).is_some());
        if text.len() > TERMINAL_COPY_BYTES && usable.any(|(_, program)| copies(program)) {
            return Ok(());
        }
        write!(terminal, "\x1b]52;c;{}\x07", STANDARD.encode(text))?;
        terminal.flush()
    }
}

/// Runs a program with this input. Returns true if it succeeds.
fn pipe_into(program: &str, text: &str) -> io::Result<bool> {
    let mut words = program.split(' ');
    let mut child = Command::new(words.next().unwrap_or_default())
        .args(words)
        // The locale selects the encoding of pbcopy's input.
        .env("LC_ALL", "en_US.UTF-8")
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn()?;
    let written = child.stdin.take().expect("the stream is piped").write_all(text.as_bytes());
    Ok(child.wait()?.success() && written.is_ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_local_mac_uses_a_program() {
        assert_eq!(Clipboard::of("macos", false), Clipboard::Program("pbcopy"));
        assert_eq!([Clipboard::of("macos", true), Clipboard::of("linux", false)], [Clipboard::Terminal; 2]);
    }

    #[test]
    fn text_goes_to_the_program_or_else_to_the_terminal() {
        let sent_to_terminal = |clipboard: Clipboard, text: &str| {
            let mut terminal = Vec::new();
            clipboard.copy(text, &mut terminal).unwrap();
            String::from_utf8(terminal).unwrap()
        };
        assert_eq!(sent_to_terminal(Clipboard::Terminal, "exit 1"), "\x1b]52;c;ZXhpdCAx\x07");
        // The shell runs its input, so its exit code shows that the text has arrived.
        assert_eq!(sent_to_terminal(Clipboard::Program("sh"), "exit 0"), "");
        for program in ["sh", "/nonexistent/pbcopy"] {
            assert_eq!(sent_to_terminal(Clipboard::Program(program), "exit 1"), "\x1b]52;c;ZXhpdCAx\x07");
        }
    }
}
