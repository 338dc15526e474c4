//! CSV and TSV. Control characters are escaped, and formulas are marked as text.

use std::io::{self, Write};

use csv::{ByteRecord, QuoteStyle};
use kr_text::{names, spreadsheet};
use serde::Serialize;
use serde_json::Value;
use serde_json::ser::Formatter;

use super::escape::escape;
use super::fields::{ItemFields, declared, resolve, value_as_text};
use super::items::AnyItems;
use super::options::ViewOptions;
use crate::error::CliError;

/// Cells of all rows, one after the other.
#[derive(Default)]
struct Cells {
    texts: ByteRecord,
    needs_quotes: bool,
}

impl Cells {
    fn push(&mut self, value: &Value) {
        self.needs_quotes |= value.as_str().is_some_and(needs_quotes);
        self.texts.push_field(csv_cell(value).as_bytes());
    }

    /// Adds a value that is compact JSON. Unless it contains a string, that is its cell.
    fn push_json(&mut self, json: &[u8]) -> serde_json::Result<()> {
        match json {
            b"null" => self.texts.push_field(b""),
            _ if json.contains(&b'"') => self.push(&serde_json::from_slice(json)?),
            _ => self.texts.push_field(json),
        }
        Ok(())
    }
}

/// Formats the items as delimited text.
pub(super) fn text(items: &dyn AnyItems, delimiter: u8, view: &ViewOptions) -> Result<Vec<u8>, CliError> {
    let mut cells = Cells::default();
    let is_arranged = !view.columns.is_empty() || view.sort.is_some();
    let names = if !is_arranged && let Some(lines) = items.bulk_fields() {
        for value in lines.map_err(CliError::json)?.split(|byte| *byte == b'\n').skip(2).step_by(2) {
            cells.push_json(value).map_err(CliError::json)?;
        }
        declared(&items.schema())
    } else {
        let fields = ItemFields::for_csv(items, view)?.arrange_with_headings(items, view)?;
        for item in &fields.items {
            fields.names.iter().for_each(|name| cells.push(resolve(item, name)));
        }
        fields.names
    };
    write(&names, &cells, delimiter, view.no_headers)
        .map_err(|error| CliError::internal("cannot write CSV").caused_by(error))
}

fn write(names: &[String], cells: &Cells, delimiter: u8, no_headers: bool) -> io::Result<Vec<u8>> {
    if names.is_empty() {
        return Ok(Vec::new());
    }

    let style = style(cells.needs_quotes);
    let mut writer =
        csv::WriterBuilder::new().delimiter(delimiter).quote_style(style).from_writer(Vec::new());
    if !no_headers {
        writer.write_record(names.iter().map(|name| escape(name).into_owned()))?;
    }
    let mut texts = cells.texts.iter();
    let mut row = ByteRecord::new();
    while texts.len() > 0 {
        row.clear();
        row.extend(texts.by_ref().take(names.len()));
        writer.write_byte_record(&row)?;
    }
    writer.into_inner().map_err(csv::IntoInnerError::into_error)
}

/// Returns the fields of items as compact JSON, with a line break before each name and each value.
pub(super) fn field_lines<T: Serialize>(items: &[T]) -> serde_json::Result<Vec<u8>> {
    let mut serializer = serde_json::Serializer::with_formatter(Vec::new(), FieldLines { depth: 0 });
    items.iter().try_for_each(|item| item.serialize(&mut serializer))?;
    Ok(serializer.into_inner())
}

struct FieldLines {
    /// Number of objects that have begun and not ended.
    depth: usize,
}

impl FieldLines {
    fn write<W: ?Sized + Write>(&self, writer: &mut W, in_item: &str, deeper: &str) -> io::Result<()> {
        writer.write_all(if self.depth == 1 { in_item } else { deeper }.as_bytes())
    }
}

impl Formatter for FieldLines {
    fn begin_object<W: ?Sized + Write>(&mut self, writer: &mut W) -> io::Result<()> {
        self.depth += 1;
        self.write(writer, "", "{")
    }

    fn end_object<W: ?Sized + Write>(&mut self, writer: &mut W) -> io::Result<()> {
        self.write(writer, "", "}")?;
        self.depth -= 1;
        Ok(())
    }

    fn begin_object_key<W: ?Sized + Write>(&mut self, writer: &mut W, is_first: bool) -> io::Result<()> {
        self.write(writer, "\n", if is_first { "" } else { "," })
    }

    fn begin_object_value<W: ?Sized + Write>(&mut self, writer: &mut W) -> io::Result<()> {
        self.write(writer, "\n", ":")
    }
}

/// Returns the text of a cell of CSV or TSV.
pub(crate) fn csv_cell(value: &Value) -> String {
    let escaped = match value {
        // Text that looks like the code of a character must differ from that character.
        Value::String(text) if text.contains('\\') => names::to_line(text),
        value => escape(&value_as_text(value)).into_owned(),
    };
    spreadsheet::as_text(&escaped).into_owned()
}

/// Returns the quoting for CSV with these texts.
pub(crate) fn quote_style<'a>(mut texts: impl Iterator<Item = &'a str>) -> QuoteStyle {
    style(texts.any(needs_quotes))
}

/// Without quotes, readers drop the blanks around a text and take a line that starts with `#` for a comment.
fn needs_quotes(text: &str) -> bool {
    text.starts_with('#') || text.trim() != text
}

fn style(needs_quotes: bool) -> QuoteStyle {
    if needs_quotes { QuoteStyle::NonNumeric } else { QuoteStyle::Necessary }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use proptest::prelude::*;
    use schemars::JsonSchema;

    use super::*;
    use crate::output::arranged_items::ArrangedItems;
    use crate::output::options::SortOrder;
    use crate::output::{Item, Page};

    #[derive(Serialize, JsonSchema)]
    struct Row<const IS_BULK: bool> {
        name: String,
        number: Option<i64>,
        list: Vec<i32>,
        nested: BTreeMap<String, Option<bool>>,
    }

    impl<const IS_BULK: bool> Item for Row<IS_BULK> {
        const KIND: &'static str = "kr.row/v1";
        const IS_BULK: bool = IS_BULK;

        fn write(_: &[Self], _: &mut Page) {}

        fn name(&self) -> String {
            self.name.clone()
        }
    }

    type Values = (String, Option<i64>, Vec<i32>, BTreeMap<String, Option<bool>>);

    fn csv<const IS_BULK: bool>(values: Vec<Values>) -> Vec<u8> {
        let row = |(name, number, list, nested)| Row::<IS_BULK> { name, number, list, nested };
        let items = Vec::from_iter(values.into_iter().map(row));
        let sort = Some(SortOrder { column: "number".to_owned(), is_descending: true });
        let columns = vec!["nested.a".to_owned(), "name".to_owned()];
        let arranged = ArrangedItems::of(&items, &ViewOptions { columns, sort, ..ViewOptions::default() });
        [
            text(&items, b',', &ViewOptions::default()).unwrap(),
            serde_json::to_vec(&arranged.unwrap()).unwrap(),
        ]
        .concat()
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(32))]

        #[test]
        fn bulk_items_have_the_same_text_as_others(
            values in prop::collection::vec(
                (
                    "[a#=, \"\\\\\n\u{1b}é]{0,4}",
                    any::<Option<i64>>(),
                    prop::collection::vec(any::<i32>(), 0..3),
                    prop::collection::btree_map("[a\n]", any::<Option<bool>>(), 0..3),
                ),
                0..4,
            )
        ) {
            prop_assert_eq!(csv::<true>(values.clone()), csv::<false>(values));
        }
    }
}
