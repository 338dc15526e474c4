//! `kr user list` and `kr user describe`: list all or some users.

use kr_client::admin::{ScramCredential, UserResults};

use super::row::UserRow;
use crate::commands::prelude::*;

declare!("user list" | "user describe", selects: Cluster, needs: []);

/// Arguments of `kr user list`.
#[derive(Debug, Args)]
pub struct ListArgs {
    /// Only show these users, without `User:`
    #[arg(value_name = "NAME", add = Names::USERS, add = Dash::PipedNames)]
    names: Vec<String>,
}

/// Arguments of `kr user describe`.
#[derive(Debug, Args)]
pub struct DescribeArgs {
    /// User names, without `User:`
    #[arg(value_name = "NAME", required = true, add = Names::USERS, add = Dash::PipedNames)]
    names: Vec<String>,
}

published_as! { UserRow, UserRow::table:
    UserListRow = "kr.user.list/v1", "user list", "no users with SCRAM credentials";
    UserDescription = "kr.user.describe/v1", "user describe", "no SCRAM credentials";
}

/// Runs `kr user list`.
pub async fn run(args: &ListArgs, context: &mut Context) -> Result<Exit, CliError> {
    let names = (!args.names.is_empty()).then_some(args.names.as_slice());
    let users = context.client().await?.describe_users(names).await?;
    context.show(&report::<UserListRow>(users))
}

/// Runs `kr user describe`.
pub async fn describe(args: &DescribeArgs, context: &mut Context) -> Result<Exit, CliError> {
    let users = context.client().await?.describe_users(Some(&args.names)).await?;
    context.show(&report::<UserDescription>(users))
}

fn report<T: From<UserRow>>(users: UserResults<Vec<ScramCredential>>) -> Report<T> {
    let mut report = Report::default();
    let users = successes(users, &mut report.failures).into_iter();
    report.items = users.map(|(name, credentials)| UserRow::of(name, &credentials).into()).collect();
    report
}
