//! Verdict at the top of the overview: the headline that the commands have too, the numbers of partitions by state, the
//! chain of events, and what is unknown.

use kr_health::{Cause, Checked, Data, Outcome};
use kr_monitor::format;
use kr_monitor::state::ClusterState;
use kr_monitor::state::health::Counts;
use unicode_width::UnicodeWidthStr;

use super::incident::Incident;
use super::page_age::page_age;
use super::{Model, overview};
use crate::theme::Tone;

/// Text between two phrases of a line.
pub const SEPARATOR: &str = ", ";
/// Columns of the first line that its margins, its mark and the gap after the headline take.
const FIRST_LINE_PADDING: usize = 6;
/// Number of alarms after the worst one that are named.
const FURTHER_ALARMS_MAX: usize = 3;

/// Unescaped text with its meaning.
pub type Phrase = (String, Tone);

/// Content of the first lines of the overview.
#[derive(Clone, Debug)]
pub struct Verdict {
    /// Overall state.
    pub outcome: Outcome,
    /// Name of the outcome, with the worst cause.
    pub headline: Phrase,
    /// Numbers of brokers, partitions and notes that fit beside the headline, most important first.
    pub counts: Vec<Phrase>,
    /// Latest incident.
    pub incident: Incident,
    /// Further alarms, and what is unknown. They have a line of their own.
    pub remarks: Vec<Phrase>,
}

impl Verdict {
    /// Returns the verdict for the displayed moment.
    pub fn new(model: &Model) -> Self {
        let cluster = model.cluster_state();
        let causes = model.causes();
        let (alarms, notes) = causes.split_at(causes.partition_point(Cause::is_alarm));
        let unknown = unknown(model);
        let is_limited = cluster.diagnosis.hidden.topics.is_some();
        let checked = match unknown {
            Some(_) => Checked::Incomplete,
            None if is_limited => Checked::Visible,
            None => Checked::Cluster,
        };
        let verdict = kr_health::Verdict::new(causes, &[], checked);
        let outcome = verdict.outcome;

        let headline = match (outcome, alarms.first()) {
            (_, Some(worst)) => (verdict.headline(), worst.severity.into()),
            // The diagnosis of a large cluster can be a second behind its counts.
            (Outcome::Healthy, _) if has_problems(cluster.counts) => {
                (Outcome::NoAlarmYet.words().to_owned(), Tone::Plain)
            }
            (Outcome::Healthy, _) if is_limited => {
                (format!("{}: your topics and groups", outcome.words()), Tone::Good)
            }
            (Outcome::Healthy, _) => (verdict.headline(), Tone::Good),
            _ => (verdict.headline(), if verdict.worst.is_some() { Tone::Warn } else { Tone::Plain }),
        };

        let further =
            alarms.iter().skip(1).filter(|alarm| !alarm.is_joined_with(&alarms[0])).take(FURTHER_ALARMS_MAX);
        let mut remarks: Vec<Phrase> =
            further.map(|alarm| (format!("! {}", alarm.title), alarm.severity.into())).collect();
        let note = if alarms.is_empty() {
            verdict.delayed
        } else {
            kr_health::Verdict::new(notes, &[], checked).worst
        };
        remarks.extend(note.map(|note| (note, Tone::Warn)));
        if outcome == Outcome::Unknown && cluster.topics_as_of.is_some() {
            remarks.push(("no alarms".to_owned(), Tone::Plain));
        }
        // Beside an alarm, a gap in the data matters only if it makes the numbers doubtful. The list of alarms has all.
        remarks.extend(unknown.filter(|(_, tone)| alarms.is_empty() || *tone != Tone::Dim));

        let counts = counts(model, Wording::Full);
        let mut shown = Self { outcome, headline, counts, incident: Incident::latest(cluster), remarks };
        shown.shorten(model, !alarms.is_empty());
        shown
    }

    /// Makes the first line fit. An alarm is told in fewer words, and keeps only its most serious counts if need be.
    fn shorten(&mut self, model: &Model, is_alarm: bool) {
        let width = model.size.0;
        if is_alarm && self.fitting_counts(width) < self.counts.len() {
            self.counts = counts(model, Wording::Short);
        }

        let fitting = self.fitting_counts(width);
        let rest = self.counts.drain(fitting..).filter(|(_, tone)| !is_alarm || *tone == Tone::Bad);
        self.remarks.splice(0..0, rest);
    }

    /// Returns the number of counts that fit beside the headline.
    fn fitting_counts(&self, width: u16) -> usize {
        let mut used = FIRST_LINE_PADDING + self.headline.0.width();
        for (index, (text, _)) in self.counts.iter().enumerate() {
            if used + text.len() > usize::from(width) {
                return index;
            }
            used += text.len() + SEPARATOR.len();
        }
        self.counts.len()
    }
}

/// Returns the number of lines of the verdict, from 1 to 3.
pub fn height(model: &Model) -> u16 {
    let verdict = Verdict::new(model);
    1 + u16::from(!verdict.incident.steps.is_empty()) + u16::from(!verdict.remarks.is_empty())
}

/// Length of the counts.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Wording {
    Full,
    /// Without the word `partitions` and the number of notes.
    Short,
}

fn counts(model: &Model, wording: Wording) -> Vec<Phrase> {
    let cluster = model.cluster_state();
    let alarms = cluster.alarms().len();
    let notes = model.causes().len() - alarms;

    let mut counts = Vec::new();
    if alarms == 0 && cluster.diagnosis.hidden.topics.is_none() && cluster.cluster.is_some() {
        let in_service = cluster.brokers().iter().filter(|broker| !broker.is_fenced).count();
        counts.push((format::counted(in_service as i64, "broker"), Tone::Plain));
    }
    if cluster.topics_as_of.is_some() {
        counts.extend(partition_counts(model, wording));
    }
    if notes > 0 && wording == Wording::Full {
        counts.push((format::counted(notes as i64, "note"), Tone::Dim));
    }
    counts
}

fn has_problems(counts: Counts) -> bool {
    counts.offline + counts.under_min + counts.under_replicated > 0
}

/// Returns the main reason why alarms may be missing.
fn unknown(model: &Model) -> Option<Phrase> {
    let cluster = model.cluster_state();
    if cluster.topics_as_of.is_none() {
        let is_disconnected =
            cluster.cluster.is_none() && cluster.failures.values().any(|failure| failure.is_total);
        let reason = if is_disconnected { "no connection" } else { "loading topics" };
        return Some((reason.to_owned(), Tone::Dim));
    }
    if !cluster.are_isrs_current() {
        return Some(("ISRs may be outdated".to_owned(), Tone::Plain));
    }
    if let Some(age) = page_age(model) {
        return Some((format!("the data is {} old", format::span(age)), Tone::Warn));
    }

    let gaps = cluster.verdict_gaps();
    let reason = if !gaps.is_empty() {
        format!("incomplete: {}", gaps.join("; "))
    } else if cluster.silent_brokers().next().is_some() {
        "a broker does not answer".to_owned()
    } else if cluster.groups.is_none() {
        "the groups have not been read".to_owned()
    } else {
        return None;
    };
    Some((reason, Tone::Dim))
}

/// Returns the numbers of partitions by state, worst first. They include internal topics.
fn partition_counts(model: &Model, wording: Wording) -> Vec<Phrase> {
    let cluster = model.cluster_state();
    let all = cluster.counts;
    let is_certain = overview::are_states_certain(cluster);

    let mut phrases = Vec::new();
    let states = [
        (all.offline, "offline", Tone::Bad),
        (awaiting_failover(cluster), "with a silent leader", Tone::Bad),
        (all.online_below_min(), "below min ISR", Tone::Bad),
        (all.under_replicated, "under-replicated", Tone::Plain),
        (all.unknown_min, "with unknown min ISR", Tone::Plain),
    ];
    for (count, state, tone) in states.into_iter().filter(|(count, ..)| *count > 0) {
        let count = count as i64;
        let has_noun = phrases.is_empty() && wording == Wording::Full;
        let number = if has_noun { format::counted(count, "partition") } else { format::count(count) };
        phrases.push((format!("{number} {state}"), tone));
    }

    if phrases.is_empty() {
        let are_in_sync = is_certain && all.partitions > 0 && !cluster.excused().contains(Data::Replicas);
        let state = if are_in_sync { " in sync" } else { "" };
        let number = format::counted(all.partitions as i64, "partition");
        let folded = model.list().folded_topics.iter().filter_map(|index| cluster.summary(*index));
        let internal = internal_share(folded.map(|summary| summary.counts.partitions).sum());
        phrases.push((format!("{number}{state}{internal}"), Tone::Plain));
    } else if is_certain && all.offline == 0 {
        phrases.push(("none offline".to_owned(), Tone::Plain));
    }

    let reassigned = cluster.reassignments().len();
    if reassigned > 0 {
        phrases.push((format!("{} being reassigned", format::count(reassigned as i64)), Tone::Note));
    }
    phrases
}

/// Returns the number of partitions whose leader does not answer. Without a quorum, they count as offline instead.
fn awaiting_failover(cluster: &ClusterState) -> usize {
    if cluster.has_no_controller() { 0 } else { usize::try_from(cluster.led_by_silent()).unwrap_or(0) }
}

fn internal_share(count: usize) -> String {
    if count == 0 { String::new() } else { format!(" ({} internal)", format::count(count as i64)) }
}
