//! Variables and shell functions that the commands of a runbook use, in every output format.
//!
//! The functions are the same for all clusters and are kept in `shell/`. Only the variables are generated.

use std::fmt::Write as _;

use kr_text::shell::quoted;

use super::{Access, Variables};

const MACHINES: &str = include_str!("shell/machines.sh");
const CONNECTIONS: &str = include_str!("shell/connections.sh");
const STEPS: &str = include_str!("shell/steps.sh");
const CHANGES: &str = include_str!("shell/changes.sh");

const OWN_FUNCTIONS: &str = "\
# Your own versions of these variables and functions can be in a file: FUNCTIONS=./functions.sh sh FILE STEP
[ -z \"${FUNCTIONS:-}\" ] || . \"$FUNCTIONS\"
";

/// Returns the definitions of all variables and functions.
pub(super) fn definitions(variables: &Variables) -> String {
    let [machines, connections, steps, changes] =
        [MACHINES, CONNECTIONS, STEPS, CHANGES].map(without_lint_directives);
    let (cluster, credentials) = (cluster(variables), credentials(&variables.access));
    [machines, cluster, credentials, connections, steps, changes, OWN_FUNCTIONS.to_owned()].join("\n")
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
        ("PREPARED_FOLDER", &variables.access.folder.clone().unwrap_or_default()),
        ("CONTROLLER_FILES", &variables.controller_files),
        ("MIGRATION_FILES", &variables.migration_files),
        ("KRAFT_FILES", &variables.kraft_files),
        ("REPLACED_FILES", &variables.replaced_files),
        ("COLOCATED_NODES", &variables.colocated_nodes),
        ("BROKER_SERVICE", &variables.broker_service),
    ] {
        let _ = writeln!(text, "{name}={}", quoted(value));
    }
    text
}

fn credentials(access: &Access) -> String {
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
        let _ = writeln!(text, "{name}=${{{name}-{}}}", value.as_deref().map(quoted).unwrap_or_default());
    }
    let words = |words: &[String]| words.iter().map(|word| format!(" {}", quoted(word))).collect::<String>();
    let _ = writeln!(text, "with_client_options() {{ kr \"$@\"{}; }}", words(&brokers.options));
    let _ = writeln!(text, "with_check_options() {{ \"$@\"{}; }}", words(&access.check_options));
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cluster_id_stays_one_word_in_the_remote_shell() {
        let id = "a'; echo $(echo b)";
        // Like ssh, this function passes the words after the host to a shell.
        let ssh = r#"ssh() { shift 3; sh -c "printf '[%s]' $*"; }"#;
        let script = format!("{MACHINES}{ssh}\nformat controller-1 host {} 3.9", quoted(id));
        let output = std::process::Command::new("sh").args(["-c", &script]).output().unwrap();
        let words = String::from_utf8(output.stdout).unwrap();
        assert!(
            words.starts_with(&format!("[format][--cluster-id={id}][--release-version][3.9]")),
            "{words}"
        );
    }
}
