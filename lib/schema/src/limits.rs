//! Limits for schemas and data, which come from other people's registries and topics.
//!
//! `docs/reference/limits.md` states them for users.

/// Divisor of the limits that a short input can reach. With the real ones, a fuzzer would spend all its time there.
const FUZZING: usize = if cfg!(fuzzing) { 256 } else { 1 };

/// Size of the text of one schema.
pub const MAX_SCHEMA_BYTES: usize = 4 << 20;

/// Maximum number of values in a schema and its references. Each needs about 200 bytes.
pub(crate) const MAX_SCHEMA_VALUES: usize = 700_000;

/// Maximum number of tokens in a Protobuf schema and its imports. The compiler needs up to 500 bytes for each. A field has
/// about five.
pub(crate) const MAX_PROTOBUF_TOKENS: usize = 400_000;

/// Returns an upper bound for the values in the text of a schema. A list or an object counts as three.
pub(crate) fn value_count(text: &str) -> usize {
    let weight = |byte| match byte {
        b'[' | b'{' => 3,
        b',' | b';' => 1,
        _ => 0,
    };
    text.bytes().map(weight).sum()
}

/// Number of schemas that one schema refers to, directly or not.
pub const MAX_IMPORTS: usize = 256;

/// Size of the texts of all schemas that one schema refers to.
pub const MAX_IMPORT_BYTES: usize = 32 << 20;

/// Levels of nesting in a schema and in a value. Protobuf's libraries have the same limit.
pub const MAX_DEPTH: usize = 100;

/// Size of one key or value as JSON. A few bytes of Avro can describe an array of any length.
pub const MAX_JSON_BYTES: usize = (256 << 20) / FUZZING;

/// Digits of a decimal. Converting it takes quadratic time.
pub const MAX_DECIMAL_DIGITS: usize = 4096;

/// References of a JSON Schema that the validation of one value follows, and further ones for each byte of the value.
pub const MAX_REFERENCES: usize = 1_000_000 / FUZZING;
/// See [`MAX_REFERENCES`].
pub const MAX_REFERENCES_PER_BYTE: usize = 100;

/// Number of incompatibilities that one comparison reports.
pub const MAX_INCOMPATIBILITIES: usize = 100;

/// Pairs of subschemas that one comparison examines. Unions of unions multiply them.
pub const MAX_COMPARISONS: usize = 1_000_000 / FUZZING;
