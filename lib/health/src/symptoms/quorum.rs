//! Checks of the metadata quorum.

use crate::check_id::CheckId;
use crate::target::Target;
use crate::{FaultTolerance, ReplicaProgress, ReplicaState};
use kr_client::admin::{QuorumReplica, QuorumStatus};
use kr_kafka::finding::Severity;
use kr_kafka::profile::MetadataStore;
use kr_text::count::counted;
use kr_text::duration::{millis, show_duration};
use kr_text::list::comma_separated;
use kr_wire::ids::NodeId;

use super::check::{Check, Rule, Symptom};
use crate::data::Data;
use crate::facts::Facts;
use crate::nodes::QuorumView;

/// Maximum difference between clocks in milliseconds. A larger one affects leases and timestamps.
const SKEW_MS: i64 = 5_000;

/// Checks of this category.
pub const CHECKS: &[Check] = &[
    Check {
        id: CheckId::LostQuorum,
        severity: Severity::Error,
        title: "the quorum has no active controller, or does not answer",
        fix: "metadata cannot be changed; a majority of the voters must run and reach each other",
        rule: Rule {
            needs: &[Data::Quorum],
            judge: |facts| {
                let silent = facts.silent_quorum().into_iter().map(|why| Symptom::about(Target::Quorum, why));
                let leaderless =
                    of_quorum(facts, |q| q.leader.is_none().then(|| "no known leader".to_owned()));
                let mut symptoms: Vec<Symptom> = silent.chain(leaderless).collect();
                for symptom in &mut symptoms {
                    facts.nodes.voters.iter().for_each(|voter| symptom.add(&voter.describe()));
                }
                symptoms
            },
        },
    },
    Check {
        id: CheckId::VoterBehind,
        severity: Severity::Warning,
        title: "voter is behind",
        fix: "check its process, network and disk; see `kr quorum status`",
        rule: Rule {
            needs: &[Data::Quorum],
            judge: |facts| {
                let margin = facts.quorum.as_ref().map(|quorum| FaultTolerance::of(quorum, None).describe());
                let mut symptoms = behind(facts, |quorum| &quorum.voters, Target::Voter);
                symptoms.iter_mut().for_each(|symptom| symptom.add(margin.as_deref().unwrap_or_default()));
                symptoms
            },
        },
    },
    Check {
        id: CheckId::ObserverBehind,
        severity: Severity::Warning,
        title: "observer is behind",
        fix: "a broker that is behind uses outdated metadata; see `kr quorum status` and its log",
        rule: Rule {
            needs: &[Data::Quorum],
            judge: |facts| behind(facts, |quorum| &quorum.observers, Target::Observer),
        },
    },
    Check {
        id: CheckId::EvenVoters,
        severity: Severity::Information,
        title: "even number of voters",
        fix: "the last voter does not increase the number of tolerated failures; use an odd number",
        rule: Rule {
            needs: &[Data::Quorum],
            judge: |facts| {
                of_quorum(facts, |q| {
                    let count = q.voters.len();
                    (count > 0 && count % 2 == 0).then(|| format!("{count} voters"))
                })
            },
        },
    },
    Check {
        id: CheckId::SingleVoter,
        severity: Severity::Warning,
        title: "single voter for several brokers",
        fix: "if it fails, metadata cannot be changed; run 3 controllers",
        rule: Rule {
            needs: &[Data::Quorum],
            judge: |facts| {
                let brokers = facts.brokers.len();
                of_quorum(facts, |q| {
                    (q.voters.len() == 1 && brokers > 1).then(|| format!("1 voter, {brokers} brokers"))
                })
            },
        },
    },
    Check {
        id: CheckId::ClockSkew,
        severity: Severity::Warning,
        title: "clocks differ",
        fix: "synchronize them with NTP; otherwise timestamps, retention and time lags are wrong",
        rule: Rule {
            needs: &[Data::Quorum],
            judge: |facts| {
                let now = facts.now_ms;
                of_quorum(facts, |q| {
                    let replicas = q.voters.iter().chain(&q.observers);
                    let leader = replicas.clone().find(|replica| Some(replica.id) == q.leader)?;
                    let skew = leader.last_fetch_ms.filter(|ms| *ms > 0)? - now;
                    let side = if skew > 0 { "ahead of" } else { "behind" };
                    (skew.abs() > SKEW_MS).then(|| {
                        format!(
                            "the leader's clock is {} {side} this machine's",
                            show_duration(millis(skew.abs()))
                        )
                    })
                })
            },
        },
    },
    Check {
        id: CheckId::ZooKeeper,
        severity: Severity::Information,
        title: "metadata is stored in ZooKeeper",
        fix: "Apache Kafka 4.0 and newer require KRaft; see `kr migrate`",
        rule: Rule {
            needs: &[],
            judge: |facts| {
                if facts.profile.store == MetadataStore::ZooKeeper {
                    vec![Symptom::about(Target::Cluster, "no metadata quorum")]
                } else {
                    Vec::new()
                }
            },
        },
    },
    Check {
        id: CheckId::SplitQuorum,
        severity: Severity::Error,
        title: "bootstrap servers follow different quorums",
        fix: "check the list of servers; if it is right, nodes were formatted separately, and each part has its own topics",
        rule: Rule {
            needs: &[Data::Quorum],
            judge: |facts| {
                split_quorums(facts).into_iter().map(|seen| Symptom::about(Target::Quorum, seen)).collect()
            },
        },
    },
    Check {
        id: CheckId::VoterDiskLost,
        severity: Severity::Warning,
        title: "voter has lost its disk",
        fix: "it runs with a new directory and has no vote; run `kr quorum remove ID`, then `kr quorum add ID`",
        rule: Rule {
            needs: &[Data::Quorum],
            judge: |facts| {
                replaced_disks(facts).map(|(id, seen)| Symptom::about(Target::Voter(id), seen)).collect()
            },
        },
    },
];

/// Describes the quorum of each bootstrap server if two have no voter in common, or belong to different clusters. Leaders
/// alone may differ during an election.
pub(crate) fn split_quorums(facts: &Facts) -> Vec<String> {
    let views = &facts.nodes.quorums;
    let differ = |one: &QuorumView, other: &QuorumView| {
        one.voters.iter().all(|voter| !other.voters.contains(voter))
            || one.cluster_id.as_ref().zip(other.cluster_id.as_ref()).is_some_and(|(one, other)| one != other)
    };
    let describe = |view: &QuorumView| {
        let voters = comma_separated(view.voters.iter().map(|(id, _)| id));
        let cluster = view.cluster_id.as_ref().map(|id| format!(" in cluster {id}")).unwrap_or_default();
        format!("{} follows leader {} of voters {voters}{cluster}", view.address, view.leader)
    };
    views
        .iter()
        .filter(|one| views.iter().any(|other| one.address != other.address && differ(one, other)))
        .map(describe)
        .collect()
}

/// Returns the silent voters whose node fetches as an observer with another directory (KIP-853), with that evidence.
pub(crate) fn replaced_disks(facts: &Facts) -> impl Iterator<Item = (NodeId, String)> {
    facts.quorum.iter().flat_map(|quorum| {
        let is_silent =
            |replica: &QuorumReplica| ReplicaProgress::of(quorum, replica).state() == ReplicaState::Silent;
        quorum.voters.iter().filter(move |voter| is_silent(voter)).filter_map(move |voter| {
            let observer =
                quorum.observers.iter().find(|observer| observer.id == voter.id && !is_silent(observer))?;
            let (old, new) = voter.directory.zip(observer.directory).filter(|(old, new)| old != new)?;
            Some((
                voter.id,
                format!("the voter has directory {old}, but the node fetches as an observer with {new}"),
            ))
        })
    })
}

fn of_quorum(facts: &Facts, seen: impl Fn(&QuorumStatus) -> Option<String>) -> Vec<Symptom> {
    let seen = facts.quorum.as_ref().and_then(seen);
    seen.map(|seen| Symptom::about(Target::Quorum, seen)).into_iter().collect()
}

fn behind(
    facts: &Facts,
    replicas: impl Fn(&QuorumStatus) -> &[QuorumReplica],
    role: fn(NodeId) -> Target,
) -> Vec<Symptom> {
    let Some(quorum) = facts.quorum.as_ref().filter(|quorum| quorum.leader.is_some()) else {
        return Vec::new();
    };
    let has_new_disk = |replica: &QuorumReplica| {
        let voters = quorum.voters.iter().filter(|voter| voter.directory != replica.directory);
        let mut others = replicas(quorum).iter().chain(voters);
        others.any(|other| other.id == replica.id && other.last_fetch_ms > replica.last_fetch_ms)
    };
    let symptom = |replica: &QuorumReplica| {
        let progress = ReplicaProgress::of(quorum, replica);
        let seen = match progress.state() {
            ReplicaState::Current | ReplicaState::Unknown => return None,
            ReplicaState::Behind => {
                format!("{} behind the leader", counted(progress.lag.unwrap_or(0), "record"))
            }
            // The leader lists an observer for five minutes after its last fetch.
            ReplicaState::Silent if facts.is_retired(replica.id) => return None,
            ReplicaState::Silent => match progress.fetch_age {
                Some(age) => format!("last fetch {} ago", show_duration(age)),
                None => "has not fetched from the leader".to_owned(),
            },
        };
        Some(Symptom::about(role(replica.id), seen))
    };
    let followers = replicas(quorum).iter().filter(|replica| Some(replica.id) != quorum.leader);
    followers.filter(|replica| !has_new_disk(replica)).filter_map(symptom).collect()
}
