//! One of the equal clusters of a case, with its user, its state and its journal.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::path::Path;
use std::process::{Command, Output, Stdio};
use std::time::Duration;

use serde_json::Value;

use super::cases::{Case, Probe};
use super::worker::Worker;
use crate::{User, environment, text, within, words};

/// Cluster id that the mock worker reports.
const CLUSTER_ID: &str = "KvMDy-tXRzWTRL0XmA24gg";
/// Time in which every broker learns of a change.
const PROPAGATION: Duration = Duration::from_secs(5);

/// Line that a probe has printed.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Fact {
    /// Names of the object, such as a topic and the key of its config.
    pub names: Vec<String>,
    pub line: String,
    /// Number of equal lines before this one.
    repetition: usize,
}

pub type State = BTreeSet<Fact>;

/// Describes the difference between two states.
pub fn difference(expected: &State, actual: &State) -> String {
    let lines = |from: &State, other: &State| {
        Vec::from_iter(from.difference(other).map(|fact| fact.line.replace('\t', " ")))
    };
    format!("{:?} instead of {:?}", lines(actual, expected), lines(expected, actual))
}

/// Cluster on which the command of a case can run.
pub struct Twin {
    pub user: User,
    pub worker: Worker,
    probes: Vec<Probe>,
}

impl Twin {
    /// Starts the cluster of the scene, and prepares the case.
    pub fn new(case: &Case) -> Self {
        let twin =
            Self { user: User::new(), worker: Worker::start(CLUSTER_ID), probes: case.scene.probes.clone() };
        twin.done(&format!("{}\n{}", case.scene.setup.join("\n"), case.preparation));
        twin
    }

    /// Returns the environment of the shell commands in `cases.txt`.
    pub fn variables(&self) -> Vec<(&'static str, OsString)> {
        let mut path = OsString::from(Path::new(env!("CARGO_BIN_EXE_kr")).parent().unwrap());
        path.push(":");
        path.push(std::env::var_os("PATH").unwrap_or_default());

        let mut variables = Vec::from(environment(self.user.home.path()));
        variables.extend([
            ("PATH", path),
            ("NO_COLOR", "1".into()),
            ("CLUSTER_ID", CLUSTER_ID.into()),
            ("WORKER", self.worker.url().into()),
            ("FIELDS", "-o tsv --no-headers --columns".into()),
        ]);
        variables
    }

    /// Runs shell commands in the home directory, until one fails.
    pub fn run(&self, script: &str) -> Output {
        self.shell(script).output().expect("sh runs")
    }

    /// Returns the process for [`Twin::run`].
    pub fn shell(&self, script: &str) -> Command {
        let mut shell = Command::new("sh");
        shell.args(["-ec", script]).env_clear().envs(self.variables()).current_dir(self.user.home.path());
        shell.stdin(Stdio::null());
        shell
    }

    /// Returns the standard output of shell commands, which must succeed.
    pub fn done(&self, script: &str) -> String {
        let output = self.run(script);
        assert!(output.status.success(), "{script}\n{}", text(&output.stderr));
        text(&output.stdout)
    }

    /// Returns the entries of the journal, oldest first.
    pub fn journal(&self) -> Vec<Value> {
        let document: Value = serde_json::from_str(&self.user.done(&words("journal --all -o json"))).unwrap();
        document["items"].as_array().expect("the value is a list").clone()
    }

    /// Returns the state once two readings agree.
    pub fn settled_state(&self) -> State {
        let mut state = self.read_state();
        let is_settled =
            within(PROPAGATION * 12, || std::mem::replace(&mut state, self.read_state()) == state);
        assert!(is_settled, "the state keeps changing: {state:?}");
        state
    }

    /// Returns the state as soon as it is the expected one, or else the last reading.
    pub fn state_after_waiting_for(&self, expected: &State) -> State {
        self.state_after_waiting_until(|state| state == expected)
    }

    /// Returns the state as soon as it meets a condition, or else the last reading.
    pub fn state_after_waiting_until(&self, is_expected: impl Fn(&State) -> bool) -> State {
        let mut state = State::new();
        within(PROPAGATION, || {
            state = self.read_state();
            is_expected(&state)
        });
        state
    }

    fn read_state(&self) -> State {
        let home = self.user.home.path().to_str().unwrap();
        let mut state = State::new();
        for probe in &self.probes {
            for line in self.done(&probe.line).replace(home, "~").lines() {
                let names = line.split('\t').take(probe.name_columns).map(str::to_owned).collect();
                let repetition = state.iter().filter(|fact| fact.line == line).count();
                state.insert(Fact { names, line: line.to_owned(), repetition });
            }
        }
        state
    }
}
