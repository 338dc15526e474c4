//! Operands of the form `TOPIC.. N`: topics, and then the number that the command gives them.

use std::str::FromStr;

use clap::Args;

use super::patterns::PatternArgs;
use super::topics::TopicSelection;
use crate::declaration::{Dash, Names};
use crate::error::CliError;

/// Topics with a number after them. Each command words the help of `given`.
#[derive(Debug, Args)]
pub struct CountedTopics {
    #[arg(required = true, add = Names::TOPICS, add = Dash::AsTyped)]
    given: Vec<String>,
    /// Same as TOPIC
    #[arg(short = 't', long = "topic", value_name = "TOPIC", add = Names::TOPICS)]
    topics: Vec<String>,
    #[command(flatten)]
    patterns: PatternArgs,
}

impl CountedTopics {
    /// Returns the topics, and the number after them. `meaning` names that number in an error.
    pub fn split<N: FromStr>(&self, meaning: &str) -> Result<(TopicSelection, N), CliError> {
        let missing = || CliError::usage(format!("specify the {meaning} after the topics"));
        let (last, names) = self.given.split_last().ok_or_else(missing)?;
        if names.is_empty() && self.topics.is_empty() {
            return Err(CliError::usage(format!("specify topics, and then the {meaning}")));
        }

        let number =
            last.parse().map_err(|_| missing().hint(format!("\"{last}\" is not a positive number")))?;
        Ok((self.selection(names), number))
    }

    /// Returns all operands as topics, for a line on which an option has the number.
    pub fn without_number(&self) -> TopicSelection {
        self.selection(&self.given)
    }

    /// Returns true if a number follows a topic.
    pub fn has_number(&self) -> bool {
        self.given.len() > 1 && self.given.last().is_some_and(|last| last.parse::<i64>().is_ok())
    }

    fn selection(&self, names: &[String]) -> TopicSelection {
        TopicSelection::of([names, &self.topics].concat(), self.patterns)
    }
}
