//! Records of a partition, newest first. Enlarging the page with `z` shows complete values.

use kr_client::admin::TopicPartition;

use crate::model::cluster_state::ClusterState;
use crate::model::records::DisplayedRecord;
use crate::model::{Model, clock};
use crate::theme::{Part, Tone};

use super::painter::Line;

/// Returns the title and lines of the page.
pub fn of(model: &Model, partition: &TopicPartition, width: u16) -> (String, Vec<Line>) {
    let cluster = model.cluster_state();
    let Some(page) = cluster.records.as_ref().filter(|page| page.topic_partition == *partition) else {
        return (format!("{partition}: records"), vec![Line::dim(" reading")]);
    };
    let records = match &page.records {
        Ok(records) => records,
        Err(gap) => {
            let line = Line::default().and(format!(" cannot be read: {gap}"), Tone::Warn);
            return (format!("{partition}: records"), line.wrapped(width, 1));
        }
    };
    let range = match (page.start, page.end) {
        (Some(start), Some(end)) => {
            format!(" of offsets {} to {}", clock::count(start.0), clock::count(end.0))
        }
        _ => String::new(),
    };
    let title = format!("{partition}: {}{range}", clock::counted(records.len() as i64, "record"));
    let mut lines =
        vec![Line::default().part(format!(" {:>12}  {:<12}  key  value", "offset", "time"), Part::Head)];
    for record in records.iter().rev() {
        let line = line(cluster, record);
        if model.is_zoomed {
            lines.extend(line.wrapped(width, 4));
        } else {
            lines.push(line);
        }
    }
    if records.is_empty() {
        lines.push(Line::dim(" none"));
    }
    (title, lines)
}

fn line(cluster: &ClusterState, record: &DisplayedRecord) -> Line {
    let at = record.at.map_or("-".to_owned(), |at| cluster.zone.moment(at, cluster.now));
    let (key, key_tone) = match &record.key {
        Some(key) => (key.to_string(), Tone::Note),
        None => ("-".to_owned(), Tone::Dim),
    };
    let line = Line::plain(format!(" {:>12}  ", clock::count(record.offset.0)))
        .and(format!("{at:<12}  "), Tone::Dim)
        .and(key, key_tone)
        .and("  ", Tone::Plain);
    let line = match &record.value {
        Some(value) => line.and(value.to_string(), Tone::Plain),
        None => line.and("null: a tombstone", Tone::Dim),
    };
    let cut = record.value.as_ref().is_some_and(|value| value.len() < record.value_bytes);
    let line = if cut {
        line.and(format!("  ... {}", clock::bytes(record.value_bytes as u64)), Tone::Dim)
    } else {
        line
    };
    match record.headers {
        0 => line,
        count => line.and(format!("  +{count} headers"), Tone::Dim),
    }
}
