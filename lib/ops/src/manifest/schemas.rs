//! Loads the schemas that files declare, and orders them so that each follows those that it refers to.
//!
//! An import that no reference names is read from its file, and gets a subject of its own, as with `kr schema register`.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kr_registry::files::{self, Loader, LocalSchema};
use kr_registry::{in_context_of, ordered_imports};
use kr_schema::limits::MAX_IMPORTS;
use kr_schema::{Import, Schema, SchemaError};

use super::plan::NewVersion;
use super::{DeclaredSchema, FileError, Loaded, Object, Origin, SchemaContent, SchemaReference};

/// Schema that a reference leads to.
#[derive(Clone, Debug)]
pub(crate) struct Referenced {
    /// Version; `None` if the files declare the schema.
    pub version: Option<i32>,
    pub text: String,
    /// All schemas that it refers to.
    pub imports: Vec<Import>,
}

impl Referenced {
    /// Adds what a reference with this name imports. Of two imports with one name, the first counts.
    pub(crate) fn add_to(&self, imports: &mut Vec<Import>, name: &str) {
        let own = Import { name: name.to_owned(), text: self.text.clone() };
        for import in [&own].into_iter().chain(&self.imports) {
            if imports.iter().all(|known| known.name != import.name) {
                imports.push(import.clone());
            }
        }
    }
}

/// Schemas by the subject and the version that references name.
pub(crate) type ReferencedSchemas = BTreeMap<(String, Option<i32>), Referenced>;

/// Returns the mistakes in the schemas of files. One that needs a schema of the registry is only read.
pub fn mistakes(loaded: &Loaded) -> Vec<FileError> {
    load(loaded, ReferencedSchemas::new()).err().unwrap_or_default()
}

/// Returns the schemas to register. Those are left out whose references `of_registry` lacks.
pub(crate) fn load(
    loaded: &Loaded,
    of_registry: ReferencedSchemas,
) -> Result<Vec<NewVersion>, Vec<FileError>> {
    let Some(walk) = Walk::through(loaded, of_registry) else { return Ok(Vec::new()) };
    if walk.mistakes.is_empty() { Ok(walk.ordered) } else { Err(walk.mistakes) }
}

/// Returns the valid schemas that need none of the registry, by subject.
pub fn parsed(loaded: &Loaded) -> BTreeMap<String, Arc<Schema>> {
    Walk::through(loaded, ReferencedSchemas::new()).map(|walk| walk.parsed).unwrap_or_default()
}

struct Walk<'a> {
    loaded: &'a Loaded,
    declared: &'a BTreeMap<String, DeclaredSchema>,
    known: ReferencedSchemas,
    /// Subjects whose references are being loaded.
    open: Vec<&'a str>,
    visited: BTreeSet<&'a str>,
    ordered: Vec<NewVersion>,
    /// Index of each subject in `ordered`.
    positions: BTreeMap<String, usize>,
    parsed: BTreeMap<String, Arc<Schema>>,
    mistakes: Vec<FileError>,
}

impl<'a> Walk<'a> {
    fn through(loaded: &'a Loaded, of_registry: ReferencedSchemas) -> Option<Self> {
        let declared = loaded.manifest.schemas.as_ref()?;
        let mut walk = Self {
            loaded,
            declared,
            known: of_registry,
            open: Vec::new(),
            visited: BTreeSet::new(),
            ordered: Vec::new(),
            positions: BTreeMap::new(),
            parsed: BTreeMap::new(),
            mistakes: Vec::new(),
        };
        declared.keys().for_each(|subject| walk.visit(subject));
        Some(walk)
    }

    fn visit(&mut self, subject: &'a str) {
        let Some(schema) = self.declared.get(subject) else { return };
        let origin = &self.loaded.origins[&Object::Subject(subject.to_owned())];
        if self.open.contains(&subject) || self.open.len() > MAX_IMPORTS {
            let error =
                origin.key("references").error("the references form a cycle, or are nested too deeply");
            return self.mistakes.push(error);
        }
        if !self.visited.insert(subject) {
            return;
        }

        self.open.push(subject);
        for reference in schema.references.iter().filter(|reference| reference.version.is_none()) {
            self.visit(&reference.subject);
        }
        self.open.pop();

        let added = self.load(subject, schema, origin);
        self.mistakes.extend(added.err());
    }

    fn load(&mut self, subject: &str, schema: &DeclaredSchema, origin: &Origin) -> Result<(), FileError> {
        let (path, origin) = match &schema.content {
            SchemaContent::File(path) => (path.clone(), &origin.key("file")),
            SchemaContent::Text(_) => (origin.directory().join("the schema"), &origin.key("schema")),
        };
        let bytes = match &schema.content {
            SchemaContent::File(_) => kr_text::file::read_bytes(&path)
                .map_err(|error| origin.error(format!("cannot read {}: {error}", path.display())))?,
            SchemaContent::Text(text) => text.clone().into_bytes(),
        };

        let mut given = Vec::new();
        let mut imports = Vec::new();
        for reference in &schema.references {
            let Some(other) = self.known.get(&(reference.subject.clone(), reference.version)) else {
                return Ok(());
            };
            other.add_to(&mut imports, &reference.name);
            given.push(SchemaReference { version: other.version, ..reference.clone() });
        }

        let loader = Loader { includes: &[], format: schema.format, known: &imports, is_for_upload: true };
        let local = loader.load_bytes(&path, bytes).map_err(|error| load_error(error, origin))?;
        for part in
            ordered_imports(&local, &imports, subject).map_err(|error| origin.error(error.to_string()))?
        {
            let references = references_of(&part.schema, &local, subject, &given, false);
            self.add(&part.subject, &part.schema, part.text, references, origin)?;
        }
        let references = references_of(&local.schema, &local, subject, &given, true);
        self.add(subject, &local.schema, local.text.clone(), references, origin)?;

        self.parsed.insert(subject.to_owned(), local.schema);
        let imports = [imports, local.imports].concat();
        self.known
            .insert((subject.to_owned(), None), Referenced { version: None, text: local.text, imports });
        Ok(())
    }

    /// Adds a schema, unless another one has imported it.
    fn add(
        &mut self,
        subject: &str,
        schema: &Schema,
        text: String,
        references: Vec<SchemaReference>,
        origin: &Origin,
    ) -> Result<(), FileError> {
        schema.verify().map_err(|error| origin.error(format!("cannot register \"{subject}\": {error}")))?;
        let new = NewVersion {
            subject: subject.to_owned(),
            latest: None,
            format: schema.format(),
            references,
            text,
        };

        let position = *self.positions.entry(subject.to_owned()).or_insert(self.ordered.len());
        match self.ordered.get(position) {
            None => self.ordered.push(new),
            Some(earlier) if *earlier == new => {}
            Some(_) => {
                let error = origin.error(format!("subject \"{subject}\" would get two different schemas"));
                return Err(error.hint("declare the import under schemas, and name it in references"));
            }
        }
        Ok(())
    }
}

/// Returns the references of a schema or of one of its files. The `given` ones also provide what they import themselves.
fn references_of(
    schema: &Schema,
    local: &LocalSchema,
    parent: &str,
    given: &[SchemaReference],
    is_declared: bool,
) -> Vec<SchemaReference> {
    let is_file = |name: &String| local.imports.iter().any(|import| import.name == *name);
    let (files, others): (Vec<String>, Vec<String>) = schema.direct_imports().into_iter().partition(is_file);

    let needs_all = is_declared || others.iter().any(|name| given.iter().all(|given| given.name != *name));
    let given = given.iter().filter(|given| needs_all || others.contains(&given.name));
    let of_file =
        |name: String| SchemaReference { subject: in_context_of(parent, &name), name, version: None };
    files.into_iter().map(of_file).chain(given.cloned()).collect()
}

fn load_error(error: files::FileError, origin: &Origin) -> FileError {
    const HINT: &str =
        "declare the import under schemas, and add `references: [{name: NAME, subject: SUBJECT}]`";
    match error {
        files::FileError::Schema { error: error @ SchemaError::MissingImport(_), .. } => {
            origin.error(error.to_string()).hint(HINT)
        }
        files::FileError::Schema { error, .. } => origin.error(error.to_string()),
        files::FileError::Envelope { reason, .. } => origin.error(format!("this is not a schema: {reason}")),
        files::FileError::Read { .. } => origin.error(error.to_string()),
        files::FileError::NotOffered { .. } | files::FileError::Ambiguous { .. } => {
            origin.error(error.to_string()).hint(HINT)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::manifest::{Source, read};

    /// Returns an entry with a record that has a field of each of these types, and refers to their subjects.
    fn entry(name: &str, types: &[&str]) -> String {
        let fields = Vec::from_iter(types.iter().map(|name| serde_json::json!({"name": "f", "type": name})));
        let schema = serde_json::json!({"type": "record", "name": name, "fields": fields});
        let references =
            Vec::from_iter(types.iter().map(|name| format!("{{name: {name}, subject: {name}}}")));
        format!("- {{subject: {name}, schema: '{schema}', references: [{}]}}\n", references.join(","))
    }

    fn subjects(entries: &[String]) -> Result<Vec<String>, String> {
        let loaded = read(vec![Source::new("c.yaml", format!("schemas:\n{}", entries.concat()))]).unwrap();
        let ordered = load(&loaded, ReferencedSchemas::new()).map_err(|mistakes| mistakes[0].to_string())?;
        Ok(ordered.into_iter().map(|schema| schema.subject).collect())
    }

    #[test]
    fn schema_follows_those_that_it_refers_to() {
        assert_eq!(
            subjects(&[entry("A", &["B"]), entry("B", &["C"]), entry("C", &[])]).unwrap(),
            ["C", "B", "A"]
        );
    }

    #[test]
    fn cycle_is_a_mistake_and_a_subject_of_the_registry_is_not() {
        let cycle = subjects(&[entry("A", &["B"]), entry("B", &["A"])]).unwrap_err();
        assert!(cycle.starts_with("c.yaml:2: schemas[0].references: the references form a cycle"), "{cycle}");

        assert_eq!(subjects(&[entry("A", &["Registered"]), entry("B", &[])]).unwrap(), ["B"]);
    }
}
