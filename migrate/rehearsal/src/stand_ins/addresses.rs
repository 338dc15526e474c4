//! Listeners, directories and ZooKeeper of a stand-in: all of them move to this machine.

use kr_kafka::listener::split_name;
use kr_kafka::properties::{has_placeholder, listener_prefix};

use super::node::{ADMIN_USER, Layer, Node};
use crate::layout::{HOST, Layout};

/// Listener that is added to each broker for the commands of the scripts, because the user's credentials are unknown.
pub(super) const ADMIN_LISTENER: &str = "KR_REHEARSAL";
/// Stands for the listener of a controller when its port is assigned.
pub(super) const VOTER: &str = "";
/// Settings with the addresses of listeners.
pub(super) const LISTENER_KEYS: [&str; 2] = ["listeners", "advertised.listeners"];

const PROTOCOL_MAP: &str = "listener.security.protocol.map";
const DEFAULT_PROTOCOL_MAP: &str =
    "PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL";
const OVERRIDES: &str = "max.connections.per.ip.overrides";
const CLEANER_BUFFER: &str = "log.cleaner.dedupe.buffer.size";
/// Size of the buffer of the log cleaner that fits into the heap of a stand-in.
const CLEANER_BUFFER_BYTES: u64 = 16 << 20;
const MOVED: &str = "moved to this machine";

/// Moves a node to this machine. `registered` has the endpoints of its registration, which name its listeners if the
/// file has only a placeholder.
pub(super) fn localize(node: &mut Node, registered: &[String], layout: &mut Layout) {
    let id = node.id;
    if !node.is_controller {
        node.file.remove("controller.listener.names", "the files of the phases set it");
        node.file.values.entry("listeners".to_owned()).or_insert_with(|| "PLAINTEXT://:9092".to_owned());
    }

    let voter_listener =
        node.effective().list("controller.listener.names").first().map(|name| name.to_uppercase());
    for layer in node.layers() {
        for key in LISTENER_KEYS {
            let Some(value) = layer.get(key) else { continue };
            let mut names = listener_names(value);
            if names.is_empty() && has_placeholder(value) {
                names = listener_names(&registered.join(","));
            }
            let listener = |name: &String| {
                let is_voter = voter_listener.as_ref() == Some(&name.to_uppercase());
                format!("{name}://{}", layout.address(id, if is_voter { VOTER } else { name }))
            };
            layer.set(key, &names.iter().map(listener).collect::<Vec<_>>().join(","), MOVED);
        }
        adapt_limits(layer);
    }

    remove_misplaced(&mut node.file, &["listeners", "advertised.listeners", "log.dirs", "zookeeper.connect"]);
    remove_misplaced(&mut node.dynamic, &LISTENER_KEYS);

    move_log_dirs(node, layout);
    node.file.set("zookeeper.connect", &layout.zookeeper(), MOVED);
    node.file.values.entry(CLEANER_BUFFER.to_owned()).or_insert_with(|| CLEANER_BUFFER_BYTES.to_string());
}

/// Puts the log directories of a node into the directory of the rehearsal. A broker keeps their number.
fn move_log_dirs(node: &mut Node, layout: &Layout) {
    let id = node.id;
    let role = if node.is_controller { "controller" } else { "broker" };
    let directory_count = match node.file.get("log.dirs") {
        Some(list) if !node.is_controller => list.split(',').count(),
        _ => 1,
    };
    let suffix = |index: usize| if index == 1 { String::new() } else { format!("-{index}") };
    let directories =
        (1..=directory_count).map(|index| format!("{}/{role}-{id}/data{}", layout.home, suffix(index)));
    node.file.set("log.dirs", &directories.collect::<Vec<_>>().join(","), MOVED);
}

/// Adapts dynamic configs that belong to no file: the defaults, and those of brokers without a file.
pub(super) fn localize_without_file(layer: &mut Layer) {
    adapt_limits(layer);
    remove_misplaced(layer, &[]);
    for key in [PROTOCOL_MAP, "sasl.mechanism.inter.broker.protocol"] {
        layer.remove(key, "no stand-in has these listeners");
    }
}

/// Removes settings with addresses and directories, except the `kept` ones, which were rewritten.
fn remove_misplaced(layer: &mut Layer, kept: &[&str]) {
    let has_address = |key: &str| {
        let is_listener_list = key.ends_with("listeners") && key != "early.start.listeners";
        is_listener_list || key.ends_with("log.dirs") || key.ends_with("zookeeper.connect")
    };
    for key in layer.keys(|key| has_address(key) && !kept.contains(&key)) {
        layer.remove(&key, "it names an address or a directory of the cluster");
    }
}

/// Adapts the limits that depend on the machine.
fn adapt_limits(layer: &mut Layer) {
    for key in layer.keys(|key| key.ends_with(OVERRIDES)) {
        let entries = layer.get(&key).unwrap_or_default().split(',');
        match entries.filter_map(|entry| entry.rsplit_once(':')?.1.trim().parse::<u32>().ok()).max() {
            Some(most) => layer.set(&key, &format!("{HOST}:{most}"), MOVED),
            None => layer.remove(&key, "it contains no limit"),
        }
    }
    if layer.get(CLEANER_BUFFER).and_then(|bytes| bytes.parse().ok()) > Some(CLEANER_BUFFER_BYTES) {
        layer.set(CLEANER_BUFFER, &CLEANER_BUFFER_BYTES.to_string(), "reduced: a stand-in has little memory");
    }
}

/// Returns the names in a list of listeners, whose hosts and ports may be placeholders.
fn listener_names(list: &str) -> Vec<String> {
    let is_name = |name: &&str| name.chars().all(|c| c.is_ascii_alphanumeric() || "_-".contains(c));
    let names = list.split(',').filter_map(|listener| Some(split_name(listener)?.0));
    names.filter(is_name).map(str::to_owned).collect()
}

/// Adds the listener for the commands of the scripts to a broker.
pub(super) fn add_admin_listener(node: &mut Node, login: &str, layout: &mut Layout) {
    let listener = format!("{ADMIN_LISTENER}://{}", layout.address(node.id, ADMIN_LISTENER));
    let protocol = format!("{ADMIN_LISTENER}:SASL_PLAINTEXT");
    node.file.values.entry(PROTOCOL_MAP.to_owned()).or_insert_with(|| DEFAULT_PROTOCOL_MAP.to_owned());
    for layer in node.layers() {
        for (key, entry) in
            [(LISTENER_KEYS[0], &listener), (LISTENER_KEYS[1], &listener), (PROTOCOL_MAP, &protocol)]
        {
            if let Some(list) = layer.values.get_mut(key) {
                *list = format!("{},{entry}", list.trim());
            }
        }
    }
    let prefix = listener_prefix(ADMIN_LISTENER);
    node.file.values.insert(format!("{prefix}sasl.enabled.mechanisms"), "PLAIN".to_owned());
    let change =
        format!("added with listener {ADMIN_LISTENER}, on which the scripts authenticate as {ADMIN_USER}");
    node.file.set(&format!("{prefix}plain.sasl.jaas.config"), login, &change);
}
