//! Copies random topics while both clusters have faults and `kr` is killed.
//!
//! `KR_TEST_SEEDS=0..200` selects other seeds.
#![expect(clippy::print_stdout, reason = "a failure shows its seed")]

use std::collections::{BTreeMap, BTreeSet};
use std::process::Stdio;
use std::time::Duration;

use kr_client::admin::{NewOffset, TopicPartition};
use kr_client::{
    Client, Consumer, ConsumerOptions, Header, NewRecord, Options, Producer, ProducerOptions, StartAt,
};
use kr_wire::compression::Codec;
use kr_wire::fetch::IsolationLevel;
use kr_wire::ids::{Offset, PartitionId};
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};
use tokio::runtime::Runtime;

use crate::{User, seeds, text, within, words};

const PARTITIONS: i32 = 3;

const SOURCE_FAULTS: [&str; 4] = [
    "--api Fetch --close before --chance 30% --times 4",
    "--api Fetch --error NOT_LEADER_OR_FOLLOWER --chance 30% --times 4",
    "--api Fetch --delay 50ms --chance 30% --times 6",
    "--api ListOffsets --close after --once",
];

const TARGET_FAULTS: [&str; 11] = [
    "--api Produce --close after --chance 30% --times 6",
    "--api Produce --close before --chance 30% --times 6",
    "--api Produce --delay 400ms --chance 40% --times 6",
    "--api Produce --error OUT_OF_ORDER_SEQUENCE_NUMBER --chance 30% --times 2",
    "--api Produce --error UNKNOWN_PRODUCER_ID --chance 30% --once",
    "--api Produce --error NOT_ENOUGH_REPLICAS_AFTER_APPEND --chance 30% --times 4",
    "--api Produce --error MESSAGE_TOO_LARGE --chance 20% --times 3",
    "--api Produce --error TOPIC_AUTHORIZATION_FAILED --chance 20% --times 2",
    "--api CreateTopics --close after --skip 1 --once",
    "--api OffsetCommit --close after --once",
    "--api InitProducerId --close after --once",
];

/// Committed records of each partition by offset.
type Log = BTreeMap<i32, BTreeMap<i64, NewRecord>>;

/// Returns true if a record matches the filter.
fn is_odd(record: &NewRecord) -> bool {
    record.headers[1].value.as_deref() == Some(b"1")
}

struct Run<'a> {
    user: &'a User,
    runtime: &'a Runtime,
    source: &'a Client,
    target: &'a Client,
    rng: StdRng,
    topic: String,
    is_compacted: bool,
    written: Log,
    count: u64,
}

impl Run<'_> {
    fn record(&mut self) -> NewRecord {
        self.count += 1;
        let rng = &mut self.rng;
        let header = |key: &'static str, value: Option<String>| Header {
            key: key.into(),
            value: value.map(Into::into),
        };
        let mut headers = vec![
            header("n", Some(self.count.to_string())),
            header("odd", Some((self.count % 2).to_string())),
        ];
        headers.extend(
            (0..rng.random_range(0..3)).map(|_| header("again", rng.random_bool(0.5).then(String::new))),
        );
        let size = *[0, 10, 10, 300, 3000].choose(rng).unwrap();
        NewRecord {
            topic: self.topic.as_str().into(),
            partition: Some(PartitionId(rng.random_range(0..PARTITIONS))),
            key: (self.is_compacted || rng.random_bool(0.7))
                .then(|| rng.random_range(0..150).to_string().into()),
            value: rng.random_bool(0.9).then(|| (0..size).map(|_| rng.random::<u8>()).collect()),
            headers,
            // The distances exceed what 32 bits hold, and the growth rolls segments.
            timestamp_ms: Some(
                1_600_000_000_000 + self.count as i64 * 1000 - rng.random_range(0..2) * 3_000_000_000,
            ),
        }
    }

    /// Writes records without a transaction, in committed ones and in aborted ones.
    fn write(&mut self) {
        for _ in 0..self.rng.random_range(4..12) {
            let records: Vec<NewRecord> = (0..self.rng.random_range(1..150)).map(|_| self.record()).collect();
            let options =
                ProducerOptions { codec: *Codec::ALL.choose(&mut self.rng).unwrap(), ..Default::default() };
            let commits = *[None, Some(true), Some(false)].choose(&mut self.rng).unwrap();
            self.runtime.block_on(async {
                let transaction = match commits {
                    Some(_) => Some(
                        self.source.begin_transaction(&self.topic, Duration::from_secs(60)).await.unwrap(),
                    ),
                    None => None,
                };
                let producer = match &transaction {
                    Some(transaction) => transaction.producer(options),
                    None => Producer::new(self.source, options),
                };
                let mut deliveries = Vec::new();
                for record in records {
                    deliveries.push((producer.send(record.clone()).await.unwrap(), record));
                }
                for (delivery, record) in deliveries {
                    let ack = delivery.await.unwrap();
                    if commits != Some(false) {
                        self.written
                            .entry(ack.partition.0)
                            .or_default()
                            .insert(ack.offset.unwrap().0, record);
                    }
                }
                match transaction {
                    Some(transaction) if commits == Some(true) => transaction.commit().await.unwrap(),
                    Some(transaction) => transaction.abort().await.unwrap(),
                    None => {}
                }
            });
        }
        let is_stable =
            || self.ends(IsolationLevel::ReadCommitted) == self.ends(IsolationLevel::ReadUncommitted);
        assert!(within(Duration::from_secs(60), is_stable), "the markers follow the transactions");
    }

    fn partitions(&self) -> Vec<(TopicPartition, StartAt)> {
        (0..PARTITIONS)
            .map(|index| (TopicPartition::new(&*self.topic, PartitionId(index)), StartAt::Earliest))
            .collect()
    }

    fn ends(&self, isolation: IsolationLevel) -> Vec<i64> {
        let spans = self.runtime.block_on(self.source.spans(&self.partitions(), true, isolation)).unwrap();
        spans.iter().map(|span| span.until.unwrap().0).collect()
    }

    /// Commits random offsets, also at markers, in gaps and at the end. Returns them by group.
    fn commit(&mut self) -> BTreeMap<String, Vec<i64>> {
        let ends = self.ends(IsolationLevel::ReadCommitted);
        let mut groups = BTreeMap::new();
        for group in 0..4 {
            let offsets: Vec<i64> = ends
                .iter()
                .map(|end| if group == 0 { *end } else { self.rng.random_range(0..=*end) })
                .collect();
            let new = offsets
                .iter()
                .map(|offset| NewOffset { metadata: "note".to_owned(), ..NewOffset::of(Offset(*offset)) });
            let (id, new) = (
                format!("{}-{group}", self.topic),
                self.partitions().into_iter().map(|(p, _)| p).zip(new).collect(),
            );
            let results = self.runtime.block_on(self.source.set_group_offsets(&id, &new)).unwrap();
            results.into_iter().for_each(|(_, result)| result.unwrap());
            groups.insert(id, offsets);
        }
        groups
    }

    fn add_faults(&mut self) {
        for (cluster, faults) in [("old", &SOURCE_FAULTS[..]), ("new", &TARGET_FAULTS[..])] {
            for fault in faults {
                let seed = if fault.contains("--chance") {
                    format!("--seed {}", self.rng.random::<u32>())
                } else {
                    String::new()
                };
                if self.rng.random_bool(0.25) {
                    self.user
                        .done(&words(&format!("dev fault add --name {cluster} --from kr {fault} {seed}")));
                }
            }
        }
    }

    /// Runs a command several times with faults and kills, and then without them.
    fn run_until_done(&mut self, line: &str) {
        for _ in 0..self.rng.random_range(1..4) {
            self.add_faults();
            let rate = if self.rng.random_bool(0.7) { "--rate 400" } else { "" };
            let mut command = self.user.command(&words(&format!("{line} {rate} --timeout 5s")));
            let mut child = command.current_dir(self.user.home.path()).stdout(Stdio::null()).spawn().unwrap();
            // These pauses only select the moments of the events.
            std::thread::sleep(Duration::from_millis(self.rng.random_range(50..700)));
            if self.rng.random_bool(0.4) {
                let (cluster, node) =
                    (["old", "new"].choose(&mut self.rng).unwrap(), self.rng.random_range(1..=3));
                self.user.done(&words(&format!("dev kill {node} --name {cluster}")));
                std::thread::sleep(Duration::from_millis(self.rng.random_range(0..500)));
                self.user.done(&words(&format!("dev start all --name {cluster}")));
            }
            child.kill().unwrap();
            child.wait().unwrap();
            // Without its progress, a copy may move a group past records that compaction has removed from the source.
            if !self.is_compacted && self.rng.random_bool(0.4) {
                let _ = std::fs::remove_dir_all(self.user.home.path().join(".local/state/kr/copies"));
            }
        }
        for cluster in ["old", "new"] {
            self.user.done(&words(&format!("dev heal --name {cluster}")));
            self.user.done(&words(&format!("dev start all --wait --name {cluster}")));
        }
        let output = self
            .user
            .command(&words(&format!("{line} --verify")))
            .current_dir(self.user.home.path())
            .output()
            .unwrap();
        assert!(output.status.success(), "{line}: {}", text(&output.stderr));
    }

    /// Returns the source offsets of the records in a partition of the target, after comparing their content.
    fn copied_offsets(&self, index: i32, is_filtered: bool) -> Vec<i64> {
        let written = self.written.get(&index).cloned().unwrap_or_default();
        let by_number: BTreeMap<_, _> =
            written.iter().map(|(offset, record)| (record.headers[0].value.clone(), *offset)).collect();
        self.runtime.block_on(async {
            let isolation = IsolationLevel::ReadUncommitted;
            let mut consumer =
                Consumer::new(self.target, ConsumerOptions { isolation, ..Default::default() });
            consumer.assign(
                self.target.spans(&self.partitions()[index as usize..][..1], true, isolation).await.unwrap(),
            );
            let mut offsets = Vec::new();
            while let Some(chunk) = consumer.next().await.unwrap() {
                for record in chunk.to_records().unwrap() {
                    let offset = *by_number.get(&record.headers[0].value).expect("the record is committed");
                    let NewRecord { key, value, headers, timestamp_ms, .. } = &written[&offset];
                    let value = &value.clone().filter(|_| !is_filtered || is_odd(&written[&offset]));
                    assert!(
                        (&record.key, &record.value, &record.headers, &record.timestamp_ms)
                            == (key, value, headers, timestamp_ms)
                    );
                    offsets.push(offset);
                }
            }
            offsets
        })
    }

    fn check(&self, groups: &BTreeMap<String, Vec<i64>>, start: i64, is_filtered: bool) {
        for index in 0..PARTITIONS {
            let copied = self.copied_offsets(index, is_filtered);
            assert!(
                copied.is_sorted_by(|a, b| a < b),
                "partition {index} has duplicates or another order: {copied:?}"
            );
            let written = self.written.get(&index).cloned().unwrap_or_default();
            let is_selected =
                |offset: &i64| (index > 0 || *offset >= start) && (!is_filtered || is_odd(&written[offset]));
            let newest: BTreeMap<_, _> =
                written.iter().map(|(offset, record)| (record.key.clone(), *offset)).collect();
            let required: BTreeSet<i64> = if self.is_compacted {
                newest.into_values().collect()
            } else {
                written.keys().copied().collect()
            };
            let missing: Vec<_> =
                required.iter().filter(|offset| is_selected(offset) && !copied.contains(offset)).collect();
            // The other records of a compacted topic are tombstones for the keys that were copied before them.
            let is_tombstone = |offset: &i64| {
                let has_key = |earlier: &i64| earlier < offset && written[earlier].key == written[offset].key;
                self.is_compacted && is_filtered && copied.iter().any(has_key)
            };
            assert!(
                missing.is_empty() && copied.iter().all(|offset| is_selected(offset) || is_tombstone(offset)),
                "partition {index} lacks {missing:?}: {copied:?}"
            );
            for (group, offsets) in groups {
                let committed = self.runtime.block_on(self.target.committed_offsets(group)).unwrap();
                let found = &committed[&self.partitions()[index as usize].0];
                let expected = copied.partition_point(|offset| *offset < offsets[index as usize]);
                assert_eq!(
                    (found.offset.0, found.metadata.as_str()),
                    (expected as i64, "note"),
                    "{group}, partition {index}"
                );
            }
            println!("partition {index}: {} of {} records", copied.len(), written.len());
        }
    }

    fn check_seed(&mut self) {
        let topic = self.topic.clone();
        let policy = if self.is_compacted { "compact,delete" } else { "delete" };
        let configs = "-C retention.ms=-1 -C segment.ms=100000 -C min.cleanable.dirty.ratio=0.01 -C min.insync.replicas=2 \
            -C delete.retention.ms=999999999999";
        self.user.done(&words(&format!(
            "topic create {topic} -c old -p {PARTITIONS} -r 3 -C cleanup.policy={policy} {configs}"
        )));
        self.write();
        let start = self.rng.random_range(0..=self.ends(IsolationLevel::ReadCommitted)[0] / 2);
        self.user.done(&words(&format!("topic trim {topic} -c old -p 0 --to offset:{start} --yes")));
        let (is_filtered, uses_archive) = (self.rng.random_bool(0.3), self.rng.random_bool(0.3));
        let filter = if is_filtered { "--where header(\"odd\")==\"1\"" } else { "" };
        let limit = if self.rng.random_bool(0.3) { "-C max.message.bytes=9000" } else { "" };
        let target = format!("--to new --yes -C cleanup.policy=delete {limit}");
        println!("compacted: {}, filtered: {is_filtered}, archive: {uses_archive}", self.is_compacted);
        for round in 0..2 {
            if round > 0 {
                self.write();
            }
            let groups = self.commit();
            if uses_archive {
                self.run_until_done(&format!("copy {topic} --from old --to-archive {topic}.kra {filter}"));
                self.run_until_done(&format!("copy --from-archive {topic}.kra {target}"));
            } else {
                self.run_until_done(&format!("copy {topic} --from old {target} {filter}"));
            }
            self.check(&groups, start, is_filtered);
        }
    }
}

#[test]
fn target_equals_the_committed_source_and_groups_continue_under_random_faults() {
    let (user, runtime) = (User::new(), Runtime::new().unwrap());
    let [source, target] = ["old", "new"].map(|name| {
        let up =
            user.item(&words(&format!("dev up -d --port 0 --name {name} --set log.cleaner.backoff.ms=50")));
        let mut options = Options::unguarded();
        options
            .set_bootstrap(
                &up["bootstrap_servers"].as_str().unwrap().split(',').map(str::to_owned).collect::<Vec<_>>(),
            )
            .unwrap();
        runtime.block_on(Client::connect(options)).unwrap()
    });
    for seed in seeds(0..1) {
        println!("seed {seed}");
        let (rng, topic, written) = (StdRng::seed_from_u64(seed), format!("t{seed}"), Log::new());
        let (user, runtime, source, target) = (&user, &runtime, &source, &target);
        Run { user, runtime, source, target, rng, topic, is_compacted: seed % 2 == 1, written, count: 0 }
            .check_seed();
    }
}
