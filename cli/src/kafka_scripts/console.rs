//! `kafka-console-producer` and `kafka-console-consumer`, for lines of text with or without keys.

use std::io::{self, Write};
use std::sync::Arc;
use std::time::Duration;

use serde::Deserialize;
use tokio::sync::Notify;

use super::call::{Call, ScriptError, words};
use super::topics::matching;
use crate::error::CliError;

pub(super) const PRODUCER_OPTIONS: &str =
    "bootstrap-server= broker-list= command-config= producer.config= topic= property= reader-property=";
pub(super) const CONSUMER_OPTIONS: &str = "bootstrap-server= command-config= consumer.config= topic= property= \
    formatter-property= from-beginning max-messages= timeout-ms=";

#[derive(Deserialize)]
struct BrokerConfig {
    value: Option<String>,
}

/// Takes the properties, and returns the text between key and value if the one named `switch` turns keys on.
fn key_separator(call: &mut Call, switch: &str) -> Result<Option<String>, CliError> {
    let (mut has_keys, mut separator) = (false, "\t".to_owned());
    for property in call.options.values("property reader-property formatter-property") {
        match property.split_once('=').unwrap_or((&property, "")) {
            ("key.separator", value) => value.clone_into(&mut separator),
            (key, value) if key == switch => has_keys = value.eq_ignore_ascii_case("true"),
            (key, _) => return Err(call.options.unsupported(&format!("the property {key}"))),
        }
    }
    // The options of `kr` have escapes.
    Ok(has_keys.then(|| separator.replace('\\', "\\\\")))
}

/// Connects, and creates a missing topic if the brokers would do that for Kafka's clients.
async fn connect_to_topic(call: &mut Call, topic: &str) -> Result<(), ScriptError> {
    call.connect().await?;
    if matching(call, None, true).await?.iter().any(|name| name == topic) {
        return Ok(());
    }
    let client = call.context.client().await?;
    let Some(broker) = client.view().brokers().next().map(|broker| broker.id.to_string()) else {
        return Ok(());
    };
    let configs: Vec<BrokerConfig> =
        call.items(&["broker", "config", "get", &broker, "-k", "auto.create.topics.enable"]).await?;
    match configs.iter().any(|config| config.value.as_deref() == Some("true")) {
        true => call.change(&["topic", "create", "--yes", "--if-not-exists", "--", topic]).await,
        false => Ok(()),
    }
}

/// Runs `kafka-console-producer`.
pub(super) async fn produce(call: &mut Call) -> Result<(), ScriptError> {
    let topic = call.options.required("topic")?;
    let mut line = vec!["produce".to_owned()];
    line.extend(key_separator(call, "parse.key")?.map(|separator| format!("--key-delim={separator}")));
    connect_to_topic(call, &topic).await?;
    line.extend(["--".to_owned(), topic]);
    call.context.global.quiet = true;
    call.run(&words(&line)).await
}

/// Output stream that reports each write.
struct WatchedOutput {
    inner: Box<dyn Write + Send>,
    written: Arc<Notify>,
}

impl Write for WatchedOutput {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.written.notify_one();
        self.inner.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.inner.flush()
    }
}

/// Runs `kafka-console-consumer`. As in Kafka, the end of `--timeout-ms` is a success.
pub(super) async fn consume(call: &mut Call) -> Result<(), ScriptError> {
    let topic = call.options.required("topic")?;
    let start = if call.options.flag("from-beginning") { "--offset=start" } else { "--offset=end" };
    let mut line = ["consume", "--follow", "--raw", "--uncommitted", start].map(str::to_owned).to_vec();
    line.extend(
        call.options
            .number("max-messages")?
            .filter(|count| *count >= 0)
            .map(|count| format!("--limit={count}")),
    );
    let format =
        |separator: String| format!("--format=%k{}%v\\n", separator.replace('%', "%%").replace('{', "%{"));
    line.extend(key_separator(call, "print.key")?.map(format));
    let patience = call.options.number("timeout-ms")?.and_then(|millis| u64::try_from(millis).ok());
    connect_to_topic(call, &topic).await?;
    line.extend(["--".to_owned(), topic]);

    let written = Arc::new(Notify::new());
    let inner = std::mem::replace(&mut call.context.io.stdout, Box::new(io::sink()));
    call.context.io.stdout = Box::new(WatchedOutput { inner, written: Arc::clone(&written) });
    call.context.global.quiet = true;
    let idle = async {
        let Some(millis) = patience else { return std::future::pending().await };
        while tokio::time::timeout(Duration::from_millis(millis), written.notified()).await.is_ok() {}
    };
    let line = words(&line);
    tokio::select! {
        biased;
        outcome = call.run(&line) => outcome,
        () = idle => Ok(()),
    }
}
