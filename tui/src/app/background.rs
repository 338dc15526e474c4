//! Asks the terminal for the colour of its background (OSC 11), without waiting for the reply.
//!
//! The reply arrives among the keys, at any time or never. So a silent terminal causes no delay, a late reply is not
//! taken for keys, and no key is lost while the terminal is asked. Crates that query the terminal themselves block, and
//! can do none of this.

use crossterm::event::{Event, KeyCode, KeyEvent, KeyModifiers};
use xterm_color::Color;

/// Request for the colour.
pub(super) const QUERY: &str = "\x1b]11;?\x07";

/// Start of the reply after `ESC ]`.
const REPLY_PREFIX: &str = "11;";
/// Characters of a colour such as `rgb:ffff/ffff/ffff`, besides hexadecimal digits.
const COLOR_SYNTAX: &str = "rgb:/#";
/// Perceived lightness of a middle grey.
const MIDDLE_GREY: f32 = 0.5;

/// Separates the reply from the events of the terminal. Crossterm reports it as alt-], characters, and ctrl-g or alt-\.
#[derive(Debug, Default)]
pub(super) struct ReplyFilter {
    /// Text of the reply so far, while one is being read.
    reply: Option<String>,
}

impl ReplyFilter {
    /// Removes the parts of a reply from the events. If it ends among them, returns true for a light background.
    pub(super) fn extract(&mut self, events: &mut Vec<Event>) -> Option<bool> {
        let mut is_light = None;
        events.retain(|event| {
            let Event::Key(key) = event else { return true };
            match self.reply.take() {
                None if is_alt(key, ']') => self.reply = Some(String::new()),
                None => return true,
                Some(text) if is_end(key) => is_light = parse(&text),
                Some(text) => {
                    self.reply = continued(text, key);
                    return self.reply.is_none();
                }
            }
            false
        });
        is_light
    }
}

fn is_alt(key: &KeyEvent, character: char) -> bool {
    key.code == KeyCode::Char(character) && key.modifiers == KeyModifiers::ALT
}

/// Returns true for BEL and for `ESC \`, of which terminals use either.
fn is_end(key: &KeyEvent) -> bool {
    is_alt(key, '\\') || (key.code == KeyCode::Char('g') && key.modifiers == KeyModifiers::CONTROL)
}

/// Returns the text with the next character, or `None` if the key cannot be part of a reply.
fn continued(mut text: String, key: &KeyEvent) -> Option<String> {
    let character = key.code.as_char().filter(|_| !key.modifiers.contains(KeyModifiers::CONTROL))?;
    let fits = match REPLY_PREFIX.get(text.len()..).filter(|rest| !rest.is_empty()) {
        Some(rest) => rest.starts_with(character),
        None => character.is_ascii_hexdigit() || COLOR_SYNTAX.contains(character),
    };
    text.push(character);
    fits.then_some(text)
}

fn parse(reply: &str) -> Option<bool> {
    let color = Color::parse(reply.strip_prefix(REPLY_PREFIX)?.as_bytes()).ok()?;
    Some(color.perceived_lightness() > MIDDLE_GREY)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the events that crossterm makes of terminal input.
    fn events(input: &str) -> Vec<Event> {
        let mut characters = input.chars();
        let mut events = Vec::new();
        while let Some(character) = characters.next() {
            let (character, modifiers) = match character {
                '\x1b' => (characters.next().unwrap(), KeyModifiers::ALT),
                '\x07' => ('g', KeyModifiers::CONTROL),
                plain => (plain, KeyModifiers::NONE),
            };
            events.push(Event::Key(KeyEvent::new(KeyCode::Char(character), modifiers)));
        }
        events
    }

    #[test]
    fn reply_is_removed_wherever_the_input_is_split() {
        for (input, is_light, keys) in [
            ("5\x1b]11;rgb:ffff/ffff/ffff\x07q", Some(true), "5q"),
            ("\x1b]11;rgb:1e1e/1e1e/2e2e\x1b\\1", Some(false), "1"),
            ("\x1b]11;rgba:fd/f6/e3/ff\x07", Some(true), ""),
            ("\x1b]11;\x07b", None, "b"),
            ("]11;b", None, "]11;b"),
            ("\x1b]q8", None, "q8"),
        ] {
            for split in 0..events(input).len() {
                let mut first = events(input);
                let mut second = first.split_off(split);

                let mut filter = ReplyFilter::default();
                let found = filter.extract(&mut first).or(filter.extract(&mut second));

                assert_eq!(
                    (found, [first, second].concat()),
                    (is_light, events(keys)),
                    "{input:?} at {split}"
                );
            }
        }
    }
}
