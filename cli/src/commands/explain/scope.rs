//! The part of the cluster that a name stands for, and the causes that concern it.

use std::collections::BTreeSet;

use kr_client::admin::TopicPartition;
use kr_health::checks::{self, Finding};
use kr_health::{Cause, Data, Facts, GroupSummary, Severity, Subject, Target, causes_of, diagnose};
use kr_ops::advice::{self, advise};
use kr_text::shell::{operand, option};
use kr_wire::ids::{NodeId, PartitionId};

use crate::context::Context;
use crate::output::answer::{Answer, sentence};
use crate::output::diagnosis::{DiagnosisAnswer, DiagnosisDetail, group_answer};

/// Name that the user asks about.
#[derive(Clone, Copy)]
pub(super) struct Name<'a> {
    pub(super) text: &'a str,
    pub(super) kind: NameKind,
}

/// Objects that a name may stand for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum NameKind {
    Any,
    Group,
    Topic,
}

impl NameKind {
    pub(super) fn describe(self) -> &'static str {
        match self {
            Self::Any => "partition, topic, group or node",
            Self::Group => "group",
            Self::Topic => "topic",
        }
    }

    fn includes(self, subject: &Subject) -> bool {
        matches!(
            (self, subject),
            (Self::Any, _) | (Self::Group, Subject::Group(_)) | (Self::Topic, Subject::Topic(_))
        )
    }
}

/// Part of the cluster to explain.
pub(super) enum Scope<'a> {
    /// The user gave no name.
    Cluster,
    /// All objects with the name.
    Objects(Vec<Subject>),
    /// No object with this name was found.
    UnknownName(Name<'a>),
}

impl<'a> Scope<'a> {
    pub(super) fn of(name: Option<Name<'a>>, facts: &Facts) -> Self {
        let Some(name) = name else { return Self::Cluster };
        let mut subjects = subjects(facts, name.text);
        subjects.retain(|subject| name.kind.includes(subject));
        if subjects.is_empty() { Self::UnknownName(name) } else { Self::Objects(subjects) }
    }

    /// Returns true if a user with rights on its own topics and groups can get an answer.
    pub(super) fn can_be_limited(&self, facts: &Facts) -> bool {
        match self {
            Self::Cluster => true,
            Self::Objects(subjects) => subjects.iter().all(|subject| match subject {
                Subject::Node(_) => false,
                Subject::Group(id) => !facts.unread_groups.contains(id),
                _ => true,
            }),
            Self::UnknownName(_) => false,
        }
    }

    /// Returns the answer. A name that means only a `group` gets the verdict and the findings of that group.
    pub(super) fn answer(&self, result: DiagnosisAnswer<'_>, group: Option<&GroupSummary>) -> Answer {
        let causes = result.causes;
        let is_detailed = matches!(result.detail, DiagnosisDetail::Full);
        let is_single = matches!(self, Self::Objects(subjects) if subjects.len() == 1);
        match group.map(|group| group_answer(group, causes, is_detailed)) {
            Some(mut answer) if is_single => {
                answer.remarks.extend(result.ignored.map(sentence));
                answer.not_checked = result.not_checked();
                answer
            }
            of_group => {
                let mut answer = result.into_answer();
                answer.remarks.extend(of_group.into_iter().flat_map(|of_group| of_group.remarks));
                answer.next = Some(self.next_step(causes));
                answer
            }
        }
    }

    pub(super) fn describe(&self) -> String {
        match self {
            Self::Cluster => "the cluster".to_owned(),
            Self::Objects(subjects) => {
                subjects.iter().map(describe_subject).collect::<Vec<_>>().join(" and ")
            }
            Self::UnknownName(name) => format!("\"{}\"", name.text),
        }
    }

    /// Returns the next step. Of several objects with one name, it picks the one with the most urgent cause.
    fn next_step(&self, causes: &[Cause]) -> String {
        match self {
            // The answer about a partition or a group has its details.
            Self::Objects(subjects)
                if !matches!(subjects[..], [Subject::Partition(_) | Subject::Group(_)]) =>
            {
                let affected =
                    causes.first().and_then(|cause| subjects.iter().rfind(|subject| cause.concerns(subject)));
                format!("see the details with `{}`.", details(affected.unwrap_or(&subjects[0])))
            }
            _ if causes.iter().any(Cause::is_alarm) => {
                "follow the advice above, then run `kr doctor`.".to_owned()
            }
            _ => "run `kr doctor`, which also checks the settings.".to_owned(),
        }
    }

    /// Returns the warnings of `kr doctor` about a named topic, such as those about its replication factor.
    pub(super) fn topic_warnings(
        &self,
        facts: &Facts,
        read: &BTreeSet<Data>,
        context: &Context,
    ) -> Vec<Finding> {
        let Self::Objects(subjects) = self else { return Vec::new() };
        let mut watched = subjects.iter().filter(|subject| !context.config.expectations.ignores(subject));
        let Some(Subject::Topic(name)) = watched.find(|subject| matches!(subject, Subject::Topic(_))) else {
            return Vec::new();
        };

        let possible =
            checks::checks().filter(|check| check.rule.needs.iter().all(|data| read.contains(data)));
        let topic = Target::Topic(name.to_string());
        let mut findings = checks::run(facts, &possible.collect::<Vec<_>>());
        findings
            .retain(|finding| finding.severity() == Severity::Warning && finding.symptom.subject == topic);
        findings
    }

    /// Returns the causes that concern this part of the cluster, and a message if the context ignores some of it.
    pub(super) fn causes(&self, mut facts: Facts, context: &Context) -> (Vec<Cause>, Option<String>) {
        match self {
            Self::Cluster => {
                let ignored = context.config.expectations.apply(&mut facts);
                (advice::diagnose(&facts), ignored)
            }
            Self::Objects(subjects) => causes_of_all(subjects, facts, context),
            // A group is not listed while it has no coordinator, so an unknown name is diagnosed as a group.
            Self::UnknownName(Name { kind: NameKind::Topic, .. }) => (Vec::new(), None),
            Self::UnknownName(name) => {
                facts.unread_groups.push(name.text.into());
                causes_of_all(&[Subject::Group(name.text.into())], facts, context)
            }
        }
    }
}

/// Returns the causes that concern the objects of one name. Those of an object that the context ignores are notes.
fn causes_of_all(subjects: &[Subject], mut facts: Facts, context: &Context) -> (Vec<Cause>, Option<String>) {
    let mut expectations = (*context.config.expectations).clone();
    let is_ignored = subjects.iter().all(|subject| expectations.ignores(subject));
    if is_ignored {
        expectations.ignored_groups.clear();
        expectations.ignored_topics.clear();
    }
    expectations.apply(&mut facts);

    let all = diagnose(&facts);
    let own: Vec<Cause> = subjects.iter().flat_map(|subject| causes_of(subject, &facts, &all)).collect();

    // Objects of the same name can share a cause.
    let mut causes: Vec<Cause> = Vec::new();
    for cause in own {
        if !causes.iter().any(|known| known.kind == cause.kind && known.target == cause.target) {
            causes.push(cause);
        }
    }
    causes.sort_by_key(|cause| {
        all.iter().position(|known| known.kind == cause.kind && known.severity == cause.severity)
    });
    if is_ignored {
        causes = causes.into_iter().map(Cause::noted).collect();
    }
    let ignored = is_ignored.then(|| "the context ignores it, so its problems are only notes".to_owned());
    (advise(&facts, causes), ignored)
}

/// Returns all objects with a name. A connector often shares one with its topic.
pub(super) fn subjects(facts: &Facts, name: &str) -> Vec<Subject> {
    let topic = |name: &str| facts.topics.iter().find(|topic| topic.name == name);
    let partition = name.rsplit_once(['-', ':']).and_then(|(name, id)| {
        Some(TopicPartition::new(name, topic(name)?.partition(PartitionId(id.parse().ok()?))?.id))
    });
    let node = name.parse().ok().map(NodeId).filter(|id| {
        facts.brokers.iter().any(|broker| broker.id == *id)
            || facts.quorum.iter().flat_map(|quorum| &quorum.voters).any(|voter| voter.id == *id)
            || facts.nodes.voters.iter().any(|voter| voter.id == Some(*id))
            || facts.partitions().any(|(_, partition)| partition.replicas.contains(id))
    });
    let group = facts
        .groups
        .iter()
        .map(|group| &group.id)
        .chain(&facts.unread_groups)
        .chain(&facts.missing_groups)
        .find(|id| ***id == *name);
    let connector = facts.connect.connectors.iter().find(|connector| connector.name == name);
    let all = [
        partition.map(Subject::Partition),
        topic(name).map(|_| Subject::Topic(name.into())),
        group.cloned().map(Subject::Group),
        connector.map(|connector| Subject::Connector(connector.name.clone())),
        node.map(Subject::Node),
    ];
    all.into_iter().flatten().collect()
}

fn describe_subject(subject: &Subject) -> String {
    match subject {
        Subject::Node(id) => format!("node {id}"),
        Subject::Topic(name) => format!("topic {name}"),
        Subject::Partition(partition) => format!("partition {partition}"),
        Subject::Group(id) => format!("group {id}"),
        Subject::Connector(name) => format!("connector {name}"),
    }
}

fn details(subject: &Subject) -> String {
    match subject {
        Subject::Node(_) => "kr cluster info".to_owned(),
        Subject::Topic(name) => format!("kr topic describe {}", operand(name)),
        Subject::Partition(partition) => {
            format!("kr partition describe --epochs {}", operand(&partition.to_string()))
        }
        Subject::Group(id) => format!("kr explain {}", option("--group", id)),
        Subject::Connector(name) => format!("kr connect describe {}", operand(name)),
    }
}
