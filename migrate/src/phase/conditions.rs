//! Conditions that gates are made of. Each one reports what it saw, and is unknown if its input was not read.

use std::collections::BTreeSet;

use kr_kafka::finding::Severity;
use schemars::JsonSchema;
use serde::Serialize;

use super::detect::{controllers, in_service, in_zookeeper_mode, silent_brokers};
use super::progress_checks::{
    ALARM, BROKER_DOWN, DUAL_WRITE_BEHIND, NO_METADATA, NO_QUORUM, OPEN_FINDINGS, REFUSED, SIDES_DIFFER,
    SILENT_BROKERS, WRONG_PHASE,
};
use super::{Assessment, Facts, Goal, Request, Subject, Urgency, list, outage, wait};
use crate::checks::{Input, MAX_IDLE_MS, NOT_COMPARED, Threshold, closes_gate};
use crate::source::kafka::Mode;
use crate::source::log_facts::Migration;
use crate::timeline::Step;

/// Maximum lag of ZooKeeper in offsets. The log grows by two offsets per second.
const BEHIND_MAX: i64 = 20;

/// Condition of a gate.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Condition {
    /// Id of the related check; see `kr migrate check --list`.
    pub check: &'static str,
    pub what: &'static str,
    /// True if it holds; null when it was not checked.
    pub holds: Option<bool>,
    /// Observed values, or the missing input.
    pub seen: String,
}

impl Condition {
    pub(super) fn new(
        check: &'static str,
        what: &'static str,
        holds: Option<bool>,
        seen: impl Into<String>,
    ) -> Self {
        Self { check, what, holds, seen: seen.into() }
    }

    /// Returns true if only the result of `kr migrate verify` can decide the condition: see [`Facts::comparison`].
    pub fn needs_comparison(&self) -> bool {
        self.check == SIDES_DIFFER.id
    }
}

/// A request, and the state of the cluster in which it is made.
pub(super) struct Situation<'a> {
    pub(super) facts: &'a Facts,
    pub(super) assessment: &'a Assessment,
    pub(super) request: &'a Request,
}

impl Situation<'_> {
    /// Returns true if the node to change is down, or runs without metadata. A broker that only `kr` cannot reach still
    /// serves its clients.
    pub(super) fn is_down(&self) -> bool {
        match &self.request.subject {
            Some(Subject::Broker(id)) if outage::out_of_service(self.facts).contains(id) => true,
            Some(node) if node.is_running(self.facts) => false,
            Some(Subject::Broker(id)) => {
                self.facts.zookeeper.is_some() && !in_service(self.facts).contains(id)
            }
            Some(node @ Subject::Controller { .. }) => node.node(self.facts).is_some(),
            _ => false,
        }
    }

    /// Returns true if brokers serve no metadata, and the change stops no broker that does. Such a change must not wait
    /// for a healthy cluster, because it may be the only way to get one.
    fn is_way_out(&self) -> bool {
        let is_broker = matches!(self.request.subject, Some(Subject::Broker(_)));
        let is_harmless = self.request.goal == Goal::Handover || is_broker && self.is_down();
        is_harmless && !outage::out_of_service(self.facts).is_empty()
    }

    /// Returns true if a rollback continues without this node.
    pub(super) fn is_left_out(&self, node: &Subject) -> bool {
        let is_named = self.request.without.iter().any(|named| named.to_string() == node.to_string());
        is_named && !node.is_running(self.facts)
    }

    /// Returns true if a broker need not be in service: it is left out, or it is down and about to be started.
    fn is_excused(&self, id: i32) -> bool {
        let broker = Subject::Broker(id);
        self.is_left_out(&broker) || self.request.subject.as_ref() == Some(&broker) && self.is_down()
    }

    /// Returns true if a check reports only what the step itself causes, or what the operator has accepted.
    fn is_expected(&self, check: &str) -> bool {
        let is_broker = matches!(self.request.subject, Some(Subject::Broker(_)));
        // The conditions on brokers and partitions report whether other brokers are down, too.
        is_broker && self.is_down() && ["T04", "T08", "Q13", BROKER_DOWN.id].contains(&check)
            || self.is_way_out() && check == NO_METADATA.id
            || self.request.goal == Goal::Controllers && [NO_QUORUM.id, REFUSED.id].contains(&check)
            || self.request.is_unsafe && ["O12", "Q12", "Q13", DUAL_WRITE_BEHIND.id].contains(&check)
    }

    pub(super) fn sides_are_equal(&self) -> Condition {
        let unread = || (None, "needs ZooKeeper and the metadata log".to_owned());
        let (holds, seen) =
            self.facts.comparison.clone().map_or_else(unread, |(is_equal, seen)| (Some(is_equal), seen));
        Condition::new(SIDES_DIFFER.id, "`kr migrate verify` finds no differences", holds, seen)
    }

    pub(super) fn is_finalized(&self) -> Condition {
        const WHAT: &str = "the metadata log shows phase G, and no controller has the migration flag";
        let Some(log) = &self.facts.log else {
            return Condition::new(WRONG_PHASE.id, WHAT, None, "needs the metadata log");
        };
        let flagged = self.facts.nodes.iter().filter(|node| node.is_controller);
        let flagged = flagged.filter(|node| node.seen.as_ref().is_ok_and(|seen| seen.is_migration_ready));
        let flagged = list(flagged.map(super::Node::name));
        let holds = log.committed() == Some(Migration::Post) && flagged.is_empty();
        let state = log.committed().map_or("no state", Migration::name);
        let seen =
            if flagged.is_empty() { state.to_owned() } else { format!("{state}; with the flag: {flagged}") };
        Condition::new(WRONG_PHASE.id, WHAT, Some(holds), seen)
    }

    /// Returns the brokers that the cluster counts on, but that do not answer.
    fn silent_brokers(&self) -> Vec<i32> {
        silent_brokers(self.facts).into_iter().filter(|id| !self.is_excused(*id)).collect()
    }

    /// Returns true if the node is down and no other broker exists that could answer.
    fn is_only_broker(&self) -> bool {
        let assigned = self.facts.zookeeper.as_ref().and_then(|zookeeper| zookeeper.assigned.as_ref());
        let is_alone = assigned.is_some_and(|assigned| assigned.iter().all(|id| self.is_excused(*id)));
        is_alone && self.is_down() && in_service(self.facts).is_empty()
    }

    /// Returns a failed condition if registered brokers serve no metadata, unless the change is the way out.
    fn metadata_is_served(&self) -> Option<Condition> {
        const WHAT: &str = "every registered broker serves metadata";
        let mut out = outage::unresponsive(self.facts, self.assessment.phase);
        out.retain(|id| !self.is_excused(*id));
        if !self.is_way_out() {
            out.extend(outage::out_of_service(self.facts));
        }

        let seen = format!("{} do not: `kr migrate status` shows the way out", list(&out));
        (!out.is_empty()).then(|| Condition::new(NO_METADATA.id, WHAT, Some(false), seen))
    }

    /// A stalled broker stays registered and in the ISR for a while, so each one must answer.
    pub(super) fn brokers_answer(&self) -> Condition {
        if let Some(outage) = self.metadata_is_served() {
            return outage;
        }

        let condition =
            |holds, seen: String| Condition::new(SILENT_BROKERS.id, "every broker answers", holds, seen);
        let brokers = || self.facts.nodes.iter().filter(|node| !node.is_controller);
        let answering = list(brokers().filter(|node| node.seen.is_ok()).map(super::Node::name));
        let silent = list(self.silent_brokers());
        let starting = list(brokers().filter(|node| node.lacks_metadata()).map(super::Node::name));
        match (answering.is_empty(), silent.is_empty()) {
            _ if !starting.is_empty() && !self.is_way_out() => {
                condition(Some(false), format!("no metadata yet from {starting}"))
            }
            _ if self.is_only_broker() => condition(Some(true), "there is no other broker".to_owned()),
            _ if brokers().next().is_none() => {
                condition(None, "needs the brokers: use -b HOST:PORT".to_owned())
            }
            (true, _) => condition(Some(false), "no broker answers".to_owned()),
            (false, true) => condition(Some(true), answering),
            (false, false) => condition(Some(false), format!("no answer from {silent}")),
        }
    }

    pub(super) fn findings(&self) -> Condition {
        let default = Threshold { severity: Severity::Blocker, last_step: Step::Later };
        let Threshold { severity: fail_on, last_step } =
            self.request.threshold(self.facts).unwrap_or(default);
        let what = match fail_on {
            Severity::Blocker => "`kr migrate check` finds no blocker of this step",
            Severity::Error => "`kr migrate check` finds no blocker and no error",
            _ => "`kr migrate check` finds nothing with the severity of --fail-on",
        };
        let condition = |holds, seen: String| Condition::new(OPEN_FINDINGS.id, what, holds, seen);
        let needs_zookeeper = || condition(None, "needs ZooKeeper".to_owned());

        let Some(verdict) = &self.facts.verdict else { return needs_zookeeper() };
        let open = verdict.at_least(Severity::Information, last_step);
        let open = open.filter(|finding| closes_gate(finding.check.id, finding.severity(), fail_on));
        let open = open.filter(|finding| !self.is_expected(finding.check.id));
        let open = list(open.map(|finding| format!("{} {}", finding.check.id, finding.symptom.subject)));

        if !open.is_empty() {
            condition(Some(false), open)
        } else if verdict.lacks(Input::ZooKeeper) {
            needs_zookeeper()
        } else if !verdict.unread.is_empty() {
            condition(None, format!("no permission to read {}", list(&verdict.unread)))
        } else {
            condition(Some(true), "none".to_owned())
        }
    }

    /// Returns a condition if settings were not compared. Hidden values are only named, because no broker reveals them.
    pub(super) fn settings_are_compared(&self) -> Option<Condition> {
        let gaps = self.facts.verdict.as_ref()?.open().filter(|finding| finding.check.id == NOT_COMPARED);
        let (unread, hidden): (Vec<_>, Vec<_>) =
            gaps.partition(|finding| finding.severity() >= Severity::Error);
        let seen: BTreeSet<String> = match unread.is_empty() {
            true => hidden.iter().map(|finding| finding.symptom.evidence.clone()).collect(),
            false => {
                unread.iter().map(|finding| format!("no settings from {}", finding.symptom.subject)).collect()
            }
        };
        let what = "every broker reports its settings, for the comparison with its files";
        (!seen.is_empty())
            .then(|| Condition::new(NOT_COMPARED, what, unread.is_empty().then_some(true), list(seen)))
    }

    pub(super) fn quorum(&self) -> Condition {
        const WHAT: &str = "the controllers have a leader, and all of them follow";
        let Some(leader) = self.facts.quorum.as_ref().map(|quorum| quorum.leader) else {
            return Condition::new(NO_QUORUM.id, WHAT, None, "needs the controllers: use --controllers");
        };
        if let Some(refusal) = self.facts.quorum.as_ref().and_then(|quorum| quorum.refusal.as_deref()) {
            return Condition::new(NO_QUORUM.id, WHAT, None, refusal);
        }

        let restarting = match &self.request.subject {
            Some(subject) if self.is_down() => Some(subject),
            _ => None,
        };
        match (wait::quorum(self.facts, restarting), leader) {
            (Some(unmet_condition), _) => Condition::new(NO_QUORUM.id, WHAT, Some(false), unmet_condition),
            (None, Some(leader)) => Condition::new(NO_QUORUM.id, WHAT, Some(true), format!("{leader} leads")),
            (None, None) => Condition::new(NO_QUORUM.id, WHAT, Some(false), "there is no leader"),
        }
    }

    pub(super) fn registrations(&self) -> Condition {
        const WHAT: &str = "no broker is registered in ZooKeeper mode";
        let Some(log) = &self.facts.log else {
            return Condition::new("O01", WHAT, None, "needs the metadata log");
        };
        let migrating: Vec<&i32> =
            log.brokers.iter().filter(|(_, broker)| broker.is_migrating).map(|(id, _)| id).collect();
        let seen = if migrating.is_empty() {
            format!("{} KRaft brokers", log.brokers.len())
        } else {
            format!("in ZooKeeper mode: {}", list(&migrating))
        };
        Condition::new("O01", WHAT, Some(migrating.is_empty() && !log.brokers.is_empty()), seen)
    }

    pub(super) fn ephemerals(&self) -> Condition {
        const WHAT: &str = "no broker has a session with ZooKeeper";
        let Some(zookeeper) = &self.facts.zookeeper else {
            return Condition::new("O01", WHAT, None, "needs ZooKeeper");
        };
        let ids = list(zookeeper.brokers.keys());
        let is_empty = ids.is_empty();
        let seen = if is_empty { "/brokers/ids is empty".to_owned() } else { format!("/brokers/ids: {ids}") };
        Condition::new("O01", WHAT, Some(is_empty), seen)
    }

    pub(super) fn kraft_brokers(&self) -> Condition {
        const WHAT: &str = "every registered broker runs in KRaft mode";
        let brokers = || self.facts.nodes.iter().filter(|node| !node.is_controller);
        if brokers().next().is_none() {
            return Condition::new("O01", WHAT, None, "needs the brokers: use -b HOST:PORT");
        }
        let is_kraft = |node: &&super::Node| matches!(&node.seen, Ok(seen) if seen.mode() == Mode::Broker);
        let kraft: Vec<i32> = brokers().filter(is_kraft).filter_map(|node| node.id).collect();
        let registered = self.facts.log.iter().flat_map(|log| log.brokers.keys().copied());
        let mut others: Vec<i32> = registered.filter(|id| !kraft.contains(id)).collect();
        others.extend(in_zookeeper_mode(self.facts));
        others.sort_unstable();
        others.dedup();
        let seen = if others.is_empty() {
            format!("{} do", list(&kraft))
        } else {
            format!("{} do not", list(&others))
        };
        Condition::new("O01", WHAT, Some(others.is_empty()), seen)
    }

    pub(super) fn in_service(&self) -> Condition {
        const WHAT: &str = "no broker is fenced";
        let Some(log) = &self.facts.log else {
            return Condition::new(BROKER_DOWN.id, WHAT, None, "needs the metadata log");
        };
        let fenced: Vec<&i32> = log
            .brokers
            .iter()
            .filter(|(id, broker)| broker.is_fenced && !self.is_excused(**id))
            .map(|(id, _)| id)
            .collect();
        let seen = if fenced.is_empty() {
            "none is fenced".to_owned()
        } else {
            format!("fenced: {}", list(&fenced))
        };
        Condition::new(BROKER_DOWN.id, WHAT, Some(fenced.is_empty()), seen)
    }

    pub(super) fn flags(&self) -> Condition {
        const WHAT: &str = "every controller responds and still has the migration flag";
        let all = controllers(self.facts);
        let silent = self.facts.nodes.iter().filter(|node| node.is_controller && node.seen.is_err());
        let mut bad: Vec<String> = silent.map(super::Node::name).collect();
        bad.extend(all.iter().filter(|(_, is_ready)| !is_ready).map(|(name, _)| name.clone()));
        if all.is_empty() && bad.is_empty() {
            return Condition::new("Q07", WHAT, None, "needs the controllers: use --controllers");
        }
        let names = list(all.iter().map(|(name, _)| name));
        let seen = if bad.is_empty() {
            names
        } else {
            format!("not responding, or without the flag: {}", list(&bad))
        };
        Condition::new("Q07", WHAT, Some(bad.is_empty()), seen)
    }

    pub(super) fn dual_write(&self) -> Condition {
        const WHAT: &str = "ZooKeeper contains everything that the controllers have";
        let Some((dual, behind)) = self.assessment.dual_write.and_then(|dual| Some((dual, dual.behind?)))
        else {
            return Condition::new(
                DUAL_WRITE_BEHIND.id,
                WHAT,
                None,
                "needs /migration and the metadata log, in phase E or F",
            );
        };
        if let Some(old) = self.old_log() {
            return Condition::new(DUAL_WRITE_BEHIND.id, WHAT, Some(false), old);
        }
        let seen = format!("written {} s ago, the log is {behind} offsets ahead", dual.idle_ms / 1000);
        // Old copies taken together match each other, but prove nothing about the current state.
        let is_current = dual.idle_ms <= MAX_IDLE_MS;
        Condition::new(DUAL_WRITE_BEHIND.id, WHAT, Some(is_current && behind <= BEHIND_MAX), seen)
    }

    /// Returns a message if the log that was read is an outdated copy of the controllers' log.
    pub(super) fn old_log(&self) -> Option<String> {
        let log = self.facts.log.as_ref()?;
        let quorum = self.facts.quorum.as_ref()?;
        let high_watermark = quorum.high_watermark?;
        let epoch = quorum.epoch?;

        let is_old = log.epoch < epoch || log.end + BEHIND_MAX < high_watermark;
        is_old.then(|| {
            format!(
                "an old copy of the metadata log: it ends at offset {} of epoch {}, but the controllers are at \
                 {high_watermark} of epoch {epoch}",
                log.end, log.epoch
            )
        })
    }

    /// Requires all replicas to be in sync, except in waived partitions and on brokers that need not be in service.
    pub(super) fn partitions(&self) -> Condition {
        const WHAT: &str = "every partition has a leader and all replicas in sync";
        if self.is_only_broker() {
            return Condition::new("T08", WHAT, Some(true), "there is no other broker");
        }
        if self.is_way_out() {
            return Condition::new("T08", WHAT, Some(true), "not required while brokers serve no metadata");
        }
        let Some(health) = &self.facts.health else {
            let is_asked = self.facts.nodes.iter().any(super::Node::lacks_metadata);
            let seen =
                if is_asked { "no broker has metadata" } else { "needs the brokers: use -b HOST:PORT" };
            return Condition::new("T08", WHAT, None, seen);
        };

        let findings = self.facts.verdict.iter().flat_map(|verdict| &verdict.findings);
        let waived = findings.filter(|finding| finding.check.id == "T08" && finding.waived.is_some());
        let waived: BTreeSet<&String> = waived.map(|finding| &finding.symptom.subject).collect();
        let unhealthy =
            health.out_of_sync.iter().filter(|(_, ids)| !ids.iter().all(|id| self.is_excused(*id)));
        let (accepted, blocking): (Vec<&String>, Vec<&String>) =
            unhealthy.map(|(name, _)| name).partition(|name| waived.contains(name));

        // A good result is unknown if the ISRs may be stale or topics may be hidden.
        if blocking.is_empty() && !self.silent_brokers().is_empty() {
            return Condition::new(
                "T08",
                WHAT,
                None,
                "a broker that does not answer stays in the ISR for a while",
            );
        }
        if blocking.is_empty()
            && let Some(hidden) = health.hidden.as_deref()
        {
            return Condition::new("T08", WHAT, None, hidden);
        }

        let seen = match (blocking.is_empty(), accepted.is_empty()) {
            (true, true) => "all are in sync".to_owned(),
            (true, false) => format!("not in sync, but waived: {}", list(&accepted)),
            (false, _) => format!("not in sync: {}", list(&blocking)),
        };
        Condition::new("T08", WHAT, Some(blocking.is_empty()), seen)
    }

    pub(super) fn troubles(&self) -> Condition {
        let bad: Vec<String> = self
            .assessment
            .troubles
            .iter()
            .filter(|trouble| trouble.urgency < Urgency::Notice && !self.is_expected(trouble.check))
            .map(|trouble| format!("{} {}", trouble.check, trouble.what))
            .collect();
        let seen = if bad.is_empty() { "none".to_owned() } else { bad.join("; ") };
        Condition::new(
            ALARM.id,
            "there is no alarm, and the migration is not stuck",
            Some(bad.is_empty()),
            seen,
        )
    }
}
