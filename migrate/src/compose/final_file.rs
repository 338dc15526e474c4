//! Compose file for the time after the migration: the operator's own text with the controllers, and without ZooKeeper
//! unless another service needs it.
//!
//! It takes the place of that file, so the project, its volumes, relative paths and `${NAME}` references stay the same.

use std::collections::BTreeSet;
use std::io;
use std::path::Path;

use kr_text::settings_file::Service;

use super::file_editor::FileEditor;
use super::{ComposeProject, EditedFile};
use crate::config::Stage;
use crate::deployment::service::{mounts, names, services, zookeeper_ensemble};
use crate::deployment::zookeeper_users::{KafkaTool, ZooKeeperUsers};

/// Name of the file in the folder.
pub const FINAL_FILE: &str = "compose.final.yml";
/// Name of the copy of the operator's file, by which the scripts notice later edits.
pub const READ_FILE: &str = "compose.read.yml";
/// Fields in which a service names other services.
const REFERENCES: [&str; 3] = ["depends_on", "links", "volumes_from"];
/// Fields that the migration may change in the service of a node, besides the references.
const OF_NODES: [&str; 4] = ["environment", "env_file", "ports", "volumes"];

impl ComposeProject {
    /// Returns the final file. `folder` is an absolute path, and contains the env files and [`Self::secret_files`].
    ///
    /// # Errors
    /// One of these files cannot be read.
    pub fn final_file(&self, folder: &Path) -> io::Result<EditedFile> {
        let nodes = self.nodes_in(Stage::Finalize, folder)?;
        let (mut editor, mut manual_edits) = self.edit_nodes(&nodes, folder)?;
        manual_edits.extend(self.remove_zookeeper(&mut editor));
        let tools = self.zookeeper_users().kafka_tools;
        let mut reported_edits = Vec::new();
        for tool in &tools {
            let edit = detach_tool(&mut editor, tool);
            reported_edits.extend(edit.clone().filter(|_| tool.unused_variables().is_empty()));
            manual_edits.extend(edit);
        }

        manual_edits.extend(self.remaining_edits(&editor, &nodes, &tools)?);
        let mut file = self.edited_file("", &editor, manual_edits);
        file.unreported_edits.retain(|edit| !reported_edits.contains(edit));
        Ok(file)
    }

    /// Returns the services of ZooKeeper.
    pub(crate) fn zookeepers(&self) -> BTreeSet<&str> {
        let nodes: Vec<_> = self.nodes.iter().map(|node| &node.source).collect();
        zookeeper_ensemble(&nodes).into_iter().map(|server| server.name).collect()
    }

    /// Returns true if a service other than Kafka and its tools may need ZooKeeper.
    pub(crate) fn keeps_zookeeper(&self) -> bool {
        let is_read_in_part = self.nodes.iter().any(|node| node.service_in_file().unmerged_file.is_some());
        is_read_in_part || !self.zookeeper_users().others.is_empty()
    }

    /// Returns the services of the tools that lose their variables for ZooKeeper in the final file.
    pub(crate) fn detached_tools(&self) -> Vec<&str> {
        let tools = self.zookeeper_users().kafka_tools.into_iter();
        tools.filter(|tool| !tool.unused_variables().is_empty()).map(|tool| tool.name).collect()
    }

    fn zookeeper_users(&self) -> ZooKeeperUsers<'_> {
        let nodes: Vec<_> = self.nodes.iter().map(|node| &node.source).collect();
        ZooKeeperUsers::from_nodes(&nodes)
    }

    /// Removes the services of ZooKeeper, the references to them, and the declarations of volumes that only they use.
    /// If ZooKeeper stays, only the nodes lose their references. Returns the edits that failed.
    fn remove_zookeeper(&self, editor: &mut FileEditor<'_>) -> Vec<String> {
        let zookeepers = Vec::from_iter(self.zookeepers());
        let is_zookeeper =
            |reference: &str| reference.split(':').next().is_some_and(|name| zookeepers.contains(&name));
        let is_kept = self.keeps_zookeeper();
        let mut users: Vec<&str> = services(&self.document).map(|(name, _)| name.as_str()).collect();
        users.retain(|name| !is_kept || self.is_node(name));

        let staying = Vec::from_iter(users.iter().copied().filter(|name| !is_zookeeper(name)));
        let names = zookeepers.join(", ");
        let failures = editor.edit_each(&staying, |editor, index| {
            let service = staying[index];
            let stuck = REFERENCES
                .iter()
                .filter(|field| editor.remove_items(service, field, &is_zookeeper, &users).is_none());
            Vec::from_iter(stuck.map(|field| format!("remove {names} from {field} of service {service}")))
        });
        let mut failed = failures.concat();
        if is_kept {
            return failed;
        }

        if editor.undeclare("services", &zookeepers).is_none() {
            failed.push(format!("remove from services: {names}"));
            return failed;
        }
        let volumes = zookeepers.iter().flat_map(|name| mounts(&self.document.services[*name]));
        for volume in volumes.filter_map(|mount| mount.source) {
            let mut in_use = editor.services.iter().flat_map(|service| mounts(&service.fields));
            if in_use.all(|mount| mount.source != Some(volume)) {
                // A directory of the host has no declaration, and an unused one does no harm.
                editor.undeclare("volumes", &[volume]);
            }
        }
        failed
    }

    fn is_node(&self, service: &str) -> bool {
        self.nodes.iter().any(|node| node.service == service)
    }

    /// Returns true if the edits changed more in a service than the migration needs.
    pub(super) fn has_side_effects(
        &self,
        old: &Service,
        editor: &FileEditor<'_>,
        zookeepers: &BTreeSet<&str>,
        tools: &[KafkaTool<'_>],
    ) -> bool {
        let Some(new) = editor.service(&old.name) else { return false };
        let is_node = self.is_node(&old.name);
        let unused =
            tools.iter().find(|tool| tool.name == old.name).map_or(&[][..], KafkaTool::unused_variables);
        let used_variables = |service: &Service| {
            let mut variables = service.variables.clone();
            variables.retain(|name, _| !unused.contains(name));
            variables
        };

        let essence = |service: &Service| {
            let mut fields = service.fields.as_object().cloned().unwrap_or_default();
            fields.retain(|name, _| {
                !(REFERENCES.contains(&name.as_str()) || is_node && OF_NODES.contains(&name.as_str()))
            });
            if !unused.is_empty() {
                fields.remove("environment");
            }
            let references = REFERENCES.iter().flat_map(|field| names(&service.fields[*field]));
            let others = references.filter(|reference| {
                let name = reference.split(':').next().unwrap_or(reference);
                !(zookeepers.contains(name) || is_node && self.is_node(name))
            });
            (fields, others.map(str::to_owned).collect::<BTreeSet<_>>())
        };
        essence(old) != essence(new) || !is_node && used_variables(old) != used_variables(new)
    }
}

/// Removes ZooKeeper from the variables of a tool. Returns the edit that is left to the operator, if there is one.
fn detach_tool(editor: &mut FileEditor<'_>, tool: &KafkaTool<'_>) -> Option<String> {
    if tool.needs_zookeeper {
        return Some(format!("remove service {}, which does not work with KRaft", tool.name));
    }

    let unused = tool.unused_variables();
    unused.iter().for_each(|name| editor.change_variable(tool.name, name, None, &[tool.name]));

    let is_gone =
        |name: &String| editor.service(tool.name).is_some_and(|new| !new.variables.contains_key(name));
    if !unused.is_empty() && unused.iter().all(is_gone) {
        return None;
    }
    let advice = match tool.missing_variable {
        Some(variable) => format!("name the brokers in {variable} instead"),
        None => "if it cannot work without ZooKeeper, remove the service".to_owned(),
    };
    Some(format!("remove {} from service {}; {advice}", tool.zookeeper_settings(), tool.name))
}
