//! Schemas and data of Protobuf.

#![no_main]

mod schemas;

use kr_schema::Format;

libfuzzer_sys::fuzz_target!(|input: &[u8]| schemas::fuzz(Format::Protobuf, input));
