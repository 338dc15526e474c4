//! Texts for data that recordings do not contain: why it is absent, and why a list of it may be incomplete.

use kr_monitor::snapshot::throughput::WriteUnit;
use kr_monitor::snapshot::unrecorded::{Polled, known};
use kr_monitor::snapshot::{Known, UnknownReason};

use crate::model::{Model, Screen};
use crate::tables::Entity;

/// Returns the text for a value that has not been polled.
pub fn absent(model: &Model) -> &'static str {
    if model.frozen.is_some() { "not recorded" } else { "loading" }
}

/// Returns the reason why a whole list is unknown.
fn unknown<T>(model: &Model, polled: &Polled<Known<T>>) -> Option<String> {
    match polled.as_ref().map(|(_, result)| &**result) {
        None => Some(absent(model).to_owned()),
        Some(Err(reason)) => Some(reason.to_string()),
        Some(Ok(_)) => None,
    }
}

/// Returns the reason why the list of transactions or ACLs is unknown.
pub fn why_unknown(model: &Model) -> Option<String> {
    let unrecorded = &model.cluster_state().unrecorded;
    match model.screen() {
        Screen::Transactions => unknown(model, &unrecorded.transactions),
        Screen::Acls => unknown(model, &unrecorded.acls),
        _ => None,
    }
}

/// Returns the text for a list of transactions or ACLs without rows.
pub fn why_empty(model: &Model) -> String {
    let none = if model.screen() == Screen::Acls { "no ACLs" } else { "no transactional ids" };
    why_unknown(model).or_else(|| gap(model)).unwrap_or_else(|| none.to_owned())
}

/// Returns the reason why the list of the page is incomplete or does not mean what it seems to.
pub fn gap(model: &Model) -> Option<String> {
    let cluster = model.cluster_state();
    match model.screen() {
        Screen::Topics => rates_gap(model),
        Screen::Transactions => match known(&cluster.unrecorded.transactions) {
            Some(list) => list.gap.as_deref().map(str::to_owned).or_else(|| {
                Some(format!(
                    "hanging transactions may be missing: {}",
                    cluster.diagnosis.transactions.gap.as_ref()?
                ))
            }),
            None if model.list().total > 0 => Some(format!("transactional ids: {}", why_unknown(model)?)),
            None => None,
        },
        Screen::Acls => {
            let reason = known(&cluster.unrecorded.acls)?.not_enforced?;
            Some(format!("the cluster does not enforce ACLs: {reason}"))
        }
        _ => None,
    }
}

/// Returns the reason why the selected topic has no rates.
fn rates_gap(model: &Model) -> Option<String> {
    let cluster = model.cluster_state();
    let Some(Entity::Topic(topic)) = model.subject() else { return None };
    let Some(throughput) = cluster.unrecorded.throughput(topic, cluster.now) else {
        return model.frozen.is_some().then(|| "rates not recorded".to_owned());
    };
    match (throughput.rate(WriteUnit::Records), throughput.rate(WriteUnit::Bytes)) {
        (Err(UnknownReason::NotAsked), _) | (Ok(_), Ok(_)) => None,
        (Err(reason), _) => Some(format!("rates: {reason}")),
        (_, Err(UnknownReason::Denied(_))) => Some("BYTES/S needs Describe on the cluster".to_owned()),
        (_, Err(reason)) => Some(format!("BYTES/S: {reason}")),
    }
}
