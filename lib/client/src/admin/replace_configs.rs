//! Changes single configs on clusters that have only AlterConfigs, which replaces all overrides of a resource.
//!
//! The overrides are read just before, and sent back with the edits. A change that someone else makes in between is lost.

use std::collections::BTreeMap;

use kr_wire::api::ApiKey;

use kafka_protocol::messages::AlterConfigsRequest;
use kafka_protocol::messages::alter_configs_request::{AlterConfigsResource, AlterableConfig};

use super::{
    ConfigEdit, ConfigEntry, ConfigOp, ConfigSource, ConfigTarget, check_code, missing_in_response, wire_text,
};
use crate::Client;
use crate::error::Error;

impl Client {
    /// Reads the overrides of a resource and sends them back with the edits. Fails if that would lose an override whose
    /// value the cluster does not reveal.
    pub(super) async fn replace_configs(
        &self,
        target: &ConfigTarget,
        edits: &[ConfigEdit],
        validate_only: bool,
    ) -> Result<(), Error> {
        let what = format!("change the configs of {target}");
        let current = self.describe_configs(target).await?;
        let overrides = edited(&current, target.own_source(), edits).map_err(|key| Error::Records {
            what: what.clone(),
            reason: format!("this cluster replaces all overrides at once, and does not reveal that of {key}; set or unset it in the same change"),
        })?;

        let (kind, name) = target.resource();
        let config = |(key, value): (&str, String)| {
            AlterableConfig::default().with_name(wire_text(key)).with_value(Some(wire_text(&value)))
        };
        let resource = AlterConfigsResource::default()
            .with_resource_type(kind)
            .with_resource_name(wire_text(&name))
            .with_configs(overrides.into_iter().map(config).collect());
        let build = |_| {
            AlterConfigsRequest::default()
                .with_resources(vec![resource.clone()])
                .with_validate_only(validate_only)
        };

        let answer = self.ask(target.route(), &what, build).await?;
        let response = answer.response.responses.first().ok_or_else(|| missing_in_response(what))?;
        check_code(
            ApiKey::AlterConfigs,
            target.attempt("change the configs of"),
            response.error_code,
            response.error_message.as_ref(),
        )
    }
}

/// Returns all overrides after the edits, or the name of one that would be lost.
fn edited<'a>(
    current: &'a [ConfigEntry],
    own: ConfigSource,
    edits: &'a [ConfigEdit],
) -> Result<BTreeMap<&'a str, String>, &'a str> {
    let is_replaced = |name: &str| {
        edits.iter().any(|edit| edit.name == name && matches!(edit.op, ConfigOp::Set(_) | ConfigOp::Unset))
    };
    // A value without a source may be an override. Sending it back keeps it in either case.
    let may_be_own = |entry: &ConfigEntry| {
        entry.source == own || !entry.source.is_known() && !entry.is_read_only && entry.value.is_some()
    };

    let mut overrides = BTreeMap::new();
    for entry in current.iter().filter(|entry| may_be_own(entry) && !is_replaced(&entry.name)) {
        match &entry.value {
            Some(value) if !entry.is_sensitive => overrides.insert(entry.name.as_str(), value.clone()),
            _ => return Err(&entry.name),
        };
    }

    for edit in edits {
        let inherited = || current.iter().find(|entry| entry.name == edit.name)?.value.clone();
        let before = overrides.remove(edit.name.as_str()).or_else(inherited);
        overrides.extend(edit.op.applied_to(before.as_deref()).map(|after| (edit.name.as_str(), after)));
    }
    Ok(overrides)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entry(name: &str, value: Option<&str>, source: ConfigSource) -> ConfigEntry {
        ConfigEntry {
            name: name.to_owned(),
            value: value.map(str::to_owned),
            source,
            is_sensitive: value.is_none(),
            is_read_only: false,
            synonyms: Vec::new(),
            value_type: None,
            documentation: None,
        }
    }

    #[test]
    fn other_overrides_are_kept_and_defaults_stay_defaults() {
        let own = ConfigSource::Topic;
        let current = [
            entry("kept", Some("1"), own),
            entry("old", Some("2"), own),
            entry("default", Some("3"), ConfigSource::Default),
        ];
        let edits = [ConfigEdit::set("new", "4"), ConfigEdit::unset("old")];

        assert_eq!(
            edited(&current, own, &edits),
            Ok([("kept", "1".to_owned()), ("new", "4".to_owned())].into())
        );
    }

    #[test]
    fn secret_override_must_be_part_of_the_change() {
        let own = ConfigSource::Broker;
        let current = [entry("password", None, own), entry("in.file", None, ConfigSource::Static)];

        assert_eq!(edited(&current, own, &[ConfigEdit::set("threads", "4")]), Err("password"));
        assert!(edited(&current, own, &[ConfigEdit::set("password", "new")]).is_ok());
    }
}
