//! Change of one service before the migration, and its effect on the text of the operator's file.

use std::path::Path;

use kr_text::settings_file::{ComposeDocument, Service};
use serde_json::{Value, json};

use super::environment::NodeEnvironment;
use super::file_editor::FileEditor;
use crate::deployment::service::{Mount, mounts};

/// Data that moves from a container into a new named volume.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct DataMove {
    /// Directory in the old container. A final `HOSTNAME` stands for the name of that container.
    pub from: String,
    /// Directory in the new container.
    pub to: String,
    /// Path of the volume, at or above that directory.
    pub mount: String,
}

/// Change of a service that one restart applies.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct ServiceChange {
    pub service: String,
    pub image: Option<String>,
    /// Entry for `ports`.
    pub port: Option<String>,
    pub variables: Vec<(String, String)>,
    /// New variables, each with the variable whose value it gets. That value may be a secret.
    pub copied_variables: Vec<(String, String)>,
    pub removed_variables: Vec<String>,
    /// Path of a mount that the new container must not have.
    pub removed_mount: Option<&'static str>,
    pub moves: Vec<DataMove>,
    /// Directories that stay in their named volume, or on the host.
    pub lasting: Vec<String>,
    /// True if those directories belong to another user so far.
    pub is_reowned: bool,
    /// Paths in the new container without which it would start empty.
    pub required_files: Vec<String>,
    /// User of the new container.
    pub owner: String,
    /// Work that only the operator can do, before the restart.
    pub manual_work: Vec<String>,
    /// True if a new container might start without the data.
    pub may_lose_data: bool,
}

impl ServiceChange {
    pub(crate) fn new(service: &str) -> Self {
        Self { service: service.to_owned(), ..Self::default() }
    }

    /// Sets a variable, in place of an earlier value.
    pub(crate) fn set(&mut self, name: impl Into<String>, value: impl Into<String>) {
        let name = name.into();
        self.variables.retain(|(other, _)| *other != name);
        self.variables.push((name, value.into()));
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.image.is_none() && self.port.is_none() && self.variables.is_empty() && self.moves.is_empty()
    }

    /// Returns true if the new container can use the data only after a copy, or with another owner.
    pub(crate) fn touches_data(&self) -> bool {
        !self.moves.is_empty() || self.is_reowned && !self.lasting.is_empty()
    }

    /// Notes the advice for a service whose data is in an unknown or temporary place.
    pub(crate) fn doubt_data(&mut self, advice: Option<String>) {
        self.may_lose_data |= advice.is_some();
        self.manual_work.extend(advice);
    }

    /// Returns each move with a name for its volume that the file does not use yet.
    pub(crate) fn new_volumes(&self, document: &ComposeDocument) -> Vec<(&DataMove, String)> {
        let first = format!("{}-data", self.service);
        let numbered = (2..u8::MAX).map(|number| format!("{first}-{number}"));
        let names = std::iter::once(first.clone()).chain(numbered);
        self.moves.iter().zip(names.filter(|name| !document.text.contains(name))).collect()
    }

    /// Returns true if the new container lacks a mount of the old one.
    pub(crate) fn removes(&self, mount: &Mount<'_>) -> bool {
        let mut paths = self.moves.iter().map(|data| data.mount.as_str()).chain(self.removed_mount);
        paths.any(|path| mount.target == Path::new(path))
    }

    /// Returns `None` if an edit fails. Text that is shared with the services in `group` may change.
    fn edit(
        &self,
        editor: &mut FileEditor<'_>,
        old: &Service,
        document: &ComposeDocument,
        group: &[&str],
    ) -> Option<()> {
        let service = self.service.as_str();
        if let Some(image) = &self.image {
            editor.set_field(service, "image", &json!(image))?;
        }
        if let Some(port) = &self.port {
            editor.add_item(service, "ports", &json!(port), &Value::Null, &[service])?;
        }

        let is_removed = |entry: &str| Mount::parse(&json!(entry)).is_some_and(|mount| self.removes(&mount));
        editor.remove_items(service, "volumes", &is_removed, &[service])?;
        if mounts(&editor.service(service)?.fields).iter().any(|mount| self.removes(mount)) {
            return None;
        }
        for (data, volume) in self.new_volumes(document) {
            editor.add_item(
                service,
                "volumes",
                &json!(format!("{volume}:{}", data.mount)),
                &Value::Null,
                &[service],
            )?;
        }

        let mut wanted = old.variables.clone();
        wanted.retain(|name, _| !self.removed_variables.contains(name));
        wanted.extend(self.variables.iter().cloned());
        for (name, origin) in &self.copied_variables {
            // A secret of an env file stays out of the Compose file.
            editor.set_variable(
                service,
                name,
                old.environment.get(origin).filter(|value| !value.is_null())?,
            )?;
            wanted.insert(name.clone(), old.variables.get(origin)?.clone());
        }

        let environment = NodeEnvironment { service: old, wanted };
        for (name, value) in environment.changes_from(&editor.service(service)?.variables) {
            editor.change_variable(service, &name, value.as_ref(), group);
        }
        (editor.service(service)?.variables == environment.wanted).then_some(())
    }
}

/// Returns the text of a file after each of the changes. Returns `None` if an edit fails, or if it reaches another service
/// in a way that the later change of that service does not correct.
pub(crate) fn texts_after(
    document: &ComposeDocument,
    text: &str,
    changes: &[ServiceChange],
) -> Option<Vec<String>> {
    let original = FileEditor::new(document, text.to_owned())?;
    let services = Vec::from_iter(changes.iter().map(|change| change.service.as_str()));
    let edit = |editor: &mut FileEditor<'_>, index: usize| {
        let change = &changes[index];
        let remaining = &services[index..];
        let before = editor.services.clone();
        let old = original.service(&change.service)?;

        // A new volume changes shared text. The other edits need only the excerpt of the service.
        for (_, volume) in change.new_volumes(document) {
            editor.declare("volumes", &volume, &json!({}))?;
        }
        editor.edit_each(&[&change.service], |editor, _| change.edit(editor, old, document, remaining))[0]?;

        for old in before.iter().filter(|old| old.name != change.service) {
            let new = editor.service(&old.name)?;
            let is_corrected = remaining.contains(&old.name.as_str())
                && ["volumes", "ports"].iter().all(|field| new.fields[field] == old.fields[field]);
            if new.fields != old.fields && !is_corrected {
                return None;
            }
        }
        Some(())
    };
    original
        .clone()
        .edit_each_and(&services, edit, |result, text| result.map(|()| text()))
        .into_iter()
        .collect()
}
