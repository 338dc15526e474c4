//! Reviews each batch of `kr produce` before it is sent, and words what was found in the input.
//!
//! [`kr_records::inspector`] has the rules for the input, and [`kr_ops::produce`] those for the topics.

use std::sync::Arc;

use jiff::Timestamp;
use kr_client::admin::AclOperation;
use kr_ops::finding::{Finding, FindingType, Mistake};
use kr_ops::produce::{ConsumedFrom, OutgoingRecord, ProduceReview, ReviewOptions};
use kr_ops::review::Review;
use kr_records::input::{Cut, Input, Inputs, JsonLayout, Origin, OtherEncoding};
use kr_records::inspector::{InputOptions, Inspector, Sign};
use kr_records::schemas::{RecordField, SchemaWarning};
use kr_text::shell;

use super::ProduceArgs;
use crate::commands::prelude::*;

/// Mistake that stops the command.
pub(super) struct Refusal {
    /// Number of records of the batch that are sent before it.
    pub sendable: usize,
    pub error: CliError,
}

/// Review of one run.
pub(super) struct BatchReview {
    client: Client,
    inspector: Inspector,
    topics: ProduceReview,
    /// True if `-T` sets the timestamps.
    has_fixed_timestamp: bool,
    is_first_batch: bool,
    /// Mistakes that were overridden, which are printed only once.
    overridden: Vec<Mistake>,
}

impl BatchReview {
    pub fn new(args: &ProduceArgs, cut: &Cut, client: &Client, context: &mut Context) -> Self {
        let endless_field = if let Cut::Format(reader) = cut { reader.endless_field() } else { None };
        let formats = &context.config.topic_formats;
        let has_unused_formats = args.named_topic().is_none() && !args.binary && !formats.0.is_empty();
        let options = InputOptions {
            is_plain_text: !args.json && !args.binary,
            reads_documents: args.json_layout() == JsonLayout::Documents,
            endless_field: endless_field.filter(|field| args.encoding.is_plain(*field)),
            unused_formats: has_unused_formats.then(|| formats.clone()),
            default_partitioner: args.partitioner.is_none().then_some(args.producer.partitioner),
        };
        let review_options = ReviewOptions {
            named_partitioner: args.named_partitioner,
            has_fixed_partition: args.partition.is_some(),
            has_typed_keys: args.binary || !args.encoding.is_plain(RecordField::Key),
            may_lack_null_option: !args.json && !args.empty_is_null,
        };

        Self {
            client: client.clone(),
            inspector: Inspector::new(options, args.encoding.advisor(args.binary, context)),
            topics: ProduceReview::new(client, review_options),
            has_fixed_timestamp: args.timestamp.is_some(),
            is_first_batch: true,
            overridden: Vec::new(),
        }
    }

    /// Reads the facts about a topic that its first batch will need.
    pub async fn prefetch(&mut self, topic: &Arc<str>) {
        self.topics.prefetch(topic).await;
    }

    /// Reviews the received batch, and prints the findings that do not stop it. Nothing of a refused first batch is sent.
    pub async fn check(&mut self, inputs: &mut Inputs, context: &mut Context) -> Result<(), Refusal> {
        let batch = inputs.sendable();
        let is_first_batch = std::mem::take(&mut self.is_first_batch);

        let mut findings = Vec::new();
        for (index, sign) in self.inspector.inspect(batch).await {
            findings.extend(explain(sign, &batch[index].origin, context).map(|finding| (index, finding)));
        }
        findings.extend(self.check_topics(batch).await);
        findings.retain(|(_, finding)| {
            !self.overridden.iter().any(|known| finding.kind == FindingType::Mistake(*known))
        });
        findings.sort_by_key(|(index, _)| *index);

        let overrides = context.change.overrides.clone();
        let is_refused = |finding: &Finding| matches!(finding.kind, FindingType::Mistake(mistake) if !overrides.contains(mistake));
        let first_refused = findings.iter().find(|(_, finding)| is_refused(finding)).map(|(index, _)| *index);
        let sendable = if is_first_batch { 0 } else { first_refused.unwrap_or(0) };

        let located = findings.into_iter().map(|(index, finding)| at_origin(finding, &batch[index].origin));
        let action = if is_first_batch { "write any record" } else { "write the rest" };
        let review = Review::from_findings(action.to_owned(), located.collect(), &overrides);
        if is_first_batch && first_refused.is_some() {
            self.check_permission(batch).await.map_err(|error| Refusal { sendable, error })?;
        }
        change::enforce(context, &review).map_err(|error| Refusal { sendable, error })?;

        for finding in review.all_findings() {
            if let FindingType::Mistake(mistake) = finding.kind {
                self.overridden.push(mistake);
            }
        }
        Ok(())
    }

    /// Fails if the user may not write the first record, because correcting the input would not help then.
    async fn check_permission(&self, batch: &[Input]) -> Result<(), CliError> {
        let Some(record) = batch.iter().find_map(|input| input.record.as_ref().ok()) else { return Ok(()) };
        let denied =
            kr_ops::denied::topics(&self.client, &[&record.topic], AclOperation::Write, "write to").await;
        Ok(denied.into_iter().try_for_each(|(_, denial)| denial)?)
    }

    async fn check_topics(&mut self, batch: &mut [Input]) -> Vec<(usize, Finding)> {
        let mut indexes = Vec::new();
        let mut records = Vec::new();
        for (index, Input { record, notes, .. }) in batch.iter_mut().enumerate() {
            let Ok(record) = record else { continue };
            // A value alone fits every topic.
            if record.key.is_some() || record.partition.is_some() || record.timestamp_ms.is_some() {
                indexes.push(index);
                let origin =
                    notes.was_consumed.then_some(ConsumedFrom { topic: notes.source_topic.as_deref() });
                records.push(OutgoingRecord::new(record, origin));
            }
        }

        let findings = self.topics.check(&mut records, Timestamp::now().as_millisecond()).await;
        findings
            .into_iter()
            .map(|(index, finding)| (indexes[index], self.with_option_hint(finding)))
            .collect()
    }

    fn with_option_hint(&self, finding: Finding) -> Finding {
        if finding.kind == FindingType::Mistake(Mistake::ExpiredRecord) && !self.has_fixed_timestamp {
            return finding.hint("or give all records the current time with --ignore timestamp");
        }
        finding
    }
}

/// Puts the position of its record before a mistake.
fn at_origin(mut finding: Finding, origin: &Origin) -> Finding {
    if finding.kind != FindingType::Note {
        finding.text = format!("{origin}: {}", finding.text);
    }
    finding
}

/// Returns the mistake that a sign proves. Prints a warning for a sign that healthy input can have too.
fn explain(sign: Sign, origin: &Origin, context: &mut Context) -> Option<Finding> {
    let mistake = match sign {
        Sign::JsonLine => {
            Finding::mistake(Mistake::MisreadInput, "it describes a whole record, but would become a value")
                .hint("to copy the records of `kr consume -J`, add -J")
        }
        Sign::TableHeading => {
            let text = "it is the heading of a table of records, whose rows would become values";
            Finding::mistake(Mistake::MisreadInput, text)
                .hint("to copy records, print them with `kr consume -J`, and read them with -J")
        }
        Sign::EndlessField(field) => {
            let text = format!(
                "nothing follows the {field} in -f, so it takes the rest of the input, with its line breaks"
            );
            Finding::mistake(Mistake::MisreadInput, text)
                .hint("for one record per line, end the format with \\n; --binary keeps the line breaks")
        }
        Sign::UnusedFormat(topic) => {
            let text = format!(
                "the context stores a format for \"{topic}\", which applies only to a topic on the command line"
            );
            Finding::mistake(Mistake::MisreadInput, text)
                .hint("name the topic, or add --binary to write the records unchanged")
        }
        Sign::Uncommitted => {
            let text = "its transaction was aborted or still open, but consumers would read this copy";
            Finding::mistake(Mistake::UncommittedRecord, text).hint("read the source without --uncommitted")
        }
        Sign::Schema(SchemaWarning::NotEncoded(field, subject)) => {
            let text = format!(
                "its {field} has no schema id, although subject \"{subject}\" exists, so deserializers would fail"
            );
            Finding::mistake(Mistake::MissingSchema, text)
                .hint("encode JSON with --encode, or add --binary to write the bytes unchanged")
        }
        Sign::Schema(SchemaWarning::ForeignId(field, subject, id)) => {
            let text = format!(
                "its {field} has the schema id {id}, which is no version of subject \"{subject}\", so it may be misread"
            );
            Finding::mistake(Mistake::MissingSchema, text)
                .hint("for records of another registry, use `kr copy`; --binary writes the bytes unchanged")
        }
        Sign::Schema(SchemaWarning::KeyVersions { subject, versions }) => {
            warn_of_key_versions(&subject, &versions, origin, context);
            return None;
        }
        Sign::LoneBrace => {
            warn_of_lone_brace(origin, context);
            return None;
        }
        Sign::Encoding(encoding) => {
            warn_of_encoding(encoding, origin, context);
            return None;
        }
    };
    Some(mistake)
}

fn warn_of_key_versions(subject: &str, versions: &[i32], origin: &Origin, context: &mut Context) {
    let numbers = Vec::from_iter(versions.iter().map(i32::to_string)).join(", ");
    context.warning(format!(
        "{origin} is a tombstone, which deletes only keys with the same schema id, \
        but subject \"{subject}\" has the versions {numbers}"
    ));

    let option = shell::option("--key-schema", &format!("{subject}@{}", versions.first().unwrap_or(&1)));
    context.hint(format!(
        "send it again for each version that the key was written with, such as {option}; \
        `kr consume --decode -J` shows the ids of keys"
    ));
}

fn warn_of_lone_brace(origin: &Origin, context: &mut Context) {
    context.warning(format!(
        "{origin} is only \"{{\": the input is not plain JSON, so each line becomes a record"
    ));
    context.hint(
        "remove comments, single quotes and text around the documents, or use --file-per-record; \
        --binary omits this warning",
    );
}

fn warn_of_encoding(encoding: OtherEncoding, origin: &Origin, context: &mut Context) {
    let sign = match encoding {
        OtherEncoding::InvalidBytes => "is not UTF-8",
        OtherEncoding::NulBytes => "contains NUL bytes, like UTF-16",
    };
    context.warning(format!("{origin} {sign}: its bytes are written unchanged"));
    context.hint("convert the text to UTF-8 first, for example with iconv; --binary omits this warning");
}

/// Refuses a key or a header that would not be what its option seems to say.
pub(super) fn check_options(args: &ProduceArgs, context: &mut Context) -> Result<(), CliError> {
    let split_header = |name: &str| {
        let text = format!(
            "-H {name}:... is split at its first =, so the text before that becomes the header's key"
        );
        Finding::mistake(Mistake::MisreadInput, text).hint(format!("write -H {name}=VALUE"))
    };
    let literal_path = |option: &String| {
        Finding::mistake(Mistake::MisreadInput, format!("every record would get the text {option}"))
            .hint("-k and -H take no paths; to take the key from a field, use --key-field, as in --key-field customer.id")
    };

    let split = args.headers.iter().filter_map(|header| name_with_value(header)).map(split_header);
    let paths =
        args.key.iter().chain(&args.headers).filter(|text| text.contains("%{value")).map(literal_path);
    let findings = split.chain(paths).collect();
    let review = Review::from_findings("write any record".to_owned(), findings, &context.change.overrides);
    change::enforce(context, &review)
}

/// Returns the KEY of a header that looks like `KEY:VALUE` with a `=` in its value, such as a URL or padded Base64. A name
/// such as `ns:key` or `http://ns/key` does not look like that.
fn name_with_value(header: &str) -> Option<&str> {
    let (key, value) = header.split_once('=')?;
    let (name, rest) = key.split_once(':')?;
    let is_name = rest.starts_with("//") || rest.chars().all(|c| c.is_alphanumeric() || "._-:".contains(c));
    (!is_name || value.trim_matches('=').is_empty()).then_some(name)
}
