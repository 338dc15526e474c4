//! Parses `--where`.

use jiff::Timestamp;
use kr_records::filter::Filter;

use crate::error::CliError;

/// Returns the filter of the option, if it is given.
pub fn parse(text: Option<&str>, now: Timestamp) -> Result<Option<Filter>, CliError> {
    let parse =
        |text| Filter::parse(text, now).map_err(|error| CliError::usage(format!("--where {text}: {error}")));
    text.map(parse).transpose()
}
