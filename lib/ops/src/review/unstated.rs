//! Finds the losses of records that nobody has written. Every pipeline passes `--yes`, so these are mistakes.
//!
//! The hint of each has the line that states the loss.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use kr_client::admin::ConfigTarget;
use kr_client::cluster_view::Topic;
use kr_text::list::enumeration;
use kr_text::shell::{operand, word};

use super::configs::Reach;
use crate::change::{Intent, Source};
use crate::config::key_change::KeyChange;
use crate::finding::{Finding, Mistake};
use crate::manifest::config_value::show_value;
use crate::topic::usage::TopicUsage;
use crate::used_defaults::UsedDefault;

/// Time for which a topic counts as written after its last record. A daily job must not lose its topic.
const WRITTEN_WITHIN_MS: i64 = 25 * 3_600_000;

/// Reason for the new value of a config.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Cause<'a> {
    Pruned,
    Variable(&'a UsedDefault),
    Undo,
    UnknownDefault,
}

impl<'a> Cause<'a> {
    /// Returns `None` if the value is stated, or if a cause that concerns only existing records finds none.
    fn of(change: &KeyChange, reach: Reach, intent: &'a Intent) -> Option<Self> {
        let name = change.target.resource().1;
        if intent.undoes.is_some() {
            // Without new records, the old ones expire as they would have without the undone change.
            let is_as_before = change.key == "retention.ms"
                && reach == Reach::Later
                && intent.unwritten_topics.contains(&name);
            return (reach != Reach::Nothing && !is_as_before).then_some(Self::Undo);
        }

        // A cleanup policy deletes records by the limits of retention.
        let limits =
            if change.key == "cleanup.policy" { &["retention.ms", "retention.bytes"][..] } else { &[] };
        let default_in = |key: &&str| intent.used_defaults.of_configs.get(&(name.clone(), (*key).to_owned()));
        if let Some(default) = [change.key.as_str()].iter().chain(limits).find_map(default_in) {
            Some(Self::Variable(default))
        } else if intent.is_from_files() && change.own_after.is_none() {
            Some(Self::Pruned)
        } else {
            let is_unknown =
                change.after.is_none() && reach != Reach::Nothing && intent.source != Source::Script;
            is_unknown.then_some(Self::UnknownDefault)
        }
    }
}

/// Returns the mistakes among changes of configs that delete records. Equal changes of several topics share one.
pub(super) fn configs(deleting: &[(&KeyChange, Reach)], intent: &Intent) -> Vec<Finding> {
    let mut equal: BTreeMap<_, Vec<&KeyChange>> = BTreeMap::new();
    for &(change, reach) in deleting {
        if let Some(cause) = Cause::of(change, reach, intent) {
            let broker = Some(&change.target).filter(|target| !matches!(target, ConfigTarget::Topic(_)));
            equal
                .entry((cause, broker, &change.key, &change.before, &change.after))
                .or_default()
                .push(change);
        }
    }
    equal.into_iter().map(|((cause, ..), changes)| config_mistake(cause, &changes)).collect()
}

fn config_mistake(cause: Cause<'_>, changes: &[&KeyChange]) -> Finding {
    let first @ KeyChange { key, target, after, .. } = changes[0];
    let names = BTreeSet::from_iter(changes.iter().map(|change| change.target.resource().1));
    let operands = Vec::from_iter(names.iter().map(|name| operand(name))).join(" ");
    let (losers, command) = match target {
        ConfigTarget::Topic(_) => (enumeration(&names), format!("topic config set {operands}")),
        ConfigTarget::Broker(id) => (format!("topics on broker {id}"), format!("broker config set {id}")),
        _ => ("topics".to_owned(), "broker config set --default".to_owned()),
    };

    let value = after.as_deref().map_or("VALUE".into(), |value| show_value(key, value));
    let run = format!("to accept that, first run `kr {command} {}`", word(&format!("{key}={value}")));
    let (reason, hint) = match cause {
        Cause::Pruned => ("the files omit it".to_owned(), format!("list {key} in the files; {run}")),
        Cause::Variable(default) => explain(default),
        Cause::Undo => ("the undo restores it".to_owned(), run),
        Cause::UnknownDefault => ("its default cannot be read".to_owned(), run),
    };

    let change = format!("{key} {} -> {}", first.shown_before(), first.shown_after());
    mistake(format!("{losers} would lose records through {change}, because {reason}")).hint(hint)
}

/// Returns a mistake if topics to prune are in use, or if that cannot be ruled out.
pub(super) fn pruned_topics(topics: &[(Topic, TopicUsage)], now: Timestamp) -> Option<Finding> {
    let used = topics.iter().filter_map(|(topic, usage)| Some((&topic.name, sign_of_use(usage, now)?)));
    let used = Vec::from_iter(used);
    if used.is_empty() {
        return None;
    }

    let losers = enumeration(used.iter().map(|(name, sign)| format!("{name} ({sign})")));
    let operands = Vec::from_iter(used.iter().map(|(name, _)| operand(name))).join(" ");
    let hint =
        format!("list such topics in the files; to delete them, first run `kr topic delete {operands}`");
    Some(mistake(format!("--prune would delete topics that are still in use: {losers}")).hint(hint))
}

/// Returns a mistake if the default of a variable may have selected topics to prune that have records.
pub(super) fn selected_by_default(topics: &[(Topic, TopicUsage)], intent: &Intent) -> Option<Finding> {
    let (reason, hint) = explain(intent.used_defaults.of_selection.as_ref()?);
    let losers = topics.iter().filter(|(_, usage)| usage.records != Some(0));
    let losers = enumeration(losers.map(|(topic, _)| &topic.name));
    (!losers.is_empty())
        .then(|| mistake(format!("{losers} would lose records through --prune, because {reason}")).hint(hint))
}

/// Returns the reason and the hint for the default of a variable.
fn explain(UsedDefault { variable, value }: &UsedDefault) -> (String, String) {
    (format!("{variable} is not set"), format!("to accept that, set {variable}={}", word(value)))
}

fn sign_of_use(usage: &TopicUsage, now: Timestamp) -> Option<String> {
    let is_written = usage.last_write_ms.is_some_and(|ms| ms > now.as_millisecond() - WRITTEN_WITHIN_MS);
    let is_known =
        usage.last_write_ms.is_some() && usage.knows_all_groups && usage.unknown_connectors.is_none();
    if let Some(group) = usage.groups.first() {
        Some(format!("read by group \"{group}\""))
    } else if let Some(connector) = usage.connectors.first() {
        Some(format!("used by connector \"{connector}\""))
    } else if is_written || usage.active_producers.is_some_and(|count| count > 0) {
        Some("written within a day".to_owned())
    } else {
        (!is_known && usage.records != Some(0)).then(|| "its use cannot be read".to_owned())
    }
}

fn mistake(text: String) -> Finding {
    Finding::mistake(Mistake::UnstatedLoss, text).unsaved()
}
