//! Numbered checks that find obstacles to a migration and report the evidence.
//!
//! A check is a row of a table and a pure function of [`Facts`]. If an input is missing, the check reports that instead
//! of running. Numbers never change their meaning.

mod check;
mod configs;
mod disks;
mod ensemble;
mod evidence;
mod facts;
mod identities;
mod input;
mod operations;
mod properties;
mod quorum;
mod registrations;
mod releases;
mod security;
mod settings;
mod topic_configs;
mod topics;
mod versions;

pub use check::{Answer, Check, Severity, Step, Symptom};
pub(crate) use evidence::{is_copied, registered, some, time};
pub use facts::Facts;
pub use input::Input;
pub(crate) use settings::{is_known, is_removed};

/// Something that a check found.
#[derive(Clone)]
pub struct Finding {
    /// The check.
    pub check: &'static Check,
    /// Its observation.
    pub symptom: Symptom,
}

impl Finding {
    /// Severity of the observation.
    pub fn severity(&self) -> Severity {
        self.symptom.severity.unwrap_or(self.check.severity)
    }
}

impl std::fmt::Debug for Finding {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{self}")
    }
}

impl std::fmt::Display for Finding {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self { check, symptom } = self;
        write!(f, "{} {}: {}: {}", check.id, check.title, symptom.subject, symptom.evidence)
    }
}

/// Returns the findings that block the migration up to and including a step. The dry run, the status, the plan and the
/// gates judge a cluster by this list, as `kr migrate check` does.
pub fn blockers(facts: &Facts<'_>, last: Step) -> Vec<Finding> {
    let mut found = findings(facts, last);
    found.retain(|finding| finding.severity() == Severity::Blocker);
    found
}

/// Runs all checks whose input was given and that matter up to a step.
pub fn findings(facts: &Facts<'_>, last: Step) -> Vec<Finding> {
    let mut found = Vec::new();
    for check in all().filter(|check| check.step <= last) {
        if let Answer::Checked(symptoms) = check.run(facts) {
            found.extend(symptoms.into_iter().map(|symptom| Finding { check, symptom }));
        }
    }
    found
}

/// Groups of checks by their letter, in the order in which they are shown.
pub const GROUPS: [(&str, &str); 8] = [
    ("V", "Versions"),
    ("Q", "Quorum and internal state"),
    ("B", "Settings of brokers and controllers"),
    ("T", "Topics and partitions"),
    ("C", "Configurations, quotas, credentials, ACLs"),
    ("F", "Files on brokers"),
    ("S", "Security"),
    ("O", "Operations"),
];

/// All checks, group by group and by number.
pub fn all() -> impl Iterator<Item = &'static Check> {
    let tables = [
        versions::CHECKS,
        releases::CHECKS,
        quorum::CHECKS,
        registrations::CHECKS,
        properties::CHECKS,
        settings::CHECKS,
        topics::CHECKS,
        topic_configs::CHECKS,
        configs::CHECKS,
        disks::CHECKS,
        security::CHECKS,
        identities::CHECKS,
        ensemble::CHECKS,
        operations::CHECKS,
    ];
    let mut all: Vec<&Check> = tables.into_iter().flatten().collect();
    all.sort_by_key(|check| (GROUPS.iter().position(|(letter, _)| check.id.starts_with(letter)), check.id));
    all.into_iter()
}

#[cfg(test)]
mod tests;
