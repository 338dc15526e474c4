//! The JSON of a schema: finds the definitions of its names, and writes it in the form of Avro's Java library.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Map, Value};

use crate::error::SchemaError;
use crate::limits::MAX_DEPTH;

const PRIMITIVES: [&str; 8] = ["null", "boolean", "int", "long", "float", "double", "bytes", "string"];

/// Keys of a type that are not attributes of the user.
const TYPE_KEYS: [&str; 10] =
    ["aliases", "doc", "fields", "items", "name", "namespace", "size", "symbols", "type", "values"];

/// Keys of a field that are not attributes of the user.
const FIELD_KEYS: [&str; 6] = ["aliases", "default", "doc", "name", "order", "type"];

/// Attributes that affect data.
const LOGICAL_KEYS: [&str; 5] = ["logicalType", "precision", "scale", "connect.name", "connect.parameters"];

type Object = Map<String, Value>;

/// Form in which a schema is written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Form {
    /// Text in a registry. Imported types are only named.
    Stored,
    /// The same with sorted attributes and aliases.
    Normalized,
    /// Input for the table of types: imported types are defined at their first use, and all names are absolute.
    Complete,
}

/// Schema and its imports.
pub(super) struct Documents<'a> {
    root: &'a Value,
    definitions: BTreeMap<String, Definition<'a>>,
}

struct Definition<'a> {
    json: &'a Object,
    /// Index of the import; `None` for the schema itself.
    import: Option<usize>,
}

/// Schema in one form.
pub(super) struct Written {
    pub json: Value,
    /// Indexes of the imports whose types are only named.
    pub used_imports: BTreeSet<usize>,
}

pub(super) fn invalid<T>(reason: impl Into<String>) -> Result<T, SchemaError> {
    Err(SchemaError::Invalid(reason.into()))
}

fn namespace_of(full_name: &str) -> &str {
    full_name.rsplit_once('.').map_or("", |(namespace, _)| namespace)
}

fn qualified(name: &str, namespace: &str) -> String {
    match name.strip_prefix('.') {
        Some(name) => name.to_owned(),
        None if name.contains('.') || namespace.is_empty() => name.to_owned(),
        None => format!("{namespace}.{name}"),
    }
}

/// Returns a name without the namespace if that is the enclosing one.
fn relative<'a>(full_name: &'a str, enclosing: &str) -> &'a str {
    match full_name.rsplit_once('.') {
        Some((namespace, short)) if namespace == enclosing && !PRIMITIVES.contains(&short) => short,
        _ => full_name,
    }
}

fn text<'a>(json: &'a Object, key: &str) -> Option<&'a str> {
    json.get(key)?.as_str()
}

/// Returns the full name if the object defines a named type.
fn defined_name(json: &Object, enclosing: &str) -> Result<Option<String>, SchemaError> {
    let Some(keyword @ ("record" | "error" | "enum" | "fixed")) = text(json, "type") else { return Ok(None) };
    let Some(name) = text(json, "name").filter(|name| !name.is_empty() && !name.ends_with('.')) else {
        return invalid(format!("a type \"{keyword}\" has no name"));
    };
    let name = qualified(name, text(json, "namespace").unwrap_or(enclosing));
    if PRIMITIVES.contains(&name.as_str()) {
        return invalid(format!("\"{name}\" is a primitive type, and cannot be the name of another"));
    }
    Ok(Some(name))
}

fn aliases_of(json: &Object) -> Result<Vec<&str>, SchemaError> {
    let Some(aliases) = json.get("aliases") else { return Ok(Vec::new()) };
    let names = aliases.as_array().and_then(|names| names.iter().map(Value::as_str).collect());
    names.map_or_else(|| invalid("\"aliases\" is not an array of strings"), Ok)
}

impl<'a> Documents<'a> {
    /// Finds the named types. A type that several documents define is taken from the first.
    pub(super) fn index(root: &'a Value, imports: &'a [Value]) -> Result<Self, SchemaError> {
        let mut documents = Self { root, definitions: BTreeMap::new() };
        documents.add(root, "", None)?;
        // The import that is the type itself takes precedence over one that contains a copy.
        for (index, json) in imports.iter().enumerate().filter_map(|(at, json)| Some((at, json.as_object()?)))
        {
            if let Some(name) = defined_name(json, "")? {
                documents.definitions.entry(name).or_insert(Definition { json, import: Some(index) });
            }
        }
        for (index, import) in imports.iter().enumerate() {
            documents.add(import, "", Some(index))?;
        }
        Ok(documents)
    }

    /// Adds the types that a part of a document defines. The parser of JSON has limited its depth.
    fn add(&mut self, json: &'a Value, enclosing: &str, import: Option<usize>) -> Result<(), SchemaError> {
        let json = match json {
            Value::Array(branches) => {
                return branches.iter().try_for_each(|json| self.add(json, enclosing, import));
            }
            Value::Object(json) => json,
            _ => return Ok(()),
        };
        let Some(name) = defined_name(json, enclosing)? else {
            let inner = json.get(if text(json, "type") == Some("map") { "values" } else { "items" });
            return inner.map_or(Ok(()), |inner| self.add(inner, enclosing, import));
        };
        let first = self.definitions.entry(name.clone()).or_insert(Definition { json, import });
        if first.import == import && !std::ptr::eq(first.json, json) && first.json != json {
            return invalid(format!("the type {name} has two different definitions"));
        }
        let fields = json.get("fields").and_then(Value::as_array).into_iter().flatten();
        fields
            .filter_map(|field| field.get("type"))
            .try_for_each(|json| self.add(json, namespace_of(&name), import))
    }

    pub(super) fn write(&self, form: Form) -> Result<Written, SchemaError> {
        let mut writer =
            Writer { documents: self, form, defined: BTreeSet::new(), used_imports: BTreeSet::new() };
        let json = writer.schema(self.root, "", 0)?;
        Ok(Written { json, used_imports: writer.used_imports })
    }
}

/// Returns a full name in the form that means the same in every namespace.
fn absolute(name: &str) -> String {
    if namespace_of(name).is_empty() { format!(".{name}") } else { name.to_owned() }
}

struct Writer<'a> {
    documents: &'a Documents<'a>,
    form: Form,
    /// Types whose definition is written or in progress.
    defined: BTreeSet<&'a str>,
    used_imports: BTreeSet<usize>,
}

impl Writer<'_> {
    /// Returns the JSON of any type in the selected form. `enclosing` is the namespace in which its names are resolved.
    fn schema(&mut self, json: &Value, enclosing: &str, depth: usize) -> Result<Value, SchemaError> {
        if depth > MAX_DEPTH {
            return invalid(format!("the schema has more than {MAX_DEPTH} levels of nesting"));
        }

        let json = match json {
            Value::String(name) if PRIMITIVES.contains(&name.as_str()) => return Ok(json.clone()),
            Value::String(name) => return self.reference(name, enclosing, depth),
            Value::Array(branches) => {
                return branches.iter().map(|branch| self.schema(branch, enclosing, depth + 1)).collect();
            }
            Value::Object(json) => json,
            _ => {
                return invalid(format!(
                    "{json} is not a type: expected a name in quotes, an object or an array"
                ));
            }
        };

        if let Some(name) = defined_name(json, enclosing)? {
            return self.named(&name, enclosing, depth);
        }
        let Some(keyword) = text(json, "type") else {
            return invalid("an object that defines a type needs \"type\" with a string, such as \"record\"");
        };

        let mut out = Object::from_iter([("type".to_owned(), keyword.into())]);
        match keyword {
            "array" | "map" => {
                let key = if keyword == "array" { "items" } else { "values" };
                let Some(inner) = json.get(key) else {
                    return invalid(format!("a type \"{keyword}\" has no \"{key}\""));
                };
                out.insert(key.to_owned(), self.schema(inner, enclosing, depth + 1)?);
            }
            _ if PRIMITIVES.contains(&keyword) => {}
            name => return self.reference(name, enclosing, depth),
        }

        self.attributes(json, &TYPE_KEYS, &mut out);
        // A primitive type without attributes is written as its name.
        Ok(if out.len() == 1 { keyword.into() } else { out.into() })
    }

    /// Writes a use of a name. As in Java, it may also mean a type without a namespace.
    fn reference(&mut self, name: &str, enclosing: &str, depth: usize) -> Result<Value, SchemaError> {
        let full_name = qualified(name, enclosing);
        let definitions = &self.documents.definitions;
        let is_global = !definitions.contains_key(&full_name) && definitions.contains_key(name);
        match name {
            _ if is_global => self.named(name, enclosing, depth),
            "record" | "enum" | "fixed" | "array" | "map" if !definitions.contains_key(&full_name) => {
                invalid(format!(
                    "the type \"{name}\" needs an object of its own: {{\"type\": \"{name}\", ...}}"
                ))
            }
            _ => self.named(&full_name, enclosing, depth),
        }
    }

    /// Writes the definition of a type at its first use, and its name at the others.
    fn named(&mut self, name: &str, enclosing: &str, depth: usize) -> Result<Value, SchemaError> {
        let Some((name, definition)) = self.documents.definitions.get_key_value(name) else {
            return Err(SchemaError::MissingImport(name.to_owned()));
        };
        let is_complete = self.form == Form::Complete;

        // Only the complete form defines imported types. The others name them, and note the import.
        let import = if is_complete { None } else { definition.import };
        self.used_imports.extend(import);
        let is_defined_here = import.is_none() && self.defined.insert(name);
        if is_defined_here {
            self.definition(name, definition.json, enclosing, depth)
        } else if is_complete {
            Ok(absolute(name).into())
        } else {
            Ok(relative(name, enclosing).into())
        }
    }

    /// Writes the definition of a record, enum or fixed type with this full name.
    fn definition(
        &mut self,
        name: &str,
        json: &Object,
        enclosing: &str,
        depth: usize,
    ) -> Result<Value, SchemaError> {
        let keyword = text(json, "type").unwrap_or_default();
        let namespace = namespace_of(name);
        let is_complete = self.form == Form::Complete;

        let mut out = Object::new();
        if is_complete {
            out.insert("type".to_owned(), if keyword == "error" { "record" } else { keyword }.into());
            out.insert("name".to_owned(), absolute(name).into());
        } else {
            let short_name = name.rsplit('.').next().unwrap_or_default();
            out.insert("type".to_owned(), keyword.into());
            out.insert("name".to_owned(), short_name.into());
            if namespace != enclosing {
                out.insert("namespace".to_owned(), namespace.into());
            }
        }
        out.extend(text(json, "doc").map(|doc| ("doc".to_owned(), doc.into())));

        let copy = |key: &str| {
            json.get(key).filter(|value| !value.is_null()).map(|value| (key.to_owned(), value.clone()))
        };
        match (keyword, json.get("fields")) {
            ("enum", _) => out.extend(copy("symbols").into_iter().chain(copy("default"))),
            ("fixed", _) => out.extend(copy("size")),
            (_, Some(Value::Array(fields))) => {
                let fields = fields.iter().map(|field| self.field(field, name, depth + 1));
                out.insert("fields".to_owned(), fields.collect::<Result<_, _>>()?);
            }
            _ => return invalid(format!("the record {name} has no array \"fields\"")),
        }

        self.attributes(json, &TYPE_KEYS, &mut out);
        let aliases = aliases_of(json)?.into_iter().map(|alias| qualified(alias, namespace));
        let written =
            |alias: String| if is_complete { alias } else { relative(&alias, namespace).to_owned() };
        self.aliases(aliases.map(written), &mut out);
        Ok(out.into())
    }

    fn field(&mut self, json: &Value, record: &str, depth: usize) -> Result<Value, SchemaError> {
        let Some((json, name)) = json.as_object().and_then(|json| Some((json, text(json, "name")?))) else {
            return invalid(format!("a field of {record} has no name"));
        };
        let Some(schema) = json.get("type") else {
            return invalid(format!("the field {name} of {record} has no type"));
        };
        let schema = self.schema(schema, namespace_of(record), depth).map_err(|error| match error {
            SchemaError::Invalid(reason) if !reason.contains("the field ") => {
                SchemaError::Invalid(format!("in the field {name} of {record}: {reason}"))
            }
            other => other,
        })?;
        let mut out = Object::from_iter([("name".to_owned(), name.into()), ("type".to_owned(), schema)]);
        out.extend(text(json, "doc").map(|doc| ("doc".to_owned(), doc.into())));
        out.extend(json.get("default").map(|default| ("default".to_owned(), default.clone())));
        match text(json, "order").map(str::to_ascii_lowercase).as_deref() {
            None | Some("ascending") => {}
            Some(order @ ("descending" | "ignore")) => _ = out.insert("order".to_owned(), order.into()),
            Some(order) => {
                return invalid(format!("the field {name} of {record} has the unknown order \"{order}\""));
            }
        }
        self.aliases(aliases_of(json)?.into_iter().map(str::to_owned), &mut out);
        self.attributes(json, &FIELD_KEYS, &mut out);
        Ok(out.into())
    }

    fn aliases(&self, aliases: impl Iterator<Item = String>, out: &mut Object) {
        let mut seen = BTreeSet::new();
        let mut aliases: Vec<String> = aliases.filter(|alias| seen.insert(alias.clone())).collect();
        if self.form == Form::Normalized {
            aliases.sort();
        }
        if !aliases.is_empty() {
            out.insert("aliases".to_owned(), aliases.into());
        }
    }

    fn attributes(&self, json: &Object, reserved: &[&str], out: &mut Object) {
        let is_kept = |key: &str, value: &Value| match self.form {
            Form::Complete => LOGICAL_KEYS.contains(&key) && (key != "logicalType" || value.is_string()),
            Form::Stored | Form::Normalized => !reserved.contains(&key),
        };
        let mut kept: Vec<_> = json.iter().filter(|(key, value)| is_kept(key, value)).collect();
        if self.form == Form::Normalized {
            kept.sort_by_key(|(key, _)| *key);
        }
        out.extend(kept.into_iter().map(|(key, value)| (key.clone(), value.clone())));
    }
}
