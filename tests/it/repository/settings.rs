//! Generates `docs/reference/settings.md`, the keys that `kr dev` supports, from the tables of `kr-metadata`.
//!
//! Fails if the page is outdated. `.ci/refresh` rewrites it.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use kr_devcluster::replication_defaults_for;
use kr_kafka::configs::{GROUP_KEYS, Key, TOPIC_KEYS, UNDESCRIBED_BROKER_KEYS, broker_keys};
use kr_node::Profile;

use crate::generated::check_page;
use crate::tree::files;

const PAGE: &str = "docs/reference/settings.md";

const INTRODUCTION: &str = "\
# Settings of the local cluster

All configuration keys of Apache Kafka 4.4 that `kr dev` supports. Keys without an effect are accepted, so that the
configuration of a real cluster can be used unchanged. The test `repository` generates this page from the tables in
`lib/kafka/src/configs`; `UPDATE=1` updates it.
";

#[test]
fn settings_page_is_up_to_date() {
    let mut page = INTRODUCTION.to_owned();
    section(&mut page, "Topics", TOPIC_KEYS.iter().collect());
    section(&mut page, "Groups", GROUP_KEYS.iter().collect());
    section(&mut page, "Brokers", broker_keys().chain(&UNDESCRIBED_BROKER_KEYS).collect());
    check_page(PAGE, &page);
}

fn section(page: &mut String, title: &str, mut keys: Vec<&Key>) {
    keys.sort_by_key(|key| key.name);
    let (active, inert): (Vec<&Key>, Vec<&Key>) = keys.into_iter().partition(|key| key.has_effect);
    write!(page, "\n## {title}\n").expect(WRITES);
    if !active.is_empty() {
        write!(page, "\n| key | default | description |\n|---|---|---|\n").expect(WRITES);
    }
    for key in active {
        let default = default_text(key);
        writeln!(page, "| `{}` | {default} | {} |", key.name, key.doc.replace('|', "\\|")).expect(WRITES);
    }
    if !inert.is_empty() {
        page.push_str("\nAccepted without effect:\n\n");
        let names = Vec::from_iter(inert.iter().map(|key| format!("`{}`", key.name)));
        writeln!(page, "{}.", names.join(",\n")).expect(WRITES);
    }
}

/// Returns the default of a key in `kr dev`, which adapts replication to the number of brokers, and timers to the profile.
fn default_text(key: &Key) -> String {
    let by_broker_count = [1, 2, 3].map(|brokers| replication_defaults_for(brokers).remove(key.name));
    if let [Some(one), Some(two), Some(more)] = by_broker_count {
        return format!("`{more}` (`{two}` with two brokers, `{one}` with one)");
    }

    let default = key.default.filter(|default| !default.is_empty());
    let default = default.map(|default| format!("`{default}`")).unwrap_or_default();
    match Profile::Fast.properties().iter().find(|(name, _)| *name == key.name) {
        Some((_, fast)) => format!("`{fast}` ({default} with `--profile real`)"),
        None => default,
    }
}

#[test]
fn keys_marked_as_without_effect_are_not_read() {
    let keys = TOPIC_KEYS.iter().chain(GROUP_KEYS).chain(broker_keys()).chain(&UNDESCRIBED_BROKER_KEYS);
    let keys = keys.filter(|key| !key.has_effect);
    let names: BTreeSet<&str> = keys.map(|key| key.name).collect();
    let mut read = Vec::new();
    for part in ["coordinator", "log", "node", "server"] {
        for file in files(&format!("devcluster/{part}/src"), &[".rs"]) {
            let code = file.text.split("#[cfg(test)]").next().unwrap_or_default();
            let found = code.split('"').filter(|text| names.contains(text));
            read.extend(found.map(|name| format!("{name} in {}", file.path)));
        }
    }
    assert!(read.is_empty(), "these keys have an effect: {}", read.join(", "));
}

const WRITES: &str = "writing to a string cannot fail";
