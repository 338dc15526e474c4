//! The workers of Kafka Connect that the context names.

use std::collections::BTreeSet;
use std::time::Duration;

use kr_client::Client;
use kr_client::options::Address;
use kr_client::options::service::Service;
use kr_connect::Connect;
use kr_ops::error::Kind;
use kr_ops::report::Failure;
use kr_ops::topic::connectors::Workers;
use kr_text::shell::{option, word};
use tokio::time::timeout;

use super::Context;
use crate::config::ValueSource;
use crate::error::CliError;

/// Maximum time that a command about connectors waits for the brokers, which it does not depend on.
const BROKER_WAIT: Duration = Duration::from_secs(3);

/// Maximum number of groups of workers whose addresses are suggested.
const SUGGESTIONS_MAX: usize = 3;

impl Context {
    /// Returns the client of the workers, or `None` if none are configured. It does not connect. Cheap to clone.
    pub fn connect(&mut self) -> Result<Option<Connect>, CliError> {
        if self.connections.selected.connect.is_none() && self.config.service_url(Service::Connect).is_some()
        {
            self.connections.selected.connect = Connect::new(&self.service_options(Service::Connect)?)?;
        }
        Ok(self.connections.selected.connect.clone())
    }

    /// Like [`Context::connect`], for a command that goes on if the settings of the workers are unusable.
    pub fn workers(&mut self) -> Workers {
        match self.connect() {
            Ok(Some(connect)) => Workers::Configured(connect),
            Ok(None) => Workers::NotConfigured,
            Err(error) => Workers::Unusable(Box::new(Failure::of_command(&error))),
        }
    }

    /// Like [`Context::connect`], for a command that cannot work without workers.
    pub async fn required_connect(&mut self) -> Result<Connect, CliError> {
        if let Some(connect) = self.connect()? {
            return Ok(connect);
        }
        self.config.check()?;

        let advice = match self.config.context.as_ref().map(|context| &context.value) {
            Some(context) => {
                format!(
                    "use --connect-url URL, or store it with `kr context edit {} --connect-url URL`",
                    word(&context.name)
                )
            }
            None => "use --connect-url URL, or set KR_CONNECT_URL".to_owned(),
        };
        let mut error =
            CliError::new(Kind::Config, "no workers of Kafka Connect are configured").hint(advice);

        if let Some(client) = self.optional_client().await {
            for (group, address) in timeout(BROKER_WAIT, worker_addresses(&client)).await.unwrap_or_default()
            {
                let url = option("--connect-url", &format!("http://{address}"));
                error = error.hint(format!(
                    "a worker of group \"{group}\" advertises {address}; if you trust that address, try {url}"
                ));
            }
        }
        Err(error)
    }

    /// Returns the client of the brokers if the user has selected some, and they answer soon.
    pub async fn optional_client(&mut self) -> Option<Client> {
        if self.config.bootstrap.source == ValueSource::Default {
            return None;
        }
        timeout(BROKER_WAIT, Box::pin(self.client_without_waiting())).await.ok()?.ok()
    }

    /// Returns the id of the workers' Kafka cluster if it is known not to be the selected one.
    pub async fn other_cluster_of(&mut self, connect: &Connect) -> Option<String> {
        let cluster_id = self.optional_client().await?.view().cluster_id.clone();
        connect.worker().await.ok()?.other_cluster(cluster_id.as_deref()).map(str::to_owned)
    }
}

/// Returns groups of workers, each with the address in the default client id of a member, `connect-HOST:PORT`.
async fn worker_addresses(client: &Client) -> BTreeSet<(String, String)> {
    let (groups, _) = client.list_groups().await.unwrap_or_default();
    let mut found = BTreeSet::new();
    for group in groups.into_iter().filter(|group| group.protocol_type == "connect").take(SUGGESTIONS_MAX) {
        let Ok(described) = client.describe_group(&group.id).await else { continue };
        let address = described.members.iter().find_map(|member| {
            let address = member.client_id.strip_prefix("connect-")?;
            if address.contains(':') { address.parse::<Address>().ok() } else { None }
        });
        found.extend(address.map(|address| (group.id, address.to_string())));
    }
    found
}
