//! Shell completion: the responses to the requests of [`crate::syntax::completion_scripts`].
//!
//! The script calls `kr` with [`VARIABLE`] set to the name of the shell, and with the words typed so far. clap finds
//! matching commands and options, and [`names`] provides names from the cluster and the configuration. Nothing is
//! printed to standard error, and [`cache`] limits the wait for a cluster.
//!
//! zsh, fish and Elvish quote a candidate when they insert it. For Bash and PowerShell, `kr` quotes it.

mod bash;
mod cache;
mod line;
mod names;
mod request;
mod script;
mod selection;
mod typed;

use std::ffi::{OsStr, OsString};
use std::sync::Arc;

use clap::Command;
use clap_complete::engine::{PathCompleter, ValueCompleter as _};
use clap_complete::env::Shells;
use clap_complete::{ArgValueCompleter, CompletionCandidate};

use crate::declaration::{Listing, Names};
use crate::error::Exit;
use crate::output::escape::is_unsafe;
use crate::parse::{config_pair, tree};
use crate::process::environment::Environment;
use crate::process::io::Io;
use crate::syntax::completion_scripts::VARIABLE;
use crate::syntax::split_line::{SplitLine, option_in};
use line::TypedLine;
use script::ScriptLine;
use typed::TypedCommand;

/// Maximum number of names that are offered; more would not help the user.
const CANDIDATES_MAX: usize = 10_000;

/// Responds to a completion request. Returns `None` if this is a normal call.
pub(crate) fn respond(args: &[OsString], environment: &Environment, io: &mut Io) -> Option<Exit> {
    let shell = environment.var(VARIABLE)?;
    let words = args.iter().skip_while(|arg| *arg != "--").skip(1);
    let words: Vec<String> = words.map(|word| word.to_string_lossy().into_owned()).collect();
    let refreshed =
        Listing::ALL.into_iter().find(|listing| shell.strip_prefix(cache::REFRESH) == Some(listing.name()));
    let response = match (shell, refreshed) {
        (_, Some(listing)) => match cache::refresh(listing, &TypedCommand::parse(&words, environment)) {
            Some(names) => names,
            None => return Some(Exit::FAILED),
        },
        ("bash", _) => respond_to_bash(words, environment),
        ("powershell" | "pwsh" | "powershell_ise", _) => respond_to_powershell(&words, environment),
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
        format!("{}{help}\n", kr_text::shell::powershell::word(&value))
    };
    candidates(words, environment).into_iter().map(line).collect()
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
    let cursor = environment.var("_CLAP_COMPLETE_INDEX").and_then(|index| index.parse::<usize>().ok());
    let later = words.split_off(cursor.map_or(words.len(), |index| index.saturating_add(1).min(words.len())));
    let (mut command, words) = command_for(&words, &later, environment);
    let directory = std::env::current_dir().ok();
    let mut response = Vec::new();
    let shells = Shells::builtins();
    shells.completer(shell)?.write_complete(&mut command, words, directory.as_deref(), &mut response).ok()?;
    String::from_utf8(response).ok()
}

/// Returns the candidates for the last word, each with the first line of its help.
fn candidates(words: &[String], environment: &Environment) -> Vec<(String, Option<String>)> {
    let (mut command, words) = command_for(words, &[], environment);
    let cursor = words.len().saturating_sub(1);
    let directory = std::env::current_dir().ok();
    let found = clap_complete::engine::complete(&mut command, words, cursor, directory.as_deref());

    let texts = |candidate: &CompletionCandidate| {
        let value = candidate.get_value().to_str().filter(|value| !value.contains(is_unsafe))?;
        let help = candidate.get_help().and_then(|help| help.to_string().lines().next().map(str::to_owned));
        Some((value.to_owned(), help))
    };
    found.unwrap_or_default().iter().filter_map(texts).collect()
}

/// Returns the command tree, with names from the cluster that the line selects, and the words for clap. `words` ends with
/// the one to complete, and `later` follows it.
fn command_for(words: &[String], later: &[String], environment: &Environment) -> (Command, Vec<OsString>) {
    if let Some(line) = ScriptLine::parse(words, later, environment) {
        return (with_names(line.command, &line.typed), line.words);
    }

    // The last word is incomplete, even if it equals the name of a command.
    let mut root = tree::for_line(words.get(1..words.len().saturating_sub(1)).unwrap_or_default());
    if config_pair::is_taken_by(SplitLine::of(&root, words.get(1..).unwrap_or_default()).command) {
        root = root.mut_arg("config", |arg| {
            arg.add(Names::AnyOf(&[Names::Pairs(&Names::TopicConfigs), Names::Paths]))
        });
    }
    let typed =
        TypedCommand::parse(&selection::finished_words(&root, words, later, environment), environment);
    let words = without_values(&root, words).into_iter().map(OsString::from).collect();
    (with_names(root, &Arc::new(typed)), words)
}

/// Replaces the finished values and the aliases of options. clap's completion takes a value such as `dev` for a command,
/// and does not know hidden aliases.
fn without_values(root: &Command, words: &[String]) -> Vec<String> {
    let mut command = root;
    let mut words = words.to_vec();
    let mut at = 1;
    while at + 1 < words.len() && words[at] != "--" {
        match option_in(command, &words[at]).or_else(|| option_in(root, &words[at])) {
            Some((arg, 2)) => {
                if let Some(long) = arg.get_long() {
                    words[at] = format!("--{long}");
                }
                at += 1;
                if at + 1 < words.len() {
                    words[at] = "VALUE".to_owned();
                }
            }
            _ => command = command.find_subcommand(&words[at]).unwrap_or(command),
        }
        at += 1;
    }
    words
}

/// Adds completion to all arguments that expect names.
fn with_names(command: Command, typed: &Arc<TypedCommand>) -> Command {
    let command = command.mut_args(|arg| {
        let Some(&kind) = arg.get::<Names>() else { return arg };
        let typed = Arc::clone(typed);
        arg.add(ArgValueCompleter::new(move |current: &OsStr| matching(kind, current, &typed)))
    });
    command.mut_subcommands(|inner| with_names(inner, typed))
}

fn takes_paths(kind: Names) -> bool {
    match kind {
        Names::Paths => true,
        Names::AnyOf(kinds) => kinds.iter().copied().any(takes_paths),
        _ => false,
    }
}

/// Returns the names that start with the typed text. A group named `--all-groups` is offered only where it cannot be
/// taken for that option.
fn matching(kind: Names, current: &OsStr, typed: &TypedCommand) -> Vec<CompletionCandidate> {
    let paths = if takes_paths(kind) { PathCompleter::any().complete(current) } else { Vec::new() };
    let Some(current) = current.to_str() else { return paths };
    let are_options_over = typed.words.iter().any(|word| word == "--");
    let is_operand = |name: &str| !name.starts_with('-') || (are_options_over && name != "-");
    // The cluster is not asked while the user types an option.
    if !are_options_over && current.starts_with('-') {
        return paths;
    }
    let mut names = names::of(kind, current, typed);
    names.retain(|name| name.starts_with(current) && is_operand(name) && !name.contains(is_unsafe));
    names.sort_by(String::cmp);
    names.dedup();
    names.into_iter().take(CANDIDATES_MAX).map(CompletionCandidate::new).chain(paths).collect()
}

#[cfg(test)]
mod tests {
    use clap::ValueEnum;

    use super::*;
    use crate::syntax::completion_scripts::Shell;

    #[test]
    fn every_shell_has_a_completion_script() {
        for shell in Shell::value_variants() {
            let script = String::from_utf8(shell.script(tree::full)).unwrap();
            assert!(script.contains("kr"), "{shell:?}");
            assert!(*shell == Shell::Nushell || script.contains(VARIABLE), "{shell:?}");
        }
    }
}
