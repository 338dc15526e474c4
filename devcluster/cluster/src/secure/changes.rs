//! Changes to a secured cluster after its start: more users, and a new certificate for the brokers.
//!
//! The brokers learn of them through Kafka's own APIs, as they would from an operator.

use std::num::NonZeroU32;

use kr_client::admin::{ConfigEdit, ConfigTarget, CredentialChange};
use kr_client::options::Secret;
use kr_client::{Client, ErrorCode};
use kr_kafka::scram::ScramMechanism;
use kr_wire::ids::NodeId;

use super::clients::{Login, admin_options};
use super::files::SecurityDir;
use super::{broker, certificates};
use crate::cluster_dir::ClusterDir;
use crate::error::UpError;
use crate::spec::secure_mode::{ADMIN, ANONYMOUS, CertificateDefect, SecureMode};
use crate::spec::secure_properties::{of_first_listener, plain_property};
use crate::state_file::State;

/// Kafka's default number of iterations.
const SCRAM_ITERATIONS: NonZeroU32 = NonZeroU32::new(4096).expect("the number is not zero");

/// Adds a user to a running cluster. A user that exists keeps its credentials, so a failed call can be repeated.
///
/// # Errors
/// Fails if the cluster is open, a file cannot be written, a broker does not accept the user, or the user has a SCRAM
/// password that no file has.
pub async fn add_user(cluster_dir: &ClusterDir, state: &State, name: &str) -> Result<Login, UpError> {
    let mode = mode(state)?;
    let dir = SecurityDir::of(cluster_dir);
    // PLAIN has one list of all users. The lock lasts until the brokers have it, so that no older list replaces it.
    let _lock = dir.lock().await?;
    let state = &current_state(cluster_dir, state.clone());

    let options = admin_options(cluster_dir, state)?;
    let not_added = |error| failed(format!("add user \"{name}\""), &error);
    let existing = match mode {
        SecureMode::Scram => scram_mechanisms(options.clone(), name).await.map_err(not_added)?,
        _ => Vec::new(),
    };
    if !existing.is_empty() && !dir.password(name).exists() {
        return Err(UpError::OwnPassword { user: name.to_owned() });
    }

    let login = Login::create(&dir, state, mode, name)?;
    login.write_files()?;
    let outcome = match (mode, &login.password) {
        (SecureMode::Plain, _) => {
            let edit = ConfigEdit::set(plain_property(&state.properties), broker::plain_users(&dir)?);
            let brokers = state.nodes.iter().filter(|node| node.roles.is_broker());
            set_config(options, brokers.map(|node| node.id).collect(), edit).await
        }
        // The client files use SCRAM-SHA-512.
        (SecureMode::Scram, Some(password)) if !existing.contains(&ScramMechanism::Sha512) => {
            add_scram_credentials(options, name, password.expose(), &existing).await
        }
        (SecureMode::Scram, Some(password))
            if is_rejected(options.clone(), name, password.expose()).await =>
        {
            return Err(UpError::OwnPassword { user: name.to_owned() });
        }
        _ => Ok(()),
    };
    outcome.map_err(not_added)?;
    Ok(login)
}

/// Gives a new broker the current users of PLAIN. An earlier broker with its id may have left an older list.
pub(crate) async fn update_plain_users(
    cluster_dir: &ClusterDir,
    state: &State,
    broker: i32,
) -> Result<(), UpError> {
    if state.secure != Some(SecureMode::Plain) {
        return Ok(());
    }

    let dir = SecurityDir::of(cluster_dir);
    let _lock = dir.lock().await?;
    let users = broker::plain_users(&dir)?;
    let edit = ConfigEdit::set(plain_property(&state.properties), users);
    let outcome = set_config(admin_options(cluster_dir, state)?, vec![broker], edit).await;
    outcome.map_err(|error| failed(format!("give broker {broker} the users"), &error))
}

/// Writes the credentials and client files of a user without telling the brokers. Returns its password, if the mode has
/// passwords: the given one, or else the one that it has, or a new one.
///
/// # Errors
/// Fails if the cluster is open, or a file cannot be written.
pub fn write_login(
    cluster_dir: &ClusterDir,
    state: &State,
    name: &str,
    password: Option<&Secret>,
) -> Result<Option<Secret>, UpError> {
    let mode = mode(state)?;
    let dir = SecurityDir::of(cluster_dir);
    let _lock = dir.lock_blocking()?;

    if mode.mechanism().is_some()
        && let Some(password) = password
    {
        dir.write_private(&dir.password(name), password.expose())?;
    }
    let login = Login::create(&dir, state, mode, name)?;
    login.write_files()?;
    Ok(login.password)
}

/// Writes the certificate and client files of a user whose principal is `User:CN=NAME`, as in Strimzi. A certificate
/// for `User:NAME` is replaced.
///
/// # Errors
/// Fails if the cluster asks for no certificates, the user is built in, or a file cannot be written.
pub fn write_strimzi_login(cluster_dir: &ClusterDir, state: &State, name: &str) -> Result<Login, UpError> {
    let mode = mode(state)?;
    let dir = SecurityDir::of(cluster_dir);

    let refused = |reason: &str| UpError::Security {
        action: format!("add user \"CN={name}\""),
        reason: reason.to_owned(),
    };
    if mode.mechanism().is_some() {
        return Err(refused("only clusters with --secure mtls or tls accept certificates"));
    }
    if [ADMIN, ANONYMOUS].contains(&name) {
        return Err(refused("the cluster has its own user with this name"));
    }

    let _lock = dir.lock_blocking()?;
    certificates::issue_for_strimzi_user(&dir, state, name)?;
    let login = Login::create(&dir, state, mode, name)?;
    login.write_files()?;
    Ok(login)
}

/// Issues a new certificate and makes these brokers load it. The others load it when they start.
///
/// # Errors
/// Fails if the cluster is open, a file cannot be written, or a broker does not accept the certificate.
pub async fn renew_certificate(
    cluster_dir: &ClusterDir,
    state: State,
    defect: Option<CertificateDefect>,
    brokers: Vec<i32>,
) -> Result<(), UpError> {
    let property = of_first_listener(mode(&state)?, &state.properties, "ssl.keystore.location");
    let dir = SecurityDir::of(cluster_dir);

    let lock = dir.lock().await?;
    let mut state = current_state(cluster_dir, state);
    state.wrong_certificate = defect;
    certificates::issue_for_brokers(&dir, &state)?;
    state.write(cluster_dir.dir()).map_err(|source| UpError::disk("write", cluster_dir.dir(), source))?;
    drop(lock);

    if brokers.is_empty() {
        return Ok(());
    }
    let edit = ConfigEdit::set(property, dir.broker_keystore().display().to_string());
    let outcome = set_config(admin_options(cluster_dir, &state)?, brokers, edit).await;
    outcome.map_err(|error| failed("load the new certificate".to_owned(), &error))
}

/// Reads the state again, because nodes may have been added or removed before the caller got the lock.
fn current_state(cluster_dir: &ClusterDir, earlier: State) -> State {
    cluster_dir.state().ok().flatten().unwrap_or(earlier)
}

fn mode(state: &State) -> Result<SecureMode, UpError> {
    state.secure.ok_or_else(|| UpError::NotSecured { name: state.name.clone() })
}

fn failed(action: String, error: &kr_client::Error) -> UpError {
    UpError::Security { action, reason: error.to_string() }
}

async fn set_config(
    options: kr_client::Options,
    brokers: Vec<i32>,
    edit: ConfigEdit,
) -> Result<(), kr_client::Error> {
    let changes: Vec<_> =
        brokers.into_iter().map(|id| (ConfigTarget::Broker(NodeId(id)), vec![edit.clone()])).collect();
    let results = Client::connect(options).await?.alter_configs(&changes, false).await?;
    results.into_iter().try_for_each(|(_, result)| result)
}

/// Returns the mechanisms for which a user has a credential.
async fn scram_mechanisms(
    options: kr_client::Options,
    name: &str,
) -> Result<Vec<ScramMechanism>, kr_client::Error> {
    let mut users = Client::connect(options).await?.describe_users(Some(&[name.to_owned()])).await?;
    match users.pop().map(|(_, credentials)| credentials).transpose() {
        Ok(credentials) => Ok(credentials.iter().flatten().map(|credential| credential.mechanism).collect()),
        Err(error) if error.code() == Some(ErrorCode::RESOURCE_NOT_FOUND) => Ok(Vec::new()),
        Err(error) => Err(error),
    }
}

/// Returns true if a broker rejects the password of a user.
async fn is_rejected(mut options: kr_client::Options, name: &str, password: &str) -> bool {
    let login = [("sasl.username", name), ("sasl.password", password)];
    login.into_iter().all(|(key, value)| options.set_property(key, value).is_ok())
        && Client::connect(options).await.is_err_and(|error| error.class() == kr_client::ErrorClass::Denied)
}

/// Gives a user a credential for each mechanism except the existing ones.
async fn add_scram_credentials(
    options: kr_client::Options,
    name: &str,
    password: &str,
    existing: &[ScramMechanism],
) -> Result<(), kr_client::Error> {
    let change = |mechanism: ScramMechanism| {
        let salt = rand::random::<[u8; 16]>().to_vec();
        let salted_password = mechanism.salted(password, &salt, SCRAM_ITERATIONS)?;
        let change = CredentialChange::Set { mechanism, iterations: SCRAM_ITERATIONS, salt, salted_password };
        Some((name.to_owned(), change))
    };
    let mechanisms = [ScramMechanism::Sha256, ScramMechanism::Sha512].into_iter();
    let changes: Vec<_> =
        mechanisms.filter(|mechanism| !existing.contains(mechanism)).filter_map(change).collect();
    let results = Client::connect(options).await?.alter_users(&changes).await?;
    results.into_iter().try_for_each(|(_, result)| result)
}
