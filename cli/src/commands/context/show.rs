//! `kr context show`: shows a context with its properties. Secrets are shown as references or hidden.

use std::collections::BTreeMap;

use kr_maps::CollectMap;
use kr_text::duration::{duration_value, parse_duration, show_duration};

use crate::commands::prelude::*;
use crate::config::{ContextEntry, secrets, topic_formats};

declare!("context show", selects: ConfigFile, needs: []);

/// Arguments of `kr context show`.
#[derive(Debug, Args)]
pub struct ShowArgs {
    /// Name of the context [default: the current one]
    #[arg(add = Names::Contexts, add = Dash::PipedNames)]
    name: Option<String>,
}

#[derive(Debug, Serialize, JsonSchema)]
struct ContextDescription {
    name: String,
    current: bool,
    bootstrap_servers: Vec<String>,
    /// Kafka client properties; a secret stored in the file is shown as `(hidden)`.
    properties: BTreeMap<String, String>,
    read_only: bool,
    /// Operations whose target must be typed.
    protected: Vec<String>,
    /// `ask` or `type-name`.
    confirm: String,
    /// Maximum number of targets of one change; null if there is no limit.
    max_blast: Option<usize>,
    /// True if topics and groups may be deleted in `kr tui`.
    tui_deletes: bool,
    expect_cluster_id: Option<String>,
    color: Option<String>,
    managed_by: Option<String>,
    /// File that defines the context.
    file: String,
    /// Patterns of the groups whose problems are not reported.
    ignore_groups: Vec<String>,
    /// Patterns of the topics whose problems are not reported.
    ignore_topics: Vec<String>,
    /// Age that unread records may have, by pattern of groups.
    max_lag: BTreeMap<String, String>,
    /// Data whose denial does not fail the diagnosis.
    expect_denied: Vec<String>,
    /// Settings of the format, by topic or pattern. Commas separate several paths.
    topics: BTreeMap<String, BTreeMap<String, String>>,
}

impl ContextDescription {
    fn of(name: &str, entry: &ContextEntry, current: bool) -> Self {
        let shown = |(key, value): (&String, &String)| (key.clone(), secrets::shown(key, value));
        Self {
            name: name.to_owned(),
            current,
            bootstrap_servers: entry.shown_servers(),
            properties: entry.properties.iter().map(shown).collect_map(),
            read_only: entry.safety.read_only,
            protected: entry.safety.protected.clone(),
            confirm: if entry.safety.type_name { "type-name" } else { "ask" }.to_owned(),
            max_blast: entry.safety.max_blast,
            tui_deletes: entry.safety.tui_deletes || entry.dev.directory().is_some(),
            expect_cluster_id: entry.safety.expect_cluster_id.clone(),
            color: entry.color.map(|color| color.name().to_owned()),
            managed_by: entry.managed_by.clone(),
            file: entry.file.display().to_string(),
            ignore_groups: entry.expectations.ignored_groups.clone(),
            ignore_topics: entry.expectations.ignored_topics.clone(),
            expect_denied: entry.expectations.denied.iter().map(|data| data.name().to_owned()).collect(),
            topics: formats(entry),
            max_lag: entry
                .expectations
                .max_lag
                .iter()
                .map(|(pattern, allowed)| (pattern.clone(), duration_value(*allowed)))
                .collect_map(),
        }
    }
}

fn formats(entry: &ContextEntry) -> BTreeMap<String, BTreeMap<String, String>> {
    let text = |(key, value): (String, toml_edit::Value)| match value.as_array() {
        Some(paths) => (key, Vec::from_iter(paths.iter().filter_map(|path| path.as_str())).join(",")),
        None => (key, value.as_str().unwrap_or_default().to_owned()),
    };
    // A pattern also shows what it gets from more general ones.
    let settings = |pattern| {
        topic_formats::settings(&entry.topic_formats.of(pattern)).into_iter().map(text).collect_map()
    };
    entry.topic_formats.0.iter().map(|(pattern, _)| (pattern.clone(), settings(pattern))).collect_map()
}

/// Formats a lag limit as it is typed: `batch-*=26h`.
fn show_limit(pattern: &str, allowed: &str) -> String {
    let allowed = parse_duration(allowed).map_or_else(|_| allowed.to_owned(), show_duration);
    format!("{pattern}={allowed}")
}

impl Item for ContextDescription {
    const KIND: &'static str = "kr.context.show/v1";

    fn write(items: &[Self], page: &mut Page) {
        for item in items {
            let dash = |text: Option<String>| text.unwrap_or_else(|| "-".to_owned());
            let mut fields = vec![
                ("Name", item.name.clone()),
                ("Bootstrap servers", item.bootstrap_servers.join(",")),
                ("Read-only", if item.read_only { "yes" } else { "no" }.to_owned()),
                ("Protected", dash((!item.protected.is_empty()).then(|| item.protected.join(", ")))),
                ("Confirm", item.confirm.clone()),
                ("Max blast", dash(item.max_blast.map(|most| most.to_string()))),
                ("Allow deletes in tui", if item.tui_deletes { "yes" } else { "no" }.to_owned()),
                ("Expected cluster", dash(item.expect_cluster_id.clone())),
                ("Color", dash(item.color.clone())),
                ("Managed by", dash(item.managed_by.clone())),
                ("File", item.file.clone()),
            ];
            let limits: Vec<String> =
                item.max_lag.iter().map(|(pattern, allowed)| show_limit(pattern, allowed)).collect();
            for (label, values) in [
                ("Ignored groups", &item.ignore_groups),
                ("Ignored topics", &item.ignore_topics),
                ("Max lag", &limits),
                ("Expected denials", &item.expect_denied),
            ] {
                if !values.is_empty() {
                    fields.push((label, values.join(", ")));
                }
            }
            page.fields(fields);

            for (pattern, settings) in &item.topics {
                page.gap();
                page.line(&format!("Format of {pattern}"));
                for (key, value) in settings {
                    page.line(&format!("  {key}={value}"));
                }
            }
            if !item.properties.is_empty() {
                page.gap();
                for (key, value) in &item.properties {
                    page.line(&format!("{key}={value}"));
                }
            }
        }
    }

    fn name(&self) -> String {
        self.name.clone()
    }
}

published!(ContextDescription, "context show");

/// Shows a context.
pub fn run(args: &ShowArgs, context: &mut Context) -> Result<Exit, CliError> {
    let store = &context.config.store;
    let name = args.name.clone().or_else(|| context.config.context_name().map(str::to_owned));
    let name = name.ok_or_else(|| CliError::usage("no context is selected; use `kr context show NAME`"))?;
    let file = context.config.file.clone().unwrap_or_default();
    let entry = store.contexts.get(&name).ok_or_else(|| store.unknown(&name, &file))?;
    let shown = ContextDescription::of(&name, entry, store.current.as_ref() == Some(&name));
    context.show(&Report::of(vec![shown]))
}
