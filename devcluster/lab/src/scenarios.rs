//! Table of the scenarios. `captions` has the sentences that depend on what is observed.

use kr_client::produce::Acks;
use kr_devcluster::Action::{Kill, Pause, Resume, Start};
use kr_monitor::lab::scenario::ScenarioId;

use crate::action::Configs;
use crate::action::StepAction::{
    AllowCopy, Bootstrap, CreateTopic, CutOff, Heal, HoldCopy, KillConsumer, LookUp, Process, RegisterTwin,
    ReplaceDisk, SetConfig, StartConsumer, StartProbes, StopRiskyProducer, SubmitTopic, TryTopic, WriteKeys,
};
use crate::captions::quorum::{KEPT_TOPIC, LOST_TOPIC, SECOND_TOPIC};
use crate::captions::{cleaning, group, partition, quorum, topic};
use crate::cast::Role::{Controller, Follower, Leader, OtherStandby, Standby};
use crate::cast::TOPIC;
use crate::pictures::Subject::{
    Addresses, AllNodes, Assignment, Controllers, Index, Majorities, MetadataRecords, Offsets, Partition,
    Registrations, Segments, Tail,
};
use crate::scenario::{Scenario, Step};

/// Returns the steps of a scenario.
pub fn scenario(id: ScenarioId) -> Scenario {
    let (steps, properties, probes): (&[Step], Configs, &[Acks]) = match id {
        ScenarioId::TopicCreated => (TOPIC_CREATED, NO_TIMEOUTS, &[]),
        ScenarioId::LeaderDies => (LEADER_DIES, &[], &[Acks::All]),
        ScenarioId::ControllerDies => (CONTROLLER_DIES, &[], &[Acks::All]),
        ScenarioId::ZombieController => (ZOMBIE_CONTROLLER, &[], &[Acks::All]),
        ScenarioId::LostMajority => (LOST_MAJORITY, &[], &[Acks::All]),
        ScenarioId::Acks => (ACKS, &[], &[Acks::Leader, Acks::All]),
        ScenarioId::EmptyDisk => (EMPTY_DISK, SMOOTH_THROTTLE, &[Acks::All]),
        ScenarioId::ConsumerDies => (CONSUMER_DIES, &[], &[Acks::All]),
        ScenarioId::LogCleaned => (LOG_CLEANED, QUICK_CLEANING, &[]),
    };
    let partitions = if id == ScenarioId::ConsumerDies { SHARED_PARTITIONS } else { 1 };
    Scenario { properties, partitions, probes, steps: steps.to_vec() }
}

/// Number of partitions that two consumers share.
const SHARED_PARTITIONS: i32 = 4;

/// Timeouts that outlast the scenario, so that frozen nodes only hold the cluster up.
const NO_TIMEOUTS: Configs =
    &[("controller.quorum.fetch.timeout.ms", "36000000"), ("broker.session.timeout.ms", "36000000")];

/// Small fetches and a short window, so that a throttled replica grows evenly.
const SMOOTH_THROTTLE: Configs = &[
    ("kr.quotas.enforce", "true"),
    ("replica.fetch.max.bytes", "4096"),
    ("replication.quota.window.num", "2"),
];

const QUICK_CLEANING: Configs = &[
    ("log.initial.task.delay.ms", "1000"),
    ("log.retention.check.interval.ms", "1000"),
    ("log.cleaner.backoff.ms", "1000"),
];

/// Config that lets `acks=all` succeed without one broker, but not without two.
const MIN_ISR: (&str, &str) = ("min.insync.replicas", "2");

const PREPARE: Step = Step {
    instruction: "Create the topic kr-lab, and write 100 records per second.",
    actions: &[CreateTopic(TOPIC, &[MIN_ISR]), StartProbes],
    subjects: &[Partition, MetadataRecords],
    awaited: "the topic in the metadata log, and its first acknowledged records",
    caption: partition::replicas_at_start,
    remark: None,
};

const PREPARE_QUORUM: Step = Step {
    subjects: &[Controllers, MetadataRecords, Partition],
    caption: quorum::quorum_at_start,
    ..PREPARE
};

const KILL_LEADER: Step = Step {
    instruction: "Kill broker {leader}, the leader.",
    actions: &[Process(Kill, &[Leader])],
    awaited: "the session of broker {leader} to expire, which takes up to 9s, and for a new leader",
    caption: partition::follower_leads,
    ..PREPARE
};

const TOPIC_CREATED: &[Step] = &[
    Step {
        instruction: "Connect a client to broker {leader}, and ask for metadata.",
        actions: &[Bootstrap(Leader)],
        subjects: &[Addresses, AllNodes, MetadataRecords],
        awaited: "the answer",
        caption: topic::brokers_found,
        remark: None,
    },
    Step {
        instruction: "Freeze both standbys, cut broker {follower} off, and create a topic.",
        actions: &[Process(Pause, &[Standby, OtherStandby]), CutOff(Follower), SubmitTopic(TOPIC)],
        subjects: &[AllNodes, MetadataRecords],
        awaited: "controller {controller} to append the topic to its log",
        caption: topic::records_appended,
        remark: Some(
            "Timeouts are hours here, so that you can watch. In Kafka, this controller would resign after 3s.",
        ),
    },
    Step {
        instruction: "Wake controller {standby}.",
        actions: &[Process(Resume, &[Standby])],
        subjects: &[AllNodes, MetadataRecords],
        awaited: "the records to be committed and applied",
        caption: topic::records_committed,
        remark: None,
    },
    Step {
        instruction: "Restore the network, and wake controller {other standby}.",
        actions: &[Heal],
        subjects: &[AllNodes, MetadataRecords],
        awaited: "broker {follower} to apply the records",
        caption: topic::late_broker_applies,
        remark: Some("In ZooKeeper mode, the controller pushed each change to the brokers."),
    },
];

const LEADER_DIES: &[Step] = &[
    PREPARE,
    Step {
        remark: Some("In ZooKeeper mode, the controller learned of a dead broker from ZooKeeper."),
        ..KILL_LEADER
    },
    Step {
        instruction: "Start broker {leader} again.",
        actions: &[Process(Start, &[Leader])],
        awaited: "broker {leader} to rejoin the ISR",
        caption: partition::broker_caught_up,
        ..PREPARE
    },
];

const CONTROLLER_DIES: &[Step] = &[
    Step { caption: quorum::standbys_at_start, ..PREPARE_QUORUM },
    Step {
        instruction: "Kill controller {controller}, the active one.",
        actions: &[Process(Kill, &[Controller])],
        awaited: "the standbys to miss it, which takes about 2s, and to elect another",
        caption: quorum::standby_takes_over,
        remark: Some(
            "In ZooKeeper mode, a new controller first loaded all metadata, which could take minutes.",
        ),
        ..PREPARE_QUORUM
    },
    Step {
        instruction: "Start controller {controller} again.",
        actions: &[Process(Start, &[Controller])],
        awaited: "controller {controller} to follow the new active controller",
        caption: quorum::controller_returns,
        ..PREPARE_QUORUM
    },
];

const ZOMBIE_CONTROLLER: &[Step] = &[
    PREPARE_QUORUM,
    Step {
        instruction: "Cut controller {controller} off, ask it for the topic \"lost\", and freeze it.",
        actions: &[CutOff(Controller), SubmitTopic(LOST_TOPIC), Process(Pause, &[Controller])],
        awaited: "the standbys to miss it, which takes about 2s, and to elect another",
        caption: quorum::two_are_active,
        remark: Some(
            "Freezing holds this moment, as a long garbage collection would. Otherwise it lasts about 1s.",
        ),
        ..PREPARE_QUORUM
    },
    Step {
        instruction: "Create the topic \"kept\" through the new active controller.",
        actions: &[CreateTopic(KEPT_TOPIC, &[])],
        awaited: "the topic to be committed",
        caption: quorum::change_committed,
        ..PREPARE_QUORUM
    },
    Step {
        instruction: "Wake controller {controller}, which is still cut off.",
        actions: &[Process(Resume, &[Controller])],
        awaited: "controller {controller} to resign",
        caption: quorum::zombie_resigns,
        ..PREPARE_QUORUM
    },
    Step {
        instruction: "Restore the network.",
        actions: &[Heal],
        awaited: "controller {controller} to truncate its log",
        caption: quorum::zombie_truncates,
        remark: Some(
            "In ZooKeeper mode, an old controller could still send commands, and each broker had to reject them.",
        ),
        ..PREPARE_QUORUM
    },
];

const LOST_MAJORITY: &[Step] = &[
    PREPARE_QUORUM,
    Step {
        instruction: "Kill controllers {controller} and {standby}.",
        actions: &[Process(Kill, &[Controller, Standby])],
        subjects: &[Controllers, Partition],
        awaited: "100 acknowledged records while no controller is active",
        caption: quorum::producers_continue,
        remark: None,
    },
    Step {
        instruction: "Try to create another topic.",
        actions: &[TryTopic(SECOND_TOPIC)],
        awaited: "the request to time out",
        caption: quorum::topic_not_created,
        ..PREPARE_QUORUM
    },
    Step {
        subjects: &[Partition, Controllers],
        awaited: "10s without writes, in which an active controller would elect a new leader",
        caption: quorum::no_leader_elected,
        ..KILL_LEADER
    },
    Step {
        instruction: "Start controller {standby} again.",
        actions: &[Process(Start, &[Standby])],
        subjects: &[Controllers, Partition, MetadataRecords],
        awaited: "an active controller, which gives broker {leader} another 9s, and for a new leader",
        caption: quorum::majority_returns,
        remark: None,
    },
    Step {
        instruction: "Compare quorums of three, four and five.",
        actions: &[],
        subjects: &[Majorities, Controllers],
        awaited: "the comparison",
        caption: quorum::odd_quorums,
        remark: None,
    },
];

const ACKS: &[Step] = &[
    Step {
        instruction: "Create the topic kr-lab, and write with acks=1 and with acks=all.",
        caption: partition::acks_at_start,
        ..PREPARE
    },
    Step {
        instruction: "Cut broker {leader} off from the other nodes. Producers still reach it.",
        actions: &[CutOff(Leader)],
        subjects: &[Partition, Tail, MetadataRecords],
        caption: partition::cut_off_leader_acknowledges,
        ..KILL_LEADER
    },
    Step {
        instruction: "Stop the acks=1 producer, and restore the network.",
        actions: &[StopRiskyProducer, Heal],
        subjects: &[Partition, Tail, MetadataRecords],
        awaited: "broker {leader} to truncate its log and rejoin the ISR",
        caption: partition::records_truncated,
        remark: None,
    },
];

const EMPTY_DISK: &[Step] = &[
    Step {
        actions: &[
            CreateTopic(TOPIC, &[MIN_ISR, ("follower.replication.throttled.replicas", "*")]),
            StartProbes,
        ],
        subjects: &[Partition, Registrations, MetadataRecords],
        caption: partition::registration_at_start,
        ..PREPARE
    },
    Step {
        instruction: "Register a second broker with the id {leader}.",
        actions: &[RegisterTwin(Leader)],
        subjects: &[Registrations, Partition, MetadataRecords],
        awaited: "the controller to refuse it",
        caption: partition::twin_refused,
        remark: None,
    },
    KILL_LEADER,
    Step {
        instruction: "Start broker {leader} with an empty disk, and throttle its copying.",
        actions: &[HoldCopy, ReplaceDisk(Leader)],
        subjects: &[Partition, Registrations, MetadataRecords],
        awaited: "broker {leader} to register again",
        caption: partition::broker_registers,
        remark: Some(
            "In ZooKeeper mode, brokers registered in ZooKeeper, which also supplied the broker epoch.",
        ),
    },
    Step {
        instruction: "Raise the throttle, and watch the replica fill.",
        actions: &[AllowCopy],
        awaited: "broker {leader} to catch up and rejoin the ISR",
        caption: partition::replica_copied,
        ..PREPARE
    },
];

const START_CONSUMER: Step = Step {
    instruction: "Write to 4 partitions, and read them with consumer A of a group.",
    actions: &[CreateTopic(TOPIC, &[MIN_ISR]), StartProbes, StartConsumer(0)],
    subjects: &[Partition, Assignment, Offsets],
    awaited: "consumer A to join the group, and to commit an offset",
    caption: group::consumer_commits,
    remark: None,
};

const CONSUMER_DIES: &[Step] = &[
    START_CONSUMER,
    Step {
        instruction: "Start consumer B in the same group.",
        actions: &[StartConsumer(1)],
        awaited: "the group to rebalance",
        subjects: &[Assignment, Partition, Offsets],
        caption: group::consumers_share,
        ..START_CONSUMER
    },
    Step {
        instruction: "Kill consumer A between two commits.",
        actions: &[KillConsumer],
        awaited: "the coordinator to miss its heartbeats, and for the rebalance",
        caption: group::successor_resumes,
        remark: Some(
            "This is at-least-once delivery: no record is skipped, but an application must expect repeats.",
        ),
        ..START_CONSUMER
    },
];

const LOG_CLEANED: &[Step] = &[
    Step {
        instruction: "Create a topic with segments of 1 MiB, and write records of 200 kB.",
        actions: &[
            CreateTopic(TOPIC, &[("segment.bytes", "1048576"), ("index.interval.bytes", "300000")]),
            WriteKeys("abcab cafda beacb abdab ca"),
        ],
        subjects: &[Segments, Partition],
        awaited: "the last record",
        caption: cleaning::segments_roll,
        remark: Some("Kafka's default is a segment of 1 GiB, or of 7 days."),
    },
    Step {
        instruction: "Find offset 8, as a fetch does.",
        actions: &[LookUp(8)],
        subjects: &[Index, Segments, Partition],
        awaited: "the files",
        caption: cleaning::fetch_uses_index,
        remark: Some("The index has an entry for about every 300 kB here; Kafka's default is 4 KiB."),
    },
    Step {
        instruction: "Limit the log to 3 MB.",
        actions: &[SetConfig("retention.bytes", "3000000")],
        subjects: &[Segments, Partition],
        awaited: "every replica to delete a segment",
        caption: cleaning::retention_deletes,
        remark: Some("A limit of time works alike: a segment goes when its newest record is too old."),
    },
    Step {
        instruction: "Compact the log instead.",
        actions: &[SetConfig("cleanup.policy", "compact")],
        subjects: &[Segments, Partition],
        awaited: "every replica to be compacted",
        caption: cleaning::compaction_keeps_keys,
        remark: Some("The active segment is never cleaned. A consumer skips the gaps."),
    },
];
