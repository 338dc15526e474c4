//! Schemas and failures that a client remembers. An id always means the same schema for a subject, so only failures expire.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use kr_http::Error;
use kr_schema::{Schema, SchemaId};

use crate::api::SchemaSource;

/// Number of entries of each kind at which the cache starts again.
const MAX_ENTRIES: usize = 10_000;

/// Size of the texts of all entries at which the cache starts again.
const MAX_TEXT_BYTES: usize = 128 << 20;

/// Time for which the failure of one id is remembered.
const FAILURE_LIFETIME: Duration = Duration::from_secs(300);

/// Shortest time for which a failure of the whole registry is remembered.
const MIN_OUTAGE: Duration = Duration::from_secs(10);

/// Ratio of that time to the time that the failed call took, so that a reader mostly reads instead of waiting.
const OUTAGE_FACTOR: u32 = 10;

/// Id with the subject for which it is requested, which selects its context.
pub(crate) type SchemaKey = (SchemaId, Option<String>);

#[derive(Debug, Default)]
pub(crate) struct Cache {
    schemas: HashMap<SchemaKey, Arc<Schema>>,
    /// Referenced schemas by subject and version.
    referenced: HashMap<(String, i32), Arc<SchemaSource>>,
    text_bytes: usize,
    /// Failures with the time at which they expire.
    failures: HashMap<SchemaKey, (Error, Instant)>,
    outage: Option<(Error, Instant)>,
}

impl Cache {
    pub(crate) fn schema(&self, id: &SchemaKey, now: Instant) -> Option<Result<Arc<Schema>, Error>> {
        let failure = || self.failures.get(id).into_iter().chain(&self.outage).find(|(_, end)| now < *end);
        self.schemas.get(id).cloned().map(Ok).or_else(|| failure().map(|(error, _)| Err(error.clone())))
    }

    /// Adds a schema whose text, with those of its imports, has this size.
    pub(crate) fn add_schema(&mut self, id: SchemaKey, schema: Arc<Schema>, text_bytes: usize) {
        self.reserve(text_bytes);
        self.schemas.insert(id, schema);
    }

    pub(crate) fn add_failure(&mut self, id: SchemaKey, error: Error, started: Instant, now: Instant) {
        if error.is_unavailable() {
            self.outage = Some((error, now + MIN_OUTAGE.max((now - started) * OUTAGE_FACTOR)));
            return;
        }
        if self.failures.len() >= MAX_ENTRIES {
            self.failures.clear();
        }
        self.failures.insert(id, (error, now + FAILURE_LIFETIME));
    }

    pub(crate) fn referenced(&self, name: &(String, i32)) -> Option<Arc<SchemaSource>> {
        self.referenced.get(name).cloned()
    }

    pub(crate) fn add_referenced(&mut self, name: (String, i32), source: Arc<SchemaSource>) {
        self.reserve(source.text.len());
        self.referenced.insert(name, source);
    }

    fn reserve(&mut self, text_bytes: usize) {
        if self.text_bytes > MAX_TEXT_BYTES || self.schemas.len().max(self.referenced.len()) >= MAX_ENTRIES {
            (self.schemas, self.referenced, self.text_bytes) = Default::default();
        }
        self.text_bytes += text_bytes;
    }
}

#[cfg(test)]
mod tests {
    use kr_schema::Format;

    use super::*;
    use kr_http::ErrorKind;

    #[test]
    fn outage_affects_all_unknown_ids_until_it_expires() {
        let (mut cache, start) = (Cache::default(), Instant::now());
        let at = |seconds| start + Duration::from_secs(seconds);
        let [known, missing, other] = [1, 2, 3].map(SchemaId::Number);
        cache.add_schema((known, None), Arc::new(Schema::parse(Format::Avro, "\"int\"", &[]).unwrap()), 5);
        cache.add_failure((missing, None), Error::new(ErrorKind::Rejected(40403), "missing"), start, start);
        let states = |cache: &Cache, seconds| {
            [known, missing, other].map(|id| match cache.schema(&(id, None), at(seconds)) {
                Some(Ok(_)) => "schema".to_owned(),
                Some(Err(error)) => error.to_string(),
                None => "ask".to_owned(),
            })
        };
        assert_eq!(states(&cache, 1), ["schema", "missing", "ask"]);
        cache.add_failure((other, None), Error::new(ErrorKind::TimedOut, "slow"), start, at(3));
        assert_eq!(states(&cache, 32), ["schema", "missing", "slow"]);
        assert_eq!(states(&cache, 33), ["schema", "missing", "ask"]);
        assert_eq!(states(&cache, 300), ["schema", "ask", "ask"]);
    }
}
