//! `kr context edit NAME` without options: opens the context as TOML in the editor until it is valid.

use std::path::Path;

use toml_edit::{DocumentMut, TableLike};

use kr_text::causes::with_causes;

use crate::config::Store;
use crate::context::Context;
use crate::error::CliError;

/// Prefix of error lines in the editor; they are removed before parsing.
const ERROR_PREFIX: &str = "# wrong: ";

/// Maximum number of times to open the editor, in case it is a script.
const TRIES: u32 = 20;

/// Lets the user edit a context, and saves it. Returns false if nothing changed.
///
/// Returns the error of an invalid text if the user saves it again unchanged, or after too many attempts.
pub fn edit(name: &str, store: &mut Store, file: &Path, context: &mut Context) -> Result<bool, CliError> {
    let before = text_of(store.table(name)?);
    let mut text = before.clone();
    let mut last_rejected = None;
    let mut tries = 0;
    loop {
        tries += 1;
        let edited = context.io.ask.edit(&text, ".toml");
        let edited = edited.map_err(|error| {
            CliError::failed("cannot open the editor")
                .caused_by(error)
                .hint("set $VISUAL or $EDITOR to another editor")
        })?;
        // Remove the error that the previous attempt put above the text.
        let saved = edited.unwrap_or_default();
        let lines = saved.lines().filter(|line| !line.starts_with(ERROR_PREFIX));
        let edited: String = lines.flat_map(|line| [line, "\n"]).collect();
        if edited.trim().is_empty() || edited == before {
            return Ok(false);
        }

        match changed(name, &edited, store, file) {
            Ok(_) => return save(name, &edited, store, file).map(|()| true),
            Err(error) if last_rejected.as_ref() == Some(&edited) || tries >= TRIES => return Err(error),
            Err(error) => {
                let complaint = with_causes(&error).replace('\n', " ");
                text = format!("{ERROR_PREFIX}{complaint}\n{edited}");
                last_rejected = Some(edited);
            }
        }
    }
}

/// Writes the text of a context into the current file, which may differ from the one that was `opened` in the editor.
fn save(name: &str, text: &str, opened: &Store, file: &Path) -> Result<(), CliError> {
    let (current, lock) = Store::read_locked(file)?;
    if current.contexts.get(name) != opened.contexts.get(name) {
        let message = format!("cannot save context \"{name}\": another command has changed it meanwhile");
        return Err(CliError::failed(message).hint("edit it again"));
    }
    changed(name, text, &current, file)?.write(file, lock)
}

/// Converts a table to a TOML document.
fn text_of(table: &dyn TableLike) -> String {
    let mut document = DocumentMut::new();
    for (key, item) in table.iter() {
        document.insert(key, item.clone());
    }
    document.to_string()
}

/// Returns the configuration with this text as the context.
fn changed(name: &str, text: &str, store: &Store, file: &Path) -> Result<Store, CliError> {
    let document: DocumentMut = text.parse().map_err(|error: toml_edit::TomlError| {
        CliError::usage(format!("the context is not valid TOML: {}", error.message()))
    })?;
    let mut store = store.clone();
    let table = store.table(name)?;
    let old: Vec<String> = table.iter().map(|(key, _)| key.to_owned()).collect();
    for key in old {
        table.remove(&key);
    }
    for (key, item) in document.iter() {
        table.insert(key, item.clone());
    }
    Store::of_text(&store.text(), file)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn changes_made_while_the_editor_is_open_are_not_overwritten() {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("config.toml");
        let original = "[contexts.a]\nbootstrap_servers = 'a:1'\n";
        let opened = Store::of_text(original, &file).unwrap();
        std::fs::write(&file, format!("{original}[contexts.b]\nbootstrap_servers = 'b:1'\n")).unwrap();

        save("a", "bootstrap_servers = 'a:2'", &opened, &file).unwrap();
        save("a", "bootstrap_servers = 'a:3'", &opened, &file).unwrap_err();

        let contexts = Store::read(&file, true).unwrap().contexts;
        assert_eq!(contexts["a"].bootstrap_servers, ["a:2"]);
        assert_eq!(contexts["b"].bootstrap_servers, ["b:1"]);
    }
}
