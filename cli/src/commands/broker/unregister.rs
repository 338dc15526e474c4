//! `kr broker unregister`: removes the registration of a broker that will not return from a KRaft cluster (KIP-500).
//!
//! The controller does not reassign the broker's replicas. If it still has some, `--yes` is required. An active broker
//! is rejected.

use kr_client::admin::Reassignments;
use kr_ops::cluster::load::loads;
use kr_ops::send::Target;
use kr_wire::ids::NodeId;

use crate::commands::prelude::*;

declare!("broker unregister", selects: Cluster, needs: []);

/// Arguments of `kr broker unregister`.
#[derive(Debug, Args)]
pub struct UnregisterArgs {
    /// Broker id
    #[arg(value_name = "ID", add = Names::BROKERS, add = Dash::PipedNames)]
    broker: i32,
    #[command(flatten)]
    change: ChangeArgs,
}

#[derive(Debug, Serialize, JsonSchema)]
struct BrokerUnregisterRow {
    id: i32,
    /// True if the broker was fenced; null if the cluster does not report it.
    fenced: Option<bool>,
    /// Replicas that stay assigned to it.
    replicas: usize,
}

impl Item for BrokerUnregisterRow {
    const KIND: &'static str = "kr.broker.unregister/v1";
    const COLUMNS: Columns<Self> = &[
        ("BROKER|ID", |row| Cell::number(row.id)),
        ("REPLICAS LEFT|REPLICAS", |row| Cell::number(row.replicas)),
        ("OUTCOME", |_| Cell::done("unregistered")),
    ];
}

published!(BrokerUnregisterRow, "broker unregister");

/// Runs `kr broker unregister`.
pub async fn run(args: &UnregisterArgs, context: &mut Context) -> Result<Exit, CliError> {
    let client = context.client().await?;
    let id = NodeId(args.broker);
    let cluster = client.describe_cluster().await?;
    let node = cluster.brokers.iter().find(|broker| broker.id == id);
    let fenced = node.and_then(|node| node.is_fenced);
    let intent = Intent::from(Change::UnregisterBroker(id));
    let reviewed = ChangeRun::review(context, intent, args.change).await?;
    let lists_fenced = cluster.brokers.iter().any(|broker| broker.is_fenced.is_some());
    if args.change.dry_run && node.is_none() && lists_fenced {
        let code = kr_client::ErrorCode::BROKER_ID_NOT_REGISTERED;
        return Err(kr_client::Error::broker(format!("unregister broker {id}"), code, None).into());
    }
    // Reassignments do not change the number of replicas that the metadata lists.
    let load = loads(&client.list_topics().await?, &Reassignments::default()).remove(&id).unwrap_or_default();
    let row = BrokerUnregisterRow { id: id.0, fenced, replicas: load.replicas };
    reviewed.send_rows(context, Report::of(vec![row]), |_| Target::Node(id)).await
}
