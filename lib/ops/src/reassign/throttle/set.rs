//! Sets the throttle of a plan before each of its waves. Any failure is an error, so that no replica moves at full speed.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use kr_client::admin::{ConfigTarget, Reassignment, TopicPartition};
use kr_client::{Client, ErrorClass, ErrorCode};
use kr_health::{ThrottleKey, ThrottleNeeds};
use kr_kafka::throttle_keys::RATES;
use kr_os::lock::UpdateLock;
use kr_text::size::human_bytes;
use tokio::time::timeout;

use super::active::needs_of;
use super::limits::{Limits, add_to_list, limits};
use super::requests::{self, NewValues, PresentValues};
use super::store::ThrottleStore;
use crate::change::ReplicaMoves;
use crate::error::OpsError;
use crate::observer::Observer;
use crate::reassign::plan::Move;
use crate::report::Failure;

/// Maximum time to read the throttles of the topics, and again of the brokers, that a plan does not touch.
const STANDING_WAIT: Duration = Duration::from_secs(5);

/// Returns an error if the rights of this user or a policy of the cluster forbid the throttles.
pub async fn check_rights(client: &Client, limits: &Limits) -> Result<(), OpsError> {
    if limits.is_empty() {
        return Ok(());
    }

    // The defaults of all brokers need the same right as each broker, and no broker has to answer for them.
    let mut values = NewValues::from([((ConfigTarget::BrokerDefault, RATES[0].to_owned()), None)]);
    let lists =
        limits.configs().into_iter().filter(|((target, _), _)| matches!(target, ConfigTarget::Topic(_)));
    values.extend(lists.map(|(key, list)| (key, Some(add_to_list("", &list)))));
    let results = client.alter_configs(&requests::edits(&values), true).await;

    // Other errors may pass. If they do not, they stop the run when it sets the throttle.
    for (target, result) in results.unwrap_or_else(|error| vec![(ConfigTarget::BrokerDefault, Err(error))]) {
        let Err(error) = result else { continue };
        let violates_policy =
            target != ConfigTarget::BrokerDefault && error.code() == Some(ErrorCode::POLICY_VIOLATION);
        if violates_policy || error.class() == ErrorClass::Denied {
            return Err(
                OpsError::new(error.class().into(), "cannot throttle the reassignment").caused_by(error)
            );
        }
    }
    Ok(())
}

/// Setter of the throttle of one plan.
pub(crate) struct Throttler<'a> {
    client: &'a Client,
    step: &'a ReplicaMoves,
    store: &'a mut ThrottleStore,
    /// Original values of the configs that the first wave has set.
    originals: Option<NewValues>,
}

impl<'a> Throttler<'a> {
    pub fn new(client: &'a Client, step: &'a ReplicaMoves, store: &'a mut ThrottleStore) -> Self {
        Self { client, step, store, originals: None }
    }

    /// Puts the throttle of a wave in force. The caller holds the returned lock until the wave has started.
    ///
    /// The first call covers the whole plan. Later ones set again what another command has restored between two waves.
    pub async fn throttle(
        &mut self,
        wave: &[Move],
        observer: &mut dyn Observer,
    ) -> Result<Option<UpdateLock>, OpsError> {
        if !self.step.how.is_throttled() {
            return Ok(None);
        }
        let is_first = self.originals.is_none();
        let lock = self.store.lock().await?;

        requests::wait_for_brokers(self.client).await;
        let under_way = self.client.list_reassignments(None).await?;
        let mut wanted = self.limits(if is_first { &self.step.moves } else { wave }, &under_way).configs();
        for broker in
            requests::targets(wanted.keys()).iter().filter(|target| requests::is_down(self.client, target))
        {
            wanted.retain(|(target, _), _| target != broker);
            if is_first {
                observer.status(format!("{broker} does not answer, so it is not throttled"));
            }
        }

        let present = requests::read(self.client, requests::targets(wanted.keys())).await;
        stop_at_failure(&present.unread, is_first)?;
        let needs = needs_of(self.client, &under_way).await;
        let values = self.new_values(&wanted, &present, &needs, observer);

        // The earlier values are saved first, so that they survive the end of this process.
        for (key, value) in &values {
            let saved = self.store.values.entry(key.clone()).or_default();
            saved.record(
                present.get(key),
                value.as_deref().unwrap_or_default(),
                needs.is_set_for_a_move(&key.0),
            );
        }
        if is_first {
            self.remember_standing_throttles(&needs).await;
            let original = |key: ThrottleKey| {
                (key.clone(), self.store.values.get(&key).and_then(|saved| saved.original.clone()))
            };
            self.originals = Some(wanted.into_keys().map(original).collect());
        }
        self.store.save()?;

        stop_at_failure(&requests::write(self.client, &values).await, is_first)?;
        Ok(lock)
    }

    fn limits(&self, moves: &[Move], under_way: &BTreeMap<TopicPartition, Reassignment>) -> Limits {
        // A move that replaces a running one copies from the original replicas, or from the new ones if that ends first.
        let mut copies = moves.to_vec();
        copies.extend(moves.iter().filter_map(|change| {
            Some(Move { from: under_way.get(&change.partition)?.origin(), ..change.clone() })
        }));
        let mut limits = self.step.how.throttle.map(|rate| limits(&copies, rate)).unwrap_or_default();

        if let Some(rate) = self.step.how.directory_throttle {
            let moved = moves.iter().filter_map(|change| self.step.requested.get(&change.partition));
            limits.add_directories(moved.flat_map(|wanted| wanted.directories.keys().copied()), rate);
        }
        limits
    }

    /// Returns the configs that must change.
    fn new_values(
        &self,
        wanted: &BTreeMap<ThrottleKey, String>,
        present: &PresentValues,
        needs: &ThrottleNeeds,
        observer: &mut dyn Observer,
    ) -> NewValues {
        let own = self.step.moves.iter().map(|change| &change.partition).collect();
        let mut values = NewValues::new();
        let mut kept_rates = BTreeMap::new();
        for (key @ (target, name), wanted) in wanted {
            let now = present.get(key);
            let is_shared = RATES.contains(&name.as_str()) && needs.is_shared(target, &own);
            if matches!(target, ConfigTarget::Topic(_)) {
                values.insert(key.clone(), Some(add_to_list(now.unwrap_or_default(), wanted)));
            } else if is_shared && let Some(rate) = lower_rate(now, wanted) {
                kept_rates.insert(target, (rate, wanted));
            } else if !self.is_adjusted(key, now) {
                values.insert(key.clone(), Some(wanted.clone()));
            }
        }

        if self.originals.is_none() {
            for (broker, (rate, wanted)) in kept_rates {
                let (_, id) = broker.resource();
                let pairs = RATES.map(|name| format!("{name}={wanted}")).join(" ");
                observer.status(format!(
                    "{broker} keeps {}/s for another reassignment; to speed up both, run `kr broker config set {id} {pairs}`",
                    human_bytes(rate)
                ));
            }
        }
        values.retain(|key, value| present.get(key) != value.as_deref());
        values
    }

    /// Returns true if someone has chosen another rate by hand since the first wave.
    fn is_adjusted(&self, key: &ThrottleKey, now: Option<&str>) -> bool {
        let (Some(original), Some(now)) =
            (self.originals.as_ref().and_then(|originals| originals.get(key)), now)
        else {
            return false;
        };
        let is_of_kr = self.store.values.get(key).is_some_and(|saved| saved.written.contains(now));
        !is_of_kr && original.as_deref() != Some(now)
    }

    /// Saves the other throttles that are set before this plan, so that its clean-up does not take them for leftovers.
    async fn remember_standing_throttles(&mut self, needs: &ThrottleNeeds) {
        // The plan does not depend on other topics and brokers, so those that cannot be read are skipped.
        let topics = self.client.visible_topics().await.unwrap_or_default();
        let topics: BTreeSet<_> = topics.into_iter().map(|topic| ConfigTarget::Topic(topic.name)).collect();
        let mut brokers: BTreeSet<_> =
            self.client.view().brokers().map(|broker| ConfigTarget::Broker(broker.id)).collect();
        brokers.insert(ConfigTarget::BrokerDefault);

        for targets in [topics, brokers] {
            let Ok(present) =
                timeout(self.client.patience(STANDING_WAIT), requests::read(self.client, targets)).await
            else {
                continue;
            };
            for (key, value) in present.values {
                let is_for_a_move = needs.is_set_for_a_move(&key.0);
                self.store.values.entry(key).or_default().record(Some(&value), &value, is_for_a_move);
            }
        }
    }
}

/// Returns the present rate if it is below the wanted one.
fn lower_rate(now: Option<&str>, wanted: &str) -> Option<u64> {
    let now: u64 = now?.parse().ok()?;
    (now < wanted.parse().ok()?).then_some(now)
}

fn stop_at_failure(failures: &BTreeMap<ConfigTarget, Failure>, is_first_wave: bool) -> Result<(), OpsError> {
    let Some(failure) = failures.values().next() else { return Ok(()) };
    let moves = if is_first_wave { "no move" } else { "no further move" };
    let mut error = OpsError::new(
        failure.kind,
        format!("started {moves}, because the throttle cannot be set: {}", failure.message),
    );
    error.hints.extend(failure.hint.clone());
    Err(error.hint("remove the cause, and run the same command again"))
}
