//! Page of the Lab while a scenario plays: one step with its caption, and the picture of the cluster at that step.
//!
//! ```text
//! ╭─ The zombie controller ─────────────────────────── step 2 of 4 ─╮
//! │ ✓ Cut controller 1 off from the others.                         │
//! │ They heard nothing from it, and elected controller 2 in ...     │
//! ╰─ enter: Connect it again. ──────────────────────────────────────╯
//! ╭─ Metadata log ─────────────── epoch 1 ──────── epoch 2 ─────────╮
//! │ controller 1  active, cut off ▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇  112    ┊       │
//! │ controller 2  active          ▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇▄▄▄▄▄▄▄▄▄┊ 141   │
//! ╰───────────────────────────────┴ 0 ── high watermark 141 ▲───────╯
//!  probe with acks=all  412 acknowledged  0 lost
//! ```

mod caption;
mod picture;

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Span;

use super::text::wrap;
use super::widgets::{Pane, paragraph};
use crate::layout::below;
use crate::model::scenario::{ScenarioPhase, ScenarioRun};
use crate::theme::{Theme, Tone};

const PREPARING: &str = "Starting a temporary cluster. The scenario does not touch your own cluster.";

/// Draws the page.
pub fn draw(frame: &mut Frame<'_>, theme: Theme, run: &ScenarioRun, area: Rect) {
    let pane = Pane::new(theme, run.id.title());
    let progress = match &run.phase {
        ScenarioPhase::Playing(progress) => progress,
        ScenarioPhase::Preparing => {
            return draw_text(frame, theme, pane, theme.dim(PREPARING), area);
        }
        ScenarioPhase::Leaving => return draw_text(frame, theme, pane, theme.dim("Cleaning up"), area),
        ScenarioPhase::Failed(error) => {
            return draw_text(frame, theme, pane, theme.span(error, Tone::Bad), area);
        }
    };

    let shown = run.shown_index().unwrap_or(progress.current);
    let caption_rows = caption::draw(frame, theme, pane, (progress, shown), area);
    picture::draw(frame, theme, &progress.steps[shown].picture, below(area, caption_rows));
}

fn draw_text(frame: &mut Frame<'_>, theme: Theme, pane: Pane, text: Span<'static>, area: Rect) {
    let inner = pane.draw(frame, area);
    paragraph(frame, theme, inner, wrap(text, inner.width, 0), 0);
}
