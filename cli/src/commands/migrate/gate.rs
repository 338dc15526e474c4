//! `kr migrate gate`: decides whether a step of a migration or a rollback, or its change to one node, is safe now.

use std::collections::{BTreeMap, BTreeSet};

use kr_kafka::finding::Severity;
use kr_migrate::checks::{Threshold, closes_gate};
use kr_migrate::phase::{
    self, Condition, Decision, Facts, Goal, IMPOSSIBLE_AFTERWARDS, Request, Subject, assess,
};
use kr_text::causes::with_causes;
use kr_text::list::comma_separated;

use super::answer::{finding_blocks, not_checked};
use super::finding::{Finding, SkippedChecks};
use super::inputs::InputArgs;
use super::runbook::script_step;
use super::state::StatePoller;
use super::verify::{ComparisonArgs, verify};
use crate::commands::prelude::*;
use crate::output::answer::{Answer, Block, sentence};
use crate::output::severity::severity_parser;

declare!("migrate gate", selects: Migration, needs: []);

const HELP: &str =
    "A condition that cannot be checked counts as failed. The check needs ZooKeeper, a broker and the controllers, and for
the last two phases the metadata log. It takes the same inputs as `kr migrate check` and names what it could not
check. With --properties, it checks the configuration of the nodes. With --logs, it also finds the faults that Kafka
writes only to the logs of its nodes. Findings do not close the gates of a rollback and of the clean-up.

The generated scripts ask with --node before every change. The answer is GO, DONE if the node needs no change, or NO-GO.
Add -v to list the conditions that hold, too.

Examples:
  kr migrate gate brokers migration
  kr migrate gate controllers --zookeeper zk1:2181/kafka -b b1:9092 --properties 'brokers/*'
  kr migrate gate brokers --zookeeper zk1:2181/kafka -b b1:9092 --controllers c1:9093 --properties 'brokers/*'
  kr migrate gate dual-write --zookeeper zk1:2181/kafka -b b1:9092 --controllers c1:9093
  kr migrate gate finalize --zk-data /data/zk --metadata-dir /data/meta -b b1:9092 --controllers c1:9093 --logs 'logs/*'
  kr migrate gate clean-up --zookeeper zk1:2181/kafka -b b1:9092 --controllers c1:9093
  kr migrate gate rollback-hybrid --node broker-1 --zookeeper zk1:2181/kafka -b b1:9092 --controllers c1:9093
  kr migrate gate rollback-handover --zookeeper zk1:2181/kafka -b b1:9092 --controllers c1:9093
  kr migrate gate rollback-zookeeper --without broker-3 --zookeeper zk1:2181/kafka -b b1:9092 --controllers c1:9093

Exit code 0 means go or done, 3 means no-go.";

/// Gates of a migration, named after their steps.
#[derive(Clone, Copy, Debug, ValueEnum)]
enum GateName {
    /// Before the controllers start for the first time
    Controllers,
    /// Before brokers restart in migration mode
    Brokers,
    /// Before brokers restart in KRaft mode
    DualWrite,
    /// Before the controllers leave the migration, after which there is no way back
    #[value(alias = "final")]
    Finalize,
    /// Before /controller and /migration are deleted after the migration
    CleanUp,
    /// Before KRaft brokers go back to migration mode
    RollbackHybrid,
    /// Before the controllers stop, so that a broker takes over
    RollbackHandover,
    /// Before brokers go back to ZooKeeper mode
    RollbackZookeeper,
}

impl From<GateName> for Goal {
    fn from(gate: GateName) -> Self {
        match gate {
            GateName::Controllers => Self::Controllers,
            GateName::Brokers => Self::Brokers,
            GateName::DualWrite => Self::DualWrite,
            GateName::Finalize => Self::Final,
            GateName::CleanUp => Self::CleanUp,
            GateName::RollbackHybrid => Self::BackToHybrid,
            GateName::RollbackHandover => Self::Handover,
            GateName::RollbackZookeeper => Self::BackToZooKeeper,
        }
    }
}

/// Arguments of a gate.
#[derive(Debug, Args)]
#[command(after_help = HELP)]
pub struct GateArgs {
    /// Step to check
    #[arg(value_enum, value_name = "GATE")]
    gate: GateName,
    #[command(flatten)]
    pub(super) inputs: InputArgs,
    /// Close the gate if a finding has at least this severity [default: error until the migration begins, then blocker]
    #[arg(long, value_parser = severity_parser(), value_name = "SEVERITY")]
    fail_on: Option<Severity>,
    /// Decide on one change of the step: broker-ID, controller-ID@HOST:PORT, /controller or /migration
    #[arg(long, value_name = "NAME", add = Names::NODES)]
    node: Option<Subject>,
    /// Roll back without these lost nodes, such as broker-3,controller-3001
    #[arg(long, value_name = "NAMES", value_delimiter = ',', add = Names::FreeText)]
    without: Vec<Subject>,
    /// Continue although ZooKeeper lacks changes of the controllers: a rollback loses them
    #[arg(long = "unsafe")]
    is_unsafe: bool,
}

impl GateArgs {
    /// Returns the question to the gate, or an error if an option does not apply to it.
    fn request(&self) -> Result<Request, CliError> {
        let goal = Goal::from(self.gate);
        let name = goal.name();
        let is_znode = |node: &Subject| matches!(node, Subject::ControllerNode | Subject::MigrationNode);
        if let Some(node) = self.node.as_ref().filter(|node| !goal.changes(node)) {
            return Err(CliError::usage(format!("the step {name} does not change {node}")));
        }
        if (!self.without.is_empty() && !goal.is_rollback()) || self.without.iter().any(is_znode) {
            return Err(CliError::usage("--without applies only to brokers and controllers in a rollback"));
        }
        if self.is_unsafe && !matches!(goal, Goal::DualWrite | Goal::Final | Goal::Handover) {
            return Err(CliError::usage(
                "--unsafe applies only to dual-write, finalize and rollback-handover",
            ));
        }
        if self.fail_on.is_some() && goal.last_step().is_none() {
            return Err(CliError::usage(format!(
                "--fail-on does not apply to the gate {name}, which findings never block"
            )));
        }

        Ok(Request {
            goal,
            subject: self.node.clone(),
            fail_on: self.fail_on,
            without: self.without.clone(),
            is_unsafe: self.is_unsafe,
        })
    }
}

/// Result of a gate.
#[derive(Debug, Serialize, JsonSchema)]
struct Gate {
    /// True if the migration can proceed.
    is_go: bool,
    /// True if the node of `--node` needs no change.
    is_done: bool,
    /// Phase that the gate leads to.
    phase: &'static str,
    conditions: Vec<Condition>,
    /// The active controller, which is restarted last; null when it is not known.
    active_controller: Option<i32>,
    /// Actions that are impossible afterwards.
    impossible_afterwards: Vec<&'static str>,
    /// Findings of the checks that close the gate, and all errors.
    findings: Vec<Finding>,
    /// Checks whose input was not given.
    skipped: Vec<SkippedChecks>,
    #[serde(skip)]
    verdict: String,
}

impl Gate {
    /// Combines a decision with the results of the checks.
    fn of(decision: Decision, request: &Request, facts: &Facts) -> Self {
        let goal = request.goal;
        let verdict = decision.verdict(request);

        let mut gate = Self {
            is_go: decision.answer == phase::Answer::Go,
            is_done: decision.answer == phase::Answer::Done,
            phase: goal.phase().name(),
            conditions: decision.conditions,
            active_controller: decision.active_controller,
            impossible_afterwards: if goal == Goal::Final {
                IMPOSSIBLE_AFTERWARDS.to_vec()
            } else {
                Vec::new()
            },
            findings: Vec::new(),
            skipped: Vec::new(),
            verdict,
        };
        // The results of the checks count up to the last step of the goal. Errors are listed even if they close no gate.
        if let (Some(checks), Some(Threshold { severity, last_step })) =
            (&facts.verdict, request.threshold(facts))
        {
            let min_severity = severity.min(Severity::Error);
            gate.findings = checks.at_least(min_severity, last_step).map(Finding::from).collect();
            gate.skipped = SkippedChecks::of(checks, last_step);
        }
        gate
    }

    /// Returns the verdict with its reasons. Scripts read the only line that starts with `GO`, `DONE` or `NO-GO`.
    fn answer(&self, request: &Request, facts: &Facts, is_detailed: bool) -> Answer {
        let style = if self.is_go || self.is_done { TextStyle::Good } else { TextStyle::Bad };
        let mut answer = Answer::new(style, &self.verdict);
        answer.blocks.extend(
            self.conditions_with(Some(false)).map(|failed| condition_block("Failed", TextStyle::Bad, failed)),
        );

        if let (Some(checks), Some(Threshold { severity, last_step })) =
            (&facts.verdict, request.threshold(facts))
        {
            let findings = checks.at_least(severity.min(Severity::Error), last_step);
            let (closing, others): (Vec<_>, Vec<_>) =
                findings.partition(|finding| closes_gate(finding.check.id, finding.severity(), severity));
            if !others.is_empty() {
                let ids =
                    comma_separated(others.iter().map(|finding| finding.check.id).collect::<BTreeSet<_>>());
                answer.remarks.push(format!("Errors of {ids} do not close this gate."));
            }
            answer.blocks.extend(finding_blocks(closing.into_iter().chain(others), is_detailed));
            answer.not_checked = not_checked(checks, last_step, is_detailed);
        }

        answer.blocks.extend(self.unknown_blocks());
        if is_detailed {
            answer.blocks.extend(
                self.conditions_with(Some(true))
                    .map(|passed| condition_block("Passed", TextStyle::Good, passed)),
            );
        }

        if !self.impossible_afterwards.is_empty() {
            let title = "Once a controller without the migration flag is active, these are impossible:";
            let mut block = Block::new("Caution", TextStyle::Warning, title, None);
            self.impossible_afterwards.iter().for_each(|what| block.push_text(format!("- {what}")));
            answer.blocks.push(block);
        }
        answer
    }

    fn conditions_with(&self, holds: Option<bool>) -> impl Iterator<Item = &Condition> {
        self.conditions.iter().filter(move |condition| condition.holds == holds)
    }

    /// Returns one block for each reason why conditions could not be checked.
    fn unknown_blocks(&self) -> impl Iterator<Item = Block> {
        let mut by_reason = BTreeMap::new();
        for Condition { check, what, seen, .. } in self.conditions_with(None) {
            let title = sentence(&format!("not checked, which counts as failed ({seen}):"));
            let block =
                by_reason.entry(seen).or_insert_with(|| Block::new("Unknown", TextStyle::Bad, &title, None));
            block.push_text(format!("- {what}  [{check}]"));
        }
        by_reason.into_values()
    }
}

fn condition_block(label: &str, style: TextStyle, condition: &Condition) -> Block {
    let mut block =
        Block::new(label, style, &format!("Required: {}.", condition.what), Some(condition.check));
    block.push_sentence(&format!("found: {}", condition.seen));
    block
}

impl Item for Gate {
    const KIND: &'static str = "kr.migrate.gate/v2";

    fn write(items: &[Self], page: &mut Page) {
        for gate in items {
            let table = Table::of_items(
                &gate.conditions,
                &[
                    ("CHECK", |row| Cell::text(row.check)),
                    ("MUST HOLD", |row| Cell::text(row.what)),
                    ("HOLDS", |row| match row.holds {
                        Some(true) => Cell::text("yes").styled(TextStyle::Good),
                        Some(false) => Cell::text("no").styled(TextStyle::Bad),
                        None => Cell::text("unknown").styled(TextStyle::Bad),
                    }),
                    ("SEEN", |row| Cell::text(&row.seen)),
                ],
            );
            page.table(&table);
            page.gap();
            page.line(&gate.verdict);
        }
    }

    fn name(&self) -> String {
        match (self.is_go, self.is_done) {
            (true, _) => "go",
            (_, true) => "done",
            _ => "no-go",
        }
        .to_owned()
    }
}

published!(Gate, "migrate gate");

/// Runs `kr migrate gate`. Exits with [`Exit::CONDITION`] unless the step is safe or already done.
pub async fn run(args: &GateArgs, context: &mut Context) -> Result<Exit, CliError> {
    let request = args.request()?;
    let mut facts = read_facts(args, &request, context).await?;

    let assessment = assess(&facts);
    let mut decision = phase::gate(&facts, &assessment, &request);
    // The metadata is compared only if a condition asks for it. The gate then decides again.
    if decision.conditions.iter().any(Condition::needs_comparison) {
        facts.comparison = compare(args, &facts, context).await;
        decision = phase::gate(&facts, &assessment, &request);
    }

    let gate = Gate::of(decision, &request, &facts);
    let is_open = gate.is_go || gate.is_done;
    let mut answer = gate.answer(&request, &facts, context.wants_details());
    answer.next = match &args.inputs.open_folder {
        // A script asks about single nodes, and gives its own advice.
        _ if request.subject.is_some() => None,
        _ if !is_open => Some("solve these problems, then run this command again".to_owned()),
        Some(open) if gate.is_go => Some(script_step(&open.folder.path, request.goal)),
        _ => None,
    };

    let exit = context.show_answer(&Report::of(vec![gate]), &answer)?;
    Ok(if is_open { exit } else { Exit::CONDITION })
}

/// Reads the state of the migration, and runs the checks. Fails if ZooKeeper does not respond.
async fn read_facts(args: &GateArgs, request: &Request, context: &mut Context) -> Result<Facts, CliError> {
    let mut inputs = args.inputs.read_without_cluster_state(context).await?;
    inputs.is_finalizing = request.goal == Goal::Final;

    let mut reader = StatePoller::from_inputs(&args.inputs);
    // No leaders are elected during the handover, so its changes do not wait for all of ZooKeeper to be read.
    let facts = match (request.goal, &request.subject) {
        (Goal::Handover, Some(_)) => reader.read_phase(context).await?,
        _ => reader.read_with_verdict(&mut inputs, context).await?,
    };
    // Free the memory, because the comparison reads both sides again.
    drop(inputs);

    let outage = reader.outage.take();
    reader.close().await;
    if let Some(outage) = outage {
        return Err(outage);
    }
    Ok(facts)
}

/// Compares all sides, if ZooKeeper and the metadata log can be read. Returns true if they are equal, and a summary.
async fn compare(args: &GateArgs, facts: &Facts, context: &mut Context) -> Option<(bool, String)> {
    facts.zookeeper.as_ref().and(facts.log.as_ref())?;
    let InputArgs { source, target, metadata, .. } = &args.inputs;
    // A broker without metadata differs in everything, which would hide whether ZooKeeper is complete.
    let with_brokers = !facts.nodes.iter().any(phase::Node::lacks_metadata);
    Some(match verify(&ComparisonArgs { source, target, metadata, with_brokers }, context).await {
        Ok(verification) => (verification.is_equal(), verification.summary()),
        Err(error) => (false, with_causes(&error)),
    })
}
