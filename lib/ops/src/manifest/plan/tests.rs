//! Tests of plans, including random pairs of files against a model of a cluster.

use kr_kafka::acl::{AclIndex, AclOperation, AclQuestion, ResourceType};
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};

use super::*;
use crate::manifest::write::to_yaml;
use crate::manifest::{Source, read};

const PRUNE: PlanOptions<'_> = PlanOptions { prune: true, finds_kept: true, given_passwords: &[] };

fn manifest(text: &str) -> Manifest {
    read(vec![Source::new("c", text)]).unwrap_or_else(|errors| panic!("{}\n{text}", errors[0])).manifest
}

fn cluster(text: &str) -> ClusterState {
    ClusterState { content: manifest(text), hidden_topics: BTreeSet::new() }
}

fn lines(changes: &[Change]) -> Vec<String> {
    changes.iter().map(ToString::to_string).collect()
}

#[test]
fn spared_state_of_an_application_is_named_unless_the_scope_decides_about_it() {
    let actual = cluster("topics: [{name: old, configs: {}}, {name: product-changelog, configs: {}}]");
    let planned = |scope: &str, options| {
        let plan = plan(&manifest(&format!("scope: {{{scope}}}\ntopics: []")), &actual, options);
        (plan.changes.len(), Vec::from_iter(plan.scope_findings.into_iter().map(|finding| finding.text)))
    };

    let note = "topics that may hold the state of an application are not pruned: product-changelog";
    assert_eq!(planned("topics: '*'", PRUNE), (1, vec![note.to_owned()]));
    assert_eq!(planned("topics: '*'", PlanOptions::default()), (0, vec![]));
    assert_eq!(planned("topics: ['*', product-changelog]", PRUNE), (2, vec![]));
    assert_eq!(planned("topics: '*', except: {topics: '*-changelog'}", PRUNE), (1, vec![]));
    assert_eq!(planned("topics: old", PRUNE), (1, vec![]));
}

#[test]
fn grants_come_before_revocations() {
    let wanted = manifest(
        "scope: {topics: '*', acls: '*', users: '*'}\ntopics: [{name: new}]\nusers: [{name: new}]\n\
         acls: [{principal: new, allow: read, topic: new}]",
    );
    let actual = cluster(
        "topics: [{name: old, configs: {}}]\nusers: [{name: old, iterations: 4096}]\n\
         acls: [{principal: old, allow: read, topic: old}]",
    );
    let wanted_lines = [
        "create user \"new\": SCRAM-SHA-512: not set -> 4096 iterations",
        "create ACL 'allow User:new read on topic \"new\"'",
        "create topic \"new\": defaults",
        "delete topic \"old\"",
        "delete ACL 'allow User:old read on topic \"old\"'",
        "delete user \"old\": SCRAM-SHA-512: 4096 iterations -> not set",
    ];
    assert_eq!(lines(&plan(&wanted, &actual, PRUNE).changes), wanted_lines);
    let kept = plan(&wanted, &actual, PlanOptions::default());
    assert_eq!(
        (lines(&kept.changes), kept.unpruned.len()),
        (wanted_lines[..3].iter().map(|l| (*l).to_owned()).collect(), 3)
    );
}

#[test]
fn missing_section_field_or_scope_is_not_managed() {
    let actual =
        cluster("topics: [{name: a, partitions: 3, configs: {retention.ms: 5}}, {name: b, configs: {}}]");
    for wanted in [
        "scope: {topics: '*'}\nacls: []",
        "topics: [{name: a}]",
        "topics: []\nscope: {topics: b, except: {topics: b}}",
    ] {
        let plan = plan(&manifest(wanted), &actual, PRUNE);
        assert!(plan.changes.is_empty() && plan.impossible.is_empty(), "{wanted}");
    }
}

#[test]
fn configs_are_compared_by_value_and_throttles_stay() {
    let actual = cluster(
        "- {name: a, configs: {min.cleanable.dirty.ratio: 0.5, segment.ms: 7, leader.replication.throttled.replicas: '0:1'}}",
    );
    let topics = "topics: [{name: a, configs: {min.cleanable.dirty.ratio: 0.50}}]";
    let wanted = manifest(&format!("scope: {{topics: a}}\n{topics}"));
    for (wanted, options) in [(&wanted, PlanOptions::default()), (&manifest(topics), PRUNE)] {
        let plan = plan(wanted, &actual, options);
        assert_eq!((plan.changes.len(), plan.kept.len()), (0, 1));
    }

    assert_eq!(
        lines(&plan(&wanted, &actual, PRUNE).changes),
        ["update topic \"a\": segment.ms: 7 -> not set"]
    );
}

#[test]
fn given_password_is_set_for_every_mechanism_that_stays() {
    let wanted = manifest("scope: {users: '*'}\nusers: [{name: a}, {name: b}]");
    let actual = cluster(
        "users: [{name: a, mechanisms: [SCRAM-SHA-256, SCRAM-SHA-512], iterations: 8192}, {name: b, iterations: 4096}]",
    );
    let given = ["a".to_owned()];
    let changes = |prune, given_passwords| {
        lines(&plan(&wanted, &actual, PlanOptions { prune, given_passwords, ..PRUNE }).changes)
    };
    let set = |bits| {
        format!(
            "update user \"a\": SCRAM-SHA-{bits}: 8192 iterations -> 8192 iterations, password of the file"
        )
    };

    assert!(changes(false, &[]).is_empty());
    assert_eq!(changes(false, &given), [set(256), set(512)]);
    assert_eq!(
        changes(true, &given),
        [set(512), "delete user \"a\": SCRAM-SHA-256: 8192 iterations -> not set".to_owned()]
    );
}

#[test]
fn unknown_topics_are_neither_created_nor_pruned() {
    let actual = ClusterState { hidden_topics: ["a".to_owned()].into(), ..cluster("- name: b") };
    let plan = plan(&manifest("scope: {topics: '*'}\ntopics: [{name: a}]"), &actual, PRUNE);
    assert!(plan.changes.is_empty());
    assert_eq!(plan.impossible[0].reason, "its configs are unknown");
}

#[test]
fn fewer_partitions_and_colliding_names_are_impossible() {
    let wanted = manifest("- {name: a.b, partitions: 2}\n- name: a_b");
    let plan = plan(&wanted, &cluster("- {name: a.b, partitions: 3}"), PRUNE);
    let reasons: Vec<&str> = plan.impossible.iter().map(|impossible| impossible.reason.as_str()).collect();
    assert_eq!(reasons, ["Kafka cannot remove partitions", "Kafka does not allow it beside \"a.b\""]);
    assert!(plan.changes.is_empty());
}

const NAMES: [&str; 4] = ["a1", "a2", "b1", "b2"];

/// Returns a file whose objects all have names with this prefix.
fn random_file(prefix: &str, random: &mut StdRng) -> String {
    let names: Vec<&str> = NAMES.into_iter().filter(|name| name.starts_with(prefix)).collect();
    let mut text = "kind: kr.cluster/v1\n".to_owned();
    let mut scope = Vec::new();
    for section in ["topics", "acls", "quotas", "users"] {
        let mut entries = Vec::new();
        for name in &names {
            let mut pick = |choices: &[&'static str]| *choices.choose(random).unwrap();
            let entry = match section {
                "topics" => format!(
                    "name: {name}{}{}{}",
                    pick(&["", ", partitions: 1", ", partitions: 2", ", partitions: 2"]),
                    pick(&["", ", replicas: 1", ", replicas: 3"]),
                    pick(&[
                        "",
                        ", configs: {}",
                        ", configs: {retention.ms: 1d}",
                        ", configs: {retention.ms: 5, a: b}"
                    ]),
                ),
                "acls" => format!(
                    "principal: {name}, {}, {}",
                    pick(&["allow: read", "allow: [read, write]", "deny: read", "allow: all, deny: write"]),
                    pick(&["topic: a1", "topic: '*'", "topic: a, pattern: prefixed", "topic: [a2, b1]"]),
                ),
                "quotas" => format!(
                    "user: {name}{}, {}",
                    pick(&["", ", client_default: true"]),
                    pick(&["producer_byte_rate: 1", "producer_byte_rate: 2, request_percentage: 0.5"]),
                ),
                _ => format!(
                    "name: {name}{}{}",
                    pick(&["", ", iterations: 8192"]),
                    pick(&[
                        "",
                        ", mechanisms: [SCRAM-SHA-256]",
                        ", mechanisms: [SCRAM-SHA-256, SCRAM-SHA-512]"
                    ]),
                ),
            };
            entries.extend(random.random_bool(0.7).then(|| format!("{{{entry}}}")));
        }
        text.extend(random.random_bool(0.8).then(|| format!("{section}: [{}]\n", entries.join(", "))));
        scope.extend(random.random_bool(0.8).then(|| format!("{section}: '{prefix}*'")));
    }
    format!("{text}scope: {{{}}}\n", scope.join(", "))
}

/// Changes the model of a cluster as Kafka would.
fn make(change: &Change, cluster: &mut Manifest) {
    let (topics, acls) = (cluster.topics.as_mut().unwrap(), cluster.acls.as_mut().unwrap());
    let (quotas, users) = (cluster.quotas.as_mut().unwrap(), cluster.users.as_mut().unwrap());
    match change.clone() {
        Change::RegisterSchema(_) | Change::SetCompatibility { .. } => {
            unreachable!("a plan of brokers has no schemas")
        }
        Change::CreateTopic { name, topic } => {
            let (partitions, replication_factor) =
                (topic.partitions.or(Some(1)), topic.replication_factor.or(Some(1)));
            let configs = Some(topic.configs.unwrap_or_default());
            assert!(
                topics
                    .insert(name, Topic { partitions, replication_factor, configs, ..Topic::default() })
                    .is_none()
            );
        }
        Change::DeleteTopic { name, .. } => assert!(topics.remove(&name).is_some()),
        Change::SetPartitions { topic, after, .. } => {
            assert!(topics.get_mut(&topic).unwrap().partitions.replace(after) < Some(after));
        }
        Change::SetReplicas { topic, after, .. } => {
            topics.get_mut(&topic).unwrap().replication_factor = after.replication_factor;
        }
        Change::SetConfig { topic, key, before, after } => {
            let configs = topics.get_mut(&topic).unwrap().configs.as_mut().unwrap();
            assert_eq!(configs.remove(&key), before);
            configs.extend(after.map(|value| (key, value)));
        }
        Change::AddAcl(acl) => assert!(acls.insert(acl)),
        Change::RemoveAcl(acl) => assert!(acls.remove(&acl)),
        Change::SetQuota { entity, key, before, after } => {
            let values = quotas.entry(entity).or_default();
            assert_eq!(values.remove(&key), before);
            values.extend(after.map(|value| (key, value)));
        }
        Change::SetCredential { user, mechanism, before, iterations } => {
            assert_eq!(
                users.entry(user).or_default().credentials.insert(mechanism, Some(iterations)).flatten(),
                before
            );
        }
        Change::DeleteCredential { user, mechanism, .. } => {
            assert!(users.get_mut(&user).unwrap().credentials.remove(&mechanism).is_some());
        }
    }
    quotas.retain(|_, values| !values.is_empty());
    users.retain(|_, user| !user.credentials.is_empty());
}

/// Returns for each user, topic and operation whether the ACLs allow it.
fn accesses(cluster: &Manifest) -> Vec<bool> {
    let index = AclIndex::new(&Vec::from_iter(cluster.acls.iter().flatten().cloned()), true);
    let mut accesses = Vec::new();
    for principal in NAMES.map(|name| format!("User:{name}")) {
        for (resource_name, operation) in
            NAMES.iter().flat_map(|n| [(*n, AclOperation::Read), (*n, AclOperation::Write)])
        {
            let resource_type = ResourceType::Topic;
            let question =
                AclQuestion { principal: &principal, host: "::1", operation, resource_type, resource_name };
            accesses.push(index.decide(&question).is_allowed(Some(false)) == Some(true));
        }
    }
    accesses
}

#[test]
fn random_pairs_of_files_converge_and_touch_nothing_outside_their_scope() {
    let mut applied = 0;
    for seed in 0..200 {
        let mut random = StdRng::seed_from_u64(seed);
        let mut state = cluster("{topics: [], acls: [], quotas: [], users: []}");
        let first = manifest(&random_file("", &mut random));
        plan(&first, &state, PRUNE).changes.iter().for_each(|change| make(change, &mut state.content));
        assert_eq!(manifest(&to_yaml(&state.content, &[])), state.content, "seed {seed}");
        let prefix = *["a", "b", ""].choose(&mut random).unwrap();
        let wanted = manifest(&random_file(prefix, &mut random));
        let options = PlanOptions { prune: random.random_bool(0.8), ..PRUNE };
        let planned = plan(&wanted, &state, options);
        if !planned.impossible.is_empty() {
            continue;
        }
        let before = state.content.clone();
        let mut history = vec![accesses(&before)];
        for (index, change) in planned.changes.iter().enumerate() {
            // The plan after an interruption is the rest of this one.
            assert_eq!(
                lines(&plan(&wanted, &state, options).changes).len(),
                planned.changes.len() - index,
                "seed {seed}"
            );
            make(change, &mut state.content);
            history.push(accesses(&state.content));
        }
        let rest = plan(&wanted, &state, options);
        assert!(rest.changes.is_empty() && rest.impossible.is_empty(), "seed {seed}");
        assert!(rest.unpruned.is_empty() || !options.prune, "seed {seed}");
        let (start, end) = (&history[0], &history[history.len() - 1]);
        let is_steady = |now: &Vec<bool>| (0..now.len()).all(|at| now[at] == start[at] || now[at] == end[at]);
        assert!(history.iter().all(is_steady), "seed {seed}: an access changed only for a while");
        let foreign = |mut content: Manifest| {
            content.retain(|object| !is_own(object, prefix));
            content
        };
        assert_eq!(foreign(before), foreign(state.content), "seed {seed}");
        applied += 1;
    }
    assert!(applied > 120, "{applied}");
}

fn is_own(object: &Object, prefix: &str) -> bool {
    match object {
        Object::Topic(name) | Object::User(name) | Object::Subject(name) => name.starts_with(prefix),
        Object::Acl(acl) => acl.principal.starts_with(&format!("User:{prefix}")),
        Object::Quota(entity) => entity.0["user"].as_ref().is_some_and(|name| name.starts_with(prefix)),
    }
}
