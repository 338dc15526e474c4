//! Rewrites the text of a `.proto` file for the compiler, which knows no [editions](super::editions), and refuses the
//! options that [stay text](super::text_options). Lines keep their numbers.

use std::ops::Range;

use super::text_options::{self, PLACEHOLDER, TextOptions};
use super::tokens::{self, Token};

/// Words that start a statement in a message that is not a field without a label.
const KEYWORDS: [&str; 10] = [
    "enum",
    "extend",
    "extensions",
    "message",
    "oneof",
    "option",
    "optional",
    "repeated",
    "required",
    "reserved",
];

/// Text for the compiler, and the parts that were taken out.
#[derive(Clone, Debug, Default)]
pub(super) struct Rewritten {
    pub text: String,
    /// Options for which the text has placeholders.
    pub options: Vec<String>,
    /// Edition, if the text was turned into proto2.
    pub edition: Option<String>,
}

/// Rewrites a file statement by statement: editions become proto2, and options are passed to [`Rewriter::option`].
pub(super) fn rewrite(source: &str, text_options: TextOptions) -> Rewritten {
    let tokens = tokens::split(source);
    let mut rewriter = Rewriter { source, copied: 0, text_options, result: Rewritten::default() };

    // The first words of the open blocks and of the current statement.
    let mut blocks = Vec::new();
    let mut keyword = None;
    let mut rest = &tokens[..];
    while let Some((token, after)) = rest.split_first() {
        let is_first = keyword.is_none();
        // A leading `export` or `local` is removed, so the statement starts with the next token.
        if is_first && rewriter.start_statement(rest, blocks.last().copied()) {
            rest = after;
            continue;
        }

        let first_word = *keyword.get_or_insert(token.text);
        rest = after;
        match token.text {
            "option" if is_first => rest = rewriter.option(after),
            "[" => {
                rest = rewriter.option(after);
                while let [Token { text: ",", .. }, after @ ..] = rest {
                    rest = rewriter.option(after);
                }
            }
            "{" => blocks.push(first_word),
            "}" => _ = blocks.pop(),
            _ => {}
        }
        let ends_statement = matches!(token.text, ";" | "{" | "}");
        if ends_statement {
            keyword = None;
        }
    }

    // An empty replacement at the end copies the rest of the source.
    rewriter.replace(source.len()..source.len(), "");
    rewriter.result
}

fn starts_like_number(text: &str) -> bool {
    text.starts_with(|c: char| c.is_ascii_digit() || c == '-')
}

/// Returns true if the first token of a statement is the type of a field. `block` is the first word of the enclosing block.
fn starts_field_without_label(first: Token<'_>, block: Option<&str>) -> bool {
    // A fully qualified type starts with a dot.
    let may_be_type = first.is_word() || first.text == ".";
    matches!(block, Some("message" | "extend")) && may_be_type && !KEYWORDS.contains(&first.text)
}

struct Rewriter<'a> {
    source: &'a str,
    /// Length of the start of the source that is in the result.
    copied: usize,
    text_options: TextOptions,
    result: Rewritten,
}

impl Rewriter<'_> {
    /// Replaces a part of the source. Blanks keep the text after it in its line, and in its column if there is room.
    fn replace(&mut self, part: Range<usize>, text: &str) {
        let old = &self.source[part.clone()];
        self.result.text.extend([&self.source[self.copied..part.start], text]);

        let lines = old.matches('\n').count();
        let last_line = old.rsplit('\n').next().unwrap_or_default();
        let blanks = if lines == 0 { old.len().saturating_sub(text.len()) } else { last_line.len() };
        self.result.text.extend(["\n".repeat(lines), " ".repeat(blanks)]);
        self.copied = part.end;
    }

    /// Hides the option at the start if it stays text, and returns the tokens after it.
    fn option<'t, 's>(&mut self, tokens: &'t [Token<'s>]) -> &'t [Token<'s>] {
        let (option, rest) = tokens.split_at(text_options::length(tokens).unwrap_or(0));
        if let [first, .., last] = option
            && self.text_options.includes(option)
        {
            self.replace(first.start..last.end(), &format!(" {PLACEHOLDER}={}", self.result.options.len()));
            self.result.options.push(text_options::spell(option));
        }
        rest
    }

    /// Turns a statement of an edition into proto2. Returns true if that removes its first token, so that the statement
    /// starts with the next one. `block` is the first word of the enclosing block.
    fn start_statement(&mut self, tokens: &[Token<'_>], block: Option<&str>) -> bool {
        let first = tokens[0];
        let word = |index: usize| tokens.get(index).map_or("", |token| token.text);
        // An earlier replacement has already covered this token.
        if first.start < self.copied {
            return false;
        }

        let is_edition = block.is_none() && word(0) == "edition" && word(1) == "=" && word(3) == ";";
        if is_edition && tokens[2].is_string() {
            self.result.edition = Some(word(2).trim_matches(['"', '\'']).to_owned());
            self.replace(first.start..tokens[2].end(), "syntax=\"proto2\"");
            return false;
        }
        if self.result.edition.is_none() {
            return false;
        }

        match [word(0), word(1), word(2), word(3)] {
            ["export" | "local", "message" | "enum", _, "{"] => {
                self.replace(first.start..first.end(), "");
                return true;
            }
            ["import", "option", ..] => self.replace(tokens[1].start..tokens[1].end(), ""),
            ["reserved", reserved, ..] if !starts_like_number(reserved) => self.quote_names(&tokens[1..]),
            // In proto2, every field except a map needs a label.
            ["map", "<", ..] => {}
            _ if starts_field_without_label(first, block) => {
                self.replace(first.start..first.start, "optional ")
            }
            _ => {}
        }
        false
    }

    /// Puts quotes around the names in the list at the start, as proto2 requires for reserved names.
    fn quote_names(&mut self, tokens: &[Token<'_>]) {
        let list = tokens.iter().take_while(|token| token.is_word() || token.text == ",");
        for name in list.filter(|token| token.is_word()) {
            self.replace(name.start..name.end(), &format!("\"{}\"", name.text));
        }
    }
}
