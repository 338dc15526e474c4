//! The operator's Compose file as each phase needs it. The scripts put it in the place of that file before they restart a
//! node, so that Compose alone never takes the nodes back to an earlier phase.

use std::collections::BTreeMap;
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
use crate::deployment::zookeeper_users::KafkaTool;

/// Ending of the env files with the secrets that stay out of the Compose files.
pub const SECRETS_ENDING: &str = ".secrets.env";

/// Returns the path of the Compose file of a phase, relative to the folder.
pub fn phase_file_path(stage: Stage) -> String {
    format!("{}/compose.yml", stage.directory())
}

/// Returns the first line of the file of a phase, by which `kr` and the scripts recognise it.
pub(super) fn heading(stage: Stage) -> String {
    format!(
        "# Phase {} of the migration to KRaft. Keep this line, and run `kr migrate prepare` after an edit.",
        stage.phase()
    )
}

/// Version of the operator's file.
#[derive(Debug)]
pub struct EditedFile {
    /// Its content.
    pub text: String,
    /// Edits that the operator must make before using it. The text starts with them.
    pub manual_edits: Vec<String>,
    /// Those edits that no check reports.
    pub unreported_edits: Vec<String>,
}

/// Node with its variables in a phase.
pub(super) struct PhaseNode<'a> {
    node: &'a ComposeNode,
    /// Phase that has last changed the node.
    stage: Stage,
    environment: NodeEnvironment<'a>,
    /// Variables that get an env file in the folder.
    secrets: Variables,
}

impl PhaseNode<'_> {
    fn secrets_file(&self) -> Option<String> {
        let is_last = self.node.stage_in(Stage::Finalize) == Some(self.stage);
        let phase = if is_last { String::new() } else { format!(".{}", self.stage.phase().name()) };
        (!self.secrets.is_empty()).then(|| format!("{}{phase}{SECRETS_ENDING}", self.node.name))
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
        let mut files = BTreeMap::new();
        for stage in Stage::ALL {
            let nodes = self.nodes_in(stage, folder)?;
            files
                .extend(nodes.iter().filter_map(|node| Some((node.secrets_file()?, content(&node.secrets)))));
        }
        Ok(files)
    }

    /// Returns the file with all nodes as they run at the end of a phase. That of a rollback is the original. `folder` is
    /// an absolute path, and contains the env files and [`Self::secret_files`].
    ///
    /// # Errors
    /// One of these files cannot be read.
    pub fn phase_file(&self, stage: Stage, folder: &Path) -> io::Result<EditedFile> {
        let nodes = self.nodes_in(stage, folder)?;
        let (editor, mut manual_edits) = self.edit_nodes(&nodes, folder)?;
        manual_edits.extend(self.remaining_edits(&editor, &nodes, &[])?);

        let mut top = String::new();
        if stage != Stage::Rollback {
            top = format!("{}\n# The variables of the nodes come from these files:\n", heading(stage));
        }
        for PhaseNode { node, stage, .. } in &nodes {
            // The quotes of JSON keep any path on one line.
            top += &format!("# {}\n", json!(self.path_in_project(&folder.join(node.env_file(*stage)))));
        }
        Ok(self.edited_file(&top, &editor, manual_edits))
    }

    /// Returns the nodes that differ from the operator's file at the end of a phase.
    pub(super) fn nodes_in(&self, stage: Stage, folder: &Path) -> io::Result<Vec<PhaseNode<'_>>> {
        let mut nodes = Vec::new();
        for node in &self.nodes {
            let Some(stage) = node.stage_in(stage) else { continue };
            let environment = NodeEnvironment::read(node, stage, folder)?;
            nodes.push(PhaseNode { node, stage, secrets: environment.secrets(node.is_new), environment });
        }
        Ok(nodes)
    }

    fn editor(&self) -> io::Result<FileEditor<'_>> {
        FileEditor::new(&self.document, self.document.text.clone())
            .ok_or_else(|| io::Error::other(format!("cannot read {} again", self.document.path.display())))
    }

    /// Gives the nodes their services and variables. Also returns the edits that failed.
    pub(super) fn edit_nodes(
        &self,
        nodes: &[PhaseNode<'_>],
        folder: &Path,
    ) -> io::Result<(FileEditor<'_>, Vec<String>)> {
        let mut editor = self.editor()?;
        let services = Vec::from_iter(nodes.iter().map(|target| target.node.service.as_str()));
        let failed =
            editor.edit_each(&services, |editor, index| self.add_fields(editor, &nodes[index], folder));
        change_variables(&mut editor, nodes);
        Ok((editor, failed.concat()))
    }

    /// Compares the result with the plan, and returns an edit for each difference. `tools` may have lost variables.
    pub(super) fn remaining_edits(
        &self,
        editor: &FileEditor<'_>,
        nodes: &[PhaseNode<'_>],
        tools: &[KafkaTool<'_>],
    ) -> io::Result<Vec<String>> {
        let edited = nodes.iter().filter_map(|target| Some((target, editor.service(&target.node.service)?)));
        let mut edits: Vec<String> = edited.flat_map(|(target, new)| wrong_variables(target, new)).collect();

        let zookeepers = self.zookeepers();
        for old in self.editor()?.services {
            if self.has_side_effects(&old, editor, &zookeepers, tools) {
                edits.push(format!(
                    "service {} shares text with a node: restore its settings from your file",
                    old.name
                ));
            }
        }
        Ok(edits)
    }

    pub(super) fn edited_file(
        &self,
        heading: &str,
        editor: &FileEditor<'_>,
        manual_edits: Vec<String>,
    ) -> EditedFile {
        let mut text = heading.to_owned();
        if !manual_edits.is_empty() {
            text.push_str("# Make these edits before you use this file:\n");
            text.extend(manual_edits.iter().map(|edit| format!("# - {edit}\n")));
        }
        let text = self.document.with_own_line_ends(&(text + &editor.text));
        EditedFile { text, unreported_edits: manual_edits.clone(), manual_edits }
    }

    /// Adds the service of a new controller, or the new list items of another node. Returns the edits that failed.
    fn add_fields(&self, editor: &mut FileEditor<'_>, target: &PhaseNode<'_>, folder: &Path) -> Vec<String> {
        let PhaseNode { node, stage, environment, secrets } = target;
        let mut items = node.added_items();
        items.extend(
            target.secrets_file().map(|name| ("env_file", self.path_in_project(&folder.join(name)).into())),
        );
        let mut failed = Vec::new();

        if node.is_new {
            let mut fields = environment.fields();
            fields.environment.retain(|name, _| !secrets.contains_key(name));
            if *stage != Stage::Finalize {
                items.extend(self.zookeeper_links(node).into_iter().map(|link| ("links", json!(link))));
            }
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

        if environment.must_drop_env_file() {
            // If this fails, the variable remains, which the last check reports.
            editor.replace_field(&node.service, "env_file", &environment.fields().env_file.into());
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
}

/// Gives the existing nodes their variables.
fn change_variables(editor: &mut FileEditor<'_>, nodes: &[PhaseNode<'_>]) {
    let existing = Vec::from_iter(nodes.iter().filter(|target| !target.node.is_new));
    let group: Vec<&str> = existing.iter().map(|target| target.node.service.as_str()).collect();

    // An edit of one node also reaches those that inherit from it, so the next round corrects them.
    for _ in 0..=group.len() {
        let before = editor.text.clone();
        editor.edit_each(&group, |editor, index| {
            let target = existing[index];
            let Some(service) = editor.service(&target.node.service) else { return };
            let changes = target.environment.changes_from(&service.variables);
            // New entries come first, so that a removal does not leave `environment` empty.
            let (new, unwanted): (Vec<_>, Vec<_>) = changes.iter().partition(|(_, value)| value.is_some());
            for (name, value) in new.into_iter().chain(unwanted) {
                if target.secrets.contains_key(name) {
                    // The entry hides the value in the env file with the secrets.
                    editor.delete_variable(&target.node.service, name, &group);
                } else {
                    editor.change_variable(&target.node.service, name, value.as_ref(), &group);
                }
            }
        });
        if editor.text == before {
            return;
        }
    }
}

/// Returns an edit for each variable of an edited service that is not as planned.
fn wrong_variables(target: &PhaseNode<'_>, edited: &Service) -> Vec<String> {
    let service = &edited.name;
    let edit = |(name, value): (String, Option<Value>)| match value {
        None if target.environment.is_set_outside(&name) => {
            format!("delete {name} from .env and from your shell, or Compose passes it to service {service}")
        }
        None => format!("remove {name} from the environment of service {service}"),
        Some(_) if target.secrets.contains_key(&name) => {
            format!(
                "give service {service} the value of {name} in {}",
                target.secrets_file().unwrap_or_default()
            )
        }
        Some(_) if is_secret_name(&name) => {
            format!("give service {service} the value of {name} in its env file of this phase")
        }
        Some(value) => format!("add to the environment of service {service}: {name}: {value}"),
    };
    target.environment.changes_from(&edited.variables).into_iter().map(edit).collect()
}
