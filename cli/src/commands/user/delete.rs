//! `kr user delete`: deletes SCRAM credentials, and shows how many ACLs still contain the user.

use std::collections::BTreeMap;

use kr_client::admin::AclFilter;
use kr_kafka::scram::ScramMechanism;
use kr_ops::send::Target;

use super::Mechanism;
use crate::commands::prelude::*;

declare!("user delete", selects: Cluster, needs: []);

/// Arguments of `kr user delete`.
#[derive(Debug, Args)]
pub struct DeleteArgs {
    /// User names, without `User:`
    #[arg(value_name = "NAME", required = true, add = Names::USERS, add = Dash::PipedNames)]
    names: Vec<String>,
    /// Only delete credentials of this mechanism [default: all]
    #[arg(long = "mechanism", value_enum, value_delimiter = ',')]
    mechanisms: Vec<Mechanism>,
    #[command(flatten)]
    change: ChangeArgs,
}

#[derive(Debug, Serialize, JsonSchema)]
struct UserDeleteRow {
    name: String,
    mechanism: &'static str,
    /// ACLs that name the user, which are not deleted; null if they cannot be read.
    acls: Option<usize>,
    #[serde(skip)]
    what: ScramMechanism,
}

impl Item for UserDeleteRow {
    const KIND: &'static str = "kr.user.delete/v1";
    const IS_IN_REVIEW: bool = true;
    const COLUMNS: Columns<Self> = &[
        ("USER|NAME", |row| Cell::text(&row.name)),
        ("MECHANISM", |row| Cell::text(row.mechanism)),
        ("ACLS LEFT|ACLS", |row| Cell::maybe(row.acls)),
        ("OUTCOME", |_| Cell::done("deleted")),
    ];
    const IF_EMPTY: &str = "nothing to delete";
}

published!(UserDeleteRow, "user delete");

/// Runs `kr user delete`.
pub async fn run(args: &DeleteArgs, context: &mut Context) -> Result<Exit, CliError> {
    let client = context.client().await?;
    let mut report = Report::default();
    let wanted: Vec<ScramMechanism> = args.mechanisms.iter().map(|m| (*m).into()).collect();

    // Without an authorizer or permission to read the ACLs, their number is unknown.
    let acl_counts = client.list_acls(&AclFilter::default()).await.ok().map(|acls| {
        let mut counts: BTreeMap<String, usize> = BTreeMap::new();
        for acl in acls {
            *counts.entry(acl.principal).or_default() += 1;
        }
        counts
    });

    for (name, result) in client.describe_users(Some(&args.names)).await? {
        let principal = format!("User:{name}");
        let acl_count = acl_counts.as_ref().map(|counts| counts.get(&principal).copied().unwrap_or(0));
        match result {
            Ok(credentials) => report.items.extend(
                credentials
                    .iter()
                    .filter(|credential| wanted.is_empty() || wanted.contains(&credential.mechanism))
                    .map(|credential| UserDeleteRow {
                        name: name.clone(),
                        mechanism: credential.mechanism.name(),
                        acls: acl_count,
                        what: credential.mechanism,
                    }),
            ),
            Err(error) => report.failures.push(Failure::of(name, &error)),
        }
    }

    let credentials = report.items.iter().map(|row| (row.name.clone(), row.what)).collect();
    let intent = Intent::from(Change::DeleteCredentials(credentials));
    let reviewed = ChangeRun::review(context, intent, args.change).await?;
    reviewed.send_rows(context, report, |row| Target::User(row.name.clone())).await
}
