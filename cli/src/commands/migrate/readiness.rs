//! The answer to "can we migrate?", which `dry-run`, `check` and `prepare` give.

use kr_kafka::finding::Severity;
use kr_migrate::checks::{
    Description, FORMAT_ENDS, ReleaseEvidence, SOLVED_BY_ROUTE, STOPPED_BY_RESTART, Verdict, describe,
};
use kr_migrate::inputs::{Inputs, Obstacle, Progress};
use kr_migrate::prepared::{Input, OptionValues};
use kr_migrate::runbook::{Route, RoutePosition, UpgradeStep, is_zookeeper_unpublished, zookeeper_on_host};
use kr_migrate::timeline::Step;
use kr_text::shell::operand;

use super::answer::{block_without_fix, not_checked, outage_block, route_blocks, step_blocks};
use super::folder::without_secrets;
use super::sample;
use super::upgrade::prepared_upgrade_step;
use crate::commands::prelude::*;
use crate::output::answer::Answer;

/// Check for settings of Kafka 2, which the script of an upgrade replaces.
const OLD_SETTINGS: &str = "V11";

/// Checks whose warnings foresee an outage, so that every answer shows them.
const OUTAGES: [&str; 2] = [STOPPED_BY_RESTART, FORMAT_ENDS];

/// Result of the checks, with the choices that shape its answer.
pub(super) struct Question<'a> {
    inputs: &'a Inputs,
    verdict: &'a Verdict,
    pub(super) route: Route,
    progress: Progress,
    problems: Vec<Description>,
    /// Options that the user typed, without those that contain a secret.
    options: OptionValues,
    is_detailed: bool,
    pub(super) obstacle: Option<Obstacle>,
    /// Lowest severity that gets a block without `-v`.
    pub(super) shown_from: Severity,
}

impl<'a> Question<'a> {
    pub(super) fn new(
        inputs: &'a Inputs,
        verdict: &'a Verdict,
        mut route: Route,
        typed: &OptionValues,
        context: &Context,
    ) -> Self {
        let obstacle = Obstacle::of(inputs, verdict, &route, None);
        let progress = inputs.progress(&route);
        // A cluster can migrate with an older protocol version.
        if obstacle.is_none() && route.upgrade.is_none() && route.position != RoutePosition::UpgradeToKafka4 {
            route.steps.clear();
        }

        Self {
            inputs,
            verdict,
            route,
            progress,
            problems: describe(verdict.open()),
            options: without_secrets(typed, &context.environment),
            is_detailed: context.wants_details(),
            obstacle,
            shown_from: Severity::Warning,
        }
    }

    /// Returns the answer with the whole route.
    pub(super) fn answer(&self) -> Answer {
        let mut answer = self.with_findings(self.headline());
        let position = self.route_position();
        answer.blocks.splice(position..position, route_blocks(&self.route));
        answer.facts.push(("Cluster", self.inputs.describe_cluster()));
        answer.remarks.extend(self.assumption());
        if self.is_blocked() && !self.options.get(Input::ZkDump).is_empty() {
            answer
                .remarks
                .push("An export shows no later change, so make a new one after a repair.".to_owned());
        }
        if let ([file], None) = (self.inputs.given_files(), &self.inputs.zookeeper)
            && file.service().is_none()
        {
            answer
                .remarks
                .push("If the cluster has more brokers, add their files with --properties.".to_owned());
        }
        if !self.inputs.is_sample {
            answer.not_checked = not_checked(self.verdict, Step::Later, self.is_detailed);
        }
        answer.next = Some(self.next());
        answer
    }

    /// Returns the answer of some selected checks, which cannot tell whether the cluster is ready.
    pub(super) fn partial_answer(mut self, selected: usize) -> Answer {
        self.route.steps.clear();
        let completed = selected.saturating_sub(self.verdict.skipped.len());
        let checks = counted(completed, "selected check");
        let headline = match self.count(&[Severity::Blocker, Severity::Error, Severity::Warning]) {
            Some(found) => Answer::new(TextStyle::Warning, format!("{checks} found {found}.")),
            None if completed == 0 => Answer::new(TextStyle::Warning, "UNKNOWN: no selected check could run"),
            None if self.verdict.skipped.is_empty() => {
                Answer::new(TextStyle::Good, format!("{checks} found no problem."))
            }
            None => {
                let skipped = self.verdict.skipped.len();
                Answer::new(
                    TextStyle::Warning,
                    format!("{checks} found no problem, and {skipped} could not run."),
                )
            }
        };

        let mut answer = self.with_findings(headline);
        answer.not_checked = not_checked(self.verdict, Step::Later, self.is_detailed);
        answer
    }

    /// Shortens the route in an answer. A step that the script takes gets one line, and so does
    /// every other step unless the answer fits on a screen.
    pub(super) fn shorten_route(&self, answer: &mut Answer, screen_lines: usize) {
        if self.route.steps.iter().all(|step| step.is_repetition)
            || answer.blocks.len() <= self.route_position()
        {
            return;
        }
        let manual =
            |step: &UpgradeStep| if step.script_step.is_some() { Vec::new() } else { step.details() };
        let position = self.route_position();
        answer.blocks.splice(position..=position, step_blocks(&self.route, manual));

        if answer.line_count() > screen_lines && self.route.steps.iter().any(|step| !manual(step).is_empty())
        {
            answer.blocks.splice(position..=position, step_blocks(&self.route, |_| Vec::new()));
            let options = if self.inputs.folder.is_some() { String::new() } else { self.options.words() };
            answer.next = Some(format!(
                "`kr migrate dry-run{options} -v` shows each step with its edits, up to `prepare`."
            ));
        }
    }

    /// Returns the index of the block with the route, which follows the blockers and errors.
    fn route_position(&self) -> usize {
        self.problems.iter().take_while(|problem| problem.severity >= Severity::Error).count()
    }

    /// Returns true if something must change before the migration.
    fn is_blocked(&self) -> bool {
        matches!(self.obstacle, Some(Obstacle::Upgrade | Obstacle::Findings))
    }

    fn headline(&self) -> Answer {
        let subject = self.subject();
        let is_release_known = self.inputs.facts().release_evidence() != ReleaseEvidence::None;
        let condition = if is_release_known { "" } else { ", if the brokers run Kafka 3.9" };

        let unknown = match self.obstacle {
            None if self.progress == Progress::Finished => {
                return Answer::new(TextStyle::Good, "FINISHED: the cluster has migrated to KRaft");
            }
            None => return Answer::new(TextStyle::Good, format!("READY: {subject} can migrate")),
            Some(Obstacle::Upgrade | Obstacle::Findings) => {
                let found = self.count(&[Severity::Blocker, Severity::Error]).unwrap_or_default();
                return Answer::new(TextStyle::Bad, format!("NOT READY: {found} in {subject}"));
            }
            // A folder is meant to have all inputs.
            Some(missing) if self.inputs.folder.is_some() => missing.advice().to_owned(),
            Some(Obstacle::UnreadZookeeper)
                if self.inputs.zookeeper.is_none() && !self.inputs.properties.is_empty() =>
            {
                if self.route.steps.is_empty() {
                    format!("The settings in {subject} can migrate{condition}. The metadata was not checked.")
                } else {
                    format!("UNKNOWN: {subject} shows no blocker so far, but needs the steps below")
                }
            }
            Some(Obstacle::UnreadFiles) if self.inputs.lacks_broker_files() => {
                format!(
                    "The metadata would migrate{condition}. The settings of some brokers were not checked."
                )
            }
            Some(Obstacle::UnreadFiles) => {
                format!("The metadata would migrate{condition}. The brokers' settings were not checked.")
            }
            Some(missing) => missing.advice().to_owned(),
        };
        Answer::new(TextStyle::Warning, unknown)
    }

    /// Names the object of the question.
    fn subject(&self) -> &str {
        match self.options.get(Input::Properties) {
            _ if self.inputs.is_sample => "the sample cluster",
            [file] if self.inputs.zookeeper.is_none() => file,
            [_, ..] if self.inputs.zookeeper.is_none() => "this set of files",
            _ => "the cluster",
        }
    }

    fn count(&self, severities: &[Severity]) -> Option<String> {
        count(&Vec::from_iter(&self.problems), severities)
    }

    /// Adds a block for each problem that is shown, and a remark about the others.
    fn with_findings(&self, mut answer: Answer) -> Answer {
        let shown_from = if self.is_detailed { Severity::Information } else { self.shown_from };
        let is_shown =
            |problem: &Description| problem.severity >= shown_from || OUTAGES.contains(&problem.check);
        for problem in self.problems.iter().filter(|problem| is_shown(problem)) {
            let mut block = if problem.check == STOPPED_BY_RESTART && !self.is_detailed {
                outage_block(problem, self.verdict)
            } else {
                block_without_fix(problem, self.is_detailed)
            };
            let is_in_route = problem.severity == Severity::Blocker
                && SOLVED_BY_ROUTE.contains(&problem.check)
                || problem.check == OLD_SETTINGS && self.route.upgrade.is_some();
            if !is_in_route || self.route.steps.is_empty() {
                block.push_text(&problem.fix);
            }
            answer.blocks.push(block);
        }

        let hidden = self.problems.iter().filter(|problem| !is_shown(problem));
        if let Some(count) = count(&Vec::from_iter(hidden), &[Severity::Warning, Severity::Information]) {
            answer.remarks.push(format!("-v also shows {count}, which would not stop the migration."));
        }
        let waived = self.verdict.findings.len() - self.verdict.open().count();
        if waived > 0 {
            answer.remarks.push(format!(
                "Waivers accept {}; `kr migrate check -o json` has the reasons.",
                counted(waived, "finding")
            ));
        }
        answer
    }

    /// Returns a fact that the answer takes for granted, unless its first line names it.
    fn assumption(&self) -> Option<String> {
        match self.inputs.facts().release_evidence() {
            ReleaseEvidence::None if self.is_blocked() => Some(
                "This assumes Kafka 3.9, because the release is unknown. Specify it with --release."
                    .to_owned(),
            ),
            ReleaseEvidence::Image(image) if self.is_detailed => {
                Some(format!("The release is taken from the image {image}; --release overrides it."))
            }
            _ => None,
        }
    }

    fn next(&self) -> String {
        let folder = self.inputs.folder.as_ref().map(|folder| folder.path.as_path());
        let needs_changes = self.is_blocked() || !self.route.steps.is_empty();
        if self.inputs.is_sample && (needs_changes || folder.is_none()) {
            return sample::repair_advice(folder);
        }
        if self.inputs.has_begun() && !self.is_blocked() {
            let options = if folder.is_some() { String::new() } else { self.options.words() };
            if self.progress == Progress::Finished && folder.is_some() {
                return "`kr migrate status` shows whether a last step is left.".to_owned();
            }
            return format!(
                "`kr migrate status{options}` shows the phase of the migration, which has begun."
            );
        }
        if folder.is_some() && self.obstacle.is_none() && self.route.upgrade.is_none() {
            return "`kr migrate plan` shows the steps.".to_owned();
        }

        if let Some(advice) = prepared_upgrade_step(&self.route, self.inputs) {
            return advice;
        }

        let first = match (needs_changes, self.lacks_files()) {
            _ if self.route.upgrade.is_some() => "get the script with ",
            (true, true) => "take these steps, copy each broker's server.properties into brokers/, and run ",
            (false, true) => "copy each broker's server.properties into brokers/, and run ",
            (true, false) => "take these steps, and run ",
            (false, false) => "",
        };
        let folder = folder.map_or("migration".to_owned(), |path| operand(&path.to_string_lossy()));
        format!("{first}`kr migrate prepare {folder}{}`", self.options_for_prepare().words())
    }

    fn lacks_files(&self) -> bool {
        self.inputs.properties.is_empty()
            || self.inputs.has_live_properties
            || self.inputs.lacks_broker_files()
    }

    /// Returns the options that `prepare` needs to decide. A folder has stored the typed ones.
    fn options_for_prepare(&self) -> OptionValues {
        let inputs = self.inputs;
        let mut options =
            if inputs.folder.is_some() { OptionValues::default() } else { self.options.clone() };
        if self.lacks_files() {
            options.set(Input::Properties, Some("brokers/*"));
        }
        // The script comes first, and names these options at its end.
        let has_script = self.route.steps.iter().any(|step| step.script_step.is_some());
        let is_unreachable = has_script && is_zookeeper_unpublished(inputs.given_files());
        if inputs.zookeeper.is_none() && !is_unreachable {
            let configured = inputs.given_files().iter().find_map(|node| node.get("zookeeper.connect"));
            let on_host = zookeeper_on_host(inputs.given_files());
            options.set(Input::ZooKeeper, on_host.as_deref().or(configured).or(Some("HOST:PORT")));
        }

        let facts = inputs.facts();
        let is_release_outdated =
            facts.release.is_some() && self.obstacle == Some(Obstacle::Upgrade) && !has_script;
        if is_release_outdated || facts.release_evidence() == ReleaseEvidence::None {
            options.set(Input::Release, Some("VERSION"));
        }
        if self.obstacle == Some(Obstacle::UnknownHosts) {
            options.set(Input::Voters, Some("ID@HOST:PORT"));
        }
        options
    }
}

/// Counts the problems of some severities, as in `1 blocker and 2 errors`.
fn count(problems: &[&Description], severities: &[Severity]) -> Option<String> {
    let mut parts = Vec::new();
    for severity in severities {
        let count = problems.iter().filter(|problem| problem.severity == *severity).count();
        let noun = if *severity == Severity::Information { "note" } else { severity.name() };
        if count > 0 {
            parts.push(counted(count, noun));
        }
    }
    (!parts.is_empty()).then(|| parts.join(" and "))
}
