//! Global options that cannot affect a verb of `kr dev`: help omits them, and the verb warns of them.
//!
//! The verbs talk to the process of a local cluster, not to brokers, so client properties have nothing to apply to.

use crate::context::Context;

/// Options that a verb cannot use for the same reason.
pub struct UnusedOptions {
    /// Long names of the options.
    pub names: &'static [&'static str],
    reason: &'static str,
    hint: Option<&'static str>,
}

/// Options that select a cluster.
const SELECTION: &[&str] = &["bootstrap-server", "bootstrap-controller", "context"];

/// Returns the global options that cannot affect a command, such as `dev snapshot list`.
pub fn unused_options(path: &str) -> Vec<UnusedOptions> {
    let verb = match path.split_once(' ') {
        Some(("dev", verb)) => verb,
        None if path == "dev" => "",
        _ => return Vec::new(),
    };
    let unused = |names, reason| UnusedOptions { names, reason, hint: None };
    let mut options = vec![
        UnusedOptions {
            names: &["property", "command-config", "schema-registry-url", "sasl-password-stdin"],
            reason: "`kr dev` uses no client properties",
            hint: Some("to set a broker property, use `kr dev up --set KEY=VALUE`"),
        },
        unused(&["address-map", "proxy", "proxy-command"], "`kr dev` reaches its clusters directly"),
    ];
    options.extend(match verb {
        "run" => Some(unused(SELECTION, "`kr dev run` creates a cluster of its own")),
        "fixture start" => Some(unused(SELECTION, "a fixture has a cluster of its own")),
        "list" => Some(unused(SELECTION, "`kr dev list` lists all local clusters")),
        "snapshot list" | "snapshot delete" => Some(unused(SELECTION, "snapshots belong to no cluster")),
        _ => None,
    });
    let only_reads_files =
        ["list", "snapshot list", "snapshot delete", "snapshot save", "env", "logs", "acls", "export"];
    if only_reads_files.contains(&verb) {
        options.push(unused(&["timeout"], "the command only reads files"));
    }
    options
}

/// Warns of each global option that cannot affect a command. Scripts pass the same options to all commands.
pub fn warn_of_unused_options(path: &str, context: &mut Context) {
    unused_options(path).iter().for_each(|unused| warn(unused, context));
}

/// Warns if an option selects one cluster, although `--all` selects all of them.
pub(super) fn warn_of_selection_with_all(context: &mut Context) {
    warn(
        &UnusedOptions { names: SELECTION, reason: "--all selects all local clusters", hint: None },
        context,
    );
}

fn warn(unused: &UnusedOptions, context: &mut Context) {
    let global = &context.global;
    let given = [
        ("property", "-X", !global.properties.is_empty()),
        ("command-config", "--command-config", global.command_config.is_some()),
        ("schema-registry-url", "--schema-registry-url", global.schema_registry_url.is_some()),
        ("connect-url", "--connect-url", global.connect_url.is_some()),
        ("sasl-password-stdin", "--sasl-password-stdin", global.sasl_password_stdin),
        ("address-map", "--address-map", !global.address_map.is_empty()),
        ("proxy", "--proxy", global.proxy.is_some()),
        ("proxy-command", "--proxy-command", global.proxy_command.is_some()),
        ("bootstrap-server", "-b", !global.bootstrap.is_empty()),
        ("bootstrap-controller", "--bootstrap-controller", !global.bootstrap_controllers.is_empty()),
        ("context", "-c", global.context.is_some()),
        ("timeout", "--timeout", global.timeout.is_some()),
    ];

    for (name, flag, _) in given.iter().filter(|(name, _, is_set)| *is_set && unused.names.contains(name)) {
        context.warning(format!("{flag} has no effect here: {}", unused.reason));
        if *name == "property"
            && let Some(hint) = unused.hint
        {
            context.hint(hint);
        }
    }
}
