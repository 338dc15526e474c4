//! Replaces the variables in a parsed document, so that a value can never add YAML.
//!
//! Extension fields and passwords stay as they are written. A saved plan and the journal keep a password's reference, so
//! no variable may put a secret there.

use std::collections::BTreeMap;

use kr_kafka::secrets::is_secret_name;
use kr_text::interpolation::{Interpolated, Interpolator, MissingVariable};
use serde_json::Value;

use super::budget::MISTAKES_MAX;
use super::field::{Parsed, VALUE_IS_MISSING, is_extension};
use crate::manifest::model::PASSWORD_KEY;
use crate::manifest::origin::{FileError, Origin, Step};
use crate::used_defaults::UsedDefault;

/// Part of a document, by the variables that it allows.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Part {
    Ordinary,
    /// The scope, where an empty variable would change what `--prune` deletes.
    Scope,
    /// A config whose name indicates a secret.
    SecretConfig,
}

/// Defaults that stand in values, by the path of that value or of its list.
pub(super) type DefaultsByPath = BTreeMap<Vec<Step>, UsedDefault>;

/// Replaces the variables in all values of a document.
pub(super) fn expand(
    document: &mut Value,
    origin: &Origin,
    variables: &Interpolator,
) -> Result<DefaultsByPath, Vec<FileError>> {
    let mut expansion = Expansion {
        variables,
        origin: origin.clone(),
        used_defaults: DefaultsByPath::new(),
        errors: Vec::new(),
    };
    expansion.value(document, Part::Ordinary);
    if expansion.errors.is_empty() { Ok(expansion.used_defaults) } else { Err(expansion.errors) }
}

struct Expansion<'a> {
    variables: &'a Interpolator,
    /// Position of the current value.
    origin: Origin,
    used_defaults: DefaultsByPath,
    errors: Vec<FileError>,
}

impl Expansion<'_> {
    fn value(&mut self, value: &mut Value, part: Part) {
        match value {
            _ if self.errors.len() >= MISTAKES_MAX => {}
            Value::String(text) if text.contains("${") => match self.text(text, part) {
                Ok(expanded) => *text = expanded,
                Err(error) => self.errors.push(error),
            },
            Value::Array(list) => {
                for (index, element) in list.iter_mut().enumerate() {
                    self.inner_value(Step::Index(index), element, part);
                }
            }
            Value::Object(mapping) => {
                for (key, field) in mapping.iter_mut().filter(|(key, _)| !is_literal(key)) {
                    if key.contains("${") {
                        self.errors.push(self.origin.key(key).error("a key cannot have a variable"));
                    }
                    self.inner_value(Step::Key(key.clone()), field, part_of(key, part));
                }
            }
            _ => {}
        }
    }

    fn inner_value(&mut self, step: Step, value: &mut Value, part: Part) {
        if has_variable(value) {
            let inner = self.origin.step(step);
            let outer = std::mem::replace(&mut self.origin, inner);
            self.value(value, part);
            self.origin = outer;
        }
    }

    fn text(&mut self, template: &str, part: Part) -> Parsed<String> {
        let origin = &self.origin;
        let Interpolated { text, missing, empty, used, defaulted } =
            self.variables.interpolate(template).map_err(|why| origin.error(why))?;
        if part == Part::SecretConfig && !used.is_empty() {
            let error = origin.error("a secret config cannot use variables");
            return Err(error.hint("its value would appear in the output and in saved plans"));
        }
        if let Some(missing) = missing {
            return Err(missing_error(&missing, origin));
        }

        if let Some(default) = defaulted.iter().find_map(|name| used_default(name, template, self.variables))
        {
            let mut path = origin.path();
            path.pop_if(|step| matches!(step, Step::Index(_)));
            self.used_defaults.insert(path, default);
        }
        match empty {
            Some(name) if text.trim().is_empty() => Err(empty_error(&name, origin)),
            Some(name) if part == Part::Scope => {
                let message = format!("variable {name} is empty, which would change what --prune deletes");
                Err(origin.error(message).hint("set it, or put the whole pattern into one variable"))
            }
            _ => Ok(text),
        }
    }
}

/// Returns the default of a variable; `None` if an empty variable states an empty default.
fn used_default(name: &str, template: &str, variables: &Interpolator) -> Option<UsedDefault> {
    let default = template.split_once(&format!("${{{name}:-")).and_then(|(_, rest)| rest.split_once('}'));
    let value = default.map(|(value, _)| value).filter(|value| !value.contains('$')).unwrap_or("VALUE");
    (!value.is_empty() || !variables.is_set(name))
        .then(|| UsedDefault { variable: name.into(), value: value.into() })
}

fn has_variable(value: &Value) -> bool {
    match value {
        Value::String(text) => text.contains("${"),
        Value::Array(list) => list.iter().any(has_variable),
        Value::Object(mapping) => {
            mapping.iter().any(|(key, value)| key.contains("${") || has_variable(value))
        }
        _ => false,
    }
}

fn is_literal(key: &str) -> bool {
    is_extension(key) || key == PASSWORD_KEY || key == "$schema"
}

fn part_of(key: &str, parent: Part) -> Part {
    let is_config = key.contains('.');
    match parent {
        Part::Ordinary if key == "scope" => Part::Scope,
        Part::Ordinary if is_config && is_secret_name(key) => Part::SecretConfig,
        _ => parent,
    }
}

fn missing_error(missing: &MissingVariable, origin: &Origin) -> FileError {
    match missing {
        MissingVariable::Malformed => origin
            .error("the text after ${ is not a variable")
            .hint("write ${NAME} or ${NAME:-DEFAULT}; for plain text, write $${"),
        MissingVariable::Unset(name) => origin.error(format!("variable {name} is not set")).hint(format!(
            "set it in the environment or with --env-file, or write ${{{name}:-DEFAULT}}; for plain text, write $${{{name}}}"
        )),
        MissingVariable::Empty(name) => empty_error(name, origin),
        MissingVariable::Unresolved { name, position } => origin
            .error(format!("the value of {name} at {position} refers to a variable that is not set, or is malformed"))
            .hint("set that variable; to keep a $ as text, put the value in single quotes"),
    }
}

fn empty_error(name: &str, origin: &Origin) -> FileError {
    let error = origin.error(format!("{VALUE_IS_MISSING}, because variable {name} is empty"));
    error.hint(format!("set it, or write ${{{name}:-DEFAULT}}"))
}
