//! `kr topic config set`, `unset`, `append` and `subtract`: arguments and output. [`crate::change::resource_configs::edit`]
//! makes the change.

use kr_client::admin::{ConfigEdit, ConfigOp, ConfigTarget};
use kr_ops::config::key_change::KeyChange;
use kr_ops::config::key_change::format_value;

use crate::change::resource_configs::edit::{self, ConfigChangeRow};
use crate::change::resource_configs::pairs::{self, PairFileArgs};
use crate::commands::prelude::*;
use crate::inputs::selection::patterns::PatternArgs;
use crate::inputs::selection::topics::TopicSelection;

declare!(
    "topic config set" | "topic config unset" | "topic config append" | "topic config subtract",
    selects: Cluster,
    needs: [Quorum, Brokers],
    covers: Named
);

/// Examples of `kr topic config set`.
pub const SET_EXAMPLES: &str = "\
Examples:
  kr topic config set orders retention.ms=7d
  kr topic config set orders --file orders.properties
  kr topic config set orders payments retention.ms=1d cleanup.policy=compact --dry-run";

/// Arguments of `kr topic config set`, `append` and `subtract`: topics, and keys with values. An argument with a `=` is
/// not the name of a topic.
#[derive(Debug, Args)]
pub struct PairArgs {
    /// Topics, then KEY=VALUE pairs
    #[arg(value_name = "TOPIC.. KEY=VALUE..", required = true)]
    #[arg(add = Names::AnyOf(&[Names::TOPICS, Names::Later(&Names::Pairs(&Names::TopicConfigs))]))]
    #[arg(add = Dash::AsTyped)]
    given: Vec<String>,
    #[command(flatten)]
    file: PairFileArgs,
    #[command(flatten)]
    rest: RestArgs,
}

/// Arguments of `kr topic config unset`.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kr topic config unset orders retention.ms
  kr topic config unset orders -t payments retention.ms cleanup.policy")]
pub struct UnsetArgs {
    /// Name of the topic; add more with -t
    #[arg(value_name = "TOPIC", add = Names::TOPICS, add = Dash::AsTyped)]
    topic: String,
    /// Keys to remove
    #[arg(value_name = "KEY", required = true, add = Names::TopicConfigs, add = Dash::AsTyped)]
    keys: Vec<String>,
    #[command(flatten)]
    rest: RestArgs,
}

#[derive(Debug, Args)]
struct RestArgs {
    /// Same as TOPIC
    #[arg(short = 't', long = "topic", value_name = "TOPIC", add = Names::TOPICS)]
    topics: Vec<String>,
    #[command(flatten)]
    patterns: PatternArgs,
    #[command(flatten)]
    change: ChangeArgs,
}

/// Change of one key of one topic.
#[derive(Debug, Serialize, JsonSchema)]
struct TopicConfigChangeRow {
    topic: String,
    key: String,
    /// Previous effective value; null if unknown.
    before: Option<String>,
    /// Effective value as read back after the change, or the expected value in a dry run.
    after: Option<String>,
    /// Previous override; null if there was none.
    own_before: Option<String>,
    /// New override; null if there is none.
    own_after: Option<String>,
    /// True if anything had to be changed.
    changed: bool,
}

impl ConfigChangeRow for TopicConfigChangeRow {
    fn of(change: &KeyChange) -> Self {
        let (after, own_after) = match change.is_idle() {
            true => (&change.before, &change.own_before),
            false => (&change.after, &change.own_after),
        };
        Self {
            topic: Self::name_of(&change.target),
            key: change.key.clone(),
            before: change.before.clone(),
            after: after.clone(),
            own_before: change.own_before.clone(),
            own_after: own_after.clone(),
            changed: !change.is_idle(),
        }
    }

    fn name_of(target: &ConfigTarget) -> String {
        target.resource().1
    }
}

impl Item for TopicConfigChangeRow {
    const KIND: &'static str = "kr.topic.config.change/v1";
    const IS_IN_REVIEW: bool = true;
    const COLUMNS: Columns<Self> = &[
        ("TOPIC", |row| Cell::text(&row.topic)),
        ("CONFIG|KEY", |row| Cell::text(&row.key)),
        ("BEFORE", |row| Cell::text(format_value(&row.key, row.before.as_ref(), row.own_before.is_none()))),
        ("AFTER", |row| Cell::text(format_value(&row.key, row.after.as_ref(), row.own_after.is_none()))),
        ("OUTCOME", |row| if row.changed { Cell::done("changed") } else { Cell::text("unchanged") }),
    ];
    const IF_EMPTY: &str = "nothing to change";

    fn name(&self) -> String {
        format!("{}:{}", self.topic, self.key)
    }
}

published!(
    TopicConfigChangeRow,
    "topic config set",
    "topic config unset",
    "topic config append",
    "topic config subtract"
);

/// Runs `kr topic config unset`.
pub async fn unset(args: &UnsetArgs, context: &mut Context) -> Result<Exit, CliError> {
    if let Some(pair) = args.keys.iter().find(|key| key.contains('=')) {
        return Err(CliError::usage(format!("\"{pair}\" is not a key"))
            .hint("unset takes only keys; `kr topic config set` takes KEY=VALUE"));
    }
    let edits = args.keys.iter().map(ConfigEdit::unset).collect();
    run(vec![args.topic.clone()], edits, &args.rest, context).await
}

/// Runs `kr topic config set`, `append` or `subtract`.
pub async fn run_pairs(
    args: &PairArgs,
    op: fn(String) -> ConfigOp,
    context: &mut Context,
) -> Result<Exit, CliError> {
    let mut names = Vec::new();
    let mut pairs = Vec::new();
    for given in &args.given {
        match given.split_once('=') {
            Some((key, value)) => pairs.push((key.to_owned(), value.to_owned())),
            None => names.push(given.clone()),
        }
    }

    let edits = pairs::edits(&args.file.with_arguments(pairs, context)?, op)?;
    if edits.is_empty() {
        return Err(CliError::usage("specify KEY=VALUE"));
    }
    run(names, edits, &args.rest, context).await
}

async fn run(
    mut names: Vec<String>,
    edits: Vec<ConfigEdit>,
    args: &RestArgs,
    context: &mut Context,
) -> Result<Exit, CliError> {
    names.extend(args.topics.iter().cloned());
    let selection = TopicSelection::of(names, args.patterns);
    let mut failures = Vec::new();
    let topics = selection.find_to_change(context, false, &mut failures).await?;
    let changes = topics.into_iter().map(|topic| (ConfigTarget::Topic(topic.name), edits.clone())).collect();
    edit::run::<TopicConfigChangeRow>(changes, failures, &args.change, context).await
}
