//! Steps that change configs: the records that they lose, and the clients that they may reject.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::ConfigTarget;
use kr_client::safety::Operation;
use kr_health::nodes::Settings;
use kr_kafka::configs::MIN_ISR;
use kr_text::count::counted;

use super::limits::Effect;
use super::row::{ReviewRow, Sign, Subject};
use super::state::State;
use super::verdict::{Review, Risk, Step};
use super::{elections, judge, limits, predict, topics};
use crate::config::key_change::{KeyChange, TargetName};
use crate::finding::{Finding, Loss};
use crate::target::Target;
use crate::topic::measure::all_partitions;

/// Describes the config changes, applies them to the predicted state, and adds their findings to the review.
pub fn set(changes: &[KeyChange], name: TargetName, state: &mut State, review: &mut Review) -> Step {
    let operations: BTreeSet<Operation> = changes.iter().map(|change| operation(&change.target)).collect();
    let changes: Vec<&KeyChange> = changes.iter().filter(|change| !change.is_idle()).collect();

    changes.iter().for_each(|change| predict::set_config(&mut state.facts, change));
    if let Some(change) =
        changes.iter().find(|it| it.key == MIN_ISR && it.target == ConfigTarget::BrokerDefault)
    {
        state.cluster_min_isr.clone_from(&change.own_after);
    }

    report_effects(&changes, state, review);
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
        risk: Risk::Careful,
        rows: changes.iter().map(|change| row(change, state)).collect(),
        effects: Vec::new(),
        targets,
        partitions: 0,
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
    if !forgotten.is_empty() {
        review.raise(Risk::Lossy);
        review.report_by_topic(forgotten);
    }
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

/// Adds one finding for each config and effect, the deletions first, with the number of records if the state has it.
/// An effect that reaches no record is not reported, but still needs a confirmation.
fn report_effects(changes: &[&KeyChange], state: &State, review: &mut Review) {
    let mut reported: BTreeMap<(bool, &str, &str), ConfigEffect<'_>> = BTreeMap::new();
    let mut expiring_topics = BTreeSet::new();
    let mut dormant = BTreeSet::new();
    for change in changes {
        for effect in effects(change, state) {
            let is_lossy = effect.risk == Risk::Lossy;
            expiring_topics.extend(topic_with_retention(change).filter(|_| is_lossy));

            let mut of_config = ConfigEffect { config: &change.key, effect, targets: Vec::new() };
            if effect.needs_records && reaches_no_record(change, state) {
                of_config.targets.push(&change.target);
                review.dormant_keys.extend(of_config.finding(state).keys);
                // This is the only reason for the confirmation.
                if is_lossy {
                    dormant.insert(format!("{} can delete records, but affects none at present", change.key));
                }
                continue;
            }
            review.raise(effect.risk);
            review.deletes_records |= is_lossy && change.topic_key().is_some();
            reported
                .entry((!is_lossy, &change.key, effect.text))
                .or_insert(of_config)
                .targets
                .push(&change.target);
        }
    }

    if reported.is_empty() {
        review.effects.extend(dormant);
    }
    review.report(reported.values().map(|effect| effect.finding(state)));
    review.report(expiring_topics.iter().filter_map(|topic| topics::broken_layout(topic)));
    review.report(expiring_topics.into_iter().filter_map(topics::lost_state).map(Finding::unsaved));
}

fn reaches_no_record(change: &KeyChange, state: &State) -> bool {
    let ConfigTarget::Topic(name) = &change.target else { return false };
    if change.key == "retention.ms" {
        state.expiring_records.get(name) == Some(&0)
    } else {
        state.empty_topics.contains(name)
    }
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
    config: &'a str,
    effect: Effect,
    targets: Vec<&'a ConfigTarget>,
}

impl ConfigEffect<'_> {
    fn finding(&self, state: &State) -> Finding {
        let Self { config, effect, targets } = self;
        let subject = match targets.as_slice() {
            [one] => one.to_string(),
            many => counted(many.len(), common_noun(many.iter().copied())),
        };
        let mut text = format!("{config} of {subject}: {}", effect.text);
        if *config == "retention.ms"
            && let Some(count) = count_expiring_records(targets, state)
        {
            text.push_str(&format!(" ({count} at present)"));
        }
        let Some(loss) = effect.loss else { return Finding::note(text) };

        // The key omits the count, which changes by itself. A saved plan may lack a prediction, but not a deletion.
        let key = format!("{config}: {}", effect.text);
        let finding = Finding::consequence(loss, text);
        if effect.risk == Risk::Lossy {
            finding.for_targets(key, targets)
        } else {
            finding.keyed(key).predicted()
        }
    }
}

/// Returns the number of records that a shorter retention deletes, if it is known for all targets.
fn count_expiring_records(targets: &[&ConfigTarget], state: &State) -> Option<i64> {
    let count = |target: &&ConfigTarget| match target {
        ConfigTarget::Topic(name) => state.expiring_records.get(name).copied(),
        _ => None,
    };
    targets.iter().map(count).sum()
}

/// Returns the noun of the targets if they are of one kind.
fn common_noun<'a>(targets: impl Iterator<Item = &'a ConfigTarget>) -> &'static str {
    let nouns: BTreeSet<&str> = targets.map(|target| Subject::from(target).noun).collect();
    match Vec::from_iter(nouns)[..] {
        [noun] => noun,
        _ => "resource",
    }
}

fn row(change: &KeyChange, state: &State) -> ReviewRow {
    let mut detail = format!("{} {} -> {}", change.key, change.shown_before(), change.shown_after());
    detail.extend(side_effect(change, state).map(|effect| format!(" ({effect})")));
    ReviewRow::new(Sign::Change, Subject::from(&change.target), detail)
        .with_target(Target::Configs(change.target.clone()))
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
