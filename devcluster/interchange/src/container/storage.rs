//! Result of `kafka-storage format` in a container. A dev cluster formats its own directories, so the choices are kept in
//! a file until it starts.

use std::collections::BTreeMap;
use std::path::Path;
use std::{fs, io};

use kr_client::private_file::write_private;
use serde::{Deserialize, Serialize};

use crate::error::InterchangeError;

const FILE_NAME: &str = "storage-format.json";

/// Choices for a cluster that does not exist yet.
#[derive(Default, Serialize, Deserialize)]
pub struct StorageFormat {
    /// `cluster.id`
    pub cluster_id: Option<String>,
    /// Passwords of the first SCRAM users, by name.
    pub scram_users: BTreeMap<String, String>,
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

    /// Reads the choices. Without a file, there are none.
    pub(super) fn read(root: &Path) -> Result<Self, InterchangeError> {
        let path = root.join(FILE_NAME);
        match fs::read(&path).and_then(|bytes| Ok(serde_json::from_slice(&bytes)?)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Self::default()),
            read => read.map_err(InterchangeError::at("read", &path)),
        }
    }
}
