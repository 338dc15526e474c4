//! Registry of the JSON documents that commands print with `-o json`, with their schemas.
//!
//! A command registers its items next to their [`Item`] implementation:
//! ```text
//! published!(TopicRow, "topic list");
//! ```
//! This also gives the command the output options, such as `-o` and `--columns`.
//!
//! The schemas describe the whole document and allow additional fields, because fields can be added within a version.

use kr_ops::report::Failure;
use schemars::Schema;
use schemars::generate::{SchemaGenerator, SchemaSettings};
use serde_json::{Map, Value, json};

use crate::output::{Incomplete, Item};

/// Registered item type with a public JSON format.
pub struct PublishedItem {
    /// Name and version of the format.
    pub kind: &'static str,
    /// Commands that print these items, as typed after `kr`.
    pub commands: &'static [&'static str],
    needs_option: bool,
    items: fn(&mut SchemaGenerator) -> Schema,
    summary: fn(&mut SchemaGenerator) -> Option<Schema>,
}

impl PublishedItem {
    /// Registers items that these commands print.
    pub const fn of<T: Item>(commands: &'static [&'static str]) -> Self {
        Self {
            kind: T::KIND,
            commands,
            needs_option: T::NEEDS_OPTION,
            items: SchemaGenerator::subschema_for::<T>,
            summary: T::summary_schema,
        }
    }

    /// Returns true if the command or one of its parent commands is registered for these items.
    pub fn covers(&self, command: &str) -> bool {
        let names_it = |published: &Self| published.commands.contains(&command);
        let names_parent = self.commands.iter().any(|named| crate::args::is_below(command, named));
        // A subcommand with an item of its own does not print that of its parent.
        names_it(self) || (names_parent && !inventory::iter::<Self>.into_iter().any(names_it))
    }

    /// Returns the name of the schema file in `docs/schemas`.
    pub fn file(&self) -> String {
        format!("{}.json", self.kind.replace('/', "."))
    }

    /// Returns the schema of the whole document.
    pub fn schema(&self) -> Value {
        let mut generator = SchemaSettings::draft2020_12().for_serialize().into_generator();
        let item = (self.items)(&mut generator);
        let summary = (self.summary)(&mut generator);
        let error = generator.subschema_for::<Failure>();
        let incomplete = generator.subschema_for::<Incomplete>();
        let definitions: Map<String, Value> = generator.take_definitions(true);

        let commands: Vec<String> = self.commands.iter().map(|command| format!("`kr {command}`")).collect();
        let mut schema = json!({
            "$schema": "https://json-schema.org/draft/2020-12/schema",
            "$id": format!("urn:{}", self.kind.replace('/', ":").replace("kr.", "kr:")),
            "title": self.kind,
            "description": format!("Output of {} with -o json.", commands.join(" or ")),
            "type": "object",
            "properties": {
                "kind": { "const": self.kind },
                "context": {
                    "description": "Context in use; null if the brokers were selected in another way.",
                    "type": ["string", "null"],
                },
                "applied": {
                    "description": "For changes: true if the change was made, false with --dry-run.",
                    "type": "boolean",
                },
                "journal_id": { "description": "For changes: the id for `kr undo`.", "type": "string" },
                "review": { "description": "Verdict of a dry run or a refused change.", "type": "object" },
                "items": { "type": "array", "items": item },
                "errors": {
                    "description": "Targets that failed.",
                    "type": "array",
                    "items": error,
                },
                "incomplete": {
                    "description": "Data that may be missing in the items. Absent if they are complete.",
                    "type": "array",
                    "items": incomplete,
                },
            },
            "required": ["kind", "context", "items", "errors"],
            "$defs": definitions,
        });

        if let Some(summary) = summary {
            schema["properties"]["summary"] = summary.into();
        }
        schema
    }
}

inventory::collect!(PublishedItem);

/// Registers an item type with the commands that print it.
macro_rules! published {
    ($item:ty, $($command:literal),+ $(,)?) => {
        ::inventory::submit! { $crate::output::schemas::PublishedItem::of::<$item>(&[$($command),+]) }
    };
}
pub(crate) use published;

/// Defines and registers item types with the data, table and name of another type: each has its own kind, command, and
/// text if there are no items.
macro_rules! published_as {
    ($item:ident, $table:path, is_in_review = $is_in_review:literal: $($(#[$doc:meta])* $name:ident = $kind:literal, $($command:literal)|+, $if_empty:literal;)+) => {$(
        $(#[$doc])*
        #[derive(Debug, Serialize, JsonSchema)]
        #[serde(transparent)]
        pub struct $name($item);

        impl From<$item> for $name {
            fn from(item: $item) -> Self {
                Self(item)
            }
        }

        impl Item for $name {
            const KIND: &'static str = $kind;
            const IS_IN_REVIEW: bool = $is_in_review;

            fn write(items: &[Self], page: &mut Page) {
                page.table_or(&$table(items.iter().map(|item| &item.0)), $if_empty);
            }

            fn name(&self) -> String {
                self.0.name()
            }
        }

        published!($name, $($command),+);
    )+};
}
pub(crate) use published_as;

/// Returns all registered item types, sorted by kind.
pub fn all() -> Vec<&'static PublishedItem> {
    let mut all: Vec<&PublishedItem> = inventory::iter::<PublishedItem>.into_iter().collect();
    all.sort_by_key(|published| published.kind);
    all
}

/// Returns true if the command prints registered items.
pub(crate) fn prints_items(command: &str) -> bool {
    inventory::iter::<PublishedItem>.into_iter().any(|published| published.covers(command))
}

/// Returns the schemas of the documents that a command prints.
fn documents_of(command: &str) -> Vec<Value> {
    let printed = inventory::iter::<PublishedItem>.into_iter().filter(|published| published.covers(command));
    printed.map(PublishedItem::schema).collect()
}

/// Returns the names of the fields of the items that a command prints.
pub(crate) fn field_names(command: &str) -> Vec<String> {
    let documents = documents_of(command);
    let items = documents.iter().flat_map(|document| fields_at(document, &["items"]));
    items.filter_map(|item| item["properties"].as_object()).flat_map(Map::keys).cloned().collect()
}

/// Returns true if the items that a command prints can have a value at this path.
pub(crate) fn has_field(command: &str, path: &[&str]) -> bool {
    let path = [&["items"], path].concat();
    documents_of(command).iter().any(|document| !fields_at(document, &path).is_empty())
}

/// Returns the schemas of the values at a path in a document. A list stands for its elements.
fn fields_at<'a>(document: &'a Value, path: &[&str]) -> Vec<&'a Value> {
    fn forms<'a>(document: &'a Value, schema: &'a Value) -> Vec<&'a Value> {
        let referenced =
            schema["$ref"].as_str().and_then(|name| document.pointer(name.trim_start_matches('#')));
        let choices =
            ["allOf", "anyOf", "oneOf"].into_iter().filter_map(|key| schema[key].as_array()).flatten();
        let inner = referenced.into_iter().chain(schema.get("items")).chain(choices);
        inner.flat_map(|inner| forms(document, inner)).chain([schema]).collect()
    }

    path.iter().fold(vec![document], |schemas, name| {
        let field = |schema: &'a Value| {
            let of_map = schema.get("additionalProperties").filter(|values| **values != false);
            // The schema `true` allows any value, with any field.
            schema["properties"].get(name).or(of_map).or((*schema == true).then_some(schema))
        };
        schemas.into_iter().filter_map(field).flat_map(|schema| forms(document, schema)).collect()
    })
}

/// Returns the kind of the document that a command prints, or `None` if it prints no document or more than one kind.
pub(crate) fn kind_of(command: &str) -> Option<&'static str> {
    let is_usual = |published: &&PublishedItem| published.covers(command) && !published.needs_option;
    let mut kinds = inventory::iter::<PublishedItem>.into_iter().filter(is_usual);
    let kind = kinds.next()?.kind;
    kinds.next().is_none().then_some(kind)
}
