//! Names of options and verbs. Help shows one for each thing; the manual lists the others as habits.

use clap::{Arg, Command};

/// Spellings of the verb that removes something. Help shows `remove` beside `add`, and otherwise `delete`.
pub const DELETE: [&str; 3] = ["delete", "remove", "rm"];

/// Makes a noun accept all spellings of its verb that removes something.
pub(crate) fn accept_spellings_of_delete(noun: Command) -> Command {
    noun.mut_subcommands(|verb| match DELETE.contains(&verb.get_name()) {
        true => {
            let others: Vec<&str> = DELETE
                .into_iter()
                .filter(|name| *name != verb.get_name() && !verb.get_all_aliases().any(|own| own == *name))
                .collect();
            verb.aliases(others)
        }
        false => verb,
    })
}

/// Returns the long name of an option and its aliases.
pub fn long_names(arg: &Arg) -> impl Iterator<Item = &str> {
    arg.get_long().into_iter().chain(arg.get_all_aliases().unwrap_or_default())
}
