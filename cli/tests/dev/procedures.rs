//! Procedures that change a running cluster: everyday changes, the recovery from a lost broker, and moves.

use std::process::Stdio;
use std::time::Duration;

use serde_json::{Value, json};

use super::{User, within, words};

const EVERYDAY: &str = "\
topic create a
topic create b -p 6 -r 3
topic create c -C cleanup.policy=compact
topic create d -C retention.ms=1h
topic create e --assign 1:2:3,2:3:1
topic create f --like orders
topic create orders --if-not-exists
topic create g -r 2 -C min.insync.replicas=1
topic config set orders retention.ms=30d
topic config set orders retention.ms=-1
topic config set orders retention.bytes=-1
topic config set orders max.message.bytes=10Mi
topic config set orders compression.type=zstd
topic config set orders segment.bytes=100Mi
topic config set orders segment.ms=1h
topic config set orders min.insync.replicas=1
topic config set orders min.insync.replicas=2
topic config set orders message.timestamp.type=LogAppendTime
topic config set orders unclean.leader.election.enable=False
topic config set orders delete.retention.ms=1h
topic config unset orders compression.type
topic config unset orders segment.ms
topic config unset d retention.ms
topic config set c retention.ms=1
topic config set c min.compaction.lag.ms=1h
topic config set c min.cleanable.dirty.ratio=0.10
topic config set c delete.retention.ms=2d
topic config set c segment.bytes=10Mi
topic set-rf g 3
broker config set --default log.retention.ms=30d
broker config set --default log.retention.ms=-1
broker config set --default message.max.bytes=5Mi
broker config set --default max.connections.per.ip=1000
broker config set --default log.cleaner.threads=2
broker config unset --default log.cleaner.threads
broker config set 1 num.io.threads=9
undo LAST_ID
quota set --user app producer_byte_rate=1MiB/s
quota set --user-default consumer_byte_rate=10MiB/s
quota set --client-id web request_percentage=50
quota unset --user app producer_byte_rate
user set app --generate
acl add --allow app --producer --topic orders
acl add --allow app --consumer --topic orders --group billing
acl add --allow app --op describe --cluster
group create billing --topic orders --to earliest
group config set billing consumer.session.timeout.ms=50000
group config unset billing consumer.session.timeout.ms
partition leaders elect --preferred --all
throttle clear --stale";

fn started(options: &str) -> User {
    let user = User::new();
    user.done(&words(&format!("dev up -d --port 0 {options}")));
    user
}

/// Runs a line, checks its exit code, and returns its standard error.
#[track_caller]
fn said(user: &User, line: &str, code: i32) -> String {
    let (found, said) = user.run_with_input(&words(line), "");
    assert_eq!(found, code, "{line}: {said}");
    said
}

#[track_caller]
fn eventually(what: &str, condition: impl FnMut() -> bool) {
    assert!(within(Duration::from_secs(60), condition), "{what}");
}

fn document(user: &User, line: &str) -> Value {
    serde_json::from_str(&user.done(&words(&format!("{line} -o json")))).unwrap()
}

fn plan(user: &User, topic: &str, replicas: &[i32]) -> String {
    let plan = json!({"version": 1, "partitions": [{"topic": topic, "partition": 0, "replicas": replicas}]});
    user.file(&format!("{topic}.json"), &plan.to_string())
}

#[test]
fn fifty_everyday_changes_get_no_warning_and_need_no_confirmation() {
    let user = started("--secure scram --topic orders:3:3");
    user.produce("orders", 0..5);
    assert_eq!(EVERYDAY.lines().count(), 50);
    let results = EVERYDAY.lines().map(|line| (line, user.run_with_input(&words(line), "")));
    let wrong: Vec<_> = results.filter(|(_, (code, said))| *code != 0 || said.contains("warning")).collect();
    assert_eq!(wrong, []);
}

#[test]
fn recovery_from_a_lost_broker_keeps_the_longest_log() {
    let user = started("-n 4 --roles separate --controllers 1");
    said(&user, "topic create pay --assign 3:1:2 -C min.insync.replicas=1", 0);
    for (records, broker) in [(0..10, 1), (10..100, 2), (100..105, 3)] {
        user.produce("pay", records);
        said(&user, &format!("dev stop {broker} --wait"), 0);
    }
    said(&user, "dev start 1 2 --wait", 0);
    let onto_empty = plan(&user, "pay", &[4, 1, 2]);
    assert!(
        said(&user, &format!("reassign run {onto_empty} --no-wait --yes"), 6)
            .contains("erase up to 100 records")
    );
    assert!(
        said(&user, "topic config set pay min.insync.replicas=2", 6).contains("erases its eligible leaders")
    );
    assert!(
        said(&user, &format!("reassign plan drain 3 --out {onto_empty}"), 1).contains("it has no leader")
    );
    assert_eq!(
        document(&user, &format!("reassign run {onto_empty}"))["items"],
        json!([]),
        "the old plan is replaced"
    );
    assert!(
        said(&user, "partition leaders elect --unclean pay-0 --yes", 0)
            .contains("broker 2 has the records before offset 100")
    );
    assert_eq!(user.done(&words("consume pay")).lines().count(), 100);
}

#[test]
fn source_topic_of_a_classic_group_is_not_its_changelog() {
    let user = started("-n 1");
    said(&user, "topic create app-input-changelog app-counts-changelog app-words-repartition", 0);
    said(
        &user,
        "group create app --topic app-input-changelog --topic app-words-repartition --to earliest",
        0,
    );

    let internal = user.done(&words("group internal-topics delete app --dry-run -o name"));
    assert_eq!(internal, "app-counts-changelog\napp-words-repartition\n");
}

#[test]
fn run_elects_the_planned_leader_if_it_waits_and_the_undo_elects_the_previous_one() {
    let user = User::new();
    user.done(&words("dev up -d --port 0"));
    user.done(&words("topic create led --assign 1:2"));
    let leader = || user.item(&words("topic describe led"))["partitions"][0]["leader"].clone();

    said(&user, &format!("reassign run {} --interval 50ms --yes", plan(&user, "led", &[3, 1])), 0);
    assert_eq!(leader(), 3);

    let reorder = format!("reassign run {}", plan(&user, "led", &[1, 3]));
    said(&user, &reorder, 0);
    assert_eq!(leader(), 1);
    said(&user, "undo LAST_ID --yes", 0);
    assert_eq!(leader(), 3);

    assert!(said(&user, &format!("{reorder} --no-wait"), 0).contains("kr partition leaders elect"));
    assert_eq!(leader(), 3);
}

#[test]
fn demoted_broker_leads_again_after_the_undo() {
    let user = started("");
    said(&user, "topic create t --assign 1:2:3,1:3:2,2:1:3", 0);
    let expect = |wanted: &str| {
        eventually("the leaders", || {
            user.done(&words("partition list -t t --columns leader,replicas --no-headers"))
                .split_whitespace()
                .eq(wanted.split(' '))
        })
    };
    said(&user, "broker demote 1", 0);
    expect("3 3,2,1 2 2,3,1 2 2,1,3");
    said(&user, "undo LAST_ID", 0);
    expect("1 1,2,3 1 1,3,2 2 2,1,3");
    said(&user, "broker demote 9", 1);
}

#[test]
fn feature_upgrade_shows_its_verdict_and_keeps_the_minimum_of_the_brokers() {
    let user = started(
        "-n 2 --roles separate --controllers 1 --metadata-version 3.9 --topic t:1:2 --set min.insync.replicas=2 --set 101:min.insync.replicas=1",
    );
    let upgrade = "feature upgrade --release 4.4";
    assert!(user.done(&words(&format!("{upgrade} --dry-run"))).contains("cannot be undone"));
    let review = &document(&user, &format!("{upgrade} --dry-run"))["review"];
    assert!(
        review["needs_yes"] == true && review["effects"].to_string().contains("cannot be undone"),
        "{review}"
    );
    said(&user, &format!("{upgrade} --yes"), 0);
    assert_eq!(
        document(&user, "topic config set t min.insync.replicas=1 --dry-run")["items"][0]["before"],
        "2"
    );
}

#[test]
fn file_for_a_running_dev_cluster_is_reviewed_and_can_be_undone() {
    let user = started("-n 1 --topic orders:1");
    user.produce("orders", 0..1);
    let file = user.file("c.yaml", "topics: [{name: orders, configs: {retention.ms: 30d}}]");
    assert!(said(&user, &format!("dev up -d --file {file}"), 0).contains("retention.ms 7d (default) -> 30d"));
    assert_eq!(document(&user, "undo LAST_ID --yes")["items"][0]["then"], "not set");
}

#[test]
fn overlapping_moves_keep_the_lower_throttle_until_the_last_one_ends() {
    let user = started("-n 2");
    for topic in ["held", "quick"] {
        said(&user, &format!("topic create {topic} --assign 1 -C min.insync.replicas=1"), 0);
        user.produce(topic, 0..5);
    }
    said(&user, "dev fault add --api Fetch --from node --topic held --error KAFKA_STORAGE_ERROR", 0);
    let run = |topic, rate| {
        format!("reassign run {} --throttle {rate} --interval 50ms --yes", plan(&user, topic, &[2]))
    };
    let mut held = user
        .command(&words(&run("held", 70_000)))
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn()
        .unwrap();
    eventually("the first move runs", || user.done(&words("reassign status")).contains("held"));
    said(&user, &run("quick", 900_000), 0);
    let left = document(&user, "throttle list").to_string();
    assert!(left.matches("\"70000\"").count() == 4 && !left.contains("quick"), "{left}");
    said(&user, "dev heal", 0);
    assert!(held.wait().unwrap().success());
    eventually("the throttles are gone", || document(&user, "throttle list")["items"] == json!([]));
}
