//! Names the target of a change, for questions, dry runs, the journal and the terminal UI.
//!
//! A plain context needs only its name. A server that replaces one of the context is named with its address and source.

use std::fmt;

use kr_client::options::Address;
use kr_client::options::secret::redact;
use kr_client::options::service::Service;
use kr_client::safety::Operation;

use super::servers::{is_local, is_on_remote_host_of};
use super::{Config, ValueSource, are_among, dev_login};

/// Server that is not that of a context.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NamedServer {
    /// Kind of the server; `None` for brokers and controllers.
    pub service: Option<Service>,
    /// Addresses without credentials, separated by commas.
    pub address: String,
    /// Source of the address, unless it is obvious because the user has no context that could apply.
    pub source: Option<ValueSource>,
}

impl fmt::Display for NamedServer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(service) = self.service {
            write!(f, "{} ", service.name())?;
        }
        f.write_str(&self.address)?;
        self.source.iter().try_for_each(|source| write!(f, " (from {source})"))
    }
}

/// Target of a change. It is displayed as `in context "prod"` or `at HOST:PORT`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Place {
    /// Context whose settings apply.
    pub context: Option<String>,
    /// Changed servers that are not those of the context.
    pub servers: Vec<NamedServer>,
}

impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let servers: Vec<String> = self.servers.iter().map(ToString::to_string).collect();
        let servers = servers.join(" and ");
        match &self.context {
            Some(name) if servers.is_empty() => write!(f, "in context \"{name}\""),
            Some(name) => write!(f, "at {servers}, with the settings of context \"{name}\""),
            None => write!(f, "at {servers}"),
        }
    }
}

/// Returns the kinds of servers that these operations change. Without operations, these are the brokers.
pub(super) fn changed_servers(operations: &[Operation]) -> impl Iterator<Item = Option<Service>> {
    let is_changed = |service: &Option<Service>| {
        (operations.is_empty() && service.is_none())
            || operations.iter().any(|operation| operation.service() == *service)
    };
    [None].into_iter().chain(Service::ALL.map(Some)).filter(is_changed)
}

impl Config {
    /// Returns the target of a change with these operations.
    pub fn place(&self, operations: &[Operation]) -> Place {
        let servers = changed_servers(operations).filter_map(|service| self.named_server(service));
        let context = self.context_name().filter(|_| self.assumed_context().is_none());
        Place { context: context.map(str::to_owned), servers: servers.collect() }
    }

    /// Returns the brokers or a service, unless they are those of the context or not configured.
    pub fn named_server(&self, service: Option<Service>) -> Option<NamedServer> {
        let (address, source) = match service {
            Some(service) => {
                let url = self.service_url(service).filter(|_| !self.has_service_of_context(service))?;
                (url.value.clone(), url.source.clone())
            }
            None if self.has_brokers_of_context() => return None,
            None if self.controllers.is_empty() => {
                (self.addresses().join(","), self.bootstrap.source.clone())
            }
            None => (self.addresses().join(","), ValueSource::Flag("--bootstrap-controller")),
        };

        let is_out_of_sight = match &source {
            // This file only repeats the services of the selected dev cluster.
            ValueSource::Variable(name) => name != dev_login::VARIABLE,
            source => matches!(source, ValueSource::File(_)),
        };
        let shows_source = self.context.is_some() || (is_out_of_sight && !self.store.contexts.is_empty());
        Some(NamedServer {
            service,
            address: redact(&address).into_owned(),
            source: shows_source.then_some(source),
        })
    }

    /// Returns the addresses to which the command connects first.
    pub fn addresses(&self) -> &[String] {
        if self.controllers.is_empty() { &self.bootstrap.value } else { &self.controllers }
    }

    /// Returns true if a context applies, and the command connects to its brokers.
    pub(super) fn has_brokers_of_context(&self) -> bool {
        let Some(entry) = self.context_name().and_then(|name| self.store.contexts.get(name)) else {
            return false;
        };
        let is_source = matches!(self.bootstrap.source, ValueSource::Context { .. });
        self.controllers.is_empty()
            && (is_source || are_among(&self.bootstrap.value, &entry.bootstrap_servers))
    }

    /// Returns the current context if nothing shows that those of `--bootstrap-controller` are the controllers of its
    /// cluster. Only its safety rules apply then.
    pub fn assumed_context(&self) -> Option<&str> {
        let name = &self.context.as_ref().filter(|context| context.source.is_default())?.value.name;
        let entry = self.store.contexts.get(name).filter(|_| !self.controllers.is_empty())?;
        let dev_state = entry.dev.directory().and_then(|directory| directory.state().ok()?);

        let is_of_dev_cluster = |controller: Address| {
            let has_port =
                dev_state.as_ref().is_some_and(|state| state.ports().any(|port| port == controller.port));
            is_local(&controller.host) && has_port
        };
        let is_own = |controller: &String| {
            is_on_remote_host_of(controller, &self.bootstrap.value)
                || controller.parse().is_ok_and(is_of_dev_cluster)
        };
        (!self.controllers.iter().all(is_own)).then_some(name)
    }
}
