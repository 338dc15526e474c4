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
use std::path::{Path, PathBuf};

use kr_maps::CollectMap;
use kr_os::lock::UpdateLock;
use kr_os::private_file::{create_private_dir, write_private_unsynced};

use crate::cluster_dir::ClusterDir;
use crate::error::UpError;
use crate::names::{PASSWORD, PRINCIPAL, SECURITY, USERS};
use crate::spec::secure_properties::{AUTHORITY_FILE, KEY_SET_FILE, KEYSTORE_FILE};

/// Directory with the certificates, secrets and client files of a cluster.
#[derive(Clone, Debug)]
pub struct SecurityDir {
    path: PathBuf,
    cluster_dir: ClusterDir,
}

impl SecurityDir {
    /// Returns the directory of this cluster. It exists only if the cluster is secured.
    pub fn of(cluster_dir: &ClusterDir) -> Self {
        Self { path: cluster_dir.dir().join(SECURITY), cluster_dir: cluster_dir.clone() }
    }

    /// Returns the path of the directory.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Returns the file with the certificate of the authority.
    pub fn authority(&self) -> PathBuf {
        self.path.join(AUTHORITY_FILE)
    }

    /// Returns the file with the key and the certificate of the brokers.
    pub fn broker_keystore(&self) -> PathBuf {
        self.path.join(KEYSTORE_FILE)
    }

    /// Waits until no other command changes the users, the certificates or the state file of a running cluster. An open
    /// cluster needs no lock, because only its supervisor writes.
    pub(crate) async fn lock(&self) -> Result<UpdateLock, UpError> {
        UpdateLock::for_dir(&self.path).await.map_err(|source| UpError::disk("lock", &self.path, source))
    }

    /// Like [`SecurityDir::lock`], but blocks the thread.
    pub(super) fn lock_blocking(&self) -> Result<UpdateLock, UpError> {
        UpdateLock::for_dir_blocking(&self.path).map_err(|source| UpError::disk("lock", &self.path, source))
    }

    pub(super) fn key_set(&self) -> PathBuf {
        self.path.join(KEY_SET_FILE)
    }

    pub(super) fn user(&self, name: &str) -> PathBuf {
        self.path.join(USERS).join(name)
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
    /// Fails if the manifest of the cluster cannot be read.
    pub fn users(&self) -> Result<BTreeMap<String, PathBuf>, UpError> {
        let own = self.cluster_dir.with_manifest(|manifest| Ok(self.cluster_dir.own_users(manifest)))?;
        Ok(own.into_iter().map(|name| (name.clone(), self.user(&name))).collect_map())
    }

    /// Returns the secret in a file. A missing file is created with a random one.
    pub(super) fn secret(&self, path: &Path) -> Result<String, UpError> {
        self.claim(path)?;
        if !path.exists() {
            // Hexadecimal digits need no escaping in JAAS entries, URLs or shells.
            self.write_private(path, &format!("{:032x}", rand::random::<u128>()))?;
        }
        read(path)
    }

    /// Atomically replaces a file by one that only its owner can read. Creates its directory.
    pub(super) fn write_private(&self, path: &Path, content: &str) -> Result<(), UpError> {
        self.claim(path)?;
        let directory = create_private_dir(path.parent().unwrap_or(path));
        let written = directory.and_then(|()| write_private_unsynced(path, content));
        written.map_err(|source| UpError::disk("write", path, source))
    }

    /// Atomically replaces a file without secrets, which may be mounted into a container of another user.
    pub(super) fn write_public(&self, path: &Path, content: &str) -> Result<(), UpError> {
        self.write_private(path, content)?;
        kr_os::file::make_public(path).map_err(|source| UpError::disk("write", path, source))
    }

    fn claim(&self, path: &Path) -> Result<(), UpError> {
        self.cluster_dir.claim(&[path.strip_prefix(self.cluster_dir.dir()).unwrap_or(path)])
    }
}

/// Reads a text file without its final line break.
pub(super) fn read(path: &Path) -> Result<String, UpError> {
    let text = kr_text::file::read(path).map_err(|source| UpError::disk("read", path, source))?;
    Ok(text.trim_end().to_owned())
}
