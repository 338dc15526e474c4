//! `kr key`: information about record keys.

mod partition;

use crate::commands::prelude::*;

/// `kr key`.
#[derive(Debug, Subcommand)]
pub enum KeyCommand {
    /// Show the partition of record keys
    ///
    /// By default, hashes the key as Kafka's Java client does; librdkafka and sarama need --partitioner.
    /// With --partitions, no cluster is needed. To read the records of a key, use
    /// `kr consume TOPIC --key KEY`.
    Partition(partition::PartitionArgs),
}

/// Runs a subcommand of `kr key`.
pub async fn run(command: KeyCommand, context: &mut Context) -> Result<Exit, CliError> {
    match command {
        KeyCommand::Partition(args) => partition::run(args, context).await,
    }
}
