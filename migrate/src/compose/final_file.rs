//! Compose file for the time after the migration: the operator's own text with the controllers, and without ZooKeeper
//! unless another service needs it.
//!
//! It takes the place of that file, so the project, its volumes, relative paths and `${NAME}` references stay the same.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::Path;

use kr_kafka::secrets::is_secret_name;
use kr_text::env_file::{self, Variables};
use kr_text::settings_file::Service;
use serde_json::{Value, json};

use super::environment::{NodeEnvironment, escaped};
use super::file_editor::FileEditor;
use super::{ComposeNode, ComposeProject};
use crate::config::Stage;
use crate::deployment::service::{mounts, names, services, zookeeper_ensemble};
use crate::deployment::zookeeper_users::{KafkaTool, ZooKeeperUsers};

/// Name of the file in the folder.
pub const FINAL_FILE: &str = "compose.final.yml";
/// Name of the copy of the operator's file, by which the scripts notice later edits.
pub const READ_FILE: &str = "compose.read.yml";
/// Ending of the env files with the secrets that stay out of the final file.
pub const SECRETS_ENDING: &str = ".secrets.env";

/// Fields in which a service names other services.
const REFERENCES: [&str; 3] = ["depends_on", "links", "volumes_from"];
/// Fields that the migration may change in the service of a node, besides the references.
const OF_NODES: [&str; 4] = ["environment", "env_file", "ports", "volumes"];

/// Compose file for the time after the migration.
#[derive(Debug)]
pub struct FinalFile {
    /// Content of [`FINAL_FILE`].
    pub text: String,
    /// Edits that the operator must make before using it. The text starts with them.
    pub manual_edits: Vec<String>,
    /// Those edits that no check reports.
    pub unreported_edits: Vec<String>,
}

/// Node with its variables after the migration.
struct FinalNode<'a> {
    node: &'a ComposeNode,
    environment: NodeEnvironment<'a>,
    /// Variables that get an env file in the folder.
    secrets: Variables,
}

impl FinalNode<'_> {
    fn secrets_file(&self) -> Option<String> {
        (!self.secrets.is_empty()).then(|| format!("{}{SECRETS_ENDING}", self.node.name))
    }
}

impl ComposeProject {
    /// Returns the env files for new variables with secrets, by their name in the folder. Such a variable can be a
    /// login for the controllers that contains a password from one of the operator's env files.
    ///
    /// # Errors
    /// An env file of the folder cannot be read.
    pub fn secret_files(&self, folder: &Path) -> io::Result<BTreeMap<String, String>> {
        let content = |secrets: &Variables| {
            secrets.iter().map(|(name, value)| env_file::line(name, value, true)).collect()
        };
        let nodes = self.final_nodes(folder)?;
        Ok(nodes.iter().filter_map(|node| Some((node.secrets_file()?, content(&node.secrets)))).collect())
    }

    /// Returns the final file. `folder` is an absolute path, and contains the env files and [`Self::secret_files`].
    ///
    /// # Errors
    /// One of these files cannot be read.
    pub fn final_file(&self, folder: &Path) -> io::Result<FinalFile> {
        let nodes = self.final_nodes(folder)?;
        let original = FileEditor::new(&self.document, self.document.text.clone())
            .ok_or_else(|| io::Error::other(format!("cannot read {} again", self.document.path.display())))?;

        let mut editor = original.clone();
        let services = Vec::from_iter(nodes.iter().map(|last| last.node.service.as_str()));
        let mut manual_edits = editor
            .edit_each(&services, |editor, index| self.add_fields(editor, &nodes[index], folder))
            .concat();
        change_variables(&mut editor, &nodes);
        manual_edits.extend(self.remove_zookeeper(&mut editor));
        let tools = self.zookeeper_users().kafka_tools;
        let mut reported_edits = Vec::new();
        for tool in &tools {
            let edit = detach_tool(&mut editor, tool);
            reported_edits.extend(edit.clone().filter(|_| tool.unused_variables().is_empty()));
            manual_edits.extend(edit);
        }

        for node in &nodes {
            manual_edits.extend(
                editor.service(&node.node.service).into_iter().flat_map(|new| wrong_variables(node, new)),
            );
        }
        let zookeepers = self.zookeepers();
        let changed =
            original.services.iter().filter(|old| self.has_side_effects(old, &editor, &zookeepers, &tools));
        manual_edits.extend(changed.map(|service| {
            format!("service {} shares text with a node: restore its settings from your file", service.name)
        }));

        let mut text = editor.text;
        if !manual_edits.is_empty() {
            let list: String = manual_edits.iter().map(|edit| format!("# - {edit}\n")).collect();
            text.insert_str(0, &format!("# Make these edits before you use this file:\n{list}"));
        }
        let unreported_edits =
            manual_edits.iter().filter(|edit| !reported_edits.contains(edit)).cloned().collect();
        Ok(FinalFile { text: self.document.with_own_line_ends(&text), manual_edits, unreported_edits })
    }

    fn final_nodes(&self, folder: &Path) -> io::Result<Vec<FinalNode<'_>>> {
        let mut nodes = Vec::new();
        for node in &self.nodes {
            let Some(stage) = node.stage_in(Stage::Finalize) else { continue };
            let environment = NodeEnvironment::read(node, stage, folder)?;
            nodes.push(FinalNode { node, secrets: environment.secrets(node.is_new), environment });
        }
        Ok(nodes)
    }

    /// Adds the service of a new controller, or the new list items of another node. Returns the edits that failed.
    fn add_fields(&self, editor: &mut FileEditor<'_>, last: &FinalNode<'_>, folder: &Path) -> Vec<String> {
        let FinalNode { node, environment, secrets } = last;
        let mut items = node.added_items();
        items.extend(
            last.secrets_file().map(|name| ("env_file", self.path_in_project(&folder.join(name)).into())),
        );
        let mut failed = Vec::new();

        if node.is_new {
            let mut fields = environment.fields();
            fields.environment.retain(|name, _| !secrets.contains_key(name));
            let service = self.new_controller(node, fields, items);
            for (section, name, value) in
                [("services", &node.service, service), ("volumes", &node.volume(), json!({}))]
            {
                if editor.declare(section, name, &value).is_none() {
                    failed.push(format!("add to {section}: {name}: {value}"));
                }
            }
            return failed;
        }

        // A broker must stop before the controllers, which its controlled shutdown needs.
        let controllers = self.nodes.iter().filter(|other| other.is_new && !node.is_controller);
        items.extend(controllers.map(|controller| ("depends_on", json!(controller.service))));
        let brokers = self.nodes.iter().filter(|other| !other.is_controller);
        let brokers: Vec<&str> = brokers.map(|broker| broker.service.as_str()).collect();
        for (field, item) in items {
            let group = if field == "depends_on" { &brokers[..] } else { &[node.service.as_str()] };
            if editor
                .add_item(&node.service, field, &item, &json!({"condition": "service_started"}), group)
                .is_none()
            {
                failed.push(format!("add to {field} of service {}: {item}", node.service));
            }
        }
        failed
    }

    /// Returns a path for the operator's file. It is relative if it is in the directory of that file.
    fn path_in_project(&self, path: &Path) -> String {
        let directory = self.document.path.parent().and_then(|directory| directory.canonicalize().ok());
        let relative = directory.and_then(|directory| path.strip_prefix(directory).ok());
        escaped(
            &relative.map_or_else(|| path.to_owned(), |path| Path::new(".").join(path)).display().to_string(),
        )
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
    fn has_side_effects(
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

/// Gives the existing nodes their final variables.
fn change_variables(editor: &mut FileEditor<'_>, nodes: &[FinalNode<'_>]) {
    let existing = Vec::from_iter(nodes.iter().filter(|last| !last.node.is_new));
    let group: Vec<&str> = existing.iter().map(|last| last.node.service.as_str()).collect();

    // An edit of one node also reaches those that inherit from it, so the next round corrects them.
    for _ in 0..=group.len() {
        let before = editor.text.clone();
        editor.edit_each(&group, |editor, index| {
            let last = existing[index];
            let Some(service) = editor.service(&last.node.service) else { return };
            let changes = last.environment.changes_from(&service.variables);
            // New entries come first, so that a removal does not leave `environment` empty.
            let (new, unwanted): (Vec<_>, Vec<_>) = changes.iter().partition(|(_, value)| value.is_some());
            for (name, value) in new.into_iter().chain(unwanted) {
                if last.secrets.contains_key(name) {
                    // The entry hides the value in the env file with the secrets.
                    editor.delete_variable(&last.node.service, name, &group);
                } else {
                    editor.change_variable(&last.node.service, name, value.as_ref(), &group);
                }
            }
        });
        if editor.text == before {
            return;
        }
    }
}

/// Returns an edit for each variable of an edited service that is not as planned.
fn wrong_variables(last: &FinalNode<'_>, edited: &Service) -> Vec<String> {
    let service = &edited.name;
    let edit = |(name, value): (String, Option<Value>)| match value {
        None if last.environment.is_set_outside(&name) => {
            format!("delete {name} from .env and from your shell, or Compose passes it to service {service}")
        }
        None => format!("remove {name} from the environment of service {service}"),
        Some(_) if last.secrets.contains_key(&name) => {
            format!("give service {service} the value of {name} in {}{SECRETS_ENDING}", last.node.name)
        }
        Some(_) if is_secret_name(&name) => {
            format!("give service {service} the value of {name} in its last env file")
        }
        Some(value) => format!("add to the environment of service {service}: {name}: {value}"),
    };
    last.environment.changes_from(&edited.variables).into_iter().map(edit).collect()
}
