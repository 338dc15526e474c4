//! List of contexts for `:ctx`, and the colour that marks a context.

use ratatui::Frame;
use ratatui::layout::{Constraint, Layout};
use ratatui::style::{Color, Style};
use ratatui::text::Span;

use crate::model::Model;
use crate::model::contexts::{ContextColor, ContextPicker, ContextSummary};
use crate::theme::{Palette, Theme, Tone};

use super::text::wrap;
use super::widgets::{DataTable, Heading, input_line, paragraph, window};

/// Returns text in the colour of the displayed context, if it has one.
pub fn badge(model: &Model, text: &str) -> Option<Span<'static>> {
    Some(model.theme.plain(text).style(badge_style(model.theme, model.settings.color?)))
}

/// Returns the style of a badge in the colour of a context. Without colours, it is reversed and underlined.
fn badge_style(theme: Theme, color: ContextColor) -> Style {
    if theme.palette == Palette::Mono {
        return Style::reset().bold().underlined().reversed();
    }
    // Indexed colours do not depend on the terminal's scheme, so the contrast is certain.
    let (index, basic, is_light) = match color {
        ContextColor::Red => (160, Color::Red, false),
        ContextColor::Yellow => (220, Color::Yellow, true),
        ContextColor::Green => (28, Color::Green, false),
        ContextColor::Blue => (26, Color::Blue, false),
        ContextColor::Magenta => (127, Color::Magenta, false),
        ContextColor::Cyan => (44, Color::Cyan, true),
    };
    let (text, background) = match theme.has_256 {
        true => (Color::Indexed(if is_light { 16 } else { 231 }), Color::Indexed(index)),
        false => (if is_light { Color::Black } else { Color::White }, basic),
    };
    Style::reset().bold().fg(text).bg(background)
}

/// Draws the context picker: the filter input, a status message, and the matching contexts.
pub fn draw(frame: &mut Frame<'_>, model: &Model, picker: &ContextPicker) {
    let theme = model.theme;
    let width = frame.area().width.saturating_sub(2).min(100);
    let room = width.saturating_sub(4);

    let matching = picker.matching();
    let (message, tone) = match (&picker.connecting, &picker.error, &picker.contexts) {
        (Some(name), ..) => (format!("connecting to {name}; esc cancels"), Tone::Note),
        (_, Some(error), _) => (error.clone(), Tone::Bad),
        (.., None) => ("reading the configuration".to_owned(), Tone::Dim),
        _ if matching.is_empty() => {
            ("no matching context; `kr context add` creates one".to_owned(), Tone::Dim)
        }
        _ => (String::new(), Tone::Dim),
    };
    let mut lines = vec![input_line(theme, "> ", &picker.input, room)];
    lines.extend(wrap(theme.span(message, tone), room, 0));

    // The height follows all contexts, so that the window keeps its size while the user types.
    let list_rows = picker.contexts.as_ref().map_or(0, Vec::len).min(20);
    let height = (lines.len() + list_rows + 3) as u16;
    let inner =
        window(frame, theme, (width, height), "Contexts", "type to filter, enter switches, esc closes");
    let [head, list] =
        Layout::vertical([Constraint::Length(lines.len() as u16), Constraint::Fill(1)]).areas(inner);
    paragraph(frame, theme, head, lines, 0);

    let visible = usize::from(list.height.saturating_sub(1));
    let top = (picker.cursor + 1).saturating_sub(visible);
    let rows = matching.iter().skip(top).take(visible).map(|context| cells(model, context)).collect();
    let headings =
        vec![Heading::left("NAME").names(), Heading::left("STATUS"), Heading::left("BROKERS").growing()];
    DataTable::new(theme, headings, rows)
        .scrolled(top, matching.len())
        .selected(Some(picker.cursor))
        .draw(frame, list);
}

fn cells(model: &Model, context: &ContextSummary) -> Vec<Span<'static>> {
    let theme = model.theme;
    let name = theme.plain(&context.name);
    let facts = [
        (context.name == model.settings.cluster, "current"),
        (context.is_protected, "protected"),
        (context.is_read_only, "read-only"),
        (context.is_dev, "dev"),
    ];
    let facts: Vec<&str> = facts.into_iter().filter_map(|(holds, word)| holds.then_some(word)).collect();
    vec![
        name.patch_style(context.color.map(|color| badge_style(theme, color)).unwrap_or_default()),
        theme.span(facts.join(", "), if context.is_protected { Tone::Warn } else { Tone::Plain }),
        theme.dim(&context.servers),
    ]
}
