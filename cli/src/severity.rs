//! Severities of findings in arguments and tables, the same for `kr doctor` and `kr migrate`.

use clap::builder::{PossibleValue, PossibleValuesParser, TypedValueParser};
use kr_kafka::finding::Severity;

use crate::output::{Cell, TextStyle};

/// Returns the parser of `--fail-on`. Help shows one spelling of each severity.
pub(crate) fn severity_parser() -> impl TypedValueParser<Value = Severity> {
    let value = |severity: Severity| {
        let help = match severity {
            Severity::Information => "Worth knowing, not a problem",
            Severity::Warning => "May cause problems",
            Severity::Error => "Causes problems, or very likely will",
            Severity::Blocker => "Makes a migration fail or loses metadata",
        };
        PossibleValue::new(severity.short_name()).aliases(&severity.spellings()[1..]).help(help)
    };
    PossibleValuesParser::new(Severity::ALL.map(value))
        .try_map(|text| Severity::parse(&text).ok_or("unknown severity"))
}

/// Returns the name of a severity as a table cell in the colour of that severity.
pub(crate) fn severity_cell(severity: Severity, name: fn(Severity) -> &'static str) -> Cell {
    let cell = Cell::text(name(severity));
    match severity {
        Severity::Information => cell,
        Severity::Warning => cell.styled(TextStyle::Warning),
        Severity::Error | Severity::Blocker => cell.styled(TextStyle::Bad),
    }
}
