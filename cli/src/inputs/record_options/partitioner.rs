//! The option `--partitioner`.

use clap::ValueEnum;
use kr_client::produce::partitioner::Partitioner;

/// `--partitioner`.
#[derive(Clone, Copy, Debug, Default, ValueEnum)]
pub enum PartitionerArg {
    /// Same as Kafka's Java clients
    #[default]
    #[value(aliases = ["murmur2_random", "java"])]
    Murmur2,
    /// CRC-32, same as librdkafka and kcat
    #[value(aliases = ["consistent_random", "crc32"])]
    Consistent,
    /// Same as sarama
    #[value(aliases = ["fnv1a_random", "sarama"])]
    Fnv1a,
    /// Random partition, regardless of the key
    Random,
}

impl From<PartitionerArg> for Partitioner {
    fn from(arg: PartitionerArg) -> Self {
        match arg {
            PartitionerArg::Murmur2 => Self::Murmur2,
            PartitionerArg::Consistent => Self::Consistent,
            PartitionerArg::Fnv1a => Self::Fnv1a,
            PartitionerArg::Random => Self::Random,
        }
    }
}
