//! Listeners of the brokers in a container. Pure functions.
//!
//! Ports are published by number, so each listener must get exactly its port, and further brokers the following ones.

use std::net::{IpAddr, Ipv4Addr};

use kr_devcluster::{MAX_NODES, SecureMode, Spec};
use kr_kafka::listener::Listener;
use kr_kafka::properties::{PROTOCOL_MAP, Properties};

use super::variables::Vendor;
use crate::error::InterchangeError;

const LISTENERS: &str = "listeners";
const ADVERTISED: &str = "advertised.listeners";
/// Ports of a broker and of a controller whose listeners are not configured.
const BROKER_PORT: u16 = 9092;
const CONTROLLER_PORT: u16 = 19092;

/// Converts the hosts and ports that brokers had before `listeners`, and applies the defaults of the vendor's image. As in
/// Kafka, `listeners` and `advertised.listeners` override them. `is_derived` is true if only the latter was given.
pub(super) fn apply_older_settings(settings: &mut Properties, vendor: Vendor, is_derived: bool) {
    let given = settings.clone();
    // Kubernetes sets KAFKA_PORT to a URL if a service has the name kafka.
    let value = |key: &str| given.get(key).filter(|value| !value.contains("://"));
    let address = |host: Option<&str>, port: Option<&str>| {
        format!(
            "PLAINTEXT://{}:{}",
            host.unwrap_or_default(),
            port.map_or(BROKER_PORT.to_string(), str::to_owned)
        )
    };

    let host = value("host.name");
    let port = value("port");
    let public_host = value("advertised.host.name");
    let public_port = value("advertised.port");

    // The older settings describe only one listener, with the name PLAINTEXT.
    let has_default_name =
        matches!(given.listeners(LISTENERS)[..], [] | [Listener { name: "PLAINTEXT", .. }]);
    if !has_default_name {
        return;
    }

    if given.get(ADVERTISED).is_none() && public_host.or(public_port).is_some() {
        let bound_port = given.listeners(LISTENERS).first().map(|listener| listener.port.to_string());
        let advertised = address(public_host.or(host), public_port.or(bound_port.as_deref()).or(port));
        settings.set(ADVERTISED, &advertised, None);
        ["advertised.host.name", "advertised.port"].iter().for_each(|key| settings.remove(key));
    }

    let lacks_listeners = given.get(LISTENERS).is_none();
    let has_any_address = host.or(port).or(settings.get(ADVERTISED)).is_some();
    let vendor_has_default = matches!(vendor, Vendor::Bitnami | Vendor::Debezium);
    let uses_vendor_default = vendor_has_default && (is_derived || lacks_listeners);
    if (lacks_listeners && has_any_address) || uses_vendor_default {
        settings.set(LISTENERS, &address(host, port), None);
        ["host.name", "port"].iter().filter(|key| value(key).is_some()).for_each(|key| settings.remove(key));
    }
}

/// Completes the listeners in the settings, and sets the addresses and ports of the cluster unless the options do.
pub(super) fn apply(
    settings: &mut Properties,
    brokers: u32,
    spec: &mut Spec,
    notes: &mut Vec<String>,
) -> Result<(), InterchangeError> {
    if settings.get(LISTENERS).is_none() {
        let name = spec.secure.map_or("PLAINTEXT", |mode| mode.protocol().name());
        settings.set(LISTENERS, &format!("{name}://:{BROKER_PORT}"), None);
        if settings.get(ADVERTISED).is_none() {
            settings.set(ADVERTISED, &format!("{name}://localhost:{BROKER_PORT}"), None);
        }
    }

    let given = settings.clone();
    if let Some(entry) = given.list(LISTENERS).into_iter().find(|entry| Listener::parse(entry).is_none()) {
        let reason = format!("property {LISTENERS}: {entry:?} is not NAME://HOST:PORT");
        return Err(InterchangeError::refused(reason, "correct the value"));
    }

    let controller = given.get("controller.listener.names").unwrap_or("CONTROLLER");
    let (of_controller, mut of_brokers): (Vec<_>, Vec<_>) =
        given.listeners(LISTENERS).into_iter().partition(|listener| listener.is_named(controller));
    check_port_ranges(&of_brokers, brokers)?;

    match spec.secure {
        Some(mode) => secure_all(settings, &of_brokers, mode)?,
        // The context of the cluster uses the first listener, and has no credentials. So a PLAINTEXT one moves to the front.
        None => {
            let plaintext =
                of_brokers.iter().position(|listener| given.protocol(listener.name) == Some("PLAINTEXT"));
            if let Some(index) = plaintext {
                of_brokers[..=index].rotate_right(1);
            }
        }
    }

    let entry = |listener: &Listener<'_>| format!("{}://{}:{}", listener.name, listener.host, listener.port);
    let entries: Vec<String> = of_brokers.iter().chain(&of_controller).map(entry).collect();
    settings.set(LISTENERS, &entries.join(","), None);

    // With `--port 0`, the controllers get any free ports too.
    if spec.port != Some(0) {
        spec.controller_port =
            Some(of_controller.first().map_or_else(|| unused_port(&of_brokers), |listener| listener.port));
    }
    spec.port = spec.port.or(of_brokers.first().map(|listener| listener.port));

    // The cluster has one listen address for all listeners.
    let (local, public): (Vec<&Listener<'_>>, Vec<_>) =
        of_brokers.iter().partition(|listener| is_local(listener));
    if !public.is_empty() {
        spec.listen = spec.listen.or(Some(Ipv4Addr::UNSPECIFIED.into()));
        let warning = |listener: &&Listener<'_>| {
            format!("warning: listener {} is reachable on every address, like the others", listener.name)
        };
        notes.extend(local.iter().map(warning));
    }
    Ok(())
}

/// Returns a port for the first controller that is far from those of the brokers.
fn unused_port(listeners: &[Listener<'_>]) -> u16 {
    let is_far =
        |port: &u16| listeners.iter().all(|listener| u32::from(listener.port.abs_diff(*port)) >= MAX_NODES);
    (CONTROLLER_PORT..u16::MAX).find(is_far).unwrap_or(CONTROLLER_PORT)
}

fn is_local(listener: &Listener<'_>) -> bool {
    listener.host == "localhost" || listener.bare_host().parse().is_ok_and(|ip: IpAddr| ip.is_loopback())
}

/// Refuses listeners whose ports are too close together for this number of brokers.
fn check_port_ranges(listeners: &[Listener<'_>], brokers: u32) -> Result<(), InterchangeError> {
    for listener in listeners.iter().filter(|listener| listener.port != 0) {
        let first = u32::from(listener.port);
        let name = listener.name;
        let following = first + 1..first.saturating_add(brokers);
        if let Some(other) = listeners.iter().find(|other| following.contains(&other.port.into())) {
            let last = following.end - 1;
            return Err(InterchangeError::refused(
                format!(
                    "{brokers} brokers need the ports {first} to {last} for listener {name}, but {} has {}",
                    other.name, other.port
                ),
                "give the listeners ports that are further apart, such as 9092 and 29092",
            ));
        }
    }
    Ok(())
}

/// Gives all listeners the protocol of a mode, whatever their names. The controller then follows the first one.
fn secure_all(
    settings: &mut Properties,
    listeners: &[Listener<'_>],
    mode: SecureMode,
) -> Result<(), InterchangeError> {
    if mode == SecureMode::Plain && listeners.len() > 1 {
        return Err(InterchangeError::refused(
            format!("--secure plain supports one listener, but the brokers have {}", listeners.len()),
            "use --secure scram",
        ));
    }
    let entry = |listener: &Listener<'_>| format!("{}:{}", listener.name, mode.protocol().name());
    settings.set(PROTOCOL_MAP, &listeners.iter().map(entry).collect::<Vec<_>>().join(","), None);
    Ok(())
}
