//! `kr user list`: lists all or some users.

use super::row::UserRow;
use crate::commands::prelude::*;

declare!("user list", selects: Cluster, needs: []);

/// Arguments of `kr user list`.
#[derive(Debug, Args)]
pub struct ListArgs {
    /// Only show these users, without `User:`
    #[arg(value_name = "NAME", add = Names::USERS, add = Dash::PipedNames)]
    names: Vec<String>,
}

published_as! { UserRow, UserRow::table, is_in_review = false:
    UserListRow = "kr.user.list/v1", "user list", "no users with SCRAM credentials";
}

/// Runs `kr user list`.
pub async fn run(args: &ListArgs, context: &mut Context) -> Result<Exit, CliError> {
    let names = (!args.names.is_empty()).then_some(args.names.as_slice());
    let users = context.client().await?.describe_users(names).await?;

    let mut report = Report::<UserListRow>::default();
    let users = successes(users, &mut report.failures).into_iter();
    report.items = users.map(|(name, credentials)| UserRow::of(name, &credentials).into()).collect();
    context.show_list(report)
}
