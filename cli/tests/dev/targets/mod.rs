//! Runs changes with random combinations of the options, variables and files that select a cluster.
//!
//! A model predicts the target among three clusters and their schema registries, or a refusal. The change must happen
//! there and nowhere else. The dry run, the question, the journal and the TUI's header must name that target.
//! [`credentials`] checks which server receives which password.
//!
//! `KR_TEST_SEEDS=0..200` selects other seeds.

mod case;
mod clusters;
mod credentials;
mod invocation;
mod model;
mod recorder;
mod terminal;
mod wording;

use std::collections::BTreeSet;
use std::panic::{AssertUnwindSafe, catch_unwind};

use rand::SeedableRng;
use rand::rngs::StdRng;

use self::case::{Case, Cluster, Command};
use self::clusters::{Clusters, Resource};
use self::invocation::Invocation;
use self::model::{Prediction, Refusal, predict};
use self::wording::Wording;
use crate::{seeds, words};

const SEEDS: u64 = 4;

#[test]
fn change_goes_only_to_the_predicted_target_and_names_it() {
    let mut failures = Vec::new();
    for seed in seeds(0..SEEDS) {
        let clusters = Clusters::start();
        for (number, case) in draw_cases(seed).iter().enumerate() {
            let name = format!("seed{seed}-case{number:02}");
            let invocation = Invocation::new(&clusters, case, &name);

            // Cases do not depend on each other, so one run can report all that fail.
            if let Err(panic) = catch_unwind(AssertUnwindSafe(|| check(&invocation))) {
                let message = panic.downcast_ref::<String>().map_or("", String::as_str);
                failures.push(format!("{name}: {}\n{message}\n{case:?}", invocation.describe()));
            }
        }
    }
    assert!(failures.is_empty(), "{} cases failed\n\n{}", failures.len(), failures.join("\n\n"));
}

/// Draws cases for each command, until there is one that must succeed.
fn draw_cases(seed: u64) -> Vec<Case> {
    let mut random = StdRng::seed_from_u64(seed);
    let mut cases = Vec::new();
    for command in Command::draw_all(&mut random) {
        loop {
            let case = Case::draw(&mut random, command);
            let must_succeed = command == Command::DevRun || predict(&case).refusals.is_empty();
            cases.push(case);
            if must_succeed {
                break;
            }
        }
    }
    cases
}

fn check(invocation: &Invocation<'_>) {
    create_resources_to_delete(invocation);
    let before = invocation.clusters.inventory();

    match invocation.case.command {
        Command::DevRun => check_dev_run(invocation, &before),
        Command::Tui => check_tui(invocation, &before),
        _ => check_command(invocation, &before),
    }
}

/// Creates the topic or subject in all clusters, so that a deletion in the wrong one would succeed.
fn create_resources_to_delete(invocation: &Invocation<'_>) {
    for cluster in Cluster::ALL {
        match invocation.case.command {
            Command::DeleteTopic | Command::KafkaScript | Command::Tui => {
                invocation.clusters.create_topic(cluster, invocation.name);
            }
            Command::DeleteSchema => invocation.clusters.register(cluster, invocation.name),
            _ => {}
        }
    }
}

fn check_command(invocation: &Invocation<'_>, before: &BTreeSet<Resource>) {
    let case = invocation.case;
    let prediction = predict(case);

    let dry_run = invocation.run(&["--dry-run"]);
    let outcome =
        if case.is_at_terminal { terminal::confirm(invocation) } else { invocation.run(&["--yes"]) };

    assert_changes(invocation, before, &expected_changes(invocation, &prediction), &outcome.shown);
    let codes = expected_exit_codes(case.command, &prediction.refusals);
    assert!(codes.contains(&outcome.code), "exit code {}, not {codes:?}:\n{}", outcome.code, outcome.shown);
    let is_in_doubt =
        [Refusal::IgnoredOption, Refusal::IgnoredProject].iter().any(|it| prediction.refusals.contains(it));
    if prediction.is_usage_error() || is_in_doubt {
        assert!(codes.contains(&dry_run.code), "the dry run:\n{}", dry_run.shown);
        return;
    }

    assert_eq!(dry_run.code, 0, "the dry run:\n{}", dry_run.shown);
    let wording = Wording::new(invocation, &prediction);
    wording.assert_in_question(&dry_run.shown);
    if prediction.refusals.is_empty() {
        wording.assert_in_question(&outcome.shown);
        assert_in_journal(invocation, &wording);
        assert_origin_of_copy(invocation, &prediction);
    }
}

fn check_tui(invocation: &Invocation<'_>, before: &BTreeSet<Resource>) {
    let prediction = predict(invocation.case);

    let session = terminal::delete_in_tui(invocation);

    let dialog = session.dialog.unwrap_or_default();
    assert_changes(invocation, before, &expected_changes(invocation, &prediction), &dialog);
    assert_eq!(session.code, if prediction.is_usage_error() { 2 } else { 0 }, "exit code of the TUI");
    let Some(header) = session.header else { return };
    if prediction.refusals.contains(&Refusal::IgnoredOption) {
        return;
    }

    let wording = Wording::new(invocation, &prediction);
    assert_eq!(header.contains("DEV"), prediction.target.is_dev(), "DEV in the header:\n{header}");
    wording.assert_in_header(&header);
    if prediction.refusals.is_empty() {
        wording.assert_in_dialog(&dialog);
        assert_in_journal(invocation, &wording);
    }
}

fn check_dev_run(invocation: &Invocation<'_>, before: &BTreeSet<Resource>) {
    let outcome = invocation.run(&[]);

    assert_changes(invocation, before, &BTreeSet::new(), &outcome.shown);
    assert_eq!(outcome.code, 0, "{}", outcome.shown);
    let listed = outcome.shown.lines().filter(|line| *line == invocation.name).count();
    assert_eq!(listed, 2, "the temporary cluster lacks the topic or the subject:\n{}", outcome.shown);
}

/// Returns the topics and subjects that the command must create or delete.
fn expected_changes(invocation: &Invocation<'_>, prediction: &Prediction) -> BTreeSet<Resource> {
    if !prediction.refusals.is_empty() {
        return BTreeSet::new();
    }

    let name = invocation.name;
    let target = &prediction.target;
    if invocation.case.command.changes_only_schemas() {
        return [Resource::Subject(target.registry.unwrap().cluster, name.to_owned())].into();
    }

    let mut changes = BTreeSet::from([Resource::Topic(target.brokers.cluster, name.to_owned())]);
    if let Some(copy) = prediction.schema_copy() {
        changes.insert(Resource::Subject(copy.to, format!("{name}-value")));
    }
    changes
}

fn expected_exit_codes(command: Command, refusals: &[Refusal]) -> Vec<i32> {
    if refusals.is_empty() {
        return vec![0];
    }
    if command == Command::KafkaScript {
        return vec![1];
    }
    refusals.iter().map(|refusal| if refusal.is_usage_error() { 2 } else { 6 }).collect()
}

fn assert_changes(
    invocation: &Invocation<'_>,
    before: &BTreeSet<Resource>,
    expected: &BTreeSet<Resource>,
    shown: &str,
) {
    let changed = before ^ &invocation.clusters.inventory();
    assert!(changed == *expected, "changed {changed:?} instead of {expected:?}:\n{shown}");
}

fn assert_in_journal(invocation: &Invocation<'_>, wording: &Wording) {
    let table = invocation.clusters.user.done(&words("journal --limit 1"));
    assert!(table.contains(invocation.name), "the journal lacks the change:\n{table}");
    wording.assert_in_journal(&table);
}

/// Checks that a copied record and its schema have come from the predicted cluster and registry.
fn assert_origin_of_copy(invocation: &Invocation<'_>, prediction: &Prediction) {
    let Some(source) = prediction.copied_from else { return };
    let clusters = invocation.clusters;

    let address = clusters.address(prediction.target.brokers.cluster);
    let record = clusters.user.done(&["consume", invocation.name, "-b", address]);
    assert!(record.contains(source.brokers.cluster.name()), "{record:?} is not from {:?}", source.brokers);

    if let Some(copy) = prediction.schema_copy() {
        let schema_name = clusters.schema_name(copy.to, &format!("{}-value", invocation.name));
        assert_eq!(schema_name, copy.from.name(), "the schema is from another registry");
    }
}
