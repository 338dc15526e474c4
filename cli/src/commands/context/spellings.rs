//! Finds stored properties that would override new ones, as other names of one setting or as a preferred login.

use kr_client::options::properties;
use kr_client::options::service::Service;
use toml_edit::{Item, TableLike};

use crate::config::import::ImportedContext;
use crate::error::CliError;

/// Returns an error if a property in the table of a context would override one of `given`.
pub(super) fn check(name: &str, table: &dyn TableLike, given: &[(String, String)]) -> Result<(), CliError> {
    let Some(stored) = table.get("properties").and_then(Item::as_table_like) else { return Ok(()) };
    let texts = stored.iter().filter_map(|(key, value)| Some((key, value.as_str()?)));
    let mut all = texts.chain(given.iter().map(|(key, value)| (key.as_str(), value.as_str())));
    let selects_endpoint = all.any(|(key, value)| {
        key.ends_with("bearer.auth.credentials.source") && value.to_ascii_uppercase().contains("OAUTHBEARER")
    });

    let mut winners = Vec::new();
    let mut loser = None;
    for (key, value) in stored.iter().filter(|(key, _)| given.iter().all(|(new, _)| new != key)) {
        let old = value.as_str().unwrap_or_default();
        let is_replaced = given.iter().any(|(new, _)| main_name(new) == main_name(key));
        let overridden = given.iter().find(|(new, text)| {
            let is_new_login = !text.is_empty() && !stored.contains_key(new);
            (overrides(key, new) && value.as_str() != Some(text))
                || (is_new_login && !is_replaced && outranks_login(key, old, new, selects_endpoint))
        });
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

/// Removes the properties of a file that would override those of options, which take precedence.
pub(super) fn remove_overriding(of_file: &mut ImportedContext, of_options: &[(String, String)]) {
    let is_overriding = |key: &str| of_options.iter().any(|(given, _)| overrides(key, given));
    of_file.properties.retain(|(key, _)| !is_overriding(key));
    of_file.secrets.retain(|secret| !is_overriding(&secret.property));
}

/// Returns true if `stored` replaces the value of `new`. The properties of a context apply in alphabetical order.
fn overrides(stored: &str, new: &str) -> bool {
    // Java has both this and ssl.enabled.protocols.
    properties::set_the_same(stored, new) && stored > new && stored != "ssl.protocol"
}

fn main_name(key: &str) -> &str {
    properties::find(key).map_or(key, |property| property.name)
}

/// Returns true if a service prefers the login that `stored` selects with this value to that of `new`.
fn outranks_login(stored: &str, value: &str, new: &str, selects_endpoint: bool) -> bool {
    let Some(service) = Service::of_property(new) else { return false };
    let is = |key: &str, rest: &str| main_name(key) == service.property(rest);
    let value = value.trim().to_ascii_uppercase();
    let is_bearer_source = is(stored, "bearer.auth.credentials.source");
    if is(new, "bearer.auth.token") {
        return is_bearer_source && value.contains("OAUTHBEARER");
    }
    if is(new, "bearer.auth.issuer.endpoint.url") {
        return is(stored, "bearer.auth.token") && !value.is_empty() && !selects_endpoint;
    }

    let is_bearer =
        is_bearer_source || is(stored, "bearer.auth.token") || is(stored, "bearer.auth.issuer.endpoint.url");
    let is_inherited = is(stored, "basic.auth.credentials.source") && value == "SASL_INHERIT";
    let is_separate = is(new, "username") || is(new, "password");
    let is_preferred = is_bearer || is_inherited || (is_separate && is(stored, "basic.auth.user.info"));
    !value.is_empty() && is_preferred && (is_separate || is(new, "basic.auth.user.info"))
}
