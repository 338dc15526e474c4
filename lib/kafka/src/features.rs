//! Levels of `metadata.version`, and the other features of a cluster with their levels and defaults.
//!
//! The rules for changing levels belong to the controller.

use crate::release::Release;

/// Feature that determines the available metadata records.
pub const METADATA_VERSION: &str = "metadata.version";
/// Feature for eligible leader replicas (KIP-966).
pub const ELR_VERSION: &str = "eligible.leader.replicas.version";
/// Feature for the consumer rebalance protocol (KIP-848).
pub const GROUP_VERSION: &str = "group.version";
/// Feature for the transaction protocol (KIP-890).
pub const TRANSACTION_VERSION: &str = "transaction.version";
/// Feature for share groups (KIP-932).
pub const SHARE_VERSION: &str = "share.version";
/// First level of `share.version` with dead-letter topics (KIP-1191).
pub const SHARE_LEVEL_WITH_DEAD_LETTERS: i16 = 2;
/// Feature for the streams rebalance protocol (KIP-1071).
pub const STREAMS_VERSION: &str = "streams.version";
/// Feature for dynamic quorums (KIP-853). It is stored in control records, never in a FeatureLevelRecord.
pub const KRAFT_VERSION: &str = "kraft.version";

/// Level of `metadata.version` (Kafka: `MetadataVersion`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Version {
    /// Feature level.
    pub level: i16,
    /// Release with its internal version, for example `4.1-IV1`.
    pub name: &'static str,
    /// True if this level changed records. A downgrade below it loses metadata.
    pub changed: bool,
}

const fn version(level: i16, name: &'static str, changed: bool) -> Version {
    Version { level, name, changed }
}

/// All released levels, in ascending order.
pub const VERSIONS: &[Version] = &[
    version(1, "3.0-IV1", true),
    version(2, "3.1-IV0", false),
    version(3, "3.2-IV0", true),
    version(4, "3.3-IV0", false),
    version(5, "3.3-IV1", true),
    version(6, "3.3-IV2", true),
    version(7, "3.3-IV3", true),
    version(8, "3.4-IV0", true),
    version(9, "3.5-IV0", false),
    version(10, "3.5-IV1", false),
    version(11, "3.5-IV2", true),
    version(12, "3.6-IV0", false),
    version(13, "3.6-IV1", true),
    version(14, "3.6-IV2", true),
    version(15, "3.7-IV0", true),
    version(16, "3.7-IV1", false),
    version(17, "3.7-IV2", true),
    version(18, "3.7-IV3", false),
    version(19, "3.7-IV4", false),
    version(20, "3.8-IV0", false),
    version(21, "3.9-IV0", false),
    version(22, "4.0-IV0", false),
    version(23, "4.0-IV1", true),
    version(24, "4.0-IV2", false),
    version(25, "4.0-IV3", false),
    version(26, "4.1-IV0", false),
    version(27, "4.1-IV1", false),
    version(28, "4.2-IV0", false),
    version(29, "4.2-IV1", false),
    version(30, "4.3-IV0", true),
    version(31, "4.4-IV0", false),
    version(32, "4.4-IV1", true),
    version(33, "4.4-IV2", true),
];

/// Lowest supported `metadata.version`: 3.3-IV3.
pub const MIN_METADATA_VERSION: i16 = 7;
/// Highest supported `metadata.version`, which new clusters use: 4.4-IV2.
pub const LATEST_METADATA_VERSION: i16 = 33;

/// First `metadata.version` that supports each change (Kafka: `MetadataVersion`).
pub mod gate {
    /// LeaderRecoveryState in partition records.
    pub const LEADER_RECOVERY: i16 = 3;
    /// NoOpRecord.
    pub const NO_OP: i16 = 5;
    /// BrokerRegistrationChangeRecord in place of FenceBroker and UnfenceBroker.
    pub const REGISTRATION_CHANGE: i16 = 6;
    /// InControlledShutdown.
    pub const CONTROLLED_SHUTDOWN: i16 = 7;
    /// SCRAM credentials.
    pub const SCRAM: i16 = 11;
    /// Shrinking an ISR does not increment the leader epoch.
    pub const NO_EPOCH_BUMP_ON_SHRINK: i16 = 12;
    /// Metadata transactions (KIP-868).
    pub const TRANSACTIONS: i16 = 13;
    /// Delegation tokens.
    pub const DELEGATION_TOKENS: i16 = 14;
    /// RegisterControllerRecord (KIP-919).
    pub const CONTROLLER_REGISTRATION: i16 = 15;
    /// Directory ids of replicas (KIP-858).
    pub const DIRECTORIES: i16 = 17;
    /// `kraft.version` 1 (KIP-853).
    pub const DYNAMIC_QUORUM: i16 = 21;
    /// ELR fields of partition records (KIP-966).
    pub const ELR: i16 = 23;
    /// Cordoned log directories (KIP-1066).
    pub const CORDONED_DIRECTORIES: i16 = 30;
    /// UnregisterControllerRecord.
    pub const CONTROLLER_UNREGISTRATION: i16 = 33;
}

/// Feature other than `metadata.version`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Feature {
    /// Name.
    pub name: &'static str,
    /// Highest supported level. 0 if this program does not support the feature. The lowest level is always 0.
    pub max: i16,
    /// Minimum `metadata.version` that the feature requires.
    pub needs: i16,
    /// Kafka's default levels as pairs of `metadata.version` and level. The last pair that a new cluster reaches
    /// applies.
    pub defaults: &'static [(i16, i16)],
}

/// Features of Kafka 4.4, sorted by name. Unsupported ones are not advertised and cannot be enabled.
pub const FEATURES: &[Feature] = &[
    Feature { name: ELR_VERSION, max: 1, needs: gate::ELR, defaults: &[(26, 1)] },
    Feature { name: GROUP_VERSION, max: 1, needs: 0, defaults: &[(22, 1)] },
    Feature { name: KRAFT_VERSION, max: 1, needs: gate::DYNAMIC_QUORUM, defaults: &[(21, 1)] },
    Feature { name: SHARE_VERSION, max: 2, needs: 0, defaults: &[(28, 1), (31, 2)] },
    Feature { name: STREAMS_VERSION, max: 1, needs: 0, defaults: &[(29, 1)] },
    Feature { name: TRANSACTION_VERSION, max: 2, needs: 0, defaults: &[(24, 2)] },
];

/// Returns true if this program supports a feature.
pub fn is_served(name: &str) -> bool {
    name == METADATA_VERSION || feature(name).is_some_and(|feature| feature.max > 0)
}

/// Returns the feature with this name.
pub fn feature(name: &str) -> Option<&'static Feature> {
    FEATURES.iter().find(|f| f.name == name)
}

/// Returns the name of a `metadata.version` level.
pub fn version_name(level: i16) -> Option<&'static str> {
    VERSIONS.iter().find(|v| v.level == level).map(|v| v.name)
}

/// Returns the level of `metadata.version` for a name such as `4.1-IV0`. A release such as `4.1` or `4.1.2` means its
/// last level.
pub fn version_level(name: &str) -> Option<i16> {
    let line = name.parse::<Release>().ok().map(|release| format!("{}.{}", release.major, release.minor));
    let line = line.as_deref().unwrap_or(name);
    let is_meant = |version: &&Version| version.name.eq_ignore_ascii_case(name) || version.release() == line;
    VERSIONS.iter().rfind(is_meant).map(|version| version.level)
}

/// Returns each supported release with its last level, in ascending order: `("4.1", 27)`.
pub fn releases() -> impl Iterator<Item = (&'static str, i16)> {
    let by_release = VERSIONS.chunk_by(|one, other| one.release() == other.release());
    let last = by_release.filter_map(<[Version]>::last).filter(|last| last.level >= MIN_METADATA_VERSION);
    last.map(|last| (last.release(), last.level))
}

/// Parses the level of a feature: a number, or for `metadata.version` also anything that [`version_level`] accepts.
pub fn parse_level(feature: &str, text: &str) -> Option<i16> {
    let number = text.parse().ok().filter(|level| *level >= 0);
    if feature == METADATA_VERSION { number.or_else(|| version_level(text)) } else { number }
}

/// Splits `NAME=LEVEL` into the feature and the text of its level.
///
/// # Errors
/// The text has no `=`.
pub fn split_name_and_level(text: &str) -> Result<(&str, &str), String> {
    let (name, level) = text.split_once('=').ok_or_else(|| format!("`{text}` is not NAME=LEVEL"))?;
    Ok((name.trim(), level.trim()))
}

/// Returns true if a downgrade loses metadata, because record formats changed between the two levels. An unknown level
/// counts as a change.
pub fn downgrade_loses_metadata(from: i16, to: i16) -> bool {
    let is_unchanged = |level| VERSIONS.iter().any(|version| version.level == level && !version.changed);
    !(to..from).all(|below| is_unchanged(below + 1))
}

/// Returns the levels of all features in a new cluster, in the order of `kafka-features version-mapping`.
pub fn default_levels(metadata_version: i16) -> Vec<(&'static str, i16)> {
    let names =
        [KRAFT_VERSION, TRANSACTION_VERSION, GROUP_VERSION, ELR_VERSION, SHARE_VERSION, STREAMS_VERSION];
    let others = names.into_iter().filter_map(feature).map(|f| (f.name, f.default_level(metadata_version)));
    std::iter::once((METADATA_VERSION, metadata_version)).chain(others).collect()
}

/// Returns the features and minimum levels that a level depends on, as `kafka-features feature-dependencies` does.
pub fn dependencies(name: &str, level: i16) -> Vec<(&'static str, i16)> {
    // Kafka declares no dependency for `kraft.version`, because the quorum manages that feature.
    let dependent = feature(name).filter(|f| level > 0 && f.needs > 0 && f.name != KRAFT_VERSION);
    dependent.map(|f| (METADATA_VERSION, f.needs)).into_iter().collect()
}

impl Version {
    /// Returns the release without the internal version: `4.1`.
    fn release(&self) -> &'static str {
        self.name.split_once('-').map_or(self.name, |(release, _)| release)
    }
}

impl Feature {
    /// Returns the default level for a new cluster with this `metadata.version`. 0 means disabled.
    pub fn default_level(&self, metadata_version: i16) -> i16 {
        let reached = |pair: &&(i16, i16)| pair.0 <= metadata_version;
        self.defaults.iter().rev().find(reached).map_or(0, |pair| pair.1).min(self.max)
    }
}

/// Returns the supported features with their lowest and highest levels (Kafka: `QuorumFeatures`).
///
/// Used in ApiVersions and in the registrations of controllers.
pub fn supported() -> Vec<(&'static str, i16, i16)> {
    let mut all = vec![(METADATA_VERSION, MIN_METADATA_VERSION, LATEST_METADATA_VERSION)];
    all.extend(FEATURES.iter().filter(|f| f.max > 0).map(|f| (f.name, 0, f.max)));
    all
}

/// Returns the features that a broker registers with.
///
/// They lack `kraft.version`, which the quorum does not need from its brokers. The controller recognizes the brokers of
/// Apache Kafka by it.
pub fn of_broker() -> Vec<(&'static str, i16, i16)> {
    supported().into_iter().filter(|(name, ..)| *name != KRAFT_VERSION).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn metadata_version_levels_are_consecutive() {
        for (index, version) in VERSIONS.iter().enumerate() {
            assert_eq!(usize::try_from(version.level).unwrap(), index + 1, "{}", version.name);
        }
    }

    #[test]
    fn release_name_means_the_last_level_of_the_release() {
        assert_eq!(version_level("3.9"), Some(21));
        assert_eq!(version_level("4.0"), Some(25));
        assert_eq!(version_level("4.1"), Some(27));
        assert_eq!(version_level("4.1-IV0"), Some(26));
        assert_eq!(version_level("4.4"), Some(33));
        assert_eq!(version_level("4.5"), None);
        assert_eq!(version_level("nonsense"), None);
    }

    #[test]
    fn release_may_have_a_patch_version_and_a_suffix() {
        for text in ["3.9", "3.9.2", "3.9.2-ccs", "3.9-IV0", "3.9-iv0"] {
            assert_eq!(parse_level(METADATA_VERSION, text), Some(21), "{text}");
        }
        for text in ["2.8", "4", "4.1.x", "4.1.", "4.1-IV9", "9.9"] {
            assert_eq!(version_level(text), None, "{text}");
        }
    }

    #[test]
    fn releases_have_their_last_level() {
        let (names, levels): (Vec<&str>, Vec<i16>) = releases().unzip();
        assert_eq!(names.join(" "), "3.3 3.4 3.5 3.6 3.7 3.8 3.9 4.0 4.1 4.2 4.3 4.4");
        assert_eq!(levels, [7, 8, 11, 14, 19, 20, 21, 25, 27, 29, 30, 33]);
    }

    #[test]
    fn every_feature_has_a_default_level() {
        assert_eq!(default_levels(LATEST_METADATA_VERSION).len(), FEATURES.len() + 1);
    }

    #[test]
    fn only_enabled_eligible_leader_replicas_have_a_dependency() {
        assert_eq!(dependencies(ELR_VERSION, 1), [(METADATA_VERSION, 23)]);
        for (name, level) in [(ELR_VERSION, 0), (KRAFT_VERSION, 1), (GROUP_VERSION, 1)] {
            assert_eq!(dependencies(name, level), [], "{name}");
        }
    }

    /// Output of `kafka-features version-mapping --release-version 4.1` in Kafka 4.1.2.
    #[test]
    fn a_new_cluster_of_4_1_has_these_levels() {
        assert_eq!(
            default_levels(27),
            [
                ("metadata.version", 27),
                ("kraft.version", 1),
                ("transaction.version", 2),
                ("group.version", 1),
                ("eligible.leader.replicas.version", 1),
                ("share.version", 0),
                ("streams.version", 0),
            ]
        );
    }

    /// Output of `kafka-features version-mapping` in Kafka 4.4.0.
    #[test]
    fn share_version_of_a_new_cluster_follows_its_release() {
        for (release, share) in [("4.1", 0), ("4.2", 1), ("4.3", 1), ("4.4", 2)] {
            let levels = default_levels(version_level(release).unwrap());
            assert!(levels.contains(&("share.version", share)), "{release}: {levels:?}");
        }
        assert_eq!(version_level("4.4.0"), Some(33));
    }

    #[test]
    fn default_feature_levels_depend_on_the_metadata_version() {
        let level = |name, mv| feature(name).unwrap().default_level(mv);
        assert_eq!(level(ELR_VERSION, 25), 0);
        assert_eq!(level(ELR_VERSION, 26), 1);
        assert_eq!(level(ELR_VERSION, 33), 1);
        assert_eq!(level(GROUP_VERSION, 21), 0);
        assert_eq!(level(GROUP_VERSION, 33), 1);
        assert_eq!(level(SHARE_VERSION, 27), 0);
        assert_eq!((level(SHARE_VERSION, 30), level(SHARE_VERSION, 33)), (1, 2));
        assert_eq!((level(STREAMS_VERSION, 28), level(STREAMS_VERSION, 29)), (0, 1));
    }

    #[test]
    fn only_implemented_features_are_announced() {
        let names: Vec<&str> = supported().into_iter().map(|(name, ..)| name).collect();
        let expected = [
            METADATA_VERSION,
            ELR_VERSION,
            GROUP_VERSION,
            KRAFT_VERSION,
            SHARE_VERSION,
            STREAMS_VERSION,
            TRANSACTION_VERSION,
        ];
        assert_eq!(names, expected);
        assert!(is_served(ELR_VERSION) && !is_served("no.such.version"));
    }

    #[test]
    fn downgrade_below_a_record_format_change_loses_metadata() {
        assert!(!downgrade_loses_metadata(27, 25));
        assert!(downgrade_loses_metadata(27, 22));
        assert!(downgrade_loses_metadata(17, 16));
        assert!(!downgrade_loses_metadata(19, 17));
        assert!(!downgrade_loses_metadata(31, 30));
        assert!(downgrade_loses_metadata(33, 32));
        assert!(downgrade_loses_metadata(34, 33), "an unknown level may have changed anything");
    }
}
