//! `kr controller unregister`: removes the registration of a controller that will not return (Kafka 4.4).
//!
//! Such registrations block feature upgrades, because the cluster waits until these controllers support the new level.
//! Members of the quorum are rejected: a voter must be removed first, and a running observer would register again.

use kr_client::admin::{Node, Nodes};
use kr_wire::ids::NodeId;

use crate::commands::prelude::*;

declare!("controller unregister", selects: Cluster, needs: []);

const EXAMPLES: &str = "\
Examples:
  kr controller unregister 3003 --dry-run
  kr controller unregister 3003 --yes";

/// Advice for clusters that do not support this request.
const BEFORE_4_4: &str =
    "before Kafka 4.4, start a controller with this id once more, so that it registers with its new version";

/// Arguments of `kr controller unregister`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct UnregisterArgs {
    /// Controller id
    #[arg(value_name = "ID", add = Names::NODES, add = Dash::PipedNames)]
    controller: i32,
    #[command(flatten)]
    change: ChangeArgs,
}

#[derive(Debug, Serialize, JsonSchema)]
struct ControllerUnregisterRow {
    id: i32,
    /// True if it was registered; null when no controller could be asked.
    registered: Option<bool>,
}

impl Item for ControllerUnregisterRow {
    const KIND: &'static str = "kr.controller.unregister/v1";
    const COLUMNS: Columns<Self> =
        &[("NODE|ID", |row| Cell::number(row.id)), ("OUTCOME", |_| Cell::done("unregistered"))];
}

published!(ControllerUnregisterRow, "controller unregister");

/// Runs `kr controller unregister`.
pub async fn run(args: &UnregisterArgs, context: &mut Context) -> Result<Exit, CliError> {
    let client = context.client().await?;
    let id = NodeId(args.controller);
    let nodes = client.describe_nodes(false).await?;
    let registered = check_registration(&nodes, id)?;
    let mut report = Report::of(vec![ControllerUnregisterRow { id: id.0, registered }]);
    let reviewed = ChangeRun::review(context, Change::UnregisterController(id).into(), args.change).await?;
    reviewed
        .send(context, &mut report, |report, sent| {
            for (_, failure) in &mut sent.failures {
                report.items.clear();
                if failure.code.is_none() && failure.name == kr_client::ErrorCode::UNSUPPORTED_VERSION.name()
                {
                    failure.hint = Some(BEFORE_4_4.to_owned());
                }
            }
        })
        .await?;
    context.show(&report)
}

/// Returns whether the controller is registered, or an error if it must not be removed.
fn check_registration(nodes: &Nodes, id: NodeId) -> Result<Option<bool>, CliError> {
    let node: Option<&Node> = nodes.nodes.iter().find(|node| node.id == id);
    let has_stopped = nodes.quorum.as_ref().is_some_and(|quorum| quorum.is_stopped_observer(id));
    if !has_stopped && let Some(part) = node.and_then(|node| node.quorum) {
        let message =
            format!("did not unregister controller {id}: it is part of the quorum ({})", part.name());
        return Err(CliError::new(Kind::Refused, message)
            .hint("stop it first; remove a voter with `kr quorum remove`"));
    }

    let registered = node.and_then(|node| node.is_registered_controller);
    if registered == Some(false) {
        return Err(CliError::failed(format!("controller {id} is not registered"))
            .hint("list registered controllers with `kr controller list`"));
    }
    Ok(registered)
}
