//! File with the settings of a server: Java properties, environment variables, or the services of a Compose file.
//!
//! This module does all the reading, so that the code that interprets the settings needs no I/O.

use std::path::{Path, PathBuf};

pub use crate::compose::{ComposeDocument, Service, ServiceEnvFile};
use crate::env_file::Variables;
use crate::file::{self, NotText, ReadError};
use crate::{compose, properties};

/// Content of a file with settings.
pub struct SettingsFile {
    /// Path of the file.
    pub path: PathBuf,
    /// Services, if it was read as a Compose file.
    pub services: Option<Vec<Service>>,
    bytes: Vec<u8>,
}

impl SettingsFile {
    /// Reads a single file.
    ///
    /// # Errors
    /// The file cannot be read.
    pub fn read(path: &Path) -> Result<Self, ReadError> {
        let bytes = file::read_bytes(path).map_err(ReadError::at(path))?;
        Ok(Self { path: path.to_owned(), services: None, bytes })
    }

    /// Reads a file and, if it is a Compose file, its services. `shell` has the variables for `${NAME}` in it.
    ///
    /// # Errors
    /// The file or one that it refers to cannot be read, or a Compose file is malformed.
    pub fn read_with_services(path: &Path, shell: &Variables) -> Result<Self, ReadError> {
        let mut file = Self::read(path)?;
        if compose::is_compose_file(path, &file.outline()?) {
            file.services = Some(compose::read(path, shell)?);
        }
        Ok(file)
    }

    /// Returns the Compose file, if it was read as one that has services.
    pub fn compose_document(&self) -> Option<&ComposeDocument> {
        Some(&self.services.as_ref()?.first()?.document)
    }

    /// Returns the content as far as it tells the kind of the file, which decides its encoding.
    ///
    /// # Errors
    /// The file is binary, or has too many lines.
    pub fn outline(&self) -> Result<String, ReadError> {
        file::decode_settings_lossy(&self.bytes).map_err(|error| self.not_text(error))
    }

    /// Returns the content of a file in UTF-8.
    ///
    /// # Errors
    /// The file is not text.
    pub fn text(&self) -> Result<String, ReadError> {
        file::decode_settings(self.bytes.clone()).map_err(|error| self.not_text(error))
    }

    /// Returns the content in ISO 8859-1, the encoding of Java properties.
    ///
    /// # Errors
    /// The file is damaged UTF-16, or has too many lines.
    pub fn latin1(&self) -> Result<Vec<u8>, ReadError> {
        self.outline()?;
        properties::to_latin1(self.bytes.clone()).map_err(|error| self.not_text(error))
    }

    fn not_text(&self, error: NotText) -> ReadError {
        ReadError::at(&self.path)(error.into())
    }
}
