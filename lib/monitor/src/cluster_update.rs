//! Messages about a cluster, which the poller, the probe and the Lab send. Recordings store them in order.

use std::sync::Arc;

use kr_wire::ids::NodeId;
use serde::{Deserialize, Serialize};

use crate::event::Event;
use crate::lab::report::Report;
use crate::lab::{Fault, Node};
use crate::requests::{Failure, TrafficSummary};
use crate::snapshot::external::ExternalObservation;
use crate::snapshot::unrecorded::UnrecordedObservation;
use crate::snapshot::{Observation, Time};

/// New information about a cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ClusterUpdate {
    /// Part of the cluster's state was observed.
    Observed(Observation),
    /// The cluster changed. Events are in the order in which they happened, as far as known.
    Events(Vec<Event>),
    /// A request failed. Data from earlier responses is kept, and its age is shown.
    Failed(Failure),
    /// Recent requests and their cost, about once per second.
    Traffic(TrafficSummary),
    /// Changes before the start; for the recording only, because their events also arrive as [`Self::Events`].
    Past(Vec<PastState>),
    /// Data that recordings do not contain was observed at this time.
    Unrecorded(Time, UnrecordedObservation),
    /// An input of the diagnosis that does not come from the brokers has changed.
    External(ExternalObservation),
    /// A fault is being injected into a node of the development cluster, or undone, since this time. `None` stands for
    /// all nodes.
    FaultInjected(Time, Fault, Option<NodeId>),
    /// State of the nodes of the development cluster, or the reason for a failure.
    Nodes(Time, Result<Vec<Node>, Arc<str>>),
    /// Report of the Lab's probe.
    Probe(Box<Report>),
}

/// State of the cluster at a time before the start, from the metadata log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PastState {
    /// Time.
    pub at: Time,
    /// Changes of the snapshot at this moment.
    pub seen: Vec<Observation>,
    /// Events at this moment.
    pub events: Vec<Event>,
}
