//! `kr schema diff`: compares the texts of two schemas and of their imports. Layout and comments do not count.

use std::collections::{BTreeMap, BTreeSet};

use kr_maps::CollectMap;
use kr_ops::schema_diff::{comparable_text, laid_out, unified};
use kr_records::schemas::SchemaName;
use kr_registry::{Deleted, Version};
use kr_schema::{Import, Schema};

use super::source::{FileArgs, LoadedSchema, Origin};
use crate::commands::prelude::*;

declare!("schema diff", selects: Cluster, needs: []);

const EXAMPLES: &str = "\
Examples:
  kr schema diff orders-value
  kr schema diff orders-value@1 orders-value@3
  kr schema diff orders-value order.avsc";

/// Arguments of `kr schema diff`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct DiffArgs {
    /// Earlier schema: SUBJECT[@VERSION], an id or a file. Alone, it is compared with the version before it
    #[arg(value_name = "SCHEMA", add = Names::AnyOf(&[Names::SUBJECTS, Names::Paths]), add = Dash::AsTyped)]
    old: SchemaName,
    /// Later schema
    #[arg(value_name = "SCHEMA", add = Names::AnyOf(&[Names::SUBJECTS, Names::Paths]), add = Dash::AsTyped)]
    new: Option<SchemaName>,
    #[command(flatten)]
    files: FileArgs,
}

#[derive(Debug, Serialize, JsonSchema)]
struct SchemaDifference {
    /// Name of the earlier schema.
    old: String,
    /// Name of the later schema.
    new: String,
    /// Name of the import that differs; null for the schemas themselves.
    import: Option<String>,
    /// Hunks of a unified diff.
    diff: String,
}

impl Item for SchemaDifference {
    const KIND: &'static str = "kr.schema.diff/v1";

    fn write(items: &[Self], page: &mut Page) {
        if items.is_empty() {
            page.line("no differences");
        }
        for item in items {
            let import = item.import.as_ref().map(|name| format!(", import {name}")).unwrap_or_default();
            page.heading(&format!("--- {}{import}", item.old));
            page.styled_line(&format!("+++ {}{import}", item.new), TextStyle::Heading);
            for line in item.diff.lines() {
                let style = match line.as_bytes().first() {
                    Some(b'+') => TextStyle::Good,
                    Some(b'-') => TextStyle::Bad,
                    Some(b'@') => TextStyle::Faint,
                    _ => TextStyle::Plain,
                };
                page.styled_line(line, style);
            }
        }
    }

    fn name(&self) -> String {
        self.import.clone().unwrap_or_else(|| self.new.clone())
    }
}

published!(SchemaDifference, "schema diff");

/// Runs `kr schema diff`.
pub async fn run(args: &DiffArgs, context: &mut Context) -> Result<Exit, CliError> {
    args.files.check(args.new.iter().chain([&args.old]))?;
    let first = LoadedSchema::load(&args.old, &args.files, context).await?;
    let (old, new) = match &args.new {
        Some(new) => (first, LoadedSchema::load(new, &args.files, context).await?),
        None => (version_before(&first, context).await?, first),
    };
    let old_texts = texts(old.parse(context).await?);
    let new_texts = texts(new.parse(context).await?);

    let difference = |import: &Option<String>| {
        let [before, after] =
            [&old_texts, &new_texts].map(|texts| texts.get(import).map_or("", String::as_str));
        (before != after).then(|| SchemaDifference {
            old: old.label.clone(),
            new: new.label.clone(),
            import: import.clone(),
            diff: unified(before, after),
        })
    };
    let names: BTreeSet<&Option<String>> = old_texts.keys().chain(new_texts.keys()).collect();
    let report = Report::of(names.into_iter().filter_map(difference).collect());

    context.show(&report)?;
    Ok(if report.items.is_empty() { Exit::DONE } else { Exit::CONDITION })
}

async fn version_before(schema: &LoadedSchema, context: &mut Context) -> Result<LoadedSchema, CliError> {
    let Origin::Version(later) = &schema.origin else {
        return Err(CliError::usage(format!("specify a second schema to compare {} with", schema.label)));
    };
    let registry = context.required_registry()?;
    let numbers = registry.versions(&later.subject, Deleted::Hidden).await?;
    let Some(number) = numbers.into_iter().rfind(|number| *number < later.version) else {
        return Err(CliError::failed(format!("there is no version before {}", schema.label)));
    };
    Ok(LoadedSchema::of_version(registry.version(&later.subject, Version::Number(number)).await?))
}

/// Returns the normalized texts of a schema, which has no name here, and of its imports.
fn texts((schema, imports): (std::sync::Arc<Schema>, Vec<Import>)) -> BTreeMap<Option<String>, String> {
    let format = schema.format();
    let of_import = |Import { name, text }: &Import| {
        let others: Vec<Import> = imports.iter().filter(|other| other.name != *name).cloned().collect();
        let parsed = Schema::parse(format, text, &others);
        (
            Some(name.clone()),
            parsed.map_or_else(|_| laid_out(format, text) + "\n", |parsed| comparable_text(&parsed)),
        )
    };
    imports.iter().map(of_import).chain([(None, comparable_text(&schema))]).collect_map()
}
