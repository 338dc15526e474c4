//! Details of a transaction: its state at the coordinator, or why it blocks a partition.

use kr_client::admin::{TransactionDescription, is_open_transaction};
use kr_health::BlockingTransaction;
use kr_monitor::format;
use kr_monitor::snapshot::Time;
use kr_text::list::first_few;
use ratatui::text::Line;

use super::text::{labelled, section, wrap};
use super::unrecorded::why_unknown;
use crate::model::Model;
use crate::tables::TransactionKey;
use crate::tables::transactions::Transaction;
use crate::theme::{Part, Tone};

/// Maximum number of listed partitions.
const PARTITIONS_MAX: usize = 500;

/// Returns the lines of a transaction, wrapped to the width.
pub fn lines(model: &Model, key: &TransactionKey, width: u16) -> Vec<Line<'static>> {
    let theme = model.theme;
    let cluster = model.cluster_state();
    let Some(transaction) = Transaction::find(cluster, key) else {
        let why = match key {
            TransactionKey::Id(_) => {
                why_unknown(model).unwrap_or_else(|| "no coordinator lists it".to_owned())
            }
            TransactionKey::Blocking(..) => "the last search did not find it".to_owned(),
        };
        return wrap(theme.dim(why), width, 0);
    };

    let Transaction { blocking, listing, description, .. } = transaction;
    let started = description.and_then(|found| found.started_ms).zip(transaction.open_for());
    let describe_start = |(started, open)| {
        format!("{}, since {}", format::span(open), cluster.zone.moment(Time(started), cluster.now))
    };
    let facts = [
        ("transactional id", listing.map(|listing| listing.id.clone())),
        ("open for", started.map(describe_start)),
        ("timeout", transaction.timeout().map(format::span)),
        ("producer id", transaction.producer_id().map(|id| id.to_string())),
        ("producer epoch", description.map(|found| found.producer_epoch.to_string())),
        ("coordinator", listing.map(|listing| format!("broker {}", listing.coordinator))),
        ("partition", blocking.map(|found| found.topic_partition.to_string())),
        ("last stable offset", blocking.map(|found| format::count(found.last_stable_offset))),
    ];
    let facts = facts.into_iter().filter_map(|(label, value)| Some((label, theme.plain(value?))));
    let state = ("state", theme.span(transaction.state(), transaction.tone()));
    let mut lines = labelled(theme, [state].into_iter().chain(facts).collect(), width);

    match (blocking, description) {
        (Some(found), _) => lines.extend(finding(model, found, width)),
        (None, Some(found)) if is_open_transaction(&found.state) => {
            lines.extend(partitions(model, found, width))
        }
        _ => {}
    }
    lines
}

fn finding(model: &Model, found: &BlockingTransaction, width: u16) -> Vec<Line<'static>> {
    let theme = model.theme;
    let next = crate::cli_equivalent::in_advice(model, &found.next());
    let next = if found.is_hanging() { format!("press ! or {next}") } else { next };

    let mut lines = vec![section(theme, format!("Why? ({})", found.confidence().name()), width)];
    lines.extend(wrap(theme.plain(found.describe()), width, 0));
    lines.extend(wrap(theme.span("so   ", Part::Key) + theme.span(found.effect(), Tone::Note), width, 5));
    lines.extend(wrap(theme.span("next ", Part::Key) + theme.plain(next), width, 5));
    lines
}

fn partitions(model: &Model, found: &TransactionDescription, width: u16) -> Vec<Line<'static>> {
    let theme = model.theme;
    let mut lines =
        vec![section(theme, format!("Partitions: {}", format::count(found.partitions.len() as i64)), width)];
    lines.extend(wrap(theme.plain(first_few(&found.partitions, PARTITIONS_MAX)), width, 0));
    lines.extend(wrap(
        theme.dim("read_committed consumers of these partitions wait until it ends"),
        width,
        0,
    ));
    // Kafka omits the topics that the user may not describe.
    let hidden = model.cluster_state().diagnosis.hidden.topics.iter();
    lines.extend(hidden.flat_map(|hidden| wrap(theme.span(&**hidden, Tone::Warn), width, 0)));
    lines
}
