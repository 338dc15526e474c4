//! Parts that the answers of all verbs share: findings, the route, and the subjects that were not checked.

use std::collections::{BTreeMap, BTreeSet};

use kr_kafka::finding::Severity;
use kr_migrate::checks::{self, Description, Input, Verdict, describe};
use kr_migrate::runbook::{Route, UpgradeStep};
use kr_migrate::timeline::Step;
use kr_text::list::first_few;

use crate::output::TextStyle;
use crate::output::answer::{Block, sentence};

/// Number of observations that a block shows without `-v`.
const OBSERVATIONS_MAX: usize = 3;

/// Returns a block for each problem among the findings, worst first.
pub(super) fn finding_blocks<'a>(
    findings: impl IntoIterator<Item = &'a checks::Finding>,
    is_detailed: bool,
) -> Vec<Block> {
    let mut blocks = Vec::new();
    for description in describe(findings) {
        let mut block = block_without_fix(&description, is_detailed);
        block.push_text(description.fix);
        blocks.push(block);
    }
    blocks
}

/// Returns a problem with its observations.
pub(super) fn block_without_fix(description: &Description, is_detailed: bool) -> Block {
    let (label, style) = match description.severity {
        Severity::Blocker => ("Blocker", TextStyle::Bad),
        Severity::Error => ("Error", TextStyle::Bad),
        Severity::Warning => ("Warning", TextStyle::Warning),
        Severity::Information => ("Note", TextStyle::Plain),
    };
    let mut block = Block::new(label, style, &description.problem, Some(description.check));

    let all = &description.observations;
    let shown = if is_detailed { all.len() } else { OBSERVATIONS_MAX };
    all.iter().take(shown).for_each(|observation| block.push_text(observation));
    if all.len() > shown {
        block.push_text(format!("Show {} more with -v.", all.len() - shown));
    }
    block
}

/// Returns the topics that restarts interrupt, with one line for each cause.
pub(super) fn outage_block(description: &Description, verdict: &Verdict) -> Block {
    const TOPICS_MAX: usize = 20;
    let mut by_cause: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for finding in verdict.open().filter(|finding| finding.check.id == description.check) {
        by_cause.entry(&finding.symptom.evidence).or_default().push(&finding.symptom.subject);
    }

    let mut block = Block::new("Warning", TextStyle::Warning, &description.problem, Some(description.check));
    for (cause, topics) in by_cause {
        block.push_text(format!("{} ({cause}).", first_few(topics, TOPICS_MAX)));
    }
    block
}

/// Returns the numbered steps of a route as one block, or nothing if no change is due.
pub(super) fn route_blocks(route: &Route) -> Vec<Block> {
    step_blocks(route, UpgradeStep::details)
}

/// Like [`route_blocks`], with a choice of the lines below each step.
pub(super) fn step_blocks(route: &Route, details: impl Fn(&UpgradeStep) -> Vec<String>) -> Vec<Block> {
    let mut blocks: Vec<Block> = Vec::new();
    for (step, number) in route.steps.iter().filter(|step| !step.is_repetition).zip(1..) {
        let actor = if step.script_step.is_some() { "[script] " } else { "" };
        let instruction = format!("{number}. {actor}{}", sentence(&step.advice));
        match blocks.first_mut() {
            Some(block) => block.push_text(instruction),
            None => blocks.push(Block::new("To do", TextStyle::Heading, &instruction, None)),
        }
        details(step).iter().for_each(|line| blocks[0].push_verbatim(format!("   {line}")));
    }
    blocks
}

/// Part of a cluster that needs its own input, most important first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Subject {
    Metadata,
    Settings,
    Release,
    Brokers,
    Disks,
    Logs,
    Controllers,
    ZooKeeperServers,
    Certificates,
    Scripts,
}

impl Subject {
    fn from_input(input: Input) -> Self {
        match input {
            Input::ZooKeeper | Input::ZooKeeperOrProperties => Self::Metadata,
            Input::Properties => Self::Settings,
            Input::Release | Input::PatchRelease => Self::Release,
            Input::Nodes => Self::Brokers,
            Input::Disks | Input::DisksOrNodes | Input::Mounts => Self::Disks,
            Input::Logs => Self::Logs,
            Input::MetadataLog
            | Input::ControllerProperties
            | Input::MetadataLogOrControllers
            | Input::PropertiesOrControllers
            | Input::DisksOrControllers => Self::Controllers,
            Input::ZkServers => Self::ZooKeeperServers,
            Input::Certificates => Self::Certificates,
            Input::Texts => Self::Scripts,
        }
    }

    fn describe(self) -> &'static str {
        match self {
            Self::Metadata => "topics, ACLs and quotas (--zookeeper)",
            Self::Settings => "the brokers' settings (--properties)",
            Self::Release => "the exact release (--release)",
            Self::Brokers => "running brokers (-b)",
            Self::Disks => "disks (--fs)",
            Self::Logs => "logs (--logs)",
            Self::Controllers => "the new controllers (--controllers, or their files in --properties)",
            Self::ZooKeeperServers => "ZooKeeper's servers (--zk-servers)",
            Self::Certificates => "certificates (--certificates)",
            Self::Scripts => "scripts that use ZooKeeper (--scan)",
        }
    }
}

/// Returns the subjects of the skipped checks that matter up to a step. Only details have all of them, with their ids.
pub(super) fn not_checked(verdict: &Verdict, last: Step, is_detailed: bool) -> Vec<String> {
    const SUBJECTS_MAX: usize = 3;
    let mut skipped: BTreeMap<Subject, BTreeSet<&str>> = BTreeMap::new();
    for one in verdict.skipped.iter().filter(|one| one.check.rule.step <= last) {
        for input in &one.missing {
            skipped.entry(Subject::from_input(*input)).or_default().insert(one.check.id);
        }
    }

    let mut subjects = Vec::from_iter(
        verdict.unread.first().map(|path| format!("znodes that this client may not read, such as {path}")),
    );
    if is_detailed {
        let with_ids = |(subject, ids): (Subject, BTreeSet<&str>)| {
            format!("{} [{}]", subject.describe(), Vec::from_iter(ids).join(", "))
        };
        subjects.extend(skipped.into_iter().map(with_ids));
        return subjects;
    }

    subjects.extend(skipped.keys().take(SUBJECTS_MAX).map(|subject| subject.describe().to_owned()));
    if skipped.len() > SUBJECTS_MAX {
        subjects.push(format!("{} more (-v)", skipped.len() - SUBJECTS_MAX));
    }
    subjects
}
