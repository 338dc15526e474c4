//! Events of a day: ordinary work and changes in both clusters, and planted losses.

use std::time::Duration;

use kr_client::produce::Transaction;
use kr_client::{NewRecord, Producer, ProducerOptions};
use rand::RngExt;

use super::{DAY_MS, MIRROR, Nights};
use crate::within;

/// Loss that a night must find. All are planted in `orders`, so that `events` keeps its segments.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Loss {
    Missing,
    Foreign,
    Doubled,
    Gap,
    HangingTransaction,
    SkippingOffset,
    ShorterRetention,
    MissingSchema,
}

impl Loss {
    pub const ALL: [Self; 8] = [
        Self::Missing,
        Self::Foreign,
        Self::Doubled,
        Self::Gap,
        Self::HangingTransaction,
        Self::SkippingOffset,
        Self::ShorterRetention,
        Self::MissingSchema,
    ];
}

impl Nights {
    fn new_key(&mut self, prefix: &str) -> String {
        format!("{prefix}-{}-{}", self.day, self.rng.random::<u32>())
    }

    /// Writes one record, some hours before the current night.
    fn write(&mut self, transaction: Option<&Transaction>, topic: &str, prefix: &str, hours_ago: i64) {
        let record = NewRecord {
            topic: topic.into(),
            partition: Some(kr_wire::ids::PartitionId(0)),
            key: Some(self.new_key(prefix).into()),
            value: Some("plain".into()),
            timestamp_ms: (topic == "events").then(|| self.night_ms() - hours_ago * DAY_MS / 24),
            ..NewRecord::default()
        };
        self.runtime.block_on(async {
            let producer = match transaction {
                Some(transaction) => transaction.producer(ProducerOptions::default()),
                None => Producer::new(&self.source, ProducerOptions::default()),
            };
            producer.send(record).await.unwrap().await.unwrap();
        });
    }

    fn write_orders(&mut self, options: &str) {
        let lines: String = (0..4).map(|n| format!("{}={{\"n\":{n}}}\n", self.new_key("order"))).collect();
        let codec = ["none", "lz4", "zstd"][self.rng.random_range(0..3)];
        self.clusters
            .send(&format!("orders -c old -K = --value-schema orders-value@1 -z {codec} {options}"), lines);
    }

    pub(super) fn live_through_day(&mut self) {
        let day = self.day;
        for hours_ago in [20, 11, 2] {
            let jitter = self.rng.random_range(0..2);
            self.write(None, "events", "event", hours_ago + jitter);
        }
        self.write_orders("");
        let users: String = (0..4).map(|_| format!("k{}:{day}\n", self.rng.random_range(0..12))).collect();
        self.clusters.send("users -c old -K :", users);

        // Each change happens at least once in two weeks.
        let line = match day % 14 {
            1 => format!("group create console-{day} -t events --to latest --yes"),
            2 | 6 | 11 => "group reset app -t events -t orders --to latest --yes".to_owned(),
            3 => format!("group delete console-{} --yes", day - 2),
            4 => {
                self.partitions += 1;
                format!("topic add-partitions orders {} --yes", self.partitions)
            }
            5 => {
                // This run stores the earlier retention in the progress files.
                self.needs_progress = true;
                assert_eq!(self.verify(&format!("{MIRROR} --yes")), 0);

                self.retention_days += 10;
                format!(
                    "topic config set orders retention.ms={}d compression.type=zstd --yes",
                    self.retention_days
                )
            }
            7 => "group reset app -t events -t orders --to earliest --yes".to_owned(),
            8 => {
                self.clusters.register("orders-value -c old", &format!("day{day}:string"));
                return self
                    .clusters
                    .send("orders -c old -K = --encode", format!(r#"new-{day}={{"day{day}":"new"}}"#));
            }
            9 | 13 => return self.erase_user(),
            10 => "topic config unset orders retention.ms compression.type --yes".to_owned(),
            12 => "schema delete orders-value@latest --yes".to_owned(),
            _ => return,
        };
        self.clusters.done(&format!("{line} -c old"));
    }

    /// Deletes a key whose last value is in the progress files, and lets compaction remove its tombstone.
    fn erase_user(&mut self) {
        let key = format!("k{}", self.rng.random_range(0..12));
        self.clusters.send("users -c old -K :", format!("{key}:last"));
        self.needs_progress = true;
        assert_eq!(self.verify(&format!("{MIRROR} --yes")), 0);
        self.clusters.erase(&key);
    }

    /// Lets consumers read the copy: one group that only the target has, and one that has moved there.
    pub(super) fn read_in_target(&mut self) {
        if self.day == 1 {
            self.clusters.done("group create moved -c old -t events --to earliest --yes");
        } else if self.rng.random_bool(0.3) {
            let group = ["report", "moved"][self.rng.random_range(0..2)];
            self.clusters.done(&format!("consume events -c new -g {group} --commit"));
        }
    }

    /// Leaves a transaction open in `events`, with an acknowledged record behind it.
    pub(super) fn begin_transaction(&mut self) -> Transaction {
        self.begin_transaction_in("events")
    }

    fn begin_transaction_in(&mut self, topic: &str) -> Transaction {
        let transaction =
            self.runtime.block_on(self.source.begin_transaction("app", Duration::from_secs(900))).unwrap();
        self.write(Some(&transaction), topic, "in", 1);
        self.write(None, topic, super::view::ACKNOWLEDGED, 1);
        transaction
    }

    pub(super) fn end_transaction(&mut self) {
        let Some(transaction) = self.transaction.take() else { return };
        let commits = self.rng.random_bool(0.5);
        let end = async { if commits { transaction.commit().await } else { transaction.abort().await } };
        self.runtime.block_on(end).unwrap();

        let ends = |position| {
            self.clusters.done(&format!("offset list events orders -c old --at {position} --columns offset"))
        };
        assert!(within(Duration::from_secs(60), || ends("stable") == ends("latest")));
    }

    /// Makes the target forget that the comparison has joined the group `app`. In a group that has had members, a reset
    /// looks like the commit of a consumer that sends no leader epoch, and is only a warning.
    fn recreate_group_in_target(&self) {
        self.clusters.write("offsets.csv", self.clusters.done("offset export app -c new"));
        self.clusters.done("group delete app -c new --yes");
        self.clusters.done("offset import offsets.csv app -c new --yes");
    }

    /// Plants a loss after a healthy night, and returns the transaction that it leaves open.
    pub(super) fn plant(&mut self, loss: Loss) -> Option<Transaction> {
        match loss {
            Loss::Missing => drop(self.clusters.done("topic trim orders -c new -p 0 --to offset:1 --yes")),
            Loss::Foreign => self.clusters.send("orders -c new -p 0 -K = --binary", "foreign=1"),
            Loss::Doubled => drop(self.clusters.done("resend orders --record 0:0 -c new --yes")),
            Loss::Gap => {
                self.write_orders("-p 0");
                self.losses_in("new");
                self.clusters.done("topic trim orders -c old --to end --yes");
            }
            Loss::HangingTransaction => return Some(self.begin_transaction_in("orders")),
            Loss::SkippingOffset => {
                self.recreate_group_in_target();
                self.clusters.done("group reset app -t orders -c old --to earliest --yes");
                self.clusters.done("group reset app -t orders -c new --to latest --yes");
            }
            Loss::ShorterRetention => {
                drop(self.clusters.done("topic config set orders retention.ms=1d -c new --yes"))
            }
            Loss::MissingSchema => {
                self.clusters.register("orders-value -c old", &format!("lost{}:int", self.day))
            }
        }
        None
    }
}
