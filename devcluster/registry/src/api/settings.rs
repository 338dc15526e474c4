//! Requests for the config and the mode of a subject or of the whole registry.

use kr_schema::Level;
use serde::Deserialize;
use serde_json::json;

use super::call::{Call, Decided, Decision, describe};
use crate::error::{ApiError, Code};
use crate::record::{Config, Mode, Record};
use crate::state::Version;

/// Settings of Confluent's registry that this one lacks.
const UNSUPPORTED: [&str; 9] = [
    "alias",
    "aliasForDeks",
    "compatibilityGroup",
    "defaultMetadata",
    "defaultRuleSet",
    "overrideMetadata",
    "overrideRuleSet",
    "validateFields",
    "validateRules",
];

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct ConfigBody {
    compatibility: Option<String>,
    compatibility_policy: Option<String>,
    normalize: Option<bool>,
}

#[derive(Deserialize)]
struct ModeBody {
    mode: Option<String>,
}

/// `GET /config[/{subject}]`
pub(super) fn config(call: &Call<'_>) -> Decided {
    let scope = call.scope()?;
    if scope.is_some() && call.state.own_config(scope).is_none() && !call.flag("defaultToGlobal") {
        return Err(Code::NO_SUBJECT_LEVEL
            .because(format!("{} does not have subject-level compatibility configured", describe(scope))));
    }
    Decision::answer(call.state.config(scope).fields("compatibilityLevel"))
}

/// `PUT /config[/{subject}]`
pub(super) fn set_config(call: &Call<'_>) -> Decided {
    let scope = call.scope()?;
    let body = call.body::<ConfigBody>(&UNSUPPORTED)?;
    if let Some(policy) = body.compatibility_policy.filter(|policy| !policy.eq_ignore_ascii_case("STRICT")) {
        return Err(ApiError::unsupported(&format!("the compatibilityPolicy {policy:?}")));
    }

    let level = body.compatibility.as_deref().map(Level::from_name);
    let is_unknown_level = level == Some(None);
    let changes_nothing = level.is_none() && body.normalize.is_none();
    if is_unknown_level || changes_nothing {
        let levels = Level::ALL.map(Level::name).join(", ");
        return Err(
            Code::INVALID_LEVEL.because(format!("Invalid compatibility level. Valid values are {levels}"))
        );
    }
    call.require_writable(scope)?;

    let changed = Config { level: level.flatten(), normalize: body.normalize };
    let config = Some(changed.or(call.state.own_config(scope).unwrap_or_default()));
    let record = Record::Config { subject: scope.map(str::to_owned), config };
    Decision::change(vec![record], changed.fields("compatibility"))
}

/// `DELETE /config[/{subject}]`
pub(super) fn delete_config(call: &Call<'_>) -> Decided {
    let scope = call.scope()?;
    if scope.is_some() && call.state.own_config(scope).is_none() {
        return Err(ApiError::subject_not_found(scope.unwrap_or_default()));
    }
    call.require_writable(scope)?;
    let record = Record::Config { subject: scope.map(str::to_owned), config: None };
    Decision::change(vec![record], call.state.config(scope).fields("compatibilityLevel"))
}

/// `GET /mode[/{subject}]`
pub(super) fn mode(call: &Call<'_>) -> Decided {
    let scope = call.scope()?;
    if scope.is_some() && call.state.own_mode(scope).is_none() && !call.flag("defaultToGlobal") {
        return Err(Code::NO_SUBJECT_MODE
            .because(format!("{} does not have subject-level mode configured", describe(scope))));
    }
    Decision::answer(json!({ "mode": call.state.mode(scope).name() }))
}

/// `PUT /mode[/{subject}]`
pub(super) fn set_mode(call: &Call<'_>) -> Decided {
    let state = call.state;
    let scope = call.scope()?;
    let mode = call.body::<ModeBody>(&[])?.mode.as_deref().and_then(Mode::from_name).ok_or_else(|| {
        Code::INVALID_MODE
            .because(format!("Invalid mode. Valid values are {}", Mode::ALL.map(Mode::name).join(", ")))
    })?;

    let mut records = Vec::new();
    if mode == Mode::Import && state.mode(scope) != Mode::Import && !call.flag("force") {
        if state.versions_in(scope).any(Version::is_live) {
            let message = "Cannot import since found existing subjects; add force=true to import anyway";
            return Err(Code::NOT_PERMITTED.because(message));
        }
        // Without tombstones, these versions could return when compaction removes the record that deleted them.
        records.extend(state.versions_in(scope).map(Version::removal));
        records.push(Record::ClearSubject { subject: scope.map(str::to_owned) });
    }

    records.push(Record::Mode { subject: scope.map(str::to_owned), mode: Some(mode) });
    Decision::change(records, json!({ "mode": mode.name() }))
}

/// `DELETE /mode[/{subject}]`
pub(super) fn delete_mode(call: &Call<'_>) -> Decided {
    let scope = call.scope()?;
    let Some(mode) = call.state.own_mode(scope).or(scope.is_none().then(Mode::default)) else {
        return Err(ApiError::subject_not_found(scope.unwrap_or_default()));
    };
    let record = Record::Mode { subject: scope.map(str::to_owned), mode: None };
    Decision::change(vec![record], json!({ "mode": mode.name() }))
}
