//! Steps that change a schema registry.

use kr_client::safety::Operation;
use kr_text::count::counted;
use kr_text::list::comma_separated;

use super::row::{ReviewRow, Sign, Subject};
use super::verdict::{Review, Step};
use crate::change::CompatibilityLevel;
use crate::schema_deletion::DeletedSchemas;

pub fn register(subjects: Vec<String>) -> Step {
    let action = format!("register {}", counted(subjects.len(), "schema"));
    Step {
        effects: subjects.iter().map(|subject| format!("{subject} gets a new version")).collect(),
        targets: subjects,
        ..Step::adding(action, Operation::SCHEMA_REGISTER)
    }
}

pub fn delete(deleted: &[DeletedSchemas], review: &mut Review) -> Step {
    let effect = |DeletedSchemas { target, ids, is_permanent, .. }: &DeletedSchemas| {
        let result = match is_permanent {
            true => format!(
                "records with the ids {} become unreadable, unless another subject has them",
                comma_separated(ids)
            ),
            false => "records stay readable, but producers no longer find the schemas".to_owned(),
        };
        format!("{target}: {}; {result}", counted(ids.len(), "version"))
    };
    let versions = counted(deleted.iter().map(|schemas| schemas.ids.len()).sum::<usize>(), "schema version");
    let how = if deleted.iter().any(|schemas| schemas.is_permanent) { "permanently " } else { "" };
    Step {
        effects: deleted.iter().map(effect).collect(),
        targets: deleted.iter().map(|schemas| schemas.target.clone()).collect(),
        ..Step::new(format!("{how}delete {versions}"), Operation::SCHEMA_DELETE)
    }
    .requested(review)
}

pub fn set_compatibility(levels: &[CompatibilityLevel]) -> Step {
    let changing = || levels.iter().filter(|level| level.before != level.after);
    let row = |CompatibilityLevel { target, before, after, .. }: &CompatibilityLevel| {
        let [from, to] = [before, after].map(|level| level.as_deref().unwrap_or("the default"));
        ReviewRow::new(Sign::Change, Subject::new("compatibility level", target), format!("{from} -> {to}"))
    };
    Step {
        rows: changing().map(row).collect(),
        targets: changing().map(|level| level.target.clone()).collect(),
        ..Step::new("change a compatibility level".to_owned(), Operation::SCHEMA_COMPATIBILITY)
    }
}
