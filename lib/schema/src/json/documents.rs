//! A JSON Schema with the documents that its `$ref`s name.

use std::collections::BTreeSet;
use std::sync::Arc;

use jsonschema::Validator;
use referencing::{Draft, Registry, Retrieve, Uri};
use serde_json::Value;

use super::subschema::Subschema;
use super::work_limit::{self, ReferenceCounter};
use crate::error::{SchemaError, shortened};
use crate::limits::MAX_DEPTH;
use crate::reference::Import;

/// Address of a schema without an `$id`, as in `jsonschema`.
const BASE: &str = "json-schema:///";

/// Draft of a schema whose `$schema` is missing or unknown, as in Confluent's registry.
const DEFAULT_DRAFT: Draft = Draft::Draft7;

/// Parses one document.
pub(super) fn parse(text: &str) -> Result<Value, SchemaError> {
    let text = text.trim_start_matches('\u{feff}');
    if kr_text::nesting::depth(text, "[{", "]}") > MAX_DEPTH {
        return Err(SchemaError::Invalid(format!("the schema is nested more than {MAX_DEPTH} levels deep")));
    }
    match serde_json::from_str(text) {
        Ok(value @ (Value::Object(_) | Value::Bool(_))) => Ok(value),
        Ok(_) => Err(SchemaError::Invalid("a JSON Schema is an object, true or false".to_owned())),
        Err(error) => Err(SchemaError::Invalid(format!("invalid JSON: {error}"))),
    }
}

/// Removes a `$schema` that the libraries would try to fetch.
fn with_known_draft(mut document: Value) -> Value {
    if DEFAULT_DRAFT.detect(&document) == Draft::Unknown
        && let Some(keywords) = document.as_object_mut()
    {
        keywords.shift_remove("$schema");
    }
    document
}

/// Imported documents with their names.
#[derive(Clone, Debug)]
struct Imports(Arc<[(String, Value)]>);

impl Retrieve for Imports {
    fn retrieve(&self, uri: &Uri<String>) -> Result<Value, Box<dyn std::error::Error + Send + Sync>> {
        let matching = self.0.iter().filter(|(name, _)| leads_to(name, uri.as_str()));
        Ok(matching.max_by_key(|(name, _)| name.len()).ok_or("no such import")?.1.clone())
    }
}

/// Returns true if a `$ref` can stand for this address. Its base is unknown, so only the ends are compared.
fn leads_to(reference: &str, uri: &str) -> bool {
    let path = reference.trim_end_matches('#').trim_start_matches(['.', '/']);
    uri.strip_suffix(path).is_some_and(|start| start.is_empty() || start.ends_with('/'))
}

#[derive(Debug)]
pub(super) struct Documents {
    root: Value,
    draft: Draft,
    imports: Imports,
    registry: Registry<'static>,
}

impl Documents {
    pub(super) fn new(schema: &Value, imports: &[Import]) -> Result<Documents, SchemaError> {
        let import = |Import { name, text }: &Import| match parse(text) {
            Ok(document) => Ok((name.clone(), with_known_draft(document))),
            Err(error) => Err(SchemaError::Invalid(format!("{name}: {error}"))),
        };
        let imports = Imports(imports.iter().map(import).collect::<Result<_, _>>()?);
        let root = with_known_draft(schema.clone());
        let draft = DEFAULT_DRAFT.detect(&root);
        let builder = Registry::new().draft(draft).retriever(imports.clone());
        let registry =
            builder.add(BASE, draft.create_resource(root.clone())).and_then(|builder| builder.prepare());
        match registry {
            Ok(registry) => Ok(Documents { root, draft, imports, registry }),
            Err(referencing::Error::Unretrievable { uri, .. }) => {
                let documents = std::iter::once(&root).chain(imports.0.iter().map(|(_, document)| document));
                let written =
                    documents.flat_map(external_references).find(|reference| leads_to(reference, &uri));
                Err(SchemaError::MissingImport(written.unwrap_or(&uri).to_owned()))
            }
            Err(error) => Err(SchemaError::Invalid(error.to_string())),
        }
    }

    pub(super) fn root(&self) -> Subschema<'_> {
        let base = referencing::uri::from_str(BASE).expect("the base is a valid address");
        Subschema::new(&self.root, self.registry.resolver(base), self.draft)
    }

    pub(super) fn direct_imports(&self) -> Vec<String> {
        let is_import = |name: &&str| self.imports.0.iter().any(|(import, _)| import == name);
        external_references(&self.root).into_iter().filter(is_import).map(str::to_owned).collect()
    }

    /// Returns true if both have the same documents.
    pub(super) fn equals(&self, other: &Documents) -> bool {
        let is_shared = |import| other.imports.0.contains(import);
        self.root == other.root
            && self.imports.0.len() == other.imports.0.len()
            && self.imports.0.iter().all(is_shared)
    }

    /// Returns a validator that needs [`work_limit::run`].
    pub(super) fn validator(&self) -> Result<Validator, SchemaError> {
        // The validator follows such a chain by recursion, and has no limit of its own.
        if self.root().has_chain_longer_than(MAX_DEPTH) {
            return Err(SchemaError::Invalid(format!(
                "references are nested more than {MAX_DEPTH} levels deep"
            )));
        }
        let counted = |document: &Value| {
            let mut document = document.clone();
            work_limit::add_counters(&mut document, self.draft);
            document
        };
        // The schema as it was written gives the errors, which have paths.
        let plain = self.build(&self.root, self.imports.clone())?;
        let imports = self.imports.0.iter().map(|(name, document)| (name.clone(), counted(document)));
        // This fails only if a reference leads into a keyword that its draft ignores.
        Ok(self.build(&counted(&self.root), Imports(imports.collect())).unwrap_or(plain))
    }

    fn build(&self, root: &Value, imports: Imports) -> Result<Validator, SchemaError> {
        let options = jsonschema::options().with_draft(self.draft).with_retriever(imports);
        let options = options.with_keyword(work_limit::KEYWORD, |_, _, _| Ok(Box::new(ReferenceCounter)));
        // Some serializers do not check `format`, and what they wrote must be accepted again.
        options.should_validate_formats(false).build(root).map_err(|error| {
            let reason = shortened(&error.to_string());
            SchemaError::Invalid(match error.instance_path().as_str() {
                "" => reason,
                path => format!("{path}: {reason}"),
            })
        })
    }
}

/// Returns the documents that the `$ref`s of a document name, as they are written.
fn external_references(document: &Value) -> BTreeSet<&str> {
    let mut found = BTreeSet::new();
    let mut open = vec![document];
    while let Some(value) = open.pop() {
        let reference = value.get("$ref").and_then(Value::as_str).and_then(|text| text.split('#').next());
        found.extend(reference.filter(|name| !name.is_empty()));
        open.extend(value.as_object().into_iter().flat_map(|object| object.values()));
        open.extend(value.as_array().into_iter().flatten());
    }
    found
}
