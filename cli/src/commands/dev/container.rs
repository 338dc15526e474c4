//! `kr dev up --container`: takes the whole configuration of a broker from the variables and files of a Kafka image.

use std::path::Path;

use kr_devcluster::{Spec, State};
use kr_interchange::{Container, InterchangeError, ready_lines};

use super::foreign_settings::{ForeignSettingsArgs, report, settings_error, variables};
use crate::commands::prelude::*;
use crate::context::dev_clusters::root;

/// Reads the variables, and the files of `--server-properties`. The files are removed from the options, which would skip
/// their listeners and ids.
pub(super) fn read(foreign: &mut ForeignSettingsArgs, context: &Context) -> Result<Container, CliError> {
    crate::error::require_unix(
        "--container",
        "it is the entry point of the image; use --server-properties for a broker's settings",
    )?;
    let files = std::mem::take(&mut foreign.server_properties);
    let mut container =
        Container::read(&files, variables(context), Path::new("/")).map_err(settings_error)?;
    // Without the variable, the link would be one that the user has made for another purpose.
    let may_move = context.environment.var("KR_DATA_DIR").is_some();
    container.open_data_directory(&root(context)?, may_move).map_err(settings_error)?;
    Ok(container)
}

/// Returns the cluster that the container describes, and names the settings that it does not use.
pub(super) fn plan(container: Container, options: Spec, context: &mut Context) -> Result<Spec, CliError> {
    let planned = container.plan(options, &root(context)?);
    if let Err(InterchangeError::PartOfCluster { service, .. }) = &planned {
        service.lines().for_each(|line| context.io.print_stderr(&kr_text::escape::escape(line)));
    }
    let cluster = planned.map_err(settings_error)?;
    report(&cluster.settings, context);
    cluster.notes.iter().for_each(|note| context.print(note));
    Ok(cluster.spec)
}

/// Prints the log lines that tools wait for.
pub(super) fn print_ready_lines(state: &State, context: &mut Context) -> Result<(), CliError> {
    context.io.print(ready_lines(state))?;
    context.io.flush()
}
