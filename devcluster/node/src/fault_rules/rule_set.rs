//! Fault rules of a cluster, with their hits.
//!
//! All nodes of a cluster share one set, as they share a disk. A rule that fires once therefore fires on one node, and
//! a restart of a node changes nothing. The simulator runs all nodes in one thread, so its runs stay repeatable.

use std::cell::LazyCell;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use kr_wire::time::Mono;
use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::{Rng, SeedableRng};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::effects::{Effects, Hit, ItemKey};
use super::errors::{ErrorName, Injectable, Scope, placement};
use super::rule::{Chance, FaultAction, FaultRule, RuleError};
use crate::selection::{RegistryRequest, RequestInfo, Subject};

/// Maximum number of rules. At the limit, a new rule replaces the oldest one that no longer fires.
const MAX_RULES: usize = 500;

kr_text::named_enum! {
    /// State of a rule.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, JsonSchema, Serialize, Deserialize)]
    #[serde(rename_all = "lowercase")]
    pub enum RuleState {
        /// It can fire.
        Active = "active",
        /// It has reached its maximum number of hits.
        Done = "done",
        /// Its duration has passed.
        Expired = "expired",
    }

    /// Returns the name of the state.
    pub fn name;
}

/// Rule of a cluster at one moment.
#[derive(Clone, Debug, PartialEq, Eq, JsonSchema, Serialize, Deserialize)]
pub struct RuleStatus {
    /// Id of the rule, unique until the cluster ends.
    pub id: u64,
    /// The rule.
    pub rule: FaultRule,
    /// Number of requests that it has fired for.
    pub hits: u64,
    /// Its state.
    pub state: RuleState,
    /// Time until it expires, if it is active and has a duration.
    pub ends_in_ms: Option<u64>,
}

/// Fault rules of a cluster. Clones refer to the same rules.
#[derive(Clone, Debug, Default)]
pub struct FaultRules {
    shared: Arc<Shared>,
}

#[derive(Debug, Default)]
struct Shared {
    /// False if no rule can fire. Requests then take no lock.
    has_active: AtomicBool,
    list: Mutex<RuleList>,
}

#[derive(Debug, Default)]
struct RuleList {
    entries: Vec<RuleEntry>,
    last_id: u64,
}

#[derive(Debug)]
struct RuleEntry {
    id: u64,
    rule: FaultRule,
    until: Option<Mono>,
    /// Number of requests that it could have fired for.
    selected: u64,
    hits: u64,
    rng: ChaCha8Rng,
}

impl FaultRules {
    /// Adds a rule that was checked. Fails if there are too many active rules.
    pub(crate) fn insert(&self, rule: FaultRule, now: Mono) -> Result<RuleStatus, RuleError> {
        let mut list = self.lock();
        if list.entries.len() >= MAX_RULES {
            let ended = list.entries.iter().position(|entry| entry.state(now) != RuleState::Active);
            list.entries.remove(ended.ok_or(RuleError::TooMany(MAX_RULES))?);
        }
        list.last_id += 1;
        let entry = RuleEntry {
            id: list.last_id,
            until: rule.duration_ms.map(|ms| now + Duration::from_millis(ms)),
            selected: 0,
            hits: 0,
            rng: ChaCha8Rng::seed_from_u64(rule.chance.map_or(0, |chance| chance.seed)),
            rule,
        };
        let status = entry.status(now);
        list.entries.push(entry);
        self.shared.has_active.store(true, Ordering::Release);
        Ok(status)
    }

    /// Returns all rules, oldest first.
    pub fn list(&self, now: Mono) -> Vec<RuleStatus> {
        self.lock().entries.iter().map(|entry| entry.status(now)).collect()
    }

    /// Returns the rules with these ids, oldest first.
    ///
    /// # Errors
    /// Fails if an id is unknown.
    pub fn find(&self, ids: &[u64], now: Mono) -> Result<Vec<RuleStatus>, RuleError> {
        let list = self.lock();
        if let Some(id) = ids.iter().find(|id| !list.contains(**id)) {
            return Err(RuleError::Unknown(*id));
        }
        Ok(list
            .entries
            .iter()
            .filter(|entry| ids.contains(&entry.id))
            .map(|entry| entry.status(now))
            .collect())
    }

    /// Removes and returns the rules whose ids are selected. Nodes that get [`crate::Event::FaultRulesRemoved`] then send
    /// the responses that these rules delay, and close the connections that they have silenced.
    pub fn remove(&self, is_selected: impl Fn(u64) -> bool, now: Mono) -> Vec<RuleStatus> {
        let mut list = self.lock();
        list.entries.extract_if(.., |entry| is_selected(entry.id)).map(|entry| entry.status(now)).collect()
    }

    /// Returns true if a rule is not removed.
    pub fn contains(&self, id: u64) -> bool {
        self.lock().contains(id)
    }

    /// Returns false if no rule can fire.
    pub(crate) fn may_fire(&self) -> bool {
        self.shared.has_active.load(Ordering::Acquire)
    }

    /// Fires the rules for a request and counts their hits. Rules with other errors than `errors` are left out.
    pub(crate) fn fire(
        &self,
        request: &RequestInfo<'_>,
        subjects: impl FnOnce() -> Vec<Subject>,
        errors: &[Injectable],
        now: Mono,
    ) -> Effects {
        let subjects = LazyCell::new(subjects);
        let mut effects = Effects::default();
        let mut has_active = false;
        let mut list = self.lock();
        for entry in list.entries.iter_mut().filter(|entry| entry.state(now) == RuleState::Active) {
            has_active = true;
            if entry.rule.selector.matches_request(request) {
                entry.fire(errors, &subjects, &mut effects);
            }
        }

        // Stored under the lock, so that it cannot overwrite the value of a later `add`.
        self.shared.has_active.store(has_active, Ordering::Release);
        effects
    }

    /// Fires the rules for a request to the schema registry, and returns their ids and actions. Only rules that name the
    /// registry apply.
    pub fn fire_for_registry(&self, request: &RegistryRequest<'_>, now: Mono) -> Vec<(u64, FaultAction)> {
        let mut effects = Effects::default();
        for entry in self.lock().entries.iter_mut().filter(|entry| entry.state(now) == RuleState::Active) {
            let selector = &entry.rule.selector;
            if !selector.registry_requests.is_empty() && selector.matches_registry(request) {
                entry.fire(&[], &[Subject::default()], &mut effects);
            }
        }
        effects.hits.iter().map(|hit| (hit.rule, hit.action)).collect()
    }

    /// Returns true if a rule is not removed, and its duration has not passed.
    pub fn lasts(&self, id: u64, now: Mono) -> bool {
        self.lock().entries.iter().any(|entry| entry.id == id && entry.until.is_none_or(|until| now < until))
    }

    fn lock(&self) -> MutexGuard<'_, RuleList> {
        // A node that panics leaves the counters valid, and the other nodes keep running.
        self.shared.list.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl RuleList {
    fn contains(&self, id: u64) -> bool {
        self.entries.iter().any(|entry| entry.id == id)
    }
}

impl RuleEntry {
    fn state(&self, now: Mono) -> RuleState {
        if self.rule.times.is_some_and(|times| self.hits >= times) {
            RuleState::Done
        } else if self.until.is_some_and(|until| until <= now) {
            RuleState::Expired
        } else {
            RuleState::Active
        }
    }

    fn status(&self, now: Mono) -> RuleStatus {
        let state = self.state(now);
        let until = if state == RuleState::Active { self.until } else { None };
        let ends_in_ms = until.map(|until| (until - now).as_millis() as u64);
        RuleStatus { id: self.id, rule: self.rule.clone(), hits: self.hits, state, ends_in_ms }
    }

    /// Adds the action to the effects and counts a hit if a subject matches and earlier rules leave room for it. `errors`
    /// are those that the API can return.
    fn fire(&mut self, errors: &[Injectable], subjects: &[Subject], effects: &mut Effects) {
        if !subjects.iter().any(|subject| self.rule.selector.matches_subject(subject)) {
            return;
        }

        // `draw` applies the rule's chance and its number of requests to skip. It counts the request, so it comes last in
        // each condition.
        let has_no_failure_yet = !effects.is_decided() && effects.errors.is_empty();
        let fires = match self.rule.action {
            FaultAction::Delay { .. } | FaultAction::Throttle { .. } => self.draw(),
            FaultAction::Silence
            | FaultAction::CloseBefore
            | FaultAction::CloseAfter
            | FaultAction::RegistryError(_) => has_no_failure_yet && self.draw(),
            FaultAction::Error(ErrorName(code)) => match placement(errors, code) {
                // The API cannot return this error.
                None => false,
                Some((Scope::Request, _)) => {
                    let fires = has_no_failure_yet && self.draw();
                    if fires {
                        effects.refusal = Some(code);
                    }
                    fires
                }
                Some((scope, timing)) => {
                    let items = self.items_without_error(subjects, scope, effects);
                    let fires = !items.is_empty() && self.draw();
                    if fires {
                        effects.errors.0.extend(items.into_iter().map(|item| (item, (code, timing))));
                    }
                    fires
                }
            },
        };

        if fires {
            self.hits += 1;
            effects.hits.push(Hit { rule: self.id, action: self.rule.action, until: self.until });
        }
    }

    /// Returns the items of a request that the rule selects and that have no error of an earlier rule. There are none if
    /// such a rule has decided the outcome of the whole request.
    fn items_without_error(&self, subjects: &[Subject], scope: Scope, effects: &Effects) -> Vec<ItemKey> {
        if effects.is_decided() {
            return Vec::new();
        }
        let selected = subjects.iter().filter(|subject| self.rule.selector.matches_subject(subject));
        let items = selected.filter_map(|subject| ItemKey::of(subject, scope));
        items.filter(|item| !effects.errors.0.contains_key(item)).collect()
    }

    /// Decides if the rule fires for the next request that it can affect.
    fn draw(&mut self) -> bool {
        self.selected += 1;
        self.selected > self.rule.skip
            && self.rule.chance.is_none_or(|chance| {
                self.rng.next_u64() % u64::from(Chance::CERTAIN) < u64::from(chance.parts_per_million)
            })
    }
}

#[cfg(test)]
mod tests {
    use kr_wire::error_code::ErrorCode;
    use kr_wire::topic_ref::TopicRef;

    use super::*;
    use crate::fault_rules::errors::Timing;
    use crate::selection::{Selector, Source};

    const START: Mono = Mono(0);

    fn rule(action: FaultAction) -> FaultRule {
        FaultRule::new(Selector::default(), action)
    }

    fn with(list: impl IntoIterator<Item = FaultRule>) -> FaultRules {
        let rules = FaultRules::default();
        for rule in list {
            rules.add(rule, START).expect("a valid rule");
        }
        rules
    }

    /// Returns the ids of the rules that fire for a Produce request with the partitions 0 and 1.
    fn fired(rules: &FaultRules, node: i32, now: Mono) -> Vec<u64> {
        let request =
            RequestInfo { node, api_key: 0, client_id: "app", user: "alice", source: Source::Client };
        let topic = Subject { topic: Some(TopicRef::Name("orders".into())), ..Subject::default() };
        let subjects = || [0, 1].map(|index| Subject { partition: Some(index), ..topic.clone() }).to_vec();
        let codes = &[ErrorCode::CORRUPT_MESSAGE, ErrorCode::NOT_ENOUGH_REPLICAS];
        let errors = [Injectable { scope: Scope::Partition, timing: Timing::Before, codes }];
        rules.fire(&request, subjects, &errors, now).hits.iter().map(|hit| hit.rule).collect()
    }

    #[test]
    fn hits_are_counted_across_nodes_after_the_skipped_requests() {
        let rules = with([FaultRule { times: Some(2), skip: 1, ..rule(FaultAction::CloseAfter) }]);
        let counts = [1, 2, 3, 1].map(|node| fired(&rules.clone(), node, START).len());
        assert_eq!(counts, [0, 1, 1, 0]);
        assert!(matches!(rules.list(START)[..], [RuleStatus { hits: 2, state: RuleState::Done, .. }]));
        assert!(!rules.may_fire());
    }

    #[test]
    fn rule_stops_firing_after_its_duration() {
        let rules = with([FaultRule { duration_ms: Some(5), ..rule(FaultAction::Silence) }]);
        assert_eq!([4_999, 5_000].map(|micros| fired(&rules, 1, Mono(micros)).len()), [1, 0]);
        assert_eq!(rules.list(Mono(5_000))[0].state, RuleState::Expired);
    }

    #[test]
    fn seed_repeats_the_hits_of_a_chance() {
        let hits = |seed| {
            let chance = Some(Chance { parts_per_million: 200_000, seed });
            let rules = with([FaultRule { chance, ..rule(FaultAction::CloseBefore) }]);
            (0..1000).filter(|_| !fired(&rules, 1, START).is_empty()).collect::<Vec<_>>()
        };
        assert_eq!(hits(1), hits(1));
        assert_ne!(hits(1), hits(2));
        assert!((150..250).contains(&hits(1).len()), "{}", hits(1).len());
    }

    #[test]
    fn outcomes_take_turns_and_delays_join_them() {
        let once = |action| FaultRule { times: Some(1), ..rule(action) };
        let error = FaultAction::Error(ErrorName(ErrorCode::NOT_ENOUGH_REPLICAS));
        let rules = with([
            once(error),
            once(error),
            once(FaultAction::CloseAfter),
            rule(FaultAction::Delay { ms: 1 }),
        ]);
        assert_eq!([(); 4].map(|()| fired(&rules, 1, START)), [vec![1, 4], vec![2, 4], vec![3, 4], vec![4]]);
    }

    #[test]
    fn errors_for_different_partitions_fire_together() {
        let of_partition = |index| {
            let selector = Selector { partitions: vec![index], ..Selector::default() };
            FaultRule::new(selector, FaultAction::Error(ErrorName(ErrorCode::CORRUPT_MESSAGE)))
        };
        assert_eq!(fired(&with([1, 2, 0, 1].map(of_partition)), 1, START), [1, 3]);
    }

    #[test]
    fn full_set_replaces_only_a_rule_that_has_ended() {
        let rules = with((0..MAX_RULES).map(|_| FaultRule { times: Some(1), ..rule(FaultAction::Silence) }));
        assert_eq!(rules.add(rule(FaultAction::Silence), START), Err(RuleError::TooMany(MAX_RULES)));
        fired(&rules, 1, START);
        assert!(rules.add(rule(FaultAction::Silence), START).is_ok());
        assert_eq!(rules.find(&[2, 1], START), Err(RuleError::Unknown(1)));
    }
}
