//! Rules of `kr produce --failed`: the files that it accepts, and the time for reading the input that was not sent.

use std::io::ErrorKind;
use std::path::Path;
use std::time::Duration;

use kr_os::file::{FileId, is_regular};
use kr_records::input::{Cut, FailedFile, InputRules, SaveError};

use super::ProduceArgs;
use crate::commands::prelude::*;

/// Time for counting the rest of an input that is not saved, and for the lines that were typed ahead.
const COUNTING_TIME: Duration = Duration::from_secs(1);

/// Time for saving the rest of a pipe, which may never end. `--timeout` replaces it.
const PIPE_TIME: Duration = Duration::from_secs(10);

/// Creates the file of `--failed`, if the option is given.
pub(super) fn create(args: &ProduceArgs, rules: &InputRules) -> Result<Option<FailedFile>, CliError> {
    let Some(path) = &args.failed else { return Ok(None) };
    if path.as_os_str() == "-" {
        return Err(CliError::usage("--failed needs the name of a file, not -"));
    }
    let fits_a_line = |file: &Path| file.to_str().is_some_and(|name| name != "-" && !name.contains('\n'));
    if matches!(rules.cut, Cut::File)
        && (args.files.is_empty() || !args.files.iter().all(|file| fits_a_line(file)))
    {
        return Err(CliError::usage(
            "with --file-per-record, --failed lists the names of files, one per line",
        )
        .hint("list the files after the topic argument; their names must be UTF-8 without line breaks"));
    }
    if args.files.len() > 1
        && matches!(&rules.cut, Cut::Format(format) if format.is_text() && format.ending().is_empty())
    {
        return Err(CliError::usage("--failed cannot separate the records of several files in this format")
            .hint("end the format of -f with a delimiter, or send one file at a time"));
    }
    refuse_input(args, path)?;
    let file = FailedFile::create(path, rules).map_err(save_error)?;
    // An input that did not exist may be the new file.
    refuse_input(args, path)?;
    refuse_input(args, file.unknown_path())?;
    Ok(Some(file))
}

/// Fails if the file is one of the inputs, under any name.
fn refuse_input(args: &ProduceArgs, file: &Path) -> Result<(), CliError> {
    let identity = |path: &Path| FileId::from_path(path).ok();
    let own = if file.is_file() { identity(file) } else { None };
    let is_stdin =
        own.is_some() && input_stream(args).and_then(|stdin| FileId::from_file(&stdin).ok()) == own;
    if is_stdin || input_paths(args).any(|input| input == file || (own.is_some() && identity(input) == own)) {
        let message = format!("cannot save records to {}: it is also the input", file.display());
        return Err(CliError::usage(message).hint("name another file with --failed"));
    }
    Ok(())
}

fn input_paths(args: &ProduceArgs) -> impl Iterator<Item = &Path> {
    args.files.iter().filter(|file| file.as_os_str() != "-").map(|file| file.as_path())
}

/// Returns standard input if it is one of the inputs.
fn input_stream(args: &ProduceArgs) -> Option<std::fs::File> {
    args.reads_stdin().then(kr_os::terminal::stdin_file)?.ok()
}

/// Converts an error of the file, and adds a hint.
pub(super) fn save_error(error: SaveError) -> CliError {
    let failed = CliError::failed(error.to_string());
    let failed = match error.source.kind() {
        ErrorKind::AlreadyExists => CliError { kind: Kind::Refused, ..failed }
            .hint("it may hold records that failed earlier: name another file with --failed, or delete it"),
        _ => failed,
    };
    failed.caused_by(error.source)
}

/// Returns the longest time for reading the input that is left after sending.
pub(super) fn time_for_the_rest(args: &ProduceArgs, is_interrupted: bool, context: &Context) -> Duration {
    let is_typed = context.io.stdin_is_terminal && args.reads_stdin();
    let has_only_files = || {
        input_paths(args).all(|path| path.is_file() || !path.exists())
            && input_stream(args).is_none_or(|stdin| is_regular(&stdin))
    };
    match &args.failed {
        None if is_interrupted && is_typed => Duration::ZERO,
        None => COUNTING_TIME,
        Some(_) if is_typed && args.files.len() <= 1 => COUNTING_TIME,
        Some(_) if has_only_files() => Duration::MAX,
        Some(_) => context.global.timeout.unwrap_or(PIPE_TIME),
    }
}
