//! `kr diff FILE`: compares cluster files with the selected cluster, and shows the review that `kr apply` would show.
//!
//! The differences are the changes of `kr apply --prune`, and those that it cannot make. Passwords cannot be compared, so
//! they are never read.

use kr_ops::apply::batch::batches;
use kr_ops::apply::positions::{POSITIONS_MAX, located};
use kr_ops::apply::{intent, mistakes, unreviewed_row};
use kr_ops::change::Password;
use kr_ops::cluster_state::read_to_compare;
use kr_ops::diff::ClusterDifference;
use kr_ops::diff::compared_cluster::Section;
use kr_ops::finding::Finding;
use kr_ops::manifest::check::OfflineCheck;
use kr_ops::manifest::plan::{Change, ChangePlan, Difference, PlanOptions, plan};
use kr_ops::manifest::{self, Loaded};
use kr_ops::passwords::PasswordSource;
use kr_ops::review::{Reviewed, row};
use kr_ops::topic::connectors::Workers;
use kr_text::causes::with_causes;
use kr_text::list::first_few;
use kr_text::message::{Level, Message};
use kr_text::sentence::capitalized;
use kr_text::shell;

use super::{Comparison, DiffArgs, no_differences};
use crate::commands::prelude::*;
use crate::inputs::cluster_files::{NAMES_MAX, load_sections, require_complete};
use crate::output::change_summary::ChangeSummary;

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
    let client = context.client_to_change().await?;
    let (cluster, failures) = read_to_compare(&client, &loaded.manifest, args.prune).await;
    if failures.is_empty() {
        let topics =
            [&loaded.manifest, &cluster.content].into_iter().flat_map(|side| side.topics.iter().flatten());
        args.topics.require_match(&topics.map(|(name, _)| name.as_str()).collect())?;
    }

    let mut plan =
        plan(&loaded.manifest, &cluster, PlanOptions { prune: args.prune, ..PlanOptions::default() });
    if plan.has_undeclared {
        require_complete(&loaded, context)?;
    }
    let is_shown = |change: &Change| {
        let object = change.object();
        let is_named = patterns.is_empty() || patterns.iter().any(|pattern| pattern.matches(&object.name()));
        is_named && (is_selected(object.section().name()) || is_config(change))
    };
    plan.changes.retain(is_shown);
    plan.unpruned.retain(is_shown);
    plan.impossible.retain(|impossible| is_shown(&impossible.change));

    let report = Report { failures, ..Report::of(differences(&plan)) };
    let findings = [mistakes::unlikely_names(&plan, &cluster.content), plan.scope_findings.clone()].concat();
    let mut summary = describe(&plan, findings, &loaded, context).await;
    if !plan.changes.is_empty() {
        let mistakes = OfflineCheck::new(&loaded).mistakes.into_iter().take(POSITIONS_MAX);
        for mistake in mistakes {
            summary.remarks.push(Level::Error.message(mistake.to_string()));
            summary.remarks.extend(mistake.hint.map(|hint| Level::Hint.message(hint)));
        }
        summary.remarks.extend(lack_of_brokers(&plan, client.view().brokers().count()));
    }
    summary.headline = headline(&summary, &report, args, context);
    let can_apply = report.failures.is_empty() && !plan.changes.is_empty() && summary.remarks.is_empty();
    summary.next = can_apply.then(|| apply_line(paths, args)).flatten();
    Ok(Comparison { report, summary })
}

/// Returns the differences by section. One counts even if `kr apply` would not or could not remove it.
fn differences(plan: &ChangePlan) -> Vec<ClusterDifference> {
    let impossible = plan.impossible.iter().map(|impossible| &impossible.change);
    let mut changes: Vec<&Change> = plan.changes.iter().chain(&plan.unpruned).chain(impossible).collect();
    changes.sort_by_cached_key(|change| (change.object().section(), is_config(change), change.object()));
    changes.into_iter().map(difference_of).collect()
}

/// Describes a plan with its consequences, and with the reasons why `kr apply` would fail.
async fn describe(
    plan: &ChangePlan,
    findings: Vec<Finding>,
    loaded: &Loaded,
    context: &mut Context,
) -> ChangeSummary {
    let mut summary = context.new_summary(String::new());
    match review(plan, findings, loaded, context).await {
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
            summary.rows.extend(plan.changes.iter().map(|change| unreviewed_row(change, None)));
            summary
                .remarks
                .push(Level::Error.message(format!("cannot review the changes: {}", with_causes(&error))));
        }
    }

    summary.rows.extend(plan.unpruned.iter().map(|change| unreviewed_row(change, Some("needs --prune"))));
    summary.rows.extend(plan.impossible.iter().map(|it| unreviewed_row(&it.change, Some("impossible"))));
    let impossible = located(mistakes::impossible(plan), loaded);
    summary.remarks.extend(impossible.iter().map(|failure| Level::Error.message(&failure.message)));
    summary
}

/// Warns of new topics with more replicas than there are running brokers.
fn lack_of_brokers(plan: &ChangePlan, brokers: usize) -> Option<Message> {
    let too_wide = Vec::from_iter(plan.changes.iter().filter_map(|change| {
        let Change::CreateTopic { name, topic } = change else { return None };
        (usize::try_from(topic.replication_factor?).ok()? > brokers).then_some(name)
    }));
    let text = format!(
        "more replicas than the {}: {}",
        counted(brokers, "running broker"),
        first_few(&too_wide, NAMES_MAX)
    );
    (!too_wide.is_empty()).then(|| Level::Warning.message(text))
}

/// Reviews the changes as `kr apply` does. The cluster is only read, so it validates nothing.
async fn review(
    plan: &ChangePlan,
    findings: Vec<Finding>,
    loaded: &Loaded,
    context: &mut Context,
) -> Result<Reviewed, CliError> {
    let client = context.client().await?;
    let batches = batches(&client, &plan.changes).await?;
    let deletes_topics = plan.changes.iter().any(|change| matches!(change, Change::DeleteTopic { .. }));
    let inputs = intent::StepInputs {
        throttle: None,
        earlier_runs: None,
        password: &|user| Password::Deferred(PasswordSource::of(loaded, user)),
        workers: &if deletes_topics { context.workers() } else { Workers::NotConfigured },
    };

    let steps = intent::of(&client, &batches, inputs, context).await?;
    let kept_rights = intent::rights_to_read(&loaded.manifest);
    change::review_only(context, Intent { findings, kept_rights, ..steps }).await
}

fn headline(
    summary: &ChangeSummary,
    report: &Report<ClusterDifference>,
    args: &DiffArgs,
    context: &mut Context,
) -> String {
    let verdict = match report.items.is_empty() {
        true => no_differences(report, args, context).to_owned(),
        false => row::tally(&summary.rows, |sign, objects| format!("{objects} to {}", sign.verb())),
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
