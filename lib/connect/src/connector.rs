//! A connector as a worker reports it, and its true state, which follows from its tasks.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::undo::TargetState;
use kr_maps::CollectMap;
use serde::{Deserialize, Serialize};

use crate::config::Config;
use crate::trace::{is_failed_conversion, root_cause};

kr_text::named_enum! {
    /// State of a connector with all its tasks.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
    pub enum State {
        /// The connector and all its tasks run.
        Running = "running",
        /// The connector or one of its tasks has failed.
        Failed = "failed",
        /// The connector and all its tasks are paused.
        Paused = "paused",
        /// The connector is stopped, and has no tasks.
        Stopped = "stopped",
        /// No worker runs the connector, or one of its tasks.
        Unassigned = "unassigned",
        /// The connector runs without tasks: it is new, or has found nothing to copy.
        NoTasks = "no-tasks",
        /// The connector or its tasks are restarting, pausing, resuming or stopping.
        Changing = "changing",
    }
    /// Returns the name in output.
    pub fn name;
}

/// The connector itself, or one of its tasks, on a worker.
#[derive(Clone, Debug, Deserialize)]
pub struct Instance {
    /// Number of the task; `None` for the connector itself.
    pub id: Option<i32>,
    /// State as the worker names it, such as `RUNNING`.
    pub state: String,
    /// Address of its worker.
    #[serde(rename = "worker_id")]
    pub worker: Option<String>,
    /// Stack trace of a failure.
    trace: Option<String>,
}

impl Instance {
    /// Returns true if it has failed. Connect never restarts it then.
    pub fn has_failed(&self) -> bool {
        self.state == "FAILED"
    }
}

/// Response to `GET /connectors/NAME`.
#[derive(Default, Deserialize)]
pub(crate) struct Info {
    pub config: BTreeMap<String, Option<String>>,
    #[serde(rename = "type")]
    kind: Option<String>,
}

/// Response to `GET /connectors/NAME/status`.
#[derive(Deserialize)]
pub(crate) struct Status {
    connector: Instance,
    tasks: Vec<Instance>,
}

/// Both responses. Either can be missing while a connector is created or deleted.
#[derive(Deserialize)]
pub(crate) struct Expanded {
    pub info: Option<Info>,
    pub status: Option<Status>,
}

impl Expanded {
    /// Returns the name in the config, which a worker always adds.
    pub(crate) fn name(&self) -> String {
        self.info.as_ref().and_then(|info| info.config.get("name")?.clone()).unwrap_or_default()
    }
}

/// Connector with its config and its tasks.
#[derive(Clone, Debug)]
pub struct Connector {
    /// Name.
    pub name: String,
    /// `source`, `sink`, or `unknown` if the worker lacks the plugin.
    pub kind: String,
    /// Config.
    pub config: Config,
    /// The connector itself, which only starts the tasks.
    pub instance: Instance,
    /// Tasks by number.
    pub tasks: Vec<Instance>,
}

/// Facts about a connector that lists and the diagnosis need. Recordings of the screen store them by name.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Summary {
    /// Name.
    pub name: String,
    /// `source`, `sink` or `unknown`.
    pub kind: String,
    /// Class of its plugin.
    pub class: String,
    /// True state.
    pub state: State,
    /// State that it is meant to have, as far as the worker shows it.
    pub target: TargetState,
    /// True if the worker does not show that state, because the connector itself has failed, restarts or has no worker.
    #[serde(skip)]
    pub is_target_unknown: bool,
    /// True if the connector itself has failed.
    pub has_failed_itself: bool,
    /// Number of its tasks.
    pub tasks: usize,
    /// Number of those that run.
    pub running_tasks: usize,
    /// Numbers of those that have failed.
    pub failed_tasks: Vec<i32>,
    /// First line of the root cause of the first failure. It can quote a record, so it is not recorded.
    #[serde(skip)]
    pub cause: Option<String>,
    /// True if that failure is a record that the converter of a sink cannot read.
    pub has_unreadable_record: bool,
    /// Workers of the connector and its tasks.
    pub workers: BTreeSet<String>,
    /// Consumer group of a sink.
    pub group: Option<String>,
    /// Topics that its config names.
    pub topics: Vec<String>,
}

impl Connector {
    pub(crate) fn new(name: String, Expanded { info, status }: Expanded) -> Self {
        let Info { config, kind } = info.unwrap_or_default();
        let values = config.into_iter().filter_map(|(key, value)| Some((key, value?)));

        let without_worker = Instance { id: None, state: "UNASSIGNED".to_owned(), worker: None, trace: None };
        let Status { connector, mut tasks } =
            status.unwrap_or(Status { connector: without_worker, tasks: Vec::new() });
        tasks.sort_unstable_by_key(|task| task.id);

        Self {
            name,
            kind: kind.unwrap_or_else(|| "unknown".to_owned()),
            config: Config::new(values.collect_map()),
            instance: connector,
            tasks,
        }
    }

    /// Returns the connector itself, then its tasks.
    pub fn instances(&self) -> impl Iterator<Item = &Instance> {
        std::iter::once(&self.instance).chain(&self.tasks)
    }

    /// Returns the stack trace of a failed instance, without secrets.
    pub fn trace_of(&self, instance: &Instance) -> Option<String> {
        instance.trace.as_deref().map(|trace| self.config.mask_in(trace))
    }

    /// Returns the true state. A worker calls a connector RUNNING even if all its tasks have failed.
    pub fn state(&self) -> State {
        let any = |state: &str| self.instances().any(|instance| instance.state == state);
        let all = |state: &str| self.instances().all(|instance| instance.state == state);
        if self.instance.state == "STOPPED" {
            // A worker can report the end of a task after the leader has removed it, and that status stays.
            if self.tasks.iter().all(|task| task.state == "UNASSIGNED") {
                State::Stopped
            } else {
                State::Changing
            }
        } else if any("FAILED") {
            State::Failed
        } else if any("UNASSIGNED") {
            State::Unassigned
        } else if all("PAUSED") {
            State::Paused
        } else if !all("RUNNING") {
            State::Changing
        } else if self.tasks.is_empty() {
            State::NoTasks
        } else {
            State::Running
        }
    }

    /// Returns the state that the connector is meant to have. That of a failed one is not shown, and counts as running.
    pub fn target(&self) -> TargetState {
        match self.instance.state.as_str() {
            "PAUSED" => TargetState::Paused,
            "STOPPED" => TargetState::Stopped,
            _ => TargetState::Running,
        }
    }

    /// Returns the facts without the config and the traces.
    pub fn summary(&self) -> Summary {
        let first_trace = self
            .instances()
            .filter(|instance| instance.has_failed())
            .find_map(|instance| self.trace_of(instance));
        let own_group = self.config.get("consumer.override.group.id").filter(|group| !group.is_empty());
        let topics = self.config.get("topics").or_else(|| self.config.get("topic")).unwrap_or_default();

        Summary {
            name: self.name.clone(),
            kind: self.kind.clone(),
            class: self.config.class().to_owned(),
            state: self.state(),
            target: self.target(),
            is_target_unknown: !self.instance.state.eq_ignore_ascii_case(self.target().name()),
            has_failed_itself: self.instance.has_failed(),
            tasks: self.tasks.len(),
            running_tasks: self.tasks.iter().filter(|task| task.state == "RUNNING").count(),
            failed_tasks: self
                .tasks
                .iter()
                .filter(|task| task.has_failed())
                .filter_map(|task| task.id)
                .collect(),
            cause: first_trace.as_deref().map(root_cause),
            has_unreadable_record: self.kind == "sink"
                && first_trace.as_deref().is_some_and(is_failed_conversion),
            workers: self.instances().filter_map(|instance| instance.worker.clone()).collect(),
            group: (self.kind == "sink")
                .then(|| own_group.unwrap_or_else(|| format!("connect-{}", self.name))),
            topics: topics
                .split(',')
                .map(str::trim)
                .filter(|topic| !topic.is_empty())
                .map(str::to_owned)
                .collect(),
        }
    }
}

impl Summary {
    /// Returns the state that the connector is meant to have, if the worker shows it.
    pub fn known_target(&self) -> Option<TargetState> {
        (!self.is_target_unknown).then_some(self.target)
    }

    /// Names the parts that have failed, such as `2 of 3 tasks`. Empty if there is none.
    pub fn failed_parts(&self) -> String {
        let tasks = match self.failed_tasks.as_slice() {
            [] => None,
            [only] if self.tasks == 1 => Some(format!("task {only}")),
            failed => Some(format!("{} of {} tasks", failed.len(), self.tasks)),
        };
        let itself = self.has_failed_itself.then(|| "the connector itself".to_owned());
        itself.into_iter().chain(tasks).collect::<Vec<_>>().join(" and ")
    }

    /// Describes the state, with the cause of a failure.
    pub fn describe(&self) -> String {
        match (self.state, &self.cause) {
            (State::Failed, Some(cause)) => format!("{} failed: {cause}", self.failed_parts()),
            (State::Failed, None) => format!("{} failed", self.failed_parts()),
            (State::NoTasks, _) => "it runs without tasks".to_owned(),
            (state, _) => format!("it is {}", state.name()),
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn connector(own: &str, tasks: &[&str]) -> Connector {
        let tasks: Vec<_> = (0..).zip(tasks).map(|(id, state)| json!({"id": id, "state": state})).collect();
        let expanded = json!({"status": {"connector": {"state": own}, "tasks": tasks}});
        Connector::new("a".to_owned(), serde_json::from_value(expanded).unwrap())
    }

    #[test]
    fn target_is_known_only_from_the_connector_itself() {
        for (own, target) in [
            ("RUNNING", Some(TargetState::Running)),
            ("PAUSED", Some(TargetState::Paused)),
            ("FAILED", None),
            ("UNASSIGNED", None),
        ] {
            assert_eq!(connector(own, &["UNASSIGNED", "FAILED"]).summary().known_target(), target, "{own}");
        }
    }

    #[test]
    fn state_follows_from_the_tasks() {
        for (own, tasks, state) in [
            ("RUNNING", &["RUNNING", "RUNNING"][..], State::Running),
            ("RUNNING", &["RUNNING", "FAILED"], State::Failed),
            ("FAILED", &["RUNNING"], State::Failed),
            ("PAUSED", &["FAILED"], State::Failed),
            ("RUNNING", &["UNASSIGNED", "RUNNING"], State::Unassigned),
            ("RUNNING", &[], State::NoTasks),
            ("RUNNING", &["RESTARTING"], State::Changing),
            ("PAUSED", &["RUNNING"], State::Changing),
            ("PAUSED", &["PAUSED"], State::Paused),
            ("STOPPED", &["FAILED"], State::Changing),
            ("STOPPED", &[], State::Stopped),
            ("STOPPED", &["UNASSIGNED"], State::Stopped),
        ] {
            assert_eq!(connector(own, tasks).state(), state, "{own} {tasks:?}");
        }
    }
}
