//! Options that describe the machines of the nodes, for the scripts and the example services.

use kr_migrate::runbook::Machines;

use crate::commands::prelude::*;

/// Users, paths and services on the machines. In paths and names, {id} stands for the id of the node.
#[derive(Debug, Default, Args)]
#[command(next_help_heading = "Machines")]
pub struct MachineArgs {
    /// User for ssh [default: as in your ssh configuration]
    #[arg(long, value_name = "USER", value_parser = parse_name, add = Names::FreeText)]
    ssh_user: Option<String>,
    /// User that runs Kafka [default: that of each service; kafka in the example services]
    #[arg(long, value_name = "USER", value_parser = parse_name, add = Names::FreeText)]
    service_user: Option<String>,
    /// Installation of Kafka, with its scripts in bin [default: /opt/kafka]
    #[arg(long, value_name = "PATH", value_parser = parse_path)]
    kafka_home: Option<String>,
    /// Settings file of a broker, needed if its service names none; {id} is replaced by the node id
    /// [default: /etc/kafka/server.properties]
    #[arg(long, value_name = "PATH", value_parser = parse_file)]
    broker_file: Option<String>,
    /// Settings file of a controller [default: controller.properties in /etc/kafka, or beside --broker-file]
    #[arg(long, value_name = "PATH", value_parser = parse_file)]
    controller_file: Option<String>,
    /// Systemd service of a broker; {id} is replaced by the node id [default: kafka]
    #[arg(long, value_name = "NAME", value_parser = parse_service, add = Names::FreeText)]
    broker_service: Option<String>,
    /// Systemd service of a controller [default: kafka-controller]
    #[arg(long, value_name = "NAME", value_parser = parse_service, add = Names::FreeText)]
    controller_service: Option<String>,
}

impl MachineArgs {
    pub(super) fn machines(&self) -> Machines {
        Machines {
            ssh_user: self.ssh_user.clone(),
            service_user: self.service_user.clone(),
            kafka_home: self.kafka_home.clone(),
            broker_file: self.broker_file.clone(),
            controller_file: self.controller_file.clone(),
            broker_service: self.broker_service.clone(),
            controller_service: self.controller_service.clone(),
        }
    }
}

fn parse_name(text: &str) -> Result<String, String> {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || "_-.@{}".contains(c);
    if text.is_empty() || text.starts_with(['-', '.']) || !text.chars().all(is_allowed) {
        return Err("use letters, digits, _, -, . and @".to_owned());
    }
    Ok(text.to_owned())
}

fn parse_service(text: &str) -> Result<String, String> {
    parse_name(text.strip_suffix(".service").unwrap_or(text))
}

fn parse_file(text: &str) -> Result<String, String> {
    if text.ends_with('/') {
        return Err("name the file, not its directory".to_owned());
    }
    parse_path(text)
}

/// Parses a path that needs no quotes in the file of a service.
fn parse_path(text: &str) -> Result<String, String> {
    let is_special = |c: char| c.is_whitespace() || c.is_control() || "\"'\\$%".contains(c);
    if !text.starts_with('/') || text.chars().any(is_special) {
        return Err("use an absolute path on the machines, without blanks, quotes, $ and %".to_owned());
    }
    Ok(text.to_owned())
}
