//! Lines of `kafka-console-consumer` (Kafka: `DefaultMessageFormatter`), with Kafka's deserializers for text and numbers.

use kr_client::ConsumedRecord;
use kr_wire::batch::TimestampType;

use super::options::ScriptOptions;
use crate::error::CliError;

const PROPERTY: &str = "property formatter-property";

/// Converts data to text. Returns `None` if it has the wrong length.
type Deserializer = fn(&[u8]) -> Option<Vec<u8>>;

/// Choice of the fields of a record, and the texts between them.
pub(super) struct Formatter {
    fields: Vec<Field>,
    separator: String,
    line_end: String,
    between_headers: String,
    null: String,
}

enum Field {
    Timestamp,
    Partition,
    Offset,
    Headers,
    Key(Deserializer),
    Value(Deserializer),
}

/// Formats a number like `Double.toString`.
pub(super) fn java_double(number: f64) -> String {
    if number == 0.0 || (1e-3..1e7).contains(&number.abs()) {
        return format!("{number:?}");
    }
    let text = format!("{number:E}").replace("inf", "Infinity");
    if text.contains('.') { text } else { text.replace('E', ".0E") }
}

fn deserializer(options: &mut ScriptOptions, part: &str) -> Result<Deserializer, CliError> {
    let class = options
        .value(&format!("{part}-deserializer"))?
        .or(options.property(PROPERTY, &format!("{part}.deserializer")));
    Ok(
        match class.as_deref().map(|class| class.trim_start_matches("org.apache.kafka.common.serialization."))
        {
            None | Some("StringDeserializer") => |bytes| Some(bytes.to_vec()),
            Some("ShortDeserializer") => {
                |bytes| Some(i16::from_be_bytes(bytes.try_into().ok()?).to_string().into())
            }
            Some("IntegerDeserializer") => {
                |bytes| Some(i32::from_be_bytes(bytes.try_into().ok()?).to_string().into())
            }
            Some("LongDeserializer") => {
                |bytes| Some(i64::from_be_bytes(bytes.try_into().ok()?).to_string().into())
            }
            Some("DoubleDeserializer") => {
                |bytes| Some(java_double(f64::from_be_bytes(bytes.try_into().ok()?)).into())
            }
            Some(other) => return Err(options.unsupported(other)),
        },
    )
}

impl Formatter {
    pub(super) fn take(options: &mut ScriptOptions) -> Result<Self, CliError> {
        if let Some(class) =
            options.value("formatter")?.filter(|class| !class.ends_with(".DefaultMessageFormatter"))
        {
            return Err(options.unsupported(&class));
        }
        let all = [
            ("print.timestamp", Field::Timestamp),
            ("print.partition", Field::Partition),
            ("print.offset", Field::Offset),
            ("print.headers", Field::Headers),
            ("print.key", Field::Key(deserializer(options, "key")?)),
            ("print.value", Field::Value(deserializer(options, "value")?)),
        ];
        let chosen = all
            .into_iter()
            .filter(|(key, field)| options.switch(PROPERTY, key).unwrap_or(matches!(field, Field::Value(_))));
        let fields = chosen.map(|(_, field)| field).collect();
        let mut text =
            |key: &str, default: &str| options.property(PROPERTY, key).unwrap_or_else(|| default.to_owned());
        let formatter = Self {
            fields,
            separator: text("key.separator", "\t"),
            line_end: text("line.separator", "\n"),
            between_headers: text("headers.separator", ","),
            null: text("null.literal", "null"),
        };
        options.finish_properties(PROPERTY).map(|()| formatter)
    }

    /// Formats a record. For a terminal, its control characters are escaped.
    pub(super) fn line(&self, record: &ConsumedRecord, is_terminal: bool) -> Result<Vec<u8>, CliError> {
        let ConsumedRecord { topic, partition, offset, .. } = record;
        let mut parts = Vec::new();
        for field in &self.fields {
            let text = self.text(field, record).ok_or_else(|| {
                CliError::failed(format!(
                    "cannot deserialize offset {offset} of {topic}-{partition}: the data has another length"
                ))
            })?;
            parts.push(if is_terminal {
                kr_text::escape::escape(&String::from_utf8_lossy(&text)).as_bytes().to_vec()
            } else {
                text
            });
        }
        Ok([&parts.join(self.separator.as_bytes()), self.line_end.as_bytes()].concat())
    }

    fn text(&self, field: &Field, record: &ConsumedRecord) -> Option<Vec<u8>> {
        let null = self.null.as_bytes();
        Some(match field {
            Field::Timestamp => {
                let is_of_broker = record.borrow().timestamp_type() == TimestampType::LogAppendTime;
                let kind = if is_of_broker { "LogAppendTime" } else { "CreateTime" };
                format!("{kind}:{}", record.timestamp_ms.unwrap_or(-1)).into()
            }
            Field::Partition => format!("Partition:{}", record.partition).into(),
            Field::Offset => format!("Offset:{}", record.offset).into(),
            Field::Headers if record.headers.is_empty() => "NO_HEADERS".into(),
            Field::Headers => {
                let headers = record
                    .headers
                    .iter()
                    .map(|header| [&header.key[..], header.value.as_deref().unwrap_or(null)].join(&b':'));
                headers.collect::<Vec<_>>().join(self.between_headers.as_bytes())
            }
            Field::Key(deserialize) => record.key.as_deref().map_or(Some(null.to_vec()), deserialize)?,
            Field::Value(deserialize) => record.value.as_deref().map_or(Some(null.to_vec()), deserialize)?,
        })
    }
}
