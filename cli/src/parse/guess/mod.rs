//! Translates a wrong guess into the command line that the user meant. If there is exactly one, with the same meaning,
//! the user gets the [`offer`](mod@offer) to run it.
//!
//! A line is rewritten step by step: by [`rules`] for other tools, by the table of Kafka's [`scripts`], and by a
//! [`search`] in the command tree. It is suggested only if the parser then knows all its words, and gets the
//! [`defaults`] of its tool.

mod defaults;
mod offer;
mod rules;
mod scripts;
mod search;
#[cfg(test)]
mod tests;

use std::ffi::OsString;
use std::path::PathBuf;

use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{ArgMatches, Command};
use kr_client::options::properties::{is_command, is_secret};
use kr_kafka::secrets::{has_secret_url, redact, redact_argument, redact_command};
use kr_text::shell;

use crate::config::Config;
use crate::parse::tree::{self, Parsed};
use crate::process::environment::Environment;
use crate::syntax::split_line::{SplitLine, needs_verb};
use defaults::{Tool, Translation};
use offer::Offer;
pub(crate) use offer::{has_foreign_value, is_guess};
use rules::Rewritten;
pub(crate) use scripts::{is_only_run, script_flag_hint};

/// Maximum number of steps of a translation.
const STEPS_MAX: usize = 100;
/// Maximum number of command lines in a hint.
const SUGGESTIONS_MAX: usize = 3;

/// Option whose value is a shell command.
const PROXY_COMMAND: &str = "--proxy-command";

const VALUES_ON_STDIN: &str =
    "`kr produce TOPIC` reads one value from each line of standard input, or of a file";

/// Results of translating a command line.
#[derive(Debug, Default)]
pub(crate) struct Guess {
    /// Command lines that parse, as a shell reads them.
    lines: Vec<String>,
    /// Command lines with placeholders for their missing arguments.
    incomplete: Vec<String>,
    /// Advice, and reasons why flags were left out.
    notes: Vec<String>,
    /// Hint for a line that has no translation.
    fallback: String,
    /// Patterns of the rules that were applied, so that a test can find those without an example.
    patterns: Vec<&'static str>,
    /// Words of the line that can be run in place of the guess.
    runnable: Option<Vec<String>>,
    /// True if a step had several results, dropped something, or may have changed the meaning.
    is_inexact: bool,
}

/// Returns the offer for a line that [`is_guess`], if it has an exact translation.
pub(crate) fn offer(args: &[OsString], parsed: &Parsed, environment: &Environment) -> Option<Offer> {
    // A context may really be named like a number.
    if let Ok((cli, _)) = parsed
        && has_foreign_value(&cli.global)
        && Config::load(&cli.global, environment).is_ok()
    {
        return None;
    }
    let typed: Vec<String> =
        args.iter().skip(1).map(|word| word.to_str().map(str::to_owned)).collect::<Option<_>>()?;
    Guess::of(&tree::full(), &typed).into_offer()
}

impl Guess {
    /// Translates the words after the name of the program.
    ///
    /// Each step rewrites one candidate line into zero or more new ones. A line that nothing rewrites is a result.
    pub(crate) fn of(root: &Command, typed: &[String]) -> Self {
        let start = SplitLine::of(root, typed);
        let mut guess = Self { fallback: help_hint(&start), ..Self::default() };
        // The rules do not know where the options end.
        guess.is_inexact = typed.iter().any(|word| word == "--");
        if let Some((advice, words)) = scripts::advice_to_run(root, &start) {
            guess.notes.push(advice);
            guess.runnable = words;
            return guess;
        }

        // A first word that is no command of `kr` may be the name of another tool.
        let tool =
            if start.path.is_empty() { start.rest.first().and_then(|word| Tool::of(word)) } else { None };

        let mut pending = std::collections::VecDeque::from([typed.to_vec()]);
        for step in 0..STEPS_MAX {
            let Some(words) = pending.pop_front() else { break };
            let mut line = SplitLine::of(root, &words);
            // Global options before the command are kept as they are. Later ones are rewritten with the other words.
            let leading = line.leading.clone();
            line.rest.append(&mut line.between);
            let rewritten = match guess.rewrite(root, &line) {
                Rewritten::Lines(lines) => lines,
                Rewritten::Similar(words) => {
                    guess.is_inexact = true;
                    vec![words]
                }
                Rewritten::Advice(advice) => {
                    guess.notes.push(advice);
                    continue;
                }
            };

            guess.is_inexact |= rewritten.len() > 1;
            if rewritten.is_empty() {
                guess.fallback = scripts::explain_flag(root, &line).unwrap_or_else(|| help_hint(&line));
                // The first candidate is the typed line itself, which is no suggestion.
                if step > 0 {
                    guess.add(line, tool, typed);
                }
            }
            pending.extend(rewritten.into_iter().map(|words| [leading.clone(), words].concat()));
        }
        guess
    }

    /// Rewrites a line once: by a rule, else by the flags of Kafka's scripts, else by a search in the command tree.
    fn rewrite(&mut self, root: &Command, line: &SplitLine<'_>) -> Rewritten {
        if matches!(&line.rest[..], [word] if word == "--help" || word == "-h") {
            return Rewritten::Lines(Vec::new());
        }

        let words = [&line.path[..], &line.rest].concat();
        if let Some((pattern, rewritten)) = rules::apply(&words) {
            self.patterns.push(pattern);
            return rewritten;
        }

        match scripts::translate_flag(root, line, &mut self.notes) {
            Some(rewritten) => rewritten,
            None if needs_verb(line.command) => search::commands(root, line),
            None => search::arguments(root, line).unwrap_or(Rewritten::Lines(Vec::new())),
        }
    }

    /// Adds a translation if it parses, or lacks only arguments.
    fn add(&mut self, mut line: SplitLine<'_>, tool: Option<Tool>, typed: &[String]) {
        let whole = |line: &SplitLine<'_>| [&line.leading[..], &line.path, &line.rest].concat();
        let files = parse(&whole(&line)).map(|(_, matches)| files_to_produce(&matches)).unwrap_or_default();
        if files.iter().any(|file| !file.exists()) {
            // The last word of `kr send orders hello` is a value.
            return self.notes.push(VALUES_ON_STDIN.to_owned());
        }
        if let Some(tool) = tool {
            let command = line.path.join(" ");
            let mut translation =
                Translation { command, words: &mut line.rest, typed, has_files: !files.is_empty() };
            translation.keep_defaults_of(tool);
            self.is_inexact |= translation.has_false_friend(tool);
        }

        let words = whole(&line);
        let shown = shown_line(&words);
        let parsed = parse(&words);
        if !is_guess(&parsed) && !offer::adds_override(&line, typed) {
            self.runnable = Some(words);
        }
        match parsed.as_ref().map_err(|error| (error.kind(), error.get(ContextKind::InvalidArg))) {
            Ok((cli, _)) if has_foreign_value(&cli.global) => {}
            Ok(_) | Err((ErrorKind::DisplayHelp | ErrorKind::DisplayVersion, _)) => self.lines.push(shown),
            Err((ErrorKind::MissingRequiredArgument, Some(ContextValue::Strings(missing)))) => {
                self.incomplete.push(format!("{shown} {}", missing.join(" ")));
            }
            Err(_) => {}
        }
    }

    fn into_offer(self) -> Option<Offer> {
        let words = self.runnable.filter(|_| !self.is_inexact)?;
        Some(Offer { args: with_program(&words), shown: shown_line(&words) })
    }

    /// Returns the translations and the notes. It is empty if the meaning of the line is unknown.
    pub(crate) fn hints(&self) -> Vec<String> {
        let best = if self.lines.is_empty() { &self.incomplete } else { &self.lines };
        let lines: Vec<String> = best.iter().take(SUGGESTIONS_MAX).map(|line| format!("`{line}`")).collect();
        let question = (!lines.is_empty()).then(|| format!("did you mean {}?", lines.join(" or ")));
        question.into_iter().chain(self.notes.iter().cloned()).collect()
    }

    /// Like [`Guess::hints`], but points to the nearest help if the meaning is unknown.
    pub(crate) fn hints_or_help(self) -> Vec<String> {
        Some(self.hints()).filter(|hints| !hints.is_empty()).unwrap_or(vec![self.fallback])
    }
}

fn with_program(words: &[String]) -> Vec<OsString> {
    std::iter::once("kr".into()).chain(words.iter().map(OsString::from)).collect()
}

fn parse(words: &[String]) -> Parsed {
    tree::parse(&with_program(words))
}

fn files_to_produce(matches: &ArgMatches) -> Vec<PathBuf> {
    let (command, arguments) = crate::args::innermost(matches);
    if command != "produce" {
        return Vec::new();
    }
    let files = arguments.get_many::<PathBuf>("files").into_iter().flatten();
    files.filter(|file| file.as_os_str() != "-").cloned().collect()
}

fn help_hint(line: &SplitLine<'_>) -> String {
    let path: String = line.path.iter().flat_map(|name| [name, " "]).collect();
    let items = if needs_verb(line.command) { "commands" } else { "options" };
    format!("list the {items} with `kr {path}--help`")
}

/// Returns a command line as a shell reads it, without its secrets.
fn shown_line(words: &[String]) -> String {
    let mut line = "kr".to_owned();
    let mut previous = "";
    for word in words {
        let shown =
            if previous == PROXY_COMMAND { shell::word(&redact_command(word)) } else { shown_word(word) };
        line = format!("{line} {shown}");
        previous = word;
    }
    line
}

/// Quotes a word, and hides the secrets of a property, a command or a URL.
fn shown_word(word: &str) -> String {
    let pair = word.strip_prefix("--property=").or_else(|| word.strip_prefix("-X")).unwrap_or(word);
    let before = |value: &str| word[..word.len() - value.len()].to_owned();
    // A name without a dot may be that of a topic, as in `secrets:3`.
    let is_mistyped = pair
        .split_once([':', ' '])
        .is_some_and(|(key, _)| key.contains('.') && !key.contains('=') && is_secret(key));

    match pair.split_once('=') {
        _ if is_mistyped => shell::word(&redact_argument(word)),
        Some((key, value)) if is_command(key) || key == PROXY_COMMAND => {
            shell::word(&format!("{}{}", before(value), redact_command(value)))
        }
        Some((key, value)) if is_secret(key) || redact(value) != value => {
            shell::word(&before(value)) + "SECRET"
        }
        _ if has_secret_url(word) => shell::word(&redact(word)),
        _ => shell::word(word),
    }
}

fn words(text: &str) -> Vec<String> {
    text.split_whitespace().map(str::to_owned).collect()
}

/// Returns true for `KEY=VALUE`.
fn is_pair(word: &str) -> bool {
    !word.starts_with('-') && word.contains('=')
}
