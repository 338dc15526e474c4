//! `kr key partition`: shows the partition that producers choose for a key.

use kr_client::produce::partitioner::Partitioner;
use kr_records::number::NumberType;

use crate::commands::prelude::*;
use crate::config::topic_formats::partitioner_name;
use crate::inputs::record_options::number::{stored_key, type_parser};
use crate::inputs::record_options::partitioner::PartitionerArg;

declare!("key partition", selects: Cluster, needs: []);

/// Arguments of `kr key partition`.
#[derive(Debug, Args)]
#[command(
    after_help = "Examples:\n  kr key partition order-17 order-18 -t orders\n  kr key partition order-17 -t orders --partitioner consistent\n  kr key partition order-17 --partitions 12"
)]
pub struct PartitionArgs {
    /// Keys
    #[arg(value_name = "KEY", required = true, add = Names::FreeText)]
    keys: Vec<String>,
    /// Topic to take the number of partitions from
    #[arg(short = 't', long, value_name = "TOPIC", required_unless_present = "partitions")]
    #[arg(add = Names::TOPICS)]
    topic: Option<String>,
    /// Number of partitions, instead of --topic
    #[arg(long, value_name = "N", conflicts_with = "topic", value_parser = clap::value_parser!(i32).range(1..))]
    partitions: Option<i32>,
    /// Hash the keys as binary numbers, as Java's serializers write them
    #[arg(long, value_name = "TYPE", value_parser = type_parser())]
    key_type: Option<NumberType>,
    /// Partitioner of the producer; a context can store another default [default: murmur2]
    #[arg(long, value_enum, value_name = "NAME")]
    partitioner: Option<PartitionerArg>,
}

/// A key and its partition.
#[derive(Debug, Serialize, JsonSchema)]
struct KeyPartition {
    /// Record key, as given on the command line.
    key: String,
    /// The topic; null when only a number of partitions was given.
    topic: Option<String>,
    /// Partition of the key; null if the producer may choose any.
    partition: Option<i32>,
    /// Number of partitions.
    partitions: i32,
    /// Partitioner: murmur2, consistent, fnv1a or random.
    partitioner: String,
}

impl Item for KeyPartition {
    const KIND: &'static str = "kr.key.partition/v1";
    const COLUMNS: Columns<Self> = &[
        ("KEY", |row| Cell::text(&row.key)),
        ("PARTITION", |row| Cell::maybe(row.partition)),
        ("OF|PARTITIONS", |row| Cell::number(row.partitions)),
        ("PARTITIONER", |row| Cell::text(&row.partitioner)),
    ];

    fn name(&self) -> String {
        let partition = self.partition.map_or_else(|| "any".to_owned(), |partition| partition.to_string());
        self.topic.as_ref().map_or(partition.clone(), |topic| format!("{topic}-{partition}"))
    }
}

published!(KeyPartition, "key partition");

/// Runs `kr key partition`.
pub async fn run(args: PartitionArgs, context: &mut Context) -> Result<Exit, CliError> {
    let partitions = match (&args.topic, args.partitions) {
        (_, Some(count)) => count,
        (Some(topic), None) => {
            let client = context.client().await?;
            let mut described = client.describe_topics(&[topic]).await?;
            let (_, topic) = described
                .pop()
                .ok_or_else(|| CliError::failed("the broker's response does not contain the topic"))?;
            i32::try_from(topic?.partitions.len()).unwrap_or(i32::MAX)
        }
        (None, None) => return Err(CliError::usage("specify --topic or --partitions")),
    };
    let format = context.config.topic_formats.of(args.topic.as_deref().unwrap_or_default());
    let partitioner = args.partitioner.map(Partitioner::from).or(format.partitioner).unwrap_or_default();
    let row = |key: String| {
        let stored = stored_key(&key, args.key_type.or(format.fields.key.number))?;
        Ok(KeyPartition {
            partition: partitioner.by_key(&stored, partitions).map(|partition| partition.0),
            key,
            topic: args.topic.clone(),
            partitions,
            partitioner: partitioner_name(partitioner).to_owned(),
        })
    };
    let report = Report::of(args.keys.into_iter().map(row).collect::<Result<_, CliError>>()?);
    context.show(&report)
}
