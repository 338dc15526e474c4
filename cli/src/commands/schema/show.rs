//! `kr schema show`: shows a schema with its subject, id and references.

use kr_ops::schema_diff::laid_out;
use kr_records::schemas::SchemaName;
use kr_registry::{Deleted, Version, VersionName};
use kr_schema::SchemaId;

use super::source::{FileArgs, LoadedSchema, Origin};
use crate::commands::prelude::*;
use crate::output::Format;

declare!("schema show", selects: Cluster, needs: []);

const EXAMPLES: &str = "\
Examples:
  kr schema show orders-value
  kr schema show orders-value@2 --text > order.avsc
  kr schema show 17";

/// Arguments of `kr schema show`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct ShowArgs {
    /// SUBJECT for its latest version, SUBJECT@VERSION, the id or GUID of a schema, or a file
    #[arg(value_name = "SUBJECT", add = Names::SUBJECTS, add = Dash::PipedNames)]
    schema: String,
    /// Print only the text of the schema
    #[arg(long)]
    text: bool,
    /// Also find a version that is soft-deleted
    #[arg(long)]
    deleted: bool,
    #[command(flatten)]
    files: FileArgs,
}

#[derive(Debug, Serialize, JsonSchema)]
struct SchemaDescription {
    /// Subject that was asked for; null for an id or a file.
    subject: Option<String>,
    version: Option<i32>,
    /// Id of the schema; null if it was asked for by its GUID.
    id: Option<i32>,
    /// GUID of the schema, if the registry has named it.
    guid: Option<String>,
    /// `AVRO`, `PROTOBUF` or `JSON`.
    format: &'static str,
    /// For an id: the versions that have the schema, as `SUBJECT@VERSION`. Null if they are unknown.
    used_by: Option<Vec<String>>,
    references: Vec<SchemaReference>,
    /// Text of the schema as the registry stores it.
    schema: String,
    #[serde(skip)]
    lines: String,
}

#[derive(Debug, Serialize, JsonSchema)]
struct SchemaReference {
    /// Name of the type, path of the import, or `$ref`.
    name: String,
    subject: String,
    version: i32,
}

impl Item for SchemaDescription {
    const KIND: &'static str = "kr.schema.show/v1";

    fn write(items: &[Self], page: &mut Page) {
        for item in items {
            let fields = [
                ("Subject", item.subject.clone()),
                ("Version", item.version.map(|version| version.to_string())),
                ("Id", item.id.map(|id| id.to_string())),
                ("GUID", item.guid.clone()),
                ("Format", Some(item.format.to_owned())),
                (
                    "Used by",
                    item.used_by
                        .as_ref()
                        .map(|names| if names.is_empty() { "-".to_owned() } else { names.join(", ") }),
                ),
            ];
            let references = item
                .references
                .iter()
                .map(|to| ("Reference", format!("{} = {}@{}", to.name, to.subject, to.version)));
            let known = fields.into_iter().filter_map(|(label, value)| Some((label, value?)));
            page.fields(known.chain(references).collect::<Vec<_>>());
            page.gap();
            write_lines(&item.lines, page);
        }
    }

    fn name(&self) -> String {
        let id = || self.id.map(|id| id.to_string());
        self.subject.clone().or_else(id).or_else(|| self.guid.clone()).unwrap_or_default()
    }
}

published!(SchemaDescription, "schema show");

fn write_lines(text: &str, page: &mut Page) {
    text.lines().for_each(|line| page.line(&line.replace('\t', "    ")));
}

/// Parses the name. Imports are registered under their paths, so a path means a file only if no subject has that name.
async fn resolve(text: &str, context: &mut Context) -> Result<SchemaName, CliError> {
    let name = text.parse().map_err(CliError::usage)?;
    let SchemaName::File(path) = &name else { return Ok(name) };
    let is_subject = match context.registry()? {
        Some(registry) if text != "-" => {
            !path.is_file() || !registry.versions(text, Deleted::Included).await?.is_empty()
        }
        _ => false,
    };
    Ok(if is_subject { SchemaName::Subject(text.to_owned(), Version::Latest) } else { name })
}

/// Runs `kr schema show`.
pub async fn run(args: &ShowArgs, context: &mut Context) -> Result<Exit, CliError> {
    if args.text && (context.view.format != Format::Table || context.watch.items.is_some()) {
        return Err(CliError::usage("--text does not work with -o or --watch"));
    }
    if args.text && context.view.arranges_table() {
        return Err(CliError::usage(
            "--text prints no table, so it does not work with --columns or --sort-by",
        ));
    }

    let name = resolve(&args.schema, context).await?;
    args.files.check([&name])?;
    let LoadedSchema { origin, source, .. } = match &name {
        SchemaName::Subject(subject, version) if args.deleted => {
            let registry = context.required_registry()?;
            LoadedSchema::of_version(registry.version_with(subject, *version, Deleted::Included).await?)
        }
        name => LoadedSchema::load(name, &args.files, context).await?,
    };

    let formatted = laid_out(source.format, &source.text);
    if args.text {
        // A file gets the exact text, and a terminal no control characters.
        let mut page = Page::new(false);
        write_lines(&formatted, &mut page);
        context.io.print(if context.io.stdout_is_terminal { page.into_text() } else { formatted + "\n" })?;
        return Ok(Exit::DONE);
    }

    let reference = |to: kr_schema::Reference| SchemaReference {
        name: to.name,
        subject: to.subject,
        version: to.version,
    };
    let mut item = SchemaDescription {
        subject: None,
        version: None,
        id: None,
        guid: None,
        format: source.format.schema_type(),
        used_by: None,
        references: source.references.into_iter().map(reference).collect(),
        schema: source.text,
        lines: formatted,
    };

    match origin {
        Origin::Version(found) => {
            item.subject = Some(found.subject);
            item.version = Some(found.version);
            item.id = Some(found.id);
            item.guid = found.guid;
        }
        Origin::Id(SchemaId::Number(id)) => {
            item.id = Some(id);
            match context.required_registry()?.versions_of_id(id).await {
                Ok(names) => item.used_by = Some(names.iter().map(VersionName::to_string).collect()),
                Err(error) => context.warning(error),
            }
        }
        Origin::Id(guid) => item.guid = Some(guid.to_string()),
        Origin::File { .. } => {}
    }
    context.show(&Report::of(vec![item]))
}
