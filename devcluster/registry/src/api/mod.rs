//! The REST API: a table of routes, whose handlers turn a request into records and an answer. They change nothing.

mod call;
mod delete;
mod parse;
mod read;
mod register;
mod settings;
#[cfg(test)]
mod tests;

use hyper::Method;
use serde_json::json;

pub(crate) use self::call::Decision;
use self::call::{Call, Decided};
use crate::error::{ApiError, Code};
use crate::http::Request;
use crate::record::Record;
use crate::state::State;

type Handler = fn(&Call<'_>) -> Decided;

/// Method, path and handler of each request. `*` matches one segment.
#[rustfmt::skip]
const ROUTES: &[(Method, &str, Handler)] = &[
    (Method::GET,    "",                                    |_| Decision::answer(json!({}))),
    (Method::POST,   "",                                    |_| Decision::answer(json!({}))),
    (Method::GET,    "contexts",                            |call| call.page(["."])),
    (Method::GET,    "associations/resources/*/*",          |_| Decision::answer(json!([]))),
    (Method::GET,    "associations/resources/*",            |_| Decision::answer(json!([]))),
    (Method::GET,    "associations/subjects/*",             |_| Decision::answer(json!([]))),
    (Method::GET,    "schemas",                             read::schemas),
    (Method::GET,    "schemas/types",                       |_| Decision::answer(json!(["JSON", "PROTOBUF", "AVRO"]))),
    (Method::GET,    "schemas/ids/*",                       read::by_id),
    (Method::GET,    "schemas/ids/*/schema",                read::text_by_id),
    (Method::GET,    "schemas/ids/*/subjects",              read::subjects_of_id),
    (Method::GET,    "schemas/ids/*/versions",              read::versions_of_id),
    (Method::GET,    "schemas/guids/*",                     read::by_guid),
    (Method::GET,    "schemas/guids/*/ids",                 read::ids_of_guid),
    (Method::GET,    "subjects",                            read::subjects),
    (Method::POST,   "subjects/*",                          register::look_up),
    (Method::DELETE, "subjects/*",                          delete::subject),
    (Method::GET,    "subjects/*/versions",                 read::versions),
    (Method::POST,   "subjects/*/versions",                 register::register),
    (Method::GET,    "subjects/*/versions/*",               read::version),
    (Method::DELETE, "subjects/*/versions/*",               delete::version),
    (Method::GET,    "subjects/*/versions/*/schema",        read::text_of_version),
    (Method::GET,    "subjects/*/versions/*/referencedby",  read::referrers),
    (Method::POST,   "compatibility/subjects/*/versions",   register::check),
    (Method::POST,   "compatibility/subjects/*/versions/*", register::check),
    (Method::GET,    "config",                              settings::config),
    (Method::PUT,    "config",                              settings::set_config),
    (Method::DELETE, "config",                              settings::delete_config),
    (Method::GET,    "config/*",                            settings::config),
    (Method::PUT,    "config/*",                            settings::set_config),
    (Method::DELETE, "config/*",                            settings::delete_config),
    (Method::GET,    "mode",                                settings::mode),
    (Method::PUT,    "mode",                                settings::set_mode),
    (Method::DELETE, "mode",                                settings::delete_mode),
    (Method::GET,    "mode/*",                              settings::mode),
    (Method::PUT,    "mode/*",                              settings::set_mode),
    (Method::DELETE, "mode/*",                              settings::delete_mode),
];

/// Returns the answer to a request, and the records that must be replayed before it is sent.
pub(crate) fn decide(state: &State, request: &Request) -> Result<Decision, ApiError> {
    let path = request.uri().path().trim_matches('/');
    // The default context can be named in the path.
    let path =
        path.strip_prefix("contexts/./").or_else(|| path.strip_prefix("contexts/:.:/")).unwrap_or(path);
    let method = if request.method() == Method::HEAD { &Method::GET } else { request.method() };
    let mut code = Code::UNKNOWN_PATH;
    for (accepted, pattern, handler) in ROUTES {
        let Some(segments) = match_path(pattern, path) else { continue };
        if accepted == method {
            let decision = handler(&Call::new(state, request, &segments)?)?;
            return Ok(keep_highest_id(state, decision));
        }
        code = Code::WRONG_METHOD;
    }
    Err(code.because(format!("the schema registry of `kr dev` does not support {method} /{path}")))
}

/// Returns the segments at the wildcards if the path matches. They are still encoded, because subjects contain slashes.
fn match_path<'a>(pattern: &str, path: &'a str) -> Option<Vec<&'a str>> {
    let mut segments = path.split('/');
    let mut found = Vec::new();
    for wanted in pattern.split('/') {
        match segments.next()? {
            segment if wanted == "*" => found.push(segment),
            segment if segment == wanted => {}
            _ => return None,
        }
    }
    segments.next().is_none().then_some(found)
}

/// Adds a record with the highest id if the others remove or replace a version that has it.
fn keep_highest_id(state: &State, mut decision: Decision) -> Decision {
    let highest = state.highest_id();
    let has_highest =
        |subject, number| state.version(subject, number).is_some_and(|old| old.record.id == highest);
    let is_lost = decision.records.iter().any(|record| match record {
        Record::RemoveSchema { subject, version } => has_highest(subject, *version),
        Record::Schema(new) => new.id < highest && has_highest(&new.subject, new.version),
        _ => false,
    });
    if is_lost {
        decision.records.insert(0, Record::HighestId(highest));
    }
    decision
}
