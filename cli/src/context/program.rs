//! The whole program, for the commands that describe it or run other command lines.
//!
//! Commands cannot import the command tree, because the tree is built from them. They get it from their context instead.

use std::ffi::OsString;
use std::pin::Pin;

use super::Context;
use crate::error::{CliError, Exit};

/// Result of a command that runs in the runtime of another one.
pub type NestedRun<'a> = Pin<Box<dyn Future<Output = Result<Exit, CliError>> + 'a>>;

/// Entry points of the program.
#[derive(Clone, Copy, Debug)]
pub struct Program {
    /// Returns the command tree with the complete help texts.
    pub tree: fn() -> clap::Command,
    /// Runs a command line in a runtime of its own, and prints its error. The first word is the name of the program.
    pub run_line: fn(Vec<OsString>, &mut Context) -> Exit,
    /// Runs a command line in the current runtime, and returns its error.
    pub run_nested: for<'a> fn(Vec<OsString>, &'a mut Context) -> NestedRun<'a>,
    /// Returns the words after `kr` as a command line, unless they contain a secret.
    pub runnable_line: fn(&[String]) -> Option<String>,
}
