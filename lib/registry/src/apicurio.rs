//! Differences of Apicurio's registry, which serves Confluent's API below a path such as `/apis/ccompat/v7`.

use kr_http::{Call, Error, segment};

use crate::registry::Registry;

/// Segment of the path that only Apicurio has.
const COMPATIBLE_API: &str = "/ccompat";

/// Returns the URL above all APIs of a server, if it is Apicurio.
pub(crate) fn root_of(url: &str) -> Option<&str> {
    let (root, version) = url.rsplit_once(COMPATIBLE_API)?;
    (!root.ends_with('/') && (version.is_empty() || version.starts_with("/v"))).then_some(root)
}

impl Registry {
    pub(crate) fn is_apicurio(&self) -> bool {
        self.urls().iter().all(|url| root_of(url).is_some())
    }

    /// Returns true for Apicurio's API before `v7`. It has no soft deletion, and takes `NONE` as the removal of a level.
    pub(crate) fn is_old_apicurio(&self) -> bool {
        self.is_apicurio()
            && self.urls().iter().any(|url| url.ends_with("/v6") || url.ends_with(COMPATIBLE_API))
    }

    /// Returns false if every deletion is permanent.
    pub fn has_soft_deletion(&self) -> bool {
        !self.is_old_apicurio()
    }

    /// Returns false if the registry takes a schema with other references for the version with the same text.
    pub fn compares_references(&self) -> bool {
        !self.is_old_apicurio()
    }

    /// Asks Apicurio's own API if a subject has a compatibility rule. Its other API answers with a level in either case.
    pub(crate) async fn has_compatibility_rule(&self, subject: &str) -> Result<bool, Error> {
        let call = Call::get(format!("/registry/v2/groups/default/artifacts/{}/rules", segment(subject)));
        let rules: Vec<String> =
            self.call(call.below_root(), &format!("list the rules of \"{subject}\"")).await?;
        Ok(rules.iter().any(|rule| rule == "COMPATIBILITY"))
    }
}
