//! Tests of resets that select groups by a pattern: each group gets offsets only in the topics that it reads.

use kr_client::admin::TopicPartition;
use kr_client::consumer_protocol::{encode_assignment, encode_subscription};
use kr_test_support::fake::batch;
use kr_wire::api::ApiKey;
use kr_wire::compression::Codec;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::PartitionId;
use kr_wire::message::{RequestKind, StrBytes};
use kr_wire::messages::describe_groups_response::{DescribedGroup, DescribedGroupMember};
use kr_wire::messages::{DescribeGroupsResponse, GroupId};

use super::acls::{request, respond};
use super::{FakeCluster, Ran, Setting, kr_with};

/// Offsets of the groups of [`cluster`].
const BEFORE: &str = "billing orders-1=2, web clicks-0=2";

/// Offsets after a reset of `orders` to its start.
const AFTER: &str = "billing orders-0=0 orders-1=0, web clicks-0=2";

/// Starts a cluster in which `billing` reads `orders`, `web` reads `clicks`, and no group reads `audit`.
fn cluster() -> FakeCluster {
    let cluster = FakeCluster::start(1);
    let mut state = cluster.state();
    for (topic, count) in [("orders", 2), ("clicks", 1), ("audit", 1)] {
        state.add_topic(topic, count);
        for partition in 0..count {
            state.partition(topic, partition).append(&batch(&["a", "b", "c"], Codec::None)).unwrap();
        }
    }
    for (group, topic, partition) in [("billing", "orders", 1), ("web", "clicks", 0)] {
        state.groups.entry(group.to_owned()).or_default().committed.insert((topic.to_owned(), partition), 2);
    }
    drop(state);
    cluster
}

/// Runs a command with `--yes`, and with a file of offsets on standard input.
fn run(cluster: &FakeCluster, line: &str) -> Ran {
    let setting = Setting { stdin: b"orders,0,0\norders,1,0\n".to_vec(), ..Setting::clean() };
    kr_with(cluster, setting, &line.split(' ').chain(["--yes"]).collect::<Vec<_>>())
}

fn offsets(cluster: &FakeCluster) -> String {
    let mut groups = Vec::new();
    for (name, group) in &cluster.state().groups {
        let offsets =
            group.committed.iter().map(|((topic, index), offset)| format!("{topic}-{index}={offset}"));
        groups.push(format!("{name} {}", offsets.collect::<Vec<_>>().join(" ")));
    }
    groups.join(", ")
}

/// Lets the coordinator describe `web` in this way, and every other group as empty.
fn describe_web_as(cluster: &FakeCluster, web: DescribedGroup) {
    cluster.script(move |seen, _| {
        if seen.header.api_key != ApiKey::DescribeGroups as i16 {
            return None;
        }
        let RequestKind::DescribeGroups(asked) = request(seen) else { return None };
        let empty = DescribedGroup::default().with_group_state(StrBytes::from_static_str("Empty"));
        let describe = |id: GroupId| {
            let group = if id.as_str() == "web" { &web } else { &empty };
            group.clone().with_group_id(id)
        };
        let groups = asked.groups.into_iter().map(describe).collect();
        Some(respond(seen, DescribeGroupsResponse::default().with_groups(groups).into()))
    });
}

/// Returns a group with one member that has no partitions.
fn running(protocol_type: &'static str, metadata: Vec<u8>) -> DescribedGroup {
    DescribedGroup::default()
        .with_group_state(StrBytes::from_static_str("PreparingRebalance"))
        .with_protocol_type(StrBytes::from_static_str(protocol_type))
        .with_members(vec![DescribedGroupMember::default().with_member_metadata(metadata.into())])
}

#[test]
fn pattern_resets_only_the_topics_that_each_group_reads() {
    for (line, expected) in [
        ("group reset --all-groups -t orders --to earliest", AFTER),
        ("offset reset --regex .* -t orders --to earliest", AFTER),
        ("group reset-offsets --prefix b w -t orders --to earliest", AFTER),
        ("group reset --all-groups --to file:-", AFTER),
        ("group reset --all-groups --to group:billing", BEFORE),
        ("group reset --all-groups -t orders:0 --to 1", "billing orders-0=1 orders-1=2, web clicks-0=2"),
        ("group reset --all-groups -t orders:1 -t clicks --to -1", "billing orders-1=1, web clicks-0=1"),
        ("group reset --all-groups --all-topics --to 1", "billing orders-1=1, web clicks-0=1"),
    ] {
        let cluster = cluster();
        let ran = run(&cluster, line);
        assert_eq!((ran.code, offsets(&cluster).as_str()), (0, expected), "{line}: {}", ran.page());
        assert!(!ran.stderr.contains("warning"), "{line}: {}", ran.page());
    }
}

#[test]
fn named_group_gets_its_first_offsets_in_a_topic() {
    for line in ["group reset billing web -t orders --to earliest", "offset import - billing web"] {
        let cluster = cluster();
        let ran = run(&cluster, line);
        assert_eq!(offsets(&cluster), format!("{AFTER} orders-0=0 orders-1=0"), "{line}: {}", ran.page());
    }
}

#[test]
fn running_group_is_refused_only_if_it_reads_the_topic() {
    for (topic, code) in [("clicks", 0), ("orders", 1)] {
        let assigned = cluster();
        let partitions = [TopicPartition::new(topic, PartitionId(0))];
        assigned.state().groups.get_mut("web").unwrap().member = Some("member-1".to_owned());
        assigned.state().groups.get_mut("web").unwrap().assignment = encode_assignment(&partitions).into();
        let subscribed = cluster();
        describe_web_as(&subscribed, running("consumer", encode_subscription(&[topic.into()])));

        for cluster in [assigned, subscribed] {
            let ran = run(&cluster, "group reset --all-groups -t orders --to earliest");
            assert_eq!((ran.code, offsets(&cluster).as_str()), (code, AFTER), "{}", ran.page());
            assert_eq!(ran.stderr.contains("1 member is active"), code == 1, "{}", ran.page());
        }
    }
}

#[test]
fn named_topic_that_is_missing_or_has_no_reader_fails_the_reset() {
    let cluster = cluster();
    for topics in ["-t audit", "-t audit -t orders"] {
        let ran = run(&cluster, &format!("group reset --all-groups {topics} --to earliest"));
        assert_eq!((ran.code, offsets(&cluster).as_str()), (1, BEFORE), "{}", ran.page());
        assert!(ran.stderr.contains("error: none of the selected groups consumes topic \"audit\""));
        assert!(ran.stderr.contains("`kr group reset GROUP --topic audit --to earliest`"), "{}", ran.page());
    }

    let ran = run(&cluster, "group reset --all-groups -t nope --to earliest");
    assert!(ran.code == 1 && !ran.stderr.contains("no reader"), "{}", ran.page());
    assert_eq!(offsets(&cluster), BEFORE);
}

#[test]
fn group_that_cannot_be_described_is_a_failure() {
    let cluster = cluster();
    describe_web_as(
        &cluster,
        DescribedGroup::default().with_error_code(ErrorCode::GROUP_AUTHORIZATION_FAILED.0),
    );

    let ran = run(&cluster, "group reset --all-groups -t orders --to earliest");
    assert_eq!((ran.code, offsets(&cluster).as_str()), (1, AFTER), "{}", ran.page());
    assert!(ran.stderr.contains("error: cannot describe group \"web\""), "{}", ran.page());
}

#[test]
fn unknown_subscription_is_reported_unless_the_members_are_no_consumers() {
    for (protocol_type, is_reported) in [("consumer", true), ("connect", false)] {
        let cluster = cluster();
        describe_web_as(&cluster, running(protocol_type, Vec::new()));

        let ran = run(&cluster, "group reset --all-groups -t orders --to earliest");
        assert_eq!((ran.code, offsets(&cluster).as_str()), (0, AFTER), "{}", ran.page());
        assert_eq!(ran.stderr.contains("unknown subscriptions"), is_reported, "{}", ran.page());
    }
}
