//! Files of a secured cluster. Only their owner can read them, except for the certificate of the authority.
//!
//! ```text
//! security/  ca.pem, ca.key          the authority
//!            broker.pem              key and certificate of the brokers
//!            token.key, jwks.json    signing key of the token endpoint, and its public part
//!            delegation.key          secret of delegation tokens
//!            users/NAME/             password, or key and certificate; client files; the principal, unless it is User:NAME
//! ```

use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use kr_maps::CollectMap;
use kr_os::lock::UpdateLock;
use kr_os::private_file::{create_private_dir, write_private_unsynced};

use crate::cluster_dir::ClusterDir;
use crate::error::UpError;
use crate::names::{PASSWORD, PRINCIPAL, SECURITY, USERS};
use crate::spec::is_valid_name;
use crate::spec::secure_properties::{AUTHORITY_FILE, KEY_SET_FILE, KEYSTORE_FILE};

/// Directory with the certificates, secrets and client files of a cluster.
#[derive(Clone, Debug)]
pub struct SecurityDir(PathBuf);

impl SecurityDir {
    /// Returns the directory of this cluster. It exists only if the cluster is secured.
    pub fn of(cluster_dir: &ClusterDir) -> Self {
        Self(cluster_dir.dir().join(SECURITY))
    }

    /// Returns the path of the directory.
    pub fn path(&self) -> &Path {
        &self.0
    }

    /// Returns the file with the certificate of the authority.
    pub fn authority(&self) -> PathBuf {
        self.0.join(AUTHORITY_FILE)
    }

    /// Returns the file with the key and the certificate of the brokers.
    pub fn broker_keystore(&self) -> PathBuf {
        self.0.join(KEYSTORE_FILE)
    }

    /// Waits until no other command changes the users, the certificates or the state file of a running cluster. An open
    /// cluster needs no lock, because only its supervisor writes.
    pub(crate) async fn lock(&self) -> Result<UpdateLock, UpError> {
        UpdateLock::for_dir(&self.0).await.map_err(|source| UpError::disk("lock", &self.0, source))
    }

    /// Like [`SecurityDir::lock`], but blocks the thread.
    pub(super) fn lock_blocking(&self) -> Result<UpdateLock, UpError> {
        UpdateLock::for_dir_blocking(&self.0).map_err(|source| UpError::disk("lock", &self.0, source))
    }

    pub(super) fn key_set(&self) -> PathBuf {
        self.0.join(KEY_SET_FILE)
    }

    pub(super) fn user(&self, name: &str) -> PathBuf {
        self.0.join(USERS).join(name)
    }

    pub(super) fn password(&self, user: &str) -> PathBuf {
        self.user(user).join(PASSWORD)
    }

    pub(super) fn principal(&self, user: &str) -> PathBuf {
        self.user(user).join(PRINCIPAL)
    }

    /// Returns the names of all users, with their directories.
    ///
    /// # Errors
    /// Fails if the directory cannot be read.
    pub fn users(&self) -> Result<BTreeMap<String, PathBuf>, UpError> {
        let path = self.0.join(USERS);
        let entries = match fs::read_dir(&path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(BTreeMap::new()),
            entries => entries.map_err(|source| UpError::disk("read", &path, source))?,
        };
        let directories = entries.flatten().filter(|entry| entry.path().is_dir());
        let names = directories.filter_map(|entry| entry.file_name().into_string().ok());
        Ok(names
            .filter(|name| is_valid_name(name))
            .map(|name| (name.clone(), self.user(&name)))
            .collect_map())
    }
}

/// Reads a text file without its final line break.
pub(super) fn read(path: &Path) -> Result<String, UpError> {
    let text = kr_text::file::read(path).map_err(|source| UpError::disk("read", path, source))?;
    Ok(text.trim_end().to_owned())
}

/// Returns the secret in a file. A missing file is created with a random one.
pub(super) fn secret(path: &Path) -> Result<String, UpError> {
    if !path.exists() {
        // Hexadecimal digits need no escaping in JAAS entries, URLs or shells.
        write_private(path, &format!("{:032x}", rand::random::<u128>()))?;
    }
    read(path)
}

/// Atomically replaces a file by one that only its owner can read. Creates its directory.
pub(super) fn write_private(path: &Path, content: &str) -> Result<(), UpError> {
    let directory = create_private_dir(path.parent().unwrap_or(path));
    let written = directory.and_then(|()| write_private_unsynced(path, content));
    written.map_err(|source| UpError::disk("write", path, source))
}

/// Atomically replaces a file without secrets, which may be mounted into a container of another user.
pub(super) fn write_public(path: &Path, content: &str) -> Result<(), UpError> {
    write_private(path, content)?;
    kr_os::file::make_public(path).map_err(|source| UpError::disk("write", path, source))
}
