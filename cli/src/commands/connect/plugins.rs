//! `kr connect plugins`: lists the plugins of a worker.

use kr_connect::Plugin;

use crate::commands::prelude::*;

declare!("connect plugins", selects: Cluster, needs: []);

/// Arguments of `kr connect plugins`.
#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  kr connect plugins\n  kr connect plugins --all")]
pub struct PluginsArgs {
    /// Also list converters, transformations and predicates
    #[arg(long)]
    all: bool,
}

#[derive(Debug, Serialize, JsonSchema)]
struct PluginRow {
    class: String,
    /// `source`, `sink`, `converter`, `header_converter`, `transformation` or `predicate`.
    #[serde(rename = "type")]
    kind: String,
    version: Option<String>,
}

impl Item for PluginRow {
    const KIND: &'static str = "kr.connect.plugins/v1";
    const COLUMNS: Columns<Self> = &[
        ("CLASS", |row| Cell::text(&row.class)),
        ("TYPE", |row| Cell::text(&row.kind)),
        ("VERSION", |row| Cell::text_or_dash(row.version.as_ref())),
    ];
    const IF_EMPTY: &str = "no plugins";
}

published!(PluginRow, "connect plugins");

/// Runs `kr connect plugins`.
pub async fn run(args: &PluginsArgs, context: &mut Context) -> Result<Exit, CliError> {
    let plugins = context.required_connect().await?.plugins(!args.all).await?;
    let rows = plugins.into_iter().map(|Plugin { class, kind, version }| PluginRow { class, kind, version });
    context.show_list(Report::of(rows.collect()))
}
