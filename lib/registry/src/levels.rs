//! Calls about compatibility levels.
//!
//! Most servers report an error for a subject without a level of its own. Apicurio answers with a level instead, usually
//! `NONE`, although its global level applies.

use kr_http::{Call, Error, ErrorKind, Method, segment};
use kr_schema::Level;
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::{Map, Value, json};

use crate::registry::Registry;
use crate::subjects::found;

/// Query for the level that applies to a subject, which may be that of its context or of the registry.
const INHERITED: &str = "?defaultToGlobal=true";

fn config_path(subject: Option<&str>) -> String {
    subject.map_or_else(|| "/config".to_owned(), |subject| format!("/config/{}", segment(subject)))
}

fn level_name(subject: Option<&str>) -> String {
    subject.map_or_else(
        || "the default compatibility level".to_owned(),
        |name| format!("the compatibility level of \"{name}\""),
    )
}

impl Registry {
    /// Returns the level that the server reports.
    async fn reported_level(&self, subject: Option<&str>, query: &str) -> Result<Option<Level>, Error> {
        #[derive(Deserialize)]
        struct Config {
            #[serde(rename = "compatibilityLevel", alias = "compatibility")]
            level: Option<String>,
        }
        let action = format!("get {}", level_name(subject));
        let config: Option<Config> =
            found(self.call(Call::get(config_path(subject) + query), &action).await)?;
        let Some(name) = config.and_then(|config| config.level) else { return Ok(None) };
        let unknown = || {
            Error::new(ErrorKind::InvalidResponse, format!("the level {name:?} is unknown")).during(&action)
        };
        Level::from_name(&name).map(Some).ok_or_else(unknown)
    }

    /// Returns the level that a subject has of its own, or without a subject the default of the registry.
    pub async fn own_level(&self, subject: Option<&str>) -> Result<Option<Level>, Error> {
        let reported = self.reported_level(subject, "").await?;
        let (Some(name), Some(level)) = (subject, reported) else { return Ok(reported) };

        if self.is_apicurio() {
            match self.has_compatibility_rule(name).await {
                Ok(has_rule) => return Ok(has_rule.then_some(level)),
                Err(error) if error.is_temporary() => return Err(error),
                // Mistaking a missing level for NONE would switch the checks off.
                Err(_) if level == Level::None => return Ok(None),
                Err(_) => {}
            }
        }

        let inherited = self.reported_level(subject, INHERITED).await?;
        let is_own = inherited.is_none_or(|inherited| inherited == level);
        Ok(is_own.then_some(level))
    }

    /// Returns the names of a subject's settings besides its level, such as `normalize`. They are removed together with it.
    pub async fn other_settings(&self, subject: &str) -> Result<Vec<String>, Error> {
        let mut own = self.settings_besides_level(Some(subject)).await?;
        if !own.is_empty() {
            // Servers report inherited settings too.
            let inherited = self.settings_besides_level(None).await?;
            own.retain(|name, value| inherited.get(name) != Some(&*value));
        }
        Ok(own.keys().cloned().collect())
    }

    async fn settings_besides_level(&self, subject: Option<&str>) -> Result<Map<String, Value>, Error> {
        let action = format!("get {}", level_name(subject));
        let mut settings: Map<String, Value> = match self.call(Call::get(config_path(subject)), &action).await
        {
            Err(error) if error.is_unavailable() => return Err(error),
            // There is no config, or the user may not read it.
            outcome => outcome.unwrap_or_default(),
        };
        settings.retain(|name, value| {
            !value.is_null() && name != "compatibilityLevel" && name != "compatibility"
        });
        Ok(settings)
    }

    /// Returns the level that applies to a subject without one of its own.
    pub async fn inherited_level(&self, subject: Option<&str>) -> Result<Level, Error> {
        // Apicurio 2 ignores the query.
        if subject.is_some()
            && !self.is_apicurio()
            && let Some(level) = self.reported_level(subject, INHERITED).await?
        {
            return Ok(level);
        }
        Ok(self.reported_level(None, "").await?.unwrap_or_default())
    }

    /// Returns the level that applies to a subject.
    pub async fn level(&self, subject: &str) -> Result<Level, Error> {
        match self.own_level(Some(subject)).await? {
            Some(level) => Ok(level),
            None => self.inherited_level(Some(subject)).await,
        }
    }

    /// Returns true if setting a level would leave a subject with this level of its own as it is.
    pub async fn has_level(&self, subject: &str, own: Option<Level>, wanted: Level) -> Result<bool, Error> {
        // This API cannot store NONE.
        if own.is_none() && wanted == Level::None && self.is_old_apicurio() {
            return Ok(self.inherited_level(Some(subject)).await? == wanted);
        }
        Ok(own == Some(wanted))
    }

    /// Sets the level of a subject, or the default of the registry. `None` removes it.
    pub async fn set_level(&self, subject: Option<&str>, level: Option<Level>) -> Result<(), Error> {
        self.change_level(subject, level).await?;
        // Apicurio confirms the removal of NONE, but keeps it. It removes every other level.
        if level.is_none() && subject.is_some() && self.own_level(subject).await == Ok(Some(Level::None)) {
            self.change_level(subject, Some(Level::default())).await?;
            self.change_level(subject, None).await.map_err(Error::with_unknown_outcome)?;
        }
        Ok(())
    }

    async fn change_level(&self, subject: Option<&str>, level: Option<Level>) -> Result<(), Error> {
        let is_removal = level.is_none_or(|level| level == Level::None);
        let call = match level.or(self.is_old_apicurio().then_some(Level::None)) {
            Some(level) => {
                Call::with_body(Method::PUT, config_path(subject), &json!({ "compatibility": level.name() }))
            }
            None => Call::delete(config_path(subject)),
        };
        match self.call(call, &format!("change {}", level_name(subject))).await {
            // It reports this if there is no level to remove.
            Err(error) if is_removal && self.is_old_apicurio() && error.is_unsupported() => Ok(()),
            Err(error) if level.is_none() && error.is_unsupported() => Err(error.with_hint(
                "this registry cannot remove a level; set another one with `kr schema compatibility set`",
            )),
            outcome => outcome.map(|IgnoredAny| ()),
        }
    }
}
