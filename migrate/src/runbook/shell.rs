//! Variables and shell functions that the script of a runbook uses.
//!
//! The functions are the same for all clusters and are kept in `shell/`. Only the variables are generated.

use std::fmt::Write as _;

use kr_kafka::image::Image;
use kr_text::settings_file::ComposeDocument;
use kr_text::shell::quoted;

use super::machines::{ControllerPaths, Layout};
use super::{Access, BrokerAccess, Variables};
use crate::config::Stage;

const MACHINES: &str = include_str!("shell/machines.sh");
const UNITS: &str = include_str!("shell/units.sh");
const PROBES: &str = include_str!("shell/probes.sh");
const CONNECTIONS: &str = include_str!("shell/connections.sh");
const STEPS: &str = include_str!("shell/steps.sh");
const LOCK: &str = include_str!("shell/lock.sh");
const CHANGES: &str = include_str!("shell/changes.sh");
const ENGINE: &str = include_str!("shell/engine.sh");
const PROJECT: &str = include_str!("shell/project.sh");
const UPGRADE: &str = include_str!("shell/upgrade.sh");
const COPY: &str = include_str!("shell/copy.sh");
const COMPOSE: &str = include_str!("shell/compose.sh");

/// Options of every script. A shell that a signal ends would skip its `EXIT` trap.
pub(super) const STRICT_MODE: &str =
    "set -eu\ntrap 'exit 129' HUP; trap 'exit 130' INT; trap 'exit 141' PIPE; trap 'exit 143' TERM\n";

/// Leads to the usage unless there is exactly one argument, so that an option such as `--help` never runs a step.
pub(super) const ONE_ARGUMENT: &str = "[ $# = 1 ] || set --\n";

const OWN_FUNCTIONS: &str = "\
# Your own versions of these variables and functions can be in a file: FUNCTIONS=./functions.sh sh FILE STEP
[ -z \"${FUNCTIONS:-}\" ] || . \"$FUNCTIONS\"
";

/// Returns the definitions of all variables and functions.
pub(super) fn definitions(variables: &Variables) -> String {
    let parts = [
        layout(&variables.layout),
        without_lint_directives(MACHINES),
        without_lint_directives(UNITS),
        without_lint_directives(PROBES),
        cluster(variables),
        credentials(&variables.access, variables.access.compose.is_some()),
        without_lint_directives(CONNECTIONS),
        without_lint_directives(STEPS),
        without_lint_directives(LOCK),
        without_lint_directives(CHANGES),
        compose(variables) + OWN_FUNCTIONS,
    ];
    parts.join("\n")
}

/// Returns the start of the script that changes a Compose project before the migration.
pub(super) fn upgrade_definitions(
    document: &ComposeDocument,
    variables: &[(&str, String)],
    brokers: &BrokerAccess,
) -> String {
    let parts = [
        "#!/bin/sh\n# Edits your Compose file, and restarts one service at a time: sh FILE services, later sh FILE protocol\n"
            .to_owned()
            + STRICT_MODE,
        variables.iter().map(|(name, value)| format!("{name}={}\n", quoted(value))).collect(),
        credentials(&Access { brokers: brokers.clone(), ..Access::default() }, true),
        without_lint_directives(CONNECTIONS),
        without_lint_directives(STEPS),
        without_lint_directives(LOCK),
        project_file(document),
        without_lint_directives(COPY),
        without_lint_directives(UPGRADE),
        OWN_FUNCTIONS.to_owned(),
    ];
    parts.join("\n")
}

/// Returns the variables and functions for the operator's Compose file.
fn project_file(document: &ComposeDocument) -> String {
    let command = overridable("COMPOSE", Some("docker compose"));
    let path = quoted(&document.path.display().to_string());
    let is_default = u8::from(document.has_default_name());
    format!(
        "{command}PROJECT_FILE={path}\nIS_DEFAULT_FILE={is_default}\n{}",
        without_lint_directives(PROJECT)
    )
}

/// Returns a variable that the environment can override.
fn overridable(name: &str, value: Option<&str>) -> String {
    format!("{name}=${{{name}-{}}}\n", value.map(quoted).unwrap_or_default())
}

fn layout(layout: &Layout) -> String {
    let mut text = String::from(
        "# The machines, from the options of `kr migrate prepare`. The environment takes precedence. {id} is the id of a node.\n",
    );
    for (name, value) in [
        ("SSH_USER", layout.given.ssh_user.as_deref()),
        ("SERVICE_USER", layout.given.service_user.as_deref()),
        ("REMOTE_KAFKA_HOME", Some(&layout.kafka_home)),
        ("BROKER_SETTINGS", Some(&layout.broker_file)),
        ("CONTROLLER_SETTINGS", Some(&layout.controller_file)),
        ("BROKER_SERVICE", Some(&layout.broker_service)),
        ("CONTROLLER_SERVICE", Some(&layout.controller_service)),
        ("HAS_CONTAINERS", layout.has_containers.then_some("1")),
    ] {
        text.push_str(&overridable(name, value));
    }

    text.push_str("# The directory of each controller's metadata log, and its keystores and truststores.\n");
    text.push_str(&table("storage", layout, |paths| std::slice::from_ref(&paths.storage)));
    text.push_str(&table("stores", layout, |paths| &paths.stores));
    text
}

/// Returns a function that prints paths of the controller in its argument, one per line.
fn table(function: &str, layout: &Layout, select: fn(&ControllerPaths) -> &[String]) -> String {
    let mut text = format!("{function}() {{\n  case $1 in\n");
    for controller in &layout.controllers {
        let paths: Vec<String> = select(controller).iter().map(|path| quoted(path)).collect();
        if !paths.is_empty() {
            let _ = writeln!(text, "    {}) printf '%s\\n' {} ;;", controller.node, paths.join(" "));
        }
    }
    text + "    *) ;;\n  esac\n}\n"
}

/// Returns the variables and functions for a Compose project, or nothing for another deployment.
fn compose(variables: &Variables) -> String {
    let Some(project) = &variables.access.compose else { return String::new() };
    let mut text = String::from("# The Compose project, and the published ports of its containers.\n");
    text.push_str(&overridable("ADDRESS_MAP", Some(&project.address_rules())));
    let brokers = project.nodes.iter().filter(|node| !node.is_controller).map(|node| node.service.as_str());
    let _ = writeln!(text, "BROKER_SERVICES={}", quoted(&Vec::from_iter(brokers).join(" ")));
    let _ = writeln!(text, "PROJECT_ZOOKEEPER={}", quoted(&variables.zookeeper_of_brokers));
    let _ = writeln!(text, "ROLLBACK_FILES=${{CONTROLLER_FILES%/*}}/{}", Stage::Rollback.directory());
    let lasting =
        project.nodes.iter().filter(|node| node.has_lasting_volume()).map(|node| node.name.as_str());
    let _ = writeln!(text, "LASTING_NODES={}", quoted(&Vec::from_iter(lasting).join(" ")));

    text.push_str("select_container() {\n  case $1 in\n");
    for node in &project.nodes {
        let [service, directory] = [&node.service, &node.directory].map(|word| quoted(word));
        let Image { zookeeper_shell: shell, prefix, .. } = node.image;
        let _ = writeln!(
            text,
            "    {}) container={service} container_data={directory} container_zk={shell} container_prefix={prefix} ;;",
            node.name
        );
    }
    let functions =
        [project_file(&project.document), without_lint_directives(ENGINE), without_lint_directives(COMPOSE)];
    format!("{text}  esac\n}}\n{}\n", functions.join("\n"))
}

fn without_lint_directives(text: &str) -> String {
    text.split_inclusive('\n').filter(|line| !line.trim_start().starts_with("# shellcheck")).collect()
}

/// Returns the variables that select the cluster. The environment cannot change them by accident.
fn cluster(variables: &Variables) -> String {
    let mut text = String::from("# The cluster and its files.\n");
    for (name, value) in [
        ("BROKERS", &variables.brokers),
        ("CONTROLLERS", &variables.controllers),
        ("CONTROLLER_NODES", &variables.controller_nodes),
        ("ZOOKEEPER", &variables.zookeeper),
        ("OWN_CLUSTER", &variables.access.cluster_id.clone().unwrap_or_default()),
        ("PREPARED_FOLDER", &variables.access.folder.clone().unwrap_or_default()),
        ("CONTROLLER_FILES", &variables.controller_files),
        ("MIGRATION_FILES", &variables.migration_files),
        ("KRAFT_FILES", &variables.kraft_files),
        ("REPLACED_FILES", &variables.replaced_files),
        ("COLOCATED_NODES", &variables.colocated_nodes),
    ] {
        let _ = writeln!(text, "{name}={}", quoted(value));
    }
    text
}

fn credentials(access: &Access, has_address_map: bool) -> String {
    let Access { brokers, zookeeper, .. } = access;
    let mut text = String::from(
        "# Credentials and inputs, named after the options of kr. The environment takes precedence. They are names, paths \
         and\n# references such as env:NAME, never secrets.\n",
    );
    for (name, value) in [
        ("CLIENT_CONTEXT", &brokers.context),
        ("COMMAND_CONFIG", &brokers.command_config),
        ("CONTROLLER_CONFIG", &access.controller_config),
        ("ZK_CONFIG", &zookeeper.config),
        ("ZK_JAAS", &zookeeper.jaas),
        ("ZK_AUTH", &zookeeper.auth),
        ("ZK_TLS_CA", &zookeeper.tls_ca),
        ("ZK_TLS_CERT", &zookeeper.tls_cert),
        ("ZK_TLS_KEY", &zookeeper.tls_key),
        ("ENCODER_SECRET", &access.encoder_secret),
        ("WAIVERS", &access.waivers),
        ("LOGS", &None),
        ("WITHOUT", &None),
        ("UNSAFE", &None),
    ] {
        text.push_str(&overridable(name, value.as_deref()));
    }
    let words = |words: &[String]| words.iter().map(|word| format!(" {}", quoted(word))).collect::<String>();
    let map = if has_address_map { r#" ${ADDRESS_MAP:+--address-map "$ADDRESS_MAP"}"# } else { "" };
    let _ = writeln!(text, "with_client_options() {{ kr \"$@\"{}{map}; }}", words(&brokers.options));
    let _ = writeln!(text, "with_check_options() {{ \"$@\"{}; }}", words(&access.check_options));
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_stay_whole_in_the_remote_shell() {
        let id = "a'; echo $(echo b)";
        // Like ssh, this function passes the words after the host to a shell.
        let ssh = r#"ssh() { shift 2; sh -c "$*"; }"#;
        let script =
            format!("{MACHINES}{ssh}\nrun_as host \"$(id -un)\" printf '[%s]' {} '' 3.9", quoted(id));
        let output = std::process::Command::new("sh").args(["-c", &script]).output().unwrap();
        assert_eq!(String::from_utf8(output.stdout).unwrap(), format!("[{id}][][3.9]"));
    }
}
