//! Editor of a record, and the lines of its preview. Only the visible part of a text is formatted.

use kr_ops::resend::headers::origin;
use kr_records::draft::{ChangedLine, DraftPart};
use kr_text::count::counted;
use kr_text::list::first_lines;
use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};
use ratatui::text::{Line, Span};

use super::text::{section, tail, wrap};
use super::widgets::{paragraph, scrollbar, window};
use crate::change::record_editor::{DraftSource, Leaving, RecordEditor};
use crate::change::text_area::TextArea;
use crate::layout::below;
use crate::model::Model;
use crate::theme::{Part, Theme, Tone};

/// Number of lines that remain of a key or of headers without the focus.
const UNFOCUSED_LINES: usize = 3;

/// Maximum number of changed lines in the preview, and of characters in each.
const CHANGES_MAX: usize = 200;
const CHANGE_CHARACTERS: u16 = 400;

/// Maximum number of lines of the value that a tombstone deletes.
const DELETED_LINES_MAX: usize = 4;

/// Draws the editor.
pub fn draw(frame: &mut Frame<'_>, model: &Model, editor: &RecordEditor) {
    let theme = model.theme;
    let screen = frame.area();
    let width = screen.width.saturating_sub(2).min(120);
    let mut notes = notes(theme, editor, width.saturating_sub(4));
    notes.truncate(usize::from(screen.height / 2));

    let counts = editor.texts.each_ref().map(|area| area.text().split('\n').count());
    let heights = DraftPart::ALL.map(|part| {
        let lines_max = match part {
            DraftPart::Value => usize::from(screen.height),
            _ if part == editor.focus => usize::from(screen.height / 3),
            _ => UNFOCUSED_LINES,
        };
        counts[part as usize].min(lines_max) as u16 + 1
    });
    let height = (heights.iter().sum::<u16>() + notes.len() as u16 + 2).min(screen.height.saturating_sub(2));
    let area = window(
        frame,
        theme,
        (width, height),
        &editor.title(),
        "enter shows a preview, ctrl-e opens $EDITOR, esc cancels",
    );

    let [key, headers, _] = heights.map(Constraint::Length);
    let [parts @ .., bottom] =
        Layout::vertical([key, headers, Constraint::Fill(1), Constraint::Length(notes.len() as u16)])
            .areas::<4>(area);
    for (index, (part, area)) in DraftPart::ALL.into_iter().zip(parts).enumerate() {
        let text = &editor.texts[index];
        let title = format!("{}: {}", part.name(), editor.draft.format(part, text.text()));
        frame.render_widget(section(theme, title, area.width), area);
        let top =
            draw_text(frame, theme, text, (part == editor.focus).then_some(counts[index]), below(area, 1));
        scrollbar(frame, theme, below(area, 1), top, counts[index]);
    }
    paragraph(frame, theme, bottom, notes, 0);
}

/// Returns the lines below the texts: the error and the keys.
fn notes(theme: Theme, editor: &RecordEditor, width: u16) -> Vec<Line<'static>> {
    let mut notes = vec![theme.plain("")];
    if let Some(mark) = editor.start.transaction.mark() {
        notes.push(theme.span(format!("transaction of the original: {mark}"), Tone::Warn));
    }
    if let Some(search) = &editor.search {
        let records = counted(search.records(), "record");
        let text = format!("searching {} for the key: {records} read; esc cancels", editor.draft.topic());
        notes.push(theme.span(text, Tone::Note));
    }
    if let Some(leaving) = editor.leaving {
        let question = match leaving {
            Leaving::Close => "press esc again to discard your changes",
            Leaving::Quit => "press ctrl-c again to discard your changes and quit",
        };
        notes.push(theme.span(question, Tone::Warn));
    }
    notes
        .extend(editor.error.iter().flat_map(|error| error.lines()).map(|line| theme.span(line, Tone::Warn)));
    notes.extend(failure(theme, editor, width));
    match &editor.letter {
        Some(letter) if letter.is_repeated => {
            notes.push(theme.span("this dead letter was sent or skipped before", Tone::Warn))
        }
        Some(_) => notes.push(theme.dim("the headers about the failure are left out")),
        None => {}
    }
    if let Some(other) = editor.draft.other_format(editor.focus) {
        notes.push(theme.span(format!("ctrl-t writes the {} as {other}", editor.focus.name()), Tone::Note));
    }
    notes.push(theme.dim("tab moves on, ctrl-j new line, ctrl-w deletes a word, ctrl-x clears/undoes"));
    notes.into_iter().flat_map(|note| wrap(note, width, 2)).collect()
}

/// Returns the reason of a dead letter and its root cause, each in about two lines.
fn failure(theme: Theme, editor: &RecordEditor, width: u16) -> Vec<Span<'static>> {
    let DraftSource::Correction(record) = &editor.source else { return Vec::new() };
    let Some(origin) = origin(&record.headers, &record.topic) else { return Vec::new() };
    let cause = origin.writer.cause(&record.headers);
    let note = |(name, text): (&str, Option<String>)| {
        let text = format!("{name} {}", text?);
        let shown = start(&text, 2 * width);
        let cut = if shown.len() < text.len() { theme.symbols().cut } else { "" };
        Some(theme.span(shown + cut, Tone::Note))
    };
    [("failed with", cause.reason), ("caused by", cause.root)].into_iter().filter_map(note).collect()
}

/// Draws a text, and returns the index of its first visible line. With its number of lines, it has the focus.
fn draw_text(
    frame: &mut Frame<'_>,
    theme: Theme,
    text: &TextArea,
    focus: Option<usize>,
    area: Rect,
) -> usize {
    let height = usize::from(area.height);
    let (cursor_line, cursor_byte) = text.position();
    let top =
        focus.map_or(0, |count| cursor_line.saturating_sub(height / 2).min(count.saturating_sub(height)));

    let line = |(index, line): (usize, &str)| {
        if focus.is_none() || index != cursor_line {
            return theme.line(start(line, area.width), Tone::Plain);
        }
        // The line of the cursor scrolls sideways.
        let (before, after) = line.split_at(cursor_byte);
        let room = area.width - area.width / 8;
        let before = theme.plain(tail(before, room));
        theme.plain(tail(&before.content, room))
            + theme.span(theme.symbols().caret, Part::Key)
            + theme.plain(start(after, area.width))
    };
    paragraph(
        frame,
        theme,
        area,
        text.text().split('\n').enumerate().skip(top).take(height).map(line).collect(),
        0,
    );
    top
}

/// Returns one character more than fit into a width, so that a longer text gets its mark.
fn start(text: &str, width: u16) -> String {
    text.chars().take(usize::from(width) + 1).collect()
}

/// Returns the warnings and the changed lines of a record. On a compacted topic, it is compared with the key's newest record.
pub fn preview(theme: Theme, editor: &RecordEditor, width: u16) -> Vec<Line<'static>> {
    let Some(edited) = &editor.edited else { return Vec::new() };
    let warnings =
        edited.warnings.iter().map(|warning| theme.span(format!("warning: {warning}"), Tone::Warn));
    let mut lines: Vec<_> = warnings.flat_map(|warning| wrap(warning, width, 2)).collect();
    let comparison = editor.newest.as_ref().map(|newest| &newest.comparison);
    if let Some(Err(conflict)) = comparison.map(|comparison| &comparison.rebased) {
        let path = start(&conflict.path, CHANGE_CHARACTERS);
        let text = format!(
            "warning: cannot apply your change to the newest record, because {path} cannot be identified there; edit that record instead"
        );
        lines.extend(wrap(theme.span(text, Tone::Warn), width, 2));
    }
    lines.push(Line::default());

    let is_tombstone = edited.record.value.is_none();
    let lines_max = if is_tombstone { DELETED_LINES_MAX } else { CHANGES_MAX };
    let has_typed_key = edited.changes.iter().any(|line| line.part == DraftPart::Key);
    if is_tombstone && !has_typed_key {
        lines.extend(unchanged_key(theme, editor, width));
    }

    if let Some(comparison) = comparison.filter(|comparison| !comparison.reverted.is_empty()) {
        lines.push(theme.line("Sending this record also reverts", Tone::Warn));
        lines.extend(changed_lines(theme, &comparison.reverted, lines_max, width));
        lines.push(theme.line("Your change", Part::Title));
    }

    let changes = comparison.map_or(&edited.changes, |comparison| &comparison.changes);
    if changes.is_empty() {
        let text = if edited.changes.is_empty() {
            "you have changed nothing"
        } else {
            "the newest record has it already"
        };
        lines.push(theme.line(text, Tone::Note));
    }

    // A comparison is between records of one key, so it lacks a key that the user has typed.
    let of_key: Vec<ChangedLine> =
        edited.changes.iter().filter(|line| line.part == DraftPart::Key).cloned().collect();
    lines.extend(changed_lines(theme, &of_key, CHANGES_MAX, width));
    for of_part in changes.chunk_by(|one, other| one.part == other.part) {
        if of_part[0].part != DraftPart::Key {
            lines.extend(changed_lines(theme, of_part, lines_max, width));
        }
    }
    lines
}

fn unchanged_key(theme: Theme, editor: &RecordEditor, width: u16) -> Vec<Line<'static>> {
    let text = editor.texts[DraftPart::Key as usize].text();
    let is_null = editor.draft.start().key.is_none();
    let key = if is_null {
        "null".to_owned()
    } else {
        text.lines().map(str::trim_start).collect::<Vec<_>>().join(" ")
    };
    wrap(
        theme.line(format!("{:<11}{}", DraftPart::Key.name(), shortened(theme, &key)), Tone::Plain),
        width,
        11,
    )
}

fn shortened(theme: Theme, text: &str) -> String {
    let shown = start(text, CHANGE_CHARACTERS);
    let cut = if shown.len() < text.len() { theme.symbols().cut } else { "" };
    shown + cut
}

fn changed_lines(theme: Theme, changes: &[ChangedLine], lines_max: usize, width: u16) -> Vec<Line<'static>> {
    let mut lines = Vec::new();
    let (changes, more) = first_lines(changes, lines_max);
    for of_part in changes.chunk_by(|one, other| one.part == other.part) {
        for (index, ChangedLine { part, is_added, text }) in of_part.iter().enumerate() {
            let name = theme.plain(format!("{:<9}", if index == 0 { part.name() } else { "" }));
            let (sign, tone) = if *is_added { ('+', Tone::Good) } else { ('-', Tone::Bad) };
            let shown = shortened(theme, text);
            lines.extend(wrap(name + theme.span(format!("{sign} {shown}"), tone), width, 11));
        }
    }
    lines.extend(more.map(|more| theme.line(more, Tone::Dim)));
    lines
}
