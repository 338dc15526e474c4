//! Constructors for the rows in the tables of broker keys.

use crate::configs::key::{Key, Kind, Rule, Update};

pub(super) const fn key(
    name: &'static str,
    kind: Kind,
    default: Option<&'static str>,
    update: Update,
    doc: &'static str,
) -> Key {
    Key { name, kind, default, update, synonyms: &[], rule: Rule::Any, has_effect: true, doc }
}

/// Returns a key that is accepted and described but has no effect.
pub(super) const fn inert(
    name: &'static str,
    kind: Kind,
    default: Option<&'static str>,
    update: Update,
    doc: &'static str,
) -> Key {
    Key { has_effect: false, ..key(name, kind, default, update, doc) }
}

pub(super) const fn ruled(key: Key, rule: Rule) -> Key {
    Key { rule, ..key }
}

/// Returns a key that gets its value from other keys if it is not set.
pub(super) const fn with_synonyms(key: Key, synonyms: &'static [&'static str]) -> Key {
    Key { synonyms, ..key }
}
