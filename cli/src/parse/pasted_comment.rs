//! Refuses a changing command that has the start of a comment among its targets.
//!
//! Interactive zsh has no comments by default, so `kr topic trim payments --to end # all records` would also empty `records`.
//! The value of an option may be `#`, and so may the name directly after `--`.

use crate::args::is_below;
use crate::error::CliError;
use crate::parse::tree;
use crate::syntax::split_line::SplitLine;

/// Commands that make changes without `--dry-run` or `--yes`, or whose subcommands do.
const UNREVIEWED: [&str; 5] = ["produce", "topic produce", "context", "dev", "migrate"];

/// Commands whose targets are topics. No topic name contains `#`, so `#keep` starts a comment too.
const ABOUT_TOPICS: [&str; 2] = ["topic", "partition"];

/// Command whose operands belong to another program.
const RUNS_PROGRAM: &str = "dev run";

/// Checks the words after the name of the program.
pub(crate) fn refuse(words: &[String]) -> Result<(), CliError> {
    // Building the tree takes long.
    if !words.iter().any(|word| word.starts_with('#')) {
        return Ok(());
    }

    let root = tree::for_line(words);
    let line = SplitLine::of(&root, words);
    let escaped = line.rest.iter().position(|word| word == "--").map(|index| index + 1);
    let is_about_topics =
        line.path.first().is_some_and(|noun| ABOUT_TOPICS.iter().any(|known| noun == known));
    let operands = line.operands(&root).into_iter().filter(|index| Some(*index) != escaped);
    let start = operands
        .map(|index| line.rest[index].as_str())
        .find(|word| *word == "#" || (is_about_topics && word.starts_with('#')));
    let Some(start) = start else { return Ok(()) };
    if !makes_changes(&line) {
        return Ok(());
    }

    Err(CliError::usage(format!(
        "the argument {start:?} looks like the start of a comment, so nothing was changed"
    ))
    .hint("remove the comment: zsh passes its words on as arguments")
    .hint("if the name really is #, put it after the options as: -- '#'"))
}

fn makes_changes(line: &SplitLine<'_>) -> bool {
    let command = line.path.join(" ");
    let is_reviewed =
        line.command.get_arguments().any(|arg| matches!(arg.get_long(), Some("dry-run" | "yes")));
    let is_unreviewed = UNREVIEWED.iter().any(|above| is_below(&command, above));
    (is_reviewed || is_unreviewed) && command != RUNS_PROGRAM
}
