//! Addresses, credentials and inputs that the commands of a runbook use. Credentials are names of contexts, paths and
//! references, never secrets.

use kr_kafka::listener::Listener;
use kr_kafka::properties::has_placeholder;

use super::Cluster;
use super::machines::{Layout, Machines};
use crate::compose::ComposeProject;
use crate::config::effective::ENCODER_SECRET;
use crate::config::{File, Stage};

/// Options of the command that creates a runbook, as typed. The runbook passes them on.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Access {
    /// Access to the brokers.
    pub brokers: BrokerAccess,
    /// File with the settings for the controller listener.
    pub controller_config: Option<String>,
    /// Access to ZooKeeper.
    pub zookeeper: ZooKeeperAccess,
    /// Reference to `password.encoder.secret`.
    pub encoder_secret: Option<String>,
    /// Folder of `kr migrate prepare`, if the runbook belongs to one.
    pub folder: Option<String>,
    /// Id of the cluster: that of the folder, or else that in ZooKeeper.
    pub cluster_id: Option<String>,
    /// File of waivers.
    pub waivers: Option<String>,
    /// Further words for the checks and gates.
    pub check_options: Vec<String>,
    /// Users, paths and services on the machines.
    pub machines: Machines,
    /// Compose project, if the folder has its files.
    pub compose: Option<ComposeProject>,
}

/// Options for connections to the brokers.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct BrokerAccess {
    /// Name of a context.
    pub context: Option<String>,
    /// File of client properties.
    pub command_config: Option<String>,
    /// Further words, such as `-X KEY=VALUE`.
    pub options: Vec<String>,
    /// Addresses that the credentials are meant for.
    pub bootstrap: Vec<String>,
    /// `security.protocol` of the credentials.
    pub protocol: Option<String>,
}

/// Options for connections to ZooKeeper, named after those of the command line.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ZooKeeperAccess {
    /// Servers and chroot.
    pub servers: Option<String>,
    /// File with `zookeeper.ssl.*`.
    pub config: Option<String>,
    /// JAAS file.
    pub jaas: Option<String>,
    /// Scheme and reference of an identity.
    pub auth: Option<String>,
    /// File of certificate authorities.
    pub tls_ca: Option<String>,
    /// File of the client certificate.
    pub tls_cert: Option<String>,
    /// File of the client key.
    pub tls_key: Option<String>,
}

/// Values of the variables at the top of a script.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Variables {
    /// Servers and chroot of ZooKeeper.
    pub zookeeper: String,
    /// The same as the brokers name them.
    pub zookeeper_of_brokers: String,
    /// Addresses of the controllers, separated by commas.
    pub controllers: String,
    /// Names of the controllers in the same order, separated by spaces.
    pub controller_nodes: String,
    /// Addresses of the brokers, separated by commas.
    pub brokers: String,
    /// Folder with the files of the controllers during the migration.
    pub controller_files: String,
    /// Folder with the files of the brokers in migration mode.
    pub migration_files: String,
    /// Folder with the files of the brokers in KRaft mode.
    pub kraft_files: String,
    /// Folder in which the script keeps the files that it replaces.
    pub replaced_files: String,
    /// Names of the nodes that share a host with another node of the same role, separated by spaces.
    pub colocated_nodes: String,
    /// Users, paths and services on the machines.
    pub layout: Layout,
    /// Options as typed, completed from the generated files.
    pub access: Access,
}

impl Cluster<'_> {
    pub(super) fn variables(&self) -> Variables {
        let broker = self.of(Stage::Migrate).next();
        let configured = broker.and_then(|file| file.properties.get("zookeeper.connect"));
        let zookeeper = self.access.zookeeper.servers.as_deref().or(configured);
        let nodes = self.of(Stage::Controllers).chain(self.of(Stage::Migrate));
        let colocated: Vec<String> = nodes.filter(|file| self.is_colocated(file)).map(super::name).collect();
        Variables {
            replaced_files: format!("{}/replaced", self.directory.trim_end_matches('/')),
            colocated_nodes: colocated.join(" "),
            layout: self.layout(),
            zookeeper: zookeeper.unwrap_or_default().to_owned(),
            zookeeper_of_brokers: configured.unwrap_or_default().to_owned(),
            controllers: self.addresses(Stage::Controllers),
            controller_nodes: self.of(Stage::Controllers).map(super::name).collect::<Vec<_>>().join(" "),
            brokers: self.bootstrap(),
            controller_files: self.folder(Stage::Controllers),
            migration_files: self.folder(Stage::Migrate),
            kraft_files: self.folder(Stage::Kraft),
            access: self.completed_access(),
        }
    }

    /// Returns the options, with the cluster id, and with the file of a controller in place of missing ones. It has
    /// everything that is needed to connect to the other controllers and to ZooKeeper.
    fn completed_access(&self) -> Access {
        let mut access = self.access.clone();
        access.cluster_id = access.cluster_id.or_else(|| self.model?.cluster_id.clone()?.ok());
        let Some(controller) = self.of(Stage::Controllers).next() else { return access };
        let path = self.path(controller);
        let secret = controller.properties.written(ENCODER_SECRET);
        // Servers from the command line were reached without this file, perhaps at a port without TLS.
        let is_usable = match controller.properties.is_true("zookeeper.ssl.client.enable") {
            true => access.zookeeper.servers.is_none(),
            false => secret.is_some(),
        };
        if access.zookeeper.config.is_none() && is_usable {
            access.zookeeper.config = Some(path.clone());
        } else if secret.is_some_and(|secret| !has_placeholder(secret)) {
            access.encoder_secret.get_or_insert_with(|| format!("file:{path}#{ENCODER_SECRET}"));
        }
        access.controller_config.get_or_insert(path);
        access
    }

    /// Returns the addresses of all brokers on the listener that the credentials are meant for.
    fn bootstrap(&self) -> String {
        let given = &self.access.brokers.bootstrap;
        let on_listener = |name: &str| {
            let address = |file| self.listeners(file).into_iter().find(|listener| listener.name == name);
            let addresses = self.of(Stage::Migrate).map(|file| address(file).as_ref().map(host_and_port));
            addresses.collect::<Option<Vec<_>>>().map(|addresses| addresses.join(","))
        };
        match self.client_listener().and_then(on_listener) {
            Some(addresses) => addresses,
            None if given.is_empty() => self.addresses(Stage::Migrate),
            None => given.join(","),
        }
    }

    /// Returns the listener of the given addresses, or without addresses the first with the protocol of the credentials.
    fn client_listener(&self) -> Option<&str> {
        let BrokerAccess { bootstrap, protocol, .. } = &self.access.brokers;
        let published = self.access.compose.as_ref().map_or(&[][..], |project| &project.published);
        let protocol = protocol.as_deref().or((!published.is_empty()).then_some("PLAINTEXT"));
        let fits = |file: &File, listener: &Listener<'_>| match protocol {
            _ if !bootstrap.is_empty() => bootstrap.contains(&host_and_port(listener)),
            _ if !published.is_empty() && !published.contains(&host_and_port(listener)) => false,
            Some(wanted) => {
                file.properties.protocol(listener.name).is_some_and(|own| own.eq_ignore_ascii_case(wanted))
            }
            None => false,
        };
        let all = || {
            self.of(Stage::Migrate)
                .flat_map(|file| self.listeners(file).into_iter().map(move |own| (file, own)))
        };
        // A published listener that needs credentials is better than one that the host cannot reach.
        let reachable =
            || all().find(|(_, own)| bootstrap.is_empty() && published.contains(&host_and_port(own)));
        all().find(|(file, own)| fits(file, own)).or_else(reachable).map(|(_, own)| own.name)
    }

    /// Returns a note if the runbook has no credentials for the listener that it connects to.
    pub(super) fn missing_credentials(&self) -> Option<String> {
        let broker = self.of(Stage::Migrate).next()?;
        let listeners = self.listeners(broker);
        let name = self.client_listener().or(listeners.first().map(|listener| listener.name))?;
        let protocol = broker.properties.protocol(name).filter(|protocol| *protocol != "PLAINTEXT")?;
        let given = &self.access.brokers;
        [&given.protocol, &given.context, &given.command_config].into_iter().all(Option::is_none).then(|| {
            format!(
                "listener {name} uses {protocol}, but no credentials were specified: create this plan with -c CONTEXT \
                 or --command-config FILE, or set CLIENT_CONTEXT or COMMAND_CONFIG when you run the script"
            )
        })
    }
}

fn host_and_port(listener: &Listener<'_>) -> String {
    format!("{}:{}", listener.host, listener.port)
}
