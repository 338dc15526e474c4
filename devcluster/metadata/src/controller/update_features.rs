//! UpdateFeatures (57) requests, which change the levels of `metadata.version` and other features (KIP-584, 778). All
//! changes of a request succeed or fail together.
//!
//! `kraft.version` is only checked here. The quorum stores it in control records.

use std::collections::BTreeMap;

use kr_kafka::configs::MIN_ISR;
use kr_kafka::features::{
    self, ELR_VERSION, KRAFT_VERSION, LATEST_METADATA_VERSION, METADATA_VERSION, MIN_METADATA_VERSION, gate,
};
use kr_maps::CollectMap;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::NodeId;
use kr_wire::message::StrBytes;
use kr_wire::messages::update_features_request::FeatureUpdateKey;
use kr_wire::messages::update_features_response::UpdatableFeatureResult;
use kr_wire::messages::{UpdateFeaturesRequest, UpdateFeaturesResponse};
use kr_wire::metadata_records::{ConfigRecord, FeatureLevelRecord, MetadataRecord};

use super::{Call, Controller, Outcome};
use crate::image::ResourceType;
use crate::refusal::Refusal;

/// Kind of the metadata quorum, which determines `kraft.version`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum QuorumKind {
    /// Level 0.
    Static {
        /// Reason why the quorum cannot become dynamic now.
        obstacle: Option<String>,
    },
    /// Level 1.
    Dynamic,
}

/// Permitted kind of change (`UpgradeType` in the request).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Direction {
    Upgrade,
    SafeDowngrade,
    UnsafeDowngrade,
}

fn invalid(message: String) -> Refusal {
    Refusal::new(ErrorCode::INVALID_UPDATE_VERSION, message)
}

/// Returns the rejection of a feature level, with Kafka's error message.
fn refuse(name: &str, level: i16, reason: &str) -> Refusal {
    invalid(format!("Invalid update version {level} for feature {name}. {reason}"))
}

/// Returns the reason why a node does not support a level, or `None` if it does.
fn unsupported(level: i16, node: &str, (min, max): (i16, i16)) -> Option<String> {
    match max {
        _ if (min..=max).contains(&level) => None,
        0 => Some(format!("{node} does not support this feature.")),
        _ if min == max => Some(format!("{node} only supports versions {min}")),
        _ => Some(format!("{node} only supports versions {min}-{max}")),
    }
}

impl Controller {
    /// Sets the current state of the quorum, which [`Controller::update_features`] depends on.
    pub fn observe_quorum(&mut self, voters: Vec<NodeId>, kind: QuorumKind) {
        self.config.quorum = voters;
        self.quorum_kind = kind;
    }

    /// Returns true once after a request has upgraded `kraft.version`. The caller must then make the quorum dynamic,
    /// after it has appended the records of the request.
    pub fn take_quorum_upgrade(&mut self) -> bool {
        std::mem::take(&mut self.upgrades_quorum)
    }

    /// Finalizes all requested levels, or none. Errors for the whole request: INVALID_UPDATE_VERSION.
    pub fn update_features(
        &mut self,
        request: &UpdateFeaturesRequest,
        call: Call,
    ) -> Outcome<UpdateFeaturesResponse> {
        let response = UpdateFeaturesResponse::default().with_error_message(None);
        let mut records = match self.feature_records(&request.feature_updates, call.version) {
            Ok(records) => records,
            Err(refusal) => {
                let reason = refusal.text().unwrap_or_default();
                let message = format!(
                    "The update failed for all features since the following feature had an error: {reason}"
                );
                let refused = response.with_error_code(refusal.code.0);
                return Outcome::unchanged(refused.with_error_message(Some(StrBytes::from(message))));
            }
        };

        let result = |update: &FeatureUpdateKey| {
            UpdatableFeatureResult::default().with_feature(update.feature.clone()).with_error_message(None)
        };
        let results = if call.version < FIRST_WITHOUT_RESULTS {
            request.feature_updates.iter().map(result).collect()
        } else {
            Vec::new()
        };
        let response = response.with_results(results);

        // Version 0 has no field for a dry run.
        let is_dry_run = request.validate_only && call.version >= 1;
        if is_dry_run {
            records.clear();
        }

        // `kraft.version` is stored by the quorum, so its record is taken out and the node is told to upgrade the quorum.
        self.upgrades_quorum = records.iter().any(sets_kraft_version);
        records.retain(|record| !sets_kraft_version(record));
        Outcome::atomic(records, response)
    }

    fn current_level(&self, name: &str) -> i16 {
        match name {
            KRAFT_VERSION => (self.quorum_kind == QuorumKind::Dynamic).into(),
            _ => self.image.feature_level(name),
        }
    }

    fn feature_records(
        &self,
        updates: &[FeatureUpdateKey],
        version: i16,
    ) -> Result<Vec<MetadataRecord>, Refusal> {
        let mut wanted: BTreeMap<String, i16> = self.image.features().clone();
        // If a feature occurs twice, the last level applies, as in Kafka.
        let updates: BTreeMap<String, &FeatureUpdateKey> =
            updates.iter().map(|update| (update.feature.to_string(), update)).collect_map();
        wanted.extend(updates.iter().map(|(name, update)| (name.clone(), update.max_version_level)));
        let mut records = Vec::new();
        for (name, update) in updates {
            let level = update.max_version_level;
            self.check_level(&name, level, direction(update, version))?;
            check_dependencies(&name, level, &wanted)?;
            if level == self.current_level(&name) {
                continue;
            }
            if name == ELR_VERSION && level > 0 {
                records.extend(self.store_min_isr());
            }
            records.push(FeatureLevelRecord { name, feature_level: level }.into());
        }
        Ok(records)
    }

    /// Checks that a feature may change to this level. `direction` is `None` if the request has an unknown upgrade type.
    fn check_level(&self, name: &str, level: i16, direction: Option<Direction>) -> Result<(), Refusal> {
        let refused = |reason: &str| Err(refuse(name, level, reason));
        let Some(direction) = direction else {
            return refused("The controller does not support the given upgrade type.");
        };
        if level < 0 {
            return refused("A feature version cannot be less than 0.");
        }
        if let Some(reason) = self.missing_support(name, level) {
            return refused(&reason);
        }

        let current = self.current_level(name);
        if name == KRAFT_VERSION && level != current {
            match &self.quorum_kind {
                QuorumKind::Dynamic => return refused("A dynamic quorum cannot become static again."),
                QuorumKind::Static { obstacle: Some(obstacle) } => {
                    return refused(&format!("The quorum cannot become dynamic now: {obstacle}."));
                }
                QuorumKind::Static { obstacle: None } => {}
            }
        }

        if level < current && direction == Direction::Upgrade {
            return refused(
                "Can't downgrade the version of this feature without setting the upgrade type to either safe or \
                 unsafe downgrade.",
            );
        }
        if level > current && direction != Direction::Upgrade {
            return refused("Can't downgrade to a newer version.");
        }
        if name == METADATA_VERSION && features::downgrade_loses_metadata(current, level) {
            let reason = match direction {
                Direction::UnsafeDowngrade => "Unsafe metadata downgrade is not supported in this version.",
                Direction::Upgrade | Direction::SafeDowngrade => {
                    "Refusing to perform the requested downgrade because it might delete metadata information."
                }
            };
            return Err(invalid(format!(
                "Unsupported metadata.version downgrade from {current} to {level}. {reason}"
            )));
        }
        Ok(())
    }

    /// Returns the first node that does not support a level, with the reason. Checks this controller, all registered
    /// brokers and controllers, and voters that are not registered.
    fn missing_support(&self, name: &str, level: i16) -> Option<String> {
        let own = match features::feature(name) {
            _ if name == METADATA_VERSION => (MIN_METADATA_VERSION, LATEST_METADATA_VERSION),
            Some(feature) => (0, feature.max),
            None => (0, 0),
        };
        let id = self.config.node_id;
        if let Some(reason) = unsupported(level, &format!("Local controller {id}"), own) {
            return Some(reason);
        }
        // Every node that supports the required `metadata.version` also supports a dynamic quorum.
        if name == KRAFT_VERSION {
            return None;
        }
        let check = |node: String, ranges: &BTreeMap<String, (i16, i16)>| {
            unsupported(level, &node, ranges.get(name).copied().unwrap_or((0, 0)))
        };
        let broker = self.image.brokers().find_map(|b| check(format!("Broker {}", b.id), &b.features));
        if broker.is_some() || self.metadata_version() < gate::CONTROLLER_REGISTRATION {
            return broker;
        }
        let mut others = self.image.controllers().filter(|c| c.id != id);
        let controller = others.find_map(|c| check(format!("Controller {}", c.id), &c.features));
        let missing = || {
            let mut voters = self.config.quorum.iter();
            let voter = voters.find(|voter| **voter != id && self.image.controller(**voter).is_none())?;
            Some(format!("controller {voter} has not registered, and may not support this feature"))
        };
        controller.or_else(missing)
    }

    /// With ELR, `min.insync.replicas` applies to the whole cluster. Sets it explicitly, and deletes the values of
    /// single brokers (KIP-966).
    pub(super) fn store_min_isr(&self) -> Vec<MetadataRecord> {
        let configs = self.image.committed().configs();
        let record = |resource: &str, value: Option<String>| -> MetadataRecord {
            ConfigRecord {
                resource_type: ResourceType::Broker.to_wire(),
                resource_name: resource.to_owned(),
                name: MIN_ISR.to_owned(),
                value,
            }
            .into()
        };
        let mut records = Vec::new();
        if configs.get(ResourceType::Broker, "", MIN_ISR).is_none() {
            let effective = self.scope().broker(MIN_ISR).map(str::to_owned);
            records.push(record("", effective));
        }
        let own = configs.names(ResourceType::Broker).filter(|name| !name.is_empty());
        let set = own.filter(|name| configs.get(ResourceType::Broker, name, MIN_ISR).is_some());
        records.extend(set.map(|name| record(name, None)));
        records
    }
}

/// First version whose response has no results per feature.
const FIRST_WITHOUT_RESULTS: i16 = 2;

fn sets_kraft_version(record: &MetadataRecord) -> bool {
    matches!(record, MetadataRecord::FeatureLevel(level) if level.name == KRAFT_VERSION)
}

/// Returns the permitted kind of change, or `None` if the type is unknown.
fn direction(update: &FeatureUpdateKey, version: i16) -> Option<Direction> {
    if version < 1 {
        let downgrade = update.allow_downgrade;
        return Some(if downgrade { Direction::SafeDowngrade } else { Direction::Upgrade });
    }
    match update.upgrade_type {
        1 => Some(Direction::Upgrade),
        2 => Some(Direction::SafeDowngrade),
        3 => Some(Direction::UnsafeDowngrade),
        _ => None,
    }
}

/// Checks that `metadata.version` is high enough for a feature.
fn check_dependencies(name: &str, level: i16, wanted: &BTreeMap<String, i16>) -> Result<(), Refusal> {
    let version = wanted.get(METADATA_VERSION).copied().unwrap_or(0);
    let needs = features::feature(name).map_or(0, |f| f.needs);
    if level > 0 && version < needs {
        let reason = format!(
            "{name} could not be set to {level} because it depends on {METADATA_VERSION} level {needs}"
        );
        return Err(refuse(name, level, &reason));
    }
    Ok(())
}
