//! Groups and topics that a call of `kafka-consumer-groups` selects.

use kr_client::admin::GroupListing;
use kr_ops::group::topics::{self, TopicChoice};

use crate::commands::group::list::ListArgs;
use crate::commands::group::select::Pattern;
use crate::error::CliError;
use crate::kafka_scripts::call::{Call, ScriptError};
use crate::kafka_scripts::options::ScriptOptions;

/// Lists the groups of consumers that `filter` selects.
pub(super) async fn consumer_groups(
    call: &mut Call,
    filter: &ListArgs,
    needs_states: bool,
) -> Result<Vec<GroupListing>, ScriptError> {
    let mut found = filter.find(&call.context.client().await?, &Pattern::All, needs_states).await?;
    call.report(&found.failures)?;
    found.groups.retain(|group| matches!(group.protocol_type.as_str(), "" | "consumer"));
    Ok(found.groups)
}

/// Connects, and returns the groups of `--group` or `--all-groups`, sorted by name.
pub(super) async fn selected_groups(call: &mut Call) -> Result<Vec<String>, ScriptError> {
    let mut names = call.options.values("group");
    if names.is_empty() && !call.options.flag("all-groups") {
        return Err(call.options.missing("--group or --all-groups").into());
    }

    call.connect().await?;
    if names.is_empty() {
        names = consumer_groups(call, &ListArgs::default(), false)
            .await?
            .into_iter()
            .map(|listed| listed.id)
            .collect();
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
