//! Listeners of the brokers in a container. Pure functions.
//!
//! Ports are published by number, so each listener must get exactly its port, and further brokers the following ones.

use std::net::{IpAddr, Ipv4Addr};

use kr_devcluster::{SecureMode, Spec};
use kr_kafka::listener::Listener;
use kr_kafka::properties::{PROTOCOL_MAP, Properties};

use crate::error::InterchangeError;

const LISTENERS: &str = "listeners";
const ADVERTISED: &str = "advertised.listeners";
/// Ports of a broker and of a controller whose listeners are not configured.
const BROKER_PORT: u16 = 9092;
const CONTROLLER_PORT: u16 = 19092;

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
        // The context of the cluster uses the first listener, and has no credentials.
        None => {
            let open =
                of_brokers.iter().position(|listener| given.protocol(listener.name) == Some("PLAINTEXT"));
            of_brokers.get_mut(..=open.unwrap_or(0)).into_iter().for_each(|front| front.rotate_right(1));
        }
    }
    let entry = |listener: &Listener<'_>| format!("{}://{}:{}", listener.name, listener.host, listener.port);
    let entries: Vec<String> = of_brokers.iter().chain(&of_controller).map(entry).collect();
    settings.set(LISTENERS, &entries.join(","), None);

    if spec.port != Some(0) {
        spec.controller_port = Some(of_controller.first().map_or(CONTROLLER_PORT, |listener| listener.port));
    }
    spec.port = spec.port.or(of_brokers.first().map(|listener| listener.port));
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

fn is_local(listener: &Listener<'_>) -> bool {
    listener.host == "localhost" || listener.bare_host().parse().is_ok_and(|ip: IpAddr| ip.is_loopback())
}

/// Refuses listeners whose ports are too close together for this number of brokers.
fn check_port_ranges(listeners: &[Listener<'_>], brokers: u32) -> Result<(), InterchangeError> {
    for listener in listeners.iter().filter(|listener| listener.port != 0) {
        let (first, name) = (u32::from(listener.port), listener.name);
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
