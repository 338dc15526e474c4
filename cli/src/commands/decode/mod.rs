//! `kr decode`: prints the decoded records of Kafka's internal topics.

mod metadata;

use super::consume::{self, ConsumeArgs};
use super::topic::partition_set::PartitionSet;
use crate::commands::prelude::*;
use kr_records::decode::TOPICS;

/// Arguments of `kr decode`.
#[derive(Debug, Args)]
#[command(after_help = AFTER_HELP)]
pub struct DecodeArgs {
    /// __consumer_offsets, __transaction_state, __share_group_state or __cluster_metadata
    ///
    /// __cluster_metadata is read from the active controller and needs the permission CLUSTER_ACTION on the cluster.
    #[arg(value_name = "TOPIC")]
    topic: String,
    /// Only read these partitions, such as 0,2,4-7; may be repeated
    #[arg(short = 'p', long = "partition", value_name = "PARTITIONS")]
    partitions: Vec<PartitionSet>,
    /// Position to start at: start, end, an offset, -N for the last N of each partition, a TIME, or FROM:UNTIL
    #[arg(short = 'o', long = "offset", value_name = "POSITION", allow_hyphen_values = true)]
    offset: Option<String>,
    /// Position to stop at: an offset or a TIME; the record there is not read [default: the current end]
    #[arg(long, value_name = "POSITION", allow_hyphen_values = true)]
    until: Option<String>,
    /// Only print the last N records of all partitions together, by timestamp
    #[arg(long, value_name = "N", conflicts_with = "offset")]
    tail: Option<usize>,
    /// Stop after N records
    #[arg(short = 'n', long = "limit", value_name = "N")]
    count: Option<u64>,
    /// Keep running and print new records as they arrive
    #[arg(short = 'F', long)]
    follow: bool,
    /// Print one JSON object per line
    #[arg(short = 'J', long = "json")]
    json: bool,
}

const AFTER_HELP: &str = "\
Examples:
  kr decode __consumer_offsets --tail 20
  kr decode __transaction_state -J | jq 'select(.value.transaction_status == 1)'
  kr decode __consumer_offsets -F
  kr decode __cluster_metadata -o -1h
  kr decode __cluster_metadata --bootstrap-controller localhost:9093 -F -J";

/// Runs `kr decode`.
pub async fn run(args: DecodeArgs, context: &mut Context) -> Result<Exit, CliError> {
    if args.topic == metadata::TOPIC {
        return metadata::run(&args, context).await;
    }
    if !TOPICS.contains(&args.topic.as_str()) {
        let known = TOPICS.join(", ");
        return Err(CliError::usage(format!("\"{}\" is not an internal topic of Kafka", args.topic))
            .hint(format!("use one of {known}; read other topics with `kr consume`")));
    }
    let args = ConsumeArgs {
        names: vec![args.topic],
        partitions: args.partitions,
        offset: args.offset,
        until: args.until,
        tail: args.tail,
        count: args.count,
        follow: args.follow,
        json: args.json,
        decode: true,
        ..ConsumeArgs::default()
    };
    consume::run(args, context).await
}
