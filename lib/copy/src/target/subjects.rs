//! Plans the schemas of a copy into a cluster, and refuses topics whose keys would change or whose schemas are missing.

use std::collections::{BTreeMap, BTreeSet};

use kr_ops::error::{Kind, OpsError};
use kr_ops::observer::Observer;
use kr_ops::report::Failure;
use kr_records::schemas::RecordField;
use kr_registry::Registry;
use kr_schema::SchemaId;

use super::ClusterCopy;
use crate::convert::Purpose;
use crate::losses::Difference;
use crate::reader::ReadStep;
use crate::schemas::{SchemaCopy, SourceSchemas, StrayIds, TargetSchemas, changed_keys};

impl ClusterCopy {
    /// Loads the subjects of the topics, and looks them up in the `registry` of the target. Drops topics whose schemas
    /// cannot be loaded or whose keys would change. Without a registry, refuses the topics that have subjects.
    pub(super) async fn plan_schemas(
        &mut self,
        registry: Option<Registry>,
        observer: &mut dyn Observer,
    ) -> Result<(), OpsError> {
        // Within one cluster or one registry, the schema ids stay valid.
        if self.is_same_cluster() {
            self.source.converter.stray_ids = None;
        }
        let Some(mut schemas) = self.source.schemas.take() else { return Ok(()) };
        let is_same_registry = registry.is_some()
            && registry.as_ref().map(Registry::urls) == schemas.registry.as_ref().map(Registry::urls);
        if self.topics.is_empty() || is_same_registry {
            return Ok(());
        }

        for name in self.topics.keys().cloned().collect::<Vec<_>>() {
            let loaded = schemas.load_topic(&name).await;
            // Without a registry in the target, the schemas are needed only for the refusal.
            if let Err(error) = loaded
                && registry.is_some()
            {
                self.drop_topic(&name, Failure::of_command(&error));
            }
        }
        let Some(registry) = registry else {
            if !self.is_same_cluster() {
                self.refuse_topics_with_subjects(schemas, observer);
            }
            return Ok(());
        };

        let names = self.topics.iter().map(|(name, topic)| (name.as_str(), topic.name.as_str()));
        let mut target = TargetSchemas::new(registry, names);
        target.rewrites_keys = self.options.rewrites_keys;
        target.has_yes = self.options.has_yes;
        self.drop_topics_with_changing_keys(&schemas, &mut target).await?;

        target.look_up_topics(&schemas).await?;
        self.source.converter.schemas = Some(SchemaCopy::new(schemas, Some(target)));
        Ok(())
    }

    /// Plans the changes in the registry, for the subjects of the topics and those of the first records to copy.
    pub(super) async fn plan_schema_changes(&mut self) -> Result<(), OpsError> {
        let Some(SchemaCopy { target: Some(target), .. }) = &mut self.source.converter.schemas else {
            return Ok(());
        };
        // The comparisons so far have also seen records that are not copied.
        let compared = std::mem::take(&mut target.used);
        if !self.options.only_compares {
            self.read_first_records().await?;
        }

        if let Some(SchemaCopy { source, target: Some(target), .. }) = &mut self.source.converter.schemas {
            (self.schema_changes, self.superseded_schemas) = target.plan(source).await?;
            target.used.extend(compared);
        }
        Ok(())
    }

    /// Reads one piece of each partition that has records to copy, which resolves their schema ids. The copy itself reports
    /// what cannot be read.
    async fn read_first_records(&mut self) -> Result<(), OpsError> {
        let mut ranges = self.ranges();
        ranges.retain(|_, range| !range.is_empty());
        let mut reader = self.source.read(ranges, Purpose::Compare)?;
        while let Some(step) = reader.next().await {
            if let ReadStep::Records(piece) = step {
                reader.stop(&piece.partition);
            }
        }
        Ok(())
    }

    /// Refuses the topics that have subjects, for a target without a registry. Starts a search for schema ids in the others,
    /// because their records may use subjects with other names.
    fn refuse_topics_with_subjects(&mut self, schemas: SourceSchemas, observer: &mut dyn Observer) {
        let subjects: BTreeSet<&String> = schemas.stored.iter().map(|stored| &stored.subject).collect();
        let mut names: Vec<String> = self.topics.keys().cloned().collect();
        names.retain(|name| RecordField::BOTH.iter().any(|field| subjects.contains(&field.subject(name))));

        for name in &names {
            let message = format!("{name} has schemas, but the target has no schema registry");
            let hint = "set schema.registry.url for the target, or copy without schemas with --no-schemas";
            let failure = Failure::new("SCHEMAS_NOT_COPIED", name, message).hint(hint);
            if self.options.only_compares {
                self.tally.differ([Difference::Loss(failure)], observer);
            } else {
                self.refuse_topic(name, failure);
            }
        }
        if names.is_empty() || !self.options.only_compares {
            self.source.converter.stray_ids = Some(StrayIds::for_target(schemas));
        }
    }

    /// Refuses the topics whose first records have the ids of schemas that are not copied. Later records fail the run.
    pub(super) async fn refuse_topics_with_stray_ids(&mut self) -> Result<(), OpsError> {
        if self.options.only_compares || !self.source.expects_stray_ids(self.has_registry).await {
            return Ok(());
        }

        self.read_first_records().await?;
        for (name, difference) in self.source.stray_ids_found().await {
            if let Difference::Loss(failure) = difference
                && self.topics.contains_key(&*name)
            {
                self.refuse_topic(&name, failure);
            }
        }
        Ok(())
    }

    fn refuse_topic(&mut self, name: &str, reason: Failure) {
        let message = format!("did not copy topic \"{name}\": {}", reason.message);
        self.drop_topic(name, Failure { kind: Kind::Refused, message, ..reason });
    }

    /// Drops the topics whose keys would get a new schema id. That changes their bytes, which the user must allow.
    async fn drop_topics_with_changing_keys(
        &mut self,
        schemas: &SourceSchemas,
        target: &mut TargetSchemas,
    ) -> Result<(), OpsError> {
        let mut changing_key_ids = BTreeMap::new();
        if !self.options.rewrites_keys {
            for name in self.topics.keys() {
                let ids = target.changing_ids(schemas, &RecordField::Key.subject(name)).await?;
                changing_key_ids.insert(name.clone(), ids);
            }
        }

        for (name, id) in self.find_keys(&changing_key_ids).await? {
            target.leave_out(&name);
            self.drop_topic(&name, Failure::of_command(&changed_keys(&name, id)));
        }
        Ok(())
    }

    /// Returns the topics that have a key which starts with one of their listed ids, each with that id.
    async fn find_keys(
        &mut self,
        ids: &BTreeMap<String, Vec<SchemaId>>,
    ) -> Result<BTreeMap<String, SchemaId>, OpsError> {
        let mut ranges = self.source.contents.ranges();
        ranges.retain(|partition, _| ids.get(&*partition.topic).is_some_and(|ids| !ids.is_empty()));
        let mut reader = self.source.read(ranges, Purpose::Compare)?;
        let mut found = BTreeMap::new();

        // The copy itself reports what cannot be read, and checks each key again.
        while let Some(step) = reader.next().await {
            let ReadStep::Records(piece) = step else { continue };
            let topic = &*piece.partition.topic;
            for batch in piece.batches {
                let batch = batch.readable(&piece.partition);
                let open = batch.stored.open()?;
                let frames = open.records().flatten().filter_map(|record| RecordField::Key.frame(&record));
                let id = frames
                    .filter(|frame| !frame.is_in_header())
                    .map(|frame| frame.id)
                    .find(|id| ids[topic].contains(id));
                found.extend(id.map(|id| (topic.to_owned(), id)));
            }
            if found.contains_key(topic) {
                reader.stop(&piece.partition);
            }
        }
        Ok(found)
    }
}
