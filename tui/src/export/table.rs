//! Exports lists as CSV and JSON with all columns and raw values, in the order and with the filter of the list. Sizes
//! are in bytes and durations in seconds. Unknown and outdated values are empty or null.

use std::fmt::Write as _;

use kr_text::spreadsheet::as_text;

use crate::model::Model;
use crate::tables::Field;

/// Returns the list of the page as CSV (RFC 4180).
pub fn csv(model: &Model) -> String {
    let table = model.screen().table();
    let mut text = String::new();
    line(&mut text, table.columns.iter().map(|column| column.id.to_owned()));
    for row in model.list().all_rows.iter() {
        line(
            &mut text,
            table.columns.iter().map(|column| raw(&column.certain_value(model.cluster_state(), *row))),
        );
    }
    text
}

fn raw(field: &Field<'_>) -> String {
    match field {
        Field::Text(text) => text.to_string(),
        Field::Ranked(_, word) => (*word).to_owned(),
        Field::Number(number) => number.to_string(),
        Field::Rate(rate) => format!("{rate:.3}"),
        Field::Bytes(bytes) => bytes.to_string(),
        Field::Span(span) => format!("{:.3}", span.as_secs_f64()),
        Field::Nodes(nodes) => nodes.iter().map(ToString::to_string).collect::<Vec<_>>().join(" "),
        Field::Missing(_) => String::new(),
    }
}

/// Appends a line of CSV.
pub(super) fn line(text: &mut String, fields: impl Iterator<Item = String>) {
    for (index, field) in fields.enumerate() {
        if index > 0 {
            text.push(',');
        }
        let field = as_text(&field);
        if field.contains([',', '"', '\n', '\r']) {
            text.push('"');
            text.push_str(&field.replace('"', "\"\""));
            text.push('"');
        } else {
            text.push_str(&field);
        }
    }
    text.push_str("\r\n");
}

/// Returns the list of the page as JSON: name and time of the list, then an object for each row.
pub fn json(model: &Model) -> String {
    let table = model.screen().table();
    let cluster = model.cluster_state();
    let mut text = String::from("{\n  \"kind\": \"kr.tui.list/v1\",\n");
    let name = model.screen().name().to_lowercase();
    let at = jiff::Timestamp::from_millisecond(cluster.now.0).unwrap_or_default();
    let _ =
        writeln!(text, "  \"list\": {},\n  \"cluster\": {},", quoted(&name), quoted(&model.settings.cluster));
    let _ = write!(text, "  \"time\": {},\n  \"rows\": [", quoted(&at.to_string()));
    for (index, row) in model.list().all_rows.iter().enumerate() {
        text.push_str(if index == 0 { "\n    {" } else { ",\n    {" });
        for (index, column) in table.columns.iter().enumerate() {
            let gap = if index == 0 { "" } else { ", " };
            let _ =
                write!(text, "{gap}{}: {}", quoted(column.id), value(&column.certain_value(cluster, *row)));
        }
        text.push('}');
    }
    text.push_str("\n  ]\n}\n");
    text
}

fn value(field: &Field<'_>) -> String {
    match field {
        Field::Nodes(nodes) => {
            format!("[{}]", nodes.iter().map(ToString::to_string).collect::<Vec<_>>().join(", "))
        }
        Field::Text(_) | Field::Ranked(..) => quoted(&raw(field)),
        Field::Missing(_) => "null".to_owned(),
        Field::Number(_) | Field::Rate(_) | Field::Bytes(_) | Field::Span(_) => raw(field),
    }
}

fn quoted(text: &str) -> String {
    let mut quoted = String::with_capacity(text.len() + 2);
    quoted.push('"');
    for character in text.chars() {
        match character {
            '"' | '\\' => quoted.extend(['\\', character]),
            _ if character.is_control() => _ = write!(quoted, "\\u{:04x}", u32::from(character)),
            _ => quoted.push(character),
        }
    }
    quoted.push('"');
    quoted
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_is_quoted_for_csv_and_json() {
        let mut text = String::new();
        line(&mut text, ["a", "b,c", "say \"x\""].into_iter().map(str::to_owned));
        assert_eq!(text, "a,\"b,c\",\"say \"\"x\"\"\"\r\n");
        assert_eq!(quoted("a\"b\\c\n"), "\"a\\\"b\\\\c\\u000a\"");
    }

    #[test]
    fn csv_contains_no_formulas() {
        let mut text = String::new();
        line(&mut text, ["=1+1", "@a,b", "-1"].into_iter().map(str::to_owned));
        assert_eq!(text, "'=1+1,\"'@a,b\",-1\r\n");
    }
}
