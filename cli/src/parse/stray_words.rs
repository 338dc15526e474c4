//! Refuses a line with an operand that belongs to the word before it, and shows the corrected line.
//!
//! The shell splits `retention.ms=7 days` and `--to 2027-01-05 10:00` into two words. The first is still a valid value, with
//! another meaning, and a command that takes several names would take the second for one of them.

use std::ffi::OsString;
use std::ops::Range;

use clap::{Arg, Command};
use jiff::Timestamp;
use jiff::tz::TimeZone;
use kr_kafka::topic_name;
use kr_ops::finding::Mistake;
use kr_text::duration::parse_duration;
use kr_text::size::parse_bytes;
use kr_text::time::parse_time;

use crate::declaration::{Listing, Names};
use crate::error::CliError;
use crate::parse::guess::runnable_line;
use crate::parse::{config_pair, tree};
use crate::syntax::split_line::{SplitLine, needs_verb, option_in};

const UNSAFE: &str = "--unsafe";

/// Maximum number of words that continue a value, as in `1 hour 30 minutes ago`.
const CONTINUATION_WORDS_MAX: usize = 4;

/// Kind of value that people write with spaces.
#[derive(Clone, Copy)]
enum ValueKind {
    Duration,
    Size,
    Time,
    CleanupPolicy,
}

impl ValueKind {
    const ALL: [Self; 4] = [Self::Duration, Self::Size, Self::Time, Self::CleanupPolicy];

    fn from_config_key(key: &str) -> Option<Self> {
        match key.rsplit('.').next()? {
            "ms" => Some(Self::Duration),
            "bytes" | "rate" | "producer_byte_rate" | "consumer_byte_rate" => Some(Self::Size),
            _ => (key == "cleanup.policy").then_some(Self::CleanupPolicy),
        }
    }

    fn from_option(option: &Arg) -> Option<Self> {
        match value_name(option) {
            "DURATION" | "MS" | "MINUTES" => Some(Self::Duration),
            "BYTES" | "BYTES/S" | "RATE" => Some(Self::Size),
            "POSITION" | "TIME" | "WHEN" => Some(Self::Time),
            _ => None,
        }
    }

    /// Returns the value with the words after it, if together they are one value of this kind.
    fn join(self, value: &str, words: &[String]) -> Option<String> {
        let rest = words.join(" ");
        let joined = match self {
            Self::CleanupPolicy => format!("{},{rest}", value.trim_end_matches(',')),
            // After a date, the hour needs two digits.
            Self::Time if rest.find(':') == Some(1) => format!("{value} 0{rest}"),
            _ => format!("{value} {rest}"),
        };
        let is_valid = match self {
            Self::Duration => parse_duration(&joined).is_ok(),
            Self::Size => parse_bytes(&joined).is_ok(),
            Self::Time => parse_time(&joined, Timestamp::UNIX_EPOCH, &TimeZone::UTC).is_ok(),
            Self::CleanupPolicy => joined.split(',').all(|policy| matches!(policy, "compact" | "delete")),
        };
        is_valid.then_some(joined)
    }

    /// Returns true if a word is a unit, a zone or a group of digits that people write after such a value, although `kr` does
    /// not read it.
    fn is_continued_by(self, value: &str, word: &str) -> bool {
        let word = word.to_lowercase();
        let singular = word.strip_suffix('s').unwrap_or(&word);
        match self {
            Self::Size => {
                is_number(value)
                    && (singular.ends_with("byte") && singular.len() <= "gigabyte".len()
                        || matches!(singular, "gig" | "meg"))
            }
            Self::Duration => {
                is_number(value)
                    && (matches!(singular, "week" | "month" | "year")
                        || parse_duration(&format!("1 {word}")).is_ok())
            }
            Self::Time => {
                is_clock_or_date(value)
                    && (matches!(&*word, "utc" | "gmt" | "z" | "am" | "pm") || word.starts_with('+'))
            }
            Self::CleanupPolicy => false,
        }
    }

    /// Returns true if any word may continue this value without a syntax error.
    fn is_open(self, value: &str) -> bool {
        match self {
            Self::Duration | Self::Size => is_number(value),
            Self::Time => is_clock_or_date(value),
            Self::CleanupPolicy => false,
        }
    }

    fn example(self) -> &'static str {
        match self {
            Self::Duration => "30d",
            Self::Size => "10GB",
            Self::Time => "2027-01-31T10:00Z or 2027-01-31T10:00+01:00",
            Self::CleanupPolicy => "compact,delete",
        }
    }
}

fn is_number(text: &str) -> bool {
    !text.is_empty() && text.chars().all(|c| c.is_ascii_digit() || c == '.')
}

fn is_clock_or_date(text: &str) -> bool {
    text.trim_start_matches('@').starts_with(|c: char| c.is_ascii_digit()) && text.contains([':', '-'])
}

/// Words after the name of the program, with their roles.
struct Line<'a> {
    words: &'a [String],
    root: &'a Command,
    command: &'a Command,
    /// Indexes of the operands before `--`.
    operands: Vec<usize>,
    /// True if the line has `--regex`.
    has_patterns: bool,
}

/// Value at the end of a word.
struct Value<'a> {
    /// Text before the value, such as `retention.ms=` or `--to=`.
    prefix: &'a str,
    text: &'a str,
    kind: ValueKind,
}

/// Checks a command line.
pub(crate) fn refuse(args: &[OsString]) -> Result<(), CliError> {
    let words = &crate::typed_words(&config_pair::renamed(args, tree::for_line))[..];
    let options_end = words.iter().position(|word| word == "--").unwrap_or(words.len());
    // Building the tree takes long.
    if !words[..options_end].windows(2).any(|pair| may_be_stray(&pair[0], &pair[1..])) {
        return Ok(());
    }

    let root = tree::for_line(words);
    let split = SplitLine::of(&root, words);
    if needs_verb(split.command) {
        return Ok(());
    }

    let start = words.len() - split.rest.len();
    let operands = split.operands(&root).into_iter().map(|index| start + index);
    let operands = operands.filter(|index| *index < options_end && !words[*index].starts_with('-')).collect();
    let has_patterns = words.iter().any(|word| word == "--regex");
    let line = Line { words, root: &root, command: split.command, operands, has_patterns };
    let has_topic_names = line.changes_named_topics();
    for &index in &line.operands {
        line.check_id_of_mistake(index)?;
        line.check_rest_of_value(index)?;
        if has_topic_names {
            line.check_topic_name(index)?;
        }
    }
    Ok(())
}

/// Returns false if the first of `words` is not stray after `previous`, whatever the command.
fn may_be_stray(previous: &str, words: &[String]) -> bool {
    let word = &words[0];
    let follows_option = previous.starts_with('-') && previous.chars().all(|c| c.is_alphabetic() || c == '-');
    let is_illegal_name = topic_name::check(word).is_err() && (!follows_option || word.contains('='));
    let starts_with_number = |text: &str| text.starts_with(|c: char| c.is_ascii_digit());
    let value = previous.rsplit('=').next().unwrap_or(previous);
    // The unit of `30` in `1h 30 minutes` comes later.
    let may_continue = starts_with_number(value) && starts_with_number(word)
        || is_number(value) && previous.contains('=')
        || is_clock_or_date(value) && !value.contains('.')
        || ValueKind::ALL
            .iter()
            .any(|kind| kind.join(value, words).is_some() || kind.is_continued_by(value, word));
    !word.starts_with('-') && (previous == UNSAFE || is_illegal_name || may_continue)
}

fn value_name(arg: &Arg) -> &str {
    arg.get_value_names().and_then(<[_]>::first).map_or("", |name| name.as_str())
}

impl Line<'_> {
    /// Refuses `--unsafe lockout`, which would override all mistakes and add a name.
    fn check_id_of_mistake(&self, index: usize) -> Result<(), CliError> {
        let word = &self.words[index];
        let takes_id =
            || option_in(self.command, UNSAFE).is_some_and(|(arg, _)| arg.get_action().takes_values());
        let is_id = || word.split(',').all(|id| id.parse::<Mistake>().is_ok());
        if self.words[index - 1] != UNSAFE || !takes_id() || !is_id() {
            return Ok(());
        }

        let error = CliError::usage(format!("{UNSAFE} takes its id after an equals sign: {UNSAFE}={word}"));
        Err(error.hint(self.correction(index - 1..index + 1, &[&format!("{UNSAFE}={word}")])))
    }

    /// Refuses an operand that continues the value before it.
    fn check_rest_of_value(&self, index: usize) -> Result<(), CliError> {
        let word = &self.words[index];
        let Some(value) = self.value_in(index - 1) else { return Ok(()) };
        // In `kr consume -o -5 m`, the command needs its only name.
        if self.operands.len() == 1 && word.len() == 1 {
            return Ok(());
        }

        let error = CliError::usage(format!(
            "\"{word}\" is a separate argument, but looks like a part of the value \"{}\"",
            value.text
        ));
        let example = format!("write the value as one word, such as {}", value.kind.example());

        // Nobody writes some names before a setting and others right after its number.
        let follows_names =
            self.operands.iter().any(|&earlier| earlier < index && !self.words[earlier].contains('='));

        let adjacent = (index..)
            .take_while(|next| self.operands.binary_search(next).is_ok())
            .take(CONTINUATION_WORDS_MAX);
        for count in (1..=adjacent.count()).rev() {
            let Some(joined) = value.kind.join(value.text, &self.words[index..index + count]) else {
                continue;
            };
            let next = index + count;
            let may_go_on = |word: &String| {
                value.kind.is_continued_by(&joined, word)
                    || follows_names && !word.contains('=') && value.kind.is_open(&joined)
            };
            if self.operands.contains(&next) && may_go_on(&self.words[next]) {
                return Err(error.hint(example));
            }
            let whole = format!("{}{joined}", value.prefix);
            return Err(error.hint(self.correction(index - 1..next, &[&whole])));
        }

        let is_setting_or_time = !value.prefix.is_empty() && !value.prefix.starts_with('-')
            || matches!(value.kind, ValueKind::Time);
        let is_name = !word.contains('=');
        let is_digit_group =
            is_number(value.text) && word.len() == 3 && is_number(word) && is_setting_or_time;
        if value.kind.is_continued_by(value.text, word) || is_digit_group {
            return Err(error.hint(example));
        }
        if is_name && follows_names && is_setting_or_time && value.kind.is_open(value.text) {
            return Err(error.hint(example).hint("if it is a name, put it beside the other names"));
        }
        Ok(())
    }

    /// Refuses an illegal name among the topics of a change, if it is a `KEY=VALUE` or follows a free-form value.
    fn check_topic_name(&self, index: usize) -> Result<(), CliError> {
        let word = &self.words[index];
        if topic_name::check(word).is_ok() {
            return Ok(());
        }

        let previous = &self.words[index - 1];
        let Some((key, _)) = word.split_once('=') else {
            let follows_value = previous.contains('=') || self.value_in(index - 1).is_some();
            if !follows_value || self.operands.len() == 1 {
                return Ok(());
            }
            let error = CliError::usage(format!("\"{word}\" is not a valid topic name"));
            return Err(error.hint("if it is a part of the value before it, put the whole value in quotes"));
        };
        if self.takes_pairs() {
            return Ok(());
        }

        // The value may be a secret.
        let error = CliError::usage(format!("\"{key}=...\" is not a valid topic name"));
        let option = match self.option_of(index - 1) {
            Some(option) if value_name(option) == "KEY=VALUE" => option.get_short(),
            _ => config_pair::is_taken_by(self.command).then_some('C'),
        };
        Err(match option {
            Some(letter) if !key.is_empty() => {
                error.hint(self.correction(index..index + 1, &[&format!("-{letter}"), word]))
            }
            _ => error,
        })
    }

    /// Returns true if the command makes a change, and its operands are literal names of topics.
    fn changes_named_topics(&self) -> bool {
        let is_topics = |names: &Names| matches!(names, Names::Listed(Listing::Topics));
        let takes_topics = self.command.get_positionals().last().and_then(Arg::get::<Names>).is_some_and(
            |names| match names {
                Names::AnyOf(alternatives) => alternatives.iter().any(is_topics),
                names => is_topics(names),
            },
        );
        takes_topics && !self.has_patterns && option_in(self.command, "--dry-run").is_some()
    }

    /// Returns true if the operands of the command may be `KEY=VALUE`.
    fn takes_pairs(&self) -> bool {
        self.command.get_positionals().any(|arg| value_name(arg).contains("KEY=VALUE"))
    }

    /// Returns the option whose value ends with a word.
    fn option_of(&self, index: usize) -> Option<&Arg> {
        let find = |word: &str| option_in(self.command, word).or(option_in(self.root, word));
        let before = index.checked_sub(1).and_then(|before| find(&self.words[before]));
        match before {
            Some((option, 2)) => Some(option),
            _ => find(&self.words[index]).filter(|(_, length)| *length == 1).map(|(option, _)| option),
        }
    }

    /// Returns the value in a word, if it is of a kind that other words can continue.
    fn value_in(&self, index: usize) -> Option<Value<'_>> {
        let word = self.words[index].as_str();
        let text = word.rsplit('=').next()?;
        let prefix = word.strip_suffix(text)?;

        let option = self.option_of(index);
        let is_pair = option.map_or_else(
            || !prefix.is_empty() && self.takes_pairs(),
            |option| value_name(option) == "KEY=VALUE",
        );
        let kind = if is_pair {
            let key = prefix.strip_suffix('=')?.rsplit('=').next()?;
            ValueKind::from_config_key(key)?
        } else {
            ValueKind::from_option(option?)?
        };
        Some(Value { prefix, text, kind })
    }

    /// Returns the hint with the line in which some words are replaced.
    fn correction(&self, wrong: Range<usize>, right: &[&str]) -> String {
        let mut words = self.words.to_vec();
        words.splice(wrong, right.iter().map(|word| (*word).to_owned()));
        match runnable_line(&words) {
            Some(line) => format!("did you mean `{line}`?"),
            None => "put each value with spaces in quotes, and give each KEY=VALUE its own option".to_owned(),
        }
    }
}
