//! `kr explain`: shows the causes of problems that concern one partition, topic, group, connector or broker, or all causes.

mod group;
mod partitions;
mod scope;
mod times;

use std::time::Duration;

use kr_health::checks::Finding;
use kr_health::{Cause, Checked, Data, GroupEvidence, Subject};
use kr_kafka::profile::MetadataStore;
use kr_ops::facts::{Reading, Wanted};
use kr_text::duration::parse_duration;
use kr_text::shell::option;
use schemars::{Schema, SchemaGenerator};

use self::group::GroupDetails;
use self::partitions::PartitionDetails;
use self::scope::{Name, NameKind, Scope};
use self::times::Times;
use crate::commands::prelude::*;
use crate::context::alarm_exit::{AlarmExit, ExitCondition, FailOnAlarmArgs};
use crate::context::warnings::{forget_expected_denials, hint_at_denials, leave_denials_to_diagnosis};
use crate::output::diagnosis::{DiagnosisAnswer, DiagnosisDetail, DiagnosisEntry, Examined};
use crate::output::rows::cause::CauseRow;

declare!("explain", selects: Cluster, needs: [Quorum, Records]);

const EXAMPLES: &str = "\
Examples:
  kr explain
  kr explain orders-0
  kr explain --group billing --interval 30s
  kr explain --topic orders -v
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
    /// Explain this group, even if a topic has the same name
    #[arg(short = 'g', long, value_name = "GROUP", conflicts_with_all = ["name", "topic"], add = Names::GROUPS)]
    group: Option<String>,
    /// Explain this topic, even if a group has the same name
    #[arg(short = 't', long, value_name = "TOPIC", conflicts_with = "name", add = Names::TOPICS)]
    topic: Option<String>,
    /// Time between two measurements; must be longer than a group's auto.commit.interval.ms [default: 6s for groups, 2s for replicas]
    #[arg(long, value_name = "DURATION", value_parser = parse_duration)]
    interval: Option<Duration>,
    #[command(flatten)]
    fail_on: FailOnAlarmArgs,
}

impl ExplainArgs {
    fn name(&self) -> Option<Name<'_>> {
        let names =
            [(&self.name, NameKind::Any), (&self.group, NameKind::Group), (&self.topic, NameKind::Topic)];
        names.into_iter().find_map(|(text, kind)| Some(Name { text: text.as_deref()?, kind }))
    }

    /// Returns the name if it can mean a group.
    fn group_name(&self) -> Option<Name<'_>> {
        self.name().filter(|name| name.kind != NameKind::Topic)
    }
}

/// Measurements behind the causes.
#[derive(Debug, Serialize, JsonSchema)]
struct Measurements {
    /// The named group; null for other objects, and if it cannot be read.
    group: Option<GroupDetails>,
    /// The named partition, or else up to 20 unhealthy ones of the topic or the cluster.
    partitions: Vec<PartitionDetails>,
    #[serde(flatten)]
    times: Times,
}

impl Item for CauseRow {
    const KIND: &'static str = "kr.explain/v1";

    fn summary_schema(generator: &mut SchemaGenerator) -> Option<Schema> {
        Some(generator.subschema_for::<Measurements>())
    }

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
    let (mut reading, case) = read(&client, args, &wanted, context).await?;
    forget_expected_denials(&client, context);

    let scope = Scope::of(args.name(), &reading.facts);
    if scope.can_be_limited(&reading.facts) && reading.limit_to_own_topics(&client).await {
        leave_denials_to_diagnosis(context);
    }
    let mut examined = Examined::from_reading(&reading);
    // Only `kr doctor` also checks the settings.
    if !matches!((&scope, examined.checked), (Scope::Cluster, Checked::Visible)) {
        examined.checked = Checked::Part;
    }
    let Reading { facts, gaps, excused, .. } = reading;
    let group_name = args.group_name().map(|name| name.text);
    let group = facts.groups.iter().find(|group| Some(&*group.id) == group_name).cloned();
    let mut failures = or_unknown_lag(gaps.failures(&wanted.data), case.as_ref());
    let partitions =
        partitions::measure(&client, &scope, &facts, args.interval, &mut failures, context).await;
    let mut times = Times::of(&client, &scope, &facts, group.as_deref()).await;
    let warnings = scope.topic_warnings(&facts, &wanted.data, context);
    let (causes, ignored) = scope.causes(facts, context);
    if let Scope::UnknownName(name) = scope {
        report_unknown_name(&client, name, causes.is_empty(), failures.is_empty(), context).await?;
    }

    let entries = entries(&causes, &warnings);
    let others = other_problems(&entries);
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
    let mut answer = scope.answer(result, group.as_deref());
    answer.times.append(&mut times.facts);
    let measurements =
        Measurements { group: case.map(|case| GroupDetails::of(case, &causes)), partitions, times };
    answer.tables = partitions::tables(&measurements.partitions);
    if context.wants_details() {
        answer.facts.extend(measurements.group.iter().flat_map(GroupDetails::facts));
    }

    let report = Report { failures, ..Report::of(CauseRow::from_causes(&causes)) };
    let exit = context.show_answer_with_summary(&report, &answer, &measurements)?;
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

/// Reads the cluster, and watches the named group meanwhile, even if it seems well or stopped. One look can fall between two
/// rebalances, and consumers that assign partitions themselves commit without being members.
async fn read(
    client: &Client,
    args: &ExplainArgs,
    wanted: &Wanted,
    context: &mut Context,
) -> Result<(Reading, Option<GroupEvidence>), CliError> {
    let name = args.group_name();
    let watch =
        async |id: &str| Box::pin(group::watch(client, id, args.interval, &wanted.expectations)).await;
    let early = async {
        match name {
            Some(name) if is_listed_group(client, name).await? => Ok(Some(watch(name.text).await?)),
            _ => Ok::<_, CliError>(None),
        }
    };
    let (mut reading, early) = tokio::try_join!(Box::pin(Reading::of(client, wanted)), early)?;
    let facts = &mut reading.facts;

    let subjects = name.map(|name| scope::subjects(facts, name.text)).unwrap_or_default();
    let is_group = subjects.iter().any(|subject| matches!(subject, Subject::Group(_)));
    let is_topic = subjects.iter().any(|subject| matches!(subject, Subject::Topic(_)));
    let case = match (name, early) {
        (Some(Name { text, kind: NameKind::Any }), _)
            if is_topic && (is_group || wanted.expectations.requires_group(text)) =>
        {
            return Err(ambiguous(text));
        }
        (_, Some(case)) => case,
        (Some(name), None) if facts.groups.iter().any(|group| *group.id == *name.text) => {
            watch(name.text).await?
        }
        // Event Hubs does not list groups without members.
        (Some(name), None)
            if facts.profile.store == MetadataStore::Undisclosed
                && (subjects.is_empty() || name.kind == NameKind::Group) =>
        {
            watch(name.text).await?.filter(|case| !case.second.positions.is_empty())
        }
        _ => None,
    };
    if let Some(watched) = case.as_ref().map(GroupEvidence::summary) {
        facts.groups.retain(|group| group.id != watched.id);
        facts.groups.push(watched.into());
    }
    if let Some(id) = &facts.connect.other_cluster {
        context.warning(format!(
            "the Connect workers belong to Kafka cluster {id}, which is not the selected one"
        ));
    }
    Ok((reading, case))
}

/// Returns the failures of the cluster, or else one for a partition of the watched group whose lag cannot be read. An alarm may be
/// missing then.
fn or_unknown_lag(failures: Vec<Failure>, group: Option<&GroupEvidence>) -> Vec<Failure> {
    match group.and_then(|group| group.unreadable.first_key_value()) {
        Some((partition, reason)) if failures.is_empty() => {
            let message = format!("cannot read the lag in {partition}: {reason}");
            vec![Failure::new("UNKNOWN_OFFSETS", partition.to_string(), message)]
        }
        _ => failures,
    }
}

/// Returns true if the brokers promptly list a group with this name. Fails if it may also mean a topic.
async fn is_listed_group(client: &Client, Name { text, kind }: Name<'_>) -> Result<bool, CliError> {
    /// A frozen broker must not delay the diagnosis, which lists the groups of the others itself.
    const PATIENCE: Duration = Duration::from_secs(2);

    // Describing a group would make the brokers create `__consumer_offsets`.
    let Ok(Ok((groups, _))) = tokio::time::timeout(PATIENCE, client.visible_groups()).await else {
        return Ok(false);
    };
    let is_group = groups.iter().any(|group| group.id == text);
    let is_topic = async || {
        client
            .describe_topics(&[text])
            .await
            .is_ok_and(|topics| topics.iter().any(|(_, topic)| topic.is_ok()))
    };
    if is_group && kind == NameKind::Any && is_topic().await { Err(ambiguous(text)) } else { Ok(is_group) }
}

fn ambiguous(name: &str) -> CliError {
    let [group, topic] = ["--group", "--topic"].map(|kind| option(kind, name));
    CliError::usage(format!("both a topic and a group are named \"{name}\""))
        .hint(format!("use `kr explain {group}` or `kr explain {topic}`"))
}

/// Returns an entry for each cause, and for each warning that no cause explains.
fn entries(causes: &[Cause], warnings: &[Finding]) -> Vec<DiagnosisEntry> {
    let unexplained = warnings.iter().filter(|finding| {
        !causes.iter().any(|cause| cause.explains(finding.check.id, &finding.symptom.subject))
    });
    let of_causes = causes.iter().map(DiagnosisEntry::from_cause);
    of_causes.chain(unexplained.map(|finding| DiagnosisEntry::from_findings(&[finding]))).collect()
}

/// Returns a warning for each entry that is no cause.
fn other_problems(entries: &[DiagnosisEntry]) -> Vec<String> {
    let others = entries.iter().filter_map(DiagnosisEntry::as_other_problem);
    others.map(|other| format!("{}; see `kr doctor`", other.title)).collect()
}

/// Fails for a name that was not found, or only warns if an incident or a failed request can be the reason.
async fn report_unknown_name(
    client: &Client,
    name: Name<'_>,
    has_no_cause: bool,
    is_complete: bool,
    context: &mut Context,
) -> Result<(), CliError> {
    let message = format!("no {} \"{}\" was found", name.kind.describe(), name.text);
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
