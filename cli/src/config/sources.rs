//! The files from which a process takes its configuration. Each is read once, because it may be a pipe.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};

use kr_client::options::Secret;
use kr_text::causes::with_causes;

use super::project::{self, IgnoredProject};
use super::store::{self, Store};
use super::{dev_context, property_file};
use crate::error::CliError;
use crate::process::environment::Environment;

/// Content of the configuration files.
#[derive(Clone, Debug, Default)]
pub(super) struct Sources {
    /// Value of `--config`.
    pub option: Option<PathBuf>,
    /// Path of the user's file, which may not exist.
    pub file: Option<PathBuf>,
    /// Contexts of the project, the user and the machine.
    pub store: Arc<Store>,
    /// Warnings about a file of the project that is not used.
    pub warnings: Vec<String>,
    /// Files of projects that are not used.
    pub ignored_projects: Vec<IgnoredProject>,
    /// True if the file of the project sets the current context.
    pub is_current_of_project: bool,
    /// True if the directory of the user's file cannot be entered, as in the home of another user.
    is_home_inaccessible: bool,
    /// Texts of the files of `--command-config` that were read so far.
    client_files: Arc<Mutex<BTreeMap<PathBuf, Secret>>>,
}

impl Sources {
    /// Reads the file of `--config` or `$KR_CONFIG`, or else those of the project, the user and the machine.
    pub fn read(option: Option<&Path>, environment: &Environment) -> Result<Self, CliError> {
        let file = store::path(option, environment);
        let is_named = option.is_some() || environment.var("KR_CONFIG").is_some();
        let mut sources = Self { option: option.map(Path::to_owned), file, ..Self::default() };

        let mut store = Store::default();
        if let Some(file) = &sources.file {
            match Store::read(file, option.is_some()) {
                Ok(read) => store = read,
                Err(_) if !is_named && file.try_exists().is_err() => sources.is_home_inaccessible = true,
                Err(error) => return Err(error),
            }
        }
        dev_context::bind_all(&mut store, environment);

        if !is_named {
            if let Some(system) = environment.system_config() {
                store.underlay(Store::read(system, false)?);
            }
            sources.add_project(&mut store, environment)?;
        }
        Ok(Self { store: Arc::new(store), ..sources })
    }

    fn add_project(&mut self, store: &mut Store, environment: &Environment) -> Result<(), CliError> {
        let mut used = None;
        match project::find_project_file(environment) {
            Ok(None) => {}
            Ok(Some(found)) if found.is_trusted(environment) => {
                let project = found.store()?;
                self.is_current_of_project = project.current.is_some();
                store.overlay(project);
                used = Some(found.file);
            }
            Ok(Some(found)) => self.warnings.push(found.warning(environment)),
            Err(error) => self.warnings.push(with_causes(&error)),
        }

        self.ignored_projects = IgnoredProject::find_all(used.as_deref(), environment);
        Ok(())
    }

    /// Reads the files again, unless the user's file is a pipe.
    pub fn refreshed(&self, environment: &Environment) -> Result<Self, CliError> {
        if self.file.as_deref().is_some_and(is_pipe) {
            return Ok(self.clone());
        }
        let client_files = Arc::clone(&self.client_files);
        Ok(Self { client_files, ..Self::read(self.option.as_deref(), environment)? })
    }

    /// Returns the reason why the user's contexts are unknown.
    pub fn home_error(&self) -> Option<CliError> {
        let file = self.file.as_deref().filter(|_| self.is_home_inaccessible)?;
        Store::read(file, false).err()
    }

    /// Returns the text of a file with client properties.
    pub fn client_file(&self, file: &Path) -> Result<Secret, CliError> {
        let mut known = self.client_files.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(text) = known.get(file) {
            return Ok(text.clone());
        }

        let text = Secret::new(property_file::read(file)?);
        known.insert(file.to_owned(), text.clone());
        Ok(text)
    }
}

/// Returns true for a file that exists, but may have no content when it is read again.
fn is_pipe(file: &Path) -> bool {
    file.exists() && !file.is_file()
}
