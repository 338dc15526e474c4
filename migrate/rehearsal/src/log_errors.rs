//! Errors that Kafka's nodes have logged since the last read, grouped by message, and the ones that are harmless.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::path::{Path, PathBuf};

/// Maximum length of a message in characters.
const MAX_CHARS: usize = 300;

/// Messages that Kafka logs below the level ERROR, although they explain why a migration does not go on.
const QUIET: [&str; 3] =
    ["Still waiting for ZK brokers", "Encountered ZooKeeper error", "could not be applied"];

/// Maximum number of times that a step logs a message about a passing state.
const MAX_PASSING: usize = 10;

/// Condition under which a message is harmless.
#[derive(Clone, Copy)]
enum Harmless {
    /// It never explains a failure.
    Always,
    /// The step succeeded.
    IfStepSucceeds,
    /// The step succeeded, and the message did not keep repeating.
    IfPassing,
}

const STARTING: &str = "a broker got a request about another one that had not started yet";
const SWITCHING: &str =
    "a broker forwarded a request while the controller changed, and the client repeated it";
const RESTARTED: &str = "a restarted broker sent a request with its previous epoch, and repeated it";

/// Messages that a healthy migration logs: a part of the message, the condition, and the explanation.
const HARMLESS: &[(&str, Harmless, &str)] = &[
    (
        "Still waiting for ZK brokers",
        Harmless::IfStepSucceeds,
        "the copy starts after the last broker has restarted",
    ),
    (
        "because the event queue is now closed",
        Harmless::Always,
        "a controller dropped its pending work at shutdown",
    ),
    (
        "apiKey=DESCRIBE_CLUSTER",
        Harmless::IfStepSucceeds,
        "kr asked a node for its state before the node knew it",
    ),
    (
        "Graceful shutdown of RaftClient failed",
        Harmless::Always,
        "the last controller stopped without a successor",
    ),
    ("cannot become follower since the new leader", Harmless::IfStepSucceeds, STARTING),
    ("failed authentication due to: Client SASL mechanism", Harmless::IfPassing, SWITCHING),
    ("-to-controller-forwarding-channel-manager]", Harmless::IfPassing, SWITCHING),
    ("StaleBrokerEpochException", Harmless::IfPassing, RESTARTED),
    ("STALE_BROKER_EPOCH. Retrying", Harmless::IfPassing, RESTARTED),
];

/// A message in the logs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogError {
    /// The message with its cause, without time, node and logger.
    pub message: String,
    /// Number of times that it was logged.
    pub count: usize,
    /// Explanation, if a healthy migration logs it too.
    pub harmless: Option<&'static str>,
}

/// Reader of growing logs.
#[derive(Debug, Default)]
pub(crate) struct LogReader {
    positions: BTreeMap<PathBuf, u64>,
}

impl LogReader {
    /// Reads the new lines of the logs and returns their errors. Those of a failed step are harmless only if they
    /// cannot explain the failure.
    pub(crate) fn read_new(&mut self, logs: &[PathBuf], has_failed: bool) -> io::Result<Vec<LogError>> {
        let mut counts: BTreeMap<String, usize> = BTreeMap::new();
        for path in logs {
            let text = self.added(path)?;
            let mut lines = text.lines().peekable();
            while let Some(line) = lines.next() {
                let Some(mut message) = error_message(line) else { continue };
                // The cause of an error is on the next line.
                if let Some(cause) = lines.peek().filter(|next| is_cause(next)) {
                    message = format!("{message}: {}", cause.trim());
                }
                *counts.entry(message.chars().take(MAX_CHARS).collect()).or_default() += 1;
            }
        }
        let classify = |(message, count): (String, usize)| {
            let holds = |condition| match condition {
                Harmless::Always => true,
                Harmless::IfStepSucceeds => !has_failed,
                Harmless::IfPassing => !has_failed && count <= MAX_PASSING,
            };
            let known =
                HARMLESS.iter().find(|(part, condition, _)| message.contains(part) && holds(*condition));
            LogError { harmless: known.map(|(_, _, explanation)| *explanation), message, count }
        };
        Ok(counts.into_iter().map(classify).collect())
    }

    /// Returns the complete lines that were added to a file.
    fn added(&mut self, path: &Path) -> io::Result<String> {
        let mut file = File::open(path)?;
        let position = self.positions.entry(path.to_owned()).or_default();
        file.seek(SeekFrom::Start(*position))?;
        let mut bytes = Vec::new();
        file.read_to_end(&mut bytes)?;
        bytes.truncate(bytes.iter().rposition(|byte| *byte == b'\n').map_or(0, |at| at + 1));
        *position += bytes.len() as u64;
        Ok(String::from_utf8_lossy(&bytes).into_owned())
    }
}

/// Returns the message of an error line, without time, node and logger.
fn error_message(line: &str) -> Option<String> {
    let (_time, entry) = line.strip_prefix('[')?.split_once("] ")?;
    let (level, message) = entry.split_once(' ')?;
    if !["ERROR", "FATAL"].contains(&level) && !QUIET.iter().any(|quiet| message.contains(quiet)) {
        return None;
    }
    let message = message.rsplit_once(" (").map_or(message, |(message, _logger)| message);
    let message = match message.split_once("] ") {
        Some((node, rest)) if node.starts_with('[') => rest,
        _ => message,
    };
    // The details of a request differ each time.
    let details =
        [", apiVersion=", "ClientRequest(", "(requestData="].iter().filter_map(|start| message.find(start));
    Some(message[..details.min().unwrap_or(message.len())].trim().to_owned())
}

fn is_cause(line: &str) -> bool {
    !line.starts_with(['[', '\t']) && ["Exception", "Error"].iter().any(|word| line.contains(word))
}

#[cfg(test)]
mod tests {
    use super::*;

    const LOG: &str = "[2026-01-01 00:00:00,000] INFO [KafkaServer id=1] starting (kafka.server.KafkaServer)\n\
        [2026-01-01 00:00:00,000] ERROR [KafkaServer id=1] Fatal error during startup. (kafka.server.KafkaServer)\n\
        java.lang.IllegalArgumentException: Unable to resolve address gone\n\
        \tat kafka.server.IpConfigHandler.processConfigChanges(ConfigHandler.scala:1)\n\
        [2026-01-01 00:00:00,000] INFO [D id=3001] Still waiting for ZK brokers [42] to register with KRaft. (o.a.K)\n";

    fn read(has_failed: bool) -> Vec<(String, bool)> {
        let log = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&log, LOG).unwrap();
        let (mut reader, logs) = (LogReader::default(), [log.path().to_owned()]);
        let found = reader.read_new(&logs, has_failed).unwrap();
        assert_eq!(reader.read_new(&logs, has_failed).unwrap(), []);
        found.into_iter().map(|error| (error.message, error.harmless.is_some())).collect()
    }

    #[test]
    fn errors_are_reported_once_with_their_cause() {
        let fatal =
            "Fatal error during startup.: java.lang.IllegalArgumentException: Unable to resolve address gone";
        let waiting = "Still waiting for ZK brokers [42] to register with KRaft.";
        assert_eq!(read(false), [(fatal.to_owned(), false), (waiting.to_owned(), true)]);
    }

    #[test]
    fn waiting_is_not_harmless_in_a_failed_step() {
        assert!(read(true).iter().all(|(_, is_harmless)| !is_harmless));
    }
}
