//! A line is understood whole, or nothing is sent: options that cancel each other, and stray words.

use kr_test_support::fake::FakeCluster;
use kr_wire::batch::BatchBuilder;
use kr_wire::ids::Offset;

use crate::{Ran, kr_on};

const USAGE: u8 = 2;

/// Starts a cluster whose topic `orders` has the values 0 to 9.
fn cluster() -> FakeCluster {
    let cluster = FakeCluster::start(1);
    let mut batch = BatchBuilder::new(Offset(0));
    for number in 0..10 {
        batch.push(1_700_000_000_000 + number, None, Some(number.to_string().as_bytes()), &[]);
    }
    cluster.state().add_topic("orders", 1);
    cluster.state().partition("orders", 0).append(&batch.build()).unwrap();
    cluster
}

/// Runs a line whose words are separated by spaces.
fn run(cluster: &FakeCluster, line: &str) -> Ran {
    kr_on(cluster, &line.split(' ').collect::<Vec<_>>())
}

#[test]
fn options_that_cancel_each_other_are_refused() {
    let cluster = cluster();
    // Each line is accepted without its last option.
    for (healthy, option) in [
        ("consume orders --output json", "--truncate 5"),
        ("consume orders -f json", "--truncate 5"),
        ("consume orders", "--json-values"),
        ("consume orders -f %v", "--no-value"),
        ("consume orders -f %v", "--headers-only"),
        ("consume orders -J", "--output value"),
        ("consume orders -p 0", "--commit"),
        ("consume orders --tail 1", "--instance-id one"),
        ("consume orders -p 0", "--ack release"),
        ("consume orders -p 0 --key k", "--partitioner murmur2"),
        ("decode __consumer_offsets", "--value-message Order"),
        ("decode __cluster_metadata --tail 1", "--until -1h"),
        ("produce orders --acks 1", "--transaction-timeout 5s"),
        ("produce orders", "--ignore partition"),
        ("produce orders -p 0", "--partitioner murmur2"),
        ("offset export billing", "--sort-by offset"),
        ("offset export billing -o json", "--csv"),
        ("offset export billing -o csv", "--json"),
        ("acl add --allow a --group g --consumer", "--producer"),
        ("acl add --allow a --transactional-id x --producer", "--consumer"),
        ("acl remove --topic orders", "--all"),
        ("doctor --list", "--fail-on warning"),
        ("migrate check --list", "--fail-on warning"),
        ("migrate check --list --zk-dump dump.json", "--zk-in-flight 1"),
        ("group describe billing -o csv", "--section members"),
        ("topic list -o name", "--columns name"),
    ] {
        let ran = run(&cluster, healthy);
        assert_ne!(ran.code, USAGE, "{healthy}: {}", ran.page());

        let ran = run(&cluster, &format!("{healthy} {option}"));
        assert_eq!(ran.code, USAGE, "{healthy} {option}: {}", ran.page());
    }
}

#[test]
fn option_without_the_one_that_it_needs_is_named_in_the_error() {
    let cluster = cluster();
    for (line, option) in [
        ("context export --as librdkafka --replace", "--out"),
        ("context add new --secrets-to secrets", "--secrets-to"),
        ("schema show orders-value --text --columns id", "--columns"),
        ("migrate export --zk-dump dump.json --zk-jaas jaas.conf", "--zk-jaas"),
    ] {
        let ran = run(&cluster, line);
        assert!(ran.code == USAGE && ran.stderr.contains(option), "{line}: {}", ran.page());
    }
}

#[test]
fn redundant_options_are_accepted() {
    let cluster = cluster();
    for line in [
        "consume orders -J --output json",
        "consume orders -f json --no-value --json-values",
        "offset export billing --csv -o csv",
        "offset export billing --json -o json",
        "offset export billing --no-headers",
        "topic list -o name --no-headers",
    ] {
        let ran = run(&cluster, line);
        assert!(ran.code != USAGE && !ran.stderr.contains("warning"), "{line}: {}", ran.page());
    }
}

#[test]
fn tail_prints_the_last_records_before_until() {
    let cluster = cluster();
    for (line, values) in [
        ("consume orders --tail 2 --until 5", "3\n4\n"),
        ("consume orders --tail 2 --until 50", "8\n9\n"),
        ("consume orders --tail 2 --until 0", ""),
        ("consume orders --tail 2 --until 5 -F", "3\n4\n"),
        ("tail orders -e --until 2", "0\n1\n"),
    ] {
        assert_eq!(run(&cluster, line).stdout, values, "{line}");
    }
}

#[test]
fn all_configs_adds_its_section() {
    let cluster = cluster();
    let describe = |options| run(&cluster, &format!("topic describe orders {options} --all-configs")).stdout;
    assert_eq!(describe("--section summary"), describe("--section summary,configs"));
}

#[test]
fn stray_word_is_refused_with_the_corrected_line() {
    let cluster = cluster();
    for (line, correction) in [
        ("topic create pay -C retention.ms=7 days", "topic create pay -C 'retention.ms=7 days'"),
        ("topic create pay --config retention.ms=1 month", "such as 30d"),
        ("topic create -C retention.bytes=10 gigabytes pay", "such as 10GB"),
        ("topic create -C retention.ms=604 800 000 pay", "such as 30d"),
        ("topic create pay -C retention.ms=7 Tage", "beside the other names"),
        ("topic config set orders max.message.bytes=10 Mo --yes", "beside the other names"),
        ("group reset --prefix bill --topic orders --to 2023-11-15 10:00 UTC", "10:00Z"),
        ("group reset --prefix bill --topic orders --to 2023-11-15T10:00 CET", "10:00Z"),
        ("topic create pay -C retention.ms=1d 12 hours", "'retention.ms=1d 12 hours'"),
        ("topic create pay -C retention.bytes=10 GB -p 1", "-C 'retention.bytes=10 GB' -p 1"),
        ("topic create pay -C cleanup.policy=compact, delete", "-C cleanup.policy=compact,delete"),
        ("topic create pay -C retention.ms=1d segment.ms=1h", "-C retention.ms=1d -C segment.ms=1h"),
        ("topic create pay retention.ms=1d", "pay -C retention.ms=1d"),
        ("topic create pay -C retention.ms=7d (days)", "in quotes"),
        ("topic create -C retention.ms=7 Days pay", "such as 30d"),
        ("group reset billing --topic orders --to 2023-11-15 10:00 CET", "10:00Z"),
        ("broker config set 1 ssl.key.password=hunter2 log.retention.ms=7 days", "in quotes"),
        ("topic config set orders retention.ms=7 days --yes", "orders 'retention.ms=7 days' --yes"),
        ("topic config set orders --prefix retention.ms=7 d", "'retention.ms=7 d'"),
        ("topic trim orders --to 2023-11-15 10:00 --yes", "--to '2023-11-15 10:00' --yes"),
        ("topic trim orders --to=2023-11-15 9:00", "'--to=2023-11-15 09:00'"),
        ("group reset billing --topic orders --to 2023-11-15 10:00", "--to '2023-11-15 10:00'"),
        ("group reset billing --topic orders --to 2 hours ago", "--to '2 hours ago'"),
        ("group create billing --topic orders --to 2023-11-15 10:00", "--to '2023-11-15 10:00'"),
        ("offset list orders --at 2023-11-15 10:00", "--at '2023-11-15 10:00'"),
        ("consume orders -o -1 hour", "-o '-1 hour'"),
        ("consume orders --until 2023-11-15 10:00", "--until '2023-11-15 10:00'"),
        ("quota set --user a producer_byte_rate=10 MB", "'producer_byte_rate=10 MB'"),
        ("topic delete orders --unsafe lockout --yes", "orders --unsafe=lockout --yes"),
    ] {
        let ran = run(&cluster, line);
        assert!(ran.code == USAGE && ran.stderr.contains(correction), "{line}: {}", ran.page());
    }
    assert_eq!(Vec::from_iter(cluster.state().topics.keys()), ["orders"]);
}

#[test]
fn name_that_only_resembles_a_stray_word_is_accepted() {
    for line in [
        "topic create a b -C retention.ms=7d",
        "topic create -C retention.ms=7d days GB",
        "topic create -p 3 days b",
        "topic create -C retention.ms=1000 b GB",
        "topic create -C retention.bytes=1000 t",
        "topic create a -C retention.ms=1000 -- days",
        "topic create lockout --unsafe other",
        "topic config set retention.ms=7d orders --yes",
        "topic trim --to 2023-11-15T10:00 orders --yes",
        "topic config set orders retention.ms=1000 segment.bytes=2000000 --yes",
        "topic config set retention.ms=1000 orders --yes",
        "consume -o -1 orders",
    ] {
        let ran = run(&cluster(), line);
        assert_eq!(ran.code, 0, "{line}: {}", ran.page());
    }
}
