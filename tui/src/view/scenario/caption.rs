//! Pane with one step of a scenario: its instruction, its caption, and the step that Enter begins.

use kr_monitor::format;
use kr_monitor::lab::scenario::{ScenarioProgress, StepProgress, StepState};
use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::style::Stylize;
use ratatui::text::{Line, Span};

use super::picture::BORDERED_ROWS_MIN;
use crate::layout::PANE_MARGIN;
use crate::theme::{Part, Theme, Tone};
use crate::view::text::wrap;
use crate::view::widgets::{Pane, paragraph};

/// Length of the longest captions, with the blanks that wrapping adds.
const CAPTION_LENGTH: u16 = 240;
/// Height of the page from which the pane has a row for the remark.
const TALL: u16 = 26;

/// Draws the step with this index at the top of the page, and returns the height of the pane. Only a caption of unusual
/// length or a very small page changes that height.
pub fn draw(
    frame: &mut Frame<'_>,
    theme: Theme,
    pane: Pane,
    (progress, index): (&ScenarioProgress, usize),
    page: Rect,
) -> u16 {
    let step = &progress.steps[index];
    let width = page.inner(PANE_MARGIN).width.max(1);
    let borders = 2 * PANE_MARGIN.vertical;

    let mut lines = wrap(mark(theme, &step.state) + theme.plain(&step.instruction).bold(), width, 2);
    lines.extend(wrap(outcome(theme, step), width, 0));
    let usual = borders + 1 + CAPTION_LENGTH.div_ceil(width) + u16::from(page.height >= TALL);
    let usual = usual.min(page.height.saturating_sub(BORDERED_ROWS_MIN));
    let height = usual.max(borders + lines.len() as u16).min(page.height);

    if let (Some(remark), StepState::Done(_)) = (step.remark, &step.state) {
        let remark = wrap(theme.dim(remark).italic(), width, 0);
        if lines.len() + remark.len() + usize::from(borders) <= usize::from(height) {
            lines.extend(remark);
        }
    }

    let position = format!("step {} of {}", index + 1, progress.steps.len());
    let position = if index == progress.current {
        theme.dim(position)
    } else {
        theme.span(format!(" earlier: {position} "), Part::Past)
    };
    let pane = pane.note(position).remark(offer(theme, progress, index)).focused(true);
    let inner = pane.draw(frame, Rect { height, ..page });
    paragraph(frame, theme, inner, lines, 0);
    height
}

/// Returns the effect of Enter after a step that is done.
fn offer(theme: Theme, progress: &ScenarioProgress, index: usize) -> Line<'static> {
    let text = match (&progress.steps[index].state, progress.next_step()) {
        _ if index < progress.current => format!("Show step {}.", index + 2),
        (StepState::Done(_), Some(next)) => next.instruction.clone(),
        (StepState::Done(_), None) => "Leave, and delete the temporary cluster.".to_owned(),
        _ => return Line::default(),
    };
    theme.span("enter: ", Part::Key) + theme.plain(text)
}

fn mark(theme: Theme, state: &StepState) -> Span<'static> {
    let (symbol, tone) = match state {
        StepState::Pending | StepState::Waiting { .. } => (theme.symbols().head_right, Tone::Leader),
        StepState::Failed(_) => ("!", Tone::Bad),
        StepState::Done(_) => (theme.symbols().done, Tone::Good),
    };
    theme.span(format!("{symbol} "), tone)
}

/// Returns the caption of a step, or the event that it waits for, or its error.
fn outcome(theme: Theme, step: &StepProgress) -> Span<'static> {
    match &step.state {
        StepState::Pending => Span::default(),
        StepState::Waiting { awaited, waited, is_overdue: false, .. } => match waited.as_secs() {
            0 => theme.dim(format!("Waiting for {awaited}.")),
            seconds => theme.dim(format!("Waiting for {awaited}. {seconds}s")),
        },
        StepState::Waiting { awaited, waited, hindrance, .. } => {
            let waited = format::seconds(*waited);
            let hindrance = hindrance.as_ref().map(|error| format!(" ({error})")).unwrap_or_default();
            theme.span(
                format!("Waited {waited} for {awaited}, but that has not happened{hindrance}."),
                Tone::Warn,
            )
        }
        StepState::Failed(error) => theme.span(format!("This step has failed: {error}."), Tone::Warn),
        StepState::Done(caption) => theme.plain(caption),
    }
}
