//! Requests that delete versions and subjects: softly at first, and then permanently.

use super::call::{Call, Decided, Decision};
use crate::error::{ApiError, Code};
use crate::record::{Record, SchemaRecord};
use crate::state::{State, Version};

/// `DELETE /subjects/{subject}/versions/{version}`
pub(super) fn version(call: &Call<'_>) -> Decided {
    let state = call.state;
    let version = call.version(true)?;
    let is_permanent = call.flag("permanent");
    let subject = version.record.subject.as_str();
    let number = version.record.version;

    let name = format!("Subject '{subject}' Version {number}");
    if !is_permanent && !version.is_live() {
        return Err(already_deleted(Code::VERSION_SOFT_DELETED, &name));
    }
    call.require_writable(Some(subject))?;
    require_unreferenced(state, &[version], is_permanent)?;
    if is_permanent && version.is_live() {
        return Err(not_yet_deleted(Code::VERSION_NOT_SOFT_DELETED, &name));
    }

    if is_permanent {
        return Decision::change(vec![version.removal()], number);
    }
    let mut records =
        vec![Record::Schema(Box::new(SchemaRecord { is_deleted: true, ..version.record.clone() }))];
    if state.versions(subject).filter(|other| other.is_live()).count() == 1 {
        records.extend(without_settings(state, subject));
    }
    Decision::change(records, number)
}

/// `DELETE /subjects/{subject}`
pub(super) fn subject(call: &Call<'_>) -> Decided {
    let state = call.state;
    let subject = call.subject()?;
    let is_permanent = call.flag("permanent");
    if state.versions(subject).next().is_none() {
        return Err(ApiError::subject_not_found(subject));
    }

    let name = format!("Subject '{subject}'");
    let latest = state.latest(subject);
    if !is_permanent && latest.is_none() {
        return Err(already_deleted(Code::SUBJECT_SOFT_DELETED, &name));
    }
    call.require_writable(Some(subject))?;
    let versions: Vec<_> =
        state.versions(subject).filter(|version| is_permanent || version.is_live()).collect();
    require_unreferenced(state, &versions, is_permanent)?;

    let records = match latest {
        Some(_) if is_permanent => return Err(not_yet_deleted(Code::SUBJECT_NOT_SOFT_DELETED, &name)),
        Some(latest) => {
            let deletion =
                Record::DeleteSubject { subject: subject.to_owned(), version: latest.record.version };
            [deletion].into_iter().chain(without_settings(state, subject)).collect()
        }
        None => versions.iter().map(|version| version.removal()).collect(),
    };
    Decision::change(records, versions.iter().map(|version| version.record.version).collect::<Vec<_>>())
}

fn already_deleted(code: Code, name: &str) -> ApiError {
    code.because(format!("{name} was soft deleted.Set permanent=true to delete permanently"))
}

fn not_yet_deleted(code: Code, name: &str) -> ApiError {
    code.because(format!("{name} was not deleted first before being permanently deleted"))
}

/// Fails if a version refers to one of these versions, unless it is deleted together with them. A soft-deleted one counts
/// only for a permanent deletion, after which its records could no longer be decoded.
fn require_unreferenced(state: &State, versions: &[&Version], is_permanent: bool) -> Result<(), ApiError> {
    let stays = |other: &&Version| {
        (is_permanent || other.is_live()) && !versions.iter().any(|own| std::ptr::eq(*own, *other))
    };
    let name = |version: &Version| {
        format!("version {} of subject {:?}", version.record.version, version.record.subject)
    };
    for version in versions {
        if let Some(other) = state.referrers(version).find(stays) {
            return Err(Code::STILL_REFERENCED.because(format!(
                "One or more references exist to the schema: {} is referenced by {}",
                name(version),
                name(other)
            )));
        }
    }
    Ok(())
}

/// Returns the records that remove the mode and the config of a subject, which end with its last live version.
fn without_settings(state: &State, subject: &str) -> impl Iterator<Item = Record> {
    let owned = || Some(subject.to_owned());
    let mode = state.own_mode(Some(subject)).map(|_| Record::Mode { subject: owned(), mode: None });
    let config = state.own_config(Some(subject)).map(|_| Record::Config { subject: owned(), config: None });
    mode.into_iter().chain(config)
}
