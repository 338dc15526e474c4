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
    let mut filter = Vec::new();
    for state in states.iter().flat_map(|states| kr_kafka::configs::list(states)) {
        filter.extend(["--state", state]);
    }
    for kind in types.iter().flat_map(|types| kr_kafka::configs::list(types)) {
        if !["classic", "consumer"].iter().any(|known| kind.eq_ignore_ascii_case(known)) {
            return Err(call.options.missing("classic or consumer after --type").into());
        }
        filter.extend(["--type", kind]);
    }

    call.connect().await?;
    let groups = consumer_groups(call, &filter).await?;
    if states.is_none() && types.is_none() {
        return groups.iter().try_for_each(|listed| call.print_escaped(&listed.group));
    }

    // Ten blanks follow the longest name.
    let name = ("GROUP", groups.iter().map(|listed| listed.group.chars().count()).fold(15, usize::max) + 10);
    let mut table = ScriptTable::new([name], groups.iter().map(|listed| [listed.group.clone()]));
    if states.is_some() {
        table.insert_after(name, [STATE], groups.iter().map(|listed| [cell(listed.state.as_ref())]));
    }
    if types.is_some() {
        table.insert_after(name, [("TYPE", 20)], groups.iter().map(|listed| [cell(listed.r#type.as_ref())]));
    }
    table.print(call)
}
