//! The option `--where` of lists: the commands that get it, and the fields that its names stand for.
//!
//! [`kr_records::filter`] has the language.

use clap::{Arg, Command};
use jiff::Timestamp;
use kr_kafka::configs::topic_key;
use kr_ops::manifest::check::meant_topic_key;
use kr_records::filter::{Field, FieldFilter, Step, Unit};
use kr_text::spelling::nearest;

use super::options::HEADING;
use super::schemas;
use crate::error::CliError;

/// Id of the option in clap.
pub(crate) const ID: &str = "where";

/// Commands that print a list, besides those with the verb `list`.
const OTHER_LISTS: [&str; 6] =
    ["connect plugins", "group lag", "journal", "logdir describe", "topic groups", "topic producers"];

/// Field of a topic with the values of the configs that the line names.
const CONFIGS_FIELD: &str = "effective_configs";

/// Field of a topic with the configs that are set on it.
const OVERRIDES_FIELD: &str = "overrides";

/// Words in the names of the fields in milliseconds that are durations, as in `ends_in_ms`. The others are times.
const DURATION_FIELDS: [&str; 7] = ["behind", "delay", "duration", "in", "interval", "timeout", "uptime"];

/// Returns true if a command prints a list of items.
pub(crate) fn is_list(path: &[String], command: &Command) -> bool {
    let prints_items = command.get_arguments().any(|arg| arg.get_id() == "output_schema");
    prints_items
        && (path.last().is_some_and(|verb| verb == "list") || OTHER_LISTS.contains(&&*path.join(" ")))
}

/// Returns the definition of the option.
pub(crate) fn arg() -> Arg {
    Arg::new(ID).long(ID).value_name("EXPR").help_heading(HEADING).help(
        "Only show items that meet a condition on their JSON fields, in the language of `kr consume --where`",
    )
}

/// Value of `--where`.
#[derive(Clone, Debug)]
pub struct Condition {
    /// Test of an item.
    pub filter: FieldFilter,
    /// Fields of the items that the expression names.
    pub fields: Vec<String>,
    /// Topic configs that the expression names.
    pub configs: Vec<String>,
}

impl Condition {
    /// Parses the condition of a command, such as `topic list`. A name that is no field of its items is a usage error.
    pub(crate) fn parse(text: &str, command: &str) -> Result<Self, CliError> {
        let mut names = FieldNames { command, known: schemas::field_names(command), ..FieldNames::default() };
        let filter =
            FieldFilter::parse(text, Timestamp::now(), &mut |path| names.find(path)).map_err(|reason| {
                let error = CliError::usage(format!("--where {text}: {reason}"));
                names.hints.iter().fold(error, CliError::hint)
            })?;
        Ok(Self { filter, fields: names.fields, configs: names.configs })
    }
}

/// Finds the fields of a condition, and collects them.
#[derive(Default)]
struct FieldNames<'a> {
    command: &'a str,
    /// Fields of the items.
    known: Vec<String>,
    fields: Vec<String>,
    configs: Vec<String>,
    /// Advice about an unknown name.
    hints: Vec<String>,
}

impl FieldNames<'_> {
    fn find(&mut self, path: &[Step]) -> Result<Field, String> {
        let words = Vec::from_iter(path.iter().filter_map(|step| match step {
            Step::Field(name) => Some(name.as_str()),
            Step::Element(_) | Step::Each => None,
        }));
        let name = words.join(".");
        let has_configs = self.is_known(CONFIGS_FIELD);

        let (field, key) = match words.as_slice() {
            [OVERRIDES_FIELD, _, ..] if has_configs => (OVERRIDES_FIELD, words[1..].join(".")),
            ["configs" | CONFIGS_FIELD, _, ..] if has_configs => (CONFIGS_FIELD, words[1..].join(".")),
            _ if has_configs && topic_key(&name).is_some() => (CONFIGS_FIELD, name),
            [_, ..] if schemas::has_field(self.command, &words) => return Ok(self.item_field(path, &words)),
            _ => return Err(self.unknown(&name)),
        };

        // Other vendors have more configs, so only the likeness to a known one shows a typo.
        if topic_key(&key).is_none()
            && let Some(meant) = meant_topic_key(&key)
        {
            self.hints = vec![format!("did you mean {meant}?")];
            return Err(format!("there is no config \"{key}\""));
        }
        Ok(self.config_field(field, key))
    }

    fn is_known(&self, field: &str) -> bool {
        self.known.iter().any(|known| known == field)
    }

    fn item_field(&mut self, path: &[Step], words: &[&str]) -> Field {
        self.fields.push(words[0].to_owned());

        let name = words[words.len() - 1];
        let unit = match name.rsplit('_').next() {
            Some("bytes") => Some(Unit::Bytes),
            Some("ms") if name.split('_').any(|word| DURATION_FIELDS.contains(&word)) => {
                Some(Unit::Milliseconds)
            }
            Some("ms") => Some(Unit::Time),
            _ => None,
        };
        let bound = format!("{}_at_least", words.join("."));
        let lower_bound = self.is_known(&bound).then(|| vec![Step::Field(bound)]);
        Field { path: path.to_vec(), unit, can_be_unlimited: false, is_untyped: false, lower_bound }
    }

    fn config_field(&mut self, field: &str, key: String) -> Field {
        self.fields.push(field.to_owned());
        if field == CONFIGS_FIELD && !self.configs.contains(&key) {
            self.configs.push(key.clone());
        }

        let unit = match key.rsplit('.').next() {
            Some("ms") => Some(Unit::Milliseconds),
            Some("bytes") => Some(Unit::Bytes),
            _ => None,
        };
        let can_be_unlimited = matches!(key.trim_start_matches("local."), "retention.ms" | "retention.bytes");
        Field {
            path: vec![Step::Field(field.to_owned()), Step::Field(key)],
            unit,
            can_be_unlimited,
            // The name of an override tests if it is set.
            is_untyped: field == CONFIGS_FIELD,
            lower_bound: None,
        }
    }

    fn unknown(&mut self, name: &str) -> String {
        let has_configs = self.is_known(CONFIGS_FIELD);
        let configs = kr_kafka::configs::TOPIC_KEYS.iter().map(|key| key.name).filter(|_| has_configs);
        let fields = || self.known.iter().map(String::as_str).filter(|field| *field != CONFIGS_FIELD);
        let near = nearest(name, fields().chain(configs)).map(|near| format!("did you mean {near}?"));

        let of_topics = if has_configs { ", and configs such as retention.ms" } else { "" };
        let list =
            format!("put text in quotes; the fields are {}{of_topics}", Vec::from_iter(fields()).join(", "));
        self.hints = near.into_iter().chain([list]).collect();
        format!("there is no field \"{name}\"")
    }
}
