//! Findings in full sentences, for the answers that people read.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use kr_kafka::finding::Severity;
use kr_text::sentence::sentence;

use super::Finding;
use super::phrase::Phrase;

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
        (finding.check.id, finding.severity(), phrase(finding).fix_template().unwrap_or(finding.fix()))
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

fn phrase(finding: &Finding) -> Phrase {
    let own = finding.check.rule.phrases.iter().copied().find(|phrase| phrase.matches(&finding.symptom));
    own.unwrap_or(Phrase::new("{subject}: {evidence}"))
}

fn describe_group(findings: &[&Finding]) -> Description {
    let first = findings[0];
    let alike =
        grouped(findings.iter().copied(), |finding| (phrase(finding), finding.symptom.evidence.as_str()));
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
    let phrase = phrase(findings[0]);
    let first = sentence(&phrase.observation(&findings[0].symptom));

    let mut seen = BTreeSet::new();
    let mut names: Vec<String> = findings.iter().map(|finding| phrase.short_name(&finding.symptom)).collect();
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
    let own_fix = |finding: &Finding| phrase(finding).fix(&finding.symptom);
    let first = own_fix(findings[0]);
    let text = sentence(first.as_deref().unwrap_or(findings[0].fix()));

    let is_for_all = findings.iter().all(|finding| own_fix(finding) == first);
    if is_for_all { text } else { format!("{text} Do the same for the rest.") }
}
