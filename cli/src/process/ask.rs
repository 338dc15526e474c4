//! Questions to the user. Commands ask through [`AnswerSource`], so that tests can answer.

use std::io;

use dialoguer::console::{Key, Term};
use dialoguer::theme::{ColorfulTheme, SimpleTheme, Theme};
use dialoguer::{Editor, Input};
use kr_os::terminal::{is_in_foreground, read_hidden_line};

/// Source of answers to questions.
pub trait AnswerSource: Send {
    /// Asks a yes/no question. The default is no.
    fn agree(&mut self, question: &str) -> io::Result<bool>;

    /// Asks a yes/no question for which Enter means yes.
    fn accept(&mut self, question: &str) -> io::Result<bool> {
        self.agree(question)
    }

    /// Asks for a line of text.
    fn line(&mut self, question: &str) -> io::Result<String>;

    /// Asks the user to type a name as confirmation. Returns true if the answer matches.
    fn confirm_name(&mut self, name: &str) -> io::Result<bool> {
        Ok(self.line(&format!("type {name} to continue"))?.trim() == name)
    }

    /// Returns true if the user can answer although standard input is a pipe or a file.
    fn has_own_input(&self) -> bool {
        false
    }

    /// Learns from a dry run whether the change loses nothing.
    fn previewed(&mut self, _is_harmless: bool) {}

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
}

impl AnswerSource for Terminal {
    fn has_own_input(&self) -> bool {
        is_in_foreground()
    }

    fn accept(&mut self, question: &str) -> io::Result<bool> {
        let terminal = Term::stderr();
        terminal.write_str(&format!("{question} [Y/n] "))?;
        // Any other key declines, because it may be the start of a pasted line.
        let accepted = terminal.read_key().map(|key| matches!(key, Key::Enter | Key::Char('y' | 'Y')));
        terminal.write_line(if matches!(accepted, Ok(true)) { "yes" } else { "no" })?;
        accepted
    }

    fn agree(&mut self, question: &str) -> io::Result<bool> {
        /// Ctrl-D ends the input, which counts as no.
        const END: char = '\u{4}';
        let terminal = Term::stderr();
        let mut line = String::new();
        self.theme.format_confirm_prompt(&mut line, question, Some(false)).map_err(io::Error::other)?;
        terminal.write_str(&line)?;
        terminal.flush()?;
        let agreed = loop {
            match terminal.read_key() {
                Ok(Key::Char('y' | 'Y')) => break true,
                Ok(Key::Char('n' | 'N' | END) | Key::Enter | Key::Escape) => break false,
                Ok(_) => {}
                Err(error) => {
                    terminal.write_line("")?;
                    return Err(error);
                }
            }
        };
        line.clear();
        self.theme
            .format_confirm_prompt_selection(&mut line, question, Some(agreed))
            .map_err(io::Error::other)?;
        terminal.clear_line()?;
        terminal.write_line(&line)?;
        Ok(agreed)
    }

    fn line(&mut self, question: &str) -> io::Result<String> {
        Input::with_theme(&*self.theme)
            .with_prompt(question)
            .allow_empty(true)
            .interact_text()
            .map_err(io_error)
    }

    fn secret(&mut self, question: &str) -> io::Result<String> {
        let mut prompt = String::new();
        self.theme.format_password_prompt(&mut prompt, question).map_err(io::Error::other)?;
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
        Editor::new().extension(extension).edit(text).map_err(io_error)
    }
}

fn io_error(error: dialoguer::Error) -> io::Error {
    let dialoguer::Error::IO(error) = error;
    // The question has hidden the cursor and left its line incomplete.
    let terminal = Term::stderr();
    let _ = terminal.show_cursor().and_then(|()| terminal.write_line(""));
    error
}
