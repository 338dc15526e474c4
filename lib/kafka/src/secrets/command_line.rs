//! Secrets in shell commands, such as `sshpass -p PASSWORD ssh`, and in mistyped arguments.
//!
//! Only the name of an option or a variable shows that a word is secret. Programs that take a password as an operand,
//! or after a short option that is not listed here, are not recognized.

use std::borrow::Cow;
use std::ops::Range;

use super::names::{ends_in, is_name_char, normalized};
use super::text::{is_trivial, merge, replace_ranges, secret_ranges};
use super::{HIDDEN, is_secret_name};

/// Programs and subcommands, with the options that take a secret although their names do not show it.
const PROGRAMS: [(&str, &[&str]); 7] = [
    ("chisel", &["--auth"]),
    ("curl", &["-u", "-U", "--user", "--proxy-user", "--oauth2-bearer"]),
    ("login", &["-p"]),
    ("ncat", &["--proxy-auth"]),
    ("plink", &["-pw"]),
    // After `sshpass`, its `-p` is the port.
    ("ssh", &[]),
    ("sshpass", &["-p"]),
];

/// Endings of the options and variables that only describe a secret, as in `--secret-id` and `SSH_ASKPASS`.
const DESCRIPTIVE_ENDINGS: [&str; 8] =
    ["id", "name", "stdin", "env", "fd", "url", "askpass", "authentication"];

/// Option of `socat` with the login for a proxy. It is the last part of an address.
const SOCAT_LOGIN: &str = ",proxyauth=";

/// Characters that end a command of a shell.
const COMMAND_ENDS: [char; 4] = ['|', ';', '&', '\n'];

/// Hides the secrets in a shell command. Variables and substitutions, such as `"$PASSWORD"`, stay visible.
pub fn redact_command(command: &str) -> Cow<'_, str> {
    hide(command, command_secrets(command))
}

/// Hides the secrets in an argument that an error quotes. Other characters than `=` may separate a secret name from its
/// value, as in `ssl.key.password:VALUE`.
pub fn redact_argument(argument: &str) -> Cow<'_, str> {
    let mut secrets = secret_ranges(argument);
    let mut end = 0;
    for name in argument.split_inclusive(|c| !is_name_char(c)) {
        end += name.len();
        let is_directory = name.ends_with('/');
        if is_secret_name(name) && !is_directory && !is_trivial(&argument[end..]) {
            secrets.push(end..argument.len());
        }
    }
    hide(argument, secrets)
}

fn hide(text: &str, secrets: Vec<Range<usize>>) -> Cow<'_, str> {
    replace_ranges(text, merge(secrets), |_| HIDDEN.to_owned())
}

fn command_secrets(command: &str) -> Vec<Range<usize>> {
    let mut secrets = Vec::new();
    let mut reader = WordReader::default();
    for range in words(command) {
        let word = &command[range.clone()];
        let found = match reader.secret_start(word) {
            Some(start) if is_literal(&word[start..]) => Vec::from_iter(Some(start..word.len())),
            _ => secrets_inside(word),
        };
        secrets.extend(found.into_iter().map(|secret| shifted(secret, range.start)));
    }
    secrets
}

/// State between the words of a command.
#[derive(Default)]
struct WordReader {
    /// Options of the current program that take a secret.
    options: &'static [&'static str],
    is_secret_next: bool,
}

impl WordReader {
    /// Reads the next word, and returns the position at which its secret value starts.
    fn secret_start(&mut self, word: &str) -> Option<usize> {
        if word.starts_with(COMMAND_ENDS) {
            *self = Self::default();
            return None;
        }

        let is_value = std::mem::take(&mut self.is_secret_next) && !word.starts_with("--");
        if is_value {
            return Some(0);
        }

        // The value of a short option may follow without a blank.
        let attached =
            self.options.iter().find(|option| option.len() == "-x".len() && word.starts_with(**option));
        if let Some(option) = attached.filter(|option| word.len() > option.len()) {
            return Some(option.len());
        }
        if let Some(index) = word.find(SOCAT_LOGIN) {
            return Some(index + SOCAT_LOGIN.len());
        }

        let (name, value) = word.split_at(word.find('=').unwrap_or(word.len()));
        let is_named_secret = self.options.contains(&name) || names_secret(name);
        if is_named_secret && !value.is_empty() {
            return Some(name.len() + 1);
        }
        if is_named_secret && name.starts_with('-') {
            self.is_secret_next = true;
            return None;
        }

        let program = word.rsplit(['/', '=', ':']).next().unwrap_or(word);
        if let Some((_, options)) = PROGRAMS.iter().find(|(known, _)| *known == program) {
            self.options = options;
        }
        None
    }
}

/// Returns true for the name of an option or a variable whose value is a secret.
fn names_secret(name: &str) -> bool {
    name.chars().all(is_name_char) && is_secret_name(name) && !is_descriptive(name)
}

fn is_descriptive(name: &str) -> bool {
    ends_in(&normalized(name), &DESCRIPTIVE_ENDINGS)
}

/// Returns true if the shell passes a value on as it is written.
fn is_literal(value: &str) -> bool {
    let unquoted = value.trim_matches('"');
    let is_expanded = |part: &str| part.starts_with(['$', '`']);
    let is_login_with_variable = unquoted.split_once(':').is_some_and(|(_, password)| is_expanded(password));
    let is_variable = is_expanded(unquoted) || is_login_with_variable;
    !is_trivial(unquoted) && (value.starts_with('\'') || !is_variable)
}

/// Returns the secrets within a word: those of a URL or a header, and those of a command in quotes.
fn secrets_inside(word: &str) -> Vec<Range<usize>> {
    let Some(quoted) = quoted_part(word) else { return secrets_of_data(word) };

    let inner = &word[quoted.clone()];
    let is_header = inner.trim_start_matches(is_name_char).starts_with(':');
    let is_data = is_header || inner.starts_with('{') || !inner.contains(' ');
    let secrets = if is_data { secrets_of_data(inner) } else { command_secrets(inner) };
    secrets.into_iter().map(|secret| shifted(secret, quoted.start)).collect()
}

fn secrets_of_data(text: &str) -> Vec<Range<usize>> {
    let mut secrets = secret_ranges(text);
    secrets.retain(|secret| {
        // The value of a header follows its scheme, as in `Bearer $TOKEN`.
        let value = text[secret.clone()].trim_start_matches("Bearer ").trim_start_matches("Basic ");
        is_literal(value) && !is_descriptive(&text[..secret.start])
    });
    secrets
}

/// Returns the position of the text between the first quote or parenthesis of a word and its last partner.
fn quoted_part(word: &str) -> Option<Range<usize>> {
    let (opening, mark) = word.char_indices().find(|(_, c)| matches!(c, '\'' | '"' | '('))?;
    let start = opening + 1;
    let length = word[start..].rfind(if mark == '(' { ')' } else { mark });
    Some(start..length.map_or(word.len(), |length| start + length))
}

fn shifted(range: Range<usize>, distance: usize) -> Range<usize> {
    range.start + distance..range.end + distance
}

/// Splits a command into words, with their quotes. Each of [`COMMAND_ENDS`] is a word of its own.
fn words(command: &str) -> Vec<Range<usize>> {
    let mut words = Vec::new();
    let mut start = 0;
    let mut closing = None;
    let mut chars = command.char_indices();
    while let Some((index, c)) = chars.next() {
        match (c, closing) {
            ('\\', None | Some('"')) => _ = chars.next(),
            (_, Some(mark)) if c == mark => closing = None,
            (_, Some(_)) => {}
            ('\'' | '"' | '`', None) => closing = Some(c),
            ('(', None) => closing = Some(')'),
            (_, None) if c.is_ascii_whitespace() || COMMAND_ENDS.contains(&c) => {
                words.push(start..index);
                start = index + 1;
                words.extend(COMMAND_ENDS.contains(&c).then_some(index..start));
            }
            (_, None) => {}
        }
    }

    words.push(start..command.len());
    words.retain(|word| !word.is_empty());
    words
}
