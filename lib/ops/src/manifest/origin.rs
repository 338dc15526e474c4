//! Positions in files, and the errors that name them.
//!
//! The YAML parser reports a line only with an error. So a position is kept as a path of keys, and its line is found when
//! it is printed: the text is parsed again, up to an error that is raised at that path.

use std::fmt::{self, Write as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use serde::de::{DeserializeSeed, Error, IgnoredAny, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer};

/// Text of a file.
#[derive(Debug)]
pub struct Source {
    /// Path of the file as the user gave it.
    pub name: String,
    /// Decoded content.
    pub text: String,
}

impl Source {
    /// Creates a source.
    pub fn new(name: impl Into<String>, text: impl Into<String>) -> Self {
        Self { name: name.into(), text: text.into() }
    }
}

/// Step from a mapping or a list to one of its values.
#[derive(Clone, Debug)]
pub(crate) enum Step {
    Key(String),
    Index(usize),
}

/// Position of a value in a file. It is displayed as `cluster.yaml:12: topics[3].partitions`.
#[derive(Clone, Debug)]
pub struct Origin {
    source: Arc<Source>,
    /// Index among the documents that are not empty; `None` for the file as a whole.
    document: Option<usize>,
    path: Vec<Step>,
}

impl Origin {
    pub(crate) fn of(source: &Arc<Source>, document: Option<usize>) -> Self {
        Self { source: Arc::clone(source), document, path: Vec::new() }
    }

    pub(crate) fn step(&self, step: Step) -> Self {
        let mut inner = self.clone();
        inner.path.push(step);
        inner
    }

    /// Returns the position of a key of this mapping. If it has none, the line is that of the mapping.
    #[must_use]
    pub fn key(&self, key: &str) -> Self {
        self.step(Step::Key(key.to_owned()))
    }

    /// Returns the directory that relative paths in the file refer to.
    pub fn directory(&self) -> PathBuf {
        Path::new(&self.source.name).parent().map(Path::to_owned).unwrap_or_default()
    }

    /// Creates an error at this position.
    pub fn error(&self, message: impl Into<String>) -> FileError {
        FileError { origin: self.clone(), line: None, message: message.into(), hint: None }
    }

    fn line(&self) -> Option<usize> {
        let mut earlier = self.document?;
        for document in serde_norway::Deserializer::from_str(&self.source.text) {
            if earlier > 0 {
                earlier -= usize::from(Option::<IgnoredAny>::deserialize(document).ok()?.is_some());
            } else if let Err(found) = PathFinder(&self.path).deserialize(document) {
                return found.location().map(|location| location.line());
            }
        }
        None
    }

    fn write(&self, line: Option<usize>, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.source.name)?;
        if let Some(line) = line.or_else(|| self.line()) {
            write!(f, ":{line}")?;
        }
        let mut field = String::new();
        for step in &self.path {
            match step {
                Step::Key(key) if field.is_empty() => field.push_str(key),
                Step::Key(key) => write!(field, ".{key}")?,
                Step::Index(index) => write!(field, "[{index}]")?,
            }
        }
        if field.is_empty() { Ok(()) } else { write!(f, ": {field}") }
    }
}

impl fmt::Display for Origin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.write(None, f)
    }
}

/// Mistake in a file. Displaying it parses the file again, so callers print only the first few.
#[derive(Clone, Debug)]
pub struct FileError {
    origin: Origin,
    /// Line of a syntax error, which has no path.
    pub(crate) line: Option<usize>,
    message: String,
    /// Advice for the user.
    pub hint: Option<String>,
}

impl FileError {
    /// Adds advice for the user.
    #[must_use]
    pub fn hint(self, hint: impl Into<String>) -> Self {
        Self { hint: Some(hint.into()), ..self }
    }
}

impl fmt::Display for FileError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.origin.write(self.line, f)?;
        write!(f, ": {}", self.message)
    }
}

impl std::error::Error for FileError {}

/// Fails at the end of a path, or at its last value that exists. Only an empty value is no error.
struct PathFinder<'a>(&'a [Step]);

impl<'de> DeserializeSeed<'de> for PathFinder<'_> {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<(), D::Error> {
        deserializer.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for PathFinder<'_> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("nothing")
    }

    fn visit_unit<E: Error>(self) -> Result<(), E> {
        Ok(())
    }

    fn visit_none<E: Error>(self) -> Result<(), E> {
        Ok(())
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<(), A::Error> {
        if let [Step::Index(index), rest @ ..] = self.0 {
            for _ in 0..*index {
                list.next_element::<IgnoredAny>()?;
            }
            list.next_element_seed(PathFinder(rest))?;
        }
        Err(A::Error::custom("found"))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut mapping: A) -> Result<(), A::Error> {
        if let [Step::Key(key), rest @ ..] = self.0 {
            while let Some(is_wanted) = mapping.next_key_seed(KeyFinder { key, is_last: rest.is_empty() })? {
                if is_wanted {
                    mapping.next_value_seed(PathFinder(rest))?;
                } else {
                    mapping.next_value::<IgnoredAny>()?;
                }
            }
        }
        Err(A::Error::custom("found"))
    }
}

/// Returns true for the key of a step, and fails at the key of the last step.
struct KeyFinder<'a> {
    key: &'a str,
    is_last: bool,
}

impl<'de> DeserializeSeed<'de> for KeyFinder<'_> {
    type Value = bool;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<bool, D::Error> {
        deserializer.deserialize_str(self)
    }
}

impl Visitor<'_> for KeyFinder<'_> {
    type Value = bool;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a key")
    }

    fn visit_str<E: Error>(self, key: &str) -> Result<bool, E> {
        if key == self.key && self.is_last { Err(E::custom("found")) } else { Ok(key == self.key) }
    }
}
