//! `kr schema check`: checks that a schema is compatible with a subject or with other schemas, and names the fields and
//! readers that it breaks.

use std::path::Path;

use kr_records::schemas::SchemaName;
use kr_registry::{SubjectCheck, Version};
use kr_schema::{Conflict, Direction, Level, Schema};

use super::compatibility::level_parser;
use super::source::{FileArgs, LoadedSchema, Origin, similar_subject};
use crate::commands::prelude::*;

declare!("schema check", selects: Cluster, needs: []);

const EXAMPLES: &str = "\
Examples:
  kr schema check orders-value order.avsc
  kr schema check orders-value order.proto -I proto --level full-transitive
  git show main:order.avsc | kr schema check - order.avsc";

/// Arguments of `kr schema check`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct CheckArgs {
    /// A subject, or earlier schemas from the oldest (files, ids or SUBJECT@VERSION); then the new schema. - is standard input
    #[arg(value_name = "SCHEMA", required = true, num_args = 2..)]
    #[arg(add = Names::AnyOf(&[Names::SUBJECTS, Names::Paths]), add = Dash::AsTyped)]
    schemas: Vec<SchemaName>,
    /// Compatibility level [default: that of the subject, or BACKWARD with each earlier schema]
    #[arg(long, value_name = "LEVEL", value_parser = level_parser(), ignore_case = true)]
    level: Option<Level>,
    #[command(flatten)]
    files: FileArgs,
}

/// Result of a check.
#[derive(Debug, Serialize, JsonSchema)]
pub struct CheckResult {
    /// Name of the new schema.
    schema: String,
    /// Level that was checked, such as `BACKWARD`; `unknown` for a new subject if the default level is denied.
    level: &'static str,
    /// Names of the earlier schemas that the level selects. Empty if the subject does not exist.
    against: Vec<String>,
    /// True if the schema could be registered. If the registry was asked, this is its verdict.
    compatible: bool,
    conflicts: Vec<SchemaConflict>,
    /// Reasons of a registry that rejects the schema although there are no conflicts.
    registry_messages: Vec<String>,
}

#[derive(Debug, Serialize, JsonSchema)]
struct SchemaConflict {
    /// Name of the schema whose readers fail.
    reader: String,
    /// Name of the schema whose data they cannot read.
    writer: String,
    /// `backward` if the reader is the new schema, otherwise `forward`.
    direction: &'static str,
    /// Path of the field; empty for the whole schema.
    field: String,
    reason: String,
}

impl SchemaConflict {
    fn of(conflict: Conflict, new: &str, earlier: String) -> Self {
        let (reader, writer, direction) = match conflict.direction {
            Direction::Backward => (new.to_owned(), earlier, "backward"),
            Direction::Forward => (earlier, new.to_owned(), "forward"),
        };
        Self {
            reader,
            writer,
            direction,
            field: conflict.incompatibility.path,
            reason: conflict.incompatibility.reason,
        }
    }
}

impl CheckResult {
    /// Describes the check of the schema `new` against a subject.
    pub fn of_subject(new: &str, subject: &str, check: SubjectCheck) -> Self {
        let label = |version: i32| format!("{subject}@{version}");
        let compatible = check.is_compatible();
        let is_unexplained = !compatible && check.conflicts.is_empty();
        let messages = if is_unexplained { check.verdict.and_then(|verdict| verdict.messages) } else { None };
        let conflict = |conflict: Conflict| {
            let earlier = label(conflict.version);
            SchemaConflict::of(conflict, new, earlier)
        };

        Self {
            schema: new.to_owned(),
            level: check.level.map_or("unknown", Level::name),
            against: check.versions.iter().copied().map(label).collect(),
            compatible,
            conflicts: check.conflicts.into_iter().map(conflict).collect(),
            registry_messages: messages.unwrap_or_default(),
        }
    }

    /// Returns the verdict as a sentence.
    pub fn summary(&self) -> String {
        let schema = &self.schema;
        let level = self.level;
        let against = self.against.join(", ");
        match (self.compatible, self.conflicts.is_empty()) {
            _ if against.is_empty() => format!("{schema} is valid, and would be the first version"),
            (true, _) if level == Level::None.name() => {
                format!("{schema} is valid; the level NONE allows every change")
            }
            (true, true) => format!("{schema} is {level} compatible with {against}"),
            (true, false) => {
                format!("the registry accepts {schema} at level {level}, despite these conflicts")
            }
            (false, _) => format!("{schema} is not {level} compatible with {against}"),
        }
    }

    /// Returns the conflicts in lines, under a line for each pair of reader and writer.
    pub fn details(&self) -> Vec<String> {
        let mut lines = Vec::new();
        for group in self.conflicts.chunk_by(|a, b| (&a.reader, &a.writer) == (&b.reader, &b.writer)) {
            lines.push(format!(
                "readers with {} cannot read data written with {}:",
                group[0].reader, group[0].writer
            ));
            lines.extend(group.iter().map(|SchemaConflict { field, reason, .. }| match field.is_empty() {
                true => format!("  {reason}"),
                false => format!("  {field}: {reason}"),
            }));
        }
        lines.extend(self.registry_messages.iter().map(|message| format!("the registry says: {message}")));
        lines
    }
}

impl Item for CheckResult {
    const KIND: &'static str = "kr.schema.check/v1";

    fn write(items: &[Self], page: &mut Page) {
        for item in items {
            page.styled_line(&item.summary(), if item.compatible { TextStyle::Good } else { TextStyle::Bad });
            for line in item.details() {
                if !line.starts_with(' ') {
                    page.gap();
                }
                page.line(&line);
            }
        }
    }

    fn name(&self) -> String {
        self.schema.clone()
    }
}

published!(CheckResult, "schema check");

/// Runs `kr schema check`: checks the last schema against the earlier ones, or against the versions of a subject.
pub async fn run(args: &CheckArgs, context: &mut Context) -> Result<Exit, CliError> {
    args.files.check(&args.schemas)?;
    let (new, earlier) = args.schemas.split_last().expect("the parser requires two schemas");
    // In this order, the check would silently have the opposite direction.
    if let (SchemaName::Subject(_, Version::Latest), [SchemaName::File(_)]) = (new, earlier) {
        return Err(
            CliError::usage("the new schema must come last").hint("use `kr schema check SUBJECT FILE`")
        );
    }

    let files = match earlier {
        [SchemaName::Subject(subject, _)] => args.files.for_subject(subject),
        _ => args.files.clone(),
    };
    let new = LoadedSchema::load(new, &files, context).await?;
    let (schema, _) = new.parse(context).await?;
    if matches!(new.origin, Origin::File { .. }) {
        schema.verify().map_err(|error| CliError::usage(format!("cannot use {}: {error}", new.label)))?;
    }

    let result = match earlier {
        [SchemaName::Subject(subject, Version::Latest)] => {
            check_against_subject(subject, &new, &schema, args, context).await?
        }
        _ => check_against(earlier, (&new.label, &schema), args, context).await?,
    };

    let exit = if result.compatible { Exit::DONE } else { Exit::CONDITION };
    context.show(&Report::of(vec![result]))?;
    Ok(exit)
}

/// Compares a schema with the versions of a subject. `schema` is the parsed form of `new`.
async fn check_against_subject(
    subject: &str,
    new: &LoadedSchema,
    schema: &Schema,
    args: &CheckArgs,
    context: &mut Context,
) -> Result<CheckResult, CliError> {
    let registry = context.required_registry()?;
    // The registry cannot check a schema whose imports are not registered, so it does not get that source.
    let has_local_imports = matches!(new.origin, Origin::File { has_local_imports: true });
    let source = if has_local_imports { None } else { Some(&new.source) };
    let check = registry.check(subject, (schema, source), args.level).await?;

    let is_unknown_subject = check.versions.is_empty();
    if is_unknown_subject {
        if Path::new(subject).is_file() {
            let error =
                CliError::usage(format!("there is no subject \"{subject}\", but a file with that name"));
            return Err(error.hint(format!("to compare with the file, write ./{subject}")));
        }
        let suggestion = similar_subject(&registry, subject).await.map(|similar| format!("; {similar}"));
        context.note(format!("there is no subject \"{subject}\"{}", suggestion.unwrap_or_default()));
    }
    Ok(CheckResult::of_subject(&new.label, subject, check))
}

/// Compares a schema with each of those that the user has named, even if the level is not transitive.
async fn check_against(
    names: &[SchemaName],
    (label, schema): (&str, &Schema),
    args: &CheckArgs,
    context: &mut Context,
) -> Result<CheckResult, CliError> {
    let level = args.level.unwrap_or_default();
    let mut against = Vec::new();
    let mut conflicts = Vec::new();
    for name in names {
        let earlier = LoadedSchema::load(name, &args.files, context).await?;
        let (parsed, _) = earlier.parse(context).await?;
        let found = level.check(schema, &[(0, &parsed)]).into_iter();
        conflicts.extend(found.map(|conflict| SchemaConflict::of(conflict, label, earlier.label.clone())));
        against.push(earlier.label);
    }

    Ok(CheckResult {
        schema: label.to_owned(),
        level: level.name(),
        against,
        compatible: conflicts.is_empty(),
        conflicts,
        registry_messages: Vec::new(),
    })
}
