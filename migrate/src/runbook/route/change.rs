//! Describes changes of Compose services as the steps of a route.

use kr_text::settings_file::ComposeDocument;
use kr_text::yaml::{self, Layout};
use serde_json::{Value, json};

use super::{UpgradeStep, step};
use crate::checks::some;
use crate::compose::service_change::ServiceChange;
use crate::deployment::service::mounts;

/// Changes with one purpose, which are applied one service at a time.
pub(super) struct Round {
    pub purpose: &'static str,
    /// Step of the script that can apply them.
    pub script_step: &'static str,
    pub changes: Vec<ServiceChange>,
}

impl Round {
    pub(super) fn step(&self, document: &ComposeDocument) -> UpgradeStep {
        let Self { purpose, changes, .. } = self;
        let mut advice = format!("{purpose}: {}", some(changes.iter().map(|change| &change.service)));
        match changes.iter().filter(|change| !change.moves.is_empty()).count() {
            0 => {}
            1 => advice += "; copy its data into a volume",
            _ => advice += "; copy their data into volumes",
        }
        if changes
            .iter()
            .flat_map(|change| &change.variables)
            .any(|(name, _)| name.ends_with("INTER_BROKER_LISTENER_NAME"))
        {
            advice += "; let the controller reach it";
        }

        let mut described = step(advice);
        let mut excerpt = json!({});
        for change in changes {
            let settings =
                change.variables.iter().map(|(name, value)| format!("{}: {name}={value}", change.service));
            described.settings.extend(settings);
            described.difference.extend(difference(change, document));
            add_to_excerpt(change, document, &mut excerpt);
        }
        described.compose_lines =
            yaml::to_string(&excerpt, Layout::Editable).lines().map(str::to_owned).collect();
        described
    }
}

/// Lists what a service gains and loses. Unlike a diff of the text, this shows no secret of a neighbouring entry.
fn difference(change: &ServiceChange, document: &ComposeDocument) -> Vec<String> {
    let mut lines = vec![format!("{}:", change.service)];
    lines.extend(change.image.iter().map(|image| format!("+ image {image}")));
    lines.extend(change.port.iter().map(|port| format!("+ port {port}")));

    let removed =
        mounts(&document.services[&change.service]).into_iter().filter(|mount| change.removes(mount));
    lines.extend(removed.map(|mount| format!("- volume {}", mount.target.display())));
    for (data, volume) in change.new_volumes(document) {
        lines.push(format!("+ volume {volume}:{}, with a copy of {}", data.mount, data.from));
    }
    if change.is_reowned {
        lines.extend(
            change.lasting.iter().map(|directory| format!("+ owner {} for {directory}", change.owner)),
        );
    }

    lines.extend(change.removed_variables.iter().map(|name| format!("- {name}")));
    lines.extend(change.variables.iter().map(|(name, value)| format!("+ {name}={value}")));
    lines.extend(
        change.copied_variables.iter().map(|(name, origin)| format!("+ {name}, with the value of {origin}")),
    );
    lines
}

/// Adds the new fields of a service to a part of a Compose file. Its `environment` keeps its syntax.
fn add_to_excerpt(change: &ServiceChange, document: &ComposeDocument, excerpt: &mut Value) {
    let variables = change.variables.iter().map(|(name, value)| (name, value.replace('$', "$$")));
    let environment: Value = if document.services[&change.service]["environment"].is_array() {
        variables.map(|(name, value)| format!("{name}={value}")).collect()
    } else {
        variables.collect()
    };

    let volumes = change.new_volumes(document);
    let mounts = volumes.iter().map(|(data, volume)| format!("{volume}:{}", data.mount)).collect();
    let fields = [
        ("image", json!(change.image)),
        ("ports", json!(change.port.as_slice())),
        ("volumes", mounts),
        ("environment", environment),
    ];
    let empty = [Value::Null, json!([]), json!({})];
    excerpt["services"][&change.service] =
        fields.into_iter().filter(|(_, value)| !empty.contains(value)).collect();
    for (_, volume) in volumes {
        excerpt["volumes"][volume] = json!({});
    }
}
