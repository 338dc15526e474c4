//! The script that changes a Compose project before the migration, as a part of its folder.

use std::path::Path;

use kr_migrate::compose::READ_FILE;
use kr_migrate::folder::fingerprints;
use kr_migrate::inputs::Inputs;
use kr_migrate::prepared::{Folder, Input};
use kr_migrate::runbook::{Route, Upgrade};
use kr_text::shell::operand;

use super::access::broker_access;
use super::folder::folder_error;
use crate::commands::prelude::*;

/// Writes the copy of a Compose file and the files of its upgrade, removes those of an earlier one, and saves the folder.
pub(super) fn write_upgrade(
    folder: &mut Folder,
    inputs: &Inputs,
    route: &Route,
    context: &mut Context,
) -> Result<(), CliError> {
    let nodes = inputs.given_files();
    if let Some(service) = nodes.first().and_then(|node| node.service()) {
        write_copy(folder, &service.document.path)?;
    }

    let mut unused: Vec<String> = folder.stored.files.keys().cloned().collect();
    unused.retain(|name| name == Upgrade::SCRIPT || name.starts_with(Upgrade::VERSIONS));
    if let Some(upgrade) = &route.upgrade {
        let directory = folder.absolute().display().to_string();
        for (name, text) in upgrade.files(&directory, &broker_access(nodes.iter(), context)) {
            unused.retain(|other| *other != name);
            folder.write(&name, text.as_bytes()).map_err(folder_error)?;
        }
    }
    unused.iter().try_for_each(|name| folder.retire(name)).map_err(folder_error)?;
    folder.save().map_err(folder_error)
}

/// Writes the copy of a Compose file, by which later edits are noticed.
pub(super) fn write_copy(folder: &mut Folder, path: &Path) -> Result<(), CliError> {
    let failed = |error| CliError::failed(format!("cannot read {}", path.display())).caused_by(error);
    folder.write(READ_FILE, &kr_text::file::read_bytes(path).map_err(failed)?).map_err(folder_error)
}

/// Stores what later commands need to recognise the project of a folder that has only its upgrade.
pub(super) fn store_sources_and_brokers(
    folder: &mut Folder,
    inputs: &Inputs,
    route: &Route,
    context: &mut Context,
) {
    let sources = inputs.given_files();
    folder.stored.sources = fingerprints(sources);

    let access = broker_access(sources.iter(), context);
    let brokers = route.upgrade.as_ref().map(|upgrade| upgrade.bootstrap(&access));
    folder.stored.addresses.set(Input::BootstrapServer, brokers.as_deref().filter(|list| !list.is_empty()));
}

/// Returns the advice to run the script that comes before the migration.
pub(super) fn upgrade_step(folder: &Path, upgrade: &Upgrade) -> String {
    let script = operand(&folder.join(Upgrade::SCRIPT).to_string_lossy());
    format!("`sh {script} {}` edits your file, and restarts one service at a time.", upgrade.first_step())
}

/// Returns that advice if the route has such a script, and the folder contains it.
pub(super) fn prepared_upgrade_step(route: &Route, inputs: &Inputs) -> Option<String> {
    let folder = inputs.folder.as_ref().filter(|folder| folder.has_upgrade_script())?;
    Some(upgrade_step(&folder.path, route.upgrade.as_ref()?))
}
