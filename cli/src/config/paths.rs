//! Relative paths in client properties.
//!
//! As in other Kafka clients, a relative path starts at the current directory. If nothing exists there, it starts at
//! the directory of the file that contains it. Contexts store absolute paths, so that they work in every directory.

use std::path::{Path, PathBuf};

use kr_client::options::{jaas, properties};
use kr_os::path::canonical;

use super::providers;
use crate::process::environment::Environment;

/// Directories at which the relative paths of one source start.
#[derive(Clone, Copy, Debug)]
pub struct PathBase<'a> {
    /// Current directory and home directory.
    pub environment: &'a Environment,
    /// Directory of the file with the properties.
    pub beside: Option<&'a Path>,
}

impl PathBase<'_> {
    /// Returns the absolute path of a file.
    pub fn locate(self, path: &Path) -> PathBuf {
        let of_current_dir = self.environment.current_dir().map(|dir| dir.join(path));
        match of_current_dir {
            Some(found) if found.exists() => found,
            _ => self.locate_beside(path),
        }
    }

    /// Returns the absolute path of a file that does not depend on the current directory.
    pub fn locate_beside(self, path: &Path) -> PathBuf {
        if let (Ok(rest), Some(home)) = (path.strip_prefix("~"), self.environment.home()) {
            return home.join(rest);
        }
        let current_dir = self.environment.current_dir().unwrap_or(Path::new(""));
        let dir = self.beside.map_or_else(|| current_dir.to_owned(), |dir| current_dir.join(dir));
        canonical(&dir).unwrap_or(dir).join(path)
    }

    /// Makes all paths in the value of a property absolute.
    pub fn absolute(self, key: &str, value: &str) -> String {
        with_paths(key, value, &|path| self.locate(path))
    }
}

/// Replaces the paths in the value of a property: the value itself, a `file:` URL, options of a login module, and the
/// paths of config providers.
pub fn with_paths(key: &str, value: &str, replace: &dyn Fn(&Path) -> PathBuf) -> String {
    let replace_path = |text: &str| replace(Path::new(text.trim())).display().to_string();
    let value = providers::with_paths(value, &replace_path);

    if is_path(key, &value) {
        return replace_path(&value);
    }

    match key {
        "sasl.oauthbearer.token.endpoint.url" => match value.trim().strip_prefix("file:") {
            Some(file) if !file.starts_with(['/', '$']) => format!("file:{}", replace_path(file)),
            _ => value,
        },
        "sasl.jaas.config" => with_jaas_paths(value, replace),
        _ => value,
    }
}

/// Returns true if the whole value of a property, or of an option of a login module, is a path.
fn is_path(key: &str, value: &str) -> bool {
    // In librdkafka, `probe` selects the authorities of the system.
    let may_name_file = !matches!(value.trim(), "" | "probe") && !value.starts_with("${");
    let takes_path = match key {
        // Keytabs and ticket caches may have a type, as in `FILE:/x` and `KCM:`.
        "keyTab" | "ticketCache" | "sasl.kerberos.keytab" => !value.contains(':'),
        _ if key.starts_with("oauth.") => key.ends_with(".location"),
        _ => properties::find(key).is_some_and(|property| property.is_path),
    };
    may_name_file && takes_path
}

/// Replaces the paths in the options of a login module. Text that is no valid entry stays unchanged.
fn with_jaas_paths(text: String, replace: &dyn Fn(&Path) -> PathBuf) -> String {
    let Ok(entry) = jaas::parse(&text) else { return text };

    let mut options = entry.options.clone();
    for (name, value) in &mut options {
        let may_be_path = name.starts_with("ssl.")
            || name.ends_with(".location")
            || matches!(name.as_str(), "keyTab" | "ticketCache");
        if may_be_path {
            *value = with_paths(name, value, replace);
        }
    }

    // An unchanged entry keeps the user's spelling.
    if options == entry.options { text } else { jaas::write(&entry.module, &options) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_path_in_a_property_is_replaced() {
        for (key, value, wanted) in [
            ("ssl.ca.location", "ca.pem", "/d/ca.pem"),
            ("ssl.ca.location", "probe", "probe"),
            ("ssl.keystore.location", "${env:CERTS}/me.p12", "${env:CERTS}/me.p12"),
            ("sasl.oauthbearer.assertion.private.key.file", "k.pem", "/d/k.pem"),
            ("sasl.oauthbearer.token.endpoint.url", "file:token", "file:/d/token"),
            ("sasl.oauthbearer.token.endpoint.url", "file:///token", "file:///token"),
            ("client.id", "a-${file:v.properties:id}", "a-${file:/d/v.properties:id}"),
            ("client.id", "ca.pem", "ca.pem"),
            ("sasl.kerberos.keytab", "FILE:/k", "FILE:/k"),
            (
                "sasl.jaas.config",
                "X required keyTab=k ticketCache=KCM: oauth.access.token.location=t;",
                "X required keyTab=\"/d/k\" ticketCache=\"KCM:\" oauth.access.token.location=\"/d/t\";",
            ),
            (
                "sasl.jaas.config",
                "X required a=b ssl.truststore.location=t.jks;",
                "X required a=\"b\" ssl.truststore.location=\"/d/t.jks\";",
            ),
        ] {
            assert_eq!(with_paths(key, value, &|path| Path::new("/d").join(path)), wanted);
        }
    }

    #[test]
    fn path_starts_at_the_current_directory_if_it_exists_there() {
        let dir = tempfile::tempdir().unwrap();
        let root = dir.path().canonicalize().unwrap();
        std::fs::write(root.join("here.pem"), "").unwrap();
        let environment = Environment::of([]).in_dir(root.clone());
        let base = PathBase { environment: &environment, beside: Some(Path::new("conf")) };
        assert_eq!(base.locate(Path::new("here.pem")), root.join("here.pem"));
        assert_eq!(base.locate(Path::new("other.pem")), root.join("conf/other.pem"));
    }
}
