//! AlterClientQuotas (49) requests for users, client ids and IP addresses (KIP-546, 612).
//!
//! Quotas can be stored and described, but they are not enforced.

use std::collections::{BTreeMap, BTreeSet};

use kr_maps::CollectMap;
use kr_wire::error_code::ErrorCode;
use kr_wire::messages::alter_client_quotas_request as request;
use kr_wire::messages::alter_client_quotas_response::{EntityData, EntryData};
use kr_wire::messages::{AlterClientQuotasRequest, AlterClientQuotasResponse};
use kr_wire::metadata_records::{ClientQuotaRecord, MetadataRecord, QuotaEntity};

use super::outcome::collect;
use super::{Call, Controller, Outcome};
use crate::image::QuotaKey;
use crate::refusal::Refusal;

const IP: &str = "ip";
const USER: &str = "user";
const CLIENT_ID: &str = "client-id";

/// Quotas for users and client ids. The flag is true if the value must be an integer.
const OF_CLIENTS: [(&str, bool); 4] = [
    ("producer_byte_rate", true),
    ("consumer_byte_rate", true),
    ("request_percentage", false),
    ("controller_mutation_rate", false),
];
/// Quotas for IP addresses.
const OF_ADDRESSES: [(&str, bool); 1] = [("connection_creation_rate", true)];
/// Tolerance when checking for integers.
const EPSILON: f64 = 1e-6;

fn invalid(message: impl Into<String>) -> Refusal {
    Refusal::new(ErrorCode::INVALID_REQUEST, message)
}

impl Controller {
    /// Sets and removes quotas. Each entity can succeed or fail separately. Errors per entity: INVALID_REQUEST.
    pub fn alter_client_quotas(
        &mut self,
        request: &AlterClientQuotasRequest,
        _call: Call,
    ) -> Outcome<AlterClientQuotasResponse> {
        let mut records = Vec::new();
        let mut entries = Vec::with_capacity(request.entries.len());
        let mut named = BTreeSet::new();
        for entry in &request.entries {
            let changed = entity(&entry.entity).and_then(|key| match named.insert(key.clone()) {
                true => self.quota_records(key, entry),
                false => Err(invalid("the request names the entity twice")),
            });
            let entity = entry.entity.iter().map(|part| {
                EntityData::default()
                    .with_entity_type(part.entity_type.clone())
                    .with_entity_name(part.entity_name.clone())
            });
            let (code, message) = collect(&mut records, changed);
            let answer = EntryData::default().with_entity(entity.collect());
            entries.push(answer.with_error_code(code).with_error_message(message));
        }
        if request.validate_only {
            records.clear();
        }
        Outcome::atomic(records, AlterClientQuotasResponse::default().with_entries(entries))
    }

    /// Validates the operations on the quotas of one entity, and returns a record for each that changes a value.
    fn quota_records(
        &self,
        key: QuotaKey,
        entry: &request::EntryData,
    ) -> Result<Vec<MetadataRecord>, Refusal> {
        let known: &[(&str, bool)] = if key[0].0 == IP { &OF_ADDRESSES } else { &OF_CLIENTS };
        let operations: BTreeMap<&str, &request::OpData> =
            entry.ops.iter().map(|operation| (operation.key.as_str(), operation)).collect_map();
        if operations.len() < entry.ops.len() {
            return Err(invalid("the request names a quota of the entity twice"));
        }

        let mut records = Vec::new();
        for (name, operation) in operations {
            let value = operation.value;
            if !operation.remove {
                let Some((_, must_be_integer)) = known.iter().find(|(known, _)| *known == name) else {
                    return Err(invalid(format!("Invalid configuration key {name}")));
                };
                check(name, value, *must_be_integer)?;
            }

            let current = self.image.quotas().get(&key).and_then(|values| values.get(name));
            let is_change = if operation.remove { current.is_some() } else { current != Some(&value) };
            if is_change {
                let part = |(entity_type, entity_name): &(String, Option<String>)| QuotaEntity {
                    entity_type: entity_type.clone(),
                    entity_name: entity_name.clone(),
                };
                let record = ClientQuotaRecord {
                    entity: key.iter().map(part).collect(),
                    key: name.to_owned(),
                    value: if operation.remove { 0.0 } else { value },
                    remove: operation.remove,
                };
                records.push(record.into());
            }
        }
        Ok(records)
    }
}

/// Parses an entity: a user, a client id, both, or an IP address.
fn entity(parts: &[request::EntityData]) -> Result<QuotaKey, Refusal> {
    let mut key = QuotaKey::new();
    for part in parts {
        let kind = part.entity_type.as_str();
        let name = part.entity_name.as_ref();
        if ![USER, CLIENT_ID, IP].contains(&kind) {
            return Err(invalid(format!("Unhandled client quota entity type: {kind}")));
        }
        if name.is_some_and(|name| name.is_empty()) {
            return Err(invalid(format!("Empty {kind} not supported")));
        }
        if key.iter().any(|(known, _)| known == kind) {
            return Err(invalid(format!("Client quota entity type {kind} cannot appear more than once")));
        }
        key.push((kind.to_owned(), name.map(ToString::to_string)));
    }

    key.sort();
    match &key[..] {
        [] => Err(invalid("Invalid empty client quota entity")),
        [_, _, ..] if key.iter().any(|(kind, _)| kind == IP) => Err(invalid(
            "Invalid quota entity combination, IP entity should not be used with user/client ID entity.",
        )),
        _ => Ok(key),
    }
}

fn check(name: &str, value: f64, is_whole: bool) -> Result<(), Refusal> {
    if value.is_nan() || value <= 0.0 {
        return Err(invalid(format!("Quota {name} must be greater than 0")));
    }
    let max = if name == "connection_creation_rate" { f64::from(i32::MAX) } else { i64::MAX as f64 };
    if is_whole && value > max {
        return Err(invalid(format!("{name} is too large")));
    }
    if is_whole && (value.round() - value).abs() > EPSILON {
        return Err(invalid(format!("{name} cannot be a fractional value.")));
    }
    Ok(())
}
