//! The two ways to call a script: through a link with its name, or as `kr [GLOBAL OPTIONS] kafka-topics ...`.

use std::ffi::OsString;

use clap::{Args as _, Command, FromArgMatches as _};

use super::Script;
use crate::args::GlobalArgs;
use crate::parse::repeated_options;

/// Command line that names a script.
pub(crate) struct Invocation<'a> {
    pub(super) script: Script,
    /// True if the program has the name of the script. It then stands in for Kafka's, and asks only where that does.
    pub(super) is_link: bool,
    /// Options of `kr` before the name of the script.
    pub(crate) global: GlobalArgs,
    /// Words of those options.
    pub(super) leading: &'a [OsString],
    /// Words after the name of the script.
    pub(super) words: &'a [OsString],
}

impl<'a> Invocation<'a> {
    /// Recognises a program that is named after a script.
    pub(crate) fn from_link(args: &'a [OsString]) -> Option<Self> {
        let (program, words) = args.split_first()?;
        let script = Script::named(program)?;
        Some(Self { script, is_link: true, global: GlobalArgs::default(), leading: &[], words })
    }

    /// Recognises a supported script in the place of a command. A topic or a context may have the same name.
    pub(crate) fn from_command(args: &'a [OsString]) -> Option<Self> {
        (1..args.len()).find_map(|index| {
            let script = Script::named(&args[index]).filter(|script| script.implementation.is_some())?;
            let parser = GlobalArgs::augment_args(Command::new("kr"));
            let matches = parser.try_get_matches_from(&args[..index]).ok()?;
            let mut global = GlobalArgs::from_arg_matches(&matches).ok()?;
            repeated_options::merge(&args[..index], &matches, &mut global).ok()?;
            Some(Self { script, is_link: false, global, leading: &args[1..index], words: &args[index + 1..] })
        })
    }
}
