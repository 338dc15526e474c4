//! Properties of Kafka's console producer and consumer, which `kr produce` and `kr consume` take from `--property`.
//!
//! Each command reads the properties that it supports. One that is left and could change the records is an error, before
//! anything is read or written. The client warns of the others.

use std::str::FromStr;

use kr_client::options::properties as client_properties;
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

/// Names of the properties of one command.
pub struct PropertyNames {
    /// Those that also apply in a context or a file of client properties.
    pub from_any_source: &'static [&'static str],
    /// Those that apply only on the command line. A file that an application shares must not make `kr` join its group,
    /// or fence its producer.
    pub from_command_line: &'static [&'static str],
}

/// Properties that a command has not used yet, in increasing order of precedence.
pub struct ConsoleProperties {
    unused: Vec<(String, SourcedValue<String>)>,
    /// Names that the command has asked for.
    supported: Vec<String>,
    /// Error for the first switch that is neither true nor false.
    invalid: Option<CliError>,
}

impl ConsoleProperties {
    /// Moves the properties of a command out of the configuration.
    pub fn take_from(context: &mut Context, names: &PropertyNames) -> Self {
        let is_wanted = |key: &str, source: &ValueSource| {
            let is_about_records = OF_RECORDS.iter().any(|start| key.starts_with(start));
            let is_of_console = is_about_records || names.from_command_line.contains(&key);
            let is_typed = matches!(source, ValueSource::Flag(_)) && client_properties::find(key).is_none();
            names.from_any_source.contains(&key) || is_of_console && is_typed
        };
        Self { unused: context.config.take_properties(is_wanted), supported: Vec::new(), invalid: None }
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
    pub fn parsed<T>(
        &mut self,
        key: &str,
        expected: &str,
        parse: impl Fn(&str) -> Option<T>,
    ) -> Result<Option<T>, CliError> {
        let Some(SourcedValue { value, source }) = self.take_sourced(key) else { return Ok(None) };
        match parse(value.trim()) {
            Some(parsed) => Ok(Some(parsed)),
            None => Err(CliError::usage(format!("{key}={value} is not supported: use {expected}"))
                .hint(format!("set by {source}"))),
        }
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
        for (key, _) in &self.unused {
            if LineSyntax::PROPERTIES.contains(&key.as_str()) {
                context.warn(&format!(
                    "warning: {key} has no effect here: it is a property of the console producer"
                ));
            } else if Formatter::PROPERTIES.contains(&key.as_str()) {
                context.warn(&format!(
                    "warning: {key} has no effect here: it is a property of the console consumer"
                ));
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

    fn take_sourced(&mut self, key: &str) -> Option<SourcedValue<String>> {
        self.supported.push(key.to_owned());
        self.unused.extract_if(.., |(name, _)| name == key).last().map(|(_, value)| value)
    }
}

impl Properties for ConsoleProperties {
    fn take(&mut self, key: &str) -> Option<String> {
        self.take_sourced(key).map(|sourced| sourced.value)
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
