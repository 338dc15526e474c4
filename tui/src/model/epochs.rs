//! Sequence of active controllers for the line of time and the table of epochs. It adds durations to the terms,
//! and ends the last term if the present is unknown.

use std::time::Duration;

use kr_monitor::snapshot::migration::MigrationStatus;
use kr_monitor::snapshot::{Mode, Time};
use kr_monitor::state::ClusterState;
use kr_wire::ids::{LeaderEpoch, NodeId};

use crate::tables::recent::known_time;

/// Active controller during a period.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Controller {
    /// Leader of the KRaft quorum, with its epoch.
    Node(NodeId, Option<LeaderEpoch>),
    /// Broker that was elected through ZooKeeper, with ZooKeeper's controller epoch.
    Broker(NodeId, Option<i32>),
    /// There was none.
    Absent,
    /// It is unknown for this reason.
    Unknown(String),
}

impl Controller {
    fn continues(&self, earlier: &Self) -> bool {
        match (self, earlier) {
            (Self::Broker(id, _), Self::Broker(earlier_id, None)) => id == earlier_id,
            _ => self == earlier,
        }
    }
}

/// Time with one controller and epoch. It ends when the next one starts.
#[derive(Clone, Debug)]
pub struct Period {
    /// Active controller.
    pub controller: Controller,
    /// Start, if it is known.
    pub start: Option<Time>,
    /// Duration until the next period or until now, if it is known.
    pub duration: Option<Duration>,
}

/// Returns the periods, oldest first. The last one is the present.
pub fn periods(cluster: &ClusterState) -> Vec<Period> {
    let terms = cluster.terms.iter().rev().map(|term| {
        let controller = match (term.leader, term.epoch) {
            (None, _) => Controller::Absent,
            (Some(id), None) => Controller::Broker(id, None),
            (Some(id), epoch) => Controller::Node(id, epoch),
        };
        (controller, known_time(term.since))
    });
    let present = (current(cluster), cluster.lost_since().or_else(|| cluster.quorum_lost_since()));

    let mut periods: Vec<Period> = Vec::new();
    for (controller, start) in terms.chain([present]) {
        match periods.last_mut() {
            Some(last) if controller.continues(&last.controller) => last.controller = controller,
            _ => periods.push(Period { controller, start, duration: None }),
        }
    }

    let mut end = Some(cluster.now);
    for period in periods.iter_mut().rev() {
        period.duration = period.start.zip(end).map(|(start, end)| end.since(start));
        end = period.start;
    }
    periods
}

fn current(cluster: &ClusterState) -> Controller {
    if cluster.lost_since().is_some() {
        return Controller::Unknown("no broker answers".to_owned());
    }
    if cluster.has_no_controller() {
        return Controller::Absent;
    }
    if let Some(quorum) = cluster.known_quorum() {
        return cluster.controller().map_or(Controller::Absent, |id| Controller::Node(id, quorum.epoch));
    }
    if let Some(controller) = cluster.migration_status().and_then(|status| during_migration(status.ok()?)) {
        return controller;
    }
    if let Some(id) = cluster.controller() {
        return Controller::Broker(id, None);
    }

    let mode = cluster.cluster.as_ref().and_then(|seen| seen.value.mode);
    if mode == Some(Mode::ZooKeeper) {
        return Controller::Absent;
    }
    Controller::Unknown(match (mode, cluster.quorum.as_ref().map(|seen| &seen.value)) {
        (Some(Mode::Migration), _) => "brokers in migration mode do not report it".to_owned(),
        (_, Some(Err(reason))) => reason.to_string(),
        _ => "no current data".to_owned(),
    })
}

fn during_migration(status: &MigrationStatus) -> Option<Controller> {
    if !status.is_taken_over() {
        return status.registered_controller().map(|broker| Controller::Broker(broker.id, broker.epoch));
    }
    Some(match &status.quorum_leader {
        Ok(Some((id, epoch))) => Controller::Node(*id, Some(*epoch)),
        // Perhaps only this machine cannot reach the controllers.
        Ok(None) => Controller::Unknown("no active controller answers !".to_owned()),
        Err(reason) => Controller::Unknown(reason.to_string()),
    })
}
