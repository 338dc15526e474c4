//! Standard streams as files, and the input of secrets at a console.

use std::fs::File;
use std::io::{self, IsTerminal};
use std::os::windows::io::{AsHandle, AsRawHandle};
use std::{iter, ptr};

use winapi_util::console::{mode, set_mode};
use windows_sys::Win32::System::Console::{
    ENABLE_ECHO_INPUT, ENABLE_LINE_INPUT, ENABLE_PROCESSED_INPUT, ENABLE_VIRTUAL_TERMINAL_PROCESSING,
    ReadConsoleW,
};

/// Makes the console interpret colours. Errors are ignored, because each stream may be a file or a pipe.
pub(super) fn enable_escape_sequences() {
    for stream in [winapi_util::HandleRef::stdout(), winapi_util::HandleRef::stderr()] {
        let _ = mode(&stream).and_then(|old| set_mode(&stream, old | ENABLE_VIRTUAL_TERMINAL_PROCESSING));
    }
}

/// Returns standard output without the buffer of the standard library, which searches all output for newlines.
///
/// # Errors
/// Fails for a console, for which the standard library converts text to UTF-16.
pub fn unbuffered_stdout() -> io::Result<File> {
    if io::stdout().is_terminal() {
        return Err(io::ErrorKind::Unsupported.into());
    }
    io::stdout().as_handle().try_clone_to_owned().map(File::from)
}

/// Returns standard input as a file, to find out what it is.
pub fn stdin_file() -> io::Result<File> {
    io::stdin().as_handle().try_clone_to_owned().map(File::from)
}

/// Returns true if this process may read the keys of a console. Questions read them only from standard input.
pub fn is_in_foreground() -> bool {
    io::stdin().is_terminal()
}

/// Reads a line from the console without showing it. `show_prompt` is called as soon as the echo is off.
///
/// # Errors
/// Fails with `Interrupted` for Ctrl-C. That key raises no event, which would leave the echo off.
pub fn read_hidden_line(show_prompt: impl FnOnce() -> io::Result<()>) -> io::Result<String> {
    let console = File::options().read(true).write(true).open("CONIN$")?;
    let original = mode(&console)?;
    set_mode(&console, original & !(ENABLE_ECHO_INPUT | ENABLE_LINE_INPUT | ENABLE_PROCESSED_INPUT))?;
    let line = show_prompt().and_then(|()| read_line(&console));
    set_mode(&console, original)?;
    line
}

/// Reads characters, because the events of keys lack some of those that are pasted.
fn read_line(console: &File) -> io::Result<String> {
    const CTRL_C: char = '\x03';
    const BACKSPACE: char = '\x08';

    let units = iter::from_fn(|| {
        let (mut unit, mut count) = (0_u16, 0);
        // SAFETY: the console is open, and the buffer has room for one unit.
        let succeeded = unsafe {
            ReadConsoleW(console.as_raw_handle(), (&raw mut unit).cast(), 1, &mut count, ptr::null())
        };
        (succeeded != 0 && count == 1).then_some(unit)
    });
    let mut line = String::new();
    for typed in char::decode_utf16(units) {
        match typed.map_err(io::Error::other)? {
            '\r' | '\n' => return Ok(line),
            CTRL_C => break,
            BACKSPACE => _ = line.pop(),
            other => line.push(other),
        }
    }
    Err(io::ErrorKind::Interrupted.into())
}
