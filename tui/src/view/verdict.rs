//! First lines of the overview.
//!
//! ```text
//!  ! Not healthy: broker 2 is down  182 partitions under-replicated, none offline
//!    11:58:03 broker 2 fenced → 61 leaders moved → 182 ISRs shrank
//! ```

use kr_health::Outcome;
use kr_monitor::format;
use kr_monitor::snapshot::throughput::WriteUnit;
use kr_monitor::state::ClusterState;
use ratatui::Frame;
use ratatui::layout::{Margin, Rect};
use ratatui::style::Style;
use ratatui::text::{Line, Span};

use super::widgets::paragraph;
use crate::model::incident::Incident;
use crate::model::verdict::{Phrase, SEPARATOR, Verdict};
use crate::model::{Model, overview};
use crate::theme::Theme;

/// Gap after the headline, and indent of the further lines.
const GAP: &str = "  ";
const DETAILS_HINT: &str = "press A for details";

/// Draws the verdict. The traffic and the hint appear only where there is room.
pub fn draw(frame: &mut Frame<'_>, model: &Model, area: Rect) {
    let theme = model.theme;
    let cluster = model.cluster_state();
    let verdict = Verdict::new(model);
    let area = area.inner(Margin::new(1, 0));
    let width = usize::from(area.width);

    let mut first = Line::from(headline(theme, &verdict));
    first.extend(joined(theme, &verdict.counts));
    for extra in cluster.ignored().into_iter().chain(traffic(cluster)) {
        let extra = theme.plain(format!("{SEPARATOR}{extra}"));
        if first.width() + extra.width() > width {
            break;
        }
        first.push_span(extra);
    }

    let mut lines = vec![first];
    // A further alarm matters more than the chain.
    let has_room_for_chain = area.height > 1 + u16::from(!verdict.remarks.is_empty());
    if has_room_for_chain {
        lines.extend(chain(model, &verdict.incident, width));
    }
    if !verdict.remarks.is_empty() {
        lines.push(joined(theme, &verdict.remarks).into());
    }
    lines.truncate(usize::from(area.height));

    let has_details = !model.causes().is_empty() || !verdict.remarks.is_empty();
    let has_room = |line: &&mut Line<'_>| line.width() + GAP.len() + DETAILS_HINT.len() <= width;
    if has_details && let Some(line) = lines.iter_mut().find(has_room) {
        let room = width - line.width();
        line.push_span(theme.dim(format!("{DETAILS_HINT:>room$}")));
    }
    paragraph(frame, theme, area, lines, 0);
}

/// Returns the steps of an incident after the time of the first one. A short line keeps the cause and the latest steps.
fn chain(model: &Model, incident: &Incident, width: usize) -> Option<Line<'static>> {
    let theme = model.theme;
    let cluster = model.cluster_state();
    let ((began, cause), later) = incident.steps.split_first()?;
    let without = |skipped: usize| {
        let gap = (skipped > 0).then_some(theme.symbols().cut);
        let texts = gap.into_iter().chain(later[skipped..].iter().map(|(_, text)| text.as_str()));

        let time = theme.dim(format!("{GAP}{} ", cluster.zone.moment(*began, cluster.now)));
        let mut line = time + theme.plain(cause);
        for text in texts {
            line.extend([theme.dim(format!(" {} ", theme.symbols().arrow)), theme.plain(text)]);
        }
        line
    };

    Some(
        (0..later.len())
            .map(without)
            .find(|line| line.width() <= width)
            .unwrap_or_else(|| without(later.len())),
    )
}

fn headline(theme: Theme, verdict: &Verdict) -> Span<'static> {
    let mark = match verdict.outcome {
        Outcome::NotHealthy => "!",
        Outcome::Unknown => "?",
        _ => theme.symbols().bullet,
    };
    let (text, tone) = &verdict.headline;
    theme.span(format!("{mark} {text}"), *tone).patch_style(Style::new().bold())
}

fn joined(theme: Theme, phrases: &[Phrase]) -> Vec<Span<'static>> {
    let mut spans = Vec::new();
    for (text, tone) in phrases {
        let before = if spans.is_empty() { GAP } else { SEPARATOR };
        spans.extend([theme.plain(before), theme.span(text, *tone)]);
    }
    spans
}

/// Formats the writes of producers as `1,200 records/s` and `600 KiB/s`, as far as they are known.
fn traffic(cluster: &ClusterState) -> Vec<String> {
    let bound = |is_complete: bool| if is_complete { "" } else { ">" };
    let Some(records) = overview::write_rate(cluster, WriteUnit::Records) else { return Vec::new() };

    let mut rates =
        vec![format!("{}{} records/s", bound(records.is_complete), format::per_second(records.per_second))];
    if let Some(bytes) = overview::write_rate(cluster, WriteUnit::Bytes) {
        rates.push(format!("{}{}/s", bound(bytes.is_complete), format::bytes(bytes.per_second as u64)));
    }
    rates
}
