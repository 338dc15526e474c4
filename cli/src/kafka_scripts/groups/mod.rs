//! `kafka-consumer-groups`: lists, describes and deletes groups, and resets and deletes their offsets.
//!
//! Kafka's tool prints most errors to standard output and exits with 0. Here, they also have exit code 1, except those in
//! the table of `--delete-offsets`.

mod delete;
mod describe;
mod output;
mod reset;
mod selection;

use self::output::{STATE, ScriptTable, cell};
use self::selection::consumer_groups;
use super::call::{Call, ScriptError};
use crate::commands::group::list::{self, ListArgs};
use crate::error::CliError;

pub(super) const OPTIONS: &str = "bootstrap-server= command-config= list describe delete reset-offsets delete-offsets group= \
    all-groups offsets members state? type? topic= all-topics to-earliest to-latest to-current to-offset= to-datetime= by-duration= \
    shift-by= from-file= export timeout= verbose dry-run execute yes y";

/// Runs `kafka-consumer-groups`.
pub(super) async fn run(call: &mut Call) -> Result<(), ScriptError> {
    call.context.global.timeout = call.options.millis("timeout")?.or(call.context.global.timeout);
    match call.options.action("list describe delete reset-offsets delete-offsets")? {
        "list" => list(call).await,
        "describe" => describe::run(call).await,
        "delete" => delete::groups(call).await,
        "delete-offsets" => delete::offsets(call).await,
        _ => reset::run(call).await,
    }
}

async fn list(call: &mut Call) -> Result<(), ScriptError> {
    let states = call.options.value("state")?;
    let types = call.options.value("type")?;
    let wanted_states = states.iter().flat_map(|states| kr_kafka::configs::list(states)).map(|state| {
        list::state(state).map_err(|reason| CliError::usage(format!("--state {state} is invalid: {reason}")))
    });
    let wanted_states = wanted_states.collect::<Result<_, _>>()?;
    let wanted_types = types.iter().flat_map(|types| kr_kafka::configs::list(types));
    let wanted_types = Vec::from_iter(wanted_types.map(str::to_ascii_lowercase));
    if wanted_types.iter().any(|kind| kind != "classic" && kind != "consumer") {
        return Err(call.options.missing("classic or consumer after --type").into());
    }

    call.connect().await?;
    let filter = ListArgs::with_states_and_types(wanted_states, wanted_types);
    let groups = consumer_groups(call, &filter, states.is_some()).await?;
    if states.is_none() && types.is_none() {
        return call.print_all_escaped(groups.iter().map(|listed| &listed.id));
    }

    // Ten blanks follow the longest name.
    let name = ("GROUP", groups.iter().map(|listed| listed.id.chars().count()).fold(15, usize::max) + 10);
    let mut table = ScriptTable::new([name], groups.iter().map(|listed| [listed.id.clone()]));
    if states.is_some() {
        table.insert_after(name, [STATE], groups.iter().map(|listed| [cell(listed.state.as_ref())]));
    }
    if types.is_some() {
        table.insert_after(
            name,
            [("TYPE", 20)],
            groups.iter().map(|listed| [cell(listed.group_type.as_ref())]),
        );
    }
    table.print(call)
}
