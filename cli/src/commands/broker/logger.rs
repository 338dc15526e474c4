//! `kr broker logger`: log levels of a running broker (KIP-412). They are reset when it restarts.

use kr_client::admin::{ConfigEdit, ConfigOp, ConfigTarget};
use kr_wire::ids::NodeId;

use crate::change::resource_configs::pairs::{edits, key_value};
use crate::change::resource_configs::{get, set};
use crate::commands::prelude::*;

declare!("broker logger list", selects: Cluster, needs: []);
declare!("broker logger set" | "broker logger reset", selects: Cluster, needs: []);

/// Log levels that brokers accept.
const LEVELS: [&str; 6] = ["FATAL", "ERROR", "WARN", "INFO", "DEBUG", "TRACE"];

/// Verbs of `kr broker logger`.
#[derive(Debug, Subcommand)]
pub enum LoggerCommand {
    /// Show the log level of each logger
    ///
    /// Shows all loggers of one broker unless you name some. Change a level with `kr broker logger set`.
    #[command(aliases = ["ls", "get", "describe"])]
    #[command(after_help = "Examples:\n  kr broker logger list 1")]
    List(ListArgs),
    /// Set log levels: LOGGER=LEVEL..
    ///
    /// The levels apply at once, and only to this broker. They last until it restarts or you run
    /// `kr broker logger reset`.
    #[command(after_help = "Examples:\n  kr broker logger set 1 kafka.request.logger=DEBUG")]
    Set(SetArgs),
    /// Reset loggers to the level of the root logger
    ///
    /// The root logger's level may differ from the one that a logger had when the broker started. To choose
    /// a level, use `kr broker logger set`.
    #[command(after_help = "Examples:\n  kr broker logger reset 1 kafka.request.logger")]
    Reset(ResetArgs),
}

/// Arguments of `kr broker logger list`.
#[derive(Debug, Args)]
pub struct ListArgs {
    /// Broker id
    #[arg(value_name = "ID", add = Names::BROKERS, add = Dash::PipedNames)]
    broker: i32,
    /// Only show this logger; may be repeated
    #[arg(value_name = "LOGGER", add = Names::LOGGERS, add = Dash::AsTyped)]
    loggers: Vec<String>,
}

/// Arguments of `kr broker logger set`.
#[derive(Debug, Args)]
pub struct SetArgs {
    /// Broker id
    #[arg(value_name = "ID", add = Names::BROKERS, add = Dash::PipedNames)]
    broker: i32,
    /// Loggers with their new level: FATAL, ERROR, WARN, INFO, DEBUG or TRACE
    #[arg(value_name = "LOGGER=LEVEL", required = true, value_parser = parse_level)]
    #[arg(add = Names::Pairs(&Names::LOGGERS), add = Dash::AsTyped)]
    levels: Vec<(String, String)>,
    #[command(flatten)]
    change: ChangeArgs,
}

/// Arguments of `kr broker logger reset`.
#[derive(Debug, Args)]
pub struct ResetArgs {
    /// Broker id
    #[arg(value_name = "ID", add = Names::BROKERS, add = Dash::PipedNames)]
    broker: i32,
    /// Loggers
    #[arg(value_name = "LOGGER", required = true, add = Names::LOGGERS, add = Dash::AsTyped)]
    loggers: Vec<String>,
    #[command(flatten)]
    change: ChangeArgs,
}

fn parse_level(text: &str) -> Result<(String, String), String> {
    let (logger, level) = key_value(text)?;
    let level = level.to_ascii_uppercase();
    if LEVELS.contains(&level.as_str()) {
        return Ok((logger, level));
    }
    Err(format!("`{level}` is not a log level: use {}", LEVELS.join(", ")))
}

/// Runs a subcommand of `kr broker logger`.
pub async fn run(command: LoggerCommand, context: &mut Context) -> Result<Exit, CliError> {
    let target = |id: i32| ConfigTarget::BrokerLogger(NodeId(id));
    match command {
        LoggerCommand::List(args) => {
            let select = get::SelectArgs { all: true, keys: args.loggers };
            get::run(&[target(args.broker)], &select, Vec::new(), context).await
        }
        LoggerCommand::Set(args) => {
            let edits = edits(&args.levels, ConfigOp::Set)?;
            set::run(vec![(target(args.broker), edits)], Vec::new(), args.change, context).await
        }
        LoggerCommand::Reset(args) => {
            let edits = args.loggers.iter().map(ConfigEdit::unset).collect();
            set::run(vec![(target(args.broker), edits)], Vec::new(), args.change, context).await
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn levels_ignore_case_and_unknown_ones_are_rejected() {
        assert_eq!(parse_level("kafka.server=debug"), Ok(("kafka.server".to_owned(), "DEBUG".to_owned())));
        assert!(parse_level("kafka.server=loud").is_err());
    }
}
