//! Files for the secrets of contexts. Each belongs to one context, and is written only after all checks have passed.

use std::path::{Path, PathBuf};

use kr_client::options::Secret;
use kr_os::lock::UpdateLock;
use kr_os::path::canonical;

use super::secrets::SecretReference;
use super::{ContextEntry, Store, secrets};
use crate::error::CliError;

/// Secret that is yet to be written.
struct PlannedFile {
    path: PathBuf,
    content: Secret,
}

/// Secrets of a change to the configuration.
pub struct SecretFiles {
    /// Contexts before the change. Only those in the user's file have their name.
    contexts: Vec<(Option<String>, ContextEntry)>,
    planned: Vec<PlannedFile>,
}

impl SecretFiles {
    /// Starts a change to the user's file. `others` also has the contexts of the project and the machine.
    pub fn new(store: &Store, others: &Store) -> Self {
        let is_of_user = |entry: &ContextEntry| store.contexts.values().any(|own| own.file == entry.file);
        let of_others =
            others.contexts.values().filter(|entry| !is_of_user(entry)).map(|entry| (None, entry.clone()));
        let of_user = store.contexts.iter().map(|(name, entry)| (Some(name.clone()), entry.clone()));
        let contexts = of_user.chain(of_others).collect();
        Self { contexts, planned: Vec::new() }
    }

    /// Chooses the file for a secret of a context, and returns its absolute path.
    ///
    /// The file is named after the context. It gets a number if that name is taken, for example by a renamed context.
    pub fn plan(&mut self, dir: &Path, context: &str, property: &str, content: &str) -> PathBuf {
        let dir = canonical(dir).or_else(|_| std::path::absolute(dir)).unwrap_or_else(|_| dir.to_owned());
        let numbered = (2..).map(|number| format!("{context}-{number}"));
        let mut paths =
            [context.to_owned()].into_iter().chain(numbered).map(|name| dir.join(file_name(&name, property)));
        let path = paths.find(|path| self.is_free(path, context, property)).expect("the names are endless");

        self.planned.push(PlannedFile { path: path.clone(), content: Secret::new(content) });
        path
    }

    /// Returns true if writing the file changes no other secret than this property of this context.
    fn is_free(&self, path: &Path, context: &str, property: &str) -> bool {
        let mut is_own = false;
        for (name, entry) in &self.contexts {
            for (key, value) in &entry.properties {
                if name.as_deref() == Some(context) && key == property {
                    is_own |= refers_to(value, entry, path);
                } else if mentions(value, path) {
                    return false;
                }
            }
        }

        // A file that no context uses may belong to another configuration file.
        (is_own || !path.exists()) && self.planned.iter().all(|planned| planned.path != path)
    }

    /// Returns true if there is no secret to write.
    pub fn is_empty(&self) -> bool {
        self.planned.is_empty()
    }

    /// Writes the configuration with its secrets. An existing secret is replaced last, so that a failure keeps it.
    pub fn write_with(self, store: &Store, file: &Path, lock: UpdateLock) -> Result<(), CliError> {
        let write = |planned: &PlannedFile| secrets::store(&planned.path, planned.content.expose());
        let (existing, new): (Vec<_>, Vec<_>) =
            self.planned.iter().partition(|planned| planned.path.exists());

        let written = new.iter().copied().try_for_each(write).and_then(|()| store.write(file, lock));
        if written.is_err() {
            // No context refers to these files, so one that remains does no harm.
            new.iter().for_each(|planned| _ = std::fs::remove_file(&planned.path));
        }
        written?;
        existing.into_iter().try_for_each(write)
    }
}

/// Returns a context and its property that need this file.
pub fn user_of<'a>(store: &'a Store, file: &Path) -> Option<(&'a str, &'a str)> {
    let path = canonical(file).ok()?;
    let text = path.to_string_lossy();
    // A path may also be the whole value, or a part of a JAAS entry or of the variable of a provider.
    let contains_path = |value: &str| {
        let mut rests = value.match_indices(&*text).map(|(start, _)| &value[start + text.len()..]);
        rests.any(|rest| rest.is_empty() || rest.starts_with(['#', ':', '"', '\'', ' ']))
    };
    store.contexts.iter().find_map(|(name, entry)| {
        let mut properties = entry.properties.iter();
        let (key, _) =
            properties.find(|(_, value)| refers_to(value, entry, &path) || contains_path(value))?;
        Some((name.as_str(), key.as_str()))
    })
}

/// Returns the files in the default directory of secrets that `before` uses and `after` does not.
pub fn abandoned(before: &Store, after: &Store, file: &Path) -> Vec<PathBuf> {
    let files = std::fs::read_dir(file.with_file_name("secrets")).into_iter().flatten().flatten();
    let is_abandoned = |path: &PathBuf| user_of(before, path).is_some() && user_of(after, path).is_none();
    let mut paths: Vec<PathBuf> = files.map(|entry| entry.path()).filter(is_abandoned).collect();
    paths.sort();
    paths
}

/// Returns true if the value of a property of this context is a reference to the file.
fn refers_to(value: &str, entry: &ContextEntry, path: &Path) -> bool {
    let Some(SecretReference::File { path: own, .. }) = SecretReference::parse(value) else { return false };
    canonical(&entry.file.parent().unwrap_or(Path::new("")).join(own)).is_ok_and(|own| own == path)
}

/// Returns true if the value of a property names such a file in any directory, for example in a command.
fn mentions(value: &str, path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    value.match_indices(&*name).any(|(start, _)| value[..start].ends_with(['/', '\\', ':']))
}

/// Returns the file name of a secret. Special characters in the context's name are replaced.
fn file_name(context: &str, property: &str) -> String {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '_');
    let context: String = context.chars().map(|c| if is_plain(c) { c } else { '_' }).collect();
    let suffix = if kr_os::path::is_reserved(&context) { "_" } else { "" };
    format!("{context}{suffix}.{property}")
}
