//! Output of `kr pulse` for people. It fits a small terminal, unless `-o wide` asks for everything.

use std::time::Duration;

use kr_health::{Cause, Checked};
use kr_ops::facts::Reading;
use kr_text::duration::show_duration;
use kr_text::list::{comma_separated, first_few};
use kr_text::local_time::show_rfc3339;

use super::{NEEDS, Pulse, describe_gaps};
use crate::commands::prelude::*;
use crate::output::answer::Answer;
use crate::output::diagnosis::{
    DiagnosisAnswer, DiagnosisDetail, DiagnosisEntry, Examined, describe_notes, shortened_blocks,
};
use crate::output::rows::node::broker_state_cell;

const COLUMNS: usize = 80;
/// Lines of a terminal with 24, less the next prompt and the lines about what was left out and the exit code.
const LINES: usize = 21;

/// Command that shows every cause in full.
const WAY_TO_ALL: &str = "`kr explain -v`";

/// The verdict and the causes for people.
#[derive(Debug, Default)]
pub(super) struct PulseDiagnosis {
    verdict: Answer,
    entries: Vec<DiagnosisEntry>,
    /// Reasons why the verdict may be incomplete.
    gaps: Vec<String>,
}

impl PulseDiagnosis {
    pub(super) fn new(reading: &Reading, causes: &[Cause]) -> Self {
        let mut diagnosis = DiagnosisAnswer {
            object: "the cluster".to_owned(),
            examined: Examined::from_reading(reading),
            causes,
            entries: causes.iter().map(DiagnosisEntry::from_cause).collect(),
            detail: DiagnosisDetail::WithoutNotes(WAY_TO_ALL),
            needs: &NEEDS.into(),
            gaps: &reading.gaps,
            excused: &reading.excused,
            ignored: None,
        };
        let gaps = describe_gaps(reading);
        if !gaps.is_empty() {
            diagnosis.examined.checked = Checked::Incomplete;
        }
        Self { verdict: diagnosis.first_line(), entries: diagnosis.entries, gaps }
    }

    /// Returns true if the verdict is complete, and names no problem.
    fn is_calm(&self) -> bool {
        self.gaps.is_empty() && DiagnosisEntry::shown_count(&self.entries) == 0
    }

    /// Writes whole blocks while `reserved` lines remain, and then titles, which are never left out. Returns true if all blocks
    /// are whole.
    fn write_causes(&self, page: &mut Page, reserved: usize) -> bool {
        let (shown, notes) = self.entries.split_at(DiagnosisEntry::shown_count(&self.entries));
        let blocks = shortened_blocks(shown, WAY_TO_ALL);
        let notes = describe_notes(notes, WAY_TO_ALL);

        let mut rest = blocks.as_slice();
        while let [first, later @ ..] = rest
            && try_write(page, reserved + later.len(), |page| first.write_alone(page))
        {
            rest = later;
        }
        if !rest.is_empty() && rest.len() == blocks.len() {
            page.gap();
        }
        rest.iter().for_each(|block| block.write_title(page));

        let have_notes_room = notes.is_none_or(|notes| {
            try_write(page, reserved, |page| {
                page.gap();
                page.paragraph("", TextStyle::Plain, &notes);
            })
        });
        rest.is_empty() && have_notes_room
    }
}

impl Item for Pulse {
    const KIND: &'static str = "kr.pulse/v1";

    fn write(items: &[Self], page: &mut Page) {
        for pulse in items {
            pulse.diagnosis.verdict.write(page);
            if page.shows_all() {
                pulse.write_all(page);
            } else if !pulse.write_what_fits(page) {
                page.line("see the rest with `kr pulse -o wide`");
            }
        }
    }

    fn name(&self) -> String {
        self.cluster_id.clone().unwrap_or_default()
    }
}

fn or_unknown(number: Option<impl ToString>) -> String {
    number.map_or_else(|| "?".to_owned(), |number| number.to_string())
}

/// Writes a part of the page if `reserved` lines remain free after it. Returns false if they do not.
fn try_write(page: &mut Page, reserved: usize, write: impl FnOnce(&mut Page)) -> bool {
    page.write_within(LINES.saturating_sub(reserved), COLUMNS, write)
}

/// Writes as many of `count` rows as fit. Returns true if all do.
fn write_rows(page: &mut Page, count: usize, write: impl Fn(&mut Page, usize)) -> bool {
    let written = (1..=count).rev().find(|rows| try_write(page, 0, |page| write(page, *rows)));
    written.unwrap_or(0) == count
}

impl Pulse {
    fn write_all(&self, page: &mut Page) {
        page.gap();
        page.fields(self.all_facts());
        shortened_blocks(&self.diagnosis.entries, WAY_TO_ALL)
            .iter()
            .for_each(|block| block.write_alone(page));
        self.write_limits(&self.unchecked, page);
        self.write_brokers(page);
        self.write_worst(page, self.worst.len());
        self.write_events(page, self.events.len());
    }

    /// Writes the most important parts. Returns true if nothing was left out.
    fn write_what_fits(&self, page: &mut Page) -> bool {
        let facts = self.short_facts();
        let limits = self.diagnosis.gaps.len() + self.excused.len() + usize::from(self.ignored.is_some());
        let are_causes_whole = self.diagnosis.write_causes(page, 1 + facts.len() + limits + limits.min(1));
        // What was not checked is never left out.
        self.write_limits(&self.diagnosis.gaps, page);
        page.gap();
        page.fields(facts);

        let events = if self.diagnosis.is_calm() { 0 } else { self.events.len() };
        are_causes_whole
            && try_write(page, 0, |page| self.write_brokers(page))
            && write_rows(page, self.worst.len(), |page, rows| self.write_worst(page, rows))
            && write_rows(page, events, |page, rows| self.write_events(page, rows))
    }

    /// Writes what the alarms do not cover.
    fn write_limits(&self, gaps: &[String], page: &mut Page) {
        if !gaps.is_empty() || self.ignored.is_some() || !self.excused.is_empty() {
            page.gap();
        }
        for gap in gaps {
            page.line(&format!("not checked: {gap}"));
        }
        for sentence in self.excused.iter().chain(&self.ignored) {
            page.line(sentence);
        }
    }

    fn write_brokers(&self, page: &mut Page) {
        page.gap();
        page.table(&self.brokers());
    }

    fn write_worst(&self, page: &mut Page, rows: usize) {
        if rows > 0 {
            page.gap();
            page.table(&self.worst(rows));
        }
    }

    fn write_events(&self, page: &mut Page, rows: usize) {
        if rows > 0 {
            page.gap();
        }
        for event in &self.events[..rows] {
            page.line(&format!("{}  {}", show_rfc3339(&event.time), event.text));
        }
    }

    /// Returns the controller, the quorum if it is unknown or lacks a voter, and the counts of partitions that are not zero.
    fn short_facts(&self) -> Vec<(&'static str, String)> {
        let epoch = self.controller_epoch.map(|epoch| format!(", epoch {epoch}")).unwrap_or_default();
        let mut facts = vec![("Active controller", format!("{}{epoch}", or_unknown(self.controller)))];
        let is_quorum_whole = self.margin.is_some() && self.voters.iter().all(|voter| voter.current);
        if !is_quorum_whole {
            facts.push(("Quorum", self.describe_quorum()));
        }
        facts.extend(self.counts().into_iter().filter(|(_, count)| count != "0"));
        facts
    }

    fn all_facts(&self) -> Vec<(&'static str, String)> {
        let alarms = match self.alarms.len() {
            0 if self.diagnosis.gaps.is_empty() => "none".to_owned(),
            0 => "unknown: none found, but not everything could be checked".to_owned(),
            1..=3 => self.alarms.join("; "),
            _ => first_few(&self.alarms, 1),
        };
        let facts = [
            ("Alarms", alarms),
            ("Active controller", or_unknown(self.controller)),
            ("Controller epoch", or_unknown(self.controller_epoch)),
            ("Quorum", self.describe_quorum()),
            ("Partitions", self.partitions.to_string()),
        ];
        facts.into_iter().chain(self.counts()).collect()
    }

    fn counts(&self) -> [(&'static str, String); 5] {
        let unknown_min_isr = match self.min_isr_unknown {
            0 => String::new(),
            count => format!(" ({count} unknown)"),
        };
        [
            ("Under-replicated", self.under_replicated.to_string()),
            ("Below min ISR", format!("{}{unknown_min_isr}", self.under_min_isr)),
            ("Offline", self.offline.to_string()),
            ("Not on preferred leader", self.not_preferred.to_string()),
            ("Being reassigned", or_unknown(self.moving)),
        ]
    }

    fn describe_quorum(&self) -> String {
        let quorum = match (&self.quorum_gap, &self.margin) {
            (Some(gap), _) => format!("not known: {gap}"),
            (None, Some(margin)) if margin.can_fail().is_none() => "NO MAJORITY".to_owned(),
            (None, Some(margin)) => margin.describe(),
            // A new leader does not know the state of the other controllers yet.
            (None, None) => "state of the other controllers not known yet".to_owned(),
        };
        let lagging =
            comma_separated(self.voters.iter().filter(|voter| !voter.current).map(|voter| voter.id));
        if lagging.is_empty() { quorum } else { format!("{quorum}; lagging or not responding: {lagging}") }
    }

    fn brokers(&self) -> Table {
        let table = Table::of_items(
            &self.brokers,
            &[
                ("BROKER", |row| Cell::number(row.id)),
                ("STATE", |row| broker_state_cell(&row.state)),
                ("LEADERS|LEADS", |row| Cell::number(row.leads)),
                ("REPLICAS", |row| Cell::number(row.replicas)),
                ("OUT OF SYNC", |row| Cell::number(row.lagging)),
                ("METADATA LAG", |row| Cell::maybe(row.metadata_lag)),
                ("RESPONSE", |row| {
                    Cell::maybe(row.response_ms.map(|ms| show_duration(Duration::from_secs_f64(ms / 1000.0))))
                }),
            ],
        );
        let has_lag = self.brokers.iter().any(|broker| broker.lagging > 0);
        if self.diagnosis.is_calm() && !has_lag {
            table.wide_only(&["OUT OF SYNC", "METADATA LAG"])
        } else {
            table
        }
    }

    fn worst(&self, rows: usize) -> Table {
        Table::of_items(
            &self.worst[..rows],
            &[
                ("TOPIC", |row| Cell::text(&row.topic)),
                ("PARTITION", |row| Cell::number(row.partition)),
                ("LEADER", |row| Cell::maybe(row.leader)),
                ("EPOCH", |row| Cell::maybe(row.epoch)),
                ("ISR", |row| Cell::text(comma_separated(&row.isr))),
                ("REPLICAS", |row| Cell::text(comma_separated(&row.replicas))),
                ("MIN ISR", |row| Cell::maybe(row.min_isr)),
                ("STATE", |row| {
                    Cell::text(row.state).styled(if row.state == "under-replicated" {
                        TextStyle::Warning
                    } else {
                        TextStyle::Bad
                    })
                }),
            ],
        )
    }
}
