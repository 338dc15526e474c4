//! Names on the command line: as arguments, with `-t` or `-g`, or as lines of standard input with `-`.
//!
//! Empty input selects nothing, so a caller must not take an empty list for all names.

use std::collections::BTreeSet;

use clap::Args;
use kr_kafka::configs::topic_key;

use crate::context::Context;
use crate::declaration::{Dash, Names};
use crate::error::CliError;
use crate::process::io::Io;

/// Topics by name.
#[derive(Clone, Debug, Default, Args)]
pub struct TopicNames {
    /// Topic names; `-` reads them from standard input
    #[arg(value_name = "TOPIC", add = Names::TOPICS, add = Dash::AsTyped)]
    names: Vec<String>,
    /// Same as TOPIC
    #[arg(short = 't', long = "topic", value_name = "TOPIC", hide = true, add = Names::TOPICS)]
    topics: Vec<String>,
}

impl TopicNames {
    /// Creates the list from existing names.
    pub fn of(names: Vec<String>) -> Self {
        Self { names, topics: Vec::new() }
    }

    /// Removes and returns the arguments after the first topic that are keys of topic configs.
    pub fn take_config_keys(&mut self) -> Vec<String> {
        let first_key = usize::from(self.topics.is_empty()).min(self.names.len());
        self.names.extract_if(first_key.., |name| topic_key(name).is_some()).collect()
    }

    /// Returns all names in order, each once.
    pub fn read(&self, context: &mut Context) -> Result<Vec<String>, CliError> {
        read(self.names.iter().chain(&self.topics), "topic", context)
    }

    /// Returns the names as they were typed, or `None` if some come from standard input.
    pub fn typed(&self) -> Option<Vec<&str>> {
        self.names.iter().chain(&self.topics).map(|name| (name != "-").then_some(name.as_str())).collect()
    }

    /// Returns true if no name was given.
    pub fn is_empty(&self) -> bool {
        self.names.is_empty() && self.topics.is_empty()
    }
}

/// Groups by name.
#[derive(Clone, Debug, Default, Args)]
pub struct GroupNames {
    /// Group names; `-` reads them from standard input
    #[arg(value_name = "GROUP", add = Names::GROUPS, add = Dash::AsTyped)]
    names: Vec<String>,
    /// Same as GROUP
    #[arg(short = 'g', long = "group", value_name = "GROUP", hide = true, add = Names::GROUPS)]
    groups: Vec<String>,
}

impl GroupNames {
    /// Creates the list from existing names.
    pub fn of(names: Vec<String>) -> Self {
        Self { names, groups: Vec::new() }
    }

    /// Returns all names in order, each once.
    pub fn read(&self, context: &mut Context) -> Result<Vec<String>, CliError> {
        read(self.names.iter().chain(&self.groups), "group", context)
    }

    /// Returns true if no name was given.
    pub fn is_empty(&self) -> bool {
        self.names.is_empty() && self.groups.is_empty()
    }

    /// Number of given names; `-` counts as one but can stand for more.
    pub fn count(&self) -> usize {
        self.names.iter().chain(&self.groups).map(|name| if name == "-" { 2 } else { 1 }).sum()
    }
}

fn read<'a>(
    given: impl Iterator<Item = &'a String>,
    noun: &str,
    context: &mut Context,
) -> Result<Vec<String>, CliError> {
    let mut given = given.peekable();
    if given.peek().is_none() {
        return Err(CliError::usage(format!("specify a {noun}")));
    }
    let mut names: Vec<String> = Vec::new();
    for name in given {
        names.extend(if name == "-" { lines(&mut context.io)? } else { vec![name.clone()] });
    }
    let mut seen = BTreeSet::new();
    names.retain(|name| seen.insert(name.clone()));
    Ok(names)
}

/// Reads the names on standard input.
pub(crate) fn lines(io: &mut Io) -> Result<Vec<String>, CliError> {
    const LINES_MAX: usize = 1_000_000;
    let text = io.read_decoded(kr_text::file::decode)?;
    if text.lines().nth(LINES_MAX).is_some() {
        return Err(CliError::usage(format!("a list of names is limited to {LINES_MAX} lines")));
    }
    Ok(kr_text::names::parse(&text).collect())
}
