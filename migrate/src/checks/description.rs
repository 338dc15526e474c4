//! Findings in full sentences, for the answers that people read.
//!
//! Subjects and evidence are terse, and must stay as they are: waivers and saved reports contain them. So each symptom
//! also has a template for a sentence. It can contain `{evidence}`, `{subject}`, the subject as an explained `{znode}` or
//! as a quoted `{name}`, and the values of the symptom. A value called `name` is quoted in place of the subject.
//! Advice can contain `{subject}` and the values, which are quoted for a shell.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use kr_kafka::finding::{Severity, Symptom};
use kr_text::sentence::sentence;
use kr_text::shell;

use super::{Finding, subjects};

/// Advice for a symptom whose subject is a znode that has to go.
pub(super) const DELETE_ZNODE: &str =
    "save the znode's content, then run `zookeeper-shell.sh ZOOKEEPER_CONNECT deleteall {subject}`";

/// Number of subjects that an observation names. It counts the rest.
const NAMED_SUBJECTS: usize = 3;

/// Findings of one check that have the same severity and fix.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Description {
    /// Id of the check.
    pub check: &'static str,
    /// Severity of the findings.
    pub severity: Severity,
    /// Problem and its consequence.
    pub problem: String,
    /// Observations in this cluster, one for all subjects with the same evidence.
    pub observations: Vec<String>,
    /// Fix for this cluster.
    pub fix: String,
}

/// Describes findings, worst first.
pub fn describe<'a>(findings: impl IntoIterator<Item = &'a Finding>) -> Vec<Description> {
    let groups = grouped(findings, |finding| {
        (finding.check.id, finding.severity(), finding.symptom.advice.unwrap_or(finding.fix()))
    });

    let mut descriptions: Vec<Description> = groups.iter().map(|group| describe_group(group)).collect();
    descriptions.sort_by_key(|description| Reverse(description.severity));
    descriptions
}

/// Groups findings by a key, in the order of their first appearance. No group is empty.
fn grouped<'a, Key: Ord>(
    findings: impl IntoIterator<Item = &'a Finding>,
    key: impl Fn(&'a Finding) -> Key,
) -> Vec<Vec<&'a Finding>> {
    let mut indexes = BTreeMap::new();
    let mut groups: Vec<Vec<&Finding>> = Vec::new();
    for finding in findings {
        let index = *indexes.entry(key(finding)).or_insert(groups.len());
        match groups.get_mut(index) {
            Some(group) => group.push(finding),
            None => groups.push(vec![finding]),
        }
    }
    groups
}

fn template(finding: &Finding) -> &'static str {
    finding.symptom.sentence.unwrap_or(finding.check.rule.sentence)
}

fn describe_group(findings: &[&Finding]) -> Description {
    let first = findings[0];
    let alike =
        grouped(findings.iter().copied(), |finding| (template(finding), finding.symptom.evidence.as_str()));
    Description {
        check: first.check.id,
        severity: first.severity(),
        problem: first.check.rule.problem.to_owned(),
        observations: alike.iter().map(|findings| observation(findings)).collect(),
        fix: fix(findings),
    }
}

/// Describes the first of several findings with the same evidence, and lists the subjects of the others.
fn observation(findings: &[&Finding]) -> String {
    let symptom = &findings[0].symptom;
    let first = sentence(&fill(template(findings[0]), |placeholder| match placeholder {
        "subject" => Some(subjects::nodes(&symptom.subject)),
        "name" => Some(quoted_name(symptom)),
        "znode" => Some(subjects::znode(&symptom.subject)),
        "evidence" => Some(subjects::with_services(&symptom.evidence)),
        other => value(symptom, other).map(subjects::with_services),
    }));

    let mut seen = BTreeSet::new();
    let mut names: Vec<String> = findings.iter().map(|finding| short_name(finding)).collect();
    names.retain(|name| seen.insert(name.clone()));
    if names.len() > NAMED_SUBJECTS {
        let unnamed = names.split_off(NAMED_SUBJECTS);
        names.push(format!("{} more", unnamed.len()));
    }

    match &names[1..] {
        [] => first,
        [other] => format!("{first} The same goes for {other}."),
        [others @ .., last] => format!("{first} The same goes for {} and {last}.", others.join(", ")),
    }
}

/// Returns the fix with the names of the first finding.
fn fix(findings: &[&Finding]) -> String {
    let first = advice(&findings[0].symptom);
    let text = sentence(first.as_deref().unwrap_or(findings[0].fix()));

    let is_for_all = findings.iter().all(|finding| advice(&finding.symptom) == first);
    if is_for_all { text } else { format!("{text} Do the same for the rest.") }
}

fn advice(symptom: &Symptom) -> Option<String> {
    Some(fill(symptom.advice?, |placeholder| match placeholder {
        "subject" => Some(shell::operand(&symptom.subject)),
        other => value(symptom, other).map(shell::word),
    }))
}

/// Returns the name of a subject in a list of further subjects.
fn short_name(finding: &Finding) -> String {
    match template(finding) {
        text if text.contains("{name}") => quoted_name(&finding.symptom),
        text if text.contains("{znode}") => finding.symptom.subject.clone(),
        _ => subjects::nodes(&finding.symptom.subject),
    }
}

fn quoted_name(symptom: &Symptom) -> String {
    format!("\"{}\"", value(symptom, "name").unwrap_or(&symptom.subject))
}

fn value<'a>(symptom: &'a Symptom, placeholder: &str) -> Option<&'a str> {
    symptom.values.iter().find(|(name, _)| *name == placeholder).map(|(_, value)| value.as_str())
}

/// Replaces the placeholders of a template in one pass, so that braces in a value stay as they are.
fn fill(template: &str, value: impl Fn(&str) -> Option<String>) -> String {
    let mut text = String::new();
    let mut rest = template;
    while let Some((before, opened)) = rest.split_once('{')
        && let Some((placeholder, after)) = opened.split_once('}')
    {
        text.push_str(before);
        text.push_str(&value(placeholder).unwrap_or_else(|| format!("{{{placeholder}}}")));
        rest = after;
    }
    text + rest
}
