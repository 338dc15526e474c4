//! Edits the services in the text of a Compose file, also through anchors, merge keys and `extends`.
//!
//! Each edit is parsed again. One that makes the file invalid is dropped, so the caller must check the result.
//! With [`FileEditor::edit_each`], most edits parse only one service and the shared text.

use std::rc::Rc;

use kr_text::settings_file::{ComposeDocument, Service};
use kr_text::yaml::tree::{self, MERGE_KEY, Node, NodeContent, NodeEntry, OVERRIDE};
use kr_text::yaml::{self, Layout};
use serde_json::{Value, json};

use super::excerpts::Excerpts;
use super::yaml_edit;
use crate::deployment::service::{entries, names};

const ENVIRONMENT: &str = "environment";

/// Text of a Compose file with its meaning.
#[derive(Clone)]
pub(super) struct FileEditor<'a> {
    document: &'a ComposeDocument,
    pub text: String,
    root: Rc<Node>,
    pub services: Vec<Service>,
}

impl<'a> FileEditor<'a> {
    /// Parses a text for a file. Returns `None` if it is invalid.
    pub(super) fn new(document: &'a ComposeDocument, text: String) -> Option<Self> {
        let (root, services) = document.parse_text(&text).ok()?;
        Some(Self { document, text, root, services })
    }

    pub(super) fn service(&self, name: &str) -> Option<&Service> {
        self.services.iter().find(|service| service.name == name)
    }

    fn node(&self, service: &str) -> Option<&Node> {
        self.root.get("services")?.get(service)
    }

    fn apply(&mut self, text: String) -> Option<()> {
        *self = Self::new(self.document, text)?;
        Some(())
    }

    /// Applies an edit of text that services may share, unless it changes a service outside `group`.
    fn apply_within(&mut self, group: &[&str], text: String) -> Option<()> {
        let edited = Self::new(self.document, text)?;
        let mut others = self.services.iter().filter(|service| !group.contains(&service.name.as_str()));
        let is_contained = others.all(|old| {
            edited
                .service(&old.name)
                .is_some_and(|new| new.fields == old.fields && new.variables == old.variables)
        });
        is_contained.then(|| *self = edited)
    }

    /// Edits services one after the other, and returns the results. `edit` gets the index of a service. It sees an excerpt
    /// of the file, and is repeated with the whole file if it changes anything outside that service.
    pub(super) fn edit_each<T>(&mut self, services: &[&str], edit: impl Fn(&mut Self, usize) -> T) -> Vec<T> {
        self.edit_each_and(services, edit, |result, _| result)
    }

    /// Like [`Self::edit_each`], but `finish` gets each result, and can ask for the whole text at that point.
    pub(super) fn edit_each_and<T, U>(
        &mut self,
        services: &[&str],
        edit: impl Fn(&mut Self, usize) -> T,
        finish: impl Fn(T, &dyn Fn() -> String) -> U,
    ) -> Vec<U> {
        let mut results = Vec::new();
        while results.len() < services.len() {
            let mut excerpts = Excerpts::new(&self.text, &self.root);
            let local = Vec::from_iter((results.len()..services.len()).map_while(|index| {
                let mut editor = Self::new(self.document, excerpts.of(services[index])?)?;
                let result = edit(&mut editor, index);
                excerpts
                    .adopt(services[index], &editor.text, &editor.root)
                    .then(|| finish(result, &|| excerpts.whole()))
            }));

            let text = excerpts.whole();
            if text == self.text || self.apply(text).is_some() {
                results.extend(local);
            }
            if results.len() < services.len() {
                let result = edit(self, results.len());
                results.push(finish(result, &|| self.text.clone()));
            }
        }
        results
    }

    /// Adds a service or a volume.
    pub(super) fn declare(&mut self, section: &str, name: &str, value: &Value) -> Option<()> {
        let text = match self.root.get(section) {
            Some(node) if node.is_mapping() => yaml_edit::append(&self.text, node, Some(name), value)?,
            Some(empty) => yaml_edit::set(&self.text, empty, &json!({name: value}).to_string()),
            None => yaml_edit::append(&self.text, &self.root, Some(section), &json!({name: value}))?,
        };
        self.apply(text)
    }

    /// Removes services or volumes. They go together, because one may extend another.
    pub(super) fn undeclare(&mut self, section: &str, names: &[&str]) -> Option<()> {
        let mut text = self.text.clone();
        let mut remaining = names.to_vec();
        while let Some(name) = remaining.last() {
            let root = tree::parse(&text).ok()?.pop()?;
            let (collection, entry) = find(root.get(section)?, |other| other == *name)?;
            if let Some(edited) = yaml_edit::move_anchor_out(&text, &root, &entry.range()) {
                text = edited;
            } else {
                text = yaml_edit::remove(&text, collection, entry)?;
                remaining.pop();
            }
        }
        self.apply(text)
    }

    /// Gives a field of a service a scalar value.
    pub(super) fn set_field(&mut self, service: &str, field: &str, value: &Value) -> Option<()> {
        let node = self.node(service)?;
        self.apply(match own_entry(node, field) {
            Some(own) => yaml_edit::set(&self.text, &own.value, &on_one_line(value)),
            None => yaml_edit::append(&self.text, node, Some(field), value)?,
        })
    }

    /// Sets or removes a variable. The other services in `group` may lose it too.
    pub(super) fn change_variable(
        &mut self,
        service: &str,
        name: &str,
        value: Option<&Value>,
        group: &[&str],
    ) {
        if value.is_none() {
            self.delete_variable(service, name, group);
        }
        if value.is_some()
            || self.service(service).is_some_and(|service| service.variables.contains_key(name))
        {
            self.set_variable(service, name, value.unwrap_or(&Value::Null));
        }
    }

    /// Gives a variable of a service a value. Null hides the values from other sources.
    pub(super) fn set_variable(&mut self, service: &str, name: &str, value: &Value) -> Option<()> {
        self.own_field(service, ENVIRONMENT, &json!({name: value}))?;
        let environment = self.node(service)?.get(ENVIRONMENT)?;
        let existing =
            environment.entries().iter().rfind(|entry| entry.name().map(variable_name) == Some(name));

        let text = if environment.is_mapping() {
            match existing {
                Some(entry) => yaml_edit::set(&self.text, &entry.value, &on_one_line(value)),
                None => yaml_edit::append(&self.text, environment, Some(name), value)?,
            }
        } else {
            let item = json!(match value {
                Value::Null => name.to_owned(),
                Value::String(text) => format!("{name}={text}"),
                other => format!("{name}={other}"),
            });
            match existing {
                Some(entry) => yaml_edit::set(&self.text, &entry.value, &on_one_line(&item)),
                None => yaml_edit::append(&self.text, environment, None, &item)?,
            }
        };
        self.apply(text)
    }

    /// Deletes the entries of a variable where they are written. Only the services in `group` may change with them.
    pub(super) fn delete_variable(&mut self, service: &str, name: &str, group: &[&str]) {
        while self.delete_entry(service, ENVIRONMENT, &|entry| variable_name(entry) == name, group).is_some()
        {
        }
    }

    /// Adds an item to a list of a service. If the field is a map, the item is a name, which gets `options`. The other
    /// services in `group` may get it too.
    pub(super) fn add_item(
        &mut self,
        service: &str,
        field: &str,
        item: &Value,
        options: &Value,
        group: &[&str],
    ) -> Option<()> {
        let has_item = |editor: &Self| {
            let written = editor.service(service).map_or(&Value::Null, |service| &service.written[field]);
            entries(written).contains(item)
                || item.as_str().is_some_and(|name| names(written).contains(&name))
        };
        let with_item = |editor: &Self| {
            let list = editor.node(service)?.get(field)?.target();
            let (key, value) = if list.is_mapping() { (item.as_str(), options) } else { (None, item) };
            yaml_edit::append(&editor.text, list, key, value)
        };

        if has_item(self) || with_item(self).and_then(|text| self.apply_within(group, text)).is_some() {
            return Some(());
        }
        self.own_field(service, field, &json!([item]))?;
        if has_item(self) { Some(()) } else { self.apply(with_item(self)?) }
    }

    /// Removes names from a list or a map of a service. The other services in `group` may lose them too.
    pub(super) fn remove_items(
        &mut self,
        service: &str,
        field: &str,
        is_removed: &dyn Fn(&str) -> bool,
        group: &[&str],
    ) -> Option<()> {
        while self.delete_entry(service, field, is_removed, group).is_some() {}
        let mut remaining = self.service(service)?.written[field].clone();
        if !names(&remaining).into_iter().any(is_removed) {
            return Some(());
        }

        // The names are inherited from a place that must stay, so the service gets a field that replaces that one.
        match &mut remaining {
            Value::Object(map) => map.retain(|name, _| !is_removed(name)),
            Value::Array(list) => list.retain(|item| !item.as_str().is_some_and(is_removed)),
            _ => return None,
        }
        self.replace_field(service, field, &remaining)
    }

    /// Gives a field of a service a value that replaces all inherited ones.
    pub(super) fn replace_field(&mut self, service: &str, field: &str, value: &Value) -> Option<()> {
        let node = self.node(service)?;
        let tag = if node.get("extends").is_some() { format!("{OVERRIDE} ") } else { String::new() };
        if let Some(own) = own_entry(node, field) {
            self.apply(yaml_edit::remove(&self.text, node, own)?)?;
        }
        self.apply(yaml_edit::append(&self.text, self.node(service)?, Some(field), &json!([]))?)?;
        self.apply(yaml_edit::set(&self.text, self.node(service)?.get(field)?, &format!("{tag}{value}")))
    }

    /// Deletes the first matching entry of a field, and the field if it has no other.
    fn delete_entry(
        &mut self,
        service: &str,
        field: &str,
        is_deleted: &dyn Fn(&str) -> bool,
        group: &[&str],
    ) -> Option<()> {
        let (holder, field) = find(self.node(service)?, |name| name == field)?;
        let (collection, entry) = find(&field.value, is_deleted)?;
        if let Some(text) = yaml_edit::move_anchor_out(&self.text, &self.root, &entry.range()) {
            return self.apply(text);
        }

        let is_unshared = std::ptr::eq(collection, &*field.value) && collection.anchor.is_none();
        let text = if collection.entries().len() == 1 && is_unshared && collection.tag.is_none() {
            yaml_edit::remove(&self.text, holder, field)?
        } else {
            yaml_edit::remove(&self.text, collection, entry)?
        };
        self.apply_within(group, text)
    }

    /// Makes a field a collection that is written in the service itself. A missing field gets the value `initial`.
    fn own_field(&mut self, service: &str, field: &str, initial: &Value) -> Option<()> {
        let node = self.node(service)?;
        let Some(own) = own_entry(node, field) else {
            // A field of the service replaces a merged one as a whole.
            let merged = node.get(field).map(Node::to_value).filter(|value| !value.is_null());
            self.apply(yaml_edit::append(
                &self.text,
                node,
                Some(field),
                merged.as_ref().unwrap_or(initial),
            )?)?;
            return self.own_field(service, field, initial);
        };

        let written = match (&own.value.content, own.value.to_value()) {
            (NodeContent::Collection { .. }, _) => return Some(()),
            (NodeContent::Alias(target), Value::Object(_)) => {
                format!("{{{MERGE_KEY}: *{} }}", target.anchor.as_ref()?)
            }
            (_, Value::Null) => initial.to_string(),
            (_, value) => json!(entries(&value)).to_string(),
        };
        self.apply(yaml_edit::set(&self.text, &own.value, &written))
    }
}

/// Returns the first entry with a matching name, and the collection in which it is written.
fn find(node: &Node, is_wanted: impl Fn(&str) -> bool) -> Option<(&Node, &NodeEntry)> {
    node.merged_entries().into_iter().find(|(_, entry)| entry.name().is_some_and(&is_wanted))
}

fn own_entry<'a>(mapping: &'a Node, key: &str) -> Option<&'a NodeEntry> {
    mapping.entries().iter().find(|entry| entry.name() == Some(key))
}

/// Returns the name in a key of `environment`, or in an item `NAME=VALUE`.
fn variable_name(entry: &str) -> &str {
    entry.split('=').next().unwrap_or(entry)
}

/// Formats a scalar for block style and flow style.
fn on_one_line(value: &Value) -> String {
    let list = yaml::to_string(&json!([value]), Layout::Editable);
    list.trim_end().trim_start_matches('[').trim_end_matches(']').to_owned()
}
