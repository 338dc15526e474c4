//! Finds the mistakes in a plan before it is reviewed: impossible changes, those that the cluster would reject, and names
//! that were probably meant differently.

use crate::manifest::Object;
use crate::manifest::plan::{Action, Change, ChangePlan, Impossible};
use crate::report::Failure;

/// Returns the failures of the changes that cannot be made.
pub fn impossible(plan: &ChangePlan) -> Vec<(Object, Failure)> {
    let failure = |Impossible { change, reason, hint }: &Impossible| {
        let message = format!("cannot {change}: {reason}");
        (change.object(), Failure::new("IMPOSSIBLE_CHANGE", change.object().name(), message).hint(*hint))
    };
    plan.impossible.iter().map(failure).collect()
}

/// Returns a warning for a new object whose name Kafka accepts, but which was probably meant differently.
pub fn unlikely_name(change: &Change) -> Option<String> {
    if change.difference().action != Action::Create {
        return None;
    }

    let object = change.object();
    let user = match &object {
        Object::User(name) => Some(name.as_str()),
        Object::Quota(entity) => entity.0.get("user").and_then(Option::as_deref),
        Object::Topic(_) | Object::Acl(_) => None,
    };
    let advice = match user {
        Some("<default>") => "the default for all users is `user_default: true`",
        Some(name) if name.starts_with("User:") => "only principals in ACLs begin with User:",
        _ if object.name().contains(['“', '”', '‘', '’']) => {
            "typographic quotes are part of the name"
        }
        _ => return None,
    };
    Some(format!("{object}: {advice}"))
}
