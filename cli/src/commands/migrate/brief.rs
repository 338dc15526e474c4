//! The brief of a prepared folder: one page for the people who decide about a migration, without check numbers or commands.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use kr_kafka::finding::Severity;
use kr_migrate::checks::{Finding, Input, STOPPED_BY_RESTART, Verdict};
use kr_migrate::deployment::Deployment;
use kr_migrate::inputs::{Inputs, Obstacle, Readiness};
use kr_migrate::model::Model;
use kr_migrate::runbook::{self, Runbook};
use kr_migrate::timeline::{Phase as MigrationPhase, Step};
use kr_text::list::first_lines;

use crate::commands::prelude::*;

/// Steps of a migration as the page shows them: the phase, the work, and the way back.
const STEPS: [(MigrationPhase, &str, &str); 4] = [
    (MigrationPhase::Controllers, "1. Start the new controllers", "stop them again"),
    (MigrationPhase::Brokers, "2. Restart the brokers and copy the metadata", "restart each broker once"),
    (MigrationPhase::DualWrite, "3. Restart the brokers without ZooKeeper", "restart each broker twice"),
    (MigrationPhase::Final, "4. Disconnect ZooKeeper, some days later", "none"),
];

/// Maximum number of topics that the page names.
const NAMED_TOPICS: usize = 50;

/// Findings of a check.
#[derive(Debug)]
struct Risk {
    /// Highest severity of the findings.
    severity: Severity,
    title: &'static str,
    /// Number of affected objects.
    count: usize,
}

/// Topic that is not available during the restart of a broker.
#[derive(Debug)]
struct StoppedTopic {
    topic: String,
    /// Its replicas, and the effect of a restart.
    reason: String,
}

/// Size of a cluster.
#[derive(Debug)]
struct ClusterSize {
    /// Brokers that run or hold replicas.
    brokers: usize,
    topics: usize,
    partitions: usize,
}

/// One-page summary of a migration.
#[derive(Debug)]
pub(super) struct Brief {
    /// Id of the cluster; absent if it is unknown.
    cluster_id: Option<String>,
    /// Origin of the ZooKeeper data; absent if it was not read.
    source: Option<String>,
    /// Day of the summary, in UTC.
    date: String,
    /// Day on which the ZooKeeper data was exported; absent unless it comes from an export.
    exported: Option<String>,
    /// Size of the cluster; absent if ZooKeeper was not read.
    size: Option<ClusterSize>,
    verdict: Readiness,
    /// Estimated duration of all phases, without the time between them.
    minutes: usize,
    /// True if the duration is based on measured restarts.
    is_measured: bool,
    phases: Vec<runbook::Step>,
    /// Problems that must be solved first.
    blockers: Vec<Risk>,
    /// Problems that the migration can cause. Errors among them must be solved first, too.
    risks: Vec<Risk>,
    /// Blockers and errors that waivers accept.
    accepted: Vec<Risk>,
    /// Topics that are offline or reject writes while a broker restarts.
    stopped_topics: Vec<StoppedTopic>,
    /// Parts of the cluster that were not examined.
    not_examined: BTreeSet<&'static str>,
    /// Main reason for the verdict; absent if it is `ready`.
    obstacle: Option<Obstacle>,
    deployment: Deployment,
}

impl Brief {
    /// Summarizes a verdict and a plan.
    pub(super) fn of(
        inputs: &Inputs,
        verdict: &Verdict,
        runbook: Runbook,
        obstacle: Option<Obstacle>,
    ) -> Self {
        let Runbook { is_measured, steps: phases, .. } = runbook;
        // Findings that only apply after the migration do not count against it.
        let open = || verdict.at_least(Severity::Warning, Step::Finalize);
        let waived = verdict.findings.iter().filter(|finding| finding.waived.is_some());
        let readiness = Obstacle::readiness(obstacle);
        let dump = inputs.zookeeper.as_ref().map(|(dump, _)| dump);
        let exported = dump
            .filter(|dump| dump.taken_ms > 0)
            .and_then(|dump| Timestamp::from_millisecond(dump.taken_ms).ok());

        Self {
            cluster_id: inputs.model().and_then(|model| model.cluster_id.clone()?.ok()),
            source: dump.map(|dump| dump.from.clone()),
            date: day(Timestamp::now()),
            exported: exported.map(day),
            size: inputs.model().map(ClusterSize::of),
            verdict: readiness,
            minutes: phases.iter().filter_map(|phase| phase.minutes).sum(),
            is_measured,
            phases,
            blockers: risks(open().filter(|finding| finding.severity() == Severity::Blocker)),
            risks: risks(open().filter(|finding| finding.severity() < Severity::Blocker)),
            accepted: risks(waived.filter(|finding| finding.severity() >= Severity::Error)),
            stopped_topics: stopped_topics(verdict),
            not_examined: not_examined(verdict),
            obstacle,
            deployment: inputs.deployment(),
        }
    }

    /// Writes the page: the cluster, the verdict, problems and risks, the steps, availability, and what was not examined.
    fn write_one(&self, page: &mut Page) {
        let unknown = || "unknown".to_owned();
        let source = self.source.as_ref().map(|source| format!(", read from {source}")).unwrap_or_default();
        let exported = self.exported.as_ref().map(|day| format!(", with data of {day}")).unwrap_or_default();
        page.line("Migration of a Kafka cluster from ZooKeeper to KRaft");
        page.gap();
        page.fields([
            ("cluster", self.cluster_id.clone().unwrap_or_else(unknown) + &source),
            ("date", format!("{}{exported}", self.date)),
            ("size", self.size.as_ref().map_or_else(unknown, ClusterSize::describe)),
            ("duration", self.duration()),
        ]);

        page.gap();
        let ready =
            format!("READY: nothing that was examined stands in the way; {}", self.deployment.coverage());
        page.line(match self.obstacle {
            None => &ready,
            Some(Obstacle::UnreadZookeeper | Obstacle::UnreadFiles) => {
                "UNKNOWN: the metadata and the configuration files must both be examined first"
            }
            Some(other) => other.advice(),
        });

        let of_severity = |severity| self.risks.iter().filter(move |risk| risk.severity == severity);
        write_risks(
            "Problems to solve first",
            self.blockers.iter().chain(of_severity(Severity::Error)),
            page,
        );
        write_risks("Risks", of_severity(Severity::Warning), page);
        write_risks("Problems that the team has accepted", self.accepted.iter(), page);

        page.heading("Steps and the way back");
        let rows: Vec<_> =
            STEPS.iter().map(|(phase, work, back)| (*work, self.minutes_of(*phase), *back)).collect();
        page.table(&Table::of_items(
            &rows,
            &[
                ("STEP", |(work, ..)| Cell::text(work)),
                ("MINUTES", |(_, minutes, _)| minutes.map_or_else(|| Cell::text("-"), Cell::number)),
                ("WAY BACK", |(.., back)| Cell::text(back)),
            ],
        ));
        page.line("Step 4 cannot be undone.");

        self.write_availability(page);
        if !self.not_examined.is_empty() {
            page.heading("Not examined");
        }
        self.not_examined.iter().for_each(|part| page.line(&format!("- {part}")));
    }

    /// Returns the page as plain text.
    pub(super) fn text(&self) -> String {
        let mut page = Page::new(false);
        self.write_one(&mut page);
        page.into_text()
    }

    fn write_availability(&self, page: &mut Page) {
        page.heading("Availability");
        page.line(match (self.stopped_topics.is_empty(), self.verdict) {
            (false, _) => "Brokers restart one at a time, each at least twice. These topics are interrupted:",
            (true, Readiness::Ready) => "Brokers restart one at a time, and every topic has enough replicas to stay available.",
            (true, _) => "Brokers restart one at a time. A topic stays available if enough of its replicas are in sync.",
        });
        let (shown, more) = first_lines(&self.stopped_topics, NAMED_TOPICS);
        for StoppedTopic { topic, reason } in shown {
            page.line(&format!("- {topic} ({reason})"));
        }
        if let Some(more) = more {
            page.line(&format!("- {more}"));
        }
    }

    fn duration(&self) -> String {
        let basis = if self.is_measured { "based on measured restarts" } else { "an estimate" };
        format!("{} of work ({basis}), and some days of observation", counted(self.minutes, "minute"))
    }

    fn minutes_of(&self, phase: MigrationPhase) -> Option<usize> {
        self.phases.iter().find(|row| row.name == phase.name())?.minutes
    }
}

impl ClusterSize {
    fn of(model: &Model) -> Self {
        let mut brokers: BTreeSet<String> = model.brokers.keys().cloned().collect();
        brokers.extend(model.replicas().collect::<BTreeSet<_>>().iter().map(ToString::to_string));
        Self { brokers: brokers.len(), topics: model.topics.len(), partitions: model.assignments().count() }
    }

    fn describe(&self) -> String {
        [
            counted(self.brokers, "broker"),
            counted(self.topics, "topic"),
            counted(self.partitions, "partition"),
        ]
        .join(", ")
    }
}

fn day(time: Timestamp) -> String {
    time.strftime("%Y-%m-%d").to_string()
}

/// Returns the topics that a restart stops. A waiver does not keep them available.
fn stopped_topics(verdict: &Verdict) -> Vec<StoppedTopic> {
    let findings = verdict.findings.iter().filter(|finding| finding.check.id == STOPPED_BY_RESTART);
    let topic = |finding: &Finding| StoppedTopic {
        topic: finding.symptom.subject.clone(),
        reason: finding.symptom.evidence.clone(),
    };
    findings.map(topic).collect()
}

/// Groups findings by check.
fn risks<'a>(findings: impl Iterator<Item = &'a Finding>) -> Vec<Risk> {
    let mut risks: BTreeMap<&str, Risk> = BTreeMap::new();
    for finding in findings {
        let check = finding.check;
        let severity = finding.severity();
        let new = Risk { severity, title: check.title, count: 0 };
        let risk = risks.entry(check.id).or_insert(new);
        risk.severity = risk.severity.max(severity);
        risk.count += 1;
    }
    risks.into_values().collect()
}

fn write_risks<'a>(heading: &str, risks: impl Iterator<Item = &'a Risk>, page: &mut Page) {
    for (index, Risk { title, count, .. }) in risks.enumerate() {
        if index == 0 {
            page.heading(heading);
        }
        let cases = if *count > 1 { format!(" ({count} cases)") } else { String::new() };
        page.line(&format!("- {title}{cases}"));
    }
}

/// Describes the inputs of the skipped checks in everyday words.
fn not_examined(verdict: &Verdict) -> BTreeSet<&'static str> {
    let describe = |input: &Input| match input {
        Input::ZooKeeper | Input::ZooKeeperOrProperties => "the metadata in ZooKeeper",
        Input::Properties => "the configuration files of the brokers",
        Input::MetadataLog
        | Input::ControllerProperties
        | Input::MetadataLogOrControllers
        | Input::PropertiesOrControllers
        | Input::DisksOrControllers
        | Input::Certificates => "parts of the setup of the new controllers",
        Input::Disks | Input::DisksOrNodes | Input::Mounts => "the disks of the brokers",
        Input::Nodes => "the running brokers",
        Input::Release | Input::PatchRelease => "the exact Kafka release",
        Input::ZkServers => "the health of the ZooKeeper servers",
        Input::Logs => "the log files of the brokers",
        Input::Texts => "scripts and dashboards that depend on ZooKeeper",
    };
    let unread =
        (!verdict.unread.is_empty()).then_some("metadata in ZooKeeper that this client may not read");
    verdict.skipped.iter().flat_map(|skipped| &skipped.missing).map(describe).chain(unread).collect()
}
