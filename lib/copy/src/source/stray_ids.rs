//! Judges records that start like a schema id, although their schemas are not copied. Other binary data can start like that
//! too, so it is a loss only with further evidence.

use std::sync::Arc;

use kr_ops::observer::Observer;
use kr_ops::report::Failure;

use super::Source;
use crate::SCHEMAS_TOPIC;
use crate::losses::Difference;
use crate::tally::{Tally, warn_of};

impl Source {
    /// Returns true if the records are searched for schema ids, and one side is known to use a registry.
    pub(crate) async fn expects_stray_ids(&self, has_target_registry: bool) -> bool {
        let Some(search) = &self.converter.stray_ids else { return false };
        has_target_registry || search.source_schemas.is_some() || self.has_schemas_topic().await
    }

    /// Returns true if the source is a cluster that has the topic of a schema registry.
    async fn has_schemas_topic(&self) -> bool {
        let Some(client) = self.client() else { return false };
        let described = client.describe_topics(&[SCHEMAS_TOPIC]).await;
        described.is_ok_and(|found| found.iter().any(|(_, topic)| topic.is_ok()))
    }

    /// Returns the topics in which the search has found schema ids so far, each with its difference.
    pub(crate) async fn stray_ids_found(&mut self) -> Vec<(Arc<str>, Difference)> {
        let is_cluster = self.client().is_some();
        let Some(search) = &mut self.converter.stray_ids else { return Vec::new() };
        // The topic of the registry contains the schemas, so a copy of it includes them.
        if self.contents.topics.contains_key(SCHEMAS_TOPIC) {
            return Vec::new();
        }

        let mut found = Vec::new();
        for (topic, sample) in &search.topics {
            let Some(id) = sample.first_id else { continue };
            // A registry that does not answer rules nothing out.
            if let Some(schemas) = &mut search.source_schemas
                && matches!(schemas.find(id).await, Ok(None))
            {
                continue;
            }

            let failure = describe(topic, search.source_schemas.is_some(), is_cluster);
            let difference =
                if sample.is_conclusive() { Difference::Loss } else { Difference::LossIfVerifying };
            found.push((Arc::clone(topic), difference(failure)));
        }
        found
    }

    /// Ends the search, and reports its result. Without a known registry, that is only a warning.
    pub(crate) async fn report_stray_ids(
        &mut self,
        has_target_registry: bool,
        tally: &mut Tally,
        observer: &mut dyn Observer,
    ) {
        let mut found = self.stray_ids_found().await;
        found.retain(|(topic, _)| tally.topics.contains_key(&**topic));
        let differences = found.into_iter().map(|(_, difference)| difference);

        if differences.len() > 0 && self.expects_stray_ids(has_target_registry).await {
            tally.differ(differences, observer);
        } else {
            warn_of(differences.map(Difference::into_failure), observer);
        }
        self.converter.stray_ids = None;
    }
}

fn describe(topic: &str, has_source_schemas: bool, is_cluster: bool) -> Failure {
    let (cause, remedy) = if has_source_schemas {
        (
            "the target has no schema registry configured",
            "set schema.registry.url for the target, or copy without schemas with --no-schemas",
        )
    } else if is_cluster {
        (
            "the source has no schema registry configured",
            "set schema.registry.url for the source, or copy without schemas with --no-schemas",
        )
    } else {
        ("the archive has no schemas", "give the target's registry the same ids, and use --no-schemas")
    };
    let message =
        format!("the records of {topic} start like a schema id, but come without their schemas: {cause}");
    Failure::new("SCHEMAS_NOT_COPIED", topic, message).hint(remedy)
}
