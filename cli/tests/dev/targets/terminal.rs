//! Runs a case at a terminal, and confirms whatever `kr` offers to do. The caller judges the result.

use super::invocation::{Invocation, Outcome};
use crate::pty::{Output, Terminal};
use crate::typing::shown;

const END_KEY: &str = "\x1b[F";
/// Key that closes a menu or a dialog, or else quits the TUI.
const CTRL_C: &str = "\x03";

/// Part of the key hints of a dialog that asks for confirmation.
const QUESTION_KEYS: &str = "sends it";
/// Key hints of a dialog that shows the result of a change.
const RESULT_KEYS: &str = "up down scroll, esc closes";
/// Notice that appears instead of the menu.
const READ_ONLY: &str = "opened read-only";

/// Screens of the TUI during the deletion of a topic.
#[derive(Default)]
pub struct TuiSession {
    pub code: i32,
    /// First line of the screen; `None` if the TUI did not open.
    pub header: Option<String>,
    /// Screen with the question; `None` if the menu did not offer the deletion.
    pub dialog: Option<String>,
}

/// Runs a command that asks. Returns the text up to the question, or the error.
pub fn confirm(invocation: &Invocation<'_>) -> Outcome {
    let mut terminal = invocation.start_at_terminal();
    let is_asking = |output: &Output| output.bytes.ends_with(b"[y/N]: ");
    terminal.wait("a question or an error", |output| is_asking(output) || has_error(output));

    let question = shown(&terminal);
    terminal.write("y\r");
    Outcome { code: terminal.end().code().unwrap(), shown: question }
}

pub fn delete_in_tui(invocation: &Invocation<'_>) -> TuiSession {
    let mut terminal = invocation.start_at_terminal();
    terminal.wait("the TUI or an error", |output| last_frame(output).contains("LIVE") || has_error(output));

    let mut session = TuiSession::default();
    session.header = last_frame(&terminal.output.0.lock().unwrap()).lines().next().map(str::to_owned);
    if session.header.is_some() {
        session.dialog = delete_topic(&terminal, invocation.name);
        terminal.write(CTRL_C);
    }
    session.code = terminal.end().code().unwrap();
    session
}

/// Deletes a topic if the menu allows it, and returns the screen with the question.
fn delete_topic(terminal: &Terminal, topic: &str) -> Option<String> {
    terminal.write(&format!("4/{topic}\r"));
    wait_for_frame(terminal, &[&format!(">{topic}")]);
    terminal.write("!");
    let menu = wait_for_frame(terminal, &[&format!("delete topic {topic}"), READ_ONLY]);
    if menu.contains(READ_ONLY) {
        return None;
    }
    if menu.contains("not allowed") {
        terminal.write(CTRL_C);
        return None;
    }

    terminal.write(END_KEY);
    terminal.write("\r");
    let dialog = wait_for_frame(terminal, &[QUESTION_KEYS, RESULT_KEYS]);
    if dialog.contains(QUESTION_KEYS) {
        let asks_for_name = dialog.contains(&format!("type {topic} to confirm"));
        terminal.write(&if asks_for_name { format!("{topic}\r") } else { "y".to_owned() });
        wait_for_frame(terminal, &[RESULT_KEYS]);
    }
    terminal.write(CTRL_C);
    Some(dialog)
}

/// Waits for a complete frame with one of these texts, and returns it.
fn wait_for_frame(terminal: &Terminal, texts: &[&str]) -> String {
    let is_match = |frame: &str| texts.iter().any(|text| frame.contains(text));
    terminal.wait(&texts.join(" or "), |output| is_match(last_frame(output)));
    let output = terminal.output.0.lock().unwrap();
    output.frames.iter().rfind(|frame| is_match(frame)).unwrap().clone()
}

fn last_frame(output: &Output) -> &str {
    output.frames.last().map_or("", String::as_str)
}

fn has_error(output: &Output) -> bool {
    String::from_utf8_lossy(&output.bytes).contains("error: ")
}
