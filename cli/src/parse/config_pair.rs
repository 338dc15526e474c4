//! Lets `--config KEY=VALUE` set a config where `-C` does, as in Kafka's scripts. `--config FILE` stays the global option.

use std::ffi::OsString;
use std::path::Path;

use clap::Command;

use crate::syntax::split_line::{SplitLine, option_in};

const TYPED: &str = "--config";
const MEANT: &str = "--config-entry";

/// Returns true if a command has `-C KEY=VALUE`.
pub(crate) fn is_taken_by(command: &Command) -> bool {
    option_in(command, MEANT).is_some()
}

fn is_pair(text: &str) -> bool {
    text.split_once('=').is_some_and(|(key, _)| !key.contains(['/', '\\'])) && !Path::new(text).exists()
}

/// Returns the line with each such option renamed. It builds the tree only if the line has one.
pub(crate) fn renamed(args: &[OsString], tree: fn(&[String]) -> Command) -> Vec<OsString> {
    let words: Vec<String> = args.iter().map(|word| word.to_string_lossy().into_owned()).collect();
    let has_pair = |index: &usize| match words[*index].split_once('=') {
        Some((TYPED, value)) => is_pair(value),
        _ => words[*index] == TYPED && words.get(index + 1).is_some_and(|value| is_pair(value)),
    };
    let options_end = words.iter().position(|word| word == "--").unwrap_or(words.len());

    let mut args = args.to_vec();
    if (1..options_end).any(|index| has_pair(&index)) {
        let root = tree(&words[1..]);
        let line = SplitLine::of(&root, &words[1..]);
        let start = if is_taken_by(line.command) { words.len() - line.rest.len() } else { options_end };
        for index in (start..options_end).filter(has_pair) {
            args[index] = words[index].replacen(TYPED, MEANT, 1).into();
        }
    }
    args
}
