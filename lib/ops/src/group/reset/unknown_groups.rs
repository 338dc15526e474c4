//! Finds the named groups of a reset that do not exist. Kafka would create them with the commit.

use std::collections::BTreeMap;

use kr_client::Client;
use kr_text::list::first_few;
use kr_text::shell::{operand_with, option, word};
use kr_text::spelling;

use super::positions::{GROUPS_NAMED, Target};
use super::request::ResetRequest;
use crate::finding::{Correction, Finding, Mistake};
use crate::group::changeable::ChangeableGroup;

/// Returns a mistake if some of the groups do not exist. A group that cannot be described is not among them.
pub async fn find(
    client: &Client,
    groups: &BTreeMap<String, ChangeableGroup>,
    request: &ResetRequest<'_>,
) -> Option<Finding> {
    let unknown: Vec<&str> =
        groups.iter().filter(|(_, group)| group.state.is_none()).map(|(name, _)| name.as_str()).collect();
    let text = match unknown.as_slice() {
        [] => return None,
        [name] => format!("group \"{name}\" does not exist"),
        names => format!("these groups do not exist: {}", first_few(names, GROUPS_NAMED)),
    };
    let mut mistake = Finding::mistake(Mistake::UnknownGroup, text);

    // Without the list of groups, only the suggestions are missing.
    let known = client.visible_groups().await.map(|(groups, _)| groups).unwrap_or_default();
    for name in unknown.iter().take(GROUPS_NAMED) {
        if let Some(near) = spelling::nearest(name, known.iter().map(|group| group.id.as_str())) {
            mistake = mistake.corrected(Correction::new(name, near));
        }
    }
    Some(mistake.hint(format!("to create a group, use `kr {}`", creating_command(unknown[0], request))))
}

/// Returns the command that creates a group with the offsets of the reset.
fn creating_command(group: &str, request: &ResetRequest<'_>) -> String {
    let target = request.target;
    let mut options: Vec<String> =
        request.topics.iter().map(|choice| option("--topic", &choice.to_string())).collect();
    match target {
        Target::Group(other) => {
            format!("group clone {} {}", word(other), operand_with(group, &options.join(" ")))
        }
        Target::File(path) => {
            let file = word(&path.to_string_lossy());
            format!("offset import {file} {}", operand_with(group, &options.join(" ")))
        }
        _ => {
            if options.is_empty() {
                options.push("--topic TOPIC".to_owned());
            }
            options.push(option("--to", if target.is_relative() { "POSITION" } else { request.position }));
            format!("group create {}", operand_with(group, &options.join(" ")))
        }
    }
}
