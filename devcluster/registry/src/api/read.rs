//! Requests that read subjects, versions and schemas.

use std::collections::BTreeSet;

use kr_registry::api::VersionName;
use serde_json::json;

use super::call::{Call, Decided, Decision};
use super::parse::{formatted, schema_fields, version_fields};
use crate::error::{ApiError, Code};
use crate::state::Version;

/// `GET /subjects`
pub(super) fn subjects(call: &Call<'_>) -> Decided {
    let prefix = call.subject_parameter("subjectPrefix")?;
    let is_selected =
        |subject: &&str| subject.starts_with(prefix) && call.selects(call.state.latest(subject).is_some());
    call.page(call.state.subjects().filter(is_selected))
}

/// `GET /subjects/{subject}/versions`
pub(super) fn versions(call: &Call<'_>) -> Decided {
    let subject = call.subject()?;
    if !call.state.versions(subject).any(|version| version.is_live() || call.selects(false)) {
        return Err(ApiError::subject_not_found(subject));
    }
    let selected = call.state.versions(subject).filter(|version| call.selects(version.is_live()));
    call.page(selected.map(|version| version.record.version))
}

/// `GET /subjects/{subject}/versions/{version}`
pub(super) fn version(call: &Call<'_>) -> Decided {
    Decision::answer(version_fields(call, call.version(call.flag("deleted"))?)?)
}

/// `GET /subjects/{subject}/versions/{version}/schema`
pub(super) fn text_of_version(call: &Call<'_>) -> Decided {
    Ok(Decision { records: Vec::new(), answer: formatted(call, call.version(call.flag("deleted"))?)? })
}

/// `GET /subjects/{subject}/versions/{version}/referencedby`
pub(super) fn referrers(call: &Call<'_>) -> Decided {
    let live = call.state.referrers(call.version(true)?).filter(|other| other.is_live());
    call.page(live.map(|other| other.record.id).collect::<BTreeSet<_>>())
}

/// `GET /schemas`
pub(super) fn schemas(call: &Call<'_>) -> Decided {
    if call.parameter("ruleType").is_some() {
        return Err(ApiError::unsupported("the parameter ruleType"));
    }
    let prefix = call.subject_parameter("subjectPrefix")?;
    let count = if call.flag("latestOnly") { 1 } else { usize::MAX };
    let mut found = Vec::new();
    for subject in call.state.subjects().filter(|subject| subject.starts_with(prefix)) {
        let selected = call.state.versions(subject).filter(|version| call.selects(version.is_live()));
        let newest: Vec<_> = selected.rev().take(count).collect();
        for version in newest.into_iter().rev() {
            found.push(version_fields(call, version)?);
        }
    }
    call.page(found)
}

/// `GET /schemas/ids/{id}`
pub(super) fn by_id(call: &Call<'_>) -> Decided {
    let mut fields = schema_fields(call, with_id(call)?[0])?;
    fields.extend(call.flag("fetchMaxId").then(|| ("maxId".to_owned(), call.state.highest_id().into())));
    Decision::answer(fields)
}

/// `GET /schemas/ids/{id}/schema`
pub(super) fn text_by_id(call: &Call<'_>) -> Decided {
    Ok(Decision { records: Vec::new(), answer: formatted(call, with_id(call)?[0])? })
}

/// `GET /schemas/ids/{id}/subjects`
pub(super) fn subjects_of_id(call: &Call<'_>) -> Decided {
    let selected = with_id(call)?.into_iter().filter(|version| call.selects(version.is_live()));
    call.page(selected.map(|version| &version.record.subject).collect::<BTreeSet<_>>())
}

/// `GET /schemas/ids/{id}/versions`
pub(super) fn versions_of_id(call: &Call<'_>) -> Decided {
    let selected = with_id(call)?.into_iter().filter(|version| call.selects(version.is_live()));
    call.page(
        selected.map(|found| VersionName {
            subject: found.record.subject.clone(),
            version: found.record.version,
        }),
    )
}

/// `GET /schemas/guids/{guid}`
pub(super) fn by_guid(call: &Call<'_>) -> Decided {
    Decision::answer(schema_fields(call, with_guid(call)?[0])?)
}

/// `GET /schemas/guids/{guid}/ids`
pub(super) fn ids_of_guid(call: &Call<'_>) -> Decided {
    let ids: BTreeSet<i32> = with_guid(call)?.iter().map(|version| version.record.id).collect();
    call.page(ids.into_iter().map(|id| json!({ "context": ".", "id": id })))
}

/// Returns the versions with the id in the path; at least one.
fn with_id<'a>(call: &Call<'a>) -> Result<Vec<&'a Version>, ApiError> {
    // The subject selects a context, and there is only one.
    call.subject_parameter("subject")?;
    let id = &call.segments[0];
    let number = id.parse().map_err(|_| Code::UNKNOWN_PATH.because(format!("id {id:?} is not a number")))?;
    at_least_one(call.state.with_id(number), id)
}

/// Returns the versions with the GUID in the path; at least one.
fn with_guid<'a>(call: &Call<'a>) -> Result<Vec<&'a Version>, ApiError> {
    let guid = call.segments[0].to_ascii_lowercase();
    at_least_one(call.state.with_guid(&guid), &guid)
}

fn at_least_one<'a>(versions: Vec<&'a Version>, id: &str) -> Result<Vec<&'a Version>, ApiError> {
    if versions.is_empty() {
        return Err(Code::SCHEMA_NOT_FOUND.because(format!("Schema {id} not found")));
    }
    Ok(versions)
}
