//! Checks the structure of `devcluster/node` and `devcluster/coordinator`, which `docs/architecture.md` describes.

use crate::{cycles, tree};

const NODE: &str = "devcluster/node/src/";
const COORDINATOR: &str = "devcluster/coordinator/src/";

/// Folders of the node, each with the modules that it must not use.
const NODE_LAYERS: [(&str, &[&str]); 11] = [
    ("api/handlers", &["node", "api/dispatch"]),
    ("broker", &["node", "api", "controller"]),
    ("broker/txn", &["broker/driver"]),
    ("broker/group", &["broker/driver", "broker/txn"]),
    ("broker/share", &["broker/driver", "broker/txn", "broker/group"]),
    ("broker/replica", &["broker/driver", "broker/txn", "broker/group", "broker/share"]),
    ("controller", &["node", "api", "broker"]),
    ("quorum", &["node", "api", "broker", "controller"]),
    ("peers", &["node", "api", "broker", "controller"]),
    ("env", &["node", "api", "broker", "controller", "peers", "quorum"]),
    ("network", &["node", "api", "broker", "controller", "peers", "quorum", "env"]),
];

/// Folders of the coordinators, each with the modules that it must not use.
const COORDINATOR_LAYERS: [(&str, &[&str]); 2] = [("txn", &["group", "share"]), ("share", &["group", "txn"])];

#[test]
fn parts_of_the_node_use_only_lower_parts() {
    check_layers(NODE, &NODE_LAYERS);
}

#[test]
fn transaction_and_share_coordinators_are_independent() {
    check_layers(COORDINATOR, &COORDINATOR_LAYERS);
}

#[test]
fn node_has_methods_only_for_its_event_loop_and_the_request_path() {
    assert_eq!(files_with("impl Node {"), ["api/dispatch.rs", "inspect.rs", "node.rs", "start.rs"]);
}

#[test]
fn context_of_a_request_is_built_in_one_file() {
    assert_eq!(files_with("Context { token"), ["network/conns.rs"]);
}

fn check_layers(sources: &str, layers: &[(&str, &[&str])]) {
    let uses = cycles::modules_used_by_each(sources);
    let is_in =
        |module: &[String], folder: &str| format!("{}/", module.join("/")).starts_with(&format!("{folder}/"));
    for (folder, forbidden) in layers {
        let modules: Vec<_> = uses.iter().filter(|(module, _)| is_in(module, folder)).collect();
        assert!(!modules.is_empty(), "{sources}{folder} does not exist");
        for (module, used) in modules {
            let found = used.iter().find(|used| forbidden.iter().any(|folder| is_in(used, folder)));
            assert_eq!(found, None, "{sources}{} uses a higher part", module.join("/"));
        }
    }
}

/// Returns the files of the node that contain a text, ignoring indentation and line breaks within it.
fn files_with(text: &str) -> Vec<String> {
    let words = |text: &str| text.split_whitespace().collect::<Vec<_>>().join(" ");
    let files =
        tree::files(NODE, &[".rs"]).into_iter().filter(|file| words(&file.text).contains(&words(text)));
    let mut paths: Vec<String> = files.map(|file| file.path[NODE.len()..].to_owned()).collect();
    paths.sort();
    paths
}
