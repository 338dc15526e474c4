//! `kr broker`: one file per subcommand.

mod can_stop;
mod config;
mod describe;
mod list;
mod logger;
mod unregister;

use crate::commands::prelude::*;

/// Verbs of `kr broker`.
#[derive(Debug, Subcommand)]
pub enum BrokerCommand {
    /// List brokers, including fenced ones
    #[command(alias = "ls")]
    #[command(after_help = "Examples:\n  kr broker list\n  kr broker list --fenced")]
    List(list::ListArgs),
    /// Show address, version, features, leaders and replicas of a broker
    #[command(alias = "get")]
    #[command(after_help = "Examples:\n  kr broker describe 1")]
    Describe(describe::DescribeArgs),
    /// Check whether brokers or controllers can be stopped now without an outage
    CanStop(can_stop::CanStopArgs),
    /// Get, set and compare broker configs
    #[command(subcommand, alias = "configs")]
    Config(config::ConfigCommand),
    /// Get and set log levels of a broker
    #[command(subcommand, alias = "loggers")]
    Logger(logger::LoggerCommand),
    /// Remove the registration of a broker that will not return
    #[command(after_help = "Examples:\n  kr broker unregister 4 --dry-run")]
    Unregister(unregister::UnregisterArgs),
}

/// Runs a subcommand of `kr broker`.
pub async fn run(command: BrokerCommand, context: &mut Context) -> Result<Exit, CliError> {
    match command {
        BrokerCommand::List(args) => list::run(&args, context).await,
        BrokerCommand::Describe(args) => describe::run(&args, context).await,
        BrokerCommand::CanStop(args) => can_stop::run(&args, context).await,
        BrokerCommand::Config(command) => config::run(command, context).await,
        BrokerCommand::Logger(command) => logger::run(command, context).await,
        BrokerCommand::Unregister(args) => unregister::run(&args, context).await,
    }
}
