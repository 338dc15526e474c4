//! Searches scripts, runbooks, alert rules and dashboards for words, line by line.

use std::path::Path;

use kr_text::file::ReadError;

/// Text file to search.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Text {
    /// Path of the file.
    pub name: String,
    /// Content of the file.
    pub text: String,
}

impl Text {
    /// Reads a text file in any common encoding.
    ///
    /// # Errors
    /// Returns an error if the file cannot be read.
    pub fn open(path: &Path) -> Result<Self, ReadError> {
        let text = kr_text::file::read_lossy(path).map_err(ReadError::at(path))?;
        Ok(Self { name: path.display().to_string(), text })
    }

    /// Returns the number (starting at 1) of the first line that contains each word, ignoring case. Words that do not
    /// occur are omitted.
    pub fn find<'a>(&self, words: &[&'a str]) -> Vec<(usize, &'a str)> {
        let lower = self.text.to_ascii_lowercase();
        let first = |word: &&'a str| {
            let wanted = word.to_ascii_lowercase();
            let at = lower.lines().position(|line| holds(line, &wanted))?;
            Some((at + 1, *word))
        };
        let mut found: Vec<(usize, &str)> = words.iter().filter_map(first).collect();
        found.sort_unstable();
        found
    }
}

/// Returns true if the line contains the word as a whole, not as part of a longer word.
fn holds(line: &str, word: &str) -> bool {
    let is_part = |c: Option<char>| c.is_some_and(char::is_alphanumeric);
    line.match_indices(word).any(|(at, _)| {
        !is_part(line[..at].chars().next_back()) && !is_part(line[at + word.len()..].chars().next())
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_are_found_with_their_line_numbers() {
        let text =
            Text { name: "x".to_owned(), text: "a\nkafka-topics --zookeeper zk:1\nQueueSizes\n".to_owned() };
        assert_eq!(text.find(&["QueueSize", "--zookeeper"]), [(2, "--zookeeper")]);
    }
}
