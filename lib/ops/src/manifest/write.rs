//! Writes a manifest in the format that [`crate::manifest::read()`] reads. The same content always gives the same text.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use kr_kafka::acl::{Acl, CLUSTER_NAME, PatternType, Permission, ResourceType};
use kr_kafka::quota::{QuotaEntity, QuotaValues};
use kr_maps::CollectMap;
use kr_text::escape::escape;
use kr_text::interpolation;
use kr_text::yaml::{self, Layout};
use serde_json::{Map, Value, json};

use crate::manifest::config_value::show_value;
use crate::manifest::model::{
    DeclaredSchema, ENTITY_KEYS, GroupOffset, KIND, Manifest, OffsetPosition, PASSWORD_KEY, RESOURCE_KEYS,
    RecordFile, SchemaContent, Section, Topic, User,
};
use crate::manifest::scope::Selector;

/// Largest number that all parsers of JSON and YAML read exactly.
const EXACT_MAX: u64 = 1 << 53;

/// First and last line of a file. YAML that is cut off is often valid, so only the last line shows that it is complete.
/// They are comments, so that a program that rewrites the file keeps both or neither.
pub(crate) const FIRST_LINE: &str =
    "# Written by kr. The file is complete only with its last line, \"End of the cluster file\".";
pub(crate) const LAST_LINE: &str = "# End of the cluster file";

/// Form of the durations and sizes in configs and quotas.
#[derive(Clone, Copy)]
enum Amounts {
    /// `14d`, where that is exact.
    WithUnits,
    /// `1209600000`
    Plain,
}

impl Amounts {
    fn value(self, key: &str, text: &str) -> Value {
        match self {
            Self::WithUnits => config_value(&show_value(key, text)),
            Self::Plain => config_value(text),
        }
    }
}

/// Returns the text of a cluster file with these comments at its top.
pub fn to_yaml(manifest: &Manifest, comments: &[String]) -> String {
    let comments: String = comments.iter().map(|comment| format!("# {}\n", escape(comment))).collect();
    let sections = sections(manifest, Amounts::WithUnits)
        .into_iter()
        .map(|(key, value)| yaml::to_string(&json!({ key: value }), Layout::EditableWithUnits));
    format!("{FIRST_LINE}\n{comments}{}\n{LAST_LINE}\n", sections.collect::<Vec<_>>().join("\n"))
}

/// Returns the content of a cluster file as a JSON document.
pub fn to_json(manifest: &Manifest) -> Value {
    Value::Object(sections(manifest, Amounts::Plain))
}

fn sections(manifest: &Manifest, amounts: Amounts) -> Map<String, Value> {
    let mut scope = selectors(&manifest.scope.included);
    let excepted = selectors(&manifest.scope.excepted);
    scope.extend((!excepted.is_empty()).then(|| ("except".to_owned(), excepted.into())));

    let topic = |entry| topic(entry, amounts);
    let quota = |entry| quota(entry, amounts);
    let mut sections = mapping([
        ("kind", Some(KIND.into())),
        ("scope", (!scope.is_empty()).then(|| scope.into())),
        ("topics", manifest.topics.as_ref().map(|topics| topics.iter().map(topic).collect())),
        ("acls", manifest.acls.as_ref().map(acls)),
        ("quotas", manifest.quotas.as_ref().map(|quotas| quotas.iter().map(quota).collect())),
        ("users", manifest.users.as_ref().map(|users| users.iter().map(user).collect())),
        ("schemas", manifest.schemas.as_ref().map(|schemas| schemas.iter().map(schema).collect())),
        (
            "records",
            (!manifest.records.is_empty()).then(|| manifest.records.iter().map(record_file).collect()),
        ),
        ("offsets", (!manifest.offsets.is_empty()).then(|| manifest.offsets.iter().map(offset).collect())),
    ]);
    sections.values_mut().for_each(escape_references);
    sections
}

/// Escapes the text that would be read as a variable.
fn escape_references(value: &mut Value) {
    match value {
        Value::String(text) => *text = interpolation::escape(text),
        Value::Array(list) => list.iter_mut().for_each(escape_references),
        Value::Object(mapping) => {
            let fields = mapping.iter_mut().filter(|(key, _)| *key != PASSWORD_KEY);
            fields.for_each(|(_, field)| escape_references(field));
        }
        _ => {}
    }
}

/// Returns a mapping of the values that are present.
fn mapping<const N: usize>(entries: [(&str, Option<Value>); N]) -> Map<String, Value> {
    entries.into_iter().filter_map(|(key, value)| Some((key.to_owned(), value?))).collect()
}

fn selectors(all: &BTreeMap<Section, Vec<Selector>>) -> Map<String, Value> {
    let selector = |section: Section, selector: &Selector| match selector.0.values().next() {
        None => json!("*"),
        Some(pattern) if *selector == Selector::of(section, pattern) => json!(pattern),
        Some(_) => json!(selector.0),
    };
    let list = |(section, list): (&Section, &Vec<Selector>)| -> (String, Value) {
        (section.name().to_owned(), list.iter().map(|one| selector(*section, one)).collect())
    };
    all.iter().map(list).collect()
}

fn topic((name, topic): (&String, &Topic), amounts: Amounts) -> Value {
    let configs = |configs: &BTreeMap<String, String>| {
        Value::Object(configs.iter().map(|(key, text)| (key.clone(), amounts.value(key, text))).collect())
    };
    let is_assigned = !topic.assignment.is_empty();
    let partitions = if is_assigned { None } else { topic.partitions };
    let replication_factor = if is_assigned { None } else { topic.replication_factor };

    Value::Object(mapping([
        ("name", Some(json!(name))),
        ("partitions", partitions.map(Value::from)),
        ("replication_factor", replication_factor.map(Value::from)),
        ("assign", is_assigned.then(|| json!(topic.assignment))),
        ("configs", topic.configs.as_ref().map(configs)),
    ]))
}

/// Returns a number or a boolean if it is written exactly like the text, so that it needs no quotes.
pub fn config_value(text: &str) -> Value {
    let is_exact = |value: &Value| match value {
        Value::Number(number) => number.as_f64().is_some_and(|number| number.abs() < EXACT_MAX as f64),
        other => other.is_boolean(),
    };
    let typed = serde_json::from_str::<Value>(text).ok().filter(is_exact);
    let is_same = |value: &Value| serde_json::to_string(value).is_ok_and(|written| written == text);
    typed.filter(is_same).unwrap_or_else(|| text.into())
}

/// Returns one entry for each principal, resource and host.
fn acls(acls: &BTreeSet<Acl>) -> Value {
    let mut groups: BTreeMap<_, Vec<&Acl>> = BTreeMap::new();
    for acl in acls {
        let key = (&acl.principal, acl.resource_type, &acl.resource_name, acl.pattern, &acl.host);
        groups.entry(key).or_default().push(acl);
    }
    let entries = groups.into_iter().map(|((principal, kind, name, pattern, host), group)| {
        let operations = |permission: Permission| {
            let own = group.iter().filter(|acl| acl.permission == permission);
            let names: Vec<&str> = own.map(|acl| acl.operation.name()).collect();
            (!names.is_empty()).then(|| json!(names))
        };
        let key = RESOURCE_KEYS.iter().find(|(_, known)| *known == kind).map_or(kind.name(), |(key, _)| key);
        let is_cluster =
            kind == ResourceType::Cluster && name == CLUSTER_NAME && pattern == PatternType::Literal;
        Value::Object(mapping([
            ("principal", Some(json!(principal))),
            ("allow", operations(Permission::Allow)),
            ("deny", operations(Permission::Deny)),
            (key, Some(if is_cluster { json!(true) } else { json!(name) })),
            ("pattern", (pattern != PatternType::Literal).then(|| json!(pattern.name()))),
            ("host", (host != "*").then(|| json!(host))),
        ]))
    });
    entries.collect()
}

fn quota((entity, values): (&QuotaEntity, &QuotaValues), amounts: Amounts) -> Value {
    let parts = ENTITY_KEYS.iter().filter_map(|(name_key, default_key, kind)| {
        Some(match entity.0.get(*kind)? {
            Some(name) => ((*name_key).to_owned(), json!(name)),
            None => ((*default_key).to_owned(), json!(true)),
        })
    });
    let values = values.iter().map(|(key, value)| (key.clone(), amounts.value(key, &value.to_string())));
    Value::Object(parts.chain(values).collect())
}

fn user((name, user): (&String, &User)) -> Value {
    let counts: BTreeSet<Option<i32>> = user.credentials.values().copied().collect();
    let each = user.credentials.iter().filter_map(|(mechanism, count)| Some((mechanism.name(), (*count)?)));
    let iterations = match counts.first() {
        Some(common) if counts.len() == 1 => common.map(Value::from),
        _ => Some(json!(each.collect_map())),
    };
    Value::Object(mapping([
        ("name", Some(json!(name))),
        ("password", user.password.as_deref().map(Value::from)),
        ("mechanisms", Some(user.credentials.keys().map(|mechanism| mechanism.name()).collect())),
        ("iterations", iterations),
    ]))
}

fn schema((subject, schema): (&String, &DeclaredSchema)) -> Value {
    let content = match &schema.content {
        SchemaContent::File(path) => ("file", Some(absolute(path))),
        SchemaContent::Text(text) => ("schema", Some(json!(text))),
    };
    Value::Object(mapping([
        ("subject", Some(json!(subject))),
        ("format", schema.format.map(|format| format.schema_type().to_lowercase().into())),
        ("compatibility", schema.compatibility.map(|level| level.name().to_lowercase().into())),
        ("references", (!schema.references.is_empty()).then(|| json!(schema.references))),
        content,
    ]))
}

fn record_file(records: &RecordFile) -> Value {
    Value::Object(mapping([
        ("topic", Some(json!(records.topic))),
        ("file", Some(absolute(&records.path))),
        ("format", records.is_json.then(|| json!("json"))),
        ("key_delimiter", records.key_delimiter.as_deref().map(Value::from)),
        ("key_field", records.key_field.as_deref().map(Value::from)),
    ]))
}

fn offset(offset: &GroupOffset) -> Value {
    let position = match offset.position {
        OffsetPosition::Earliest => json!("earliest"),
        OffsetPosition::Latest => json!("latest"),
        OffsetPosition::At(offset) => json!(offset),
    };
    Value::Object(mapping([
        ("group", Some(json!(offset.group))),
        ("topic", Some(json!(offset.topic))),
        ("partition", offset.partition.map(Value::from)),
        ("offset", Some(position)),
    ]))
}

/// Returns a path that holds wherever the file is saved.
fn absolute(path: &Path) -> Value {
    json!(std::path::absolute(path).as_deref().unwrap_or(path).to_string_lossy())
}
