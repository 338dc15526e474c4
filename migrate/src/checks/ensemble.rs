//! Checks of the status that ZooKeeper servers report: releases, health and sessions.

use kr_kafka::finding::{Severity, Symptom};

use super::{Check, Facts, Input, Rule};
use crate::source::zk_servers::ZkServer;
use crate::timeline::Step;

/// Average latency in milliseconds above which a server counts as slow.
const SLOW_MS: f64 = 50.0;
/// Limit for the outstanding requests of a healthy server.
const MANY_WAITING: f64 = 100.0;
/// Elections per hour above which an ensemble counts as unstable.
const ELECTIONS_PER_HOUR: f64 = 1.0;
const HOUR_MS: f64 = 3_600_000.0;

pub(super) const CHECKS: &[Check] = &[
    Check {
        id: "V07",
        severity: Severity::Warning,
        title: "outdated ZooKeeper servers",
        fix: "upgrade ZooKeeper to 3.8",
        rule: Rule {
            step: Step::Prepare,
            needs: &[Input::ZkServers],
            reference: "KIP-902",
            judge: old,
            problem: "ZooKeeper is older than the release that Kafka 3.9 is built for.",
            sentence: "The server {subject} {evidence}",
        },
    },
    Check {
        id: "O02",
        severity: Severity::Error,
        title: "the ensemble is unhealthy or cannot tolerate a failure",
        fix: "make sure that at least three ZooKeeper servers run, and that all of them answer promptly",
        rule: Rule {
            step: Step::Controllers,
            needs: &[Input::ZkServers],
            reference: "mntr",
            judge: unhealthy,
            problem: "ZooKeeper is unhealthy or cannot tolerate a failure. The migration depends on it.",
            sentence: "The server {subject} reports {evidence}",
        },
    },
];

fn old(facts: &Facts<'_>) -> Vec<Symptom> {
    let minor = |server: &ZkServer| {
        let mut numbers = server.version.split('.').map(|number| number.parse::<u32>().unwrap_or(0));
        (numbers.next().unwrap_or(0), numbers.next().unwrap_or(0))
    };
    let answered = facts.zk_servers.iter().filter(|server| !server.version.is_empty());
    let old = answered.filter(|server| minor(server) < (3, 8));
    old.map(|server| {
        let symptom = Symptom::of(&server.address, format!("runs {}", server.version));
        if minor(server) < (3, 5) { symptom.at(Severity::Blocker) } else { symptom }
    })
    .collect()
}

/// Reports servers that are silent, slow or hold many elections, and an ensemble that tolerates no further failure.
fn unhealthy(facts: &Facts<'_>) -> Vec<Symptom> {
    let mut found = Vec::new();
    for server in facts.zk_servers {
        let symptom = |evidence: String| Symptom::of(&server.address, evidence);
        let number = |name: &str| server.numbers.get(name).copied().unwrap_or_default();
        let has_answered = !server.version.is_empty();
        if !has_answered {
            found
                .push(symptom("does not answer".to_owned()).with_sentence("The server {subject} {evidence}"));
            continue;
        }

        if number("zk_avg_latency") > SLOW_MS {
            let evidence = format!("average latency of {} ms", number("zk_avg_latency"));
            found.push(symptom(evidence).with_sentence("The server {subject} has an {evidence}"));
        }
        if number("zk_outstanding_requests") > MANY_WAITING {
            found.push(symptom(format!("{} outstanding requests", number("zk_outstanding_requests"))));
        }

        let elections = number("zk_cnt_election_time");
        let up_ms = number("zk_uptime");
        let hours = (up_ms / HOUR_MS).max(1.0);
        // The election at startup does not count.
        if (elections - 1.0) / hours > ELECTIONS_PER_HOUR {
            found.push(symptom(format!("{elections} elections in {hours:.0} hours")));
        }
    }

    let all = facts.zk_servers.len();
    let up = facts.zk_servers.iter().filter(|server| !server.version.is_empty()).count();
    let majority = all / 2 + 1;
    if up <= majority {
        let evidence = format!("{up} of {all} servers answer: the next failure stops the ensemble");
        found.push(Symptom::of("ensemble", evidence).with_sentence("{evidence}"));
    }
    found
}
