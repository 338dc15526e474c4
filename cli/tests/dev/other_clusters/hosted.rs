//! Everyday commands and the diagnosis on healthy services, and the commands that their quirks concern.

use super::super::diagnosis::until_printed;
use super::super::words;
use super::Imitated;
use super::proxy::Imitation;
use super::servers::{CONFLUENT_CLOUD, EVENT_HUBS, MSK_SERVERLESS, REDPANDA, TANSU, WARPSTREAM};

const EVERYDAY: &[&str] = &[
    "context doctor",
    "cluster info",
    "broker list",
    "topic list",
    "topic describe orders",
    "partition list",
    "offset list orders",
    "consume orders -g billing --commit",
    "group describe billing",
    "group lag billing",
    "group reset billing --topic orders --to latest --yes",
    "topic create new -p 2",
    "topic add-partitions new 3 --yes",
    "topic delete new --yes",
    "undo LAST_ID --yes",
    "copy orders --as copied --verify",
];

const VIEWS: [&str; 5] = ["doctor", "explain", "explain orders", "explain billing", "pulse"];

/// Returns a service on which the everyday commands have run.
fn used(imitation: &'static Imitation) -> Imitated {
    let service = Imitated::start(imitation);
    service.user.produce_with(&["orders", "-c", "other"], 0..10);
    for line in EVERYDAY {
        service.done(line);
    }

    service.stage("wait --for isr-full --timeout 2m");
    service
}

/// Checks that every view succeeds, and has a line about the data that it does not check.
fn assert_healthy(service: &Imitated, unchecked: &str) {
    for view in VIEWS {
        let (code, printed) = service.run(view);
        assert_eq!(code, 0, "kr {view}: {printed}");
        let has_line = |line: &&str| unchecked.split(": ").all(|part| line.contains(part));
        assert_eq!(printed.lines().filter(has_line).count(), 1, "kr {view}: {printed}");
        for wrong in [
            "error:",
            "warning:",
            "ZooKeeper",
            "kr migrate",
            "kr acl",
            "not checked",
            "not be read",
            "Healthy",
        ] {
            assert!(!printed.contains(wrong), "kr {view}: {printed}");
        }
    }

    let metrics = service.done("pulse -o prometheus");
    let gauge = |name: &str| metrics.lines().find(|line| line.starts_with(name))?.split(' ').next_back();
    assert_eq!(gauge("kr_pulse_complete"), Some("1"), "{metrics}");
    assert_eq!(gauge("kr_pulse_alarms"), Some("0"), "{metrics}");
    assert_eq!(*service.proxy.unoffered.lock().unwrap(), []);
}

#[test]
fn msk_serverless_is_healthy_without_disks_and_broker_configs() {
    let service = used(&MSK_SERVERLESS);
    assert_healthy(&service, "not offered by this cluster: broker-configs, disks, quorum, transactions");

    let info = service.done("cluster info");
    assert!(info.contains("not disclosed") && info.contains("unknown"), "{info}");
}

#[test]
fn denial_is_a_gap_until_the_context_expects_it() {
    let service = used(&CONFLUENT_CLOUD);
    let (code, printed) = service.run("explain orders");
    assert_eq!(code, 5, "{printed}");
    assert!(printed.starts_with("Health unknown"), "{printed}");

    let advice = printed.split('`').find(|part| part.contains("--expect-denied")).unwrap();
    service.user.done(&words(advice)[1..]);
    assert_healthy(&service, "denied, as the context expects: disks, quorum");

    service.stage("dev kill 3 --wait");
    until_printed(&service.user, "explain orders -c other", "Broker 3 is down");
}

#[test]
fn partitions_without_replica_lists_are_judged_exported_and_applied() {
    let service = used(&EVENT_HUBS);
    assert_healthy(&service, "not offered by this cluster: replicas, broker-configs, disks");

    service.write("cluster.yaml", &service.done("export --section topics --topic orders --quiet"));
    service.done("diff cluster.yaml");
    service.done("copy orders --to-archive orders.kra");
    service.done("topic delete orders --yes");
    service.done("apply cluster.yaml --yes");
    service.done("copy --from-archive orders.kra --verify");

    let (code, printed) = service.run("broker can-stop 1");
    assert_eq!(code, 1, "{printed}");
    assert!(printed.contains("does not list the replicas"), "{printed}");
}

#[test]
fn bucket_of_tiered_storage_is_no_replica_and_a_missing_minimum_is_no_gap() {
    let service = used(&REDPANDA);
    assert_healthy(&service, "not offered by this cluster: disk-space, quorum");

    let size = "topic list orders --size -o jsonpath=$.items[0].replica_bytes";
    assert_eq!(service.done(size), service.stage(size));
}

#[test]
fn other_overrides_survive_a_change_with_alter_configs() {
    let service = used(&WARPSTREAM);
    assert_healthy(&service, "not offered by this cluster: disks, quorum, reassignments, transactions");

    let overrides = || service.stage("topic config get orders -o jsonpath=$.items[0].configs[*].name");
    service.done("topic config set orders retention.ms=999999999");
    service.done("topic config set orders segment.ms=999999");
    assert_eq!(words(&overrides()), ["retention.ms", "segment.ms"]);

    service.done("undo LAST_ID --yes");
    assert_eq!(words(&overrides()), ["retention.ms"]);
}

#[test]
fn dry_run_changes_nothing_on_a_server_that_ignores_validate_only() {
    let service = Imitated::start(&TANSU);
    service.write("cluster.yml", "kind: kr.cluster/v1\ntopics:\n- {name: applied, partitions: 1}\n");
    let before = service.stage("export");

    for line in [
        "topic create new",
        "topic config set orders retention.ms=1000",
        "apply cluster.yml",
        "copy orders --as copied",
    ] {
        let printed = service.done(&format!("{line} --dry-run"));
        assert!(printed.contains("has not validated"), "{line}: {printed}");
    }
    assert_eq!(service.stage("export"), before);
    assert_eq!(service.run("topic create orders --dry-run").0, 1, "an existing topic is still found");
    service.done("copy orders --as copied");

    let (code, message) = service.user.fails(&words("topic create new -C cleanup.policy=x --dry-run -c dev"));
    assert!(code == 1 && !message.contains("has not validated"), "{message}");
}
