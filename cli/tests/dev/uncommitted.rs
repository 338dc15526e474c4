//! Tests that `kr consume --uncommitted -J` marks the records of aborted and open transactions.

use std::time::Duration;

use kr_client::{Client, NewRecord, Options, Producer, ProducerOptions, Transaction};
use kr_wire::ids::PartitionId;
use serde_json::Value;

use super::{User, words};

/// Writes a record to a partition of the topic `t`.
async fn write(producer: &Producer, partition: i32, key: &'static str, bytes: usize) {
    let record = NewRecord {
        topic: "t".into(),
        partition: Some(PartitionId(partition)),
        key: Some(key.into()),
        value: Some("x".repeat(bytes).into()),
        ..NewRecord::default()
    };
    producer.send(record).await.unwrap().await.unwrap();
}

/// Starts a transaction with one record, whose key is the transactional id.
async fn begin(client: &Client, partition: i32, key: &'static str) -> Transaction {
    let transaction = client.begin_transaction(key, Duration::from_secs(600)).await.unwrap();
    write(&transaction.producer(ProducerOptions::default()), partition, key, 1).await;
    transaction
}

/// Returns the keys that `kr consume` prints, each with its mark.
fn marks(user: &User, options: &str) -> String {
    let printed = user.done(&words(&format!("consume t --uncommitted -J {options}")));
    let mut marks = Vec::new();
    for line in printed.lines() {
        let record: Value = serde_json::from_str(line).unwrap();
        let key = record["key"].as_str().unwrap();
        marks.push(match record.get("transaction") {
            Some(mark) => format!("{key}:{}", mark.as_str().unwrap()),
            None => key.to_owned(),
        });
    }
    marks.sort();
    marks.join(" ")
}

#[test]
fn records_are_marked_even_if_their_marker_is_in_a_later_fetch() {
    let user = User::new();
    user.done(&words("dev up -d -n 1 --port 0 --topic t:2 --topic again:2"));
    let variables = &user.item(&words("dev env"))["variables"];
    let mut options = Options::unguarded();
    options.set_bootstrap(&[variables["KAFKA_BOOTSTRAP_SERVERS"].as_str().unwrap().to_owned()]).unwrap();

    tokio::runtime::Runtime::new().unwrap().block_on(async {
        let client = Client::connect(options).await.unwrap();
        let plain = Producer::new(&client, ProducerOptions::default());
        let aborted = begin(&client, 0, "a").await;
        let committed = begin(&client, 0, "b").await;
        // Together these exceed a fetch.
        write(&plain, 0, "c", 600_000).await;
        write(&plain, 0, "d", 600_000).await;
        aborted.abort().await.unwrap();
        committed.commit().await.unwrap();
        let _open = begin(&client, 0, "e").await;

        let _open = begin(&client, 1, "f").await;
        begin(&client, 1, "g").await.abort().await.unwrap();
        write(&plain, 1, "h", 1).await;
    });
    // A reader of committed records waits for both markers.
    user.done(&words("consume t -p 0 --follow -n 3 --no-value"));

    let all = "a:aborted b c d e:pending f:pending g:pending h";
    assert_eq!(marks(&user, ""), all);
    assert_eq!(marks(&user, "--tail 20"), all);
    assert_eq!(marks(&user, "--follow -n 8"), all);
    assert_eq!(marks(&user, "-p 0 --until 1"), "a:aborted");

    let lines = user.home.path().join("lines");
    std::fs::write(&lines, user.done(&words("consume t --uncommitted -J"))).unwrap();
    user.done(&["produce", "again", "-J", "--unsafe=uncommitted-record", lines.to_str().unwrap()]);
    assert_eq!(user.done(&words("consume again -J")).lines().count(), 8);
}
