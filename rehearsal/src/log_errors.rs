//! Errors that Kafka's nodes have logged since the last read, grouped by message.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::path::{Path, PathBuf};

/// Maximum length of a message in characters.
const MAX_CHARS: usize = 200;

/// Readers of growing logs.
#[derive(Debug, Default)]
pub(crate) struct LogErrors {
    read: BTreeMap<PathBuf, u64>,
}

impl LogErrors {
    /// Reads the new lines of the logs and returns each error with its count.
    ///
    /// # Errors
    /// A log cannot be read.
    pub(crate) fn read_new(&mut self, logs: &[PathBuf]) -> io::Result<BTreeMap<String, usize>> {
        let mut found = BTreeMap::new();
        for path in logs {
            let text = self.added(path)?;
            let mut lines = text.lines().peekable();
            while let Some(line) = lines.next() {
                let Some(mut what) = error_message(line) else { continue };
                // The cause of an error is on the next line.
                if let Some(cause) = lines.peek().filter(|next| is_cause(next)) {
                    what = format!("{what}: {}", cause.trim());
                }
                let what: String = what.chars().take(MAX_CHARS).collect();
                *found.entry(what).or_default() += 1;
            }
        }
        Ok(found)
    }

    fn added(&mut self, path: &Path) -> io::Result<String> {
        let mut file = File::open(path)?;
        let from = self.read.entry(path.to_owned()).or_default();
        file.seek(SeekFrom::Start(*from))?;
        let mut bytes = Vec::new();
        *from += file.read_to_end(&mut bytes)? as u64;
        Ok(String::from_utf8_lossy(&bytes).into_owned())
    }
}

/// Returns the message of an error line, without time, node and logger.
fn error_message(line: &str) -> Option<String> {
    let waits = || {
        line.split_once("Still waiting for ZK brokers")
            .map(|(_, rest)| format!("Still waiting for ZK brokers{rest}"))
    };
    let errors = [" ERROR ", " FATAL "].iter().find_map(|level| line.split_once(level));
    let message = errors.map(|(_, message)| message.to_owned()).or_else(waits)?;
    let message = message.rsplit_once(" (").map_or(message.as_str(), |(message, _)| message);
    let message = match message.split_once("] ") {
        Some((node, rest)) if node.starts_with('[') => rest,
        _ => message,
    };
    // The details of a request differ each time.
    let message = message.split(", apiVersion=").next().unwrap_or_default();
    Some(message.trim().to_owned())
}

fn is_cause(line: &str) -> bool {
    !line.starts_with('[')
        && ["Exception", "Error"].iter().any(|word| line.contains(word))
        && !line.starts_with("\tat ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn errors_are_reported_once_with_their_cause() {
        let directory = tempfile::tempdir().expect("a temporary directory");
        let log = directory.path().join("server.log");
        let text = "[2026-01-01 00:00:00,000] INFO [KafkaServer id=1] starting (kafka.server.KafkaServer)\n\
            [2026-01-01 00:00:00,000] ERROR [KafkaServer id=1] Fatal error during startup. (kafka.server.KafkaServer)\n\
            java.lang.IllegalArgumentException: Unable to resolve address gone\n\
            \tat kafka.server.IpConfigHandler.processConfigChanges(ConfigHandler.scala:1)\n\
            [2026-01-01 00:00:00,000] INFO [D id=3001] Still waiting for ZK brokers [42] to register with KRaft. (o.a.K)\n";
        std::fs::write(&log, text).expect("it is writable");
        let mut errors = LogErrors::default();
        let found = errors.read_new(std::slice::from_ref(&log)).expect("readable");
        let found: Vec<&str> = found.keys().map(String::as_str).collect();
        let expected = [
            "Fatal error during startup.: java.lang.IllegalArgumentException: Unable to resolve address gone",
            "Still waiting for ZK brokers [42] to register with KRaft.",
        ];
        assert_eq!(found, expected);
        assert_eq!(errors.read_new(&[log]).expect("readable").len(), 0);
    }
}
