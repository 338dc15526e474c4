//! Refuses a schema that would need too much memory, before it is compiled. Comments cost little, so the size in bytes does
//! not tell.

use base64::prelude::{BASE64_STANDARD, Engine as _};

use super::tokens;
use super::wire::{WireType, read_tag, read_value};
use crate::error::SchemaError;
use crate::limits::{MAX_DEPTH, MAX_PROTOBUF_TOKENS};

/// Checks the texts of a schema and of its imports. Each is a `.proto` file, or a descriptor in base64.
pub(super) fn check_texts<'a>(texts: impl Iterator<Item = &'a str>) -> Result<(), SchemaError> {
    let mut count = 0;
    for text in texts {
        count += match BASE64_STANDARD.decode(text.trim()) {
            Ok(descriptor) => descriptor_tokens(&descriptor, 0),
            Err(_) => tokens::iter(text).count(),
        };
        check(count)?;
    }
    Ok(())
}

/// Checks an encoded `FileDescriptorSet`.
pub(super) fn check_descriptor(bytes: &[u8]) -> Result<(), SchemaError> {
    check(descriptor_tokens(bytes, 0))
}

fn check(tokens: usize) -> Result<(), SchemaError> {
    if tokens <= MAX_PROTOBUF_TOKENS {
        return Ok(());
    }
    Err(SchemaError::Invalid(format!(
        "the schema and its imports have more than {MAX_PROTOBUF_TOKENS} names, numbers and punctuation marks"
    )))
}

/// Counts the names and declarations in a descriptor, which are the values with a length. A name that happens to be valid
/// Protobuf counts more than once.
fn descriptor_tokens(mut rest: &[u8], depth: usize) -> usize {
    let mut count = 0;
    while depth < MAX_DEPTH
        && let Ok((number, wire_type)) = read_tag(&mut rest)
        && let Ok(value) = read_value(&mut rest, number, wire_type)
    {
        if wire_type == WireType::Sized {
            count += 1 + descriptor_tokens(value.bytes, depth + 1);
        }
    }
    count
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn declarations_count_and_comments_do_not() {
        let is_accepted = |text: String| check_texts([text.as_str()].into_iter()).is_ok();
        let message = "message A { int32 a = 1; }\n";
        assert!(is_accepted(message.repeat(40_000)));
        assert!(!is_accepted(message.repeat(50_000)));
        assert!(is_accepted(format!("// {message}").repeat(100_000)));

        let empty_message = [0x22, 0];
        assert!(is_accepted(BASE64_STANDARD.encode(empty_message.repeat(MAX_PROTOBUF_TOKENS))));
        assert!(!is_accepted(BASE64_STANDARD.encode(empty_message.repeat(MAX_PROTOBUF_TOKENS + 1))));
    }
}
