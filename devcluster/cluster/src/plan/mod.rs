//! Plans a cluster from the user's options and the existing state. Pure functions.
//!
//! A later start keeps the identity and controllers of a cluster. It can add brokers, and change ports, properties and the
//! profile.

pub(crate) mod declared;
pub(crate) mod error;
pub(crate) mod inherit;
pub(crate) mod node_ids;
pub(crate) mod properties;
pub(crate) mod running;

use std::collections::{BTreeMap, BTreeSet};

use kr_kafka::features::{KRAFT_VERSION, METADATA_VERSION};
use kr_maps::CollectMap;
use kr_node::{Listeners, Profile, Roles, Seed};

use crate::plan::error::PlanError;
use crate::plan::node_ids::{check_count, listed, next_id};
use crate::plan::running::differing_first_option;
use crate::spec::declared::has_setting;
use crate::spec::secure_mode::{SecureMode, describe_mode};
use crate::spec::secure_properties::planned_properties;
use crate::spec::{Layout, MAX_NODES, Spec, is_valid_name};
use crate::state_file::{NodeState, State};

/// Default port of the first broker, as in Kafka.
const BROKER_PORT: u16 = 9092;
/// Difference between the ports of the first controller and the first broker.
const CONTROLLER_DISTANCE: u16 = 10_000;
/// Distance between the port ranges of clusters without a chosen port.
const BLOCK: u16 = 100;
/// First levels of `metadata.version` with SCRAM credentials, and with several log directories.
const SCRAM_LEVEL: i16 = 11;
const DIRECTORIES_LEVEL: i16 = 17;
/// Maximum number of log directories per broker.
const MAX_LOG_DIRS: u32 = 10;

/// Rule that selects the port of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PortRule {
    /// Only this port.
    Exactly(u16),
    /// The first free port from this one on.
    From(u16),
    /// Any free port.
    Any,
}

/// Planned node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodePlan {
    /// State of the node. Its ports are 0 until they are selected.
    pub node: NodeState,
    /// Port of the broker listener, if the node has one.
    pub broker_port: Option<PortRule>,
    /// Port of the controller listener, if the node has one.
    pub controller_port: Option<PortRule>,
}

impl NodePlan {
    /// Plans a node without a rack and without ports.
    pub(crate) fn new(id: i32, roles: Roles) -> Self {
        let listener_ports = BTreeMap::new();
        let node = NodeState { id, roles, rack: None, broker_port: 0, listener_ports, controller_port: 0 };
        Self { node, broker_port: None, controller_port: None }
    }
}

/// Planned cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Plan {
    /// State to write, without its nodes.
    pub state: State,
    /// Nodes to run.
    pub nodes: Vec<NodePlan>,
    /// Broker listeners after the first one, each with the rule for brokers that have no port for it yet.
    pub more_listeners: Vec<(String, PortRule)>,
}

impl Plan {
    /// Adds the properties of single nodes, which must be in the plan.
    pub(crate) fn set_node_properties(&mut self, spec: &Spec) -> Result<(), PlanError> {
        let ids: Vec<i32> = self.nodes.iter().map(|planned| planned.node.id).collect();
        for (id, properties) in &spec.node_properties {
            if !ids.contains(id) {
                return Err(PlanError::NoSuchNode { id: *id, nodes: listed(ids) });
            }
            self.state.node_properties.entry(*id).or_default().extend(properties.clone());
        }
        Ok(())
    }
}

/// Rejects options that are never valid, whatever the existing state.
pub fn check(spec: &Spec) -> Result<(), PlanError> {
    if !is_valid_name(&spec.name) {
        return Err(PlanError::Name(spec.name.clone()));
    }
    if spec.listen.is_none() && spec.advertise.as_ref().is_some_and(|address| !address.is_loopback()) {
        return Err(PlanError::AdvertiseWithoutListen);
    }
    spec.node_properties.values().try_for_each(properties::check_of_node)?;
    check_feature_levels(spec)?;
    properties::check(&spec.properties)
}

/// Rejects feature levels that the nodes do not support, or that are too low for another option.
fn check_feature_levels(spec: &Spec) -> Result<(), PlanError> {
    kr_node::check_feature_levels(&spec.feature_levels).map_err(PlanError::Conflict)?;
    if spec.metadata.is_some() && spec.feature_levels.keys().any(|name| name != KRAFT_VERSION) {
        return Err(PlanError::ConflictsWithMetadata("--metadata-version and --feature"));
    }
    let is_below =
        |level: i16| spec.feature_levels.get(METADATA_VERSION).is_some_and(|chosen| *chosen < level);
    let too_old = |option: &str, version: &str| {
        Err(PlanError::Conflict(format!("{option} needs {METADATA_VERSION} {version} or later")))
    };
    if spec.secure == Some(SecureMode::Scram) && is_below(SCRAM_LEVEL) {
        return too_old("--secure scram", "3.5-IV2");
    }
    if spec.log_dirs > Some(1) && is_below(DIRECTORIES_LEVEL) {
        return too_old("--log-dirs", "3.7-IV2");
    }
    Ok(())
}

/// Returns the listeners of the cluster, after checking that the options for security fit together.
pub(crate) fn listeners(spec: &Spec, observed: Option<&State>) -> Result<Listeners, PlanError> {
    let mode = observed.map_or(spec.secure, |state| state.secure);
    if let Some(state) = observed
        && spec.secure.is_some()
        && spec.secure != mode
    {
        return Err(PlanError::SecureMode { name: state.name.clone(), has: describe_mode(mode) });
    }
    if spec.wrong_certificate.is_some() && mode.is_none() {
        return Err(PlanError::WrongCertificateWithoutSecure);
    }

    let mut merged = observed.map(|state| state.properties.clone()).unwrap_or_default();
    merged.extend(spec.properties.clone());
    let listeners = properties::listeners(&planned_properties(mode, &merged))?;
    match mode.filter(|mode| mode.protocol() != listeners.brokers[0].protocol) {
        Some(mode) => {
            let name = mode.name();
            let protocol = mode.protocol().name();
            let reason =
                format!("with --secure {name}, the first listener must have the protocol {protocol}");
            Err(PlanError::PropertyValue { reason })
        }
        None => Ok(listeners),
    }
}

/// Plans a cluster whose options passed [`check`]. With a seed, plans a new cluster with the seed's brokers. `taken`
/// contains the ports reserved for other clusters. `new_id` becomes the id of a new cluster. `observed` is the state of
/// the cluster, if it exists.
pub fn plan(
    spec: &Spec,
    seed: Option<&Seed>,
    observed: Option<&State>,
    taken: &BTreeSet<u16>,
    new_id: String,
) -> Result<Plan, PlanError> {
    let replaced =
        if spec.replaces_settings { observed.map(|state| without_settings(state, spec)) } else { None };
    let observed = replaced.as_ref().or(observed);

    // Without `--port`, the first listener in the `listeners` property gives the port of the first broker.
    let listeners = listeners(spec, observed)?.brokers;
    let has_listed_port = spec.properties.contains_key("listeners") && listeners[0].port != 0;
    let listed_port = has_listed_port.then_some(listeners[0].port);
    let spec = &Spec { port: spec.port.or(listed_port), ..spec.clone() };

    let mut plan = match (observed, seed) {
        (Some(state), Some(_)) => return Err(PlanError::Metadata { name: state.name.clone() }),
        (Some(state), None) => plan_existing(spec, state, taken)?,
        (None, Some(seed)) => plan_seeded(spec, seed, taken, new_id)?,
        (None, None) => plan_new(spec, taken, new_id)?,
    };

    let rule =
        |port: u16| if port == 0 || spec.port == Some(0) { PortRule::Any } else { PortRule::From(port) };
    plan.more_listeners = listeners[1..].iter().map(|other| (other.name.clone(), rule(other.port))).collect();
    let listeners_changed = observed
        .is_some_and(|state| state.properties.get("listeners") != plan.state.properties.get("listeners"));
    if listeners_changed {
        plan.nodes.iter_mut().for_each(|planned| planned.node.listener_ports.clear());
    }

    // The controllers of a dynamic quorum keep their ports, because its metadata log has their addresses.
    let has_dynamic_quorum = observed.is_some_and(|state| state.has_dynamic_quorum);
    if !has_dynamic_quorum && let Some(port) = spec.controller_port {
        let rules = plan.nodes.iter_mut().filter_map(|planned| planned.controller_port.as_mut());
        rules.for_each(|rule| *rule = PortRule::From(port));
    }

    plan.set_node_properties(spec)?;
    apply_run_options(&mut plan.state, spec);
    check_advertised_ports(&plan, spec)?;
    Ok(plan)
}

/// Applies the options that each start of a cluster can choose anew.
fn apply_run_options(state: &mut State, spec: &Spec) {
    // Not kept from earlier runs: a cluster is reachable from other machines only if the current command requests it.
    state.listen = spec.listen;
    state.advertise = spec.advertise.clone();
    state.broker_positions.clear();
    state.wrong_certificate = spec.wrong_certificate;
    state.learns_acls = spec.learn_acls;
    if let Some(choice) = spec.registry {
        state.registry_port = choice.port(state.registry_port);
    }
}

/// Checks that the advertised ports, which are consecutive, do not end beyond the last valid port.
fn check_advertised_ports(plan: &Plan, spec: &Spec) -> Result<(), PlanError> {
    let brokers = plan.nodes.iter().filter(|planned| planned.node.roles.is_broker()).count() as u16;
    match spec.advertise.as_ref().and_then(|advertise| advertise.port) {
        Some(first) if first.checked_add(brokers - 1).is_none() => {
            Err(PlanError::PortRange { first, count: brokers.into() })
        }
        _ => Ok(()),
    }
}

/// Returns a cluster without the settings of its earlier runs, and with the ports and racks of the options.
fn without_settings(state: &State, spec: &Spec) -> State {
    let mut state = State { profile: Profile::default(), registry_port: None, ..state.clone() };
    state.properties.clear();
    state.node_properties.clear();
    for (index, broker) in (0..).zip(state.nodes.iter_mut().filter(|node| node.roles.is_broker())) {
        let port = spec.port.filter(|first| *first != 0).and_then(|first| first.checked_add(index));
        broker.broker_port = port.unwrap_or(broker.broker_port);
        broker.listener_ports.clear();
        broker.rack = rack(&spec.racks, index.into());
    }
    state
}

fn plan_new(spec: &Spec, taken: &BTreeSet<u16>, new_id: String) -> Result<Plan, PlanError> {
    let roles = node_ids::roles(spec)?;
    let first = first_port(spec, roles.values().filter(|roles| roles.is_broker()).count() as u32, taken)?;
    let mut nodes: Vec<NodePlan> = roles.into_iter().map(|(id, roles)| NodePlan::new(id, roles)).collect();
    for (index, planned) in nodes.iter_mut().filter(|planned| planned.node.roles.is_broker()).enumerate() {
        planned.node.rack = rack(&spec.racks, index);
    }
    assign_ports(&mut nodes, first);
    let further = nodes.iter_mut().filter_map(|planned| planned.broker_port.as_mut()).skip(1);
    for (rule, port) in further.zip(&spec.further_ports) {
        *rule = if *port == 0 { PortRule::Any } else { PortRule::Exactly(*port) };
    }
    let profile = spec.profile.unwrap_or_default();
    let mut state =
        State::new(spec.name.clone(), spec.copy_of.clone().unwrap_or(new_id), profile, spec.ephemeral);
    state.secure = spec.secure;
    state.is_copy = spec.copy_of.is_some();
    state.properties = spec.properties.clone();
    state.declared = spec.declared.clone();
    state.feature_levels = spec.feature_levels.clone();
    state.has_dynamic_quorum = state.feature_levels.remove(KRAFT_VERSION) > Some(0);
    state.log_dirs = check_count("log directories", spec.log_dirs.unwrap_or(1), MAX_LOG_DIRS)?;
    Ok(Plan { state, nodes, more_listeners: Vec::new() })
}

/// Number of records in a seed above which the timers of the profile `fast` are too short.
const LARGE_SEED_RECORDS: usize = 10_000;
/// Speed at which a node loads a seed on a busy machine.
const RECORDS_PER_MS: usize = 10;
/// Timers that must outlast the loading of a seed, with Kafka's defaults in milliseconds.
const PATIENT_TIMERS: [(&str, usize); 2] =
    [("controller.quorum.fetch.timeout.ms", 2000), ("broker.session.timeout.ms", 9000)];

/// Plans a new cluster whose brokers have the ids and racks of a seed.
fn plan_seeded(spec: &Spec, seed: &Seed, taken: &BTreeSet<u16>, new_id: String) -> Result<Plan, PlanError> {
    if spec.nodes.is_some() {
        return Err(PlanError::ConflictsWithMetadata("--nodes"));
    }
    if !spec.node_ids.is_empty() {
        return Err(PlanError::ConflictsWithMetadata("--node-ids"));
    }
    if !spec.racks.is_empty() {
        return Err(PlanError::ConflictsWithMetadata("--racks"));
    }
    let count = u32::try_from(seed.brokers.len()).unwrap_or(u32::MAX);
    let node_ids = seed.brokers.keys().copied().collect();
    let mut plan = plan_new(&Spec { nodes: Some(count), node_ids, ..spec.clone() }, taken, new_id)?;
    for planned in &mut plan.nodes {
        planned.node.rack = seed.brokers.get(&planned.node.id).cloned().flatten();
    }
    if spec.profile.is_none() && seed.records.len() > LARGE_SEED_RECORDS {
        // A node answers nothing while it loads the records. With short timers, the others give up on it, and the next
        // leader loads them again.
        plan.state.profile = Profile::Real;
        let load_ms = seed.records.len() / RECORDS_PER_MS;
        for (name, _) in PATIENT_TIMERS.into_iter().filter(|(_, default_ms)| load_ms > *default_ms) {
            plan.state.properties.entry(name.to_owned()).or_insert_with(|| load_ms.to_string());
        }
    }
    Ok(plan)
}

/// Plans another start of an existing cluster. Its nodes keep their ports unless `--port` names another, and brokers are added
/// up to `--nodes`. Refuses options that would change the quorum or the racks, or remove brokers or log directories.
fn plan_existing(spec: &Spec, observed: &State, taken: &BTreeSet<u16>) -> Result<Plan, PlanError> {
    check_fixed_options(spec, observed)?;

    let name = || observed.name.clone();
    let brokers = observed.brokers().count();
    let wanted = check_count("brokers", spec.nodes.unwrap_or(brokers as u32), MAX_NODES)?;
    if (wanted as usize) < brokers {
        return Err(PlanError::Shrink { name: name(), has: brokers, wanted });
    }

    let log_dirs = check_count("log directories", spec.log_dirs.unwrap_or(observed.log_dirs), MAX_LOG_DIRS)?;
    if log_dirs < observed.log_dirs {
        return Err(PlanError::LogDirs { name: name(), has: observed.log_dirs, wanted: log_dirs });
    }

    let mut nodes = nodes_with_added_brokers(observed, wanted, &spec.racks);
    let first_port = observed.brokers().next().map_or(BROKER_PORT, |node| node.broker_port);
    let leaves_ports_to_original =
        observed.is_relocated && taken.contains(&first_port) && spec.port != Some(first_port);
    if spec.port.is_some_and(|port| port != 0 && port != first_port) {
        move_ports(&mut nodes, spec, observed)?;
    } else if leaves_ports_to_original {
        move_ports(&mut nodes, &Spec { port: Some(0), ..spec.clone() }, observed)?;
    }

    let mut state = observed.clone();
    if leaves_ports_to_original {
        // The start chooses a port in place of 0.
        state.registry_port = state.registry_port.map(|_| 0);
    }
    state.nodes = Vec::new();
    state.log_dirs = log_dirs;
    state.profile = spec.profile.unwrap_or(state.profile);
    state.properties.retain(|name, _| !has_setting(&spec.properties, name));
    state.properties.extend(spec.properties.clone());
    if let Some(declared) = &mut state.declared {
        declared.settings.retain(|name| !has_setting(&spec.properties, name));
    }
    Ok(Plan { state, nodes, more_listeners: Vec::new() })
}

/// Refuses options that differ from what was fixed when the cluster was created, such as its quorum and racks.
fn check_fixed_options(spec: &Spec, observed: &State) -> Result<(), PlanError> {
    let name = || observed.name.clone();

    let controllers = observed.controllers().count();
    let is_separate = observed.layout() == Layout::Separate;
    let changes_count = spec.controllers.is_some_and(|wanted| wanted as usize != controllers);
    let changes_layout = spec.layout.is_some_and(|layout| (layout == Layout::Separate) != is_separate);
    if changes_count || changes_layout {
        let roles = if is_separate { "separate" } else { "combined" };
        return Err(PlanError::Quorum { name: name(), has: format!("{controllers} {roles} controllers") });
    }
    if let Some((option, has)) = differing_first_option(spec, observed) {
        return Err(PlanError::OnlyWhenNew { name: name(), option, has });
    }

    let has_other_rack = |(index, node): (usize, &NodeState)| node.rack != rack(&spec.racks, index);
    if !spec.racks.is_empty() && observed.brokers().enumerate().any(has_other_rack) {
        return Err(PlanError::Racks { name: name() });
    }
    Ok(())
}

/// Plans the existing nodes on their ports, and new brokers until there are `brokers` in total.
fn nodes_with_added_brokers(observed: &State, brokers: u32, racks: &[String]) -> Vec<NodePlan> {
    // Port 0 means that the node does not have this role.
    let exactly = |port: u16| (port != 0).then_some(PortRule::Exactly(port));
    let mut nodes: Vec<_> = observed
        .nodes
        .iter()
        .map(|node| NodePlan {
            node: node.clone(),
            broker_port: exactly(node.broker_port),
            controller_port: exactly(node.controller_port),
        })
        .collect();

    let last_port = observed.brokers().map(|node| node.broker_port).max().unwrap_or(BROKER_PORT);
    for index in observed.brokers().count()..brokers as usize {
        let roles = nodes.iter().map(|planned| (planned.node.id, planned.node.roles)).collect_map();
        let mut added = NodePlan::new(next_id(&roles, Roles::Broker), Roles::Broker);
        added.node.rack = rack(racks, index);
        added.broker_port = Some(last_port.checked_add(1).map_or(PortRule::Any, PortRule::From));
        nodes.push(added);
    }
    nodes.sort_by_key(|plan| plan.node.id);
    nodes
}

/// Gives the nodes of an existing cluster the ports of `--port`. Refuses if a setting of an earlier run would still send
/// clients to an old port, where another cluster may listen.
pub(crate) fn move_ports(nodes: &mut [NodePlan], spec: &Spec, observed: &State) -> Result<(), PlanError> {
    const ADVERTISED: &str = "advertised.listeners";

    let is_replaced = spec.replaces_settings || spec.properties.contains_key(ADVERTISED);
    if !is_replaced && let Some(listeners) = observed.properties.get(ADVERTISED) {
        let mut ports =
            listeners.split(',').filter_map(|entry| entry.trim().rsplit_once(':')?.1.parse::<u16>().ok());
        if let Some(port) = ports.find(|port| observed.ports().any(|old| old == *port)) {
            return Err(PlanError::AdvertisedPort { name: observed.name.clone(), port });
        }
    }

    let brokers = nodes.iter().filter(|planned| planned.node.roles.is_broker()).count() as u32;
    assign_ports(nodes, first_port(spec, brokers, &BTreeSet::new())?);
    Ok(())
}

/// Gives the nodes new ports. `first` is the port of the first broker, or `None` for any free ports.
pub(crate) fn assign_ports(nodes: &mut [NodePlan], first: Option<u16>) {
    for (index, planned) in (0..).zip(nodes.iter_mut().filter(|planned| planned.node.roles.is_broker())) {
        planned.broker_port = Some(first.map_or(PortRule::Any, |first| PortRule::Exactly(first + index)));
        planned.node.listener_ports.clear();
    }
    for (index, planned) in (0..).zip(nodes.iter_mut().filter(|planned| planned.node.roles.is_controller())) {
        planned.controller_port = Some(controller_port_rule(first, index));
    }
}

fn rack(racks: &[String], index: usize) -> Option<String> {
    racks.get(index.checked_rem(racks.len())?).cloned()
}

/// Returns the port rule of a controller. Users never type this port, so the next free one is fine.
fn controller_port_rule(first: Option<u16>, index: u32) -> PortRule {
    let preferred = first.and_then(|first| first.checked_add(CONTROLLER_DISTANCE)?.checked_add(index as u16));
    preferred.map_or(PortRule::Any, PortRule::From)
}

/// Returns the port of the first broker, or `None` for any free ports. By default, it is the first port of a range that
/// no other cluster uses.
pub(crate) fn first_port(spec: &Spec, brokers: u32, taken: &BTreeSet<u16>) -> Result<Option<u16>, PlanError> {
    let last = |first: u16| first.checked_add(brokers as u16 - 1);
    match spec.port {
        Some(0) => Ok(None),
        Some(first) => match last(first) {
            Some(_) => Ok(Some(first)),
            None => Err(PlanError::PortRange { first, count: brokers }),
        },
        None => {
            let mut blocks = (BROKER_PORT..CONTROLLER_DISTANCE + BROKER_PORT).step_by(usize::from(BLOCK));
            let is_free = |first: &u16| taken.range(*first..=first + brokers as u16 - 1).next().is_none();
            Ok(Some(blocks.find(is_free).unwrap_or(BROKER_PORT)))
        }
    }
}

#[cfg(test)]
mod tests {

    use super::*;

    fn spec() -> Spec {
        Spec::named("dev")
    }

    fn fresh(spec: &Spec) -> Result<Plan, PlanError> {
        plan(spec, None, None, &BTreeSet::new(), "new".to_owned())
    }

    /// Returns the state after the plan was executed and all requested ports were free.
    fn state_after(plan: Plan) -> State {
        let mut state = plan.state;
        let granted = |rule: Option<PortRule>| match rule {
            Some(PortRule::Exactly(port) | PortRule::From(port)) => port,
            Some(PortRule::Any) => 40_000,
            None => 0,
        };
        for planned in plan.nodes {
            let mut node = planned.node;
            node.broker_port = granted(planned.broker_port);
            node.controller_port = granted(planned.controller_port);
            state.nodes.push(node);
        }
        state
    }

    fn shape(plan: &Plan) -> Vec<(i32, &'static str)> {
        plan.nodes.iter().map(|planned| (planned.node.id, planned.node.roles.as_str())).collect()
    }

    #[test]
    fn default_is_three_combined_nodes_on_kafkas_ports() {
        let plan = fresh(&spec()).expect("a plan");
        let combined = Roles::Combined.as_str();
        assert_eq!(shape(&plan), [(1, combined), (2, combined), (3, combined)]);
        assert_eq!(state_after(plan).ports().collect::<Vec<_>>(), [9092, 19092, 9093, 19093, 9094, 19094]);
    }

    #[test]
    fn brokers_beyond_the_controllers_are_only_brokers() {
        let plan = fresh(&Spec { nodes: Some(5), ..spec() }).expect("a plan");
        assert_eq!(shape(&plan)[2..4], [(3, "broker,controller"), (4, "broker")]);
        let two = fresh(&Spec { nodes: Some(2), ..spec() }).expect("a plan");
        assert_eq!(shape(&two), [(1, "broker,controller"), (2, "broker")]);
    }

    #[test]
    fn separate_controllers_have_ids_of_their_own() {
        let spec = Spec { nodes: Some(1), controllers: Some(2), layout: Some(Layout::Separate), ..spec() };
        let plan = fresh(&spec).expect("a plan");
        assert_eq!(shape(&plan), [(1, "broker"), (101, "controller"), (102, "controller")]);
        assert_eq!(plan.nodes[1].broker_port, None);
        assert_eq!(plan.nodes[2].controller_port, Some(PortRule::From(19093)));
    }

    #[test]
    fn log_directories_are_added_and_never_removed() {
        let with = |log_dirs| Spec { log_dirs: Some(log_dirs), ..spec() };
        let state = state_after(fresh(&with(2)).expect("a plan"));
        assert_eq!(state.nodes[0].log_dir_names(state.log_dirs), ["node-1", "node-1-dir-2"]);
        let again = |spec: &Spec| plan(spec, None, Some(&state), &BTreeSet::new(), String::new());
        assert_eq!(again(&spec()).expect("a plan").state.log_dirs, 2);
        assert_eq!(again(&with(3)).expect("a plan").state.log_dirs, 3);
        assert!(matches!(again(&with(1)), Err(PlanError::LogDirs { has: 2, wanted: 1, .. })));
        assert!(matches!(fresh(&with(11)), Err(PlanError::Count { .. })));
    }

    #[test]
    fn racks_are_assigned_in_turn() {
        let racks = vec!["a".to_owned(), "b".to_owned()];
        let plan = fresh(&Spec { racks, ..spec() }).expect("a plan");
        let racks: Vec<_> = plan.nodes.iter().map(|planned| planned.node.rack.as_deref()).collect();
        assert_eq!(racks, [Some("a"), Some("b"), Some("a")]);
    }

    #[test]
    fn second_cluster_uses_the_next_port_range_by_default() {
        let taken = BTreeSet::from([9094, 19092]);
        let second = plan(&spec(), None, None, &taken, String::new()).expect("a plan");
        assert_eq!(second.nodes[0].broker_port, Some(PortRule::Exactly(9192)));
        let told = Spec { port: Some(9092), ..spec() };
        let second = plan(&told, None, None, &taken, String::new()).expect("a plan");
        assert_eq!(
            second.nodes[0].broker_port,
            Some(PortRule::Exactly(9092)),
            "the taken port is then reported"
        );
    }

    #[test]
    fn port_zero_selects_any_free_port() {
        let plan = fresh(&Spec { port: Some(0), ..spec() }).expect("a plan");
        let any = |planned: &NodePlan| (planned.broker_port, planned.controller_port);
        assert!(plan.nodes.iter().all(|node| any(node) == (Some(PortRule::Any), Some(PortRule::Any))));
    }

    #[test]
    fn existing_cluster_keeps_identity_ports_and_properties() {
        let first = Spec { properties: [("num.partitions".to_owned(), "1".to_owned())].into(), ..spec() };
        let state = state_after(fresh(&first).expect("a plan"));
        let again = Spec {
            properties: [("fetch.max.bytes".to_owned(), "2".to_owned())].into(),
            profile: Some(Profile::Real),
            nodes: Some(3),
            ..spec()
        };
        let plan = plan(&again, None, Some(&state), &BTreeSet::new(), "other".to_owned()).expect("a plan");
        assert_eq!(plan.state.cluster_id, "new");
        assert_eq!(plan.state.profile, Profile::Real);
        assert_eq!(plan.state.properties.len(), 2);
        assert_eq!(plan.nodes[2].broker_port, Some(PortRule::Exactly(9094)));
        assert_eq!(state_after(plan).nodes, state.nodes);
    }

    #[test]
    fn replaced_settings_keep_only_identity_and_nodes() {
        let first = Spec { properties: [("num.partitions".to_owned(), "4".to_owned())].into(), ..spec() };
        let state = state_after(fresh(&first).expect("a plan"));
        let again = Spec { replaces_settings: true, port: Some(7000), controller_port: Some(8000), ..spec() };
        let after =
            state_after(plan(&again, None, Some(&state), &BTreeSet::new(), String::new()).expect("a plan"));
        assert_eq!((after.cluster_id.as_str(), after.properties.len()), ("new", 0));
        assert_eq!((after.nodes[2].broker_port, after.nodes[0].controller_port), (7002, 8000));
    }

    #[test]
    fn large_seed_gets_patient_timers_unless_a_profile_is_specified() {
        let timers = |spec: &Spec, count| {
            let record = kr_wire::metadata_records::ConfigRecord::default().into();
            let seed = Seed { brokers: [(1, None)].into(), records: vec![record; count] };
            let state =
                plan(spec, Some(&seed), None, &BTreeSet::new(), "new".to_owned()).expect("a plan").state;
            (state.profile, state.properties.get("controller.quorum.fetch.timeout.ms").cloned())
        };
        assert_eq!(timers(&spec(), 100), (Profile::Fast, None));
        assert_eq!(timers(&spec(), 15_000), (Profile::Real, None));
        assert_eq!(timers(&spec(), 120_000), (Profile::Real, Some("12000".to_owned())));
        assert_eq!(timers(&Spec { profile: Some(Profile::Fast), ..spec() }, 120_000), (Profile::Fast, None));
    }

    #[test]
    fn seeded_cluster_has_the_brokers_of_its_metadata() {
        let brokers = [(3, None), (7, Some("b".to_owned())), (200, None)].into();
        let seed = Seed { brokers, records: Vec::new() };
        let planned = |spec: &Spec, state: Option<&State>| {
            plan(spec, Some(&seed), state, &BTreeSet::new(), "new".to_owned())
        };
        let plan = planned(&spec(), None).expect("a plan");
        assert_eq!(
            shape(&plan),
            [(3, "broker,controller"), (7, "broker,controller"), (200, "broker,controller")]
        );
        assert_eq!(plan.nodes[1].node.rack.as_deref(), Some("b"));
        let separate = Spec { layout: Some(Layout::Separate), controllers: Some(1), ..spec() };
        assert_eq!(shape(&planned(&separate, None).expect("a plan"))[3], (201, "controller"));
        assert!(planned(&Spec { nodes: Some(3), ..spec() }, None).is_err());
        assert!(planned(&spec(), Some(&state_after(plan))).is_err());
    }

    #[test]
    fn more_nodes_are_added_as_brokers_after_the_last_port() {
        let state = state_after(fresh(&spec()).expect("a plan"));
        let more = Spec { nodes: Some(5), ..spec() };
        let plan = plan(&more, None, Some(&state), &BTreeSet::new(), String::new()).expect("a plan");
        assert_eq!(shape(&plan)[3..], [(4, "broker"), (5, "broker")]);
        assert_eq!(plan.nodes[3].broker_port, Some(PortRule::From(9095)));
    }

    #[test]
    fn added_broker_gets_an_id_that_no_node_has() {
        let mut state = state_after(fresh(&spec()).expect("a plan"));
        state.nodes.iter_mut().for_each(|node| node.id += 2);
        let more = Spec { nodes: Some(4), ..spec() };
        let plan = plan(&more, None, Some(&state), &BTreeSet::new(), String::new()).expect("a plan");
        assert_eq!(shape(&plan)[3], (6, "broker"));
    }

    #[test]
    fn changes_of_fixed_settings_are_rejected() {
        let state = state_after(fresh(&spec()).expect("a plan"));
        let refused = |spec: Spec| {
            plan(&spec, None, Some(&state), &BTreeSet::new(), String::new()).expect_err("refused").to_string()
        };
        assert!(refused(Spec { nodes: Some(1), ..spec() }).contains("cannot be reduced to 1"));
        assert!(refused(Spec { controllers: Some(1), ..spec() }).contains("3 combined controllers"));
        assert!(refused(Spec { layout: Some(Layout::Separate), ..spec() }).contains("quorum"));
        assert!(refused(Spec { racks: vec!["a".to_owned()], ..spec() }).contains("racks"));
    }

    #[test]
    fn ids_and_feature_levels_apply_to_a_new_cluster_and_may_be_repeated() {
        let levels = |version| [(METADATA_VERSION.to_owned(), version), (KRAFT_VERSION.to_owned(), 1)].into();
        let chosen = Spec { node_ids: vec![0, 5], feature_levels: levels(25), ..spec() };
        let state = state_after(fresh(&chosen).expect("a plan"));
        assert!(state.has_dynamic_quorum);
        assert_eq!(state.bootstrap(), "127.0.0.1:9092,127.0.0.1:9093");
        let again = |spec: &Spec| plan(spec, None, Some(&state), &BTreeSet::new(), String::new()).map(|_| ());
        assert_eq!(again(&chosen), Ok(()));
        let refused = |spec: Spec| again(&spec).expect_err("refused").to_string();
        assert!(refused(Spec { node_ids: vec![1, 2], ..spec() }).ends_with("with the brokers 0,5"));
        assert!(refused(Spec { feature_levels: levels(27), ..spec() }).contains("metadata.version=27"));
    }

    #[test]
    fn metadata_version_must_support_the_other_options() {
        let old = || Spec { feature_levels: [(METADATA_VERSION.to_owned(), 10)].into(), ..spec() };
        assert_eq!(check(&old()), Ok(()));
        assert!(check(&Spec { secure: Some(SecureMode::Scram), ..old() }).is_err());
        assert!(check(&Spec { log_dirs: Some(2), ..old() }).is_err());
        assert!(check(&Spec { metadata: Some("file".into()), ..old() }).is_err());
    }

    #[test]
    fn properties_of_a_node_need_that_node() {
        let of = |id| {
            let node_properties = [(id, [("num.partitions".to_owned(), "4".to_owned())].into())].into();
            fresh(&Spec { node_properties, ..spec() }).map(|plan| plan.state.node_properties.len())
        };
        assert_eq!(of(2), Ok(1));
        assert_eq!(of(4), Err(PlanError::NoSuchNode { id: 4, nodes: "1,2,3".to_owned() }));
    }

    #[test]
    fn listen_and_advertised_addresses_are_not_kept() {
        let open = Spec {
            listen: Some([0, 0, 0, 0].into()),
            advertise: Some("box".parse().expect("an address")),
            ..spec()
        };
        assert_eq!(check(&open), Ok(()));
        let state = state_after(fresh(&open).expect("a plan"));
        assert_eq!((state.listen, state.advertise.clone()), (open.listen, open.advertise.clone()));
        let again = plan(&spec(), None, Some(&state), &BTreeSet::new(), String::new()).expect("a plan").state;
        assert_eq!((again.listen, again.advertise), (None, None));
        assert_eq!(check(&Spec { listen: None, ..open.clone() }), Err(PlanError::AdvertiseWithoutListen));
        let high = Spec { advertise: Some("box:65534".parse().expect("an address")), ..open };
        assert_eq!(fresh(&high), Err(PlanError::PortRange { first: 65_534, count: 3 }));
    }

    #[test]
    fn listeners_give_the_first_port_and_other_ports_are_kept_until_they_change() {
        let with = |listeners: &str| {
            let properties = [("listeners", listeners), ("listener.security.protocol.map", "B:PLAINTEXT")];
            Spec {
                properties: properties.map(|(name, value)| (name.to_owned(), value.to_owned())).into(),
                ..spec()
            }
        };
        let first = fresh(&with("PLAINTEXT://:7000,B://:8000")).expect("a plan");
        assert_eq!(first.nodes[1].broker_port, Some(PortRule::Exactly(7001)));
        assert_eq!(first.more_listeners, [("B".to_owned(), PortRule::From(8000))]);
        let mut state = state_after(first);
        state.nodes[0].listener_ports.insert("B".to_owned(), 8000);
        let kept = |spec: &Spec| {
            plan(spec, None, Some(&state), &BTreeSet::new(), String::new())
                .map(|plan| plan.nodes[0].node.listener_ports.len())
        };
        assert_eq!(kept(&spec()), Ok(1));
        assert_eq!(kept(&with("PLAINTEXT://:7000,B://:8100")), Ok(0));
        assert_eq!(kept(&with("PLAINTEXT://:7100")), Ok(0));
    }

    #[test]
    fn existing_cluster_moves_unless_it_would_advertise_an_old_port() {
        let advertising = |port: u16| Spec {
            properties: [("advertised.listeners".to_owned(), format!("PLAINTEXT://box:{port}"))].into(),
            ..spec()
        };
        let moved = |first: Spec, again: Spec| {
            let state = state_after(fresh(&first).expect("a plan"));
            plan(&Spec { port: Some(7000), ..again }, None, Some(&state), &BTreeSet::new(), String::new())
                .map(|plan| state_after(plan).nodes[2].ports().collect::<Vec<_>>())
        };

        assert_eq!(moved(spec(), spec()), Ok(vec![7002, 17002]));
        assert!(matches!(
            moved(advertising(9092), spec()),
            Err(PlanError::AdvertisedPort { port: 9092, .. })
        ));
        assert!(moved(advertising(9092), advertising(7000)).is_ok());
        assert!(moved(advertising(500), spec()).is_ok());
    }

    #[test]
    fn numbers_of_nodes_are_limited() {
        for (nodes, controllers) in [(Some(0), None), (Some(101), None), (None, Some(4)), (None, Some(0))] {
            let error = fresh(&Spec { nodes, controllers, ..spec() }).expect_err("refused");
            assert!(matches!(error, PlanError::Count { .. }), "{error}");
        }
        let error = fresh(&Spec { port: Some(65_535), ..spec() }).expect_err("refused");
        assert_eq!(error, PlanError::PortRange { first: 65_535, count: 3 });
        assert!(check(&Spec { name: "a/b".to_owned(), ..spec() }).is_err());
    }
}
