//! Options that leave brokers and topics out, for the commands that choose replicas or leaders.

use clap::Args;
use kr_ops::reassign::plan::Exclusions;

use super::brokers::BrokerSet;
use super::names::TopicNames;
use super::patterns::PatternArgs;
use crate::context::Context;
use crate::declaration::{Dash, Names};
use crate::error::CliError;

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
    /// Leave out these topics; * matches any text; `-` reads them from standard input
    #[arg(long = "exclude-topic", value_name = "TOPICS", add = Names::TOPICS, add = Dash::AsTyped)]
    excluded_topics: Vec<String>,
    #[command(flatten)]
    brokers: BrokerExclusionArgs,
}

impl From<&BrokerExclusionArgs> for Exclusions {
    fn from(args: &BrokerExclusionArgs) -> Self {
        Self { brokers: BrokerSet::ids(&args.excluded_brokers).into_iter().collect(), topics: Vec::new() }
    }
}

impl ExclusionArgs {
    /// Returns the exclusions, with the matching topics in place of patterns.
    pub async fn read(&self, patterns: PatternArgs, context: &mut Context) -> Result<Exclusions, CliError> {
        let mut exclusions = Exclusions::from(&self.brokers);
        if self.excluded_topics.is_empty() {
            return match patterns.is_set() {
                true => Err(CliError::usage(format!("{} needs the names of topics", patterns.option()))),
                false => Ok(exclusions),
            };
        }

        let values = TopicNames::of(self.excluded_topics.clone()).read(context)?;
        exclusions.topics = match patterns.is_set() && !values.is_empty() {
            true => patterns.excluded_names(&values, context).await?,
            false => PatternArgs::default().split(&values)?,
        };
        Ok(exclusions)
    }
}
