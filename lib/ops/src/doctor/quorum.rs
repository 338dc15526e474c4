//! Checks of the metadata quorum.

use kr_client::admin::{QuorumReplica, QuorumStatus};
use kr_client::health::ReplicaState;
use kr_kafka::finding::{Severity, Symptom};
use kr_text::count::counted;

use super::check::{Check, DoctorRule};
use super::evidence::Evidence;
use super::gaps::Data;

/// Maximum difference between clocks in milliseconds. A larger one affects leases and timestamps.
const SKEW_MS: i64 = 5_000;

/// Checks of this category.
pub const CHECKS: &[Check] = &[
    Check {
        id: "Q01",
        severity: Severity::Error,
        title: "the quorum has no leader, or does not answer",
        fix: "metadata cannot be changed; a majority of the voters must run and reach each other",
        rule: DoctorRule {
            needs: &[Data::Quorum],
            judge: |evidence| {
                let silent = evidence.silent_quorum.iter().map(|why| Symptom::of("quorum", why));
                let leaderless =
                    of_quorum(evidence, |q| q.leader.is_none().then(|| "no known leader".to_owned()));
                silent.chain(leaderless).collect()
            },
        },
    },
    Check {
        id: "Q02",
        severity: Severity::Warning,
        title: "voter is behind",
        fix: "check its process, network and disk; see `kr quorum replication`",
        rule: DoctorRule {
            needs: &[Data::Quorum],
            judge: |evidence| {
                let margin = evidence.quorum.as_ref().map(|quorum| quorum.margin(None).describe());
                let mut symptoms = behind(evidence, |quorum| &quorum.voters, "voter");
                symptoms.iter_mut().for_each(|symptom| symptom.add(margin.as_deref().unwrap_or_default()));
                symptoms
            },
        },
    },
    Check {
        id: "Q03",
        severity: Severity::Warning,
        title: "observer is behind",
        fix: "a broker that is behind uses outdated metadata; see `kr quorum replication` and its log",
        rule: DoctorRule {
            needs: &[Data::Quorum],
            judge: |evidence| behind(evidence, |quorum| &quorum.observers, "observer"),
        },
    },
    Check {
        id: "Q04",
        severity: Severity::Information,
        title: "even number of voters",
        fix: "the last voter does not increase the number of tolerated failures; use an odd number",
        rule: DoctorRule {
            needs: &[Data::Quorum],
            judge: |evidence| {
                of_quorum(evidence, |q| {
                    let count = q.voters.len();
                    (count > 0 && count % 2 == 0).then(|| format!("{count} voters"))
                })
            },
        },
    },
    Check {
        id: "Q05",
        severity: Severity::Warning,
        title: "single voter for several brokers",
        fix: "if it fails, metadata cannot be changed; run 3 controllers",
        rule: DoctorRule {
            needs: &[Data::Quorum],
            judge: |evidence| {
                let brokers = evidence.brokers.len();
                of_quorum(evidence, |q| {
                    (q.voters.len() == 1 && brokers > 1).then(|| format!("1 voter, {brokers} brokers"))
                })
            },
        },
    },
    Check {
        id: "Q06",
        severity: Severity::Warning,
        title: "clocks differ",
        fix: "synchronize them with NTP; otherwise timestamps, retention and time lags are wrong",
        rule: DoctorRule {
            needs: &[Data::Quorum],
            judge: |evidence| {
                let now = evidence.now_ms;
                of_quorum(evidence, |q| {
                    let replicas = q.voters.iter().chain(&q.observers);
                    let leader = replicas.clone().find(|replica| Some(replica.id) == q.leader)?;
                    let skew = leader.last_fetch_ms.filter(|ms| *ms > 0)? - now;
                    let side = if skew > 0 { "ahead of" } else { "behind" };
                    (skew.abs() > SKEW_MS)
                        .then(|| format!("the leader's clock is {} ms {side} this machine's", skew.abs()))
                })
            },
        },
    },
    Check {
        id: "Q07",
        severity: Severity::Information,
        title: "metadata is stored in ZooKeeper",
        fix: "Apache Kafka 4.0 and newer require KRaft; see `kr migrate`",
        rule: DoctorRule {
            needs: &[],
            judge: |evidence| {
                if evidence.is_zookeeper {
                    vec![Symptom::of("cluster", "no metadata quorum")]
                } else {
                    Vec::new()
                }
            },
        },
    },
];

fn of_quorum(evidence: &Evidence, seen: impl Fn(&QuorumStatus) -> Option<String>) -> Vec<Symptom> {
    let seen = evidence.quorum.as_ref().and_then(seen);
    seen.map(|seen| Symptom::of("quorum", seen)).into_iter().collect()
}

fn behind(
    evidence: &Evidence,
    replicas: impl Fn(&QuorumStatus) -> &[QuorumReplica],
    role: &str,
) -> Vec<Symptom> {
    let Some(quorum) = evidence.quorum.as_ref().filter(|quorum| quorum.leader.is_some()) else {
        return Vec::new();
    };
    let symptom = |replica: &QuorumReplica| {
        let progress = quorum.progress(replica);
        let seen = match progress.state() {
            ReplicaState::Current | ReplicaState::Unknown => return None,
            ReplicaState::Behind => {
                format!("{} behind the leader", counted(progress.lag.unwrap_or(0), "record"))
            }
            ReplicaState::Silent => match progress.fetch_age {
                Some(age) => format!("last fetch {} ms ago", age.as_millis()),
                None => "has not fetched from the leader".to_owned(),
            },
        };
        Some(Symptom::of(format!("{role} {}", replica.id), seen))
    };
    let followers = replicas(quorum).iter().filter(|replica| Some(replica.id) != quorum.leader);
    followers.filter_map(symptom).collect()
}
