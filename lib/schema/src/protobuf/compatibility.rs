//! Compatibility of Protobuf schemas, by the rules of Confluent's registry.
//!
//! Messages match by their names within the package, and fields by their numbers. Imported messages are compared
//! where a field uses them. Some changes that Confluent allows are refused too, because the reader would fail.

use std::collections::{BTreeSet, VecDeque};

use prost_reflect::{FieldDescriptor, FileDescriptor, Kind, MessageDescriptor, OneofDescriptor};

use super::editions::{self, Presence};
use super::spelling::{label, type_name};
use crate::compatibility::Incompatibility;

/// Returns the reasons why `reader` cannot read all data of `writer`.
pub(super) fn compare(reader: &FileDescriptor, writer: &FileDescriptor) -> Vec<Incompatibility> {
    let mut comparison = Comparison { reader, writer, pairs: VecDeque::new(), found: Vec::new() };
    comparison.pair_by_name(&reader.messages().collect::<Vec<_>>(), writer.messages());
    let mut compared = BTreeSet::new();
    while let Some((reader, writer)) = comparison.pairs.pop_front() {
        if compared.insert((reader.full_name().to_owned(), writer.full_name().to_owned())) {
            comparison.fields(&reader, &writer);
            comparison.oneofs(&reader, &writer);
        }
    }
    comparison.found
}

struct Comparison<'a> {
    reader: &'a FileDescriptor,
    writer: &'a FileDescriptor,
    /// Messages of reader and writer that remain to be compared.
    pairs: VecDeque<(MessageDescriptor, MessageDescriptor)>,
    found: Vec<Incompatibility>,
}

impl Comparison<'_> {
    fn report(&mut self, path: &str, reason: String) {
        self.found.push(Incompatibility { path: path.to_owned(), reason });
    }

    fn pair_by_name(
        &mut self,
        readers: &[MessageDescriptor],
        writers: impl Iterator<Item = MessageDescriptor>,
    ) {
        for writer in writers.filter(|writer| !writer.is_map_entry()) {
            match readers.iter().find(|reader| reader.name() == writer.name()) {
                Some(reader) => {
                    self.pairs.push_back((reader.clone(), writer.clone()));
                    self.pair_by_name(&reader.child_messages().collect::<Vec<_>>(), writer.child_messages());
                }
                None => self.report(
                    writer.full_name(),
                    "the writer has this message, but the reader does not".to_owned(),
                ),
            }
        }
    }

    fn fields(&mut self, reader: &MessageDescriptor, writer: &MessageDescriptor) {
        for written in writer.fields() {
            match reader.get_field(written.number()) {
                Some(read) => self.field(&read, &written),
                None if is_required(&written) => {
                    self.report(
                        written.full_name(),
                        "the writer requires this field, but the reader lacks it".to_owned(),
                    );
                }
                None => {}
            }
        }
        for read in
            reader.fields().filter(|read| is_required(read) && writer.get_field(read.number()).is_none())
        {
            self.report(
                read.full_name(),
                "the reader requires this field, but the writer lacks it".to_owned(),
            );
        }
    }

    fn field(&mut self, read: &FieldDescriptor, written: &FieldDescriptor) {
        let number = read.number();
        if !self.can_read(&read.kind(), &written.kind()) {
            let ours = describe(&read.kind());
            let theirs = describe(&written.kind());
            self.report(
                read.full_name(),
                format!("field {number} is {theirs} for the writer, but {ours} for the reader"),
            );
        } else if let Some((theirs, ours)) = conflicting_forms(read, written) {
            self.report(
                read.full_name(),
                format!("field {number} is {theirs} for the writer, but {ours} for the reader"),
            );
        }
    }

    /// Compares two types. The fields of two messages with the same name are compared later.
    fn can_read(&mut self, read: &Kind, written: &Kind) -> bool {
        let (Kind::Message(reader), Kind::Message(writer)) = (read, written) else {
            return encoding(read) == encoding(written);
        };
        if reader.is_map_entry() && writer.is_map_entry() {
            return self.can_read(&reader.map_entry_key_field().kind(), &writer.map_entry_key_field().kind())
                && self.can_read(
                    &reader.map_entry_value_field().kind(),
                    &writer.map_entry_value_field().kind(),
                );
        }

        let is_same = reader.full_name() == writer.full_name()
            || local_name(reader, self.reader)
                .is_some_and(|name| Some(name) == local_name(writer, self.writer));
        if is_same {
            self.pairs.push_back((reader.clone(), writer.clone()));
        }
        is_same
    }

    /// Reports fields that a oneof of the reader has lost, and fields that it combines although the writer can set both.
    fn oneofs(&mut self, reader: &MessageDescriptor, writer: &MessageDescriptor) {
        for oneof in reader.oneofs().filter(|oneof| !oneof.is_synthetic()) {
            self.lost_members(&oneof, reader, writer);
            self.combined_members(&oneof, writer);
        }
    }

    /// Reports the fields that the writer has in this oneof of the reader, and that the reader lacks altogether.
    fn lost_members(
        &mut self,
        oneof: &OneofDescriptor,
        reader: &MessageDescriptor,
        writer: &MessageDescriptor,
    ) {
        // A oneof that has another name is still the same one if it has a member in common.
        let is_member = |field: FieldDescriptor| oneof.fields().any(|read| read.number() == field.number());
        let is_same =
            |written: &OneofDescriptor| written.name() == oneof.name() || written.fields().any(is_member);

        for written in writer.oneofs().filter(is_same) {
            let name = written.name();
            for field in written.fields().filter(|field| reader.get_field(field.number()).is_none()) {
                self.report(
                    field.full_name(),
                    format!("the writer has this field in oneof {name}, but the reader lacks it"),
                );
            }
        }
    }

    /// Reports a oneof of the reader if the writer can set two of its members.
    fn combined_members(&mut self, oneof: &OneofDescriptor, writer: &MessageDescriptor) {
        let members: Vec<_> = oneof.fields().filter_map(|field| writer.get_field(field.number())).collect();
        let Some((first, others)) = members.split_first() else { return };

        // Two fields exclude each other only if the writer has both in one oneof.
        let first_oneof = first.containing_oneof();
        let excludes_first =
            |other: &FieldDescriptor| first_oneof.is_some() && other.containing_oneof() == first_oneof;
        if let Some(other) = others.iter().find(|other| !excludes_first(other)) {
            let first = first.name();
            let other = other.name();
            self.report(
                oneof.full_name(),
                format!("the writer can set both {first} and {other}, but the reader keeps only one"),
            );
        }
    }
}

fn is_required(field: &FieldDescriptor) -> bool {
    editions::presence(field) == Presence::Required
}

/// Returns the properties of the writer's and the reader's field that make the reader fail, although the types fit.
fn conflicting_forms(
    read: &FieldDescriptor,
    written: &FieldDescriptor,
) -> Option<(&'static str, &'static str)> {
    let is_number = !matches!(read.kind(), Kind::String | Kind::Bytes | Kind::Message(_));
    let encoding = |field| if editions::is_delimited(field) { "a group" } else { "a message with a length" };
    match (label(written), label(read)) {
        (Some(theirs), Some(ours)) if is_number && theirs != ours => Some((theirs, ours)),
        _ if is_required(read) && !is_required(written) => Some(("not required", "required")),
        _ if editions::is_packed(written) && !read.is_list() => Some(("a packed list", "a single value")),
        _ => Some((encoding(written), encoding(read))).filter(|(theirs, ours)| theirs != ours),
    }
}

/// Returns the name without the package, if the message is in the package of the file.
fn local_name<'a>(message: &'a MessageDescriptor, file: &FileDescriptor) -> Option<&'a str> {
    let package = Some(file.package_name()).filter(|package| *package == message.package_name())?;
    Some(message.full_name().strip_prefix(package)?.trim_start_matches('.'))
}

/// Returns one representative of all types that have the same bytes.
fn encoding(kind: &Kind) -> Kind {
    match kind {
        Kind::Int32 | Kind::Uint32 | Kind::Uint64 | Kind::Bool | Kind::Enum(_) => Kind::Int64,
        Kind::Sint32 => Kind::Sint64,
        Kind::Sfixed32 => Kind::Fixed32,
        Kind::Sfixed64 => Kind::Fixed64,
        Kind::String => Kind::Bytes,
        other => other.clone(),
    }
}

fn describe(kind: &Kind) -> String {
    match kind {
        Kind::Message(entry) if entry.is_map_entry() => {
            let key = entry.map_entry_key_field().kind();
            let value = entry.map_entry_value_field().kind();
            format!("map<{}, {}>", type_name(&key), type_name(&value))
        }
        _ => type_name(kind).to_owned(),
    }
}
