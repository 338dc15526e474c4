//! Compiles a schema with its imports. Each is the text of a `.proto` file, or a `FileDescriptorProto` in base64.
//!
//! Options are interpreted if that is possible, so that a text and its descriptor are the same schema. If it is not, more
//! and more of them [stay text](super::text_options).

use std::collections::BTreeMap;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use prost::Message as _;
use prost_reflect::prost_types::{DescriptorProto, FileDescriptorProto};
use prost_reflect::{DynamicMessage, FileDescriptor, ReflectMessage as _, Value};
use protox::Compiler;
use protox::file::{File, FileResolver};

use super::rewrite::{Rewritten, rewrite};
use super::text_options::{self, TextOptions};
use super::{built_in, editions};
use crate::error::SchemaError;
use crate::limits::MAX_DEPTH;
use crate::reference::Import;

/// Name of the schema's own file, as in Confluent's registry.
const ROOT: &str = "default";

/// Size of a text above which the positions of its declarations are dropped. They take most of the memory, and only add
/// line numbers to errors about names and types.
const POSITIONS_MAX_BYTES: usize = 256 << 10;

/// Parsed files by their import paths.
#[derive(Clone, Default)]
struct Files(BTreeMap<String, File>);

impl FileResolver for Files {
    fn open_file(&self, name: &str) -> Result<File, protox::Error> {
        self.0.get(name).cloned().ok_or_else(|| protox::Error::file_not_found(name))
    }
}

/// Parsed file, with the parts that the parser has not seen if it is a text.
struct Parsed(File, Rewritten);

impl Parsed {
    /// Returns the file for the linker.
    fn finish(self) -> Result<File, SchemaError> {
        let Parsed(file, Rewritten { options, edition, .. }) = self;
        if options.is_empty()
            && edition.is_none()
            && !editions::has_similar_fields(file.file_descriptor_proto())
        {
            return Ok(file);
        }
        let mut descriptor = file.file_descriptor_proto().transcode_to_dynamic();
        text_options::restore(&mut descriptor, &options);
        let mut bytes = descriptor.encode_to_vec();
        match edition {
            Some(edition) => editions::mark(&edition, &mut bytes)?,
            None => editions::mark_descriptor(&mut bytes)?,
        }
        File::decode_file_descriptor_proto(&bytes[..])
            .map_err(|error| SchemaError::Invalid(error.to_string()))
    }
}

/// Returns the compiled file of `text`.
pub(super) fn compile(text: &str, imports: &[Import]) -> Result<FileDescriptor, SchemaError> {
    let attempt = |text_options| compile_with(text, imports, text_options);
    [TextOptions::Custom, TextOptions::All].into_iter().fold(attempt(TextOptions::None), |result, next| {
        match result {
            Err(SchemaError::Invalid(_)) => attempt(next),
            other => other,
        }
    })
}

fn compile_with(
    text: &str,
    imports: &[Import],
    text_options: TextOptions,
) -> Result<FileDescriptor, SchemaError> {
    let Parsed(root, rewritten) = parse(ROOT, text, text_options)?;
    let mut files = imported_files(&root, imports, text_options)?;
    files.0.insert(ROOT.to_owned(), Parsed(root.clone(), rewritten.clone()).finish()?);
    let compiled = link(files.clone())?;

    // The first run had the positions for errors. They would point to the wrong lines after moving the entries.
    let mut moved = FileDescriptorProto { source_code_info: None, ..root.file_descriptor_proto().clone() };
    moved.message_type.iter_mut().for_each(move_map_entries_last);
    let is_descriptor = BASE64_STANDARD.decode(text.trim_start_matches('\u{feff}').trim()).is_ok();
    if is_descriptor || moved.message_type == root.file_descriptor_proto().message_type {
        return Ok(compiled);
    }

    // A large schema must not be in memory three times.
    drop((compiled, root));
    files.0.insert(ROOT.to_owned(), Parsed(moved.into(), rewritten).finish()?);
    link(files)
}

/// Makes the message indexes those of the text, in which a `map` field declares no message.
fn move_map_entries_last(message: &mut DescriptorProto) {
    // An entry that the text spells out has an uninterpreted option at this point, and so it keeps its place.
    message
        .nested_type
        .sort_by_key(|nested| nested.options.as_ref().is_some_and(|options| options.map_entry()));
    message.nested_type.iter_mut().for_each(move_map_entries_last);
}

/// Parses the files that `root` imports, directly or not.
fn imported_files(root: &File, imports: &[Import], text_options: TextOptions) -> Result<Files, SchemaError> {
    let mut files = Files::default();
    let mut wanted = root.file_descriptor_proto().dependency.clone();
    wanted.reverse();
    while let Some(name) = wanted.pop() {
        if files.0.contains_key(&name) {
            continue;
        }
        let file = match (imports.iter().find(|import| import.name == name), built_in::open(&name)) {
            (Some(_), Some(file)) if built_in::is_reserved(&name) => file,
            (Some(import), _) => parse(&name, &import.text, text_options)?.finish()?,
            (None, Some(file)) => file,
            (None, None) => return Err(SchemaError::MissingImport(name)),
        };
        wanted.extend(file.file_descriptor_proto().dependency.iter().rev().cloned());
        files.0.insert(name, file);
    }
    Ok(files)
}

fn parse(name: &str, text: &str, text_options: TextOptions) -> Result<Parsed, SchemaError> {
    let text = text.trim_start_matches('\u{feff}');
    if text.trim().is_empty() {
        return Err(SchemaError::Invalid("the schema is empty".to_owned()));
    }
    let (file, rewritten) = match from_base64(name, text)? {
        Some(file) => (file, Rewritten::default()),
        None => {
            let rewritten = rewrite(text, text_options);
            (File::from_source(name, &rewritten.text).map_err(|error| invalid(&error))?, rewritten)
        }
    };
    let file = if text.len() > POSITIONS_MAX_BYTES && file.source().is_some() {
        without_positions(&file)
    } else {
        file
    };
    if has_deep_option(&file.file_descriptor_proto().transcode_to_dynamic()) {
        return Err(SchemaError::Invalid(format!("an option is nested more than {MAX_DEPTH} levels deep")));
    }
    Ok(Parsed(file, rewritten))
}

fn without_positions(file: &File) -> File {
    FileDescriptorProto { source_code_info: None, ..file.file_descriptor_proto().clone() }.into()
}

fn from_base64(name: &str, text: &str) -> Result<Option<File>, SchemaError> {
    let Ok(mut bytes) = BASE64_STANDARD.decode(text.trim()) else { return Ok(None) };
    editions::mark_descriptor(&mut bytes)?;
    // Importers know the file by the name of the reference. Of two values for field 1, the last one counts.
    prost::encoding::string::encode(1, &name.to_owned(), &mut bytes);
    // In a descriptor that is cut off, the name can become the rest of the last field.
    Ok(File::decode_file_descriptor_proto(bytes.as_slice()).ok().filter(|file| file.name() == name))
}

/// Looks for an option that would overflow the stack of the library, which limits only the nesting of messages.
fn has_deep_option(message: &DynamicMessage) -> bool {
    message.fields().any(|(field, value)| match value {
        Value::String(text) => {
            field.name() == "aggregate_value" && kr_text::nesting::depth(text, "{<", "}>") > MAX_DEPTH
        }
        Value::Message(inner) => has_deep_option(inner),
        Value::List(items) => items.iter().filter_map(Value::as_message).any(has_deep_option),
        _ => false,
    })
}

fn link(files: Files) -> Result<FileDescriptor, SchemaError> {
    let mut compiler = Compiler::with_file_resolver(files);
    compiler.open_file(ROOT).map_err(|error| invalid(&error))?;
    Ok(compiler.descriptor_pool().get_file_by_name(ROOT).expect("the compiler has opened the file"))
}

fn invalid(error: &protox::Error) -> SchemaError {
    // Only the debug format has the position: `FILE:LINE:COLUMN: REASON`.
    let text = format!("{error:?}");
    SchemaError::Invalid(match text.strip_prefix(ROOT).and_then(|rest| rest.strip_prefix(':')) {
        Some(rest) if rest.starts_with(' ') => rest.trim_start().to_owned(),
        Some(rest) => format!("line {}", rest.replacen(':', ", column ", 1)),
        None => text,
    })
}
