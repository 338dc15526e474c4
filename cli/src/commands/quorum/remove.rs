//! `kr quorum remove`: removes a voter, and first shows the fault tolerance that remains.

use std::time::Duration;

use kr_client::admin::QuorumStatus;
use kr_health::FaultTolerance;
use kr_wire::ids::NodeId;

use crate::commands::prelude::*;

declare!("quorum remove", selects: Cluster, needs: []);

/// Time between two looks at the quorum.
const LOOK_INTERVAL: Duration = Duration::from_millis(250);
/// Number of looks after which a stopped voter has been silent for long enough to count as lost.
const LOOKS_MAX: u32 = 12;

/// Arguments of `kr quorum remove`.
#[derive(Debug, Args)]
pub struct RemoveArgs {
    /// Id of the voter
    #[arg(value_name = "ID", add = Names::NODES, add = Dash::PipedNames)]
    controller: i32,
    /// Also remove its registration as a controller (Kafka 4.4)
    #[arg(long)]
    unregister: bool,
    #[command(flatten)]
    change: ChangeArgs,
}

#[derive(Debug, Serialize, JsonSchema)]
struct VoterRemoveRow {
    id: i32,
    directory_id: String,
    /// Voters after the change.
    voters: usize,
    /// Number of voters that form a majority.
    majority: usize,
    /// Number of voters that follow the leader.
    following: usize,
}

impl Item for VoterRemoveRow {
    const KIND: &'static str = "kr.quorum.remove/v1";
    const COLUMNS: Columns<Self> = &[
        ("NODE|ID", |row| Cell::number(row.id)),
        ("VOTERS LEFT|VOTERS", |row| Cell::number(row.voters)),
        ("MAJORITY", |row| Cell::number(row.majority)),
        ("FOLLOWING", |row| Cell::number(row.following)),
        ("OUTCOME", |_| Cell::done("removed")),
    ];
}

published!(VoterRemoveRow, "quorum remove");

/// Runs `kr quorum remove`.
pub async fn run(args: &RemoveArgs, context: &mut Context) -> Result<Exit, CliError> {
    let client = context.client().await?;
    let id = NodeId(args.controller);
    let quorum = super::describe_quorum(&client).await?;
    let voter = quorum.voters.iter().find(|voter| voter.id == id).ok_or_else(|| {
        CliError::failed(format!("node {id} is not a voter")).hint("list the voters with `kr quorum status`")
    })?;
    super::require_dynamic(&client, &quorum, &format!("remove voter {id}")).await?;
    let directory = voter.directory.ok_or_else(|| {
        CliError::failed(format!("the cluster does not report the metadata directory of voter {id}"))
    })?;

    let quorum = confirm_voters(&client, &quorum, id).await?;
    let remaining = FaultTolerance::of(&quorum, Some(id));
    if remaining.voters == 0 {
        return Err(CliError::new(Kind::Refused, format!("did not remove voter {id}: it is the only voter"))
            .hint("add another voter first, with `kr quorum add`"));
    }

    let row = VoterRemoveRow {
        id: id.0,
        directory_id: directory.to_string(),
        voters: remaining.voters,
        majority: remaining.majority(),
        following: remaining.current(),
    };
    let mut report = Report::of(vec![row]);

    let mut changes =
        vec![Change::RemoveVoter { id, directory, is_leader: Some(id) == quorum.leader, after: remaining }];
    changes.extend(args.unregister.then_some(Change::UnregisterController(id)));
    let action = Some(format!("remove voter {id}"));
    let intent = Intent { changes, action, ..Intent::default() };
    let reviewed = ChangeRun::review(context, intent, args.change).await?;
    reviewed.send(context, &mut report, |_, _| ()).await.map_err(super::explained)?;
    context.show(&report)
}

/// Describes the quorum until each remaining voter has either fetched again or fallen silent. The leader reports this, so
/// the client need not reach the controllers.
async fn confirm_voters(
    client: &Client,
    first: &QuorumStatus,
    removed: NodeId,
) -> Result<QuorumStatus, CliError> {
    let mut latest = first.clone();
    for _ in 0..LOOKS_MAX {
        if FaultTolerance::is_confirmed(first, &latest, Some(removed)) {
            break;
        }
        tokio::time::sleep(LOOK_INTERVAL).await;
        latest = super::describe_quorum(client).await?;
    }
    Ok(latest)
}
