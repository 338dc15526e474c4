//! Questions to the user. Commands ask through [`AnswerSource`], so that tests can answer.
//!
//! At a terminal, an answer is a whole line that is typed after the question appears. Earlier input is discarded, because
//! it was meant for the shell.

use std::io;

use dialoguer::Editor;
use dialoguer::console::Term;
use dialoguer::theme::{ColorfulTheme, SimpleTheme, Theme};
use kr_os::terminal::{discard_typed_input, is_in_foreground, read_hidden_line, read_visible_line};
use kr_text::escape::escape;

use super::signals::{Waiting, read_until_interrupted};

/// Source of answers to questions.
pub trait AnswerSource: Send {
    /// Asks a yes/no question. The default is no.
    fn agree(&mut self, question: &str) -> io::Result<bool>;

    /// Asks the user to type a name as confirmation. Returns true if the answer matches.
    fn confirm_name(&mut self, name: &str) -> io::Result<bool>;

    /// Returns true if the user can answer although standard input is a pipe or a file.
    fn has_own_input(&self) -> bool {
        false
    }

    /// Asks for a line without showing the input.
    fn secret(&mut self, question: &str) -> io::Result<String>;

    /// Opens a text in the editor. Returns `None` if it was closed without saving. The editor uses the extension to
    /// detect the language.
    fn edit(&mut self, text: &str, extension: &str) -> io::Result<Option<String>>;
}

/// Terminal of this process. Questions are printed to standard error.
pub struct Terminal {
    theme: Box<dyn Theme + Send>,
}

impl Terminal {
    /// Creates a terminal with or without colours.
    pub fn new(coloured: bool) -> Self {
        let theme: Box<dyn Theme + Send> =
            if coloured { Box::new(ColorfulTheme::default()) } else { Box::new(SimpleTheme) };
        Self { theme }
    }

    /// Asks a question, and returns the answer without surrounding blanks. Returns `None` for Ctrl-D.
    fn ask(&self, question: &str) -> io::Result<Option<String>> {
        let mut prompt = String::new();
        self.theme.format_input_prompt(&mut prompt, &escape(question), None).map_err(io::Error::other)?;

        let _waiting = Waiting::begin();
        ignore_earlier_input()?;
        let line = read_until_interrupted(move || read_visible_line(|| Term::stderr().write_str(&prompt)));
        if !matches!(line, Ok(Some(_))) {
            // Only Enter ends the line on the screen.
            Term::stderr().write_line("")?;
        }
        Ok(line?.map(|line| line.trim().to_owned()))
    }
}

impl AnswerSource for Terminal {
    fn has_own_input(&self) -> bool {
        is_in_foreground()
    }

    fn agree(&mut self, question: &str) -> io::Result<bool> {
        Ok(self.ask(&format!("{question} [y/N]"))?.is_some_and(|answer| is_yes(&answer)))
    }

    fn confirm_name(&mut self, name: &str) -> io::Result<bool> {
        Ok(self.ask(&format!("type {name} to continue"))?.is_some_and(|answer| answer == name))
    }

    fn secret(&mut self, question: &str) -> io::Result<String> {
        let mut prompt = String::new();
        self.theme.format_password_prompt(&mut prompt, question).map_err(io::Error::other)?;

        let _waiting = Waiting::begin();
        ignore_earlier_input()?;
        loop {
            let secret = read_hidden_line(|| Term::stderr().write_str(&prompt));
            Term::stderr().write_line("")?;
            let secret = secret?;
            if !secret.is_empty() {
                return Ok(secret);
            }
        }
    }

    fn edit(&mut self, text: &str, extension: &str) -> io::Result<Option<String>> {
        let _waiting = Waiting::begin();
        // An editor would take pasted lines as commands. Without a terminal, the editor is a script.
        if is_in_foreground() {
            ignore_earlier_input()?;
        }
        Ok(Editor::default().extension(extension).edit(text)?)
    }
}

/// Discards the input that waits in the terminal, and tells the user if there was any.
fn ignore_earlier_input() -> io::Result<()> {
    if discard_typed_input()? {
        Term::stderr().write_line("note: ignored the input that was typed before this question")?;
    }
    Ok(())
}

fn is_yes(answer: &str) -> bool {
    answer.eq_ignore_ascii_case("y") || answer.eq_ignore_ascii_case("yes")
}
