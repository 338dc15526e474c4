//! Tests of the review on states that are written by hand.

mod disk_space;
mod partitions;
mod shown;

use std::collections::BTreeSet;

use kr_client::admin::{Acl, AclOperation, GroupType, Offsets, ResourceType, UpgradeType};
use kr_client::cluster_view::Topic;
use kr_client::options::Secret;
use kr_kafka::scram::ScramMechanism;

use super::state::{AccessState, Caller, ScramLogin, State};
use super::{Review, Risk, review};
use crate::acl::right::Right;
use crate::change::{Change, DeletedGroup, FeatureLevel, Intent, NewCredential, Password, Source};
use crate::finding::{Mistake, Overrides};
use crate::manifest::{Source as FileSource, read};
use crate::resource::acl::{self, Acls};
use crate::topic::usage::TopicUsage;

fn of(state: &State, changes: impl Into<Vec<Change>>) -> Review {
    review(state, &Intent { changes: changes.into(), ..Intent::default() })
}

fn adding(acls: Vec<Acl>) -> Change {
    acl::add(&Acls::new(), acls)
}

fn removing(acls: Vec<Acl>) -> Change {
    acl::remove(&acls.iter().map(|acl| (acl.clone(), ())).collect(), acls)
}

fn warnings(review: &Review) -> Vec<&str> {
    review.all_findings().map(|finding| finding.text.as_str()).collect()
}

fn refusal(review: &Review) -> Option<&str> {
    review.refusals.first().map(|refusal| refusal.text.as_str())
}

fn deletion(name: &str, records: i64, written: i64) -> Change {
    let topic = Topic { name: name.to_owned(), id: None, is_internal: false, partitions: Vec::new() };
    let usage = TopicUsage {
        records: Some(records),
        written: Some(written),
        knows_all_groups: true,
        ..TopicUsage::default()
    };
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
fn deletion_of_a_share_group_cannot_be_undone() {
    for (group_type, is_final) in [(GroupType::Share, true), (GroupType::Classic, false)] {
        let group =
            DeletedGroup { group: "g".into(), group_type, state: "Empty".into(), offsets: Offsets::new() };
        let review = of(&State::default(), [Change::DeleteGroups(vec![group])]);
        assert_eq!(review.effects.iter().any(|effect| effect.ends_with("cannot be undone")), is_final);
    }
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
        adding(after.difference(before).cloned().collect()),
        removing(before.difference(&after).cloned().collect()),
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
    let added = of(&state, [adding(acls(prefix))]);
    assert_eq!(
        warnings(&added),
        ["this is the first ACL for topic prefix \"o\": all other principals lose access"]
    );
    let removed = of(&state, [removing(acls(literal))]);
    assert_eq!(warnings(&removed), ["topic \"o\" keeps no ACL: everyone gets full access"]);
    assert_eq!(added.risk, Risk::Lossy);
    state.access.allow_everyone = Some(false);
    assert_eq!(of(&state, [adding(acls("{principal: c, deny: read, topic: o}"))]).risk, Risk::Careful);
    let closed = of(&state, [adding(acls(prefix))]);
    assert_eq!((closed.risk, warnings(&closed)), (Risk::Routine, vec![]));
}

#[test]
fn removed_acls_name_the_access_that_no_other_acl_keeps() {
    let (own, prefix) = (
        "{principal: b, allow: [read, write], topic: orders}",
        "{principal: b, allow: read, topic: or, pattern: prefixed}",
    );
    let state = secured(&format!("{OPS}, {own}, {prefix}"), Some("User:ops"), ALTER);
    assert_eq!(of(&state, [removing(acls(own))]).effects, ["User:b loses write on topic \"orders\""]);
}

#[test]
fn removed_denial_names_only_the_access_that_is_gained() {
    let denial = "{principal: eve, deny: all, topic: or, pattern: prefixed}";
    let gained = |others: &str| {
        let state = secured(&format!("{OPS}, {denial}, {others}"), Some("User:ops"), ALTER);
        warnings(&of(&state, [removing(acls(denial))])).join("; ")
    };

    assert_eq!(
        gained("{principal: '*', allow: read, topic: '*'}"),
        "User:eve gains read, describe on topic prefix \"or\""
    );
    assert_eq!(
        gained("{principal: eve, allow: describe, topic: orders, host: 10.0.0.1}"),
        "User:eve gains describe on topic \"orders\" from 10.0.0.1"
    );

    assert_eq!(gained("{principal: bob, allow: read, topic: orders}"), "");
    assert_eq!(gained("{principal: eve, allow: read, topic: other}"), "");
    assert_eq!(
        gained("{principal: eve, allow: read, topic: orders}, {principal: '*', deny: all, topic: '*'}"),
        ""
    );
}

#[test]
fn right_that_a_later_step_needs_must_not_be_lost() {
    let first = adding(acls("{principal: b, allow: read, topic: t}"));
    let review = of(&open("User:ops", Some(&[])), [first, deletion("t", 0, 0)]);
    assert!(refusal(&review).unwrap().ends_with("User:ops would lose delete on topic \"t\""));
}

#[test]
fn hidden_super_user_is_recognised_by_a_topic_of_others() {
    let of_others = "{principal: b, allow: read, topic: theirs}";
    let onboarding = |sees_theirs: bool| {
        let mut state = open("User:ops", None);
        state.access.acls = Some(acls(of_others).into_iter().collect());
        state.access.caller.observed.push((Right::on_topic(AclOperation::Describe, "theirs"), sees_theirs));
        replaced(&state, &format!("{of_others}, {{principal: c, allow: read, topic: t}}"))
    };

    let super_user = onboarding(true);
    assert_eq!(refusal(&super_user), None);
    assert_eq!(
        warnings(&super_user),
        ["this is the first ACL for topic \"t\": all other principals lose access"]
    );
    assert!(refusal(&onboarding(false)).unwrap().ends_with("User:ops would lose describe on topic \"t\""));
}

#[test]
fn possible_super_user_may_lose_an_open_topic_but_not_the_cluster() {
    let state = open("User:ops", None);

    let topic = replaced(&state, "{principal: c, allow: read, topic: t}");
    assert_eq!((refusal(&topic), topic.risk), (None, Risk::Lossy));
    assert!(warnings(&topic)[1].starts_with("unless this user is a super user"));

    assert!(refusal(&replaced(&state, OTHER)).is_some());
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
        assert!(warnings(&review)[0].starts_with(&format!("User:{principal} would lose cluster-action")));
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
            may_be_unchanged: false,
            iterations: 4096,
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
fn override_covers_only_the_mistakes_that_it_names() {
    let with = |overrides| {
        let intent = Intent { overrides, ..removing(acls(OPS)).into() };
        review(&secured(OPS, Some("User:ops"), ALTER), &intent)
    };

    for overrides in [Overrides::All, Overrides::Named(vec![Mistake::Lockout])] {
        let review = with(overrides);
        assert!(review.check().is_ok() && warnings(&review)[0].contains("lock out this user"));
    }
    let error = with(Overrides::Named(vec![Mistake::DiskSpace])).check().unwrap_err();
    assert_eq!(error.hints.last().unwrap(), "if this is intended, add --unsafe=lockout");
}

#[test]
fn wrong_input_is_accepted_only_from_scripts_of_kafka_and_undos() {
    let addition = || Intent::from(adding(acls("{principal: b, deny: read, topic: 'pay-*'}")));
    let check = |intent| review(&secured(OPS, Some("User:ops"), ALTER), &intent).check();

    assert!(check(addition()).unwrap_err().hints[0].contains("begin with \"pay-\""));
    assert!(check(Intent { source: Source::Script, ..addition() }).is_ok());
    assert!(check(Intent { undoes: Some("id".to_owned()), ..addition() }).is_ok());
}
