//! `kr explain`: shows the causes of problems that concern one partition, topic, group, connector or broker, or all causes.

use std::collections::BTreeSet;

use kr_client::admin::TopicPartition;
use kr_collect::GroupSurvey;
use kr_health::checks::{self, Finding};
use kr_health::{Cause, Checked, Data, Facts, GroupSummary, Severity, Subject, Target, causes_of, diagnose};
use kr_kafka::profile::MetadataStore;
use kr_ops::advice::{self, advise};
use kr_ops::facts::{Reading, Wanted};
use kr_text::shell::operand;
use kr_wire::ids::{NodeId, PartitionId};

use crate::commands::prelude::*;
use crate::context::alarm_exit::{AlarmExit, ExitCondition, FailOnAlarmArgs};
use crate::context::warnings::{forget_expected_denials, hint_at_denials, leave_denials_to_diagnosis};
use crate::output::answer::{Answer, sentence};
use crate::output::diagnosis::{DiagnosisAnswer, DiagnosisDetail, DiagnosisEntry, Examined, group_answer};
use crate::output::rows::cause::CauseRow;

declare!("explain", selects: Cluster, needs: [Quorum, Records]);

const EXAMPLES: &str = "\
Examples:
  kr explain
  kr explain orders-0
  kr explain billing
  kr explain 3 -o json";

/// Arguments of `kr explain`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct ExplainArgs {
    /// Partition (orders-0), topic, group, connector or node id [default: the whole cluster]
    #[arg(value_name = "NAME")]
    #[arg(add = Names::AnyOf(&[Names::TOPICS, Names::GROUPS, Names::BROKERS, Names::CONNECTORS]))]
    #[arg(add = Dash::PipedNames)]
    name: Option<String>,
    #[command(flatten)]
    fail_on: FailOnAlarmArgs,
}

impl Item for CauseRow {
    const KIND: &'static str = "kr.explain/v1";

    fn write(items: &[Self], page: &mut Page) {
        for cause in items.iter().filter(|cause| cause.explains.is_none()) {
            cause.entry.block().write_alone(page);
        }
        if items.is_empty() {
            page.line("no problems found");
        }
    }

    fn name(&self) -> String {
        self.cause.to_owned()
    }
}

published!(CauseRow, "explain");

/// Runs `kr explain`: prints the causes that concern the named object, or all causes. Exits with [`Exit::CONDITION`] if one
/// of them is an alarm.
pub async fn run(args: &ExplainArgs, context: &mut Context) -> Result<Exit, CliError> {
    let client = context.client().await?;
    let expectations = context.config.expectations.clone();
    let intended_throttles = change::throttles::intended(context, &client);
    let mut wanted =
        Wanted { expectations, connect: context.connect()?, intended_throttles, ..Wanted::causes() };
    wanted.data.extend([Data::Groups, Data::GroupProgress]);
    let mut reading = Reading::of(&client, &wanted).await?;
    if let Some(id) = &reading.facts.connect.other_cluster {
        context.warning(format!(
            "the Connect workers belong to Kafka cluster {id}, which is not the selected one"
        ));
    }
    if let Some(name) = &args.name {
        watch_group(&client, name, &mut reading.facts, context).await?;
    }
    forget_expected_denials(&client, context);

    let scope = Scope::of(args.name.as_deref(), &reading.facts);
    if scope.can_be_limited(&reading.facts) && reading.limit_to_own_topics(&client).await {
        leave_denials_to_diagnosis(context);
    }
    let mut examined = Examined::from_reading(&reading);
    // Only `kr doctor` also checks the settings.
    if !matches!((&scope, examined.checked), (Scope::Cluster, Checked::Visible)) {
        examined.checked = Checked::Part;
    }
    let Reading { facts, gaps, excused, .. } = reading;
    let group = facts.groups.iter().find(|group| Some(&*group.id) == args.name.as_deref()).cloned();
    let warnings = scope.topic_warnings(&facts, &wanted.data, context);
    let (causes, ignored) = scope.causes(facts, context);
    let failures = gaps.failures(&wanted.data);
    if let Scope::UnknownName(name) = scope {
        report_unknown_name(&client, name, causes.is_empty(), failures.is_empty(), context).await?;
    }

    let entries = entries(&causes, &warnings);
    let others = entries.iter().filter_map(DiagnosisEntry::as_other_problem);
    let others = Vec::from_iter(others.map(|other| format!("{}; see `kr doctor`", other.title)));
    let result = DiagnosisAnswer {
        object: scope.describe(),
        examined,
        causes: &causes,
        entries,
        detail: match scope {
            _ if context.wants_details() => DiagnosisDetail::Full,
            Scope::Cluster => DiagnosisDetail::WithoutNotes("-v"),
            Scope::Objects(_) | Scope::UnknownName(_) => DiagnosisDetail::WithNotes,
        },
        needs: &wanted.data,
        gaps: &gaps,
        excused: &excused,
        ignored: ignored.as_deref(),
    };
    let answer = scope.answer(result, group.as_deref());

    let exit =
        context.show_answer(&Report { failures, ..Report::of(CauseRow::from_causes(&causes)) }, &answer)?;
    hint_at_denials(&gaps.denied(), context);

    let alarms = causes.iter().filter(|cause| cause.is_alarm()).count();
    let condition = args.fail_on.or(ExitCondition::Alarm);
    let is_complete = exit == Exit::DONE && excused.not_visible.is_empty();
    let exit = AlarmExit { alarms, condition, otherwise: exit, is_complete };
    if context.wants_answer() {
        return Ok(exit.code());
    }
    // The items are only the causes.
    others.iter().for_each(|warning| context.warning(warning));
    excused.describe().iter().chain(&ignored).for_each(|sentence| context.status(sentence));
    Ok(exit.finish(context))
}

/// Returns an entry for each cause, and for each warning that no cause explains.
fn entries(causes: &[Cause], warnings: &[Finding]) -> Vec<DiagnosisEntry> {
    let unexplained = warnings.iter().filter(|finding| {
        !causes.iter().any(|cause| cause.explains(finding.check.id, &finding.symptom.subject))
    });
    let of_causes = causes.iter().map(DiagnosisEntry::from_cause);
    of_causes.chain(unexplained.map(|finding| DiagnosisEntry::from_findings(&[finding]))).collect()
}

/// Fails for a name that was not found, or only warns if an incident or a failed request can be the reason.
async fn report_unknown_name(
    client: &Client,
    name: &str,
    has_no_cause: bool,
    is_complete: bool,
    context: &mut Context,
) -> Result<(), CliError> {
    let message = format!("no partition, topic, group or node \"{name}\" was found");
    let lists = "see `kr topic list`, `kr group list` and `kr cluster info`";
    if has_no_cause && is_complete {
        return Err(CliError::failed(message).hint(lists));
    }
    if has_no_cause && context.wants_answer() && client.sees_only_own_topics().await {
        leave_denials_to_diagnosis(context);
        return Err(
            CliError::new(Kind::Denied, format!("{message} among those that this user can see")).hint(lists)
        );
    }
    context.warning(format!("{message}, but the lists may be incomplete"));
    Ok(())
}

/// Part of the cluster to explain.
enum Scope<'a> {
    /// The user gave no name.
    Cluster,
    /// All objects with the name.
    Objects(Vec<Subject>),
    /// No object with this name was found.
    UnknownName(&'a str),
}

impl<'a> Scope<'a> {
    fn of(name: Option<&'a str>, facts: &Facts) -> Self {
        let Some(name) = name else { return Self::Cluster };
        let subjects = subjects(facts, name);
        if subjects.is_empty() { Self::UnknownName(name) } else { Self::Objects(subjects) }
    }

    /// Returns true if a user with rights on its own topics and groups can get an answer.
    fn can_be_limited(&self, facts: &Facts) -> bool {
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

    /// Returns the answer. A name that means only a `group` gets that of `kr group explain`.
    fn answer(&self, result: DiagnosisAnswer<'_>, group: Option<&GroupSummary>) -> Answer {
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

    fn describe(&self) -> String {
        match self {
            Self::Cluster => "the cluster".to_owned(),
            Self::Objects(subjects) => {
                subjects.iter().map(describe_subject).collect::<Vec<_>>().join(" and ")
            }
            Self::UnknownName(name) => format!("\"{name}\""),
        }
    }

    /// Returns the next step. Of several objects with one name, it picks the one with the most urgent cause.
    fn next_step(&self, causes: &[Cause]) -> String {
        match self {
            Self::Objects(subjects) => {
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
    fn topic_warnings(&self, facts: &Facts, read: &BTreeSet<Data>, context: &Context) -> Vec<Finding> {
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
    fn causes(&self, mut facts: Facts, context: &Context) -> (Vec<Cause>, Option<String>) {
        match self {
            Self::Cluster => {
                let ignored = context.config.expectations.apply(&mut facts);
                (advice::diagnose(&facts), ignored)
            }
            Self::Objects(subjects) => causes_of_all(subjects, facts, context),
            // A group is not listed while it has no coordinator, so an unknown name is diagnosed as a group.
            Self::UnknownName(name) => {
                facts.unread_groups.push((*name).into());
                causes_of_all(&[Subject::Group((*name).into())], facts, context)
            }
        }
    }
}

/// Watches the group that the user asks about even if it seems well or stopped. One look can fall between two rebalances,
/// and consumers that assign partitions themselves commit without being members.
async fn watch_group(
    client: &Client,
    name: &str,
    facts: &mut Facts,
    context: &Context,
) -> Result<(), CliError> {
    let listed = facts.groups.iter().find(|group| *group.id == *name);
    let seems_well =
        listed.is_some_and(|group| group.problem.is_none() || (group.members == 0 && !group.has_alarm()));
    // Event Hubs does not list groups without members.
    let may_be_unlisted =
        facts.profile.store == MetadataStore::Undisclosed && subjects(facts, name).is_empty();
    if !seems_well && !may_be_unlisted {
        return Ok(());
    }

    let silent = facts.unreachable.keys().copied().collect();
    let watched = GroupSurvey::new(client, &silent, &context.config.expectations).watch_one(name).await?;
    if let Some(watched) = watched.filter(|watched| seems_well || !watched.topics.is_empty()) {
        facts.groups.retain(|group| group.id != watched.id);
        facts.groups.push(watched.into());
    }
    Ok(())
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

    // A topic and a group of the same name can share a cause.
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

/// Returns all objects with a name. A topic and a group often share one.
fn subjects(facts: &Facts, name: &str) -> Vec<Subject> {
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
        Subject::Partition(partition) => format!("kr partition explain {}", operand(&partition.to_string())),
        Subject::Group(id) => format!("kr group explain {}", operand(id)),
        Subject::Connector(name) => format!("kr connect describe {}", operand(name)),
    }
}
