//! Records page: the matches of a search with its progress and problems, and its inputs.

use kr_monitor::format;
use kr_records::columns;
use kr_records::search::{PartitionProblem, ProblemKind, SearchProgress, SearchStart};
use kr_wire::fetch::IsolationLevel;
use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};
use ratatui::text::{Line, Span};

use super::text::{age, fit, wrap};
use super::widgets::{Pane, input_line, paragraph, progress, window};
use super::{record_pane, record_table};
use crate::layout::below;
use crate::layout::records::{PROBLEMS_MAX, RecordPanes};
use crate::model::Model;
use crate::model::records::{RecordBrowser, RecordField, SearchState};
use crate::theme::{Part, Theme, Tone};

/// Maximum number of partitions that a problem names.
const NAMED_MAX: usize = 6;

/// Examples for the input of a search.
const QUERY_EXAMPLES: [(&str, &str); 5] = [
    ("cart-7", "text in key, value or headers"),
    ("key == \"cart-7\"", "an exact key"),
    ("value.amount > 100 && value.paid", "fields of a JSON value"),
    ("header(\"region\") =~ \"^eu\"", "a header, by regular expression"),
    ("partition == 3 && timestamp > \"-1h\"", "also offset and size"),
];

/// Examples for the input of a start position.
const FROM_EXAMPLES: [(&str, &str); 5] = [
    ("-15m", "15 minutes ago"),
    ("09:15", "a time of today; 2026-01-31 12:00 for another day"),
    ("1200", "this offset of each partition"),
    ("-20", "the last 20 offsets of each partition"),
    ("start", "the oldest record"),
];

/// Draws the list, the selected record, or both.
pub fn draw(frame: &mut Frame<'_>, model: &Model) {
    let Some(browser) = &model.records else { return };
    let panes = RecordPanes::of(model);
    if let Some(area) = panes.list {
        list_pane(model, browser).focused(panes.record.is_none() || !model.in_detail).draw(frame, area);
        status(frame, model, browser, panes.status);
        let problems = browser.found().map_or(&[][..], |found| &found.problems);
        paragraph(
            frame,
            model.theme,
            panes.problems,
            problem_lines(model.theme, problems, panes.problems.width),
            0,
        );
        if browser.count() > 0 {
            record_table::draw(frame, model, browser, &panes);
        } else {
            let (text, tone) = why_empty(browser);
            paragraph(
                frame,
                model.theme,
                below(panes.table, 1),
                wrap(model.theme.span(text, tone), panes.table.width, 0),
                0,
            );
        }
    }
    if let Some(area) = panes.record {
        record_pane::draw(frame, model, browser, area);
    }
}

/// Returns the pane around the list, with the conditions of the search, the age of its result and the cursor position.
fn list_pane(model: &Model, browser: &RecordBrowser) -> Pane {
    let theme = model.theme;
    let request = &browser.request;
    let source = model.subject_records().map(|source| source.to_string()).unwrap_or_default();
    let mut pane = Pane::new(theme, format!("Records of {source}"));

    let query = request.query.as_ref().map(|query| match &query.plain {
        Some(text) => format!("containing \"{text}\""),
        None => format!("where {}", query.input),
    });
    let from = browser.from.as_ref().map(|(text, _)| format!("from {text}"));
    let group = model.group_position().map(|(group, _)| format!("for group {group}"));
    let uncommitted =
        (request.isolation == IsolationLevel::ReadUncommitted).then(|| "with uncommitted".to_owned());
    let raw = request.is_raw.then(|| "as stored".to_owned());
    let sort = browser.sort.as_ref().map(|order| {
        format!(
            "{}sorted by {}",
            if browser.may_have_more() { "this page " } else { "" },
            columns::title(&order.field)
        )
    });
    for condition in [group, from, uncommitted, raw, sort, query].into_iter().flatten() {
        pane = pane.subtitle(theme.span(format!(" {condition}"), Tone::Note));
    }

    let is_frozen = model.frozen.is_some();
    let note = if browser.is_following() && is_frozen {
        theme.span("paused", Tone::Warn)
    } else if browser.is_following() {
        theme.span(format!("{} following", theme.symbols().bullet), Tone::Good)
    } else if is_frozen {
        // The header shows an earlier moment, but only the current records can be read.
        theme.span(format!("read at {}", model.live.zone.clock(browser.as_of)), Tone::Warn)
    } else if browser.is_running() {
        Span::default()
    } else {
        age(theme, model.clock, browser.as_of)
    };
    let position = (browser.count() > 0).then(|| format!("{} of {}", browser.position + 1, browser.count()));
    pane.note(note).remark(hidden_columns(model, browser)).hint(position.unwrap_or_default())
}

/// Returns a remark if columns that the user wants do not fit.
fn hidden_columns(model: &Model, browser: &RecordBrowser) -> Line<'static> {
    let is_shown = |index| browser.layout.fields.iter().any(|(shown, _)| *shown == index);
    match browser
        .columns
        .all
        .iter()
        .enumerate()
        .filter(|(index, column)| column.is_wanted && !is_shown(*index))
        .count()
    {
        0 => Line::default(),
        count => {
            let is_narrowed = !model.is_zoomed && RecordPanes::of(model).record.is_some();
            let advice = if is_narrowed { ": z widens the list" } else { "" };
            model
                .theme
                .line(format!("no room for {}{advice}", format::counted(count as i64, "column")), Tone::Warn)
        }
    }
}

/// Draws the progress of a search, or its result.
fn status(frame: &mut Frame<'_>, model: &Model, browser: &RecordBrowser, area: Rect) {
    let theme = model.theme;
    let Some(found) = browser.found() else { return };
    let mut text = summary(browser, found);

    if browser.is_running() && !found.pending.is_empty() {
        let stop = if browser.request.query.is_some() { ", esc stops" } else { "" };
        let line = theme.line(format!("{text}{stop}"), Tone::Plain);
        let widths = [Constraint::Length(line.width() as u16), Constraint::Fill(1)];
        let [left, right] = Layout::horizontal(widths).spacing(2).areas(area);
        frame.render_widget(line, left);

        let ratio = found.offsets_read as f64 / found.offsets_total.max(1) as f64;
        return progress(frame, theme, right, ratio, &progress_label(found, ratio));
    }

    let (verdict, tone) = completeness(browser, found);
    if !verdict.is_empty() {
        text.push_str(", ");
    }
    let mut line = theme.plain(text) + theme.span(verdict, tone);
    for (key, page, exists) in [("o", "older", found.has_older), ("n", "newer", found.has_newer)] {
        if exists {
            line.extend([theme.span(format!("  {key} "), Part::Key), theme.dim(page)]);
        }
    }
    frame.render_widget(fit(line, area.width, theme.symbols().cut), area);
}

/// Returns the label of the progress bar: the share of offsets that were read, or the reason for waiting.
fn progress_label(found: &SearchProgress, ratio: f64) -> String {
    if found.waits_for_schema {
        return "waiting for the schema registry".to_owned();
    }
    if found.offsets_read != found.offsets_total {
        return format!("{:.0}% of {}", (ratio * 100.0).floor(), format::count(found.offsets_total));
    }

    // The offsets of a partition that has not answered yet are not in the total.
    match found.pending[..] {
        [id] => format!("waiting for partition {id}"),
        _ => format!("waiting for {} partitions", found.pending.len()),
    }
}

/// Describes whether a search has covered all records. The text is empty if there are further pages or records to follow.
fn completeness(browser: &RecordBrowser, found: &SearchProgress) -> (String, Tone) {
    match &browser.latest.state {
        SearchState::Failed(reason) => return (format!("failed: {reason}"), Tone::Bad),
        SearchState::Stopped if !found.pending.is_empty() => return ("stopped early".to_owned(), Tone::Warn),
        _ => {}
    }

    let tests_values = browser.request.query.as_ref().is_some_and(|query| query.filter.fields().value);
    let untested = found
        .records
        .iter()
        .filter(|record| tests_values && record.decoded.value.failure().is_some())
        .count();
    if !found.problems.is_empty() {
        ("incomplete".to_owned(), Tone::Warn)
    } else if untested > 0 {
        (format!("{untested} of them cannot be decoded and may not match"), Tone::Warn)
    } else if let Some(note) = found.missing_paths.first().filter(|_| !found.records.is_empty()) {
        (note.clone(), Tone::Warn)
    } else if found.has_older || found.has_newer || browser.is_following() {
        (String::new(), Tone::Dim)
    } else if browser.request.query.is_some() {
        let searched =
            if browser.request.partition.is_some() { "only this partition" } else { "all records" };
        (format!("{searched} searched"), Tone::Good)
    } else {
        ("all listed".to_owned(), Tone::Dim)
    }
}

fn summary(browser: &RecordBrowser, found: &SearchProgress) -> String {
    let count = found.records.len() as i64;
    if browser.request.query.is_none() {
        return format::counted(count, "record");
    }
    let matches = if count == 1 { "match" } else { "matches" };
    let which = match browser.request.start {
        _ if !found.pending.is_empty() => "",
        SearchStart::Newest | SearchStart::Follow if found.has_older => "newest ",
        SearchStart::From(_) if found.has_newer => "first ",
        _ => "",
    };
    format!("{which}{count} {matches} in {}", format::counted(found.tested as i64, "record"))
}

fn problem_lines(theme: Theme, problems: &[PartitionProblem], width: u16) -> Vec<Line<'static>> {
    let mut lines = Vec::new();
    for PartitionProblem { kind, partitions, reason } in problems.iter().take(PROBLEMS_MAX) {
        let subject = match &partitions[..] {
            [id] => format!("partition {id}"),
            many if many.len() > NAMED_MAX => format::counted(many.len() as i64, "partition"),
            few => {
                format!("partitions {}", few.iter().map(ToString::to_string).collect::<Vec<_>>().join(", "))
            }
        };
        let (text, tone) = match kind {
            ProblemKind::Registry => (format!("! {reason}"), Tone::Bad),
            ProblemKind::Unreadable => (format!("! cannot read {subject}: {reason}"), Tone::Bad),
            ProblemKind::Stalled => (format!("! waiting for {subject}: {reason}"), Tone::Warn),
            ProblemKind::OpenTransaction => (format!("! {reason}; u shows them"), Tone::Warn),
            ProblemKind::Skipped => (format!("! {reason}"), Tone::Warn),
        };
        let mut wrapped = wrap(theme.span(text, tone), width, 2).into_iter();
        lines.extend(wrapped.next());
        let rest: Vec<String> = wrapped.map(|line| line.to_string().trim().to_owned()).collect();
        lines.push(theme.line(format!("  {}", rest.join(" ")), tone));
    }
    if let more @ 1.. = problems.len().saturating_sub(PROBLEMS_MAX) {
        lines.push(theme.line(
            format!("! {} with other partitions", format::counted(more as i64, "more problem")),
            Tone::Warn,
        ));
    }
    lines
}

fn why_empty(browser: &RecordBrowser) -> (String, Tone) {
    let is_reading = browser.found().is_none_or(|found| !found.pending.is_empty());
    let has_problems = browser.found().is_some_and(|found| !found.problems.is_empty());
    let has_query = browser.request.query.is_some();
    if let Some(note) = browser.found().and_then(|found| found.missing_paths.first())
        && !is_reading
    {
        return (format!("no match: {note}"), Tone::Warn);
    }
    let text = match &browser.latest.state {
        SearchState::Failed(reason) => return (format!("cannot read records: {reason}"), Tone::Bad),
        SearchState::Running if browser.found().is_none() => "connecting",
        SearchState::Running if browser.found().is_some_and(|found| found.waits_for_schema) => {
            "waiting for the schema registry: v shows the stored bytes"
        }
        SearchState::Running if is_reading && has_query => "no match so far",
        SearchState::Running if is_reading => "reading",
        SearchState::Running if browser.request.start == SearchStart::Follow => "waiting for new records",
        _ if is_reading => "nothing was found before the search was stopped",
        _ if has_problems => "nothing was found in the records that could be read",
        _ if has_query => "no match: / changes the search, esc clears it",
        _ if browser.from.is_some() => "no records from this position on: t changes it",
        _ => "no records: f waits for new ones, W writes one",
    };
    (text.to_owned(), Tone::Dim)
}

/// Draws the input of the query or the start position, with examples.
pub fn draw_input(frame: &mut Frame<'_>, theme: Theme, field: RecordField, input: &str, error: Option<&str>) {
    let (title, prompt, examples, empty) = match field {
        RecordField::Query => ("Search records", "/ ", &QUERY_EXAMPLES[..], "all records"),
        RecordField::From => ("Read from", "> ", &FROM_EXAMPLES[..], "the newest records"),
        RecordField::Find => (
            "Search this record",
            "/ ",
            &[("customer", "text in any case, also in folded lines")][..],
            "no marks",
        ),
    };
    let width = frame.area().width.saturating_sub(2).min(90);
    let room = width.saturating_sub(4);
    let mut lines = vec![input_line(theme, prompt, input, room)];
    lines.extend(wrap(theme.span(error.unwrap_or_default(), Tone::Warn), room, 0));
    let column = examples.iter().map(|(example, _)| example.len()).max().unwrap_or(0) + 2;
    for (example, meaning) in examples.iter().copied().chain([("(empty)", empty)]) {
        lines.push(theme.span(format!("{example:<column$}"), Tone::Note) + theme.dim(meaning));
    }
    let inner =
        window(frame, theme, (width, lines.len() as u16 + 2), title, "up recalls, enter applies, esc closes");
    paragraph(frame, theme, inner, lines, 0);
}
