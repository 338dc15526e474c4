//! `kr diff FILE`: compares cluster files with the selected cluster. The differences are the changes of
//! `kr apply --prune`, and those that it cannot make. Passwords cannot be compared, so they are never read.

use kr_ops::apply::{mistakes, note_unpruned};
use kr_ops::cluster_state::read_to_compare;
use kr_ops::diff::ClusterDifference;
use kr_ops::diff::compared_cluster::Section;
use kr_ops::manifest::plan::{Change, Difference, PlanOptions, plan};
use kr_ops::observer::warn_each;

use super::DiffArgs;
use crate::commands::prelude::*;
use crate::inputs::cluster_files::{load_sections, require_complete};

/// Returns the differences, and the parts that could not be compared.
pub(super) async fn compare(
    paths: &[&str],
    args: &DiffArgs,
    context: &mut Context,
) -> Result<Report<ClusterDifference>, CliError> {
    reject_cluster_options(args)?;

    let is_selected =
        |name: &str| args.section.is_empty() || args.section.iter().any(|section| section.name() == name);
    // In a file, configs are part of the topics.
    let is_read = |section: kr_ops::manifest::Section| {
        is_selected(section.name())
            || (section == kr_ops::manifest::Section::Topics && is_selected("configs"))
    };
    let prunes = false;
    let loaded = load_sections(paths, &args.variables, is_read, prunes, context)?;
    let client = context.client_to_change().await?;
    let (cluster, failures) = read_to_compare(&client, &loaded.manifest, prunes).await;

    let plan = plan(&loaded.manifest, &cluster, PlanOptions::default());
    if plan.has_undeclared {
        require_complete(&loaded, context)?;
    }
    context.print_findings(&plan.scope_findings);
    note_unpruned(&plan, context);
    warn_each(context, mistakes::impossible(&plan).into_iter().map(|(_, failure)| failure.message));

    // A difference counts even if `kr apply` would not or could not remove it.
    let impossible = plan.impossible.iter().map(|impossible| &impossible.change);
    let mut changes: Vec<&Change> = plan.changes.iter().chain(&plan.unpruned).chain(impossible).collect();
    changes.sort_by_cached_key(|change| (change.object().section(), is_config(change), change.object()));

    // As in `kr apply`, topics include their configs.
    let is_shown = |row: &ClusterDifference| {
        is_selected(row.section) || (row.section == "configs" && is_selected("topics"))
    };
    Ok(Report {
        items: changes.into_iter().map(difference_of).filter(is_shown).collect(),
        failures,
        applied: None,
    })
}

/// Rejects the options that apply only to a comparison of two clusters.
fn reject_cluster_options(args: &DiffArgs) -> Result<(), CliError> {
    let unsupported =
        args.section.iter().find(|section| matches!(section, Section::Groups | Section::Features));
    if let Some(section) = unsupported {
        return Err(CliError::usage(format!("--section {} applies only to two clusters", section.name())));
    }
    if args.include_internal {
        return Err(CliError::usage("--include-internal applies only to two clusters"));
    }
    Ok(())
}

fn is_config(change: &Change) -> bool {
    matches!(change, Change::SetConfig { .. })
}

/// Converts a change to the difference that it would remove.
fn difference_of(change: &Change) -> ClusterDifference {
    let object = change.object();
    let Difference { key, before, after, .. } = change.difference();
    let (section, name) = if is_config(change) {
        (Section::Configs.name(), format!("topic/{}", object.name()))
    } else {
        (object.section().name(), object.name())
    };
    ClusterDifference {
        section,
        name,
        key,
        left: "cluster".to_owned(),
        left_value: before,
        right: "file".to_owned(),
        right_value: after,
    }
}
