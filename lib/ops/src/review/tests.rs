//! Tests of the review on states that are written by hand.

use std::collections::BTreeSet;

use kr_client::admin::{
    Acl, AclOperation, ConfigEdit, ConfigEntry, ConfigSource, ConfigTarget, Reassignment, ResourceType,
    TopicPartition, UpgradeType,
};
use kr_client::cluster_view::Topic;
use kr_client::options::Secret;
use kr_kafka::scram::ScramMechanism;
use kr_wire::ids::{NodeId, PartitionId};

use super::state::{AccessState, Caller, MIN_ISR, Moving, PartitionState, ScramLogin, State, TopicState};
use super::{Review, Risk, review};
use crate::acl::right::Right;
use crate::change::{Change, FeatureLevel, Intent, NewCredential, Password, ReplicaMoves, Source};
use crate::config::key_change::KeyChange;
use crate::manifest::{Source as FileSource, read};
use crate::reassign::plan::Move;
use crate::topic::usage::TopicUsage;

fn nodes(ids: &[i32]) -> Vec<NodeId> {
    ids.iter().copied().map(NodeId).collect()
}

fn partition() -> TopicPartition {
    TopicPartition::new("t", PartitionId(0))
}

/// Returns a cluster with three brokers, and the topic "t" with one partition.
fn cluster(replicas: &[i32], isr: &[i32], min_isr: i32) -> State {
    let partition = PartitionState { replicas: nodes(replicas), isr: nodes(isr), moving: None };
    let topic = TopicState {
        partitions: [(PartitionId(0), partition)].into(),
        min_isr: Some(min_isr),
        ..TopicState::default()
    };
    State {
        topics: [("t".to_owned(), topic)].into(),
        live_brokers: nodes(&[1, 2, 3]).into_iter().collect(),
        caps_min_isr: true,
        ..State::default()
    }
}

fn set(target: ConfigTarget, key: &str, before: &str, after: &str) -> Change {
    let entry = ConfigEntry {
        name: key.to_owned(),
        value: Some(before.to_owned()),
        source: ConfigSource::Default,
        is_sensitive: false,
        is_read_only: false,
        synonyms: Vec::new(),
        value_type: None,
        documentation: None,
    };
    Change::SetConfigs(
        vec![KeyChange::of(&target, &ConfigEdit::set(key, after), &[entry])],
        ConfigTarget::to_string,
    )
}

fn config(key: &str, before: &str, after: &str) -> Change {
    set(ConfigTarget::Topic("t".to_owned()), key, before, after)
}

fn moved(from: &[i32], to: &[i32], bytes: u64) -> Change {
    let moves = vec![Move { partition: partition(), from: nodes(from), to: nodes(to), bytes: Some(bytes) }];
    Change::MoveReplicas(ReplicaMoves { moves, ..ReplicaMoves::default() })
}

fn of(state: &State, changes: impl Into<Vec<Change>>) -> Review {
    review(state, &Intent { changes: changes.into(), ..Intent::default() })
}

fn warnings(review: &Review) -> Vec<&str> {
    review.warnings.iter().flatten().map(|warning| warning.text.as_str()).collect()
}

fn refusal(review: &Review) -> Option<&str> {
    review.refusals.first().map(|refusal| refusal.reason.as_str())
}

const LARGE: u64 = 5 << 20;

#[test]
fn order_of_steps_decides_whether_writes_stop() {
    let state = cluster(&[1], &[1], 1);
    let (more, raise) = (moved(&[1], &[1, 2, 3], LARGE), config(MIN_ISR, "1", "2"));
    let safe = of(&state, [more.clone(), raise.clone()]);
    assert_eq!((safe.risk, warnings(&safe)), (Risk::Careful, vec![]));
    assert!(
        safe.effects.iter().any(|effect| effect.starts_with("waits until the new replicas of 1 partition"))
    );
    let harmful = of(&state, [raise, more]);
    assert_eq!(harmful.risk, Risk::Lossy);
    assert_eq!(
        warnings(&harmful)[0],
        "t-0 keeps 1 replica in sync and needs 2: writes with acks=all will be rejected until its new replicas are copied"
    );
}

#[test]
fn brief_copy_that_stops_writes_needs_no_confirmation() {
    let brief = of(&cluster(&[1], &[1], 2), [moved(&[1], &[1, 2], 100)]);
    assert_eq!(brief.risk, Risk::Careful);
    assert!(warnings(&brief)[0].contains("will be rejected until"));
}

#[test]
fn higher_minimum_waits_only_for_a_reassignment_that_can_satisfy_it() {
    let mut state = cluster(&[1, 2], &[1], 1);
    let moving = Moving { origin: nodes(&[1]), target: nodes(&[1, 2]), is_own: false, is_brief: false };
    state.partition_mut(&partition()).unwrap().moving = Some(moving);
    let waiting = of(&state, [config(MIN_ISR, "1", "2")]);
    assert_eq!(waiting.risk, Risk::Careful);
    assert_eq!(
        warnings(&waiting),
        ["waits until the new replicas of 1 partition are in sync; see `kr reassign status`"]
    );
    state.live_brokers.remove(&NodeId(2));
    let stuck = of(&state, [config(MIN_ISR, "1", "2")]);
    assert_eq!(stuck.risk, Risk::Lossy);
    assert_eq!(
        warnings(&stuck),
        ["t-0 keeps 1 replica in sync and needs 2: writes with acks=all will be rejected"]
    );
}

#[test]
fn writes_stop_by_a_cancellation_a_default_or_a_removed_broker() {
    let mut growing = cluster(&[1, 2, 3], &[1, 3], 2);
    let moving = Moving { origin: nodes(&[1, 2]), target: nodes(&[1, 2, 3]), is_own: false, is_brief: false };
    growing.partition_mut(&partition()).unwrap().moving = Some(moving);
    let reassignment =
        Reassignment { replicas: nodes(&[1, 2, 3]), adding: nodes(&[3]), removing: Vec::new() };
    for (state, change) in [
        (growing, Change::CancelMoves([(partition(), reassignment)].into())),
        (cluster(&[1, 2], &[1], 1), set(ConfigTarget::BrokerDefault, MIN_ISR, "1", "2")),
        (cluster(&[1, 2], &[1, 2], 2), Change::UnregisterBroker(NodeId(2))),
        (cluster(&[1, 2, 3], &[1, 3], 2), moved(&[1, 2, 3], &[1, 2], LARGE)),
    ] {
        let review = of(&state, [change]);
        assert_eq!(review.risk, Risk::Lossy);
        assert!(
            warnings(&review).iter().any(|text| text.starts_with("t-0 keeps 1 replica in sync and needs 2")),
            "{review:?}"
        );
    }
}

#[test]
fn partition_that_rejected_writes_before_is_not_reported() {
    assert_eq!(warnings(&of(&cluster(&[1, 2, 3], &[1], 2), [config(MIN_ISR, "2", "3")])), [""; 0]);
}

#[test]
fn old_brokers_reject_writes_with_fewer_replicas_than_the_minimum() {
    let state = State { caps_min_isr: false, ..cluster(&[1], &[1], 1) };
    let review = of(&state, [config(MIN_ISR, "1", "2")]);
    assert_eq!(review.risk, Risk::Lossy);
    assert!(
        warnings(&review)[1]
            .ends_with("fewer than min.insync.replicas=2: brokers reject writes with acks=all")
    );
}

#[test]
fn unknown_minimum_is_not_taken_for_harmless() {
    let mut state = cluster(&[1], &[1], 1);
    state.topics.get_mut("t").unwrap().min_isr = None;
    assert!(
        warnings(&of(&state, [moved(&[1], &[1, 2], 0)]))[0].starts_with("topic \"t\" may stop taking writes")
    );
}

#[test]
fn configs_that_delete_or_reject_records_are_named() {
    let state = State { expiring_records: [("t".to_owned(), 7)].into(), ..State::default() };
    for (key, before, after, risk, text) in [
        ("retention.ms", "9", "5", Risk::Lossy, "older records will be deleted (7 at present)"),
        ("cleanup.policy", "compact", "compact,delete", Risk::Lossy, "older records will be deleted"),
        ("max.message.bytes", "900", "50", Risk::Careful, "larger record batches will be rejected"),
        (
            "min.compaction.lag.ms",
            "9",
            "0",
            Risk::Careful,
            "compacted topics will lose the old values of their keys sooner",
        ),
    ] {
        let review = of(&state, [config(key, before, after)]);
        assert_eq!(
            (review.risk, warnings(&review)),
            (risk, vec![format!("{key} of topic \"t\": {text}").as_str()])
        );
        assert_eq!(warnings(&of(&state, [config(key, after, before)])), [""; 0], "{key}");
    }
}

fn deletion(name: &str, records: i64, written: i64) -> Change {
    let topic = Topic { name: name.to_owned(), id: None, is_internal: false, partitions: Vec::new() };
    let usage = TopicUsage { records: Some(records), written: Some(written), ..TopicUsage::default() };
    Change::DeleteTopics(vec![(topic, usage)])
}

#[test]
fn deletion_names_its_records_and_the_internal_topics_of_applications() {
    let review = of(&State::default(), [deletion("app-counts-changelog", 3, 3)]);
    assert_eq!(warnings(&review)[0], "deletes topic \"app-counts-changelog\" with at most 3 records");
    assert!(warnings(&review)[1].contains("internal topic of Kafka Streams"));
    assert_eq!(warnings(&of(&State::default(), [deletion("t", 0, 3)])), [""; 0]);
}

#[test]
fn saved_plan_accepts_expired_records_but_no_new_ones() {
    let of_deletion = |records, written| of(&State::default(), [deletion("t", records, written)]);
    let accepted = of_deletion(3, 3).consequences();
    assert!(of_deletion(1, 3).check_accepted(&accepted).is_ok());
    assert!(of_deletion(4, 4).check_accepted(&accepted).is_err());
    assert!(of_deletion(1, 1).check_accepted(&of_deletion(0, 0).consequences()).is_err());
}

#[test]
fn irreversible_feature_levels_require_confirmation() {
    let risk = |direction, name: &str, before, after| {
        of(
            &State::default(),
            [Change::SetFeatures(direction, vec![FeatureLevel { name: name.to_owned(), before, after }])],
        )
        .risk
    };
    assert_eq!(risk(UpgradeType::Upgrade, "metadata.version", 25, 27), Risk::Careful);
    assert_eq!(risk(UpgradeType::Upgrade, "metadata.version", 22, 23), Risk::Lossy);
    assert_eq!(risk(UpgradeType::SafeDowngrade, "group.version", 1, 0), Risk::Lossy);
}

fn acls(entries: &str) -> Vec<Acl> {
    let loaded = read(vec![FileSource::new("test.yaml", format!("acls: [{entries}]"))]).unwrap();
    loaded.manifest.acls.unwrap().into_iter().collect()
}

const OPS: &str = "{principal: ops, allow: alter, cluster: true}";
const OTHER: &str = "{principal: b, allow: alter, cluster: true}";
const ALTER: &[AclOperation] = &[AclOperation::Alter, AclOperation::Describe];

/// Returns a cluster with these ACLs, and a caller with these rights on the cluster.
fn secured(entries: &str, principal: Option<&str>, has: &[AclOperation]) -> State {
    let observed =
        ResourceType::Cluster.operations().iter().map(|op| (Right::on_cluster(*op), has.contains(op)));
    let caller =
        Caller { principal: principal.map(str::to_owned), observed: observed.collect(), ..Caller::default() };
    let acls = Some(acls(entries).into_iter().collect());
    State {
        access: AccessState { acls, caller, allow_everyone: Some(false), ..AccessState::default() },
        ..State::default()
    }
}

/// Reviews the steps that replace the ACLs of a state with these ones.
fn replaced(state: &State, entries: &str) -> Review {
    let (before, after) = (state.access.acls.as_ref().unwrap(), BTreeSet::from_iter(acls(entries)));
    let changes = vec![
        Change::AddAcls(after.difference(before).cloned().collect()),
        Change::RemoveAcls(before.difference(&after).cloned().collect()),
    ];
    let kept_rights = vec![Right::on_topic(AclOperation::Describe, "t")];
    review(state, &Intent { changes, kept_rights, ..Intent::default() })
}

#[test]
fn losing_an_own_right_is_a_lockout() {
    let lost = |before: &str, after: &str, principal, has| {
        refusal(&replaced(&secured(before, principal, has), after))
            .map(|why| why.replace("this would lock out this user: ", ""))
    };
    let (ops, all) = (Some("User:ops"), ResourceType::Cluster.operations());
    assert_eq!(lost(OPS, OTHER, ops, ALTER).unwrap(), "User:ops would lose alter on the cluster");
    assert!(lost(OPS, OTHER, None, ALTER).is_some(), "a certificate or token may be that of ops");
    assert_eq!(lost(OPS, OTHER, ops, all), None, "more rights than the ACLs give: a super user");
    assert_eq!(lost(OPS, OTHER, None, all), None);
    assert_eq!(lost(&format!("{OPS}, {OTHER}"), OPS, ops, ALTER), None);
    assert_eq!(lost(OPS, "{principal: '*', allow: all, cluster: true}", ops, ALTER), None);
    let denied = format!("{OPS}, {{principal: '*', deny: describe, cluster: true, host: 10.0.0.1}}");
    assert_eq!(
        lost(OPS, &denied, ops, ALTER).unwrap(),
        "User:ops would lose describe on the cluster from 10.0.0.1"
    );
    let with_topics = format!("{OPS}, {{principal: ops, allow: all, topic: '*'}}");
    assert_eq!(lost(&with_topics, OPS, ops, ALTER).unwrap(), "User:ops would lose describe on topic \"t\"");
}

#[test]
fn name_in_a_certificate_tells_apart_principals_with_equal_rights() {
    let mut state = secured(&format!("{OPS}, {OTHER}"), None, ALTER);
    assert!(refusal(&replaced(&state, OPS)).is_some());
    state.access.caller.likely_principals = vec!["User:CN=ops".to_owned(), "User:ops".to_owned()];
    assert_eq!(refusal(&replaced(&state, OPS)), None);
    assert!(refusal(&replaced(&state, OTHER)).is_some());
}

fn open(principal: &str, super_users: Option<&[&str]>) -> State {
    let mut state = secured("", Some(principal), ResourceType::Cluster.operations());
    state.access.allow_everyone = Some(true);
    state.access.super_users = super_users.map(|names| names.iter().map(|name| (*name).to_owned()).collect());
    state
}

#[test]
fn first_acl_of_an_open_cluster_locks_out_all_but_super_users() {
    let review = replaced(&open("User:ops", None), OTHER);
    assert!(refusal(&review).unwrap().ends_with("User:ops would lose alter on the cluster"));
    let review = replaced(&open("User:ops", Some(&["User:ops"])), OTHER);
    assert_eq!(refusal(&review), None);
    assert_eq!(
        warnings(&review)[0],
        "this is the first ACL for the cluster: all other principals lose access"
    );
    let review = replaced(&open("User:ops", Some(&[])), OPS);
    assert!(
        refusal(&review).unwrap().ends_with("users without ACLs would lose cluster-action on the cluster")
    );
}

#[test]
fn first_and_last_acl_of_a_resource_change_the_access_of_everybody() {
    let (literal, prefix) =
        ("{principal: b, allow: read, topic: o}", "{principal: b, allow: read, topic: o, pattern: prefixed}");
    let mut state = open("User:ops", None);
    state.access.acls = Some(acls(literal).into_iter().collect());
    let added = of(&state, [Change::AddAcls(acls(prefix))]);
    assert_eq!(
        warnings(&added),
        ["this is the first ACL for topic prefix \"o\": all other principals lose access"]
    );
    let removed = of(&state, [Change::RemoveAcls(acls(literal))]);
    assert_eq!(warnings(&removed), ["topic \"o\" keeps no ACL: everyone gets full access"]);
    assert_eq!(added.risk, Risk::Careful);
    state.access.allow_everyone = Some(false);
    assert_eq!(
        of(&state, [Change::AddAcls(acls("{principal: c, deny: read, topic: o}"))]).risk,
        Risk::Careful
    );
    let closed = of(&state, [Change::AddAcls(acls(prefix))]);
    assert_eq!((closed.risk, warnings(&closed)), (Risk::Routine, vec![]));
}

#[test]
fn removed_acls_name_the_access_that_no_other_acl_keeps() {
    let (own, prefix) = (
        "{principal: b, allow: [read, write], topic: orders}",
        "{principal: b, allow: read, topic: or, pattern: prefixed}",
    );
    let state = secured(&format!("{OPS}, {own}, {prefix}"), Some("User:ops"), ALTER);
    assert_eq!(
        warnings(&of(&state, [Change::RemoveAcls(acls(own))])),
        ["User:b loses write on topic \"orders\""]
    );
}

#[test]
fn right_that_a_later_step_needs_must_not_be_lost() {
    let first = Change::AddAcls(acls("{principal: b, allow: read, topic: t}"));
    let review = of(&open("User:ops", None), [first, deletion("t", 0, 0)]);
    assert!(refusal(&review).unwrap().ends_with("User:ops would lose delete on topic \"t\""));
}

#[test]
fn loss_of_cluster_action_is_refused_only_on_evidence_of_a_node() {
    let without = |principal: &str, operation: &str| {
        let entry = format!("{{principal: '{principal}', allow: {operation}, cluster: true}}");
        let mut state = secured(&format!("{OPS}, {entry}"), Some("User:ops"), ALTER);
        state.access.broker_hosts = vec!["kafka".to_owned()];
        replaced(&state, OPS)
    };
    for (principal, operation) in [("n1", "cluster-action"), ("CN=kafka,O=x", "all"), ("svc/kafka@X", "all")]
    {
        assert!(refusal(&without(principal, operation)).unwrap().contains("lock out brokers"), "{principal}");
    }
    for principal in ["alice", "kafka-ui", "CN=kafka-connect", "mortgage-broker"] {
        let review = without(principal, "all");
        assert_eq!(refusal(&review), None);
        assert!(warnings(&review)[1].starts_with(&format!("User:{principal} would lose cluster-action")));
    }
}

#[test]
fn deletion_of_a_user_is_refused_only_if_an_enforced_acl_grants_cluster_action() {
    for (operation, not_enforced, is_refused) in [
        ("cluster-action", None, true),
        ("cluster-action", Some("no authorizer"), false),
        ("all", None, false),
    ] {
        let mut state =
            secured(&format!("{{principal: kafka-ui, allow: {operation}, cluster: true}}"), None, ALTER);
        state.access.not_enforced = not_enforced;
        let review =
            of(&state, [Change::DeleteCredentials(vec![("kafka-ui".to_owned(), ScramMechanism::Sha256)])]);
        let is_warned = warnings(&review).iter().any(|warning| warning.contains("has ClusterAction"));
        assert_eq!((refusal(&review).is_some(), is_warned), (is_refused, !is_refused), "{operation}");
    }
}

#[test]
fn own_password_may_be_replaced_only_by_name() {
    let mechanism = ScramMechanism::Sha256;
    let mut state = State::default();
    state.access.caller.login =
        Some(ScramLogin { user: "ops".to_owned(), mechanism, password: Some(Secret::new("old".to_owned())) });
    let replaced = |password: &str, source| {
        let password = Password::Known(Secret::new(password.to_owned()));
        let change = Change::SetCredentials(vec![NewCredential {
            user: "ops".to_owned(),
            mechanism,
            replaces: true,
            password,
        }]);
        refusal(&review(&state, &Intent { source, ..change.into() })).is_some()
    };
    assert_eq!(
        [
            replaced("new", Source::Computed),
            replaced("old", Source::Computed),
            replaced("new", Source::Command)
        ],
        [true, false, false]
    );
}

#[test]
fn overridden_refusal_becomes_a_warning() {
    let intent = Intent { is_unsafe: true, ..Change::RemoveAcls(acls(OPS)).into() };
    let review = review(&secured(OPS, Some("User:ops"), ALTER), &intent);
    assert!(review.check().is_ok() && warnings(&review)[1].contains("lock out this user"));
}
