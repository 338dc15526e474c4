//! Steps that change a schema registry.

use kr_client::safety::Operation;
use kr_text::count::counted;
use kr_text::list::{comma_separated, first_lines};

use super::row::{ReviewRow, Sign, Subject};
use super::verdict::{Review, Step};
use crate::change::CompatibilityLevel;
use crate::manifest::plan::NewVersion;
use crate::schema_deletion::DeletedSchemas;
use crate::target::Target;

/// Maximum number of lines that show what a new version changes.
const DIFF_LINES_MAX: usize = 60;

pub fn register(subjects: Vec<String>) -> Step {
    let action = format!("register {}", counted(subjects.len(), "schema"));
    Step {
        effects: subjects.iter().map(|subject| format!("{subject} gets a new version")).collect(),
        targets: subjects,
        ..Step::adding(action, Operation::SCHEMA_REGISTER)
    }
}

pub fn add_versions(versions: &[(NewVersion, Option<String>)]) -> Step {
    let mut step =
        Step::adding(format!("register {}", counted(versions.len(), "schema")), Operation::SCHEMA_REGISTER);
    for (NewVersion { subject, latest, format, .. }, diff) in versions {
        let (sign, detail) = match (latest, diff.as_deref()) {
            (None, _) => (Sign::Create, format!("first version, {format}")),
            (Some(latest), Some("")) => {
                (Sign::Change, format!("new version after {latest}, with other references or another order"))
            }
            (Some(latest), _) => (Sign::Change, format!("new version after {latest}")),
        };
        step.rows.push(
            ReviewRow::new(sign, Subject::new("subject", subject), detail)
                .with_target(Target::Named(subject.clone())),
        );
        step.targets.push(subject.clone());

        if let (Some(latest), Some(diff)) = (latest, diff.as_ref().filter(|diff| !diff.is_empty())) {
            let lines = Vec::from_iter(diff.lines().map(str::to_owned));
            let (shown, more) = first_lines(&lines, DIFF_LINES_MAX);
            step.effects.push(format!("--- {subject}@{latest}"));
            step.effects.extend(shown.iter().cloned().chain(more));
        }
    }
    step
}

/// Describes deletions. Beside other steps, whose rows replace the table of the result, they need rows too.
pub fn delete(deleted: &[DeletedSchemas], needs_rows: bool, review: &mut Review) -> Step {
    let row = |DeletedSchemas { target, .. }: &DeletedSchemas| {
        ReviewRow::new(Sign::Delete, Subject::new("schema version", target), "")
            .with_target(Target::Named(target.clone()))
    };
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
        rows: deleted.iter().filter(|_| needs_rows).map(row).collect(),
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
