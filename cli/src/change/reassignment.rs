//! Parts of `kr reassign` that other commands share: the option `--by`, and the environment of an execution.

use std::path::PathBuf;

use clap::ValueEnum;
use kr_client::Client;
use kr_ops::reassign::execution::ExecutionEnvironment;
use kr_ops::reassign::plan::BalanceMeasure;

use crate::context::Context;
use crate::context::cluster_identity::cluster_identity;
use crate::process::signals;

/// Returns the file for the previous throttles of a cluster, or `None` without a home directory.
fn throttle_file(context: &Context, client: &Client) -> Option<PathBuf> {
    let cluster = cluster_identity(client, &context.environment)?;
    let is_plain = |c: char| c.is_ascii_alphanumeric() || c == '-' || c == '_';
    let name: String = cluster.chars().filter(|c| is_plain(*c)).collect();
    Some(context.environment.state_dir()?.join("throttles").join(format!("{name}.json")))
}

/// `--by`
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum BalanceArg {
    /// Number of replicas
    #[default]
    Count,
    /// Bytes on disk
    Bytes,
}

impl From<BalanceArg> for BalanceMeasure {
    fn from(arg: BalanceArg) -> Self {
        match arg {
            BalanceArg::Count => Self::Count,
            BalanceArg::Bytes => Self::Bytes,
        }
    }
}

/// Returns an environment that stops waiting at Ctrl-C, and stores the previous throttles next to the journal.
pub fn environment(client: &Client, context: &Context) -> ExecutionEnvironment {
    ExecutionEnvironment {
        throttle_file: throttle_file(context, client),
        interrupted: || Box::pin(signals::interrupted()),
    }
}
