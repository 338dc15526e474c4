//! Edits of quotas.

use std::collections::BTreeMap;

use kr_client::admin::{QuotaEdits, QuotaEntity, QuotaValues};
use kr_client::undo::{QuotaBefore, UndoData};
use kr_client::{Client, Error};

use crate::change::Change;
use crate::edit::{QuotaEdit, edits};
use crate::restored_value::RestoredValue;
use crate::target::Target;

/// Quotas of a cluster, by entity and name.
pub type Quotas = BTreeMap<(QuotaEntity, String), f64>;

/// Reads all quotas.
pub async fn read(client: &Client) -> Result<Quotas, Error> {
    Ok(from_entities(&client.list_quotas().await?))
}

/// Converts the quotas that the client has read.
pub fn from_entities(entities: &BTreeMap<QuotaEntity, QuotaValues>) -> Quotas {
    let quotas = entities.iter().flat_map(|(entity, values)| values.iter().map(move |quota| (entity, quota)));
    quotas.map(|(entity, (name, value))| ((entity.clone(), name.clone()), *value)).collect()
}

/// Returns the content of the request for edits.
pub(crate) fn request(edits: &[QuotaEdit]) -> Vec<(QuotaEntity, QuotaEdits)> {
    let mut by_entity: BTreeMap<QuotaEntity, QuotaEdits> = BTreeMap::new();
    for edit in edits {
        let (entity, name) = edit.key().clone();
        by_entity.entry(entity).or_default().insert(name, edit.after());
    }
    Vec::from_iter(by_entity)
}

/// Returns the form of edits in the journal.
pub(crate) fn stored<'a>(edits: impl Iterator<Item = &'a QuotaEdit>) -> UndoData {
    let quota = |edit: &QuotaEdit| {
        let (QuotaEntity(entity), key) = edit.key().clone();
        QuotaBefore { entity, key, before: edit.before(), after: edit.after() }
    };
    UndoData::Quotas { quotas: edits.map(quota).collect() }
}

/// Returns the step that undoes a change in the journal, and the values that it restores.
pub(crate) fn undo(now: &Quotas, stored: &[QuotaBefore]) -> (Vec<Change>, Vec<RestoredValue>) {
    let wanted = stored.iter().map(|old| ((QuotaEntity(old.entity.clone()), old.key.clone()), old.before));
    let edits = edits(now, wanted);

    let show = |value: Option<f64>| value.map_or("not set".to_owned(), |value| value.to_string());
    let value = |(edit, old): (&QuotaEdit, &QuotaBefore)| RestoredValue {
        target: format!("{} of {}", old.key, edit.key().0),
        object: Target::Quota(edit.key().0.clone()),
        now: show(edit.before()),
        then: show(edit.after()),
        is_as_left: edit.before() == old.after,
    };
    let values = edits.iter().zip(stored).map(value).collect();
    (vec![Change::SetQuotas(edits)], values)
}
