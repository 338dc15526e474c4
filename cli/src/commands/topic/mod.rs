//! `kr topic`: one file per subcommand.

mod add_partitions;
mod analyze;
pub mod config;
pub(crate) mod create;
pub mod delete;
pub mod describe;
mod groups;
pub mod list;
pub mod offsets;
pub mod producers;
mod set_rf;
mod trim;
mod unused;

use crate::commands::prelude::*;
use crate::inputs::selection::topics::TopicSelection;

declare!("topic get", selects: Cluster, needs: [], covers: Visible);

/// Verbs of `kr topic`.
#[derive(Debug, Subcommand)]
pub enum TopicCommand {
    /// List topics
    ///
    /// Shows the number of partitions, replication factor and health of each topic. Kafka's internal topics
    /// are omitted by default. A name must match exactly unless you add --prefix or --regex, and --where
    /// selects by fields and configs. For details, use `kr topic describe`.
    #[command(alias = "ls")]
    List(list::ListArgs),
    /// Create topics
    ///
    /// The number of partitions and replicas defaults to the settings of the cluster. An existing topic is
    /// an error unless you use --if-not-exists. To create and update topics from a file, use `kr apply`.
    Create(create::CreateArgs),
    /// Show partitions, offsets and configs of topics
    ///
    /// By default, shows a summary, the config overrides, and the leader, replicas and offsets of each
    /// partition. Use --section for groups, producers and ACLs. For the state of each replica, use
    /// `kr partition describe`.
    Describe(describe::DescribeArgs),
    /// Show why a topic is large or uneven
    ///
    /// Shows the share and rate of each partition. From a sample of the newest records, it adds sizes, codecs,
    /// tombstones, schema ids and the most frequent keys. For leaders and configs, use `kr topic describe`.
    #[command(alias = "analyse")]
    Analyze(analyze::AnalyzeArgs),
    /// Delete topics with all their records
    ///
    /// Shows what will be lost and asks for confirmation; scripts need --yes. The records cannot be
    /// restored. To delete records but keep the topic, use `kr topic trim`.
    #[command(alias = "rm")]
    Delete(delete::DeleteArgs),
    /// Add partitions to topics
    ///
    /// COUNT is the new total, not the number to add, and partitions cannot be removed again. Existing
    /// records stay where they are, but new records with the same key may go to another partition. Preview
    /// that with `kr key partition`.
    AddPartitions(add_partitions::AddPartitionsArgs),
    /// Change the replication factor of topics
    ///
    /// Starts a reassignment and returns; follow it with `kr reassign status`. With --throttle, it waits
    /// until the data is copied and then removes the throttle. A lower factor first removes the replicas on
    /// brokers that are down.
    SetRf(set_rf::SetRfArgs),
    /// Get, set and compare topic configs
    ///
    /// A config that is set on a topic overrides the default from `kr broker config`. Times and sizes
    /// accept units, as in retention.ms=7d.
    #[command(subcommand, alias = "configs")]
    Config(config::ConfigCommand),
    /// Delete the oldest records of partitions
    ///
    /// Deletes all records before a position, or all records with --to end, and cannot be undone. The
    /// remaining records keep their offsets. The cleanup.policy of the topic must include delete. Look up
    /// positions with `kr offset list`.
    #[command(alias = "trim-prefix")]
    Trim(trim::TrimArgs),
    /// Show the groups that read topics, with their lag
    ///
    /// Includes groups that have committed offsets for the topic but no members. Consumers without a group
    /// are not listed. For the lag of each partition, use `kr group lag --per-partition`.
    Groups(groups::GroupsArgs),
    /// Show the active idempotent and transactional producers of topics
    ///
    /// Shows the producers that the partition leaders remember, with the start of any open transaction.
    /// They may have disconnected since, and producers without idempotence never appear. To find hanging
    /// transactions, use `kr txn hung`.
    Producers(producers::ProducersArgs),
    /// List topics, or describe the named ones
    ///
    /// Runs `kr topic list` without names, and `kr topic describe` with names.
    #[command(hide = true)]
    Get(GetArgs),
}

/// Arguments of `kr topic get`.
#[derive(Debug, Args)]
pub struct GetArgs {
    #[command(flatten)]
    topics: TopicSelection,
}

impl TopicCommand {
    /// Returns true if the command waits for the cluster without a time limit.
    pub fn waits(&self) -> bool {
        match self {
            Self::SetRf(args) => args.is_throttled(),
            // Its time depends on the size of the sample, so the timeout applies to each step.
            Self::Analyze(_) => true,
            _ => false,
        }
    }
}

/// Runs a subcommand of `kr topic`.
pub async fn run(command: TopicCommand, context: &mut Context) -> Result<Exit, CliError> {
    match command {
        TopicCommand::List(args) => list::run(&args, context).await,
        TopicCommand::Create(args) => create::run(&args, context).await,
        TopicCommand::Describe(args) => describe::run(&args, context).await,
        TopicCommand::Analyze(args) => analyze::run(&args, context).await,
        TopicCommand::Delete(args) => delete::run(args, context).await,
        TopicCommand::AddPartitions(args) => add_partitions::run(&args, context).await,
        TopicCommand::SetRf(args) => set_rf::run(&args, context).await,
        TopicCommand::Config(command) => config::run(command, context).await,
        TopicCommand::Trim(args) => trim::run(&args, context).await,
        TopicCommand::Groups(args) => groups::run(&args, context).await,
        TopicCommand::Producers(args) => producers::run(&args, context).await,
        TopicCommand::Get(GetArgs { topics }) if topics.is_empty() && !topics.is_pattern() => {
            list::run(&list::ListArgs::default(), context).await
        }
        TopicCommand::Get(GetArgs { topics }) => {
            describe::run(&describe::DescribeArgs::of(topics), context).await
        }
    }
}
