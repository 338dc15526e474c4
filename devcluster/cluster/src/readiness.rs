//! Determines if a cluster is ready, from the status of its nodes. Pure functions.
//!
//! A cluster is ready if a controller is active, every running broker is unfenced and has applied all metadata that was
//! committed at the time of the check, and every running controller follows the active one. A wait also lasts until
//! every partition that can get a leader has one. It does not wait for what the injected faults make impossible.

use kr_node::{ControllerStatus, NodeStatus, QuorumStatus};
use kr_wire::ids::Offset;

/// End of the reason why a quorum can never have a majority again.
pub(crate) const LOST_DISKS: &str = "have lost their disks";

/// Response of a node to a status request.
#[derive(Clone, Debug)]
pub struct Seen {
    /// `node.id`
    pub id: i32,
    /// Response of the node; `None` if it did not respond.
    pub status: Option<NodeStatus>,
    /// Ids of the nodes that it cannot reach, because the links are cut.
    pub cut_off: Vec<i32>,
}

impl Seen {
    /// Returns true if the node knows the voters of a dynamic quorum, and is not one of them.
    pub(crate) fn is_observer(&self) -> bool {
        self.status
            .as_ref()
            .is_some_and(|status| is_dynamic(&status.quorum) && !self.votes_in(&status.quorum))
    }

    /// Returns true if the node is a voter according to this status. With a new disk, it is not the same voter.
    pub(crate) fn votes_in(&self, quorum: &QuorumStatus) -> bool {
        let own = self.status.as_ref().map(|status| status.quorum.directory);
        let voter = quorum.voters.iter().find(|(id, _)| id.0 == self.id);
        voter.is_some_and(|(_, directory)| directory.is_none() || own.is_none() || *directory == own)
    }
}

/// Returns true if the voters come from the metadata log. A node knows this before it knows the committed level.
fn is_dynamic(quorum: &QuorumStatus) -> bool {
    quorum.voters.values().any(Option::is_some)
}

/// Returns the status of the node that knows the most about the quorum.
pub(crate) fn newest_quorum(seen: &[Seen]) -> Option<&QuorumStatus> {
    let known = seen.iter().filter_map(|seen| Some(&seen.status.as_ref()?.quorum));
    known.filter(|quorum| !quorum.voters.is_empty()).max_by_key(|quorum| (quorum.epoch, quorum.log_end))
}

/// Returns the running nodes that can become ready, which excludes those that are cut off from the active controller.
/// `controllers` are all controllers of the cluster, which are the voters unless the quorum is dynamic. While no
/// electable controller is active, returns only the electable ones.
///
/// # Errors
/// Fails with the reason if no controller can be elected.
pub fn with_quorum(mut running: Vec<Seen>, controllers: &[i32]) -> Result<Vec<Seen>, String> {
    // Nodes that are still starting may know other voters, so it is too early to judge the quorum.
    let is_any_starting = running.iter().any(|seen| seen.status.is_none());
    if is_any_starting && controller(&running).is_none() {
        return Ok(running);
    }

    let electable = electable_voters(&running, controllers)?;
    let Some(active) = controller(&electable) else { return Ok(electable) };
    running.retain(|seen| !seen.cut_off.contains(&active));
    Ok(running)
}

/// Returns the running voters that can reach a majority of the quorum. Fails with the reason if there are none.
fn electable_voters(running: &[Seen], controllers: &[i32]) -> Result<Vec<Seen>, String> {
    let dynamic_quorum = newest_quorum(running).filter(|quorum| is_dynamic(quorum));
    let is_voter =
        |seen: &&Seen| dynamic_quorum.map_or(controllers.contains(&seen.id), |quorum| seen.votes_in(quorum));
    let running_voters: Vec<&Seen> = running.iter().filter(is_voter).collect();
    let voters = dynamic_quorum.map_or(controllers.len(), |quorum| quorum.voters.len());
    let is_majority = |count: usize| count * 2 > voters;

    if !is_majority(running_voters.len()) {
        // The quorum lists the id of such a node, but with the directory id of its old disk.
        let has_new_disk = |seen: &&Seen| {
            !is_voter(seen)
                && dynamic_quorum.is_some_and(|quorum| quorum.voters.keys().any(|id| id.0 == seen.id))
        };
        let replaced = running.iter().filter(has_new_disk).count();
        if !is_majority(voters - replaced) {
            return Err(format!("{replaced} of the {voters} voters {LOST_DISKS}"));
        }
        return Err(format!(
            "the quorum has no majority with {} of {voters} controllers running",
            running_voters.len()
        ));
    }

    let reachable_voters =
        |from: &Seen| running_voters.iter().filter(|to| !from.cut_off.contains(&to.id)).count();
    let electable: Vec<Seen> = running_voters
        .iter()
        .filter(|seen| is_majority(reachable_voters(seen)))
        .map(|seen| (*seen).clone())
        .collect();
    if electable.is_empty() {
        return Err("no controller can reach a majority of the quorum, because links are cut".to_owned());
    }
    Ok(electable)
}

/// Describes the missing condition, or returns `None` if the cluster is ready. `running` are the nodes that should
/// respond.
pub fn missing(running: &[Seen]) -> Option<String> {
    missing_up_to(running, None)
}

/// Like [`missing`], but the nodes need not have applied the metadata records from the offset `end` on.
pub(crate) fn missing_up_to(running: &[Seen], end: Option<Offset>) -> Option<String> {
    if running.is_empty() {
        return Some("no node is running".to_owned());
    }
    let mut statuses = Vec::new();
    for seen in running {
        match &seen.status {
            Some(status) => statuses.push((seen.id, status)),
            None => return Some(format!("node {} does not respond", seen.id)),
        }
    }

    // If two nodes consider themselves active, the one with the later epoch is right.
    let active = statuses.iter().filter(|(_, status)| status.active_controller);
    let Some((_, controller)) = active.max_by_key(|(_, status)| status.quorum.epoch) else {
        return Some("no controller is active".to_owned());
    };
    let Some(committed) = controller.quorum.high_watermark else {
        return Some("the controller has not committed a record in its epoch".to_owned());
    };
    let committed = end.map_or(committed, |end| end.min(committed));

    for (id, status) in &statuses {
        if status.quorum.epoch != controller.quorum.epoch {
            return Some(format!("node {id} has not reached epoch {}", controller.quorum.epoch));
        }
        if status.broker.as_ref().is_some_and(|broker| broker.fenced) {
            return Some(format!("broker {id} is fenced"));
        }
        if status.quorum.applied < committed {
            return Some(format!(
                "node {id} has applied {} of {committed} metadata records",
                status.quorum.applied
            ));
        }
    }
    None
}

/// Returns true if nothing is missing except metadata records that are on their way to the nodes.
pub(crate) fn is_only_replicating(running: &[Seen]) -> bool {
    let are_links_whole = running.iter().all(|seen| seen.cut_off.is_empty());
    are_links_whole && missing_up_to(running, Some(Offset::ZERO)).is_none()
}

/// Returns the high watermark of the metadata log, if the active controller is among these nodes.
pub(crate) fn committed(seen: &[Seen]) -> Option<Offset> {
    let active = controller(seen)?;
    seen.iter().find(|seen| seen.id == active)?.status.as_ref()?.quorum.high_watermark
}

/// Describes the elections that are still to come, or returns `None` if there are none. The metadata can still name a
/// stopped node as the leader for a moment. `own` are all nodes of the cluster; other leaders are brokers of Apache Kafka
/// that have joined it.
pub fn pending_elections(running: &[Seen], own: &[i32]) -> Option<String> {
    let Some(cluster) = controller_status(running) else { return Some("no controller is active".to_owned()) };
    let brokers = || {
        running
            .iter()
            .filter_map(|seen| seen.status.as_ref())
            .filter_map(|s| Some((s.node_id, s.broker.as_ref()?)))
    };
    // The controller may have responded before it unfenced a broker, which elects leaders.
    if let Some((id, _)) = brokers().find(|(id, broker)| cluster.unfenced.get(id) != broker.epoch.as_ref()) {
        return Some(format!("broker {id} is fenced"));
    }
    let mut leaders = cluster.leaders.iter().filter(|leader| own.contains(&leader.0));
    if let Some(id) = leaders.find(|leader| brokers().all(|(id, _)| id != **leader)) {
        return Some(format!("broker {id} leads partitions but is not running"));
    }
    (cluster.recovering > 0)
        .then(|| "the controller is comparing the logs of replicas that crashed".to_owned())
}

/// Returns the state of brokers and partitions, if the active controller is among these nodes.
pub fn controller_status(seen: &[Seen]) -> Option<&ControllerStatus> {
    let active = controller(seen)?;
    seen.iter().find(|seen| seen.id == active)?.status.as_ref()?.controller.as_ref()
}

/// Returns the active controller if it is among these nodes.
pub fn controller(seen: &[Seen]) -> Option<i32> {
    let active = seen.iter().filter_map(|seen| {
        let status = seen.status.as_ref()?;
        status.active_controller.then_some((status.quorum.epoch, seen.id))
    });
    active.max().map(|(_, id)| id)
}

#[cfg(test)]
mod tests {
    use kr_node::{BrokerStatus, QuorumStatus, Roles};
    use kr_wire::ids::{BrokerEpoch, DirectoryId, LeaderEpoch, NodeId};

    use super::*;

    fn node(id: i32) -> Seen {
        let quorum = QuorumStatus {
            state: "follower",
            leader: Some(NodeId(1)),
            epoch: LeaderEpoch(3),
            high_watermark: Some(Offset(10)),
            log_end: Offset(10),
            applied: Offset(10),
            directory: DirectoryId::MIGRATING,
            kraft_version: 0,
            voters: [].into(),
        };
        let broker = BrokerStatus {
            epoch: Some(BrokerEpoch(7)),
            fenced: false,
            partitions: 0,
            leading: 0,
            under_replicated: 0,
        };
        let status = NodeStatus {
            node_id: NodeId(id),
            roles: Roles::Combined,
            deadlines: kr_node::Deadlines::default(),
            quorum,
            active_controller: id == 1,
            controller: (id == 1).then(|| ControllerStatus {
                unfenced: [1, 2, 3].map(|id| (NodeId(id), BrokerEpoch(7))).into(),
                leaders: [1, 2, 3].map(NodeId).into(),
                ..ControllerStatus::default()
            }),
            broker: Some(broker),
        };
        Seen { id, status: Some(status), cut_off: Vec::new() }
    }

    #[test]
    fn records_committed_after_the_start_of_a_check_are_not_required() {
        let mut nodes = [node(1), node(2), node(3)];
        let at_start = committed(&nodes);

        nodes[0].status.as_mut().expect("it answered").quorum.high_watermark = Some(Offset(12));
        assert!(missing(&nodes).is_some());
        assert_eq!(missing_up_to(&nodes, at_start), None);

        nodes[2].status.as_mut().expect("it answered").quorum.applied = Offset(9);
        let reason = missing_up_to(&nodes, at_start);
        assert_eq!(reason.as_deref(), Some("node 3 has applied 9 of 10 metadata records"));
    }

    #[test]
    fn lagging_node_is_replicating_unless_it_is_cut_off_or_silent() {
        let mut nodes = [node(1), node(2), node(3)];
        nodes[2].status.as_mut().expect("it answered").quorum.applied = Offset(9);
        assert!(is_only_replicating(&nodes));

        nodes[2].cut_off = vec![1];
        assert!(!is_only_replicating(&nodes));

        nodes[2] = Seen { status: None, ..node(3) };
        assert!(!is_only_replicating(&nodes));
    }

    fn changed(id: i32, change: impl FnOnce(&mut NodeStatus)) -> Option<String> {
        let mut nodes = vec![node(1), node(2), node(3)];
        let seen = nodes.iter_mut().find(|seen| seen.id == id).expect("it is there");
        change(seen.status.as_mut().expect("it answered"));
        missing(&nodes)
    }

    #[test]
    fn cluster_is_ready_when_all_are_in_service_and_up_to_date() {
        assert_eq!(changed(1, |_| ()), None);
        assert_eq!(controller(&[node(2), node(1)]), Some(1));
    }

    #[test]
    fn missing_condition_is_described() {
        let says = |got: Option<String>, text: &str| {
            assert!(got.as_ref().is_some_and(|g| g.contains(text)), "{got:?}")
        };
        says(changed(1, |status| status.active_controller = false), "no controller");
        says(changed(1, |status| status.quorum.high_watermark = None), "not committed");
        says(changed(2, |status| status.quorum.epoch = LeaderEpoch(2)), "node 2 has not reached epoch 3");
        says(
            changed(3, |status| status.broker.as_mut().expect("broker").fenced = true),
            "broker 3 is fenced",
        );
        says(changed(3, |status| status.quorum.applied = Offset(9)), "node 3 has applied 9 of 10");
        says(missing(&[node(1), Seen { status: None, ..node(2) }]), "node 2 does not respond");
        says(missing(&[]), "no node");
    }

    #[test]
    fn wait_lasts_for_possible_elections_only() {
        let pending = |change: fn(&mut ControllerStatus)| {
            let mut nodes = [node(1), node(2), node(3)];
            change(
                nodes[0].status.as_mut().and_then(|status| status.controller.as_mut()).expect("it is active"),
            );
            pending_elections(&nodes, &[1, 2, 3])
        };
        assert_eq!(pending(|_| ()), None);
        assert_eq!(pending(|cluster| cluster.offline = 1), None);
        assert!(pending(|cluster| cluster.recovering = 1).is_some());
        assert_eq!(pending(|cluster| cluster.unfenced.clear()).as_deref(), Some("broker 1 is fenced"));
        let stopped = pending_elections(&[node(1), node(2)], &[1, 2, 3]);
        assert_eq!(stopped.as_deref(), Some("broker 3 leads partitions but is not running"));
        assert_eq!(pending_elections(&[node(1), node(2)], &[1, 2]), None, "broker 3 has joined from outside");
    }

    #[test]
    fn wait_needs_a_majority_and_ignores_nodes_that_are_cut_off() {
        let cut = |id, cut_off: &[i32]| Seen { cut_off: cut_off.to_vec(), ..node(id) };
        let ids = |nodes: Vec<Seen>| {
            with_quorum(nodes, &[1, 2, 3]).map(|nodes| nodes.iter().map(|seen| seen.id).collect::<Vec<_>>())
        };
        assert_eq!(ids(vec![node(1), node(2), node(4)]), Ok(vec![1, 2, 4]));
        assert!(ids(vec![node(1), node(4)]).is_err_and(|reason| reason.contains("1 of 3 controllers")));
        assert!(ids(vec![cut(1, &[3]), cut(3, &[1])]).is_err_and(|reason| reason.contains("links are cut")));
        assert_eq!(ids(vec![cut(1, &[3]), cut(2, &[3]), cut(3, &[1, 2])]), Ok(vec![1, 2]));
        let isolated_controller = vec![cut(1, &[2, 3]), cut(2, &[1]), cut(3, &[1])];
        assert_eq!(ids(isolated_controller), Ok(vec![2, 3]));
    }

    #[test]
    fn only_voters_with_their_own_directory_count_for_a_dynamic_majority() {
        let directory = |number| DirectoryId(kr_wire::ids::Uuid::from_u128(number));
        let dynamic = |id, own, voters: &[i32]| {
            let mut seen = node(id);
            let quorum = &mut seen.status.as_mut().expect("it answered").quorum;
            (quorum.kraft_version, quorum.directory) = (1, directory(own));
            quorum.voters = voters.iter().map(|id| (NodeId(*id), Some(directory(500)))).collect();
            seen
        };
        let has_majority = |nodes: Vec<Seen>| with_quorum(nodes, &[1, 2, 3]).is_ok();
        assert!(has_majority(vec![dynamic(1, 500, &[1])]));
        assert!(has_majority(vec![dynamic(1, 500, &[1, 2, 3]), dynamic(2, 500, &[1, 2, 3])]));
        assert!(!has_majority(vec![dynamic(1, 500, &[1, 2, 3]), dynamic(2, 600, &[1, 2, 3])]));
        assert!(!has_majority(vec![dynamic(1, 500, &[1, 2]), dynamic(3, 500, &[1, 2])]));
        let lost = with_quorum(vec![dynamic(1, 500, &[1, 2]), dynamic(2, 600, &[1, 2])], &[1, 2]);
        assert!(lost.is_err_and(|reason| reason == "1 of the 2 voters have lost their disks"));
    }

    #[test]
    fn controller_of_an_older_epoch_is_ignored() {
        let got = changed(2, |status| {
            status.active_controller = true;
            status.quorum.epoch = LeaderEpoch(4);
        });
        assert_eq!(got.as_deref(), Some("node 1 has not reached epoch 4"));
    }
}
