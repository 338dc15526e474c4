//! Finds the named groups of a reset that are probably misspelled. Kafka would create them with the commit.

use std::collections::BTreeMap;

use kr_client::Client;
use kr_text::shell::{operand_with, option, word};
use kr_text::spelling::resembles;

use super::positions::Target;
use super::request::ResetRequest;
use crate::finding::{Correction, Finding, Mistake};
use crate::group::changeable::ChangeableGroup;

/// Returns a mistake for each group that does not exist, and whose name resembles an existing one, a pattern or a list.
pub async fn find(
    client: &Client,
    groups: &BTreeMap<String, ChangeableGroup>,
    request: &ResetRequest<'_>,
) -> Vec<Finding> {
    let unknown =
        Vec::from_iter(groups.iter().filter(|(_, group)| group.state.is_none()).map(|(name, _)| name));
    if unknown.is_empty() {
        return Vec::new();
    }

    // A new group takes nothing from the others, so it is created even if they cannot be listed.
    let known = client.visible_groups().await.map(|(groups, _)| groups).unwrap_or_default();
    let mistake = |name: &String| {
        let mistake = Finding::mistake(Mistake::UnknownGroup, format!("group \"{name}\" does not exist"));
        let mistake = match known.iter().find(|group| resembles(name, &group.id)) {
            Some(meant) => mistake.corrected(Correction::new(name, &meant.id)),
            None if name.contains(['*', ',']) => mistake.hint("separate groups with spaces, or add --regex"),
            None => return None,
        };
        Some(mistake.hint(format!("to create a group, use `kr {}`", creating_command(name, request))))
    };
    unknown.into_iter().filter_map(mistake).collect()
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
