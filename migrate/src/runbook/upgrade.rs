//! Script and files that change the services of a Compose project before the migration.
//!
//! Each restart has its own version of the operator's file, so that the file describes the containers at any time. The script
//! needs neither ZooKeeper nor the ids of the brokers, which the host often cannot read before these changes.

use std::fmt::Write as _;
use std::sync::Arc;

use kr_kafka::listener::Listener;
use kr_kafka::properties::Properties;
use kr_text::settings_file::ComposeDocument;
use kr_text::shell::posix::word;
use kr_text::shell::quoted;

use super::BrokerAccess;
use super::shell::{ONE_ARGUMENT, upgrade_definitions};
use crate::compose::service_change::ServiceChange;
use crate::deployment::service::{address_on_host, open_port};

/// Step of the script that changes images, volumes, ports and listeners.
pub(super) const SERVICES: &str = "services";
/// Step of the script that raises the protocol version.
pub(super) const PROTOCOL: &str = "protocol";

/// Restarts that the script runs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Upgrade {
    pub(super) document: Arc<ComposeDocument>,
    /// Never empty.
    pub(super) restarts: Vec<Restart>,
    /// Service of each broker, with its listeners.
    pub(super) brokers: Vec<(String, Vec<Endpoint>)>,
    /// Options that `kr migrate prepare` needs afterwards, each after a blank.
    pub(super) next_options: String,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Restart {
    pub step: &'static str,
    pub purpose: &'static str,
    pub change: ServiceChange,
    /// The operator's file from this restart on.
    pub text: String,
}

/// Listener of a broker.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Endpoint {
    pub advertised: String,
    pub protocol: String,
    pub container_port: u16,
    pub address_on_host: Option<String>,
}

impl Endpoint {
    /// Returns the listeners of a service, beginning with the published ones.
    pub(super) fn all_of(broker: &Properties) -> Vec<Self> {
        let endpoint = |listener: Listener<'_>| {
            let service = broker.service()?;
            let container_port = open_port(broker, listener.name)?;
            let host = if listener.is_one_address() { listener.host } else { &service.name };
            Some(Self {
                advertised: format!("{host}:{}", listener.port),
                protocol: broker.protocol(listener.name)?.to_owned(),
                container_port,
                address_on_host: address_on_host(&service.fields, container_port),
            })
        };
        let mut all: Vec<Self> = broker.advertised_listeners().into_iter().filter_map(endpoint).collect();
        all.sort_by_key(|endpoint| endpoint.address_on_host.is_none());
        all
    }
}

impl Upgrade {
    /// Name of the script in the folder.
    pub const SCRIPT: &str = "upgrade.sh";
    /// Directory in the folder with the versions of the operator's file.
    pub const VERSIONS: &str = "upgrade/";

    /// Returns the step of the script that is due.
    pub fn first_step(&self) -> &'static str {
        self.restarts[0].step
    }

    /// Returns the script and the versions of the file, by their name in the folder. `folder` is an absolute path.
    pub fn files(&self, folder: &str, access: &BrokerAccess) -> Vec<(String, String)> {
        let versions = (1..).zip(&self.restarts).map(|(number, restart)| {
            (format!("{}{number}.yml", Self::VERSIONS), self.document.with_own_line_ends(&restart.text))
        });
        versions.chain([(Self::SCRIPT.to_owned(), self.script(folder, access))]).collect()
    }

    /// Returns the list of addresses at which the host reaches the brokers.
    pub fn bootstrap(&self, access: &BrokerAccess) -> String {
        if !access.bootstrap.is_empty() {
            return access.bootstrap.join(",");
        }
        let endpoints = self.fitting_endpoints(access);
        let addresses = endpoints.map(|(_, own)| own.address_on_host.as_deref().unwrap_or(&own.advertised));
        addresses.collect::<Vec<_>>().join(",")
    }

    /// Returns the service of each broker, with the listener that suits the credentials best.
    fn fitting_endpoints(&self, access: &BrokerAccess) -> impl Iterator<Item = (&String, &Endpoint)> {
        let protocol = access.protocol.as_deref().unwrap_or("PLAINTEXT");
        self.brokers.iter().filter_map(move |(service, endpoints)| {
            let fitting = endpoints.iter().min_by_key(|own| !own.protocol.eq_ignore_ascii_case(protocol))?;
            Some((service, fitting))
        })
    }

    fn script(&self, folder: &str, access: &BrokerAccess) -> String {
        let listeners: Vec<String> = self
            .fitting_endpoints(access)
            .map(|(service, own)| format!("{service} {} {}", own.container_port, own.advertised))
            .collect();
        let services: Vec<&str> = self.brokers.iter().map(|(service, _)| service.as_str()).collect();
        let variables = [
            ("PREPARED_FOLDER", folder.to_owned()),
            ("BROKER_SERVICES", services.join(" ")),
            ("BROKER_LISTENERS", listeners.join("\n")),
            ("NEXT_COMMAND", format!("kr migrate prepare {}{}", word(folder), self.next_options)),
        ];

        let mut text = upgrade_definitions(&self.document, &variables, access);
        text.extend(["\n", ONE_ARGUMENT, "begin_step \"${1:-}\"\n"]);
        for (number, Restart { step, purpose, change, .. }) in (1..).zip(&self.restarts) {
            let commands = self.commands(purpose, change).join("\n  ");
            let _ = writeln!(text, "if is_next {step} {number}; then\n  {commands}\nfi");
        }
        text + "end_step\n"
    }

    /// Returns the lines of the script for one restart.
    fn commands(&self, purpose: &str, change: &ServiceChange) -> Vec<String> {
        let call = |function: &str, words: &[&str]| {
            words.iter().fold(function.to_owned(), |line, text| format!("{line} {}", word(text)))
        };
        let image = quoted(change.image.as_deref().unwrap_or_default());
        let volumes = change.new_volumes(&self.document);

        let mut lines = vec![format!("{} {image}", call("begin_change", &[&change.service, purpose]))];
        lines.extend(
            volumes.iter().map(|(data, volume)| call("prepare_copy", &[volume, &data.from, &data.to])),
        );
        lines.push("stop_service".to_owned());
        lines.extend(change.port.is_some().then(|| "require_ports".to_owned()));
        for (data, volume) in &volumes {
            lines.push(call("copy_data", &[volume, &data.from, &data.to, &data.mount, &change.owner]));
        }
        lines.extend(change.required_files.iter().map(|file| call("require_data", &[file])));
        if change.is_reowned {
            lines.extend(
                change.lasting.iter().map(|directory| call("change_owner", &[directory, &change.owner])),
            );
        }
        lines.push("finish_change".to_owned());
        lines
    }
}
