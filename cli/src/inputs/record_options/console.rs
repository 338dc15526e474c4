//! Properties of Kafka's console producer and consumer, which `kr produce` and `kr consume` take from `--property`.
//!
//! Each command reads the properties that it supports. One that is left and could change the records is an error, before
//! anything is read or written. The client warns of the others.

use std::str::FromStr;

use kr_client::options::properties::{Role, Scope, find};
use kr_records::console::{Formatter, LineSyntax, Properties};
use kr_text::spelling::nearest;

use crate::config::{SourcedValue, ValueSource};
use crate::context::Context;
use crate::error::CliError;

/// Beginnings of the names of properties that say how records are read, printed or assigned to partitions.
const OF_RECORDS: [&str; 13] = [
    "parse.",
    "print.",
    "key.",
    "value.",
    "header.",
    "headers.",
    "line.",
    "null.",
    "ignore.",
    "partitioner.",
    "interceptor.",
    "schema.id.",
    "use.",
];

/// Properties that a command has not used yet, in increasing order of precedence.
pub struct ConsoleProperties {
    unused: Vec<(String, SourcedValue<String>)>,
    /// Names that the command has asked for.
    supported: Vec<String>,
    /// Error for the first switch that is neither true nor false.
    invalid: Option<CliError>,
    /// Warnings about values that are ignored.
    warnings: Vec<String>,
}

impl ConsoleProperties {
    /// Moves the properties of a producer or a consumer out of the configuration.
    pub fn take_from(context: &mut Context, role: Role) -> Self {
        let taken = context.config.take_properties(|key, source| match find(key) {
            Some(known) if known.has_effect() => {
                known.role() == Some(role) && (is_typed(source) || known.scope() != Scope::CommandLine)
            }
            _ => is_typed(source) && is_console_property(key),
        });

        let mut properties =
            Self { unused: Vec::new(), supported: Vec::new(), invalid: None, warnings: Vec::new() };
        for (key, sourced) in taken {
            let is_in_file = matches!(sourced.source, ValueSource::File(_));
            if is_in_file && find(&key).is_some_and(|known| !known.has_effect_in_file(&sourced.value)) {
                properties.warn(&key, &sourced, "a client file cannot weaken this setting, but -X can");
            } else {
                properties.unused.push((key, sourced));
            }
        }
        properties
    }

    /// Returns true if one of these properties is set and not used yet.
    pub fn has_any(&self, keys: &[&str]) -> bool {
        self.unused.iter().any(|(key, _)| keys.contains(&key.as_str()))
    }

    /// Sets a property that an option stands for.
    pub fn set(&mut self, option: &'static str, key: &str, value: Option<String>) {
        let sourced = value.map(|value| SourcedValue { value, source: ValueSource::Flag(option) });
        self.unused.extend(sourced.map(|value| (key.to_owned(), value)));
    }

    /// Takes a property, and converts it with `parse`. `expected` describes the valid values.
    ///
    /// An invalid value is an error on the command line. Elsewhere it may be meant for another client, and gets a warning.
    pub fn parsed<T>(
        &mut self,
        key: &str,
        expected: &str,
        parse: impl Fn(&str) -> Option<T>,
    ) -> Result<Option<T>, CliError> {
        let last = self.unused.iter().rfind(|(name, _)| is_name_of(name, key));
        if let Some((name, SourcedValue { value, source })) = last
            && is_typed(source)
            && parse(value.trim()).is_none()
        {
            let error = CliError::usage(format!("{name}={value} is not supported: use {expected}"));
            return Err(error.hint(format!("set by {source}")));
        }
        Ok(self.tuning(key, expected, parse))
    }

    /// Like [`Self::parsed`], for a property that cannot change the records. An invalid value only gets a warning.
    pub fn tuning<T>(&mut self, key: &str, expected: &str, parse: impl Fn(&str) -> Option<T>) -> Option<T> {
        let (name, sourced) = self.take_sourced(key)?;
        let parsed = parse(sourced.value.trim());
        if parsed.is_none() {
            self.warn(&name, &sourced, &format!("use {expected}"));
        }
        parsed
    }

    /// Like [`Self::tuning`], for a whole number.
    pub fn tuning_number<T: FromStr>(&mut self, key: &str) -> Option<T> {
        self.tuning(key, "a whole number", |text| text.parse().ok())
    }

    /// Drops a property with a warning, if it is set.
    pub fn ignore(&mut self, key: &str, reason: &str) {
        if let Some((name, sourced)) = self.take_sourced(key) {
            self.warn(&name, &sourced, reason);
        }
    }

    fn warn(&mut self, key: &str, SourcedValue { value, source }: &SourcedValue<String>, reason: &str) {
        self.warnings.push(format!("ignoring {key}={value}, set by {source}: {reason}"));
    }

    /// Takes a property that is a whole number.
    pub fn number<T: FromStr>(&mut self, key: &str) -> Result<Option<T>, CliError> {
        self.parsed(key, "a whole number", |text| text.parse().ok())
    }

    /// Fails if a property is invalid or has not been used. Those of the other console tool only get a warning, because
    /// recipes often pass the same ones to both.
    pub fn finish(self, context: &mut Context) -> Result<(), CliError> {
        if let Some(error) = self.invalid {
            return Err(error);
        }

        for warning in &self.warnings {
            context.warning(warning);
        }
        for (key, _) in &self.unused {
            if LineSyntax::PROPERTIES.contains(&key.as_str()) {
                context
                    .warning(format!("{key} has no effect here: it is a property of the console producer"));
            } else if Formatter::PROPERTIES.contains(&key.as_str()) {
                context
                    .warning(format!("{key} has no effect here: it is a property of the console consumer"));
            } else {
                return Err(self.unsupported(key));
            }
        }
        Ok(())
    }

    fn unsupported(&self, key: &str) -> CliError {
        let error = CliError::usage(format!("the property {key} is not supported"));
        if let Some((field @ ("key" | "value"), _)) = key.split_once(".schema") {
            return error.hint(format!("use --{field}-schema with a file, an id or a subject"));
        }
        match nearest(key, self.supported.iter().map(String::as_str)) {
            Some(meant) => error.hint(format!("did you mean {meant}?")),
            None => error.hint("leave it out; --help lists the options for keys, headers and schemas"),
        }
    }

    /// Takes the value with the highest precedence, and the name under which it was set.
    fn take_sourced(&mut self, key: &str) -> Option<(String, SourcedValue<String>)> {
        self.supported.push(key.to_owned());
        self.unused.extract_if(.., |(name, _)| is_name_of(name, key)).last()
    }
}

/// Returns true if a key may say how records are read, printed or assigned to partitions.
pub(crate) fn is_console_property(key: &str) -> bool {
    OF_RECORDS.iter().any(|start| key.starts_with(start))
}

fn is_typed(source: &ValueSource) -> bool {
    matches!(source, ValueSource::Flag(_))
}

/// Returns true if `name` is `key`, or its name in librdkafka.
fn is_name_of(name: &str, key: &str) -> bool {
    find(name).map_or(name, |known| known.name) == key
}

impl Properties for ConsoleProperties {
    fn take(&mut self, key: &str) -> Option<String> {
        self.take_sourced(key).map(|(_, sourced)| sourced.value)
    }

    /// Unlike Kafka, this does not take a mistyped value for false.
    fn switch(&mut self, key: &str) -> Option<bool> {
        match self.parsed(key, "true or false", |text| text.to_ascii_lowercase().parse().ok()) {
            Ok(is_on) => is_on,
            Err(error) => {
                self.invalid.get_or_insert(error);
                None
            }
        }
    }
}
