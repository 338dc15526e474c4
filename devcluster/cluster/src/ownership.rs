//! Decides which files in the directory of a cluster belong to it. Nothing else may be deleted.
//!
//! The directory may be a link to a disk with other files, and those may have names such as `logs` or `security`. So a name
//! is not enough: a file belongs to the cluster if `kr` writes such a file at its path, and its content or the state file
//! confirms that. This needs no list of written files, which earlier releases and killed processes would lack.

use std::fs::{self, File};
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use kr_log::RealDisk;
use kr_log::meta_properties::MetaProperties;

use crate::logs;
use crate::names::{
    AUTHORITY_KEY_FILE, AUTHORITY_NAME, CERTIFICATE, CLIENT_FILE, COMPLETE, CONTROL, COPIES,
    DELEGATION_KEY_FILE, FIXTURE_STATE, FORMATTED, KCAT_FILE, KEY, KEYSTORE, LIBRDKAFKA_FILE, LOCK, LOGS,
    MOVING, PASSWORD, PRINCIPAL, PROCESS_LOG, SECURITY, STAGING, TOKEN_KEY_FILE, TRASH, USERS,
};
use crate::spec::secure_properties::{AUTHORITY_FILE, KEY_SET_FILE, KEYSTORE_FILE};
use crate::state_file::{FILE_NAME, State, is_log_dir_name};

/// Number of bytes by which a file is recognized. A certificate is shorter.
const START_BYTES: u64 = 4096;

/// Files in the directory of a cluster, by their owner.
#[derive(Debug, Default)]
pub(crate) struct Inventory {
    /// Files and whole directories of the cluster. The files in `logs` are listed one by one, without that directory.
    pub(crate) own: Vec<PathBuf>,
    /// Files and whole directories of others.
    pub(crate) foreign: Vec<PathBuf>,
}

/// Knowledge about the cluster of a directory.
enum Owner {
    /// There is no state file. A start may have been killed before it wrote one.
    Absent,
    /// The state file is damaged or too new.
    Unreadable,
    Known(Box<State>),
}

/// Relation of a directory entry to the cluster.
enum Claim {
    Own,
    Foreign,
    /// `kr` writes into such a directory, so each of its entries is judged.
    Shared,
}

impl Claim {
    fn own_if(is_own: bool) -> Self {
        if is_own { Self::Own } else { Self::Foreign }
    }
}

impl Inventory {
    /// Examines the directory of a cluster.
    pub(crate) fn read(dir: &Path) -> io::Result<Self> {
        Owner::read(dir).examine(dir, &[])
    }
}

/// Returns the files that `kr` has not written in a copy of a cluster's directory, even if the copy has lost its state file.
///
/// # Errors
/// Fails if a directory cannot be read.
pub fn foreign_files_in_copy(dir: &Path) -> io::Result<Vec<PathBuf>> {
    let owner = match Owner::read(dir) {
        Owner::Absent => Owner::Unreadable,
        owner => owner,
    };
    let mut foreign = owner.examine(dir, &[])?.foreign;
    // `kr` copies all files of `security`, because broker properties may name the user's own. It writes the state file last.
    let modified = |path: &Path| fs::metadata(path).and_then(|file| file.modified()).ok();
    let copied = modified(&dir.join(FILE_NAME));
    foreign.retain(|path| !is_inside_security(dir, path) || modified(path) > copied);
    Ok(foreign)
}

/// Returns true for the entries below the directory `security` of a cluster.
pub(crate) fn is_inside_security(dir: &Path, path: &Path) -> bool {
    path.parent().is_some_and(|parent| parent.starts_with(dir.join(SECURITY)))
}

/// Returns true for the files that file managers and archivers add to any directory. They go with their directory.
pub fn is_file_manager_file(name: &str) -> bool {
    [".DS_Store", "Thumbs.db", "desktop.ini"].contains(&name)
        || name.starts_with("._")
        || name.ends_with(":Zone.Identifier")
}

impl Owner {
    fn read(dir: &Path) -> Self {
        match State::read(dir) {
            Ok(None) => Self::Absent,
            Ok(Some(state)) => Self::Known(Box::new(state)),
            Err(_) => Self::Unreadable,
        }
    }

    /// Examines a directory. `parents` are the names that lead to it from that of the cluster.
    fn examine(&self, dir: &Path, parents: &[&str]) -> io::Result<Inventory> {
        let mut inventory = Inventory::default();
        for entry in fs::read_dir(dir)? {
            let path = entry?.path();
            let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
            if is_file_manager_file(&name) {
                continue;
            }

            let names = [parents, &[name.as_str()]].concat();
            match self.claim(&names, &path) {
                // Only a linked `logs` is followed. Any other link loses its name, and its target stays.
                Claim::Shared if path.is_symlink() && names != [LOGS] => inventory.own.push(path),
                Claim::Shared if path.is_dir() => {
                    let inner = self.examine(&path, &names)?;
                    if inner.foreign.is_empty() && names != [LOGS] {
                        inventory.own.push(path);
                    } else {
                        inventory.own.extend(inner.own);
                        inventory.foreign.extend(inner.foreign);
                    }
                }
                Claim::Shared if path.is_symlink() => inventory.own.push(path),
                Claim::Own => inventory.own.push(path),
                Claim::Shared | Claim::Foreign => inventory.foreign.push(path),
            }
        }
        Ok(inventory)
    }

    /// Judges the entry at `path`, which `names` lead to from the directory of the cluster.
    fn claim(&self, names: &[&str], path: &Path) -> Claim {
        match names {
            [FILE_NAME | LOCK | CONTROL | STAGING | FIXTURE_STATE | COMPLETE | MOVING | TRASH] => Claim::Own,
            [CLIENT_FILE] => Claim::own_if(begins(path, is_client_file)),
            [name] if is_log_dir_name(name) => Claim::own_if(self.has_log_dir(name, path)),
            [name] if is_unfinished(name, &[FILE_NAME, CLIENT_FILE, CONTROL]) => Claim::Own,

            [LOGS | FORMATTED | COPIES] | [COPIES, _] => Claim::Shared,
            [LOGS, PROCESS_LOG] => Claim::Own,
            [LOGS, name] => Claim::own_if(logs::is_log_name(name) && begins(path, logs::is_log_start)),
            [FORMATTED, name] => Claim::own_if(is_log_dir_name(name) && begins(path, str::is_empty)),
            [COPIES, _, name] => Claim::own_if(name.ends_with(".jsonl") && begins(path, is_progress_file)),

            [SECURITY] if self.may_have_written(path) => Claim::Shared,
            [SECURITY, USERS]
                if self.is_secured() || has_own_authority(&path.with_file_name(AUTHORITY_FILE)) =>
            {
                Claim::Shared
            }
            [SECURITY, USERS, _] => Claim::Shared,
            [SECURITY, USERS, _, name] => Claim::own_if(is_one_of(name, &USER_FILES)),
            [SECURITY, name] => Claim::own_if(is_one_of(name, &SECURITY_FILES)),
            _ => Claim::Foreign,
        }
    }

    /// Returns true if a directory with the name of a log directory is one of this cluster.
    fn has_log_dir(&self, name: &str, path: &Path) -> bool {
        let state = match self {
            Self::Absent => return false,
            Self::Unreadable => return true,
            Self::Known(state) => state,
        };
        let is_listed =
            state.nodes.iter().flat_map(|node| node.log_dir_names(state.log_dirs)).any(|own| own == name);
        // A node that was just added or removed may be missing in the state.
        let has_cluster_id = || {
            let meta = MetaProperties::read(&RealDisk::default(), path);
            matches!(meta, Ok(Some(meta)) if meta.cluster_id.as_ref() == Some(&state.cluster_id))
        };
        is_listed
            || path.is_symlink()
            || has_cluster_id()
            || fs::read_dir(path).is_ok_and(|mut entries| entries.next().is_none())
    }

    fn is_secured(&self) -> bool {
        matches!(self, Self::Known(state) if state.secure.is_some())
    }

    /// Returns true if a directory `security` may be that of this cluster. A start writes it before the state file, and
    /// writes keys before the certificate of the authority.
    fn may_have_written(&self, security: &Path) -> bool {
        let authority = security.join(AUTHORITY_FILE);
        let is_unfinished = !matches!(self, Self::Known(_)) && !authority.exists();
        self.is_secured() || has_own_authority(&authority) || is_unfinished
    }
}

/// Files directly in the directory `security`.
const SECURITY_FILES: [&str; 6] =
    [AUTHORITY_FILE, AUTHORITY_KEY_FILE, KEYSTORE_FILE, KEY_SET_FILE, TOKEN_KEY_FILE, DELEGATION_KEY_FILE];

/// Files in the directory of a user.
const USER_FILES: [&str; 8] =
    [PASSWORD, PRINCIPAL, KEY, CERTIFICATE, KEYSTORE, CLIENT_FILE, LIBRDKAFKA_FILE, KCAT_FILE];

/// Returns true if a new cluster would write an entry with this path, relative to its directory.
pub(crate) fn is_needed_by_cluster(path: &Path) -> bool {
    let name = path.to_string_lossy();
    is_log_dir_name(&name) || [SECURITY, CLIENT_FILE, FORMATTED, COPIES].contains(&&*name)
}

fn is_one_of(name: &str, files: &[&str]) -> bool {
    files.contains(&name) || is_unfinished(name, files)
}

/// Returns true for the name under which one of these files is written before it is renamed.
fn is_unfinished(name: &str, files: &[&str]) -> bool {
    name.ends_with(".tmp") && files.iter().any(|file| name.starts_with(file))
}

/// Returns true if a file can be read, and its start passes a test.
fn begins(path: &Path, test: impl Fn(&str) -> bool) -> bool {
    let mut start = Vec::new();
    let read = |file: File| file.take(START_BYTES).read_to_end(&mut start);
    path.is_file() && File::open(path).and_then(read).is_ok() && test(&String::from_utf8_lossy(&start))
}

fn is_client_file(text: &str) -> bool {
    let keys = text.lines().map(|line| line.split('=').next().unwrap_or_default());
    keys.eq(["bootstrap.servers", "schema.registry.url"])
}

fn is_progress_file(start: &str) -> bool {
    start.is_empty() || start.contains("\"kr.copy-progress/")
}

/// Returns true if a file has the certificate of an authority that `kr` has created.
fn has_own_authority(path: &Path) -> bool {
    begins(path, |pem| {
        let base64: String = pem.lines().filter(|line| !line.starts_with("-----")).collect();
        BASE64_STANDARD.decode(base64).is_ok_and(|der| String::from_utf8_lossy(&der).contains(AUTHORITY_NAME))
    })
}
