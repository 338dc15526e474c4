//! Groups and topics that a call of `kafka-consumer-groups` selects.

use kr_ops::group::topics::{self, TopicChoice};
use serde::Deserialize;

use crate::error::CliError;
use crate::kafka_scripts::call::{Call, ScriptError};
use crate::kafka_scripts::options::ScriptOptions;

/// Item of `kr group list`.
#[derive(Deserialize)]
pub(super) struct ListedGroup {
    pub(super) group: String,
    pub(super) state: Option<String>,
    pub(super) r#type: Option<String>,
    protocol_type: Option<String>,
}

/// Lists the groups of consumers. `filter` has options of `kr group list`.
pub(super) async fn consumer_groups(
    call: &mut Call,
    filter: &[&str],
) -> Result<Vec<ListedGroup>, ScriptError> {
    let mut groups: Vec<ListedGroup> = call.items(&[&["group", "list"], filter].concat()).await?;
    groups.retain(|group| matches!(group.protocol_type.as_deref(), None | Some("" | "consumer")));
    Ok(groups)
}

/// Connects, and returns the groups of `--group` or `--all-groups`, sorted by name.
pub(super) async fn selected_groups(call: &mut Call) -> Result<Vec<String>, ScriptError> {
    let mut names = call.options.values("group");
    if names.is_empty() && !call.options.flag("all-groups") {
        return Err(call.options.missing("--group or --all-groups").into());
    }

    call.connect().await?;
    if names.is_empty() {
        names = consumer_groups(call, &[]).await?.into_iter().map(|listed| listed.group).collect();
    }
    names.sort();
    names.dedup();
    Ok(names)
}

/// Takes the values of `--topic`.
pub(super) fn topic_choices(options: &mut ScriptOptions) -> Result<Vec<TopicChoice>, CliError> {
    let parse = |text: &String| {
        topics::parse(text.trim())
            .map_err(|reason| CliError::usage(format!("--topic {text} is invalid: {reason}")))
    };
    options.values("topic").iter().map(parse).collect()
}
