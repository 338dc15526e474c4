//! Names of the files in the directory of a cluster. [`crate::ownership`] must know each of them.

/// File in `logs` that receives the standard error of a background process, usually panics.
pub const PROCESS_LOG: &str = "process.log";

pub(crate) const LOCK: &str = "lock";
pub(crate) const LOGS: &str = "logs";
pub(crate) const SECURITY: &str = "security";
/// Directory with the future content of a cluster.
pub(crate) const STAGING: &str = "import.tmp";
pub(crate) const CONTROL: &str = "control.sock";
pub(crate) const COPIES: &str = "copies";
pub(crate) const FIXTURE_STATE: &str = "state.tmp";
/// Directory with a marker for each log directory that a node has used.
pub(crate) const FORMATTED: &str = "formatted";
/// Client file for Java: of a user, or of an open cluster with a schema registry.
pub(crate) const CLIENT_FILE: &str = "java.properties";

/// Names of the staging directory while the old content is deleted, and while its entries are moved.
pub(crate) const COMPLETE: &str = "complete.tmp";
pub(crate) const MOVING: &str = "moving.tmp";
/// Name of a log directory while it is deleted.
pub(crate) const TRASH: &str = "deleted.tmp";

/// Entries of the directory `security`.
pub(crate) const AUTHORITY_KEY_FILE: &str = "ca.key";
pub(crate) const TOKEN_KEY_FILE: &str = "token.key";
pub(crate) const DELEGATION_KEY_FILE: &str = "delegation.key";
pub(crate) const USERS: &str = "users";

/// Files in a user's directory: the key, the certificate, and both together for Java.
pub(crate) const KEY: &str = "key.pem";
pub(crate) const CERTIFICATE: &str = "certificate.pem";
pub(crate) const KEYSTORE: &str = "keystore.pem";
pub(crate) const PASSWORD: &str = "password";
pub(crate) const PRINCIPAL: &str = "principal";
/// Client files in a user's directory, besides [`CLIENT_FILE`].
pub(crate) const LIBRDKAFKA_FILE: &str = "librdkafka.properties";
pub(crate) const KCAT_FILE: &str = "kcat.conf";

/// Start of the name of each cluster's authority.
pub(crate) const AUTHORITY_NAME: &str = "kr dev authority";
