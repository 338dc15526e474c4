//! `kr acl lint`: finds ACLs without effect (redundant, overridden by a denial, or unable to match), ACLs that allow too
//! much, and ACLs for missing topics.

use kr_client::admin::{Acl, AclFilter};
use kr_ops::acl::authorizer::knows_subnets;
use kr_ops::acl::lint::{AclProblem, findings, missing_topics};

use crate::commands::prelude::*;
use crate::output::rows::acl::AclRow;
use crate::output::severity::FailOnWarningArgs;

declare!("acl lint", selects: Cluster, needs: []);

/// Arguments of `kr acl lint`.
#[derive(Debug, Args)]
pub struct LintArgs {
    #[command(flatten)]
    fail_on: FailOnWarningArgs,
}

#[derive(Debug, Serialize, JsonSchema)]
struct AclProblemRow {
    /// `redundant`, `beaten`, `wide`, `never-matches` or `no-such-topic`.
    finding: &'static str,
    acl: AclRow,
    /// ACL that makes this one redundant or overrides it.
    other: Option<AclRow>,
    /// Reason why the ACL never matches; null for other findings.
    mistake: Option<String>,
    #[serde(skip)]
    because: String,
}

impl AclProblemRow {
    fn of((acl, problem): (&Acl, AclProblem)) -> Self {
        let finding = problem.name();
        let (other, because, mistake) = match problem {
            AclProblem::Overridden(other) => {
                let other = AclRow::of(&other);
                (Some(other.clone()), format!("denied by {}", other.name()), None)
            }
            AclProblem::Redundant(other) => {
                let other = AclRow::of(&other);
                (Some(other.clone()), format!("already covered by {}", other.name()), None)
            }
            AclProblem::Wide => (None, "allows every principal or every operation".to_owned(), None),
            AclProblem::NeverMatches(mistake) => (None, mistake.clone(), Some(mistake)),
            AclProblem::NoSuchTopic => (None, "no topic has this name".to_owned(), None),
        };
        Self { finding, acl: AclRow::of(acl), other, mistake, because }
    }
}

impl Item for AclProblemRow {
    const KIND: &'static str = "kr.acl.lint/v1";
    const COLUMNS: Columns<Self> = &[
        ("FINDING", |row| Cell::text(row.finding)),
        ("ACL", |row| Cell::text(row.acl.name())),
        ("BECAUSE", |row| Cell::text(&row.because)),
    ];
    const IF_EMPTY: &str = "no problems found";

    fn name(&self) -> String {
        self.acl.name()
    }
}

published!(AclProblemRow, "acl lint");

/// Runs `kr acl lint`.
pub async fn run(args: &LintArgs, context: &mut Context) -> Result<Exit, CliError> {
    let client = context.client().await?;
    let acls = client.list_acls(&AclFilter::default()).await?;
    let missing = missing_topics(&client, &acls).await?;
    let rows = findings(&acls, &missing, knows_subnets(&client).await?);
    let rows: Vec<AclProblemRow> = rows.into_iter().map(AclProblemRow::of).collect();
    let is_clean = rows.is_empty();
    let exit = context.show(&Report::of(rows))?;
    Ok(if args.fail_on.fails_on_warning() && !is_clean { Exit::CONDITION } else { exit })
}
