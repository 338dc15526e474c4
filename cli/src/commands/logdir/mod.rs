//! `kr logdir`: shows log directories of brokers and moves replicas between them.

mod describe;
mod list;
mod move_replicas;

use kr_client::admin::LogDirs;
use kr_wire::ids::NodeId;

use crate::commands::prelude::*;

/// Verbs of `kr logdir`.
#[derive(Debug, Subcommand)]
pub enum LogdirCommand {
    /// List log directories with their size, or sum them up by broker or topic
    ///
    /// By default, shows one row for each directory of every broker that is not fenced. The size of a topic
    /// includes all its replicas. For single replicas, use `kr logdir describe`.
    #[command(alias = "ls")]
    #[command(after_help = "Examples:\n  kr logdir list\n  kr logdir list --by topic --sort-by bytes:desc")]
    List(list::ListArgs),
    /// Show the replicas in log directories
    ///
    /// Shows the directory, size and offset lag of each replica. During `kr logdir move`, a replica appears
    /// in both its old and its new directory.
    #[command(after_help = "Examples:\n  kr logdir describe 1 --topic orders")]
    Describe(describe::DescribeArgs),
    /// Move replicas to another log directory of the same broker
    ///
    /// Returns once the move has started; follow it with `kr logdir describe`. To cancel a move, name the
    /// directory that the replica is still in. To move replicas to another broker, use `kr reassign`.
    #[command(alias = "mv")]
    Move(move_replicas::MoveArgs),
}

/// Runs a subcommand of `kr logdir`.
pub async fn run(command: LogdirCommand, context: &mut Context) -> Result<Exit, CliError> {
    match command {
        LogdirCommand::List(args) => list::run(&args, context).await,
        LogdirCommand::Describe(args) => describe::run(&args, context).await,
        LogdirCommand::Move(args) => move_replicas::run(&args, context).await,
    }
}

/// Returns the directories of the selected brokers, or of all that are not fenced.
async fn describe_directories(
    client: &Client,
    brokers: &[NodeId],
    topics: Option<&[String]>,
) -> Result<LogDirs, CliError> {
    client.catch_up(&[]).await;
    let cluster = client.describe_cluster().await?;
    let alive = cluster.brokers.iter().filter(|broker| broker.is_in_service());
    let alive: Vec<NodeId> = alive.map(|broker| broker.id).collect();
    let wanted: Vec<NodeId> = match brokers {
        [] => alive,
        ids => ids.to_vec(),
    };
    if let Some(unknown) = wanted.iter().find(|id| !cluster.brokers.iter().any(|broker| broker.id == **id)) {
        return Err(CliError::failed(format!("there is no broker {unknown}"))
            .hint("list the brokers with `kr broker list`"));
    }
    if let Some(topics) = topics {
        let names: Vec<&str> = topics.iter().map(String::as_str).collect();
        for (_, topic) in client.describe_topics(&names).await? {
            topic?;
        }
    }
    Ok(client.describe_log_dirs(&wanted, topics).await)
}

/// Returns the failures of brokers that did not respond.
fn failures(dirs: &LogDirs) -> Vec<Failure> {
    let failed = dirs.iter().filter_map(|(broker, dirs)| Some((broker, dirs.as_ref().err()?)));
    failed.map(|(broker, error)| Failure::of(format!("broker {broker}"), error)).collect()
}
