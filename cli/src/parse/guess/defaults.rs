//! Adds the options that make a translated line behave like the tool that it was written for.
//!
//! The rules translate words. But the tools also differ in what they do without an option: their consumers commit and wait,
//! kcat has another partitioner, and `kafka-topics` takes a name for a pattern.

use kr_kafka::topic_name::is_legal_char;

use super::scripts;

/// Tool for which a line was written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Tool {
    Kcat,
    Rpk,
    ConsoleConsumer,
    KafkaTopics,
    KafkaConfigs,
}

impl Tool {
    /// Recognises the tool by the first word after the global options.
    pub(super) fn of(word: &str) -> Option<Self> {
        Some(match scripts::script_name(word) {
            "kcat" | "kafkacat" | "-C" | "-P" | "-G" | "-t" => Self::Kcat,
            "rpk" => Self::Rpk,
            "console-consumer" => Self::ConsoleConsumer,
            "topics" if word != "topics" => Self::KafkaTopics,
            "configs" => Self::KafkaConfigs,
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
            ("topic delete" | "topic describe", Tool::KafkaTopics) => self.match_topic_as_pattern(),
            ("group reset", Tool::Rpk) => self.take_number_for_time(),
            ("user set", Tool::KafkaConfigs) => self.keep_iterations(),
            _ => {}
        }
    }

    fn commit_and_wait(&mut self, tool: Tool) {
        if self.has(&["--group", "-g"]) && !self.has(&["--commit"]) && !self.mentions("enable.auto.commit=") {
            self.add("--commit");
        }

        // A consumer that starts at the end prints nothing unless it waits.
        let ends_by_itself = self.has(&["-e"]) || self.mentions("--timeout-ms");
        if ends_by_itself || self.has(&["--follow", "-F"]) {
            return;
        }
        let has_start =
            self.has(&["--offset", "-o", "--from-beginning"]) || self.mentions("auto.offset.reset=earliest");
        if tool == Tool::ConsoleConsumer && !has_start {
            self.add("--offset end --follow");
        } else if matches!(
            self.value_of(&["--offset", "-o"]).map(|word| word.as_str()),
            Some("end" | "latest")
        ) {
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

    fn match_topic_as_pattern(&mut self) {
        let Some(topic) = self.words.first_mut().filter(|word| !word.starts_with('-')) else { return };
        if !topic.chars().all(is_legal_char) {
            *topic = topic.replace(',', "|");
            self.add("--regex");
        }
    }

    fn take_number_for_time(&mut self) {
        if let Some(position) = self.value_of(&["--to"])
            && position.parse::<u64>().is_ok()
        {
            position.insert(0, '@');
        }
    }

    fn keep_iterations(&mut self) {
        let after_name = self.typed.iter().find_map(|word| Some(word.split_once("iterations=")?.1));
        if let Some(count) = after_name.and_then(|text| text.split([',', ']']).next()) {
            self.add(&format!("--iterations {count}"));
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

    /// Returns the word after one of these options.
    fn value_of(&mut self, options: &[&str]) -> Option<&mut String> {
        let position = self.words.iter().position(|word| options.contains(&word.as_str()))?;
        self.words.get_mut(position + 1)
    }

    fn add(&mut self, options: &str) {
        self.words.extend(super::words(options));
    }
}
