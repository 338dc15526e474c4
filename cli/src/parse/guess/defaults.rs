//! Adds the options that make a translated line behave like the tool that it was written for.
//!
//! The rules translate words. But the tools also differ in what they do without an option: their consumers commit and wait,
//! and kcat has another partitioner.

use super::rules::with_value;

/// Tool for which a line was written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Tool {
    Kcat,
    Rpk,
}

impl Tool {
    /// Recognises the tool by the first word after the global options.
    pub(super) fn of(word: &str) -> Option<Self> {
        Some(match word {
            "kcat" | "kafkacat" | "-C" | "-P" | "-G" | "-t" => Self::Kcat,
            "rpk" => Self::Rpk,
            _ => return None,
        })
    }
}

/// Translated line.
pub(super) struct Translation<'a> {
    /// Command, such as `topic delete`.
    pub(super) command: String,
    /// Arguments and options after the command.
    pub(super) words: &'a mut Vec<String>,
    /// Line as the user typed it.
    pub(super) typed: &'a [String],
    /// True if it names files to produce.
    pub(super) has_files: bool,
}

impl Translation<'_> {
    /// Adds the defaults of a tool.
    pub(super) fn keep_defaults_of(&mut self, tool: Tool) {
        match (self.command.as_str(), tool) {
            ("consume" | "topic consume", _) => self.commit_and_wait(tool),
            ("produce", Tool::Kcat) => self.produce_like_kcat(),
            _ => {}
        }
    }

    /// Returns true if an option remains that has another meaning in the tool.
    pub(super) fn has_false_friend(&self, tool: Tool) -> bool {
        match (self.command.as_str(), tool) {
            // kcat copies its input with -T, and reads a configuration with -F.
            (_, Tool::Kcat) => self.has(&["-T", "-F", "-c"]),
            // In rpk, this is the format of the confirmation for each record.
            ("produce", Tool::Rpk) => self.has(&["-o"]),
            (_, Tool::Rpk) => self.has(&["--config"]),
        }
    }

    fn commit_and_wait(&mut self, tool: Tool) {
        if self.has(&["--group", "-g"]) && !self.has(&["--commit"]) && !self.mentions("enable.auto.commit=") {
            self.add("--commit");
        }

        // A new group of kcat starts at the end.
        let has_start = self.has(&["--offset", "-o"]) || self.mentions("auto.offset.reset=");
        if tool == Tool::Kcat && self.has(&["--group"]) && !has_start {
            self.add("--offset end");
        }

        let has_end = match tool {
            Tool::Kcat => self.has(&["-e"]) || self.values_of("-o").any(|offset| offset.starts_with("e@")),
            Tool::Rpk => self.values_of("-o").chain(self.values_of("--offset")).any(is_closed_range),
        };
        if !has_end && !self.has(&["--follow", "-F"]) {
            self.add("--follow");
        }
    }

    fn produce_like_kcat(&mut self) {
        if self.has_files && !self.has(&["-l", "-K", "-D"]) {
            self.add("--file-per-record");
        }
        if self.has(&["-K", "-k"]) && !self.has(&["-p"]) && !self.mentions("partitioner=") {
            self.add("--partitioner consistent");
        }
    }

    /// Returns true if the line has one of these options, with or without an attached value.
    fn has(&self, options: &[&str]) -> bool {
        let is_option = |word: &str, option: &str| match word.strip_prefix(option) {
            Some(rest) if option.starts_with("--") => rest.is_empty() || rest.starts_with('='),
            rest => rest.is_some(),
        };
        self.words.iter().any(|word| options.iter().any(|option| is_option(word, option)))
    }

    fn mentions(&self, text: &str) -> bool {
        self.typed.iter().any(|word| word.contains(text))
    }

    /// Returns the values of an option, whether they are attached to it or follow it.
    fn values_of(&self, option: &str) -> impl Iterator<Item = &str> {
        let options = (0..self.words.len()).filter_map(|index| with_value(&self.words[index..]));
        options.filter(move |(name, ..)| *name == option).map(|(_, value, _)| value)
    }

    fn add(&mut self, options: &str) {
        self.words.extend(super::words(options));
    }
}

/// Returns true for an offset of rpk with an end, such as `:end` or `5:10`.
fn is_closed_range(offset: &str) -> bool {
    let is_one_time = offset.trim_start_matches('@').parse::<jiff::Timestamp>().is_ok();
    !is_one_time && offset.trim_end_matches(':').contains(':')
}
