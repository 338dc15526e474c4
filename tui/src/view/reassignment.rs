//! Line of the overview with the progress of a running reassignment.
//!
//! ```text
//!  Moving 5 partitions ━━━━━━──────── 42% of 21.0 MiB, 2m04s left at 100 KiB/s
//! ```

use kr_monitor::format;
use kr_monitor::snapshot::UnknownReason;
use kr_monitor::snapshot::move_sizes::ReassignmentProgress;
use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::{Line, Span};

use super::{text, widgets};
use crate::model::Model;
use crate::theme::Tone;

/// Indent that aligns the line with the text of the verdict.
const INDENT: u16 = 3;
/// Width that the bar leaves for the figures, so that it keeps its length while they change.
const FIGURES_WIDTH: u16 = 46;
/// Maximum width of the bar.
const BAR_WIDTH_MAX: u16 = 40;

/// Draws the line.
pub fn draw(frame: &mut Frame<'_>, model: &Model, area: Rect) {
    let theme = model.theme;
    let cluster = model.cluster_state();
    let mut area = right_of(area, INDENT);
    let label = format!("Moving {}", format::counted(cluster.reassignments().len() as i64, "partition"));

    let line = match cluster.reassignment_progress() {
        Ok(progress) => {
            let label_width = label.len() as u16;
            let width =
                area.width.saturating_sub(FIGURES_WIDTH).clamp(label_width, label_width + BAR_WIDTH_MAX);
            widgets::progress(frame, theme, Rect { width, ..area }, percent(progress) as f64 / 100.0, &label);
            area = right_of(area, width + 1);
            figures(model, progress, area.width)
        }
        Err(reason) => Line::from(vec![theme.plain(format!("{label}  ")), why_unknown(model, &reason)]),
    };
    frame.render_widget(text::fit(line, area.width, theme.symbols().cut), area);
}

fn right_of(area: Rect, columns: u16) -> Rect {
    Rect { x: area.x + columns, width: area.width.saturating_sub(columns), ..area }
}

fn percent(progress: &ReassignmentProgress) -> u64 {
    progress.done.saturating_mul(100).checked_div(progress.total).unwrap_or(100)
}

/// Returns the copied share and the remaining time, and as many details as fit.
fn figures(model: &Model, progress: &ReassignmentProgress, width: u16) -> Line<'static> {
    let theme = model.theme;
    let mut details = Vec::new();
    let outlook = match progress.estimate {
        _ if model.cluster_state().is_throttle_too_low() => theme.span("throttle too low !", Tone::Warn),
        _ if progress.done == progress.total => theme.plain("waiting for the ISR"),
        Some(estimate) => {
            details.push(format!(" at {}/s", format::bytes(estimate.rate)));
            theme.plain(format!("{} left", format::seconds(estimate.time_left)))
        }
        None => theme.dim("time left ?"),
    };
    details.push(format!("; {}", progress.slowest));

    let share = theme.plain(format!("{}% of {}, ", percent(progress), format::bytes(progress.total)));
    let mut line = Line::from(vec![share, outlook]);
    for detail in details {
        if line.width() + text::columns_of(&detail) <= usize::from(width) {
            line.push_span(theme.dim(detail));
        }
    }
    line
}

fn why_unknown(model: &Model, reason: &UnknownReason) -> Span<'static> {
    let theme = model.theme;
    let is_past = model.frozen.is_some() || model.playback.replay.is_some();
    match reason {
        UnknownReason::NotAsked if is_past => theme.dim("progress not recorded"),
        UnknownReason::NotAsked => theme.dim("progress ?"),
        UnknownReason::Unreachable(_) => theme.span(reason.to_string(), Tone::Warn),
        _ => theme.dim(format!("progress ? ({reason})")),
    }
}
