//! Changes single keys: only the line of the key is rewritten, all other bytes are unchanged.

use kr_text::properties;

use super::{Line, Properties};

impl Properties {
    /// Sets the value of a key. If the key exists, its last line is changed, because that line applies. Otherwise a new
    /// line is added after the line of the key `beside`, or at the end if that key does not exist.
    pub fn set(&mut self, key: &str, value: &str, beside: Option<&str>) {
        let text = format!("{}={}", escape(key, true), escape(value, false));
        let entry = Some((key.to_owned(), value.to_owned()));
        if let Some(at) = self.last(key) {
            let line = &mut self.lines[at];
            let end = ["\r\n", "\n", "\r"].into_iter().find(|end| line.text.ends_with(end));
            *line = Line { text: text + end.unwrap_or_default(), entry };
            return;
        }
        let has_returns = self.lines.first().is_some_and(|line| line.text.ends_with("\r\n"));
        let end = if has_returns { "\r\n" } else { "\n" };
        let at = beside.and_then(|key| self.last(key)).map_or(self.lines.len(), |at| at + 1);
        if let Some(before) = at.checked_sub(1).map(|before| &mut self.lines[before]) {
            close(before, end);
        }
        if at < self.lines.len() {
            self.positions
                .values_mut()
                .filter(|position| **position >= at)
                .for_each(|position| *position += 1);
        }
        self.lines.insert(at, Line { text: text + end, entry });
        self.positions.insert(key.to_owned(), at);
    }

    /// Removes all lines with a key.
    pub fn remove(&mut self, key: &str) {
        if self.positions.contains_key(key) {
            self.remove_matching(|found| found == key);
        }
    }

    /// Removes the lines of all keys that meet a condition, in one pass.
    pub fn remove_matching(&mut self, is_unwanted: impl Fn(&str) -> bool) {
        self.positions.retain(|key, _| !is_unwanted(key));

        let mut new_positions = Vec::with_capacity(self.lines.len());
        let mut kept = 0;
        self.lines.retain(|line| {
            let is_kept = line.entry.as_ref().is_none_or(|(key, _)| !is_unwanted(key));
            new_positions.push(kept);
            kept += usize::from(is_kept);
            is_kept
        });
        self.positions.values_mut().for_each(|position| *position = new_positions[*position]);
    }

    /// Returns the original text of each line, including continuation lines, with the key and value that it sets.
    pub fn lines(&self) -> impl Iterator<Item = (&str, Option<(&str, &str)>)> {
        self.lines.iter().map(|line| {
            let entry = line.entry.as_ref().map(|(key, value)| (key.as_str(), value.as_str()));
            (line.text.as_str(), entry)
        })
    }

    fn last(&self, key: &str) -> Option<usize> {
        self.positions.get(key).copied()
    }
}

/// Completes the last line of a file, so that the next line is not read as its continuation.
fn close(line: &mut Line, end: &str) {
    if !line.text.ends_with('\n') {
        line.text.push_str(end);
    }
    if !properties::is_comment(&line.text)
        && properties::is_continued(line.text.lines().last().unwrap_or_default())
    {
        line.text.push_str(end);
    }
}

/// Escapes a text so that Java reads it unchanged (like `Properties.store`).
fn escape(text: &str, is_key: bool) -> String {
    let mut out = String::with_capacity(text.len());
    for (at, c) in text.char_indices() {
        match c {
            '\\' => out.push_str("\\\\"),
            '\t' => out.push_str("\\t"),
            '\n' => out.push_str("\\n"),
            '\r' => out.push_str("\\r"),
            '\x0c' => out.push_str("\\f"),
            ' ' if is_key || at == 0 => out.push_str("\\ "),
            '=' | ':' if is_key => out.extend(['\\', c]),
            '#' | '!' if is_key && at == 0 => out.extend(['\\', c]),
            c if u32::from(c) <= 0xff => out.push(c),
            c => out.push_str(&properties::escaped(c)),
        }
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    fn edited(text: &str, edit: impl Fn(&mut Properties)) -> String {
        let mut properties = Properties::parse("n", text.as_bytes());
        edit(&mut properties);
        String::from_utf8(properties.text()).expect("the bytes are UTF-8")
    }

    #[test]
    fn only_the_effective_line_is_changed() {
        let text = "# ids\r\na = 1\r\nb:2\r\na 3 \\\r\n  4\r\n! end";
        let wanted = "# ids\r\na = 1\r\nb:2\r\na=5\r\n! end";
        assert_eq!(edited(text, |properties| properties.set("a", "5", None)), wanted);
    }

    #[test]
    fn new_key_is_added_after_a_related_key_or_at_the_end() {
        assert_eq!(edited("a=1\nb=2", |p| p.set("c", "3", Some("a"))), "a=1\nc=3\nb=2");
        assert_eq!(edited("a=1\nb=2", |p| p.set("c", "3", Some("none"))), "a=1\nb=2\nc=3\n");
        assert_eq!(edited("a=1\\", |p| p.set("c", "3", None)), "a=1\\\n\nc=3\n");
        assert_eq!(edited("a=1\\\n", |p| p.set("c", "3", None)), "a=1\\\n\nc=3\n");
        assert_eq!(edited("", |p| p.set("c", "3", None)), "c=3\n");
    }

    #[test]
    fn changed_line_keeps_its_end() {
        for end in ["\n", "\r\n", "\r"] {
            assert_eq!(edited(&format!("a=1{end}b=2"), |p| p.set("a", "3", None)), format!("a=3{end}b=2"));
        }
    }

    #[test]
    fn removed_key_leaves_no_line() {
        assert_eq!(edited("a=1\n# a=2\na=3\nb=4\n", |p| p.remove("a")), "# a=2\nb=4\n");
    }

    proptest::proptest! {
        #[test]
        fn every_key_is_found_after_any_edits(edits in proptest::collection::vec((0..3, "[a-e]", "[a-e]"), 0..20)) {
            let mut properties = Properties::parse("n", b"a=x\n# b=x\nc=x\na=y\nd=x\n");
            for (step, (kind, key, other)) in edits.iter().enumerate() {
                match kind {
                    0 => properties.set(key, &step.to_string(), Some(other)),
                    1 => properties.remove(key),
                    _ => properties.remove_matching(|found| found == key || found == other),
                }

                for key in ["a", "b", "c", "d", "e"] {
                    let last = properties.entries().filter(|(found, _)| *found == key).last();
                    proptest::prop_assert_eq!(properties.written(key), last.map(|(_, value)| value));
                }
            }
        }

        #[test]
        fn value_that_was_set_can_be_read(before: Vec<u8>, key in "[^\\x00]{1,8}", value in "\\PC{0,12}") {
            let mut properties = Properties::parse("n", &before);
            properties.set(&key, &value, None);
            let again = Properties::parse("n", &properties.text());
            let found = again.entries().filter(|(found, _)| *found == key).last().map(|(_, value)| value);
            proptest::prop_assert_eq!(found, Some(value.as_str()));
        }
    }
}
