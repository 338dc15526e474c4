//! Shell completion: the responses to the requests of [`crate::completion_scripts`].
//!
//! The script calls `kr` with [`VARIABLE`] set to the name of the shell, and with the words typed so far. clap finds
//! matching commands and options, and [`names`] provides names from the cluster and the configuration. Nothing is
//! printed to standard error, and a request to a cluster takes at most [`names::BUDGET`].
//!
//! zsh, fish and Elvish quote a candidate when they insert it. For Bash and PowerShell, `kr` quotes it.

mod bash;
mod line;
mod names;

use std::ffi::{OsStr, OsString};
use std::sync::Arc;

use clap::{ArgMatches, Command, FromArgMatches};
use clap_complete::engine::{PathCompleter, ValueCompleter as _};
use clap_complete::env::Shells;
use clap_complete::{ArgValueCompleter, CompletionCandidate};

use crate::args::GlobalArgs;
use crate::completion_scripts::VARIABLE;
use crate::environment::Environment;
use crate::error::Exit;
use crate::io::Io;
use crate::output::escape::is_unsafe;
use crate::tree;
use line::TypedLine;
use names::{Kind, Source};

/// Responds to a completion request. Returns `None` if this is a normal call.
pub(crate) fn respond(args: &[OsString], environment: &Environment, io: &mut Io) -> Option<Exit> {
    let shell = environment.var(VARIABLE)?;
    let words = args.iter().skip_while(|arg| *arg != "--").skip(1);
    let words = words.map(|word| word.to_string_lossy().into_owned()).collect();
    let response = match shell {
        "bash" => respond_to_bash(words, environment),
        "powershell" | "pwsh" | "powershell_ise" => respond_to_powershell(&words, environment),
        _ => respond_with_clap(shell, words, environment).unwrap_or_default(),
    };
    // Ignore errors, because the shell cannot handle them and the user is typing.
    let _ = io.print(response).and_then(|()| io.flush());
    Some(Exit::DONE)
}

fn respond_to_bash(words: Vec<String>, environment: &Environment) -> String {
    let request = bash::Request::of(words, environment);
    let candidates = candidates(&request.words(), environment);
    request.response(candidates.iter().map(|(value, _)| value.as_str()))
}

fn respond_to_powershell(words: &[String], environment: &Environment) -> String {
    let line = |(value, help): (String, Option<String>)| {
        let help = help.map_or(String::new(), |help| format!("\t{help}"));
        format!("{}{help}\n", quoted_for_powershell(&value))
    };
    candidates(words, environment).into_iter().map(line).collect()
}

fn quoted_for_powershell(word: &str) -> String {
    if word.chars().all(|c| c.is_ascii_alphanumeric() || "._-/\\:=".contains(c)) {
        return word.to_owned();
    }
    // Typographic quotes also end a string. Each quote is escaped by doubling it.
    let count = |c: char| if matches!(c, '\'' | '\u{2018}'..='\u{201b}') { 2 } else { 1 };
    format!("'{}'", word.chars().flat_map(|c| std::iter::repeat_n(c, count(c))).collect::<String>())
}

/// Responds to a shell that quotes candidates itself.
fn respond_with_clap(shell: &str, mut words: Vec<String>, environment: &Environment) -> Option<String> {
    // zsh passes all words as they were typed, fish only the last one.
    let typed = match shell {
        "zsh" => words.len(),
        "fish" => 1,
        _ => 0,
    };
    for word in words.iter_mut().rev().take(typed) {
        *word = TypedLine::parse(word).into_words().join(" ");
    }
    let mut command = command_for(&words, environment);
    let (words, directory) = (words.into_iter().map(OsString::from).collect(), std::env::current_dir().ok());
    let mut response = Vec::new();
    let shells = Shells::builtins();
    shells.completer(shell)?.write_complete(&mut command, words, directory.as_deref(), &mut response).ok()?;
    String::from_utf8(response).ok()
}

/// Returns the candidates for the last word, each with the first line of its help.
fn candidates(words: &[String], environment: &Environment) -> Vec<(String, Option<String>)> {
    let found = clap_complete::engine::complete(
        &mut command_for(words, environment),
        words.iter().map(OsString::from).collect(),
        words.len().saturating_sub(1),
        std::env::current_dir().ok().as_deref(),
    );
    let texts = |candidate: &CompletionCandidate| {
        let value = candidate.get_value().to_str().filter(|value| !value.contains(is_unsafe))?;
        let help = candidate.get_help().and_then(|help| help.to_string().lines().next().map(str::to_owned));
        Some((value.to_owned(), help))
    };
    found.unwrap_or_default().iter().filter_map(texts).collect()
}

/// Returns the command tree, with names from the cluster that the typed words select.
fn command_for(words: &[String], environment: &Environment) -> Command {
    let typed = &words[..words.len().saturating_sub(1)];
    let source = Source::new(global(typed), environment.clone());
    let are_options_over = typed.iter().any(|word| word == "--");
    with_names(tree::command(), &mut Vec::new(), &Arc::new(Suggestions { source, are_options_over }))
}

/// Returns the global options typed so far, which select the cluster.
fn global(typed: &[String]) -> GlobalArgs {
    let matches: Option<ArgMatches> = tree::command().ignore_errors(true).try_get_matches_from(typed).ok();
    matches.and_then(|matches| GlobalArgs::from_arg_matches(&matches).ok()).unwrap_or_default()
}

/// Adds completion to all arguments that expect names.
fn with_names(command: Command, path: &mut Vec<String>, suggestions: &Arc<Suggestions>) -> Command {
    let noun = path.first().cloned().unwrap_or_default();
    let command = command.mut_args(|arg| {
        let value = arg.get_value_names().and_then(|names| names.first()).map(|name| name.to_string());
        let Some(kind) = kind_of(&noun, arg.get_id().as_str(), value.as_deref().unwrap_or_default()) else {
            return arg;
        };
        let suggestions = Arc::clone(suggestions);
        arg.add(ArgValueCompleter::new(move |current: &OsStr| suggestions.matching(kind, current)))
    });
    command.mut_subcommands(|inner| {
        path.push(inner.get_name().to_owned());
        let with = with_names(inner, path, suggestions);
        path.pop();
        with
    })
}

/// Derives the kind of name from the placeholder of an argument.
fn kind_of(noun: &str, id: &str, value: &str) -> Option<Kind> {
    Some(match (noun, id, value) {
        (_, "context", _) | ("context", _, "NAME") => Kind::Context,
        (_, _, "TOPIC" | "TOPICS") | ("topic", _, "NAME" | "PATTERN") => Kind::Topic,
        (_, _, "GROUP" | "GROUPS") | ("group", _, "NAME") => Kind::Group,
        (_, _, "BROKER" | "NODE") | ("broker", _, "ID" | "IDS") | ("dev", _, "TARGET") => Kind::Broker,
        (_, _, "SUBJECT") => Kind::Subject,
        (_, _, "SCHEMA") => Kind::Schema,
        ("wait", _, "CONDITION") => Kind::Condition,
        (_, "properties", _) => Kind::ClientProperty,
        ("topic", _, "KEY=VALUE") => Kind::TopicConfigValue,
        ("topic", _, "KEY" | "KEYS") => Kind::TopicConfig,
        _ => return None,
    })
}

/// Names that may be inserted into a command line.
struct Suggestions {
    source: Source,
    /// True after `--`.
    are_options_over: bool,
}

impl Suggestions {
    /// Returns the names that start with the typed text. A group named `--all-groups` is offered only where it cannot
    /// be taken for that option.
    fn matching(&self, kind: Kind, current: &OsStr) -> Vec<CompletionCandidate> {
        let files = if kind == Kind::Schema { PathCompleter::file().complete(current) } else { Vec::new() };
        let Some(current) = current.to_str() else { return Vec::new() };
        let is_operand = |name: &str| !name.starts_with('-') || (self.are_options_over && name != "-");
        let fits = |name: &&String| name.starts_with(current) && is_operand(name.as_str());
        self.source.names(kind).iter().filter(fits).map(CompletionCandidate::new).chain(files).collect()
    }
}

#[cfg(test)]
mod tests {
    use clap::ValueEnum;

    use super::*;
    use crate::completion_scripts::Shell;

    #[test]
    fn cluster_in_the_typed_command_is_used() {
        let words = ["kr", "topic", "describe", "-b", "one:1,two:2"].map(str::to_owned);
        assert_eq!(global(&words).bootstrap, ["one:1", "two:2"]);
    }

    #[test]
    fn names_are_quoted_for_powershell() {
        for (name, quoted) in
            [("--topic", "--topic"), ("a,$(b)", "'a,$(b)'"), ("a'b\u{2019}", "'a''b\u{2019}\u{2019}'")]
        {
            assert_eq!(quoted_for_powershell(name), quoted);
        }
    }

    #[test]
    fn every_shell_has_a_completion_script() {
        for shell in Shell::value_variants() {
            let script = String::from_utf8(shell.script(tree::full)).unwrap();
            assert!(script.contains("kr"), "{shell:?}");
            assert!(*shell == Shell::Nushell || script.contains(VARIABLE), "{shell:?}");
        }
    }
}
