//! Log of a run: a hash of all events, and optionally the last lines as text.

use std::collections::VecDeque;

/// Maximum number of text lines to keep.
const KEPT_LINES: usize = 100_000;

/// Hash and last text lines of a run.
#[derive(Debug)]
pub struct Trace {
    hash: u64,
    events: u64,
    lines: Option<VecDeque<String>>,
}

impl Trace {
    /// Creates an empty log. Text lines are kept only with `with_log`, because they take longer than the run itself.
    pub fn new(with_log: bool) -> Self {
        Self { hash: 0xcbf2_9ce4_8422_2325, events: 0, lines: with_log.then(VecDeque::new) }
    }

    /// Adds an event, described by numbers.
    pub fn note(&mut self, numbers: &[u64]) {
        self.events += 1;
        for number in numbers {
            self.mix(*number);
        }
    }

    /// Adds data of the last event.
    pub fn bytes(&mut self, bytes: &[u8]) {
        let (words, rest) = bytes.as_chunks();
        for word in words {
            self.mix(u64::from_le_bytes(*word));
        }
        for byte in rest {
            self.mix(u64::from(*byte));
        }
        self.mix(bytes.len() as u64);
    }

    /// Adds a text line if lines are kept.
    pub fn line(&mut self, at: u64, line: impl FnOnce() -> String) {
        if let Some(lines) = &mut self.lines {
            if lines.len() == KEPT_LINES {
                lines.pop_front();
            }
            lines.push_back(format!("{:>10}.{:03} {}", at / 1000, at % 1000, line()));
        }
    }

    /// Returns the hash of all events so far.
    pub fn hash(&self) -> u64 {
        self.hash
    }

    /// Returns the number of events so far.
    pub fn events(&self) -> u64 {
        self.events
    }

    /// Returns the last lines, oldest first.
    pub fn into_lines(self) -> Vec<String> {
        self.lines.unwrap_or_default().into()
    }

    fn mix(&mut self, word: u64) {
        self.hash = (self.hash.rotate_left(5) ^ word).wrapping_mul(0x517c_c1b7_2722_0a95);
    }
}
