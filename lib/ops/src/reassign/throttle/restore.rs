//! Restores the earlier value of each throttle that no running move needs. Whatever cannot be read stays as it is.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::Client;
use kr_client::admin::ConfigTarget;
use kr_health::{StandingThrottles, ThrottleKey};
use kr_text::causes::with_causes;
use kr_text::list::first_few;
use kr_text::size::human_bytes;

use super::active::{find_throttles, read_needs};
use super::requests::{self, NewValues};
use super::saved::ClearedThrottle;
use super::store::ThrottleStore;
use crate::config::edit::Edits;
use crate::config::key_change::KeyChange;
use crate::error::{Kind, OpsError};
use crate::finding::Finding;
use crate::observer::Observer;
use crate::report::Failure;

/// Maximum number of resources that a message names.
const NAMED_MAX: usize = 4;

/// Changes that end the unneeded throttles, with the throttles that stay.
#[derive(Debug, Default)]
pub struct Restoration {
    values: NewValues,
    /// Saved configs that no move needs, each with its value after the restoration.
    unneeded: NewValues,
    /// Resources that keep a throttle of `kr` for a running move.
    needed: BTreeSet<ConfigTarget>,
    /// Brokers that keep a throttle of `kr` because they are down.
    down: BTreeSet<ConfigTarget>,
    /// Resources that keep a throttle from before a reassignment.
    standing: BTreeSet<ConfigTarget>,
    /// Resources that could not be read.
    pub failures: Vec<Failure>,
}

impl Restoration {
    /// Finds the changes that end all stale throttles, or those of the resources `among` and those that `kr` has set.
    pub async fn of_stale(
        client: &Client,
        store: &ThrottleStore,
        among: Option<&BTreeSet<ConfigTarget>>,
    ) -> Result<Self, OpsError> {
        let mut restoration = Self::of_saved(client, store).await?;
        let standing = store.standing();
        let (found, mut failures) = find_throttles(client, among, &standing).await?;
        failures.retain(|new| restoration.failures.iter().all(|known| known.target != new.target));
        restoration.failures.extend(failures);

        for throttle in found {
            let key = (throttle.target, throttle.key);
            if throttle.is_stale {
                let lasting = lasting_value(store, &standing, &key, &throttle.value);
                restoration.values.insert(key, lasting);
            } else if standing.0.get(&key) == Some(&throttle.value) {
                restoration.standing.insert(key.0);
            }
        }
        Ok(restoration)
    }

    /// Finds the changes that end the unneeded throttles which `kr` has set on this machine.
    async fn of_saved(client: &Client, store: &ThrottleStore) -> Result<Self, OpsError> {
        let mut restoration = Self::default();
        if store.changed().next().is_none() {
            return Ok(restoration);
        }

        requests::wait_for_brokers(client).await;
        let changed = store.changed().map(|(key, _)| key);
        let (down, keys): (Vec<_>, Vec<_>) =
            changed.partition(|(target, _)| requests::is_down(client, target));
        let present = requests::read(client, requests::targets(keys.iter().copied())).await;
        let needs = read_needs(client, keys.iter().copied()).await?;

        for key in keys.into_iter().filter(|(target, _)| !present.unread.contains_key(target)) {
            let now = present.get(key);
            if now.is_some() && needs.contains(key) {
                restoration.needed.insert(key.0.clone());
                continue;
            }

            let restored = store.values[key].without_own(now);
            if restored.as_deref() != now {
                restoration.values.insert(key.clone(), restored.clone());
            }
            restoration.unneeded.insert(key.clone(), restored);
        }
        restoration.down = requests::targets(down.into_iter());
        restoration.failures.extend(present.unread.into_values());
        Ok(restoration)
    }

    /// Returns the edits of the configs.
    pub fn edits(&self) -> Edits {
        requests::edits(&self.values)
    }

    /// Says which throttles stay, and why.
    pub fn explain(&self, observer: &mut dyn Observer) {
        if !self.needed.is_empty() {
            observer.status(format!(
                "running reassignments still need the throttle of {}; when they finish, check `kr throttle list`",
                first_few(&self.needed, NAMED_MAX)
            ));
        }
        observer.report(self.down.iter().map(|broker| {
            Finding::incomplete(format!(
                "{broker} is down and keeps its throttle; if it returns, run `kr throttle clear --stale`"
            ))
        }));
        if !self.standing.is_empty() {
            observer.status(format!(
                "kept the throttle of {}, which was set before a reassignment; `kr throttle clear --all` removes it too",
                first_few(&self.standing, NAMED_MAX)
            ));
        }
    }
}

/// Returns what replaces a stale value. An earlier value comes back only in place of one that `kr` has written over it.
fn lasting_value(
    store: &ThrottleStore,
    standing: &StandingThrottles,
    key: &ThrottleKey,
    value: &str,
) -> Option<String> {
    let foreign = store.values.get(key)?.without_own(Some(value))?;
    if standing.0.get(key) == Some(&foreign) {
        return Some(foreign);
    }
    let kept = standing.part_of(key, &foreign).join(",");
    (!kept.is_empty()).then_some(kept)
}

/// Restores the unneeded throttles of `kr`. After a failure, a later command can try again.
pub(crate) async fn restore(client: &Client, store: &mut ThrottleStore, observer: &mut dyn Observer) {
    let findings = try_restore(client, store, observer).await.unwrap_or_else(|error| {
        vec![Finding::incomplete(format!("a throttle may remain: {}", with_causes(&error)))]
    });
    let hint = "restore the earlier values with `kr throttle clear --stale`";
    observer.report(findings.into_iter().map(|finding| finding.hint(hint)));
}

async fn try_restore(
    client: &Client,
    store: &mut ThrottleStore,
    observer: &mut dyn Observer,
) -> Result<Vec<Finding>, OpsError> {
    let _lock = store.lock().await?;
    let mut restoration = Restoration::of_saved(client, store).await?;
    let failed: BTreeMap<_, _> = requests::write(client, &restoration.values).await;
    restoration.unneeded.retain(|(target, _), _| !failed.contains_key(target));

    restoration.values.retain(|(target, _), _| !failed.contains_key(target));
    for note in outcome_notes(store, &restoration.values) {
        observer.status(note);
    }
    restoration.explain(observer);
    note_foreign(store, &restoration.unneeded, observer);

    forget(store, &restoration.unneeded)?;
    // A move whose configs cannot be read may still need its throttle.
    let text = |failure: &Failure| format!("a throttle may remain: {}", failure.message);
    let unread = restoration.failures.iter().map(text).map(Finding::note);
    Ok(unread.chain(failed.values().map(text).map(Finding::incomplete)).collect())
}

/// Names the unneeded throttles that stay, because `kr` has not set them on this machine.
fn note_foreign(store: &ThrottleStore, unneeded: &NewValues, observer: &mut dyn Observer) {
    let shown =
        |value: &str| value.parse().map_or(value.to_owned(), |rate| format!("{}/s", human_bytes(rate)));
    let mut kept = BTreeSet::new();
    for (key, value) in unneeded {
        let standing = store.values[key].standing();
        if let Some(value) = value.as_deref().filter(|value| !value.is_empty() && standing != Some(value)) {
            let before = standing.map(|value| format!(" instead of {}", shown(value))).unwrap_or_default();
            kept.insert(format!("{} keeps {}{before}", key.0, shown(value)));
        }
    }

    if !kept.is_empty() {
        let text = format!(
            "kept a throttle that was set by hand or from another machine: {}",
            first_few(&kept, NAMED_MAX)
        );
        let hint = "remove it with `kr throttle clear --stale`; on the machine that set it, this also restores the earlier rates";
        observer.report([Finding::note(text).hint(hint)]);
    }
}

/// Describes the written values: a resource either has an earlier throttle again, or its throttle has ended.
fn outcome_notes(store: &ThrottleStore, written: &NewValues) -> Vec<String> {
    let mut restored = BTreeSet::new();
    let mut ended = BTreeSet::new();
    for (key, value) in written {
        let is_throttled = value.as_ref().is_some_and(|value| !value.is_empty());
        if !is_throttled {
            ended.insert(key.0.clone());
        } else if value.as_deref() == store.values[key].standing() {
            restored.insert(key.0.clone());
        }
    }
    let ended = &ended - &restored;

    let mut notes = Vec::new();
    if !ended.is_empty() {
        notes.push(format!("ended the throttle of {}", first_few(&ended, NAMED_MAX)));
    }
    if !restored.is_empty() {
        notes.push(format!("restored the earlier throttle of {}", first_few(&restored, NAMED_MAX)));
    }
    notes
}

/// Fails if a move has started that needs one of these configs. The caller holds the lock of the store.
pub(crate) async fn check_still_unneeded(client: &Client, changes: &[KeyChange]) -> Result<(), OpsError> {
    let keys: Vec<ThrottleKey> =
        changes.iter().map(|change| (change.target.clone(), change.key.clone())).collect();
    let needs = read_needs(client, keys.iter()).await?;
    let Some((target, _)) = keys.iter().find(|key| needs.contains(key)) else { return Ok(()) };

    let message =
        format!("did not change any throttle: a new reassignment may need the throttle of {target}");
    Err(OpsError::new(Kind::Refused, message).hint("see `kr reassign status`, and run the command again"))
}

/// Updates the store after these configs were changed by request. The caller holds its lock.
pub(crate) fn forget_restored<'a>(
    store: &mut ThrottleStore,
    changes: impl Iterator<Item = &'a KeyChange>,
    is_undo: bool,
) -> Result<(), OpsError> {
    let mut values = NewValues::new();
    for change in changes {
        let key = (change.target.clone(), change.key.clone());
        let Some(saved) = store.values.get_mut(&key) else { continue };

        let set_again = saved.cleared.take_if(|cleared| cleared.value == change.own_after);
        if is_undo && let Some(cleared) = set_again {
            // The throttle is stale again, and does not replace the standing one.
            saved.written.extend(cleared.written);
            continue;
        }
        if change.own_after == saved.original && change.own_before != saved.original {
            saved.cleared =
                Some(ClearedThrottle { value: change.own_before.clone(), written: saved.written.clone() });
        }

        // Any other value adjusts the throttle of a move, which must still be restored.
        if !saved.is_changed() || change.own_after.is_none() || change.own_after == saved.original {
            values.insert(key, change.own_after.clone());
        }
    }
    forget(store, &values)
}

/// Records that these present values contain no change of `kr`.
fn forget(store: &mut ThrottleStore, values: &NewValues) -> Result<(), OpsError> {
    for (key, value) in values {
        let Some(saved) = store.values.get_mut(key) else { continue };
        if value.is_none() || !saved.is_changed() {
            saved.original.clone_from(value);
        }
        saved.written.clear();
    }
    store.save()
}

#[cfg(test)]
mod tests {
    use kr_client::admin::ConfigEdit;
    use kr_kafka::throttle_keys::RATES;
    use kr_wire::ids::NodeId;

    use super::super::saved::SavedValue;
    use super::*;

    fn rate_of(broker: i32) -> ThrottleKey {
        (ConfigTarget::Broker(NodeId(broker)), RATES[0].to_owned())
    }

    /// Returns the store of a move with the rate 7. Before it, broker 1 had the rate 70, and broker 2 had none.
    fn store_of_move() -> ThrottleStore {
        let mut store = ThrottleStore::default();
        store.values.entry(rate_of(1)).or_default().record(Some("70"), "7", false);
        store.values.entry(rate_of(2)).or_default().record(None, "7", false);
        store
    }

    /// Changes the rate of broker 1 after the move. Each step has the new rate, and true for an undo.
    fn saved_after(steps: &[(&str, bool)]) -> SavedValue {
        let mut store = store_of_move();
        let mut before = "7";
        for &(after, is_undo) in steps {
            let mut change = KeyChange::of(&rate_of(1).0, &ConfigEdit::set(RATES[0], after), &[]);
            change.own_before = Some(before.to_owned());
            forget_restored(&mut store, std::iter::once(&change), is_undo).unwrap();
            before = after;
        }
        store.values[&rate_of(1)].clone()
    }

    #[test]
    fn undo_of_a_clear_keeps_the_standing_rate() {
        let saved = saved_after(&[("70", false), ("7", true)]);

        assert_eq!(saved.standing(), Some("70"));
        assert_eq!(saved.without_own(Some("7")).as_deref(), Some("70"));
    }

    #[test]
    fn rate_set_by_hand_after_a_clear_stands_until_it_is_undone() {
        assert_eq!(saved_after(&[("70", false), ("7", false)]).standing(), Some("7"));
        assert_eq!(saved_after(&[("70", false), ("7", false), ("70", true)]).standing(), Some("70"));
    }

    #[test]
    fn standing_rate_returns_only_in_place_of_the_rate_of_the_move() {
        let store = store_of_move();
        let lasting = |broker, value| lasting_value(&store, &store.standing(), &rate_of(broker), value);

        assert_eq!(lasting(1, "7").as_deref(), Some("70"));
        assert_eq!([lasting(1, "50"), lasting(2, "7"), lasting(3, "7")], [None, None, None]);
    }

    #[test]
    fn notes_tell_a_restored_throttle_from_an_ended_one() {
        let written = NewValues::from([(rate_of(1), Some("70".to_owned())), (rate_of(2), None)]);

        assert_eq!(
            outcome_notes(&store_of_move(), &written),
            ["ended the throttle of broker 2", "restored the earlier throttle of broker 1"]
        );
    }
}
