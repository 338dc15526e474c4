//! Changes of share groups and of groups with the consumer protocol, with scripted responses.

use kr_test_support::fake::batch;
use kr_wire::compression::Codec;
use kr_wire::message::StrBytes;
use kr_wire::messages::describe_share_group_offsets_response::{
    DescribeShareGroupOffsetsResponseGroup, DescribeShareGroupOffsetsResponsePartition,
    DescribeShareGroupOffsetsResponseTopic,
};
use kr_wire::messages::{
    ConsumerGroupDescribeResponse, DescribeShareGroupOffsetsResponse, ListGroupsResponse,
    ShareGroupDescribeResponse, TopicName, consumer_group_describe_response, list_groups_response,
    share_group_describe_response,
};

use super::acls::{cluster_with, respond};
use super::{FakeCluster, Ran, kr_on};

const LIST_GROUPS: i16 = 16;
const CONSUMER_GROUP_DESCRIBE: i16 = 69;
const SHARE_GROUP_DESCRIBE: i16 = 77;
const DESCRIBE_SHARE_GROUP_OFFSETS: i16 = 90;
const ALTER_SHARE_GROUP_OFFSETS: i16 = 91;

/// Starts a cluster with the share group `s`, which has this start offset and lag in each partition of three records.
fn sharing(states: [(i64, i64); 2]) -> FakeCluster {
    let cluster =
        cluster_with(&[SHARE_GROUP_DESCRIBE, DESCRIBE_SHARE_GROUP_OFFSETS, ALTER_SHARE_GROUP_OFFSETS]);
    cluster.state().add_topic("jobs", 2);
    for index in 0..2 {
        cluster.state().partition("jobs", index).append(&batch(&["a", "b", "c"], Codec::None)).unwrap();
    }

    let partition = |(index, (start, lag)): (i32, (i64, i64))| {
        let partition = DescribeShareGroupOffsetsResponsePartition::default();
        partition.with_partition_index(index).with_start_offset(start).with_lag(lag)
    };
    let topic = DescribeShareGroupOffsetsResponseTopic::default()
        .with_topic_name(TopicName("jobs".into()))
        .with_partitions((0..).zip(states).map(partition).collect());
    let id = StrBytes::from_static_str("s");
    let offsets = DescribeShareGroupOffsetsResponseGroup::default()
        .with_group_id(id.clone().into())
        .with_topics(vec![topic]);
    let group = share_group_describe_response::DescribedGroup::default()
        .with_group_id(id.into())
        .with_group_state("Empty".into());
    cluster.script(move |seen, _| {
        let response = match seen.header.api_key {
            LIST_GROUPS => {
                let listed =
                    list_groups_response::ListedGroup::default().with_group_id(group.group_id.clone());
                ListGroupsResponse::default()
                    .with_groups(vec![listed.with_protocol_type("share".into())])
                    .into()
            }
            SHARE_GROUP_DESCRIBE => {
                ShareGroupDescribeResponse::default().with_groups(vec![group.clone()]).into()
            }
            DESCRIBE_SHARE_GROUP_OFFSETS => {
                DescribeShareGroupOffsetsResponse::default().with_groups(vec![offsets.clone()]).into()
            }
            _ => return None,
        };
        Some(respond(seen, response))
    });
    cluster
}

fn reset(cluster: &FakeCluster, to: &str) -> Ran {
    kr_on(cluster, &["group", "reset", "s", "--all-topics", "--to", to, "--dry-run"])
}

#[test]
fn reset_of_all_topics_includes_share_partitions_that_were_never_read() {
    let cluster = sharing([(1, 2), (-1, -1)]);
    let ran = reset(&cluster, "earliest");
    assert!(ran.code == 0 && ran.stdout.contains("jobs-1  none -> 0"), "{}", ran.page());
    let ran = reset(&cluster, "+1");
    assert!(ran.code == 0 && !ran.page().contains("jobs-1"), "{}", ran.page());
}

#[test]
fn relative_reset_of_all_groups_skips_a_share_group_that_has_never_read() {
    let cluster = sharing([(-1, -1), (-1, -1)]);
    let reset = |to| {
        kr_on(&cluster, &["group", "reset", "--all-groups", "-t", "jobs", "--to", to, "--dry-run"]).page()
    };
    for page in [reset("-1"), reset("current")] {
        assert!(page.contains("skipping 1 group") && !page.contains("jobs-0"), "{page}");
    }
    let page = reset("earliest");
    assert!(page.contains("s jobs-0  none -> 0"), "{page}");
}

#[test]
fn reset_of_a_share_group_warns_of_acknowledged_records_instead_of_counting() {
    let acknowledged = sharing([(0, 1), (0, 3)]);
    let page = reset(&acknowledged, "+1").page();
    assert!(
        page.contains("may get acknowledged records again") && !page.contains("in total, reads"),
        "{page}"
    );
    assert!(
        page.contains("0 -> 1, skips up to 1 record") && page.contains("skips up to 2 records"),
        "{page}"
    );
    assert_eq!(reset(&acknowledged, "current").stdout.matches("~ offset").count(), 1);

    for ran in [reset(&acknowledged, "latest"), reset(&sharing([(0, 3), (1, 2)]), "+1")] {
        assert!(ran.stdout.contains("in total") && !ran.stderr.contains("warning"), "{}", ran.page());
    }
}

#[test]
fn member_of_a_group_with_the_consumer_protocol_can_be_removed() {
    let cluster = cluster_with(&[CONSUMER_GROUP_DESCRIBE]);
    cluster.script(|seen, _| {
        let member = consumer_group_describe_response::Member::default().with_member_id("m".into());
        let group = consumer_group_describe_response::DescribedGroup::default()
            .with_group_id(StrBytes::from_static_str("g").into())
            .with_group_state("Stable".into())
            .with_members(vec![member]);
        let response = ConsumerGroupDescribeResponse::default().with_groups(vec![group]);
        (seen.header.api_key == CONSUMER_GROUP_DESCRIBE).then(|| respond(seen, response.into()))
    });
    let remove = |id| kr_on(&cluster, &["group", "member", "remove", "g", "--member", id, "--dry-run"]);
    assert_eq!(remove("m").code, 0, "{}", remove("m").page());
    assert!(remove("nobody").stdout.contains("the 1 others"));
}
