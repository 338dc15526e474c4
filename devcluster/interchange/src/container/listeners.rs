//! Listeners of the brokers in a container. Pure functions.
//!
//! Ports are published by number, so each listener must get exactly its port, and further brokers the following ones.

use std::net::{IpAddr, Ipv4Addr};

use kr_devcluster::{MAX_NODES, SecureMode, Spec};
use kr_kafka::image::Vendor;
use kr_kafka::listener::Listener;
use kr_kafka::properties::{PROTOCOL_MAP, Properties};

use crate::error::InterchangeError;
use kr_text::message::{Level, Message};

const LISTENERS: &str = "listeners";
const ADVERTISED: &str = "advertised.listeners";
/// Ports of a broker and of a controller whose listeners are not configured.
const BROKER_PORT: u16 = 9092;
const CONTROLLER_PORT: u16 = 19092;

/// Converts the hosts and ports that brokers had before `listeners`, and applies the defaults of the vendor's image. As in
/// Kafka, `listeners` and `advertised.listeners` override them. `is_derived` is true if the user did not set
/// `listeners`, so that any value of it was derived from `advertised.listeners`.
pub(super) fn apply_older_settings(settings: &mut Properties, vendor: Option<Vendor>, is_derived: bool) {
    let original = settings.clone();
    // The older settings describe only one listener, with the name PLAINTEXT.
    let has_default_name =
        matches!(original.listeners(LISTENERS)[..], [] | [Listener { name: "PLAINTEXT", .. }]);
    if !has_default_name {
        return;
    }

    let host = older_setting(&original, "host.name");
    let port = older_setting(&original, "port");
    let advertised_host = older_setting(&original, "advertised.host.name");
    let advertised_port = older_setting(&original, "advertised.port");

    let has_older_advertised = advertised_host.is_some() || advertised_port.is_some();
    if has_older_advertised && original.get(ADVERTISED).is_none() {
        let bound_port = original.listeners(LISTENERS).first().map(|listener| listener.port.to_string());
        let advertised_port = advertised_port.or(bound_port.as_deref()).or(port);
        settings.set(ADVERTISED, &plaintext_listener(advertised_host.or(host), advertised_port), None);
        settings.remove("advertised.host.name");
        settings.remove("advertised.port");
    }

    let lacks_listeners = original.get(LISTENERS).is_none();
    let must_set_listeners = if matches!(vendor, Some(Vendor::Bitnami | Vendor::Debezium)) {
        // These images have a default listener, which also replaces a derived one.
        lacks_listeners || is_derived
    } else {
        let has_any_address = host.is_some() || port.is_some() || settings.get(ADVERTISED).is_some();
        lacks_listeners && has_any_address
    };
    if must_set_listeners {
        settings.set(LISTENERS, &plaintext_listener(host, port), None);
        if host.is_some() {
            settings.remove("host.name");
        }
        if port.is_some() {
            settings.remove("port");
        }
    }
}

/// Returns a host or a port. A URL is ignored: Kubernetes sets `KAFKA_PORT` to one if a service has the name `kafka`.
fn older_setting<'a>(settings: &'a Properties, key: &str) -> Option<&'a str> {
    settings.get(key).filter(|value| !value.contains("://"))
}

fn plaintext_listener(host: Option<&str>, port: Option<&str>) -> String {
    let port = port.map_or(BROKER_PORT.to_string(), str::to_owned);
    format!("PLAINTEXT://{}:{port}", host.unwrap_or_default())
}

/// Completes the listeners in the settings, and sets the addresses and ports of the cluster unless the options do.
pub(super) fn apply(
    settings: &mut Properties,
    brokers: u32,
    spec: &mut Spec,
    notes: &mut Vec<Message>,
) -> Result<(), InterchangeError> {
    if settings.get(LISTENERS).is_none() {
        set_default_listener(settings, spec.secure);
    }

    let configured = settings.clone();
    if let Some(entry) = configured.list(LISTENERS).into_iter().find(|entry| Listener::parse(entry).is_none())
    {
        let reason = format!("property {LISTENERS}: {entry:?} is not NAME://HOST:PORT");
        return Err(InterchangeError::refused(reason, "correct the value"));
    }

    let controller = configured.get("controller.listener.names").unwrap_or("CONTROLLER");
    let (of_controller, mut of_brokers): (Vec<_>, Vec<_>) =
        configured.listeners(LISTENERS).into_iter().partition(|listener| listener.is_named(controller));
    check_port_ranges(&of_brokers, brokers)?;

    match spec.secure {
        Some(mode) => secure_all(settings, &of_brokers, mode)?,
        // The context of the cluster uses the first listener, and has no credentials. So a PLAINTEXT one moves to the front.
        None => {
            let plaintext = of_brokers
                .iter()
                .position(|listener| configured.protocol(listener.name) == Some("PLAINTEXT"));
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
    set_listen_address(spec, &of_brokers, notes);
    Ok(())
}

/// Sets one listener on the default port, named after its protocol. Unless configured, it is advertised as `localhost`.
fn set_default_listener(settings: &mut Properties, mode: Option<SecureMode>) {
    let name = mode.map_or("PLAINTEXT", |mode| mode.protocol().name());
    settings.set(LISTENERS, &format!("{name}://:{BROKER_PORT}"), None);
    if settings.get(ADVERTISED).is_none() {
        settings.set(ADVERTISED, &format!("{name}://localhost:{BROKER_PORT}"), None);
    }
}

/// Listens on every address if any listener is not local, because the cluster has one address for all listeners.
fn set_listen_address(spec: &mut Spec, listeners: &[Listener<'_>], notes: &mut Vec<Message>) {
    if listeners.iter().all(is_local) {
        return;
    }

    spec.listen = spec.listen.or(Some(Ipv4Addr::UNSPECIFIED.into()));
    for listener in listeners.iter().filter(|listener| is_local(listener)) {
        notes.push(
            Level::Warning.message(format!(
                "listener {} is reachable on every address, like the others",
                listener.name
            )),
        );
    }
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
