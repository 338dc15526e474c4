//! Rules for a change of settings at runtime, which is how a KRaft node receives its dynamic configs at every start
//! (Kafka: `validateReconfiguration` of each reconfigurable part).

use std::collections::BTreeSet;

use kr_kafka::configs::Update;
use kr_kafka::properties::{PROTOCOL_MAP, Properties, keys, listener_prefix};

use super::dynamic::{DynamicConfig, LISTENER_LIMITS, is_store_setting};
use super::startup::uses_tls;
use super::{Violation, is_same, number};

const IO_THREADS: &str = "num.io.threads";
/// Pools that Kafka validates together whenever it resizes one of them.
const POOLS: [&str; 4] =
    [IO_THREADS, "num.replica.fetchers", "num.recovery.threads.per.data.dir", "background.threads"];

/// Returns the reasons why a KRaft node that started with `old` does not change to `new`.
pub(super) fn violations(old: &Properties, new: &Properties, dynamic: &DynamicConfig) -> Vec<Violation> {
    let mut found = thread_pools(old, new);
    if old.is_broker() {
        found.extend(listeners(old, new));
        found.extend(fixed_listener_settings(old, new, dynamic));
        found.extend(local_retention(old, new));
    }
    found
}

fn thread_pools(old: &Properties, new: &Properties) -> Vec<Violation> {
    let mut pairs: Vec<(String, String)> = Vec::new();
    let both = |key: &str| (key.to_owned(), key.to_owned());
    // A controller only resizes its pool of request handlers.
    if old.is_broker() || new.get(IO_THREADS) != old.get(IO_THREADS) {
        pairs.extend(POOLS.map(both));
    }
    if old.is_broker() && old.get("log.cleaner.enable").is_none_or(|value| value != "false") {
        pairs.push(both("log.cleaner.threads"));
    }
    for listener in old.bound_listeners() {
        let key = |node: &Properties| node.listener_key(listener.name, "num.network.threads");
        pairs.push((key(old), key(new)));
    }
    pairs.dedup();

    let resized = pairs.into_iter().filter_map(|(old_key, key)| {
        let from = number(old, &old_key)?;
        let to = number(new, &key)?;
        let why = format!("is {to}, but the node starts with {from} and can at most halve or double it");
        (to < from / 2 || to > from.saturating_mul(2)).then(|| Violation::of(key, why))
    });
    resized.collect()
}

/// Returns the changes of listeners that KRaft rejects at runtime: other advertised addresses, another security
/// protocol, and a keystore or truststore that is new.
fn listeners(old: &Properties, new: &Properties) -> Vec<Violation> {
    let mut found = Vec::from_iter(changed_addresses(old, new));
    for listener in kept_listeners(old, new) {
        if let (Some(before), Some(after)) = (old.protocol(listener), new.protocol(listener))
            && before != after
        {
            found.push(Violation::of(PROTOCOL_MAP, format!("changes {listener} from {before} to {after}")));
        }

        // A store is either a file or PEM text.
        for store_keys in [
            ["ssl.keystore.location", "ssl.keystore.key"],
            ["ssl.truststore.location", "ssl.truststore.certificates"],
        ] {
            let configured_key = |node: &Properties| {
                store_keys.into_iter().find(|key| node.listener_setting(listener, key).is_some())
            };
            if uses_tls(old, listener)
                && configured_key(old).is_none()
                && let Some(key) = configured_key(new)
            {
                let why = "adds a store to a listener that starts without one";
                found.push(Violation::of(new.listener_key(listener, key), why));
            }
        }
    }
    found
}

/// Describes a change of the advertised addresses, unless a placeholder hides them.
fn changed_addresses(old: &Properties, new: &Properties) -> Option<Violation> {
    let address_key = |node: &Properties| {
        if node.get("advertised.listeners").is_some() { "advertised.listeners" } else { "listeners" }
    };
    let advertised = |node: &Properties| -> BTreeSet<String> {
        let listeners = node.advertised_listeners().into_iter();
        listeners
            .map(|listener| format!("{}://{}:{}", listener.name.to_uppercase(), listener.host, listener.port))
            .collect()
    };

    let before = advertised(old);
    let after = advertised(new);
    if before == after || old.is_unresolved(address_key(old)) || new.is_unresolved(address_key(new)) {
        return None;
    }

    let only_in =
        |one: &BTreeSet<String>, other| one.difference(other).cloned().collect::<Vec<_>>().join(",");
    let added = only_in(&after, &before);
    let why = if added.is_empty() {
        format!("removes {}", only_in(&before, &after))
    } else {
        format!("advertises {added}")
    };
    Some(Violation::of(address_key(new), format!("{why}, which KRaft allows only in the file")))
}

/// Returns the names of the listeners that both settings have.
pub(super) fn kept_listeners<'a>(old: &'a Properties, new: &Properties) -> Vec<&'a str> {
    let after = new.bound_listeners();
    let names = old.bound_listeners().into_iter().map(|listener| listener.name);
    names.filter(|name| after.iter().any(|listener| listener.is_named(name))).collect()
}

/// Kafka compares the settings with a listener prefix with the file only if a setting for all listeners changes too.
fn fixed_listener_settings(old: &Properties, new: &Properties, dynamic: &DynamicConfig) -> Vec<Violation> {
    let differs = |key: &str| is_same(old.get(key), new.get(key)) == Some(false);
    let is_general = |key: &str| {
        LISTENER_LIMITS.contains(&key)
            || keys::find(key).is_some_and(|found| found.update == Update::PerBroker)
    };
    let Some(general) = dynamic.entries().map(|(key, _)| key).find(|key| is_general(key) && differs(key))
    else {
        return Vec::new();
    };
    let prefixes: Vec<String> = kept_listeners(old, new).into_iter().map(listener_prefix).collect();
    let is_fixed = |key: &str| {
        let rest = prefixes.iter().find_map(|prefix| key.strip_prefix(prefix));
        rest.is_some_and(|rest| !is_store_setting(rest) && !LISTENER_LIMITS.contains(&rest))
    };
    let fixed = dynamic.entries().map(|(key, _)| key).filter(|key| is_fixed(key) && differs(key));
    fixed.map(|key| Violation::of(key, format!("differs from the file, and so does {general}"))).collect()
}

fn local_retention(old: &Properties, new: &Properties) -> Vec<Violation> {
    const UNLIMITED: i64 = -1;
    let pairs = [
        ("log.local.retention.ms", "log.retention.ms"),
        ("log.local.retention.bytes", "log.retention.bytes"),
    ];
    let longer = pairs.into_iter().filter_map(|(local, total)| {
        let is_changed = old.get(local) != new.get(local) || old.get(total) != new.get(total);
        let kept = number(new, local)?;
        let limit = number(new, total)?;
        (is_changed && limit > UNLIMITED && (kept == UNLIMITED || kept > limit))
            .then(|| Violation::of(local, format!("is greater than {total}")))
    });
    longer.collect()
}
