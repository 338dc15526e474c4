//! Report files, written in addition to the normal output: Markdown, JUnit XML, shell scripts and Ansible playbooks.

use std::fmt::Write as _;
use std::io::Write as _;
use std::path::PathBuf;

use clap::builder::{StringValueParser, TypedValueParser};
use kr_migrate::checks::{Check, GROUPS, Input, Threshold, Verdict};
use kr_migrate::prepared::{FILE, PLAN, ROLLBACK};
use kr_migrate::runbook::text::plain;
use kr_migrate::runbook::title_of;

use super::finding::Finding;
use crate::config::secrets::{ExistingFile, open_private};
use crate::error::CliError;
use crate::output::result_file::{CHECKS_ELEMENT, CHECKS_HEADING, ResultKind};

/// Format of a report, determined by the file extension.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Form {
    /// `.md`
    Markdown,
    /// `.xml`
    Junit,
    /// `.sh`
    Script,
    /// `.yml`, for Ansible
    Playbook,
}

impl Form {
    fn ending(self) -> &'static str {
        match self {
            Self::Markdown => "md",
            Self::Junit => "xml",
            Self::Script => "sh",
            Self::Playbook => "yml",
        }
    }
}

/// File of a report.
#[derive(Clone, Debug)]
pub(super) struct Target {
    pub(super) path: PathBuf,
    /// Format of the report.
    pub(super) form: Form,
}

/// Returns a parser for file names with the extension of one of these formats.
pub(super) fn parse(forms: &'static [Form]) -> impl TypedValueParser<Value = Target> {
    StringValueParser::new().try_map(move |name: String| {
        let path = PathBuf::from(&name);
        let ending = path.extension().and_then(|ending| ending.to_str()).unwrap_or_default();
        let form = forms.iter().find(|form| form.ending() == ending);
        let endings = forms.iter().map(|form| format!(".{}", form.ending())).collect::<Vec<_>>().join(" or ");
        form.map(|form| Target { path, form: *form })
            .ok_or_else(|| format!("the name of a report must end with {endings}"))
    })
}

impl Target {
    /// Writes the report, and replaces an earlier one.
    pub(super) fn write(&self, text: &str) -> Result<(), CliError> {
        let is_script_of_folder = [PLAN, ROLLBACK].iter().any(|name| self.path.ends_with(name))
            && self.path.exists()
            && self.path.with_file_name(FILE).exists();
        if is_script_of_folder {
            let message =
                format!("did not replace {}: it belongs to a migration folder", self.path.display());
            return Err(CliError::usage(message)
                .hint("choose another name, or update the folder with `kr migrate prepare`"));
        }
        title_of(text).map_or(ResultKind::Checks, ResultKind::Runbook).check_replaceable(&self.path)?;
        let failed =
            |error| CliError::failed(format!("cannot write {}", self.path.display())).caused_by(error);
        // The configs in the report may be confidential.
        open_private(&self.path, ExistingFile::Overwrite)
            .and_then(|mut file| file.write_all(text.as_bytes()))
            .map_err(failed)
    }
}

/// Writes the result of these checks to each file. `stop` is the reason why the migration would fail, if no finding gives it.
pub(super) fn write_checks(
    targets: &[Target],
    checks: impl Iterator<Item = &'static Check>,
    verdict: &Verdict,
    fail_on: Threshold,
    stop: Option<&str>,
) -> Result<(), CliError> {
    if targets.is_empty() {
        return Ok(());
    }

    let unknown = verdict.unread.first().map(|path| format!("UNKNOWN: no permission to read {path}"));
    let stop = stop.or(unknown.as_deref());
    let results = CheckResult::all(checks, verdict);
    targets.iter().try_for_each(|target| {
        target.write(&if target.form == Form::Junit {
            junit(&results, fail_on, stop)
        } else {
            markdown(&results, stop)
        })
    })
}

/// Check with its findings.
struct CheckResult {
    check: &'static Check,
    /// Missing input of a skipped check.
    missing: Vec<Input>,
    findings: Vec<Finding>,
}

impl CheckResult {
    /// Returns the result of each of these checks.
    fn all(checks: impl Iterator<Item = &'static Check>, verdict: &Verdict) -> Vec<Self> {
        let result = |check: &'static Check| {
            let skipped = verdict.skipped.iter().find(|skipped| skipped.check.id == check.id);
            let findings = verdict.findings.iter().filter(|finding| finding.check.id == check.id);
            let missing = skipped.map(|skipped| skipped.missing.clone()).unwrap_or_default();
            Self { check, missing, findings: findings.map(Finding::from).collect() }
        };
        checks.map(result).collect()
    }
}

fn groups(results: &[CheckResult]) -> impl Iterator<Item = (&'static str, Vec<&CheckResult>)> {
    GROUPS.into_iter().filter_map(|(letter, name)| {
        let of_group: Vec<&CheckResult> =
            results.iter().filter(|result| result.check.id.starts_with(letter)).collect();
        (!of_group.is_empty()).then_some((name, of_group))
    })
}

/// Formats the checks as JUnit XML with a suite per category and a case per check. Findings that reach
/// `fail_on` are failures, others are text. Checks without their input are skipped.
fn junit(results: &[CheckResult], fail_on: Threshold, stop: Option<&str>) -> String {
    let mut text = format!("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n{CHECKS_ELEMENT}>\n");
    for (name, of_group) in groups(results) {
        let failures = of_group.iter().filter(|result| fails(result, fail_on)).count();
        let skipped = of_group.iter().filter(|result| !result.missing.is_empty()).count();
        let _ = writeln!(
            text,
            "  <testsuite name=\"{}\" tests=\"{}\" failures=\"{failures}\" errors=\"0\" skipped=\"{skipped}\">",
            xml(name),
            of_group.len()
        );

        for result in of_group {
            text.push_str(&test_case(result, fail_on));
        }
        text.push_str("  </testsuite>\n");
    }
    if let Some(stop) = stop {
        let case = format!("<testcase name=\"dry run\"><failure message=\"{}\"/></testcase>", xml(stop));
        let _ =
            writeln!(text, "  <testsuite name=\"Conversion\" tests=\"1\" failures=\"1\">{case}</testsuite>");
    }
    text.push_str("</testsuites>\n");
    text
}

/// Returns true if a check has a finding that reaches `fail_on`, and is not waived.
fn fails(result: &CheckResult, fail_on: Threshold) -> bool {
    result.check.rule.step <= fail_on.last_step
        && result
            .findings
            .iter()
            .any(|finding| finding.waived.is_none() && finding.severity >= fail_on.severity)
}

/// Formats a check as a `testcase` element.
fn test_case(result: &CheckResult, fail_on: Threshold) -> String {
    let attributes = format!("classname=\"{}\" name=\"{}\"", result.check.id, xml(result.check.title));
    let content = if !result.missing.is_empty() {
        let inputs: Vec<&str> = result.missing.iter().map(|input| input.name()).collect();
        let why = xml(&format!("needs {}", inputs.join(", ")));
        format!("<skipped message=\"{why}\"/>")
    } else if result.findings.is_empty() {
        return format!("    <testcase {attributes}/>\n");
    } else {
        let lines: Vec<String> = result.findings.iter().map(line).collect();
        let body = xml(&lines.join("\n"));
        if fails(result, fail_on) {
            format!("<failure message=\"{}\">{body}</failure>", xml(result.findings[0].fix))
        } else {
            format!("<system-out>{body}</system-out>")
        }
    };
    format!("    <testcase {attributes}>\n      {content}\n    </testcase>\n")
}

fn line(finding: &Finding) -> String {
    let waived = finding.waived.as_ref().map_or(String::new(), |reason| format!(" (accepted: {reason})"));
    format!("{}: {}{waived}", finding.subject, finding.evidence)
}

/// Escapes text for XML 1.0 elements and attributes.
fn xml(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    for c in text.chars() {
        match c {
            '&' => out.push_str("&amp;"),
            '<' => out.push_str("&lt;"),
            '>' => out.push_str("&gt;"),
            '"' => out.push_str("&quot;"),
            '\n' | '\t' => out.push(c),
            '\u{0}'..='\u{1f}' | '\u{fffe}' | '\u{ffff}' => out.push('\u{fffd}'),
            c => out.push(c),
        }
    }
    out
}

/// Formats findings by group, then skipped checks, as Markdown.
fn markdown(results: &[CheckResult], stop: Option<&str>) -> String {
    let mut text = format!("{CHECKS_HEADING}\n");
    text.extend(stop.map(|stop| format!("\n{}\n", plain(stop))));
    for (name, of_group) in groups(results) {
        let found: Vec<(&CheckResult, &Finding)> = of_group
            .iter()
            .flat_map(|result| result.findings.iter().map(|finding| (*result, finding)))
            .collect();
        let ran = of_group.iter().filter(|result| result.missing.is_empty()).count();
        let _ = write!(text, "\n## {name}\n\n{ran} of {} checks ran", of_group.len());
        if found.is_empty() {
            text.push_str(if ran > 0 { " and found nothing.\n" } else { ".\n" });
        } else {
            text.push_str(".\n\n| check | severity | where | seen | what to do |\n|---|---|---|---|---|\n");
        }
        for (result, finding) in found {
            let severity = match &finding.waived {
                Some(reason) => format!("accepted: {reason}"),
                None => finding.severity.name().to_owned(),
            };
            let cells = [result.check.id, &severity, &finding.subject, &finding.evidence, finding.fix];
            let _ = writeln!(text, "| {} |", cells.map(plain).join(" | "));
        }
        let skipped = of_group.iter().filter(|result| !result.missing.is_empty());
        for result in skipped {
            let inputs: Vec<&str> = result.missing.iter().map(|input| input.name()).collect();
            let _ = writeln!(text, "\nSkipped: {} (needs {})", result.check.id, inputs.join(", "));
        }
    }
    text
}
