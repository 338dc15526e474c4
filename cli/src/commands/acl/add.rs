//! `kr acl add`: adds single ACLs or those of a role, and warns if one cannot match, or if the first ACL of a resource
//! locks out other principals.

use kr_client::admin::Acl;
use kr_ops::resource::acl;
use kr_ops::review::row::{ACL, ReviewRow, Sign, Subject};

use super::file::read_acls;
use super::rules::RuleArgs;
use crate::commands::prelude::*;
use crate::inputs::cluster_files::EnvFileArgs;
use crate::output::rows::acl::AclRow;

declare!("acl add", selects: Cluster, needs: []);

const EXAMPLES: &str = "\
Examples:
  kr acl add --allow audit --producer --topic orders- --transactional-id orders- --prefix
  kr acl add --allow bot --consumer --topic orders --group billing
  kr acl add --deny mallory --op all --topic '*' --host 10.0.0.7
  kr acl add --allow ops --op describe,alter --cluster --dry-run
  kr acl add --file acls.json";

/// Ids of the options that describe ACLs.
const RULE_OPTIONS: [&str; 14] = [
    "allow",
    "deny",
    "operations",
    "topics",
    "groups",
    "cluster",
    "transactional_ids",
    "tokens",
    "users",
    "prefix",
    "hosts",
    "producer",
    "consumer",
    "idempotent",
];

/// Arguments of `kr acl add`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct AddArgs {
    #[command(flatten)]
    pub(crate) rules: RuleArgs,
    /// Add the ACLs of a cluster file, or in the JSON output of `kr acl list` or `kr dev acls`; - is standard input
    #[arg(long, value_name = "FILE", conflicts_with_all = RULE_OPTIONS, add = Names::Paths)]
    file: Option<String>,
    #[command(flatten)]
    variables: EnvFileArgs,
    #[command(flatten)]
    change: ChangeArgs,
}

#[derive(Clone, Debug, Serialize, JsonSchema)]
pub(crate) struct AclAddRow {
    #[serde(flatten)]
    pub acl: AclRow,
    /// True if the ACL already existed.
    pub existed: bool,
    #[serde(skip)]
    subject: Subject,
}

impl Item for AclAddRow {
    const KIND: &'static str = "kr.acl.add/v1";
    const IS_IN_REVIEW: bool = true;
    fn write(items: &[Self], page: &mut Page) {
        let mut table = AclRow::table(items.iter().map(|row| &row.acl));
        let outcome = |row: &Self| if row.existed { Cell::text("exists") } else { Cell::done("added") };
        table.add_column("OUTCOME", items.iter().map(outcome).collect());
        page.table(&table);
    }

    fn kept_row(&self) -> Option<ReviewRow> {
        self.existed.then(|| ReviewRow::new(Sign::Keep, self.subject.clone(), "exists"))
    }

    fn name(&self) -> String {
        self.acl.name()
    }
}

published!(AclAddRow, "acl add");

/// Runs `kr acl add`.
pub async fn run(args: &AddArgs, context: &mut Context) -> Result<Exit, CliError> {
    let wanted = match &args.file {
        Some(path) => read_acls(path, &args.variables, context)?,
        None => {
            args.variables.refuse()?;
            args.rules.acls()?
        }
    };
    let client = context.client_to_change().await?;
    let known = acl::read(&client).await?;
    let exists = |acl: &Acl| known.contains_key(acl);
    let row =
        |acl: &Acl| AclAddRow { acl: AclRow::of(acl), existed: exists(acl), subject: Subject::new(ACL, acl) };
    let mut report = Report::default();
    let intent = Intent::from(acl::add(&known, wanted.iter().filter(|acl| !exists(acl)).cloned()));
    let reviewed = ChangeRun::review(context, intent, args.change).await?;
    reviewed
        .send(context, &mut report, |report, sent| {
            report.items = super::changed(&wanted, sent).into_iter().map(row).collect()
        })
        .await?;
    context.show(&report)
}
