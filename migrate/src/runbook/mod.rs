//! Runbooks for a specific cluster: the steps in order, each with its expected result.
//!
//! ```text
//!  config::Files ─┬─► plan: a step for each phase  each with commands, signals, a gate and the way back
//!  model::Model ──┴─► rollback: from any step     in an order that loses nothing, with the controller epoch fix
//! ```
//! Commands are only generated here, never run. All output formats ([`text`]) contain the same steps.

use kr_kafka::listener::Listener;
use kr_text::shell::quoted;
use schemars::JsonSchema;
use serde::Serialize;

use self::guide::{Guide, Role};
use crate::config::{File, Files, Stage, normalized_host};
use crate::model::Model;
use crate::phase::Goal;
use crate::timeline::{self, Phase};

mod access;
mod compose;
mod guide;
mod lost;
mod machines;
mod old_data;
mod old_folders;
mod plan;
mod playbook;
mod post;
mod rollback;
mod route;
mod service;
mod shell;
pub mod text;
mod upgrade;

pub use access::{Access, BrokerAccess, Variables, ZooKeeperAccess};
pub use guide::GuideLine;
pub use lost::{Lost, only_in_kraft};
pub use machines::{ControllerPaths, Layout, Machines};
pub use old_data::old_data;
pub use old_folders::has_only_old_folders;
pub use plan::{estimated_minutes, plan};
pub use playbook::playbook;
pub use post::{CleanupStep, left, without_image_settings};
pub use rollback::{Impossible, needed_epoch, reached, rollback};
pub use route::{
    Route, RoutePosition, UpgradeStep, is_zookeeper_unpublished, unreachable_zookeeper_advice,
    zookeeper_on_host,
};
pub use service::controller_services;
pub use upgrade::Upgrade;

const PLAN_TITLE: &str = "From ZooKeeper to KRaft";
const ROLLBACK_TITLE: &str = "Back to ZooKeeper";

/// Returns the title of a runbook that was written as Markdown, as a script or as a playbook.
pub fn title_of(text: &str) -> Option<&'static str> {
    let start = text.lines().take(2).collect::<Vec<_>>().join("\n");
    let is_title = |title: &&str| {
        text.lines().next() == Some(&format!("# {title}"))
            || start.contains("Run one step at a time: ") && start.contains(title)
    };
    [PLAN_TITLE, ROLLBACK_TITLE].into_iter().find(is_title)
}

/// Minutes that a node needs to stop and to start again, without its logs.
const RESTART_MINUTES: usize = 3;
/// Partitions on a broker that make a restart a minute longer.
const PARTITIONS_PER_MINUTE: usize = 2_000;
/// Conservative estimate of the partitions copied per minute.
const COPIED_PER_MINUTE: usize = 20_000;
/// Maximum number of nodes whose ids the description of a step lists.
const LISTED_NODES: usize = 9;

/// Action in a step: a note or a command.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Instruction {
    /// Instruction or remark; null for commands.
    pub note: Option<String>,
    /// A command. Its first word is a function of the script, such as `set_up`, `roll` or `wait_in_sync`.
    pub command: Option<String>,
    /// Changes of the node's settings; secrets are masked.
    pub diff: Option<String>,
    #[serde(skip)]
    role: Role,
}

/// A step.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, JsonSchema)]
#[schemars(rename = "RunbookStepRow")]
pub struct Step {
    /// Argument of the script: the phase that the step leads to, `clean-up`, `final-file`, or a number in a rollback.
    #[serde(rename = "phase")]
    pub name: String,
    /// Letter of the phase that the step leads to.
    #[serde(skip)]
    pub letter: Option<char>,
    /// Name and letter of the phase, or a number.
    #[serde(skip)]
    pub label: String,
    /// Name in the script of a prepared folder, if it can differ from `name`.
    #[serde(skip)]
    pub name_in_folder: Option<&'static str>,
    pub title: String,
    /// Estimated duration; null if it depends on the operator.
    pub minutes: Option<usize>,
    /// Problems that must be solved first.
    pub blockers: Vec<String>,
    pub actions: Vec<Instruction>,
    /// Expected results.
    pub signals: Vec<String>,
    /// Commands that must succeed before the next step.
    pub gate: Vec<String>,
    /// Rollback from this step.
    pub way_back: String,
    #[serde(skip)]
    guide: Guide,
}

impl Step {
    /// Names that the script accepts. The first is shown.
    fn names(&self) -> Vec<String> {
        let letter = self.letter.map(String::from);
        [self.name.clone()].into_iter().chain(letter).collect()
    }
}

/// Steps in their order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Runbook {
    /// Title of the runbook.
    pub title: String,
    /// Problems and conditions to read before the first step.
    pub cautions: Vec<String>,
    /// Sources and assumptions.
    pub notes: Vec<String>,
    /// True if the durations are based on measured restarts.
    pub is_measured: bool,
    /// Addresses and credentials for the commands.
    pub variables: Variables,
    /// The steps.
    pub steps: Vec<Step>,
    /// Name of the script that has these steps in a prepared folder.
    pub script_name: &'static str,
}

/// Description of the cluster for the runbooks.
#[derive(Clone, Copy, Debug)]
pub struct Cluster<'a> {
    /// The nodes' settings for each phase.
    pub files: &'a Files,
    /// Directory of the files, as used in commands.
    pub directory: &'a str,
    /// Content of ZooKeeper, if given.
    pub model: Option<&'a Model>,
    /// Findings of checks, with the step that they block.
    pub blockers: &'a [(timeline::Step, String)],
    /// True if the directory was written by release 0.1, whose folders had other names.
    pub has_old_names: bool,
    /// Measured time of a broker's restart; `None` for an estimate.
    pub restart_seconds: Option<i64>,
    /// Credentials and inputs to pass on to the commands.
    pub access: &'a Access,
}

impl<'a> Cluster<'a> {
    fn of(&self, stage: Stage) -> impl Iterator<Item = &'a File> + use<'a> {
        self.files.files.iter().filter(move |file| file.stage == stage)
    }

    /// Addresses of the nodes of a phase, for `-b` and `--controllers`.
    fn addresses(&self, stage: Stage) -> String {
        let address = |file| {
            let (host, port) = self.address(file);
            format!("{host}:{port}")
        };
        self.of(stage).map(address).collect::<Vec<_>>().join(",")
    }

    /// Returns the listeners of a node that have a specific host: from its file, then from ZooKeeper.
    fn listeners<'f>(&'f self, file: &'f File) -> Vec<Listener<'f>> {
        let own = ["advertised.listeners", "listeners"].map(|key| file.properties.listeners(key));
        let model = if file.is_controller { None } else { self.model };
        let broker = model.and_then(|model| model.brokers.get(&file.id.to_string())?.as_ref().ok());
        let registered = broker.into_iter().flat_map(|broker| &broker.endpoints);
        let registered = registered.filter_map(|endpoint| Listener::parse(endpoint));

        let is_resolved =
            |listener: &Listener<'_>| listener.is_one_address() && !listener.host.contains("${");
        own.into_iter().flatten().chain(registered).filter(is_resolved).collect()
    }

    /// Returns the first address of a node. An unknown host is represented by the name of the node.
    fn address(&self, file: &File) -> (String, u16) {
        let known = self.listeners(file).first().map(|listener| (listener.host.to_owned(), listener.port));
        let port = || file.properties.listeners("listeners").first().map_or(9092, |listener| listener.port);
        known.unwrap_or_else(|| (name(file), port()))
    }

    /// Returns the name and host of a node, as arguments for the script's functions.
    fn node(&self, file: &File) -> String {
        format!("{} {}", name(file), quoted(&self.address(file).0))
    }

    /// Path of a node's file, as used in commands.
    fn path(&self, file: &File) -> String {
        format!("{}/{}", self.folder(file.stage), file.name())
    }

    /// Path of the folder of a phase's files.
    fn folder(&self, stage: Stage) -> String {
        let folder = if self.has_old_names { stage.old_directory().to_owned() } else { stage.directory() };
        format!("{}/{folder}", self.directory.trim_end_matches('/'))
    }

    /// Returns a command that installs a node's file, with the changes of that file.
    fn install(&self, function: &str, file: &File, more: &str) -> Instruction {
        let command = format!("{function} {}{more} {}", self.node(file), quoted(&self.path(file)));
        Instruction { diff: Some(file.diff.clone()), role: Role::Install(self.path(file)), ..run(command) }
    }

    /// Returns the commands that restart each node of a phase with its file, if the gate allows it.
    fn roll(&self, goal: Goal, stage: Stage) -> Vec<Instruction> {
        self.of(stage).map(|file| self.install(&format!("roll {}", goal.name()), file, "")).collect()
    }

    /// Returns the folder of a phase and the names and hosts of its nodes, as arguments for the script's functions.
    fn nodes(&self, stage: Stage) -> String {
        format!("{} {}", quoted(&self.folder(stage)), self.names_and_hosts(stage))
    }

    fn names_and_hosts(&self, stage: Stage) -> String {
        self.of(stage).map(|file| self.node(file)).collect::<Vec<_>>().join(" ")
    }

    /// Returns the command that compares the files on the machines of all brokers with the generated ones.
    fn compare_brokers(&self) -> Instruction {
        run(format!("compare_files controllers {}", self.names_and_hosts(Stage::Migrate)))
    }

    /// Returns true if the brokers run Confluent Server.
    fn is_confluent_server(&self) -> bool {
        self.of(Stage::Migrate).any(|file| crate::config::confluent::is_server(&file.properties))
    }

    /// Returns true if another node with the same role runs on the host of a node.
    fn is_colocated(&self, file: &File) -> bool {
        self.of(file.stage).any(|other| other.id != file.id && self.host(other) == self.host(file))
    }

    /// Returns the host of a node in a form for comparisons.
    fn host(&self, file: &File) -> String {
        normalized_host(&self.address(file).0)
    }

    /// Returns the command that tests the access to the nodes of a phase before a step changes the first one.
    fn require_access(&self, goal: Goal, stage: Stage) -> Instruction {
        let action = if goal == Goal::Handover { "stop" } else { "restart" };
        run(format!("require_access {} {action} {}", goal.name(), self.names_and_hosts(stage)))
    }

    /// Returns the command that calls a function to test the access to all nodes, before the migration begins.
    fn probe_all(&self, function: &str) -> Instruction {
        let controllers = self.names_and_hosts(Stage::Controllers);
        let brokers = self.names_and_hosts(Stage::Migrate);
        run(format!("{function} {} start {controllers} restart {brokers}", Goal::Controllers.name()))
    }

    /// Returns the command that starts the nodes of a phase that are down.
    fn down_first(&self, goal: Goal, stage: Stage) -> Instruction {
        run(format!("down_first {} {}", goal.name(), self.nodes(stage)))
    }

    /// Names the nodes of a phase for people, such as "brokers 1, 2 and 3".
    fn listed(&self, role: &str, stage: Stage) -> String {
        let ids: Vec<String> = self.of(stage).map(|file| file.id.to_string()).collect();
        match ids.as_slice() {
            [only] => format!("{role} {only}"),
            [others @ .., last] if ids.len() <= LISTED_NODES => {
                format!("{role}s {} and {last}", others.join(", "))
            }
            _ => format!("all {} {role}s", ids.len()),
        }
    }

    /// Describes a restart of each node of a phase.
    fn restarts(&self, role: &str, stage: Stage) -> String {
        let order = if self.of(stage).count() > 1 { ", one at a time" } else { "" };
        format!("restarts {}{order}", self.listed(role, stage))
    }

    /// Describes the effect on clients of a restart of each broker.
    fn effect_of_restarts(&self) -> &'static str {
        if self.of(Stage::Migrate).count() == 1 {
            "cannot produce or consume while the only broker restarts"
        } else {
            "reconnect at each restart. Topics without a spare in-sync replica are interrupted"
        }
    }

    /// Minutes for a restart of each broker.
    fn roll_minutes(&self) -> usize {
        let brokers = self.of(Stage::Migrate).count();
        if let Some(seconds) = self.restart_seconds {
            return (brokers * usize::try_from(seconds).unwrap_or_default()).div_ceil(60);
        }
        estimated_roll_minutes(brokers, self.model)
    }
}

/// Minutes for a restart of each broker, if no restart was measured.
fn estimated_roll_minutes(brokers: usize, model: Option<&Model>) -> usize {
    let replicas = model.map_or(0, |model| model.replicas().count());
    brokers * RESTART_MINUTES + replicas / PARTITIONS_PER_MINUTE
}

/// Returns the command that waits until the migration is in a phase, and fails after some minutes.
fn phase(phase: Phase, minutes: u32) -> String {
    format!("wait_for_phase {} {minutes}", phase.name())
}

/// Command that waits until every replica is in sync.
const WAIT_IN_SYNC: &str = "wait_in_sync";
/// Command that fails unless ZooKeeper, the metadata log and the brokers match.
const VERIFY: &str = "verify";
/// Command that warns if the ZooKeeper shell does not work.
const TRY_ZOOKEEPER_SHELL: &str = "try_zk";
/// Command that fails if the ZooKeeper shell does not work.
const REQUIRE_ZOOKEEPER_SHELL: &str = "require_zk";

/// Name of a node in the functions.
fn name(file: &File) -> String {
    let role = if file.is_controller { "controller" } else { "broker" };
    format!("{role}-{}", file.id)
}

/// Returns the directory with the metadata log of a controller.
fn storage_directory(file: &File) -> &str {
    let directories = ["metadata.log.dir", "log.dirs", "log.dir"].map(|key| file.properties.list(key));
    directories.iter().flatten().next().copied().unwrap_or("/tmp/kafka-logs").trim_end_matches('/')
}

/// Returns that directory as an argument for the script's functions.
fn storage(file: &File) -> String {
    quoted(storage_directory(file))
}

/// Returns the commands that delete what a migration keeps in ZooKeeper, if the gate allows it.
fn delete_znodes(goal: Goal) -> [Instruction; 2] {
    ["/controller", "/migration"].map(|path| run(format!("delete_znode {} {path}", goal.name())))
}

fn remark(text: impl Into<String>) -> Instruction {
    Instruction { note: Some(text.into()), ..Instruction::default() }
}

fn do_before(text: impl Into<String>) -> Instruction {
    Instruction { role: Role::Before, ..remark(text) }
}

fn caution(text: impl Into<String>) -> Instruction {
    Instruction { role: Role::Caution, ..remark(text) }
}

fn do_after(text: impl Into<String>) -> Instruction {
    Instruction { role: Role::After, ..remark(text) }
}

fn run(command: impl Into<String>) -> Instruction {
    Instruction { command: Some(command.into()), ..Instruction::default() }
}

#[cfg(test)]
mod tests;
