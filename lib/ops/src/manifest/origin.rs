//! Positions in files, and the errors that name them.
//!
//! A position is kept as a path of keys. Its line is looked up only when it is printed ([`super::lines`]).

use std::fmt::{self, Write as _};
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use super::lines::LineIndex;

/// Text of a file.
#[derive(Debug)]
pub struct Source {
    /// Path of the file as the user gave it.
    pub name: String,
    /// Decoded content.
    pub text: String,
    lines: OnceLock<LineIndex>,
}

impl Source {
    /// Creates a source.
    pub fn new(name: impl Into<String>, text: impl Into<String>) -> Self {
        Self { name: name.into(), text: text.into(), lines: OnceLock::new() }
    }
}

/// Step from a mapping or a list to one of its values.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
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
    last_step: Option<Arc<Link>>,
}

/// Step of a path, which shares the earlier ones with its siblings.
#[derive(Debug)]
struct Link {
    step: Step,
    earlier: Option<Arc<Link>>,
}

impl Origin {
    pub(crate) fn of(source: &Arc<Source>, document: Option<usize>) -> Self {
        Self { source: Arc::clone(source), document, last_step: None }
    }

    pub(crate) fn step(&self, step: Step) -> Self {
        let last_step = Some(Arc::new(Link { step, earlier: self.last_step.clone() }));
        Self { last_step, ..Self::of(&self.source, self.document) }
    }

    /// Returns the steps from the root of the document.
    pub(super) fn path(&self) -> Vec<Step> {
        let links = std::iter::successors(self.last_step.as_deref(), |link| link.earlier.as_deref());
        let mut path: Vec<Step> = links.map(|link| link.step.clone()).collect();
        path.reverse();
        path
    }

    /// Returns the position of a key of this mapping. If it has none, the line is that of the mapping.
    #[must_use]
    pub fn key(&self, key: &str) -> Self {
        self.step(Step::Key(key.to_owned()))
    }

    /// Returns the path of the file as the user gave it.
    pub fn file(&self) -> &Path {
        Path::new(&self.source.name)
    }

    /// Returns the directory that relative paths in the file refer to.
    pub fn directory(&self) -> PathBuf {
        self.file().parent().map(Path::to_owned).unwrap_or_default()
    }

    /// Creates an error at this position.
    pub fn error(&self, message: impl Into<String>) -> FileError {
        FileError { origin: self.clone(), line: None, message: message.into(), hint: None }
    }

    fn line(&self) -> Option<usize> {
        let document = self.document?;
        let lines = self.source.lines.get_or_init(|| LineIndex::of(&self.source.text));
        lines.line(document, &self.path())
    }

    fn write(&self, line: Option<usize>, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.source.name)?;
        if let Some(line) = line.or_else(|| self.line()) {
            write!(f, ":{line}")?;
        }
        let mut field = String::new();
        for step in &self.path() {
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

/// Mistake in a file.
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
    /// Returns the path of the file as the user gave it.
    pub fn file(&self) -> &str {
        &self.origin.source.name
    }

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
