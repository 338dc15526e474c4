//! Applies an edit of indented JSON to the stored text, which keeps its layout and its spelling of all other tokens.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use similar::{Algorithm, DiffTag};

use crate::json_text;

/// Time after which a comparison gives up on the smallest difference.
pub(super) const DIFF_TIMEOUT: Duration = Duration::from_millis(500);

/// Token with the blanks before it.
struct Token<'a> {
    blanks: &'a str,
    text: &'a str,
}

fn tokens(json: &str) -> Vec<Token<'_>> {
    let mut end = 0;
    let token = |place: std::ops::Range<usize>| Token {
        blanks: &json[std::mem::replace(&mut end, place.end)..place.start],
        text: &json[place],
    };
    json_text::tokens(json).map(token).collect()
}

fn displayed<'a>(tokens: &[Token<'a>]) -> Vec<Cow<'a, str>> {
    tokens.iter().map(|token| json_text::displayed(token.text)).collect()
}

/// Returns the tokens of `edited` in the form of `stored`. Both are valid JSON.
pub(super) fn apply(stored: &str, edited: &str) -> String {
    let old = tokens(stored);
    let new = tokens(edited);
    // An added token gets the blanks that follow the same sign elsewhere.
    let after_signs = old.windows(2).filter(|pair| matches!(pair[0].text, ":" | ","));
    let usual_blanks: BTreeMap<&str, &str> = after_signs.map(|pair| (pair[0].text, pair[1].blanks)).collect();

    let deadline = Some(Instant::now() + DIFF_TIMEOUT);
    let mut text = String::new();
    let mut previous = "";
    for step in
        similar::capture_diff_slices_deadline(Algorithm::Myers, &displayed(&old), &displayed(&new), deadline)
    {
        let mut replaced = old[step.old_range()].iter();
        for token in &new[step.new_range()] {
            text.extend(match replaced.next() {
                Some(old) if step.tag() == DiffTag::Equal => [old.blanks, old.text],
                Some(old) => [old.blanks, token.text],
                None => [usual_blanks.get(previous).copied().unwrap_or_default(), token.text],
            });
            previous = token.text;
        }
    }
    text + &stored[stored.trim_ascii_end().len()..]
}
