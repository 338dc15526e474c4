//! Random simulation of a streams group with slow and failing appends, and random delays.
//!
//! Members join, revoke tasks, restart, leave and pause. The coordinator moves, and the source topic gets more
//! partitions. At any time, no task may have two active owners, no process may run a task twice, and a replay of the
//! log must give the state of the shard. At the end, all faults stop and every task must be assigned.

use std::collections::BTreeSet;

use kr_wire::error_code::ErrorCode;
use kr_wire::messages::StreamsGroupHeartbeatResponse;
use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::{Rng, SeedableRng};

use super::{Heartbeat, TOPICS, outcome_of};
use crate::group::any_group::Group;
use crate::group::tests::Rig;
use crate::{GroupConfig, GroupResponse, GroupShard, Replayed, Token};

const STEPS: usize = 1_000;
const SEEDS: u64 = if option_env!("KR_TEST_LONG").is_some() { 150 } else { 10 };

struct Client {
    process: &'static str,
    instance: Option<&'static str>,
    id: String,
    /// Member epoch. 0 if the client is not in the group.
    epoch: i32,
    active: Vec<String>,
    standby: Vec<String>,
    /// Active and standby tasks that the client switches to with its next heartbeat.
    next_tasks: Option<(Vec<String>, Vec<String>)>,
    asked: Option<Token>,
    is_paused: bool,
}

struct Simulation {
    rig: Rig,
    rng: ChaCha8Rng,
    clients: Vec<Client>,
    ids: usize,
    partitions: usize,
    /// Version of the cluster metadata.
    version: i64,
    /// Number of active tasks that moved between clients, to prove that the simulation is active.
    moves: usize,
}

impl Simulation {
    fn new(seed: u64, config: GroupConfig) -> Self {
        let threads = [("one", None), ("one", None), ("two", None), ("two", Some("i")), ("three", None)];
        let client = |(process, instance)| Client {
            process,
            instance,
            id: String::new(),
            epoch: 0,
            active: Vec::new(),
            standby: Vec::new(),
            next_tasks: None,
            asked: None,
            is_paused: false,
        };
        let mut simulation = Self {
            rig: Rig::with(config),
            rng: ChaCha8Rng::seed_from_u64(seed),
            clients: threads.map(client).into(),
            ids: 0,
            partitions: 3,
            version: 0,
            moves: 0,
        };
        simulation.publish_topics();
        simulation
    }

    fn publish_topics(&mut self) {
        self.version += 1;
        let configs = vec![("streams.num.standby.replicas", "1")];
        let topics = TOPICS.map(|topic| (topic, self.partitions));
        self.rig.set_streams_topics(self.version, &topics, configs);
    }

    fn below(&mut self, end: u64) -> u64 {
        self.rng.next_u64() % end
    }

    fn step(&mut self) {
        let at = self.below(self.clients.len() as u64) as usize;
        match self.below(200) {
            0..130 => self.act(at),
            130..132 => self.clients[at].is_paused = true,
            132..140 => self.clients[at].is_paused = false,
            140..142 => self.restart(at),
            142..144 => self.leave(at),
            // The client stops waiting, so the response is lost.
            144..146 => self.clients[at].asked = None,
            146..176 => self.replicate_one(),
            176..178 => self.rig.fail(ErrorCode::NOT_ENOUGH_REPLICAS),
            178 => self.move_coordinator(),
            179 if self.partitions < 6 => {
                self.partitions += 1;
                self.publish_topics();
            }
            180..199 => {
                let ms = self.below(1500);
                self.rig.advance(ms);
            }
            _ => {
                let ms = self.below(50_000);
                self.rig.advance(ms);
            }
        }
        self.deliver();
        self.check_owners();
    }

    fn act(&mut self, at: usize) {
        if self.clients[at].is_paused || self.clients[at].asked.is_some() {
            return;
        }
        if self.clients[at].id.is_empty() {
            self.ids += 1;
            self.clients[at].id = format!("m{}", self.ids);
        }
        let client = &mut self.clients[at];
        if let Some((active, standby)) = client.next_tasks.take() {
            self.moves += active.iter().filter(|task| !client.active.contains(task)).count();
            client.active = active;
            client.standby = standby;
        }
        let heartbeat = match client.epoch {
            0 => Heartbeat::join(&client.id),
            epoch => Heartbeat::quiet(&client.id, epoch).owning(&client.active, &client.standby),
        };
        let mut heartbeat = heartbeat.process(client.process);
        heartbeat.0.instance_id = client.instance.map(Into::into);
        self.clients[at].asked = Some(self.rig.send_streams_heartbeat(heartbeat));
    }

    fn restart(&mut self, at: usize) {
        let Client { process, instance, .. } = self.clients[at];
        self.clients[at] = Client {
            process,
            instance,
            id: String::new(),
            epoch: 0,
            active: Vec::new(),
            standby: Vec::new(),
            next_tasks: None,
            asked: None,
            is_paused: false,
        };
    }

    fn leave(&mut self, at: usize) {
        let client = &self.clients[at];
        if client.epoch > 0 {
            let mut heartbeat = Heartbeat::quiet(&client.id, if client.instance.is_some() { -2 } else { -1 });
            heartbeat.0.instance_id = client.instance.map(Into::into);
            self.rig.send_streams_heartbeat(heartbeat);
        }
        self.restart(at);
    }

    fn deliver(&mut self) {
        while let Some((token, response)) = self.rig.answers.pop_first() {
            let waits = |client: &Client| client.asked == Some(token);
            let Some(at) = self.clients.iter().position(waits) else { continue };
            self.clients[at].asked = None;
            match response {
                GroupResponse::StreamsHeartbeat(response, _) => self.on_heartbeat(at, &response),
                other => panic!("{other:?}"),
            }
            self.check_owners();
        }
    }

    fn on_heartbeat(&mut self, at: usize, response: &StreamsGroupHeartbeatResponse) {
        match ErrorCode(response.error_code) {
            ErrorCode::NONE => {}
            ErrorCode::UNRELEASED_INSTANCE_ID
            | ErrorCode::COORDINATOR_NOT_AVAILABLE
            | ErrorCode::NOT_COORDINATOR => return,
            ErrorCode::UNKNOWN_MEMBER_ID
            | ErrorCode::FENCED_MEMBER_EPOCH
            | ErrorCode::FENCED_INSTANCE_ID
            | ErrorCode::GROUP_ID_NOT_FOUND => return self.restart(at),
            other => panic!("client {at} was refused with {other}: {:?}", response.error_message),
        }
        let outcome = outcome_of(response);
        let client = &mut self.clients[at];
        client.epoch = outcome.epoch;
        client.next_tasks = outcome.tasks.or(client.next_tasks.take());
    }

    /// Checks that no task has two active owners, and that no process runs a task twice. Clients that were removed from
    /// the group but do not know it yet are ignored.
    fn check_owners(&self) {
        let Some(Group::Streams(group)) = self.rig.shard.groups.get("wc") else { return };
        let (mut active, mut in_process) = (BTreeSet::new(), BTreeSet::new());
        for client in self.clients.iter().filter(|client| group.member(&client.id).is_ok()) {
            for task in &client.active {
                assert!(active.insert(task), "task {task} has two owners, one is {}", client.id);
            }
            for task in client.active.iter().chain(&client.standby) {
                let is_first = in_process.insert((client.process, task));
                assert!(is_first, "process {} runs task {task} twice", client.process);
            }
        }
    }

    fn replicate_one(&mut self) {
        if let Some((id, records)) = self.rig.appends.pop_front() {
            self.rig.log.extend(records);
            self.rig.shard.appended(id, Ok(()), self.rig.now);
            self.rig.drain();
        }
    }

    /// Moves the coordinator to another broker. Only the first part of the pending appends reaches the log.
    fn move_coordinator(&mut self) {
        let kept = self.below(self.rig.appends.len() as u64 + 1) as usize;
        for (_, records) in std::mem::take(&mut self.rig.appends).into_iter().take(kept) {
            self.rig.log.extend(records);
        }
        self.rig.shard.unload();
        self.rig.drain();
        self.deliver();
        let seed = self.rng.next_u64();
        self.rig.shard = self.rebuilt(seed);
        self.publish_topics();
    }

    fn rebuilt(&self, seed: u64) -> GroupShard {
        let mut shard = GroupShard::new(GroupConfig::default(), seed);
        for (key, value) in &self.rig.log {
            let record = Replayed { key, value: value.as_deref(), producer: None };
            shard.replay(record).expect("own records are well formed");
        }
        shard.loaded(self.rig.now);
        shard
    }

    /// Checks that a replay of the log gives the same group as in the shard.
    fn check_replay(&self) {
        if !self.rig.appends.is_empty() {
            return;
        }
        let again = self.rebuilt(0);
        if let Some(Group::Streams(live)) = self.rig.shard.groups.get("wc") {
            let Some(Group::Streams(again)) = again.groups.get("wc") else {
                panic!("the group is not recorded")
            };
            assert!(live.is_recorded_like(again), "{live:?}\n{again:?}");
        }
    }

    /// Stops all faults and lets the members share all tasks.
    fn heal(&mut self) {
        for _ in 0..400 {
            for at in 0..self.clients.len() {
                self.clients[at].is_paused = false;
                self.act(at);
                self.rig.replicate();
                self.deliver();
            }
            self.rig.advance(500);
            self.rig.replicate();
            self.deliver();
        }
        let count =
            |tasks: fn(&Client) -> &Vec<String>| self.clients.iter().map(|c| tasks(c).len()).sum::<usize>();
        let state: Vec<_> = self.clients.iter().map(|c| (&c.id, c.epoch, &c.active, &c.standby)).collect();
        // Both subtopologies have active tasks, but only one has state and thus standby tasks.
        assert_eq!(count(|client| &client.active), 2 * self.partitions, "{state:?}");
        assert_eq!(count(|client| &client.standby), self.partitions, "{state:?}");
        self.check_owners();
    }
}

fn run(seed: u64, config: GroupConfig) -> Simulation {
    let mut simulation = Simulation::new(seed, config);
    for step in 0..STEPS {
        simulation.step();
        if step % 8 == 0 {
            simulation.check_replay();
        }
    }
    simulation.heal();
    simulation
}

#[test]
fn no_task_has_two_owners_under_random_faults() {
    let mut moves = 0;
    for seed in 0..SEEDS {
        let outcome = std::panic::catch_unwind(|| run(seed, GroupConfig::default()));
        let Ok(simulation) = outcome else { panic!("seed {seed} failed") };
        moves += simulation.moves;
    }
    // Without enough moves, the simulation would prove nothing.
    assert!(moves > 20 * SEEDS as usize, "{moves} moves in {SEEDS} runs");
}
