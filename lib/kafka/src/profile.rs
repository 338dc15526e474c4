//! Description of a connected cluster: where it stores its metadata, and its release.
//!
//! Kafka does not report its release, so both follow from the ApiVersions response that every connection starts with.

use kr_wire::api::ApiKey;

use crate::features::{LATEST_METADATA_VERSION, version_name};
use crate::release::{ReleaseLine, ReleaseRange};

/// Oldest release that `kr` supports.
pub const OLDEST_SUPPORTED: ReleaseLine = ReleaseLine(2, 1);

/// Key of an API that only brokers with ZooKeeper have. Kafka 4 has removed it.
const LEADER_AND_ISR: i16 = 4;

/// An API version that each release has introduced, according to the schemas in `kafka-clients`.
const INTRODUCED: &[(ReleaseLine, i16, i16)] = &[
    (ReleaseLine(2, 1), ApiKey::Fetch as i16, 10),
    (ReleaseLine(2, 2), ApiKey::ElectLeaders as i16, 0),
    (ReleaseLine(2, 3), ApiKey::IncrementalAlterConfigs as i16, 0),
    (ReleaseLine(2, 4), ApiKey::Metadata as i16, 9),
    (ReleaseLine(2, 5), ApiKey::OffsetFetch as i16, 7),
    (ReleaseLine(2, 6), ApiKey::ListGroups as i16, 4),
    (ReleaseLine(2, 7), ApiKey::Fetch as i16, 12),
    (ReleaseLine(2, 8), ApiKey::Metadata as i16, 11),
    (ReleaseLine(3, 0), ApiKey::ListOffsets as i16, 7),
    (ReleaseLine(3, 1), ApiKey::Fetch as i16, 13),
    (ReleaseLine(3, 2), ApiKey::JoinGroup as i16, 9),
    (ReleaseLine(3, 3), ApiKey::DescribeLogDirs as i16, 4),
    (ReleaseLine(3, 4), LEADER_AND_ISR, 7),
    (ReleaseLine(3, 5), ApiKey::Fetch as i16, 15),
    (ReleaseLine(3, 6), ApiKey::AddPartitionsToTxn as i16, 4),
    (ReleaseLine(3, 7), ApiKey::DescribeCluster as i16, 1),
    (ReleaseLine(3, 8), ApiKey::Produce as i16, 11),
    (ReleaseLine(3, 9), ApiKey::Fetch as i16, 17),
    (ReleaseLine(4, 0), ApiKey::Metadata as i16, 13),
    (ReleaseLine(4, 1), ApiKey::Fetch as i16, 18),
    (ReleaseLine(4, 2), ApiKey::ListOffsets as i16, 11),
    (ReleaseLine(4, 3), ApiKey::DescribeLogDirs as i16, 5),
    (ReleaseLine(4, 4), ApiKey::ApiVersions as i16, 5),
];

kr_text::named_enum! {
    /// System that stores the metadata of a cluster.
    #[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
    pub enum MetadataStore {
        /// Quorum of KRaft controllers.
        KRaft = "KRaft",
        /// ZooKeeper.
        ZooKeeper = "ZooKeeper",
        /// The cluster shows neither. It is another implementation, or a service that hides its controllers.
        #[default]
        Undisclosed = "not disclosed",
    }
    /// Returns the name in output.
    pub fn name;
}

/// Kind and release of a cluster, according to one of its nodes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ClusterProfile {
    /// System that stores the metadata.
    pub store: MetadataStore,
    /// Releases of Apache Kafka that the node can have; `None` if it does not look like a supported one.
    pub release: Option<ReleaseRange>,
}

impl ClusterProfile {
    /// Creates a profile from a release in its stored form, such as `3.9`. Any other text is an unknown release.
    pub fn new(store: MetadataStore, release: &str) -> Self {
        Self { store, release: ReleaseRange::parse(release) }
    }

    /// Derives the profile from the highest version of each API, and the highest `metadata.version` that a node supports.
    pub fn detect(highest_of: impl Fn(i16) -> Option<i16>, metadata_level: Option<i16>) -> Self {
        let store = if highest_of(LEADER_AND_ISR).is_some() {
            MetadataStore::ZooKeeper
        } else if highest_of(ApiKey::DescribeQuorum as i16).is_some() {
            MetadataStore::KRaft
        } else {
            MetadataStore::Undisclosed
        };

        let release = match store {
            MetadataStore::ZooKeeper => release_by_apis(store, highest_of),
            MetadataStore::KRaft => {
                metadata_level.and_then(release_by_level).or_else(|| release_by_apis(store, highest_of))
            }
            // Other implementations choose their APIs freely.
            MetadataStore::Undisclosed => None,
        };
        Self { store, release }
    }

    /// Returns true for Apache Kafka before [`OLDEST_SUPPORTED`].
    pub fn is_too_old(self) -> bool {
        self.store == MetadataStore::ZooKeeper && self.release.is_none()
    }
}

fn release_by_level(level: i16) -> Option<ReleaseRange> {
    let (line, _) = version_name(level.min(LATEST_METADATA_VERSION))?.split_once('-')?;
    Some(ReleaseRange { may_be_later: level > LATEST_METADATA_VERSION, ..ReleaseRange::parse(line)? })
}

/// Returns the releases from the last one of which nothing is missing to the newest one of which anything is offered.
fn release_by_apis(store: MetadataStore, highest_of: impl Fn(i16) -> Option<i16>) -> Option<ReleaseRange> {
    let telling = || {
        INTRODUCED.iter().filter(|(_, key, _)| *key != LEADER_AND_ISR || store == MetadataStore::ZooKeeper)
    };
    let is_offered = |(_, key, version): &&(ReleaseLine, i16, i16)| highest_of(*key) >= Some(*version);

    let &(newest, ..) = telling().rfind(is_offered)?;
    let oldest = telling().take_while(is_offered).last().map_or(OLDEST_SUPPORTED, |(line, ..)| *line);
    let may_be_later = INTRODUCED.last().is_some_and(|(latest, ..)| *latest == newest);
    Some(ReleaseRange { oldest, newest, may_be_later })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Highest versions of Kafka 2.8.2, without the APIs that tell ZooKeeper from KRaft.
    const OF_2_8: &[(i16, i16)] =
        &[(0, 9), (1, 12), (2, 6), (3, 11), (9, 7), (11, 7), (16, 4), (35, 2), (43, 2), (44, 1), (60, 0)];

    fn detect(apis: &[&[(i16, i16)]], level: Option<i16>) -> ClusterProfile {
        let apis = apis.concat();
        ClusterProfile::detect(
            |wanted| apis.iter().rfind(|(key, _)| *key == wanted).map(|(_, highest)| *highest),
            level,
        )
    }

    #[test]
    fn release_follows_from_the_supported_metadata_version_or_else_from_the_apis() {
        use MetadataStore::*;
        for (more, level, store, release) in [
            (&[(4, 5)][..], None, ZooKeeper, "2.8"),
            (&[(4, 5), (1, 13)], None, ZooKeeper, "2.8-3.1"),
            (&[(55, 2)], Some(21), KRaft, "3.9"),
            (&[(55, 2)], Some(33), KRaft, "4.4"),
            (&[(55, 2)], Some(40), KRaft, "4.4+"),
            (&[], None, Undisclosed, ""),
        ] {
            let profile = detect(&[OF_2_8, more], level);
            assert_eq!(profile, ClusterProfile::new(store, release));
            assert_eq!(profile.release.map(|range| range.to_string()).unwrap_or_default(), release);
        }
    }

    #[test]
    fn old_apis_alone_do_not_make_a_cluster_too_old() {
        assert!(detect(&[&[(1, 8), (4, 1)]], None).is_too_old());
        assert!(!detect(&[&[(1, 10), (4, 1)]], None).is_too_old());
        assert!(!detect(&[&[(1, 6)]], None).is_too_old());
    }
}
