//! Runs the simulation with many seeds: the guarantees of KRaft hold, planted bugs are detected, and the same seed
//! gives the same run.
//!
//! `SEED=n` runs only the seed n, and `SEEDS=n` sets the number of seeds.

use super::operator::Membership;
use super::sim::{Plan, Sim};
use crate::{Mutants, Timers};

fn plan(seed: u64, mutants: Mutants) -> Plan {
    let shapes = [(3, 0), (3, 1), (5, 0), (1, 1), (2, 1), (3, 2), (4, 0)];
    let (voters, observers) = shapes[(seed / 2 % shapes.len() as u64) as usize];
    let (timers, chaos_ms) = match seed % 2 {
        0 => (Timers::fast(), 4_000),
        _ => (Timers::real(), 30_000),
    };
    let portion = [1, 10, 2, 100][(seed / 14 % 4) as usize];
    Plan { voters, observers, membership: Membership::Fixed, timers, mutants, portion, chaos_ms }
}

/// Returns a plan in which the voters change.
fn plan_with_changes(seed: u64, mutants: Mutants) -> Plan {
    let fixed = plan(seed, mutants);
    let membership = if seed.is_multiple_of(3) { Membership::Upgraded } else { Membership::Dynamic };
    Plan { membership, observers: fixed.observers + 1, ..fixed }
}

#[expect(clippy::disallowed_methods, reason = "environment variables select the seeds")]
fn number(name: &str) -> Option<u64> {
    std::env::var(name).ok()?.parse().ok()
}

/// Runs the plans of all selected seeds, and returns the finished simulations one by one.
fn run_seeds(plan: fn(u64, Mutants) -> Plan, count: u64) -> impl Iterator<Item = Sim> {
    let seeds = match number("SEED") {
        Some(seed) => seed..seed + 1,
        None => {
            0..number("SEEDS").unwrap_or(if option_env!("KR_TEST_LONG").is_some() {
                count
            } else {
                count / 7
            })
        }
    };
    seeds.map(move |seed| {
        let mut sim = Sim::new(plan(seed, Mutants::default()), seed);
        if let Err(broken) = sim.run() {
            panic!("seed {seed} at {} ms: {broken}", sim.now_ms());
        }
        sim
    })
}

#[test]
fn guarantees_hold_under_faults() {
    run_seeds(plan, 200).for_each(drop);
}

#[test]
fn guarantees_hold_while_voters_change() {
    let (mut runs, mut added, mut removed, mut replaced) = (0, 0, 0, 0);
    for sim in run_seeds(plan_with_changes, 100) {
        runs += 1;
        added += sim.changes.confirmed.0;
        removed += sim.changes.confirmed.1;
        replaced += sim.changes.replaced_disks() as u64;
    }
    let counts = format!("{runs} runs added {added} voters, removed {removed} and replaced {replaced} disks");
    assert!(runs < 100 || added.min(removed).min(replaced) >= runs / 2, "{counts}");
}

#[test]
fn same_seed_gives_same_trace() {
    for seed in 0..4 {
        let trace = || {
            let mut sim = Sim::new(plan(seed, Mutants::default()), seed);
            sim.run().expect("the guarantees hold");
            (sim.trace, sim.events, sim.committed.len())
        };
        assert_eq!(trace(), trace(), "seed {seed}");
    }
}

fn assert_detected(name: &str, mutants: Mutants) {
    assert_detected_in(plan, name, mutants);
}

fn assert_detected_in(plan: fn(u64, Mutants) -> Plan, name: &str, mutants: Mutants) {
    let seeds = number("SEEDS").unwrap_or(200) * 5;
    // Two bugs are rarely detected, so the seeds that are known to detect them come first.
    let is_detected =
        [362, 47].into_iter().chain(0..seeds).any(|seed| Sim::new(plan(seed, mutants), seed).run().is_err());
    assert!(is_detected, "{name} was not detected within {seeds} seeds");
}

#[test]
fn detects_commits_without_a_record_of_the_current_epoch() {
    assert_detected("hw_ignores_own_epoch", Mutants { hw_ignores_own_epoch: true, ..Mutants::default() });
}

#[test]
fn detects_votes_that_are_not_persisted() {
    assert_detected("vote_not_persisted", Mutants { vote_not_persisted: true, ..Mutants::default() });
}

#[test]
fn detects_two_votes_in_one_epoch() {
    assert_detected("votes_twice", Mutants { votes_twice: true, ..Mutants::default() });
}

#[test]
fn detects_votes_for_candidates_with_an_outdated_log() {
    assert_detected("votes_ignore_log", Mutants { votes_ignore_log: true, ..Mutants::default() });
}

#[test]
fn detects_commits_before_the_leaders_flush() {
    assert_detected(
        "leader_counts_unflushed",
        Mutants { leader_counts_unflushed: true, ..Mutants::default() },
    );
}

#[test]
fn detects_fetches_before_a_voters_flush() {
    assert_detected("fetches_before_flush", Mutants { fetches_before_flush: true, ..Mutants::default() });
}

#[test]
fn detects_leaders_that_stay_without_a_majority() {
    assert_detected("keeps_leading_alone", Mutants { keeps_leading_alone: true, ..Mutants::default() });
}

#[test]
fn detects_bugs_in_changes_of_the_voters() {
    let none = Mutants::default();
    for (name, mutants) in [
        ("voter_changes_overlap", Mutants { voter_changes_overlap: true, ..none }),
        ("changes_voters_before_commit", Mutants { changes_voters_before_commit: true, ..none }),
        ("truncation_keeps_voters", Mutants { truncation_keeps_voters: true, ..none }),
        ("snapshot_keeps_voters", Mutants { snapshot_keeps_voters: true, ..none }),
        ("votes_ignore_directory", Mutants { votes_ignore_directory: true, ..none }),
        ("fetches_ignore_directory", Mutants { fetches_ignore_directory: true, ..none }),
        ("removed_leader_counts_itself", Mutants { removed_leader_counts_itself: true, ..none }),
        ("removed_leader_stays", Mutants { removed_leader_stays: true, ..none }),
    ] {
        assert_detected_in(plan_with_changes, name, mutants);
    }
}

/// Runs without faults until all nodes follow a leader, kills the leader, and returns the milliseconds until the next
/// leader has committed its first record.
fn failover_ms(seed: u64, voters: i32) -> u64 {
    let plan = Plan {
        voters,
        portion: 10,
        observers: 0,
        membership: Membership::Fixed,
        timers: Timers::fast(),
        mutants: Mutants::default(),
        chaos_ms: 0,
    };
    let mut sim = Sim::new(plan, seed);
    sim.end_long_delays();
    sim.run_until(5_000_000, |sim| sim.is_agreed() && sim.leader().is_some()).expect("the guarantees hold");
    let killed = sim.leader().expect("a leader is elected at start");
    let settled = (sim.now_ms() + 300) * 1000;
    sim.run_until(settled, |_| false).expect("the guarantees hold");
    let before = sim.now_ms();
    sim.crash(killed, 10_000_000);
    sim.run_until((before + 5_000) * 1000, |sim| sim.leader().is_some()).expect("the guarantees hold");
    sim.now_ms() - before
}

#[test]
fn killed_leader_is_replaced_within_100_ms_with_hints() {
    for voters in [3, 5] {
        let mut times: Vec<u64> = (0..100).map(|seed| failover_ms(seed, voters)).collect();
        times.sort_unstable();
        let (median, worst) = (times[50], times[99]);
        assert!(median <= 30 && worst <= 100, "{voters} voters: median {median} ms, worst {worst} ms");
    }
}
