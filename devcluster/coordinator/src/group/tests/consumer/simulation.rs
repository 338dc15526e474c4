//! Random simulation of one group with members of both protocols, slow and failing appends, and random delays.
//!
//! Members join, revoke partitions, restart, leave and pause. The coordinator moves, and topics get more partitions. At
//! any time, no partition may have two owners, and a replay of the log must give the state of the shard. At the end,
//! all faults stop and the group must recover.

use std::collections::BTreeSet;

use kr_wire::error_code::ErrorCode;
use kr_wire::messages::{ConsumerGroupHeartbeatResponse, JoinGroupResponse, SyncGroupResponse};
use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::{Rng, SeedableRng};

use super::migrating::{embedded, partitions_of};
use super::{Heartbeat, assignment, records_of};
use crate::group::any_group::Group;
use crate::group::tests::{Join, Rig};
use crate::{GroupConfig, GroupResponse, GroupShard, Mutants, Replayed, Token};

const STEPS: usize = 1_000;
const SEEDS: u64 = if option_env!("KR_TEST_LONG").is_some() { 200 } else { 12 };

/// Request whose response the client waits for.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Asked {
    Nothing,
    Heartbeat(Token),
    Join(Token),
    Sync(Token, i32),
}

struct Client {
    speaks_classic: bool,
    instance: Option<&'static str>,
    id: String,
    /// Member epoch or generation. 0 if the client is not in the group.
    epoch: i32,
    owned: BTreeSet<i32>,
    asked: Asked,
    is_paused: bool,
}

struct Simulation {
    rig: Rig,
    rng: ChaCha8Rng,
    clients: Vec<Client>,
    ids: usize,
    partitions: usize,
    /// Number of partitions that moved between clients, to prove that the simulation is active.
    moves: usize,
}

impl Simulation {
    fn new(seed: u64, config: GroupConfig) -> Self {
        let kinds = [(false, None), (false, None), (false, Some("a")), (true, None), (true, Some("b"))];
        let client = |(speaks_classic, instance)| Client {
            speaks_classic,
            instance,
            id: String::new(),
            epoch: 0,
            owned: BTreeSet::new(),
            asked: Asked::Nothing,
            is_paused: false,
        };
        let mut simulation = Self {
            rig: Rig::with(config),
            rng: ChaCha8Rng::seed_from_u64(seed),
            clients: kinds.map(client).into(),
            ids: 0,
            partitions: 4,
            moves: 0,
        };
        simulation.rig.set_topics(4, &[("t", 4)]);
        simulation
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
            144..146 => self.clients[at].asked = Asked::Nothing,
            146..176 => self.replicate_one(),
            176..178 => self.rig.fail(ErrorCode::NOT_ENOUGH_REPLICAS),
            178 => self.move_coordinator(),
            179 if self.partitions < 9 => {
                self.partitions += 1;
                self.rig.set_topics(self.partitions as i64, &[("t", self.partitions)]);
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
    }

    fn act(&mut self, at: usize) {
        let client = &self.clients[at];
        if client.is_paused || client.asked != Asked::Nothing {
            return;
        }
        if client.speaks_classic {
            return match client.epoch {
                0 => self.join(at),
                generation => {
                    let id = client.id.clone();
                    if !self.is_changing() {
                        let error = self.rig.heartbeat(&id, generation);
                        self.react(at, error);
                    }
                }
            };
        }
        if client.id.is_empty() {
            self.ids += 1;
            self.clients[at].id = format!("m{}", self.ids);
        }
        let client = &self.clients[at];
        let owned: Vec<String> = client.owned.iter().map(|index| format!("t-{index}")).collect();
        let owned: Vec<&str> = owned.iter().map(String::as_str).collect();
        let mut heartbeat = Heartbeat::join(&client.id).by(&client.id, client.epoch).owning(&owned);
        heartbeat.request.instance_id = client.instance.map(Into::into);
        self.clients[at].asked = Asked::Heartbeat(self.rig.send_heartbeat(heartbeat));
    }

    /// Returns true if the group has a pending change.
    fn is_changing(&self) -> bool {
        self.rig.shard.changes.contains_key("g")
    }

    /// Classic clients in this test revoke all partitions before they join.
    fn join(&mut self, at: usize) {
        let client = &mut self.clients[at];
        client.owned.clear();
        let mut join = Join::new().member(&client.id).session_timeout(30_000).rebalance_timeout(20_000);
        if let Some(instance) = client.instance {
            join = join.instance(instance);
        }
        client.asked = Asked::Join(self.rig.join(join));
    }

    fn restart(&mut self, at: usize) {
        let client = &mut self.clients[at];
        client.id = String::new();
        client.epoch = 0;
        client.owned.clear();
        client.asked = Asked::Nothing;
    }

    fn leave(&mut self, at: usize) {
        let client = &self.clients[at];
        if !client.speaks_classic && client.epoch > 0 {
            let mut heartbeat = Heartbeat::quiet(&client.id, if client.instance.is_some() { -2 } else { -1 });
            heartbeat.request.instance_id = client.instance.map(Into::into);
            self.rig.send_heartbeat(heartbeat);
        }
        self.restart(at);
    }

    fn deliver(&mut self) {
        while let Some((token, response)) = self.rig.answers.pop_first() {
            let waits = |client: &Client| match client.asked {
                Asked::Heartbeat(asked) | Asked::Join(asked) | Asked::Sync(asked, _) => asked == token,
                Asked::Nothing => false,
            };
            let Some(at) = self.clients.iter().position(waits) else { continue };
            let asked = std::mem::replace(&mut self.clients[at].asked, Asked::Nothing);
            match (asked, response) {
                (_, GroupResponse::ConsumerHeartbeat(response)) => self.on_heartbeat(at, &response),
                (_, GroupResponse::Join(response)) => self.on_join(at, &response),
                (Asked::Sync(_, generation), GroupResponse::Sync(response)) => {
                    self.on_sync(at, generation, &response);
                }
                other => panic!("{other:?}"),
            }
            self.check_owners();
        }
    }

    fn on_heartbeat(&mut self, at: usize, response: &ConsumerGroupHeartbeatResponse) {
        match ErrorCode(response.error_code) {
            ErrorCode::NONE => {}
            error => return self.react(at, error),
        }
        let client = &mut self.clients[at];
        client.epoch = response.member_epoch;
        if let Some(assigned) = assignment(response) {
            let assigned: BTreeSet<i32> = assigned.into_values().flatten().collect();
            self.moves += assigned.difference(&client.owned).count();
            client.owned = assigned;
        }
    }

    fn on_join(&mut self, at: usize, response: &JoinGroupResponse) {
        match ErrorCode(response.error_code) {
            ErrorCode::NONE => {}
            ErrorCode::MEMBER_ID_REQUIRED => {
                self.clients[at].id = response.member_id.to_string();
                return self.join(at);
            }
            error => return self.react(at, error),
        }
        let id = response.member_id.to_string();
        // The leader of a classic group distributes the partitions.
        let members: Vec<&str> = response.members.iter().map(|member| member.member_id.as_str()).collect();
        let share = |nth: usize| -> Vec<u8> {
            let all = 0..u8::try_from(self.partitions).expect("few");
            all.filter(|partition| usize::from(*partition) % members.len() == nth).collect()
        };
        let parts = members.iter().enumerate().map(|(nth, member)| (*member, embedded(&share(nth))));
        let parts: Vec<_> = parts.collect();
        let token = self.rig.sync_bytes(&id, response.generation_id, &parts);
        self.clients[at].id = id;
        self.clients[at].asked = Asked::Sync(token, response.generation_id);
    }

    fn on_sync(&mut self, at: usize, generation: i32, response: &SyncGroupResponse) {
        match ErrorCode(response.error_code) {
            ErrorCode::NONE => {}
            error => return self.react(at, error),
        }
        let client = &mut self.clients[at];
        client.epoch = generation;
        client.owned = partitions_of(&response.assignment);
        self.moves += client.owned.len();
    }

    fn react(&mut self, at: usize, error: ErrorCode) {
        let client = &mut self.clients[at];
        match error {
            ErrorCode::NONE
            | ErrorCode::UNRELEASED_INSTANCE_ID
            | ErrorCode::COORDINATOR_NOT_AVAILABLE
            | ErrorCode::NOT_COORDINATOR => {}
            ErrorCode::REBALANCE_IN_PROGRESS | ErrorCode::ILLEGAL_GENERATION => client.epoch = 0,
            ErrorCode::UNKNOWN_MEMBER_ID
            | ErrorCode::FENCED_MEMBER_EPOCH
            | ErrorCode::FENCED_INSTANCE_ID
            | ErrorCode::GROUP_ID_NOT_FOUND => self.restart(at),
            other => panic!("client {at} was refused with {other}"),
        }
    }

    /// Checks that no partition has two owners. Clients that were removed from the group but do not know it yet are
    /// ignored.
    fn check_owners(&self) {
        let is_member = |client: &Client| match self.rig.shard.groups.get("g") {
            Some(Group::Consumer(group)) => group.member(&client.id).is_ok(),
            Some(Group::Classic(group)) => {
                group.generation() == client.epoch && group.members().any(|member| *member.id == *client.id)
            }
            _ => false,
        };
        let mut owned = BTreeSet::new();
        for client in self.clients.iter().filter(|client| is_member(client)) {
            for partition in &client.owned {
                assert!(
                    owned.insert(*partition),
                    "partition {partition} has two owners, one is {}",
                    client.id
                );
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
        self.rig.set_topics(self.partitions as i64, &[("t", self.partitions)]);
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

    /// Checks that a replay of the log gives the same consumer group as in the shard.
    fn check_replay(&self) {
        if !self.rig.appends.is_empty() {
            return;
        }
        let again = self.rebuilt(0);
        if let Some(Group::Consumer(live)) = self.rig.shard.groups.get("g") {
            let Some(Group::Consumer(again)) = again.groups.get("g") else {
                panic!("the group is not recorded")
            };
            assert_eq!(records_of("g", live), records_of("g", again));
        }
    }

    /// Stops all faults and lets the members share all partitions.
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
        let owned: usize = self.clients.iter().map(|client| client.owned.len()).sum();
        let state: Vec<_> =
            self.clients.iter().map(|client| (&client.id, client.epoch, &client.owned)).collect();
        assert_eq!(owned, self.partitions, "{state:?}");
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
fn no_partition_has_two_owners_under_random_faults() {
    let mut moves = 0;
    for seed in 0..SEEDS {
        let outcome = std::panic::catch_unwind(|| run(seed, GroupConfig::default()));
        let Ok(simulation) = outcome else { panic!("seed {seed} failed") };
        moves += simulation.moves;
    }
    // Without enough moves, the simulation would prove nothing.
    assert!(moves > 20 * SEEDS as usize, "{moves} moves in {SEEDS} runs");
}

#[test]
fn detects_partitions_that_move_before_their_revocation() {
    let mutants = Mutants { revocation_not_awaited: true, ..Mutants::default() };
    let is_noticed = |seed| {
        let config = GroupConfig { mutants, ..GroupConfig::default() };
        std::panic::catch_unwind(|| run(seed, config)).is_err()
    };
    assert!((0..20).any(is_noticed));
}
