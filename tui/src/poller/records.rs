//! Reads a page of a partition's records for display.

use std::sync::Arc;

use bytes::Bytes;
use kr_client::admin::TopicPartition;
use kr_client::{Client, Consumer, ConsumerOptions, Error, OffsetRange, StartAt};
use kr_wire::fetch::IsolationLevel;
use kr_wire::ids::Offset;

use super::convert;
use crate::model::records::{DisplayedRecord, Records};
use crate::snapshot::Time;

/// Number of records on a page.
pub const PAGE: i64 = 100;
/// Maximum number of bytes of a key or value that are kept.
const KEPT_BYTES: usize = 4_096;

/// Returns the records before an offset, or the newest ones. The page contains the error if they cannot be read.
pub async fn page(client: &Client, topic_partition: TopicPartition, before: Option<Offset>) -> Records {
    let mut page = Records { topic_partition, start: None, end: None, records: Ok(Vec::new()) };
    if let Err(error) = read(client, before, &mut page).await {
        page.records = Err(convert::gap(&error));
    }
    page
}

async fn read(client: &Client, before: Option<Offset>, page: &mut Records) -> Result<(), Error> {
    let wanted = [(page.topic_partition.clone(), StartAt::Earliest)];
    let spans = client.spans(&wanted, true, IsolationLevel::ReadUncommitted).await?;
    let Some(OffsetRange { topic_partition, from: start, until: Some(end) }) = spans.into_iter().next()
    else {
        return Ok(());
    };
    (page.start, page.end) = (Some(start), Some(end));
    let until = before.map_or(end, |before| before.min(end)).max(start);
    let from = Offset((until.0 - PAGE).max(start.0));
    let mut consumer = Consumer::new(
        client,
        ConsumerOptions { isolation: IsolationLevel::ReadUncommitted, ..ConsumerOptions::default() },
    );
    consumer.assign(vec![OffsetRange { topic_partition, from, until: Some(until) }]);
    let mut records = Vec::new();
    while let Some(chunk) = consumer.next().await? {
        for record in chunk.to_records()? {
            records.push(DisplayedRecord {
                offset: record.offset,
                at: record.timestamp_ms.map(Time),
                key: record.key.as_ref().map(printable_start),
                value: record.value.as_ref().map(printable_start),
                value_bytes: record.value.as_ref().map_or(0, Bytes::len),
                headers: record.headers.len(),
            });
        }
    }
    page.records = Ok(records);
    Ok(())
}

/// Returns the start as text. Bytes that are not UTF-8 are escaped.
fn printable_start(bytes: &Bytes) -> Arc<str> {
    let part = &bytes[..bytes.len().min(KEPT_BYTES)];
    match std::str::from_utf8(part) {
        Ok(text) => text.into(),
        // Only the last character is incomplete.
        Err(error) if error.error_len().is_none() && part.len() < bytes.len() => {
            String::from_utf8_lossy(&part[..error.valid_up_to()]).into()
        }
        Err(_) => part.escape_ascii().to_string().into(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_is_kept_and_other_bytes_are_escaped() {
        assert_eq!(&*printable_start(&Bytes::from_static("straße".as_bytes())), "straße");
        assert_eq!(&*printable_start(&Bytes::from_static(&[0, 255, b'a'])), "\\x00\\xffa");
        let long = "ß".repeat(KEPT_BYTES);
        assert_eq!(printable_start(&Bytes::from(format!("a{long}"))).len(), KEPT_BYTES - 1);
    }
}
