//! Words for a shell.
//!
//! [`quoted`] is for scripts. [`word`], [`operand`] and [`option`] are for commands that a user copies from a message into
//! their [`Shell`]. [`posix`] has the same functions for commands that run on Linux.

pub mod powershell;

use std::fmt::Write as _;

use crate::escape::is_unsafe;

/// Quotes a word for a POSIX shell if necessary. fish reads the result in the same way.
pub fn quoted(word: &str) -> String {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "._-/:,@=+%".contains(c);
    // zsh replaces `=ls` by the path of that program.
    if !word.is_empty() && !word.starts_with('=') && word.chars().all(is_plain) {
        return word.to_owned();
    }
    let mut text = String::from("'");
    let mut chars = word.chars().peekable();
    while let Some(c) = chars.next() {
        match (c, chars.peek()) {
            ('\'', _) => text.push_str(r"'\''"),
            // In fish, these backslashes would be escapes even between single quotes.
            ('\\', None | Some('\\' | '\'')) => text.push_str(r"'\\'"),
            _ => text.push(c),
        }
    }
    text + "'"
}

/// Like [`quoted`], but characters that are unsafe for a terminal are written as the codes of their bytes in `$'...'`,
/// which bash and zsh understand.
fn posix_word(text: &str) -> String {
    if !text.contains(is_unsafe) {
        return quoted(text);
    }
    let mut coded = String::from("$'");
    for c in text.chars() {
        if is_unsafe(c) || c == '\'' || c == '\\' {
            for byte in c.encode_utf8(&mut [0; 4]).bytes() {
                // Writing to a string cannot fail.
                let _ = write!(coded, "\\x{byte:02x}");
            }
        } else {
            coded.push(c);
        }
    }
    coded + "'"
}

/// Syntax of a command line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Shell {
    /// bash, zsh and fish.
    Posix,
    /// PowerShell. Before 7.3, it passes neither double quotes nor empty words to a program.
    PowerShell,
}

impl Shell {
    /// Returns the shell of the user: PowerShell on Windows, except in Git Bash and MSYS2.
    pub fn current() -> Self {
        if cfg!(windows) && std::env::var_os("MSYSTEM").is_none() { Self::PowerShell } else { Self::Posix }
    }

    /// Returns the command that sets an environment variable.
    pub fn export(self, name: &str, value: &str) -> String {
        match self {
            Self::Posix => format!("export {name}={}", quoted(value)),
            Self::PowerShell => format!("$env:{name} = {}", powershell::ascii_string(value)),
        }
    }

    /// Returns the command that runs the output of another one.
    pub fn eval(self, command: &str) -> String {
        match self {
            Self::Posix => format!("eval \"$({command})\""),
            Self::PowerShell => format!("{command} | Invoke-Expression"),
        }
    }

    fn word(self, text: &str) -> String {
        match self {
            Self::Posix => posix_word(text),
            Self::PowerShell => powershell::word(text),
        }
    }

    fn operand(self, text: &str) -> String {
        if text.starts_with('-') { format!("-- {}", self.word(text)) } else { self.word(text) }
    }

    fn option(self, name: &str, value: &str) -> String {
        format!("{name}{}{}", if value.starts_with('-') { '=' } else { ' ' }, self.word(value))
    }
}

/// Words for a POSIX shell, whichever shell the user has.
pub mod posix {
    use super::Shell;

    /// See [`super::word`].
    pub fn word(text: &str) -> String {
        Shell::Posix.word(text)
    }

    /// See [`super::operand`].
    pub fn operand(text: &str) -> String {
        Shell::Posix.operand(text)
    }

    /// See [`super::option`].
    pub fn option(name: &str, value: &str) -> String {
        Shell::Posix.option(name, value)
    }
}

/// Quotes a word of a command that is shown to a user, without characters that are unsafe for a terminal.
pub fn word(text: &str) -> String {
    Shell::current().word(text)
}

/// Quotes the first positional argument like [`word`], after `--` if it looks like an option. For options, see [`operand_with`].
pub fn operand(text: &str) -> String {
    Shell::current().operand(text)
}

/// Returns a name with the options that belong after it. They go first if the name needs `--`.
pub fn operand_with(text: &str, options: &str) -> String {
    match options.trim() {
        "" => operand(text),
        options if text.starts_with('-') => format!("{options} {}", operand(text)),
        options => format!("{} {options}", word(text)),
    }
}

/// Returns an option with its value, quoted like [`word`]: `--group billing`, or `--group=-x` if the value looks like an
/// option.
pub fn option(name: &str, value: &str) -> String {
    Shell::current().option(name, value)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_with_special_characters_are_quoted() {
        for (word, quoted_word) in [
            ("orders-7", "orders-7"),
            ("", "''"),
            ("a b", "'a b'"),
            ("it's", r"'it'\''s'"),
            ("$HOME", "'$HOME'"),
            ("=ls", "'=ls'"),
            (r"a\.b", r"'a\.b'"),
            (r"a\", r"'a'\\''"),
        ] {
            assert_eq!(quoted(word), quoted_word);
        }
    }

    #[test]
    fn names_that_look_like_options_are_marked_as_values() {
        assert_eq!([operand("a b"), operand("-x")], ["'a b'", "-- -x"]);
        assert_eq!([option("--group", "a"), option("--group", "-x y")], ["--group a", "--group='-x y'"]);
    }

    #[test]
    fn bash_reads_the_original_text_from_a_word() {
        for text in ["a b", "it's", "$(echo x)", "*", r"a\'; echo x", r"\\", "a\nb'\\", "\u{1b}[2J\u{202e}a"]
        {
            let shown = word(text);
            assert!(!shown.contains(is_unsafe), "{shown}");
            let script = format!("printf '[%s]' {shown}");
            let output = std::process::Command::new("bash").args(["-c", &script]).output().unwrap();
            assert_eq!(String::from_utf8(output.stdout).unwrap(), format!("[{text}]"));
        }
    }

    #[test]
    fn options_never_follow_the_end_of_options() {
        assert_eq!(["x", "-x"].map(|name| operand_with(name, "--time")), ["x --time", "--time -- -x"]);
    }
}
