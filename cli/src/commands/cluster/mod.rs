//! `kr cluster`: information about the whole cluster. One file per subcommand.

mod api_versions;
mod balance;
pub(crate) mod id;
mod info;

use crate::commands::prelude::*;

/// Verbs of `kr cluster`.
#[derive(Debug, Subcommand)]
pub enum ClusterCommand {
    /// Show cluster id, controller, brokers and features
    ///
    /// Also counts the topics and partitions. In a KRaft cluster, the controller shown is the leader of the
    /// metadata quorum. For the individual nodes, use `kr broker list` and `kr controller list`.
    #[command(alias = "describe")]
    #[command(after_help = "Examples:\n  kr cluster info\n  kr -c prod cluster info -o json")]
    Info,
    /// Print the cluster id
    ///
    /// Prints only the id, for use in scripts. For an overview of the cluster, use `kr cluster info`.
    #[command(alias = "cluster-id")]
    #[command(after_help = "Examples:\n  kr cluster id")]
    Id,
    /// List the API versions that brokers support
    ///
    /// Shows the range of versions for each broker and API, and the version that kr can use. For feature
    /// levels such as metadata.version, use `kr feature list`.
    #[command(after_help = "Examples:\n  kr cluster api-versions\n  kr cluster api-versions 1")]
    ApiVersions(api_versions::ApiVersionsArgs),
    /// Show how leaders, replicas and bytes are spread over brokers and racks
    ///
    /// Percentages compare each broker or rack with an even distribution, so 100 is a fair share. To
    /// correct an imbalance, use `kr reassign plan rebalance` or `kr partition leaders elect`.
    #[command(after_help = "Examples:\n  kr cluster balance\n  kr cluster balance --by rack")]
    Balance(balance::BalanceArgs),
}

/// Runs a subcommand of `kr cluster`.
pub async fn run(command: ClusterCommand, context: &mut Context) -> Result<Exit, CliError> {
    match command {
        ClusterCommand::Info => info::run(context).await,
        ClusterCommand::Id => id::run(context).await,
        ClusterCommand::ApiVersions(args) => api_versions::run(&args, context).await,
        ClusterCommand::Balance(args) => balance::run(&args, context).await,
    }
}
