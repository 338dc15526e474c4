//! Undo of changed quotas.

use kr_client::Client;
use kr_client::admin::QuotaEntity;
use kr_client::undo::QuotaBefore;

use super::value::RestoredValue;
use crate::error::OpsError;
use crate::send::Target;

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
            object: Target::Quota(entity(quota)),
            now: show(now),
            then: show(quota.before),
            is_as_left: now == quota.after,
        }
    };
    Ok(quotas.iter().map(step).collect())
}
