//! Reads the entries of the sections `records` and `offsets`, which only `kr dev` loads.

use super::field::{Field, Parsed};
use super::loaded::Collector;
use super::sections::topic_name;
use crate::manifest::model::{GroupOffset, OffsetPosition, RecordFile};

pub(super) fn record_file(collector: &mut Collector, entry: &Field<'_>) -> Parsed<()> {
    entry.allow(&["topic", "file", "format", "key_delimiter", "key_field"])?;
    entry.refuse_empty_values()?;
    let is_json = entry.optional("format", |format| match format.text()? {
        "json" => Ok(true),
        "lines" => Ok(false),
        other => Err(format.error(format!("`{other}` is neither lines nor json"))),
    })?;
    let records = RecordFile {
        topic: topic_name(&entry.require("topic")?)?,
        path: entry.origin.directory().join(entry.require("file")?.name()?),
        is_json: is_json.unwrap_or(false),
        key_delimiter: entry.optional("key_delimiter", Field::name)?,
        key_field: entry.optional("key_field", Field::name)?,
    };
    if records.key_field.is_some() && records.key_delimiter.is_some() {
        return Err(entry.require("key_field")?.error("use either key_field or key_delimiter"));
    }
    if records.is_json && records.key_delimiter.is_some() {
        return Err(entry.require("key_delimiter")?.error("records in JSON have a field for the key"));
    }
    collector.loaded.manifest.records.push(records);
    collector.loaded.record_origins.push(entry.origin.clone());
    Ok(())
}

pub(super) fn group_offset(collector: &mut Collector, entry: &Field<'_>) -> Parsed<()> {
    entry.allow(&["group", "topic", "partition", "offset"])?;
    entry.refuse_empty_values()?;
    let offset = entry.require("offset")?;
    let position = match offset.text()? {
        "earliest" => OffsetPosition::Earliest,
        "latest" => OffsetPosition::Latest,
        text => OffsetPosition::At(
            offset
                .whole(0..=i64::MAX)
                .map_err(|_| offset.error(format!("`{text}` is not earliest, latest or an offset")))?,
        ),
    };
    collector.loaded.manifest.offsets.push(GroupOffset {
        group: entry.require("group")?.name()?,
        topic: topic_name(&entry.require("topic")?)?,
        partition: entry.optional("partition", |index| index.whole(0..=i32::MAX))?,
        position,
    });
    collector.loaded.offset_origins.push(entry.origin.clone());
    Ok(())
}
