//! Windows of the records page: the schemas of a record, and the selection of fields.

use kr_records::columns::{self, FieldSummary};
use kr_records::filter::RecordPath;
use kr_records::outline::{LineKind, OutlineLine};
use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;

use super::record_editor;
use super::record_pane::tone_of;
use super::text::{columns_of, section, shorten_middle, wrap};
use super::widgets::{input_line, menu, paragraph, scrollbar, window};
use crate::layout::below;
use crate::model::Model;
use crate::model::record_window::{FieldPicker, RecordWindow};
use crate::theme::{Part, Theme, Tone};

/// Width of the names in the selection of fields.
const NAME_WIDTH: u16 = 38;

/// Draws a window.
pub fn draw(frame: &mut Frame<'_>, model: &Model, shown: &RecordWindow) {
    let theme = model.theme;
    match shown {
        RecordWindow::Loading(_) => {
            let area = window(frame, theme, (50, 3), "Loading", "esc cancels");
            frame.render_widget(theme.dim("waiting for the cluster or its registry"), area);
        }
        RecordWindow::Text { title, lines, top } => text(frame, theme, title, lines, *top),
        RecordWindow::Fields(picker) => fields(frame, model, picker),
        RecordWindow::Editor(editor) => record_editor::draw(frame, model, editor),
    }
}

fn text(frame: &mut Frame<'_>, theme: Theme, title: &str, lines: &[OutlineLine], top: usize) {
    let width = frame.area().width.saturating_sub(4).min(100);
    let height_max = usize::from(frame.area().height.saturating_sub(6));
    let rows_from = |top: usize| {
        lines[top..].iter().flat_map(|line| rows(theme, line, width.saturating_sub(4))).take(height_max)
    };

    let height = rows_from(0).count();
    let top = if height < height_max { 0 } else { top };
    let area = window(frame, theme, (width, height as u16 + 2), title, "up and down scroll, esc closes");
    paragraph(frame, theme, area, rows_from(top).collect(), 0);
    scrollbar(frame, theme, area, top, lines.len());
}

fn rows(theme: Theme, line: &OutlineLine, width: u16) -> Vec<Line<'static>> {
    if line.kind == LineKind::Heading {
        return vec![section(theme, &line.text, width)];
    }
    let (name, rest) = line.text.split_at(line.name_length);
    wrap(
        theme.span(" ".repeat(line.indent) + name, Tone::Note) + theme.span(rest, tone_of(line.kind)),
        width,
        line.indent + 2,
    )
}

fn fields(frame: &mut Frame<'_>, model: &Model, picker: &FieldPicker) {
    let theme = model.theme;
    let (title, keys) = match picker.picked {
        Some(_) => ("Columns", "enter shows or hides, left right move, ctrl-r resets, esc closes"),
        None => ("Sort this page by", "enter sorts or reverses, ctrl-r sorts by time, esc closes"),
    };
    let area = window(frame, theme, (76, picker.fields.len().clamp(1, 14) as u16 + 3), title, keys);
    let mut input = input_line(theme, "> ", &picker.input, area.width);
    if picker.input.is_empty() {
        input.push_span(theme.dim("type a part of a name"));
    }
    paragraph(frame, theme, Rect { height: 1, ..area }, vec![input], 0);

    let lines: Vec<_> = picker.matches().iter().map(|field| field_line(theme, picker, field)).collect();
    if lines.is_empty() {
        return frame.render_widget(
            theme.dim("no such field in these records; a path such as value.a[0] works too"),
            below(area, 1),
        );
    }
    menu(frame, theme, below(area, 1), lines, picker.cursor);
}

fn field_line(theme: Theme, picker: &FieldPicker, field: &FieldSummary) -> Line<'static> {
    let mark = match picker.picked.as_ref().map(|picked| picked.iter().position(|path| *path == field.path)) {
        Some(Some(position)) => format!("[{}] ", position + 1),
        Some(None) => "[ ] ".to_owned(),
        None => String::new(),
    };
    let kind = if matches!(field.path, RecordPath::Header(_)) { "header " } else { "" };
    let name = format!("{mark}{kind}{}", columns::title(&field.path));
    let name = shorten_middle(&name, NAME_WIDTH, theme.symbols().cut);
    let blanks = " ".repeat(usize::from(NAME_WIDTH).saturating_sub(columns_of(&name)) + 2);
    theme.span(name, Part::Key) + theme.dim(blanks + &field.example)
}
