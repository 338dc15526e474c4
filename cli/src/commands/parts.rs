//! Lets a command line build only its own part of the command tree.

use clap::{ArgMatches, Args, Command, FromArgMatches, Subcommand};

/// Stands for the arguments or the verbs of a command that is not built.
#[derive(Debug)]
pub struct Unbuilt;

impl FromArgMatches for Unbuilt {
    fn from_arg_matches(_: &ArgMatches) -> Result<Self, clap::Error> {
        Ok(Self)
    }

    fn update_from_arg_matches(&mut self, _: &ArgMatches) -> Result<(), clap::Error> {
        Ok(())
    }
}

impl Args for Unbuilt {
    fn augment_args(command: Command) -> Command {
        command
    }

    fn augment_args_for_update(command: Command) -> Command {
        command
    }
}

impl Subcommand for Unbuilt {
    fn augment_subcommands(command: Command) -> Command {
        command
    }

    fn augment_subcommands_for_update(command: Command) -> Command {
        command
    }

    fn has_subcommand(_: &str) -> bool {
        false
    }
}

/// Defines the enum of the commands, and from the same text `Heading` and `BUILDERS`.
///
/// clap's `defer` cannot be used, because a deferred command takes no further options once it is built.
macro_rules! in_parts {
    ($(#[$own:meta])* pub enum $name:ident { $($(#[$attribute:meta])* $variant:ident($arguments:ty),)* }) => {
        $(#[$own])*
        pub enum $name {
            $($(#[$attribute])* $variant($arguments),)*
        }

        /// Commands with their names and descriptions, but without arguments and verbs.
        #[derive(Debug, clap::Subcommand)]
        pub enum Heading {
            $($(#[$attribute])* $variant($crate::commands::Unbuilt),)*
        }

        /// For each [`Heading`], in their order, a function that adds the whole command to a parent.
        pub const BUILDERS: &[fn(clap::Command) -> clap::Command] = &[$({
            #[derive(clap::Subcommand)]
            enum Alone {
                $(#[$attribute])* $variant($arguments),
            }
            <Alone as clap::Subcommand>::augment_subcommands
        },)*];
    };
}

pub(super) use in_parts;
