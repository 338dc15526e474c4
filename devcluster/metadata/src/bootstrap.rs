//! First records of an empty metadata log, which are stored in `bootstrap.checkpoint`.
//!
//! The file has the format of a [`snapshot`](crate::snapshot). It is written when a directory is formatted.

use std::collections::BTreeMap;

use kr_kafka::features::{
    self, FEATURES, KRAFT_VERSION, LATEST_METADATA_VERSION, METADATA_VERSION, MIN_METADATA_VERSION, gate,
};
use kr_wire::metadata_records::{FeatureLevelRecord, MetadataRecord, UserScramCredentialRecord};

/// Returns the records for a new cluster with this `metadata.version` and default levels for all other features.
pub fn records(metadata_version: i16) -> Vec<MetadataRecord> {
    records_with(metadata_version, &[], &[])
}

/// Like [`records`], with explicit feature levels and SCRAM credentials (since 3.5-IV2).
///
/// Order: `metadata.version`, other features with a level above 0 (by name), credentials.
pub fn records_with(
    metadata_version: i16,
    chosen: &[(&str, i16)],
    users: &[UserScramCredentialRecord],
) -> Vec<MetadataRecord> {
    let level = |name: &str, feature_level: i16| -> MetadataRecord {
        FeatureLevelRecord { name: name.to_owned(), feature_level }.into()
    };
    let mut records = vec![level(METADATA_VERSION, metadata_version)];
    for feature in FEATURES.iter().filter(|f| f.name != KRAFT_VERSION) {
        let explicit = chosen.iter().find(|(name, _)| *name == feature.name).map(|(_, level)| *level);
        let wanted = explicit.unwrap_or_else(|| feature.default_level(metadata_version));
        if wanted > 0 {
            records.push(level(feature.name, wanted));
        }
    }
    if metadata_version >= gate::SCRAM {
        records.extend(users.iter().cloned().map(MetadataRecord::from));
    }
    records
}

/// Returns the records for a new cluster with the chosen feature levels, followed by `more`.
///
/// # Errors
/// A level is invalid, or the `metadata.version` is too old for the users in `more`.
pub fn first_records(
    levels: &BTreeMap<String, i16>,
    more: &[MetadataRecord],
) -> Result<Vec<MetadataRecord>, String> {
    check_feature_levels(levels)?;
    let version = chosen_metadata_version(levels);
    if more.iter().any(|record| matches!(record, MetadataRecord::UserScramCredential(_))) {
        require_metadata_version("a cluster with SCRAM users", gate::SCRAM, version)?;
    }
    let chosen: Vec<(&str, i16)> = levels.iter().map(|(name, level)| (name.as_str(), *level)).collect();
    Ok([&records_with(version, &chosen, &[])[..], more].concat())
}

/// Parses the level of a feature. `metadata.version` also takes a name such as `3.9`, `3.9.2` or `4.1-IV0`.
///
/// # Errors
/// The feature is unknown, or this program does not support the level.
pub fn parse_feature_level(name: &str, text: &str) -> Result<i16, String> {
    check_level(name, features::parse_level(name, text), text)
}

/// Checks the feature levels of a new cluster.
///
/// # Errors
/// A feature is unknown, its level is not supported, or it needs a newer `metadata.version`.
pub fn check_feature_levels(levels: &BTreeMap<String, i16>) -> Result<(), String> {
    for (name, level) in levels {
        check_level(name, Some(*level), &level.to_string())?;
    }
    for feature in FEATURES {
        if let Some(level) = levels.get(feature.name).filter(|level| **level > 0) {
            let subject = format!("{} {level}", feature.name);
            require_metadata_version(&subject, feature.needs, chosen_metadata_version(levels))?;
        }
    }
    Ok(())
}

fn chosen_metadata_version(levels: &BTreeMap<String, i16>) -> i16 {
    levels.get(METADATA_VERSION).copied().unwrap_or(LATEST_METADATA_VERSION)
}

fn check_level(name: &str, level: Option<i16>, text: &str) -> Result<i16, String> {
    let supported = features::supported();
    let Some((_, min, max)) = supported.iter().find(|(known, ..)| *known == name) else {
        let names: Vec<&str> = supported.iter().map(|(name, ..)| *name).collect();
        return Err(format!("unknown feature {name:?}; the features are {}", names.join(", ")));
    };
    level.filter(|level| (*min..=*max).contains(level)).ok_or_else(|| {
        let range = match name {
            METADATA_VERSION => {
                format!("{} to {}", version_text(MIN_METADATA_VERSION), version_text(LATEST_METADATA_VERSION))
            }
            _ => format!("{min} to {max}"),
        };
        format!("{name} cannot be {text:?}; the supported levels are {range}")
    })
}

fn require_metadata_version(subject: &str, needed: i16, chosen: i16) -> Result<(), String> {
    if chosen >= needed {
        return Ok(());
    }
    let needed = version_text(needed);
    let chosen = version_text(chosen);
    Err(format!("{subject} needs {METADATA_VERSION} {needed} or later, not {chosen}"))
}

fn version_text(level: i16) -> String {
    features::version_name(level).map_or_else(|| level.to_string(), str::to_owned)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn levels(records: &[MetadataRecord]) -> Vec<(&str, i16)> {
        records
            .iter()
            .map(|record| match record {
                MetadataRecord::FeatureLevel(r) => (r.name.as_str(), r.feature_level),
                other => panic!("unexpected {other:?}"),
            })
            .collect()
    }

    #[test]
    fn bootstrap_records_contain_default_levels_of_supported_features() {
        let expected = [
            ("metadata.version", 33),
            ("eligible.leader.replicas.version", 1),
            ("group.version", 1),
            ("share.version", 2),
            ("streams.version", 1),
            ("transaction.version", 2),
        ];
        assert_eq!(levels(&records(33)), expected);
        let expected = [("metadata.version", 25), ("group.version", 1), ("transaction.version", 2)];
        assert_eq!(levels(&records(25)), expected);
        assert_eq!(levels(&records(23)), [("metadata.version", 23), ("group.version", 1)]);
        assert_eq!(levels(&records(21)), [("metadata.version", 21)]);
    }

    #[test]
    fn feature_level_is_a_number_or_the_name_of_a_metadata_version() {
        assert_eq!(parse_feature_level("metadata.version", "3.9"), Ok(21));
        assert_eq!(parse_feature_level("metadata.version", "3.9.2"), Ok(21));
        assert_eq!(parse_feature_level("metadata.version", "25"), Ok(25));
        assert_eq!(parse_feature_level("group.version", "0"), Ok(0));
        let error = |name, text| parse_feature_level(name, text).unwrap_err();
        assert!(error("metadata.version", "3.0").ends_with("are 3.3-IV3 to 4.4-IV2"));
        assert!(error("group.version", "3.9").ends_with("are 0 to 1"));
        assert!(error("group", "1").starts_with("unknown feature"));
    }

    #[test]
    fn features_and_users_need_their_metadata_version() {
        let chosen = |levels: &[(&str, i16)]| levels.iter().map(|(n, l)| ((*n).to_owned(), *l)).collect();
        let old_with_elr = chosen(&[("metadata.version", 21), ("eligible.leader.replicas.version", 1)]);
        assert!(first_records(&old_with_elr, &[]).unwrap_err().ends_with("4.0-IV1 or later, not 3.9-IV0"));
        let user = [UserScramCredentialRecord::default().into()];
        assert!(first_records(&chosen(&[("metadata.version", 10)]), &user).is_err());
        assert_eq!(first_records(&chosen(&[("metadata.version", 11)]), &user).unwrap().len(), 2);
    }

    #[test]
    fn explicit_level_replaces_the_default() {
        let chosen = [("eligible.leader.replicas.version", 0), ("group.version", 1)];
        let expected = [("metadata.version", 27), ("group.version", 1), ("transaction.version", 2)];
        assert_eq!(levels(&records_with(27, &chosen, &[])), expected);
    }
}
