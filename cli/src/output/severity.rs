//! Severities of findings in arguments and tables, the same for all commands.

use clap::Args;
use clap::builder::{PossibleValue, PossibleValuesParser, TypedValueParser};
use kr_kafka::finding::Severity;

use crate::output::{Cell, TextStyle};

/// Returns the parser of `--fail-on`.
pub(crate) fn severity_parser() -> impl TypedValueParser<Value = Severity> {
    PossibleValuesParser::new(severity_values())
        .try_map(|text| Severity::parse(&text).ok_or("unknown severity"))
}

/// Returns the severities as values of an option.
pub(crate) fn severity_values() -> Vec<PossibleValue> {
    let value = |severity: Severity| {
        let help = match severity {
            Severity::Information => "Worth knowing, not a problem",
            Severity::Warning => "May cause problems",
            Severity::Error => "Causes problems, or very likely will",
            Severity::Blocker => "Makes a migration fail or loses metadata",
        };
        PossibleValue::new(severity.short_name()).help(help)
    };
    Severity::ALL.map(value).into()
}

/// `--fail-on` of commands whose findings are all warnings.
#[derive(Debug, Args)]
pub(crate) struct FailOnWarningArgs {
    /// Exit with code 3 if a finding has at least this severity; all findings are warnings
    #[arg(long, value_name = "SEVERITY", value_parser = severity_parser(), default_value = "error")]
    fail_on: Severity,
}

impl FailOnWarningArgs {
    /// Returns true if a warning fails the command.
    pub(crate) fn fails_on_warning(&self) -> bool {
        self.fail_on <= Severity::Warning
    }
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
