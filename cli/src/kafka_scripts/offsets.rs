//! `kafka-get-offsets`: prints an offset of each partition.

use serde::Deserialize;

use super::call::{Call, ScriptError, words};
use super::topics::matching;
use crate::error::CliError;

pub(super) const OPTIONS: &str =
    "bootstrap-server= broker-list= command-config= topic= partitions= time= exclude-internal-topics";

#[derive(Deserialize)]
struct ListedOffset {
    topic: String,
    partition: i32,
    offset: Option<i64>,
}

/// Runs `kafka-get-offsets`.
pub(super) async fn run(call: &mut Call) -> Result<(), ScriptError> {
    let options = &mut call.options;
    let position = match options.value("time")?.as_deref() {
        None | Some("-1" | "latest") => "latest".to_owned(),
        Some("-2" | "earliest") => "earliest".to_owned(),
        Some("-3" | "max-timestamp") => "max-timestamp".to_owned(),
        Some(text) => {
            let millis = text.parse::<i64>().ok().filter(|millis| *millis >= 0);
            match millis.and_then(|millis| jiff::Timestamp::from_millisecond(millis).ok()) {
                Some(time) => time.to_string(),
                None => return Err(options.unsupported(&format!("--time {text}")).into()),
            }
        }
    };
    let partitions = options.translated("partitions", "partition");
    let pattern = options.value("topic")?;
    let has_internal = !options.flag("exclude-internal-topics");

    call.connect().await?;
    let topics = matching(call, pattern.as_deref(), has_internal).await?;
    if topics.is_empty() {
        return Err(CliError::failed("no topic matches").into());
    }

    let line =
        [&["offset", "list", "--at", &position], &words(&partitions)[..], &["--"], &words(&topics)].concat();
    for ListedOffset { topic, partition, offset } in call.items(&line).await? {
        if let Some(offset) = offset {
            call.print_escaped(&format!("{topic}:{partition}:{offset}"))?;
        }
    }
    Ok(())
}
