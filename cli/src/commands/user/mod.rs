//! `kr user`: manages users with SCRAM authentication. One file per subcommand.

mod delete;
mod list;
mod row;
mod set;

use kr_kafka::scram::ScramMechanism;

use crate::commands::prelude::*;

/// Verbs of `kr user`.
#[derive(Debug, Subcommand)]
pub enum UserCommand {
    /// List users with SCRAM credentials
    ///
    /// Shows the mechanisms and iterations of each user; passwords cannot be read. For the permissions of a
    /// user, use `kr acl list --principal NAME`.
    #[command(alias = "ls")]
    #[command(after_help = "Examples:\n  kr user list\n  kr user list alice")]
    List(list::ListArgs),
    /// Set the password of a user
    ///
    /// Creates the user if needed, and asks for the password unless you use --generate or --password-stdin.
    /// Only a salted hash is sent to the cluster. The password is set for every mechanism of the user.
    /// Grant access with `kr acl add`.
    #[command(aliases = ["add", "create"])]
    Set(set::SetArgs),
    /// Delete SCRAM credentials of users
    ///
    /// Deletes the credentials of all mechanisms by default, and cannot be undone. The user's ACLs, quotas and
    /// delegation tokens stay; remove them with `kr acl remove`, `kr quota unset` and `kr token expire`.
    #[command(alias = "rm")]
    #[command(after_help = "Examples:\n  kr user delete alice")]
    Delete(delete::DeleteArgs),
}

/// `--mechanism`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Mechanism {
    /// SCRAM-SHA-256
    #[value(name = "scram-sha-256", aliases = ["SCRAM-SHA-256", "sha-256", "sha256"])]
    Sha256,
    /// SCRAM-SHA-512
    #[value(name = "scram-sha-512", aliases = ["SCRAM-SHA-512", "sha-512", "sha512"])]
    Sha512,
}

impl From<Mechanism> for ScramMechanism {
    fn from(mechanism: Mechanism) -> Self {
        match mechanism {
            Mechanism::Sha256 => Self::Sha256,
            Mechanism::Sha512 => Self::Sha512,
        }
    }
}

/// Runs a subcommand of `kr user`.
pub async fn run(command: UserCommand, context: &mut Context) -> Result<Exit, CliError> {
    match command {
        UserCommand::List(args) => list::run(&args, context).await,
        UserCommand::Set(args) => set::run(&args, context).await,
        UserCommand::Delete(args) => delete::run(&args, context).await,
    }
}
