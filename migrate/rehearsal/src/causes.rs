//! Findings that explain why a step of a rehearsal failed.

use kr_kafka::finding::Severity;
use kr_migrate::checks::{Finding, Verdict};
use kr_migrate::timeline::Step;

use crate::log_errors::LogError;

/// Checks of the rights that nodes have on each other.
const RIGHTS: [&str; 2] = ["S01", "S02"];

/// Returns the findings behind a failure in `step`, also waived ones: those whose subject Kafka's `errors` mention,
/// those about rights if a request was refused, or else the blockers up to this step.
pub(crate) fn causes<'a>(verdict: &'a Verdict, step: Step, errors: &[&LogError]) -> Vec<&'a Finding> {
    let serious = || verdict.findings.iter().filter(|finding| finding.severity() >= Severity::Error);
    let is_mentioned = |finding: &&Finding| {
        errors.iter().any(|error| {
            mentions(&error.message, &finding.symptom.subject)
                || error.is_refusal() && RIGHTS.contains(&finding.check.id)
        })
    };
    let mentioned: Vec<&Finding> = serious().filter(is_mentioned).collect();
    if !mentioned.is_empty() {
        return mentioned;
    }
    serious()
        .filter(|finding| finding.severity() == Severity::Blocker && finding.check.rule.step <= step)
        .collect()
}

/// Returns true if a message contains a ZooKeeper path, or the name of its last node if that is distinctive.
fn mentions(message: &str, subject: &str) -> bool {
    if !subject.starts_with('/') {
        return false;
    }
    let Some((_, name)) = subject.rsplit_once('/') else { return false };

    let is_in_name = |c: char| c.is_alphanumeric() || "-_./%".contains(c);
    let mut words = message.split(|c| !is_in_name(c)).map(|word| word.trim_end_matches('.'));
    words.any(|word| word == subject || word == name && name.contains(['.', '-', '_', '%']))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_whole_paths_and_distinctive_names_are_mentions() {
        assert!(mentions("Unable to resolve address gone.invalid", "/config/ips/gone.invalid"));
        assert!(mentions("Failed to parse /brokers/ids/7.", "/brokers/ids/7"));
        assert!(!mentions("Failed to parse /brokers/ids/71 after 7 attempts", "/brokers/ids/7"));
        assert!(!mentions("the server has ended", "server"));
    }
}
