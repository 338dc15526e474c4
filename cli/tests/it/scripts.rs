//! Tests of the conditions that scripts meet: late brokers, forwarded ports, closed pipes and second runs.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use kr_test_support::fake::Reply;
use kr_test_support::machine::CLOSED_ADDRESS;

use super::consume_produce::{Closed, cluster};
use super::{FakeCluster, Ran, Setting, kr, kr_with, run_in};

fn run_with(cluster: &FakeCluster, setting: Setting, line: &str) -> Ran {
    kr_with(cluster, setting, &Vec::from_iter(line.split(' ')))
}

fn run(cluster: &FakeCluster, line: &str) -> Ran {
    run_with(cluster, Setting::clean(), line)
}

fn in_home(home: &std::path::Path) -> Setting {
    Setting { environment: vec![("HOME".to_owned(), home.display().to_string())], ..Setting::clean() }
}

#[track_caller]
fn expect(ran: &Ran, code: u8, text: &str) {
    assert!(ran.code == code && ran.page().contains(text), "{}", ran.page());
}

/// Returns a cluster that closes its first connections, like the published port of a container that starts.
fn late_cluster() -> FakeCluster {
    let cluster = cluster();
    let mut closures = 0..8 * cluster.bootstrap().len();
    cluster.script(move |_, _| closures.next().map(|_| Reply::Close));
    cluster
}

#[test]
fn command_waits_for_a_late_broker_only_with_a_timeout() {
    for line in ["topic create new", "topic list", "consume t"] {
        expect(&run(&late_cluster(), line), 4, "add --timeout 2m");
        expect(&run(&late_cluster(), &format!("{line} --timeout 1m")), 0, "waiting up to");
    }
}

#[test]
fn broker_that_never_starts_is_reported_after_the_timeout() {
    let ran = kr(&["topic", "list", "-b", &CLOSED_ADDRESS.to_string(), "--timeout", "1s"]);
    expect(&ran, 4, "error: cannot reach a broker");
    assert!(!ran.stderr.contains("add --timeout"), "{}", ran.page());
}

#[test]
fn server_that_is_no_broker_is_not_awaited() {
    let cluster = FakeCluster::start(1);
    cluster.script(|_, _| Some(Reply::Raw(b"HTTP/1.1 400 Bad Request\r\n\r\n".to_vec())));
    let ran = run(&cluster, "topic list --timeout 10s");
    assert!(ran.code == 4 && !ran.stderr.contains("waiting up to"), "{}", ran.page());
}

#[test]
fn script_of_kafka_does_not_repeat_a_connection_that_cannot_succeed() {
    let cluster = FakeCluster::start(1);
    let attempts = Arc::new(AtomicUsize::new(0));
    let counted = Arc::clone(&attempts);
    cluster.script(move |_, _| {
        counted.fetch_add(1, Ordering::Relaxed);
        Some(Reply::Raw(b"HTTP/1.1 400 Bad Request\r\n\r\n".to_vec()))
    });

    let ran = kr(&["kafka-topics", "--list", "--bootstrap-server", &cluster.bootstrap().join(",")]);

    assert!(ran.code != 0 && (1..5).contains(&attempts.load(Ordering::Relaxed)), "{}", ran.page());
}

#[test]
fn wait_needs_at_least_the_number_of_brokers() {
    let cluster = FakeCluster::start(2);
    for (condition, code) in [("brokers=1", 0), ("brokers=2", 0), ("brokers>=2", 0), ("brokers=3", 3)] {
        expect(&run(&cluster, &format!("wait --for {condition} --timeout 1s")), code, "2 active brokers");
    }
    expect(&run(&cluster, "wait --for brokers=0"), 2, "use brokers=N");
}

#[test]
fn outcome_is_unknown_only_if_an_attempt_was_sent() {
    const CREATE_TOPICS: i16 = 19;
    let cluster = FakeCluster::start(1);
    let forwarded = cluster.bootstrap().remove(0);
    let create = || kr(&["topic", "create", "new", "-b", &forwarded, "--timeout", "2s"]);
    cluster.script(|seen, state| {
        (seen.header.api_key == CREATE_TOPICS).then(|| {
            state.brokers.insert(1, CLOSED_ADDRESS);
            Reply::Close
        })
    });
    expect(&create(), 4, "may have made the change");

    let refused = create();
    expect(&refused, 4, "--address-map");
    assert!(!refused.stderr.contains("may have made"), "{}", refused.page());
}

#[test]
fn closed_pipe_keeps_the_exit_code_and_the_error() {
    let cluster = cluster();
    for (line, code, error) in [
        ("topic create t new", 1, "TOPIC_ALREADY_EXISTS"),
        ("wait --for topic=missing --timeout 1s", 3, "condition not reached"),
        ("topic describe t missing -o json", 1, "missing"),
        ("topic list --watch", 0, ""),
        ("consume t --follow", 0, ""),
    ] {
        let setting = Setting { stdout: Some(Box::new(Closed)), ..Setting::clean() };
        expect(&run_with(&cluster, setting, line), code, error);
    }
}

#[test]
fn verbose_command_does_its_work_although_stderr_is_closed() {
    let cluster = cluster();
    let (reader, writer) = std::io::pipe().unwrap();
    drop(reader);

    let mut command = crate::process::command(&cluster, &["topic", "create", "new", "-vv"]);
    let output = command.stderr(writer).output().unwrap();

    assert!(output.status.success() && cluster.state().topics.contains_key("new"), "{output:?}");
}

#[test]
fn inaccessible_home_is_a_warning_only_if_no_context_is_needed() {
    let cluster = cluster();
    let dir = tempfile::tempdir().unwrap();
    // Unlike permissions, a loop of links also stops root.
    let home = dir.path().join("home");
    std::os::unix::fs::symlink(&home, &home).unwrap();

    expect(
        &run_with(&cluster, in_home(&home), "topic create new"),
        0,
        "warning: cannot read the configuration",
    );
    expect(
        &run_with(&cluster, in_home(&home), "topic list -c prod"),
        2,
        "error: cannot read the configuration",
    );
    expect(&run_in(in_home(&home), &["context", "current"]), 2, "select the cluster with -b");
}

#[test]
fn changes_with_equal_ids_in_an_old_journal_are_undone_separately() {
    let cluster = cluster();
    let home = tempfile::tempdir().unwrap();
    let run = |line: &str| run_with(&cluster, in_home(home.path()), line);
    run("topic create first");
    run("topic create second");
    let file = home.path().join(".local/state/kr/journal.jsonl");
    let journal = std::fs::read_to_string(&file).unwrap();
    let journal = run("journal -o name").stdout.lines().fold(journal, |text, id| text.replace(id, "same"));
    std::fs::write(&file, &journal).unwrap();

    expect(&run("undo same --dry-run"), 2, "matches 2 changes");
    expect(&run("undo same.1 --yes"), 0, "first");
    expect(&run("undo same.1 --dry-run"), 1, "already undone");
    expect(&run("undo same.2 --dry-run"), 0, "second");

    let first_start = journal.trim_start().lines().next().unwrap();
    std::fs::write(&file, format!("{first_start}\n{journal}")).unwrap();
    expect(&run("undo same.2 --dry-run"), 1, "cannot be undone");
}

#[test]
fn scripts_of_kafka_change_nothing_through_a_controller() {
    for line in [
        "kafka-configs --alter --broker 2 --add-config log.cleaner.threads=2",
        "kafka-acls --add --allow-principal User:a --topic t",
    ] {
        let line = format!("{line} --bootstrap-controller {CLOSED_ADDRESS}");
        let ran = kr(&Vec::from_iter(line.split(' ')));
        assert!(ran.code != 0 && ran.stderr.contains("use --bootstrap-server"), "{}", ran.page());
    }
}

#[test]
fn console_consumer_commits_nothing_because_of_a_value_that_it_does_not_know() {
    for (property, code, commits) in [
        ("enable.auto.commit=TRUE", 0, true),
        ("enable.auto.commit=False", 0, false),
        ("enable.auto.commit=no", 1, false),
        ("auto.offset.reset=by_duration:PT1H", 1, false),
    ] {
        let cluster = cluster();
        let line = "kafka-console-consumer --topic t --group g --timeout-ms 2000 --consumer-property";
        let ran = run(&cluster, &format!("{line} {property}"));
        let has_commits = cluster.state().groups.get("g").is_some_and(|group| !group.committed.is_empty());
        assert_eq!((ran.code, has_commits), (code, commits), "{property}: {}", ran.page());
    }
}

#[test]
fn console_consumer_needs_no_start_in_a_group_with_offsets() {
    let cluster = cluster();
    expect(&run(&cluster, "group create g -t t --to earliest"), 0, "");
    let line = "kafka-console-consumer --topic t --group g --max-messages 1 --consumer-property";
    expect(&run(&cluster, &format!("{line} auto.offset.reset=none")), 0, "total of 1 messages");
}
