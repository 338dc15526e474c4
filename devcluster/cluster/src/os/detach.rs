//! Functions for a process that continues in the background after the command that started it.

use std::fs::OpenOptions;
use std::io;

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
