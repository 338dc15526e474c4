//! Turns changes of Compose services into steps: the lines for the file, and the commands that apply them.
//!
//! Data is copied out of the stopped container before the file changes, and that copy stays as a backup.

use std::path::Path;

use kr_text::settings_file::ComposeDocument;
use kr_text::shell::{option, quoted, word};
use serde_json::Value;

use super::{StepText, UpgradeStep, step};
use crate::checks::some;
use crate::deployment::service::mounts;

/// Seconds that a node gets for a clean shutdown. Compose's default is 10.
const STOP_SECONDS: u32 = 300;

/// Data that moves from a container into a new named volume.
pub(super) struct DataMove {
    /// Directory in the old container; `None` for wurstmeister's default, which is named after the container.
    pub from: Option<String>,
    /// Directory in the new container.
    pub to: String,
    /// Path of the volume, at or above that directory.
    pub mount: String,
}

/// Change of a service that one restart applies.
#[derive(Default)]
pub(super) struct ServiceChange {
    pub service: String,
    pub image: Option<String>,
    /// Entry for `ports`.
    pub port: Option<String>,
    pub variables: Vec<(String, String)>,
    /// Instructions that the lines cannot express, such as a removal.
    pub other_changes: Vec<String>,
    pub moves: Vec<DataMove>,
    /// Directories that stay in their volume, and get another owner.
    pub reowned: Vec<String>,
    /// User of the new container.
    pub owner: String,
    /// Command that waits until the next service may restart.
    pub wait: Option<String>,
}

impl ServiceChange {
    pub(super) fn new(service: &str) -> Self {
        Self { service: service.to_owned(), ..Self::default() }
    }

    /// Sets a variable, in place of an earlier value.
    pub(super) fn set(&mut self, name: impl Into<String>, value: impl Into<String>) {
        let name = name.into();
        self.variables.retain(|(other, _)| *other != name);
        self.variables.push((name, value.into()));
    }

    pub(super) fn is_empty(&self) -> bool {
        self.image.is_none() && self.port.is_none() && self.variables.is_empty() && self.moves.is_empty()
    }
}

/// Compose file that the steps change.
#[derive(Clone, Copy)]
pub(super) struct ComposeFile<'a>(pub &'a ComposeDocument);

impl ComposeFile<'_> {
    /// Returns a command of Compose for this file.
    pub(super) fn command(self, words: &str) -> String {
        format!("docker compose {} {words}", option("-f", &self.0.path.display().to_string()))
    }

    /// Returns the steps that apply changes, one service at a time.
    pub(super) fn steps(self, purpose: &str, mut changes: Vec<ServiceChange>) -> Vec<UpgradeStep> {
        changes.retain(|change| !change.is_empty());
        let (moving, staying): (Vec<_>, Vec<_>) =
            changes.into_iter().partition(|change| !change.moves.is_empty());

        let mut steps = Vec::new();
        for change in moving {
            steps.push(self.save_data(&change));
            steps.push(self.apply(purpose, &[change]));
        }
        if !staying.is_empty() {
            steps.push(self.apply(purpose, &staying));
        }
        steps
    }

    fn save_data(self, change: &ServiceChange) -> UpgradeStep {
        let service = word(&change.service);
        let mut commands = Vec::new();
        if change.moves.iter().any(|data| data.from.is_none()) {
            let print = self
                .command(&format!("exec -T {service} sh -c 'echo /kafka/kafka-logs-$(cat /etc/hostname)'"));
            commands.push(format!("log_dir=$({print})"));
        }
        commands.push(self.command(&format!("stop -t {STOP_SECONDS} {service}")));

        for (data, volume) in change.moves.iter().zip(self.new_volumes(change)) {
            let source = match &data.from {
                Some(directory) => word(&format!("{}:{directory}/.", change.service)),
                None => format!("{service}:\"${{log_dir:?}}\"/."),
            };
            let backup = word(&format!("{volume}-backup"));
            commands.push(format!("mkdir {backup} && {}", self.command(&format!("cp {source} {backup}"))));
        }

        let advice = format!(
            "stop the service {service} and copy its data, which its next container would not have; go on only if that works"
        );
        UpgradeStep { commands, ..step(advice) }
    }

    fn apply(self, purpose: &str, changes: &[ServiceChange]) -> UpgradeStep {
        let names = some(changes.iter().map(|change| &change.service));
        let mut advice = vec![format!("{purpose}: merge these lines into {}", self.0.path.display())];
        for change in changes {
            let scope = if changes.len() > 1 { format!("for {}, ", change.service) } else { String::new() };
            let others = change.other_changes.iter().cloned().chain(self.replaced_mounts(change));
            advice.extend(others.map(|other| format!("{scope}{other}")));
        }
        let has_wait = changes.iter().any(|change| change.wait.is_some());
        let wait = if has_wait { ", and wait until the cluster has recovered" } else { "" };
        advice.push(format!("then restart {names}{wait}"));

        let mut settings = Vec::new();
        for change in changes {
            settings.extend(
                change.variables.iter().map(|(name, value)| format!("{}: {name}={value}", change.service)),
            );
        }
        let commands: Vec<String> = changes.iter().flat_map(|change| self.restart(change)).collect();
        UpgradeStep {
            settings,
            compose_lines: self.lines(changes),
            purpose: Some(match changes.first().and_then(|change| change.image.as_ref()) {
                Some(image) => format!("{purpose} (image {image})"),
                None => purpose.to_owned(),
            }),
            short_form: self.short_form(purpose, changes, &commands),
            commands,
            ..step(advice.join("; "))
        }
    }

    /// Words a change in one sentence, if all services get the same image, port and variables, and nothing else.
    fn short_form(self, purpose: &str, changes: &[ServiceChange], commands: &[String]) -> Option<StepText> {
        let first = changes.first()?;
        let mut lines = self.variable_lines(first);
        let is_simple = |change: &ServiceChange| {
            let is_same = change.image == first.image
                && change.port == first.port
                && self.variable_lines(change) == lines;
            is_same && change.moves.is_empty() && change.other_changes.is_empty()
        };
        if !changes.iter().all(is_simple) {
            return None;
        }

        let mut parts = Vec::from_iter(first.image.iter().map(|image| format!("the image {image}")));
        parts.extend(first.port.iter().map(|port| format!("the port {}", scalar(port))));
        match lines.len() {
            0 => {}
            1 => parts.push("this variable".to_owned()),
            _ => parts.push("these variables".to_owned()),
        }

        let services: Vec<String> = changes.iter().map(|change| format!("\"{}\"", change.service)).collect();
        let edit = format!("{purpose}: give {} {}", services.join(", "), parts.join(" and "));
        if let [command] = commands {
            return Some(StepText { advice: format!("{edit}, and run `{command}`"), lines });
        }
        lines.extend(commands.iter().map(|command| format!("$ {command}")));
        Some(StepText { advice: format!("{edit}, and run the commands in this order"), lines })
    }

    /// Returns the entries for the `environment` of a service, in its syntax.
    fn variable_lines(self, change: &ServiceChange) -> Vec<String> {
        let is_list = self.0.services[&change.service]["environment"].is_array();
        let lines = change.variables.iter().map(|(name, value)| {
            if is_list {
                format!("- {}", scalar(&format!("{name}={value}")))
            } else {
                format!("{name}: {}", scalar(value))
            }
        });
        lines.collect()
    }

    /// Returns the instructions for mounts at whose path a new volume belongs.
    fn replaced_mounts(self, change: &ServiceChange) -> Vec<String> {
        let mounts = mounts(&self.0.services[&change.service]);
        let replaced = change
            .moves
            .iter()
            .filter(|data| mounts.iter().any(|mount| mount.target == Path::new(&data.mount)));
        replaced.map(|data| format!("remove the old mount at {}", data.mount)).collect()
    }

    /// Returns a name for the volume of each move that the file does not use yet.
    fn new_volumes(self, change: &ServiceChange) -> Vec<String> {
        let first = format!("{}-data", change.service);
        let numbered = (2..u8::MAX).map(|number| format!("{first}-{number}"));
        let names = std::iter::once(first.clone()).chain(numbered);
        names.filter(|name| !self.0.text.contains(name)).take(change.moves.len()).collect()
    }

    /// Returns the part of a Compose file with the changes. Each `environment` keeps its syntax.
    fn lines(self, changes: &[ServiceChange]) -> Vec<String> {
        let mut lines = vec!["services:".to_owned()];
        for change in changes {
            lines.push(format!("  {}:", change.service));
            lines.extend(change.image.iter().map(|image| format!("    image: {image}")));
            if let Some(port) = &change.port {
                lines.extend(["    ports:".to_owned(), format!("      - {}", scalar(port))]);
            }

            if !change.moves.is_empty() {
                lines.push("    volumes:".to_owned());
            }
            for (data, volume) in change.moves.iter().zip(self.new_volumes(change)) {
                lines.push(format!("      - {volume}:{}", data.mount));
            }

            if !change.variables.is_empty() {
                lines.push("    environment:".to_owned());
            }
            lines.extend(self.variable_lines(change).iter().map(|line| format!("      {line}")));
        }

        let volumes: Vec<String> = changes.iter().flat_map(|change| self.new_volumes(change)).collect();
        if !volumes.is_empty() {
            lines.push("volumes:".to_owned());
        }
        lines.extend(volumes.iter().map(|volume| format!("  {volume}: {{}}")));
        lines
    }

    fn restart(self, change: &ServiceChange) -> Vec<String> {
        let service = word(&change.service);
        let as_root = |options: &str, script: &str| {
            self.command(&format!(
                "run --rm --no-deps --user 0{options} --entrypoint sh {service} -c {}",
                quoted(script)
            ))
        };
        let chown = |directory: &str| format!("chown -R {} {}", word(&change.owner), word(directory));

        let mut commands = Vec::new();
        if change.moves.is_empty() && !change.reowned.is_empty() {
            commands.push(self.command(&format!("stop -t {STOP_SECONDS} {service}")));
        }
        commands.extend(change.reowned.iter().map(|directory| as_root("", &chown(directory))));
        for (data, volume) in change.moves.iter().zip(self.new_volumes(change)) {
            let to = word(&data.to);
            let script = format!("mkdir -p {to} && cp -a /backup/. {to} && {}", chown(&data.mount));
            commands.push(as_root(&format!(" -v \"$PWD/{volume}-backup:/backup:ro\""), &script));
        }

        commands.push(self.command(&format!("up -d --no-deps -t {STOP_SECONDS} {service}")));
        commands.extend(change.wait.clone());
        commands
    }
}

/// Quotes a text for YAML, and keeps Compose from reading a reference in it.
fn scalar(text: &str) -> String {
    Value::from(text.replace('$', "$$")).to_string()
}
