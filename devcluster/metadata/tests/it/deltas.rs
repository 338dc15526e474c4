//! The delta that the loader derives from records equals a comparison of the whole images.

use std::collections::{BTreeMap, BTreeSet};

use kr_metadata::{Delta, Image, Loader, Partition, ResourceType};
use kr_wire::ids::{NodeId, PartitionId, TopicId, Uuid};
use kr_wire::metadata_records::*;
use proptest::prelude::*;

#[derive(Clone, Debug)]
enum Step {
    Replay(MetadataRecord),
    Publish,
    /// Installs an earlier image, counted from the first one.
    Install(usize),
}

/// Few ids and names, so that topics are deleted and created again, and many records contradict the image.
fn step() -> impl Strategy<Value = Step> {
    (0..28u8, 1..5u128, 0..3u8, 0..3i32, 1..4i32).prop_map(|(kind, id, name, index, node)| {
        let topic_id = TopicId(Uuid::from_u128(id));
        let name = format!("t{name}");
        let partition_id = PartitionId(index);
        let nodes = vec![NodeId(node)];
        let config = |value| ConfigRecord {
            resource_type: [2, 2, 32][index as usize],
            resource_name: name.clone(),
            name: "key".to_owned(),
            value,
        };

        Step::Replay(match kind {
            0..=2 => TopicRecord { name, topic_id }.into(),
            3 => RemoveTopicRecord { topic_id }.into(),
            4..=6 => PartitionRecord { topic_id, partition_id, replicas: nodes, ..Default::default() }.into(),
            7 | 8 => {
                let eligible_leader_replicas = Some(nodes);
                PartitionChangeRecord {
                    topic_id,
                    partition_id,
                    eligible_leader_replicas,
                    ..Default::default()
                }
                .into()
            }
            9 => ClearElrRecord { topic_name: if node == 1 { String::new() } else { name } }.into(),
            10 | 11 => config(Some(node.to_string())).into(),
            12 => config(None).into(),
            13 => BeginTransactionRecord::default().into(),
            14 => EndTransactionRecord::default().into(),
            15 => AbortTransactionRecord::default().into(),
            16 if node == 1 => return Step::Install(id as usize),
            20 | 21 => {
                AccessControlEntryRecord { id: topic_id.0, resource_name: name, ..Default::default() }.into()
            }
            22 => RemoveAccessControlEntryRecord { id: topic_id.0 }.into(),
            23 | 24 => {
                let entity = vec![QuotaEntity { entity_type: "user".to_owned(), entity_name: Some(name) }];
                ClientQuotaRecord { entity, key: "key".to_owned(), value: node.into(), remove: index == 0 }
                    .into()
            }
            25 if index == 0 => RemoveUserScramCredentialRecord { name, mechanism: 0 }.into(),
            25 => UserScramCredentialRecord { name, iterations: node, ..Default::default() }.into(),
            26 if index == 0 => RemoveDelegationTokenRecord { token_id: name }.into(),
            26 => DelegationTokenRecord { token_id: name, max_timestamp: node.into(), ..Default::default() }
                .into(),
            _ => return Step::Publish,
        })
    })
}

fn partitions(image: &Image) -> BTreeMap<(TopicId, PartitionId), &Partition> {
    let topics = image.topics();
    topics
        .flat_map(|topic| topic.partitions.iter().map(|(index, state)| ((topic.id, *index), &**state)))
        .collect()
}

/// Checks a delta against plain lists of both images.
fn check(delta: &Delta, old: &Image, new: &Image) {
    let ids = |image: &Image| image.topics().map(|topic| topic.id).collect::<BTreeSet<_>>();
    assert_eq!(delta.created, Vec::from_iter(&ids(new) - &ids(old)));
    assert!(delta.deleted.iter().map(|topic| topic.id).eq(&ids(old) - &ids(new)));

    let before = partitions(old);
    let changed = partitions(new).into_iter().filter(|(key, after)| before.get(key) != Some(after));
    let expected: Vec<_> = changed.map(|(key, after)| (key, before.get(&key).copied(), after)).collect();
    let reported = delta.partitions.iter();
    let reported = reported
        .map(|change| ((change.topic_id, change.partition), change.before.as_deref(), &*change.after));
    assert_eq!(reported.collect::<Vec<_>>(), expected);

    let resources = [ResourceType::Topic, ResourceType::Group].into_iter();
    let resources = resources.flat_map(|kind| (0..3).map(move |name| (kind, format!("t{name}"))));
    let differs = |(kind, name): &(_, String)| {
        old.configs().resource(*kind, name) != new.configs().resource(*kind, name)
    };
    assert_eq!(delta.configs, resources.filter(differs).collect::<Vec<_>>());

    assert_eq!(delta.acls, keys_of_unshared(old.acls().iter().collect(), new.acls().iter().collect()));
    assert_eq!(delta.quotas, keys_of_unshared(old.quotas().iter().collect(), new.quotas().iter().collect()));
    assert_eq!(delta.scram, keys_of_unshared(old.scram().iter().collect(), new.scram().iter().collect()));
    assert_eq!(delta.tokens, keys_of_unshared(old.tokens().iter().collect(), new.tokens().iter().collect()));
}

/// Returns the keys of the entries that only one list has.
fn keys_of_unshared<K: Ord + Clone, V: PartialEq>(old: Vec<(&K, &V)>, new: Vec<(&K, &V)>) -> BTreeSet<K> {
    let all = [old, new].concat();
    let unshared = all.iter().filter(|entry| all.iter().filter(|other| other == entry).count() == 1);
    unshared.map(|(key, _)| (*key).clone()).collect()
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 512, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn delta_from_records_equals_a_comparison_of_whole_images(steps in proptest::collection::vec(step(), 1..120)) {
        let mut loader = Loader::new();
        let mut images = vec![Image::new()];
        for step in steps {
            match step {
                // A record that contradicts the image is skipped.
                Step::Replay(record) => drop(loader.replay(&record)),
                Step::Install(number) => loader.install(images[number % images.len()].clone()),
                Step::Publish => {
                    let Some(delta) = loader.publish() else { continue };
                    let old = images.last().unwrap();
                    check(&delta, old, loader.image());
                    assert_eq!(delta, Delta::between(old, loader.image()));
                    images.push(loader.image().clone());
                }
            }
        }
    }
}
