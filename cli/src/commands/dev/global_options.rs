//! Refuses the global options that cannot affect a verb of `kr dev`.
//!
//! The verbs talk to the process of a local cluster, not to brokers, so client properties have nothing to apply to.

use super::DevCommand;
use super::snapshot::SnapshotCommand;
use crate::args::GlobalArgs;
use crate::error::CliError;

/// Returns a usage error for the first global option that cannot affect a verb.
pub(super) fn refuse_unused(command: &DevCommand, global: &GlobalArgs) -> Result<(), CliError> {
    let first =
        |options: &[(&'static str, bool)]| options.iter().find(|(_, is_set)| *is_set).map(|(name, _)| *name);
    let refused = |option: &str, why: &str| CliError::usage(format!("{option} has no effect here: {why}"));
    if let Some(option) = first(&[
        ("-X", !global.properties.is_empty()),
        ("--command-config", global.command_config.is_some()),
        ("--schema-registry-url", global.schema_registry_url.is_some()),
        ("--sasl-password-stdin", global.sasl_password_stdin),
    ]) {
        let error = refused(option, "`kr dev` uses no client properties");
        return Err(error.hint("to set a broker property, use `kr dev up --set KEY=VALUE`"));
    }
    if let Some(option) = global.tunnel_options().next() {
        return Err(refused(option.flag, "`kr dev` reaches its clusters directly"));
    }
    let selection = first(&[
        ("-b", !global.bootstrap.is_empty()),
        ("--bootstrap-controller", !global.bootstrap_controllers.is_empty()),
        ("-c", global.context.is_some()),
    ]);
    match (command, selection) {
        (DevCommand::Run(_), Some(option)) => {
            Err(refused(option, "`kr dev run` creates a cluster of its own"))
        }
        (DevCommand::Import(_), Some(option)) => Err(refused(option, "name the new cluster with --name")),
        (DevCommand::List, Some(option)) => Err(refused(option, "`kr dev list` lists all local clusters")),
        (DevCommand::Snapshot(SnapshotCommand::List | SnapshotCommand::Delete(_)), Some(option)) => {
            Err(refused(option, "snapshots belong to no cluster"))
        }
        (DevCommand::Down(args), Some(option)) if args.all => {
            Err(refused(option, "--all selects all local clusters"))
        }
        (
            DevCommand::List
            | DevCommand::Snapshot(
                SnapshotCommand::List | SnapshotCommand::Delete(_) | SnapshotCommand::Save(_),
            )
            | DevCommand::Env(_)
            | DevCommand::Logs(_)
            | DevCommand::Acls(_)
            | DevCommand::Export(_),
            _,
        ) if global.timeout.is_some() => Err(refused("--timeout", "the command only reads files")),
        _ => Ok(()),
    }
}
