//! Compares the requested options with a cluster that is already running. Pure functions.
//!
//! Topics can be added to a running cluster. All other options must match those with which it was started.

use std::net::IpAddr;

use kr_kafka::features::KRAFT_VERSION;
use kr_kafka::secrets::is_secret_config;
use kr_text::count::counted;

use crate::plan::node_ids::listed;
use crate::spec::listen::is_localhost;
use crate::spec::secure_mode::describe_mode;
use crate::spec::{Layout, RegistryChoice, Spec, profile_name};
use crate::state_file::State;

/// Error for an option that cannot be applied to a running cluster.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("cannot apply {option}: cluster \"{name}\" is running{has}")]
pub struct OptionRefused {
    /// Name of the cluster.
    pub name: String,
    /// Option with its value.
    pub option: String,
    /// Current value: empty, or a phrase that starts with a space.
    has: String,
    /// True if the cluster is deleted when it stops.
    pub(crate) is_ephemeral: bool,
}

/// Rejects the first option that does not match the running cluster.
pub fn check(spec: &Spec, state: &State) -> Result<(), OptionRefused> {
    let refuse = |option: String, has: String| {
        Err(OptionRefused { name: state.name.clone(), option, has, is_ephemeral: state.ephemeral })
    };
    if spec.fresh.is_some() {
        return refuse("--fresh".to_owned(), String::new());
    }
    if spec.ephemeral && !state.ephemeral {
        return refuse("--ephemeral".to_owned(), " and keeps its data".to_owned());
    }

    let brokers: Vec<_> = state.nodes.iter().filter(|node| node.roles.is_broker()).collect();
    if let Some(nodes) = spec.nodes.filter(|nodes| *nodes as usize != brokers.len()) {
        return refuse(format!("--nodes {nodes}"), format!(" with {}", counted(brokers.len(), "broker")));
    }
    let controllers = state.nodes.iter().filter(|node| node.roles.is_controller()).count();
    if let Some(wanted) = spec.controllers.filter(|wanted| *wanted as usize != controllers) {
        let has = format!(" with {}", counted(controllers, "controller"));
        return refuse(format!("--controllers {wanted}"), has);
    }

    if let Some(wanted) = spec.log_dirs.filter(|wanted| *wanted != state.log_dirs) {
        return refuse(format!("--log-dirs {wanted}"), format!(" with --log-dirs {}", state.log_dirs));
    }

    let is_separate = state.layout() == Layout::Separate;
    match spec.layout {
        Some(Layout::Separate) if !is_separate => {
            return refuse("--roles separate".to_owned(), " with combined roles".to_owned());
        }
        Some(Layout::Combined) if is_separate => {
            return refuse("--roles combined".to_owned(), " with separate roles".to_owned());
        }
        _ => {}
    }

    let first_port = brokers.first().map_or(0, |node| node.broker_port);
    if let Some(port) = spec.port.filter(|port| *port != 0 && *port != first_port) {
        return refuse(format!("--port {port}"), format!(" on port {first_port}"));
    }

    let racks = || brokers.iter().map(|node| node.rack.as_deref());
    let wanted_racks = spec.racks.iter().cycle().take(brokers.len()).map(|rack| Some(rack.as_str()));
    if !spec.racks.is_empty() && !racks().eq(wanted_racks) {
        let has: Vec<_> = racks().map(|rack| rack.unwrap_or("none")).collect();
        return refuse(format!("--racks {}", spec.racks.join(",")), format!(" with racks {}", has.join(",")));
    }

    if let Some(profile) = spec.profile.filter(|profile| *profile != state.profile) {
        let has = format!(" with profile {}", profile_name(state.profile));
        return refuse(format!("--profile {}", profile_name(profile)), has);
    }

    let checks = [differing_first_option, other_property, other_registry, other_address, other_security];
    match checks.iter().find_map(|check| check(spec, state)) {
        Some((option, has)) => refuse(option, has),
        None => Ok(()),
    }
}

/// Returns the option for the schema registry if it does not match, and the current value.
fn other_registry(spec: &Spec, state: &State) -> Option<(String, String)> {
    let option =
        match spec.registry.filter(|choice| choice.port(state.registry_port) != state.registry_port)? {
            RegistryChoice::Off => "--no-schema-registry".to_owned(),
            RegistryChoice::On => "--schema-registry".to_owned(),
            RegistryChoice::OnPort(port) => format!("--schema-registry={port}"),
        };
    let has = state.registry_port.map(|port| format!(" with a schema registry on port {port}"));
    Some((option, has.unwrap_or_else(|| " without it".to_owned())))
}

/// Returns the first option for addresses that does not match, and the current value.
fn other_address(spec: &Spec, state: &State) -> Option<(String, String)> {
    let beyond_localhost = |listen: Option<IpAddr>| listen.filter(|address| !is_localhost(*address));
    if let Some(listen) = spec.listen
        && beyond_localhost(spec.listen) != beyond_localhost(state.listen)
    {
        let has =
            beyond_localhost(state.listen).map_or_else(|| "localhost only".to_owned(), |has| has.to_string());
        return Some((format!("--listen {listen}"), format!(" and listens on {has}")));
    }

    if spec.advertise == state.advertise {
        return None;
    }
    let advertise = spec.advertise.as_ref()?;
    let has = state
        .advertise
        .as_ref()
        .map_or_else(|| " without it".to_owned(), |has| format!(" and advertises {has}"));
    Some((format!("--advertise {advertise}"), has))
}

/// Returns the first option for ids or feature levels that does not match a cluster, and the current value. These options
/// apply only when it is created.
pub(crate) fn differing_first_option(spec: &Spec, state: &State) -> Option<(String, String)> {
    if let Some(id) = spec.copy_of.as_ref().filter(|id| **id != state.cluster_id) {
        return Some((format!("--cluster-id {id}"), format!(" with the id {}", state.cluster_id)));
    }
    let brokers = listed(state.brokers().map(|node| node.id));
    let controllers = listed(state.controllers().map(|node| node.id));
    for (option, wanted, what, has) in [
        ("--node-ids", &spec.node_ids, "brokers", brokers),
        ("--controller-ids", &spec.controller_ids, "controllers", controllers),
    ] {
        let wanted = listed(wanted.iter().copied());
        if !wanted.is_empty() && wanted != has {
            return Some((format!("{option} {wanted}"), format!(" with the {what} {has}")));
        }
    }
    spec.feature_levels.iter().find_map(|(name, level)| {
        let has = match name.as_str() {
            KRAFT_VERSION => Some(i16::from(state.has_dynamic_quorum)),
            _ => state.feature_levels.get(name).copied(),
        };
        let first = has.map_or_else(|| "the default".to_owned(), |has| format!("level {has}"));
        (has != Some(*level))
            .then(|| (format!("--feature {name}={level}"), format!(" and began with {first}")))
    })
}

/// Returns the first property that does not match, and the current value.
fn other_property(spec: &Spec, state: &State) -> Option<(String, String)> {
    let of_all =
        spec.properties.iter().map(|(name, value)| (String::new(), name, value, state.properties.get(name)));
    let of_nodes = spec.node_properties.iter().flat_map(|(id, properties)| {
        let own = state.node_properties.get(id);
        properties
            .iter()
            .map(move |(name, value)| (format!("{id}:"), name, value, own.and_then(|own| own.get(name))))
    });
    let (node, name, value, has) = of_all.chain(of_nodes).find(|(_, _, value, has)| *has != Some(*value))?;
    if is_secret_config(name, value) || has.is_some_and(|has| is_secret_config(name, has)) {
        return Some((format!("--set {node}{name}"), " with another value".to_owned()));
    }
    let has = has.map_or_else(|| " without it".to_owned(), |has| format!(" with {name}={has}"));
    Some((format!("--set {node}{name}={value}"), has))
}

/// Returns the first option for security that does not match, and the current value.
fn other_security(spec: &Spec, state: &State) -> Option<(String, String)> {
    if let Some(mode) = spec.secure
        && spec.secure != state.secure
    {
        return Some((format!("--secure {}", mode.name()), format!(" {}", describe_mode(state.secure))));
    }
    if let Some(defect) = spec.wrong_certificate
        && spec.wrong_certificate != state.wrong_certificate
    {
        return Some((format!("--wrong-certificate {}", defect.name()), " without it".to_owned()));
    }
    (spec.learn_acls && !state.learns_acls).then(|| ("--learn-acls".to_owned(), " without it".to_owned()))
}

#[cfg(test)]
mod tests {
    use kr_node::Profile;
    use kr_node::Roles;

    use super::*;
    use crate::state_file::NodeState;

    fn running() -> State {
        let mut state = State::new("dev".to_owned(), "id".to_owned(), Profile::Fast, false);
        let node = |id: u16| NodeState {
            id: i32::from(id),
            roles: Roles::Combined,
            rack: Some(if id == 2 { "b" } else { "a" }.to_owned()),
            broker_port: 9091 + id,
            listener_ports: Default::default(),
            controller_port: 19091 + id,
        };
        state.nodes = vec![node(1), node(2), node(3)];
        state.properties.insert("num.partitions".to_owned(), "4".to_owned());
        state.listen = Some([172, 17, 0, 1].into());
        state
    }

    fn properties(value: &str) -> std::collections::BTreeMap<String, String> {
        [("num.partitions".to_owned(), value.to_owned())].into()
    }

    #[test]
    fn options_that_agree_with_the_running_cluster_are_accepted() {
        let same = Spec {
            nodes: Some(3),
            controllers: Some(3),
            log_dirs: Some(1),
            layout: Some(Layout::Combined),
            racks: vec!["a".to_owned(), "b".to_owned()],
            port: Some(9092),
            profile: Some(Profile::Fast),
            properties: properties("4"),
            listen: Some([172, 17, 0, 1].into()),
            topics: vec!["orders".parse().expect("a topic")],
            ..Spec::named("dev")
        };
        assert_eq!(check(&same, &running()), Ok(()));
        assert_eq!(check(&Spec::named("dev"), &running()), Ok(()));
        assert_eq!(check(&Spec { port: Some(0), ..Spec::named("dev") }, &running()), Ok(()));
    }

    #[test]
    fn options_that_differ_from_the_running_cluster_are_refused() {
        let refused = |spec: Spec| check(&spec, &running()).expect_err("refused").to_string();
        let spec = || Spec::named("dev");
        assert_eq!(
            refused(Spec { nodes: Some(5), ..spec() }),
            "cannot apply --nodes 5: cluster \"dev\" is running with 3 brokers"
        );
        assert_eq!(
            refused(Spec { fresh: Some(crate::Naming::Explicit), ..spec() }),
            "cannot apply --fresh: cluster \"dev\" is running"
        );
        for (spec, option) in [
            (Spec { ephemeral: true, ..spec() }, "--ephemeral"),
            (Spec { controllers: Some(1), ..spec() }, "--controllers 1"),
            (Spec { log_dirs: Some(2), ..spec() }, "--log-dirs 2"),
            (Spec { layout: Some(Layout::Separate), ..spec() }, "--roles separate"),
            (Spec { registry: Some(RegistryChoice::On), ..spec() }, "--schema-registry"),
            (Spec { port: Some(7000), ..spec() }, "--port 7000"),
            (Spec { controller_ids: vec![1], ..spec() }, "--controller-ids 1"),
            (
                Spec { feature_levels: [(KRAFT_VERSION.to_owned(), 1)].into(), ..spec() },
                "--feature kraft.version=1",
            ),
            (Spec { node_properties: [(2, properties("4"))].into(), ..spec() }, "--set 2:num.partitions=4"),
            (Spec { racks: vec!["a".to_owned()], ..spec() }, "--racks a"),
            (Spec { profile: Some(Profile::Real), ..spec() }, "--profile real"),
            (Spec { properties: properties("5"), ..spec() }, "--set num.partitions=5"),
            (
                Spec { properties: [("ssl.key.password".to_owned(), "a".to_owned())].into(), ..spec() },
                "--set ssl.key.password",
            ),
            (Spec { listen: Some([0, 0, 0, 0].into()), ..spec() }, "--listen 0.0.0.0"),
            (Spec { listen: Some([127, 0, 0, 1].into()), ..spec() }, "--listen 127.0.0.1"),
            (Spec { advertise: Some("a:1".parse().expect("an address")), ..spec() }, "--advertise a:1"),
        ] {
            let message = refused(spec);
            assert!(message.starts_with(&format!("cannot apply {option}: ")), "{message}");
        }
    }
}
