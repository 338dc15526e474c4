//! Checks that doc comments start with a noun or a verb: "Leader epoch of the partition", "Returns the leader epoch".
//!
//! Comments that start with a question word, such as "What the leader epoch is", are harder to understand.

use crate::tree;

/// Words that a doc comment should not start with.
const QUESTION_WORDS: [&str; 5] = ["What ", "Whether ", "How ", "Who ", "Where "];

#[test]
fn doc_comments_start_with_a_noun_or_a_verb() {
    let files = tree::files("", &[".rs"]);
    let mut questions = Vec::new();
    for file in &files {
        for (line, text) in first_lines(&file.text) {
            if QUESTION_WORDS.iter().any(|word| text.starts_with(word)) {
                questions.push(format!("{}:{line}: {text}", file.path));
            }
        }
    }
    assert!(questions.is_empty(), "these start with a question word:\n{}", questions.join("\n"));
}

/// Returns line number and text of the first line of each doc comment.
fn first_lines(text: &str) -> Vec<(usize, &str)> {
    let mut found = Vec::new();
    let mut is_in_comment = false;
    for (at, line) in text.lines().enumerate() {
        let comment = line.trim_start().strip_prefix("///");
        if let Some(comment) = comment.filter(|_| !is_in_comment) {
            found.push((at + 1, comment.trim_start()));
        }
        is_in_comment = comment.is_some();
    }
    found
}

#[test]
fn manual_stays_short() {
    let pages = tree::files("docs", &[".md"]).into_iter().map(|file| file.text);
    let words: usize =
        pages.chain([tree::read("README.md")]).map(|page| page.split_whitespace().count()).sum();
    assert!(words < 49_000, "the README and docs have {words} words; shorten them");
}
