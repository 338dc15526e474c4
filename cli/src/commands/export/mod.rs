//! `kr export`: prints the topics, ACLs, quotas and users of a cluster as a cluster file.
//!
//! The file declares as its scope what was asked for, except for the internal topics of applications.

use kr_client::admin::Listing;
use kr_ops::export::{Export, read};
use kr_ops::manifest::{Scope, Section, Selector, write};
use kr_text::list::{first_few, first_lines};

use crate::commands::prelude::*;
use crate::context::warnings::hidden_subjects;
use crate::inputs::cluster_files::{NAMES_MAX, SectionArgs};
use crate::output::json;

declare!("export", selects: Cluster, needs: [], covers: Visible);

const EXAMPLES: &str = "\
Examples:
  kr export > cluster.yaml
  kr export --section topics,acls
  kr export --topic 'billing.*' --user 'billing-*' > billing.yaml";

/// Maximum number of failures that are printed. The configs of every topic may be denied.
const FAILURES_MAX: usize = 10;

/// Arguments of `kr export`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct ExportArgs {
    #[command(flatten)]
    sections: SectionArgs,
    /// Only export these topics and their ACLs; * stands for any text; may be repeated
    #[arg(long = "topic", value_name = "PATTERN", add = Names::TOPICS)]
    topics: Vec<String>,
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

    fn scope(&self) -> Scope {
        let mut scope = Scope::all();
        if !self.topics.is_empty() || !self.users.is_empty() {
            scope.included.clear();
        }
        let mut include = |section, selector| scope.included.entry(section).or_default().push(selector);
        for pattern in &self.topics {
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
    let scope = args.scope();
    if scope.included.is_empty() {
        return Err(CliError::usage(
            "nothing to export: --topic and --user do not apply to the selected sections",
        ));
    }

    let client = context.client_to_change().await?;
    let Export { manifest, comments, excepted_topics, reserved_topics, mixed_topics, failures } =
        read(&client, scope, args.optional_section()).await;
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
    // With --topic, the ACLs are optional.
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
        context.tip("to export only your own topics, use --section topics --topic 'PREFIX*'");
    }

    // `Exit::of` only asks if there are any items, so one item stands for the whole file.
    let items = if is_empty { Vec::new() } else { vec![()] };
    Ok(Exit::of(&Report { items, failures, applied: None }))
}
