//! Table of the scenarios. `captions` has the sentences that depend on what is observed.

use kr_client::produce::Acks;
use kr_devcluster::Action::{Kill, Pause, Resume, Start};
use kr_monitor::lab::scenario::ScenarioId;
use kr_monitor::lab::scenario::StepSubject::{Controllers, Partition};

use crate::captions;
use crate::cast::Role::{Controller, Leader, Standby};
use crate::scenario::{Scenario, Step, StepAction};

/// Returns the steps of a scenario.
pub fn scenario(id: ScenarioId) -> Scenario {
    let (steps, temporary_because) = match id {
        ScenarioId::LeaderDies => (LEADER_DIES, None),
        ScenarioId::ControllerDies => (CONTROLLER_DIES, None),
        ScenarioId::ZombieController => (ZOMBIE_CONTROLLER, None),
        ScenarioId::LostMajority => {
            (LOST_MAJORITY, Some("it needs separate controllers, and kills most of them"))
        }
        ScenarioId::Acks => (ACKS, Some("it loses records on purpose")),
        ScenarioId::EmptyDisk => (EMPTY_DISK, Some("it deletes the data of a broker")),
    };
    let probes: &[Acks] = if id == ScenarioId::Acks { &[Acks::Leader, Acks::All] } else { &[Acks::All] };
    Scenario { temporary_because, probes, steps: steps.to_vec() }
}

const PREPARE: Step = Step {
    instruction: "Create the topic kr-lab, and write 100 records per second.",
    action: StepAction::Prepare,
    subject: Partition,
    awaited: "the topic in the metadata log, and its first acknowledged records",
    caption: captions::replicas_at_start,
    zookeeper: None,
};

const PREPARE_QUORUM: Step = Step { subject: Controllers, caption: captions::quorum_at_start, ..PREPARE };

const KILL_LEADER: Step = Step {
    instruction: "Kill broker {leader}, the leader.",
    action: StepAction::Process(Kill, &[Leader]),
    subject: Partition,
    awaited: "a new leader of kr-lab-0 that acknowledges writes",
    caption: captions::follower_leads,
    zookeeper: None,
};

const LEADER_DIES: &[Step] = &[
    PREPARE,
    Step {
        zookeeper: Some(
            "In ZooKeeper mode, the controller learned of a dead broker from ZooKeeper, not from missing heartbeats.",
        ),
        ..KILL_LEADER
    },
    Step {
        instruction: "Start broker {leader} again.",
        action: StepAction::Process(Start, &[Leader]),
        subject: Partition,
        awaited: "broker {leader} to rejoin the ISR",
        caption: captions::broker_caught_up,
        zookeeper: None,
    },
];

const CONTROLLER_DIES: &[Step] = &[
    Step { caption: captions::standbys_at_start, ..PREPARE_QUORUM },
    Step {
        instruction: "Kill controller {controller}, the active one.",
        action: StepAction::Process(Kill, &[Controller]),
        subject: Controllers,
        awaited: "the election of another controller",
        caption: captions::standby_takes_over,
        zookeeper: Some(
            "In ZooKeeper mode, a new controller first loaded all metadata from ZooKeeper, which could take minutes.",
        ),
    },
    Step {
        instruction: "Start controller {controller} again.",
        action: StepAction::Process(Start, &[Controller]),
        subject: Controllers,
        awaited: "controller {controller} to follow the new active controller",
        caption: captions::controller_returns,
        zookeeper: None,
    },
];

const ZOMBIE_CONTROLLER: &[Step] = &[
    PREPARE_QUORUM,
    Step {
        instruction: "Freeze controller {controller}, as a long garbage collection would.",
        action: StepAction::Process(Pause, &[Controller]),
        subject: Controllers,
        awaited: "the election of another controller",
        caption: captions::frozen_controller_replaced,
        zookeeper: Some(
            "In ZooKeeper mode, there was no vote: the first broker to claim the role in ZooKeeper got it.",
        ),
    },
    Step {
        instruction: "Change a config of kr-lab while controller {controller} is frozen.",
        action: StepAction::SetConfig,
        subject: Controllers,
        awaited: "the change in the metadata log",
        caption: captions::change_committed,
        zookeeper: None,
    },
    Step {
        instruction: "Wake controller {controller}, which still believes that it is active.",
        action: StepAction::Process(Resume, &[Controller]),
        subject: Controllers,
        awaited: "controller {controller} to step down",
        caption: captions::zombie_steps_down,
        zookeeper: Some(
            "In ZooKeeper mode, an old controller could still send commands, and each broker had to reject them.",
        ),
    },
];

const LOST_MAJORITY: &[Step] = &[
    PREPARE_QUORUM,
    Step {
        instruction: "Kill controllers {controller} and {standby}.",
        action: StepAction::Process(Kill, &[Controller, Standby]),
        subject: Controllers,
        awaited: "100 acknowledged records while no controller is active",
        caption: captions::producers_continue,
        zookeeper: None,
    },
    Step {
        instruction: "Try to create another topic.",
        action: StepAction::CreateTopic,
        subject: Controllers,
        awaited: "the request to time out",
        caption: captions::topic_not_created,
        zookeeper: None,
    },
    Step {
        awaited: "writes to stop while broker {leader} remains the leader",
        caption: captions::no_leader_elected,
        ..KILL_LEADER
    },
    Step {
        instruction: "Start controller {standby} again.",
        action: StepAction::Process(Start, &[Standby]),
        subject: Controllers,
        awaited: "an active controller, and a new leader of kr-lab-0 that acknowledges writes",
        caption: captions::majority_returns,
        zookeeper: None,
    },
];

const ACKS: &[Step] = &[
    Step {
        instruction: "Create the topic kr-lab, and write with acks=1 and with acks=all.",
        caption: captions::acks_at_start,
        ..PREPARE
    },
    Step {
        instruction: "Cut broker {leader} off from the other nodes. Producers still reach it.",
        action: StepAction::CutOff(Leader),
        subject: Partition,
        awaited: "a new leader of kr-lab-0 that acknowledges writes",
        caption: captions::cut_off_leader_acknowledges,
        zookeeper: None,
    },
    Step {
        instruction: "Restore the network.",
        action: StepAction::Heal,
        subject: Partition,
        awaited: "broker {leader} to truncate its log and rejoin the ISR",
        caption: captions::records_truncated,
        zookeeper: None,
    },
];

const EMPTY_DISK: &[Step] = &[
    Step { caption: captions::registration_at_start, ..PREPARE },
    KILL_LEADER,
    Step {
        instruction: "Replace the disk of broker {leader} with an empty one, and start it.",
        action: StepAction::ReplaceDisk(Leader),
        subject: Partition,
        awaited: "broker {leader} to register again",
        caption: captions::broker_registers,
        zookeeper: Some(
            "In ZooKeeper mode, brokers registered in ZooKeeper, which also supplied the broker epoch.",
        ),
    },
    Step {
        instruction: "Check the replica of broker {leader}.",
        action: StepAction::Watch,
        subject: Partition,
        awaited: "broker {leader} to rejoin the ISR",
        caption: captions::replica_copied,
        zookeeper: None,
    },
];
