//! Finds stored properties that would override new ones, because Java and librdkafka name one setting differently.

use kr_client::options::properties;
use toml_edit::{Item, TableLike};

use crate::error::CliError;

/// Properties that set the same thing, although they are not aliases.
const RIVALS: [[&str; 2]; 5] = [
    ["sasl.jaas.config", "sasl.username"],
    ["sasl.jaas.config", "sasl.password"],
    ["ssl.truststore.location", "ssl.truststore.certificates"],
    ["ssl.keystore.location", "ssl.keystore.key"],
    ["ssl.certificate.location", "ssl.keystore.certificate.chain"],
];

/// Returns an error if a property in the table of a context would override one of `given`.
pub(super) fn check(name: &str, table: &dyn TableLike, given: &[(String, String)]) -> Result<(), CliError> {
    let Some(stored) = table.get("properties").and_then(Item::as_table_like) else { return Ok(()) };
    let mut winners = Vec::new();
    let mut loser = None;
    for (key, value) in stored.iter().filter(|(key, _)| given.iter().all(|(new, _)| new != key)) {
        let overridden = given.iter().find(|(new, text)| overrides(key, new) && value.as_str() != Some(text));
        if let Some((new, _)) = overridden {
            winners.push(key);
            loser.get_or_insert(new);
        }
    }

    let Some(loser) = loser else { return Ok(()) };
    let message =
        format!("{loser} would have no effect, because context \"{name}\" has {}", winners.join(" and "));
    Err(CliError::usage(message)
        .hint(format!("to replace the old settings, add --unset {}", winners.join(","))))
}

/// Returns true if `stored` replaces the value of `new`. The properties of a context apply in alphabetical order.
fn overrides(stored: &str, new: &str) -> bool {
    let (Some(one), Some(other)) = (properties::find(stored), properties::find(new)) else { return false };
    let is_same = one.name == other.name
        || RIVALS.iter().any(|pair| pair.contains(&one.name) && pair.contains(&other.name));
    // Java has both this and ssl.enabled.protocols.
    is_same && stored > new && stored != "ssl.protocol"
}
