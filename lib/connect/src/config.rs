//! Config of a connector, whose secrets go only to a worker.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};

use kr_client::options::secret::{HIDDEN, Secret, masked_setting, redact, secrets_of_setting};
use kr_maps::CollectMap;
use serde_json::Value;

/// Length from which a secret is searched in other texts. Shorter ones occur in every word.
const SEARCHED_LEN_MIN: usize = 3;

/// Maximum number of keys. A worker stores a config as one record, which by default has at most 1 MiB.
const KEYS_MAX: usize = 100_000;

/// Keys and values of a connector.
#[derive(Clone, Default)]
pub struct Config {
    values: BTreeMap<String, String>,
    /// Keys that the plugin declares as passwords.
    password_keys: BTreeSet<String>,
    /// True if the user may not ask the plugin for these keys.
    pub(crate) are_passwords_unknown: bool,
}

/// Key whose value differs between two configs. The values are masked.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Difference {
    /// Name of the key.
    pub key: String,
    /// Earlier value, if it was set.
    pub before: Option<String>,
    /// Later value, if it is set.
    pub after: Option<String>,
}

impl Config {
    /// Wraps keys and values.
    pub fn new(values: BTreeMap<String, String>) -> Self {
        Self { values, ..Self::default() }
    }

    pub(crate) fn exposed(&self) -> &BTreeMap<String, String> {
        &self.values
    }

    /// Masks the keys that a plugin declares as passwords, whatever their names are.
    pub(crate) fn add_password_keys(&mut self, keys: &BTreeSet<String>) {
        self.password_keys.extend(keys.iter().cloned());
    }

    /// Returns a warning if passwords with unusual names may stay unmasked.
    pub fn masking_warning(&self) -> Option<String> {
        self.are_passwords_unknown.then(|| {
            format!(
                "you may not ask which keys of {} are passwords, so the output and the journal mask only the usual names",
                self.class()
            )
        })
    }

    /// Lets two configs of a connector both mask the keys that either knows as passwords.
    pub fn share_password_keys(&mut self, other: &mut Self) {
        self.password_keys.append(&mut other.password_keys);
        other.password_keys.clone_from(&self.password_keys);
    }

    /// Returns the masked value of a key.
    pub fn get(&self, key: &str) -> Option<String> {
        Some(masked_setting(key, self.values.get(key)?, self.password_keys.contains(key)))
    }

    /// Returns the class of the plugin.
    pub fn class(&self) -> &str {
        self.values.get("connector.class").map_or("", |class| class.trim())
    }

    /// Returns all keys with their masked values.
    pub fn masked(&self) -> BTreeMap<String, String> {
        self.values.keys().filter_map(|key| Some((key.clone(), self.get(key)?))).collect_map()
    }

    /// Returns a number that changes with any value, also a secret one. It is only comparable within one process.
    pub fn fingerprint(&self) -> u64 {
        BuildHasherDefault::<DefaultHasher>::default().hash_one(&self.values)
    }

    /// Returns the keys whose values are or contain secrets.
    pub fn secret_keys(&self) -> impl Iterator<Item = &str> {
        let secrets = self.values.iter().filter(|(key, value)| self.get(key).as_ref() != Some(*value));
        secrets.map(|(key, _)| key.as_str())
    }

    /// Returns a text, such as a trace, without the secrets of this config and without logins in URLs.
    pub fn mask_in(&self, text: &str) -> String {
        let mut secrets: Vec<&str> = Vec::new();
        for (key, value) in &self.values {
            secrets.extend(secrets_of_setting(key, value, self.password_keys.contains(key)));
        }
        secrets.retain(|secret| secret.len() >= SEARCHED_LEN_MIN);
        // A secret may contain a shorter one.
        secrets.sort_unstable_by_key(|secret| Reverse(secret.len()));

        let text = secrets.into_iter().fold(text.to_owned(), |text, secret| hide(&text, secret));
        text.split('\n').map(redact).collect::<Vec<_>>().join("\n")
    }

    /// Like [`Config::mask_in`], for the texts in a JSON value.
    pub fn mask_in_json(&self, value: &Value) -> Value {
        match value {
            Value::String(text) => self.mask_in(text).into(),
            Value::Array(items) => items.iter().map(|item| self.mask_in_json(item)).collect(),
            Value::Object(fields) => {
                fields.iter().map(|(key, field)| (key.clone(), self.mask_in_json(field))).collect()
            }
            Value::Null | Value::Bool(_) | Value::Number(_) => value.clone(),
        }
    }

    /// Returns the keys that get another value if this config is replaced.
    pub fn differences(&self, later: &Self) -> Vec<Difference> {
        let keys: BTreeSet<&String> = self.values.keys().chain(later.values.keys()).collect();
        let changed = keys.into_iter().filter(|key| self.values.get(*key) != later.values.get(*key));
        changed
            .map(|key| Difference { key: key.clone(), before: self.get(key), after: later.get(key) })
            .collect()
    }

    /// Returns the keys whose stars count as a mask, although their current values are not known as secrets.
    pub fn doubtful_masks(&self, current: &Self) -> Vec<&str> {
        let is_doubtful = |(key, value): &(&String, &String)| {
            let is_public = |now: &String| now != *value && current.get(key).as_ref() == Some(now);
            is_mask_of_stars(key, value) && current.values.get(*key).is_some_and(is_public)
        };
        self.values.iter().filter(is_doubtful).map(|(key, _)| key.as_str()).collect()
    }

    /// Replaces each masked value by the current value that it stands for.
    ///
    /// # Errors
    /// Returns a key whose masked value stands for none, because it is new or was edited.
    pub fn unmasked(mut self, current: Option<&Self>) -> Result<Self, String> {
        for (key, value) in self.values.iter_mut().filter(|(key, value)| is_mask(key, value)) {
            let is_partly_visible = value.contains(HIDDEN) && value != HIDDEN;
            let known =
                current.filter(|current| !is_partly_visible || current.get(key).as_ref() == Some(value));
            let original = known.and_then(|current| current.values.get(key)).ok_or_else(|| key.clone())?;
            value.clone_from(original);
            if !is_partly_visible {
                self.password_keys.insert(key.clone());
            }
        }
        self.password_keys.extend(current.iter().flat_map(|current| current.password_keys.iter().cloned()));
        Ok(self)
    }

    /// Sets a value that is masked whatever its key is.
    pub fn set_secret(&mut self, key: &str, secret: &Secret) {
        self.values.insert(key.to_owned(), secret.expose().to_owned());
        self.password_keys.insert(key.to_owned());
    }

    /// Replaces the mask of a key by the value in another config, or removes the key if it has none there.
    pub fn copy_secret(&mut self, key: &str, other: &Self) {
        if self.values.get(key).is_some_and(|mask| mask == HIDDEN) {
            self.password_keys.insert(key.to_owned());
        }
        match other.values.get(key) {
            Some(value) => self.values.insert(key.to_owned(), value.clone()),
            None => self.values.remove(key),
        };
    }
}

/// Returns the reason why a config with this number of keys is refused.
pub(crate) fn check_key_count(count: usize) -> Result<(), String> {
    if count > KEYS_MAX {
        return Err(format!("its config has {count} keys, and the limit is {KEYS_MAX}"));
    }
    Ok(())
}

/// Masks a secret in a text. A plain word stays where it starts a longer word or names a Java package, because the mask in
/// `org.(hidden)ql` would reveal it.
fn hide(text: &str, secret: &str) -> String {
    let is_plain_word = secret.bytes().all(|byte| byte.is_ascii_lowercase());
    let mut parts = text.split(secret);
    let mut masked = parts.next().unwrap_or_default().to_owned();

    for following in parts {
        let starts_longer_word = following.starts_with(|c: char| c.is_ascii_lowercase());
        let is_package = masked.ends_with('.') && following.starts_with('.');
        let is_coincidence = is_plain_word && (starts_longer_word || is_package);
        masked.push_str(if is_coincidence { secret } else { HIDDEN });
        masked.push_str(following);
    }
    masked
}

/// Returns true if a value stands for one that was not shown, by `kr` or by another tool.
fn is_mask(key: &str, value: &str) -> bool {
    value.contains(HIDDEN) || value == "[hidden]" || is_mask_of_stars(key, value)
}

/// Returns true for stars, except in the replacement of a transformation such as `MaskField`, where they are usual.
fn is_mask_of_stars(key: &str, value: &str) -> bool {
    const STARS_MIN: usize = 4;
    let is_replacement = key.starts_with("transforms.") && key.ends_with(".replacement");
    !is_replacement && value.len() >= STARS_MIN && value.bytes().all(|byte| byte == b'*')
}

impl fmt::Debug for Config {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.masked().fmt(f)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn config(pairs: &[(&str, &str)]) -> Config {
        Config::new(pairs.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect())
    }

    #[test]
    fn trace_loses_the_secrets_of_its_config_and_logins_in_urls() {
        let mut config = config(&[
            ("password", "geheim"),
            ("url", "db://ann:streng@db"),
            ("pin", "4711"),
            ("user", "ann"),
        ]);
        config.add_password_keys(&["pin".to_owned()].into());
        let trace = "denied: ann/geheim, streng, 4711\n\tat https://a:resolved@host";
        assert_eq!(
            config.mask_in(trace),
            "denied: ann/(hidden), (hidden), (hidden)\n\tat https://(hidden)@host"
        );
    }

    #[test]
    fn mask_does_not_reveal_a_password_that_is_part_of_a_name() {
        for (password, text, masked) in [
            (
                "postgres",
                "org.postgresql.Driver rejects postgres.",
                "org.postgresql.Driver rejects (hidden).",
            ),
            ("debezium", "io.debezium.Task: pw%3Ddebezium", "io.debezium.Task: pw%3D(hidden)"),
            ("s3cret", "a.s3cret.b s3cretx", "a.(hidden).b (hidden)x"),
        ] {
            assert_eq!(config(&[("password", password)]).mask_in(text), masked);
        }
    }

    #[test]
    fn masked_value_keeps_the_current_one_or_is_refused() {
        let current = config(&[("password", "geheim"), ("url", "db://ann:streng@db")]);
        let same = Config::new(current.masked()).unmasked(Some(&current)).unwrap();
        assert_eq!(same.exposed(), current.exposed());
        assert_eq!(
            config(&[("password", "********")]).unmasked(Some(&current)).unwrap().exposed()["password"],
            "geheim"
        );

        assert_eq!(config(&[("url", "db://(hidden)@other")]).unmasked(Some(&current)).unwrap_err(), "url");
        assert_eq!(config(&[("password", "(hidden)")]).unmasked(None).unwrap_err(), "password");
        assert!(config(&[("tables", "*")]).unmasked(None).is_ok());
    }

    #[test]
    fn stars_are_a_value_in_a_replacement_and_doubtful_in_a_public_key() {
        const REPLACEMENT: &str = "transforms.m.replacement";
        let current = config(&[(REPLACEMENT, "XXXX"), ("password", "geheim"), ("user", "ann")]);
        let starred = config(&[(REPLACEMENT, "****"), ("password", "****"), ("user", "****")]);
        assert_eq!(starred.doubtful_masks(&current), ["user"]);

        let wanted = config(&[(REPLACEMENT, "****"), ("password", "geheim"), ("user", "ann")]);
        assert_eq!(starred.unmasked(Some(&current)).unwrap().exposed(), wanted.exposed());
        assert!(config(&[(REPLACEMENT, "****")]).unmasked(None).is_ok());
    }

    #[test]
    fn changed_secret_is_a_difference_without_its_values() {
        let differences = config(&[("password", "old"), ("a", "1")])
            .differences(&config(&[("password", "new"), ("a", "1")]));
        let hidden = Some(HIDDEN.to_owned());
        assert_eq!(
            differences,
            [Difference { key: "password".to_owned(), before: hidden.clone(), after: hidden }]
        );
    }
}
