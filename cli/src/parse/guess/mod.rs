//! Suggests the command line that the user meant by a wrong guess.
//!
//! A line is rewritten step by step, and suggested if the parser then knows all its words. The steps come from the
//! [`rules`] in `hints.txt`, the flags of Kafka's [`scripts`], and a [`search`] in the command tree.

mod parsed;
mod rules;
mod scripts;
mod search;
mod secrets;
#[cfg(test)]
mod tests;

use std::collections::VecDeque;
use std::ffi::OsString;
use std::path::PathBuf;

use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{ArgMatches, Command, FromArgMatches as _};

use crate::commands::consume::{ConsumeArgs, split_positions};
use crate::parse::tree::{self, Parsed};
use crate::syntax::split_line::{SplitLine, needs_verb};
pub(crate) use parsed::has_foreign_value;
use rules::Rewritten;
pub(crate) use scripts::{is_only_run, script_flag_hint};
pub(crate) use secrets::runnable_line;
use secrets::shown_line;

/// Maximum number of steps of a translation.
const STEPS_MAX: usize = 100;
/// Maximum number of command lines in a hint.
const SUGGESTIONS_MAX: usize = 3;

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
    /// Error that is more precise than the parser's, which blames the first word that it does not know.
    pub(crate) message: Option<String>,
}

impl Guess {
    /// Translates the words after the name of the program.
    ///
    /// Each step rewrites one candidate line into zero or more new ones. A line that nothing rewrites is a result.
    pub(crate) fn of(root: &Command, typed: &[String]) -> Self {
        let start = SplitLine::of(root, typed);
        let mut guess = Self { fallback: help_hint(&start), ..Self::default() };
        if let Some(advice) = scripts::advice_to_run(root, &start) {
            guess.notes.push(advice);
            return guess;
        }

        let mut pending = VecDeque::from([typed.to_vec()]);
        for step in 0..STEPS_MAX {
            let Some(candidate) = pending.pop_front() else { break };
            let mut line = SplitLine::of(root, &candidate);

            // Global options before the command are kept as they are. Later ones are rewritten with the other words.
            line.rest.append(&mut line.between);
            let next = |words: Vec<String>| [line.leading.clone(), words].concat();
            match guess.rewrite(root, &line) {
                Rewritten::Advice(advice) => guess.notes.push(advice),
                Rewritten::Lines(lines) if !lines.is_empty() => pending.extend(lines.into_iter().map(next)),
                Rewritten::Lines(_) => {
                    guess.fallback = scripts::explain_flag(root, &line).unwrap_or_else(|| help_hint(&line));
                    // The first candidate is the typed line itself, which is no suggestion.
                    if step > 0 {
                        guess.add(root, &next([&line.path[..], &line.rest].concat()));
                    }
                }
            }
        }
        guess
    }

    /// Rewrites a line once: by a rule, else by the flags of Kafka's scripts, else by a search in the command tree.
    fn rewrite(&mut self, root: &Command, line: &SplitLine<'_>) -> Rewritten {
        if matches!(&line.rest[..], [word] if word == "--help" || word == "-h") {
            return Rewritten::Lines(Vec::new());
        }
        if let Some((rule, rewritten)) = rules::apply(&line.path, &line.rest) {
            self.patterns.push(rule.pattern);
            self.notes.extend(rule.note.map(str::to_owned));
            return rewritten;
        }

        match scripts::translate_flag(root, line, &mut self.notes) {
            Some(words) => Rewritten::Lines(vec![words]),
            None if needs_verb(line.command) => search::commands(root, line),
            None => Rewritten::Lines(Vec::from_iter(search::arguments(root, line))),
        }
    }

    /// Adds a translation if it parses, or lacks only arguments. Otherwise names the option that its command lacks.
    fn add(&mut self, root: &Command, words: &[String]) {
        let shown = shown_line(words);
        let parsed = parse(words);
        match parsed.as_ref().map_err(|error| (error.kind(), error.get(ContextKind::InvalidArg))) {
            // The last word of `kr send orders hello` is a value.
            Ok((_, matches)) if files_to_produce(matches).iter().any(|file| !file.exists()) => {
                self.notes.push(VALUES_ON_STDIN.to_owned());
            }
            Ok((cli, matches)) if has_foreign_value(&cli.global) || has_contradictory_offsets(matches) => {}
            Ok(_) | Err((ErrorKind::DisplayHelp | ErrorKind::DisplayVersion, _)) => self.lines.push(shown),
            Err((ErrorKind::MissingRequiredArgument, Some(ContextValue::Strings(missing)))) => {
                self.incomplete.push(format!("{shown} {}", missing.join(" ")));
            }
            Err((ErrorKind::UnknownArgument, Some(ContextValue::String(word)))) if word.starts_with('-') => {
                let option = word.split('=').next().unwrap_or(word);
                let command = SplitLine::of(root, words).path.join(" ");
                self.message = Some(format!("the option {option} has no translation for `kr {command}`"));
            }
            Err(_) => {}
        }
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

fn parse(words: &[String]) -> Parsed {
    tree::parse(&Vec::from_iter(std::iter::once("kr".into()).chain(words.iter().map(OsString::from))))
}

fn has_contradictory_offsets(matches: &ArgMatches) -> bool {
    let (command, arguments) = crate::args::innermost(matches);
    command == "consume"
        && ConsumeArgs::from_arg_matches(arguments).is_ok_and(|args| split_positions(&args).is_err())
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

fn words(text: &str) -> Vec<String> {
    text.split_whitespace().map(str::to_owned).collect()
}

/// Returns true for `KEY=VALUE`.
fn is_pair(word: &str) -> bool {
    !word.starts_with('-') && word.contains('=')
}
