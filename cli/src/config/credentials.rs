//! Keeps credentials away from the clusters that they do not belong to.
//!
//! Those of a context belong to its cluster, and to an address that the user puts in its place. Those in variables belong to
//! the cluster that the variables name, or else to the selected one.

use kr_client::options::properties;
use kr_client::options::service::Service;
use kr_text::shell::word;

use super::expected_cluster::dev_cluster_at;
use super::precedence::{BROKER_VARIABLES, CONTEXT_VARIABLE};
use super::servers::{is_on_remote_host_of, overlap};
use super::{Config, ContextEntry, Property, ValueSource, dev_login, split};
use crate::args::GlobalArgs;
use crate::process::environment::Environment;

impl Config {
    /// Removes the properties that are meant for another cluster, and keeps a hint for the failure that may follow.
    pub(super) fn withhold_credentials(&mut self, global: &GlobalArgs, environment: &Environment) {
        if let Some(name) = self.assumed_context() {
            self.withheld_credentials = Some(format!(
                "the settings of the current context \"{name}\" are not used for these controllers; select their context with -c"
            ));
            self.properties.retain(|property| !is_of_context(property));
        }

        if self.overrules_cluster_of_shell(global, environment) {
            self.drop_services_of_shell();
        }

        if global.is_second_cluster
            && !matches!(self.bootstrap.source, ValueSource::Context { .. })
            && !self.has_context_with(&self.bootstrap.value)
        {
            self.withhold(is_of_context);
        }
        if !self.may_use_variables(global, environment) {
            let has_url_variable = |service: &Service| {
                self.properties
                    .iter()
                    .any(|property| property.key == service.url_property() && is_of_shell(property))
            };
            // A variable with the URL of a service says where the credentials for that service belong.
            let named: Vec<Service> = Service::ALL.into_iter().filter(has_url_variable).collect();
            self.withhold(|property| {
                is_of_shell(property)
                    && !named.iter().any(|service| service.has_login_property(&property.key))
            });
        }
    }

    /// Returns the brokers and the context that variables name.
    fn clusters_of_shell(&self, environment: &Environment) -> (Option<Vec<String>>, Option<&ContextEntry>) {
        let brokers = BROKER_VARIABLES.into_iter().find_map(|name| environment.var(name)).map(split);
        (brokers, environment.var(CONTEXT_VARIABLE).and_then(|name| self.store.contexts.get(name)))
    }

    /// Returns true if the command line and the variables name different clusters.
    fn overrules_cluster_of_shell(&self, global: &GlobalArgs, environment: &Environment) -> bool {
        let (of_brokers, context) = self.clusters_of_shell(environment);
        if self.context.is_none() {
            return of_brokers.is_some_and(|servers| !overlap(&servers, &self.bootstrap.value));
        }

        let of_shell = of_brokers.or_else(|| context.map(|entry| entry.bootstrap_servers.clone()));
        global.context.is_some() && of_shell.is_some_and(|servers| !self.has_context_with(&servers))
    }

    /// Removes the services whose URL comes from a variable, with their other variables.
    fn drop_services_of_shell(&mut self) {
        for service in Service::ALL {
            let source = self.service_url(service).map(|url| &url.source);
            if matches!(source, Some(ValueSource::Variable(name)) if name != dev_login::VARIABLE) {
                self.properties.retain(|property| {
                    !is_of_shell(property) || Service::of_property(&property.key) != Some(service)
                });
            }
        }
    }

    /// Returns true if the context that applies has one of these brokers.
    fn has_context_with(&self, servers: &[String]) -> bool {
        let entry = self.context_name().and_then(|name| self.store.contexts.get(name));
        entry.is_some_and(|entry| overlap(&entry.bootstrap_servers, servers))
    }

    /// Returns true if the credentials in variables are meant for the selected brokers or controllers.
    fn may_use_variables(&self, global: &GlobalArgs, environment: &Environment) -> bool {
        let (of_brokers, context) = self.clusters_of_shell(environment);
        // A dev cluster takes no password from variables, so they do not belong to it.
        let of_brokers = of_brokers.filter(|servers| dev_cluster_at(servers, environment).is_none());
        let of_context = context.filter(|entry| !entry.is_dev()).map(|entry| &entry.bootstrap_servers);
        let owners: Vec<&Vec<String>> = of_brokers.iter().chain(of_context).collect();

        if owners.iter().any(|servers| self.connects_to(servers)) {
            return true;
        }
        if global.is_second_cluster {
            return false;
        }

        // An address that replaces those of a named context stands for the cluster of that context.
        let replaces_owner = match global.context {
            Some(_) => owners.iter().any(|servers| self.has_context_with(servers)),
            None => of_brokers.is_none(),
        };
        owners.is_empty() || replaces_owner
    }

    /// Returns true if the command connects to the cluster of these brokers.
    fn connects_to(&self, servers: &[String]) -> bool {
        if self.controllers.is_empty() {
            return overlap(servers, &self.bootstrap.value);
        }
        self.controllers.iter().all(|controller| is_on_remote_host_of(controller, servers))
    }

    /// Removes the credentials among the selected properties.
    fn withhold(&mut self, is_selected: impl Fn(&Property) -> bool) {
        let withheld =
            self.properties.extract_if(.., |property| is_selected(property) && is_credential(property));
        let secrets: Vec<Property> =
            withheld.filter(|property| properties::is_secret(&property.key)).collect();
        if let Some(Property { key, value }) = secrets.first() {
            let (receiver, advice) = match self.context_name().filter(|_| self.has_brokers_of_context()) {
                Some(name) => (
                    format!("context \"{name}\""),
                    format!("`kr context edit {} -X {key}=env:NAME`", word(name)),
                ),
                None => (self.addresses().join(","), "`kr context add`".to_owned()),
            };
            self.withheld_credentials = Some(format!(
                "{key} of {} is not sent to {receiver}, because it may belong to another cluster; store credentials with {advice}",
                value.source
            ));
        }
    }
}

fn is_of_context(property: &Property) -> bool {
    matches!(property.value.source, ValueSource::Context { .. })
}

fn is_of_shell(property: &Property) -> bool {
    matches!(&property.value.source, ValueSource::Variable(name) if name != dev_login::VARIABLE)
}

/// Returns true if a property says who the user is, or that the user authenticates.
fn is_credential(Property { key, value }: &Property) -> bool {
    let selects_sasl = key == "security.protocol" && value.value.to_ascii_uppercase().contains("SASL");
    let is_of_service = Service::ALL.iter().any(|service| service.has_login_property(key));
    selects_sasl
        || is_of_service
        || ["sasl.", "ssl.key", "ssl.certificate."].iter().any(|start| key.starts_with(start))
}
