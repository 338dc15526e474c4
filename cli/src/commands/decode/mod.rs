//! `kr decode`: prints the decoded records of Kafka's internal topics.
//!
//! [`metadata`] reads the metadata log. For the other topics, the command is dispatched as `kr consume --decode`.

pub(super) mod metadata;

use kr_ops::topic::partition_set::PartitionSet;
use kr_records::decode::TOPICS;

use crate::commands::prelude::*;

/// Arguments of `kr decode`.
#[derive(Debug, Args)]
#[command(after_help = AFTER_HELP)]
pub struct DecodeArgs {
    /// __consumer_offsets, __transaction_state, __share_group_state or __cluster_metadata
    ///
    /// __cluster_metadata is read from the active controller and needs the permission CLUSTER_ACTION on the cluster.
    #[arg(value_name = "TOPIC")]
    pub(super) topic: String,
    /// Only read these partitions, such as 0,2,4-7; may be repeated
    #[arg(short = 'p', long = "partition", value_name = "PARTITIONS")]
    pub(super) partitions: Vec<PartitionSet>,
    /// Position to start at: start, end, an offset, -N for the last N of each partition, a TIME, or FROM:UNTIL
    #[arg(short = 'o', long = "offset", value_name = "POSITION", allow_hyphen_values = true)]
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
}

const AFTER_HELP: &str = "\
Examples:
  kr decode __consumer_offsets --tail 20
  kr decode __transaction_state -J | jq 'select(.value.transaction_status == 1)'
  kr decode __consumer_offsets -F
  kr decode __cluster_metadata -o -1h
  kr decode __cluster_metadata --bootstrap-controller localhost:9093 -F -J";

impl DecodeArgs {
    /// Returns true if the topic is the metadata log, which consumers cannot read.
    pub(super) fn is_metadata_log(&self) -> bool {
        self.topic == metadata::TOPIC
    }

    /// Returns an error unless the topic is one of the internal topics that consumers can read.
    pub(super) fn check_topic(&self) -> Result<(), CliError> {
        if TOPICS.contains(&self.topic.as_str()) {
            return Ok(());
        }
        let known = TOPICS.join(", ");
        Err(CliError::usage(format!("\"{}\" is not an internal topic of Kafka", self.topic))
            .hint(format!("use one of {known}; read other topics with `kr consume`")))
    }
}
