//! `kr diff`: compares a cluster with files ([`mod@file`]), or with another cluster ([`clusters`]).

mod clusters;
mod file;

use std::path::Path;

use clap::builder::{PossibleValue, PossibleValuesParser, TypedValueParser};
use kr_ops::diff::ClusterDifference;
use kr_ops::diff::compared_cluster::Section;
use kr_text::message::Level;

use crate::commands::prelude::*;
use crate::context::warnings::hidden_subjects;
use crate::inputs::cluster_files::EnvFileArgs;
use crate::inputs::selection::patterns::TopicFilter;
use crate::output::change_summary::ChangeSummary;

declare!("diff", selects: Cluster, needs: []);

const EXAMPLES: &str = "\
Examples:
  kr diff cluster.yaml -c prod
  kr diff cluster.yaml --env-file prod.env -c prod -o markdown
  kr diff prod staging --topic billing. --prefix
  kr diff prod staging --section topics,configs
  kr diff prod localhost:9092 -o json";

/// Arguments of `kr diff`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct DiffArgs {
    /// Cluster file or folder (- is standard input), or the first of two clusters: a context, or HOST:PORT of a broker
    #[arg(value_name = "FILE|CONTEXT")]
    #[arg(add = Names::AnyOf(&[Names::Contexts, Names::Paths]), add = Dash::AsTyped)]
    left: String,
    /// Second cluster, or more files
    #[arg(value_name = "OTHER", add = Names::AnyOf(&[Names::Contexts, Names::Paths]), add = Dash::AsTyped)]
    others: Vec<String>,
    #[command(flatten)]
    variables: EnvFileArgs,
    /// Only compare this part [default: everything that both clusters support]
    #[arg(long, value_parser = section_parser(), value_name = "SECTION", value_delimiter = ',')]
    section: Vec<Section>,
    #[command(flatten)]
    topics: TopicFilter,
    /// Review the deletions of `kr apply --prune` too, with the records that they lose
    #[arg(long)]
    prune: bool,
    /// Include Kafka's internal topics
    #[arg(long)]
    include_internal: bool,
}

impl DiffArgs {
    /// Returns the sections to compare; empty for all. A selection of topics leaves only the topics and their configs.
    fn sections(&self) -> Result<Vec<Section>, CliError> {
        const OF_TOPICS: [Section; 2] = [Section::Topics, Section::Configs];
        if self.topics.is_empty() {
            return Ok(self.section.clone());
        }

        if let Some(other) = self.section.iter().find(|section| !OF_TOPICS.contains(section)) {
            return Err(CliError::usage(format!("--topic does not apply to --section {}", other.name())));
        }
        Ok(if self.section.is_empty() { OF_TOPICS.to_vec() } else { self.section.clone() })
    }
}

/// Differences for programs, and for people.
struct Comparison {
    report: Report<ClusterDifference>,
    summary: ChangeSummary,
    /// Reasons why `kr apply` would fail. The comparison has still succeeded.
    errors: Vec<Failure>,
}

/// Returns the verdict of a comparison without differences.
fn no_differences(
    report: &Report<ClusterDifference>,
    args: &DiffArgs,
    context: &mut Context,
) -> &'static str {
    if !report.failures.is_empty() {
        "not everything could be compared"
    } else if !hidden_subjects(context).is_empty() {
        "no differences in the parts that could be read"
    } else if args.topics.is_empty() {
        "no differences"
    } else {
        "no differences in these topics and their configs"
    }
}

impl Item for ClusterDifference {
    const KIND: &'static str = "kr.diff/v1";
    const IS_IN_REVIEW: bool = true;

    fn write(items: &[Self], page: &mut Page) {
        if items.is_empty() {
            page.line(if page.is_incomplete() {
                "no differences in the parts that could be read"
            } else {
                "no differences"
            });
        }
        for rows in items.chunk_by(|a, b| a.section == b.section) {
            page.heading(rows[0].section);
            page.table(&Table::of_items(
                rows,
                &[
                    ("NAME", |row| Cell::text(&row.name)),
                    ("KEY", |row| Cell::text_or_dash(row.key.as_deref())),
                    (&rows[0].left, |row| {
                        Cell::config(row.key.as_deref().unwrap_or_default(), row.left_value.as_deref())
                    }),
                    (&rows[0].right, |row| {
                        Cell::config(row.key.as_deref().unwrap_or_default(), row.right_value.as_deref())
                    }),
                ],
            ));
        }
    }

    fn name(&self) -> String {
        self.path()
    }
}

published!(ClusterDifference, "diff");

/// Returns the parser of `--section`.
fn section_parser() -> impl TypedValueParser<Value = Section> {
    let help = |section| match section {
        Section::Topics => "Topics with their partitions and replication factors",
        Section::Configs => "Configs of topics that exist in both, and cluster-wide broker configs",
        Section::Acls => "ACLs, and whether an authorizer is enabled",
        Section::Quotas => "Quotas of users, client ids and addresses",
        Section::Users => "Users with SCRAM mechanisms and iterations",
        Section::Groups => "Groups and their types",
        Section::Features => "Finalized feature levels",
        Section::Schemas => "Schemas and compatibility levels of a file",
    };
    let all = || Section::ALL.into_iter().chain([Section::Schemas]);
    PossibleValuesParser::new(all().map(|section| PossibleValue::new(section.name()).help(help(section))))
        .try_map(move |name| all().find(|section| section.name() == name).ok_or(name))
}

/// Runs `kr diff`.
pub async fn run(args: &DiffArgs, context: &mut Context) -> Result<Exit, CliError> {
    let names: Vec<&str> = std::iter::once(&args.left).chain(&args.others).map(String::as_str).collect();
    let is_context = |name: &str| context.config.store.contexts.contains_key(name);
    let is_file = |name: &str| name == "-" || Path::new(name).exists() && !is_context(name);
    let Comparison { mut report, mut summary, errors } = match names[..] {
        [one] if is_context(one) && !Path::new(one).exists() => {
            return Err(CliError::usage(format!("specify a second cluster to compare with \"{one}\"")));
        }
        [one, other] if is_file(one) != is_file(other) && (is_context(one) || is_context(other)) => {
            return Err(CliError::usage("specify either files or two clusters")
                .hint("to compare a file with a context, use `kr diff FILE -c CONTEXT`"));
        }
        [left, right] if !is_file(left) && !is_file(right) => {
            clusters::compare(left, right, args, context).await?
        }
        _ => file::compare(&names, args, context).await?,
    };

    let exit = Exit::of(&report);
    if context.wants_summary() {
        for Failure { message, hint, .. } in errors {
            summary.remarks.push(Level::Error.message(message));
            summary.remarks.extend(hint.map(|hint| Level::Hint.message(hint)));
        }
    } else {
        report.failures.extend(errors);
    }
    context.show_change(&report, &summary)?;
    Ok(if !report.items.is_empty() && exit == Exit::DONE { Exit::CONDITION } else { exit })
}
