//! `kr connect apply`: creates or updates connectors from files. Nothing is changed unless all of them are valid.

use kr_connect::file::{self, Definition};
use kr_connect::{Connect, TargetState};
use kr_ops::connectors::ConnectorAction;
use kr_ops::finding::{Finding, Loss};

use super::outcome::{Plan, WaitingChangeArgs};
use super::row::parse_name;
use crate::commands::prelude::*;
use crate::inputs::files::read_properties;

declare!("connect apply", selects: Cluster, needs: []);

const EXAMPLES: &str = "\
Examples:
  kr connect apply orders-sink.json --dry-run
  kr connect apply file-source.properties file-sink.properties
  kr connect apply config.json --name orders-sink";

/// Arguments of `kr connect apply`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct ApplyArgs {
    /// JSON or properties files of connectors; - is standard input
    #[arg(value_name = "FILE", required = true, add = Names::Paths, add = Dash::AsTyped)]
    files: Vec<String>,
    /// Name of the connector, instead of the one in the file
    #[arg(long, value_name = "CONNECTOR", value_parser = parse_name, add = Names::CONNECTORS)]
    name: Option<String>,
    #[command(flatten)]
    change: WaitingChangeArgs,
    /// True if the command was typed as `kr connect create`.
    #[arg(skip)]
    pub(crate) is_create: bool,
}

/// Runs `kr connect apply`.
pub async fn run(args: &ApplyArgs, context: &mut Context) -> Result<Exit, CliError> {
    let definitions = read_files(args, context)?;
    let connect = context.required_connect().await?;

    let mut plan = Plan::default();
    for definition in definitions {
        add_to_plan(&connect, definition, args, &mut plan, context).await?;
    }
    plan.make_and_wait(&connect, &args.change, context).await
}

fn read_files(args: &ApplyArgs, context: &mut Context) -> Result<Vec<Definition>, CliError> {
    let mut definitions: Vec<Definition> = Vec::new();
    for path in &args.files {
        let unusable = |reason: String| CliError::usage(format!("cannot use {path}: {reason}"));
        let text = read_properties(path, context)?;
        let is_named_yaml = path.ends_with(".yaml") || path.ends_with(".yml");
        if is_named_yaml && !file::is_json(&text) {
            return Err(unusable(file::YAML_REFUSAL.to_owned()));
        }

        for definition in file::parse(&text, args.name.as_deref()).map_err(unusable)? {
            if definitions.iter().any(|known| known.name == definition.name) {
                return Err(unusable(format!("connector \"{}\" is defined twice", definition.name)));
            }
            definitions.push(definition);
        }
    }
    Ok(definitions)
}

/// Adds a connector to the plan as unchanged, to be configured, or to be created. Fails if the worker rejects its config.
async fn add_to_plan(
    connect: &Connect,
    definition: Definition,
    args: &ApplyArgs,
    plan: &mut Plan,
    context: &mut Context,
) -> Result<(), CliError> {
    let Definition { name, config, initial_state } = definition;
    let current = connect.find(&name).await?;
    for key in current.iter().flat_map(|current| config.doubtful_masks(&current.config)) {
        context.note(format!(
            "{key} of connector \"{name}\" keeps its value, because the stars in the file count as a mask"
        ));
    }
    let mut config = config.unmasked(current.as_ref().map(|current| &current.config)).map_err(|key| {
        CliError::usage(format!("cannot apply connector \"{name}\": the value of {key} is masked, and the worker has no stored value for it"))
            .hint("write the real value into the file, or a reference such as ${file:PATH:KEY}")
    })?;

    // Plugins connect to their database for the validation, which a connector without changes must not depend on.
    if let Some(current) = current.as_ref().filter(|current| current.config.differences(&config).is_empty()) {
        plan.keep(&current.summary());
        return Ok(());
    }

    let problems = connect.validate(&mut config).await?;
    if !problems.is_empty() {
        let listed: Vec<String> = problems.iter().map(|(key, message)| format!("{key}: {message}")).collect();
        return Err(CliError::failed(format!(
            "the worker rejects connector \"{name}\": {}",
            listed.join("; ")
        ))
        .hint("correct the file, or check the system that the connector connects to; nothing was changed"));
    }

    let action = match current {
        Some(mut current) => {
            if args.is_create {
                let text = format!("connector \"{name}\" already exists: its whole config is replaced");
                plan.report(Finding::consequence(Loss::SideEffect, text));
            }
            // A key that is a password in either config must be masked in both.
            current.config.share_password_keys(&mut config);
            ConnectorAction::Configure { current: current.into(), config }
        }
        None => {
            if initial_state != TargetState::Running {
                let state = initial_state.name();
                context.note(format!("the new connector \"{name}\" is {state}, as in its file"));
            }
            ConnectorAction::Create(config, initial_state)
        }
    };
    plan.add(&name, action);
    Ok(())
}
