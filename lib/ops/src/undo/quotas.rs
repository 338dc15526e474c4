//! Undo of changed quotas.

use std::collections::BTreeMap;

use kr_client::Client;
use kr_client::admin::{QuotaEdits, QuotaEntity};
use kr_client::undo::QuotaBefore;

use super::value::RestoredValue;
use crate::error::OpsError;
use crate::report::{Failure, failures};

fn entity(quota: &QuotaBefore) -> QuotaEntity {
    QuotaEntity(quota.entity.clone())
}

/// Compares quotas with those to restore.
pub async fn compare_quotas(client: &Client, quotas: &[QuotaBefore]) -> Result<Vec<RestoredValue>, OpsError> {
    let all = client.list_quotas().await?;
    let show = |value: Option<f64>| value.map_or("not set".to_owned(), |value| value.to_string());
    let step = |quota: &QuotaBefore| {
        let now = all.get(&entity(quota)).and_then(|values| values.get(&quota.key)).copied();
        RestoredValue {
            target: format!("{} of {}", quota.key, entity(quota)),
            owner: Some(entity(quota).to_string()),
            now: show(now),
            then: show(quota.before),
            is_as_left: now == quota.after,
        }
    };
    Ok(quotas.iter().map(step).collect())
}

/// Restores the previous quotas, or only validates the change.
pub async fn apply(
    client: &Client,
    quotas: &[QuotaBefore],
    validate_only: bool,
) -> Result<Vec<Failure>, OpsError> {
    let mut changes: BTreeMap<QuotaEntity, QuotaEdits> = BTreeMap::new();
    for quota in quotas {
        changes.entry(entity(quota)).or_default().insert(quota.key.clone(), quota.before);
    }
    let changes: Vec<_> = changes.into_iter().collect();
    let results = client.alter_quotas(&changes, validate_only).await?;
    Ok(failures(results))
}
