//! Changes of feature levels (KIP-584, KIP-778; Kafka 2.7 and newer).

use kr_wire::api::ApiKey;

use kafka_protocol::messages::UpdateFeaturesRequest;
use kafka_protocol::messages::update_features_request::FeatureUpdateKey;

use super::{check_code, wire_text};
use crate::Client;
use crate::error::Error;
use crate::routing::Route;

/// Direction of a change (`FeatureUpdate.UpgradeType`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UpgradeType {
    /// Upgrade.
    Upgrade = 1,
    /// Downgrade that loses no metadata.
    SafeDowngrade = 2,
    /// Downgrade that may lose metadata.
    UnsafeDowngrade = 3,
}

impl Client {
    /// Sets feature levels atomically, or only checks the change if `validate_only` is true (Kafka 3.3 and newer).
    pub async fn update_features(
        &self,
        updates: &[(String, i16, UpgradeType)],
        validate_only: bool,
    ) -> Result<(), Error> {
        let what = if validate_only { "check the new feature levels" } else { "change feature levels" };
        // Version 0 has no field for this, so it cannot check a change without applying it.
        if validate_only {
            self.require::<UpdateFeaturesRequest>(1).await?;
            if !self.can_validate().await? {
                return Ok(());
            }
        }

        let timeout_ms = i32::try_from(self.options().request_timeout.as_millis()).unwrap_or(i32::MAX);
        let build = |version| {
            let update = |(name, level, kind): &(String, i16, UpgradeType)| {
                let key =
                    FeatureUpdateKey::default().with_feature(wire_text(name)).with_max_version_level(*level);
                match version {
                    0 => key.with_allow_downgrade(*kind != UpgradeType::Upgrade),
                    _ => key.with_upgrade_type(*kind as i8),
                }
            };
            UpdateFeaturesRequest::default()
                .with_timeout_ms(timeout_ms)
                .with_feature_updates(updates.iter().map(update).collect())
                .with_validate_only(validate_only)
        };

        self.request(Route::Controller, what, build, |response| {
            response.results.iter().try_for_each(|result| {
                let what = format!("change feature {}", result.feature.as_str());
                check_code(ApiKey::UpdateFeatures, what, result.error_code, result.error_message.as_ref())
            })
        })
        .await?;
        Ok(())
    }
}
