//! Panes and windows, and the text in them.

use ratatui::Frame;
use ratatui::layout::{Constraint, Margin, Rect};
use ratatui::style::Style;
use ratatui::text::{Line, Span};
use ratatui::widgets::{Block, Clear, Paragraph, Scrollbar, ScrollbarOrientation, ScrollbarState};

use crate::layout::{PANE_MARGIN, below};
use crate::theme::{Part, Theme};
use crate::view::text::{fit, tail};

/// Width of the two corners of a border.
const CORNERS_WIDTH: u16 = 2;
/// Width of the rules and blanks around a label.
const LABEL_PADDING: u16 = 4;
/// Width of the start of the title, which a note never displaces.
const TITLE_WIDTH_MIN: usize = 6;

/// Border with a title.
#[derive(Clone, Debug)]
pub struct Pane {
    theme: Theme,
    title: Line<'static>,
    note: Line<'static>,
    tip: &'static str,
    remark: Line<'static>,
    hint: String,
    is_focused: bool,
}

impl Pane {
    /// Creates a pane.
    pub fn new(theme: Theme, title: impl Into<String>) -> Self {
        let title = theme.line(title, Part::Title);
        Self {
            theme,
            title,
            note: Line::default(),
            tip: "",
            remark: Line::default(),
            hint: String::new(),
            is_focused: false,
        }
    }

    /// Appends text in another style to the title.
    pub fn subtitle(mut self, span: Span<'static>) -> Self {
        self.title.push_span(span);
        self
    }

    /// Sets the text at the top right, such as the age of the content. It may displace the end of the title.
    pub fn note(self, note: impl Into<Line<'static>>) -> Self {
        Self { note: note.into(), ..self }
    }

    /// Sets ASCII text for the top right. It is left out if there is a note, or if it would shorten the title.
    pub fn tip(self, tip: &'static str) -> Self {
        Self { tip, ..self }
    }

    /// Sets the text at the bottom left. It may displace the hint.
    pub fn remark(self, remark: Line<'static>) -> Self {
        Self { remark, ..self }
    }

    /// Sets the text at the bottom right.
    pub fn hint(self, hint: impl Into<String>) -> Self {
        Self { hint: hint.into(), ..self }
    }

    /// Highlights the border if the pane receives the keys.
    pub fn focused(self, is_focused: bool) -> Self {
        Self { is_focused, ..self }
    }

    /// Draws the border with title and note at the top, and remark and hint at the bottom. The tip appears only without
    /// a note. Tip and hint are left out if they do not fit beside the other label. Returns the area for the content.
    pub fn draw(self, frame: &mut Frame<'_>, area: Rect) -> Rect {
        let theme = self.theme;
        let symbols = theme.symbols();
        let border = theme.part(if self.is_focused { Part::Focus } else { Part::Rule });
        // A label has a blank on both sides, and keeps its distance from the corners.
        let label = |line: Line<'static>, room: u16| {
            let mut spans = fit(line, room, symbols.cut).spans;
            let rule = Span::styled(symbols.border.horizontal_top, border);
            if !spans.first().is_some_and(|first| first.content.starts_with(' ')) {
                spans.insert(0, " ".into());
            }
            spans.insert(0, rule.clone());
            spans.extend([" ".into(), rule]);
            Line::from(spans).style(Style::reset())
        };

        let mut block = Block::bordered().border_set(symbols.border).border_style(border);
        let mut room = area.width.saturating_sub(CORNERS_WIDTH + LABEL_PADDING);
        let fits_beside = |other_width: usize, text: &str, room: u16| {
            other_width + text.len() + usize::from(LABEL_PADDING) <= usize::from(room)
        };

        let remark_width = self.remark.width();
        if remark_width > 0 {
            block = block.title_bottom(label(self.remark, room));
        }
        if !self.hint.is_empty() && (remark_width == 0 || fits_beside(remark_width, &self.hint, room)) {
            block = block.title_bottom(label(theme.dim(self.hint).into(), room).right_aligned());
        }

        if self.note.width() > 0 {
            let reserved_for_title = self.title.width().min(TITLE_WIDTH_MIN) as u16 + LABEL_PADDING;
            let note = label(self.note, room.saturating_sub(reserved_for_title));
            room = room.saturating_sub(note.width() as u16);
            block = block.title_top(note.right_aligned());
        } else if !self.tip.is_empty() && fits_beside(self.title.width(), self.tip, room) {
            block = block.title_top(label(theme.dim(self.tip).into(), room).right_aligned());
        }

        frame.render_widget(block.title_top(label(self.title, room)), area);
        area.inner(PANE_MARGIN)
    }
}

/// Draws an empty window in the middle of the screen, with a title and a hint about its keys. Returns its inner area.
/// The page behind it fades. It never covers the header, which marks the past and a protected context.
pub fn window(
    frame: &mut Frame<'_>,
    theme: Theme,
    (width, height): (u16, u16),
    title: &str,
    hint: &str,
) -> Rect {
    let page = below(frame.area(), 1);
    frame.buffer_mut().set_style(page, Style::reset().patch(theme.part(Part::Rule)));
    let area = page.centered(Constraint::Length(width), Constraint::Length(height));
    frame.render_widget(Clear, area);
    Pane::new(theme, title).hint(hint).focused(true).draw(frame, area)
}

/// Draws lines starting at index `top`, or the last ones if there are fewer.
pub fn paragraph(frame: &mut Frame<'_>, theme: Theme, area: Rect, lines: Vec<Line<'static>>, top: usize) {
    let height = usize::from(area.height);
    let total = lines.len();
    let top = top.min(total.saturating_sub(height));
    let visible = lines.into_iter().skip(top).take(height);
    let visible: Vec<Line<'_>> = visible.map(|line| fit(line, area.width, theme.symbols().cut)).collect();
    frame.render_widget(Paragraph::new(visible), area);
    scrollbar(frame, theme, area, top, total);
}

/// Draws lines and highlights one of them. Scrolls so that it is visible.
pub fn menu(frame: &mut Frame<'_>, theme: Theme, area: Rect, lines: Vec<Line<'static>>, cursor: usize) {
    let top = (cursor + 1).saturating_sub(usize::from(area.height));
    let is_visible = cursor < lines.len() && !area.is_empty();
    paragraph(frame, theme, area, lines, top);
    if is_visible {
        let row = Rect { y: area.y + (cursor - top) as u16, height: 1, ..area }.outer(Margin::new(1, 0));
        frame.render_widget(Span::raw(theme.symbols().cursor), row);
        frame.buffer_mut().set_style(row, theme.part(Part::Cursor));
    }
}

/// Returns a prompt and typed text with a caret. If the text is too long, its end is shown.
pub fn input_line(theme: Theme, prompt: &str, input: &str, width: u16) -> Line<'static> {
    let prompt = theme.span(prompt, Part::Key);
    let input = theme.plain(input);
    let input = theme.plain(tail(&input.content, width.saturating_sub(prompt.width() as u16 + 1)));
    prompt + input + theme.span(theme.symbols().caret, Part::Key)
}

/// Draws a scrollbar on the border beside the inner area of a pane, unless all rows are visible.
pub fn scrollbar(frame: &mut Frame<'_>, theme: Theme, inner: Rect, top: usize, total: usize) {
    let height = usize::from(inner.height);
    let area = Rect { x: inner.right() + 1, width: 1, ..inner }.intersection(frame.area());
    if total <= height || area.is_empty() {
        return;
    }
    let scrollbar = Scrollbar::new(ScrollbarOrientation::VerticalRight)
        .begin_symbol(None)
        .end_symbol(None)
        .track_symbol(None)
        .thumb_symbol(theme.symbols().thumb)
        .thumb_style(theme.part(Part::Key));
    let mut state = ScrollbarState::new(total - height + 1).viewport_content_length(height).position(top);
    frame.render_stateful_widget(scrollbar, area, &mut state);
}
