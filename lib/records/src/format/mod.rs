//! `-f FORMAT`: format for printing and reading records, a superset of the formats of kcat and rpk.
//!
//! This module parses a format into [`Piece`]s. [`write`] prints records with them, and [`read`] parses input. If kcat
//! and rpk differ, as for `%T`, kcat's meaning is used.

pub mod read;
pub mod write;

use crate::filter::RecordPath;

/// Table of tokens for `--help`.
pub const TOKENS: &str = "\
Tokens of a format (-f):
  %v %s  value            %t  topic               %i  number of the record, from 1
  %k     key              %p  partition           %e  leader epoch
  %h     headers: a=1,b=2 %o  offset              %x %y  producer id and epoch
  %H     header count     %T %d  timestamp in ms  %[ %| %]  log start, last stable, high watermark
  %V %S  bytes in value   %K  bytes in key        %R  bytes in value, as 4 bytes, big-endian
  %h{%k=%v }  each header in its own format       %a{compression}, %a{timestamp-type}, %a{transactional}
  %{value.user.name}  %{key.id}  %{value.items[*].sku}  %{header(\"trace\")}  print a path of --where
  %%  %{  %}  percent sign and braces; \\n \\t \\r \\0 \\\\ \\xFF bytes
A modifier in braces changes a token: %v{hex}, %k{base64}, %v{json}, %v{unpack[>iQs]}; %o{hex16}, %K{big32},
%p{little16}, %V{byte}; %d{rfc3339}, %d{strftime[%F %T]}.";

/// Token after a percent sign.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Token {
    /// `%v`, `%s`.
    Value,
    /// `%k`.
    Key,
    /// `%t`.
    Topic,
    /// `%h` without braces.
    Headers,
    /// `%H`.
    HeaderCount,
    /// `%p`.
    Partition,
    /// `%o`.
    Offset,
    /// `%T`, `%d`.
    Timestamp,
    /// `%e`.
    LeaderEpoch,
    /// `%K`.
    KeyLength,
    /// `%V`, `%S`.
    ValueLength,
    /// `%R`.
    ValueLength32,
    /// `%i`.
    Count,
    /// `%a`.
    Attributes,
    /// `%x`.
    ProducerId,
    /// `%y`.
    ProducerEpoch,
    /// `%[`.
    LogStart,
    /// `%|`.
    LastStable,
    /// `%]`.
    HighWatermark,
}

impl Token {
    fn of(c: char) -> Option<Self> {
        Some(match c {
            'v' | 's' => Self::Value,
            'k' => Self::Key,
            't' => Self::Topic,
            'h' => Self::Headers,
            'H' => Self::HeaderCount,
            'p' => Self::Partition,
            'o' => Self::Offset,
            'T' | 'd' => Self::Timestamp,
            'e' => Self::LeaderEpoch,
            'K' => Self::KeyLength,
            'V' | 'S' => Self::ValueLength,
            'R' => Self::ValueLength32,
            'i' => Self::Count,
            'a' => Self::Attributes,
            'x' => Self::ProducerId,
            'y' => Self::ProducerEpoch,
            '[' => Self::LogStart,
            '|' => Self::LastStable,
            ']' => Self::HighWatermark,
            _ => return None,
        })
    }
}

/// Part of a format.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Piece {
    /// Literal bytes.
    Literal(Vec<u8>),
    /// Token with the optional modifier in braces.
    Token(Token, Option<String>),
    /// `%h{...}`: format that is applied to each header.
    EachHeader(Vec<Piece>),
    /// `%{value.a}`: part of the record, with the optional modifier in braces.
    Path(RecordPath, Option<String>),
}

/// Parses a format. The error is a message for the user.
pub fn parse(text: &str) -> Result<Vec<Piece>, String> {
    let mut pieces = Vec::new();
    let mut literal = Vec::new();
    let mut chars = text.chars();
    while let Some(c) = chars.next() {
        if c == '%'
            && let Some(path) = path(&mut chars)
        {
            if !literal.is_empty() {
                pieces.push(Piece::Literal(std::mem::take(&mut literal)));
            }
            pieces.push(Piece::Path(path, braces(&mut chars)?));
            continue;
        }
        match c {
            '%' => match chars.next() {
                Some(c @ ('%' | '{' | '}')) => literal.push(c as u8),
                Some(c) => {
                    let token = Token::of(c).ok_or_else(|| format!("unknown token %{c}"))?;
                    if !literal.is_empty() {
                        pieces.push(Piece::Literal(std::mem::take(&mut literal)));
                    }
                    let modifier = braces(&mut chars)?;
                    pieces.push(match (token, modifier) {
                        (Token::Headers, Some(inner)) => Piece::EachHeader(header_format(&inner)?),
                        (token, modifier) => Piece::Token(token, modifier),
                    });
                }
                None => return Err("unfinished token at the end: use %% for a percent sign".to_owned()),
            },
            '\\' => literal.push(escaped(&mut chars)?),
            c => literal.extend_from_slice(c.encode_utf8(&mut [0; 4]).as_bytes()),
        }
    }
    if !literal.is_empty() {
        pieces.push(Piece::Literal(literal));
    }
    Ok(pieces)
}

/// Parses a path in braces, if there is one. Before any other text, `%{` is a literal brace.
fn path(chars: &mut std::str::Chars<'_>) -> Option<RecordPath> {
    /// Number of closing braces that are tried as the end. A quoted name can contain some.
    const BRACES_MAX: usize = 32;

    let rest = chars.as_str().strip_prefix('{')?;
    let mut ends = rest.match_indices('}').take(BRACES_MAX);
    let (path, end) = ends.find_map(|(end, _)| Some((RecordPath::parse(&rest[..end])?, end)))?;
    *chars = rest[end + 1..].chars();
    Some(path)
}

fn header_format(inner: &str) -> Result<Vec<Piece>, String> {
    let wrong =
        || format!("only %k, %v, %K and %V work in %h{{..}}: {}", inner.chars().take(80).collect::<String>());
    // Checked first, so that nested formats cannot overflow the stack.
    if inner.replace("%%", "").contains("%h") {
        return Err(wrong());
    }
    let pieces = parse(inner)?;
    let is_of_header = |piece: &Piece| match piece {
        Piece::Literal(_) => true,
        Piece::Token(token, _) => {
            matches!(token, Token::Key | Token::Value | Token::KeyLength | Token::ValueLength)
        }
        Piece::EachHeader(_) | Piece::Path(..) => false,
    };
    if pieces.iter().all(is_of_header) { Ok(pieces) } else { Err(wrong()) }
}

/// Replaces the escapes of a format in a delimiter. The error is a message for the user.
pub fn unescape(text: &str) -> Result<Vec<u8>, String> {
    let mut bytes = Vec::new();
    let mut chars = text.chars();
    while let Some(c) = chars.next() {
        match (c, chars.as_str().as_bytes()) {
            ('\\', [b'0', b'0'..=b'7', b'0'..=b'7', ..]) => {
                return Err("octal escapes are not supported: use two hex digits, as in \\x1e".to_owned());
            }
            ('\\', _) => bytes.push(escaped(&mut chars)?),
            _ => bytes.extend_from_slice(c.encode_utf8(&mut [0; 4]).as_bytes()),
        }
    }
    Ok(bytes)
}

/// Parses the character after a backslash.
fn escaped(chars: &mut std::str::Chars<'_>) -> Result<u8, String> {
    Ok(match chars.next() {
        Some('n') => b'\n',
        Some('t') => b'\t',
        Some('r') => b'\r',
        Some('0') => b'\0',
        Some('\\') => b'\\',
        Some('x') => {
            let digits: String = chars.by_ref().take(2).collect();
            match u8::from_str_radix(&digits, 16) {
                // `from_str_radix` also accepts a sign.
                Ok(byte) if digits.len() == 2 && !digits.starts_with('+') => byte,
                _ => return Err(format!("\\x{digits} is not a byte: use two hex digits")),
            }
        }
        Some(other) => return Err(format!("unknown escape \\{other}")),
        None => return Err("unfinished escape at the end: use \\\\ for a backslash".to_owned()),
    })
}

/// Parses a modifier in braces, if there is one. Inner braces must be balanced or escaped with a percent sign.
fn braces(chars: &mut std::str::Chars<'_>) -> Result<Option<String>, String> {
    if !chars.as_str().starts_with('{') {
        return Ok(None);
    }
    chars.next();

    let mut inner = String::new();
    let mut depth = 1;
    let mut is_token = false;
    for c in chars.by_ref() {
        if !is_token {
            match c {
                '{' => depth += 1,
                '}' => depth -= 1,
                _ => {}
            }
        }
        if depth == 0 {
            return Ok(Some(inner));
        }
        is_token = c == '%' && !is_token;
        inner.push(c);
    }
    Err("closing brace is missing; use %{ for a literal brace".to_owned())
}

/// Encoding of a number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NumberForm {
    /// Decimal digits.
    Ascii,
    /// Hexadecimal digits, padded with zeros to this length.
    Hex(usize),
    /// Number of bytes, big endian.
    Big(usize),
    /// Number of bytes, little endian.
    Little(usize),
    /// `false` for 0, otherwise `true`.
    Bool,
}

impl NumberForm {
    /// Parses a modifier with the names of rpk.
    pub fn of(modifier: Option<&str>) -> Result<Self, String> {
        Ok(match modifier {
            None | Some("ascii") => Self::Ascii,
            Some("hex64") => Self::Hex(16),
            Some("hex32") => Self::Hex(8),
            Some("hex16") => Self::Hex(4),
            Some("hex8") => Self::Hex(2),
            Some("hex4") => Self::Hex(1),
            Some("big64") => Self::Big(8),
            Some("big32") => Self::Big(4),
            Some("big16") => Self::Big(2),
            Some("little64") => Self::Little(8),
            Some("little32") => Self::Little(4),
            Some("little16") => Self::Little(2),
            Some("byte" | "big8" | "little8") => Self::Big(1),
            Some("bool") => Self::Bool,
            Some(other) => return Err(no_modifier(other)),
        })
    }
}

fn no_modifier(text: &str) -> String {
    format!("unknown modifier {{{text}}}; use %{{ for a literal brace")
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn format_is_split_at_tokens_escapes_and_braces() {
        let literal = |text: &str| Piece::Literal(text.as_bytes().to_vec());
        assert_eq!(
            parse("%t{hex}-%%\\x41%{%h{[%k{base64}%}]}\\n"),
            Ok(vec![
                Piece::Token(Token::Topic, Some("hex".into())),
                literal("-%A{"),
                Piece::EachHeader(vec![
                    literal("["),
                    Piece::Token(Token::Key, Some("base64".into())),
                    literal("}]"),
                ]),
                literal("\n"),
            ])
        );
    }

    #[test]
    fn invalid_format_is_rejected() {
        for (format, why) in [
            ("%q", "unknown token %q"),
            ("\\q", "unknown escape \\q"),
            ("\\x4", "\\x4 is not a byte: use two hex digits"),
            ("%", "unfinished token at the end: use %% for a percent sign"),
            ("\\", "unfinished escape at the end: use \\\\ for a backslash"),
            ("%v{hex", "closing brace is missing; use %{ for a literal brace"),
            ("%h{%p}", "only %k, %v, %K and %V work in %h{..}: %p"),
        ] {
            assert_eq!(parse(format).unwrap_err(), why);
        }
    }

    proptest! {
        #[test]
        fn parsing_any_text_causes_no_panic(text in "[%a-z{}\\\\x0-9\\[\\]]{0,20}") {
            let _ = parse(&text);
        }
    }

    #[test]
    fn deeply_nested_header_format_is_refused() {
        let error = parse(&format!("{}{}", "%h{".repeat(20_000), "}".repeat(20_000))).unwrap_err();
        assert!(error.starts_with("only %k, %v, %K and %V work") && error.len() < 200, "{error}");
        assert!(parse("%h{%%h=%v}").is_ok());
    }
}
