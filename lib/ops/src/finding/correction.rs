//! Corrections of single words of a command line. Pure.

/// Replacement of a name or value that the user has typed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Correction {
    /// Text as it was typed.
    pub wrong: String,
    /// Text that was probably meant.
    pub right: String,
}

impl Correction {
    /// Creates the correction of a name.
    pub fn new(wrong: &str, right: &str) -> Self {
        Self { wrong: wrong.to_owned(), right: right.to_owned() }
    }

    /// Returns the hint that stands in if the corrected line cannot be shown, as for a name in a file.
    pub fn advice(&self) -> String {
        format!("did you mean \"{}\"?", self.right)
    }

    /// Corrects the words of a line. Returns false, and changes nothing, unless exactly one word has the wrong text.
    pub fn apply(&self, words: &mut [String]) -> bool {
        let corrected =
            words.iter().enumerate().filter_map(|(index, word)| Some((index, self.in_word(word)?)));
        let Ok([(index, word)]) = <[_; 1]>::try_from(Vec::from_iter(corrected)) else { return false };

        words[index] = word;
        true
    }

    /// Corrects `WRONG`, `--option=WRONG` and `WRONG=VALUE`.
    fn in_word(&self, word: &str) -> Option<String> {
        match word.split_once('=') {
            _ if word == self.wrong => Some(self.right.clone()),
            Some((option, value)) if option.starts_with('-') && value == self.wrong => {
                Some(format!("{option}={}", self.right))
            }
            Some((key, value)) if key == self.wrong => Some(format!("{}={value}", self.right)),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn corrected(correction: &Correction, line: &str) -> Option<String> {
        let mut words: Vec<String> = line.split(' ').map(str::to_owned).collect();
        correction.apply(&mut words).then(|| words.join(" "))
    }

    #[test]
    fn only_a_single_whole_name_is_corrected() {
        let correction = Correction::new("bil", "bill");
        for (line, expected) in [
            ("reset bil --yes", Some("reset bill --yes")),
            ("reset --group=bil", Some("reset --group=bill")),
            ("set bil=1", Some("set bill=1")),
            ("set key=bil", None),
            ("reset bil --topic bil", None),
            ("apply mobile.yaml", None),
        ] {
            assert_eq!(corrected(&correction, line).as_deref(), expected, "{line}");
        }
    }
}
