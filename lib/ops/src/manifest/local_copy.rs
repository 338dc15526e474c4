//! Adapts the files of a production cluster to a cluster of `kr dev`, which is smaller and has only Kafka 4's configs.

use std::collections::{BTreeMap, BTreeSet};

use kr_kafka::configs::{TOPIC_KEYS, topic_key};
use kr_kafka::quota::{CLIENT_KEYS, IP_KEY};

use crate::manifest::model::Manifest;

/// Limits topics to these brokers, and returns the number of those that change.
pub fn limit_replicas(manifest: &mut Manifest, brokers: &BTreeSet<i32>) -> usize {
    let most = i16::try_from(brokers.len()).unwrap_or(i16::MAX);
    let mut limited = 0;
    for topic in manifest.topics.iter_mut().flat_map(|topics| topics.values_mut()) {
        if topic.replication_factor > Some(most)
            || topic.assignment.iter().flatten().any(|id| !brokers.contains(id))
        {
            topic.replication_factor = topic.replication_factor.map(|factor| factor.min(most));
            topic.assignment.clear();
            limited += 1;
        }
    }
    limited
}

/// Removes the topic configs and quotas that only other brokers accept. Returns their keys, each with the topics or
/// entities that had it.
pub fn remove_unsupported(manifest: &mut Manifest) -> BTreeMap<String, Vec<String>> {
    let mut removed: BTreeMap<String, Vec<String>> = BTreeMap::new();
    let mut keeps = |is_foreign: bool, key: &str, owner: &str| {
        if is_foreign {
            removed.entry(key.to_owned()).or_default().push(owner.to_owned());
        }
        !is_foreign
    };
    for (name, topic) in manifest.topics.iter_mut().flatten() {
        let Some(configs) = &mut topic.configs else { continue };
        configs.retain(|key, value| keeps(is_foreign_config(key, value), key, name));
    }
    for (entity, values) in manifest.quotas.iter_mut().flatten() {
        let known = || CLIENT_KEYS.into_iter().chain([IP_KEY]);
        values.retain(|key, _| keeps(is_foreign_key(key, known()), key, &entity.to_string()));
    }
    removed
}

/// Returns true if a topic config is valid only for other brokers than those of Kafka 4.
pub fn is_foreign_config(key: &str, value: &str) -> bool {
    let Some(known) = topic_key(key) else {
        return is_foreign_key(key, TOPIC_KEYS.iter().map(|key| key.name));
    };
    let is_valid_elsewhere = match key {
        "remote.storage.enable" => value.trim().eq_ignore_ascii_case("true"),
        // Kafka 3 has lower minimums.
        "segment.bytes" | "segment.index.bytes" => value.trim().parse::<i32>().is_ok_and(|bytes| bytes > 0),
        _ => false,
    };
    is_valid_elsewhere && known.check(value).is_err()
}

/// Returns true if a key is neither known nor a typo of a known one. The cluster rejects a typo.
fn is_foreign_key<'a>(key: &str, mut known: impl Iterator<Item = &'a str>) -> bool {
    known.all(|known| !is_typo_of(key, known))
}

/// Returns true if a key differs from a known one by at most one letter, or by two swapped ones.
pub(super) fn is_typo_of(key: &str, known: &str) -> bool {
    strsim::osa_distance(key, known) <= 1
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::manifest::{Source, read};

    #[test]
    fn settings_of_other_brokers_are_removed_and_mistakes_are_kept() {
        let manifest = |text: &str| read(vec![Source::new("c", text)]).unwrap().manifest;
        let kept = "retention.ms: 5, retention.msx: 5, cleanup.policy: compcat";
        let mut production = manifest(&format!(
            "topics: [{{name: a, configs: {{{kept}, remote.storage.enable: true, segment.bytes: 1024,\
             message.format.version: 3.0-IV1, confluent.tier.enable: true}}}}]\n\
             quotas: [{{user: u, producer_byte_rate: 1, producer_ids_rate: 1}}]"
        ));
        assert_eq!(
            remove_unsupported(&mut production).into_keys().collect::<Vec<_>>(),
            [
                "confluent.tier.enable",
                "message.format.version",
                "producer_ids_rate",
                "remote.storage.enable",
                "segment.bytes"
            ]
        );
        let local = format!(
            "topics: [{{name: a, configs: {{{kept}}}}}]\nquotas: [{{user: u, producer_byte_rate: 1}}]"
        );
        assert_eq!(production, manifest(&local));
    }
}
