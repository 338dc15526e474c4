//! `kr group member remove`: removes members from a consumer group, including static ones (KIP-345). A running member
//! joins again. For a dead member, the group no longer has to wait until its session expires.

use kr_client::admin::{GroupDescription, GroupMember, GroupType, MemberName};
use kr_ops::change::RemovedMember;
use kr_ops::send::Target;

use crate::commands::prelude::*;

declare!("group member remove", selects: Cluster, needs: []);

const EXAMPLES: &str = "\
Examples:
  kr group member remove billing --instance billing-3
  kr group member remove billing --member consumer-1-8f0c...
  kr group member remove billing --all --reason 'stuck after the upgrade' --yes";

/// Verbs of `kr group member`.
#[derive(Debug, Subcommand)]
pub enum MemberCommand {
    /// Remove members from a consumer group
    ///
    /// The group rebalances without waiting for the sessions of these members to expire. A member that is
    /// still running joins again. Find the ids with `kr group describe GROUP --section members`.
    #[command(alias = "rm")]
    Remove(RemoveArgs),
}

/// Arguments of `kr group member remove`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct RemoveArgs {
    /// Name of the group
    #[arg(value_name = "GROUP", add = Names::GROUPS, add = Dash::PipedNames)]
    group: String,
    /// Member id; may be repeated
    #[arg(long = "member", value_name = "ID", required_unless_present_any = ["instances", "all"])]
    #[arg(add = Names::FreeText)]
    members: Vec<String>,
    /// group.instance.id of a static member; may be repeated
    #[arg(long = "instance", value_name = "ID", add = Names::FreeText)]
    instances: Vec<String>,
    /// All members
    #[arg(long, conflicts_with_all = ["members", "instances"])]
    all: bool,
    /// Reason for the log of the group coordinator
    #[arg(long, value_name = "TEXT", default_value = "removed by kr group member remove")]
    reason: String,
    #[command(flatten)]
    change: ChangeArgs,
}

#[derive(Debug, Serialize, JsonSchema)]
struct MemberRemoveRow {
    group: String,
    member_id: Option<String>,
    /// `group.instance.id` of a static member.
    instance_id: Option<String>,
    client_id: Option<String>,
    host: Option<String>,
    /// Partitions it read; null when that is not known.
    partitions: Option<usize>,
    #[serde(skip)]
    name: String,
}

impl Item for MemberRemoveRow {
    const KIND: &'static str = "kr.group.member.remove/v1";
    const COLUMNS: Columns<Self> = &[
        ("MEMBER|MEMBER ID", |row| Cell::text_or_dash(row.member_id.as_deref())),
        ("INSTANCE|INSTANCE ID", |row| Cell::text_or_dash(row.instance_id.as_deref())),
        ("CLIENT ID", |row| Cell::text_or_dash(row.client_id.as_deref())),
        ("HOST", |row| Cell::text_or_dash(row.host.as_deref())),
        ("PARTITIONS", |row| Cell::maybe(row.partitions)),
        ("OUTCOME", |_| Cell::done("removed")),
    ];
    const IF_EMPTY: &str = "no members";

    fn name(&self) -> String {
        self.member_id.clone().or_else(|| self.instance_id.clone()).unwrap_or_default()
    }
}

published!(MemberRemoveRow, "group member remove");

/// Runs a subcommand of `kr group member`.
pub async fn run(command: &MemberCommand, context: &mut Context) -> Result<Exit, CliError> {
    match command {
        MemberCommand::Remove(args) => remove(args, context).await,
    }
}

/// Removes the selected members from a group after review and confirmation, and shows those that were removed.
async fn remove(args: &RemoveArgs, context: &mut Context) -> Result<Exit, CliError> {
    let client = context.client().await?;
    let group = client.describe_group(&args.group).await?;
    if !matches!(group.group_type, GroupType::Classic | GroupType::Consumer) {
        let kind = group.group_type.name().to_lowercase();
        return Err(CliError::failed(format!(
            "cannot remove members of group \"{}\": Kafka does not support this for {kind} groups",
            args.group
        ))
        .hint("stop the client; a dead member leaves after its session timeout (group config)"));
    }

    let names = names(args, &group);
    let rows: Vec<MemberRemoveRow> = names.iter().map(|name| row(&group, name)).collect();
    let mut report = Report::of(rows);
    let member = |(name, row): (&MemberName, &MemberRemoveRow)| RemovedMember {
        name: name.clone(),
        client: row.client_id.clone().zip(row.host.clone()),
        partitions: row.partitions.unwrap_or(0),
    };
    let is_removed = |id: &String| report.items.iter().any(|row| row.member_id.as_ref() == Some(id));
    let removal = Change::RemoveMembers {
        group: args.group.clone(),
        members: names.iter().zip(&report.items).map(member).collect(),
        reason: args.reason.clone(),
        remaining: group.members.iter().filter(|member| !is_removed(&member.id)).count(),
    };

    let reviewed = ChangeRun::review(context, removal.into(), args.change).await?;
    reviewed
        .send(context, &mut report, |report, sent| {
            report.items.retain(|row| {
                sent.is_made(&Target::Group(row.group.clone()))
                    && sent.is_made(&Target::Named(row.name.clone()))
            })
        })
        .await?;
    context.show(&report)
}

/// Selects the members to remove. Static members are named by instance id, because their member id can change.
fn names(args: &RemoveArgs, group: &GroupDescription) -> Vec<MemberName> {
    if args.all {
        let name = |member: &GroupMember| match &member.instance_id {
            Some(instance) => MemberName::Instance(instance.clone()),
            None => MemberName::Member(member.id.clone()),
        };
        return group.members.iter().map(name).collect();
    }
    let members = args.members.iter().cloned().map(MemberName::Member);
    members.chain(args.instances.iter().cloned().map(MemberName::Instance)).collect()
}

fn row(group: &GroupDescription, name: &MemberName) -> MemberRemoveRow {
    let found = group.members.iter().find(|member| match name {
        MemberName::Member(id) => member.id == *id,
        MemberName::Instance(id) => member.instance_id.as_ref() == Some(id),
    });
    let (member_id, instance_id) = match name {
        MemberName::Member(id) => (Some(id.clone()), found.and_then(|member| member.instance_id.clone())),
        MemberName::Instance(id) => (found.map(|member| member.id.clone()), Some(id.clone())),
    };
    MemberRemoveRow {
        group: group.id.clone(),
        member_id,
        instance_id,
        client_id: found.map(|member| member.client_id.clone()),
        host: found.map(|member| member.host.clone()),
        partitions: found.and_then(|member| member.assignment.as_ref()).map(Vec::len),
        name: name.to_string(),
    }
}
