//! Pane with the steps of a scenario. The current step is always complete, and the others get the rows that remain.

use std::cmp::Reverse;

use kr_monitor::format;
use kr_monitor::lab::scenario::{ScenarioProgress, StepProgress, StepState};
use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::style::Stylize;
use ratatui::text::{Line, Span};

use crate::theme::{Part, Theme, Tone};
use crate::view::text::wrap;
use crate::view::widgets::{Pane, paragraph};

/// Width of the mark before an instruction, with its blank.
const INDENT: usize = 2;

/// Importance of a block, least important first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    EarlierDetail,
    OtherInstruction,
    CurrentDetail,
    NextInstruction,
    Current,
}

/// Lines that are shown or left out together.
struct Block {
    rank: Rank,
    /// Distance from the current step.
    distance: usize,
    lines: Vec<Line<'static>>,
}

/// Draws the pane.
pub fn draw(frame: &mut Frame<'_>, theme: Theme, pane: Pane, progress: &ScenarioProgress, area: Rect) {
    let place = match progress.temporary_because {
        Some(_) => theme.line(format!("on the temporary cluster {}", progress.cluster), Tone::Note),
        None => theme.line(format!("on cluster {}", progress.cluster), Tone::Dim),
    };
    let position = format!("step {} of {}", progress.current + 1, progress.steps.len());
    let inner = pane.note(theme.dim(position)).remark(place).draw(frame, area);

    let mut blocks = blocks(theme, progress, inner.width);
    while blocks.iter().map(|block| block.lines.len()).sum::<usize>() > usize::from(inner.height) {
        let optional = blocks.iter().enumerate().filter(|(_, block)| block.rank != Rank::Current);
        let Some((index, _)) = optional.min_by_key(|(_, block)| (block.rank, Reverse(block.distance))) else {
            break;
        };
        blocks.remove(index);
    }
    paragraph(frame, theme, inner, blocks.into_iter().flat_map(|block| block.lines).collect(), 0);
}

fn blocks(theme: Theme, progress: &ScenarioProgress, width: u16) -> Vec<Block> {
    let is_done = matches!(progress.current_step().state, StepState::Done(_));
    let offer = |text: &str| theme.span("  enter: ", Part::Key) + theme.plain(text.to_owned());

    let mut blocks = Vec::new();
    if let Some(reason) = &progress.temporary_because {
        let text = format!("This scenario runs on a temporary cluster, because {reason}.");
        let rank = if progress.current == 0 { Rank::Current } else { Rank::EarlierDetail };
        blocks.push(Block {
            rank,
            distance: progress.current + 1,
            lines: wrap(theme.span(text, Tone::Note), width, 0),
        });
    }

    for (index, step) in progress.steps.iter().enumerate() {
        let distance = index.abs_diff(progress.current);
        let is_current = distance == 0;
        let is_next = is_done && index == progress.current + 1;
        let mut add = |rank, line: Line<'static>| {
            blocks.push(Block { rank, distance, lines: wrap(line, width, INDENT) })
        };

        if is_current {
            add(Rank::Current, mark(theme, &step.state) + theme.plain(&step.instruction).bold());
        } else if is_next {
            add(Rank::NextInstruction, offer(&step.instruction));
        } else {
            add(Rank::OtherInstruction, mark(theme, &step.state) + theme.dim(&step.instruction));
        }

        if let Some(text) = outcome(theme, step, is_current) {
            add(if is_current { Rank::Current } else { Rank::EarlierDetail }, indented(text));
        }
        if let (Some(sentence), StepState::Done(_), true) = (step.zookeeper, &step.state, is_current) {
            add(Rank::CurrentDetail, indented(theme.span(sentence, Tone::Dim).italic()));
        }
    }

    if is_done && progress.next_step().is_none() {
        blocks.push(Block {
            rank: Rank::NextInstruction,
            distance: 1,
            lines: vec![offer("Clean up and leave.")],
        });
    }
    blocks
}

fn indented(text: Span<'static>) -> Line<'static> {
    Span::raw(" ".repeat(INDENT)) + text
}

fn mark(theme: Theme, state: &StepState) -> Span<'static> {
    let (symbol, tone) = match state {
        StepState::Pending => (" ", Tone::Dim),
        StepState::Waiting { .. } => (theme.symbols().head_right, Tone::Leader),
        StepState::Failed(_) => ("!", Tone::Bad),
        StepState::Done(_) => (theme.symbols().done, Tone::Good),
    };
    theme.span(format!("{symbol} "), tone)
}

/// Returns the caption of a step that has begun, or the event that it waits for, or its error.
fn outcome(theme: Theme, step: &StepProgress, is_current: bool) -> Option<Span<'static>> {
    Some(match &step.state {
        StepState::Pending => return None,
        StepState::Waiting { awaited, is_overdue: false, .. } => theme.dim(format!("Waiting for {awaited}.")),
        StepState::Waiting { awaited, waited, hindrance, .. } => {
            let waited = format::seconds(*waited);
            let hindrance = hindrance.as_ref().map(|error| format!(" ({error})")).unwrap_or_default();
            theme.span(
                format!("Waited {waited} for {awaited}, but that has not happened{hindrance}."),
                Tone::Warn,
            )
        }
        StepState::Failed(error) => theme.span(format!("This step has failed: {error}."), Tone::Warn),
        StepState::Done(caption) if is_current => theme.plain(caption),
        StepState::Done(caption) => theme.dim(caption),
    })
}
