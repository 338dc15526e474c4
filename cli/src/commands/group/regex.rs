//! `kr group regex check`: checks whether brokers accept a topic pattern of a consumer (KIP-848).
//!
//! Brokers use RE2/J, whose syntax is nearly the same as that of the `regex` crate. Extensions of the crate are
//! rejected here: flags other than `imsU`, more than a thousand repetitions, set operations on classes, `\u` and `\<`.
//! In one case the crate is stricter than RE2: a `{` that does not start a repetition must be escaped.

use regex_syntax::ast::parse::Parser;
use regex_syntax::ast::{self, Ast, ClassSetItem, Visitor};

use crate::commands::prelude::*;

/// Maximum number of repetitions in RE2.
const REPEATS_MAX: u32 = 1000;

/// Verbs of `kr group regex`.
#[derive(Debug, Subcommand)]
pub enum RegexCommand {
    /// Check whether brokers accept a topic pattern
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
    #[arg(value_name = "PATTERN", required = true)]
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
        match check(pattern) {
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

/// Returns an error with the reason if RE2 does not accept the pattern.
fn check(pattern: &str) -> Result<(), String> {
    let plain = without_quotes(pattern);
    let ast = Parser::new().parse(&plain).map_err(|error| error.kind().to_string())?;
    ast::visit(&ast, UnsupportedSyntaxFinder)?;
    // Names of classes and flags are checked only when the pattern is compiled.
    regex::Regex::new(&plain).map(drop).map_err(|error| {
        let text = error.to_string();
        text.lines().last().unwrap_or_default().trim_start_matches("error: ").to_owned()
    })
}

/// Replaces `\Q...\E`, which the crate does not support, by escaped characters.
fn without_quotes(pattern: &str) -> String {
    let mut plain = String::with_capacity(pattern.len());
    let mut rest = pattern;
    while let Some(at) = rest.find('\\') {
        let (before, escape) = rest.split_at(at);
        plain.push_str(before);
        if let Some(quoted) = escape.strip_prefix("\\Q") {
            let (quoted, after) = quoted.split_once("\\E").unwrap_or((quoted, ""));
            plain.push_str(&regex_syntax::escape(quoted));
            rest = after;
        } else {
            let length = escape.chars().take(2).map(char::len_utf8).sum();
            plain.push_str(&escape[..length]);
            rest = &escape[length..];
        }
    }
    plain + rest
}

/// Finds syntax that the crate supports but RE2 does not.
struct UnsupportedSyntaxFinder;

impl Visitor for UnsupportedSyntaxFinder {
    type Output = ();
    type Err = String;

    fn finish(self) -> Result<(), String> {
        Ok(())
    }

    fn visit_pre(&mut self, ast: &Ast) -> Result<(), String> {
        match ast {
            Ast::Flags(set) => flags(&set.flags),
            Ast::Group(group) => group.flags().map_or(Ok(()), flags),
            Ast::Literal(literal) => self::literal(literal),
            Ast::Assertion(assertion) => match assertion.kind {
                ast::AssertionKind::StartLine
                | ast::AssertionKind::EndLine
                | ast::AssertionKind::StartText
                | ast::AssertionKind::EndText
                | ast::AssertionKind::WordBoundary
                | ast::AssertionKind::NotWordBoundary => Ok(()),
                _ => Err("RE2 supports only the word boundaries \\b and \\B".to_owned()),
            },
            Ast::ClassUnicode(class) => self::class(class),
            Ast::Repetition(repetition) => match &repetition.op.kind {
                ast::RepetitionKind::Range(range) if maximum_repetitions(range) > REPEATS_MAX => {
                    Err(format!("RE2 limits repetitions to {REPEATS_MAX}"))
                }
                _ => Ok(()),
            },
            _ => Ok(()),
        }
    }

    fn visit_class_set_item_pre(&mut self, item: &ClassSetItem) -> Result<(), String> {
        match item {
            ClassSetItem::Bracketed(_) => {
                Err("RE2 treats [ within [..] as a plain character; escape it".to_owned())
            }
            ClassSetItem::Literal(literal) => self::literal(literal),
            ClassSetItem::Unicode(class) => self::class(class),
            _ => Ok(()),
        }
    }

    fn visit_class_set_binary_op_pre(&mut self, _: &ast::ClassSetBinaryOp) -> Result<(), String> {
        Err("RE2 has no class operations such as &&".to_owned())
    }
}

fn maximum_repetitions(range: &ast::RepetitionRange) -> u32 {
    match range {
        ast::RepetitionRange::Exactly(count) | ast::RepetitionRange::AtLeast(count) => *count,
        ast::RepetitionRange::Bounded(_, most) => *most,
    }
}

fn flags(flags: &ast::Flags) -> Result<(), String> {
    let is_foreign = |item: &ast::FlagsItem| {
        let ast::FlagsItemKind::Flag(flag) = &item.kind else { return false };
        matches!(flag, ast::Flag::Unicode | ast::Flag::CRLF | ast::Flag::IgnoreWhitespace)
    };
    match flags.items.iter().any(is_foreign) {
        true => Err("RE2 supports only the flags i, m, s and U".to_owned()),
        false => Ok(()),
    }
}

fn literal(literal: &ast::Literal) -> Result<(), String> {
    use ast::{HexLiteralKind, LiteralKind};
    match literal.kind {
        LiteralKind::HexFixed(HexLiteralKind::UnicodeShort | HexLiteralKind::UnicodeLong)
        | LiteralKind::HexBrace(HexLiteralKind::UnicodeShort | HexLiteralKind::UnicodeLong) => {
            Err("RE2 has no \\u; use \\x{..}".to_owned())
        }
        _ => Ok(()),
    }
}

fn class(class: &ast::ClassUnicode) -> Result<(), String> {
    match class.kind {
        ast::ClassUnicodeKind::NamedValue { .. } => {
            Err("RE2 accepts only single class names, as in \\p{Greek}".to_owned())
        }
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn re2_syntax_is_accepted() {
        for pattern in [
            "orders-.*",
            "^(?:a|b)+?$",
            r"\Qa.b{\E\d+",
            r"\Qopen[",
            r"(?i)x(?P<n>y)",
            r"[[:alpha:]]\p{Greek}\x{41}\bz",
            "a{1000}",
        ] {
            assert_eq!(check(pattern), Ok(()), "{pattern}");
        }
    }

    #[test]
    fn unsupported_syntax_is_rejected_with_the_reason() {
        for (pattern, why) in [
            ("orders-(", "unclosed group"),
            (r"(a)\1", "backreferences are not supported"),
            ("(?=a)", "look-around"),
            ("(?x)a", "flags i, m, s and U"),
            ("a{1001}", "repetitions to 1000"),
            ("[a&&b]", "operations"),
            ("[a[b]]", "escape it"),
            (r"\<a", "boundaries"),
            (r"\u0041", "\\x{..}"),
            (r"\p{Script=Greek}", "single class names"),
            (r"\p{Nope}", "not found"),
        ] {
            let found = check(pattern).unwrap_err();
            assert!(found.contains(why), "{pattern}: {found}");
        }
    }
}
