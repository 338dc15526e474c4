//! Regular expressions that brokers evaluate: subscriptions (KIP-848) and patterns of transactional ids (KIP-1152).
//!
//! Kafka uses RE2/J, whose syntax is nearly the same as that of the `regex` crate. Extensions of the crate are
//! rejected here: flags other than `imsU`, more than a thousand repetitions, set operations on classes, `\u` and `\<`.
//! In one case the crate is stricter than RE2: a `{` that does not start a repetition must be escaped.

use regex::Regex;
use regex_syntax::ast::parse::Parser;
use regex_syntax::ast::{self, Ast, ClassSetItem, Visitor};

/// Maximum number of repetitions in RE2.
const REPEATS_MAX: u32 = 1000;

/// Checks that brokers accept a pattern.
///
/// # Errors
/// The reason why RE2 rejects it.
pub fn check(pattern: &str) -> Result<(), String> {
    compile(pattern).map(drop)
}

/// Compiles a pattern so that it matches only whole names, as in Kafka.
///
/// # Errors
/// The reason why RE2 rejects it.
pub fn compile(pattern: &str) -> Result<Regex, String> {
    let plain = without_quotes(pattern);
    // The pattern is parsed alone, because the group below could balance an unmatched parenthesis.
    let ast = Parser::new().parse(&plain).map_err(|error| error.kind().to_string())?;
    ast::visit(&ast, UnsupportedSyntaxFinder)?;
    // Names of classes and flags are checked only when the pattern is compiled.
    Regex::new(&format!(r"\A(?:{plain})\z")).map_err(|error| {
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
    fn pattern_matches_whole_names_and_quoted_text_literally() {
        let pattern = compile(r"\Qa.b\E|c").unwrap();
        assert_eq!(
            ["a.b", "c", "axb", "a.bc"].map(|name| pattern.is_match(name)),
            [true, true, false, false]
        );
    }

    #[test]
    fn unsupported_syntax_is_rejected_with_the_reason() {
        for (pattern, why) in [
            ("orders-(", "unclosed group"),
            ("a)(b", "unopened group"),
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
