//! `--output-schema`: prints the JSON schema of the document that a command prints with `-o json`.

use std::ffi::OsString;

use serde_json::{Value, json};

use crate::args::innermost;
use crate::error::{CliError, Exit};
use crate::output::json;
use crate::output::schemas;
use crate::parse::tree;
use crate::process::io::Io;

/// Option that prints the schema.
const OPTION: &str = "--output-schema";

/// Prints the schema if the command line contains `--output-schema`, even if required arguments are missing. Returns
/// `None` if it does not.
pub(crate) fn print_schema_if_requested(args: &[OsString], io: &mut Io) -> Option<Result<Exit, CliError>> {
    let mut own = args.iter().take_while(|arg| *arg != "--");
    own.any(|arg| arg == OPTION).then(|| {
        let schema = json::pretty(&of_command(&typed_subcommands(args))?).map_err(CliError::json)?;
        io.print(schema)?;
        io.flush()?;
        Ok(Exit::DONE)
    })
}

/// Returns the subcommands on the command line, as typed after `kr`.
fn typed_subcommands(args: &[OsString]) -> String {
    let matches = tree::for_line(&crate::typed_words(args)).ignore_errors(true).try_get_matches_from(args);
    matches.map(|matches| innermost(&matches).0).unwrap_or_default()
}

fn of_command(command: &str) -> Result<Value, CliError> {
    let schemas: Vec<Value> = schemas::all()
        .iter()
        .filter(|published| published.covers(command))
        .map(|published| published.schema())
        .collect();
    match <[Value; 1]>::try_from(schemas) {
        Ok([schema]) => Ok(schema),
        Err(schemas) if schemas.is_empty() => {
            Err(CliError::usage(format!("`kr {command}` has no JSON output"))
                .hint("--output-schema works with commands that have an -o option"))
        }
        Err(schemas) => Ok(json!({
            "$schema": "https://json-schema.org/draft/2020-12/schema",
            "anyOf": schemas,
        })),
    }
}
