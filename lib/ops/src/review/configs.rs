//! Steps that change configs: the records that they lose, and the clients that they may reject.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::ConfigTarget;
use kr_client::safety::Operation;
use kr_health::nodes::Settings;
use kr_kafka::configs::MIN_ISR;
use kr_text::count::counted;
use kr_text::list::enumeration;

use super::limits::Effect;
use super::row::{ReviewRow, Sign, Subject};
use super::state::State;
use super::verdict::{Review, Step};
use super::{elections, judge, limits, predict, topics, unstated};
use crate::change::Intent;
use crate::config::key_change::{KeyChange, TargetName};
use crate::finding::{Finding, Loss};
use crate::target::Target;
use crate::topic::measure::all_partitions;

/// Describes the config changes, applies them to the predicted state, and adds their findings to the review.
pub fn set(
    changes: &[KeyChange],
    name: TargetName,
    intent: &Intent,
    state: &mut State,
    review: &mut Review,
) -> Step {
    let operations: BTreeSet<Operation> = changes.iter().map(|change| operation(&change.target)).collect();
    let changes: Vec<&KeyChange> = changes.iter().filter(|change| !change.is_idle()).collect();

    changes.iter().for_each(|change| predict::set_config(&mut state.facts, change));
    if let Some(change) =
        changes.iter().find(|it| it.key == MIN_ISR && it.target == ConfigTarget::BrokerDefault)
    {
        state.cluster_min_isr.clone_from(&change.own_after);
    }

    let rows = report_effects(&changes, intent, state, review);
    check_offline_partitions(&changes, state, review);
    report_unknown_min_isr_effects(&changes, state, review);

    let mut targets: Vec<String> = changes.iter().map(|change| name(&change.target)).collect();
    targets.dedup();
    let subject = match targets.as_slice() {
        [one] => one.clone(),
        many => counted(many.len(), common_noun(changes.iter().map(|change| &change.target))),
    };
    Step {
        action: format!("change {} of {subject}", counted(changes.len(), "config")),
        operations: Vec::from_iter(operations),
        rows,
        targets,
        ..Step::default()
    }
}

/// Reports the topics for which the effect of a new `min.insync.replicas` cannot be predicted.
fn report_unknown_min_isr_effects(changes: &[&KeyChange], state: &State, review: &mut Review) {
    let min_isr_changes = changes.iter().filter(|change| change.key == MIN_ISR);
    let affected: Vec<String> =
        min_isr_changes.flat_map(|change| predict::topics_of(change, &state.facts)).collect();
    judge::report_unknown(affected.iter().map(String::as_str), &state.facts, review);

    if state.hides_topics && changes.iter().any(|change| change.key == MIN_ISR) {
        let text = format!(
            "topics that this user may not describe get the new {MIN_ISR} too, and may stop taking writes"
        );
        review.report([Finding::consequence(Loss::Unchecked, text)]);
    }
}

/// Reports the changes that keep a partition offline, or that let it continue with the wrong replica.
fn check_offline_partitions(changes: &[&KeyChange], state: &mut State, review: &mut Review) {
    let mut forgotten = Vec::new();
    for change in changes {
        match (change.topic_key(), &change.target) {
            (Some(MIN_ISR), ConfigTarget::Topic(name)) => {
                forgotten.extend(elections::forgotten_leaders(Some(name), state))
            }
            (Some(MIN_ISR), _) => forgotten.extend(elections::forgotten_leaders(None, state)),
            (Some("unclean.leader.election.enable"), _) if change.after.as_deref() == Some("true") => {
                let topics = predict::topics_of(change, &state.facts);
                let partitions =
                    all_partitions(topics.iter().filter_map(|name| predict::topic(&state.facts, name)));
                if let Some(reason) =
                    partitions.iter().find_map(|name| elections::erased_records(name, state))
                {
                    review.report([elections::erases_log(reason)]);
                }
            }
            _ => {}
        }
    }
    review.report_by_topic(forgotten);
}

/// Returns the effects of a change on all topics that it reaches, and on connections.
fn effects(change: &KeyChange, state: &State) -> Vec<Effect> {
    let unknown = Settings::new();
    let names = predict::topics_of(change, &state.facts);
    let topics = names.iter().map(|name| state.facts.topic_configs.get(name).unwrap_or(&unknown));
    // A default also reaches the topics that are hidden or created later.
    let others = (names.is_empty() || state.hides_topics).then_some(&unknown);
    let all = topics
        .chain(others)
        .flat_map(|topic| limits::of_topic(change, topic))
        .chain(limits::of_connections(change));
    let by_text: BTreeMap<&str, Effect> = all.map(|effect| (effect.text, effect)).collect();
    by_text.into_values().collect()
}

/// Records that the effect of a config reaches.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Reach {
    /// The topic is empty.
    Nothing,
    /// It has records, and none is known to be deleted at once.
    Later,
    /// A shorter `retention.ms` deletes records at once, or that is unknown.
    Now,
}

impl Reach {
    fn of(change: &KeyChange, state: &State) -> Self {
        let ConfigTarget::Topic(name) = &change.target else { return Self::Now };
        if state.empty_topics.contains(name) {
            Self::Nothing
        } else if change.key != "retention.ms" || state.expiring_records.get(name) == Some(&0) {
            Self::Later
        } else {
            Self::Now
        }
    }
}

/// Adds one finding for each config and effect, the deletions first, with the number of records if the state has it.
/// Returns the rows of the changes.
fn report_effects(
    changes: &[&KeyChange],
    intent: &Intent,
    state: &State,
    review: &mut Review,
) -> Vec<ReviewRow> {
    let mut reported: BTreeMap<(bool, &str, &str), ConfigEffect<'_>> = BTreeMap::new();
    let mut deleting = Vec::new();
    let mut postponed = BTreeSet::new();
    let mut rows = Vec::new();
    for &change in changes {
        let reach = Reach::of(change, state);
        let mut loses_records = false;
        for effect in effects(change, state) {
            let deletes = effect.loss == Some(Loss::Records);
            deleting.extend(deletes.then_some((change, reach)));
            if effect.needs_records && reach == Reach::Nothing {
                continue;
            }

            loses_records |= deletes;
            if change.key == "retention.ms" && reach == Reach::Later {
                postponed.insert(format!("{} can delete records, but affects none at present", change.key));
                continue;
            }
            let of_config = ConfigEffect { effect, changes: Vec::new() };
            reported.entry((!deletes, &change.key, effect.text)).or_insert(of_config).changes.push(change);
        }
        rows.push(row(change, loses_records, state));
    }

    review.requested.extend(postponed.iter().map(|text| Finding::consequence(Loss::Requested, text)));
    if reported.is_empty() {
        review.effects.extend(postponed);
    }
    review.report(unstated::configs(&deleting, intent));
    review.report(reported.values().map(|effect| effect.finding(state)));

    let expiring =
        BTreeSet::from_iter(deleting.iter().filter_map(|(change, _)| topic_with_retention(change)));
    review.report(expiring.iter().filter_map(|topic| topics::broken_layout(topic)));
    review.report(expiring.into_iter().filter_map(topics::lost_state).map(Finding::unsaved));
    rows
}

/// Returns the topic whose retention a change sets or turns on. Unlike compaction, that removes the last value of a key.
fn topic_with_retention(change: &KeyChange) -> Option<&str> {
    let ConfigTarget::Topic(name) = &change.target else { return None };
    let deletes = |policy: Option<&str>| policy.is_some_and(|policy| policy.contains("delete"));
    let turns_on = change.key == "cleanup.policy"
        && deletes(change.after.as_deref())
        && !deletes(change.before.as_deref());
    (turns_on || change.key.starts_with("retention.")).then_some(name.as_str())
}

/// Effect that a config has on several resources.
struct ConfigEffect<'a> {
    effect: Effect,
    changes: Vec<&'a KeyChange>,
}

impl ConfigEffect<'_> {
    fn finding(&self, state: &State) -> Finding {
        let Self { effect, changes } = self;
        let config = &changes[0].key;
        let targets = Vec::from_iter(changes.iter().map(|change| &change.target));
        let subject = match targets.as_slice() {
            [one] => one.to_string(),
            many => counted(many.len(), common_noun(many.iter().copied())),
        };
        let mut text = format!("{config} of {subject}: {}", effect.text);
        let counts = changes.iter().map(|change| count_expiring_records(change, state));
        text.extend(counts.sum::<Option<i64>>().map(|count| format!(" ({count} at present)")));
        let Some(loss) = effect.loss else { return Finding::note(text) };

        // The key omits the count, which changes by itself. A saved plan may lack a prediction, but not a deletion.
        let key = format!("{config}: {}", effect.text);
        if loss != Loss::Records {
            return Finding::consequence(loss, text).keyed(key).predicted();
        }

        // Topics that inherit the config have no rows.
        let of_brokers = changes.iter().filter(|change| !matches!(change.target, ConfigTarget::Topic(_)));
        let mut heirs =
            BTreeSet::from_iter(of_brokers.flat_map(|change| predict::topics_of(change, &state.facts)));
        let is_spared = |topic: &Settings| limits::of_topic(changes[0], topic).is_empty();
        heirs.retain(|name| !state.facts.topic_configs.get(name).is_some_and(is_spared));
        if !heirs.is_empty() {
            text += &format!("; it applies to {}", enumeration(heirs));
        }
        Finding::consequence(loss, text).for_targets(key, &targets)
    }
}

/// Returns the number of records that a shorter `retention.ms` of a topic deletes at once, if it is known.
fn count_expiring_records(change: &KeyChange, state: &State) -> Option<i64> {
    let ConfigTarget::Topic(name) = &change.target else { return None };
    state.expiring_records.get(name).copied().filter(|_| change.key == "retention.ms")
}

/// Returns the noun of the targets if they are of one kind.
fn common_noun<'a>(targets: impl Iterator<Item = &'a ConfigTarget>) -> &'static str {
    let nouns: BTreeSet<&str> = targets.map(|target| Subject::from(target).noun).collect();
    match Vec::from_iter(nouns)[..] {
        [noun] => noun,
        _ => "resource",
    }
}

fn row(change: &KeyChange, loses_records: bool, state: &State) -> ReviewRow {
    let mut detail = format!("{} {} -> {}", change.key, change.shown_before(), change.shown_after());
    detail.extend(side_effect(change, state).map(|effect| format!(" ({effect})")));
    let expiring = count_expiring_records(change, state).filter(|count| loses_records && *count > 0);
    detail.extend(expiring.map(|count| format!(", deletes {}", counted(count, "record"))));
    ReviewRow::new(Sign::Change, Subject::from(&change.target), detail)
        .with_target(Target::Configs(change.target.clone()))
        .losing_records(loses_records)
}

fn side_effect(change: &KeyChange, state: &State) -> Option<String> {
    if change.reloads_file() {
        return Some("the broker loads the file again".to_owned());
    }

    let topic = state.facts.topic_configs.get(&change.target.resource().1)?;
    let policy = limits::missing_policy(&change.key, topic)?;
    Some(format!("has no effect unless cleanup.policy includes {policy}"))
}

fn operation(target: &ConfigTarget) -> Operation {
    match target {
        ConfigTarget::Topic(_) => Operation::TOPIC_CONFIG,
        ConfigTarget::BrokerLogger(_) => Operation::BROKER_LOGGER,
        ConfigTarget::ClientMetrics(_) => Operation::CLIENT_METRICS,
        ConfigTarget::Group(_) => Operation::GROUP_CONFIG,
        ConfigTarget::Broker(_) | ConfigTarget::BrokerDefault => Operation::BROKER_CONFIG,
    }
}
