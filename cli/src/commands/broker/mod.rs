//! `kr broker`: one file per subcommand.

mod can_stop;
mod config;
mod demote;
mod describe;
mod list;
mod logger;
mod unregister;

use crate::commands::prelude::*;

/// Verbs of `kr broker`.
#[derive(Debug, Subcommand)]
pub enum BrokerCommand {
    /// List brokers, including those that are down
    ///
    /// Shows each broker with its address, rack, and number of leaders and replicas. If the cluster does
    /// not report fenced brokers, those that still have replicas appear without an address. A fenced
    /// broker counts as down, even if its process still runs. For details, use `kr broker describe`.
    #[command(alias = "ls")]
    #[command(after_help = "Examples:\n  kr broker list\n  kr broker list --fenced")]
    List(list::ListArgs),
    /// Show address, version, features, leaders and replicas of a broker
    ///
    /// Adds the log directories and supported feature levels to the data of `kr broker list`. These are
    /// missing if the broker is fenced or does not respond. For its configs, use `kr broker config get`.
    #[command(alias = "get")]
    #[command(after_help = "Examples:\n  kr broker describe 1")]
    Describe(describe::DescribeArgs),
    /// Check whether brokers or controllers can be stopped now without an outage
    ///
    /// Nodes can be stopped if every partition, also of internal topics, keeps min.insync.replicas in-sync
    /// replicas, and the metadata quorum keeps its majority. Exits with 0 for yes and 3 for no, or with 4
    /// or 5 if a node does not respond or a permission is missing. After a restart, use
    /// `kr wait --for isr-full`.
    CanStop(can_stop::CanStopArgs),
    /// Move the leadership of all partitions off brokers, without copying data
    ///
    /// Use it for a broker that is slow or needs maintenance. The broker keeps its replicas, but comes last in
    /// their order, so that Kafka does not hand the leadership back. `kr undo` restores the order,
    /// and elects the preferred leaders.
    #[command(after_help = "Examples:\n  kr broker demote 3 --dry-run\n  kr broker demote 3")]
    Demote(demote::DemoteArgs),
    /// Get, set and compare broker configs
    ///
    /// Dynamic configs take effect without a restart and override server.properties. Set them for one
    /// broker, or for all with --default. For a single topic, use `kr topic config`.
    #[command(subcommand, alias = "configs")]
    Config(config::ConfigCommand),
    /// Get and set log levels of a broker
    ///
    /// Changes apply to one running broker and last until it restarts. Find the names of its loggers with
    /// `kr broker logger list`.
    #[command(subcommand, alias = "loggers")]
    Logger(logger::LoggerCommand),
    /// Remove the registration of a broker that will not return
    ///
    /// The replicas of the broker are not reassigned, so move them first with `kr reassign plan drain`. A
    /// broker that is still active is refused without --unsafe. Requires a KRaft cluster.
    #[command(after_help = "Examples:\n  kr broker unregister 4 --dry-run")]
    Unregister(unregister::UnregisterArgs),
}

/// Runs a subcommand of `kr broker`.
pub async fn run(command: BrokerCommand, context: &mut Context) -> Result<Exit, CliError> {
    match command {
        BrokerCommand::List(args) => list::run(&args, context).await,
        BrokerCommand::Describe(args) => describe::run(&args, context).await,
        BrokerCommand::CanStop(args) => can_stop::run(&args, context).await,
        BrokerCommand::Demote(args) => demote::run(&args, context).await,
        BrokerCommand::Config(command) => config::run(command, context).await,
        BrokerCommand::Logger(command) => logger::run(command, context).await,
        BrokerCommand::Unregister(args) => unregister::run(&args, context).await,
    }
}
