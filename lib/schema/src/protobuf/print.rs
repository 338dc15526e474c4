//! Prints a compiled file as the text that a registry stores, in the layout of Confluent's registry.
//!
//! Comments are lost. Messages keep their order, because message indexes depend on it.

use std::ops::Range;

use prost_reflect::{
    Cardinality, DynamicMessage, EnumDescriptor, ExtensionDescriptor, FieldDescriptor, FileDescriptor, Kind,
    MessageDescriptor, OneofDescriptor, ServiceDescriptor, Syntax,
};

use super::editions;
use super::spelling::{self, Names, quote};

/// Highest number of a field.
const MAX_FIELD_NUMBER: i64 = (1 << 29) - 1;

/// Order of the parts of a file whose order has no meaning.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Order {
    Declared,
    Sorted,
}

/// Returns the text of a file.
pub(super) fn print(file: &FileDescriptor, order: Order) -> String {
    let edition = editions::of(file);
    let printer = Printer {
        names: Names::new(file.parent_pool()),
        order,
        syntax: edition.is_none().then(|| editions::syntax(file)),
    };

    let package = file.package_name();
    let syntax = if editions::syntax(file) == Syntax::Proto3 { "proto3" } else { "proto2" };
    let mut head = vec![match edition {
        Some(edition) => format!("edition = \"{edition}\";\n"),
        None => format!("syntax = \"{syntax}\";\n"),
    }];
    if !package.is_empty() {
        head.push(format!("package {package};\n"));
    }

    let imports = file.dependencies().map(|import| {
        let public = if file.public_dependencies().any(|public| public == import) { "public " } else { "" };
        format!("import {public}{};\n", quote(import.name().as_bytes()))
    });
    let types = printer.types(file.messages(), file.enums());
    sections([
        head,
        printer.arranged(imports, String::clone),
        option_lines(&file.options()),
        types,
        printer.extensions(file.extensions(), package),
        file.services().map(|service| printer.service(&service)).collect(),
    ])
}

struct Printer {
    names: Names,
    order: Order,
    /// `None` for an edition.
    syntax: Option<Syntax>,
}

impl Printer {
    fn arranged<T, K: Ord>(&self, items: impl Iterator<Item = T>, key: impl FnMut(&T) -> K) -> Vec<T> {
        let mut items: Vec<T> = items.collect();
        if self.order == Order::Sorted {
            items.sort_by_key(key);
        }
        items
    }

    fn fields(&self, fields: impl Iterator<Item = FieldDescriptor>) -> Vec<String> {
        let mut fields: Vec<_> = fields.collect();
        fields.sort_by_key(|field| field.path().last().copied());
        self.arranged(fields.into_iter(), FieldDescriptor::number)
            .iter()
            .map(|field| self.field(field))
            .collect()
    }

    fn types(
        &self,
        messages: impl Iterator<Item = MessageDescriptor>,
        enums: impl Iterator<Item = EnumDescriptor>,
    ) -> Vec<String> {
        let messages = messages.map(|message| self.message(&format!("message {}", message.name()), &message));
        let enums = self.arranged(enums, |enumeration| enumeration.name().to_owned());
        messages.chain(enums.iter().map(|enumeration| self.enumeration(enumeration))).collect()
    }

    /// Returns the text of a message or group: `head`, and its body in braces.
    fn message(&self, head: &str, message: &MessageDescriptor) -> String {
        let oneofs = message.oneofs().filter(|oneof| !oneof.is_synthetic());
        let oneofs = self.arranged(oneofs, |oneof| oneof.fields().map(|field| field.number()).min());
        let plain = message
            .fields()
            .filter(|field| field.containing_oneof().is_none_or(|oneof| oneof.is_synthetic()));
        // The types of map entries and groups are printed with their fields.
        let is_inline = |nested: &MessageDescriptor| {
            let is_group =
                |field: FieldDescriptor| field.is_group() && field.kind().as_message() == Some(nested);
            is_implied_entry(nested) || message.fields().any(is_group)
        };
        let inclusive = |range: Range<u32>| (i64::from(range.start), i64::from(range.end) - 1);

        block(
            head,
            [
                self.reserved(
                    message.reserved_ranges().map(inclusive),
                    message.reserved_names(),
                    MAX_FIELD_NUMBER,
                ),
                option_lines(&message.options()),
                self.fields(plain),
                oneofs.iter().map(|oneof| self.oneof(oneof)).collect(),
                message
                    .extension_ranges()
                    .map(|range| range_line("extensions", inclusive(range), MAX_FIELD_NUMBER))
                    .collect(),
                self.types(
                    message.child_messages().filter(|nested| !is_inline(nested)),
                    message.child_enums(),
                ),
                self.extensions(message.child_extensions(), message.full_name()),
            ],
        )
    }

    fn reserved<'a>(
        &self,
        ranges: impl Iterator<Item = (i64, i64)>,
        names: impl Iterator<Item = &'a str>,
        max: i64,
    ) -> Vec<String> {
        let ranges =
            self.arranged(ranges, |range| *range).into_iter().map(|range| range_line("reserved", range, max));
        let names = self.arranged(names, |name| *name).into_iter();
        let is_plain =
            |name: &str| self.syntax.is_none() && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_');
        let spelled = |name: &str| if is_plain(name) { name.to_owned() } else { quote(name.as_bytes()) };
        ranges.chain(names.map(|name| format!("reserved {};\n", spelled(name)))).collect()
    }

    fn oneof(&self, oneof: &OneofDescriptor) -> String {
        block(
            &format!("oneof {}", oneof.name()),
            [option_lines(&oneof.options()), self.fields(oneof.fields())],
        )
    }

    fn field(&self, field: &FieldDescriptor) -> String {
        let kind = field.kind();
        let scope = field.parent_message().full_name();

        let mut options = Vec::new();
        if field.field_descriptor_proto().default_value.is_some() {
            options.push(format!("default = {}", spelling::literal(&kind, &field.default_value())));
        }
        if field.json_name() != camel_case(field.name()) {
            options.push(format!("json_name = {}", quote(field.json_name().as_bytes())));
        }
        options.extend(spelling::options(&field.options()));

        let label = spelling::label(field).map_or_else(String::new, |label| format!("{label} "));
        let assignment = format!("= {}{}", field.number(), bracketed(&options));
        let type_name = match &kind {
            Kind::Message(group) if field.is_group() => {
                return self.message(&format!("{label}group {} {assignment}", group.name()), group);
            }
            Kind::Message(entry) if is_implied_entry(entry) => {
                let [key, value] = [entry.map_entry_key_field(), entry.map_entry_value_field()]
                    .map(|part| self.type_name(&part.kind(), entry.full_name()));
                format!("map<{key}, {value}>")
            }
            _ if field.is_map() => format!("repeated {}", self.type_name(&kind, scope)),
            _ => self.type_name(&kind, scope),
        };
        format!("{label}{type_name} {} {assignment};\n", field.name())
    }

    fn type_name(&self, kind: &Kind, scope: &str) -> String {
        let name = spelling::type_name(kind);
        match kind {
            Kind::Message(message) => self.names.relative(name, message.package_name(), scope),
            Kind::Enum(enumeration) => self.names.relative(name, enumeration.package_name(), scope),
            _ => name.to_owned(),
        }
    }

    fn enumeration(&self, enumeration: &EnumDescriptor) -> String {
        let ranges =
            enumeration.reserved_ranges().map(|range| (i64::from(*range.start()), i64::from(*range.end())));
        // The order has a meaning: the first value is the default, and the first of two aliases is printed.
        let mut values: Vec<_> = enumeration.values().collect();
        values.sort_by_key(|value| value.path().last().copied());
        let values = values.iter().map(|value| {
            format!(
                "{} = {}{};\n",
                value.name(),
                value.number(),
                bracketed(&spelling::options(&value.options()))
            )
        });
        let reserved = self.reserved(ranges, enumeration.reserved_names(), i32::MAX.into());
        block(
            &format!("enum {}", enumeration.name()),
            [reserved, option_lines(&enumeration.options()), values.collect()],
        )
    }

    fn extensions(&self, extensions: impl Iterator<Item = ExtensionDescriptor>, scope: &str) -> Vec<String> {
        let print = |field: ExtensionDescriptor| {
            let kind = field.kind();
            let proto = field.field_descriptor_proto();
            let label = match field.cardinality() {
                Cardinality::Repeated => "repeated ",
                _ if self.syntax == Some(Syntax::Proto2) || proto.proto3_optional() => "optional ",
                _ => "",
            };

            let mut options = spelling::options(&field.options());
            if proto.default_value.is_some() {
                options.push(format!("default = {}", spelling::literal(&kind, &field.default_value())));
            }

            let type_name = self.type_name(&kind, scope);
            let options = bracketed(&options);
            let line = format!("{label}{type_name} {} = {}{options};\n", field.name(), field.number());
            block(
                &format!("extend {}", self.type_name(&Kind::Message(field.containing_message()), scope)),
                [vec![line]],
            )
        };
        extensions.map(print).collect()
    }

    fn service(&self, service: &ServiceDescriptor) -> String {
        let side = |message, is_stream| {
            let stream = if is_stream { "stream " } else { "" };
            format!("({stream}{})", self.type_name(&Kind::Message(message), service.package_name()))
        };
        let methods = service.methods().map(|method| {
            let input = side(method.input(), method.is_client_streaming());
            let output = side(method.output(), method.is_server_streaming());
            let head = format!("rpc {} {input} returns {output}", method.name());
            let options = option_lines(&method.options());
            if options.is_empty() { head + ";\n" } else { block(&head, [options]) }
        });
        block(&format!("service {}", service.name()), [option_lines(&service.options()), methods.collect()])
    }
}

/// Returns true for a map entry that `map<K, V>` can stand for. An entry before another message shifts the index of
/// that message, so it must be spelled out.
fn is_implied_entry(message: &MessageDescriptor) -> bool {
    message.is_map_entry()
        && message.parent_message().is_some_and(|parent| {
            parent.child_messages().skip_while(|nested| nested != message).all(|nested| nested.is_map_entry())
        })
}

/// Returns the default JSON name of a field.
fn camel_case(name: &str) -> String {
    let mut words = name.split('_');
    let mut result = words.next().unwrap_or_default().to_owned();
    for mut letters in words.map(str::chars) {
        result.extend(letters.next().map(|first| first.to_ascii_uppercase()));
        result.extend(letters);
    }
    result
}

fn range_line(keyword: &str, (first, last): (i64, i64), max: i64) -> String {
    match last {
        _ if last == first => format!("{keyword} {first};\n"),
        _ if last >= max => format!("{keyword} {first} to max;\n"),
        _ => format!("{keyword} {first} to {last};\n"),
    }
}

fn option_lines(options: &DynamicMessage) -> Vec<String> {
    spelling::options(options).iter().map(|option| format!("option {option};\n")).collect()
}

fn bracketed(options: &[String]) -> String {
    if options.is_empty() { String::new() } else { format!(" [{}]", options.join(", ")) }
}

/// Joins groups of lines with empty lines.
fn sections<const N: usize>(sections: [Vec<String>; N]) -> String {
    sections
        .iter()
        .filter(|lines| !lines.is_empty())
        .map(|lines| lines.concat())
        .collect::<Vec<_>>()
        .join("\n")
}

fn block<const N: usize>(head: &str, body: [Vec<String>; N]) -> String {
    let body = sections(body);
    let lines = body.lines().flat_map(|line| [if line.is_empty() { "" } else { "  " }, line, "\n"]);
    format!("{head} {{{}{}}}\n", if body.is_empty() { "" } else { "\n" }, lines.collect::<String>())
}
