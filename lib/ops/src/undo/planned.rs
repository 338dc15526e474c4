//! Plans the undo of a change as an ordinary [`Intent`], and derives its result from the answers.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::Client;
use kr_client::journal::{JournalEntry, Outcome};
use kr_client::safety::Operation;
use kr_client::undo::{ConnectorChange, RegistryChange, UndoData};
use kr_connect::Connect;
use kr_registry::Registry;

use super::connector_secrets::SuppliedSecrets;
use super::connectors::ConnectorUndo;
use super::entry::changed_since;
use super::intent::{intent, of_parts};
use super::leftovers::Leftovers;
use super::undo_plan::UndoPlan;
use super::{connectors, leftovers, parts, registry, registry_checks, replaced};
use crate::change::{Change, Intent};
use crate::error::OpsError;
use crate::finding::{Finding, Loss};
use crate::observer::Observer;
use crate::report::{Failure, Report};
use crate::restored_value::RestoredValue;
use crate::send::{Sent, Target};
use crate::topic::connectors::Workers;

/// Undo of a change, as far as its intent does not describe it.
#[derive(Default)]
pub struct PlannedUndo {
    /// Values to restore.
    pub values: Vec<RestoredValue>,
    /// Objects that a later undo may restore. They keep the change open.
    pub postponed: Vec<Failure>,
    /// Objects that no undo can restore.
    pub permanent: Vec<Failure>,
    /// Parts of a change of the brokers.
    parts: Vec<(UndoData, UndoPlan)>,
    /// Values of the registry that are restored after these parts.
    of_registry: Vec<RestoredValue>,
}

impl PlannedUndo {
    /// Plans the undo of a change of the brokers. `journal` has all changes.
    pub async fn of_cluster(
        client: &Client,
        workers: &Workers,
        (entry, undo): (&JournalEntry, &UndoData),
        journal: &[JournalEntry],
        observer: &mut dyn Observer,
    ) -> Result<(Self, Intent), OpsError> {
        let mut parts = parts::read(client, undo).await?;
        let mut reasons = replaced::mark(client, entry, journal, &mut parts).await?;
        if is_unknown(entry) && entry.begun.operations.iter().any(|name| name == Operation::PRODUCE.name()) {
            reasons.insert("the copy did not finish, so the new records may include its own".to_owned());
        }
        let values = parts::values(&parts);
        let Leftovers { permanent, replaced_topics, findings } = leftovers::read(client, entry, undo).await?;

        let mut intent = of_parts(client, workers, entry, &parts, observer).await?;
        intent.findings.extend(changed_since(entry, &values, &reasons));
        intent.findings.extend(findings);
        if is_unknown(entry) {
            let unproven = parts.iter().filter(|(part, _)| has_unconfirmed_creation(part));
            intent.findings.extend(
                unproven.flat_map(|(_, plan)| &plan.steps).map(|value| unknown_creator(&value.target)),
            );
        }
        Ok((Self { values, postponed: replaced_topics, permanent, parts, ..Self::default() }, intent))
    }

    /// Plans the undo of a change of a schema registry.
    pub async fn of_registry(
        registry: &Registry,
        entry: &JournalEntry,
        changes: &[RegistryChange],
    ) -> Result<(Self, Intent), OpsError> {
        let journaled = changes;
        let changes =
            if is_unknown(entry) { &registry::made_changes(registry, changes).await? } else { changes };
        let (changes, mut permanent) = registry::revertible(registry, changes);
        let changes = &changes;
        let values = registry::values(registry, changes).await?;
        permanent.extend(registry::leftovers(registry, entry, changes).await?);
        registry_checks::require_restorable(registry, &entry.id, changes).await?;

        let mut intent = intent(entry, registry::steps(registry, changes).await?);
        intent.findings.extend(changed_since(entry, &values, &BTreeSet::new()));
        intent.findings.extend(registry_checks::side_effects(registry, changes).await?);
        for change in changes.iter().filter(|change| !journaled.contains(change)) {
            if let RegistryChange::Registered { subject, version, .. } = change {
                intent.findings.push(unknown_creator(&format!("{subject}@{version}")));
            }
        }
        Ok((Self { values, permanent, ..Self::default() }, intent))
    }

    /// Joins the undo of the brokers and that of their registry, which follows it.
    pub fn join(
        (mut planned, mut intent): (Self, Intent),
        (of_registry, later): (Self, Intent),
    ) -> (Self, Intent) {
        planned.values.extend_from_slice(&of_registry.values);
        planned.permanent.extend(of_registry.permanent);
        planned.of_registry = of_registry.values;

        intent.changes.extend(later.changes);
        intent.findings.extend(later.findings);
        intent.targets = intent.targets.or(later.targets);
        (planned, intent)
    }

    /// Plans the undo of a change of connectors.
    pub async fn of_connectors(
        connect: &Connect,
        entry: &JournalEntry,
        changes: &BTreeMap<String, ConnectorChange>,
        supplied: &SuppliedSecrets,
    ) -> Result<(Self, Intent), OpsError> {
        let ConnectorUndo { values, steps, incomplete } =
            connectors::plan(connect, &entry.id, changes, supplied).await?;

        let changes = if steps.actions.is_empty() { Vec::new() } else { vec![Change::Connectors(steps)] };
        let mut intent = intent(entry, changes);
        intent.findings.extend(changed_since(entry, &values, &BTreeSet::new()));
        Ok((Self { values, postponed: incomplete, ..Self::default() }, intent))
    }

    /// Sets the items of a report to the values that were restored, and adds the objects that keep the change open.
    pub fn fill(&self, report: &mut Report<RestoredValue>, sent: &mut Sent) {
        if self.parts.is_empty() {
            // A registry gets no more requests after a failure.
            let has_stopped = sent.failures.iter().any(|(target, _)| matches!(target, Target::Named(_)));
            report.items.retain(|value| match has_stopped {
                true => sent.changed.contains(&value.object),
                false => sent.is_made(&value.object),
            });
        } else {
            let is_made =
                |value: &&RestoredValue| sent.failures.is_empty() || sent.changed.contains(&value.object);
            let of_registry = Vec::from_iter(self.of_registry.iter().filter(is_made).cloned());
            report.items = [parts::restored(&self.parts, sent), of_registry].concat();
        }
        report.failures.extend_from_slice(&self.postponed);
    }

    /// Reports the values that were not restored because an earlier step has failed.
    pub fn report_unsent(&self, id: &str, sent: &Sent, observer: &mut dyn Observer) {
        parts::report_unsent(id, &self.parts, sent, observer);
    }
}

fn is_unknown(entry: &JournalEntry) -> bool {
    entry.ended.as_ref().is_some_and(|ended| ended.outcome == Outcome::Unknown)
}

/// Returns true if a part deletes objects that have no id to prove that the change has created them.
fn has_unconfirmed_creation(part: &UndoData) -> bool {
    matches!(part, UndoData::DeleteCredentials { .. })
        || matches!(part, UndoData::DeleteTopics { unconfirmed, .. } if !unconfirmed.is_empty())
}

fn unknown_creator(object: &str) -> Finding {
    let text = format!("the outcome of the change is unknown, so someone else may have created {object}");
    Finding::consequence(Loss::Unchecked, text)
}
