//! `kr export`: prints the topics, ACLs, quotas, users and schemas of a cluster as a cluster file.
//!
//! The file declares as its scope what was asked for, except for the internal topics of applications.

use kr_client::admin::Listing;
use kr_kafka::topic_name;
use kr_ops::export::{Export, read};
use kr_ops::export_schemas::add_schemas;
use kr_ops::manifest::{Scope, Section, Selector, write};
use kr_ops::topic::lookup::missing_topics;
use kr_text::list::{first_few, first_lines};
use kr_text::shell::operand;

use crate::commands::prelude::*;
use crate::context::warnings::hidden_subjects;
use crate::inputs::cluster_files::{NAMES_MAX, SectionArgs};
use crate::inputs::selection::topics::TopicSelection;
use crate::output::json;

declare!("export", selects: Cluster, needs: [], covers: Visible);

const EXAMPLES: &str = "\
Examples:
  kr export > cluster.yaml
  kr export --section topics,acls
  kr export --section schemas
  kr export billing. --prefix --user 'billing-*' > billing.yaml";

/// Maximum number of failures that are printed. The configs of every topic may be denied.
const FAILURES_MAX: usize = 10;

/// Arguments of `kr export`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
#[command(mut_arg("names", |names| names.help("Only export these topics and their ACLs; `-` reads them from standard input")))]
#[command(mut_arg("sections", |sections| sections.help("Only these sections, separated by commas [default: all but schemas]")))]
pub struct ExportArgs {
    #[command(flatten)]
    sections: SectionArgs,
    #[command(flatten)]
    topics: TopicSelection,
    /// Only export these users with their ACLs and quotas; * stands for any text; may be repeated
    #[arg(long = "user", value_name = "PATTERN", add = Names::USERS)]
    users: Vec<String>,
    /// Include the internal topics of Kafka Streams, Kafka Connect and MirrorMaker, which --prune can then delete
    #[arg(long)]
    include_internal: bool,
    /// Format of the file
    #[arg(short = 'o', long = "output", value_enum, default_value_t, value_name = "FORMAT")]
    format: FileFormat,
    /// Print the JSON schema of the file instead
    #[arg(long)]
    schema: bool,
}

/// `-o`
#[derive(Clone, Copy, Debug, Default, ValueEnum)]
enum FileFormat {
    /// YAML with comments
    #[default]
    Yaml,
    /// JSON
    Json,
}

impl ExportArgs {
    /// Returns the section that only accompanies the named objects. Reading ACLs needs a right on the whole cluster.
    fn optional_section(&self) -> Option<Section> {
        let names_only_topics =
            !self.topics.is_empty() && self.users.is_empty() && self.sections.is_default();
        names_only_topics.then_some(Section::Acls)
    }

    /// Returns the selected topics in the notation of a scope. That has no regular expressions, so these become names.
    async fn topic_wildcards(&self, context: &mut Context) -> Result<Vec<String>, CliError> {
        let patterns = self.topics.pattern_args();
        let names = Vec::from_iter(self.topics.patterns(context)?.into_iter().map(|(name, _)| name));
        if patterns.regex && !names.is_empty() {
            return patterns.names(&names, context).await;
        }

        if let Some(name) = names.iter().find(|name| name.contains('*')) {
            let hint =
                match name.strip_suffix('*').filter(|prefix| !prefix.is_empty() && !prefix.contains('*')) {
                    Some(prefix) => format!("use `kr export {} --prefix`", operand(prefix)),
                    None => "use --regex, in which .* stands for any text".to_owned(),
                };
            return Err(
                CliError::usage(format!("\"{name}\" is not a topic name: * is not a wildcard")).hint(hint)
            );
        }
        // A prefix may be a mere dot.
        let is_checked = |name: &&String| !patterns.prefix || !name.trim_matches('.').is_empty();
        if let Some(invalid) = names.iter().filter(is_checked).find_map(|name| topic_name::check(name).err())
        {
            return Err(CliError::usage(invalid.to_string()).hint("separate the names of topics with spaces"));
        }
        Ok(if patterns.prefix { names.into_iter().map(|prefix| prefix + "*").collect() } else { names })
    }

    fn scope(&self, topics: &[String]) -> Scope {
        let mut scope = Scope::all();
        if !self.topics.is_empty() || !self.users.is_empty() {
            scope.included.clear();
        }
        let mut include = |section, selector| scope.included.entry(section).or_default().push(selector);
        for pattern in topics {
            include(Section::Topics, Selector::of(Section::Topics, pattern));
            include(Section::Acls, Selector::default().with("topic", pattern));
        }
        for pattern in self.users.iter().map(|pattern| pattern.strip_prefix("User:").unwrap_or(pattern)) {
            include(Section::Users, Selector::of(Section::Users, pattern));
            include(Section::Acls, Selector::of(Section::Acls, &format!("User:{pattern}")));
            include(Section::Quotas, Selector::default().with("user", pattern));
        }
        scope.included.retain(|section, _| self.sections.contains(*section));
        if self.include_internal { scope } else { scope.without_application_topics() }
    }
}

/// Runs `kr export`.
pub async fn run(args: &ExportArgs, context: &mut Context) -> Result<Exit, CliError> {
    if args.schema {
        context.io.print_result(kr_ops::manifest::SCHEMA)?;
        return Ok(Exit::DONE);
    }
    let topics = args.topic_wildcards(context).await?;
    if topics.is_empty() && !args.topics.is_empty() && args.users.is_empty() {
        // Standard input had no names.
        return Ok(Exit::DONE);
    }
    let scope = args.scope(&topics);
    let wants_schemas = !args.sections.is_default()
        && args.sections.contains(Section::Schemas)
        && (args.users.is_empty() || !topics.is_empty());
    if scope.included.is_empty() && !wants_schemas {
        return Err(CliError::usage(
            "nothing to export: the topics and users do not apply to the selected sections",
        ));
    }

    let mut export = Export::default();
    if !scope.included.is_empty() {
        export = read_brokers(args, scope, &topics, context).await?;
    }
    if wants_schemas {
        add_schemas(&mut export, &context.required_registry()?, &topics).await?;
    }
    print(export, args, context)
}

async fn read_brokers(
    args: &ExportArgs,
    scope: Scope,
    topics: &[String],
    context: &mut Context,
) -> Result<Export, CliError> {
    let client = context.client_to_change().await?;
    let mut export = read(&client, scope, args.optional_section()).await;
    if let Some(exported) = export.manifest.topics.as_ref().filter(|_| !args.topics.is_pattern()) {
        let others = topics.iter().filter(|name| !exported.contains_key(*name)).map(String::as_str);
        export.failures.extend(missing_topics(&client, &Vec::from_iter(others), []).await?);
    }
    Ok(export)
}

/// Prints the file, and then what it lacks.
fn print(export: Export, args: &ExportArgs, context: &mut Context) -> Result<Exit, CliError> {
    let Export { manifest, comments, excepted_topics, reserved_topics, mixed_topics, failures } = export;
    let is_empty = !Section::ALL.into_iter().any(|section| manifest.has(section));
    match args.format {
        // An empty file would look like the export of an empty cluster.
        _ if is_empty && !failures.is_empty() => {}
        FileFormat::Yaml => context.io.print_result(write::to_yaml(&manifest, &comments))?,
        FileFormat::Json => {
            // JSON has no comments. Failures are printed below.
            if failures.is_empty() {
                comments.iter().for_each(|comment| context.status(comment));
            }
            context.io.print_result(json::pretty(&write::to_json(&manifest)).map_err(CliError::json)?)?
        }
    }

    if !excepted_topics.is_empty() {
        let count = counted(excepted_topics.len(), "internal topic");
        let names = first_few(&excepted_topics, NAMES_MAX);
        context.status(format!("left out {count} of applications: {names}; --include-internal exports them"));
    }
    if !reserved_topics.is_empty() && matches!(args.format, FileFormat::Yaml) {
        let names = first_few(&reserved_topics, NAMES_MAX);
        context.status(format!(
            "left out topics with reserved names: {names}; add them to the file to manage them"
        ));
    }
    if !mixed_topics.is_empty() {
        let names: Vec<String> =
            mixed_topics.iter().map(|(name, factor)| format!("{name} ({factor})")).collect();
        context.warning(format!(
            "left out the mixed replication factor of {}; give all partitions the same with `kr topic set-rf TOPIC N`",
            first_few(&names, NAMES_MAX)
        ));
    }
    // With named topics, the ACLs are optional.
    let is_required = |subject: &String| args.topics.is_empty() || subject == Listing::Topics.name();
    let may_lack_objects = failures.is_empty() && hidden_subjects(context).iter().any(is_required);
    let (shown, more) = first_lines(&failures, FAILURES_MAX);
    context.print_gaps_and_failures(shown);
    if let Some(more) = more {
        context.error(more);
    }
    if may_lack_objects {
        context.incomplete("the export may lack objects that this user cannot see");
    }
    let is_denied = may_lack_objects || failures.iter().any(|failure| failure.kind == Kind::Denied);
    if is_denied {
        context.tip("to export only your own topics, use `kr export PREFIX --prefix --section topics`");
    }

    // `Exit::of` only asks if there are any items, so one item stands for the whole file.
    let items = if is_empty { Vec::new() } else { vec![()] };
    Ok(Exit::of(&Report { items, failures, applied: None }))
}
