//! Keys and values with schemas: [`RecordDecoder`] converts them to JSON, and [`RecordEncoder`] converts JSON back.
//!
//! The formats are in `kr-schema`, and the requests in `kr-registry`. This module decides which schema a record has, and what
//! happens if it has none.

mod advisor;
mod decoded;
mod decoder;
mod encoder;
mod fixed;
mod framed;
mod glue;
mod name;
#[cfg(test)]
mod tests;

pub use advisor::{SchemaAdvisor, SchemaWarning};
pub use decoded::{Decoded, DecodedRecord, Fields, Outcome, RecordField};
pub(crate) use decoder::has_undecoded_key;
pub use decoder::{DecoderOptions, FieldDecoding, MissingSchema, RecordDecoder};
pub(crate) use encoder::encode_text;
pub use encoder::{
    EncodeError, EncoderOptions, FieldMark, FieldMarks, FieldRule, IdPlace, RecordEncoder, RuleSource,
    SchemaChoice,
};
pub use fixed::FixedSchema;
pub(crate) use fixed::describe_default_message;
pub(crate) use framed::FramedSchema;
pub use framed::{ConfiguredRegistry, RecordSchemas, SchemaDescription};
pub use name::{NamedSchema, SchemaName};
