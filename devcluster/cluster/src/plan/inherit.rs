//! Options of the cluster that replaces another one with `--fresh`. It keeps all that a restart keeps, except the data and the id.

use std::collections::BTreeMap;

use kr_kafka::features::{KRAFT_VERSION, METADATA_VERSION};

use crate::plan::node_ids::{self, DEFAULT_NODES, default_controllers};
use crate::spec::declared::{Declared, DeclaredOption, has_setting};
use crate::spec::{Layout, RegistryChoice, Spec};
use crate::state_file::State;

/// Returns the options of an earlier file that no longer apply, because the start has a file of its own.
pub(crate) fn replaced_declaration(spec: &Spec, state: &State) -> Declared {
    spec.declared.as_ref().and(state.declared.clone()).unwrap_or_default()
}

/// Returns the properties of a cluster that neither these options nor their file replace.
pub(crate) fn kept_properties(spec: &Spec, state: &State) -> BTreeMap<String, String> {
    let mut properties =
        if spec.declared.is_some() { state.undeclared_properties() } else { state.properties.clone() };
    properties.retain(|name, _| !has_setting(&spec.properties, name));
    properties
}

/// Adds the options of a cluster that these lack.
pub(crate) fn inheriting(spec: &Spec, state: &State) -> Spec {
    let replaced = replaced_declaration(spec, state);
    let keeps = |option| !replaced.options.contains(&option);
    let mut new = spec.clone();

    inherit_nodes(&mut new, state, keeps);
    if new.racks.is_empty() && keeps(DeclaredOption::Racks) {
        new.racks = racks(state);
    }
    new.log_dirs.get_or_insert(state.log_dirs);
    new.profile.get_or_insert(state.profile);
    new.secure = spec.secure.or(state.secure.filter(|_| keeps(DeclaredOption::Secure)));

    new.feature_levels = state.feature_levels.clone();
    new.feature_levels.retain(|name, _| name != METADATA_VERSION || keeps(DeclaredOption::MetadataVersion));
    new.feature_levels.extend(state.has_dynamic_quorum.then(|| (KRAFT_VERSION.to_owned(), 1)));
    new.feature_levels.extend(spec.feature_levels.clone());

    // A copied directory leaves the ports to its original.
    let keeps_ports = spec.port.is_none()
        && keeps(DeclaredOption::Port)
        && !state.is_relocated
        && !spec.properties.contains_key("listeners");
    let mut ports = state.brokers().map(|broker| broker.broker_port);
    let first_port = ports.next();
    if keeps_ports {
        new.port = first_port;
        new.further_ports = ports.collect();
    }
    if let (None | Some(RegistryChoice::On), Some(port)) = (spec.registry, state.registry_port)
        && keeps(DeclaredOption::SchemaRegistry)
    {
        new.registry = Some(if !state.is_relocated && port != 0 && spec.port != Some(0) {
            RegistryChoice::OnPort(port)
        } else {
            RegistryChoice::On
        });
    }

    new.properties = kept_properties(spec, state);
    if new.port != first_port {
        new.properties.remove("advertised.listeners");
    }
    new.properties.extend(spec.properties.clone());
    inherit_node_properties(&mut new, state);

    if spec.declared.is_none() {
        new.declared = state.declared.clone();
        new.declared
            .iter_mut()
            .for_each(|kept| kept.settings.retain(|name| !spec.properties.contains_key(name)));
    }
    new
}

fn inherit_nodes(spec: &mut Spec, state: &State, keeps: impl Fn(DeclaredOption) -> bool) {
    let brokers = Vec::from_iter(state.brokers().map(|node| node.id));
    let controllers = Vec::from_iter(state.controllers().map(|node| node.id));
    let [broker_count, controller_count] = [&brokers, &controllers].map(|ids| ids.len() as u32);

    if spec.node_ids.is_empty() && keeps(DeclaredOption::Nodes) {
        spec.nodes.get_or_insert(broker_count);
    }
    if !spec.controller_ids.is_empty() {
        return;
    }

    let has_same_brokers = spec.node_ids.is_empty() && spec.nodes == Some(broker_count);
    let keeps_count = spec.controllers.is_none() && keeps(DeclaredOption::Controllers);
    let keeps_layout = spec.layout.is_none() && keeps(DeclaredOption::Roles);
    if has_same_brokers {
        spec.node_ids = brokers;
        if keeps_count && keeps_layout {
            spec.controller_ids = controllers;
            return;
        }
    }

    if keeps_layout {
        spec.layout = Some(state.layout());
    }
    let new_count = if spec.node_ids.is_empty() {
        spec.nodes.unwrap_or(DEFAULT_NODES)
    } else {
        spec.node_ids.len() as u32
    };
    let was_chosen = controller_count != default_controllers(broker_count);
    if keeps_count && was_chosen && (spec.layout == Some(Layout::Separate) || controller_count <= new_count) {
        spec.controllers = Some(controller_count);
    }
}

/// Returns the shortest list of racks that gives the brokers theirs in turn.
fn racks(state: &State) -> Vec<String> {
    let mut racks = Vec::from_iter(state.brokers().filter_map(|broker| broker.rack.clone()));
    let repeats_after = |length: &usize| racks.iter().zip(&racks[*length..]).all(|(one, other)| one == other);
    let length = (1..racks.len()).find(repeats_after).unwrap_or(racks.len());
    racks.truncate(length);
    racks
}

fn inherit_node_properties(spec: &mut Spec, state: &State) {
    // The plan reports options that give no nodes.
    let nodes = node_ids::roles(spec).unwrap_or_default();
    for (id, properties) in state.node_properties.iter().filter(|(id, _)| nodes.contains_key(id)) {
        let given = spec.node_properties.insert(*id, properties.clone());
        spec.node_properties.entry(*id).or_default().extend(given.into_iter().flatten());
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plan::declared::new_cluster;
    use crate::spec::secure_mode::SecureMode;

    fn created(spec: &Spec) -> State {
        new_cluster(spec).unwrap()
    }

    #[test]
    fn fresh_cluster_equals_the_earlier_one() {
        let earlier = created(&Spec {
            node_ids: vec![0, 5, 7, 8],
            controllers: Some(1),
            layout: Some(Layout::Separate),
            racks: vec!["a".into(), "b".into(), "c".into()],
            log_dirs: Some(2),
            secure: Some(SecureMode::Scram),
            registry: Some(RegistryChoice::OnPort(8082)),
            properties: [("num.partitions".into(), "2".into())].into(),
            node_properties: [(5, [("num.partitions".into(), "3".into())].into())].into(),
            feature_levels: [(KRAFT_VERSION.into(), 1), (METADATA_VERSION.into(), 21)].into(),
            ..Spec::named("dev")
        });

        assert_eq!(created(&inheriting(&Spec::named("dev"), &earlier)), earlier);
        let with_port = inheriting(&Spec { port: Some(7000), ..Spec::named("dev") }, &earlier);
        assert_eq!(with_port.registry, Some(RegistryChoice::OnPort(8082)));
    }

    #[test]
    fn only_a_chosen_number_of_controllers_stays_with_other_nodes() {
        for (nodes, controllers, new_nodes, expected) in
            [(3, None, 1, 1), (1, None, 3, 3), (3, Some(1), 5, 1), (5, Some(5), 3, 3)]
        {
            let earlier = created(&Spec { nodes: Some(nodes), controllers, ..Spec::named("dev") });
            let fresh =
                created(&inheriting(&Spec { nodes: Some(new_nodes), ..Spec::named("dev") }, &earlier));

            assert_eq!(
                (fresh.brokers().count(), fresh.controllers().count()),
                (new_nodes as usize, expected)
            );
        }
    }
}
