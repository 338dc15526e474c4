//! Reads and writes the table `topics` of a context. Its keys are the names of the options for the same settings.
//!
//! ```toml
//! [contexts.prod.topics."parcels-*"]
//! key-type = "long"
//! value-schema = "protos/shop.proto"
//! ```

use std::path::PathBuf;

use kr_client::produce::partitioner::Partitioner;
use kr_records::number::NumberType;
use kr_records::schemas::{IdPlace, RecordField};
use kr_records::topic_format::{TopicFormat, TopicFormats};
use toml_edit::{Array, Item, Table, TableLike, Value};

/// Key of the table in a context.
pub const KEY: &str = "topics";

const KEYS: &str = "key-schema, value-schema, key-message, value-message, key-type, value-type, include, proto-files, \
    schema-id-in or partitioner";

const PARTITIONERS: [(&str, Partitioner); 4] = [
    ("murmur2", Partitioner::Murmur2),
    ("consistent", Partitioner::Consistent),
    ("fnv1a", Partitioner::Fnv1a),
    ("random", Partitioner::Random),
];

const ID_PLACES: [(&str, IdPlace); 3] =
    [("prefix", IdPlace::Prefix), ("header", IdPlace::Header), ("none", IdPlace::Nowhere)];

/// Returns the partitioner with a name of `kr` or of librdkafka.
pub fn partitioner_named(name: &str) -> Result<Partitioner, String> {
    choice(&PARTITIONERS, name.trim_end_matches("_random"))
}

/// Returns the name of a partitioner.
pub fn partitioner_name(partitioner: Partitioner) -> &'static str {
    name_of(&PARTITIONERS, partitioner)
}

fn choice<T: Copy>(choices: &[(&str, T)], wanted: &str) -> Result<T, String> {
    let names = || Vec::from_iter(choices.iter().map(|(name, _)| *name)).join(", ");
    let found = choices.iter().find(|(name, _)| *name == wanted);
    found.map(|(_, value)| *value).ok_or_else(|| format!("must be one of {}", names()))
}

fn name_of<T: Copy + PartialEq>(choices: &[(&'static str, T)], wanted: T) -> &'static str {
    choices.iter().find(|(_, value)| *value == wanted).map_or("", |(name, _)| name)
}

/// Parses the table. Paths stay as they are written.
pub(super) fn parse(item: &Item) -> Result<TopicFormats, String> {
    const EXPECTED: &str =
        "`topics` must have a table for each topic or pattern, such as [contexts.prod.topics.\"orders-*\"]";

    let mut formats = TopicFormats::default();
    for (pattern, settings) in item.as_table_like().ok_or(EXPECTED)?.iter() {
        let mut format = TopicFormat::default();
        for (key, item) in settings.as_table_like().ok_or(EXPECTED)?.iter() {
            set(&mut format, key, item).map_err(|why| format!("`{key}` of topic \"{pattern}\" {why}"))?;
        }
        formats.0.push((pattern.to_owned(), format));
    }
    Ok(formats)
}

fn set(format: &mut TopicFormat, key: &str, item: &Item) -> Result<(), String> {
    let text = || {
        item.as_str()
            .map(str::to_owned)
            .or(item.as_integer().map(|id| id.to_string()))
            .ok_or("is not a string")
    };
    let paths = || match item.as_array() {
        Some(list) => {
            list.iter().map(|path| path.as_str().map(PathBuf::from).ok_or("is not a list of paths")).collect()
        }
        None => text().map(|path| vec![path.into()]),
    };

    let field = if key.starts_with("key") { &mut format.fields.key } else { &mut format.fields.value };
    match key.replace('_', "-").as_str() {
        "key-schema" | "value-schema" => {
            field.schema = Some(text()?.parse().map_err(|why| format!("must {why}"))?)
        }
        "key-message" | "value-message" => field.message = Some(text()?),
        "key-type" | "value-type" => {
            field.number = Some(choice(&NumberType::ALL.map(|number| (number.name(), number)), &text()?)?);
        }
        "include" => format.includes = paths()?,
        "proto-files" => format.proto_files = paths()?,
        "schema-id-in" => format.id_place = Some(choice(&ID_PLACES, &text()?)?),
        "partitioner" => format.partitioner = Some(partitioner_named(&text()?)?),
        _ if item.is_table_like() => return Err("is a table: put a name with dots in quotes".to_owned()),
        _ => return Err(format!("is unknown: use {KEYS}")),
    }
    if field.number.is_some() && (field.schema.is_some() || field.message.is_some()) {
        return Err("gives the same data both a type and a schema".to_owned());
    }
    Ok(())
}

/// Returns the keys and values of a format.
pub fn settings(format: &TopicFormat) -> Vec<(String, Value)> {
    let mut settings = Vec::new();
    let mut add =
        |key: &str, value: Option<Value>| settings.extend(value.map(|value| (key.to_owned(), value)));
    for field in RecordField::BOTH {
        let format = &format.fields[field];
        add(&format!("{field}-type"), format.number.map(|number| number.name().into()));
        add(&format!("{field}-schema"), format.schema.as_ref().map(|name| name.to_string().into()));
        add(&format!("{field}-message"), format.message.as_ref().map(Value::from));
    }
    for (key, paths) in [("include", &format.includes), ("proto-files", &format.proto_files)] {
        let list: Array = paths.iter().map(|path| path.display().to_string()).collect();
        add(key, (!list.is_empty()).then(|| list.into()));
    }
    add("schema-id-in", format.id_place.map(|place| name_of(&ID_PLACES, place).into()));
    add("partitioner", format.partitioner.map(|partitioner| partitioner_name(partitioner).into()));
    settings
}

/// Adds a format to the table of a context. A schema or a type replaces the earlier settings of its field.
pub fn enter(context: &mut dyn TableLike, pattern: &str, format: &TopicFormat) {
    for field in RecordField::BOTH.into_iter().filter(|field| format.describes(*field)) {
        for setting in ["type", "schema", "message"] {
            unset(context, pattern, &format!("{field}-{setting}"));
        }
    }
    for (key, value) in settings(format) {
        unset(context, pattern, &key);
        if let Some(table) = subtable(context, KEY).and_then(|topics| subtable(topics, pattern)) {
            table.insert(&key, Item::Value(value));
        }
    }
}

fn subtable<'a>(parent: &'a mut dyn TableLike, key: &str) -> Option<&'a mut dyn TableLike> {
    if !parent.contains_key(key) {
        let mut table = Table::new();
        table.set_implicit(true);
        parent.insert(key, Item::Table(table));
    }
    parent.get_mut(key)?.as_table_like_mut()
}

/// Removes a setting, and the pattern with its last one. Returns false if there is no such setting.
pub fn unset(context: &mut dyn TableLike, pattern: &str, key: &str) -> bool {
    let Some(topics) = context.get_mut(KEY).and_then(Item::as_table_like_mut) else { return false };
    let Some(table) = topics.get_mut(pattern).and_then(Item::as_table_like_mut) else { return false };
    let removed = table.remove(key).or_else(|| table.remove(&key.replace('-', "_")));
    if table.is_empty() {
        topics.remove(pattern);
    }
    removed.is_some()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> Result<TopicFormats, String> {
        parse(&text.parse::<toml_edit::DocumentMut>().unwrap()[KEY])
    }

    #[test]
    fn written_format_is_read_back() {
        let text = "[topics.'a.*']\nkey_type = 'long'\nvalue-schema = 'shop@2'\nvalue-message = 'Parcel'\ninclude = 'protos'\n\
            proto-files = ['a.proto']\nschema-id-in = 'none'\npartitioner = 'consistent_random'";
        let formats = read(text).unwrap();
        assert_eq!(settings(&formats.of("a.b")).len(), 7);

        let mut document = toml_edit::DocumentMut::new();
        enter(document.as_table_mut(), "a.*", &formats.of("a.b"));
        assert_eq!(read(&document.to_string()).unwrap(), formats);
    }

    #[test]
    fn mistakes_say_what_to_write() {
        for (text, advice) in [
            ("[topics.shop.orders]\nkey-type = 'long'", "in quotes"),
            ("[topics.a]\nkey-type = 'i64'", "short, int, long"),
            ("[topics.a]\nschema = 'a.avsc'", "value-schema"),
            ("[topics.a]\nkey-type = 'long'\nkey-schema = 'a.avsc'", "both"),
        ] {
            assert!(read(text).unwrap_err().contains(advice), "{text}");
        }
    }
}
