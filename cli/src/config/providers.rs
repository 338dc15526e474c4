//! Kafka's config providers, which replace variables in client properties (KIP-297, KIP-421, KIP-887).
//!
//! | class | variable | value |
//! |---|---|---|
//! | `FileConfigProvider` | `${NAME:FILE:KEY}` | a key of a properties file |
//! | `DirectoryConfigProvider` | `${NAME:DIRECTORY:FILE}` | the content of a file |
//! | `EnvVarConfigProvider` | `${NAME:VARIABLE}` | an environment variable |
//!
//! Java leaves a variable without a value in place. Here it is an error, because the login would fail without a reason.

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::Path;

use kr_maps::CollectMap;
use kr_text::properties;

use super::paths::PathBase;
use super::property_file::read_secret_file;

/// Property that lists the names of the providers, and the prefix of their settings.
const PROVIDERS: &str = "config.providers";

/// Variable in a value: `${PROVIDER:[PATH:]KEY}`.
struct Variable<'a> {
    range: Range<usize>,
    provider: &'a str,
    path: &'a str,
    key: &'a str,
}

fn variables(value: &str) -> impl Iterator<Item = Variable<'_>> {
    let mut from = 0;
    std::iter::from_fn(move || {
        loop {
            let start = from + value[from..].find("${")?;
            let end = start + value[start..].find('}')?;
            from = end + 1;
            if let Some((provider, rest)) = value[start + 2..end].split_once(':') {
                let (path, key) = split_path(rest);
                return Some(Variable { range: start..from, provider, path, key });
            }
        }
    })
}

/// Splits `PATH:KEY` or `KEY`. The colon after a drive letter belongs to the path.
fn split_path(text: &str) -> (&str, &str) {
    let has_drive =
        matches!(text.as_bytes(), [letter, b':', b'\\' | b'/', ..] if letter.is_ascii_alphabetic());
    let mut colons = text.match_indices(':').map(|(index, _)| index);
    let first = colons.next();
    colons
        .next()
        .filter(|_| has_drive)
        .or(first)
        .map_or(("", text), |index| (&text[..index], &text[index + 1..]))
}

/// Replaces each variable for which `replace` returns a text.
fn replace_variables(value: &str, mut replace: impl FnMut(&Variable<'_>) -> Option<String>) -> String {
    let mut replaced = String::new();
    let mut from = 0;
    for variable in variables(value) {
        if let Some(text) = replace(&variable) {
            replaced.extend([&value[from..variable.range.start], text.as_str()]);
            from = variable.range.end;
        }
    }
    replaced + &value[from..]
}

/// Returns true if a value is exactly one variable.
pub fn is_variable(value: &str) -> bool {
    let value = value.trim();
    variables(value).next().is_some_and(|variable| variable.range == (0..value.len()))
}

/// Returns true if a property configures providers.
pub fn is_setting(key: &str) -> bool {
    key.strip_prefix(PROVIDERS).is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
}

/// Returns true if a value has a variable that refers to a file or directory.
pub fn refers_to_files(value: &str) -> bool {
    variables(value).any(|variable| !variable.path.is_empty())
}

/// Replaces the paths in all variables of a value.
pub fn with_paths(value: &str, replace: &dyn Fn(&str) -> String) -> String {
    replace_variables(value, |Variable { provider, path, key, .. }| {
        (!path.is_empty()).then(|| format!("${{{provider}:{}:{key}}}", replace(path)))
    })
}

/// Settings of the providers of one configuration.
#[derive(Debug)]
pub struct Providers<'a>(BTreeMap<&'a str, &'a str>);

impl<'a> Providers<'a> {
    /// Collects the settings from properties in increasing order of precedence.
    pub fn of(properties: impl Iterator<Item = (&'a str, &'a str)>) -> Self {
        Self(properties.filter(|(key, _)| is_setting(key)).collect_map())
    }

    /// Returns true if a value has a variable whose provider is not listed. As in Java, it stays unchanged.
    pub fn has_unlisted(&self, value: &str) -> bool {
        variables(value).any(|variable| !self.is_listed(variable.provider))
    }

    /// Replaces the variables of a value. The error contains no values.
    pub fn expand(&self, value: &str, base: PathBase<'_>) -> Result<String, String> {
        let mut failure = None;
        let expanded = replace_variables(value, |variable| {
            let found = self.is_listed(variable.provider).then(|| self.lookup(variable, base))?;
            found.map_err(|why| failure = Some(why)).ok()
        });
        failure.map_or(Ok(expanded), Err)
    }

    fn is_listed(&self, provider: &str) -> bool {
        self.0.get(PROVIDERS).is_some_and(|names| names.split(',').any(|name| name.trim() == provider))
    }

    fn setting(&self, provider: &str, name: &str) -> Option<&'a str> {
        self.0.get(format!("{PROVIDERS}.{provider}.{name}").as_str()).copied().map(str::trim)
    }

    /// Returns the value of a variable from its provider: a key of a properties file, a file in a directory, or an
    /// environment variable.
    fn lookup(&self, variable: &Variable<'_>, base: PathBase<'_>) -> Result<String, String> {
        let Variable { provider, path, key, .. } = *variable;
        let class = self.setting(provider, "class");
        let class = class.ok_or_else(|| format!("{PROVIDERS}.{provider}.class is missing"))?;
        let path = base.locate(Path::new(path));

        match class.rsplit('.').next() {
            Some("FileConfigProvider") => {
                let is_properties = true;
                let pairs = properties::parse(&self.read(provider, &path, is_properties)?);
                // As in Java, the last of repeated keys counts.
                let found = pairs.into_iter().rfind(|(name, _)| name == key);
                found.map(|(_, value)| value).ok_or_else(|| format!("{} has no key {key}", path.display()))
            }
            Some("DirectoryConfigProvider") => {
                let is_properties = false;
                Ok(self.read(provider, &path.join(key), is_properties)?.trim_end_matches('\n').to_owned())
            }
            Some("EnvVarConfigProvider") => {
                if let Some(pattern) = self.setting(provider, "param.allowlist.pattern") {
                    let allowed = regex::Regex::new(&format!("^(?:{pattern})$"));
                    if !allowed.is_ok_and(|allowed| allowed.is_match(key)) {
                        return Err(format!(
                            "${key} does not match allowlist.pattern of provider \"{provider}\""
                        ));
                    }
                }
                let found = base.environment.variables().find(|(name, _)| *name == key);
                found.map(|(_, value)| value.to_owned()).ok_or_else(|| format!("${key} is not set"))
            }
            _ => Err(format!(
                "the config provider {class} is not supported; use FileConfigProvider, DirectoryConfigProvider or \
                EnvVarConfigProvider"
            )),
        }
    }

    fn read(&self, provider: &str, file: &Path, is_properties: bool) -> Result<String, String> {
        let failed = |why: String| format!("{}: {why}", file.display());
        let real = file.canonicalize().map_err(|error| failed(error.to_string()))?;
        let contains =
            |dir: &str| Path::new(dir.trim()).canonicalize().is_ok_and(|dir| real.starts_with(dir));
        let allowed = self.setting(provider, "param.allowed.paths").filter(|dirs| !dirs.is_empty());
        if allowed.is_some_and(|dirs| !dirs.split(',').any(contains)) {
            return Err(failed(format!("it is outside allowed.paths of provider \"{provider}\"")));
        }
        read_secret_file(file, is_properties).map_err(failed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::process::environment::Environment;

    fn expand(value: &str, more: &[(&str, &str)]) -> Result<String, String> {
        let dir = tempfile::tempdir().unwrap();
        std::fs::create_dir(dir.path().join("keys")).unwrap();
        std::fs::write(dir.path().join("keys/pw"), "from directory\n").unwrap();
        std::fs::write(dir.path().join("v.properties"), "a=old\na=from file\n").unwrap();
        let settings = [
            (PROVIDERS, "f, d,e,vault"),
            ("config.providers.f.class", "org.apache.kafka.common.config.provider.FileConfigProvider"),
            ("config.providers.d.class", "org.apache.kafka.common.config.provider.DirectoryConfigProvider"),
            ("config.providers.e.class", "org.apache.kafka.common.config.provider.EnvVarConfigProvider"),
            ("config.providers.vault.class", "com.example.VaultProvider"),
        ];
        let environment = Environment::of([("PW".to_owned(), "${e:PW}".to_owned())]);
        let base = PathBase { environment: &environment, beside: Some(dir.path()) };
        Providers::of(settings.iter().chain(more).copied()).expand(value, base)
    }

    #[test]
    fn variables_of_listed_providers_are_replaced_once() {
        let expanded = expand("${f:v.properties:a}, ${d:keys:pw}, ${e:PW}, ${x:y}, ${z}, ${", &[]);
        assert_eq!(expanded.unwrap(), "from file, from directory, ${e:PW}, ${x:y}, ${z}, ${");
    }

    #[test]
    fn variable_without_a_value_is_an_error_with_the_reason() {
        let limits = [
            ("config.providers.d.param.allowed.paths", "/nowhere"),
            ("config.providers.e.param.allowlist.pattern", "KAFKA_.*"),
        ];
        for (value, why) in [
            ("${f:v.properties:b}", "v.properties has no key b"),
            ("${f:none:a}", "none: No such file"),
            ("${d:keys:pw}", "outside allowed.paths"),
            ("${e:PW}", "$PW does not match allowlist.pattern"),
            ("${e:KAFKA_PW}", "$KAFKA_PW is not set"),
            ("${vault:a:b}", "com.example.VaultProvider is not supported"),
        ] {
            let error = expand(value, &limits).unwrap_err();
            assert!(error.contains(why), "{error}");
        }
    }

    #[test]
    fn drive_letter_belongs_to_the_path() {
        assert_eq!(split_path(r"C:\kafka\secrets:password"), (r"C:\kafka\secrets", "password"));
        assert_eq!(split_path("c:key:part"), ("c", "key:part"));
        assert_eq!(split_path("c:/key"), ("c", "/key"));
        assert_eq!(split_path("KEY"), ("", "KEY"));
    }
}
