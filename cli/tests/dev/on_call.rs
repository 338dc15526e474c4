//! Tests of the advice of the diagnosis, of what it does not call an alarm, and of the expectations of a context.

use std::process::Stdio;

use super::diagnosis::{Background, until_printed};
use super::{User, text, words};

/// Returns the entry of a cause in the output of `kr doctor` or `kr explain`.
fn entry<'a>(printed: &'a str, title: &str) -> &'a str {
    printed.split("\n\n").find(|entry| entry.contains(title)).unwrap_or_else(|| panic!("{printed}"))
}

#[test]
fn forgotten_group_is_a_note_and_its_advice_moves_only_the_lost_offset() {
    let user = User::new();
    user.done(&words("dev up -d --port 0 -n 1 --topic events:1 --topic invoices:1"));
    user.produce("events", 0..10);
    user.produce("invoices", 0..10);
    user.done(&words("group create ingest --topic events --topic invoices --to latest --yes"));
    user.produce("events", 10..20);
    user.done(&words("topic trim events --to 15 --yes"));

    let explained = user.done(&words("explain ingest"));
    let note = entry(&explained, "Note  Group ingest has lost records");
    let advice = note.split('`').nth(1).unwrap().strip_prefix("kr ").unwrap().replace("--dry-run", "--yes");
    user.done(&words(&advice));

    let committed = user.done(&words("offset list --group ingest --columns committed --no-headers"));
    assert_eq!(committed.split_whitespace().collect::<Vec<_>>(), ["15", "10"]);
}

#[test]
fn context_sets_the_allowed_lag_and_ignores_groups() {
    let user = User::new();
    let up = user.item(&words("dev up -d --port 0 -n 1 --topic orders:1"));
    user.produce_with(&["orders", "-T", "-1h"], 0..10);
    user.done(&words("group create billing --topic orders --to earliest"));
    user.done(&words(&format!(
        "context add ops -b {} --max-lag bill*=2h",
        up["bootstrap_servers"].as_str().unwrap()
    )));
    user.done(&words("explain billing -c ops"));

    user.done(&words("context edit ops --max-lag billing=5m"));
    for line in ["doctor", "pulse", "explain billing"] {
        until_printed(&user, &format!("{line} -c ops"), "Warning  Group billing is late");
    }

    user.done(&words("context edit ops --ignore-group bill*"));
    for line in ["doctor", "pulse", "explain"] {
        let printed = until_printed(&user, &format!("{line} -c ops"), "context ignores 1 group");
        assert!(!printed.contains("billing is"), "{printed}");
    }
    user.done(&words("explain --group billing -c ops --interval 1s"));
}

#[test]
fn group_with_members_is_late_after_twelve_minutes_whatever_its_client() {
    let user = User::new();
    user.done(&words("dev up -d --port 0 -n 1 --topic old:1 --topic new:1"));
    user.produce_with(&["old", "-T", "-24h"], 0..10);
    user.produce_with(&["new", "-T", "-3m"], 0..10);

    let mut members = Vec::new();
    for (group, topic, client) in [
        ("plain", "old", "app"),
        ("sink", "old", "connector-consumer-files-0"),
        ("streams", "old", "app-1-StreamThread-1-consumer"),
        ("recent", "new", "app"),
    ] {
        user.done(&words(&format!("group create {group} --topic {topic} --to earliest")));
        let line = format!("consume {topic} -F -g {group} -X client.id={client}");
        members.push(Background(user.command(&words(&line)).stdout(Stdio::null()).spawn().unwrap()));
        until_printed(&user, &format!("group describe {group}"), "Stable");
    }

    let printed = text(&user.kr(&["explain"]).stdout);
    for group in ["plain", "sink", "streams"] {
        entry(&printed, &format!("Warning  Group {group} is late"));
    }
    assert_eq!(printed.matches("Warning").count(), 3, "{printed}");
}

#[test]
fn lost_records_in_an_ignored_topic_do_not_hide_the_lag_in_another() {
    let user = User::new();
    user.done(&words("dev up -d --port 0 -n 1 --topic orders:1 --topic tmp.a:1"));
    user.produce_with(&["orders", "-T", "-1h"], 0..10);
    user.produce("tmp.a", 0..10);
    user.done(&words("group create billing --topic orders --topic tmp.a --to earliest"));
    user.done(&words("topic trim tmp.a --to 5 --yes"));
    user.done(&words("context edit dev --ignore-topic tmp.* --max-lag billing=5m"));

    // Each command observes the group for many seconds, so they run at once.
    let lines = ["doctor", "explain", "pulse -o wide", "explain --group billing --interval 1s"];
    let user = &user;
    let outputs = std::thread::scope(|scope| {
        let threads = lines.map(|line| scope.spawn(move || until_printed(user, line, "Warning  ")));
        threads.map(|thread| thread.join().unwrap())
    });

    for printed in outputs {
        assert!(
            entry(&printed, "Warning  ").contains("orders") && !printed.contains("tmp.a-0: "),
            "{printed}"
        );
        assert_eq!(printed.matches("Warning  ").count(), 1, "{printed}");
    }
}

#[test]
fn context_of_a_dev_cluster_keeps_the_advised_limit_and_refuses_other_changes() {
    let user = User::new();
    user.done(&words(&format!("dev up -d --port {} -n 1 --topic orders:1", super::lasting_port())));
    user.produce_with(&["orders", "-T", "-1h"], 0..10);
    user.done(&words("group create billing --topic orders --to earliest"));

    let note = user.done(&["explain", "-v"]);
    let advice =
        note.split('`').find(|part| part.contains("--max-lag")).unwrap().strip_prefix("kr ").unwrap();
    user.done(&words(advice));
    for other in ["--read-only", "-X client.id=a", "--unset managed_by"] {
        assert_eq!(user.fails(&words(&format!("{advice} {other}"))).0, 6, "{other}");
    }

    user.done(&words("dev down"));
    user.done(&words("dev up -d"));
    until_printed(&user, "explain", "Warning  Group billing is late");
}

#[test]
fn dead_broker_fits_a_small_terminal_and_a_new_topic_warns_of_it() {
    let user = User::new();
    user.done(&words("dev up -d --port 0 --topic orders:30:3"));
    user.done(&words("dev kill 3 --wait"));

    let printed = until_printed(&user, "pulse", "start an empty broker with the same id");
    assert!(printed.lines().map(|line| line.len().div_ceil(80).max(1)).sum::<usize>() < 24, "{printed}");
    assert!(user.done(&words("pulse -o wide")).contains("under-replicated\n"));

    let warnings = |line| text(&user.kr(&words(line)).stderr);
    assert!(warnings("topic create wide -r 3 --dry-run").contains("broker 3"));
    assert!(!warnings("topic create narrow -r 2 --dry-run").contains("broker 3"));
}

#[test]
fn election_warns_if_the_new_leader_does_not_answer() {
    let user = User::new();
    user.done(&words("dev up -d --port 0 --set auto.leader.rebalance.enable=false"));
    user.done(&words("topic create orders --assign 2:1:3"));
    user.done(&words("dev restart 2"));
    user.done(&words("wait --for isr-full --timeout 2m"));
    let elect = "partition leaders elect --preferred --all --dry-run";
    assert!(!text(&user.kr(&words(elect)).stderr).contains("does not answer"));

    user.done(&words("dev fault add --node 2 --from kr --close before"));
    until_printed(&user, elect, "and becomes the leader of 1 partition");
}

#[test]
fn broker_that_keeps_failing_is_an_alarm_while_it_works() {
    let user = User::new();
    let keep_leaders = "--set auto.leader.rebalance.enable=false";
    user.done(&words(&format!("dev up -d --port 0 --roles separate --topic orders:3:3 {keep_leaders}")));
    for _ in 0..3 {
        user.done(&words("dev kill 3 --wait"));
        user.done(&words("dev start 3"));
        user.done(&words("wait --for isr-full --timeout 2m"));
    }

    for line in ["doctor", "pulse", "explain 3"] {
        until_printed(&user, line, "Warning  Broker 3 keeps failing and returning");
    }

    // Only the metadata log shows the failures, so it must be awaited even if it is slow.
    user.done(&words("dev fault add --api Fetch --from kr --delay 600ms"));
    for line in ["doctor --timeout 2m", "pulse --timeout 2m"] {
        let said = text(&user.kr(&words(line)).stdout);
        assert!(said.contains("Broker 3 keeps failing and returning"), "{line}: {said}");
    }
}
