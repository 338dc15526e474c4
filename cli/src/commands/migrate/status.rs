//! `kr migrate status`: shows the phase of a migration, the next step and problems.

use std::time::Duration;

use kr_migrate::checks::Verdict;
use kr_migrate::inputs::{Inputs, Obstacle, is_upgrade_due};
use kr_migrate::phase::{
    self, Assessment, DualWrite, Facts, Goal, Trouble, Urgency, assess, awaited_step, is_all_clear,
    is_phase_reached, obstacle_to_phase,
};
use kr_migrate::runbook::{Route, RoutePosition};
use kr_migrate::source::kafka::Mode;
use kr_migrate::timeline::{Phase, Step};
use kr_text::duration::parse_duration;
use kr_text::list::comma_separated;
use kr_text::shell::operand;
use tokio::time::Instant;

use super::answer::{not_checked, route_blocks};
use super::finding::SkippedChecks;
use super::inputs::InputArgs;
use super::runbook::script_step;
use super::state::StatePoller;
use super::upgrade::prepared_upgrade_step;
use crate::commands::prelude::*;
use crate::output::answer::{Answer, Block, sentence};

declare!("migrate status", selects: Migration, needs: []);

const HELP: &str = "Phases:
  A zookeeper    brokers with ZooKeeper, no migration
  B controllers  the controllers run and wait for the brokers
  C brokers      brokers restart in migration mode
  D copy         the metadata is being copied
  E hybrid       a KRaft controller is active; some brokers still use ZooKeeper mode
  F dual-write   all brokers use KRaft mode; ZooKeeper still receives every change
  G final        ZooKeeper is no longer used; no way back

Examples:
  kr migrate status migration
  kr migrate status --zk-data /var/lib/zookeeper -b broker1:9092 --controllers c1:9093,c2:9093
  kr migrate status --zk-data /var/lib/zookeeper --chroot /kafka --wait hybrid --timeout 10m

Exit code 3 means that there is an alarm, that the migration is stuck, that no broker or no controller is in service, or
that the phase of --wait was not reached in time (5 minutes, unless --timeout is given).

Add -v to list the nodes and the evidence for the phase.

The copy phase is very short, so --wait copy also accepts a later phase.
With --controllers, --wait also requires an active controller and responsive followers. It continues through an outage
of ZooKeeper and through the restart of a broker. If the wait fails, the checks run to find the cause.";

/// Default time to wait for a phase.
const DEFAULT_TIMEOUT: Duration = Duration::from_secs(300);

/// Arguments of `kr migrate status`.
#[derive(Debug, Args)]
#[command(after_help = HELP)]
pub struct StatusArgs {
    /// Wait until the migration reaches this phase, given by letter or name; an alarm ends the wait
    #[arg(long, value_name = "PHASE", add = Names::MigrationPhases)]
    wait: Option<Phase>,
    /// Time between two checks
    #[arg(long, value_name = "DURATION", default_value = "1s", value_parser = parse_duration, requires = "wait")]
    interval: Duration,
    #[command(flatten)]
    pub(super) inputs: InputArgs,
}

/// Migration state of a node.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct NodeRow {
    /// Its id; null when only its address is known.
    id: Option<i32>,
    address: String,
    /// `zookeeper`, `migration`, `kraft`, `controller`; null when it does not answer.
    mode: Option<&'static str>,
    /// Possible releases, inferred from the supported API versions.
    release: Option<&'static str>,
    /// True if it runs with `zookeeper.metadata.migration.enable`.
    is_migration_ready: Option<bool>,
    /// Reason why the node did not respond.
    error: Option<String>,
}

impl NodeRow {
    pub(super) fn of(node: &phase::Node) -> Self {
        let seen = node.seen.as_ref().ok();
        let mode = seen.map(|seen| match (seen.mode(), seen.is_migration_ready) {
            (Mode::ZooKeeper, false) => "zookeeper",
            (Mode::ZooKeeper, true) => "migration",
            (Mode::Broker, _) => "kraft",
            (Mode::Controller, _) => "controller",
        });
        Self {
            id: node.id,
            address: node.address.clone(),
            mode,
            release: seen.map(|seen| seen.releases()),
            is_migration_ready: seen.map(|seen| seen.is_migration_ready),
            error: node.seen.as_ref().err().cloned(),
        }
    }
}

/// Scripts of prepared folders search for lines that start like `ALARM M14:`, and show one more line.
fn trouble_block(trouble: &Trouble) -> Block {
    let label = format!("{} {}:", trouble.urgency.name().to_uppercase(), trouble.check);
    let style = if trouble.urgency == Urgency::Notice { TextStyle::Warning } else { TextStyle::Bad };
    let mut block = Block::new(label, style, &sentence(&trouble.what), None);
    block.push_sentence(trouble.remedy);
    block
}

/// State of a migration.
#[derive(Debug, Serialize, JsonSchema)]
struct Status {
    /// Letter of the phase, A to G; null if it is unknown.
    phase: Option<char>,
    /// Its name.
    name: Option<&'static str>,
    /// Description of the phase.
    meaning: Option<&'static str>,
    /// Next step.
    next: String,
    /// Brokers that the phase waits for, or that are still in ZooKeeper mode.
    brokers_to_come: Vec<i32>,
    /// Position on the way to Kafka 4; null if only the phase was read.
    route: Option<Route>,
    dual_write: Option<DualWrite>,
    /// Problems, worst first.
    troubles: Vec<Trouble>,
    /// Brokers and controllers that were queried.
    nodes: Vec<NodeRow>,
    /// Observed values.
    evidence: Vec<String>,
    /// Checks whose input was not given.
    skipped: Vec<SkippedChecks>,
    #[serde(skip)]
    is_upgrade_due: bool,
}

impl Status {
    /// Builds the status. It has a route and skipped checks only if the checks have run.
    fn of(facts: &Facts, assessment: &Assessment, inputs: &Inputs) -> Self {
        let is_leaderless = facts.quorum.as_ref().is_some_and(|quorum| quorum.leader.is_none());
        let meaning = |phase| match phase {
            Phase::Hybrid if is_leaderless => {
                "the metadata was copied, but no KRaft controller reports a leader"
            }
            _ => phase.meaning(),
        };

        let route = facts.verdict.is_some().then(|| inputs.route());
        let is_upgrade_due = route.as_ref().is_some_and(|route| is_upgrade_due(route, assessment));
        let next = advice_before_start(assessment, facts.verdict.as_ref().zip(route.as_ref()), inputs)
            .unwrap_or_else(|| next_step(assessment, route.as_ref(), is_upgrade_due, inputs));
        let skipped = match (&facts.verdict, last_step(assessment)) {
            (Some(verdict), Some(last_step)) => SkippedChecks::of(verdict, last_step),
            _ => Vec::new(),
        };

        Self {
            phase: assessment.phase.map(Phase::letter),
            name: assessment.phase.map(Phase::name),
            meaning: assessment.phase.map(meaning),
            route,
            next,
            brokers_to_come: assessment.brokers_to_come.iter().copied().collect(),
            dual_write: assessment.dual_write,
            troubles: assessment.troubles.clone(),
            nodes: facts.nodes.iter().map(NodeRow::of).collect(),
            evidence: assessment.evidence.clone(),
            skipped,
            is_upgrade_due,
        }
    }

    /// Returns the phase, the problems and the next step. Details are the route and the evidence.
    fn answer(&self, is_detailed: bool) -> Answer {
        let mut verdict = match (self.phase, self.name, self.meaning) {
            (Some(letter), Some(name), Some(meaning)) => format!("Phase {letter} {name}: {meaning}"),
            _ => "Phase unknown".to_owned(),
        };
        let problems = self.troubles.iter().filter(|trouble| trouble.urgency != Urgency::Notice).count();
        if problems > 0 {
            verdict = format!("{}. {verdict}", counted(problems, "problem"));
        }
        let mut answer = Answer::new(if problems > 0 { TextStyle::Bad } else { TextStyle::Heading }, verdict);

        if !self.brokers_to_come.is_empty() {
            let noun = if self.brokers_to_come.len() == 1 { "broker" } else { "brokers" };
            answer.facts.push(("To restart", format!("{noun} {}", comma_separated(&self.brokers_to_come))));
        }
        answer.facts.extend(self.dual_write.map(|dual| ("Dual write", describe_dual_write(dual))));
        if is_detailed || self.is_upgrade_due {
            answer
                .facts
                .extend(self.route.iter().map(|route| ("Route", route.position.describe().to_owned())));
        }
        if is_detailed || self.phase.is_none() {
            answer.facts.extend(self.evidence.iter().map(|line| ("Seen", line.clone())));
        }

        answer.blocks.extend(self.troubles.iter().map(trouble_block));
        // The upgrade to Kafka 4 would distract from the end of the migration.
        if let Some(route) = &self.route
            && (is_detailed || self.is_upgrade_due || route.position != RoutePosition::UpgradeToKafka4)
        {
            answer.blocks.extend(route_blocks(route));
        }
        answer.next = (!self.next.is_empty()).then(|| self.next.clone());
        answer
    }
}

fn describe_dual_write(dual: DualWrite) -> String {
    let written = format!("ZooKeeper received offset {}, {} ms ago", dual.offset, dual.idle_ms);
    match dual.behind {
        Some(behind) => format!("{written}; the metadata log is {behind} ahead"),
        None => written,
    }
}

fn describe_node(node: &NodeRow) -> String {
    let id = node.id.map(|id| format!("{id} at ")).unwrap_or_default();
    let flag = if node.is_migration_ready == Some(true) { ", with the migration flag" } else { "" };
    match node.mode.zip(node.release) {
        Some((mode, release)) => format!("{id}{}: {mode} mode, Kafka {release}{flag}", node.address),
        None => format!("{id}{} does not answer", node.address),
    }
}

/// Returns the last step whose checks matter in the current phase.
fn last_step(assessment: &Assessment) -> Option<Step> {
    assessment.phase.map_or(Some(Step::Kraft), Phase::last_step)
}

fn show(
    facts: &Facts,
    assessment: &Assessment,
    inputs: &Inputs,
    context: &mut Context,
) -> Result<Exit, CliError> {
    let status = Status::of(facts, assessment, inputs);
    let is_detailed = context.wants_details();

    let mut answer = status.answer(is_detailed);
    if is_detailed || status.phase.is_none() {
        answer.facts.extend(status.nodes.iter().map(|node| ("Node", describe_node(node))));
    }
    if let Some((verdict, last)) = facts.verdict.as_ref().zip(last_step(assessment)) {
        answer.not_checked = not_checked(verdict, last, is_detailed);
    }
    context.show_answer(&Report::of(vec![status]), &answer)
}

/// Returns the advice for a cluster whose first step would be next, although it is not ready.
fn advice_before_start(
    assessment: &Assessment,
    judged: Option<(&Verdict, &Route)>,
    inputs: &Inputs,
) -> Option<String> {
    if assessment.next_goal != Some(Goal::Controllers) {
        return None;
    }
    let (verdict, route) = judged?;
    let obstacle = Obstacle::of(inputs, verdict, route, None)?;
    let folder = inputs.folder.as_ref().map(|folder| operand(&folder.path.to_string_lossy()));
    if obstacle == Obstacle::Findings && route.upgrade.is_none() {
        let command =
            folder.map_or("dry-run` with these inputs".to_owned(), |folder| format!("dry-run {folder}`"));
        return Some(format!(
            "the cluster is NOT READY: solve the problems that `kr migrate {command} lists"
        ));
    }

    let folder = folder?;
    let (option, value) = match obstacle {
        Obstacle::UnknownRelease => ("--release VERSION", "the release of the brokers"),
        Obstacle::UnknownHosts => ("--voters ID@HOST:PORT,...", "the hosts of the controllers"),
        _ => return None,
    };
    Some(format!("run `kr migrate prepare {folder} {option}` with {value}"))
}

/// Returns the next step: an upgrade if one is due, else the step of the folder's script, else the one that the assessment
/// advises.
fn next_step(
    assessment: &Assessment,
    route: Option<&Route>,
    is_upgrade_due: bool,
    inputs: &Inputs,
) -> String {
    if let Some(advice) = route.and_then(|route| prepared_upgrade_step(route, inputs))
        && assessment.alarms().next().is_none()
    {
        return advice;
    }
    if is_upgrade_due {
        return "follow the route above".to_owned();
    }
    match (&inputs.folder, assessment.next_goal) {
        (Some(folder), Some(goal)) => script_step(&folder.path, goal),
        _ => assessment.next.clone(),
    }
}

fn nodes(rows: &[NodeRow]) -> Table {
    Table::of_items(
        rows,
        &[
            ("NODE", |row| row.id.map_or_else(|| Cell::text("-"), Cell::number)),
            ("ADDRESS", |row| Cell::text(&row.address)),
            ("MODE", |row| match row.mode {
                Some(mode) => Cell::text(mode),
                None => Cell::text("does not answer").styled(TextStyle::Bad),
            }),
            ("RELEASE", |row| Cell::text_or_dash(row.release)),
            ("MIGRATION FLAG", |row| {
                Cell::text(match row.is_migration_ready {
                    Some(true) => "yes",
                    Some(false) => "no",
                    None => "-",
                })
            }),
        ],
    )
}

impl Item for Status {
    const KIND: &'static str = "kr.migrate.status/v1";

    fn write(items: &[Self], page: &mut Page) {
        for status in items {
            status.answer(true).write(page);
            if !status.nodes.is_empty() {
                page.gap();
                page.table(&nodes(&status.nodes));
            }
        }
    }

    fn name(&self) -> String {
        self.name.unwrap_or("unknown").to_owned()
    }
}

published!(Status, "migrate status");

/// Runs `kr migrate status`.
pub async fn run(args: &StatusArgs, context: &mut Context) -> Result<Exit, CliError> {
    let mut inputs = args.inputs.read_without_cluster_state(context).await?;
    let mut reader = StatePoller::from_inputs(&args.inputs);
    let exit = match args.wait {
        Some(wanted) => wait_for_phase(wanted, args.interval, &mut reader, &mut inputs, context).await,
        None => show_once(&mut reader, &mut inputs, context).await,
    };
    reader.close().await;
    exit
}

/// Prints the status with the findings of the checks.
async fn show_once(
    reader: &mut StatePoller<'_>,
    inputs: &mut Inputs,
    context: &mut Context,
) -> Result<Exit, CliError> {
    let facts = reader.read_with_verdict(inputs, context).await?;
    let assessment = assess(&facts);
    let exit = show(&facts, &assessment, inputs, context)?;
    // After the migration, ZooKeeper is stopped as planned.
    if let Some(outage) = reader.outage.take()
        && !inputs.facts().is_migration_over()
    {
        return Err(outage);
    }

    Ok(if is_all_clear(&facts, &assessment) { exit } else { Exit::CONDITION })
}

/// Polls until the requested phase is reached, and prints the status. Also prints it before giving up: with
/// [`Exit::CONDITION`] after an alarm in two polls in a row, or with an error at the timeout.
async fn wait_for_phase(
    wanted: Phase,
    interval: Duration,
    reader: &mut StatePoller<'_>,
    inputs: &mut Inputs,
    context: &mut Context,
) -> Result<Exit, CliError> {
    let began = Instant::now();
    let wait_timeout = context.global.timeout.unwrap_or(DEFAULT_TIMEOUT);
    let mut had_serious_alarm = false;
    loop {
        context.start_poll();
        let facts = reader.read_phase(context).await?;
        let assessment = assess(&facts);
        let is_in_phase = is_phase_reached(wanted, assessment.phase);
        let obstacle = obstacle_to_phase(wanted, &facts, &assessment);
        if is_in_phase && obstacle.is_none() {
            return show(&facts, &assessment, inputs, context);
        }

        // The wait continues through the restart of a broker. There may be no controller for a moment during a failover,
        // so other alarms must occur twice.
        let has_serious_alarm = assessment.alarms().any(|alarm| !alarm.is_broker_down());
        if had_serious_alarm && has_serious_alarm {
            show_failed_wait(facts, reader, inputs, context).await?;
            return Ok(Exit::CONDITION);
        }
        had_serious_alarm = has_serious_alarm;

        if began.elapsed() + interval > wait_timeout {
            show_failed_wait(facts, reader, inputs, context).await?;
            let obstacle_in_phase = if is_in_phase { obstacle } else { None };
            return Err(timeout_error(wanted, wait_timeout, obstacle_in_phase));
        }

        // In another phase, the next step is more useful than the obstacle, unless something is wrong.
        let is_troubled = reader.outage.is_some() || assessment.alarms().next().is_some();
        let waiting_for = match obstacle {
            Some(obstacle) if is_in_phase || is_troubled => obstacle,
            _ => awaited_step(wanted, &facts, &assessment),
        };
        context.status(format!("{}; {waiting_for}", name(assessment.phase)));
        tokio::time::sleep(interval).await;
    }
}

/// Prints the status with the findings of the checks, which explain the failure. Prints the last poll if they cannot be
/// read.
async fn show_failed_wait(
    last_poll: Facts,
    reader: &mut StatePoller<'_>,
    inputs: &mut Inputs,
    context: &mut Context,
) -> Result<(), CliError> {
    let facts = reader.read_with_verdict(inputs, context).await.unwrap_or(last_poll);
    show(&facts, &assess(&facts), inputs, context)?;
    Ok(())
}

fn timeout_error(wanted: Phase, wait_timeout: Duration, unmet_condition: Option<String>) -> CliError {
    let message = match unmet_condition {
        Some(unmet_condition) => {
            format!("the migration is in phase {wanted}, but {unmet_condition} after {wait_timeout:?}")
        }
        None => format!("the migration did not reach phase {wanted} within {wait_timeout:?}"),
    };
    CliError::new(Kind::Condition, message).hint("wait longer with --timeout 30m")
}

fn name(phase: Option<Phase>) -> String {
    phase.map_or_else(|| "phase unknown".to_owned(), |phase| format!("phase {phase}"))
}
