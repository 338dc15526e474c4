//! Makes a cluster match cluster files.
//!
//! 1. [`FilePlan`] reads the cluster, and [`crate::manifest::plan`] computes the changes.
//! 2. [`batch`] divides and orders them.
//! 3. [`intent`] describes the batches for [`crate::review`], and the caller asks for confirmation.
//! 4. [`crate::send`] sends them one after the other.
//!
//! [`saved`] keeps a plan in a file between the steps 3 and 4.

mod batch;
mod file_plan;
mod intent;
mod mistakes;
mod new_versions;
pub mod positions;
mod replicas;
pub mod saved;
mod subjects;

use std::collections::BTreeSet;

use kr_text::count::counted;

pub use self::file_plan::FilePlan;
pub use self::intent::StepInputs;
use crate::manifest::plan::{Action, Change, ChangePlan, Difference, OlderVersion};
use crate::manifest::{Object, Section};
use crate::observer::Observer;
use crate::review::row::{ReviewRow, Sign, Subject, describe_value};

/// Tells the user about the objects that only `--prune` deletes.
pub fn note_unpruned(plan: &ChangePlan, observer: &mut dyn Observer) {
    let objects: BTreeSet<Object> = plan.unpruned.iter().map(Change::object).collect();
    if !objects.is_empty() {
        let objects = count_objects(&objects);
        observer.status(format!(
            "on the cluster and in `scope`, but not in the files: {objects}; to delete them, add --prune"
        ));
    }
}

/// Returns a note for each subject whose declared schema is not its latest version.
pub fn notes_of_older_versions(plan: &ChangePlan) -> impl Iterator<Item = String> {
    plan.older_versions.iter().map(|OlderVersion { subject, version, latest }| {
        format!("the schema of \"{subject}\" in the files is its version {version}; version {latest} stays the latest")
    })
}

/// Returns the row of a change that gets no review, with a remark after its values.
pub fn unreviewed_row(change: &Change, remark: Option<&str>) -> ReviewRow {
    let Difference { action, key, before, after } = change.difference();
    let sign = match action {
        Action::Create => Sign::Create,
        Action::Update => Sign::Change,
        Action::Delete => Sign::Delete,
    };

    let values = key.map(|key| describe_value(&key, before.as_deref(), after.as_deref()));
    let parts = Vec::from_iter(values.as_deref().into_iter().chain(remark));
    ReviewRow::new(sign, Subject::from(&change.object()), parts.join(", "))
}

/// Counts objects by section: `2 topics, 1 ACL`.
pub fn count_objects(objects: &BTreeSet<Object>) -> String {
    let nouns = [
        (Section::Topics, "topic"),
        (Section::Acls, "ACL"),
        (Section::Quotas, "quota"),
        (Section::Users, "user"),
        (Section::Schemas, "subject"),
    ];
    let counts =
        nouns.map(|(section, noun)| (objects.iter().filter(|o| o.section() == section).count(), noun));
    let present = counts.into_iter().filter(|(count, _)| *count > 0);
    present.map(|(count, noun)| counted(count, noun)).collect::<Vec<_>>().join(", ")
}
