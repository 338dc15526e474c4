//! References from one schema to others, and the GUID that follows from a schema and its references.

use std::collections::BTreeSet;

use md5::{Digest, Md5};
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::error::SchemaError;
use crate::limits::{MAX_IMPORT_BYTES, MAX_IMPORTS};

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

/// Collects all schemas that references lead to. The caller looks each one up.
///
/// The walk is depth first, as in Confluent's serializers. Of two references with the same name, the first counts.
#[derive(Debug)]
pub struct ImportWalk {
    /// References to visit, with the next one at the end.
    open: Vec<Reference>,
    names: BTreeSet<String>,
    imports: Vec<Import>,
    text_bytes: usize,
}

impl ImportWalk {
    /// Starts with the references of a schema.
    pub fn new(references: &[Reference]) -> Self {
        let open = references.iter().rev().cloned().collect();
        Self { open, names: BTreeSet::new(), imports: Vec::new(), text_bytes: 0 }
    }

    /// Returns the next reference, whose schema must be passed to [`ImportWalk::add`].
    pub fn next_reference(&mut self) -> Option<Reference> {
        std::iter::from_fn(|| self.open.pop()).find(|reference| self.names.insert(reference.name.clone()))
    }

    /// Adds the schema of a reference, with its own references. Fails if there are too many or too large ones.
    pub fn add(&mut self, name: String, text: &str, references: &[Reference]) -> Result<(), SchemaError> {
        self.text_bytes += text.len();
        if self.names.len().max(references.len()) > MAX_IMPORTS || self.text_bytes > MAX_IMPORT_BYTES {
            return Err(SchemaError::Invalid(format!(
                "the schema refers to more than {MAX_IMPORTS} others, or to more than {} MiB",
                MAX_IMPORT_BYTES >> 20
            )));
        }
        self.open.extend(references.iter().rev().cloned());
        self.imports.push(Import { name, text: text.to_owned() });
        Ok(())
    }

    /// Returns the schemas that were added.
    pub fn into_imports(self) -> Vec<Import> {
        self.imports
    }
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
