//! Tests of `kr pulse --listen`. The interop suite `alerts` checks the rules for Prometheus.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::process::Stdio;
use std::time::Duration;

use super::diagnosis::{Background, until};
use super::{User, lasting_port, within, words};

const LATE: &str = r#"cause="late-group",severity="warning",target="group billing"}"#;

struct Exporter {
    _process: Background,
    address: String,
}

impl Exporter {
    fn start(user: &User, options: &[&str]) -> Self {
        let mut command = user.command(&words("pulse --listen 0"));
        let mut process = Background(command.args(options).stderr(Stdio::piped()).spawn().expect("kr runs"));

        let stderr = BufReader::new(process.0.stderr.as_mut().expect("the stream is piped"));
        let address = stderr.lines().find_map(|line| Some(line.ok()?.split('/').nth(2)?.to_owned()));
        Self { _process: process, address: address.expect("it prints its address") }
    }

    fn get(&self, path: &str) -> String {
        let mut stream = TcpStream::connect(&self.address).expect("the exporter listens");
        write!(stream, "GET {path} HTTP/1.0\r\n\r\n").expect("the exporter reads");

        let mut response = String::new();
        stream.read_to_string(&mut response).expect("the exporter answers");
        response
    }

    /// Returns the first scrape that has a text.
    fn until(&self, wanted: &str) -> String {
        until(wanted, || self.get("/metrics"))
    }

    /// Like [`Self::until`], and checks that the group is late in every scrape.
    fn stays_late_until(&self, wanted: &str) {
        until(wanted, || {
            let metrics = self.get("/metrics");
            assert!(metrics.contains(LATE) && !metrics.contains("missing-group"), "{metrics}");
            metrics
        });
    }
}

/// Starts a cluster with the group `billing`, and adds the context `ops`, which allows it a lag of 30 minutes.
fn user_with_limit(cluster_options: &str) -> User {
    let user = User::new();
    let cluster = user.item(&words(&format!("dev up -d --topic orders:1 {cluster_options}")));
    user.done(&words("group create billing --topic orders --to earliest"));

    let servers = cluster["bootstrap_servers"].as_str().expect("an address");
    user.done(&words(&format!("context add ops -b {servers} --max-lag billing=30m")));
    user
}

#[test]
fn lag_of_groups_is_served_until_the_cluster_is_down() {
    let user = User::new();
    user.done(&words(&format!("dev up -d --port {} -n 1 --topic orders:1", lasting_port())));
    user.produce("orders", 0..7);
    user.done(&words("group create a\"b --topic orders --to earliest"));

    let exporter = Exporter::start(&user, &[]);
    assert!(exporter.address.starts_with("127.0.0.1:"), "{}", exporter.address);
    exporter.until("group=\"a\\\"b\",topic=\"orders\"} 7\n");
    assert!(exporter.get("/").contains("404"));
    assert!(user.fails(&["pulse", "--listen", &exporter.address]).1.contains("cannot listen"));

    user.done(&words("dev down"));
    let down = exporter.until("cause=\"no-answer\"");
    assert!(!down.contains("group") && !down.contains("offline_partitions"), "{down}");
}

#[test]
fn group_stays_late_while_the_cluster_is_down() {
    let user = user_with_limit(&format!("-n 1 --port {}", lasting_port()));
    user.produce_with(&words("orders -T -1h"), 0..7);
    let exporter = Exporter::start(&user, &["-c", "ops"]);
    exporter.until(LATE);

    user.done(&words("dev down"));

    exporter.stays_late_until("cause=\"no-answer\"");
}

#[test]
fn group_stays_late_without_a_coordinator_and_is_missing_when_it_is_deleted() {
    let user = user_with_limit("-n 3 --port 0 --set offsets.topic.replication.factor=1");
    user.produce_with(&words("orders -T -1h"), 0..7);
    let exporter = Exporter::start(&user, &["-c", "ops"]);
    exporter.until(LATE);

    user.done(&words("dev kill @coordinator:billing --wait"));
    exporter.stays_late_until("kr_group_lag_unmeasured{");
    user.done(&words("dev heal"));
    exporter.stays_late_until("kr_group_lag_records{");

    user.done(&words("group delete billing --yes"));
    assert!(within(Duration::from_secs(180), || !exporter.get("/metrics").contains(LATE)));
    let metrics = exporter.until(r#"cause="missing-group",severity="warning",target="group billing"}"#);
    assert_eq!(metrics.matches("billing").count(), 1, "{metrics}");
}

#[test]
fn old_timestamp_counts_only_if_the_record_was_not_seen_to_arrive() {
    let user = user_with_limit("-n 1 --port 0");
    let witness = Exporter::start(&user, &["-c", "ops"]);
    witness.until("kr_group_lag_records{");

    // The timestamp of a record is read in the second measurement that finds it unread.
    for lag in [7, 14] {
        user.produce_with(&words("orders -T -1h"), 0..7);
        let metrics = witness.until(&format!("topic=\"orders\"}} {lag}\n"));
        assert!(!metrics.contains(LATE), "{metrics}");
    }

    Exporter::start(&user, &["-c", "ops"]).until(LATE);
}
