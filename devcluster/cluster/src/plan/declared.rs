//! Brings an existing cluster to its file. It must end like the one that `--fresh` would start. Pure functions.
//!
//! | option | changes |
//! |---|---|
//! | settings, more nodes | while the cluster runs, after its records were checked ([`Reconfiguration`]) |
//! | port, registry | at a start |
//! | all others | only with `--fresh` |

use std::collections::{BTreeMap, BTreeSet};

use kr_kafka::features::{LATEST_METADATA_VERSION, METADATA_VERSION};
use kr_text::count::counted;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::error::PlanError;
use super::inherit::{inheriting, kept_properties, replaced_declaration};
use super::properties::{is_deployment_property, paused_intervals};
use super::{first_port, plan, rack};
use crate::spec::declared::{Declared, DeclaredOption};
use crate::spec::{Layout, RegistryChoice, Spec};
use crate::state_file::State;

/// Changes of a running cluster.
#[derive(Clone, Debug, PartialEq, Eq, JsonSchema, Serialize, Deserialize)]
pub struct Reconfiguration {
    /// Rack of each new broker.
    pub added_brokers: Vec<Option<String>>,
    /// All properties afterwards.
    pub properties: BTreeMap<String, String>,
    pub(crate) declared: Declared,
}

/// Rejects the options of a file that no cluster can have, or that could open it to the network.
pub fn check_file(of_file: &Spec) -> Result<(), PlanError> {
    if let Some(name) = of_file.properties.keys().find(|name| is_deployment_property(name)) {
        return Err(PlanError::NotForFiles(name.clone()));
    }
    if !of_file.node_properties.is_empty() {
        return Err(PlanError::Conflict("the settings of a file apply to all nodes".to_owned()));
    }
    super::check(of_file)?;
    new_cluster(of_file).map(drop)
}

/// Returns the state of a new cluster, without its ports and id.
pub(super) fn new_cluster(spec: &Spec) -> Result<State, PlanError> {
    let plan = plan(spec, None, None, &BTreeSet::new(), String::new())?;
    Ok(State { nodes: plan.nodes.into_iter().map(|planned| planned.node).collect(), ..plan.state })
}

/// Returns the options for the start of an existing cluster, or for the comparison with a running one. They lack what a
/// [`Reconfiguration`] changes afterwards. `taken` has the ports of other clusters.
pub(crate) fn options_of_start(spec: &Spec, state: &State, taken: &BTreeSet<u16>) -> Result<Spec, PlanError> {
    let Some(declared) = &spec.declared else { return Ok(spec.clone()) };
    let replaced = replaced_declaration(spec, state);
    let wanted = new_cluster(&inheriting(spec, state))?;
    check_fixed(state, &wanted, |option| {
        declared.options.contains(&option) || replaced.options.contains(&option)
    })?;

    let mut start = Spec { declared: None, ..spec.clone() };
    start.properties.retain(|name, _| !declared.settings.contains(name));
    if state.is_imported
        && let Some(name) = paused_intervals().find(|name| {
            declared.settings.contains(*name) && state.properties.get(*name) != spec.properties.get(*name)
        })
    {
        return Err(PlanError::NotForFiles(name.to_owned()));
    }
    if declared.options.contains(&DeclaredOption::Nodes) {
        start.nodes = None;
    }
    if declared.options.contains(&DeclaredOption::MetadataVersion) {
        start.feature_levels.remove(METADATA_VERSION);
    }

    if replaced.options.contains(&DeclaredOption::Port) && spec.port.is_none() {
        start.port = first_port(spec, wanted.brokers().count() as u32, taken)?;
    }
    if replaced.options.contains(&DeclaredOption::SchemaRegistry) {
        start.registry.get_or_insert(RegistryChoice::Off);
    }
    Ok(start)
}

/// Refuses the first difference that only a new cluster can have, among the options that files decide.
fn check_fixed(
    state: &State,
    wanted: &State,
    is_decided: impl Fn(DeclaredOption) -> bool,
) -> Result<(), PlanError> {
    use DeclaredOption::*;
    let brokers = state.brokers().count();
    let wanted_brokers = wanted.brokers().count();

    let describe = |cluster: &State, option| match option {
        Nodes => counted(cluster.brokers().count(), "node"),
        Controllers => counted(cluster.controllers().count(), "controller"),
        Roles if cluster.layout() == Layout::Separate => "separate roles".to_owned(),
        Roles => "combined roles".to_owned(),
        Racks => {
            let racks =
                Vec::from_iter(cluster.brokers().take(brokers).filter_map(|broker| broker.rack.as_deref()));
            if racks.is_empty() { "no racks".to_owned() } else { format!("the racks {}", racks.join(",")) }
        }
        Secure => cluster
            .secure
            .map_or("no security".to_owned(), |mode| format!("the security mode {}", mode.name())),
        MetadataVersion => {
            let level = cluster.feature_levels.get(METADATA_VERSION).unwrap_or(&LATEST_METADATA_VERSION);
            format!("level {level} of {METADATA_VERSION}")
        }
        Port | SchemaRegistry => String::new(),
    };
    let is_compared = |option: &DeclaredOption| match option {
        Nodes => is_decided(Nodes) && wanted_brokers < brokers,
        // Their default depends on the number of nodes.
        Controllers => is_decided(Controllers) || is_decided(Nodes) && wanted_brokers != brokers,
        other => is_decided(*other),
    };

    for option in [Nodes, Controllers, Roles, Racks, Secure, MetadataVersion].into_iter().filter(is_compared)
    {
        let [has, wanted] = [state, wanted].map(|cluster| describe(cluster, option));
        if has != wanted {
            let is_of_controllers = option == Controllers;
            return Err(PlanError::NeedsFresh { name: state.name.clone(), has, wanted, is_of_controllers });
        }
    }
    Ok(())
}

/// Returns what a cluster still lacks after its start with a file; `None` if that is nothing.
pub fn reconfiguration(spec: &Spec, state: &State) -> Result<Option<Reconfiguration>, PlanError> {
    let Some(declared) = spec.declared.clone() else { return Ok(None) };
    let wanted = inheriting(spec, state);
    let added = state.brokers().count()..new_cluster(&wanted)?.brokers().count();

    let mut properties = kept_properties(spec, state);
    properties.extend(spec.properties.clone());

    let is_same =
        added.is_empty() && properties == state.properties && state.declared.as_ref() == Some(&declared);
    let added_brokers = added.map(|index| rack(&wanted.racks, index)).collect();
    Ok((!is_same).then_some(Reconfiguration { added_brokers, properties, declared }))
}
