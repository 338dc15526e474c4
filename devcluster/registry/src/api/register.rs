//! Requests with a schema in their body: register it, look it up, or check its compatibility.

use std::collections::BTreeSet;
use std::sync::OnceLock;

use kr_schema::{Format, Level, Reference, Schema};
use serde::Deserialize;
use serde_json::json;

use super::call::{Call, Decided, Decision, without_context};
use super::parse::{is_same, missing, parse, parse_stored, version_fields};
use crate::error::{ApiError, Code};
use crate::record::{Content, Mode, Record, SchemaRecord};
use crate::state::{State, Version};

/// Fields of data contracts. They change what serializers do, so they cannot be ignored.
const UNSUPPORTED: [&str; 4] = ["metadata", "ruleSet", "schemaTagsToAdd", "schemaTagsToRemove"];

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Body {
    schema: Option<String>,
    schema_type: Option<String>,
    references: Option<Vec<Reference>>,
    id: Option<i32>,
    version: Option<i32>,
}

/// Schema in a request.
struct Candidate {
    /// Schema as it would be stored.
    content: Content,
    schema: Schema,
    /// Id that the client has chosen.
    id: Option<i32>,
    /// Version that the client has chosen.
    version: Option<i32>,
}

impl Candidate {
    /// Parses the schema in the body of a request, and converts it to the form in which it would be stored. References to
    /// the latest version are resolved. The schema is normalized if the request or the subject's config asks for that.
    fn read(call: &Call<'_>, subject: &str) -> Result<Self, ApiError> {
        let body: Body = call.body(&UNSUPPORTED)?;
        let format = match body.schema_type.as_deref() {
            None | Some("") => Format::Avro,
            Some(name) => Format::from_schema_type(name).ok_or_else(|| {
                Code::INVALID_SCHEMA
                    .because(format!("Invalid schema type {name}; use AVRO, PROTOBUF or JSON"))
            })?,
        };
        let text = body.schema.filter(|text| !text.trim().is_empty());
        let text = text.ok_or_else(|| Code::INVALID_SCHEMA.because("Empty schema"))?;

        let mut references = body.references.unwrap_or_default();
        for reference in &mut references {
            reference.subject = without_context(&reference.subject)?.to_owned();
            let names_latest = reference.version == -1;
            if names_latest && let Some(latest) = call.state.latest(&reference.subject) {
                reference.version = latest.record.version;
            }
        }

        let mut content = Content { format, text, references, contract: Default::default() };
        let schema = parse(call.state, &content).map_err(invalid)?;
        if call.flag("normalize") || call.state.config(Some(subject)).normalize == Some(true) {
            content.text = schema.normalized_text();
            content.references.sort();
            content.references.dedup();
        } else {
            content.text = schema.text();
        }

        // Clients send -1 or 0 for a missing number.
        let id = body.id.filter(|id| *id > 0);
        let version = body.version.filter(|version| *version > 0);
        Ok(Self { content, schema, id, version })
    }

    /// Returns the newest version of the subject that has this schema, and the chosen number if there is one.
    fn find<'a>(&self, state: &'a State, subject: &str, with_deleted: bool) -> Option<&'a Version> {
        self.eligible(state, subject, with_deleted).find(|version| is_same(state, version, &self.content))
    }

    /// Like [`Candidate::find`], but compares normalized schemas. A generated descriptor then finds its `.proto` file.
    fn find_normalized<'a>(
        &self,
        state: &'a State,
        subject: &str,
        with_deleted: bool,
    ) -> Option<&'a Version> {
        let references = |content: &Content| content.references.iter().cloned().collect::<BTreeSet<_>>();
        let text = self.schema.normalized_text();
        self.eligible(state, subject, with_deleted).map(|version| (version, version.content())).find_map(
            |(version, stored)| {
                let is_alike =
                    stored.format == self.content.format && references(stored) == references(&self.content);
                (is_alike && parse(state, stored).is_ok_and(|schema| schema.normalized_text() == text))
                    .then_some(version)
            },
        )
    }

    /// Returns the versions that can be the result of a search, from the newest.
    fn eligible<'a>(
        &self,
        state: &'a State,
        subject: &str,
        with_deleted: bool,
    ) -> impl Iterator<Item = &'a Version> + use<'a> {
        let chosen = self.version;
        state.versions(subject).rev().filter(move |version| {
            (with_deleted || version.is_live())
                && chosen.is_none_or(|number| number == version.record.version)
        })
    }

    /// Fails if the schema breaks a rule that applies only to new schemas.
    fn verified(self) -> Result<Self, ApiError> {
        self.schema.verify().map_err(|error| invalid(error.to_string()))?;
        Ok(self)
    }

    /// Returns the reasons why the level does not allow this schema after these versions.
    fn conflicts(&self, state: &State, level: Level, earlier: &[&Version]) -> Result<Vec<String>, ApiError> {
        let needed = match level {
            Level::None => &[],
            _ if level.is_transitive() => earlier,
            _ => &earlier[earlier.len().saturating_sub(1)..],
        };
        let mut conflicts = Vec::new();
        // One version at a time, so that memory does not grow with their number.
        for version in needed.iter().rev() {
            let old = parse_stored(state, version)?;
            conflicts.extend(
                level.check(&self.schema, &[(version.record.version, &old)]).iter().map(ToString::to_string),
            );
            if !conflicts.is_empty() {
                break;
            }
        }
        Ok(conflicts)
    }
}

fn invalid(reason: String) -> ApiError {
    Code::INVALID_SCHEMA.because(format!("Invalid schema: {reason}"))
}

fn live_versions<'a>(state: &'a State, subject: &str) -> Vec<&'a Version> {
    state.versions(subject).filter(|version| version.is_live()).collect()
}

fn level(state: &State, subject: &str) -> Level {
    state.config(Some(subject)).level.unwrap_or_default()
}

/// `POST /subjects/{subject}`
pub(super) fn look_up(call: &Call<'_>) -> Decided {
    let subject = call.subject()?;
    let with_deleted = call.flag("deleted");
    if !call.state.versions(subject).any(|version| with_deleted || version.is_live()) {
        return Err(ApiError::subject_not_found(subject));
    }

    let candidate = Candidate::read(call, subject)?;
    let exact = candidate.find(call.state, subject, with_deleted);
    match exact.or_else(|| candidate.find_normalized(call.state, subject, with_deleted)) {
        Some(version) => Decision::answer(version_fields(call, version)?),
        None => Err(Code::SCHEMA_NOT_FOUND.because("Schema not found")),
    }
}

/// `POST /compatibility/subjects/{subject}/versions[/{version}]`
pub(super) fn check(call: &Call<'_>) -> Decided {
    let state = call.state;
    let subject = call.subject()?;
    let is_verbose = call.flag("verbose");
    let earlier = match call.segments.get(1).map(|_| call.version_number()).transpose()? {
        None => live_versions(state, subject),
        Some(None) => state.latest(subject).into_iter().collect(),
        Some(Some(_)) => vec![call.version(false).map_err(|_| call.version_not_found())?],
    };

    let messages = match Candidate::read(call, subject).and_then(Candidate::verified) {
        Ok(candidate) => candidate.conflicts(state, level(state, subject), &earlier)?,
        Err(error) if is_verbose && error.code == Code::INVALID_SCHEMA => vec![error.message],
        Err(error) => return Err(error),
    };

    let mut answer = json!({ "is_compatible": messages.is_empty() });
    if is_verbose {
        answer["messages"] = messages.into();
    }
    Decision::answer(answer)
}

/// `POST /subjects/{subject}/versions`
///
/// Adds the schema as a new version. If the subject already has it, returns that version and changes nothing.
pub(super) fn register(call: &Call<'_>) -> Decided {
    let state = call.state;
    let subject = call.subject()?;
    let candidate = Candidate::read(call, subject)?;
    let with_deleted = false;
    let known = candidate.find(state, subject, with_deleted);
    if let Some(known) = known.filter(|known| candidate.id.is_none_or(|id| id == known.record.id)) {
        return Decision::answer(version_fields(call, known)?);
    }

    // An import copies schemas that another registry has accepted, so the rules for new schemas do not apply.
    let is_import = candidate.id.is_some();
    let candidate = if is_import { candidate } else { candidate.verified()? };
    admit(call, subject, &candidate)?;

    let id = choose_id(state, &candidate)?;
    let version = choose_version(state, subject, &candidate)?;
    let content = candidate.content;
    let record =
        SchemaRecord { subject: subject.to_owned(), version, id, guid: None, content, is_deleted: false };
    let new = Version { guid: record.content.guid(), record, printed: OnceLock::new() };
    let answer = version_fields(call, &new)?;

    // As in Confluent's registry, the new version replaces a soft-deleted one with the same schema.
    let replaced = state.versions(subject).filter(|old| {
        !old.is_live()
            && old.record.id == id
            && old.record.version < version
            && state.referrers(old).next().is_none()
    });
    let records = [Record::Schema(Box::new(new.record))].into_iter().chain(replaced.map(Version::removal));
    Decision::change(records.collect(), answer)
}

/// Fails if the mode, a deleted reference or the compatibility level rules out a new version. For an import, only the
/// mode is checked.
fn admit(call: &Call<'_>, subject: &str, candidate: &Candidate) -> Result<(), ApiError> {
    let state = call.state;
    call.require_writable(Some(subject))?;
    let refuse = |reason: &str| Err(Code::NOT_PERMITTED.because(format!("Subject '{subject}' {reason}")));
    match (state.mode(Some(subject)), candidate.id) {
        (Mode::Import, Some(_)) => return Ok(()),
        (Mode::Import, None) => {
            return refuse("is not in read-write mode, but in IMPORT, so the request must have an id");
        }
        (_, Some(_)) => return refuse("is not in import mode, so the request cannot choose an id"),
        (_, None) => {}
    }

    let is_deleted =
        |named: &&Reference| state.version(&named.subject, named.version).is_none_or(|v| !v.is_live());
    if let Some(reference) = candidate.content.references.iter().find(is_deleted) {
        return Err(invalid(missing(reference)));
    }

    let level = level(state, subject);
    let conflicts = candidate.conflicts(state, level, &live_versions(state, subject))?;
    if conflicts.is_empty() {
        return Ok(());
    }

    let level = level.name();
    let conflicts = conflicts.join("; ");
    Err(Code::INCOMPATIBLE
        .because(format!(
"Schema being registered is incompatible with an earlier schema for subject \"{subject}\", details: {conflicts} ({level})")))
}

/// Returns the id that the client has chosen, the id of an equal schema, or a new one.
fn choose_id(state: &State, Candidate { content, id, .. }: &Candidate) -> Result<i32, ApiError> {
    if let Some(id) = *id {
        if state.with_id(id).iter().any(|other| !is_same(state, other, content)) {
            return Err(Code::NOT_PERMITTED.because(format!(
                "Overwrite new schema with id {id} is not permitted. The id belongs to another schema"
            )));
        }
        return Ok(id);
    }
    let equal = state.with_guid(&content.guid()).into_iter().find(|other| other.content() == content);
    let id = equal.map(|other| other.record.id).or(state.highest_id().checked_add(1));
    id.ok_or_else(|| Code::NOT_PERMITTED.because("the highest possible id is in use"))
}

/// Returns the next version, or in an import the one that the client has chosen.
fn choose_version(state: &State, subject: &str, candidate: &Candidate) -> Result<i32, ApiError> {
    let next = state.versions(subject).next_back().map_or(Some(1), |last| last.record.version.checked_add(1));
    match (candidate.version, next) {
        (Some(chosen), _) if state.mode(Some(subject)) == Mode::Import => Ok(chosen),
        (Some(chosen), Some(next)) if chosen != next => Err(Code::INVALID_SCHEMA.because(format!(
            "Version is not one more than previous version: expected {next}, not {chosen}"
        ))),
        (_, Some(next)) => Ok(next),
        (_, None) => Err(Code::NOT_PERMITTED.because("the highest possible version is in use")),
    }
}
