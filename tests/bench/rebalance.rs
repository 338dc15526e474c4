//! Rebalances of a consumer group (KIP-848): how long it takes until 100 members share 1,000 partitions.
//!
//! The members behave like those of client libraries: they send a heartbeat in the interval that the coordinator asks
//! for, and at once when their assignment has changed.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use kafka_protocol::messages::consumer_group_heartbeat_request::TopicPartitions;
use kafka_protocol::messages::{ConsumerGroupHeartbeatRequest, GroupId, TopicName};
use kr_client::admin::NewTopic;
use kr_client::{Client, Route};
use kr_wire::error_code::ErrorCode;
use kr_wire::message::StrBytes;
use kr_wire::messages::ConsumerGroupHeartbeatResponse;
use tokio::task::JoinSet;

use crate::TIMEOUT;
use crate::options::Options;
use crate::table::Figure;

const TOPIC: &str = "bench-rebalance";
const GROUP: &str = "bench-rebalance";
const PARTITIONS: usize = 1_000;
/// Interval between checks of the assignments.
const POLL_INTERVAL: Duration = Duration::from_millis(2);

/// Number of partitions of each member.
type Shares = Arc<Vec<AtomicUsize>>;

/// Lets all members join at once, and then a fifth of them leave.
pub async fn measure(client: &Client, options: &Options) -> Result<Vec<Figure>, String> {
    let members = options.scaled(100, 20);
    create(client).await?;
    let shares: Shares = Arc::new((0..members).map(|_| AtomicUsize::new(0)).collect());
    let mut running = JoinSet::new();
    let mut leaving = JoinSet::new();
    let began = Instant::now();
    for number in 0..members {
        let tasks = if number < members / 5 { &mut leaving } else { &mut running };
        tasks.spawn(consume(client.clone(), number, shares.clone()));
    }
    shared(&shares, members, &mut running).await?;
    let joined = began.elapsed();
    leaving.shutdown().await;
    let began = Instant::now();
    for number in 0..members / 5 {
        let mut member = Member::new(number);
        member.epoch = -1;
        member.heartbeat(client).await?;
        shares[number].store(0, Ordering::Relaxed);
    }
    shared(&shares, members - members / 5, &mut running).await?;
    Ok(vec![
        Figure::millis(format!("{members} members share 1,000 partitions"), joined),
        Figure::millis(format!("{} of them leave", members / 5), began.elapsed()),
    ])
}

async fn create(client: &Client) -> Result<(), String> {
    let partitions = i32::try_from(PARTITIONS).ok();
    let topic =
        NewTopic { name: TOPIC.to_owned(), partitions, replication_factor: Some(3), ..NewTopic::default() };
    let results = client.create_topics(&[topic], false).await.map_err(|error| error.to_string())?;
    results.into_iter().try_for_each(|(_, result)| result.map(|_| ()).map_err(|error| error.to_string()))
}

/// Waits until `members` members have equal shares of all partitions.
async fn shared(
    shares: &Shares,
    members: usize,
    running: &mut JoinSet<Result<(), String>>,
) -> Result<(), String> {
    let began = Instant::now();
    loop {
        let sizes: Vec<usize> =
            shares.iter().map(|share| share.load(Ordering::Relaxed)).filter(|share| *share > 0).collect();
        let is_even = sizes.iter().all(|size| size.abs_diff(PARTITIONS / members) <= 1);
        if sizes.len() == members && sizes.iter().sum::<usize>() == PARTITIONS && is_even {
            return Ok(());
        }
        if let Some(Ok(Err(what))) = running.try_join_next() {
            return Err(what);
        }
        if began.elapsed() >= TIMEOUT {
            return Err(format!(
                "{} of {members} members share {PARTITIONS} partitions: {sizes:?}",
                sizes.len()
            ));
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Runs a member that consumes nothing. Returns only on an error.
async fn consume(client: Client, number: usize, shares: Shares) -> Result<(), String> {
    let mut member = Member::new(number);
    loop {
        let pause = member.heartbeat(&client).await?;
        shares[number].store(member.partitions(), Ordering::Relaxed);
        tokio::time::sleep(pause).await;
    }
}

struct Member {
    id: StrBytes,
    epoch: i32,
    owned: Vec<TopicPartitions>,
    /// True if the coordinator does not know yet what the member owns.
    has_news: bool,
}

impl Member {
    fn new(number: usize) -> Self {
        let id = StrBytes::from_string(format!("member-{number}"));
        Self { id, epoch: 0, owned: Vec::new(), has_news: true }
    }

    fn partitions(&self) -> usize {
        self.owned.iter().map(|topic| topic.partitions.len()).sum()
    }

    /// Sends a heartbeat and takes over the assignment. Returns the time until the next one.
    async fn heartbeat(&mut self, client: &Client) -> Result<Duration, String> {
        let joins = self.epoch == 0;
        let topics = || vec![TopicName(StrBytes::from_static_str(TOPIC))];
        let request = ConsumerGroupHeartbeatRequest::default()
            .with_group_id(GroupId(StrBytes::from_static_str(GROUP)))
            .with_member_id(self.id.clone())
            .with_member_epoch(self.epoch)
            .with_rebalance_timeout_ms(if joins { 60_000 } else { -1 })
            .with_subscribed_topic_names(joins.then(topics))
            .with_topic_partitions(self.has_news.then(|| self.owned.clone()));
        let check = |response: &ConsumerGroupHeartbeatResponse| {
            let code = ErrorCode(response.error_code);
            code.ok().map_err(|code| kr_client::Error::broker("send a heartbeat", code, None))
        };
        let answer = client.request(Route::Coordinator(GROUP), "heartbeat", |_| request.clone(), check).await;
        let response = answer.map_err(|error| error.to_string())?.response;
        self.epoch = response.member_epoch;
        self.has_news = response.assignment.is_some();
        if let Some(assignment) = response.assignment {
            let topic = |topic: kr_wire::messages::consumer_group_heartbeat_response::TopicPartitions| {
                TopicPartitions::default().with_topic_id(topic.topic_id).with_partitions(topic.partitions)
            };
            self.owned = assignment.topic_partitions.into_iter().map(topic).collect();
            return Ok(Duration::ZERO);
        }
        Ok(Duration::from_millis(u64::try_from(response.heartbeat_interval_ms).unwrap_or_default()))
    }
}
