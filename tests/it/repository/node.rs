//! Checks the structure of `devcluster/node` and `devcluster/coordinator`, which `docs/architecture.md` describes.

use std::collections::{BTreeMap, BTreeSet};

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

/// Maximum number of files of the node that name an API: its row, its handler, and the part that serves it.
const FILES_PER_API: usize = 3;

/// APIs that more files name, because the node also sends them. Lower a number when it shrinks.
const APIS_IN_MORE_FILES: [(&str, usize, &str); 8] = [
    ("AddPartitionsToTxn", 4, "the leader of a partition sends it to verify a transactional write"),
    ("ApiVersions", 5, "each link begins with it, and the login and the observer see it before the table"),
    ("BrokerHeartbeat", 4, "the broker sends it, and the controller watches its connection"),
    ("CreateTopics", 4, "the broker sends it for internal and dead-letter topics"),
    ("Envelope", 4, "the broker sends it, and each response may have to be wrapped in one"),
    ("Fetch", 11, "it has its own types for speed, and followers and voters send it"),
    ("Produce", 10, "it has its own types for speed, and the broker sends it for dead letters"),
    ("WriteTxnMarkers", 4, "the transaction coordinator sends it"),
];

/// Number of APIs from which bare names in one file count as a list. Fewer are usually variants of other enums.
const SHORTEST_LIST: usize = 5;

#[test]
fn api_is_named_in_at_most_three_files() {
    let table = tree::read("lib/wire/src/messages/mod.rs");
    let apis: Vec<Api<'_>> = table.lines().filter_map(Api::parse).collect();
    let mut files: BTreeMap<&str, Vec<String>> = BTreeMap::new();
    for file in tree::files(NODE, &[".rs"]).into_iter().filter(|file| !file.path.ends_with("/tests.rs")) {
        for api in named_apis(cycles::without_tests(&file.text), &apis) {
            files.entry(api).or_default().push(file.path[NODE.len()..].to_owned());
        }
    }
    assert!(files.len() > 80, "only {} APIs were found", files.len());
    let mut faults = Vec::new();
    for (api, files) in files {
        let listed = APIS_IN_MORE_FILES.iter().find(|(name, ..)| *name == api).map(|(_, count, _)| *count);
        if listed.map_or(files.len() > FILES_PER_API, |count| files.len() != count) {
            let limit = listed.unwrap_or(FILES_PER_API);
            faults.push(format!(
                "{api} is in {} files instead of {limit}: {}",
                files.len(),
                files.join(", ")
            ));
        }
    }
    assert!(faults.is_empty(), "{}", faults.join("\n"));
}

#[test]
fn api_is_recognised_by_its_types_its_key_and_in_lists() {
    let lines = ["Vote = 1: vote", "Fetch = 2: fetch", "A = 3: a", "B = 4: b", "C = 5: c"];
    let apis = lines.map(|line| Api::parse(line).expect("a row"));
    for code in
        ["VoteRequest", "m::VoteResponse", "ApiKey::Vote", "ResponseKind::Vote(r)", "vote_request as v"]
    {
        assert_eq!(named_apis(code, &apis), BTreeSet::from(["Vote"]), "{code}");
    }
    for code in
        ["// VoteRequest", "enum Tag { Vote }", "Tag::Vote", "kr_raft::VoteRequest", "vote_request(r)"]
    {
        assert_eq!(named_apis(code, &apis), BTreeSet::new(), "{code}");
    }
    assert_eq!(named_apis("list!(Vote Fetch A B C)", &apis).len(), 5);
}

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

/// Name of an API, and the prefix of its modules in `kr_wire`.
struct Api<'a> {
    name: &'a str,
    module: &'a str,
}

impl<'a> Api<'a> {
    /// Reads a line such as `Vote = 52: vote VoteRequest VoteResponse;`.
    fn parse(line: &'a str) -> Option<Self> {
        let [name, "=", _, module, ..] = line.split_whitespace().collect::<Vec<_>>()[..] else { return None };
        Some(Self { name, module })
    }
}

/// Returns the APIs that code names: by a message type, by a module of such types, by their key, or in a list of names.
fn named_apis<'a>(code: &str, apis: &[Api<'a>]) -> BTreeSet<&'a str> {
    let words = [&["", ""], &cycles::words(code)[..], &[""]].concat();
    let (mut named, mut bare) = (BTreeSet::new(), BTreeSet::new());
    for window in words.windows(4) {
        let (parent, word, next) = ((window[1] == "::").then_some(window[0]), window[2], window[3]);
        for Api { name, module } in apis {
            let is_type =
                matches!(word.strip_prefix(name), Some("Request" | "Response")) && parent != Some("kr_raft");
            let is_module = matches!(word.strip_prefix(module), Some("_request" | "_response"))
                && matches!(next, "::" | "as");
            let is_key = word == *name && matches!(parent, Some("ApiKey" | "RequestKind" | "ResponseKind"));
            if is_type || is_module || is_key {
                named.insert(*name);
            } else if word == *name && parent.is_none() {
                bare.insert(*name);
            }
        }
    }
    if bare.len() >= SHORTEST_LIST {
        named.append(&mut bare);
    }
    named
}
