//! Position up to which records are deleted, from the options or from a file of Apache's `kafka-delete-records`.
//!
//! ```json
//! {"version":1,"partitions":[{"topic":"orders","partition":0,"offset":42},{"topic":"orders","partition":1,"offset":-1}]}
//! ```

use std::collections::BTreeMap;

use jiff::Timestamp;
use kr_client::admin::TopicPartition;
use kr_records::log_position::{LogPosition, PositionError};
use kr_wire::ids::{Offset, PartitionId};
use serde::Deserialize;

use crate::error::CliError;
use kr_text::whole::Whole;

/// Position in a partition. All records before it are deleted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Target {
    /// This offset.
    Offset(Offset),
    /// First record with at least this timestamp, in milliseconds since 1970.
    Time(i64),
    /// End of the log, so that all records are deleted.
    End,
}

impl Target {
    /// Parses `--to`.
    pub fn read(text: &str, now: Timestamp) -> Result<Self, CliError> {
        let wrong = || {
            CliError::usage(format!("--to {text} is not a position"))
                .hint("use an offset, end, or a time such as 2026-01-31, -7d or @1700000000")
        };
        match LogPosition::parse(text, now) {
            Ok(LogPosition::Latest) => Ok(Self::End),
            Ok(LogPosition::Offset(offset)) => Ok(Self::Offset(Offset(offset))),
            // All records are older than that, which hardly anybody means.
            Ok(LogPosition::Time(ms)) if ms > now.as_millisecond() => {
                Err(CliError::usage(format!("--to {text} is in the future"))
                    .hint("to delete all records, use --to end"))
            }
            Ok(LogPosition::Time(ms)) => Ok(Self::Time(ms)),
            Ok(_) | Err(PositionError::Unknown(_)) => Err(wrong()),
            Err(PositionError::Ambiguous(why)) => Err(CliError::usage(format!("--to {why}"))),
        }
    }
}

#[derive(Deserialize)]
struct Document {
    #[serde(default = "first_version")]
    version: Whole<i32>,
    /// `items` is the name of the field in the output of `kr offset list -o json`.
    #[serde(alias = "items")]
    partitions: Vec<Line>,
}

#[derive(Deserialize)]
struct Line {
    topic: String,
    partition: Whole<i32>,
    offset: Whole<i64>,
}

fn first_version() -> Whole<i32> {
    Whole(1)
}

/// Reads Apache's file format. The offset -1 stands for the end.
pub fn read_file(text: &str) -> Result<BTreeMap<TopicPartition, Target>, CliError> {
    let wrong = |why: String| {
        CliError::usage(why).hint("expected the format of kafka-delete-records: {\"version\":1,\"partitions\":[{\"topic\",\"partition\",\"offset\"}]}")
    };
    let document: Document = kr_text::document::json(text)
        .map_err(|error| wrong("the file is not a list of offsets".to_owned()).caused_by(error))?;
    if document.version.0 != 1 {
        return Err(wrong(format!("unsupported version {}; only 1 is supported", document.version.0)));
    }
    let mut targets = BTreeMap::new();
    for line in document.partitions {
        let partition = TopicPartition::new(line.topic, PartitionId(line.partition.0));
        let target = match line.offset.0 {
            -1 => Target::End,
            offset if offset >= 0 => Target::Offset(Offset(offset)),
            offset => return Err(wrong(format!("{offset} of {partition} is not an offset"))),
        };
        if targets.insert(partition.clone(), target).is_some() {
            return Err(wrong(format!("duplicate entry for {partition}")));
        }
    }
    if targets.is_empty() { Err(wrong("the file contains no partitions".to_owned())) } else { Ok(targets) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn position_is_an_offset_a_time_or_the_end() {
        let now = Timestamp::from_second(1_700_000_000).unwrap();
        let at = |text| Target::read(text, now).ok();
        assert_eq!(at("42"), Some(Target::Offset(Offset(42))));
        assert_eq!(at("end"), Some(Target::End));
        assert_eq!(at("-1h"), Some(Target::Time(1_699_996_400_000)));
        assert_eq!(at("@1700000000"), Some(Target::Time(1_700_000_000_000)));
        assert_eq!(at("2023-11-14T22:13:20Z"), Some(Target::Time(1_700_000_000_000)));
        assert_eq!(at("-1"), None);
        assert_eq!(at("1700000000000"), None);
        assert_eq!(at("soon"), None);
        assert_eq!(at("2023-12-31"), None, "a date to come would delete everything");
    }

    #[test]
    fn file_of_kafka_delete_records_is_accepted() {
        let text = r#"{"partitions":[{"topic":"t","partition":0,"offset":3},{"topic":"t","partition":"1","offset":"-1"}],"version":1}"#;
        let targets: Vec<_> = read_file(text).unwrap().into_values().collect();
        assert_eq!(targets, [Target::Offset(Offset(3)), Target::End]);
        for wrong in [
            "[]",
            r#"{"partitions":[]}"#,
            r#"{"version":2,"partitions":[{"topic":"t","partition":0,"offset":3}]}"#,
            r#"{"partitions":[{"topic":"t","partition":0,"offset":-2}]}"#,
            r#"{"partitions":[{"topic":"t","partition":0,"offset":1},{"topic":"t","partition":0,"offset":1}]}"#,
        ] {
            assert!(read_file(wrong).is_err(), "{wrong}");
        }
    }
}
