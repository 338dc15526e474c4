//! Description of a cluster that is ready, as `kr dev up` prints it.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use kr_devcluster::State;
use serde::Deserialize;

use crate::commands::prelude::*;

/// A cluster that is ready.
#[derive(Clone, Debug, JsonSchema, Serialize, Deserialize)]
pub struct ReadyCluster {
    /// Name of the cluster.
    pub name: String,
    /// `cluster.id`
    pub cluster_id: String,
    /// Addresses for clients.
    pub bootstrap_servers: String,
    /// Addresses for clients in containers and on other machines; null if there are none, or if they depend on the
    /// address that the client connects to.
    pub advertised_servers: Option<String>,
    /// URL of the schema registry; null without `--schema-registry`.
    #[serde(default)]
    pub schema_registry_url: Option<String>,
    /// Ids of its nodes.
    pub nodes: Vec<i32>,
    /// Id of the process that runs the cluster.
    pub pid: Option<u32>,
    /// Milliseconds from the start of the command until the cluster was ready.
    pub ready_ms: u64,
    /// True if the cluster was already running.
    pub already_running: bool,
    /// Directory of its state.
    pub data_dir: PathBuf,
    /// The context that points to it.
    pub kr_context: Option<String>,
    /// `tls`, `mtls`, `plain`, `scram` or `oauth`; null without `--secure`.
    pub secure: Option<String>,
    /// Directory with the credentials and client files of each user; empty without `--secure`.
    pub users: BTreeMap<String, PathBuf>,
    /// All ports that it listens on, also those of the controllers, in ascending order.
    #[serde(default)]
    pub ports: BTreeSet<u16>,
}

impl ReadyCluster {
    /// Takes the nodes of a cluster that has changed since its start.
    pub(super) fn update_nodes(&mut self, state: &State) {
        self.bootstrap_servers = state.bootstrap();
        self.advertised_servers = state.advertised_servers();
        self.nodes = state.nodes.iter().map(|node| node.id).collect();
        self.ports = state.ports().collect();
    }
}

impl Item for ReadyCluster {
    const KIND: &'static str = "kr.dev.up/v1";

    fn write(items: &[Self], page: &mut Page) {
        for ready in items {
            if ready.already_running {
                page.line(&format!("cluster \"{}\" is already running", ready.name));
            } else {
                page.line(&format!("cluster \"{}\" is ready after {} ms", ready.name, ready.ready_ms));
            }
            let nodes: Vec<_> = ready.nodes.iter().map(ToString::to_string).collect();
            let ports: Vec<_> = ready.ports.iter().map(ToString::to_string).collect();
            let mut fields = vec![
                ("bootstrap", ready.bootstrap_servers.clone()),
                ("nodes", nodes.join(", ")),
                ("ports", ports.join(", ")),
                ("data", ready.data_dir.display().to_string()),
                ("context", ready.kr_context.clone().unwrap_or_else(|| "-".to_owned())),
            ];
            if let Some(servers) = &ready.advertised_servers {
                fields.insert(1, ("advertised", servers.clone()));
            }
            fields.extend(ready.schema_registry_url.clone().map(|url| ("registry", url)));
            fields.extend(ready.secure.clone().map(|mode| ("secure", mode)));
            fields.extend(ready.users.values().map(|directory| ("user", directory.display().to_string())));
            page.fields(fields);
        }
    }

    fn name(&self) -> String {
        self.name.clone()
    }
}

published!(ReadyCluster, "dev up", "dev import", "dev snapshot restore");
