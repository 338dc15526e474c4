//! `kr broker unregister`: removes the registration of a broker that will not return from a KRaft cluster (KIP-500).
//!
//! The controller does not reassign the broker's replicas. If it still has some, `--yes` is required. An active broker
//! is rejected.

use kr_client::admin::Listing;
use kr_ops::cluster::load::loads;
use kr_wire::ids::NodeId;

use crate::commands::prelude::*;

/// Arguments of `kr broker unregister`.
#[derive(Debug, Args)]
pub struct UnregisterArgs {
    /// Broker id
    #[arg(value_name = "ID")]
    broker: i32,
    /// Unregister a broker that is still running; it registers again at its next start
    #[arg(long = "unsafe", alias = "even-active")]
    even_active: bool,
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
        ("ID", |row| Cell::number(row.id)),
        ("REPLICAS LEFT", |row| Cell::number(row.replicas)),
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
    // Clusters that do not report fenced brokers list only active ones.
    let is_active = node.is_some() && fenced != Some(true);
    if is_active && !args.even_active {
        return Err(CliError::new(Kind::Refused, format!("did not unregister broker {id}: it is running"))
            .hint("stop it first, or use --unsafe"));
    }
    let lists_fenced = cluster.brokers.iter().any(|broker| broker.is_fenced.is_some());
    if args.change.dry_run && node.is_none() && lists_fenced {
        let code = kr_client::ErrorCode::BROKER_ID_NOT_REGISTERED;
        return Err(kr_client::Error::broker(format!("unregister broker {id}"), code, None).into());
    }
    let load = loads(&client.list_topics().await?).remove(&id).unwrap_or_default();
    let row = BrokerUnregisterRow { id: id.0, fenced, replicas: load.replicas };
    if load.replicas > 0 {
        let replicas = counted(load.replicas, "replica");
        context.warn(&format!(
            "warning: {replicas} still assigned to broker {id}: see `kr reassign plan drain {id}`"
        ));
    }
    if client.hidden(Listing::Topics).await.is_some() {
        context.warn(&format!(
            "warning: broker {id} may have replicas of topics that this user may not describe"
        ));
    }
    let (plan, send) = (plan(id), client.unregister_broker(id));
    change::make_one(context, &plan, &args.change, row, id.to_string(), send).await
}

fn plan(id: NodeId) -> Plan<'static> {
    Plan {
        action: format!("unregister broker {id}"),
        operations: &[Operation::BROKER_UNREGISTER],
        partitions: 0,
        risk: Risk::Lossy,
        effects: vec!["its registration is removed; it registers again at its next start".to_owned()],
        targets: vec![format!("broker/{id}")],
    }
}
