//! Schemas and data of JSON Schema.

#![no_main]

mod schemas;

use kr_schema::Format;

libfuzzer_sys::fuzz_target!(|input: &[u8]| schemas::fuzz(Format::Json, input));
