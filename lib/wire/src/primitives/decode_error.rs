//! Errors in encoded data.

/// Error in data from another node or from disk.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DecodeError {
    /// The data ends inside a field.
    #[error("{needed} bytes needed at byte {at}, {remaining} left")]
    Truncated {
        /// Position of the field in the data.
        at: usize,
        /// Size of the field in bytes.
        needed: usize,
        /// Number of remaining bytes.
        remaining: usize,
    },
    /// A length or count is negative, or larger than the remaining data allows.
    #[error("length {claimed} at byte {at} does not fit the {remaining} bytes left")]
    Length {
        /// Position after the length field.
        at: usize,
        /// Value of the length field.
        claimed: i64,
        /// Number of remaining bytes.
        remaining: usize,
    },
    /// A required field is null.
    #[error("null at byte {at} where a value is required")]
    Null {
        /// Position after the field.
        at: usize,
    },
    /// A string is not UTF-8.
    #[error("string at byte {at} is not valid utf-8")]
    Utf8 {
        /// Position of the first byte of the string.
        at: usize,
    },
    /// A varint is too long or does not fit its type.
    #[error("varint at byte {at} is too long")]
    Varint {
        /// Position of the varint.
        at: usize,
    },
    /// A field has an invalid value.
    #[error("{what} at byte {at} cannot be {value}")]
    Value {
        /// Position after the field.
        at: usize,
        /// Description of the field.
        what: &'static str,
        /// Value of the field.
        value: i64,
    },
    /// There are bytes after the end of a message.
    #[error("{count} bytes left after the end of the message at byte {at}")]
    Trailing {
        /// Position of the end of the message.
        at: usize,
        /// Number of bytes after the end.
        count: usize,
    },
    /// The message would need much more memory than its size justifies.
    #[error(
        "array of {count} elements at byte {at} exceeds the memory limit for a message of {length} bytes"
    )]
    Memory {
        /// Position after the count of the array.
        at: usize,
        /// Number of elements in the array.
        count: usize,
        /// Size of the message in bytes.
        length: usize,
    },
    /// The API key is unknown.
    #[error("api key {key} is unknown")]
    Api {
        /// API key.
        key: i16,
    },
    /// The API exists, but not in this version, or this program does not support the version.
    #[error("version {version} of api key {key} is not supported")]
    Version {
        /// API key.
        key: i16,
        /// Requested version.
        version: i16,
    },
}

/// Result of a decoding operation.
pub type Decoded<T> = Result<T, DecodeError>;
