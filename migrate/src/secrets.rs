//! Replaces secrets with fingerprints. Equal secrets have equal fingerprints, but only within one run.

use std::borrow::Cow;
use std::hash::{BuildHasher, RandomState};

use kr_kafka::properties::Properties;
use kr_kafka::secrets::{is_harmless_config, is_password_config, is_secret_config, redact_with};

/// Creates fingerprints with a salt that is never stored.
#[derive(Clone, Debug, Default)]
pub struct Mask(RandomState);

impl Mask {
    /// Returns the placeholder for a secret.
    pub fn mark(&self, secret: &str) -> String {
        format!("<secret {:08x}>", self.0.hash_one(secret) >> 32)
    }

    /// Placeholder that replaces a secret in a comparison: `secret:0a1b2c3d`.
    pub fn fingerprint(&self, secret: &str) -> String {
        format!("secret:{:08x}", self.0.hash_one(secret) >> 32)
    }

    /// Returns a setting's value for display. As in Kafka, unknown settings are masked, because they may contain
    /// secrets.
    pub fn value<'a>(&self, key: &str, value: &'a str) -> Cow<'a, str> {
        if value.is_empty() || !is_secret_config(key, value) {
            value.into()
        } else if is_harmless_config(key) {
            redact_with(value, |secret| self.mark(secret))
        } else {
            self.mark(value).into()
        }
    }

    /// Returns a file's text for display. Commented-out settings are masked too.
    pub fn text(&self, properties: &Properties) -> String {
        let mut text = String::new();
        for (line, entry) in properties.lines() {
            let commented = entry.is_none().then(|| line.trim_start_matches(['#', '!', ' ', '\t']));
            let behind = commented.map(|line| Properties::parse("", line.as_bytes()));
            let hidden = behind.as_ref().and_then(|behind| behind.entries().next());
            // A comment is only treated as a setting if it looks like one.
            let is_setting = |key: &str| is_password_config(key) || key.contains('.') && line.contains('=');
            let (sign, found) = match entry {
                Some(entry) => ("", Some(entry)),
                None => ("#", hidden.filter(|(key, _)| is_setting(key))),
            };
            match found.map(|(key, value)| (key, value, self.value(key, value))) {
                Some((key, value, shown)) if shown != value => text.extend([sign, key, "=", &shown, "\n"]),
                _ => text.extend(line.lines().flat_map(|line| [line, "\n"])),
            }
        }
        text
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_secrets_have_equal_marks() {
        let mask = Mask::default();
        assert_eq!(mask.mark("a"), mask.mark("a"));
        assert_ne!(mask.mark("a"), mask.mark("b"));
        assert_ne!(mask.mark("a"), Mask::default().mark("a"));
    }

    #[test]
    fn text_shows_everything_but_secrets() {
        let text = "# note\nbroker.id=1\nssl.key.password=ab\\\n  cd\n# ssl.key.password=abcd\n";
        let mask = Mask::default();
        let shown = mask.text(&Properties::parse("n", text.as_bytes()));
        let mark = mask.mark("abcd");
        assert_eq!(
            shown,
            format!("# note\nbroker.id=1\nssl.key.password={mark}\n#ssl.key.password={mark}\n")
        );
    }

    #[test]
    fn unknown_settings_and_credentials_in_urls_are_masked() {
        let mask = Mask::default();
        for (key, value) in [("my.plugin.apikey", "hidden"), ("listener.name.x.vendor.license", "hidden")] {
            assert_eq!(mask.value(key, value), mask.mark("hidden"));
        }
        let shown = mask.value("metric.reporters", "a,https://me:hidden@host:1/x,http://b");
        assert_eq!(shown, format!("a,https://{}@host:1/x,http://b", mask.mark("me:hidden")));
        for (key, value) in [
            ("listener.name.x.ssl.client.auth", "none"),
            ("super.users", "User:a"),
            ("advertised.listeners", "PLAINTEXT://north:9092"),
            ("controller.quorum.voters", "3001@north:9093"),
        ] {
            assert_eq!(mask.value(key, value), value);
        }
        let text = "# see https://kafka.apache.org for more\n";
        assert_eq!(mask.text(&Properties::parse("n", text.as_bytes())), text);
    }
}
