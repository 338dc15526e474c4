//! Secured clusters (`--secure`): certificates, users, client files and the token endpoint.
//!
//! A mode is only a set of Kafka's own properties with generated files; the nodes know nothing about it. The generated
//! secrets are stored in [`SecurityDir`], never in the state file.

mod authority;
mod broker;
mod certificates;
mod changes;
mod clients;
mod files;
mod tokens;

use std::collections::{BTreeMap, BTreeSet};

use kr_node::{ListenerConfig, Listeners};
use kr_wire::metadata_records::MetadataRecord;

pub use self::authority::{Authority, CertificateSubject, CertifiedKey};
pub(crate) use self::changes::update_plain_users;
pub use self::changes::{add_user, renew_certificate, write_login, write_strimzi_login};
pub use self::clients::{Login, admin_options};
pub use self::files::SecurityDir;
pub(crate) use self::tokens::TokenEndpoint;
use crate::cluster_dir::ClusterDir;
use crate::error::UpError;
use crate::spec::secure_mode::SecureMode;
use crate::spec::secure_properties::{ALLOW_EVERYONE, AUTHORIZER, planned_properties};
use crate::state_file::State;

/// Returns true if every listener of the brokers needs SASL or a client certificate.
pub fn requires_login(state: &State) -> bool {
    let properties = planned_properties(state.secure, &state.properties);
    Listeners::read(&properties).is_ok_and(|all| all.brokers.iter().all(ListenerConfig::requires_login))
}

/// Returns true if the mode lets clients without a certificate use every resource that has no ACLs.
pub fn is_open_without_acls(state: &State) -> bool {
    let properties = planned_properties(state.secure, &state.properties);
    let allows_everyone = properties.get(ALLOW_EVERYONE).is_some_and(|is| is.eq_ignore_ascii_case("true"));
    state.secure.is_some() && allows_everyone && !requires_login(state)
}

/// Settings that all nodes of a cluster get.
#[derive(Debug)]
pub(crate) struct NodeSettings {
    /// Properties of the user, with those of the mode.
    pub(crate) properties: BTreeMap<String, String>,
    /// SCRAM credentials of a new cluster.
    pub(crate) first_records: Vec<MetadataRecord>,
}

/// Creates the missing files of a secured cluster, issues a new certificate for the brokers, and writes the client files
/// with the current ports. An open cluster gets no files.
pub(crate) fn prepare(cluster_dir: &ClusterDir, state: &State) -> Result<NodeSettings, UpError> {
    let mut settings = NodeSettings { properties: state.properties.clone(), first_records: Vec::new() };
    if let Some(mode) = state.secure {
        let dir = SecurityDir::of(cluster_dir);
        certificates::create_authority(&dir, state)?;
        certificates::issue_for_brokers(&dir, state)?;

        let mut names: BTreeSet<String> = dir.users()?.into_keys().collect();
        names.extend(mode.first_users().map(str::to_owned));
        for name in &names {
            let login = Login::create(&dir, state, mode, name)?;
            login.write_files()?;
            if mode == SecureMode::Scram
                && let Some(password) = login.password
                && mode.first_users().contains(&name.as_str())
            {
                let salt: [u8; 16] = rand::random();
                settings.first_records.extend(kr_node::scram_records(name, password.expose(), &salt));
            }
        }
        settings.properties = broker::properties(mode, &dir, &state.properties)?;
    }

    if state.learns_acls {
        settings.properties.insert(AUTHORIZER.to_owned(), kr_client::admin::LEARNING_AUTHORIZER.to_owned());
    }
    Ok(settings)
}
