//! Registers a schema with a chosen id. That needs the mode IMPORT, in which a subject accepts no other new schemas.

use kr_http::{Call, Error, Method, segment};
use serde::de::IgnoredAny;
use serde_json::{Value, json};

use crate::api::{SchemaSource, VersionName};
use crate::registry::Registry;
use crate::subjects::found;

/// Mode in which requests choose the ids.
pub const IMPORT_MODE: &str = "IMPORT";

impl Registry {
    /// Returns the mode that a subject has of its own, or without a subject that of the registry.
    pub async fn mode(&self, subject: Option<&str>) -> Result<Option<String>, Error> {
        let path =
            subject.map_or_else(|| "/mode".to_owned(), |subject| format!("/mode/{}", segment(subject)));
        let body: Option<Value> = found(self.call(Call::get(path), "get a mode").await)?;
        Ok(body.and_then(|body| Some(body["mode"].as_str()?.to_owned())))
    }

    /// Sets the mode of a subject, even if it has versions. `None` removes it.
    pub async fn set_mode(&self, subject: &str, mode: Option<&str>) -> Result<(), Error> {
        let path = format!("/mode/{}", segment(subject));
        let action = format!("change the mode of \"{subject}\"");
        if mode.is_none() && found(self.call::<IgnoredAny>(Call::delete(path.clone()), &action).await).is_ok()
        {
            return Ok(());
        }

        // Older servers cannot remove a mode.
        let call = Call::with_body(
            Method::PUT,
            path + "?force=true",
            &json!({ "mode": mode.unwrap_or("READWRITE") }),
        );
        self.call(call, &action).await.map(|IgnoredAny| ())
    }

    /// Adds a version with this id to a subject in the mode IMPORT. Its compatibility is not checked.
    pub async fn import(&self, name: &VersionName, id: i32, source: &SchemaSource) -> Result<(), Error> {
        let mut body = json!(source);
        (body["id"], body["version"]) = (id.into(), name.version.into());
        let call =
            Call::with_body(Method::POST, format!("/subjects/{}/versions", segment(&name.subject)), &body);
        self.call(call, &format!("import {name} with id {id}")).await.map(|IgnoredAny| ())
    }
}
