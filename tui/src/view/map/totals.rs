//! Totals of the map's columns: leaders, and replicas that are out of sync.

use super::painter::{MapPainter, number_within, symbol};
use crate::layout::map::{BrokerColumn, has_totals_first};
use crate::model::Model;
use crate::model::map::BrokerTotals;
use crate::model::placement::ReplicaRole::{Leader, OutOfSync};
use crate::theme::Tone;

/// Draws the number of leaders in each column.
pub fn draw_leaders(painter: &mut MapPainter<'_>) {
    let model = painter.model;
    let theme = model.theme;
    let columns = painter.columns.clone();
    let totals = sums(painter, |broker| broker.leaders);
    let sum: usize = totals.iter().flatten().sum();

    // Narrow columns have room only for their shares.
    let all_fit = totals.iter().flatten().all(|total| total.to_string().len() < cell_width(painter));
    let unit = if all_fit { "" } else { "% of " };
    painter.left(columns.name, &theme.dim(format!("{unit}{}leaders", extent(model))));

    let tone = if has_totals_first(model) { Tone::Plain } else { Tone::Dim };
    for (column, total) in columns.brokers.iter().zip(totals) {
        let text = match total {
            None => "?".to_owned(),
            Some(total) if all_fit || total == 0 => total.to_string(),
            Some(total) if total * 100 < sum => "<1".to_owned(),
            Some(total) => ((total * 100 + sum / 2) / sum).to_string(),
        };
        painter.center(column.area, &theme.span(text, tone));
    }
}

/// Draws the number of replicas that are out of sync, in the columns that have any.
pub fn draw_out_of_sync(painter: &mut MapPainter<'_>) {
    let model = painter.model;
    let theme = model.theme;
    let columns = painter.columns.clone();
    let totals = sums(painter, |broker| broker.out_of_sync);
    painter.left(columns.name, &theme.dim(format!("{}{}", extent(model), OutOfSync.label())));

    // A number may reach into empty neighbours.
    let has_neighbours = totals.windows(2).any(|pair| !pair.contains(&0));
    let width = cell_width(painter);
    let room = if has_neighbours { width.saturating_sub(1) } else { width + 1 };
    for (column, total) in columns.brokers.iter().zip(totals) {
        if !is_verified(model, column) {
            painter.center(column.area, &theme.span("?", Tone::Warn));
        } else if total > 0 {
            let number = number_within(total, room);
            let text = if number.is_empty() { symbol(theme, OutOfSync) } else { &number };
            painter.center(column.area, &theme.span(text, Tone::Bad));
        }
    }
}

/// Returns the sum of a total for each column.
fn sums<T: std::iter::Sum>(painter: &MapPainter<'_>, total: fn(BrokerTotals) -> T) -> Vec<T> {
    let model = painter.model;
    let of_broker = |id| total(model.map.totals(model.cluster_state(), model.list(), id));
    painter.columns.brokers.iter().map(|column| column.ids.iter().copied().map(of_broker).sum()).collect()
}

/// Returns true if the reported roles of a column's replicas can be trusted.
fn is_verified(model: &Model, column: &BrokerColumn) -> bool {
    column.ids.iter().all(|id| Leader.verified(model.cluster_state(), *id) == Leader)
}

fn cell_width(painter: &MapPainter<'_>) -> usize {
    painter.columns.brokers.first().map_or(0, |column| usize::from(column.area.width))
}

/// Returns the word which says that a total ignores the filter.
fn extent(model: &Model) -> &'static str {
    if model.list().filter.is_empty() { "" } else { "all " }
}
