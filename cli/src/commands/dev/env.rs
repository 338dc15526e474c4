//! `kr dev env`: prints environment variables with which clients connect to a cluster.

use std::collections::BTreeMap;

use kr_devcluster::State;
use kr_text::shell::quoted;

use super::clusters::{NAME_VARIABLE, WhichArgs, existing, name_option};
use crate::commands::prelude::*;

/// Arguments of `kr dev env`.
#[derive(Debug, Args)]
pub struct EnvArgs {
    #[command(flatten)]
    name: WhichArgs,
}

/// The variables of a cluster.
#[derive(Debug, Serialize, JsonSchema)]
struct Variables {
    name: String,
    running: bool,
    variables: BTreeMap<&'static str, String>,
}

impl Item for Variables {
    const KIND: &'static str = "kr.dev.env/v1";

    fn write(items: &[Self], page: &mut Page) {
        for item in items {
            for (name, value) in &item.variables {
                page.line(&format!("export {name}={}", quoted(value)));
            }
        }
    }

    fn name(&self) -> String {
        self.name.clone()
    }
}

published!(Variables, "dev env");

/// Returns the variables with which clients connect to a cluster.
pub(super) fn variables(state: &State) -> BTreeMap<&'static str, String> {
    let bootstrap = state.bootstrap();
    let mut variables = BTreeMap::from([
        ("KR_BOOTSTRAP", bootstrap.clone()),
        ("KR_BOOTSTRAP_SERVERS", bootstrap.clone()),
        ("KAFKA_BOOTSTRAP_SERVERS", bootstrap),
        ("KR_CLUSTER_ID", state.cluster_id.clone()),
        (NAME_VARIABLE, state.name.clone()),
    ]);
    variables.extend(state.advertised_servers().map(|servers| ("KR_ADVERTISED_SERVERS", servers)));
    variables
}

/// Runs `kr dev env`.
pub fn run(args: &EnvArgs, context: &mut Context) -> Result<Exit, CliError> {
    let (cluster_dir, state) = existing(context, &args.name.name(context)?)?;
    let running = cluster_dir.is_running();
    if !running {
        let option = name_option(&state.name);
        context
            .note(&format!("cluster \"{}\" is not running; start it with `kr dev up{option}`", state.name));
    }
    let variables = Variables { name: state.name.clone(), running, variables: variables(&state) };
    context.show(&Report::of(vec![variables]))
}
