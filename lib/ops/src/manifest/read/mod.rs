//! Reads cluster files. Each YAML or JSON document is recognized by its content:
//!
//! | document | reader |
//! |---|---|
//! | sections such as `topics:` and `acls:` | [`sections`], [`defaults`], [`scope`], [`schemas`], [`dev`], [`test_data`] |
//! | a list of topics, or a single one | [`sections`] |
//! | a Kubernetes resource | [`kubernetes`], [`strimzi`] |
//! | the output of another command | [`listings`] |
//!
//! Only the first two can have [`variables`]. The others are written by programs, and their values are data.

mod budget;
mod defaults;
mod dev;
mod field;
mod folder;
mod kubernetes;
mod listings;
mod loaded;
mod other_tools;
mod schemas;
mod scope;
mod sections;
mod strimzi;
mod test_data;
#[cfg(test)]
mod tests;
mod variables;

use std::sync::Arc;

use kr_text::document::{self, YamlError};
use kr_text::interpolation::Interpolator;
use serde::de::IgnoredAny;
use serde_json::Value;

use self::budget::Limit;
pub use self::budget::TEXT_BYTES_MAX;
use self::defaults::TopicDefaults;
use self::field::{Field, Parsed};
pub use self::folder::Folder;
use self::loaded::Collector;
pub use self::loaded::DevSection;
pub use self::loaded::Loaded;
pub use self::sections::parse_assignment;
use crate::manifest::model::{KIND, Section};
use crate::manifest::origin::{FileError, Origin, Source, Step};
use crate::manifest::write::{FIRST_LINE, LAST_LINE};

/// Keys of a document.
const KEYS: [&str; 11] = [
    "kind", "dev", "scope", "defaults", "topics", "acls", "quotas", "users", "schemas", "records", "offsets",
];

/// Advice for a file or a section without content.
const EMPTY_HINT: &str =
    "restore its content; if it should list nothing, write an empty list such as `topics: []`";

/// Format of a document.
enum DocumentFormat {
    Sections,
    TopicList,
    Topic,
    Kubernetes,
    /// Output of another command, with its kind.
    Listing(Option<String>),
}

impl DocumentFormat {
    fn recognize(document: &Field<'_>) -> Parsed<Self> {
        if document.value.is_array() {
            return Ok(Self::TopicList);
        }
        if document.get("apiVersion").is_some() {
            return Ok(Self::Kubernetes);
        }
        Ok(match document.optional("kind", Field::text)? {
            None if document.get("name").is_some() => Self::Topic,
            None if document.get("items").is_none() => Self::Sections,
            Some(KIND) => Self::Sections,
            kind => Self::Listing(kind.map(str::to_owned)),
        })
    }

    fn has_variables(&self) -> bool {
        matches!(self, Self::Sections | Self::TopicList | Self::Topic)
    }
}

/// Like [`read_with_variables`], if no variable is set.
pub fn read(sources: Vec<Source>) -> Result<Loaded, Vec<FileError>> {
    read_with_variables(sources, &Interpolator::default())
}

/// Reads files as one manifest. Returns all mistakes, at most one per entry or variable.
pub fn read_with_variables(sources: Vec<Source>, variables: &Interpolator) -> Result<Loaded, Vec<FileError>> {
    let mut collector = Collector::default();
    for source in sources.into_iter().map(with_yaml_escapes).map(Arc::new) {
        if !collector.budget.is_exceeded {
            read_source(&mut collector, &source, variables);
        }
    }
    let Collector { mut loaded, mut errors, blank_sections, budget, .. } = collector;
    if !budget.is_exceeded {
        schemas::remove_errors_of_schema_files(&mut errors, &loaded.manifest);
    }
    // A section without a list is not managed, unless another file has one.
    for (section, origin) in blank_sections.into_iter().filter(|(section, _)| loaded.manifest.has(*section)) {
        if loaded.manifest.scope.included.contains_key(&section) {
            loaded.incomplete.push(origin.error("the section is empty").hint(EMPTY_HINT));
        }
    }
    // Resources of several clusters often have the same names, which explains the duplicates.
    if errors.is_empty() {
        Ok(loaded)
    } else {
        Err(loaded.mixed_clusters().into_iter().chain(errors).collect())
    }
}

/// Reads all documents of a file into the collector, and notes there its errors and whether it is cut off or empty.
fn read_source(collector: &mut Collector, source: &Arc<Source>, variables: &Interpolator) {
    let file = Origin::of(source, None);
    let errors_before = collector.errors.len();
    if is_truncated(&source.text) {
        let hint =
            format!("export it again; if you have removed its end on purpose, add the line `{LAST_LINE}`");
        let error = file.error("the file is cut off").hint(hint);
        // A cut inside a line may have shortened a name or a value, which does harm even without pruning.
        if !source.text.ends_with('\n') {
            return collector.errors.push(error);
        }
        collector.loaded.truncated.push(error);
    }

    let mut documents = match document::yaml_values(&source.text) {
        Ok(documents) => documents,
        Err(error) => {
            let foreign = other_tools::recognize(&file, &source.text, &[]);
            return collector.errors.push(foreign.unwrap_or_else(|| syntax_error(source, &error)));
        }
    };

    if let Err(error) = collector
        .spend(Limit::AliasBytes, budget::alias_bytes(&source.text, &documents), &file)
        .and_then(|()| collector.spend(Limit::Values, documents.iter().map(budget::values).sum(), &file))
    {
        return collector.errors.push(error);
    }

    let blank_sections_before = collector.blank_sections.len();
    for (index, value) in documents.iter_mut().enumerate() {
        if collector.budget.is_exceeded {
            return;
        }
        let result = read_document(collector, value, Origin::of(source, Some(index)), variables);
        collector.note_mistake(result);
        collector.loaded.manifest.scope.extend(std::mem::take(&mut collector.scope));
    }

    if documents.iter().all(is_blank) {
        // An empty file is reported once, instead of each of its blank sections.
        collector.blank_sections.truncate(blank_sections_before);
        collector.loaded.incomplete.push(file.error("the file is empty").hint(EMPTY_HINT));
    }

    // For the file of another tool, one error that says so replaces all others.
    if collector.errors.len() > errors_before
        && let Some(foreign) = other_tools::recognize(&file, &source.text, &documents)
    {
        collector.errors.truncate(errors_before);
        collector.errors.push(foreign);
    }
}

/// Returns true if a written file begins and does not end. A text may contain several.
fn is_truncated(text: &str) -> bool {
    let count = |marker: &str| text.lines().filter(|line| line.trim() == marker).count();
    count(FIRST_LINE) > count(LAST_LINE)
}

/// Returns true if a document has no keys with a value, apart from those that describe its format.
fn is_blank(document: &Value) -> bool {
    let is_blank = |(key, value): (&String, &Value)| value.is_null() || key == "kind" || key == "$schema";
    document.as_object().is_some_and(|mapping| mapping.iter().all(is_blank))
}

/// Rewrites the pairs of `\u` escapes with which JSON writes a character beyond U+FFFF. YAML has one escape for it.
fn with_yaml_escapes(source: Source) -> Source {
    const UNIT_LENGTH: usize = r"\uXXXX".len();

    let has_pairs = source.text.contains("\\ud") || source.text.contains("\\uD");
    if !has_pairs || serde_json::from_str::<IgnoredAny>(&source.text).is_err() {
        return source;
    }

    let mut text = String::new();
    let mut rest = source.text.as_str();
    while let Some(at) = rest.find('\\') {
        let unit = |start: usize| {
            u16::from_str_radix(rest.get(start..start + UNIT_LENGTH)?.strip_prefix("\\u")?, 16).ok()
        };
        let decoded = unit(at)
            .zip(unit(at + UNIT_LENGTH))
            .and_then(|(high, low)| char::decode_utf16([high, low]).next()?.ok());
        let (escape, length) = match decoded.filter(|c| c.len_utf16() == 2) {
            Some(c) => (format!("\\U{:08x}", u32::from(c)), 2 * UNIT_LENGTH),
            None => (rest[at..at + 2].to_owned(), 2),
        };
        text.extend([&rest[..at], escape.as_str()]);
        rest = &rest[at + length..];
    }
    Source::new(source.name.clone(), text + rest)
}

/// Returns true for the path of a topic's name, or of a pattern of topics in the scope.
fn selects_topics(path: &[Step]) -> bool {
    match path {
        [Step::Key(first), .., Step::Key(last)] => {
            matches!((&**first, &**last), ("topics", "name") | ("scope", "topics"))
        }
        // The document is a plain list of topics, or a single topic.
        [Step::Index(_), Step::Key(key)] | [Step::Key(key)] => key == "name",
        _ => false,
    }
}

/// Replaces the variables of a document, and reads it into the collector.
fn read_document(
    collector: &mut Collector,
    value: &mut Value,
    origin: Origin,
    variables: &Interpolator,
) -> Parsed<()> {
    let format = DocumentFormat::recognize(&Field { value, origin: origin.clone() })?;
    if matches!(format, DocumentFormat::Sections) {
        dev::take(&mut collector.loaded, value, &origin, variables);
    }

    let expanded =
        if format.has_variables() { variables::expand(value, &origin, variables) } else { Ok([].into()) };
    match expanded {
        Ok(used_defaults) => collector.used_defaults = used_defaults,
        // Values that still have their references would only cause further errors.
        Err(mistakes) => {
            mistakes.into_iter().for_each(|mistake| collector.note_mistake(Err(mistake)));
            return Ok(());
        }
    }

    if let Some((_, default)) = collector.used_defaults.iter().find(|(path, _)| selects_topics(path)) {
        collector.loaded.used_defaults.of_selection = Some(default.clone());
    }

    let document = &Field { value, origin };
    let no_defaults = &TopicDefaults::default();
    match format {
        DocumentFormat::Sections => read_sections(collector, document),
        DocumentFormat::TopicList => {
            collector.loaded.manifest.topics.get_or_insert_default();
            collector.each(document, |collector, entry| sections::topic(collector, entry, no_defaults));
            Ok(())
        }
        DocumentFormat::Topic => sections::topic(collector, document, no_defaults),
        DocumentFormat::Kubernetes => kubernetes::resource(collector, document),
        DocumentFormat::Listing(kind) => listings::listing(collector, document, kind.as_deref()),
    }
}

/// Reads the scope and the sections of a cluster file into the collector.
fn read_sections(collector: &mut Collector, document: &Field<'_>) -> Parsed<()> {
    document.allow_also(&KEYS, |key| key == "$schema")?;
    let defaults = TopicDefaults::read(collector, document)?;
    collector.scope = document.optional("scope", scope::scope)?.unwrap_or_default();

    let patterns =
        collector.scope.included.values().chain(collector.scope.excepted.values()).map(Vec::len).sum();
    collector.spend(Limit::Patterns, patterns, &document.origin.key("scope"))?;

    for section in Section::ALL {
        if document.value.get(section.name()).is_some_and(Value::is_null) {
            collector.blank_sections.push((section, document.origin.key(section.name())));
        }
    }

    // An empty list still declares its section.
    if let Some(list) = document.get("topics") {
        collector.loaded.manifest.topics.get_or_insert_default();
        collector.each(&list, |collector, entry| sections::topic(collector, entry, &defaults));
    }
    if let Some(list) = document.get("acls") {
        collector.loaded.manifest.acls.get_or_insert_default();
        collector.each(&list, sections::acls);
    }
    if let Some(list) = document.get("quotas") {
        collector.loaded.manifest.quotas.get_or_insert_default();
        collector.each(&list, sections::quota);
    }
    if let Some(list) = document.get("users") {
        collector.loaded.manifest.users.get_or_insert_default();
        collector.each(&list, sections::user);
    }
    if let Some(list) = document.get("schemas") {
        collector.loaded.manifest.schemas.get_or_insert_default();
        collector.each(&list, schemas::schema);
    }
    if let Some(list) = document.get("records") {
        collector.each(&list, test_data::record_file);
    }
    if let Some(list) = document.get("offsets") {
        collector.each(&list, test_data::group_offset);
    }
    Ok(())
}

/// Converts an error of the parser, with advice for the usual causes.
fn syntax_error(source: &Arc<Source>, error: &YamlError) -> FileError {
    let line = error.location().map(|location| location.line());
    let hint = kr_text::yaml::syntax_hint(&source.text, error);
    let mut error = Origin::of(source, None).error(error.to_string());
    (error.line, error.hint) = (line, hint.map(str::to_owned));
    error
}
