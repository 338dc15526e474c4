//! `kr context list`: lists the contexts of all configuration files that apply here.

use super::overrides;
use crate::commands::prelude::*;

declare!("context list", selects: ConfigFile, needs: []);

#[derive(Debug, Serialize, JsonSchema)]
struct ContextRow {
    name: String,
    current: bool,
    bootstrap_servers: Vec<String>,
    managed_by: Option<String>,
    /// `security.protocol`.
    security_protocol: String,
    read_only: bool,
    /// File that defines the context.
    file: String,
}

impl Item for ContextRow {
    const KIND: &'static str = "kr.context.list/v1";
    const COLUMNS: Columns<Self> = &[
        ("CURRENT", |row| Cell::text(if row.current { "*" } else { "" }).styled(TextStyle::Good)),
        ("NAME", |row| Cell::text(&row.name)),
        ("BOOTSTRAP SERVERS", |row| Cell::text(row.bootstrap_servers.join(","))),
        ("SECURITY", |row| Cell::text(&row.security_protocol)),
        ("READ-ONLY", |row| Cell::yes_or_no(row.read_only)),
        ("FILE", |row| Cell::text(&row.file)),
    ];

    fn write(items: &[Self], page: &mut Page) {
        page.table_or(&Table::of_items(items, Self::COLUMNS).wide_after(3), "no contexts");
    }

    fn name(&self) -> String {
        self.name.clone()
    }
}

published!(ContextRow, "context list");

/// Lists the contexts.
pub fn run(context: &mut Context) -> Result<Exit, CliError> {
    let store = &context.config.store;
    let rows = store.contexts.iter().map(|(name, entry)| ContextRow {
        name: name.clone(),
        current: store.current.as_ref() == Some(name),
        bootstrap_servers: entry.shown_servers(),
        managed_by: entry.managed_by.clone(),
        security_protocol: entry
            .properties
            .get("security.protocol")
            .map_or_else(|| "PLAINTEXT".to_owned(), |protocol| protocol.to_uppercase()),
        read_only: entry.safety.read_only,
        file: entry.file.display().to_string(),
    });
    let report = Report::of(rows.collect());
    let warnings = store.current.as_ref().map(|current| overrides::of_selection(current, context));
    let exit = context.show_list(report)?;
    overrides::warn(warnings.unwrap_or_default(), context);
    Ok(exit)
}
