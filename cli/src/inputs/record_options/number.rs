//! Options for keys and values that are binary numbers.

use clap::builder::{PossibleValue, PossibleValuesParser, TypedValueParser};
use kr_records::number::NumberType;

use crate::error::CliError;

/// Returns the parser of `--key-type` and `--value-type`.
pub fn type_parser() -> impl TypedValueParser<Value = NumberType> {
    let int = PossibleValue::new("int").alias("integer");
    let names = ["short".into(), int, "long".into(), "float".into(), "double".into()];
    PossibleValuesParser::new(names).map(|name| NumberType::named(&name).unwrap_or(NumberType::Int))
}

/// Returns the bytes that a producer writes for a key on the command line.
pub fn stored_key(key: &str, key_type: Option<NumberType>) -> Result<Vec<u8>, CliError> {
    let Some(key_type) = key_type else { return Ok(key.into()) };
    key_type.encode(key.as_bytes()).ok_or_else(|| {
        CliError::usage(format!("the key \"{key}\" is not a number of the type {}", key_type.name()))
    })
}
