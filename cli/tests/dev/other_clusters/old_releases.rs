//! Commands whose answer depends on the release of Apache Kafka.

use super::super::diagnosis::until_printed;
use super::super::{User, words};
use super::Imitated;
use super::servers::{KAFKA_2_0, KAFKA_2_8};

#[test]
fn release_is_that_of_the_brokers_and_not_of_the_metadata_version() {
    let user = User::new();
    user.done(&words("dev up -d --port 0 -n 1 --metadata-version 3.9"));

    let info = user.item(&words("cluster info"));
    assert_eq!(info["release"], "4.4");
    assert_eq!(info["metadata_store"], "KRaft");
    assert_eq!(user.item(&words("broker list"))["release"], "4.4");
}

#[test]
fn release_before_the_oldest_is_named_as_the_error() {
    let cluster = Imitated::start(&KAFKA_2_0);
    for line in ["topic list", "context doctor"] {
        let (code, printed) = cluster.run(line);
        assert_ne!(code, 0);
        assert!(printed.contains("is older than Kafka 2.1"), "kr {line}: {printed}");
    }
}

#[test]
fn full_isr_below_the_minimum_is_an_alarm_only_before_kafka_3_7() {
    let cluster = Imitated::start(&KAFKA_2_8);
    cluster.stage("topic create one -p 2 -r 1 -C min.insync.replicas=2 --yes");
    let alarm = "min.insync.replicas exceeds the number of replicas";

    for view in ["doctor", "pulse", "explain one"] {
        until_printed(&cluster.user, &format!("{view} -c other"), alarm);
    }
    assert!(cluster.done("topic list one").contains("below min ISR"));
    assert!(!cluster.stage("pulse").contains(alarm));
}

#[test]
fn disks_without_free_space_do_not_count_as_checked() {
    let cluster = Imitated::start(&KAFKA_2_8);
    let printed = cluster.done("doctor");
    assert!(
        printed.contains("Not checked: disk-space (not offered by this cluster)")
            && !printed.contains("Healthy"),
        "{printed}"
    );

    let metrics = cluster.done("doctor -o prometheus");
    let is_skipped = |line: &&str| line.starts_with("kr_doctor_check_skipped") && line.ends_with(" 1");
    assert_eq!(metrics.lines().filter(is_skipped).count(), 2, "{metrics}");
}

#[test]
fn move_that_keeps_a_dead_broker_waits_for_it_only_on_old_releases() {
    let cluster = Imitated::start(&KAFKA_2_8);
    cluster.stage("topic create two --assign 1:2 -C min.insync.replicas=1");
    cluster.stage("dev stop 2 --wait");
    cluster.write(
        "plan.json",
        r#"{"version":1,"partitions":[{"topic":"two","partition":0,"replicas":[1,2,3]}]}"#,
    );
    let plan = cluster.user.home.path().join("plan.json");

    let dry_run = format!("reassign run {} --dry-run", plan.display());
    until_printed(&cluster.user, &format!("{dry_run} -c other"), "until broker 2");
    let on_newest = until_printed(&cluster.user, &format!("{dry_run} -c dev"), "would");
    assert!(!on_newest.contains("until broker 2"), "{on_newest}");
}

#[test]
fn move_to_fewer_replicas_names_the_dead_broker_that_it_waits_for() {
    let user = User::new();
    user.done(&words("dev up -d --port 0"));
    user.done(&words("topic create t --assign 1:2:3 -C min.insync.replicas=1"));
    user.done(&words("dev stop 3 --wait"));
    let plan = user.home.path().join("plan.json");
    std::fs::write(&plan, r#"{"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[1,3]}]}"#)
        .unwrap();

    user.done(&words(&format!("reassign run {} --no-wait --yes", plan.display())));
    until_printed(&user, "reassign status -o jsonpath=$.items[0].unreachable[0]", "3\n");
    assert_eq!(user.item(&words("reassign cancel --stalled --yes"))["topic"], "t");
}

#[test]
fn create_waits_until_the_name_of_a_deleted_topic_is_free() {
    let user = User::new();
    user.done(&words("dev up -d --port 0 -n 1"));
    // With ZooKeeper, this is the answer while Metadata no longer lists the topic.
    let is_taken = "dev fault add --api CreateTopics --from kr --error TOPIC_ALREADY_EXISTS";

    user.done(&words(&format!("{is_taken} --times 2")));
    user.done(&words("topic create t --if-not-exists"));
    user.done(&words("topic describe t"));

    user.done(&words(is_taken));
    let (_, error) = user.fails(&words("topic create u --if-not-exists"));
    assert!(error.contains("is still being created or deleted"), "{error}");
}
