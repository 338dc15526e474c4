//! Selects API versions that both sides support. Does no I/O.

use std::collections::BTreeMap;

use kr_kafka::features::METADATA_VERSION;
use kr_kafka::profile::{ClusterProfile, MetadataStore};
use kr_maps::CollectMap;
use kr_wire::api::ApiKey;
use kr_wire::messages::ApiVersionsResponse;

/// Feature of the cluster, such as `metadata.version`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Feature {
    /// Its name.
    pub name: String,
    /// Lowest and highest level that the node supports, both inclusive; `None` if it did not report them.
    pub supported: Option<(i16, i16)>,
    /// Level that applies to the whole cluster; `None` if there is none.
    pub finalized: Option<i16>,
}

/// ApiVersions response of one node.
#[derive(Clone, Debug, Default)]
pub struct NodeVersions {
    /// Lowest and highest version by API key, both inclusive.
    ranges: BTreeMap<i16, (i16, i16)>,
    /// Features by name.
    pub features: Vec<Feature>,
    /// Metadata offset at which the finalized features were read (KIP-584); `None` if unknown.
    pub finalized_epoch: Option<i64>,
    /// True if the node runs with `zookeeper.metadata.migration.enable` (KIP-866).
    pub is_migration_ready: bool,
}

impl NodeVersions {
    /// Converts an ApiVersions response. If an API occurs twice, the later entry counts.
    pub fn of(response: &ApiVersionsResponse) -> Self {
        let ranges = response.api_keys.iter().map(|api| (api.api_key, (api.min_version, api.max_version)));
        let mut features: BTreeMap<String, Feature> = BTreeMap::new();
        let entry = |name: &str| Feature { name: name.to_owned(), supported: None, finalized: None };
        for key in &response.supported_features {
            let name = key.name.as_str();
            features.entry(name.to_owned()).or_insert_with(|| entry(name)).supported =
                Some((key.min_version, key.max_version));
        }
        for key in &response.finalized_features {
            let name = key.name.as_str();
            features.entry(name.to_owned()).or_insert_with(|| entry(name)).finalized =
                Some(key.max_version_level);
        }
        Self {
            ranges: ranges.collect_map(),
            features: features.into_values().collect(),
            finalized_epoch: (response.finalized_features_epoch >= 0)
                .then_some(response.finalized_features_epoch),
            is_migration_ready: response.zk_migration_ready,
        }
    }

    /// Returns the version range of an API, if the node supports it.
    pub fn range(&self, key: i16) -> Option<(i16, i16)> {
        self.ranges.get(&key).copied()
    }

    /// Returns all APIs of the node, ascending by key: key, lowest and highest version.
    pub fn ranges(&self) -> impl Iterator<Item = (i16, i16, i16)> {
        self.ranges.iter().map(|(key, (min, max))| (*key, *min, *max))
    }

    /// Returns the metadata offset that a broker has applied. A broker in ZooKeeper mode, which runs beside KRaft brokers
    /// during a migration, reports the version of a ZooKeeper node instead.
    pub fn applied_offset(&self) -> Option<i64> {
        if self.profile().store == MetadataStore::ZooKeeper { None } else { self.finalized_epoch }
    }

    /// Returns true for a broker in migration mode: it still uses ZooKeeper, and a KRaft controller may have taken over.
    pub fn is_migrating_broker(&self) -> bool {
        self.is_migration_ready && self.profile().store == MetadataStore::ZooKeeper
    }

    /// Returns true if the controller id in a broker's responses is that of the active controller. Under a KRaft controller,
    /// brokers name a random broker. A broker in migration mode does not report which kind of controller it has.
    pub(crate) fn names_active_controller(&self) -> bool {
        self.profile().store != MetadataStore::KRaft && !self.is_migrating_broker()
    }

    /// Returns true if the node has an API in any version.
    pub fn offers(&self, api: ApiKey) -> bool {
        self.range(api as i16).is_some()
    }

    /// Returns the kind and the release of the node.
    pub fn profile(&self) -> ClusterProfile {
        let metadata = self.features.iter().find(|feature| feature.name == METADATA_VERSION);
        let highest = |range: Option<(i16, i16)>| range.map(|(_, highest)| highest);
        ClusterProfile::detect(
            |key| highest(self.range(key)),
            metadata.and_then(|feature| highest(feature.supported)),
        )
    }

    /// Returns the highest version that both sides support, or `None` if there is none.
    pub fn choose(&self, key: i16, ours: (i16, i16)) -> Option<i16> {
        highest_common(ours, self.range(key)?)
    }
}

/// Returns the highest version in both ranges, whose ends are inclusive.
pub fn highest_common(ours: (i16, i16), theirs: (i16, i16)) -> Option<i16> {
    let highest = ours.1.min(theirs.1);
    (highest >= ours.0.max(theirs.0)).then_some(highest)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::calls::our_versions;

    #[test]
    fn broker_in_zookeeper_mode_has_no_metadata_offset() {
        let mut versions = NodeVersions { finalized_epoch: Some(7), ..NodeVersions::default() };
        assert_eq!(versions.applied_offset(), Some(7));
        versions.ranges.insert(4, (0, 7));
        assert_eq!(versions.applied_offset(), None);
    }

    #[test]
    fn highest_common_version_is_chosen() {
        assert_eq!(highest_common((0, 13), (0, 7)), Some(7));
        assert_eq!(highest_common((3, 13), (0, 7)), Some(7));
        assert_eq!(highest_common((3, 13), (0, 2)), None);
        assert_eq!(highest_common((0, 4), (5, 9)), None);
        assert_eq!(highest_common((2, 2), (2, 2)), Some(2));
        assert_eq!(highest_common((0, -1), (0, 5)), None);
    }

    /// Version ranges of Apache Kafka 2.1. The client must have a common version for every API that it needs.
    #[test]
    fn kafka_2_1_is_supported() {
        for (key, max, wanted) in [
            (0, 7, 7),
            (1, 10, 10),
            (2, 4, 4),
            (3, 7, 7),
            (8, 6, 6),
            (9, 5, 5),
            (10, 2, 2),
            (11, 3, 3),
            (12, 2, 2),
            (13, 2, 2),
            (14, 2, 2),
            (15, 2, 2),
            (16, 2, 2),
            (18, 2, 2),
            (19, 3, 3),
            (20, 3, 3),
            (22, 1, 1),
            (32, 2, 2),
            (37, 1, 1),
            (42, 1, 1),
        ] {
            assert_eq!(highest_common(our_versions(key), (0, max)), Some(wanted), "api key {key}");
        }
    }
}
