//! Finds the command and its options in a line that does not parse, for help, completion and suggestions.

use clap::{Arg, Command};

use crate::syntax::vocabulary::long_names;

/// Command line without the name of the program.
#[derive(Debug)]
pub(crate) struct SplitLine<'c> {
    /// Innermost command that the line names.
    pub(crate) command: &'c Command,
    /// Global options before the first command.
    pub(crate) leading: Vec<String>,
    /// Names of the commands, with aliases resolved.
    pub(crate) path: Vec<String>,
    /// Name or alias of the innermost command, as it was typed.
    pub(crate) typed_name: String,
    /// Global options between and directly after the commands.
    pub(crate) between: Vec<String>,
    /// Remaining words.
    pub(crate) rest: Vec<String>,
}

impl<'c> SplitLine<'c> {
    /// Follows the words as far as they name commands. The value of an option is never taken for a command.
    pub(crate) fn of(root: &'c Command, mut words: &[String]) -> Self {
        let mut command = root;
        let mut leading = Vec::new();
        let mut path = Vec::new();
        let mut typed_name = String::new();
        let mut between = Vec::new();
        while command.has_subcommands()
            && let Some(word) = words.first()
        {
            if let Some(inner) = command.find_subcommand(word) {
                path.push(inner.get_name().to_owned());
                typed_name.clone_from(word);
                command = inner;
                words = &words[1..];
                continue;
            }

            let Some((option, rest)) =
                option_in(root, word).and_then(|(_, length)| words.split_at_checked(length))
            else {
                break;
            };
            let options = if path.is_empty() { &mut leading } else { &mut between };
            options.extend_from_slice(option);
            words = rest;
        }
        Self { command, leading, path, typed_name, between, rest: words.to_vec() }
    }

    /// Returns the indexes of the remaining words that are neither options nor their values.
    pub(crate) fn operands(&self, root: &Command) -> Vec<usize> {
        let mut operands = Vec::new();
        let mut rest = self.rest.iter().enumerate();
        while let Some((index, word)) = rest.next() {
            match option_in(self.command, word).or(option_in(root, word)) {
                Some((_, 2)) => drop(rest.next()),
                Some(_) => {}
                None if word == "--" => operands.extend(rest.by_ref().map(|(index, _)| index)),
                None => operands.push(index),
            }
        }
        operands
    }
}

/// Returns true if a command cannot run without a subcommand. `kr undo` has some, but also takes an operand itself.
pub(crate) fn needs_verb(command: &Command) -> bool {
    command.has_subcommands() && command.get_positionals().next().is_none()
}

/// Returns the option of a command that a word names, and its number of words: two if the next one is its value.
pub(crate) fn option_in<'c>(command: &'c Command, word: &str) -> Option<(&'c Arg, usize)> {
    let needs_value = |arg: &Arg| {
        arg.get_action().takes_values() && arg.get_num_args().is_none_or(|count| count.min_values() > 0)
    };
    if let Some(long) = word.strip_prefix("--") {
        let name = long.split('=').next()?;
        let arg = command.get_arguments().find(|arg| long_names(arg).any(|known| known == name))?;
        return Some((arg, 1 + usize::from(needs_value(arg) && name == long)));
    }
    let mut letters = word.strip_prefix('-')?.chars();
    loop {
        let letter = letters.next()?;
        let arg = command.get_arguments().find(|arg| arg.get_short() == Some(letter))?;
        let is_last = letters.as_str().is_empty();
        if is_last || arg.get_action().takes_values() {
            return Some((arg, 1 + usize::from(needs_value(arg) && is_last)));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn value_of_an_option_is_not_a_command() {
        let root = crate::parse::tree::full();
        for options in ["-c dev", "-vc dev", "-cdev", "--context dev", "--context=dev -vv"] {
            let words: Vec<String> =
                format!("{options} topics -c list describe x").split(' ').map(Into::into).collect();
            let SplitLine { leading, path, between, rest, .. } = SplitLine::of(&root, &words);
            let parts = [leading, path, between, rest].map(|words| words.join(" "));
            assert_eq!(parts, [options, "topic describe", "-c list", "x"]);
        }
    }
}
