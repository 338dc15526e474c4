//! Reads the files that a command line names. `-` is standard input.

use std::path::{Path, PathBuf};

use kr_text::file::{self, NotText};

use crate::context::Context;
use crate::error::CliError;

/// Replaces names with `*` or `?` by the files that they match, which on Unix the shell has done. Others stay as they are.
pub fn expand_wildcards(names: &[impl AsRef<Path>]) -> Vec<PathBuf> {
    let options = glob::MatchOptions { case_sensitive: false, ..glob::MatchOptions::new() };
    let matches = |name: &Path| {
        // No file on Windows has these characters, but one can have brackets.
        let pattern = name.to_str().filter(|name| cfg!(windows) && name.contains(['*', '?']))?;
        let found: Result<Vec<_>, _> = glob::glob_with(&pattern.replace('[', "[[]"), options).ok()?.collect();
        found.ok().filter(|found| !found.is_empty())
    };
    names
        .iter()
        .flat_map(|name| matches(name.as_ref()).unwrap_or_else(|| vec![name.as_ref().to_owned()]))
        .collect()
}

/// Returns the text of a file, or of standard input for `-`.
pub fn read_text(path: &str, context: &mut Context) -> Result<String, CliError> {
    read_decoded(path, file::decode, context)
}

/// Returns the text of a properties file, or of standard input for `-`.
pub fn read_properties(path: &str, context: &mut Context) -> Result<String, CliError> {
    read_decoded(path, file::decode_settings, context)
}

fn read_decoded(
    path: &str,
    decode: fn(Vec<u8>) -> Result<String, NotText>,
    context: &mut Context,
) -> Result<String, CliError> {
    if path == "-" {
        return context.io.read_decoded(decode);
    }
    let read = file::read_bytes(path.as_ref()).and_then(|bytes| Ok(decode(bytes)?));
    read.map_err(|error| CliError::usage(format!("cannot read {path}")).caused_by(error))
}
