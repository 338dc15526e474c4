//! Basic types of Kafka's messages: big-endian numbers, varints, strings, arrays and tagged fields.
//!
//! [`Reader`] borrows and never copies. [`Writer`] appends to a vector. Both support Kafka's two encodings: *plain*
//! with lengths of fixed size, and *compact* with varint lengths (plus one) and tagged fields (KIP-482). A flag selects
//! the encoding for a whole message, so that code for a message names each field only once.
//!
//! Memory is never allocated based on a claimed length alone: a count cannot exceed the number of remaining bytes, and
//! all arrays of a message share a [`MemoryBudget`].

mod decode_error;
mod memory_budget;
mod reader;
#[cfg(test)]
mod tests;
mod writer;

pub use decode_error::{DecodeError, Decoded};
pub use memory_budget::MemoryBudget;
pub use reader::Reader;
pub use writer::{Tags, Writer};
