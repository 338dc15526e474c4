//! Gathers everything on a command line that selects the cluster: options on both sides of the cursor, exported variables
//! in their values, and variables that are set before `kr`.

use clap::Command;

use super::line::TypedLine;
use crate::process::environment::Environment;
use crate::syntax::split_line::{SplitLine, option_in};

/// Variable with the command line up to the cursor.
pub(super) const LINE: &str = "KR_COMPLETE_LINE";
/// Variable with the command line after the cursor.
const REST: &str = "KR_COMPLETE_REST";

/// Variables with the options that they stand for, in their order of precedence.
const SELECTING: [(&str, &str); 3] =
    [("KR_BOOTSTRAP_SERVERS=", "-b"), ("KR_BOOTSTRAP=", "-b"), ("KR_CONTEXT=", "-c")];

/// Returns a command line without the last of `words`, which is being typed, and with its variables expanded.
///
/// Global options and `--name` are added from `later` and from the rest of the shell's line, which follow the cursor.
pub(super) fn finished_words(
    root: &Command,
    words: &[String],
    later: &[String],
    environment: &Environment,
) -> Vec<String> {
    let [program, finished @ .., _] = words else { return Vec::new() };
    let SplitLine { command, leading, path, between, rest, .. } = SplitLine::of(root, finished);
    let before_command = [leading, between].concat();
    let after_cursor = words_after_cursor(later, environment);
    let mut added_options = global_and_name_options(root, command, &after_cursor);

    let selects_cluster = |word: &String| {
        let option = option_in(command, word).or_else(|| option_in(root, word));
        option.is_some_and(|(arg, _)| matches!(arg.get_short(), Some('b' | 'c')))
    };
    if !before_command.iter().chain(&added_options).chain(&rest).any(selects_cluster) {
        // An assignment before the program, as in `KR_CONTEXT=prod kr`, may select the cluster instead.
        added_options.extend(assigned_selection(program, environment).into_iter().flatten());
    }

    // A global option can have an alias that the command uses for something else, so it stays before the command.
    let line = [vec![program.clone()], before_command, path, added_options, rest].concat();
    line.into_iter().map(|word| expanded(&word, environment).unwrap_or(word)).collect()
}

/// Returns the words after the cursor. Some shells pass them as `later`, and others in a variable.
pub(super) fn words_after_cursor(later: &[String], environment: &Environment) -> Vec<String> {
    [later, &words_of_variable(REST, environment)].concat()
}

fn words_of_variable(name: &str, environment: &Environment) -> Vec<String> {
    environment.var(name).map(|text| TypedLine::parse(text).into_words()).unwrap_or_default()
}

/// Returns the global options and `--name` among these words, with their values.
fn global_and_name_options(root: &Command, command: &Command, words: &[String]) -> Vec<String> {
    // Words after `--` are no options.
    let words = words.split(|word| word == "--").next().unwrap_or_default();

    let mut options = Vec::new();
    for (at, word) in words.iter().enumerate() {
        let Some((arg, word_count)) = option_in(command, word).or_else(|| option_in(root, word)) else {
            continue;
        };
        if arg.is_global_set() || arg.get_long() == Some("name") {
            options.extend_from_slice(words.get(at..at + word_count).unwrap_or_default());
        }
    }
    options
}

/// Returns the option for a line such as `KR_CONTEXT=prod kr`. Bash does not pass this part of a line to completions.
pub(super) fn assigned_selection(program: &str, environment: &Environment) -> Option<[String; 2]> {
    let line = words_of_variable(LINE, environment);
    let before = &line[..line.iter().rposition(|word| word == program)?];
    SELECTING.iter().find_map(|(start, option)| {
        let mut assignments = before.iter().rev().take_while(|word| word.contains('='));
        Some([*option, assignments.find_map(|word| word.strip_prefix(start))?].map(str::to_owned))
    })
}

/// Expands `~/`, `$NAME` or `${NAME}` in a word. Commands are never run.
pub(super) fn expanded(word: &str, environment: &Environment) -> Option<String> {
    if let Some(path) = word.strip_prefix("~/") {
        return Some(format!("{}/{path}", environment.home()?.display()));
    }
    let (before, rest) = word.split_once('$')?;
    let (name, after) = match rest.strip_prefix('{') {
        Some(rest) => rest.split_once('}')?,
        None => {
            rest.split_at(rest.find(|c: char| !c.is_ascii_alphanumeric() && c != '_').unwrap_or(rest.len()))
        }
    };
    Some(format!("{before}{}{after}", environment.var(name)?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cluster_is_selected_anywhere_on_the_line() {
        let root = crate::parse::tree::full();
        for (line, rest, wanted) in [
            ("kr consume o", " -n 1 -c prod", "kr consume -c prod"),
            ("kr -b ${HOST}:1 consume ", "", "kr -b a:1 consume"),
            ("KR_CONTEXT=prod kr consume ", "", "kr consume -c prod"),
            ("KR_CONTEXT=prod kr consume -b $HOST ", "", "kr consume -b a"),
            ("kr dev kill ", " --name test", "kr dev kill --name test"),
            ("kr dev run ", " -- sh -c x", "kr dev run"),
        ] {
            let variables = [(LINE, line), (REST, rest), ("HOST", "a")];
            let environment =
                Environment::of(variables.map(|(name, value)| (name.to_owned(), value.to_owned())));
            let words = TypedLine::parse(&line[line.find("kr").unwrap()..]).into_words();
            assert_eq!(finished_words(&root, &words, &[], &environment).join(" "), wanted);
        }
    }
}
