//! Checks of group V for the running software: Kafka and Java releases, known bugs and clients.

use std::collections::{BTreeMap, BTreeSet};

use kr_kafka::finding::{Severity, Symptom};
use kr_kafka::image::Vendor;
use kr_kafka::properties::Properties;
use kr_kafka::release::Release;
use kr_maps::CollectMap;

use super::software::FIRST_LINE;
use super::{Check, Facts, Input, Rule, some};
use crate::bugs;
use crate::config::confluent::apache_release;
use crate::source::kafka::{KafkaNode, Mode};
use crate::timeline::Step;

/// Recommended release for the migration.
const BRIDGE: Release = Release::new(3, 9, 2);
/// Java version that Kafka 4.0 servers require.
const JAVA: u32 = 17;

pub(super) const CHECKS: &[Check] = &[
    Check {
        id: "V01",
        severity: Severity::Blocker,
        title: "nodes run a release that does not support the migration, or not reliably",
        fix: "upgrade all nodes to 3.9.2 or a newer 3.9",
        rule: Rule {
            step: Step::Prepare,
            needs: &[Input::Release],
            reference: "KIP-866",
            judge: old,
            problem: "The migration needs Kafka 3.9, preferably 3.9.2 or a later patch release.",
            sentence: "{subject} {evidence}",
        },
    },
    Check {
        id: "V05",
        severity: Severity::Warning,
        title: "known bugs of this release affect the migration",
        fix: "upgrade all nodes to 3.9.2 or a newer 3.9",
        rule: Rule {
            step: Step::Prepare,
            needs: &[Input::PatchRelease],
            reference: "Apache Kafka's tracker",
            judge: known_bugs,
            problem: "This release of Kafka has known bugs that can disturb the migration.",
            sentence: "In {release}, {harm} ({subject}, fixed in {fixed})",
        },
    },
    Check {
        id: "V06",
        severity: Severity::Error,
        title: "nodes run different releases",
        fix: "finish the upgrade, so that all nodes run the same release",
        rule: Rule {
            step: Step::Prepare,
            needs: &[Input::Release],
            reference: "KIP-866",
            judge: mixed,
            problem: "The nodes run different releases. A migration during an upgrade is not safe.",
            sentence: "The releases are {evidence}",
        },
    },
    Check {
        id: "V08",
        severity: Severity::Warning,
        title: "clients use API versions that Kafka 4.0 does not support",
        fix: "upgrade these clients before you upgrade to 4.0",
        rule: Rule {
            step: Step::Later,
            needs: &[Input::Logs],
            reference: "KIP-896",
            judge: deprecated,
            problem: "Some clients use API versions that Kafka 4.0 rejects.",
            sentence: "The logs show {evidence} of this kind from {subject}",
        },
    },
    Check {
        id: "V10",
        severity: Severity::Information,
        title: "Java is older than 17, which Kafka 4.0 requires",
        fix: "upgrade Java before you upgrade to 4.0",
        rule: Rule {
            step: Step::Later,
            needs: &[Input::Logs],
            reference: "KIP-1013",
            judge: java,
            problem: "Kafka 4.0 needs Java 17. The migration itself does not.",
            sentence: "{subject} shows {evidence}",
        },
    },
];

/// Returns the known patch releases of Apache Kafka and the nodes that run them.
pub(super) fn exact(facts: &Facts<'_>) -> BTreeMap<Release, Vec<String>> {
    named(facts)
        .into_iter()
        .map(|(release, nodes)| (apache_release(release).unwrap_or(release), nodes))
        .collect_map()
}

/// Like [`exact`], with the numbers of the distribution.
pub(super) fn named(facts: &Facts<'_>) -> BTreeMap<Release, Vec<String>> {
    let mut found: BTreeMap<Release, Vec<String>> = BTreeMap::new();
    if let Some(release) = specified(facts) {
        found.entry(release).or_default().push("all nodes".to_owned());
    }
    for (file, release) in facts.logs.iter().flat_map(|logs| &logs.releases) {
        found.entry(*release).or_default().push(file.clone());
    }
    for (image, release) in facts.image_releases() {
        found.entry(release).or_default().push(format!("nodes of {image}"));
    }
    found
}

/// Returns the release that was specified for all nodes, unless the logs are more exact.
fn specified(facts: &Facts<'_>) -> Option<Release> {
    let mut logged = facts.logs.iter().flat_map(|logs| &logs.releases);
    let is_completed_by_logs = facts.is_patch_unknown
        && logged.any(|(_, release)| facts.release.map(Release::line) == Some(release.line()));
    facts.release.filter(|_| !is_completed_by_logs)
}

/// Returns the sentence that fits the source of a release: an option, logs or images.
fn release_sentence(facts: &Facts<'_>, release: Release) -> &'static str {
    let mut logged = facts.logs.iter().flat_map(|logs| &logs.releases);
    if specified(facts) == Some(release) {
        "All nodes {evidence}"
    } else if logged.any(|(_, other)| *other == release) {
        "According to {subject}, the nodes {evidence}"
    } else {
        "The {subject} {evidence}"
    }
}

fn old(facts: &Facts<'_>) -> Vec<Symptom> {
    let mut found = Vec::new();
    for (named, nodes) in named(facts) {
        let release = apache_release(named).unwrap_or(named);
        let mut symptom =
            Symptom::of(some(nodes), format!("run {release}")).with_sentence(release_sentence(facts, named));
        if release != named {
            symptom.evidence =
                format!("run Confluent Platform {named}, which is Kafka {}.{}", release.major, release.minor);
            symptom.fix = Some("upgrade all nodes to the latest Confluent Platform 7.9");
        }
        if facts.is_patch_unknown && facts.release == Some(named) {
            symptom.evidence = format!("run {}.{}, with an unknown patch release", named.major, named.minor);
        }
        if let Some(fix) = fix_for_images(facts, release) {
            symptom.fix = Some(fix);
        }
        if release.line() > BRIDGE.line() {
            found.push(symptom.with_fix("migrate with Kafka 3.9: newer releases cannot use ZooKeeper"));
        } else if release < BRIDGE {
            found.push(if release.line() < FIRST_LINE { symptom } else { symptom.at(Severity::Warning) });
        }
    }
    for node in facts.nodes {
        let oldest = node.oldest_release();
        if oldest.line() >= BRIDGE.line() {
            continue;
        }
        let (evidence, is_too_old) = match node.release_line() {
            Some(line @ (major, minor)) => (format!("runs Kafka {major}.{minor}"), line < FIRST_LINE),
            None => (format!("supports the same API versions as {}", lines(node)), oldest.line() < (3, 5)),
        };
        let symptom = Symptom::of(node.name(), evidence);
        found.push(if is_too_old { symptom } else { symptom.at(Severity::Warning) });
    }
    found
}

/// Returns the fix for an old release in a Compose file. It names no release that the vendor has not published.
fn fix_for_images(facts: &Facts<'_>, release: Release) -> Option<&'static str> {
    let image = facts.sources.iter().chain(facts.properties).find_map(Properties::known_image)?;
    if release.line() < BRIDGE.line() {
        return Some("change the image; the route of `kr migrate dry-run` has the steps");
    }
    matches!(image.vendor, Vendor::Bitnami | Vendor::Debezium).then_some(
        "this vendor has no newer image of Kafka 3.9; it can migrate, so keep it, and rehearse first",
    )
}

/// The releases that a node may run.
fn lines(node: &KafkaNode) -> &'static str {
    match node.oldest_release().line() {
        (3, 9) => "3.9 and newer",
        (3, 7) => "3.7 and 3.8",
        (3, 5) => "3.5 and 3.6",
        (3, 1) => "3.1 to 3.4",
        _ => "3.0 and older",
    }
}

fn known_bugs(facts: &Facts<'_>) -> Vec<Symptom> {
    let mut found = Vec::new();
    // The patch releases of Confluent Platform have other fixes.
    for release in named(facts).into_keys().filter(|release| apache_release(*release).is_none()) {
        for bug in bugs::all().filter(|bug| bug.affects(release)) {
            // Bugs without a fix in any release have their own checks.
            if let Some(fixed) = bug.fixed_in(release) {
                let evidence = format!("{}; {release} has this bug, {fixed} does not", bug.harm);
                let symptom = Symptom::of(bug.issues, evidence)
                    .with_value("release", release)
                    .with_value("harm", bug.harm)
                    .with_value("fixed", fixed);
                found.push(Symptom { fix: fix_for_images(facts, release), ..symptom });
            }
        }
    }
    found
}

fn mixed(facts: &Facts<'_>) -> Vec<Symptom> {
    let exact = named(facts);
    if exact.len() > 1 {
        let parts = exact.into_iter().map(|(release, nodes)| format!("{release} on {}", some(nodes)));
        return vec![Symptom::of("releases", parts.collect::<Vec<_>>().join("; "))];
    }
    let brokers = facts.nodes.iter().filter(|node| node.mode() != Mode::Controller);
    let mut by_line: BTreeMap<&str, BTreeSet<String>> = BTreeMap::new();
    for broker in brokers {
        by_line.entry(lines(broker)).or_default().insert(broker.name());
    }
    if by_line.len() < 2 {
        return Vec::new();
    }
    let parts = by_line.into_iter().map(|(line, nodes)| format!("{line}: {}", some(nodes)));
    vec![Symptom::of("releases", parts.collect::<Vec<_>>().join("; "))]
}

fn deprecated(facts: &Facts<'_>) -> Vec<Symptom> {
    let requests = facts.logs.iter().flat_map(|logs| &logs.deprecated);
    requests.map(|(client, count)| Symptom::of(client, format!("{count} requests"))).collect()
}

fn java(facts: &Facts<'_>) -> Vec<Symptom> {
    let versions = facts.logs.iter().flat_map(|logs| &logs.java);
    let major = |version: &str| {
        let version = version.strip_prefix("1.").unwrap_or(version);
        version.split(['.', '-', '_']).next().and_then(|major| major.parse::<u32>().ok())
    };
    let old = versions.filter(|(_, version)| major(version).is_some_and(|major| major < JAVA));
    old.map(|(file, version)| Symptom::of(file, format!("Java {version}"))).collect()
}
