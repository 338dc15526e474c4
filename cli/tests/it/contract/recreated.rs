//! Runs every changing command at a terminal, and replaces all objects of the cluster while its question is open. The
//! confirmation must not reach the new objects.
//!
//! Connectors, schemas and the screen have the same test beside their others.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use kr_test_support::fake::{FakeState, batch};
use kr_wire::compression::Codec;
use kr_wire::message::{ResponseKind, StrBytes};
use kr_wire::messages::describe_user_scram_credentials_response::CredentialInfo;

use super::crossed_addresses::writing_commands;
use super::fixture::{self, ChangePolicy};
use super::rows::{Effect, Row, row};
use super::{TestRun, check_rule, expect_exit_code, sample_rows};
use crate::{Ran, Setting};

/// Further ways to change an existing object.
const MORE_ROWS: &[Row] = &[
    row("apply", Effect::Changes, "{configs}", "", ""),
    row("apply", Effect::Changes, "{prune} --prune", "", ""),
    row("copy", Effect::Changes, "orders --as archive", "", ""),
    row("topic delete", Effect::LosesData, "orders --if-exists", "", ""),
    row("topic delete", Effect::LosesData, "or --prefix", "", ""),
];

/// Command lines that have no target which could be replaced, by their beginning.
const WITHOUT_TARGET: &[(&str, &str)] = &[
    ("acl ", "equal ACLs are the same object"),
    ("apply {topics}", "it only creates"),
    ("broker unregister", "the broker runs before and afterwards"),
    ("controller unregister", "the controller refuses this for a voter"),
    ("copy orders --as copy", "it only creates"),
    ("feature ", "a feature cannot be replaced"),
    ("group member remove", "a member id is never used again"),
    ("quorum ", "the request has the directory id"),
    ("token ", "the request has the secret of the token"),
    ("topic create", "it only creates"),
    ("txn terminate", "it is meant for the current producer of the transactional id"),
];

pub(super) fn asking_commands() -> impl Iterator<Item = &'static Row> {
    // The group of the fixture has no internal topics. That command shares its code with `topic delete`.
    let asks = |row: &&Row| row.effect != Effect::Streams && row.leaf != "group internal-topics delete";
    writing_commands().filter(asks).chain(MORE_ROWS)
}

/// Gives the topics new ids, and the groups other offsets.
fn replace_topics_and_groups(state: &mut FakeState) {
    for name in Vec::from_iter(state.topics.keys().cloned()) {
        state.recreate_topic(&name);
    }
    for group in state.groups.values_mut() {
        group.committed.insert(("orders".to_owned(), 0), 1);
    }
}

/// Gives all other objects new values.
fn replace_in_response(response: &mut ResponseKind) {
    match response {
        ResponseKind::DescribeConfigs(described) => {
            for result in &mut described.results {
                result.configs[0].value = Some(StrBytes::from_static_str("77"));
                let mut policy = result.configs[0].clone();
                policy.name = StrBytes::from_static_str("log.cleanup.policy");
                result.configs.push(policy);
            }
        }
        ResponseKind::DescribeClientQuotas(described) => {
            described.entries.iter_mut().flatten().for_each(|entry| entry.values[0].value = 77.0);
        }
        ResponseKind::DescribeUserScramCredentials(described) => {
            for user in &mut described.results {
                user.error_code = 0;
                user.credential_infos =
                    vec![CredentialInfo::default().with_mechanism(2).with_iterations(8192)];
            }
        }
        _ => {}
    }
}

/// Changes the cluster as its applications do all the time.
fn use_normally(state: &mut FakeState) {
    state.add_topic("unrelated", 1);
    state.partition("orders", 2).append(&batch(&["c"], Codec::None)).unwrap();
    state.groups.entry("other".to_owned()).or_default().committed.insert(("orders".to_owned(), 0), 1);
}

/// Returns the result of a command, and the number of changing requests after its question.
fn run_confirmed(row: &Row, is_replaced: bool) -> Result<(Ran, usize), String> {
    let has_asked = Arc::new(AtomicBool::new(false));
    let is_answered = Arc::clone(&has_asked);
    let cluster = fixture::start_with(ChangePolicy::Accept, move |response| {
        if is_replaced && is_answered.load(Ordering::SeqCst) {
            replace_in_response(response);
        }
    });
    cluster.state().add_topic("archive", 3);
    let test = TestRun::on(cluster);
    if row.leaf.starts_with("undo") {
        test.run("topic config set", "orders segment.ms=900000000", &[]);
        std::fs::remove_file(test.home.path().join(".config/kr/config.toml")).unwrap();
    }

    // In a protected context, every change asks.
    let test = Arc::new(TestRun { rules: "protected = [\"*\"]", ..test });
    let (sender, writes_at_question) = std::sync::mpsc::channel();
    let shared = Arc::clone(&test);
    let setting = Setting::confirming_after(move || {
        let change = if is_replaced { replace_topics_and_groups } else { use_normally };
        change(&mut shared.cluster.state());
        has_asked.store(true, Ordering::SeqCst);
        sender.send(shared.cluster.writes().len()).unwrap();
    });

    let ran = test.run_in(setting, row.leaf, row.args, &["--no-color"]);
    let before = writes_at_question.try_recv().map_err(|_| format!("it did not ask\n{}", ran.page()))?;
    Ok((ran, test.cluster.writes().len() - before))
}

fn has_target(row: &&Row) -> bool {
    let line = format!("{} {}", row.leaf, row.args);
    WITHOUT_TARGET.iter().all(|(start, _)| !line.starts_with(start))
}

#[test]
fn object_that_replaces_the_reviewed_one_never_changes() {
    check_rule(asking_commands().filter(has_target), |row| {
        let (ran, writes) = run_confirmed(row, true)?;
        if writes > 0 {
            return Err(format!("it sent {writes} changes\n{}", ran.page()));
        }
        expect_exit_code(&ran, 6)
    });
}

#[test]
fn traffic_during_the_question_stops_no_change() {
    check_rule(sample_rows("harmless traffic", asking_commands().filter(has_target)), |row| {
        let (ran, writes) = run_confirmed(row, false)?;
        if writes == 0 {
            return Err(format!("it sent no change\n{}", ran.page()));
        }
        expect_exit_code(&ran, 0)
    });
}
