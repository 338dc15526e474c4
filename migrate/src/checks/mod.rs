//! Numbered checks that find obstacles to a migration and report the evidence.
//!
//! A check is a row of a table and a pure function of [`Facts`]. If an input is missing, the check reports that instead
//! of running. Numbers never change their meaning. [`Verdict`] runs all checks.

mod check;
mod clients;
mod compatibility;
mod configs;
mod containers;
mod description;
mod disks;
mod drift;
mod effective;
mod ensemble;
mod evidence;
mod facts;
mod identities;
mod input;
mod layout;
mod logins;
mod mark;
mod operations;
mod origins;
mod plugins;
mod properties;
mod quorum;
mod registered_settings;
mod registrations;
mod releases;
mod restarts;
mod rights;
mod security;
mod settings;
mod software;
mod subjects;
mod topic_configs;
mod topics;
mod verdict;
mod versions;
mod waiver;

pub use check::{Answer, Check, Finding, Rule};
pub(crate) use clients::locked_out_clients;
pub use description::{Description, describe};
pub use disks::TEMPORARY_LOG;
pub(crate) use drift::NOT_COMPARED;
pub use drift::closes_gate;
pub(crate) use evidence::{is_copied, registered, some, time};
pub use facts::Facts;
pub use input::Input;
pub use logins::MISSING_LOGIN;
pub(crate) use mark::{MAX_IDLE_MS, Mark};
pub use restarts::STOPPED_BY_RESTART;
pub use software::ReleaseEvidence;
pub(crate) use software::{Software, has_old_protocol};
pub use verdict::{ABOUT_RELEASE, SOLVED_BY_ROUTE, Skipped, Threshold, Verdict, version_in_use};
pub use versions::FORMAT_ENDS;
pub use waiver::Waiver;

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
        effective::CHECKS,
        topics::CHECKS,
        topic_configs::CHECKS,
        restarts::CHECKS,
        configs::CHECKS,
        layout::CHECKS,
        disks::CHECKS,
        containers::CHECKS,
        security::CHECKS,
        identities::CHECKS,
        rights::CHECKS,
        drift::CHECKS,
        compatibility::CHECKS,
        clients::CHECKS,
        logins::CHECKS,
        plugins::CHECKS,
        ensemble::CHECKS,
        operations::CHECKS,
    ];
    let mut all: Vec<&Check> = tables.into_iter().flatten().collect();
    all.sort_by_key(|check| (GROUPS.iter().position(|(letter, _)| check.id.starts_with(letter)), check.id));
    all.into_iter()
}

#[cfg(test)]
mod tests;
