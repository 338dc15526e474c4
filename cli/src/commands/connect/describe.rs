//! `kr connect describe`: shows connectors with their tasks, topics, configs, traces and lag.

use std::collections::BTreeMap;
use std::time::Duration;

use kr_client::ErrorCode;
use kr_client::admin::TotalLag;
use kr_connect::{Connect, Connector, Instance, State};
use kr_text::causes::with_causes;
use kr_text::list::comma_separated;

use super::row::{StateFields, parse_name};
use crate::commands::prelude::*;

declare!("connect describe", selects: Cluster, needs: []);

const EXAMPLES: &str = "\
Examples:
  kr connect describe orders-sink
  kr connect describe orders-sink -o json";

/// Maximum time for the lag of a sink. Its state matters most while brokers are down.
const LAG_WAIT: Duration = Duration::from_secs(5);

/// Arguments of `kr connect describe`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct DescribeArgs {
    /// Connectors to show
    #[arg(value_name = "CONNECTOR", required = true, value_parser = parse_name)]
    #[arg(add = Names::CONNECTORS, add = Dash::PipedNames)]
    names: Vec<String>,
}

#[derive(Debug, Serialize, JsonSchema)]
struct ConnectorDescription {
    name: String,
    /// `source`, `sink`, or `unknown` if the worker lacks the plugin.
    #[serde(rename = "type")]
    kind: String,
    #[serde(flatten)]
    state: StateFields,
    /// The connector itself, then its tasks.
    instances: Vec<InstanceRow>,
    /// Topics that it has used; null if the worker does not tell.
    topics: Option<Vec<String>>,
    /// Consumer group of a sink.
    group: Option<String>,
    /// Records that the group has not read; null if that is unknown.
    lag: Option<i64>,
    /// Config, with masked secrets.
    config: BTreeMap<String, String>,
    /// Lag for people, or the reason why it is unknown.
    #[serde(skip)]
    shown_lag: String,
}

#[derive(Debug, Serialize, JsonSchema)]
struct InstanceRow {
    /// Id of the task; null for the connector itself.
    task: Option<i32>,
    /// State as the worker names it, such as `RUNNING`.
    state: String,
    worker: Option<String>,
    /// Stack trace of a failure, with masked secrets.
    trace: Option<String>,
}

impl InstanceRow {
    fn of(connector: &Connector, instance: &Instance) -> Self {
        Self {
            task: instance.id,
            state: instance.state.clone(),
            worker: instance.worker.clone(),
            trace: connector.trace_of(instance),
        }
    }

    fn name(&self) -> String {
        self.task.map_or_else(|| "connector".to_owned(), |id| format!("task {id}"))
    }
}

impl Item for ConnectorDescription {
    const KIND: &'static str = "kr.connect.describe/v1";

    fn write(items: &[Self], page: &mut Page) {
        for item in items {
            page.gap();
            item.write_fields(page);
            item.write_instances(page);
            item.write_config(page);
            item.write_traces(page);
        }
    }

    fn name(&self) -> String {
        self.name.clone()
    }
}

published!(ConnectorDescription, "connect describe");

impl ConnectorDescription {
    fn write_fields(&self, page: &mut Page) {
        let topics = match self.topics.as_deref() {
            None => "unknown".to_owned(),
            Some([]) => "none so far".to_owned(),
            Some(topics) => comma_separated(topics),
        };
        let mut fields = vec![
            ("Connector", self.name.clone()),
            ("Type", self.kind.clone()),
            ("State", self.state.state.to_owned()),
        ];
        fields.extend(self.state.cause.clone().map(|cause| ("Cause", cause)));
        fields.push(("Topics", topics));
        if let Some(group) = &self.group {
            fields.extend([("Group", group.clone()), ("Lag", self.shown_lag.clone())]);
        }
        page.fields(fields);
    }

    fn write_instances(&self, page: &mut Page) {
        let mut table = Table::new(["PART", "STATE", "WORKER"]);
        for instance in &self.instances {
            let state =
                Cell::text(instance.state.to_lowercase()).styled_if(instance.trace.is_some(), TextStyle::Bad);
            table.row([Cell::text(instance.name()), state, Cell::text_or_dash(instance.worker.as_ref())]);
        }
        page.gap();
        page.table(&table);
    }

    fn write_config(&self, page: &mut Page) {
        let mut table = Table::new(["KEY", "VALUE"]);
        for (key, value) in &self.config {
            table.row([Cell::text(key), Cell::text(value)]);
        }
        page.gap();
        page.table(&table);
    }

    /// Writes each trace once, because tasks mostly fail alike.
    fn write_traces(&self, page: &mut Page) {
        let mut by_trace: BTreeMap<&str, Vec<String>> = BTreeMap::new();
        for instance in &self.instances {
            if let Some(trace) = &instance.trace {
                by_trace.entry(trace).or_default().push(instance.name());
            }
        }

        for (trace, names) in by_trace {
            page.gap();
            page.heading(&format!("Trace of {}", names.join(", ")));
            trace.lines().for_each(|line| page.line(&line.replace('\t', "    ")));
        }
    }
}

/// Runs `kr connect describe`.
pub async fn run(args: &DescribeArgs, context: &mut Context) -> Result<Exit, CliError> {
    let connect = context.required_connect().await?;
    let mut report = Report::default();
    let mut connectors = Vec::new();
    for name in &args.names {
        match connect.find(name).await? {
            Some(connector) => connectors.push(connector),
            None => report.failures.push(Failure::of_service(name, &Connect::missing(name))),
        }
    }

    let failed = connectors.iter().find(|connector| connector.state() == State::Failed);
    let remedy = failed.map(|connector| connector.summary().remedy_below_trace()).unwrap_or_default();

    let client = client_for_lag(&connect, context).await;
    for connector in connectors {
        if let Some(warning) = connector.config.masking_warning() {
            context.warning(warning);
        }
        let summary = connector.summary();
        // The error is the text that is shown instead of the lag. A connector without a group shows neither.
        let lag = match (&summary.group, &client) {
            (None, _) => Err(String::new()),
            (Some(_), Err(reason)) => Err(format!("unknown: {reason}")),
            (Some(group), Ok(client)) => lag_of(client, group).await,
        };
        report.items.push(ConnectorDescription {
            state: StateFields::of(&summary),
            instances: connector.instances().map(|instance| InstanceRow::of(&connector, instance)).collect(),
            topics: connect.topics(&connector.name).await.ok(),
            group: summary.group,
            lag: lag.as_ref().ok().and_then(|lag| lag.exact()),
            shown_lag: lag.map_or_else(|reason| reason, |lag| lag.to_string()),
            config: connector.config.masked(),
            name: connector.name,
            kind: connector.kind,
        });
    }

    let exit = context.show(&report)?;
    for step in remedy {
        context.tip(step);
    }
    Ok(exit)
}

/// Returns a client of the cluster that the workers belong to, or the reason why there is none.
async fn client_for_lag(connect: &Connect, context: &mut Context) -> Result<Client, &'static str> {
    let client = context.optional_client().await.ok_or("no broker is selected, or none answers")?;
    if let Some(id) = context.other_cluster_of(connect).await {
        context.warning(format!("the workers belong to Kafka cluster {id}, which is not the selected one"));
        return Err("the workers belong to another cluster");
    }
    Ok(client)
}

/// Returns the lag of a sink's group, or the reason why it has none.
async fn lag_of(client: &Client, group: &str) -> Result<TotalLag, String> {
    const NO_GROUP: &str = "unknown: the sink has committed nothing yet";
    let read = async { client.positions_of(&client.describe_group(group).await?).await };

    match tokio::time::timeout(client.patience(LAG_WAIT), read).await {
        Ok(Ok(positions)) if positions.values().all(|position| position.committed.is_none()) => {
            Err(NO_GROUP.to_owned())
        }
        Ok(Ok(positions)) => Ok(positions.values().collect()),
        Ok(Err(error)) if error.code() == Some(ErrorCode::GROUP_ID_NOT_FOUND) => Err(NO_GROUP.to_owned()),
        Ok(Err(error)) => Err(format!("unknown: {}", with_causes(&error))),
        Err(_) => Err("unknown: the brokers did not answer in time".to_owned()),
    }
}
