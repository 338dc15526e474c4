//! Options that leave brokers and topics out, for the commands that choose replicas or leaders.

use clap::Args;
use kr_ops::reassign::plan::Exclusions;

use super::brokers::BrokerSet;
use crate::declaration::Names;

/// `--exclude-broker`
#[derive(Debug, Args)]
pub struct BrokerExclusionArgs {
    /// Give these brokers no new replicas or leaderships: 5 or 4,6-8
    #[arg(long = "exclude-broker", value_name = "IDS", add = Names::BROKERS)]
    excluded_brokers: Vec<BrokerSet>,
}

/// `--exclude-topic` and `--exclude-broker`
#[derive(Debug, Args)]
pub struct ExclusionArgs {
    /// Leave out these topics; * matches any text
    #[arg(long = "exclude-topic", value_name = "TOPICS", value_delimiter = ',', add = Names::TOPICS)]
    excluded_topics: Vec<String>,
    #[command(flatten)]
    brokers: BrokerExclusionArgs,
}

impl From<&BrokerExclusionArgs> for Exclusions {
    fn from(args: &BrokerExclusionArgs) -> Self {
        Self { brokers: BrokerSet::ids(&args.excluded_brokers).into_iter().collect(), topics: Vec::new() }
    }
}

impl From<&ExclusionArgs> for Exclusions {
    fn from(args: &ExclusionArgs) -> Self {
        Self { topics: args.excluded_topics.clone(), ..Self::from(&args.brokers) }
    }
}
