//! References from one schema to others, and the GUID that follows from a schema and its references.

use md5::{Digest, Md5};
use serde::{Deserialize, Serialize};
use uuid::Uuid;

/// Reference to a registered schema, as in the registry's API.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Reference {
    /// Full name of the type (Avro), path of the import (Protobuf) or `$ref` (JSON Schema).
    pub name: String,
    /// Subject of the other schema.
    pub subject: String,
    /// Version in that subject.
    pub version: i32,
}

/// Text of a schema that another one refers to, directly or not.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Import {
    /// [`Reference::name`] of the reference.
    pub name: String,
    /// Text of the schema.
    pub text: String,
}

/// Returns the GUID that Confluent's registry gives a schema without metadata and rules. `text` is the stored text.
pub fn guid(text: &str, references: &[Reference]) -> Uuid {
    let mut sum = Md5::new();
    sum.update(text);
    for reference in references {
        sum.update(&reference.name);
        sum.update(&reference.subject);
        sum.update(reference.version.to_be_bytes());
    }
    Uuid::from_bytes(sum.finalize().into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn guid_is_the_md5_sum_of_text_and_references() {
        assert_eq!(guid("abc", &[]).to_string(), "90015098-3cd2-4fb0-d696-3f7d28e17f72");
        let reference = Reference { name: "b".into(), subject: "c".into(), version: 1 };
        assert_eq!(guid("a", &[reference]), guid("abc\0\0\0\x01", &[]));
    }
}
