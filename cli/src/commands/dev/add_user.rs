//! `kr dev add-user`: adds a user to a secured cluster, with a generated password or certificate and client files.

use std::path::PathBuf;

use kr_devcluster::{NodeView, SecureMode, add_user, is_valid_name, name_hint, write_strimzi_login};

use super::clusters::{WhichArgs, existing, ready_timeout, remote_error, running};
use crate::commands::prelude::*;
use crate::context::dev_clusters::up_error;

declare!("dev add-user", selects: DevCluster, needs: []);

const EXAMPLES: &str = "\
Examples:
  kr dev add-user billing
  eval \"$(kr dev env --user billing)\"";

/// Arguments of `kr dev add-user`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct AddUserArgs {
    #[command(flatten)]
    name: WhichArgs,

    /// Name of the user; CN=NAME gives a certificate the principal User:CN=NAME, as in Strimzi
    #[arg(value_name = "USER", add = Names::DevUsers, add = Dash::AsTyped)]
    user: String,
}

/// A user of a secured cluster.
#[derive(Debug, Serialize, JsonSchema)]
struct AddedUser {
    /// Name of the user.
    name: String,
    /// Its principal in ACLs.
    principal: String,
    /// Directory with its credentials and client files.
    directory: PathBuf,
}

impl Item for AddedUser {
    const KIND: &'static str = "kr.dev.add-user/v1";

    fn write(items: &[Self], page: &mut Page) {
        for user in items {
            page.fields(vec![
                ("principal", user.principal.clone()),
                ("files", user.directory.display().to_string()),
            ]);
        }
    }

    fn name(&self) -> String {
        self.name.clone()
    }
}

published!(AddedUser, "dev add-user");

/// Runs `kr dev add-user`.
pub async fn run(args: AddUserArgs, context: &mut Context) -> Result<Exit, CliError> {
    let common_name = args.user.strip_prefix("CN=");
    let user = common_name.unwrap_or(&args.user);
    if !is_valid_name(user) {
        return Err(
            CliError::usage(format!("\"{}\" is not a valid user name", args.user)).hint(name_hint(user))
        );
    }

    let name = args.name.name(context)?;
    let (cluster_dir, state) = existing(context, &name)?;
    let remote = running(context, &name)?;
    let nodes = remote.status().await.map_err(remote_error)?.nodes;
    let is_broker_down = |node: &&NodeView| node.broker_port.is_some() && node.state != "running";
    if state.secure == Some(SecureMode::Plain)
        && let Some(node) = nodes.iter().find(is_broker_down)
    {
        let message =
            format!("broker {} is {}, and each broker has its own list of PLAIN users", node.id, node.state);
        return Err(CliError::failed(message).hint("run `kr dev heal` first"));
    }

    // A name with `CN=` gets a certificate as Strimzi issues it.
    let login = match common_name {
        Some(_) => write_strimzi_login(&cluster_dir, &state, user),
        None => add_user(&cluster_dir, &state, user).await,
    };
    let login = login.map_err(up_error)?;
    // Every broker knows the user when it has applied the committed metadata.
    remote.ready(ready_timeout(None, context)).await.map_err(remote_error)?;

    let user =
        AddedUser { principal: login.principal(), name: user.to_owned(), directory: login.directory() };
    context.show(&Report::of(vec![user]))
}
