//! Formats a report in the requested output format.
//!
//! All formats except tables are generated from the serialised items, so that no format can lack a field. The code
//! works with [`AnyItems`], which hides the type of the items: the formats are compiled once, not for each of the 120
//! item types.

use std::borrow::Cow;

use kr_text::message::Level;
use kr_text::names;
use kr_text::yaml::{self, Layout};
use minijinja::value::{Kwargs, StringInput};
use serde_json::Value;

use super::arrange::{self, arrange};
use super::arranged_items::{ArrangedItems, order};
use super::change_summary::ChangeSummary;
use super::escape::escape;
use super::fields::{ItemFields, value_as_text};
use super::items::{AnyItems, AnyReport};
use super::options::{Format, ViewOptions};
use super::{Page, Table, delimited, json, markdown, sort};
use crate::error::CliError;
use crate::process::discard::discard;

/// Properties of the output destination.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Destination<'a> {
    /// Name of the context in use.
    pub(crate) context: Option<&'a str>,
    /// True to use colours.
    pub(crate) coloured: bool,
    /// Width of the terminal in columns. `None` if the output is not a terminal.
    pub(crate) width: Option<u16>,
}

/// Formats a report.
///
/// Returns a usage error for unknown columns and for invalid expressions and templates.
pub(crate) fn render(
    report: AnyReport<'_>,
    view: &ViewOptions,
    destination: Destination<'_>,
) -> Result<Vec<u8>, CliError> {
    let view = &sort::with_whole_heading(report.items, view)?;
    let arranged = || ArrangedItems::of(report.items, view);

    match view.format {
        Format::Table | Format::Wide => page(report, view, destination).map(String::into_bytes),
        Format::Name => Ok(name_lines(report.items, view)?.into_bytes()),
        Format::Json => {
            let is_arranged = !view.columns.is_empty() || view.sort.is_some();
            match (!is_arranged).then(|| report.items.bulk_document(&report, destination.context)).flatten() {
                Some(document) => document,
                None => json::document(&report, arranged()?, destination.context),
            }
            .map_err(CliError::json)
        }
        Format::Jsonl => arranged()?.values().try_fold(Vec::new(), |mut lines, item| {
            lines.extend(json::line(&*item?).map_err(CliError::json)?);
            Ok(lines)
        }),
        Format::Csv => delimited::text(report.items, b',', view),
        Format::Tsv => delimited::text(report.items, b'\t', view),
        Format::Prometheus => Err(CliError::usage("-o prometheus does not work with these options")),
        Format::Markdown => Ok(comment(report).into_bytes()),
        Format::Template => template(&arranged()?, &view.text),
        Format::Yaml => yaml_document(&envelope(report, destination)?, &arranged()?).map(String::into_bytes),
        Format::JsonPath => {
            let mut document = envelope(report, destination)?;
            document["items"] =
                arranged()?.values().map(|item| item.map(Cow::into_owned)).collect::<Result<_, _>>()?;
            let text = path(&document, &view.text);
            discard(document);
            text
        }
    }
}

/// Returns the document without its items.
fn envelope(report: AnyReport<'_>, destination: Destination<'_>) -> Result<Value, CliError> {
    json::value(&report, [(); 0], destination.context).map_err(CliError::json)
}

/// Writes the fields of a document and its items one by one. Their texts add up, because a list is not indented.
fn yaml_document(envelope: &Value, items: &ArrangedItems<'_>) -> Result<String, CliError> {
    let mut text = String::new();
    for (name, value) in envelope.as_object().into_iter().flatten() {
        if name != "items" || items.values().next().is_none() {
            text += &yaml::to_string(&serde_json::json!({ name: value }), Layout::Output);
            continue;
        }
        text += "items:\n";
        for item in items.values() {
            text += &yaml::to_string(&Value::Array(vec![item?.into_owned()]), Layout::Output);
        }
    }
    Ok(text)
}

/// Formats the summary of a change as Markdown, with all that could not be read or changed.
fn comment(report: AnyReport<'_>) -> String {
    let failures = report.failures.iter().map(|failure| Level::Error.message(&failure.message));
    let gaps = report.incomplete.iter().map(|gap| Level::Warning.message(&gap.message));
    let errors = Vec::from_iter(failures.chain(gaps));

    let headline = if report.failures.is_empty() { "No changes" } else { "Failed" };
    let without_changes = ChangeSummary { headline: headline.to_owned(), ..ChangeSummary::default() };
    markdown::comment(report.change.unwrap_or(&without_changes), &errors)
}

/// Returns the items as JSON values, each with its name.
pub(crate) fn named_items(
    items: &dyn AnyItems,
    view: &ViewOptions,
) -> Result<Vec<(String, Value)>, CliError> {
    let values = ItemFields::of(items)?.arrange(&ViewOptions { sort: None, ..view.clone() })?.items;
    Ok((0..items.count()).map(|index| items.name(index)).zip(values).collect())
}

fn page(report: AnyReport<'_>, view: &ViewOptions, destination: Destination<'_>) -> Result<String, CliError> {
    let is_wide = view.format == Format::Wide;
    let is_plain = view.columns.is_empty() && view.sort.is_none() && !is_wide;
    let mut page =
        Page { is_incomplete: !report.incomplete.is_empty(), is_plain, ..Page::new(destination.coloured) };
    page.width = destination.width.map(|width| if is_wide { u16::MAX } else { width });
    let has_text = report.answer.is_some() || report.change.is_some();
    if view.condition.is_some() && report.items.count() == 0 {
        // Without headers, a program would take the sentence for a row.
        if report.failures.is_empty() && !view.no_headers {
            page.line("nothing meets the condition");
        }
    } else if has_text || report.items.count() > 0 || report.failures.is_empty() {
        report.items.write(&mut page);
    }
    if report.applied == Some(false) {
        arrange::tables(&mut page).for_each(Table::show_as_dry_run);
    }
    let fields = match (is_plain, is_wide) {
        (true, _) => ItemFields::none(),
        (false, true) => ItemFields::of(report.items)?,
        (false, false) => ItemFields::named_by(report.items, view)?,
    };
    arrange(&mut page, view, &fields, is_wide)?;
    Ok(page.into_text())
}

fn name_lines(items: &dyn AnyItems, view: &ViewOptions) -> Result<String, CliError> {
    Ok(order(items, view)?.into_iter().map(|at| format!("{}\n", names::to_line(&items.name(at)))).collect())
}

/// Evaluates an RFC 9535 expression and prints one value per line; the braces of kubectl's syntax are optional.
fn path(document: &Value, expression: &str) -> Result<Vec<u8>, CliError> {
    let bare = expression.strip_prefix('{').and_then(|inner| inner.strip_suffix('}')).unwrap_or(expression);
    let rooted = if bare.starts_with('$') { bare.to_owned() } else { format!("${bare}") };
    let parsed = serde_json_path::JsonPath::parse(&rooted).map_err(|error| {
        CliError::usage(format!("-o jsonpath={expression}: {error}"))
            .hint("a valid expression is $.items[*].name (RFC 9535)")
    })?;
    let found = parsed.query(document);
    Ok(found
        .iter()
        .map(|value| format!("{}\n", escape(&value_as_text(value))))
        .collect::<String>()
        .into_bytes())
}

/// Renders the template for each item and adds a newline after each. Values of the item are escaped, the text of the
/// template is not.
fn template(items: &ArrangedItems<'_>, text: &str) -> Result<Vec<u8>, CliError> {
    let mut environment = minijinja::Environment::new();
    environment.set_undefined_behavior(minijinja::UndefinedBehavior::Strict);
    environment.set_fuel(Some(TEMPLATE_MAX_STEPS));
    environment.add_filter("indent", bounded_indent);
    environment.set_formatter(|out, _, value| {
        let shown = match serde_json::to_value(value) {
            Ok(plain_value) => value_as_text(&plain_value),
            Err(_) => value.to_string(),
        };
        out.write_str(&escape(&shown)).map_err(minijinja::Error::from)
    });

    let invalid_template = |error: minijinja::Error| {
        CliError::usage(format!("-o template={text}: {error}"))
            .hint("a template has Jinja's syntax and applies to each item, such as '{{ name }}'")
            .hint(format!("available fields: {}", items.names().join(", ")))
    };
    let template = environment.template_from_str(text).map_err(invalid_template)?;

    let mut printed = TemplateOutput::default();
    for item in items.values() {
        // The limit on the output counts from the start of each item.
        printed.item_start = printed.bytes.len();
        template.render_captured_to(minijinja::value::Serde(&*item?), &mut printed).map_err(|error| {
            let limit = TEMPLATE_MAX_BYTES >> 20;
            match error.kind() {
                minijinja::ErrorKind::WriteFailure => {
                    CliError::usage(format!("-o template prints too much: the limit is {limit} MiB per item"))
                }
                minijinja::ErrorKind::OutOfFuel => CliError::usage(format!(
                    "-o template runs too long: the limit is {TEMPLATE_MAX_STEPS} steps per item"
                )),
                _ => invalid_template(error),
            }
        })?;
        if !printed.bytes.ends_with(b"\n") {
            printed.bytes.push(b'\n');
        }
    }
    Ok(printed.bytes)
}

/// Maximum output of a template for one item.
const TEMPLATE_MAX_BYTES: usize = 32 * 1024 * 1024;

/// Maximum number of instructions that a template executes for one item.
const TEMPLATE_MAX_STEPS: u64 = 5_000_000;

/// Maximum width of the filter `indent`.
const INDENT_MAX: usize = 1024;

/// Filter `indent` with a limit. The built-in one allocates any width.
fn bounded_indent(
    value: StringInput<'_>,
    width: Option<usize>,
    first_line: Option<bool>,
    blank_lines: Option<bool>,
    options: Kwargs,
) -> Result<minijinja::Value, minijinja::Error> {
    if width.or(options.peek::<Option<usize>>("width")?).is_some_and(|width| width > INDENT_MAX) {
        let reason = format!("the maximum width of indent is {INDENT_MAX}");
        return Err(minijinja::Error::new(minijinja::ErrorKind::InvalidOperation, reason));
    }
    minijinja::filters::indent(value, width, first_line, blank_lines, options)
}

/// Output of a template. Writing fails at the limit, which ends its loops.
#[derive(Default)]
struct TemplateOutput {
    bytes: Vec<u8>,
    item_start: usize,
}

impl std::io::Write for TemplateOutput {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        if self.bytes.len() - self.item_start + bytes.len() > TEMPLATE_MAX_BYTES {
            return Err(std::io::ErrorKind::FileTooLarge.into());
        }
        self.bytes.extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use schemars::JsonSchema;
    use serde::Serialize;

    use super::super::options::SortOrder;
    use kr_ops::report::Report;

    use super::super::{Cell, Item, Table};
    use super::*;

    #[derive(Debug, Serialize, JsonSchema)]
    struct Row {
        name: String,
        lag: Option<i64>,
        replicas: Vec<i32>,
        internal: bool,
        hidden_note: String,
    }

    impl Item for Row {
        const KIND: &'static str = "kr.test.row/v1";

        fn write(items: &[Self], page: &mut Page) {
            let mut table = Table::new(["NAME", "LAG"]);
            for row in items {
                table.row([Cell::text(&row.name), Cell::maybe(row.lag)]);
            }
            page.table_or(&table, "nothing");
        }

        fn name(&self) -> String {
            self.name.clone()
        }
    }

    fn row(name: &str, lag: Option<i64>) -> Row {
        Row {
            name: name.to_owned(),
            lag,
            replicas: vec![1, 2],
            internal: false,
            hidden_note: "a, \"b\"".to_owned(),
        }
    }

    fn shown(format: Format, view: &ViewOptions) -> Result<String, CliError> {
        let rows = vec![row("b", Some(10)), row("gpj\u{202e}exe", None), row("a", Some(9))];
        let view = ViewOptions { format, ..view.clone() };
        let bytes = render(AnyReport::of(&Report::of(rows)), &view, Destination::default())?;
        Ok(String::from_utf8(bytes).unwrap())
    }

    fn view(columns: &[&str], sort: Option<(&str, bool)>) -> ViewOptions {
        let sort = sort.map(|(column, is_descending)| SortOrder { column: column.to_owned(), is_descending });
        ViewOptions {
            columns: columns.iter().map(|c| (*c).to_owned()).collect(),
            sort,
            ..ViewOptions::default()
        }
    }

    #[test]
    fn csv_and_tsv_contain_every_field_in_declaration_order() {
        insta::assert_snapshot!(shown(Format::Csv, &ViewOptions::default()).unwrap(), @r#"
        name,lag,replicas,internal,hidden_note
        b,10,"[1,2]",false,"a, ""b"""
        gpj\u{202e}exe,,"[1,2]",false,"a, ""b"""
        a,9,"[1,2]",false,"a, ""b"""
        "#);
        let bare = ViewOptions { no_headers: true, ..ViewOptions::default() };
        assert_eq!(
            shown(Format::Tsv, &bare).unwrap().lines().next(),
            Some("b\t10\t[1,2]\tfalse\t\"a, \"\"b\"\"\"")
        );
    }

    #[test]
    fn formulas_become_text_in_csv_and_negative_numbers_stay() {
        let view = ViewOptions { format: Format::Csv, ..view(&["name", "lag"], None) };
        let report = Report::of(vec![row("=1+1", Some(-1))]);
        assert_eq!(
            render(AnyReport::of(&report), &view, Destination::default()).unwrap(),
            b"name,lag\n'=1+1,-1\n"
        );
    }

    #[test]
    fn empty_list_has_column_headings() {
        let bytes = render(
            AnyReport::of(&Report::<Row>::of(Vec::new())),
            &ViewOptions { format: Format::Csv, ..ViewOptions::default() },
            Destination::default(),
        );
        assert_eq!(bytes.unwrap(), b"name,lag,replicas,internal,hidden_note\n");
    }

    #[test]
    fn all_formats_contain_the_same_items() {
        insta::assert_snapshot!(shown(Format::Jsonl, &view(&["lag", "name"], Some(("lag", true)))).unwrap(), @r#"
        {"lag":10,"name":"b"}
        {"lag":9,"name":"a"}
        {"lag":null,"name":"gpj\u202eexe"}
        "#);
        insta::assert_snapshot!(shown(Format::Yaml, &view(&["name"], Some(("name", false)))).unwrap(), @r#"
        kind: kr.test.row/v1
        context: null
        items:
        - name: a
        - name: b
        - name: "gpj\u202eexe"
        errors: []
        "#);
        insta::assert_snapshot!(shown(Format::Json, &view(&["name", "lag"], None)).unwrap(), @r#"
        {
          "kind": "kr.test.row/v1",
          "context": null,
          "items": [
            {
              "name": "b",
              "lag": 10
            },
            {
              "name": "gpj\u202eexe",
              "lag": null
            },
            {
              "name": "a",
              "lag": 9
            }
          ],
          "errors": []
        }
        "#);
        assert_eq!(shown(Format::Name, &view(&[], Some(("LAG", false)))).unwrap(), "a\nb\ngpj\\u{202e}exe\n");
    }

    #[test]
    fn tables_can_show_their_columns_and_other_fields_of_the_items() {
        insta::assert_snapshot!(shown(Format::Table, &view(&["hidden note", "NAME"], Some(("lag", true)))).unwrap(), @r#"
        HIDDEN NOTE  NAME
        a, "b"       b
        a, "b"       a
        a, "b"       gpj\u{202e}exe
        "#);
        insta::assert_snapshot!(shown(Format::Wide, &ViewOptions::default()).unwrap(), @r#"
        NAME            LAG  INTERNAL  HIDDEN NOTE
        b                10  no        a, "b"
        gpj\u{202e}exe    -  no        a, "b"
        a                 9  no        a, "b"
        "#);
    }

    #[test]
    fn unknown_column_is_a_usage_error_that_lists_the_available_columns() {
        for (format, hint) in [
            (Format::Table, "available columns: NAME, LAG, replicas, internal, hidden_note"),
            (Format::Csv, "available fields: name, lag, replicas, internal, hidden_note"),
        ] {
            let error = shown(format, &view(&["size"], None)).unwrap_err();
            assert_eq!((error.kind, error.hints.join("")), (kr_ops::error::Kind::Usage, hint.to_owned()));
        }
    }

    #[test]
    fn json_path_selects_values_of_the_document() {
        let found = |text: &str| {
            shown(Format::JsonPath, &ViewOptions { text: text.to_owned(), ..ViewOptions::default() })
        };
        assert_eq!(found("$.items[?@.lag == 9].name").unwrap(), "a\n");
        assert_eq!(found("{.items[1].name}").unwrap(), "gpj\\u{202e}exe\n");
        assert_eq!(found("$.items[0].replicas").unwrap(), "[1,2]\n");
        assert_eq!(found("$.items[").unwrap_err().kind, kr_ops::error::Kind::Usage);
    }

    #[test]
    fn template_is_rendered_for_each_item() {
        let made = |text: &str| {
            shown(Format::Template, &ViewOptions { text: text.to_owned(), ..ViewOptions::default() })
        };
        assert_eq!(made("{{name}}:{{lag}}").unwrap(), "b:10\ngpj\\u{202e}exe:\na:9\n");
        assert_eq!(
            made("{% if lag %}{{ replicas }} {{ replicas|length }}{% endif %}").unwrap(),
            "[1,2] 2\n[1,2] 2\n"
        );
        assert_eq!(made("{{ nope }}").unwrap_err().kind, kr_ops::error::Kind::Usage);
    }

    #[test]
    fn template_with_endless_loops_or_a_huge_indent_is_stopped() {
        let shown = |text: &str| {
            shown(Format::Template, &ViewOptions { text: text.to_owned(), ..ViewOptions::default() })
        };
        let loops = "{% for a in range(99999) %}{% for b in range(99999) %}{% endfor %}{% endfor %}";
        for (text, reason) in [
            (loops, "runs too long"),
            ("{{ name|indent(9000000000) }}", "maximum width"),
            ("{{ name|indent(width=9000000000) }}", "maximum width"),
        ] {
            let error = shown(text).unwrap_err();
            assert!(format!("{error:?}").contains(reason), "{error:?}");
        }
        assert!(shown("{{ name|indent(2, true) }}").unwrap().starts_with("  b\n"));
    }

    #[test]
    fn template_with_endless_output_is_stopped() {
        let text = format!(
            "{{% for i in range(9999) %}}{{% for j in range(9999) %}}{}{{% endfor %}}{{% endfor %}}",
            "x".repeat(999)
        );
        let error = shown(Format::Template, &ViewOptions { text, ..ViewOptions::default() }).unwrap_err();
        assert!(format!("{error:?}").contains("prints too much"), "{error:?}");
    }
}
