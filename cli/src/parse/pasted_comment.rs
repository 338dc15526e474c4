//! Refuses a changing command that has a lone `#` among its targets.
//!
//! Interactive zsh has no comments by default, so `kr topic trim payments --to end # all records` would also empty `records`.
//! The value of an option may be `#`, and so may the name directly after `--`.

use crate::args::is_below;
use crate::error::CliError;
use crate::parse::tree;
use crate::syntax::split_line::SplitLine;

/// Commands that make changes without `--dry-run` or `--yes`, or whose subcommands do.
const UNREVIEWED: [&str; 5] = ["produce", "topic produce", "context", "dev", "migrate"];

/// Command whose operands belong to another program.
const RUNS_PROGRAM: &str = "dev run";

/// Checks the words after the name of the program.
pub(crate) fn refuse(words: &[String]) -> Result<(), CliError> {
    // Building the tree takes long.
    if words.iter().all(|word| word != "#") {
        return Ok(());
    }

    let root = tree::full();
    let line = SplitLine::of(&root, words);
    let escaped = line.rest.iter().position(|word| word == "--").map(|index| index + 1);
    let starts_comment = |index: usize| line.rest[index] == "#" && Some(index) != escaped;
    if !makes_changes(&line) || !line.operands(&root).into_iter().any(starts_comment) {
        return Ok(());
    }

    Err(CliError::usage("the argument \"#\" looks like the start of a comment, so nothing was changed")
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
