//! `kr quorum add`: promotes an observer to voter from any machine. The directory id comes from the quorum and the
//! address from the controller's registration, so the configuration of the new node is not needed.

use kr_client::admin::{Nodes, QuorumReplica, QuorumStatus};
use kr_client::options::Address;
use kr_health::{FaultTolerance, ReplicaProgress, ReplicaState, SILENT_AFTER};
use kr_kafka::listener;
use kr_wire::ids::{DirectoryId, NodeId, parse_uuid_text};

use crate::commands::prelude::*;

declare!("quorum add", selects: Cluster, needs: []);

const EXAMPLES: &str = "\
Examples:
  kr quorum add 4 --dry-run
  kr quorum add 4 --yes
  kr quorum add 4 --directory-id tq3lxrWRTQmMm1T3DuQVxg --endpoint CONTROLLER://controller-4:9093";

/// Arguments of `kr quorum add`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct AddArgs {
    /// Controller id; the controller must be running
    #[arg(value_name = "ID", add = Names::NODES, add = Dash::PipedNames)]
    controller: i32,
    /// Id of its metadata directory [default: the one that it replicates into]
    #[arg(long, value_name = "ID", value_parser = directory, add = Names::FreeText)]
    directory_id: Option<DirectoryId>,
    /// Listener as NAME://HOST:PORT; may be repeated [default: as registered]
    #[arg(long = "endpoint", value_name = "ENDPOINT", value_parser = endpoint, add = Names::FreeText)]
    endpoints: Vec<(String, Address)>,
    #[command(flatten)]
    change: ChangeArgs,
}

fn directory(text: &str) -> Result<DirectoryId, String> {
    parse_uuid_text(text).map(DirectoryId).ok_or_else(|| format!("`{text}` is not a directory id"))
}

fn endpoint(text: &str) -> Result<(String, Address), String> {
    let (name, address) =
        listener::split_name(text).ok_or_else(|| format!("`{text}` is not NAME://HOST:PORT"))?;
    let address = address.parse().map_err(|error: kr_client::options::OptionsError| error.to_string())?;
    Ok((name.to_owned(), address))
}

#[derive(Debug, Serialize, JsonSchema)]
struct VoterAddRow {
    id: i32,
    directory_id: String,
    endpoints: Vec<String>,
    /// Voters after the change.
    voters: usize,
    /// Number of voters that form a majority.
    majority: usize,
}

impl Item for VoterAddRow {
    const KIND: &'static str = "kr.quorum.add/v1";
    const COLUMNS: Columns<Self> = &[
        ("NODE|ID", |row| Cell::number(row.id)),
        ("DIRECTORY|DIRECTORY ID", |row| Cell::text(&row.directory_id)),
        ("ENDPOINTS", |row| Cell::text(row.endpoints.join(","))),
        ("VOTERS", |row| Cell::number(row.voters)),
        ("MAJORITY", |row| Cell::number(row.majority)),
        ("OUTCOME", |_| Cell::done("added")),
    ];
}

published!(VoterAddRow, "quorum add");

/// Runs `kr quorum add`.
pub async fn run(args: &AddArgs, context: &mut Context) -> Result<Exit, CliError> {
    let client = context.client().await?;
    let id = NodeId(args.controller);
    let mut quorum = super::describe_quorum(&client).await?;
    super::require_dynamic(&client, &quorum, &format!("add voter {id}")).await?;
    let has_several_directories =
        directory_of(&quorum, id, args.directory_id).is_err_and(|error| error.kind == Kind::Refused);
    if has_several_directories {
        // A disk that was replaced a moment ago still seems to be in use, so wait until it counts as silent.
        tokio::time::sleep(SILENT_AFTER).await;
        quorum = super::describe_quorum(&client).await?;
    }

    let directory = directory_of(&quorum, id, args.directory_id)?;
    let endpoints = if args.endpoints.is_empty() {
        let with_features = false;
        let nodes = client.describe_nodes(with_features).await?;
        endpoints_of(&nodes, &quorum, id)?
    } else {
        args.endpoints.clone()
    };

    let voters = quorum.voters.len() + 1;
    let row = VoterAddRow {
        id: id.0,
        directory_id: directory.to_string(),
        endpoints: endpoints.iter().map(|(name, address)| format!("{name}://{address}")).collect(),
        voters,
        majority: voters / 2 + 1,
    };

    let addition = Change::AddVoter { id, directory, endpoints, before: FaultTolerance::of(&quorum, None) };
    let reviewed = ChangeRun::review(context, addition.into(), args.change).await?;
    let mut report = Report::of(vec![row]);
    reviewed.send(context, &mut report, |_, _| ()).await.map_err(super::explained)?;
    context.show(&report)
}

/// Returns the metadata directory with which an observer replicates the log. `requested` is the value of `--directory-id`.
///
/// After its disk was replaced, the quorum lists a controller twice for some minutes. Kafka would accept the lost
/// directory as a voter, which then counts for the majority and never votes. So the directory of a silent observer
/// is never returned.
fn directory_of(
    quorum: &QuorumStatus,
    id: NodeId,
    requested: Option<DirectoryId>,
) -> Result<DirectoryId, CliError> {
    let observers = || quorum.observers.iter().filter(|observer| observer.id == id);
    if quorum.voters.iter().any(|voter| voter.id == id) {
        let error = CliError::failed(format!("node {id} is already a voter"));
        let hint = format!(
            "it is running with a different metadata directory: remove the voter first, with `kr quorum remove {id}`"
        );
        return Err(if observers().next().is_some() { error.hint(hint) } else { error });
    }

    let selected = observers().filter(|observer| requested.is_none() || observer.directory == requested);
    let (fetching, silent): (Vec<&QuorumReplica>, Vec<_>) =
        selected.partition(|observer| ReplicaProgress::of(quorum, observer).state() != ReplicaState::Silent);

    match fetching.as_slice() {
        [observer] => observer.directory.ok_or_else(|| {
            CliError::failed(format!("the cluster does not report the metadata directory of node {id}"))
        }),
        [] => {
            let message = if !silent.is_empty() {
                format!(
                    "node {id} has stopped fetching the metadata log into directory {}",
                    directories(&silent)
                )
            } else if let Some(requested) = requested {
                format!("node {id} does not replicate the metadata log into directory {requested}")
            } else {
                format!("node {id} does not replicate the metadata log")
            };
            Err(CliError::failed(message)
                .hint("start it as a controller first; `kr quorum status` lists the observers"))
        }
        several => Err(CliError::new(
            Kind::Refused,
            format!(
                "did not add voter {id}: it replicates into several directories: {}",
                directories(several)
            ),
        )
        .hint("make sure that only one controller has this id, or choose with --directory-id")),
    }
}

/// Lists the known directories of observers for a message.
fn directories(observers: &[&QuorumReplica]) -> String {
    let ids: Vec<String> =
        observers.iter().filter_map(|observer| Some(observer.directory?.to_string())).collect();
    ids.join(", ")
}

/// Returns the address of the new voter on the listener that the other voters use.
fn endpoints_of(
    nodes: &Nodes,
    quorum: &QuorumStatus,
    id: NodeId,
) -> Result<Vec<(String, Address)>, CliError> {
    let name = quorum.nodes.iter().flat_map(|voter| &voter.listeners).map(|(name, _)| name).next();
    let node = nodes.nodes.iter().find(|node| node.id == id);
    let is_registered = node.is_some_and(|node| node.is_registered_controller == Some(true));
    let address = if is_registered { node.and_then(|node| node.controller_address.clone()) } else { None };
    match (name, address) {
        (Some(name), Some(address)) => Ok(vec![(name.clone(), address)]),
        _ if !nodes.knows_controllers => Err(CliError::failed(format!("unknown address of controller {id}"))
            .hint("no controller can be reached, or this user lacks Alter on the cluster: use --endpoint NAME://HOST:PORT")),
        _ => Err(CliError::failed(format!("node {id} is not registered as a controller"))
            .hint("check that it runs with the role controller, or use --endpoint NAME://HOST:PORT")),
    }
}

#[cfg(test)]
mod tests {
    use kr_wire::ids::{Offset, Uuid};

    use super::*;

    #[test]
    fn endpoints_require_a_name_and_an_address() {
        assert_eq!(endpoint("CONTROLLER://h:9093").unwrap().0, "CONTROLLER");
        assert!(endpoint("h:9093").is_err());
        assert!(endpoint("CONTROLLER://h:x").is_err());
    }

    /// Returns a quorum whose observers have the id 3, each with a directory and the seconds since its last fetch.
    fn quorum(observers: &[(u128, i64)]) -> QuorumStatus {
        let replica = |id, (directory, age): (u128, i64)| QuorumReplica {
            id: NodeId(id),
            directory: Some(DirectoryId(Uuid::from_u128(directory))),
            log_end_offset: Some(Offset(9)),
            last_fetch_ms: Some(1_000_000 - age * 1000),
            last_caught_up_ms: None,
        };
        QuorumStatus {
            leader: Some(NodeId(1)),
            leader_epoch: None,
            high_watermark: None,
            voters: vec![replica(1, (500, 0))],
            observers: observers.iter().map(|observer| replica(3, *observer)).collect(),
            nodes: Vec::new(),
        }
    }

    #[test]
    fn lost_directory_of_a_replaced_controller_is_never_chosen() {
        let (lost, new) = ((700, 40), (800, 0));
        let id = |directory| DirectoryId(Uuid::from_u128(directory));
        let chosen =
            |observers: &[_], given| directory_of(&quorum(observers), NodeId(3), given).map_err(|e| e.kind);
        assert_eq!(chosen(&[lost, new], None), Ok(id(800)));
        assert_eq!(chosen(&[new, lost], None), Ok(id(800)));
        assert_eq!(chosen(&[lost], None), Err(Kind::Failed));
        assert_eq!(chosen(&[lost, new], Some(id(700))), Err(Kind::Failed));
    }

    #[test]
    fn user_chooses_between_two_directories_in_use() {
        let both = quorum(&[(700, 1), (800, 0)]);
        assert_eq!(directory_of(&both, NodeId(3), None).unwrap_err().kind, Kind::Refused);
        let given = DirectoryId(Uuid::from_u128(700));
        assert_eq!(directory_of(&both, NodeId(3), Some(given)).unwrap(), given);
    }
}
