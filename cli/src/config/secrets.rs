//! References to secrets in the configuration, which are resolved when the secrets are needed.
//!
//! | reference | value |
//! |---|---|
//! | `env:NAME` | the environment variable |
//! | `file:PATH` | the content of the file without the final line break |
//! | `file:PATH#KEY` | a key in a properties file |
//! | `file:PATH#/a/0/b` | a value in a YAML, TOML or JSON file, selected by a JSON pointer |
//! | `cmd:COMMAND` | the output of the command without the final line break |
//! | `keyring:SERVICE/USER` | the entry in the keyring of the desktop: `secret-tool` on Linux, `security` on macOS |
//! | `prompt:` | the input in the terminal |
//!
//! The keyring is accessed through its command-line tool. Its library would be required to build and start this
//! program.
//!
//! Secrets are not accepted on the command line, because other users of the machine can read it.

use std::fs::File;
use std::io::Write;
use std::path::{Path, PathBuf};

use kr_client::options::{jaas, properties};

use super::property_file;
use crate::environment::Environment;
use crate::error::{CliError, Kind};
use crate::io::Io;

/// Maximum size of a file with secrets.
const MAX_BYTES: u64 = 1024 * 1024;

/// Reference to a secret.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SecretReference {
    /// Environment variable.
    Variable(String),
    /// File, or a key in it.
    File { path: PathBuf, key: Option<String> },
    /// Output of a command.
    Command(String),
    /// Entry in the keyring.
    Keyring { service: String, user: String },
    /// Input at the terminal.
    Prompt,
}

impl SecretReference {
    /// Parses a reference. Returns `None` if the text is the secret itself.
    pub fn parse(text: &str) -> Option<Self> {
        let (scheme, rest) = text.trim().split_once(':')?;
        match scheme {
            "env" => Some(Self::Variable(rest.to_owned())),
            "file" => {
                let (path, key) = match rest.split_once('#') {
                    Some((path, key)) => (path, Some(key.to_owned())),
                    None => (rest, None),
                };
                Some(Self::File { path: PathBuf::from(path), key })
            }
            "cmd" => Some(Self::Command(rest.to_owned())),
            "keyring" => {
                let (service, user) = rest.split_once('/')?;
                Some(Self::Keyring { service: service.to_owned(), user: user.to_owned() })
            }
            "prompt" if rest.is_empty() => Some(Self::Prompt),
            _ => None,
        }
    }
}

/// Returns true if the value of a property is a plain secret.
pub fn is_literal(key: &str, value: &str) -> bool {
    if !properties::is_secret(key) || value.is_empty() || SecretReference::parse(value).is_some() {
        return false;
    }
    if key != "sasl.jaas.config" {
        return true;
    }
    // A login module may contain no secrets, or only references. An invalid one is treated as a secret.
    jaas::parse(value).map_or(true, |entry| {
        let mut options = entry.options.iter();
        options
            .any(|(name, value)| jaas::JaasEntry::is_secret(name) && SecretReference::parse(value).is_none())
    })
}

/// Environment for resolving secrets.
pub struct SecretResolver<'a> {
    /// Variables and the home directory.
    pub environment: &'a Environment,
    /// Terminal for questions; `None` during completion.
    pub io: Option<&'a mut Io>,
}

impl SecretResolver<'_> {
    /// Returns the value of a property with resolved references. Relative paths refer to the directory `beside`.
    pub fn resolve(&mut self, key: &str, value: &str, beside: Option<&Path>) -> Result<String, CliError> {
        if !properties::is_secret(key) {
            return Ok(value.to_owned());
        }
        if let Some(reference) = SecretReference::parse(value) {
            return self.get(&reference, key, beside);
        }
        if key != "sasl.jaas.config" || !value.contains(':') {
            return Ok(value.to_owned());
        }
        let Ok(entry) = jaas::parse(value) else { return Ok(value.to_owned()) };
        let mut options = Vec::with_capacity(entry.options.len());
        for (name, value) in &entry.options {
            let reference = jaas::JaasEntry::is_secret(name).then(|| SecretReference::parse(value)).flatten();
            let value = match reference {
                Some(reference) => self.get(&reference, &format!("{key} {name}"), beside)?,
                None => value.clone(),
            };
            options.push((name.as_str(), value));
        }
        let options: Vec<(&str, &str)> =
            options.iter().map(|(name, value)| (*name, value.as_str())).collect();
        Ok(jaas::write(&entry.module, &options))
    }

    /// Asks for a password in the terminal. Returns `None` if there is none.
    pub fn ask(&mut self, question: &str) -> Result<Option<String>, CliError> {
        match &mut self.io {
            Some(io) if io.is_interactive() => {
                let answer = io.ask.secret(question);
                answer.map(Some).map_err(crate::confirm::unanswered)
            }
            _ => Ok(None),
        }
    }

    fn get(
        &mut self,
        reference: &SecretReference,
        key: &str,
        beside: Option<&Path>,
    ) -> Result<String, CliError> {
        let failed = |why: String| CliError::new(Kind::Config, format!("cannot get {key}: {why}"));
        match reference {
            SecretReference::Variable(name) => {
                let value = self.environment.var(name).map(str::to_owned);
                value.ok_or_else(|| failed(format!("${name} is not set")))
            }
            SecretReference::File { path, key: within } => {
                let path = self.absolute(path, beside);
                let named = |why: String| failed(format!("{}: {why}", path.display()));
                let text = read_secret_file(&path, within.as_deref()).map_err(named)?;
                let value = match within {
                    None => Some(without_line_end(&text).to_owned()),
                    Some(within) => within_file(&path, &text, within).map_err(named)?,
                };
                value.ok_or_else(|| named(format!("{} is missing", within.as_deref().unwrap_or("value"))))
            }
            SecretReference::Command(command) => {
                let mut shell = std::process::Command::new("sh");
                shell.arg("-c").arg(command);
                run(shell, "its command").map_err(failed)
            }
            SecretReference::Keyring { service, user } => {
                let mut tool = keyring(service, user);
                // The program itself is searched in this path as well.
                tool.envs(self.environment.var("PATH").map(|path| ("PATH", path)));
                run(tool, &format!("the keyring's entry {service}/{user}")).map_err(failed)
            }
            SecretReference::Prompt => self.ask(key)?.ok_or_else(|| {
                CliError::new(Kind::Refused, format!("cannot ask for {key}: there is no terminal"))
                    .hint("use env:NAME, file:PATH or cmd:COMMAND, or --sasl-password-stdin")
            }),
        }
    }

    fn absolute(&self, path: &Path, beside: Option<&Path>) -> PathBuf {
        if let (Ok(rest), Some(home)) = (path.strip_prefix("~"), self.environment.home()) {
            return home.join(rest);
        }
        beside.map_or_else(|| path.to_path_buf(), |dir| dir.join(path))
    }
}

/// Reads a file with secrets. If it is a properties file, it may have Java's encoding.
fn read_secret_file(path: &Path, within: Option<&str>) -> Result<String, String> {
    let size = std::fs::metadata(path).map_err(|error| error.to_string())?.len();
    if size > MAX_BYTES {
        return Err("the file is too large".to_owned());
    }
    let is_properties = within.is_some_and(|key| !key.starts_with('/'));
    let read = if is_properties { kr_text::file::read_or_latin1 } else { kr_text::file::read };
    read(path).map_err(|error| error.to_string())
}

fn without_line_end(text: &str) -> &str {
    text.trim_end_matches('\n')
}

/// Returns the value of a key in a properties file, or of a JSON pointer in a document.
fn within_file(path: &Path, text: &str, key: &str) -> Result<Option<String>, String> {
    if !key.starts_with('/') {
        let pairs = property_file::parse(text);
        return Ok(pairs.into_iter().rev().find(|(name, _)| name == key).map(|(_, value)| value));
    }
    let document = document(path, text)?;
    Ok(document.pointer(key).map(|value| match value {
        serde_json::Value::String(text) => text.clone(),
        other => other.to_string(),
    }))
}

/// Parses a TOML, JSON or YAML document according to its extension. Without a known extension, the content determines
/// the format.
pub fn document(path: &Path, text: &str) -> Result<serde_json::Value, String> {
    let extension = path.extension().unwrap_or_default().to_string_lossy().to_ascii_lowercase();
    let yaml = || serde_norway::from_str(text).map_err(|error| error.to_string());
    match extension.as_str() {
        "toml" => toml_edit::de::from_str(text).map_err(|error| error.message().to_owned()),
        "json" => serde_json::from_str(text).map_err(|error| error.to_string()),
        "yaml" | "yml" => yaml(),
        _ => toml_edit::de::from_str(text).or_else(|_| yaml()),
    }
}

/// Returns the command that prints an entry of the keyring, with the attributes that other programs use as well.
fn keyring(service: &str, user: &str) -> std::process::Command {
    if cfg!(target_os = "macos") {
        let mut tool = std::process::Command::new("security");
        tool.args(["find-generic-password", "-w", "-s", service, "-a", user]);
        return tool;
    }
    let mut tool = std::process::Command::new("secret-tool");
    tool.args(["lookup", "service", service, "username", user]);
    tool
}

/// Returns the output of a command; `what` describes it in errors.
fn run(mut command: std::process::Command, what: &str) -> Result<String, String> {
    let program = command.get_program().to_string_lossy().into_owned();
    command.stdin(std::process::Stdio::null()).stderr(std::process::Stdio::inherit());
    let output = command.output().map_err(|error| format!("cannot run {program}: {error}"))?;
    if !output.status.success() {
        return Err(format!("{what} failed: {}", output.status));
    }
    let text = kr_text::file::decode(output.stdout).map_err(|error| format!("{what} printed: {error}"))?;
    match without_line_end(&text) {
        "" => Err(format!("{what} printed nothing")),
        value => Ok(value.to_owned()),
    }
}

/// Writes a secret to a file that only its owner can read. An existing file is replaced.
pub fn store(file: &Path, secret: &str) -> Result<(), CliError> {
    let failed = |error: std::io::Error| {
        CliError::new(Kind::Config, format!("cannot write {}", file.display())).caused_by(error)
    };
    if let Some(dir) = file.parent() {
        std::fs::create_dir_all(dir).map_err(failed)?;
    }
    write_private(file, secret).map_err(failed)
}

/// Atomically replaces a file by one that only its owner can read. For a path that may be a pipe or `/dev/stdout`, use
/// [`open_private`].
pub fn write_private(file: &Path, content: impl AsRef<[u8]>) -> std::io::Result<()> {
    let mut beside = file.as_os_str().to_owned();
    beside.push(format!(".{}", std::process::id()));
    let beside = PathBuf::from(beside);
    let mut handle = open_private(&beside, ExistingFile::Overwrite)?;
    handle.write_all(content.as_ref())?;
    handle.sync_all()?;
    std::fs::rename(&beside, file)
}

/// Treatment of a file that already exists.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ExistingFile {
    /// Overwrite its content. Also writes to pipes and devices. The permissions do not change.
    Overwrite,
    /// Fail and leave it unchanged.
    Refuse,
}

/// Opens a file for writing. A new file can be read only by its owner.
pub fn open_private(file: &Path, existing: ExistingFile) -> std::io::Result<File> {
    let mut options = std::fs::OpenOptions::new();
    options.write(true);
    match existing {
        ExistingFile::Overwrite => options.create(true).truncate(true),
        ExistingFile::Refuse => options.create_new(true),
    };
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    options.open(file)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn resolve(key: &str, value: &str, dir: &Path) -> Result<String, String> {
        let environment = Environment::of([("PW".to_owned(), "from env".to_owned())]);
        let mut lookup = SecretResolver { environment: &environment, io: None };
        lookup.resolve(key, value, Some(dir)).map_err(|error| error.message)
    }

    #[test]
    fn references_are_resolved() {
        let dir = tempfile::tempdir().unwrap();
        let write = |name: &str, text: &str| std::fs::write(dir.path().join(name), text).unwrap();
        write("pw", "from file\n");
        write("windows", "\u{feff}from file\r\n");
        write("c.properties", "a=1\nsasl.password=from properties\n");
        write("rpk.yaml", "profiles:\n- name: x\n  sasl: {password: from yaml}\n");
        write("kcl.toml", "[sasl]\npass = \"from toml\"\n");
        for (value, wanted) in [
            ("env:PW", "from env"),
            ("file:pw", "from file"),
            ("file:windows", "from file"),
            ("file:c.properties#sasl.password", "from properties"),
            ("file:rpk.yaml#/profiles/0/sasl/password", "from yaml"),
            ("file:kcl.toml#/sasl/pass", "from toml"),
            ("cmd:printf 'from %s\\n' command", "from command"),
            ("literal", "literal"),
        ] {
            assert_eq!(resolve("sasl.password", value, dir.path()).as_deref(), Ok(wanted), "{value}");
        }
        let jaas = resolve(
            "sasl.jaas.config",
            "a.PlainLoginModule required username=u password=\"env:PW\";",
            dir.path(),
        );
        assert_eq!(jaas.unwrap(), "PlainLoginModule required username=\"u\" password=\"from env\";");
        // Only secret properties can contain references.
        assert_eq!(resolve("client.id", "env:PW", dir.path()).unwrap(), "env:PW");
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn keyring_is_read_with_its_tool() {
        use std::os::unix::fs::PermissionsExt;
        let dir = tempfile::tempdir().unwrap();
        let tool = dir.path().join("secret-tool");
        std::fs::write(&tool, "#!/bin/sh\necho \"$*\"\n").unwrap();
        std::fs::set_permissions(&tool, std::fs::Permissions::from_mode(0o755)).unwrap();
        let path = format!("{}:/usr/bin:/bin", dir.path().display());
        let environment = Environment::of([("PATH".to_owned(), path)]);
        let mut lookup = SecretResolver { environment: &environment, io: None };
        let found = lookup.resolve("sasl.password", "keyring:kafka/prod/audit", None).unwrap();
        assert_eq!(found, "lookup service kafka username prod/audit");
        let environment = Environment::of([("PATH".to_owned(), "/nowhere".to_owned())]);
        let mut lookup = SecretResolver { environment: &environment, io: None };
        let error = lookup.resolve("sasl.password", "keyring:kafka/audit", None).unwrap_err();
        assert!(error.message.starts_with("cannot get sasl.password: cannot run secret-tool"), "{error}");
    }

    #[cfg(unix)]
    #[test]
    fn private_file_is_readable_only_by_its_owner_and_existing_one_is_refused_on_request() {
        use std::os::unix::fs::PermissionsExt;
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("report.md");
        open_private(&file, ExistingFile::Refuse).unwrap().write_all(b"first, longer").unwrap();
        assert_eq!(file.metadata().unwrap().permissions().mode() & 0o777, 0o600);
        let refused = open_private(&file, ExistingFile::Refuse).unwrap_err();
        assert_eq!(refused.kind(), std::io::ErrorKind::AlreadyExists);
        // A link stays, unlike with `write_private`: it can lead to a pipe or a device.
        let link = dir.path().join("link.md");
        std::os::unix::fs::symlink(&file, &link).unwrap();
        open_private(&link, ExistingFile::Overwrite).unwrap().write_all(b"second").unwrap();
        assert_eq!(std::fs::read_to_string(&file).unwrap(), "second");
    }

    #[test]
    fn unresolvable_reference_is_named_in_the_error() {
        let dir = tempfile::tempdir().unwrap();
        for (value, why) in [
            ("env:NOPE", "cannot get sasl.password: $NOPE is not set"),
            ("cmd:exit 3", "cannot get sasl.password: its command failed: exit status: 3"),
            ("cmd:true", "cannot get sasl.password: its command printed nothing"),
            ("prompt:", "cannot ask for sasl.password: there is no terminal"),
        ] {
            assert_eq!(resolve("sasl.password", value, dir.path()).unwrap_err(), why);
        }
        let missing = resolve("sasl.password", "file:nope", dir.path()).unwrap_err();
        assert!(missing.contains("nope: No such file"), "{missing}");
    }

    #[test]
    fn plain_secrets_and_references_are_distinguished() {
        for (key, value, wanted) in [
            ("sasl.password", "geheim", true),
            ("sasl.password", "env:X", false),
            ("sasl.password", "", false),
            ("ssl.key.password", "x:y", true),
            ("client.id", "geheim", false),
            ("sasl.jaas.config", "X required username=a password=b;", true),
            ("sasl.jaas.config", "X required username=a password=\"file:b\";", false),
            ("sasl.jaas.config", "X required sub=a;", false),
            ("sasl.jaas.config", "garbage", true),
            ("basic.auth.secret", "x", true),
        ] {
            assert_eq!(is_literal(key, value), wanted, "{key}={value}");
        }
    }
}
