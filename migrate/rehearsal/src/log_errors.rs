//! Errors that Kafka's nodes have logged since the last read, with the likely cause of a failure first. Messages that
//! differ only in ids, ports or other numbers count as one.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::path::{Path, PathBuf};

use kr_migrate::source::logs::{FaultKind, Logs};

/// Maximum length of a message in characters.
const MAX_CHARS: usize = 300;

/// Messages that Kafka logs below the level ERROR, although they explain why a migration does not go on.
const QUIET: [&str; 4] =
    [WAITING, "Encountered ZooKeeper error", "could not be applied", "CLUSTER_AUTHORIZATION_FAILED"];
const WAITING: &str = "Still waiting for ZK brokers";

/// Parts of the messages of a node that ends.
const FATAL: [&str; 3] = ["Fatal error", "fatal exception", "fatal fault"];
/// Parts of the messages about a request that a node had no right to send.
const REFUSALS: [&str; 3] =
    ["AuthorizerNotReadyException", "ClusterAuthorizationException", "CLUSTER_AUTHORIZATION_FAILED"];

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
const NO_DIGEST: &str = "ZooKeeper started from a copy that has no checksum of its tree";
const RESTARTED: &str = "a restarted broker sent a request with its previous epoch, and repeated it";

/// Messages that a healthy migration logs: a part of the message, the condition, and the explanation.
const HARMLESS: &[(&str, Harmless, &str)] = &[
    (WAITING, Harmless::IfStepSucceeds, "the copy starts after the last broker has restarted"),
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
    ("First digest mismatch", Harmless::Always, NO_DIGEST),
    ("Digests are not matching", Harmless::Always, NO_DIGEST),
    (
        "Failed to elect leader for partition",
        Harmless::IfStepSucceeds,
        "a partition had no other replica in sync while its broker was down",
    ),
    ("StaleBrokerEpochException", Harmless::IfPassing, RESTARTED),
    ("STALE_BROKER_EPOCH. Retrying", Harmless::IfPassing, RESTARTED),
];

/// A message in the logs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogError {
    /// The first such message with its cause, without time, node and logger.
    pub message: String,
    /// Number of times that it was logged.
    pub count: usize,
    /// Explanation, if a healthy migration logs it too.
    pub harmless: Option<&'static str>,
}

impl LogError {
    /// Returns true if a node refused a request of another node.
    pub(crate) fn is_refusal(&self) -> bool {
        REFUSALS.iter().any(|part| self.message.contains(part))
    }

    /// Returns a lower number for a more likely cause of a failure.
    fn rank(&self) -> u8 {
        let has = |part: &str| self.message.contains(part);
        match () {
            () if FATAL.into_iter().any(has) => 0,
            () if self.is_refusal() => 1,
            () if !HARMLESS.iter().any(|(part, ..)| has(part)) => 2,
            () if has(WAITING) => 3,
            () => 4,
        }
    }
}

/// Messages that differ only in numbers.
#[derive(Default)]
struct SimilarMessages {
    /// Time and text of the first.
    first: Option<(String, String)>,
    counts: BTreeMap<String, usize>,
}

impl SimilarMessages {
    fn add(&mut self, time: &str, message: String) {
        if self.first.as_ref().is_none_or(|(first, _)| time < first.as_str()) {
            self.first = Some((time.to_owned(), message.clone()));
        }
        *self.counts.entry(message).or_default() += 1;
    }

    /// Returns the time of the first message, and one error for all of them.
    fn into_error(self, has_failed: bool) -> Option<(String, LogError)> {
        let Self { first, counts } = self;
        let (time, message) = first?;
        let holds = |condition| match condition {
            Harmless::Always => true,
            Harmless::IfStepSucceeds => !has_failed,
            Harmless::IfPassing => !has_failed && counts.values().all(|count| *count <= MAX_PASSING),
        };
        let known = HARMLESS.iter().find(|(part, condition, _)| message.contains(part) && holds(*condition));
        let harmless = known.map(|(_, _, explanation)| *explanation);
        Some((time, LogError { harmless, message, count: counts.values().sum() }))
    }
}

/// Reader of growing logs.
#[derive(Debug, Default)]
pub(crate) struct LogReader {
    positions: BTreeMap<PathBuf, u64>,
}

impl LogReader {
    /// Reads the new lines of the logs and returns their errors. Those of a failed step are harmless only if they
    /// cannot explain the failure. With `has_failed`, the result starts with the threads that have died.
    pub(crate) fn read_new(&mut self, logs: &[PathBuf], has_failed: bool) -> io::Result<Vec<LogError>> {
        let mut groups: BTreeMap<String, SimilarMessages> = BTreeMap::new();
        for path in logs {
            let text = self.added(path)?;
            let mut lines = text.lines();
            while let Some(line) = lines.next() {
                let Some((time, mut message)) = error_message(line) else { continue };
                if let Some(cause) = cause(lines.clone()) {
                    message = format!("{message}: {}", shortened(cause));
                }

                groups.entry(without_numbers(&message)).or_default().add(time, message);
            }
        }

        let mut errors: Vec<(String, LogError)> =
            groups.into_values().filter_map(|group| group.into_error(has_failed)).collect();
        errors.sort_by_key(|(time, error)| (error.rank(), time.clone()));

        let mut all = if has_failed { dead_threads(logs)? } else { Vec::new() };
        all.extend(errors.into_iter().map(|(_, error)| error));
        Ok(all)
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

/// Returns the threads that have died since their nodes last started. They can make a later step fail.
fn dead_threads(logs: &[PathBuf]) -> io::Result<Vec<LogError>> {
    let mut errors = Vec::new();
    for path in logs {
        let mut log = Logs::default();
        log.add(path).map_err(io::Error::other)?;
        let node = path.parent().and_then(Path::file_name).unwrap_or_default().to_string_lossy();
        let dead = log.faults.into_values().flatten().filter(|(kind, _)| *kind == FaultKind::DeadThread);
        errors.extend(dead.map(|(_, text)| LogError {
            message: format!("{node} needs a restart: {}", shortened(&text)),
            count: 1,
            harmless: None,
        }));
    }
    Ok(errors)
}

/// Returns the time of an error line, and its message without node and logger.
fn error_message(line: &str) -> Option<(&str, String)> {
    let (time, entry) = line.strip_prefix('[')?.split_once("] ")?;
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
    let details = [", apiVersion=", "ClientRequest(", "(requestData=", "InboundResponse("]
        .iter()
        .filter_map(|start| message.find(start));
    Some((time, shortened(&message[..details.min().unwrap_or(message.len())])))
}

/// Returns the innermost exception in the stack trace that follows an error line.
fn cause<'a>(following: impl Iterator<Item = &'a str>) -> Option<&'a str> {
    let mut trace = following.take_while(|line| !line.starts_with('['));
    let is_exception = |line: &&str| {
        !line.starts_with('\t') && ["Exception", "Error"].iter().any(|word| line.contains(word))
    };
    let outer = trace.next().filter(is_exception)?;
    Some(trace.filter_map(|line| line.strip_prefix("Caused by: ")).last().unwrap_or(outer))
}

fn shortened(text: &str) -> String {
    text.trim().chars().take(MAX_CHARS).collect()
}

/// Returns the words of a message that contain no digit.
fn without_numbers(message: &str) -> String {
    let words = message.split(|c: char| !c.is_alphanumeric());
    words.filter(|word| !word.contains(|c: char| c.is_ascii_digit())).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    const LOG: &str = "[2026-01-01 00:00:00,000] INFO [KafkaServer id=1] starting (kafka.server.KafkaServer)\n\
        [2026-01-01 00:00:00,000] ERROR [KafkaServer id=1] Fatal error during startup. (kafka.server.KafkaServer)\n\
        java.lang.IllegalArgumentException: Unable to resolve address gone\n\
        \tat kafka.server.IpConfigHandler.processConfigChanges(ConfigHandler.scala:1)\n\
        [2026-01-01 00:00:00,000] INFO [D id=3001] Still waiting for ZK brokers [42] to register with KRaft. (o.a.K)\n";

    fn errors(text: &str, has_failed: bool) -> Vec<LogError> {
        let log = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&log, text).unwrap();
        let (mut reader, logs) = (LogReader::default(), [log.path().to_owned()]);
        let found = reader.read_new(&logs, has_failed).unwrap();
        assert_eq!(reader.read_new(&logs, has_failed).unwrap(), []);
        found
    }

    fn read(has_failed: bool) -> Vec<(String, bool)> {
        errors(LOG, has_failed).into_iter().map(|error| (error.message, error.harmless.is_some())).collect()
    }

    #[test]
    fn thread_that_died_in_an_earlier_step_is_the_first_cause() {
        let directory = tempfile::tempdir().unwrap();
        std::fs::create_dir(directory.path().join("broker-2")).unwrap();
        let logs = [directory.path().join("broker-2/server.log")];
        std::fs::write(&logs[0], "[1] ERROR [alter-partition]: Error due to (kafka.server.Thread)\n")
            .unwrap();
        let mut reader = LogReader::default();
        reader.read_new(&logs, false).unwrap();
        let errors = reader.read_new(&logs, true).unwrap();
        assert_eq!(errors[0].message, "broker-2 needs a restart: the thread alter-partition has died");
    }

    #[test]
    fn refusal_comes_first_and_lines_that_differ_in_numbers_are_merged() {
        let lines = |n| {
            format!(
                "[0{n}] ERROR [RaftManager id=300{n}] Connection to 127.0.0.1:2310{n} failed (o.a.K)\n\
                 [1{n}] ERROR [ControllerApis nodeId=300{n}] Unexpected error handling request RequestHeader(apiKey=VOTE, \
                 apiVersion=1, correlationId={n}) (k.s.C)\njava.util.concurrent.CompletionException\n\tat a.B\n\
                 Caused by: org.apache.kafka.common.errors.AuthorizerNotReadyException\n"
            )
        };
        let found = errors(&(1..=3).map(lines).collect::<String>(), true);
        assert_eq!(Vec::from_iter(found.iter().map(|error| error.count)), [3, 3]);
        assert!(
            found[0].message.ends_with("VOTE: org.apache.kafka.common.errors.AuthorizerNotReadyException")
        );
        assert_eq!(found[1].message, "Connection to 127.0.0.1:23101 failed");
    }

    #[test]
    fn digest_of_the_copy_and_partitions_with_one_replica_are_harmless() {
        let log = "[0] ERROR First digest mismatch on txn: 1,2,3 (o.a.z.DataTree)\n\
            [1] ERROR [Controller id=1 epoch=2] Controller 1 epoch 2 failed to change state for partition t-0 (s.c.l)\n\
            kafka.common.StateChangeFailedException: Failed to elect leader for partition t-0 under strategy S\n";
        let found = errors(log, false);
        assert!(found.len() == 2 && found.iter().all(|error| error.harmless.is_some()), "{found:?}");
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
