//! Scenario that every client runs: a topic, a group of two members, and 10,000 records with each codec. With a fault,
//! the leader is killed in the middle of each codec's records. Each client implements the individual steps itself.

use std::collections::{BTreeMap, BTreeSet};
use std::future::Future;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use tokio::sync::mpsc;

use crate::record::{Read, Record};
use kr_tests::dev_cluster::{DevCluster, TIMEOUT};

/// Number of partitions of the topic.
pub const PARTITIONS: i32 = 6;
/// Number of replicas of each partition.
pub const REPLICATION_FACTOR: i32 = 3;
const CODECS: [&str; 5] = ["none", "gzip", "snappy", "lz4", "zstd"];
const RECORDS: u32 = 10_000;
/// Number of records sent at once while a node is being killed, and the pause in between, so that some records are
/// always pending.
const TRICKLE: usize = 20;
const TRICKLE_PAUSE: Duration = Duration::from_millis(2);
const POLL: Duration = Duration::from_millis(10);

/// Fault injected in the middle of each codec's records.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    None,
    KillLeader,
}

/// Client library, with default settings where the test allows it. Errors cause a panic.
pub trait Client: Send + Sync + 'static {
    /// Returns true if a retried batch is written once.
    fn is_idempotent(&self) -> bool;
    /// Creates a topic with [`PARTITIONS`] and [`REPLICATION_FACTOR`].
    fn create_topic(&self, bootstrap: &str, topic: &str) -> impl Future<Output = ()> + Send;
    /// Writes all received records with this codec. Returns when the channel is closed and all records are
    /// acknowledged.
    fn produce(
        &self,
        bootstrap: &str,
        topic: &str,
        codec: &str,
        records: mpsc::UnboundedReceiver<Record>,
    ) -> impl Future<Output = ()> + Send;
    /// Reads as a member of a group until the task is aborted.
    fn consume(&self, bootstrap: &str, topic: &str, member: Arc<Member>) -> impl Future<Output = ()> + Send;
}

/// State of one group member.
#[derive(Debug, Default)]
pub struct Member {
    /// Number of partitions assigned to the member.
    pub assigned: AtomicUsize,
    /// Records in the order in which they were read.
    pub read: Mutex<Vec<Read>>,
}

/// Runs the scenario with a client.
pub async fn run_scenario(client: impl Client, topic: &str, fault: Fault) {
    let client = Arc::new(client);
    let cluster = DevCluster::start().await;
    let bootstrap = cluster.bootstrap();
    client.create_topic(&bootstrap, topic).await;
    let members = [Arc::new(Member::default()), Arc::new(Member::default())];
    let mut consumers = tokio::task::JoinSet::new();
    for member in &members {
        let (client, bootstrap, topic) = (Arc::clone(&client), bootstrap.clone(), topic.to_owned());
        let member = Arc::clone(member);
        consumers.spawn(async move { client.consume(&bootstrap, &topic, member).await });
    }
    let assigned = || members.each_ref().map(|member| member.assigned.load(Ordering::Relaxed));
    until("each member has half of the partitions", || assigned() == [3, 3], || format!("{:?}", assigned()))
        .await;
    for codec in CODECS {
        write(&client, &cluster, topic, codec, fault).await;
    }
    let wanted = CODECS.len() * RECORDS as usize;
    until(
        "the members have read everything",
        || distinct(&members) >= wanted,
        || {
            format!(
                "{} of {wanted}; {} partitions each",
                distinct(&members),
                format_args!("{:?}", assigned())
            )
        },
    )
    .await;
    consumers.abort_all();
    while let Some(ended) = consumers.join_next().await {
        if let Err(error) = ended {
            assert!(error.is_cancelled(), "a member failed: {error}");
        }
    }
    check(&members, fault, client.is_idempotent());
    cluster.down().await;
}

/// Writes the records of one codec. With a fault, the leader is killed during the second half.
async fn write<C: Client>(client: &Arc<C>, cluster: &DevCluster, topic: &str, codec: &str, fault: Fault) {
    let (feed, records) = mpsc::unbounded_channel();
    let producer = {
        let (client, bootstrap) = (Arc::clone(client), cluster.bootstrap());
        let (topic, codec) = (topic.to_owned(), codec.to_owned());
        tokio::spawn(async move { client.produce(&bootstrap, &topic, &codec, records).await })
    };
    let mut rest = (0..RECORDS).map(|number| Record::numbered(codec, number));
    let send = |record: Record| {
        // Sending fails only if the producer has failed. This is reported when its task is joined.
        let _ = feed.send(record);
    };
    if fault == Fault::KillLeader {
        rest.by_ref().take(RECORDS as usize / 2).for_each(send);
        let mut kill = std::pin::pin!(cluster.kill_leader(topic));
        while tokio::time::timeout(TRICKLE_PAUSE, &mut kill).await.is_err() {
            rest.by_ref().take(TRICKLE).for_each(send);
        }
    }
    rest.for_each(send);
    drop(feed);
    if let Err(error) = producer.await {
        panic!("the producer with {codec} failed: {error}");
    }
    if fault == Fault::KillLeader {
        cluster.heal().await;
    }
}

/// Counts the records that were read. A producer without idempotence may have written one at several offsets.
fn distinct(members: &[Arc<Member>; 2]) -> usize {
    let mut keys = BTreeSet::new();
    for member in members {
        let read = member.read.lock().expect("no reader panicked");
        keys.extend(read.iter().map(|read| read.record.number()));
    }
    keys.len()
}

/// Checks that every record was read with the right content. Idempotent clients must not duplicate or reorder records.
fn check(members: &[Arc<Member>; 2], fault: Fault, is_idempotent: bool) {
    let mut log = BTreeMap::new();
    let mut wanted: BTreeSet<(String, u32)> =
        CODECS.iter().flat_map(|codec| (0..RECORDS).map(|number| ((*codec).to_owned(), number))).collect();
    for member in members {
        let read = member.read.lock().expect("no reader panicked");
        assert!(!read.is_empty(), "a member read nothing");
        for read in read.iter() {
            let (codec, number) = read.record.number();
            assert_eq!(
                read.record,
                Record::numbered(&codec, number),
                "a record changed between writing and reading"
            );
            wanted.remove(&(codec.clone(), number));
            let before = log.insert((read.partition, read.offset), (codec, number));
            assert!(fault != Fault::None || before.is_none(), "read {read:?} twice without a failure");
        }
    }
    assert!(
        wanted.is_empty(),
        "{} acknowledged records are missing, one is {:?}",
        wanted.len(),
        wanted.first()
    );
    if is_idempotent || fault == Fault::None {
        let mut positions = BTreeMap::new();
        let mut last = BTreeMap::new();
        for (position, record) in log {
            if let Some(other) = positions.insert(record.clone(), position) {
                panic!("{record:?} is at {other:?} and at {position:?} (partition, offset)");
            }
            let (codec, number) = record;
            let before = last.insert((position.0, codec), number);
            assert!(
                before.is_none_or(|before| before < number),
                "{number} follows {before:?} at {position:?}"
            );
        }
    }
}

/// Waits until `met`, and fails with the description `state` when that takes too long.
async fn until(what: &str, mut met: impl FnMut() -> bool, state: impl Fn() -> String) {
    let deadline = Instant::now() + TIMEOUT;
    while !met() {
        assert!(Instant::now() < deadline, "waited {TIMEOUT:?} until {what}: {}", state());
        tokio::time::sleep(POLL).await;
    }
}
