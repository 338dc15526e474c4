//! The setting that a feature upgrade would change by itself.

use kr_client::Client;
use kr_client::admin::{AclOperation, ConfigEdit, ConfigTarget};
use kr_collect::config_values;
use kr_kafka::configs::MIN_ISR;

use crate::change::{Change, FeatureLevel};
use crate::config::edit;
use crate::config::key_change::KeyChange;

/// Returns true if the levels turn on eligible leader replicas (KIP-966).
pub fn enables_eligible_leaders(levels: &[FeatureLevel]) -> bool {
    levels
        .iter()
        .any(|level| level.name == "eligible.leader.replicas.version" && level.before == 0 && level.after > 0)
}

/// Returns the step that keeps `min.insync.replicas` of the brokers through an upgrade, if it needs one and the user may
/// send it. With eligible leader replicas, only a value for the whole cluster counts, by default that of the controller.
pub async fn keep_min_isr(client: &Client, levels: &[FeatureLevel]) -> Option<Change> {
    if !enables_eligible_leaders(levels)
        || client.options().controllers
        || !client.cluster_operations().await?.allows(AclOperation::AlterConfigs)
    {
        return None;
    }
    let brokers: Vec<_> = client.view().brokers().map(|broker| ConfigTarget::Broker(broker.id)).collect();
    let values = config_values(client, brokers.into_iter(), &[MIN_ISR]).await;
    let highest = values.values().filter_map(|values| values.get(MIN_ISR)?.parse::<i32>().ok()).max()?;
    let (target, configs) = edit::describe(client, &[ConfigTarget::BrokerDefault]).await.ok()?.pop()?;
    let change = KeyChange::of(&target, &ConfigEdit::set(MIN_ISR, highest.to_string()), &configs.ok()?);
    (!change.is_idle()).then(|| Change::SetConfigs(vec![change], ConfigTarget::to_string))
}
