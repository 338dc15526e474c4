//! Turns the words of a command line into a command, or else into a hint or a schema. This needs all commands.

pub(crate) mod config_pair;
pub(crate) mod guess;
pub(crate) mod mistyped_secret;
pub(crate) mod output_schema;
pub(crate) mod pasted_comment;
pub(crate) mod piped_names;
pub(crate) mod repeated_options;
pub(crate) mod stray_words;
pub mod tree;
