//! DescribeClientQuotas: quotas in the metadata.
//!
//! versions: 0-1
//! behaviours: filters by exact name, default entity or any name; strict filters exclude entities with other types
//! kips: 546, 612
//! left out: enforcement of `connection_creation_rate`

use kr_metadata::image::QuotaKey;
use kr_wire::error_code::ErrorCode;
use kr_wire::message::{ResponseKind, StrBytes};
use kr_wire::messages::describe_client_quotas_request::ComponentData;
use kr_wire::messages::describe_client_quotas_response::{EntityData, EntryData, ValueData};
use kr_wire::messages::{DescribeClientQuotasRequest, DescribeClientQuotasResponse};

use crate::request::{Answer, Context};
use crate::view::ClusterView;

/// Types of entities that can have quotas.
const ENTITY_TYPES: [&str; 3] = ["user", "client-id", "ip"];

/// `MatchType` of a filter: exact name, default entity, or any name.
const EXACT: i8 = 0;
const DEFAULT: i8 = 1;
const ANY: i8 = 2;

/// Handles DescribeClientQuotas.
pub(crate) fn handle(view: &ClusterView<'_>, _: &Context, request: &DescribeClientQuotasRequest) -> Answer {
    let response = match check(&request.components) {
        Ok(()) => {
            let quotas = view.image.quotas().iter();
            let matching = quotas.filter(|(entity, _)| matches(entity, &request.components, request.strict));
            let entries = matching.map(|(entity, values)| {
                let values = values.iter().map(|(key, value)| {
                    ValueData::default().with_key(StrBytes::from_string(key.clone())).with_value(*value)
                });
                EntryData::default().with_entity(described(entity)).with_values(values.collect())
            });
            DescribeClientQuotasResponse::default()
                .with_error_message(None)
                .with_entries(Some(entries.collect()))
        }
        Err((code, message)) => DescribeClientQuotasResponse::default()
            .with_error_code(code.0)
            .with_error_message(Some(StrBytes::from_string(message)))
            .with_entries(None),
    };
    Answer::now(ResponseKind::DescribeClientQuotas(response))
}

fn check(components: &[ComponentData]) -> Result<(), (ErrorCode, String)> {
    for (index, component) in components.iter().enumerate() {
        let kind = component.entity_type.as_str();
        if !ENTITY_TYPES.contains(&kind) {
            return Err((ErrorCode::UNSUPPORTED_VERSION, format!("Unsupported entity type {kind}")));
        }
        if components[..index].iter().any(|earlier| earlier.entity_type == component.entity_type) {
            let message = format!("Entity type {kind} cannot appear more than once in the filter.");
            return Err((ErrorCode::INVALID_REQUEST, message));
        }
        if !(EXACT..=ANY).contains(&component.match_type)
            || (component.match_type == EXACT) != component._match.is_some()
        {
            let message = format!("the filter for {kind} has a match type that does not fit its name");
            return Err((ErrorCode::INVALID_REQUEST, message));
        }
    }
    Ok(())
}

fn matches(entity: &QuotaKey, components: &[ComponentData], strict: bool) -> bool {
    let fits = |component: &ComponentData| {
        entity.iter().any(|(kind, name)| {
            kind == component.entity_type.as_str()
                && match component.match_type {
                    EXACT => name.as_deref() == component._match.as_deref(),
                    DEFAULT => name.is_none(),
                    _ => true,
                }
        })
    };
    components.iter().all(fits) && (!strict || entity.len() == components.len())
}

fn described(entity: &QuotaKey) -> Vec<EntityData> {
    let part = |(kind, name): &(String, Option<String>)| {
        EntityData::default()
            .with_entity_type(StrBytes::from_string(kind.clone()))
            .with_entity_name(name.clone().map(StrBytes::from_string))
    };
    entity.iter().map(part).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn component(kind: &'static str, match_type: i8, name: Option<&'static str>) -> ComponentData {
        ComponentData::default()
            .with_entity_type(StrBytes::from_static_str(kind))
            .with_match_type(match_type)
            .with_match(name.map(StrBytes::from_static_str))
    }

    #[test]
    fn filters_match_names_defaults_and_anything() {
        let entity = vec![("client-id".to_owned(), None), ("user".to_owned(), Some("bob".to_owned()))];
        let user = |match_type, name| component("user", match_type, name);
        assert!(matches(&entity, &[], false));
        assert!(!matches(&entity, &[], true));
        assert!(matches(&entity, &[user(EXACT, Some("bob"))], false));
        assert!(!matches(&entity, &[user(EXACT, Some("bob"))], true), "it has a client id, too");
        assert!(!matches(&entity, &[user(EXACT, Some("eve"))], false));
        assert!(!matches(&entity, &[user(DEFAULT, None)], false));
        assert!(matches(&entity, &[user(ANY, None), component("client-id", DEFAULT, None)], true));
        assert!(!matches(&entity, &[component("ip", ANY, None)], false));
    }

    #[test]
    fn unusable_filters_are_refused() {
        assert_eq!(
            check(&[component("user", EXACT, Some("bob")), component("client-id", ANY, None)]),
            Ok(())
        );
        for bad in [component("user", EXACT, None), component("user", 3, None), component("group", ANY, None)]
        {
            assert!(check(&[bad]).is_err());
        }
        assert!(check(&[component("user", ANY, None), component("user", DEFAULT, None)]).is_err());
    }
}
