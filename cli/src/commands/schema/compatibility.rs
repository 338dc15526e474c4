//! `kr schema compatibility`: gets and sets the level of a subject, or the default of the registry.

use clap::builder::{PossibleValue, PossibleValuesParser, TypedValueParser};
use kr_ops::change::CompatibilityLevel;
use kr_ops::subject_settings::loss_of_others;
use kr_registry::{Deleted, Registry};
use kr_schema::Level;

use super::source::{parse_subject, similar_subject};
use crate::commands::prelude::*;

declare!(
    "schema compatibility get" | "schema compatibility set" | "schema compatibility unset",
    selects: Cluster,
    needs: []
);

const EXAMPLES: &str = "\
Examples:
  kr schema compatibility set orders-value FULL_TRANSITIVE
  kr schema compatibility set --default BACKWARD

Levels:
  BACKWARD      the new schema can read data of the latest version
  FORWARD       the latest version can read data of the new schema
  FULL          both
  *_TRANSITIVE  the same with all versions
  NONE          every change is allowed";

/// Name of the registry's default in tables and in the journal.
const DEFAULT: &str = "(default)";

/// Verbs of `kr schema compatibility`.
#[derive(Debug, Subcommand)]
pub enum CompatibilityCommand {
    /// Show the level of a subject, or the default of the registry
    ///
    /// For a subject without its own level, shows the one that it inherits. `kr schema compatibility set`
    /// changes the level, and its help explains each one.
    #[command(alias = "show")]
    #[command(after_help = "Examples:\n  kr schema compatibility get orders-value")]
    Get(GetArgs),
    /// Set the level of a subject, or the default of the registry
    ///
    /// The level applies to versions that are registered later; existing ones are not checked again. To try
    /// a level first, use `kr schema check --level LEVEL`.
    Set(SetArgs),
    /// Let a subject use the default of the registry again
    ///
    /// Removes the subject's own level and keeps its schemas. `kr schema compatibility get` shows the level
    /// that applies afterwards.
    #[command(aliases = ["rm", "delete"])]
    #[command(after_help = "Examples:\n  kr schema compatibility unset orders-value")]
    Unset(UnsetArgs),
}

/// Arguments of `kr schema compatibility get`.
#[derive(Debug, Args)]
pub struct GetArgs {
    /// Subject [default: the default of the registry]
    #[arg(value_name = "SUBJECT", value_parser = parse_subject)]
    #[arg(add = Names::SUBJECTS, add = Dash::PipedNames)]
    subject: Option<String>,
}

/// Arguments of `kr schema compatibility set`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES, allow_missing_positional = true)]
pub struct SetArgs {
    /// Subject, which need not exist yet
    #[arg(value_name = "SUBJECT", value_parser = parse_subject, conflicts_with = "default")]
    #[arg(add = Names::SUBJECTS, add = Dash::PipedNames)]
    subject: Option<String>,
    /// Compatibility level
    #[arg(value_name = "LEVEL", value_parser = level_parser(), ignore_case = true)]
    level: Level,
    /// Set the level of all subjects that have none of their own
    #[arg(long, alias = "global")]
    default: bool,
    #[command(flatten)]
    change: ChangeArgs,
}

/// Arguments of `kr schema compatibility unset`.
#[derive(Debug, Args)]
pub struct UnsetArgs {
    /// Subject
    #[arg(value_name = "SUBJECT", value_parser = parse_subject)]
    #[arg(add = Names::SUBJECTS, add = Dash::PipedNames)]
    subject: String,
    #[command(flatten)]
    change: ChangeArgs,
}

/// Returns the parser of levels, which also accepts `-` for `_`.
pub fn level_parser() -> impl TypedValueParser<Value = Level> {
    let value = |level: Level| {
        PossibleValue::new(level.name()).aliases(match level {
            Level::BackwardTransitive => Some("backward-transitive"),
            Level::ForwardTransitive => Some("forward-transitive"),
            Level::FullTransitive => Some("full-transitive"),
            _ => None,
        })
    };
    PossibleValuesParser::new(Level::ALL.map(value))
        .map(|name| Level::from_name(&name).expect("the name is that of a level"))
}

#[derive(Debug, Serialize, JsonSchema)]
struct LevelRow {
    /// Name of the subject; null for the default of the registry.
    subject: Option<String>,
    /// Level that applies, such as `BACKWARD`.
    level: &'static str,
    /// True if the level is the default of the registry, and not the subject's own.
    is_default: bool,
}

impl Item for LevelRow {
    const KIND: &'static str = "kr.schema.compatibility.get/v1";
    const COLUMNS: Columns<Self> = &[
        ("SUBJECT", |row| Cell::text(row.subject.as_deref().unwrap_or(DEFAULT))),
        ("LEVEL", |row| Cell::text(row.level)),
        ("SOURCE", |row| Cell::text(if row.is_default { "registry" } else { "subject" })),
    ];
}

published!(LevelRow, "schema compatibility get");

#[derive(Debug, Serialize, JsonSchema)]
struct LevelChangeRow {
    /// Name of the subject; null for the default of the registry.
    subject: Option<String>,
    /// Level before the change; null if the subject had none of its own.
    before: Option<&'static str>,
    /// Level after the change; null if the subject has none of its own.
    after: Option<&'static str>,
}

impl Item for LevelChangeRow {
    const KIND: &'static str = "kr.schema.compatibility.set/v1";
    const COLUMNS: Columns<Self> = &[
        ("SUBJECT", |row| Cell::text(row.subject.as_deref().unwrap_or(DEFAULT))),
        ("BEFORE", |row| Cell::text_or_dash(row.before)),
        ("AFTER", |row| Cell::text_or_dash(row.after)),
        (
            "OUTCOME",
            |row| if row.before == row.after { Cell::text("unchanged") } else { Cell::done("changed") },
        ),
    ];
}

published!(LevelChangeRow, "schema compatibility set", "schema compatibility unset");

/// Runs a subcommand of `kr schema compatibility`.
pub async fn run(command: CompatibilityCommand, context: &mut Context) -> Result<Exit, CliError> {
    match command {
        CompatibilityCommand::Get(args) => get(args.subject, context).await,
        CompatibilityCommand::Set(SetArgs { subject: None, default: false, .. }) => {
            Err(CliError::usage("specify a subject before the level, or use --default"))
        }
        CompatibilityCommand::Set(args) => set(args.subject, Some(args.level), &args.change, context).await,
        CompatibilityCommand::Unset(args) => set(Some(args.subject), None, &args.change, context).await,
    }
}

/// Notes a subject without versions. It can have a level before its first version, but its name may be mistyped.
async fn note_if_missing(registry: &Registry, subject: Option<&str>, context: &mut Context) {
    if let Some(subject) = subject
        && registry.versions(subject, Deleted::Hidden).await.is_ok_and(|versions| versions.is_empty())
    {
        let near = similar_subject(registry, subject).await.map(|near| format!("; {near}"));
        context.note(format!("subject \"{subject}\" has no versions{}", near.unwrap_or_default()));
    }
}

async fn get(subject: Option<String>, context: &mut Context) -> Result<Exit, CliError> {
    let registry = context.required_registry()?;
    let (level, is_default) = match registry.own_level(subject.as_deref()).await? {
        Some(level) => (level, subject.is_none()),
        None => (registry.inherited_level(subject.as_deref()).await?, true),
    };
    note_if_missing(&registry, subject.as_deref(), context).await;
    context.show(&Report::of(vec![LevelRow { subject, level: level.name(), is_default }]))
}

/// Sets the level of a subject, or without a subject the default of the registry. A `level` of `None` removes it.
async fn set(
    subject: Option<String>,
    level: Option<Level>,
    args: &ChangeArgs,
    context: &mut Context,
) -> Result<Exit, CliError> {
    let registry = context.required_registry()?;
    let before = registry.own_level(subject.as_deref()).await?.map(Level::name);
    let after = level.map(Level::name);
    note_if_missing(&registry, subject.as_deref(), context).await;

    let target = subject.as_deref().unwrap_or(DEFAULT).to_owned();
    let planned = CompatibilityLevel {
        subject: subject.clone(),
        target,
        before: before.map(str::to_owned),
        after: after.map(str::to_owned),
    };
    let mut intent = Intent::from(Change::SetCompatibility(vec![planned]));
    if let (Some(subject), Some(_), None) = (&subject, before, after) {
        intent.findings.extend(loss_of_others(&registry, subject).await?);
    }
    let reviewed = ChangeRun::review(context, intent, *args).await?;

    let mut report = Report::of(vec![LevelChangeRow { subject, before, after }]);
    reviewed.send(context, &mut report, |_, _| ()).await?;
    context.show(&report)
}
