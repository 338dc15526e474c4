//! Options of a script, in the syntax of Kafka's tools: one or two dashes, `=` or a blank before a value, and abbreviations.
//!
//! A script takes the options that it uses. Those that are left are an error, so that none is ignored.

use std::ffi::OsString;
use std::iter::Peekable;
use std::time::Duration;

use kr_records::console::Properties;

use crate::error::CliError;
use crate::parse::guess::{is_only_run, script_flag_hint};

/// Command line of a script.
pub(super) struct ScriptOptions {
    script: &'static str,
    /// Advice for everything that is not supported.
    hint: String,
    /// Options with their values, which are empty for flags.
    given: Vec<(&'static str, String)>,
    operands: Vec<String>,
}

/// Option that a script supports.
#[derive(Clone, Copy)]
pub(super) struct KnownOption {
    pub(super) name: &'static str,
    pub(super) value: Value,
}

/// Need of an option for a value.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Value {
    Never,
    Optional,
    Required,
}

/// Reads the options of a script: their names, with `=` after those that take a value, and `?` after those that may.
pub(super) fn known_options(known: &'static str) -> impl Iterator<Item = KnownOption> {
    known.split_whitespace().map(|option| {
        let value = match option.chars().last() {
            Some('=') => Value::Required,
            Some('?') => Value::Optional,
            _ => Value::Never,
        };
        KnownOption { name: option.trim_end_matches(['=', '?']), value }
    })
}

/// Formats the supported options for the help.
pub(super) fn listed(known: &str) -> String {
    let shown = |option: &str| spelled(option.trim_end_matches(['=', '?']));
    known.split_whitespace().map(shown).collect::<Vec<_>>().join(", ")
}

fn spelled(name: &str) -> String {
    format!("{}{name}", if name.len() == 1 { "-" } else { "--" })
}

impl ScriptOptions {
    /// Parses a command line. `known` has the form of [`known_options`].
    pub(super) fn parse(
        script: &'static str,
        known: &'static str,
        hint: String,
        words: &[OsString],
    ) -> Result<Self, CliError> {
        let mut options = Self { script, hint, given: Vec::new(), operands: Vec::new() };
        let mut words = texts(words);
        while let Some(word) = words.next() {
            options.read(known, word, &mut words)?;
        }
        Ok(options)
    }

    /// Parses a line that is still being typed, and skips what is wrong in it.
    pub(super) fn parse_incomplete(script: &'static str, known: &'static str, words: &[OsString]) -> Self {
        let mut options = Self { script, hint: String::new(), given: Vec::new(), operands: Vec::new() };
        let mut words = texts(words);
        while let Some(word) = words.next() {
            let _ = options.read(known, word, &mut words);
        }
        options
    }

    /// Adds an operand, or an option with its value, which may be the first of the following words.
    fn read(
        &mut self,
        known: &'static str,
        word: String,
        following: &mut Peekable<impl Iterator<Item = String>>,
    ) -> Result<(), CliError> {
        if !word.starts_with('-') {
            self.operands.push(word);
            return Ok(());
        }

        let (typed, attached) =
            word.split_once('=').map_or((&*word, None), |(name, value)| (name, Some(value)));
        let option = find(known, typed.trim_start_matches('-')).ok_or_else(|| self.unknown(typed))?;
        let value = match (option.value, attached) {
            (Value::Never, Some(_)) => return Err(CliError::usage(format!("{typed} takes no value"))),
            (Value::Never, None) => String::new(),
            (_, Some(value)) => value.to_owned(),
            (Value::Optional, None) => following.next_if(|next| !next.starts_with('-')).unwrap_or_default(),
            (Value::Required, None) => {
                following.next().ok_or_else(|| CliError::usage(format!("{typed} needs a value")))?
            }
        };
        self.given.push((option.name, value));
        Ok(())
    }

    /// Returns how often an option occurs, without taking it.
    pub(super) fn count(&self, name: &str) -> usize {
        self.given.iter().filter(|(given, _)| *given == name).count()
    }

    /// Returns true if an option occurs, without taking it.
    pub(super) fn has(&self, name: &str) -> bool {
        self.count(name) > 0
    }

    /// Returns the first option with this value, with its dashes.
    pub(super) fn option_with_value(&self, value: &str) -> Option<String> {
        self.given.iter().find(|(_, given)| given == value).map(|(name, _)| spelled(name))
    }

    /// Returns the error for something that only `kr` can do.
    pub(super) fn unsupported(&self, what: &str) -> CliError {
        CliError::usage(format!("{} does not support {what} here", self.script)).hint(&self.hint)
    }

    /// Returns the error for an option that the script lacks, with its equivalent in `kr`.
    fn unknown(&self, option: &str) -> CliError {
        if ["-b", "-c", "--context", "-X"].contains(&option) {
            let mut error = self.unsupported(option);
            error.hints = vec![format!("put the options of kr first: kr {option} VALUE {}", self.script)];
            return error;
        }

        // An option can have another meaning in each subcommand.
        let subcommand = self.operands.first();
        let of_subcommand = subcommand.and_then(|word| {
            script_flag_hint(&format!("{} {word}", self.script), option)
                .or_else(|| script_flag_hint(self.script, word))
        });
        self.replaced(option, of_subcommand.or_else(|| script_flag_hint(self.script, option)))
    }

    /// Like [`Self::unsupported`], with the hint that names the equivalent. The general hint stays where a translation of
    /// the line can take its place.
    pub(super) fn replaced(&self, what: &str, equivalent: Option<String>) -> CliError {
        let mut error = self.unsupported(what);
        if equivalent.is_some() && is_only_run(self.script) {
            error.hints.clear();
        }
        error.hints.extend(equivalent);
        error
    }

    /// Returns the error for a command line that lacks something.
    pub(super) fn missing(&self, what: &str) -> CliError {
        CliError::usage(format!("{} needs {what}", self.script))
    }

    /// Takes all values of the options with these names, which are separated by blanks.
    pub(super) fn values(&mut self, names: &str) -> Vec<String> {
        let taken = self.given.extract_if(.., |(name, _)| names.split(' ').any(|wanted| wanted == *name));
        taken.map(|(_, value)| value).collect()
    }

    /// Takes the value of an option that may occur once.
    pub(super) fn value(&mut self, names: &str) -> Result<Option<String>, CliError> {
        let mut values = self.values(names);
        match values.len() {
            0 | 1 => Ok(values.pop()),
            _ => Err(CliError::usage(format!("{} may occur only once", listed(names)))),
        }
    }

    /// Takes the value of an option that must occur once.
    pub(super) fn required(&mut self, name: &str) -> Result<String, CliError> {
        self.value(name)?.ok_or_else(|| self.missing(&spelled(name)))
    }

    /// Takes an option whose value is a whole number.
    pub(super) fn number(&mut self, name: &str) -> Result<Option<i64>, CliError> {
        let invalid = |_| CliError::usage(format!("{} needs a whole number", spelled(name)));
        self.value(name)?.map(|text| text.trim().parse().map_err(invalid)).transpose()
    }

    /// Takes an option whose value is a number of milliseconds.
    pub(super) fn millis(&mut self, name: &str) -> Result<Option<Duration>, CliError> {
        let negative = |_| CliError::usage(format!("{} must not be negative", spelled(name)));
        let millis = self.number(name)?.map(u64::try_from).transpose().map_err(negative)?;
        Ok(millis.map(Duration::from_millis))
    }

    /// Takes the values `KEY=VALUE` with this key from the options with these names, and returns the last one.
    pub(super) fn property(&mut self, names: &str, key: &str) -> Option<String> {
        let value = |text: &str| Some(text.strip_prefix(key)?.strip_prefix('=')?.to_owned());
        let is_wanted =
            |name: &str, text: &str| names.split(' ').any(|wanted| wanted == name) && value(text).is_some();
        self.given
            .extract_if(.., |(name, text)| is_wanted(name, text))
            .last()
            .and_then(|(_, text)| value(&text))
    }

    /// Fails if a property was not taken from the options with these names.
    pub(super) fn finish_properties(&mut self, names: &str) -> Result<(), CliError> {
        let left = self.values(names);
        let key = left.first().and_then(|text| text.split('=').next());
        key.map_or(Ok(()), |key| Err(self.unsupported(&format!("the property {key}"))))
    }

    /// Takes the values of an option, and returns them as those of an option of `kr`.
    pub(super) fn translated(&mut self, name: &str, option: &str) -> Vec<String> {
        self.values(name).iter().map(|value| format!("--{option}={}", value.trim())).collect()
    }

    /// Takes the one of these flags that selects the action.
    pub(super) fn action(&mut self, names: &'static str) -> Result<&'static str, CliError> {
        let action = names.split(' ').find(|name| self.flag(name));
        action.ok_or_else(|| self.missing(&format!("one of {}", listed(names))))
    }

    /// Treats an option as another one with the same meaning.
    pub(super) fn rename(&mut self, from: &str, to: &'static str) {
        self.given.iter_mut().filter(|(name, _)| *name == from).for_each(|(name, _)| *name = to);
    }

    /// Treats an option as the property `key` in another one.
    pub(super) fn rename_to_property(&mut self, from: &str, to: &'static str, key: &str) {
        let values = self.values(from);
        self.given.extend(values.iter().map(|value| (to, format!("{key}={value}"))));
    }

    /// Takes a flag, and returns true if it was given.
    pub(super) fn flag(&mut self, names: &str) -> bool {
        !self.values(names).is_empty()
    }

    /// Takes the next word that is not an option.
    pub(super) fn operand(&mut self) -> Option<String> {
        (!self.operands.is_empty()).then(|| self.operands.remove(0))
    }

    /// Takes the subcommand, which must be one of these.
    pub(super) fn subcommand(&mut self, known: &[&str]) -> Result<String, CliError> {
        match self.operand() {
            Some(word) if known.contains(&word.as_str()) => Ok(word),
            Some(word) => Err(self.replaced(&word, script_flag_hint(self.script, &word))),
            None => Err(self.missing(&known.join(" or ")).hint(&self.hint)),
        }
    }

    /// Fails if an option was not taken. A left-over operand is not shown, because it may be part of a password.
    pub(super) fn finish(&self) -> Result<(), CliError> {
        match self.given.first() {
            Some((name, _)) => Err(self.unsupported(&spelled(name))),
            None if self.operands.is_empty() => Ok(()),
            None => Err(self.unsupported("an argument without an option")),
        }
    }
}

/// Properties in the options with these names.
pub(super) struct OptionProperties<'a> {
    pub(super) options: &'a mut ScriptOptions,
    pub(super) names: &'static str,
}

impl Properties for OptionProperties<'_> {
    fn take(&mut self, key: &str) -> Option<String> {
        self.options.property(self.names, key)
    }
}

fn texts(words: &[OsString]) -> Peekable<impl Iterator<Item = String>> {
    words.iter().map(|word| word.to_string_lossy().into_owned()).peekable()
}

/// Finds an option by its name, or by a start that no other option has. A start of `bootstrap-server` always means that.
fn find(known: &'static str, typed: &str) -> Option<KnownOption> {
    let typed =
        if typed.len() > 1 && "bootstrap-server".starts_with(typed) { "bootstrap-server" } else { typed };
    let exact = known_options(known).find(|option| option.name == typed);
    if exact.is_some() {
        return exact;
    }

    let mut longer = known_options(known).filter(|option| typed.len() > 1 && option.name.starts_with(typed));
    let first = longer.next()?;
    let is_ambiguous = longer.next().is_some();
    if is_ambiguous { None } else { Some(first) }
}

/// Parses `KEY=VALUE,KEY=[VALUE,VALUE]`, and removes the brackets or quotes around each value. The error does not repeat
/// the text, which may have a password.
pub(super) fn pairs(option: &str, text: &str) -> Result<Vec<(String, String)>, CliError> {
    let invalid = || CliError::usage(format!("the value of {option} is not KEY=VALUE,KEY=[VALUE,VALUE]"));
    let mut found = Vec::new();
    let mut rest = text.trim();
    while !rest.is_empty() {
        let (key, after) = rest.split_once('=').ok_or_else(invalid)?;
        let (value, after) = match (after.strip_prefix('['), after.strip_prefix('"')) {
            (Some(inner), _) => inner.split_once(']').ok_or_else(invalid)?,
            (_, Some(inner)) => inner.split_once('"').ok_or_else(invalid)?,
            (None, None) => after.split_once(',').unwrap_or((after, "")),
        };
        found.push((key.trim().to_owned(), value.trim().to_owned()));
        rest = after.trim_start_matches([',', ' ']);
    }
    Ok(found)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(line: &str) -> Result<ScriptOptions, String> {
        let words: Vec<OsString> = line.split(' ').map(OsString::from).collect();
        let known = "list topic= replication-factor= replica-assignment= config=";
        ScriptOptions::parse("script", known, "use kr".to_owned(), &words).map_err(|error| error.message)
    }

    #[test]
    fn options_are_spelled_as_for_kafkas_tools() {
        let mut options = parse("-list --topic=a --replication -1 --config x=1 --config=y=2").unwrap();
        assert!(options.flag("list"));
        assert_eq!(options.number("replication-factor").unwrap(), Some(-1));
        assert_eq!(options.values("config"), ["x=1", "y=2"]);
        assert_eq!(options.finish().unwrap_err().message, "script does not support --topic here");
    }

    #[test]
    fn unknown_ambiguous_and_incomplete_options_are_errors() {
        for (line, message) in [
            ("--password=secret", "script does not support --password here"),
            ("--replica 1", "script does not support --replica here"),
            ("--topic", "--topic needs a value"),
            ("--list=no", "--list takes no value"),
        ] {
            assert_eq!(parse(line).err().as_deref(), Some(message));
        }
    }

    #[test]
    fn values_in_brackets_and_quotes_keep_their_commas() {
        let found = pairs("-x", "a=[b=1,c=2], d=\"3,4\",e=5").unwrap();
        let found: Vec<_> = found.iter().map(|(key, value)| (key.as_str(), value.as_str())).collect();
        assert_eq!(found, [("a", "b=1,c=2"), ("d", "3,4"), ("e", "5")]);
        assert!(pairs("-x", "a=[secret").is_err_and(|error| !error.message.contains("secret")));
    }
}
