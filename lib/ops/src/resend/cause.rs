//! Reads from the headers of a dead letter why its record has failed.

use kr_client::Header;

use super::headers::{Writer, origin};

/// Account of a failure in the headers of a dead letter. Its texts are not escaped.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cause {
    /// Class of the exception without its package, and the message.
    pub reason: Option<String>,
    /// Name of the header that tells most about the reason.
    pub header: Option<&'static str>,
    /// Group or connector that has failed, with that noun.
    pub reader: Option<String>,
}

/// Names of the headers about a failure. Of several, the first one that exists counts.
struct CauseHeaders {
    class: &'static [&'static str],
    message: &'static [&'static str],
    reader: &'static [&'static str],
}

impl Writer {
    fn cause_headers(self) -> CauseHeaders {
        match self {
            Self::Spring | Self::SpringRetry => CauseHeaders {
                class: &[
                    "kafka_dlt-exception-cause-fqcn",
                    "kafka_dlt-exception-fqcn",
                    "kafka_dlt-key-exception-fqcn",
                    "kafka_exception-cause-fqcn",
                    "kafka_exception-fqcn",
                ],
                message: &[
                    "kafka_dlt-exception-message",
                    "kafka_dlt-key-exception-message",
                    "kafka_exception-message",
                    "kafka_dlt-exception-stacktrace",
                ],
                reader: &["kafka_dlt-original-consumer-group"],
            },
            Self::CloudStream => {
                CauseHeaders { class: &["x-exception-fqcn"], message: &["x-exception-message"], reader: &[] }
            }
            Self::Quarkus => CauseHeaders {
                class: &["dead-letter-exception-class-name"],
                message: &["dead-letter-reason"],
                reader: &[],
            },
            Self::Connect => CauseHeaders {
                class: &["__connect.errors.exception.class.name"],
                message: &["__connect.errors.exception.message", "__connect.errors.exception.stacktrace"],
                reader: &["__connect.errors.connector.name"],
            },
            Self::Streams => CauseHeaders {
                class: &["__streams.errors.exception"],
                message: &["__streams.errors.message"],
                reader: &[],
            },
            Self::ShareGroup => CauseHeaders {
                class: &[],
                message: &["__dlq.errors.message"],
                reader: &["__dlq.errors.group"],
            },
        }
    }

    /// Returns the first of these headers that has text, with the first line of its latest value.
    fn first_line(self, headers: &[Header], names: &[&'static str]) -> Option<(&'static str, String)> {
        names.iter().find_map(|name| {
            let mut named = headers.iter().filter(|header| header.key == name.as_bytes());
            let latest = if self == Self::Quarkus { named.next() } else { named.next_back() };
            Some((*name, String::from_utf8_lossy(latest?.value.as_ref()?).trim().lines().next()?.to_owned()))
        })
    }

    /// Reads why a record has failed.
    pub fn cause(self, headers: &[Header]) -> Cause {
        let names = self.cause_headers();
        let (class_header, class) = self.first_line(headers, names.class).unzip();
        let (message_header, message) = self.first_line(headers, names.message).unzip();

        let reason = match (class.as_ref().and_then(|class| class.rsplit('.').next()), message) {
            (Some(class), Some(message)) if !message.contains(class) => Some(format!("{class}: {message}")),
            (class, message) => message.or(class.map(str::to_owned)),
        };
        let noun = if self == Self::Connect { "connector" } else { "group" };
        let reader = self.first_line(headers, names.reader).map(|(_, name)| format!("{noun} {name}"));
        Cause { reason, header: message_header.or(class_header), reader }
    }
}

/// Returns the innermost exception in the stack trace of a dead letter. Frameworks wrap it in one that says little.
pub fn root_cause(headers: &[Header]) -> Option<String> {
    let trace = headers.iter().rfind(|header| header.key.ends_with(b"stacktrace"))?.value.as_ref()?;
    String::from_utf8_lossy(trace)
        .lines()
        .rev()
        .find_map(|line| line.strip_prefix("Caused by: "))
        .map(str::to_owned)
}

/// Returns the most telling words about a failure: the message of the innermost exception, or else the latest message.
pub fn short_reason(headers: &[Header], own_topic: &str) -> Option<String> {
    let writer = origin(headers, own_topic)?.writer;
    match root_cause(headers) {
        Some(root) => Some(root.split_once(": ").map_or(root.as_str(), |(_, message)| message).to_owned()),
        None => writer.first_line(headers, writer.cause_headers().message).map(|(_, message)| message),
    }
}
