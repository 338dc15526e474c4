//! Files that define connectors: the JSON of Connect's API, with or without the envelope, and the properties of a standalone worker.

use std::collections::BTreeMap;

use kr_client::undo::TargetState;
use kr_maps::CollectMap;
use serde_json::{Map, Number, Value};

use crate::config::{Config, check_key_count};

/// Reason why YAML is not accepted. Read as properties, it would put its quotes and its structure into the config.
pub const YAML_REFUSAL: &str = "it is YAML; use JSON, such as that of `kr connect describe -o json`, or properties. \
    A connector of a Kubernetes operator must be changed through its resource";

/// Maximum number of commas and opening brackets in JSON. Each can start an object, which needs about 500 bytes.
const SEPARATORS_MAX: usize = 500_000;

/// Key with the state in which a connector is created (KIP-980).
const INITIAL_STATE: &str = "initial_state";

/// Keys that a worker or `kr connect describe` puts beside `config`, apart from the list of topics.
const ENVELOPE_KEYS: [&str; 11] = [
    "name",
    INITIAL_STATE,
    "type",
    "tasks",
    "state",
    "running_tasks",
    "failed_tasks",
    "cause",
    "instances",
    "group",
    "lag",
];

/// Connector in a file.
#[derive(Clone, Debug)]
pub struct Definition {
    /// Name.
    pub name: String,
    /// Config, which repeats the name.
    pub config: Config,
    /// State in which it is created.
    pub initial_state: TargetState,
}

/// Returns true if a text starts like JSON.
pub fn is_json(text: &str) -> bool {
    let is_comment = |line: &&str| line.is_empty() || line.starts_with("//") || line.starts_with('#');
    let first_line = text.lines().map(str::trim).find(|line| !is_comment(line));
    first_line.is_some_and(|line| line.starts_with(['{', '[']))
}

/// Parses the connectors in a text. `name` replaces the one in the text, which must then have only one connector.
///
/// # Errors
/// Returns the reason, which never contains a value.
pub fn parse(text: &str, name: Option<&str>) -> Result<Vec<Definition>, String> {
    if !is_json(text) {
        if is_yaml(text) {
            return Err(YAML_REFUSAL.to_owned());
        }
        let values = kr_text::properties::parse(text).into_iter().collect_map();
        return Ok(vec![definition(values, name, None)?]);
    }

    if text.matches([',', '[', '{']).nth(SEPARATORS_MAX).is_some() {
        return Err(format!("it has more than {SEPARATORS_MAX} commas and opening brackets; split it"));
    }
    let json = |text: &str| {
        kr_text::document::json::<Value>(text).map_err(|error| format!("it is not valid JSON: {error}"))
    };
    // The first pass reports errors at their positions in the file.
    let mut document = json(text).and_then(|_| json(&with_exact_numbers(text)))?;
    // This is the output of `kr connect describe -o json`.
    if let Some(items) = document.get_mut("items") {
        document = items.take();
    }
    let objects = match document {
        Value::Array(objects) => objects,
        object => vec![object],
    };
    if name.is_some() && objects.len() > 1 {
        return Err("it has several connectors, which cannot share --name".to_owned());
    }
    objects.into_iter().map(|object| of_json(object, name)).collect()
}

/// Returns valid JSON with quotes around each number that parsing would change, such as `1.10` or `1e3`.
fn with_exact_numbers(text: &str) -> String {
    let mut exact = String::new();
    let (mut is_in_string, mut is_escaped) = (false, false);
    for part in text.split_inclusive(['"', '\\', ',', ']', '}', ':', '[']) {
        let word = part.trim_end_matches([',', ']', '}']).trim();
        if !is_in_string && word.parse::<Number>().is_ok_and(|number| number.to_string() != word) {
            exact.push_str(&part.replacen(word, &format!("\"{word}\""), 1));
        } else {
            exact.push_str(part);
        }
        let is_ending_escaped = is_escaped && part.len() == 1;
        is_in_string ^= part.ends_with('"') && !is_ending_escaped;
        is_escaped = part.ends_with('\\') && !is_ending_escaped;
    }
    exact
}

/// Returns true if a text has a nested block or a quoted value of YAML. Properties may have `key: value` too.
fn is_yaml(text: &str) -> bool {
    let lines: Vec<&str> = text.lines().map(str::trim_end).filter(|line| !line.starts_with('#')).collect();
    let is_key = |key: &str| !key.trim_start().contains(['=', ' ']);

    let has_block = lines
        .windows(2)
        .any(|pair| pair[0].strip_suffix(':').is_some_and(is_key) && pair[1].starts_with([' ', '-']));
    let has_quoted_value = lines
        .iter()
        .filter_map(|line| line.split_once(": "))
        .any(|(key, value)| is_key(key) && value.starts_with(['"', '\'']));
    has_block || has_quoted_value
}

fn of_json(object: Value, name: Option<&str>) -> Result<Definition, String> {
    let Value::Object(mut object) = object else {
        return Err("a connector must be a JSON object".to_owned());
    };
    let Some(config) = object.remove("config") else {
        return definition(values_of(object)?, name, None);
    };
    let Value::Object(config) = config else { return Err("\"config\" must be a JSON object".to_owned()) };

    let mut values = values_of(config)?;
    if let Some(outer) = object.get("name").and_then(Value::as_str) {
        let inner = values.insert("name".to_owned(), outer.to_owned());
        if name.is_none() && inner.is_some_and(|inner| inner != outer) {
            return Err("it has two different names; correct one, or use --name".to_owned());
        }
    }

    if let Some((key, _)) = object.iter().find(|(key, value)| !is_of_envelope(key, value)) {
        return Err(format!(
            "\"{key}\" is outside \"config\", where it has no effect; move it there, or remove it"
        ));
    }
    definition(values, name, state_of_envelope(&object)?)
}

/// Returns the state in `initial_state`, or else the one that `kr connect describe` has reported.
fn state_of_envelope(envelope: &Map<String, Value>) -> Result<Option<TargetState>, &'static str> {
    if let Some(name) = envelope.get(INITIAL_STATE).and_then(Value::as_str) {
        return parse_state(name).map(Some);
    }

    // If `state` is `failed` or `changing`, the first instance still has the state of the connector itself.
    let own_state = envelope.get("instances").and_then(|instances| instances.pointer("/0/state"));
    let mut reported = envelope.get("state").into_iter().chain(own_state).filter_map(Value::as_str);
    Ok(reported.find_map(|name| parse_state(name).ok()))
}

fn parse_state(name: &str) -> Result<TargetState, &'static str> {
    let found = TargetState::ALL.into_iter().find(|known| known.name().eq_ignore_ascii_case(name.trim()));
    found.ok_or("\"initial_state\" must be RUNNING, PAUSED or STOPPED")
}

fn is_of_envelope(key: &str, value: &Value) -> bool {
    // JSON has no comments, so people write keys such as `_comment` and `//`. Editors read `$schema`.
    let is_comment = key.starts_with(['_', '/', '#', '$']);
    ENVELOPE_KEYS.contains(&key) || is_comment || (key == "topics" && !value.is_string())
}

/// Converts numbers and booleans to text, as a worker does.
fn values_of(object: Map<String, Value>) -> Result<BTreeMap<String, String>, String> {
    let mut values = BTreeMap::new();
    for (key, value) in object {
        let text = match value {
            Value::Null => continue,
            Value::String(text) => text,
            Value::Bool(_) | Value::Number(_) => value.to_string(),
            Value::Array(_) | Value::Object(_) => {
                return Err(format!(
                    "the value of \"{key}\" must be a string; separate the items of a list with commas"
                ));
            }
        };
        values.insert(key, text);
    }
    Ok(values)
}

/// Returns the definition of a config. Unless the envelope has a `state`, the config may have one.
fn definition(
    mut values: BTreeMap<String, String>,
    name: Option<&str>,
    state: Option<TargetState>,
) -> Result<Definition, String> {
    check_key_count(values.len())?;
    if values.get("connector.class").is_none_or(|class| class.trim().is_empty()) {
        return Err(
            "it has no connector.class; use the JSON or the properties of a connector, not those of a worker"
                .to_owned(),
        );
    }

    // A worker trims the name.
    let name = name.or(values.get("name").map(String::as_str)).unwrap_or_default().trim().to_owned();
    if name.is_empty() {
        return Err("it has no name; add one, or use --name".to_owned());
    }
    values.insert("name".to_owned(), name.clone());

    let initial_state = match (state, values.get(INITIAL_STATE)) {
        (Some(state), _) => state,
        (None, Some(name)) => parse_state(name)?,
        (None, None) => TargetState::Running,
    };
    Ok(Definition { name, config: Config::new(values), initial_state })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn usual_forms_of_a_connector_are_equal() {
        for (text, name) in [
            (r#"{"name": "a", "config": {"connector.class": "C", "tasks.max": 1}}"#, None),
            (r#"{"name": "a", "connector.class": "C", "tasks.max": "1", "unset": null}"#, None),
            (r#"{"connector.class": "C", "tasks.max": "1"}"#, Some("a")),
            (
                r#"{"items": [{"name": "b", "state": "failed", "config": {"name": "b", "connector.class": "C", "tasks.max": "1"}}]}"#,
                Some("a"),
            ),
            (
                r#"{"name": "a", "_comment": "x", "config": {"connector.class": "C", "tasks.max": 1}, "tasks": [], "type": "sink"}"#,
                None,
            ),
            ("# a sink\r\nname=a\r\nconnector.class = C \r\ntasks.max:1", None),
            ("name: a\n  connector.class: C\ntasks.max: 1", None),
        ] {
            let parsed = parse(text, name).unwrap().remove(0);
            assert_eq!(
                format!("{} {:?}", parsed.name, parsed.config),
                r#"a {"connector.class": "C", "name": "a", "tasks.max": "1"}"#
            );
        }
    }

    #[test]
    fn described_connector_keeps_its_state() {
        for (envelope, state) in [
            (r#""state": "stopped""#, TargetState::Stopped),
            (r#""state": "failed", "instances": [{"state": "PAUSED"}]"#, TargetState::Paused),
            (r#""state": "failed", "instances": [{"state": "FAILED"}]"#, TargetState::Running),
            (r#""state": "running""#, TargetState::Running),
            (r#""state": "stopped", "initial_state": "RUNNING""#, TargetState::Running),
        ] {
            let text = format!(r#"{{{envelope}, "config": {{"connector.class": "C"}}}}"#);
            assert_eq!(parse(&text, Some("a")).unwrap()[0].initial_state, state, "{envelope}");
        }
    }

    #[test]
    fn initial_state_in_properties_applies() {
        let state = |name| parse(&format!("connector.class=C\ninitial_state={name}"), Some("a"));
        assert_eq!(state("STOPPED").unwrap()[0].initial_state, TargetState::Stopped);
        assert!(state("off").unwrap_err().contains("must be RUNNING"));
    }

    #[test]
    fn number_is_sent_as_written() {
        for (value, sent) in [
            ("1.10", "1.10"),
            ("1e3", "1e3"),
            ("12345678901234567890123", "12345678901234567890123"),
            ("-1", "-1"),
            (r#""1.10""#, "1.10"),
            (r#""a\":1.10,\\""#, r#"a":1.10,\"#),
        ] {
            let text = format!(r#"{{"connector.class": "C", "n": {value}, "last": 0.50}}"#);
            let config = &parse(&text, Some("a")).unwrap()[0].config;
            assert_eq!([config.get("n"), config.get("last")], [Some(sent.into()), Some("0.50".into())]);
        }
    }

    #[test]
    fn huge_file_is_refused() {
        for (count, reason) in [(100_001, "has 100001 keys"), (SEPARATORS_MAX + 1, "split it")] {
            let object: Value = (0..count).map(|key| (key.to_string(), 1)).collect();
            assert!(parse(&object.to_string(), None).unwrap_err().contains(reason));
        }
    }

    #[test]
    fn mistakes_are_named() {
        for (text, reason) in [
            ("bootstrap.servers=a:1\ngroup.id=connect", "not those of a worker"),
            (r#"{"connector.class": "C"}"#, "no name"),
            (r#"{"name": "a", "config": {"name": "b", "connector.class": "C"}}"#, "two different names"),
            (r#"{"name": "a", "connector.class": "C", "topics": ["x"]}"#, "\"topics\" must be a string"),
            (r#"{"name": "a", "topics": "x", "topics": "y"}"#, "duplicate key \"topics\""),
            ("// a sink\n{}", "not valid JSON"),
            ("kind: KafkaConnector\nspec:\n  class: C", "it is YAML"),
            ("name: a\nconnector.class: C\ntopics: \"orders\"", "it is YAML"),
        ] {
            assert!(parse(text, None).unwrap_err().contains(reason), "{text}");
        }
    }
}
