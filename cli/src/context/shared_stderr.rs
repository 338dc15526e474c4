//! Standard error, shared between a command and the listeners that warn while it waits.

use std::io::{self, Write};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use crate::process::io::Io;

/// Handle of the stream. Clones write to the same one.
#[derive(Clone)]
pub(super) struct SharedStderr(Arc<Mutex<Box<dyn Write + Send>>>);

impl SharedStderr {
    /// Replaces the standard error of `io` with a shared one.
    pub(super) fn install(io: &mut Io) -> Self {
        let stderr = Self(Arc::new(Mutex::new(std::mem::replace(&mut io.stderr, Box::new(io::sink())))));
        io.stderr = Box::new(stderr.clone());
        stderr
    }

    /// Writes complete lines.
    pub(super) fn print(&self, lines: &str) {
        // There is nowhere left to report a failure of this stream.
        let _ = self.locked().write_all(lines.as_bytes());
    }

    fn locked(&self) -> MutexGuard<'_, Box<dyn Write + Send>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Write for SharedStderr {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.locked().write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.locked().flush()
    }
}
