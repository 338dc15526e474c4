//! `kr decode`: prints the decoded records of Kafka's internal topics, and the content of log files.
//!
//! [`metadata`] reads the metadata log, and [`files`] reads from disk. For the other topics, the command is dispatched as
//! `kr consume --decode`.

mod entries;
pub(super) mod files;
mod log_file;
pub(super) mod metadata;

use std::path::Path;

use kr_ops::topic::partition_set::PartitionSet;
use kr_records::decode::TOPICS;
use kr_records::topic_format::TopicFormat;

use self::log_file::FileKind;
use crate::commands::prelude::*;
use crate::inputs::files::expand_wildcards;
use crate::inputs::record_options::schemas::RecordSchemaArgs;

declare!("decode", selects: Cluster, needs: []);

/// Heading of the options that only files take.
const FILES: &str = "Files";

/// Arguments of `kr decode`.
#[derive(Debug, Args)]
#[command(after_help = AFTER_HELP)]
pub struct DecodeArgs {
    /// __consumer_offsets, __transaction_state, __share_group_state or __cluster_metadata; or files, or the directory of a partition
    ///
    /// __cluster_metadata is read from the active controller and needs the permission CLUSTER_ACTION on the cluster.
    /// Each election of a controller is a LeaderChange record. Without -J, consecutive no-op records share one line.
    #[arg(value_name = "TOPIC|FILE", required = true)]
    #[arg(add = Names::AnyOf(&[Names::Words(&kr_records::decode::TOPICS), Names::Paths]))]
    #[arg(add = Dash::AsTyped)]
    sources: Vec<String>,
    /// Only read these partitions, such as 0,2,4-7; may be repeated
    #[arg(short = 'p', long = "partition", value_name = "PARTITIONS")]
    pub(super) partitions: Vec<PartitionSet>,
    /// Position to start at: start, end, an offset, -N for the last N of each partition, a TIME, or FROM:UNTIL
    #[arg(short = 'o', long = "offset", value_name = "POSITION", allow_hyphen_values = true)]
    #[arg(add = Names::Words(&["start", "end"]))]
    pub(super) offset: Option<String>,
    /// Position to stop at: an offset or a TIME; the record there is not read [default: the current end]
    #[arg(long, value_name = "POSITION", allow_hyphen_values = true)]
    pub(super) until: Option<String>,
    /// Only print the last N records of all partitions together, by timestamp
    #[arg(long, value_name = "N", conflicts_with = "offset")]
    pub(super) tail: Option<usize>,
    /// Stop after N records
    #[arg(short = 'n', long = "limit", value_name = "N")]
    pub(super) count: Option<u64>,
    /// Keep running and print new records as they arrive
    #[arg(short = 'F', long)]
    pub(super) follow: bool,
    /// Print one JSON object per line
    #[arg(short = 'J', long = "json")]
    pub(super) json: bool,
    /// Print the batches of a file instead of its records
    #[arg(long, help_heading = FILES)]
    batches: bool,
    /// Format of a record, as in `kr consume`
    #[arg(short = 'f', long, value_name = "FORMAT", conflicts_with = "json", help_heading = FILES)]
    format: Option<String>,
    /// Only print records that match, as in `kr consume`
    #[arg(long = "where", value_name = "EXPR", help_heading = FILES)]
    condition: Option<String>,
    /// Topic of files that were copied out of their directory
    #[arg(long, value_name = "TOPIC", help_heading = FILES)]
    #[arg(add = Names::TOPICS)]
    topic: Option<String>,
    #[command(flatten)]
    schemas: RecordSchemaArgs,
}

const AFTER_HELP: &str = "\
Examples:
  kr decode __consumer_offsets --tail 20
  kr decode __transaction_state -J | jq 'select(.value.transaction_status == 1)'
  kr decode __cluster_metadata | grep LeaderChange
  kr decode __cluster_metadata --bootstrap-controller localhost:9093 -F -J
  kr decode /var/lib/kafka/orders-0 -f '%o %k %v\\n'
  kr decode 00000000000000000000.log --batches";

/// Origin of the data.
pub(super) enum Source {
    /// Internal topic that consumers can read.
    Topic(String),
    /// Metadata log of a running cluster.
    MetadataLog,
    /// Files or directories.
    Files,
}

impl DecodeArgs {
    pub(super) fn expand_wildcards(&mut self) {
        self.sources =
            expand_wildcards(&self.sources).iter().map(|path| path.display().to_string()).collect();
    }

    /// Returns the origin of the data. The name of an internal topic is never taken for a file.
    pub(super) fn source(&self) -> Result<Source, CliError> {
        let is_path = |name: &String| {
            let path = Path::new(name);
            !TOPICS.contains(&name.as_str())
                && (path.exists() || name.contains(std::path::is_separator) || FileKind::of(path).is_some())
        };
        if self.sources.iter().all(is_path) {
            return Ok(Source::Files);
        }

        let [topic] = &self.sources[..] else {
            return Err(CliError::usage("name either one internal topic, or files that exist"));
        };
        if !TOPICS.contains(&topic.as_str()) {
            let known = TOPICS.join(", ");
            return Err(CliError::usage(format!(
                "\"{topic}\" is not an internal topic of Kafka, and there is no such file"
            ))
            .hint(format!("use one of {known}; read other topics with `kr consume`")));
        }
        if self.batches || self.topic.is_some() || self.describes_records() {
            return Err(CliError::usage(
                "--batches, --topic, -f, --where and the options for schemas work only with files",
            ));
        }
        Ok(if topic == metadata::TOPIC { Source::MetadataLog } else { Source::Topic(topic.clone()) })
    }

    /// Returns true if an option selects or formats the records of files.
    fn describes_records(&self) -> bool {
        self.format.is_some()
            || self.condition.is_some()
            || self.schemas.format() != TopicFormat::default()
            || self.schemas.has_style()
    }
}
