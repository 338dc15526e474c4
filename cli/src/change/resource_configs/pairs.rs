//! Parses `KEY=VALUE` arguments and files into config edits.

use std::collections::{BTreeMap, BTreeSet};

use clap::Args;
use kr_client::ErrorCode;
use kr_client::admin::{ConfigEdit, ConfigOp};
use kr_kafka::secrets::redact_argument;
use kr_ops::manifest::config_value::in_kafkas_unit;
use kr_ops::report::Failure;

use crate::config::property_file;
use crate::config::secrets::split_pair;
use crate::context::Context;
use crate::declaration::Names;
use crate::error::CliError;
use crate::inputs::files::read_properties;

/// Option of the commands that take `KEY=VALUE` arguments.
#[derive(Debug, Args)]
pub struct PairFileArgs {
    /// Read more KEY=VALUE lines from a properties file; `-` is standard input
    #[arg(long, value_name = "FILE", add = Names::Paths)]
    pub file: Option<String>,
}

impl PairFileArgs {
    /// Returns the pairs of the file and of the arguments. Arguments take precedence.
    pub fn with_arguments(
        &self,
        given: Vec<(String, String)>,
        context: &mut Context,
    ) -> Result<Vec<(String, String)>, CliError> {
        let Some(path) = &self.file else { return Ok(given) };
        let mut pairs = property_file::parse(&read_properties(path, context)?);
        pairs.retain(|(key, _)| given.iter().all(|(other, _)| other != key));
        pairs.extend(given);
        if pairs.is_empty() {
            return Err(CliError::usage("the file contains no configs").hint("write KEY=VALUE lines"));
        }
        Ok(pairs)
    }
}

/// Parses `KEY=VALUE`. The value may contain equals signs and may be empty.
pub fn key_value(text: &str) -> Result<(String, String), String> {
    let (key, value) =
        split_pair(text).ok_or_else(|| format!("`{}` is not KEY=VALUE", redact_argument(text)))?;
    Ok((key.to_owned(), value.to_owned()))
}

/// Parses a key to remove. Rejects one with a secret value, which the output and the journal would have.
pub fn key_to_unset(text: &str) -> Result<String, &'static str> {
    if redact_argument(text) == text { Ok(text.to_owned()) } else { Err("unset takes only keys") }
}

/// Returns an error if a key is given twice with different values.
pub fn refuse_conflicts<T: PartialEq>(pairs: &[(String, T)]) -> Result<(), CliError> {
    let mut values = BTreeMap::new();
    match pairs.iter().find(|(key, value)| values.insert(key, value).is_some_and(|other| other != value)) {
        Some((key, _)) => Err(CliError::usage(format!("{key} is given twice with different values"))
            .hint("give each key once; separate the items of a list with commas")),
        None => Ok(()),
    }
}

/// Returns true for a value such as `1,b=2`. Some valid values look the same, so only the cluster may reject it.
pub fn has_further_pair(value: &str) -> bool {
    value.split_once(',').is_some_and(|(_, rest)| rest.contains('='))
}

/// Adds a hint for [`has_further_pair`] to the failures about invalid configs.
pub fn advise_separate_pairs(failures: &mut [Failure]) {
    let invalid = [ErrorCode::INVALID_CONFIG, ErrorCode::INVALID_REQUEST].map(|code| Some(code.0));
    for failure in failures.iter_mut().filter(|failure| invalid.contains(&failure.code)) {
        failure.hint = Some("separate configs with spaces, not with commas: KEY=VALUE KEY=VALUE".to_owned());
    }
}

/// Converts pairs to edits of one kind, one per key.
pub fn edits(
    pairs: &[(String, String)],
    op: impl Fn(String) -> ConfigOp,
) -> Result<Vec<ConfigEdit>, CliError> {
    refuse_conflicts(pairs)?;
    let mut seen = BTreeSet::new();
    let edit = |(key, value): &(String, String)| ConfigEdit {
        name: key.clone(),
        op: op(in_kafkas_unit(key, value)),
    };
    Ok(pairs.iter().filter(|(key, _)| seen.insert(key)).map(edit).collect())
}

/// Parses `-C KEY=VALUE`, a config of a new topic.
pub fn topic_config(text: &str) -> Result<(String, String), String> {
    let (key, value) = text.split_once('=').ok_or_else(|| format!("`{text}` is not KEY=VALUE"))?;
    Ok((key.to_owned(), kr_ops::manifest::config_value::in_kafkas_unit(key, value)))
}
