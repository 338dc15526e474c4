//! Feature levels of Apache Kafka releases, and the levels they depend on. The tables follow Kafka's enums
//! `MetadataVersion` and `Feature`, which `kafka-features version-mapping` prints.

/// Feature that all others depend on.
pub const METADATA_VERSION: &str = "metadata.version";

/// A level of `metadata.version`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MetadataLevel {
    /// Feature level, as brokers report it.
    pub level: i16,
    /// Kafka's name: `4.1-IV1`.
    pub name: &'static str,
    /// True if the format of the metadata records changed, so that a downgrade below this level is not possible.
    pub changes_metadata: bool,
}

/// All levels in ascending order.
pub const METADATA_LEVELS: [MetadataLevel; 33] = [
    metadata_level_entry(1, "3.0-IV1", true),
    metadata_level_entry(2, "3.1-IV0", false),
    metadata_level_entry(3, "3.2-IV0", true),
    metadata_level_entry(4, "3.3-IV0", false),
    metadata_level_entry(5, "3.3-IV1", true),
    metadata_level_entry(6, "3.3-IV2", true),
    metadata_level_entry(7, "3.3-IV3", true),
    metadata_level_entry(8, "3.4-IV0", true),
    metadata_level_entry(9, "3.5-IV0", false),
    metadata_level_entry(10, "3.5-IV1", false),
    metadata_level_entry(11, "3.5-IV2", true),
    metadata_level_entry(12, "3.6-IV0", false),
    metadata_level_entry(13, "3.6-IV1", true),
    metadata_level_entry(14, "3.6-IV2", true),
    metadata_level_entry(15, "3.7-IV0", true),
    metadata_level_entry(16, "3.7-IV1", false),
    metadata_level_entry(17, "3.7-IV2", true),
    metadata_level_entry(18, "3.7-IV3", false),
    metadata_level_entry(19, "3.7-IV4", false),
    metadata_level_entry(20, "3.8-IV0", false),
    metadata_level_entry(21, "3.9-IV0", false),
    metadata_level_entry(22, "4.0-IV0", false),
    metadata_level_entry(23, "4.0-IV1", true),
    metadata_level_entry(24, "4.0-IV2", false),
    metadata_level_entry(25, "4.0-IV3", false),
    metadata_level_entry(26, "4.1-IV0", false),
    metadata_level_entry(27, "4.1-IV1", false),
    metadata_level_entry(28, "4.2-IV0", false),
    metadata_level_entry(29, "4.2-IV1", false),
    metadata_level_entry(30, "4.3-IV0", true),
    metadata_level_entry(31, "4.4-IV0", false),
    metadata_level_entry(32, "4.4-IV1", true),
    metadata_level_entry(33, "4.4-IV2", true),
];

const fn metadata_level_entry(level: i16, name: &'static str, changes_metadata: bool) -> MetadataLevel {
    MetadataLevel { level, name, changes_metadata }
}

/// Last level of each release in ascending order.
pub const RELEASES: [(&str, i16); 12] = [
    ("3.3", 7),
    ("3.4", 8),
    ("3.5", 11),
    ("3.6", 14),
    ("3.7", 19),
    ("3.8", 20),
    ("3.9", 21),
    ("4.0", 25),
    ("4.1", 27),
    ("4.2", 29),
    ("4.3", 30),
    ("4.4", 33),
];

/// Other features. For each level, the `metadata.version` from which on new clusters use it by default.
const FEATURES: [(&str, &[(i16, i16)]); 6] = [
    ("kraft.version", &[(1, 21)]),
    ("transaction.version", &[(2, 24)]),
    ("group.version", &[(1, 22)]),
    ("eligible.leader.replicas.version", &[(1, 26)]),
    ("share.version", &[(1, 28), (2, 31)]),
    ("streams.version", &[(1, 29)]),
];

/// Dependencies between levels: feature, lowest level that has the dependency, required feature, its minimum level.
const DEPENDENCIES: [(&str, i16, &str, i16); 1] =
    [("eligible.leader.replicas.version", 1, METADATA_VERSION, 23)];

/// Returns the level of `metadata.version` with this number.
pub fn metadata_level(number: i16) -> Option<&'static MetadataLevel> {
    METADATA_LEVELS.iter().find(|level| level.level == number)
}

/// Returns the last level of a release such as `4.1` or `4.1.2`, or the level with the name `4.1-IV0`.
pub fn level_of_release(release: &str) -> Option<i16> {
    if let Some(level) = METADATA_LEVELS.iter().find(|level| level.name.eq_ignore_ascii_case(release)) {
        return Some(level.level);
    }
    let mut parts = release.splitn(3, '.');
    let minor = format!("{}.{}", parts.next()?, parts.next()?);
    let is_patch = parts.next().is_none_or(|patch| !patch.is_empty() && patch.parse::<u16>().is_ok());
    RELEASES.iter().find(|(name, _)| *name == minor && is_patch).map(|(_, level)| *level)
}

/// Returns the default feature levels of a new cluster with this `metadata.version`, which comes first. 0 means
/// disabled.
pub fn mapping(metadata_version: i16) -> Vec<(&'static str, i16)> {
    let others = FEATURES.map(|(name, levels)| {
        let reached = levels.iter().rfind(|(_, from)| metadata_version >= *from);
        (name, reached.map_or(0, |(level, _)| *level))
    });
    std::iter::once((METADATA_VERSION, metadata_version)).chain(others).collect()
}

/// Features that a feature level depends on.
pub fn dependencies(feature: &str, level: i16) -> Vec<(&'static str, i16)> {
    let needs = DEPENDENCIES.iter().filter(|(name, from, ..)| *name == feature && level >= *from);
    needs.map(|(_, _, needed, least)| (*needed, *least)).collect()
}

/// Returns true if the table contains the feature.
pub fn is_known(feature: &str) -> bool {
    feature == METADATA_VERSION || FEATURES.iter().any(|(name, _)| *name == feature)
}

/// Returns true if the format of the metadata records changed between two levels of `metadata.version`, so that a
/// downgrade is not possible. Unknown levels count as changes.
pub fn changes_metadata(from: i16, to: i16) -> bool {
    (from + 1..=to).any(|number| metadata_level(number).is_none_or(|level| level.changes_metadata))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn levels_have_no_gaps_and_releases_refer_to_levels() {
        for (number, level) in (1..).zip(METADATA_LEVELS) {
            assert_eq!(level.level, number);
        }
        for (release, number) in RELEASES {
            let name = metadata_level(number).unwrap().name;
            assert!(name.starts_with(&format!("{release}-")), "{name}");
            let next = metadata_level(number + 1);
            assert!(next.is_none_or(|next| !next.name.starts_with(&format!("{release}-"))), "{release}");
        }
    }

    #[test]
    fn releases_are_parsed_with_and_without_patch_version() {
        assert_eq!(level_of_release("4.1"), Some(27));
        assert_eq!(level_of_release("3.9.2"), Some(21));
        assert_eq!(level_of_release("4.0-IV1"), Some(23));
        for text in ["2.8", "4", "4.1.x", "4.1.", "9.9"] {
            assert_eq!(level_of_release(text), None, "{text}");
        }
    }

    /// Output of `kafka-features version-mapping --release-version 4.1` in Kafka 4.1.2.
    #[test]
    fn a_new_cluster_of_4_1_has_these_levels() {
        assert_eq!(
            mapping(27),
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
            let levels = mapping(level_of_release(release).unwrap());
            assert!(levels.contains(&("share.version", share)), "{release}: {levels:?}");
        }
        assert_eq!(level_of_release("4.4.0"), Some(33));
    }

    #[test]
    fn format_changes_prevent_a_downgrade() {
        assert!(changes_metadata(21, 25));
        assert!(!changes_metadata(23, 27));
        assert!(!changes_metadata(30, 31) && changes_metadata(31, 32));
        assert!(changes_metadata(33, 34), "a level that is not known may have changed anything");
    }
}
