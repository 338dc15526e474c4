//! Protobuf schemas: a compiled `.proto` file with its imports.
//!
//! `protox` compiles the text, and `prost-reflect` reads and writes the binary format. The modules here add what a
//! registry needs besides: built-in imports, message indexes, a printer, readable JSON and compatibility.

mod built_in;
mod compatibility;
mod compile;
mod from_json;
mod indexes;
mod print;
mod spelling;
#[cfg(test)]
mod tests;
mod to_json;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use prost::Message as _;
use prost_reflect::prost_types::FileDescriptorProto;
use prost_reflect::{DescriptorPool, DynamicMessage, FileDescriptor, MessageDescriptor, ReflectMessage as _};

use crate::compatibility::Incompatibility;
use crate::error::{DataError, SchemaError};
use crate::format::JsonStyle;
use crate::frame::Frame;
use crate::limits::MAX_IMPORT_BYTES;
use crate::reference::Import;

/// Number of messages that an error lists.
const LISTED_MESSAGES: usize = 20;

/// The file of a schema. Its pool holds the imports.
#[derive(Debug)]
pub(crate) struct ProtobufSchema {
    file: FileDescriptor,
}

impl ProtobufSchema {
    pub(crate) fn parse(text: &str, imports: &[Import]) -> Result<ProtobufSchema, SchemaError> {
        compile::compile(text, imports).map(|file| ProtobufSchema { file })
    }

    pub(crate) fn from_descriptor_set(bytes: &[u8]) -> Result<ProtobufSchema, SchemaError> {
        let invalid = |reason: &dyn std::fmt::Display| {
            SchemaError::Invalid(format!("invalid descriptor set: {reason}"))
        };
        if bytes.len() > MAX_IMPORT_BYTES {
            return Err(invalid(&format!("it is larger than {} MiB", MAX_IMPORT_BYTES >> 20)));
        }
        // A set that was written without `--include_imports` often lacks only Google's files, which this pool has.
        let mut pool = DescriptorPool::global();
        let built_in = pool.files().len();
        pool.decode_file_descriptor_set(bytes).map_err(|error| invalid(&error))?;
        let file = pool.files().skip(built_in).last().ok_or_else(|| invalid(&"it contains no file"))?;
        Ok(ProtobufSchema { file })
    }

    pub(crate) fn text(&self) -> String {
        print::print(&self.file, print::Order::Declared)
    }

    pub(crate) fn normalized_text(&self) -> String {
        print::print(&self.file, print::Order::Sorted)
    }

    pub(crate) fn serialized(&self) -> String {
        // Unlike the generated type, a dynamic message keeps custom options.
        let bytes = self.file.encode_to_vec();
        let file = DynamicMessage::decode(FileDescriptorProto::default().descriptor(), bytes.as_slice());
        BASE64_STANDARD.encode(file.map_or(bytes, |mut file| {
            file.clear_field_by_name("source_code_info");
            file.encode_to_vec()
        }))
    }

    pub(crate) fn direct_imports(&self) -> Vec<String> {
        let names = self.file.file_descriptor_proto().dependency.iter();
        names.filter(|name| built_in::open(name).is_none()).cloned().collect()
    }

    /// Returns the file whose messages the indexes count. A file without messages can stand for its public import.
    fn indexed_file(&self) -> FileDescriptor {
        let stand_in = (self.file.messages().len() == 0).then(|| self.file.public_dependencies().next());
        stand_in.flatten().unwrap_or_else(|| self.file.clone())
    }

    pub(crate) fn or_first(
        &self,
        message: Option<&MessageDescriptor>,
    ) -> Result<MessageDescriptor, DataError> {
        let message = message.cloned().or_else(|| self.indexed_file().messages().next());
        message.ok_or_else(|| DataError::new("the schema has no message"))
    }

    pub(crate) fn message(&self, name: &str) -> Result<MessageDescriptor, SchemaError> {
        let pool = self.file.parent_pool();
        if let Some(message) = pool.get_message_by_name(name) {
            return Ok(message);
        }
        let all: Vec<_> = pool
            .all_messages()
            .filter(|message| !message.is_map_entry() && !built_in::is_reserved(message.parent_file().name()))
            .collect();
        let ending = format!(".{name}");
        let mut matching: Vec<_> =
            all.iter().filter(|message| message.full_name().ends_with(&ending)).collect();
        if matching.iter().any(|message| message.parent_file() == self.file) {
            matching.retain(|message| message.parent_file() == self.file);
        }
        let (problem, listed) = match matching.as_slice() {
            [message] => return Ok((*message).clone()),
            [] => ("the schema has no message", all.iter().rev().collect()),
            _ => ("several messages are called", matching),
        };
        let mut names: Vec<_> =
            listed.iter().take(LISTED_MESSAGES).map(|message| message.full_name()).collect();
        names.sort_unstable();
        Err(SchemaError::Invalid(format!("{problem} {name:?}; choose one of: {}", names.join(", "))))
    }

    /// Returns the message of a frame, unless one was `chosen`, and the data without the indexes.
    pub(crate) fn read_indexes<'a>(
        &self,
        frame: &Frame<'a>,
        chosen: Option<&MessageDescriptor>,
    ) -> Result<(MessageDescriptor, &'a [u8]), DataError> {
        let bytes = frame.header_rest.unwrap_or(frame.data);
        let (message, rest) = match chosen {
            Some(message) => (message.clone(), indexes::skip(bytes)),
            None => indexes::read(&self.indexed_file(), bytes, frame.header_rest.map(|_| frame.data))?,
        };
        Ok((message, if frame.header_rest.is_some() { frame.data } else { rest }))
    }

    pub(crate) fn write_indexes(
        &self,
        message: Option<&MessageDescriptor>,
        out: &mut Vec<u8>,
    ) -> Result<(), DataError> {
        indexes::write(&self.indexed_file(), &self.or_first(message)?, out)
    }

    pub(crate) fn decode(
        &self,
        data: &[u8],
        message: Option<&MessageDescriptor>,
        style: JsonStyle,
        out: &mut Vec<u8>,
    ) -> Result<(), DataError> {
        to_json::write(&self.or_first(message)?, data, style, out)
    }

    pub(crate) fn encode(
        &self,
        json: &[u8],
        message: Option<&MessageDescriptor>,
        out: &mut Vec<u8>,
    ) -> Result<(), DataError> {
        from_json::read(&self.or_first(message)?, json)?.encode(out).map_err(DataError::new)
    }

    pub(crate) fn incompatibilities_with_writer(&self, writer: &ProtobufSchema) -> Vec<Incompatibility> {
        compatibility::compare(&self.indexed_file(), &writer.indexed_file())
    }
}
