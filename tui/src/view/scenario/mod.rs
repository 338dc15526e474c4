//! Page of the Lab while a scenario plays: its steps with their captions, the live state of its cluster, and the probes.
//!
//! ```text
//! ╭─ The zombie controller ─────────────────────────── step 2 of 4 ─╮
//! │ ✓ Create the topic kr-lab, and write 100 records per second.    │
//! │ ✓ Freeze controller 1, as a long garbage collection would.      │
//! │   The others heard nothing from it, and after 0.6s ...          │
//! ╰─────────────────────────────────────────────────────────────────╯
//! ╭─ Controllers ─────────────────╮╭─ kr-lab-0, leader epoch 0 ─────╮
//! │ 1  epoch 1  active→frozen     ││ broker 2  ● leader             │
//! ╰───────────────────────────────╯╰────────────────────────────────╯
//!  acks=all  412 acknowledged  0 lost
//! ```

mod live;
mod steps;

use kr_monitor::lab::scenario::StepState;
use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};
use ratatui::text::Span;

use super::text::wrap;
use super::widgets::{Pane, paragraph};
use crate::model::Model;
use crate::model::scenario::{ScenarioPhase, ScenarioRun};
use crate::theme::{Theme, Tone};

/// Height that the steps keep on the smallest screen, with their border. A caption is more important than the live panes.
const STEP_ROWS_MIN: u16 = 11;

/// Draws the page.
pub fn draw(frame: &mut Frame<'_>, theme: Theme, run: &ScenarioRun, area: Rect) {
    let pane = Pane::new(theme, run.id.title());
    let progress = match &run.phase {
        ScenarioPhase::Playing(progress) => progress,
        ScenarioPhase::Preparing => {
            return draw_text(frame, theme, pane, theme.dim("Preparing the cluster"), area);
        }
        ScenarioPhase::Leaving => return draw_text(frame, theme, pane, theme.dim("Cleaning up"), area),
        ScenarioPhase::Failed(error) => {
            return draw_text(frame, theme, pane, theme.span(error, Tone::Bad), area);
        }
    };

    let live_rows = live::height(progress);
    let live_rows = if area.height >= STEP_ROWS_MIN + live_rows { live_rows } else { 0 };
    let [steps, live] = Layout::vertical([Constraint::Fill(1), Constraint::Length(live_rows)]).areas(area);

    steps::draw(frame, theme, pane, progress, steps);
    if !live.is_empty() {
        live::draw(frame, theme, progress, live);
    }
}

/// Returns true if the page shows a step that is done.
pub fn is_step_done(model: &Model) -> bool {
    let progress = model.shown_scenario().and_then(ScenarioRun::progress);
    progress.is_some_and(|progress| matches!(progress.current_step().state, StepState::Done(_)))
}

fn draw_text(frame: &mut Frame<'_>, theme: Theme, pane: Pane, text: Span<'static>, area: Rect) {
    let inner = pane.draw(frame, area);
    paragraph(frame, theme, inner, wrap(text, inner.width, 0), 0);
}
