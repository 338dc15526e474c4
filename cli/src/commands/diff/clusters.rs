//! `kr diff LEFT RIGHT`: compares two clusters with [`kr_ops::diff`].

use kr_ops::diff::compared_cluster::{ComparedTopics, Section};
use kr_ops::diff::{ClusterDifference, compare_clusters};
use kr_ops::review::row::{self, Sign};

use super::{Comparison, DiffArgs, no_differences};
use crate::commands::prelude::*;
use crate::output::change_summary::ChangeSummary;

/// Returns the differences of two contexts or addresses, as the changes that lead from the left one to the right one.
pub(super) async fn compare(
    left: &str,
    right: &str,
    args: &DiffArgs,
    context: &mut Context,
) -> Result<Comparison, CliError> {
    args.variables.refuse()?;
    if args.prune {
        return Err(CliError::usage("--prune applies only to files"));
    }
    if args.section.contains(&Section::Schemas) {
        return Err(CliError::usage("--section schemas applies only to files"));
    }
    if context.global.selects_cluster() {
        return Err(CliError::usage(
            "-b, -c, -X and the other connection options do not apply to two clusters",
        )
        .hint("store the settings of each cluster with `kr context add`, and name the contexts"));
    }

    let patterns = args.topics.parse()?;
    let sections: Vec<Section> = args.sections()?;
    let topics = ComparedTopics { patterns: &patterns, include_internal: args.include_internal };
    let clients = (&context.client_of(left).await?, &context.client_of(right).await?);
    let report = compare_clusters((left, right), clients, &sections, topics, context).await;

    if !patterns.is_empty() && report.failures.is_empty() {
        let listed = [topics.list(clients.0).await?.0, topics.list(clients.1).await?.0].concat();
        args.topics.require_match(&listed.iter().map(|topic| topic.name.as_str()).collect())?;
    }

    let rows = Vec::from_iter(report.items.iter().map(ClusterDifference::row));
    let counts = row::tally(&rows, |sign, objects| match sign {
        Sign::Create => format!("{objects} only in {right}"),
        Sign::Delete => format!("{objects} only in {left}"),
        Sign::Change | Sign::Keep => format!("{objects} with other values"),
    });
    let verdict = if rows.is_empty() { no_differences(&report, args, context).to_owned() } else { counts };
    let summary = ChangeSummary { rows, ..context.new_summary(format!("From {left} to {right}: {verdict}")) };
    Ok(Comparison { report, summary, errors: Vec::new() })
}
