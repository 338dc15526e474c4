//! Client quotas: list and change (KIP-546; Kafka 2.6 and newer). `kr_kafka::quota` selects the one that applies.

use std::collections::BTreeMap;

use kafka_protocol::messages::alter_client_quotas_request::{EntityData, EntryData, OpData};
use kafka_protocol::messages::{AlterClientQuotasRequest, DescribeClientQuotasRequest};
use kr_kafka::quota::{QuotaEntity, QuotaValues};
use kr_maps::CollectMap;
use kr_wire::api::ApiKey;

use super::{check_code, fail_if_temporary, wire_text};
use crate::Client;
use crate::error::Error;
use crate::routing::Route;

/// Quota values to set; `None` removes the quota.
pub type QuotaEdits = BTreeMap<String, Option<f64>>;

impl Client {
    /// Returns all quotas by entity.
    pub async fn list_quotas(&self) -> Result<BTreeMap<QuotaEntity, QuotaValues>, Error> {
        let what = "list quotas";
        let answer = self.ask(Route::Any, what, |_| DescribeClientQuotasRequest::default()).await?;
        let mut quotas: BTreeMap<QuotaEntity, QuotaValues> = BTreeMap::new();
        for entry in answer.response.entries.unwrap_or_default() {
            let parts = entry.entity.iter().map(|part| {
                (
                    part.entity_type.as_str().to_owned(),
                    part.entity_name.as_ref().map(|n| n.as_str().to_owned()),
                )
            });
            let values = entry.values.iter().map(|value| (value.key.as_str().to_owned(), value.value));
            quotas.entry(QuotaEntity(parts.collect_map())).or_default().extend(values);
        }
        Ok(quotas)
    }

    /// Changes quotas, or only checks the changes if `validate_only` is true.
    pub async fn alter_quotas(
        &self,
        changes: &[(QuotaEntity, QuotaEdits)],
        validate_only: bool,
    ) -> Result<Vec<(QuotaEntity, Result<(), Error>)>, Error> {
        if validate_only && !self.can_validate().await? {
            return Ok(Vec::new());
        }

        let what = "change quotas";
        let entry = |(entity, edits): &(QuotaEntity, QuotaEdits)| {
            let part = |(kind, name): (&String, &Option<String>)| {
                EntityData::default()
                    .with_entity_type(wire_text(kind))
                    .with_entity_name(name.as_deref().map(wire_text))
            };
            let edit = |(key, value): (&String, &Option<f64>)| {
                OpData::default()
                    .with_key(wire_text(key))
                    .with_value(value.unwrap_or(0.0))
                    .with_remove(value.is_none())
            };
            EntryData::default()
                .with_entity(entity.0.iter().map(part).collect())
                .with_ops(edits.iter().map(edit).collect())
        };

        let build = |_| {
            AlterClientQuotasRequest::default()
                .with_entries(changes.iter().map(entry).collect())
                .with_validate_only(validate_only)
        };
        let answer = self
            .request(Route::Controller, what, build, |response| {
                fail_if_temporary(what, response.entries.iter().map(|entry| entry.error_code))
            })
            .await?;

        let result = |entry: &kr_wire::messages::alter_client_quotas_response::EntryData| {
            let parts = entry.entity.iter().map(|part| {
                (
                    part.entity_type.as_str().to_owned(),
                    part.entity_name.as_ref().map(|n| n.as_str().to_owned()),
                )
            });
            let entity = QuotaEntity(parts.collect_map());
            let what = format!("change the quotas of {entity}");
            let outcome =
                check_code(ApiKey::AlterClientQuotas, what, entry.error_code, entry.error_message.as_ref());
            (entity, outcome)
        };
        Ok(answer.response.entries.iter().map(result).collect())
    }
}
