//! The items of a report as JSON values. CSV, `--columns` and `--sort-by` refer to their fields.
//!
//! The field names come from the JSON schema, in the order of declaration. This way they are also known for an empty
//! list.

use std::cmp::Ordering;

use schemars::Schema;
use serde_json::{Map, Value};

use super::items::AnyItems;
use super::options::{ViewOptions, normal};
use super::page::PagePart;
use super::text_order::compare_texts;
use super::{Cell, Page, Table, json};
use crate::error::CliError;

/// Items as JSON values, with the names of their fields.
#[derive(Debug)]
pub(super) struct ItemFields {
    /// Fields that an item can have, in the order of declaration.
    pub(super) names: Vec<String>,
    /// One JSON value for each item. After [`Self::named_by`], it lacks the fields that are not needed.
    pub(super) items: Vec<Value>,
    /// Those of the names that are columns of a table. Their values are text for people, such as `1.20 KiB`.
    headings: Vec<String>,
}

impl ItemFields {
    /// Returns an instance without items and fields.
    pub(super) fn none() -> Self {
        Self { names: Vec::new(), items: Vec::new(), headings: Vec::new() }
    }

    /// Serialises the items.
    pub(super) fn of(items: &dyn AnyItems) -> Result<Self, CliError> {
        Self::of_values(&items.schema(), (0..items.count()).map(|index| items.value(index)).collect())
    }

    /// Like [`Self::of`], but keeps only the values that `--columns` and `--sort-by` may refer to.
    pub(super) fn named_by(items: &dyn AnyItems, view: &ViewOptions) -> Result<Self, CliError> {
        let wanted = view.columns.iter().chain(view.sort.as_ref().map(|sort| &sort.column));
        let starts = Vec::from_iter(wanted.map(|name| normal(name.split('.').next().unwrap_or(name))));
        // A name may lack a unit, or have a fallback such as `lag_at_least`.
        let is_needed = |name: &String| starts.iter().any(|start| normal(name).starts_with(start));

        let mut names = declared(&items.schema());
        let mut needed = Vec::from_iter(names.iter().filter(|name| is_needed(name)).cloned());
        let mut values = Vec::with_capacity(items.count());
        if let Some(lines) = items.bulk_fields() {
            let lines = lines.map_err(CliError::json)?;
            let mut texts = lines.split(|byte| *byte == b'\n').skip(2).step_by(2);
            for _ in 0..items.count() {
                let fields = names.iter().zip(&mut texts).filter(|(name, _)| needed.contains(name));
                let fields = fields.map(|(name, text)| Ok((name.clone(), serde_json::from_slice(text)?)));
                values.push(Value::Object(fields.collect::<Result<_, _>>().map_err(CliError::json)?));
            }
            return Ok(Self { names, items: values, headings: Vec::new() });
        }

        for index in 0..items.count() {
            let mut item = items.value(index).map_err(CliError::json)?;
            if let Value::Object(fields) = &mut item {
                for name in fields.keys() {
                    if !names.contains(name) {
                        names.push(name.clone());
                        needed.extend(is_needed(name).then(|| name.clone()));
                    }
                }
                *fields = needed.iter().filter_map(|name| fields.swap_remove_entry(name)).collect();
            }
            values.push(item);
        }
        Ok(Self { names, items: values, headings: Vec::new() })
    }

    /// Returns the rows of CSV: those that the command defines, or the items if it defines none or if `--columns` names a
    /// field that only the items have.
    pub(super) fn for_csv(items: &dyn AnyItems, view: &ViewOptions) -> Result<Self, CliError> {
        let mut page = Page { is_for_csv: true, ..Page::new(false) };
        items.write(&mut page);
        let whole = Self::of(items)?;
        let Some(rows) = page.csv else { return Ok(whole) };
        let rows = Self::of_values(&rows.schema, rows.values)?;
        let has_columns = |fields: &Self| view.columns.iter().all(|name| fields.find(name).is_some());
        Ok(if has_columns(&whole) && !has_columns(&rows) { whole } else { rows })
    }

    fn of_values(schema: &Schema, items: serde_json::Result<Vec<Value>>) -> Result<Self, CliError> {
        let mut names = declared(schema);
        let items = items.map_err(CliError::json)?;
        for key in items.iter().filter_map(Value::as_object).flat_map(serde_json::Map::keys) {
            if !names.contains(key) {
                names.push(key.clone());
            }
        }
        Ok(Self { names, items, headings: Vec::new() })
    }

    /// Like [`Self::arrange`], but also accepts the headings of the tables that the items write for people.
    pub(super) fn arrange_with_headings(
        self,
        items: &dyn AnyItems,
        view: &ViewOptions,
    ) -> Result<Self, CliError> {
        let count = self.names.len();
        let mut fields = self.with_headings(items, view).arrange(view)?;
        if view.columns.is_empty() {
            // This column was only needed for sorting.
            for name in fields.names.split_off(count) {
                for item in fields.items.iter_mut().filter_map(Value::as_object_mut) {
                    item.shift_remove(&name);
                }
            }
        }
        Ok(fields)
    }

    /// Adds the columns that the user named by a heading of the table for people and that are not fields.
    ///
    /// If `--columns` names a table with other rows than the items, such as the partitions in the description of a
    /// topic, its rows replace the items.
    pub(super) fn with_headings(mut self, items: &dyn AnyItems, view: &ViewOptions) -> Self {
        let wanted = || view.columns.iter().chain(view.sort.as_ref().map(|sort| &sort.column));
        let missing: Vec<String> =
            wanted().filter(|name| self.find(name).is_none()).map(|name| normal(name)).collect();
        if missing.is_empty() {
            return self;
        }

        let mut page = Page::new(false);
        items.write(&mut page);
        let rows = rows_with(&page, &missing);
        if rows.len() == self.items.len() {
            for (item, mut row) in self.items.iter_mut().filter_map(Value::as_object_mut).zip(rows) {
                item.extend(missing.iter().filter_map(|name| Some((name.clone(), row.remove(name)?))));
            }
            self.names.extend_from_slice(&missing);
            self.headings = missing;
            return self;
        }

        if view.columns.is_empty() {
            return self;
        }
        let rows = rows_with(&page, &wanted().map(|name| normal(name)).collect::<Vec<_>>());
        let Some(first_row) = rows.first() else { return self };
        let names: Vec<String> = first_row.keys().cloned().collect();
        Self { headings: names.clone(), names, items: rows.into_iter().map(Value::Object).collect() }
    }

    /// Returns the field with this name, ignoring case and the choice of separator. `a.b` is the field `b` of the
    /// object in field `a`. The heading `BEHIND` is the field `behind_ms`.
    pub(super) fn find(&self, name: &str) -> Option<String> {
        // The column of a config has dots in its own name.
        let is_whole = self.names.iter().any(|known| normal(known) == normal(name));
        let (first, rest) = match name.split_once('.') {
            Some((first, rest)) if !is_whole => (first, Some(rest)),
            _ => (name, None),
        };
        let named = |unit: &str| self.names.iter().find(|known| normal(known) == normal(first) + unit);
        let first = named("").or_else(|| named("_ms"))?;
        Some(rest.map_or_else(|| first.clone(), |rest| format!("{first}.{rest}")))
    }

    /// Returns the field with this name.
    ///
    /// Returns a usage error if it does not exist.
    pub(super) fn known(&self, name: &str) -> Result<String, CliError> {
        self.find(name).ok_or_else(|| {
            CliError::usage(format!("there is no field \"{name}\""))
                .hint(format!("available fields: {}", self.names.join(", ")))
        })
    }

    /// Returns the indexes of the items, sorted by a field.
    pub(super) fn order(&self, field: &str, is_descending: bool) -> Vec<usize> {
        let mut order: Vec<usize> = (0..self.items.len()).collect();
        let keys: Vec<&Value> = order.iter().map(|index| self.sort_key(*index, field)).collect();
        if self.headings.iter().any(|heading| heading == field) {
            let texts: Vec<String> = keys.into_iter().map(|key| cell(key).into_text()).collect();
            order.sort_by(|a, b| compare_texts(&texts[*a], &texts[*b], is_descending));
        } else {
            order.sort_by(|a, b| compare(keys[*a], keys[*b], is_descending));
        }
        order
    }

    /// Returns the value of a field, or its lower bound if the value is unknown: `lag_at_least` for `lag`.
    pub(super) fn sort_key(&self, index: usize, field: &str) -> &Value {
        match resolve(&self.items[index], field) {
            Value::Null => resolve(&self.items[index], &format!("{field}_at_least")),
            value => value,
        }
    }

    /// Sorts the items and keeps the requested fields, if the user requested either.
    ///
    /// Returns a usage error if a field does not exist.
    pub(super) fn arrange(mut self, view: &ViewOptions) -> Result<Self, CliError> {
        if let Some(sort) = &view.sort {
            let order = self.order(&self.known(&sort.column)?, sort.is_descending);
            self.items = order.into_iter().map(|index| self.items[index].take()).collect();
        }
        if view.columns.is_empty() {
            return Ok(self);
        }
        let names: Vec<String> =
            view.columns.iter().map(|name| self.known(name)).collect::<Result<_, _>>()?;
        let project = |item: &Value| -> Value {
            names.iter().map(|name| (name.clone(), resolve(item, name).clone())).collect()
        };
        let items = self.items.iter().map(project).collect();
        Ok(Self { names, items, ..self })
    }
}

/// Returns the rows of the first table with all these headings, and of later tables with the same columns.
fn rows_with(page: &Page, headings: &[String]) -> Vec<Map<String, Value>> {
    let tables = || {
        page.parts.iter().filter_map(|part| match part {
            PagePart::Table(table) => Some(table),
            _ => None,
        })
    };
    let first = tables().find(|table| headings.iter().all(|heading| table.column(heading).is_some()));
    tables().filter(|table| Some(table.head()) == first.map(Table::head)).flat_map(Table::objects).collect()
}

/// Returns the value of a field, or null if the item does not have it.
pub(super) fn resolve<'a>(item: &'a Value, field: &str) -> &'a Value {
    const NOTHING: &Value = &Value::Null;
    // The name of a config has dots of its own.
    let nested = || field.split_once('.').and_then(|(first, rest)| Some(resolve(item.get(first)?, rest)));
    item.get(field).or_else(nested).unwrap_or(NOTHING)
}

/// Formats a value as a table cell.
pub(super) fn cell(value: &Value) -> Cell {
    match value {
        Value::Null => Cell::text("-"),
        Value::Bool(is_so) => Cell::text(if *is_so { "yes" } else { "no" }),
        Value::Number(number) => Cell::number(number),
        Value::String(text) => Cell::text(text),
        Value::Array(values) if values.iter().all(|v| !v.is_object() && !v.is_array()) => {
            let texts: Vec<String> = values.iter().map(value_as_text).collect();
            Cell::text(if texts.is_empty() { "-".to_owned() } else { texts.join(",") })
        }
        nested => Cell::text(value_as_text(nested)),
    }
}

/// Formats a value as text: strings without quotes, nested values as JSON, null as an empty string.
pub(super) fn value_as_text(value: &Value) -> String {
    match value {
        Value::Null => String::new(),
        Value::String(text) => text.clone(),
        value => json::text(value),
    }
}

/// Compares two values. Null comes last in both sort directions.
fn compare(a: &Value, b: &Value, is_descending: bool) -> Ordering {
    let unknown = a.is_null().cmp(&b.is_null());
    let known = match (a, b) {
        (Value::Number(a), Value::Number(b)) => match (a.as_i64(), b.as_i64()) {
            (Some(a), Some(b)) => a.cmp(&b),
            _ => a.as_f64().unwrap_or(f64::NAN).total_cmp(&b.as_f64().unwrap_or(f64::NAN)),
        },
        (Value::Bool(a), Value::Bool(b)) => a.cmp(b),
        (Value::Array(a), Value::Array(b)) if a.len() != b.len() => a.len().cmp(&b.len()),
        (a, b) => value_as_text(a).cmp(&value_as_text(b)),
    };
    unknown.then(if is_descending { known.reverse() } else { known })
}

/// Returns the fields that the JSON schema of an item declares.
pub(super) fn declared(schema: &Schema) -> Vec<String> {
    let properties = schema.get("properties").and_then(Value::as_object);
    properties.map(|properties| properties.keys().cloned().collect()).unwrap_or_default()
}
