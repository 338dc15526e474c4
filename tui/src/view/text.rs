//! Operations on text that ratatui lacks: wrapping with a hanging indent, and shortening with a mark. Also the two
//! pieces that all pages share: the heading of a section and the age of a value.

use std::borrow::Cow;
use std::time::Duration;

use kr_monitor::format;
use kr_monitor::snapshot::Time;
use ratatui::style::Style;
use ratatui::text::{Line, Span};
use unicode_width::{UnicodeWidthChar, UnicodeWidthStr};

use crate::theme::escape::{escaped, is_printable_ascii};
use crate::theme::{Part, Theme, Tone};

/// Non-breaking space. [`wrap`] replaces it with a normal one.
pub const TIE: char = '\u{a0}';
/// Age from which a value that is polled every few seconds counts as outdated.
pub const STALE_AFTER: Duration = kr_monitor::state::age::OFFSETS_CURRENT;

/// Returns the width of a text in columns.
pub fn columns_of(text: &str) -> usize {
    if is_printable_ascii(text) { text.len() } else { text.width() }
}

/// Formats a value as `1→2` if it has an earlier one.
pub fn changed(theme: Theme, before: Option<String>, now: String) -> String {
    match before {
        Some(before) => format!("{before}{}{now}", theme.symbols().arrow),
        None => now,
    }
}

/// Returns the heading of a section within a pane.
pub fn section(theme: Theme, title: impl AsRef<str>, width: u16) -> Line<'static> {
    let title = theme.span(format!("{} ", title.as_ref()), Part::Title);
    let rest = usize::from(width).saturating_sub(title.width());
    title + theme.span(theme.symbols().border.horizontal_top.repeat(rest), Part::Rule)
}

/// Returns a line for each label and its value, with the values aligned and wrapped.
pub fn labelled(theme: Theme, facts: Vec<(&str, Span<'static>)>, width: u16) -> Vec<Line<'static>> {
    let indent = facts.iter().map(|(label, _)| label.len() + 2).max().unwrap_or(0);
    let lines = facts.into_iter().map(|(label, value)| theme.dim(format!("{label:<indent$}")) + value);
    lines.flat_map(|line| wrap(line, width, indent)).collect()
}

/// Returns a warning such as ` 3m44s old` for an outdated value, and an empty span for a current one.
pub fn age(theme: Theme, now: Time, as_of: Time) -> Span<'static> {
    age_after(theme, now, as_of, STALE_AFTER)
}

/// Like [`age`], for a value that is current for this long.
pub fn age_after(theme: Theme, now: Time, as_of: Time, current_for: Duration) -> Span<'static> {
    outdated(theme, Some(now.since(as_of)).filter(|age| *age >= current_for))
}

/// Like [`age`], for an age from [`kr_monitor::state::age`].
pub fn outdated(theme: Theme, age: Option<Duration>) -> Span<'static> {
    age.map(|age| theme.span(format!(" {} old", format::span(age)), Tone::Warn)).unwrap_or_default()
}

/// Like [`outdated`], in parentheses, for a value within running text.
pub fn outdated_remark(theme: Theme, age: Option<Duration>) -> Span<'static> {
    age.map(|age| theme.span(format!(" ({} old)", format::seconds(age)), Tone::Warn)).unwrap_or_default()
}

/// Wraps a line at spaces to fit the width. Continuation lines are indented. The line is never broken at a [`TIE`].
pub fn wrap(line: impl Into<Line<'static>>, width: u16, indent: usize) -> Vec<Line<'static>> {
    let line = line.into();
    let width = usize::from(width).max(indent + 8);
    let mut lines = if line.width() <= width { vec![line] } else { break_at_spaces(&line, width, indent) };
    for span in lines.iter_mut().flat_map(|line| &mut line.spans).filter(|span| span.content.contains(TIE)) {
        span.content = span.content.replace(TIE, " ").into();
    }
    lines
}

fn break_at_spaces(line: &Line<'_>, width: usize, indent: usize) -> Vec<Line<'static>> {
    let pieces: Vec<(&str, Style)> = line
        .iter()
        .flat_map(|span| span.content.split_inclusive(' ').map(|piece| (piece, span.style)))
        .collect();
    let mut rows = WrappedRows { lines: Vec::new(), spans: Vec::new(), used: 0, width, indent };
    // A word may consist of several pieces with different styles. It ends with a space.
    for word in pieces.split_inclusive(|(piece, _)| piece.ends_with(' ')) {
        let columns: usize = word.iter().map(|(piece, _)| columns_of(piece.trim_end_matches(' '))).sum();
        if columns > 0 && rows.used > indent && rows.used + columns > width {
            rows.end_row();
        }
        let is_too_long = columns > width - indent;
        word.iter().for_each(|(piece, style)| rows.put(piece, *style, is_too_long));
    }
    rows.end_row();
    rows.lines
}

/// Rows of a line while it is wrapped.
struct WrappedRows {
    lines: Vec<Line<'static>>,
    spans: Vec<Span<'static>>,
    used: usize,
    width: usize,
    indent: usize,
}

impl WrappedRows {
    /// Ends the row. Trailing blanks are removed, because they might not fit.
    fn end_row(&mut self) {
        while let Some(last) = self.spans.last_mut() {
            let length = last.content.trim_end_matches(' ').len();
            last.content.to_mut().truncate(length);
            if length > 0 {
                break;
            }
            self.spans.pop();
        }
        self.lines.push(std::mem::replace(&mut self.spans, vec![" ".repeat(self.indent).into()]).into());
        self.used = self.indent;
    }

    /// Appends text. If it is longer than a row, it continues in the next one.
    fn put(&mut self, text: &str, style: Style, is_too_long: bool) {
        if !is_too_long {
            return self.add(text, style);
        }
        for character in text.chars() {
            if self.used + character.width().unwrap_or(0) > self.width && character != ' ' {
                self.end_row();
            }
            self.add(character.encode_utf8(&mut [0; 4]), style);
        }
    }

    fn add(&mut self, text: &str, style: Style) {
        self.used += columns_of(text);
        match self.spans.last_mut().filter(|last| last.style == style) {
            Some(last) => last.content.to_mut().push_str(text),
            None => self.spans.push(Span::styled(text.to_owned(), style)),
        }
    }
}

/// Shortens a line to a width. The last column then contains the mark, unless only blanks were cut off.
pub fn fit(mut line: Line<'static>, width: u16, mark: &str) -> Line<'static> {
    if line.iter().map(|span| columns_of(&span.content)).sum::<usize>() <= usize::from(width)
        || columns_of(line.to_string().trim_end()) <= usize::from(width)
    {
        return line;
    }
    let mut room = width;
    for (index, span) in line.spans.iter_mut().enumerate() {
        let columns = columns_of(&span.content);
        if columns >= usize::from(room) {
            span.content = cut(&span.content, room, mark).into();
            line.spans.truncate(index + 1);
            break;
        }
        room -= columns as u16;
    }
    line
}

/// Returns the start of a text followed by the mark, within a width.
fn cut(text: &str, room: u16, mark: &str) -> String {
    let mut used = 0;
    let fits = |character: &char| {
        used += character.width().unwrap_or(0);
        used < usize::from(room)
    };
    let start: String = text.chars().take_while(fits).collect();
    if room == 0 { start } else { start + mark }
}

/// Escapes text and shortens it to a width. The last column then contains the mark.
pub fn shorten<'a>(text: &'a str, room: u16, mark: &str) -> Cow<'a, str> {
    let text = escaped(text.into());
    if columns_of(&text) <= usize::from(room) { text } else { cut(&text, room, mark).into() }
}

/// Escapes a name and shortens it in the middle, because related names often start alike and differ at the end.
pub fn shorten_middle<'a>(name: &'a str, room: u16, mark: &str) -> Cow<'a, str> {
    let safe = escaped(name.into());
    if columns_of(&safe) <= usize::from(room) || room < 5 {
        return shorten(name, room, mark);
    }
    let tail = tail(&safe, (room - 1) / 2);
    (cut(&safe, room - columns_of(tail) as u16, mark) + tail).into()
}

/// Returns the end of a text that fits a width.
pub fn tail(text: &str, room: u16) -> &str {
    let mut used = 0;
    let fitting = text.char_indices().rev().take_while(|(_, character)| {
        used += character.width().unwrap_or(0);
        used <= usize::from(room)
    });
    &text[fitting.last().map_or(text.len(), |(at, _)| at)..]
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::theme::{Glyphs, Palette};

    const THEME: Theme = Theme { palette: Palette::Dark, glyphs: Glyphs::Ascii, has_256: true };

    fn texts(lines: &[Line<'_>]) -> Vec<String> {
        lines.iter().map(ToString::to_string).collect()
    }

    #[test]
    fn long_text_is_shortened_with_a_mark() {
        assert_eq!(shorten("orders", 6, "~"), "orders");
        assert_eq!(shorten("orders", 4, "~"), "ord~");
        assert_eq!(shorten("日本語", 4, "~"), "日~");
        assert_eq!(shorten("orders", 0, "~"), "");
    }

    #[test]
    fn line_is_marked_if_more_than_blanks_are_cut_off() {
        let fitted = |last: &str, width| fit(THEME.dim("lag 1") + THEME.plain(last), width, "~").to_string();
        assert_eq!(fitted(",204", 9), "lag 1,204");
        assert_eq!(fitted(",204", 8), "lag 1,2~");
        assert_eq!(fitted(",204", 5), "lag ~");
        assert_eq!(fitted("   ", 5).trim_end(), "lag 1");
    }

    #[test]
    fn name_is_shortened_in_the_middle() {
        assert_eq!(shorten_middle("orders", 6, "~"), "orders");
        assert_eq!(shorten_middle("acme.events.customer.v2-17", 15, "~"), "acme.ev~r.v2-17");
        assert_eq!(shorten_middle("日本語日本語", 9, "~"), "日本~本語");
        assert_eq!(shorten_middle("orders", 4, "~"), "ord~");
        assert_eq!(shorten_middle("orders", 0, "~"), "");
    }

    #[test]
    fn long_line_is_wrapped_at_spaces_and_indented() {
        let lines = wrap(THEME.plain("2 the same batch took b2 out of 1,000 ISRs"), 24, 2);
        assert_eq!(texts(&lines), ["2 the same batch took b2", "  out of 1,000 ISRs"]);
        assert_eq!(texts(&wrap(THEME.plain("0123456789abc"), 10, 2)), ["0123456789", "  abc"]);
    }

    #[test]
    fn line_is_not_wrapped_at_a_tie() {
        let line = |mark| THEME.plain("ISR 1,2  min 2  ") + THEME.dim(format!("HW{TIE}")) + THEME.plain(mark);
        assert_eq!(texts(&wrap(line("9,412"), 20, 1)), ["ISR 1,2  min 2", " HW 9,412"]);
        // One column is missing, because the tie has a width as well.
        assert_eq!(wrap(line("9"), 19, 1).len(), 2);
    }

    #[test]
    fn only_an_outdated_value_has_an_age() {
        assert_eq!(age(THEME, Time(9_999), Time(0)).content, "");
        assert_eq!(age(THEME, Time(224_000), Time(0)).content, " 3m44s old");
    }
}
