//! Finds the format in which the readers of a topic expect a key or value.
//!
//! The first that exists counts: the format in the context, the subject of the topic, the schema of the selected record,
//! and that of the newest records.

use std::sync::Arc;
use std::time::Duration;

use kr_client::admin::TopicPartition;
use kr_client::{
    Client, ConsumedRecord, ConsumerOptions, Error, Header, Options, ReadPlan, RecordRef, StartAt,
};
use kr_schema::SchemaId;
use kr_wire::ids::PartitionId;

use super::field::{FieldDraft, Spelling};
use crate::newest;
use crate::schemas::{Decoded, Fields, FramedSchema, Outcome, RecordDecoder, RecordField, RecordSchemas};

/// Number of the newest records that show the format of a topic, and the time to wait for them.
const NEWEST_RECORDS: usize = 5;
const NEWEST_WAIT: Duration = Duration::from_secs(2);

/// Sizes of a 64-bit number and of a UUID, which often start like a schema id.
const BINARY_SIZES: [usize; 2] = [8, 16];

/// Sizes of an int and of a long.
const NUMBER_SIZES: [usize; 2] = [4, 8];

/// Registries count their ids up from 1 or 100,001. A larger number than this is other binary data, such as UTF-16.
const PLAUSIBLE_ID_MAX: i32 = 0xff_ffff;

/// Reads the newest records of a topic, without tombstones, newest first.
///
/// Returns none after a failure, because a user who may not read can still write.
pub async fn newest_records(options: Options, topic: &Arc<str>) -> Vec<ConsumedRecord> {
    match tokio::time::timeout(options.lengthened(NEWEST_WAIT), read_newest(options, topic)).await {
        Ok(Ok(records)) => records,
        Ok(Err(_)) | Err(_) => Vec::new(),
    }
}

async fn read_newest(options: Options, topic: &Arc<str>) -> Result<Vec<ConsumedRecord>, Error> {
    let client = Client::connect(options).await?;
    let mut plans = Vec::new();
    for (_, described) in client.describe_topics(&[topic]).await? {
        plans.extend((0..).take(described?.partitions.len()).map(|index| ReadPlan {
            topic_partition: TopicPartition::new(Arc::clone(topic), PartitionId(index)),
            start: StartAt::Earliest,
            to_the_end: true,
            stop: None,
        }));
    }

    let select = async |record: &RecordRef<'_>| record.value.map(|_| record.to_record());
    let found = newest::find(&client, &plans, NEWEST_RECORDS, &ConsumerOptions::default(), select).await?;
    Ok(found.records.into_iter().rev().collect())
}

/// Records that show the format of a topic.
#[derive(Clone, Copy, Debug, Default)]
pub struct Neighbours<'a> {
    /// Record that the user has selected.
    pub selected: Option<&'a ConsumedRecord>,
    /// Result of [`newest_records`].
    pub newest: &'a [ConsumedRecord],
}

/// Schema that records name by its id, but that cannot be used.
#[derive(Clone, Debug)]
pub(super) struct UnusableSchema {
    pub id: SchemaId,
    /// Reason; `None` if no registry is configured.
    failure: Option<String>,
    /// True if the selected record has the id.
    pub is_of_selected: bool,
}

impl UnusableSchema {
    /// Returns the warning for a field that is written without this schema.
    pub fn warning(&self, field: RecordField) -> String {
        let advice = match &self.failure {
            Some(reason) => format!(
                "{reason}; check the schema registry of this context, or use `kr produce --{field}-schema`"
            ),
            None => "no schema registry is configured; start kr with --schema-registry-url URL".to_owned(),
        };
        format!(
            "consumers may fail to decode the {field}, because it is not encoded with schema {} like other \
             {field}s of this topic: {advice}",
            self.id
        )
    }
}

/// Format of the keys and values of a topic.
pub(super) struct TopicForms {
    /// Form of new records, or the reason why it is unknown.
    pub forms: Fields<Result<FieldDraft, String>>,
    /// Schemas that the neighbours have, but new records cannot get.
    pub unusable: Fields<Option<UnusableSchema>>,
    /// Size of the neighbours' fields, if they look like binary numbers.
    pub number_sizes: Fields<Option<usize>>,
}

impl TopicForms {
    pub async fn load(
        topic: &Arc<str>,
        schemas: &RecordSchemas,
        neighbours: Neighbours<'_>,
        decoder: &mut RecordDecoder,
    ) -> Self {
        let mut found = Fields {
            key: neighbours.schema(RecordField::Key, schemas, decoder).await,
            value: neighbours.schema(RecordField::Value, schemas, decoder).await,
        };
        let has_schema_ids = found.key.has_id() || found.value.has_id();
        let outage = decoder.outage().map(ToString::to_string);

        let form = async |field: RecordField| -> Result<FieldDraft, String> {
            let format = &schemas.format.fields[field];
            let of_topic = match &outage {
                Some(reason) if format.schema.is_none() => Err(reason.clone()),
                _ => schemas.for_new(topic, field, &found[field].decoded).await,
            };
            let framed = match of_topic {
                // The records show their format even if the subject of the topic cannot be read.
                Err(_) if has_schema_ids && format.schema.is_none() => None,
                other => other?,
            };

            let plain = format.number.map_or(Spelling::Text, Spelling::Number);
            let framed = framed.or_else(|| found[field].framed.clone());
            Ok(FieldDraft::new(framed.map_or(plain, |framed| Spelling::Schema(Box::new(framed)))))
        };
        let (key, value) = tokio::join!(form(RecordField::Key), form(RecordField::Value));

        let unusable = Fields { key: found.key.unusable.take(), value: found.value.unusable.take() };
        let number_sizes = Fields {
            key: neighbours.number_size(RecordField::Key),
            value: neighbours.number_size(RecordField::Value),
        };
        Self { forms: Fields { key, value }, unusable, number_sizes }
    }
}

/// Schema of a field in the neighbours. By default, they have none.
#[derive(Default)]
struct NeighbourSchema {
    decoded: Decoded,
    /// The schema with the frame for a new record.
    framed: Option<FramedSchema>,
    unusable: Option<UnusableSchema>,
}

impl NeighbourSchema {
    fn has_id(&self) -> bool {
        self.framed.is_some() || self.unusable.is_some()
    }
}

impl<'a> Neighbours<'a> {
    async fn schema(
        self,
        field: RecordField,
        schemas: &RecordSchemas,
        decoder: &mut RecordDecoder,
    ) -> NeighbourSchema {
        let selected = self.selected.filter(|record| schema_id(record, field).is_some());
        let Some(stored) = selected.or_else(|| self.newest_with_usual_id(field)) else {
            return NeighbourSchema::default();
        };
        let record = stored.borrow();
        // If a schema cannot be loaded, the decoded field has the reason.
        let _ = decoder.load_for(&record, Fields::BOTH).await;
        let decoded = decoder.decode(&record, Fields::BOTH)[field].clone();

        let failure = match &decoded.outcome {
            Outcome::Number(_) => return NeighbourSchema::default(),
            Outcome::Json { .. } => {
                let framed = FramedSchema::from_record(decoder, &record, field);
                let header = id_header(stored, field);
                let framed = framed.map(|framed| FramedSchema { header, data: None, ..framed });
                return NeighbourSchema { decoded, framed, unusable: None };
            }
            Outcome::Failed(reason) => Some(reason.clone()),
            Outcome::Stored => match &schemas.registry {
                Ok(None) => None,
                Ok(Some(_)) => Some("the schema cannot be loaded".to_owned()),
                Err(reason) => Some(reason.to_string()),
            },
        };
        let id = schema_id(stored, field).filter(|id| self.is_certain(*id, field));
        let unusable = id.map(|id| UnusableSchema { id, failure, is_of_selected: selected.is_some() });
        NeighbourSchema { unusable, ..NeighbourSchema::default() }
    }

    /// Returns the size of a field if it is that of one kind of number in all records, and none of them has text.
    fn number_size(self, field: RecordField) -> Option<usize> {
        let records = self.selected.into_iter().chain(self.newest);
        let data: Vec<&[u8]> = records.filter_map(|record| field.of(&record.borrow())).collect();
        let size = data.first()?.len();

        let is_binary = |bytes: &[u8]| bytes.contains(&0) || str::from_utf8(bytes).is_err();
        let are_alike = data.iter().all(|bytes| bytes.len() == size && is_binary(bytes));
        (are_alike && NUMBER_SIZES.contains(&size)).then_some(size)
    }

    /// Returns the newest record with a schema id, unless most records lack one.
    fn newest_with_usual_id(self, field: RecordField) -> Option<&'a ConsumedRecord> {
        let with_field = self.newest.iter().filter(|record| field.of(&record.borrow()).is_some());
        let (framed, plain): (Vec<_>, Vec<_>) =
            with_field.partition(|record| schema_id(record, field).is_some());
        if framed.len() >= plain.len() { framed.first().copied() } else { None }
    }

    /// Returns true if a record has this id in a way that plain binary data cannot explain.
    fn is_certain(self, id: SchemaId, field: RecordField) -> bool {
        let is_plausible = matches!(id, SchemaId::Number(..=PLAUSIBLE_ID_MAX));
        let records = self.selected.into_iter().chain(self.newest);
        records.filter(|record| schema_id(record, field) == Some(id)).any(|record| {
            let size = field.of(&record.borrow()).map_or(0, <[u8]>::len);
            id_header(record, field).is_some() || (is_plausible && !BINARY_SIZES.contains(&size))
        })
    }
}

fn schema_id(record: &ConsumedRecord, field: RecordField) -> Option<SchemaId> {
    field.frame(&record.borrow()).map(|frame| frame.id)
}

fn id_header(record: &ConsumedRecord, field: RecordField) -> Option<Header> {
    let last = record.headers.iter().rfind(|header| header.key == field.header())?;
    last.value.is_some().then(|| last.clone())
}
