//! Runs every step of both scripts in every state that steps can reach, with the real gates and a model of the cluster.
//!
//! The scripts keep no state, so an interruption leaves nothing but the cluster as it was after some change. Each of
//! these states is therefore a starting point for all steps again.
#![expect(clippy::print_stdout, reason = "a failure shows its step and state")]

use std::io::{BufRead as _, BufReader, Write as _};
use std::process::{Command, Stdio};

use kr_kafka::finding::{Severity, Symptom};
use kr_test_support::sample::{runs_all_cases, sample};

use super::cluster::{BrokerMode, SimulatedCluster};
use super::*;
use crate::checks::{self, Finding, Verdict};
use crate::phase::{Answer, Request, assess, gate, unmet_condition};
use crate::source::log_facts::Migration;

/// Functions that send their calls to the test, and return its answer: an exit code and a line of output.
const FUNCTIONS: &str = r#"
    exec 3>&1 4<&0 >/dev/null 2>&1
    WAIT_MINUTES=0
    call() { echo "$*" >&3; read -r status output <&4; echo "$output"; return "$status"; }
    for name in kr put start stop restart format archive zk; do eval "$name() { call $name \"\$@\"; }"; done
    for name in show_problems fetch probe require_running; do eval "$name() { :; }"; done
"#;

const FORWARD: [&str; 6] = ["zookeeper", "controllers", "brokers", "dual-write", "final", "clean-up"];
const BACK: [&str; 3] = ["1", "2", "3"];

/// Size of the sample. Each round chooses among the states that the previous one has discovered.
const SAMPLED_ROUNDS: usize = 3;
const STATES_PER_ROUND: usize = 2;

/// Run of one step.
#[derive(Clone)]
struct Run {
    cluster: SimulatedCluster,
    /// State after each change.
    states: Vec<SimulatedCluster>,
    /// Node and path of the last `put`.
    installed: (String, String),
    /// Node that the last gate has allowed to change.
    allowed: String,
    is_success: bool,
}

impl Run {
    fn of(script: &str, step: &str, cluster: SimulatedCluster) -> Self {
        let directory = tempfile::tempdir().expect("a temporary directory");
        let mut shell = Command::new("sh");
        shell
            .args(["-c", script, "sh", step])
            .current_dir(&directory)
            .env_clear()
            .env("PATH", std::env::var_os("PATH").unwrap_or_default());
        let mut shell = shell.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().expect("there is a shell");
        let mut answers = shell.stdin.take().expect("it is piped");
        let (installed, allowed) = Default::default();
        let mut run = Self { cluster, states: Vec::new(), installed, allowed, is_success: false };
        println!("step {step} in {cluster:?}");
        for line in BufReader::new(shell.stdout.take().expect("it is piped")).lines() {
            let (code, output) = run.call(&line.expect("text").split(' ').collect::<Vec<_>>());
            writeln!(answers, "{code} {output}").expect("the script waits for the answer");
            run.states.push(run.cluster);
        }
        run.states.dedup();
        run.is_success = shell.wait().expect("it was started").success();
        run
    }

    fn call(&mut self, words: &[&str]) -> (u8, String) {
        let holds = |holds: bool| (if holds { 0 } else { 3 }, String::new());
        let facts = self.cluster.facts();
        match words {
            ["kr", "migrate", "gate", name, rest @ ..] => {
                let goal = Goal::ALL.into_iter().find(|goal| goal.name() == *name).expect("a gate");
                let subject = (rest[0] == "--node").then(|| rest[1].parse().expect("a node"));
                assert!(subject.as_ref().is_none_or(|subject| goal.changes(subject)));
                let request = Request { subject, ..Request::new(goal) };
                let decision = gate(&facts, &assess(&facts), &request);
                let allowed = request.subject.as_ref().filter(|_| decision.answer == Answer::Go);
                self.allowed = allowed.map(ToString::to_string).unwrap_or_default();
                (holds(matches!(decision.answer, Answer::Go | Answer::Done)).0, decision.verdict(&request))
            }
            ["kr", "migrate", "status", "--wait", phase, ..] => {
                self.cluster.finish_copy();
                let (facts, phase) = (self.cluster.facts(), phase.parse().expect("a phase"));
                holds(assess(&facts).phase == Some(phase) && unmet_condition(phase, &facts).is_none())
            }
            ["kr", "wait", "--for", "isr-full", ..] => {
                holds(self.cluster.brokers.iter().all(|one| !one.is_down))
            }
            ["kr", "wait", "--for", "quorum", ..] => holds(self.cluster.running_controllers() == 3),
            ["kr", "quorum", ..] => {
                self.cluster.leader.map_or(holds(false), |index| (0, (3001 + index).to_string()))
            }
            ["kr", "migrate", "check" | "dry-run" | "verify" | "rollback", ..] | ["zk", "get", ..] => {
                holds(true)
            }
            ["zk", "delete", path] => {
                assert_eq!(*path, self.allowed, "no gate has allowed the change");
                self.cluster.delete(path);
                holds(true)
            }
            [verb, node, rest @ ..] => {
                assert_eq!(*node, self.allowed, "no gate has allowed to {verb}");
                holds(self.change(verb, node, rest))
            }
            _ => panic!("unknown call {words:?}"),
        }
    }

    fn change(&mut self, verb: &str, node: &str, rest: &[&str]) -> bool {
        let index = node[node.len() - 1..].parse::<usize>().expect("an id") - 1;
        assert!(!["start", "restart"].contains(&verb) || self.installed.0 == node, "{node} has an old file");
        match (verb, self.installed.1.get(2..3)) {
            ("put", _) => self.installed = (node.to_owned(), rest[1].to_owned()),
            ("format", _) => return self.cluster.format(index),
            ("archive", _) => self.cluster.archive(index),
            ("stop", _) => self.cluster.stop_controller(index),
            ("start", Some("B")) => self.cluster.start_controller(index, false),
            ("restart", Some("G")) => {
                self.cluster.stop_to_finalize(index);
                self.states.push(self.cluster);
                self.cluster.start_controller(index, true);
            }
            ("restart", Some(phase @ ("A" | "C" | "F"))) => {
                let mode = match phase {
                    "A" => BrokerMode::ZooKeeper,
                    "C" => BrokerMode::Migration,
                    _ => BrokerMode::Kraft,
                };
                self.cluster.stop_broker(index, mode);
                self.states.push(self.cluster);
                self.cluster.start_broker(index, mode);
            }
            other => panic!("unknown change {other:?}"),
        }
        true
    }
}

/// Returns both scripts, with the functions of this test.
fn scripts() -> [String; 2] {
    let broker = |id| {
        let text = format!(
            "broker.id={id}\nadvertised.listeners=PLAINTEXT://b{id}:9092\nzookeeper.connect=zk:2181\n"
        );
        Properties::parse(format!("b{id}.properties"), text.as_bytes())
    };
    let controllers = (3001..=3003).map(|id| format!("{id}@c{id}:9093").parse().expect("a voter")).collect();
    let options = ConfigOptions { version: "3.9".to_owned(), controllers, ..ConfigOptions::default() };
    let files = files(&[broker(1), broker(2)], &options, &Mask::default()).expect("files");
    let cluster = cluster_of(&files, None);
    [plan(&cluster), rollback(&cluster, Stage::Kraft).expect("there is a way back")]
        .map(|runbook| text::script(&runbook).replace("case ${1:-} in", &format!("{FUNCTIONS}\ncase $1 in")))
}

/// Search through the states that steps can reach.
struct StateSearch {
    forward: String,
    back: String,
    /// States in the order of their discovery.
    states: Vec<SimulatedCluster>,
    runs: Vec<(SimulatedCluster, &'static str, Run)>,
}

impl StateSearch {
    fn new() -> Self {
        let [forward, back] = scripts();
        Self { forward, back, states: vec![SimulatedCluster::default()], runs: Vec::new() }
    }

    /// Runs a step in a state, or returns the earlier run.
    fn run(&mut self, state: SimulatedCluster, step: &'static str) -> Run {
        if let Some((.., run)) = self.runs.iter().find(|(start, name, _)| *start == state && *name == step) {
            return run.clone();
        }

        let script = if BACK.contains(&step) { &self.back } else { &self.forward };
        let run = Run::of(script, step, state);
        for reached in &run.states {
            if !self.states.contains(reached) {
                self.states.push(*reached);
            }
        }
        self.runs.push((state, step, run.clone()));
        run
    }

    /// Returns the state after these steps, or `None` if one fails.
    fn finish(&mut self, steps: &[&'static str], state: SimulatedCluster) -> Option<SimulatedCluster> {
        steps.iter().copied().try_fold(state, |state, step| {
            let run = self.run(state, step);
            run.is_success.then_some(run.cluster)
        })
    }

    /// Checks every step with its interruptions, and the rollback.
    fn check(&mut self, state: SimulatedCluster) {
        for step in FORWARD.into_iter().chain(BACK) {
            let run = self.run(state, step);
            if !run.is_success {
                continue;
            }
            for interrupted in &run.states {
                let again = self.run(*interrupted, step);
                assert!(again.is_success, "step {step} does not continue in {interrupted:?}");
                assert_eq!(again.cluster.brokers, run.cluster.brokers);
            }
        }

        let expected = (!state.is_finalizing()).then_some(self.states[0]);
        assert_eq!(self.finish(&BACK, state), expected, "rollback from {state:?}");
    }
}

#[test]
fn every_step_in_every_state_does_no_harm_and_continues_after_any_interruption() {
    let mut search = StateSearch::new();
    let end = search.finish(&FORWARD, SimulatedCluster::default()).expect("the migration completes");
    assert_eq!((end.log, end.is_taken_over, end.offset), (Some(Migration::Post), false, None));

    let rounds = if runs_all_cases() { usize::MAX } else { SAMPLED_ROUNDS };
    let mut known = 0;
    for _ in 0..rounds {
        let discovered = search.states[known..].to_vec();
        if discovered.is_empty() {
            break;
        }
        known = search.states.len();
        for state in sample("states of a migration", STATES_PER_ROUND, discovered) {
            search.check(state);
        }
    }

    for phase in Phase::ALL {
        assert!(
            search.states.iter().any(|state| assess(&state.facts()).phase == Some(phase)),
            "{phase} was not reached"
        );
    }
}

#[test]
fn planned_states_of_a_rollback_are_described_as_planned() {
    let mut cluster = SimulatedCluster::default();
    let facts = cluster.facts();
    let subject = Some("controller-3001@c3001:9093".parse().expect("a node"));
    let request = Request { subject, ..Request::new(Goal::BackToZooKeeper) };
    assert_eq!(gate(&facts, &assess(&facts), &request).verdict(&request), "GO: controller-3001 is next");
    cluster.brokers[0].mode = BrokerMode::Migration;
    assert_eq!(assess(&cluster.facts()).next_goal, Some(Goal::BackToZooKeeper));
    cluster.brokers[0].is_down = true;
    let troubles = assess(&cluster.facts()).troubles;
    assert_eq!((troubles[0].check, troubles[0].urgency.name()), ("T04", "notice"));
}

#[test]
fn started_controllers_that_never_answer_are_a_problem() {
    let mut cluster = SimulatedCluster::default();
    assert_eq!(assess(&cluster.facts()).next_goal, Some(Goal::Controllers));
    cluster.offset = Some(-1);
    let assessment = assess(&cluster.facts());
    assert_eq!((assessment.troubles[0].check, assessment.next_goal), ("M06", None));
}

#[test]
fn broker_that_does_not_report_its_settings_closes_the_gate() {
    let check = checks::all().find(|check| check.id == checks::NOT_COMPARED).expect("it exists");
    for (severity, answer) in [(Severity::Warning, Answer::Go), (Severity::Error, Answer::Wait)] {
        let findings =
            vec![Finding { check, symptom: Symptom::of("broker 1", "").at(severity), waived: None }];
        let mut facts = SimulatedCluster::default().facts();
        facts.verdict = Some(Verdict { findings, ..Verdict::default() });
        assert_eq!(gate(&facts, &assess(&facts), &Request::new(Goal::Controllers)).answer, answer);
    }
}
