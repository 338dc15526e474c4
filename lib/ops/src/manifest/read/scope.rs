//! Reads the scope of a file.
//!
//! ```yaml
//! scope:
//!   topics: [billing.*]
//!   acls: ["User:billing-*", {topic: billing.*}]
//!   except:
//!     topics: ["*-changelog"]
//! ```

use std::collections::BTreeMap;

use super::field::{Field, Parsed};
use crate::manifest::model::Section;
use crate::manifest::scope::{Scope, Selector};

pub(super) fn scope(scope: &Field<'_>) -> Parsed<Scope> {
    let sections = Section::OF_BROKERS.map(Section::name);
    scope.allow(&[&sections[..], &["except"]].concat())?;
    let excepted =
        scope.optional("except", |except| except.allow(&sections).and_then(|()| selectors(except)))?;
    Ok(Scope { included: selectors(scope)?, excepted: excepted.unwrap_or_default(), ..Scope::default() })
}

fn selectors(mapping: &Field<'_>) -> Parsed<BTreeMap<Section, Vec<Selector>>> {
    mapping.refuse_empty_values()?;
    let mut found = BTreeMap::new();
    for section in Section::OF_BROKERS {
        let Some(list) = mapping.get(section.name()) else { continue };
        if !list.value.as_array().is_some_and(Vec::is_empty) {
            found.insert(section, list.one_or_more(|entry| selector(section, entry))?);
        }
    }
    Ok(found)
}

fn selector(section: Section, entry: &Field<'_>) -> Parsed<Selector> {
    if !entry.value.is_object() {
        return Ok(Selector::of(section, &entry.name()?));
    }
    let fields = Selector::fields(section);
    entry.allow(&fields)?;
    entry.refuse_empty_values()?;
    let mut selector = Selector::default();
    for field in fields {
        match entry.get(field) {
            Some(cluster) if field == "cluster" && cluster.value == "true" => {
                selector = selector.with(field, "*")
            }
            Some(pattern) => selector = selector.with(field, &pattern.name()?),
            None => {}
        }
    }
    if selector.0.is_empty() {
        return Err(entry.error("a pattern is missing").hint("use \"*\" to select everything"));
    }
    Ok(selector)
}
