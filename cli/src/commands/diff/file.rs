//! `kr diff FILE`: compares cluster files with the selected cluster, and shows the review that `kr apply` would show.
//!
//! The differences are the changes of `kr apply`, those that it cannot make, and the objects that `--prune` would delete.
//! A password that it would set is shown, but is never read, and is no difference.

use std::collections::BTreeMap;

use kr_ops::apply::{FilePlan, StepInputs, notes_of_older_versions, unreviewed_row};
use kr_ops::change::Password;
use kr_ops::diff::ClusterDifference;
use kr_ops::diff::compared_cluster::Section;
use kr_ops::manifest;
use kr_ops::manifest::plan::{Change, ChangePlan, Difference, PlanOptions};
use kr_ops::passwords::{PasswordSource, users_of};
use kr_ops::review::{Reviewed, row};
use kr_text::causes::with_causes;
use kr_text::list::first_few;
use kr_text::message::Level;
use kr_text::sentence::capitalized;
use kr_text::shell;

use super::{Comparison, DiffArgs, no_differences};
use crate::commands::prelude::*;
use crate::inputs::cluster_files::{load_sections, require_complete};
use crate::output::change_summary::ChangeSummary;

/// Number of kept configs and quotas that are named without `-v`.
const KEPT_NAMED: usize = 3;

/// Returns the differences, and the parts that could not be compared.
pub(super) async fn compare(
    paths: &[&str],
    args: &DiffArgs,
    context: &mut Context,
) -> Result<Comparison, CliError> {
    reject_cluster_options(args)?;
    let patterns = args.topics.parse()?;
    let sections = args.sections()?;

    // In a file, configs are part of the topics.
    let is_selected =
        |name: &str| sections.is_empty() || sections.iter().any(|section| section.name() == name);
    let is_read = |section: manifest::Section| {
        is_selected(section.name()) || (section == manifest::Section::Topics && is_selected("configs"))
    };
    let loaded = load_sections(paths, &args.variables, is_read, args.prune, context)?;
    let options = PlanOptions { prune: args.prune, finds_kept: true, ..PlanOptions::default() };
    let mut plan = change::file_plan::of_files(loaded, options, context).await?;
    if plan.unread.is_empty() {
        let topics =
            [&plan.loaded.manifest, &plan.cluster].into_iter().flat_map(|side| side.topics.iter().flatten());
        args.topics.require_match(&topics.map(|(name, _)| name.as_str()).collect())?;
    }
    if plan.planned.has_undeclared {
        require_complete(&plan.loaded, context)?;
    }

    let is_shown = |change: &Change| {
        let object = change.object();
        let is_named = patterns.is_empty() || patterns.iter().any(|pattern| pattern.matches(&object.name()));
        is_named && (is_selected(object.section().name()) || is_config(change))
    };
    let ChangePlan { changes, unpruned, kept, impossible, .. } = &mut plan.planned;
    [changes, unpruned, kept].into_iter().for_each(|changes| changes.retain(is_shown));
    impossible.retain(|impossible| is_shown(&impossible.change));

    let mut summary = describe(&mut plan, context).await;
    let report = Report { failures: plan.unread.clone(), ..Report::of(differences(&plan.planned)) };
    summary.headline = headline(&summary, &report, args, context);

    let errors = plan.errors();
    let has_errors = !errors.is_empty() || summary.remarks.iter().any(|remark| remark.level == Level::Error);
    let is_refused = has_errors || context.config.safety.read_only;
    let can_apply = report.failures.is_empty() && !plan.planned.changes.is_empty() && !is_refused;
    summary.next = can_apply.then(|| apply_line(paths, args)).flatten();
    Ok(Comparison { report, summary, errors })
}

/// Returns the differences by section. One counts even if `kr apply` would not or could not remove it.
fn differences(plan: &ChangePlan) -> Vec<ClusterDifference> {
    let impossible = plan.impossible.iter().map(|impossible| &impossible.change);
    let mut changes: Vec<&Change> = plan.changes.iter().chain(&plan.unpruned).chain(impossible).collect();
    changes.retain(|change| !change.may_change_nothing());
    changes.sort_by_cached_key(|change| (change.object().section(), is_config(change), change.object()));
    changes.into_iter().map(difference_of).collect()
}

/// Describes a plan with its consequences, and with the mistakes for which `kr apply` would refuse it.
async fn describe(plan: &mut FilePlan, context: &mut Context) -> ChangeSummary {
    let mut summary = context.new_summary(String::new());
    match review(plan, context).await {
        Ok(reviewed) => {
            let review = reviewed.review();
            summary.rows.clone_from(&review.rows);
            summary.effects.clone_from(&review.effects);
            summary.findings.clone_from(&review.findings);
            if let Err(refusal) = review.check() {
                let reason = &review.refusals[0].text;
                summary.remarks.push(Level::Error.message(format!("kr apply would refuse this: {reason}")));
                summary.remarks.extend(refusal.hints.iter().map(|hint| Level::Hint.message(hint)));
            }
        }
        Err(error) => {
            summary.rows.extend(plan.planned.changes.iter().map(|change| unreviewed_row(change, None)));
            summary
                .remarks
                .push(Level::Error.message(format!("cannot review the changes: {}", with_causes(&error))));
        }
    }

    let ChangePlan { unpruned, impossible, kept, .. } = &plan.planned;
    summary.rows.extend(unpruned.iter().map(|change| unreviewed_row(change, Some("needs --prune"))));
    summary.rows.extend(impossible.iter().map(|it| unreviewed_row(&it.change, Some("impossible"))));
    if !kept.is_empty() {
        let names = first_few(
            kept.iter().map(Change::label),
            if context.wants_details() { kept.len() } else { KEPT_NAMED },
        );
        summary.remarks.push(Level::Note.message(format!("not in the files, and kept: {names}")));
    }
    summary.remarks.extend(notes_of_older_versions(&plan.planned).map(|note| Level::Note.message(note)));
    if plan.is_unvalidated() {
        summary.remarks.push(Level::Note.message("the server has not validated the changes"));
    }
    summary
}

async fn review(plan: &mut FilePlan, context: &mut Context) -> Result<Reviewed, CliError> {
    let client = context.client().await?;
    let source = |user: &str| (user.to_owned(), PasswordSource::of(&plan.loaded, user));
    let sources: BTreeMap<_, _> = users_of(&plan.planned.changes).into_iter().map(source).collect();
    let inputs = StepInputs {
        throttle: None,
        earlier_runs: None,
        password: &|user| Password::Deferred(sources[user].clone()),
        workers: &change::file_plan::workers(plan, context),
        only_compares: true,
    };

    let intent = plan.steps(&client, inputs, context).await?;
    change::review_only(context, intent).await
}

fn headline(
    summary: &ChangeSummary,
    report: &Report<ClusterDifference>,
    args: &DiffArgs,
    context: &mut Context,
) -> String {
    let verdict = match (report.items.is_empty(), summary.rows.is_empty()) {
        (true, true) => no_differences(report, args, context).to_owned(),
        (true, false) => {
            format!("{}, but passwords cannot be compared", no_differences(report, args, context))
        }
        (false, _) => row::tally(&summary.rows, |sign, objects| format!("{objects} to {}", sign.verb())),
    };
    capitalized(&format!("{}: {verdict}", context.config.place(&[])))
}

/// Returns the command that makes the shown changes and no others, if there is one.
fn apply_line(paths: &[&str], args: &DiffArgs) -> Option<String> {
    if paths.contains(&"-") || !args.topics.is_empty() || args.section.contains(&Section::Configs) {
        return None;
    }

    let mut words = Vec::from_iter(paths.iter().map(|path| shell::word(path)));
    words.extend(args.variables.options());
    words.extend(args.section.iter().map(|section| shell::option("--section", section.name())));
    words.extend(args.prune.then(|| "--prune".to_owned()));
    Some(format!("`kr apply {}`", words.join(" ")))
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
