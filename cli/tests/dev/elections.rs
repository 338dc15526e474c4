//! Plays random histories with divergent logs on twin topics. `kr partition leaders elect --unclean` elects the leader of one
//! twin, and a plain ElectLeaders request that of the other. The first must keep at least as many acknowledged records.
//!
//! `KR_TEST_SEEDS=0..200` selects other seeds.

use std::ops::Range;
use std::time::Duration;

use kr_client::admin::{Election, TopicPartition};
use kr_client::{Client, Options};
use kr_wire::ids::PartitionId;
use rand::rngs::StdRng;
use rand::seq::{IndexedRandom, SliceRandom};
use rand::{RngExt, SeedableRng};

use super::{User, seeds, within, words};

/// Each pair of twins has another order of the replicas, so that each broker leads some.
const ORDERS: [&str; 6] = ["1:2:3", "1:3:2", "2:1:3", "2:3:1", "3:1:2", "3:2:1"];
const TWINS: [&str; 2] = ["ours", "plain"];
const TIMEOUT: Duration = Duration::from_secs(60);
/// First value of the records that are written with `acks=1`.
const UNACKNOWLEDGED: u32 = 1_000_000;

fn topic(twin: &str, order: &str) -> String {
    format!("{twin}-{}", order.replace(':', ""))
}

fn topics() -> impl Iterator<Item = String> {
    ORDERS.into_iter().flat_map(|order| TWINS.map(|twin| topic(twin, order)))
}

struct History {
    user: User,
    random: StdRng,
    written: u32,
}

impl History {
    fn new(seed: u64) -> Self {
        // Broker 4 has no replicas, and answers while the others are down.
        let user = User::new();
        user.done(&words(
            "dev up -d --port 0 -n 4 --roles separate --controllers 1 --set replica.lag.time.max.ms=60000",
        ));
        for (order, twin) in ORDERS.into_iter().flat_map(|order| TWINS.map(|twin| (order, twin))) {
            let name = topic(twin, order);
            user.done(&words(&format!("topic create {name} --assign {order} -C min.insync.replicas=1")));
        }
        Self { user, random: StdRng::seed_from_u64(seed), written: 0 }
    }

    fn run(&self, line: &str) -> String {
        self.user.done(&words(line))
    }

    fn leader(&self, topic: &str) -> Option<i64> {
        self.user.item(&["partition", "list", "-t", topic])["leader"].as_i64()
    }

    fn next_records(&mut self, counts: Range<u32>) -> Range<u32> {
        let first = self.written;
        self.written += self.random.random_range(counts);
        first..self.written
    }

    fn write_acknowledged(&mut self) {
        let records = self.next_records(1..20);
        topics().for_each(|topic| self.user.produce(&topic, records.clone()));
    }

    /// Lets a broker take records that no follower gets.
    fn write_tail(&mut self, broker: i64) {
        let rule = self
            .run(&format!("dev fault add --api Fetch --from node --node {broker} --close before -o name"));
        let Range { start, end } = self.next_records(40..80);
        for topic in topics().filter(|topic| self.leader(topic) == Some(broker)) {
            // A fetch that was already waiting takes the first record.
            self.user.produce_with(&[&topic, "--acks", "1"], UNACKNOWLEDGED..UNACKNOWLEDGED + 1);
            self.user.produce_with(&[&topic, "--acks", "1"], UNACKNOWLEDGED + start..UNACKNOWLEDGED + end);
        }
        self.end(broker, "kill");
        self.run(&format!("dev fault remove {rule}"));
    }

    fn end(&mut self, broker: i64, verb: &str) {
        self.run(&format!("dev {verb} {broker} --wait"));
        assert!(within(TIMEOUT, || topics().all(|topic| self.leader(&topic) != Some(broker))));
    }

    /// Loses the brokers one by one, and starts all but the last one again.
    fn play(&mut self) {
        let mut brokers = [1, 2, 3];
        brokers.shuffle(&mut self.random);

        for (position, &broker) in brokers.iter().enumerate() {
            if self.random.random_bool(0.9) {
                self.write_acknowledged();
            }
            let has_followers = position + 1 < brokers.len();
            if has_followers && self.random.random_bool(0.7) {
                self.write_tail(broker);
            } else {
                let verb = ["stop", "kill"].choose(&mut self.random).unwrap();
                self.end(broker, verb);
            }
        }
        self.run(&format!("dev start {} {} --wait", brokers[0], brokers[1]));
    }

    fn elect_as_kafkas_tool(&self, topics: impl Iterator<Item = String>) {
        let partitions = topics.map(|name| TopicPartition::new(name.as_str(), PartitionId(0))).collect();
        let variables = self.user.item(&["dev", "env"])["variables"].take();
        let servers = variables["KAFKA_BOOTSTRAP_SERVERS"].as_str().unwrap().split(',');
        let mut options = Options::unguarded();
        options.set_bootstrap(&servers.map(str::to_owned).collect::<Vec<_>>()).unwrap();

        tokio::runtime::Runtime::new().unwrap().block_on(async {
            let client = Client::connect(options).await.unwrap();
            client.elect_leaders(Election::Unclean, Some(&partitions)).await.unwrap();
        });
    }

    fn acknowledged(&self, topic: &str) -> usize {
        assert!(within(TIMEOUT, || self.leader(topic).is_some()), "{topic} has no leader");
        self.user.consume(topic).into_iter().filter(|value| *value < UNACKNOWLEDGED).count()
    }
}

#[test]
fn unclean_election_keeps_at_least_the_acknowledged_records_that_kafkas_choice_keeps() {
    for seed in seeds(0..2) {
        let mut history = History::new(seed);
        history.play();

        let ours = ORDERS.map(|order| format!("{}-0", topic("ours", order))).join(" ");
        history.run(&format!("partition leaders elect --unclean {ours} --yes"));
        history.elect_as_kafkas_tool(ORDERS.into_iter().map(|order| topic("plain", order)));

        // Kafka picks each survivor in some order of the replicas, so `kr` must always match the better one.
        let [ours, plain] = TWINS.map(|twin| ORDERS.map(|order| history.acknowledged(&topic(twin, order))));
        assert!(
            ours.iter().min() >= plain.iter().max(),
            "seed {seed}: kr kept {ours:?}, and Kafka {plain:?}"
        );
    }
}
