//! `kr group regex check`: checks whether brokers accept a topic pattern of a consumer (KIP-848).

use kr_kafka::re2;

use crate::commands::prelude::*;

declare!("group regex check", selects: Cluster, needs: []);

/// Verbs of `kr group regex`.
#[derive(Debug, Subcommand)]
pub enum RegexCommand {
    /// Check whether brokers accept a topic pattern
    ///
    /// Checks the RE2 syntax without connecting to a cluster, and exits with 1 if a pattern is invalid. To
    /// see the topics that match, use `kr topic list PATTERN --regex`.
    Check(CheckArgs),
}

/// Arguments of `kr group regex check`.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kr group regex check 'orders-(eu|us)'
  kr topic list --regex 'orders-(eu|us)'")]
pub struct CheckArgs {
    /// Regular expressions with the syntax of RE2
    #[arg(value_name = "PATTERN", required = true, add = Names::FreeText)]
    patterns: Vec<String>,
}

#[derive(Debug, Serialize, JsonSchema)]
struct RegexCheckRow {
    pattern: String,
    /// Always true; invalid expressions are reported as errors.
    valid: bool,
}

impl Item for RegexCheckRow {
    const KIND: &'static str = "kr.group.regex.check/v1";
    fn write(items: &[Self], page: &mut Page) {
        if !items.is_empty() {
            page.table(&Table::of_items(
                items,
                &[("PATTERN", |row| Cell::text(&row.pattern)), ("OUTCOME", |_| Cell::text("valid"))],
            ));
        }
    }

    fn name(&self) -> String {
        self.pattern.clone()
    }
}

published!(RegexCheckRow, "group regex check");

/// Runs a subcommand of `kr group regex`.
pub fn run(command: &RegexCommand, context: &mut Context) -> Result<Exit, CliError> {
    let RegexCommand::Check(args) = command;
    context.warn_of_unused_cluster();
    let mut report = Report::default();
    for pattern in &args.patterns {
        match re2::check(pattern) {
            Ok(()) => report.items.push(RegexCheckRow { pattern: pattern.clone(), valid: true }),
            Err(why) => {
                let message = format!("brokers reject \"{pattern}\": {why}");
                let failure = Failure::new("INVALID_REGULAR_EXPRESSION", pattern, message)
                    .hint("brokers use the syntax of RE2: https://github.com/google/re2/wiki/Syntax");
                report.failures.push(failure);
            }
        }
    }
    context.show(&report)
}
