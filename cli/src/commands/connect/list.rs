//! `kr connect list`: lists the connectors with their true states.

use clap::builder::{PossibleValuesParser, TypedValueParser};
use kr_connect::{State, Summary};
use kr_text::shell::operand;
use kr_text::wildcard::matches;

use super::row::StateFields;
use crate::commands::prelude::*;
use crate::context::unmatched::Matching;

declare!("connect list", selects: Cluster, needs: []);

const EXAMPLES: &str = "\
Examples:
  kr connect list
  kr connect list 'orders-*' -o wide
  kr connect list --state failed -o name";

/// Arguments of `kr connect list`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct ListArgs {
    /// Only connectors with this name, in which * stands for any text
    #[arg(value_name = "PATTERN", add = Names::CONNECTORS, add = Dash::AsTyped)]
    pattern: Option<String>,
    /// Only connectors in these states
    #[arg(long, value_name = "STATE", value_delimiter = ',', value_parser = state_parser(), ignore_case = true)]
    state: Vec<State>,
}

fn state_parser() -> impl TypedValueParser<Value = State> {
    let named = |name: String| State::ALL.into_iter().find(|state| state.name().eq_ignore_ascii_case(&name));
    PossibleValuesParser::new(State::ALL.map(State::name))
        .map(move |name| named(name).expect("it is a possible value"))
}

#[derive(Debug, Serialize, JsonSchema)]
struct ConnectorRow {
    connector: String,
    /// `source`, `sink`, or `unknown` if the worker lacks the plugin.
    #[serde(rename = "type")]
    kind: String,
    /// Class of its plugin.
    class: String,
    #[serde(flatten)]
    state: StateFields,
    /// Workers of the connector and its tasks.
    workers: Vec<String>,
}

impl From<Summary> for ConnectorRow {
    fn from(summary: Summary) -> Self {
        let state = StateFields::of(&summary);
        let Summary { name, kind, class, workers, .. } = summary;
        Self { connector: name, kind, class, state, workers: workers.into_iter().collect() }
    }
}

impl Item for ConnectorRow {
    const KIND: &'static str = "kr.connect.list/v1";
    const COLUMNS: Columns<Self> = &[
        ("CONNECTOR", |row| Cell::text(&row.connector)),
        ("TYPE", |row| Cell::text(&row.kind)),
        ("STATE", |row| row.state.state_cell()),
        ("TASKS", |row| row.state.tasks_cell()),
        ("CLASS", |row| Cell::text(&row.class)),
        ("WORKERS", |row| Cell::list(&row.workers)),
        ("CAUSE", |row| Cell::text_or_dash(row.state.cause.as_ref())),
    ];

    fn write(items: &[Self], page: &mut Page) {
        let table = Table::of_items(items, Self::COLUMNS).wide_only(&["CLASS", "WORKERS"]);
        page.table_or(&table.wide_if_empty(&["CAUSE"]), "no connectors");
    }
}

published!(ConnectorRow, "connect list");

/// Runs `kr connect list`.
pub async fn run(args: &ListArgs, context: &mut Context) -> Result<Exit, CliError> {
    let connect = context.required_connect().await?;
    let mut connectors = match args.pattern.as_deref() {
        Some(name) if !name.is_empty() && !name.contains('*') => connect.list_named(&[name].into()).await?,
        _ => connect.list().await?,
    };
    connectors
        .retain(|connector| args.pattern.as_ref().is_none_or(|pattern| matches(pattern, &connector.name)));
    let is_unmatched = connectors.is_empty();
    connectors.retain(|connector| args.state.is_empty() || args.state.contains(&connector.state));

    let failed = connectors.iter().find(|connector| connector.state == State::Failed);
    let failed = failed.map(|connector| operand(&connector.name));
    let exit = context.show_list(Report::of(connectors.into_iter().map(ConnectorRow::from).collect()))?;
    if is_unmatched && let Some(name) = &args.pattern {
        context.note_unmatched("connector", name, Matching::Wildcard);
    }
    if let Some(name) = failed {
        context.tip(format!("see the stack trace and a suggested fix with `kr connect describe {name}`"));
    }
    Ok(exit)
}
