//! Commands of `kr` that do the same as the actions of a step, or show their effect.

use kr_text::list::comma_separated;
use kr_text::shell::option;

use crate::action::{StepAction, THROTTLE, TRY_TIMEOUT};
use crate::cast::{BROKERS, Cast, GROUP, Role, TOPIC};
use crate::stage::Stage;

/// Returns the command for the last action that has one.
pub(crate) fn command_line(stage: &Stage, actions: &[StepAction], cast: Cast, copy_rate: u64) -> String {
    let at = |node| option("-b", &stage.address(node).to_string());
    // No step with such a command has a fault in this broker.
    let client = |words: &str| format!("kr {words} {}", at(cast.node(Role::Follower)));
    let dev = |words: &str| format!("kr dev {words} {}", option("--name", &stage.cluster.state().name));

    let command = |action: &StepAction| {
        Some(match *action {
            StepAction::CreateTopic(name, configs) => {
                let configs = String::from_iter(
                    configs.iter().map(|(key, value)| option(" -C", &format!("{key}={value}"))),
                );
                let replicas = vec![comma_separated(BROKERS).replace(',', ":"); stage.partitions as usize];
                client(&format!("topic create {name} --assign {}{configs}", replicas.join(",")))
            }
            StepAction::TryTopic(name) => {
                client(&format!("topic create {name} --timeout {}s", TRY_TIMEOUT.as_secs()))
            }
            StepAction::SubmitTopic(name) => {
                let controller =
                    option("--bootstrap-controller", &stage.address(cast.controller).to_string());
                format!("kr topic create {name} {controller}")
            }
            StepAction::SetConfig(key, value) => client(&format!("topic config set {TOPIC} {key}={value}")),
            StepAction::Bootstrap(role) => format!("kr broker list {}", at(cast.node(role))),
            StepAction::RegisterTwin(role) => client(&format!("broker describe {}", cast.node(role))),
            StepAction::Process(action, roles) => {
                let nodes = Vec::from_iter(roles.iter().map(|role| cast.node(*role).to_string()));
                dev(&format!("{} {}", action.as_str(), nodes.join(" ")))
            }
            StepAction::CutOff(role) => dev(&format!("partition {}", cast.node(role))),
            StepAction::Heal => dev("heal"),
            StepAction::ReplaceDisk(role) => dev(&format!("node replace-disk {}", cast.node(role))),
            StepAction::AllowCopy => client(&format!("broker config set --default {THROTTLE}={copy_rate}")),
            StepAction::LookUp(offset) => client(&format!("consume {TOPIC} --offset {offset} --limit 1")),
            StepAction::StartConsumer(_) => client(&format!("consume {TOPIC} --group {GROUP} --commit")),
            StepAction::KillConsumer => client(&format!("group describe {GROUP}")),
            StepAction::HoldCopy
            | StepAction::StartProbes
            | StepAction::StopRiskyProducer
            | StepAction::WriteKeys(_) => return None,
        })
    };
    actions.iter().rev().find_map(command).unwrap_or_else(|| client("quorum status"))
}
