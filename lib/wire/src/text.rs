//! Strings that share the memory of the frame that contains them.

use bytes::Bytes;
pub use kafka_protocol::protocol::StrBytes;

/// Creates a string from text in a frame without copying it. The string keeps the frame in memory.
pub(crate) fn shared_text(frame: &Bytes, text: &str) -> StrBytes {
    StrBytes::from_utf8(frame.slice_ref(text.as_bytes())).expect("a str is valid UTF-8")
}
