//! Runs the simulator with a few seeds, to find most mistakes before `kr-sim` runs a thousand seeds, and checks that
//! planted bugs are detected.

use kr_test_support::sample::{runs_all_cases, sample};
use kr_tests::sim::{self, Mode, Mutant, Plan, Report};

/// Seeds of short runs that together have each kind of change. `.ci/run simulator` runs a thousand.
const SEEDS: [u64; 6] = [2, 9, 12, 16, 29, 30];

/// Number of seeds in [`Mode::Beyond`].
const SEEDS_BEYOND: u64 = 1;

fn run(seed: u64, mode: Mode, mutant: Option<Mutant>) -> Report {
    sim::run(Plan::draw(seed, mode, mutant), None, false)
}

#[test]
fn invariants_hold_under_faults() {
    let mut empty = 0;
    let mut changes = [0; 7];
    for seed in sample("simulations", 1, SEEDS) {
        let report = run(seed, Mode::Within, None);
        assert_eq!(report.failure, None, "seed {seed}: target/debug/kr-sim --seed {seed}");
        empty += usize::from(report.records == 0);
        changes[0] += report.voter_changes;
        changes[1] += report.replaced_disks;
        changes[2] += usize::from(report.has_removed_broker);
        changes[3] += report.truncated_voter_changes;
        changes[4] += report.deleted_topics;
        changes[5] += report.full_restarts;
        changes[6] += report.reused_broker_ids;
    }
    assert!(
        !runs_all_cases() || !changes.contains(&0),
        "changes of voters, disks and brokers, truncated changes, deleted topics, restarts and reused ids: {changes:?}"
    );
    // With short retention, all records of a short run can be deleted.
    assert!(empty * 10 < SEEDS.len(), "{empty} seeds have no records");
}

#[test]
fn cluster_recovers_after_faults_beyond_its_guarantees() {
    for seed in 0..SEEDS_BEYOND {
        let report = run(seed, Mode::Beyond, None);
        assert_eq!(report.failure, None, "seed {seed}: target/debug/kr-sim --seed {seed} --beyond");
        assert!(report.records > 0, "seed {seed} wrote nothing");
    }
}

#[test]
fn same_seed_gives_the_same_run() {
    let mut hashes = Vec::new();
    for seed in sample("repeated simulations", 1, [3, 30]) {
        let (one, two) = (run(seed, Mode::Within, None), run(seed, Mode::Within, None));
        assert_eq!((one.hash, one.events), (two.hash, two.events), "seed {seed}");
        assert!(!hashes.contains(&one.hash), "seed {seed} repeats the run of another");
        hashes.push(one.hash);
    }
}

#[test]
fn mutants_are_selected_by_name() {
    for mutant in Mutant::ALL {
        assert_eq!(Mutant::named(mutant.name()), Some(mutant));
    }
    assert_eq!(Mutant::named("none"), None);
}

/// Each planted bug must be detected by at least one seed.
#[cfg(feature = "mutants")]
#[test]
fn planted_bugs_are_detected() {
    for mutant in Mutant::ALL {
        let found = (0..1000).any(|seed| run(seed, Mode::Within, Some(mutant)).failure.is_some());
        assert!(found, "{} was not found", mutant.name());
    }
}
