//! File of committed offsets, as used by Apache's `kafka-consumer-groups` and `kr offset export`.
//!
//! ```text
//! orders,0,120            topic,partition,offset for a single group
//! billing,orders,0,120    group,topic,partition,offset for several groups
//! ```
//! Columns may be separated by commas, semicolons, tabs or blanks. A header row defines their order; unknown columns
//! are ignored. Empty rows and lines that start with `#` are skipped. The output of `kr offset export` with `-o json`,
//! `-o jsonl` and `-o yaml` is accepted as well. Blanks around a group's name count only between quotes.

use std::borrow::Cow;
use std::collections::BTreeSet;

use kr_client::admin::{CommittedOffset, GroupType, TopicPartition};
use kr_ops::group::reset::positions::FileOffsets;
use kr_ops::group::reset::request::GroupTypes;
use kr_text::whole::Whole;
use kr_text::{document, escape, file, names, spreadsheet};
use kr_wire::ids::{LeaderEpoch, Offset, PartitionId};
use serde::Deserialize;

use crate::output::delimited::quote_style;

/// Error for a row without a group if other rows have one. It must not apply to all groups.
const NO_GROUP: &str = "it has no group";

/// Maximum numbers of lines of a table, of groups, and of bytes in a line.
const LINES_MAX: usize = 1_000_000;
const GROUPS_MAX: usize = 200_000;
const LINE_BYTES_MAX: usize = 1024 * 1024;

/// Error in a file of offsets.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum FileError {
    /// Invalid line.
    #[error("line {line}: {reason}")]
    Line { line: u64, reason: String },
    /// Invalid JSON or YAML document.
    #[error("{0}")]
    Document(String),
    /// File without offsets.
    #[error("the file contains no offsets")]
    Empty,
    /// File beyond a limit.
    #[error("a file is limited to {GROUPS_MAX} groups, and a table to {LINES_MAX} lines of 1 MiB")]
    TooLarge,
}

/// Content of a file of offsets.
#[derive(Default)]
pub struct OffsetsFile {
    /// Offsets of each group.
    pub offsets: FileOffsets,
    /// Types that the file states. The format of Kafka's tool has none.
    pub types: GroupTypes,
}

/// Positions of the columns in a table.
#[derive(Clone, Copy)]
struct Columns {
    group: Option<usize>,
    topic: usize,
    partition: usize,
    offset: usize,
    leader_epoch: Option<usize>,
    metadata: Option<usize>,
    group_type: Option<usize>,
}

#[derive(Deserialize)]
struct Document {
    items: Vec<Entry>,
}

#[derive(Deserialize)]
struct Entry {
    group: Option<String>,
    topic: String,
    partition: Whole<i64>,
    offset: Whole<i64>,
    leader_epoch: Option<Whole<i64>>,
    metadata: Option<String>,
    group_type: Option<String>,
}

/// Reads only the offsets of a file.
pub fn read(text: &str) -> Result<FileOffsets, FileError> {
    OffsetsFile::parse(text).map(|file| file.offsets)
}

impl OffsetsFile {
    /// Reads a file in any of the formats.
    pub fn parse(text: &str) -> Result<Self, FileError> {
        let is_yaml = text.lines().any(|line| line.trim_end() == "items:");
        let file = if text.trim_start().starts_with('{') {
            of_entries(read_json(text)?)?
        } else if is_yaml {
            let documents: Vec<Document> =
                document::yaml(text).map_err(|error| FileError::Document(error.to_string()))?;
            of_entries(items(documents))?
        } else {
            read_table(text)?
        };
        if file.offsets.is_empty() { Err(FileError::Empty) } else { Ok(file) }
    }

    /// Adds an offset. Returns false if the group already has one for the partition.
    fn add(&mut self, line: OffsetLine) -> Result<bool, FileError> {
        let OffsetLine { group, group_type, topic_partition, offset } = line;
        self.types.extend(group_type.map(|group_type| (group.clone(), group_type)));
        let is_new = self.offsets.entry(group).or_default().insert(topic_partition, offset).is_none();
        if self.offsets.len() > GROUPS_MAX { Err(FileError::TooLarge) } else { Ok(is_new) }
    }
}

/// Parses the type of a group, which may be empty.
fn parse_group_type(name: &str) -> Result<Option<GroupType>, String> {
    let known = GroupType::ALL.into_iter().find(|known| known.name().eq_ignore_ascii_case(name));
    if known.is_none() && !name.is_empty() {
        let names = GroupType::ALL.map(GroupType::name).join(", ");
        return Err(format!("\"{name}\" is not a group type; use one of: {names}"));
    }
    Ok(known)
}

/// Reads JSON documents, or one JSON object per line.
fn read_json(text: &str) -> Result<Vec<Entry>, FileError> {
    let entries = document::json_sequence(text).map(items).or_else(|error| {
        let has_items = text.contains("\"items\"");
        document::json_sequence(text).map_err(|of_lines| if has_items { error } else { of_lines })
    });
    entries.map_err(|error| FileError::Document(error.to_string()))
}

fn items(documents: Vec<Document>) -> Vec<Entry> {
    documents.into_iter().flat_map(|document| document.items).collect()
}

fn of_entries(entries: Vec<Entry>) -> Result<OffsetsFile, FileError> {
    let mut file = OffsetsFile::default();
    for Entry { group, topic, partition, offset, leader_epoch, metadata, group_type } in entries {
        let partition = partition.0.to_string();
        let offset = offset.0.to_string();
        let wrong = |reason: String| FileError::Document(format!("{topic}-{partition}: {reason}"));
        let index = index(&partition).map_err(wrong)?;
        let offset = number(&offset).ok_or_else(|| wrong(no_offset(&offset)))?;
        if group.as_deref().map(str::trim) == Some("") {
            return Err(wrong(NO_GROUP.to_owned()));
        }

        let topic_partition = TopicPartition::new(topic.trim(), PartitionId(index));
        let offset = saved_offset(offset, leader_epoch.map(|epoch| epoch.0), metadata);
        let group_type = parse_group_type(group_type.as_deref().unwrap_or_default()).map_err(wrong)?;
        if !file.add(OffsetLine { group, group_type, topic_partition: topic_partition.clone(), offset })? {
            return Err(FileError::Document(format!("duplicate entry for {topic_partition}")));
        }
    }
    Ok(file)
}

fn saved_offset(offset: i64, leader_epoch: Option<i64>, metadata: Option<String>) -> CommittedOffset {
    CommittedOffset {
        offset: Offset(offset),
        leader_epoch: leader_epoch.and_then(|epoch| LeaderEpoch::from_wire(i32::try_from(epoch).ok()?)),
        metadata: metadata.unwrap_or_default(),
        lag: None,
    }
}

/// Parses offsets from CSV or an aligned table. A header row names the columns; without one, each row's fields decide.
fn read_table(text: &str) -> Result<OffsetsFile, FileError> {
    if text.lines().enumerate().any(|(at, line)| at >= LINES_MAX || line.len() > LINE_BYTES_MAX) {
        return Err(FileError::TooLarge);
    }

    let (delimited, delimiter) = with_delimiter(text);
    let records = || {
        csv::ReaderBuilder::new()
            .has_headers(false)
            .flexible(true)
            .comment(Some(b'#'))
            .delimiter(delimiter)
            .from_reader(delimited.as_bytes())
            .into_records()
    };
    let first_header =
        records().position(|record| record.is_ok_and(|record| Columns::named(&trimmed(&record)).is_some()));

    let mut file = OffsetsFile::default();
    let mut header_columns = None;
    for (at, record) in records().enumerate() {
        let record = &record.map_err(|error| FileError::Document(error.to_string()))?;
        let line = record.position().map_or(0, csv::Position::line);
        let wrong = |reason: String| FileError::Line { line, reason };
        let fields = trimmed(record);

        if let Some(columns) = Columns::named(&fields) {
            header_columns = Some(columns);
            continue;
        }
        let is_separator_of_excel = fields[0].starts_with("sep=") && fields[1..].concat().is_empty();
        // Reports have a title above the header row.
        let is_title = first_header.is_some_and(|header| at < header) && !Columns::is_data(&fields);
        if is_separator_of_excel || is_title || fields.iter().all(|field| field.is_empty()) {
            continue;
        }

        let row = OffsetLine::parse(record, &fields, header_columns, text).map_err(wrong)?;
        let topic_partition = row.topic_partition.clone();
        let is_new = file.add(row)?;
        if !is_new {
            return Err(wrong(format!("duplicate entry for {topic_partition}")));
        }
    }
    Ok(file)
}

/// Returns the text of a table and its delimiter. Tables for the terminal are aligned with a varying number of blanks,
/// which are replaced by tabs.
fn with_delimiter(text: &str) -> (Cow<'_, str>, u8) {
    if let Some(delimiter) = delimiter(text) {
        return (Cow::Borrowed(text), delimiter);
    }

    let with_tabs = |line: &str| line.split_whitespace().collect::<Vec<_>>().join("\t");
    let lines: Vec<String> = text.lines().map(with_tabs).collect();
    (Cow::Owned(lines.join("\n")), b'\t')
}

/// Row of a table with an offset.
struct OffsetLine {
    group: Option<String>,
    group_type: Option<GroupType>,
    topic_partition: TopicPartition,
    offset: CommittedOffset,
}

impl OffsetLine {
    /// Parses a row, or returns the reason why it is invalid. `fields` are its trimmed fields, and `text` is the whole file.
    fn parse(
        record: &csv::StringRecord,
        fields: &[&str],
        header_columns: Option<Columns>,
        text: &str,
    ) -> Result<Self, String> {
        let Some(columns) = header_columns.or_else(|| Columns::counted(fields)) else {
            return Err("expected 3 columns (topic,partition,offset) or 4 (group first)".to_owned());
        };
        let field = |at: usize| fields.get(at).copied().unwrap_or_default();
        let index = index(field(columns.partition))?;
        let offset = field(columns.offset);
        let offset = number(offset).ok_or_else(|| no_offset(offset))?;

        // Names are escaped only in files with a header.
        let unescaped = |name: &str| match header_columns {
            Some(_) => names::from_line(spreadsheet::original(name)),
            None => name.to_owned(),
        };
        let topic_partition =
            TopicPartition::new(unescaped(field(columns.topic)).as_str(), PartitionId(index));
        if topic_partition.topic.is_empty() {
            return Err("the topic is missing".to_owned());
        }
        let group = columns.group.map(|at| unescaped(exact_if_quoted(record, at, text)));
        if group.as_deref() == Some("") {
            return Err(NO_GROUP.to_owned());
        }

        let leader_epoch = columns.leader_epoch.and_then(|column| number(field(column)));
        let metadata = columns.metadata.map(|column| unescaped(exact_if_quoted(record, column, text)));
        let group_type = parse_group_type(columns.group_type.map(field).unwrap_or_default())?;
        Ok(Self { group, group_type, topic_partition, offset: saved_offset(offset, leader_epoch, metadata) })
    }
}

/// Returns the fields of a row without the blanks around them.
fn trimmed(record: &csv::StringRecord) -> Vec<&str> {
    record.iter().map(str::trim).collect()
}

/// Returns a field, with the blanks around it only if they are between quotes in the text of the file.
fn exact_if_quoted<'a>(record: &'a csv::StringRecord, at: usize, text: &str) -> &'a str {
    let field = record.get(at).unwrap_or_default();
    let start = record.position().and_then(|position| usize::try_from(position.byte()).ok());
    let mut lines = start.and_then(|start| text.get(start..)).unwrap_or_default().lines();
    let line = lines.find(|line| !line.is_empty() && !line.starts_with('#')).unwrap_or_default();
    let is_quoted = line.contains(&format!("\"{}\"", field.replace('"', "\"\"")));
    if is_quoted || field.contains('\n') { field } else { field.trim() }
}

/// Returns the separator that splits the first rows into at least three columns, or `None` for blanks.
fn delimiter(text: &str) -> Option<u8> {
    let rows = || text.lines().filter(|line| !line.trim().is_empty() && !line.starts_with('#')).take(10);
    // The earliest row decides, because names in later rows may contain the other separators.
    rows().find_map(|row| {
        let splits = |delimiter: &u8| row.bytes().filter(|byte| byte == delimiter).count() >= 2;
        (*b",;\t").into_iter().find(splits)
    })
}

impl Columns {
    /// Parses a header row, ignoring case. Apache's tool calls the offset CURRENT-OFFSET.
    fn named(fields: &[&str]) -> Option<Self> {
        let find = |names: &[&str]| {
            fields.iter().position(|field| names.iter().any(|name| field.eq_ignore_ascii_case(name)))
        };
        Some(Self {
            group: find(&["group"]),
            topic: find(&["topic"])?,
            partition: find(&["partition"])?,
            offset: find(&["offset", "current-offset"])?,
            leader_epoch: find(&["leader_epoch"]),
            metadata: find(&["metadata"]),
            group_type: find(&["group_type"]),
        })
    }

    /// Returns true if a row contains a partition number in the expected column.
    fn is_data(fields: &[&str]) -> bool {
        Self::counted(fields).is_some_and(|columns| number(fields[columns.partition]).is_some())
    }

    /// Determines the columns by their number. Spreadsheets may append empty ones.
    fn counted(fields: &[&str]) -> Option<Self> {
        let count = fields.iter().rposition(|field| !field.is_empty())? + 1;
        let first = match count {
            3 => 0,
            4 => 1,
            _ => return None,
        };
        let group = (first == 1).then_some(0);
        Some(Self {
            group,
            topic: first,
            partition: first + 1,
            offset: first + 2,
            leader_epoch: None,
            metadata: None,
            group_type: None,
        })
    }
}

/// Parses a partition number.
fn index(text: &str) -> Result<i32, String> {
    let index = number(text).and_then(|number| i32::try_from(number).ok());
    index.ok_or_else(|| format!("\"{text}\" is not a partition"))
}

/// Parses a number that is not negative. Some programs write integers as `5.0` or `5E+00`.
fn number(text: &str) -> Option<i64> {
    let plain = text.strip_suffix(".0").or_else(|| text.strip_suffix(",0")).unwrap_or(text);
    plain.parse().ok().or_else(|| exponent(plain)).filter(|number| *number >= 0)
}

/// Parses a number such as `1.25E+02`, which contains all digits of 125. A number with missing digits was rounded and
/// is rejected.
fn exponent(text: &str) -> Option<i64> {
    let (mantissa, exponent) = text.split_once(['e', 'E'])?;
    let (whole, fraction) = mantissa.split_once(['.', ',']).unwrap_or((mantissa, ""));
    let exponent: usize = exponent.trim_start_matches('+').parse().ok()?;
    if fraction.len() == exponent { format!("{whole}{fraction}").parse().ok() } else { None }
}

fn no_offset(text: &str) -> String {
    let is_rounded = text.contains(['e', 'E']) && text.starts_with(|c: char| c.is_ascii_digit());
    let why = if is_rounded { ": a spreadsheet rounded it, so export the offsets again" } else { "" };
    format!("\"{text}\" is not an offset{why}")
}

/// Returns true if the names of these groups must be escaped: they are unsafe for the terminal, or the file would be read
/// with other names.
pub fn needs_escaping(offsets: &[(&str, &TopicPartition, i64)], is_terminal: bool) -> bool {
    let groups: BTreeSet<&str> = offsets.iter().map(|(group, ..)| *group).collect();
    let are_read_again = || {
        let text = file::decode(write_csv(offsets.iter().copied(), true, false).ok()?).ok()?;
        Some(read(&text).ok()?.keys().flatten().eq(groups.iter().copied()))
    };
    groups.iter().any(|group| group.contains(escape::is_unsafe))
        && (is_terminal || are_read_again() != Some(true))
}

/// Writes offsets in the format of Apache's tool, with a column for the group if `with_group` is true. If `escapes` is
/// true, the file has a header and escaped names, like `-o csv`.
pub fn write_csv<'a>(
    offsets: impl IntoIterator<Item = (&'a str, &'a TopicPartition, i64)>,
    with_group: bool,
    escapes: bool,
) -> Result<Vec<u8>, csv::Error> {
    let offsets: Vec<_> = offsets.into_iter().collect();
    let written = if with_group { &offsets[..] } else { &[] };
    let groups = written.iter().map(|(group, ..)| *group);
    // A file that starts with a brace would be taken for JSON.
    let is_like_json = groups.clone().next().is_some_and(|group| group.starts_with('{'));
    let style = if is_like_json { csv::QuoteStyle::NonNumeric } else { quote_style(groups) };
    let mut writer = csv::WriterBuilder::new().quote_style(style).from_writer(Vec::new());
    if escapes {
        writer.write_record(["group", "topic", "partition", "offset"])?;
    }

    for (group, topic_partition, offset) in offsets {
        let escaped = escapes.then(|| spreadsheet::as_text(&names::to_line(group)).into_owned());
        let group = escaped.as_deref().unwrap_or(group);
        let partition = topic_partition.partition.0.to_string();
        let offset = offset.to_string();
        let fields = [group, &*topic_partition.topic, &partition, &offset];
        writer.write_record(if with_group { &fields[..] } else { &fields[1..] })?;
    }
    writer.into_inner().map_err(|error| csv::Error::from(error.into_error()))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    /// Reads a file, and keeps only the numbers of its offsets.
    fn read(text: &str) -> Result<BTreeMap<Option<String>, BTreeMap<TopicPartition, i64>>, FileError> {
        let mut groups = BTreeMap::new();
        for (group, offsets) in super::read(text)? {
            groups.insert(
                group,
                offsets.into_iter().map(|(partition, saved)| (partition, saved.offset.0)).collect(),
            );
        }
        Ok(groups)
    }

    fn topic_partition(topic: &str, partition: i32) -> TopicPartition {
        TopicPartition::new(topic, PartitionId(partition))
    }

    #[test]
    fn both_formats_of_apache_kafka_are_accepted() {
        let read_one = read("orders,0,120\n# a note\n\norders, 1, 7\n").unwrap();
        assert_eq!(
            read_one[&None],
            BTreeMap::from([(topic_partition("orders", 0), 120), (topic_partition("orders", 1), 7)])
        );
        let read_two = read("group,topic,partition,offset\na,t,0,1\nb,t,0,2\n").unwrap();
        assert_eq!(read_two[&Some("a".to_owned())], BTreeMap::from([(topic_partition("t", 0), 1)]));
        assert_eq!(read_two[&Some("b".to_owned())], BTreeMap::from([(topic_partition("t", 0), 2)]));
    }

    #[test]
    fn written_file_can_be_read_again() {
        let (a, b) = (topic_partition("t", 0), topic_partition("odd,name", 3));
        let bytes = write_csv([("g", &a, 5), ("g", &b, 6)], true, false).unwrap();
        assert_eq!(String::from_utf8(bytes.clone()).unwrap(), "g,t,0,5\ng,\"odd,name\",3,6\n");
        let offsets = read(std::str::from_utf8(&bytes).unwrap()).unwrap();
        assert_eq!(offsets[&Some("g".to_owned())], BTreeMap::from([(b, 6), (a, 5)]));
    }

    #[test]
    fn unknown_group_type_is_an_error() {
        for text in [
            "topic,partition,offset,group_type\nt,0,1,shared\n",
            r#"{"topic":"t","partition":0,"offset":1,"group_type":"shared"}"#,
        ] {
            assert!(read(text).unwrap_err().to_string().contains("\"shared\" is not a group type"));
            assert!(read(&text.replace("shared", "share")).is_ok());
        }
    }

    #[test]
    fn groups_with_unusual_names_are_read_as_they_were_written() {
        let partition = topic_partition("t", 0);
        let plain =
            ["#1", " g", "g ", "{g}", "sep=;", "a,b;c;d", "\"", "'=1", r"a\x0ab", "a\tb\tc", "\u{1b}[m"];
        let multiline =
            ["a\nb", "g\r", "\r", "a;b;c\n", "a\nitems:\n", "\u{feff}g", "\0", "'=1\n", "\\x0a\r"];
        for group in plain.into_iter().chain(multiline) {
            for is_terminal in [false, true] {
                let offsets = [(group, &partition, 5), ("g", &partition, 6)];
                let bytes = write_csv(offsets, true, needs_escaping(&offsets, is_terminal)).unwrap();
                let text = file::decode(bytes).unwrap();
                assert_eq!(read(&text).unwrap()[&Some(group.to_owned())][&partition], 5, "{group:?}");
                assert!(!is_terminal || !text.replace('\n', "").contains(escape::is_unsafe), "{group:?}");
            }
        }
    }

    /// All these files contain the same two offsets.
    #[test]
    fn tables_from_spreadsheets_and_terminals_are_accepted() {
        let wanted = BTreeMap::from([(topic_partition("t", 0), 5), (topic_partition("t", 1), 4)]);
        for text in [
            "g,t,0,5\ng,t,1,4\n",
            "g;t;0;5\ng;t;1;4\n",
            "sep=;\ng;t;0;5\ng;t;1;4\n",
            "g\tt\t0\t5\ng\tt\t1\t4",
            "\"g\",\"t\",\"0\",\"5\"\n\"g\", t , 1 ,4 \n",
            "GROUP,TOPIC,PARTITION,OFFSET\ng,t,0,5\ng,t,1,4\n",
            "Topic;Offset;Partition;Group\nt;5;0;g\nt;4;1;g\n;;;\n",
            "group,topic,partition,offset,leader_epoch,metadata\ng,t,0,5,,\ng,t,1,4,7,a note\n",
            "group,topic,partition,offset\ng,t,0,5\n\n,,,\ngroup,topic,partition,offset\ng,t,1,4,,\n",
            "g,t,0,5.0\ng,t,1.0,4.0\n",
            "g,t,0E+00,5E+00\ng,t,1E+00,4\n",
            "Offsets of g,,,\n,,,\ngroup,topic,partition,offset\ng,t,0,5\ng,t,1,4\n",
            "GROUP  TOPIC  PARTITION  CURRENT-OFFSET  LOG-END-OFFSET\ng      t      0          5               9\ng      t      1          4  9\n",
            "kind: kr.group.export/v1\nitems:\n- {group: g, topic: t, partition: 0, offset: 5}\n- {group: g, topic: t, partition: 1, offset: 4}\n",
            "{\"group\":\"g\",\"topic\":\"t\",\"partition\":0.0,\"offset\":\"5\"}\n{\"group\":\"g\",\"topic\":\"t\",\"partition\":1,\"offset\":4.0}\n",
            "{\"group\":\"g\",\"topic\":\"t\",\"partition\":0,\"offset\":5}\n{\"group\":\"g\",\"topic\":\"t\",\"partition\":1,\"offset\":4}\n",
        ] {
            let offsets = read(text).unwrap_or_else(|error| panic!("{error}: {text}"));
            assert_eq!(offsets, BTreeMap::from([(Some("g".to_owned()), wanted.clone())]), "{text}");
        }
    }

    #[test]
    fn json_output_of_export_is_accepted() {
        let text =
            r#"{"kind":"x","items":[{"group":"g","topic":"t","partition":1,"offset":4,"metadata":""}]}"#;
        assert_eq!(
            read(text).unwrap()[&Some("g".to_owned())],
            BTreeMap::from([(topic_partition("t", 1), 4)])
        );
    }

    #[test]
    fn invalid_lines_are_named_in_the_error() {
        let wrong = |text: &str| read(text).unwrap_err().to_string();
        assert_eq!(wrong("t,0,1\nt,x,1\n"), "line 2: \"x\" is not a partition");
        assert_eq!(wrong("t,0,-1\n"), "line 1: \"-1\" is not an offset");
        assert_eq!(wrong("t;0;\"1.234\"\n"), "line 1: \"1.234\" is not an offset");
        assert!(wrong("t,0,1.7E+12\n").contains("a spreadsheet rounded it"));
        assert_eq!(wrong("t,0\n"), "line 1: expected 3 columns (topic,partition,offset) or 4 (group first)");
        assert_eq!(wrong("t,0,1\nt,0,2\n"), "line 2: duplicate entry for t-0");
        assert_eq!(wrong(""), "the file contains no offsets");
        assert_eq!(wrong("group,topic,partition,offset\ng,t,0,1\n,t,1,1\n"), "line 3: it has no group");
        assert_eq!(wrong(r#"{"group":"","topic":"t","partition":0,"offset":1}"#), "t-0: it has no group");
    }

    #[test]
    fn documents_are_combined_and_a_partition_given_twice_is_an_error() {
        let yaml = |partition| format!("---\nitems:\n- {{topic: a, partition: {partition}, offset: 5}}\n");
        let line = |partition| format!("{{\"topic\": \"a\", \"partition\": {partition}, \"offset\": 5}}\n");
        let json = |partition| format!("{{\"items\": [{}]}}", line(partition));
        for form in [&yaml as &dyn Fn(i32) -> String, &line, &json] {
            assert_eq!(read(&(form(0) + &form(1))).unwrap()[&None].len(), 2);
            assert_eq!(read(&(form(0) + &form(0))).unwrap_err().to_string(), "duplicate entry for a-0");
        }
    }
}
