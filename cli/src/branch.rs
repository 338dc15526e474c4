//! Wrapper of a command of the first level.

use clap::{ArgMatches, Args, Command, Error, FromArgMatches, Subcommand};

/// Command of the first level.
#[derive(Debug)]
pub struct Branch<T>(pub T);

impl<T: FromArgMatches> FromArgMatches for Branch<T> {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, Error> {
        T::from_arg_matches(matches).map(Self)
    }

    fn from_arg_matches_mut(matches: &mut ArgMatches) -> Result<Self, Error> {
        T::from_arg_matches_mut(matches).map(Self)
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), Error> {
        self.0.update_from_arg_matches(matches)
    }
}

impl<T: Subcommand> Subcommand for Branch<T> {
    fn augment_subcommands(branch: Command) -> Command {
        T::augment_subcommands(branch)
    }

    fn augment_subcommands_for_update(branch: Command) -> Command {
        T::augment_subcommands_for_update(branch)
    }

    fn has_subcommand(name: &str) -> bool {
        T::has_subcommand(name)
    }
}

impl<T: Args> Args for Branch<T> {
    fn augment_args(branch: Command) -> Command {
        T::augment_args(branch)
    }

    fn augment_args_for_update(branch: Command) -> Command {
        T::augment_args_for_update(branch)
    }
}
