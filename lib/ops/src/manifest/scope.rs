//! Scope of a cluster file: the objects that belong to it, even if it does not list them. Only these are ever pruned.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt;

use kr_client::admin::NameScope;
use kr_kafka::acl::PatternType;
use kr_kafka::topic_name;

use crate::manifest::model::{ENTITY_KEYS, Object, RESOURCE_KEYS, Section};
use crate::topic::internal::{application_of, application_patterns};

/// Objects that belong to a file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Scope {
    /// Selectors of each section. A section without an entry has no scope.
    pub included: BTreeMap<Section, Vec<Selector>>,
    /// Selectors of objects that are left alone although they are included.
    pub excepted: BTreeMap<Section, Vec<Selector>>,
    /// Selectors of the objects of Strimzi resources that its operators leave alone.
    pub unmanaged: BTreeMap<Section, Vec<Selector>>,
}

/// Patterns by field, all of which an object must match. `*` in a pattern stands for any text.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Selector(pub BTreeMap<&'static str, String>);

impl Scope {
    /// Returns the scope of all objects.
    pub fn all() -> Self {
        let included = Section::OF_BROKERS.map(|section| (section, vec![Selector::default()]));
        Self { included: included.into(), ..Self::default() }
    }

    /// Adds exceptions for the internal topics of applications, which may create them at any time. A scope that asks for
    /// such topics, as `*-changelog` does, keeps them.
    #[must_use]
    pub fn without_application_topics(mut self) -> Self {
        let included = self.included.get(&Section::Topics).into_iter().flatten();
        let names: Vec<&str> =
            included.map(|selector| selector.0.get("name").map_or("*", String::as_str)).collect();
        if names.iter().any(|name| name.contains('*')) {
            let is_wanted =
                |pattern: &str| names.iter().any(|name| kr_text::wildcard::matches(pattern, name));
            let others = application_patterns().filter(|pattern| !is_wanted(pattern));
            let selectors = others.map(|pattern| Selector::of(Section::Topics, pattern));
            self.excepted.entry(Section::Topics).or_default().extend(selectors);
        }
        self
    }

    /// Returns the names and prefixes of the included topics.
    pub(crate) fn topic_names(&self) -> Vec<NameScope> {
        let selectors = self.included.get(&Section::Topics).into_iter().flatten();
        selectors
            .map(|selector| NameScope::from_wildcard(selector.0.get("name").map_or("*", String::as_str)))
            .collect()
    }

    /// Returns true if the object is included, even if it is excepted.
    pub(crate) fn includes(&self, object: &Object) -> bool {
        any_matches(&self.included, object)
    }

    /// Returns true if the object is included, but an exception leaves it alone.
    pub(crate) fn excepts(&self, object: &Object) -> bool {
        self.includes(object) && any_matches(&self.excepted, object)
    }

    /// Returns true if the object is included and not excepted.
    pub fn contains(&self, object: &Object) -> bool {
        self.includes(object) && !any_matches(&self.excepted, object)
    }

    /// Returns true if the object may be deleted.
    pub fn may_prune(&self, object: &Object) -> bool {
        self.manages(object) && !self.spares(object)
    }

    /// Returns true for the internal topic of an application, unless a selector asks for it, such as its name or `*-changelog`.
    pub(crate) fn spares(&self, object: &Object) -> bool {
        let is_internal = |name: &str| application_of(name).is_some();
        let asks_for_it = |selector: &Selector| {
            selector.0.get("name").is_some_and(|name| is_internal(name)) && selector.matches(object)
        };
        matches!(object, Object::Topic(name) if is_internal(name))
            && !self.included.get(&Section::Topics).into_iter().flatten().any(asks_for_it)
    }

    /// Returns true if the object is in the scope, and belongs neither to Kafka nor to an operator.
    pub(crate) fn manages(&self, object: &Object) -> bool {
        !matches!(object, Object::Topic(name) if topic_name::system_owner(name).is_some())
            && self.contains(object)
            && !any_matches(&self.unmanaged, object)
    }

    /// Adds the scope of another file. The exceptions of each apply to both.
    pub(crate) fn extend(&mut self, other: Self) {
        for (own, other) in [(&mut self.included, other.included), (&mut self.excepted, other.excepted)] {
            other.into_iter().for_each(|(section, more)| own.entry(section).or_default().extend(more));
        }
    }
}

fn any_matches(selectors: &BTreeMap<Section, Vec<Selector>>, object: &Object) -> bool {
    selectors.get(&object.section()).into_iter().flatten().any(|selector| selector.matches(object))
}

impl Selector {
    /// Returns the fields that select objects of a section. A pattern without a field applies to the first.
    pub(crate) fn fields(section: Section) -> Vec<&'static str> {
        match section {
            Section::Topics | Section::Users | Section::Schemas => vec!["name"],
            Section::Acls => std::iter::once("principal").chain(RESOURCE_KEYS.map(|(key, _)| key)).collect(),
            Section::Quotas => ENTITY_KEYS.map(|(key, ..)| key).to_vec(),
        }
    }

    /// Creates the selector of a pattern without a field: a name, a principal, or the user of a quota. `*` alone selects
    /// the whole section.
    pub fn of(section: Section, pattern: &str) -> Self {
        if pattern == "*" { Self::default() } else { Self::default().with(Self::fields(section)[0], pattern) }
    }

    /// Adds a pattern for a field.
    #[must_use]
    pub fn with(mut self, field: &'static str, pattern: &str) -> Self {
        let lacks_type = field == "principal" && pattern != "*" && !pattern.contains(':');
        self.0.insert(field, if lacks_type { format!("User:{pattern}") } else { pattern.to_owned() });
        self
    }

    pub(crate) fn matches(&self, object: &Object) -> bool {
        self.0.iter().all(|(field, pattern)| {
            value_of(object, field).is_some_and(|v| kr_text::wildcard::matches(pattern, &v))
        })
    }
}

impl fmt::Display for Selector {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let patterns: Vec<String> = self.0.values().map(|pattern| format!("\"{pattern}\"")).collect();
        f.write_str(&if patterns.is_empty() { "\"*\"".to_owned() } else { patterns.join(" with ") })
    }
}

/// Returns a field of an object. The name of a prefixed ACL ends with `*`, so that only a pattern that covers all its
/// resources matches. The name of a default entity is empty.
pub(crate) fn value_of<'a>(object: &'a Object, field: &str) -> Option<Cow<'a, str>> {
    match object {
        Object::Topic(name) | Object::User(name) | Object::Subject(name) => Some(name.into()),
        Object::Acl(acl) if field == "principal" => Some(acl.principal.as_str().into()),
        Object::Acl(acl) => {
            let rest = if acl.pattern == PatternType::Prefixed { "*" } else { "" };
            let is_of_type =
                RESOURCE_KEYS.iter().any(|(key, kind)| *key == field && *kind == acl.resource_type);
            is_of_type.then(|| format!("{}{rest}", acl.resource_name).into())
        }
        Object::Quota(entity) => {
            let (.., kind) = ENTITY_KEYS.iter().find(|(key, ..)| *key == field)?;
            Some(entity.0.get(*kind)?.as_deref().unwrap_or_default().into())
        }
    }
}

#[cfg(test)]
mod tests {
    use kr_kafka::acl::{Acl, AclOperation, Permission, ResourceType};

    use super::*;

    #[test]
    fn prefixed_acl_is_selected_only_if_all_its_resources_are() {
        let acl = Object::Acl(Acl {
            resource_type: ResourceType::Topic,
            resource_name: "orders".to_owned(),
            pattern: PatternType::Prefixed,
            principal: "User:a".to_owned(),
            host: "*".to_owned(),
            operation: AclOperation::Read,
            permission: Permission::Allow,
        });
        let selects = |field, pattern| Selector::default().with(field, pattern).matches(&acl);
        assert!(selects("topic", "orders*") && selects("topic", "ord*") && selects("principal", "a"));
        assert!(!selects("topic", "orders") && !selects("topic", "orders.*") && !selects("group", "*"));
    }

    #[test]
    fn state_of_an_application_is_pruned_only_if_the_scope_asks_for_it() {
        let prunes = |pattern: &str, topic: &str| {
            let included = [(Section::Topics, vec![Selector::of(Section::Topics, pattern)])].into();
            Scope { included, ..Scope::default() }.may_prune(&Object::Topic(topic.to_owned()))
        };
        let state = "billing.app-store-changelog";
        assert!(prunes("billing.*", "billing.in") && prunes("*-changelog", state) && prunes(state, state));
        assert!(!prunes("billing.*", state) && !prunes("*", state) && !prunes("shop-*-changelog", state));
    }

    #[test]
    fn reserved_topics_are_never_pruned() {
        assert!(!Scope::all().may_prune(&Object::Topic("__remote_log_metadata".to_owned())));
        assert!(!Scope::all().may_prune(&Object::Topic("_schemas".to_owned())));
    }
}
