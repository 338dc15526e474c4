//! Reads the files that a command line names. `-` is standard input.

use kr_text::file::{self, NotText};

use crate::context::Context;
use crate::error::CliError;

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
