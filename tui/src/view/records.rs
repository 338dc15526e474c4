//! Records of a partition, newest first. Enlarging the page with `z` shows complete values.

use kr_client::admin::TopicPartition;
use ratatui::text::Line;

use crate::model::cluster_state::ClusterState;
use crate::model::records::DisplayedRecord;
use crate::model::{Model, clock};
use crate::theme::{Part, Theme, Tone};

use super::text::wrap;

/// Returns the title and lines of the page.
pub fn of(model: &Model, partition: &TopicPartition, width: u16) -> (String, Vec<Line<'static>>) {
    let (theme, cluster) = (model.theme, model.cluster_state());
    let Some(page) = cluster.records.as_ref().filter(|page| page.topic_partition == *partition) else {
        return (format!("{partition}: records"), vec![theme.line("reading", Tone::Dim)]);
    };
    let records = match &page.records {
        Ok(records) => records,
        Err(gap) => {
            let line = theme.line(format!("cannot be read: {gap}"), Tone::Warn);
            return (format!("{partition}: records"), wrap(line, width, 0));
        }
    };
    let range = match (page.start, page.end) {
        (Some(start), Some(end)) => {
            format!(" of offsets {} to {}", clock::count(start.0), clock::count(end.0))
        }
        _ => String::new(),
    };
    let title = format!("{partition}: {}{range}", clock::counted(records.len() as i64, "record"));
    let mut lines = vec![theme.line(format!("{:>12}  {:<12}  key  value", "offset", "time"), Part::Head)];
    for record in records.iter().rev() {
        let line = line(theme, cluster, record);
        if model.is_zoomed {
            lines.extend(wrap(line, width, 4));
        } else {
            lines.push(line);
        }
    }
    if records.is_empty() {
        lines.push(theme.line("none", Tone::Dim));
    }
    (title, lines)
}

fn line(theme: Theme, cluster: &ClusterState, record: &DisplayedRecord) -> Line<'static> {
    let at = record.at.map_or("-".to_owned(), |at| cluster.zone.moment(at, cluster.now));
    let (key, key_tone) = match &record.key {
        Some(key) => (key.to_string(), Tone::Note),
        None => ("-".to_owned(), Tone::Dim),
    };
    let line = theme.plain(format!("{:>12}  ", clock::count(record.offset.0)))
        + theme.dim(format!("{at:<12}  "))
        + theme.span(key, key_tone)
        + theme.plain("  ");
    let line = match &record.value {
        Some(value) => line + theme.plain(value.to_string()),
        None => line + theme.dim("null: a tombstone"),
    };
    let cut = record.value.as_ref().is_some_and(|value| value.len() < record.value_bytes);
    let line = if cut {
        line + theme.dim(format!("  ... {}", clock::bytes(record.value_bytes as u64)))
    } else {
        line
    };
    match record.headers {
        0 => line,
        count => line + theme.dim(format!("  +{count} headers")),
    }
}
