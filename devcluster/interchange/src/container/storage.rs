//! Result of `kafka-storage format` in a container. A dev cluster formats its own directories, so the choices are kept in
//! a file until it starts.

use std::collections::BTreeMap;
use std::path::Path;
use std::{fs, io};

use kr_devcluster::ScramCredential;
use kr_os::private_file::write_private;
use serde::{Deserialize, Serialize};

use crate::error::InterchangeError;

const FILE_NAME: &str = "storage-format.json";

/// Choices for a cluster that does not exist yet.
#[derive(Default, Serialize, Deserialize)]
pub struct StorageFormat {
    /// `cluster.id`
    pub cluster_id: Option<String>,
    /// Credentials of the first SCRAM users.
    #[serde(default)]
    pub(super) scram_credentials: Vec<ScramCredential>,
    /// Passwords by name, in files of release 0.4.0. They are replaced when the file is read.
    scram_users: BTreeMap<String, String>,
}

impl StorageFormat {
    /// Writes the choices to the directory of all clusters.
    ///
    /// # Errors
    /// Fails if the file cannot be written.
    pub fn write(&self, root: &Path) -> Result<(), InterchangeError> {
        let path = root.join(FILE_NAME);
        let written = fs::create_dir_all(root).and_then(|()| write_private(&path, serde_json::to_vec(self)?));
        written.map_err(InterchangeError::at("write", &path))
    }

    /// Adds a credential, which replaces that of the same user and mechanism.
    pub fn add(&mut self, credential: ScramCredential) {
        self.scram_credentials
            .retain(|other| (&other.name, other.mechanism) != (&credential.name, credential.mechanism));
        self.scram_credentials.push(credential);
    }

    /// Reads the choices. Without a file, there are none.
    ///
    /// # Errors
    /// Fails if the file cannot be read, or has passwords and cannot be written.
    pub fn read(root: &Path) -> Result<Self, InterchangeError> {
        let path = root.join(FILE_NAME);
        let mut format: Self = match fs::read(&path).and_then(|bytes| Ok(serde_json::from_slice(&bytes)?)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Self::default(),
            read => read.map_err(InterchangeError::at("read", &path))?,
        };
        let passwords = std::mem::take(&mut format.scram_users);
        if !passwords.is_empty() {
            format
                .scram_credentials
                .extend(passwords.iter().flat_map(|(name, password)| ScramCredential::both(name, password)));
            format.write(root)?;
        }
        Ok(format)
    }
}
