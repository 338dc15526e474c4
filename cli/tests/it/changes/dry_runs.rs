//! Tests that a dry run fails where the real run is known to fail.

use kr_test_support::fake::{Reply, batch};
use kr_wire::compression::Codec;
use kr_wire::message::{self, ResponseKind};

use super::Fixture;
use crate::acls::respond;

/// Bit of the operation Describe among the authorized operations.
const DESCRIBE: i32 = 1 << 8;

/// Returns a cluster with records in `orders` and offsets of the group `billing`.
fn in_use() -> Fixture {
    let desk = Fixture::with("");
    desk.cluster.state().partition("orders", 0).append(&batch(&["a", "b"], Codec::None)).unwrap();
    desk.commit("billing", "orders", 0, 1);
    desk
}

/// Makes the brokers report these authorized operations for the cluster, each topic and each group.
fn authorize(desk: &Fixture, cluster: i32, topics: i32, groups: i32) {
    desk.cluster.twist(move |seen, frame| {
        let (key, version) = (seen.header.api_key, seen.header.api_version);
        // Metadata, DescribeGroups and DescribeCluster.
        if !matches!((key, version), (3, 8..) | (15, 3..) | (60, _)) {
            return Reply::Raw(frame);
        }
        // Size and correlation id, and the tagged fields of a flexible header.
        let header = 8 + usize::from(kr_wire::api::row(key).unwrap().is_flexible(version));
        let mut response = message::decode_response(key, version, frame[header..].to_vec().into()).unwrap();
        match &mut response {
            ResponseKind::Metadata(found) => {
                found.topics.iter_mut().for_each(|topic| topic.topic_authorized_operations = topics);
            }
            ResponseKind::DescribeGroups(found) => {
                found.groups.iter_mut().for_each(|group| group.authorized_operations = groups);
            }
            ResponseKind::DescribeCluster(found) => found.cluster_authorized_operations = cluster,
            _ => {}
        }
        respond(seen, response)
    });
}

#[test]
fn dry_run_is_denied_without_the_right_to_make_the_change() {
    let all = i32::MAX;
    for (line, [cluster, topics, groups], code) in [
        ("topic delete orders", [DESCRIBE, DESCRIBE, all], "TOPIC"),
        ("topic trim orders --to end -p 0", [all, DESCRIBE, all], "TOPIC"),
        ("topic set-rf orders 2", [DESCRIBE, all, all], "CLUSTER"),
        ("partition leaders elect orders-1 --preferred", [DESCRIBE, all, all], "CLUSTER"),
        ("group delete billing", [all, all, DESCRIBE], "GROUP"),
        ("group reset billing -t orders --to latest", [all, all, DESCRIBE], "GROUP"),
        ("group reset billing -t orders --to latest", [all, DESCRIBE, all], "TOPIC"),
        ("group create new -t orders --to latest", [all, all, DESCRIBE], "GROUP"),
        ("offset delete billing -t orders", [all, all, DESCRIBE], "GROUP"),
    ] {
        let desk = in_use();
        authorize(&desk, all, all, all);
        let ran = desk.line(&format!("{line} --dry-run"));
        assert_eq!(ran.code, 0, "{line}: {}", ran.page());
        authorize(&desk, cluster, topics, groups);
        let ran = desk.line(&format!("{line} --dry-run"));
        assert_eq!(ran.code, 5, "{line}: {}", ran.page());
        assert!(ran.stderr.contains(&format!("{code}_AUTHORIZATION_FAILED")), "{line}: {}", ran.page());
    }
}

#[test]
fn all_rights_on_the_cluster_allow_to_delete_any_topic() {
    let desk = in_use();
    authorize(&desk, i32::MAX, DESCRIBE, DESCRIBE);
    assert_eq!(desk.line("topic delete orders --dry-run").code, 0);
}

#[test]
fn dry_run_fails_if_the_cluster_lacks_the_request() {
    let desk = in_use();
    // AlterPartitionReassignments.
    desk.cluster.state().apis.remove(&45);
    let ran = desk.line("topic set-rf orders 2 --dry-run");
    assert_eq!(ran.code, 1, "{}", ran.page());
    assert!(ran.stderr.contains("does not support AlterPartitionReassignments"), "{}", ran.page());
}

#[test]
fn dry_run_obeys_the_limits_of_the_context() {
    for rules in ["max_blast = 2", "expect_cluster_id = \"elsewhere\""] {
        assert_eq!(Fixture::with(rules).line("topic set-rf orders 2 --dry-run").code, 6, "{rules}");
    }
}

#[test]
fn compacted_topic_is_not_trimmed() {
    let desk = in_use();
    for (policy, code) in [("compact", 1), ("compact,delete", 0)] {
        let configs = [("cleanup.policy".to_owned(), policy.to_owned())];
        desk.cluster.state().topics.get_mut("orders").unwrap().configs = configs.into();
        let ran = desk.line("topic trim orders --to end --dry-run");
        assert_eq!((ran.code, ran.stderr.contains("compacted")), (code, code == 1), "{}", ran.page());
    }
}

#[test]
fn voters_of_a_static_quorum_are_not_changed() {
    let desk = in_use();
    let ran = desk.line("quorum add 4 --dry-run");
    assert!(ran.code == 1 && ran.stderr.contains("the quorum is static"), "{}", ran.page());
}

#[test]
fn dry_run_of_an_undo_fails_like_the_undo() {
    let desk = in_use();
    assert_eq!(desk.line("group reset billing -t orders:0 --to earliest --yes").code, 0);
    assert_eq!(desk.line("undo last --dry-run").code, 0);
    desk.cluster.state().groups.get_mut("billing").unwrap().member = Some("member-1".to_owned());
    let ran = desk.line("undo last --dry-run");
    assert!(ran.code == 6 && ran.stderr.contains("1 member is active"), "{}", ran.page());
    desk.commit("billing", "orders", 0, 2);
    let ran = desk.line("undo last --dry-run");
    assert!(ran.code == 6 && ran.stderr.contains("overwrites later changes"), "{}", ran.page());
}

#[test]
fn dry_run_does_not_remove_an_unknown_member() {
    let ran = in_use().line("group member remove billing --member gone --dry-run");
    assert!(ran.code == 1 && ran.stderr.contains("UNKNOWN_MEMBER_ID"), "{}", ran.page());
}

#[test]
fn options_without_an_effect_are_refused() {
    let desk = in_use();
    let plan = desk.plan(0..1, "[1,2]");
    for (line, code) in [
        (format!("reassign run {plan} --directory-throttle 1MiB/s"), 2),
        ("broker config unset --default 1 log.cleaner.threads".to_owned(), 2),
        ("topic config set orders retention.ms=1 retention.ms=2".to_owned(), 2),
        ("topic create new -C retention.ms=1 -C retention.ms=2".to_owned(), 2),
        ("logdir move orders-0@1:/data orders-0@1:/other".to_owned(), 2),
        ("token renew some-id --period 0s".to_owned(), 2),
        ("group clone billing copy -t payments".to_owned(), 1),
        ("partition leaders elect --preferred -t orders -p 7".to_owned(), 1),
    ] {
        let ran = desk.line(&format!("{line} --dry-run"));
        assert_eq!(ran.code, code, "{line}: {}", ran.page());
    }
}
