//! Information that only the logs of Kafka nodes contain: releases, Java versions, and requests of old clients.
//!
//! Reads `server.log` and `kafka-request.log` (log level DEBUG of `kafka.request.logger`) in the format of Kafka 3.x.
//! Files are read line by line. Unknown lines are ignored.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::{BufRead, BufReader, Read};
use std::path::Path;

use jiff::civil::DateTime;
use kr_kafka::release::Release;
use kr_text::file::ReadError;
use kr_text::file::decode_stream;
use serde_json::Value;

/// Maximum length of a line in bytes.
const MAX_LINE_BYTES: u64 = 16 << 20;
/// Maximum number of partitions that one request may create in KRaft (KAFKA-17870).
const MAX_CREATED: i64 = 10_000;

/// Text that a node logs at startup.
const STARTED: &str = "Log4jController MBean";

/// Text of a broker that rejects its dynamic configs or the defaults of the cluster.
const NOT_APPLIED: &str = " could not be applied";
/// Text of the migration driver before it repeats a failed step. It logs this at the level INFO.
const RETRY: &str = "Encountered ZooKeeper error during event";
/// Number of retries without progress that count as a loop. Fewer are normal during a failover of ZooKeeper.
const RETRIES_OF_LOOP: usize = 3;

/// Kind of a fault that Kafka only logs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum FaultKind {
    /// A fault handler reported it.
    Handled,
    /// A broker rejected dynamic configs.
    ConfigsNotApplied,
    /// The migration driver keeps repeating a step.
    RetryLoop,
    /// A thread has ended with an exception, and the node runs without it.
    DeadThread,
}

/// Returns the name of the thread whose death a line reports (Kafka: `ShutdownableThread`, `KafkaThread`).
fn dead_thread(line: &str) -> Option<&str> {
    let (_, message) = line.split_once("] ERROR ")?;
    match message.strip_prefix("Uncaught exception in thread '") {
        Some(rest) => Some(rest.split_once('\'')?.0),
        None => {
            let (name, _) = message.strip_prefix('[')?.split_once(" Error due to")?;
            name.trim_end_matches(':').strip_suffix(']')
        }
    }
}

/// Information from one or more log files.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Logs {
    /// Last Kafka release that the node logged, by file.
    pub releases: BTreeMap<String, Release>,
    /// Last Java version that the node logged, by file.
    pub java: BTreeMap<String, String>,
    /// Number of requests with versions that Kafka 4.0 does not support, by client, API and version.
    pub deprecated: BTreeMap<String, usize>,
    /// Requests that create more partitions than KRaft allows: the number of partitions, by client.
    pub large: BTreeMap<String, i64>,
    /// Faults that Kafka only logs, since the last start of the node: the first of each kind, by file.
    pub faults: BTreeMap<String, BTreeSet<(FaultKind, String)>>,
    /// Seconds of each restart of a broker, from the beginning of the shutdown to the end of the start.
    pub restarts: Vec<i64>,
    /// Beginning of a shutdown, by file.
    stopped: BTreeMap<String, DateTime>,
    /// Number of retries of the migration driver since its last progress, by file.
    retries: BTreeMap<String, usize>,
    /// File whose last line was a fault: its cause is the next line.
    fault: Option<(String, FaultKind, String)>,
}

impl Logs {
    /// Reads a log file and adds its information.
    ///
    /// # Errors
    /// Returns an error if the file cannot be read.
    pub fn add(&mut self, path: &Path) -> Result<(), ReadError> {
        let failed = ReadError::at(path);
        let name = path.display().to_string();
        let mut reader = BufReader::new(File::open(path).and_then(decode_stream).map_err(&failed)?);
        let mut line = Vec::new();
        loop {
            line.clear();
            let length =
                reader.by_ref().take(MAX_LINE_BYTES).read_until(b'\n', &mut line).map_err(&failed)?;
            if length == 0 {
                // The last line may have been a fault.
                self.add_line(&name, "");
                return Ok(());
            }
            self.add_line(&name, &String::from_utf8_lossy(&line));
        }
    }

    /// Returns the typical restart time: the median, because some brokers were down for other reasons.
    pub fn restart_seconds(&self) -> Option<i64> {
        let mut restarts = self.restarts.clone();
        restarts.sort_unstable();
        restarts.get(restarts.len() / 2).copied()
    }

    fn add_restart(&mut self, file: &str, line: &str) {
        let Some((time, _)) = line.strip_prefix('[').and_then(|line| line.split_once(',')) else { return };
        let Ok(time) = time.parse::<DateTime>() else { return };
        if line.contains("] shutting down") {
            self.stopped.insert(file.to_owned(), time);
        } else if let Some(stopped) = self.stopped.remove(file) {
            self.restarts.push(time.duration_since(stopped).as_secs());
        }
    }

    /// Records what one line of a log file shows. Lines must be added in order.
    fn add_line(&mut self, file: &str, line: &str) {
        // A fault is added one line late, because its cause may follow it.
        if let Some((fault_file, kind, fault)) = self.fault.take() {
            self.add_fault(fault_file, kind, &fault, line);
        }

        if line.contains(STARTED) {
            // Only problems since the last start count.
            self.faults.remove(file);
            self.retries.remove(file);
        } else if let Some((_, rest)) =
            line.split_once("ERROR Encountered ").filter(|(_, rest)| rest.contains("fault: "))
        {
            self.fault = Some((file.to_owned(), FaultKind::Handled, rest.to_owned()));
        } else if let Some((_, rest)) =
            line.split_once("ERROR ").filter(|(_, rest)| rest.contains(NOT_APPLIED))
        {
            self.fault = Some((file.to_owned(), FaultKind::ConfigsNotApplied, rest.to_owned()));
        } else if let Some(thread) = dead_thread(line) {
            self.fault =
                Some((file.to_owned(), FaultKind::DeadThread, format!("the thread {thread} has died")));
        } else if let Some(start) = line.find(RETRY) {
            self.add_retry(file, &line[start..]);
        } else if line.contains("KRaftMigrationDriver") && line.contains("transitioning from") {
            self.end_retries(file);
        } else if let Some((_, rest)) = line.split_once("Kafka version: ") {
            if let Ok(release) = rest.split_whitespace().next().unwrap_or_default().parse() {
                self.releases.insert(file.to_owned(), release);
            }
        } else if let Some((_, rest)) = line.split_once("Client environment:java.version=") {
            let version = rest.split_whitespace().next().unwrap_or_default();
            self.java.insert(file.to_owned(), version.to_owned());
        } else if let Some((_, request)) = line.split_once("Completed request:") {
            self.add_request(request);
        } else if line.contains(" started (kafka.server.KafkaServer)")
            || line.contains(" shutting down (kafka.server.KafkaServer)")
        {
            self.add_restart(file, line);
        }
    }

    fn add_retry(&mut self, file: &str, message: &str) {
        let retries = self.retries.entry(file.to_owned()).or_default();
        *retries += 1;
        if *retries == RETRIES_OF_LOOP {
            self.fault = Some((file.to_owned(), FaultKind::RetryLoop, message.to_owned()));
        }
    }

    /// Forgets a loop after the driver has reached another state.
    fn end_retries(&mut self, file: &str) {
        self.retries.remove(file);
        if let Some(faults) = self.faults.get_mut(file) {
            faults.retain(|(kind, _)| *kind != FaultKind::RetryLoop);
        }
    }

    /// Adds a fault with its cause, which is on the next line unless that is a new entry.
    fn add_fault(&mut self, file: String, kind: FaultKind, fault: &str, next: &str) {
        // The logger name follows the message in parentheses.
        let logger = fault.rfind(" (org.apache.").or_else(|| fault.rfind(" (kafka."));
        let what = fault[..logger.unwrap_or(fault.len())].trim_end();
        let is_cause = next.contains("Exception") && !next.starts_with('[');
        let cause = if is_cause { format!(": {}", next.trim()) } else { String::new() };
        self.faults.entry(file).or_default().insert((kind, format!("{what}{cause}")));
    }

    fn add_request(&mut self, text: &str) {
        // Most requests are neither deprecated nor create topics, so they are not parsed.
        let is_deprecated = text.contains("\"requestApiVersionDeprecated\":true");
        if !is_deprecated && !text.contains("\"CREATE_TOPICS\"") {
            return;
        }
        let mut values = serde_json::Deserializer::from_str(text).into_iter::<Value>();
        let Some(Ok(request)) = values.next() else { return };
        let header = &request["requestHeader"];
        let client = header["clientId"].as_str().unwrap_or("unknown");
        let api = header["requestApiKeyName"].as_str().unwrap_or("unknown");
        if is_deprecated {
            let software = &request["clientInformation"]["softwareName"];
            let software = software.as_str().filter(|name| *name != "unknown").unwrap_or("client");
            let version = &header["requestApiVersion"];
            *self.deprecated.entry(format!("{software} {client:?}: {api} v{version}")).or_default() += 1;
        }
        if api == "CREATE_TOPICS" {
            let topics = request["request"]["topics"].as_array().into_iter().flatten();
            let created: i64 = topics.filter_map(|topic| topic["numPartitions"].as_i64()).sum();
            if created > MAX_CREATED {
                let most = self.large.entry(client.to_owned()).or_default();
                *most = created.max(*most);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn faults_since_the_last_start_are_reported_with_their_cause() {
        let lines = [
            "[x] ERROR Encountered zk migration fault: Unhandled error in MetadataChangeEvent \
             (org.apache.kafka.server.fault.LoggingFaultHandler)",
            "java.lang.NullPointerException: Cannot invoke \"quotaMap()\"",
            "\tat org.apache.kafka.metadata.migration.KRaftMigrationZkWriter.lambda(KRaftMigrationZkWriter.java:569)",
            "[x] ERROR Encountered metadata publishing fault: Error in x (org.apache.kafka.server.fault.LoggingFaultHandler)",
            "[x] INFO all is well",
        ];
        let mut logs = Logs::default();
        lines.iter().for_each(|line| logs.add_line("a.log", line));
        let faults: Vec<&str> = logs.faults["a.log"].iter().map(|(_, text)| text.as_str()).collect();
        let first = "zk migration fault: Unhandled error in MetadataChangeEvent: \
                     java.lang.NullPointerException: Cannot invoke \"quotaMap()\"";
        assert_eq!(faults, ["metadata publishing fault: Error in x", first]);
        logs.add_line("a.log", "[x] INFO Registered kafka:type=kafka.Log4jController MBean (kafka.utils.Log4jControllerRegistration$)");
        assert!(logs.faults.is_empty());
    }

    fn faults_of(lines: &[&str]) -> Vec<(FaultKind, String)> {
        let mut logs = Logs::default();
        lines.iter().chain(&[""]).for_each(|line| logs.add_line("a.log", line));
        logs.faults.into_values().flatten().collect()
    }

    #[test]
    fn dead_thread_is_a_fault_but_a_failed_task_is_not() {
        let cause = "java.lang.IllegalArgumentException: A metric named 'x' already exists";
        let expected = [(FaultKind::DeadThread, format!("the thread alter-partition has died: {cause}"))];
        for line in [
            "[x] ERROR [alter-partition]: Error due to (kafka.server.NodeToControllerRequestThread)",
            "[x] ERROR Uncaught exception in thread 'alter-partition': (org.apache.kafka.common.utils.KafkaThread)",
        ] {
            assert_eq!(faults_of(&[line, cause]), expected);
        }
        assert_eq!(
            faults_of(&["[x] ERROR Uncaught exception in scheduled task 'isr-expiration'", cause]),
            []
        );
    }

    #[test]
    fn rejected_dynamic_configs_are_a_fault() {
        let faults = faults_of(&[
            "[x] ERROR Cluster default configs could not be applied: [log.retention.ms] (kafka.server.DynamicBrokerConfig)",
            "org.apache.kafka.common.config.ConfigException: no listener",
        ]);
        let text = "Cluster default configs could not be applied: [log.retention.ms]: \
                    org.apache.kafka.common.config.ConfigException: no listener";
        assert_eq!(faults, [(FaultKind::ConfigsNotApplied, text.to_owned())]);
    }

    #[test]
    fn retries_of_the_driver_are_a_fault_until_it_makes_progress() {
        let retry = "[x] INFO [KRaftMigrationDriver id=3001] Encountered ZooKeeper error during event \
                     SyncKRaftMetadataEvent. Will retry. (org.apache.kafka.metadata.migration.KRaftMigrationDriver)";
        let progress = "[x] INFO [KRaftMigrationDriver id=3001] 3001 transitioning from SYNC_KRAFT_TO_ZK to \
                        KRAFT_CONTROLLER_TO_BROKER_COMM state (org.apache.kafka.metadata.migration.KRaftMigrationDriver)";
        let text = "Encountered ZooKeeper error during event SyncKRaftMetadataEvent. Will retry.";
        assert_eq!(faults_of(&[retry; 5]), [(FaultKind::RetryLoop, text.to_owned())]);
        assert_eq!(faults_of(&[retry; 2]), []);
        assert_eq!(faults_of(&[retry, retry, retry, progress, retry]), []);
    }

    #[test]
    fn a_restart_lasts_from_the_shutdown_to_the_end_of_the_start() {
        let mut logs = Logs::default();
        for (time, what) in [
            ("10:00:00", "started"),
            ("10:10:00", "shutting down"),
            ("10:11:10", "started"),
            ("11:00:00", "shutting down"),
            ("15:00:00", "started"),
            ("16:00:00", "shutting down"),
            ("16:01:05", "started"),
        ] {
            logs.add_line(
                "a",
                &format!("[2026-12-21 {time},288] INFO [KafkaServer id=1] {what} (kafka.server.KafkaServer)"),
            );
        }
        assert_eq!((logs.restarts.len(), logs.restart_seconds()), (3, Some(70)));
    }

    #[test]
    fn kafka_log_lines_are_parsed() {
        let mut logs = Logs::default();
        for line in [
            "[2024-05-01 10:00:00,000] INFO Kafka version: 3.6.1 (org.apache.kafka.common.utils.AppInfoParser)",
            "[x] INFO Client environment:java.version=11.0.20 (org.apache.zookeeper.ZooKeeper)",
            concat!(
                "[x] DEBUG Completed request:{\"requestHeader\":{\"clientId\":\"old\",\"requestApiVersion\":0,",
                "\"requestApiKeyName\":\"FETCH\",\"requestApiVersionDeprecated\":true},",
                "\"clientInformation\":{\"softwareName\":\"unknown\"}} (kafka.request.logger)"
            ),
            concat!(
                "[x] DEBUG Completed request:{\"requestHeader\":{\"clientId\":\"app\",",
                "\"requestApiKeyName\":\"CREATE_TOPICS\"},\"request\":{\"topics\":[{\"numPartitions\":6000},",
                "{\"numPartitions\":6000}]}}"
            ),
            "Completed request:{broken \"CREATE_TOPICS\"",
        ] {
            logs.add_line("a.log", line);
        }
        assert_eq!(logs.releases["a.log"], Release::new(3, 6, 1));
        assert_eq!(logs.java["a.log"], "11.0.20");
        assert_eq!(logs.deprecated, BTreeMap::from([("client \"old\": FETCH v0".to_owned(), 1)]));
        assert_eq!(logs.large, BTreeMap::from([("app".to_owned(), 12_000)]));
    }
}
