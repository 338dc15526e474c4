//! Tests of `kr copy` between two dev clusters, `old` and `new`.

mod archives;
mod chain;
mod filters;
mod following;
mod groups;
mod life_cycle;
mod losses;
mod machines;
mod nights;
mod random;
mod rights;
mod schemas;
mod shared_checks;
mod standby;
mod targets;
mod verify;

use std::process::Output;
use std::time::Duration;

use serde_json::Value;

use super::{User, text, within, words};

/// Options of clusters and of a topic with which compaction starts at once.
const CLEANER: &str = "--set log.cleaner.backoff.ms=20";
const COMPACTED: &str = "-p 1 -C cleanup.policy=compact -C segment.ms=1 -C min.cleanable.dirty.ratio=0.001";

/// User who has both clusters, and runs commands in the home directory.
struct Clusters(User);

impl Clusters {
    fn up(options: &str) -> Self {
        let clusters = Self(User::new());
        // The default of 50 coordinators of each kind slows an unoptimised broker down.
        let coordinators =
            "--set offsets.topic.num.partitions=3 --set transaction.state.log.num.partitions=3";
        for name in ["new", "old"] {
            clusters.done(&format!("dev up -d -n 1 --port 0 --name {name} {coordinators} {options}"));
        }
        clusters
    }

    /// Starts the clusters with `orders` in `old`: the values 0 to 9 of which 0 and 1 are deleted, and a group at 5.
    fn with_orders(options: &str) -> Self {
        let clusters = Self::up(options);
        clusters.done("topic create orders -c old -p 2 -C retention.ms=-1");
        clusters.produce("orders -c old -p 0", 0..10);
        clusters.done("topic trim orders -c old -p 0 --to 2 --yes");
        clusters.done("group create billing -c old -t orders:0 --to 5 --yes");
        clusters
    }

    fn kr(&self, line: &str) -> Output {
        self.0.command(&words(line)).current_dir(self.0.home.path()).output().unwrap()
    }

    fn done(&self, line: &str) -> String {
        let output = self.kr(line);
        assert!(output.status.success(), "{line}: {}", text(&output.stderr));
        text(&output.stdout)
    }

    fn item(&self, line: &str) -> Value {
        super::first_item(&self.done(&format!("{line} -o json")))
    }

    /// Checks the exit code of a command, and that its standard error has these texts.
    #[track_caller]
    fn says(&self, line: &str, code: i32, texts: &[&str]) {
        let output = self.kr(line);
        let message = if line.contains("--dry-run") { crate::page(&output) } else { text(&output.stderr) };
        assert_eq!(output.status.code(), Some(code), "{line}: {message}");
        assert!(texts.iter().all(|part| message.contains(part)), "{line}: {message}");
    }

    fn address(&self, name: &str) -> String {
        self.item(&format!("dev env --name {name}"))["variables"]["KAFKA_BOOTSTRAP_SERVERS"]
            .as_str()
            .unwrap()
            .to_owned()
    }

    /// Removes the progress files, as a new container does.
    fn forget(&self) {
        let directory = self.0.home.path().join(".local/state/kr/copies");
        std::fs::remove_dir_all(directory).expect("a copy has stored its progress");
    }

    fn write(&self, name: &str, text: impl AsRef<[u8]>) {
        std::fs::write(self.0.home.path().join(name), text).unwrap();
    }

    /// Passes a text to `kr produce`.
    fn send(&self, line: &str, text: impl AsRef<[u8]>) {
        self.write("input", text);
        self.done(&format!("produce {line} input"));
    }

    /// Registers an Avro record with one field, given as `NAME:TYPE`.
    fn register(&self, line: &str, field: &str) {
        let (name, kind) = field.split_once(':').unwrap();
        self.write(
            "a.avsc",
            format!(r#"{{"type":"record","name":"A","fields":[{{"name":"{name}","type":"{kind}"}}]}}"#),
        );
        self.done(&format!("schema register {line} a.avsc"));
    }

    /// Deletes a key of `users` in `old`, and waits until compaction has removed its tombstone too.
    fn erase(&self, key: &str) {
        self.send("users -c old -K : -Z", format!("{key}:"));
        assert!(within(Duration::from_secs(120), || {
            self.send("users -c old -K :", "filler:1");
            !self.done("consume users -c old -f %k\\n").lines().any(|found| found == key)
        }));
    }

    fn produce(&self, line: &str, values: std::ops::Range<u32>) {
        self.0.produce_with(&words(line), values);
    }

    fn values(&self, line: &str) -> String {
        self.done(&format!("consume {line}")).replace('\n', " ").trim().to_owned()
    }
}

#[test]
fn second_run_copies_what_is_new_and_does_not_rewind_a_group() {
    let clusters = Clusters::with_orders("");
    let copy = "copy orders --from old --to new";
    assert_eq!(clusters.item(&format!("{copy} --dry-run"))["records"], 8);
    assert_eq!(clusters.done("topic list -c new -o name"), "");
    let first = clusters.item(copy);
    assert_eq!((&first["records"], &first["offsets"][0]["target"]), (&8.into(), &3.into()));
    assert_eq!(clusters.done("diff old new --section topics,configs"), "From old to new: no differences\n");

    clusters.produce("orders -c old -p 0", 10..12);
    assert_eq!(clusters.values("orders -c new -g billing --commit -n 2"), "5 6");
    clusters.says(copy, 0, &["keeps offset 5 in orders-0"]);
    clusters.says(&format!("{copy} --yes --verify"), 0, &["is at offset 5 instead of 3"]);
    clusters.says(&format!("{copy} --verify --strict"), 3, &["is at offset 5 instead of 3"]);
    assert_eq!(clusters.values("orders -c new -g billing"), "7 8 9 10 11");
}

#[test]
fn target_with_other_records_needs_append() {
    let clusters = Clusters::with_orders("");
    clusters.done("topic create orders -c new -p 2 -C retention.ms=-1");
    clusters.produce("orders -c new -p 0", 100..102);
    clusters.says(
        "copy orders --from old --to new",
        6,
        &["records that this copy has not written", "--append"],
    );
    assert_eq!(clusters.item("copy orders --from old --to new --append --verify")["verified"], 8);
    assert_eq!(clusters.values("orders -c new -g billing -n 1"), "5");
    clusters.done("topic create small -c new -p 1");
    clusters.says(
        "copy orders --from old --to new --as small --append --yes",
        3,
        &["has 1 partition, and its source 2"],
    );
}

#[test]
fn selections_of_consume_apply() {
    let clusters = Clusters::with_orders("");
    for (index, (selection, expected)) in [
        ("--offset 4:6", "4 5"),
        ("--offset=-2", "8 9"),
        ("--tail 2 --where value<8", "6 7"),
        ("--until 3", "2"),
        ("-p 1", ""),
    ]
    .into_iter()
    .enumerate()
    {
        let copied = clusters.item(&format!("copy orders -c old --as part-{index} {selection} --verify"));
        assert_eq!(clusters.values(&format!("part-{index} -c old")), expected, "{selection}");
        assert_eq!(copied["offsets"], serde_json::json!([]), "groups are not copied within a cluster");
    }
    clusters.says("copy orders -c old --to old", 2, &["both a source and a target"]);
    clusters.says(
        "copy orders --from old --to new -c old",
        2,
        &["have no effect if both a source and a target are specified"],
    );
}

#[test]
fn deleted_and_changed_records_are_reported() {
    let clusters = Clusters::with_orders("");
    let copy = "copy orders --from old --to new --no-groups";
    clusters.says(
        &format!("{copy} --until 4 -C retention.ms=3600000 --yes"),
        0,
        &["earlier than the source (retention.ms=3600000)"],
    );
    clusters.says(
        &format!("{copy} --verify --dry-run"),
        3,
        &["orders-0: 6 records not copied, first at offset 4"],
    );
    clusters.done("topic trim orders -c old -p 0 --to 7 --yes");
    clusters.says(
        &format!("{copy} --yes"),
        3,
        &["offsets 4 to 6 of orders-0 were deleted before they were copied"],
    );
    assert_eq!(clusters.values("orders -c new"), "2 3 7 8 9");
    clusters.done("topic trim orders -c new -p 0 --to 3 --yes");
    clusters.says(
        &format!("{copy} --verify --yes"),
        3,
        &["1 record missing in the target, first at offset 7"],
    );
    clusters.done("topic delete orders -c new --yes");
    assert_eq!(clusters.item(&format!("{copy} --verify"))["verified"], 3);
}

#[test]
fn undo_removes_the_topic_of_a_copy() {
    let clusters = Clusters::with_orders("");
    clusters.done("copy orders --from old --to new");
    clusters.done("undo LAST_ID -c new --yes");
    assert_eq!(clusters.done("topic list -c new -o name"), "");

    clusters.done("copy orders --from old --to new");
    let id = clusters.item("journal --limit 1")["id"].as_str().unwrap().to_owned();
    clusters.produce("orders -c new", 0..1);
    clusters.says(&format!("undo {id} -c new --yes"), 6, &["overwrites later changes"]);
    clusters.done(&format!("undo {id} -c new --yes --unsafe"));
    assert_eq!(clusters.done("topic list -c new -o name"), "");
}

#[test]
fn undo_says_that_appended_records_stay() {
    let clusters = Clusters::with_orders("");
    clusters.done("consume orders -c old -g billing --commit");
    clusters.done("copy orders --from old --to new");
    assert!(!crate::page(&clusters.kr("undo last -c new --dry-run")).contains("stay"));

    clusters.done("copy orders --from new --to old --append -g billing --yes");
    clusters.says("undo last -c old --dry-run", 0, &["records that the copy added to existing topics stay"]);
}

#[test]
fn undo_counts_skipped_records_from_the_current_offset() {
    let clusters = Clusters::with_orders("");
    clusters.done("consume orders -c old -g billing --commit");
    clusters.done("group reset billing -t orders --to earliest -c old --yes");
    clusters.says("undo last -c old --dry-run", 0, &[", skips "]);

    clusters.done("consume orders -c old -g billing --commit");
    let review = crate::page(&clusters.kr("undo last -c old --dry-run --unsafe"));
    assert!(review.contains("Would undo") && !review.contains(", skips "), "{review}");
}

#[test]
fn share_group_continues_at_its_start_offset() {
    let clusters = Clusters::with_orders("");
    clusters.done("group config set workers share.auto.offset.reset=earliest -c old --yes");
    assert_eq!(clusters.values("orders -c old --share workers -n 3"), "2 3 4");
    // Like Kafka, a broker stores a new start offset only with the next acknowledgement.
    assert_eq!(clusters.values("orders -c old --share workers -n 1"), "5");
    clusters.done("copy orders --from old --to new -g workers");
    assert_eq!(clusters.values("orders -c new --share workers -n 2"), "5 6");
}

#[test]
fn replicas_are_left_out_only_if_the_target_has_no_brokers_for_them() {
    let clusters = Clusters::up("");
    clusters.done("dev up -d --port 0 --name three");
    clusters.done("topic create orders -c three -p 1 -r 3");
    clusters.says("copy orders --from three --to new", 0, &["gets 1 instead of 3 replicas"]);
    clusters.done("dev stop 3 --name three --wait");
    clusters.done("copy orders -c three --as second");
    assert_eq!(clusters.item("topic list second -c three")["replication_factor"], 3);
}

#[test]
fn open_transaction_ends_a_copy_and_the_next_run_adds_its_records() {
    let clusters = Clusters::with_orders("");
    clusters.done("dev fault add --name old --from kr --api EndTxn --silence");
    std::fs::write(clusters.0.home.path().join("in.txt"), "10\n").unwrap();
    let mut command = clusters.0.command(&words("produce orders in.txt -c old -p 0 --transactional-id shop"));
    let mut producer = command.current_dir(clusters.0.home.path()).spawn().unwrap();
    clusters.done("dev fault wait 1 --name old");
    producer.kill().unwrap();
    producer.wait().unwrap();
    // The limit shortens the wait for the transaction.
    let copy = "copy orders --from old --to new --no-groups --timeout 4s";
    clusters.says(&format!("{copy} --verify"), 0, &["orders-0 ends with an open transaction"]);

    clusters.produce("orders -c old -p 0", 11..12);
    clusters.says(copy, 3, &["orders-0 is copied only up to its open transaction"]);
    clusters.says(&format!("{copy} --verify"), 3, &["hides up to 2 records"]);
    assert_eq!(clusters.values("orders -c new"), "2 3 4 5 6 7 8 9");
    clusters.done("dev heal --name old");
    clusters.done("txn terminate shop -c old --yes");
    assert!(within(Duration::from_secs(60), || clusters.kr(copy).status.success()));
    assert_eq!(clusters.values("orders -c new"), "2 3 4 5 6 7 8 9 11");
}
