//! Stand-ins for the nodes of a cluster: its files and its ZooKeeper data, changed so that they run on this machine and
//! know no other.
//!
//! ```text
//!  files, dynamic configs ─► roster ─► allowed ─► addresses ─► logins ─► stores ─► rights ─► files of the stand-ins
//!  the rest of ZooKeeper ─► zookeeper ─► the copy, with the adapted dynamic configs
//! ```
//! Every change is reported as a [`Replacement`]. Faults of the cluster are not repaired, so that Kafka reacts to them.

mod addresses;
mod allowed;
mod certificates;
mod dynamic;
mod logins;
mod node;
mod rights;
mod roster;
mod stores;
mod zookeeper;

use std::collections::BTreeMap;

use kr_client::options::Secret;
use kr_kafka::properties::{Properties, has_placeholder};
use kr_maps::CollectMap;
use kr_migrate::config::effective::ENCODER_SECRET;
use kr_migrate::config::{ConfigOptions, Files, Voter, files};
use kr_migrate::model::Model;
use kr_migrate::secrets::Mask;
use kr_migrate::tree::Tree;

use addresses::{ADMIN_LISTENER, VOTER};
pub(crate) use allowed::reason_to_remove;
use dynamic::{EncoderSecrets, StoredConfig};
pub use node::Replacement;
use node::{ADMIN_USER, Layer, Node, Replacements};
use roster::Roster;
use stores::GeneratedFile;

use crate::error::Error;
use crate::layout::{HOST, Layout};
use crate::processes::Directory;

/// The cluster that is copied.
#[derive(Clone, Copy, Debug)]
pub struct Original<'a> {
    /// Content of ZooKeeper.
    pub tree: &'a Tree,
    /// The cluster that the content describes.
    pub model: &'a Model,
    /// Files of the brokers and of planned controllers; empty for stand-ins with minimal settings.
    pub files: &'a [Properties],
    /// Planned controllers, of which only the ids are used; empty for a proposal.
    pub voters: &'a [Voter],
    /// `password.encoder.secret`, if it was specified apart from the files.
    pub password_secret: Option<&'a Secret>,
    /// Protocol version of brokers whose files have none.
    pub version: &'a str,
}

/// Everything that the stand-ins need to start and to migrate.
pub(crate) struct StandIns {
    /// Copy of ZooKeeper.
    pub(crate) tree: Tree,
    /// The cluster that the copy describes.
    pub(crate) model: Model,
    /// Ids of the brokers that run.
    pub(crate) brokers: Vec<i32>,
    /// Ids of the brokers that have replicas but do not run.
    pub(crate) dead: Vec<i32>,
    /// Files of all phases, as `kr migrate config` creates them.
    pub(crate) phase_files: Files,
    /// Files of the brokers before the migration, generated stores, and [`CLIENT_FILE`].
    pub(crate) other_files: Vec<GeneratedFile>,
    /// Addresses of the brokers for the scripts.
    pub(crate) bootstrap: Vec<String>,
    /// Secret with which the controllers decrypt the passwords of the copy.
    pub(crate) password_secret: Option<Secret>,
    /// Differences from the original.
    pub(crate) replacements: Vec<Replacement>,
}

/// File with the client properties of the scripts.
pub(crate) const CLIENT_FILE: &str = "client.properties";

impl StandIns {
    /// Creates the stand-ins: nodes with the settings of the original ones, adapted so that they run on this machine.
    /// Assigns their ports in the layout.
    pub(crate) fn of(original: &Original<'_>, layout: &mut Layout) -> Result<Self, Error> {
        let has_files = !original.files.is_empty();
        // All generated logins, stores and secrets share this password.
        let password = format!("{:032x}", rand::random::<u128>());
        let mut replacements = Replacements::default();

        let Roster { mut nodes, dead, controllers } =
            Roster::of(original.model, original.files, original.voters, &mut replacements)?;
        let mut dynamic_configs = read_dynamic_configs(original, &mut nodes, &password);
        // The rights depend on the original principals, so read them before the settings change.
        let principals = rights::principals(&nodes, original.files);

        move_to_this_machine(&mut nodes, original.model, &password, layout);
        dynamic_configs.move_to_this_machine(&password);
        let voters = local_voters(&controllers, layout);
        let mut tree = zookeeper::copy(original.tree, original.model, layout, &mut replacements)?;

        // Without files, the nodes have only plaintext listeners, so the scripts need no client properties.
        let mut other_files = vec![(CLIENT_FILE.to_owned(), Vec::new())];
        if has_files {
            other_files = adapt_security(&mut nodes, &mut tree, &password, layout, &mut replacements)?;
            rights::transfer(&mut nodes, &principals, original.model, &mut tree, &mut replacements)?;
            // The user learns of every setting that was changed in a file of theirs.
            nodes.iter().for_each(|node| replacements.add_layer(&node.file));
        }
        write_dynamic_configs(&mut tree, &dynamic_configs, &nodes, &mut replacements)?;

        // The files of the phases are generated from the adapted cluster, as for a real migration.
        let model = Model::read(&tree);
        let node_files: Vec<Properties> = nodes.iter().map(file_of).collect();
        let phase_files = generate_phase_files(original, &node_files, &model, voters, layout)?;
        other_files.extend(node_files.iter().map(|file| (file.name.clone(), file.text())));

        let brokers: Vec<i32> = nodes.iter().filter(|node| !node.is_controller).map(|node| node.id).collect();
        let listener = if has_files { ADMIN_LISTENER } else { "PLAINTEXT" };
        let bootstrap = brokers.iter().map(|id| layout.address(*id, listener)).collect();
        Ok(Self {
            tree,
            model,
            brokers,
            dead,
            phase_files,
            other_files,
            bootstrap,
            password_secret: nodes[0].file.get(ENCODER_SECRET).map(Secret::new),
            replacements: replacements.into_list(),
        })
    }

    /// Writes all files, and the data of ZooKeeper as of transaction `zxid`.
    pub(crate) fn write(&self, directory: &Directory, layout: &Layout, zxid: i64) -> Result<(), Error> {
        directory.write_zookeeper(layout, &self.tree, zxid)?;
        directory.write_phase_files(&self.phase_files)?;
        self.other_files.iter().try_for_each(|(name, content)| directory.write(name, content))
    }

    /// Returns the options of `kr` that select the brokers.
    pub(crate) fn client_options(&self) -> String {
        format!("-b {} --command-config {CLIENT_FILE}", self.bootstrap.join(","))
    }
}

/// Returns the secrets with which a node decrypts passwords, after completing its file.
fn encoder_secrets(node: &mut Node, original: &Original<'_>, generated: &str) -> EncoderSecrets {
    let specified = original.password_secret;
    let is_unknown = node.file.get(ENCODER_SECRET).map_or(original.files.is_empty(), has_placeholder);
    match specified {
        Some(secret) if is_unknown => node.file.set(ENCODER_SECRET, secret.expose(), "the specified secret"),
        None if is_unknown && !original.files.is_empty() => {
            node.file.set(ENCODER_SECRET, generated, "generated: the secret is not available here");
        }
        _ => {}
    }
    let own =
        [ENCODER_SECRET, "password.encoder.old.secret"].into_iter().filter_map(|key| node.file.get(key));
    let mut secrets: Vec<Secret> = own.map(Secret::new).collect();
    if secrets.is_empty() {
        secrets.extend(specified.cloned());
    }
    EncoderSecrets { secrets, is_generated: node.file.get(ENCODER_SECRET) == Some(generated) }
}

/// Content of `/config/brokers`, apart from the settings that the nodes hold.
struct DynamicConfigs {
    /// Data that is needed to write each config back, by path.
    stored: BTreeMap<String, StoredConfig>,
    /// Configs that belong to no node with a file, such as the defaults.
    without_file: Vec<Layer>,
}

impl DynamicConfigs {
    fn move_to_this_machine(&mut self, password: &str) {
        for layer in &mut self.without_file {
            allowed::filter(layer, password);
            addresses::localize_without_file(layer);
            logins::reduce(layer);
        }
    }
}

/// Reads `/config/brokers`. Nodes with a file get their own configs; the other configs are returned. A node whose
/// `password.encoder.secret` is not available gets the `generated` one.
fn read_dynamic_configs(original: &Original<'_>, nodes: &mut [Node], generated: &str) -> DynamicConfigs {
    let secrets: BTreeMap<i32, EncoderSecrets> =
        nodes.iter_mut().map(|node| (node.id, encoder_secrets(node, original, generated))).collect_map();

    let mut stored = BTreeMap::new();
    let mut without_file = Vec::new();
    let first = nodes[0].id;
    for name in original.tree.children("/config/brokers") {
        let path = format!("/config/brokers/{name}");
        let owner = nodes.iter_mut().find(|node| !original.files.is_empty() && node.id.to_string() == name);
        let secrets = &secrets[&owner.as_ref().map_or(first, |node| node.id)];
        let data = original.tree.get(&path).and_then(|node| node.data.as_deref()).unwrap_or_default();
        let Some((layer, config)) = dynamic::read(&path, data, secrets) else { continue };

        stored.insert(path, config);
        match owner {
            Some(node) => node.dynamic = layer,
            None => without_file.push(layer),
        }
    }
    DynamicConfigs { stored, without_file }
}

/// Writes `/config/brokers`. Data that is not a config is emptied, because Kafka may read more of it than `kr` does.
fn write_dynamic_configs(
    tree: &mut Tree,
    DynamicConfigs { stored, without_file }: &DynamicConfigs,
    nodes: &[Node],
    replacements: &mut Replacements,
) -> Result<(), Error> {
    let is_unread = |path: &String| path.starts_with("/config/brokers/") && !stored.contains_key(path);
    let with_data = tree.walk().filter(|(_, node)| node.data.as_ref().is_some_and(|data| !data.is_empty()));
    for path in with_data.map(|(path, _)| path).filter(is_unread).collect::<Vec<_>>() {
        zookeeper::put(tree, &path, "{}")?;
        replacements.add(zookeeper::SOURCE, &path, "emptied: it contains no configs");
    }
    for layer in nodes.iter().map(|node| &node.dynamic).chain(without_file) {
        if let Some(config) = stored.get(&layer.source) {
            zookeeper::put(tree, &layer.source, &config.write(layer))?;
            replacements.add_layer(layer);
        }
    }
    Ok(())
}

/// Keeps only the settings that are allowed here, and gives the nodes addresses and directories on this machine.
fn move_to_this_machine(nodes: &mut [Node], model: &Model, password: &str, layout: &mut Layout) {
    for node in nodes {
        let registration = model.brokers.get(&node.id.to_string()).and_then(|node| node.as_ref().ok());
        node.layers().into_iter().for_each(|layer| allowed::filter(layer, password));
        addresses::localize(node, registration.map_or(&[][..], |broker| &broker.endpoints), layout);
    }
}

fn local_voters(controllers: &[i32], layout: &mut Layout) -> Vec<Voter> {
    let voter = |id: &i32| Voter { id: *id, host: HOST.to_owned(), port: layout.port(*id, VOTER) };
    controllers.iter().map(voter).collect()
}

/// Generates the files of all phases from the files and the model of the stand-ins.
fn generate_phase_files(
    original: &Original<'_>,
    node_files: &[Properties],
    model: &Model,
    voters: Vec<Voter>,
    layout: &Layout,
) -> Result<Files, Error> {
    let options = ConfigOptions {
        controllers: voters,
        directory: Some(format!("{}/controller-{{id}}/data", layout.home)),
        version: original.version.to_owned(),
        model: Some(model),
        password_secret: original.password_secret.cloned(),
        ..ConfigOptions::default()
    };
    files(node_files, &options, &Mask::default()).map_err(|error| Error::Files(error.to_string()))
}

/// Adapts logins and stores, and gives the scripts access to the brokers. Returns the generated files.
fn adapt_security(
    nodes: &mut [Node],
    tree: &mut Tree,
    password: &str,
    layout: &mut Layout,
    replacements: &mut Replacements,
) -> Result<Vec<GeneratedFile>, Error> {
    // Without their plugin, the principals of the nodes have other names, for which no ACLs exist.
    let mut changed =
        nodes.iter().flat_map(|node| node.file.changes.keys().chain(node.dynamic.changes.keys()));
    let replace_all = changed.any(|key| key.ends_with("principal.builder.class"));
    if logins::adapt(nodes, password, replace_all) {
        zookeeper::add_scram_user(tree, password, replacements)?;
    }
    let mut files = stores::adapt(nodes, &layout.home, password, replace_all)?;
    let login = logins::plain_login(ADMIN_USER, password);
    for node in nodes {
        node.add_super_user(&format!("User:{ADMIN_USER}"), "also contains the user of the scripts");
        if !node.is_controller {
            addresses::add_admin_listener(node, &login, layout);
        }
    }
    let client =
        format!("security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config={login}\n");
    files.push((CLIENT_FILE.to_owned(), client.into_bytes()));
    Ok(files)
}

fn file_of(node: &Node) -> Properties {
    let role = if node.is_controller { "controller" } else { "broker" };
    node::properties(&format!("before/{role}-{}.properties", node.id), &node.file.values)
}

#[cfg(test)]
mod tests;
