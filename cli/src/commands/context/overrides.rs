//! Reports a file of the project or a variable that keeps a saved change to a context from taking effect.

use kr_text::shell;

use crate::args::GlobalArgs;
use crate::commands::prelude::*;
use crate::config::store::PROJECT_FILE;
use crate::config::{Config, SourcedValue, Store, ValueSource, overlap};

/// Returns the reasons why commands without options do not use the context that is saved as the current one.
pub(super) fn of_selection(name: &str, context: &Context) -> Vec<String> {
    // The next command reports a configuration that is invalid.
    let Ok(next) = next_config(None, context) else { return Vec::new() };
    if let Err(error) = next.check().and_then(|()| next.check_target(&[])) {
        return vec![error.message];
    }

    let selected = next.context.as_ref().filter(|selected| selected.value.name != name);
    match (replaced_brokers(&next), selected) {
        (Some(warning), _) => vec![warning],
        (None, Some(SourcedValue { value, source: source @ ValueSource::Variable(_) })) => {
            vec![format!("commands in this shell still use \"{}\", which {source} selects", value.name)]
        }
        (None, Some(SourcedValue { value, .. })) => {
            vec![format!(
                "commands in this directory still use \"{}\", which {PROJECT_FILE} selects",
                value.name
            )]
        }
        (None, None) => replaced_properties(&next),
    }
}

/// Fails if the next command would reach another cluster than that of the context that was just selected. A script must
/// not continue then.
pub(super) fn require_effect(name: &str, context: &Context) -> Result<(), CliError> {
    // The next command fails itself if the configuration is invalid.
    let Ok(next) = next_config(None, context) else { return Ok(()) };
    let Some(entry) = next.store.contexts.get(name).filter(|_| next.check().is_ok()) else { return Ok(()) };

    let has_other_context = next.context_name().is_some_and(|other| other != name);
    let has_other_brokers = matches!(next.bootstrap.source, ValueSource::Variable(_))
        && !overlap(&next.bootstrap.value, &entry.bootstrap_servers);
    if !has_other_context && !has_other_brokers {
        return Ok(());
    }
    let Some(reason) = of_selection(name, context).into_iter().next() else { return Ok(()) };
    Err(CliError::failed(format!("saved \"{name}\" as your current context, but {reason}"))
        .hint(format!("remove that setting, or add `{}` to each command", shell::option("-c", name))))
}

/// Returns the reasons why commands do not use the settings that were just saved in `saved`, the user's file.
pub(super) fn of_settings(name: &str, saved: &Store, context: &Context) -> Vec<String> {
    let Ok(named) = next_config(Some(name), context) else { return Vec::new() };
    let file = named.store.contexts.get(name).map(|entry| &entry.file);
    if let Some(file) = file.filter(|file| Some(*file) != named.file.as_ref()) {
        return vec![format!(
            "only safety rules have an effect in this directory, because {} has its own context \"{name}\"",
            file.display()
        )];
    }

    let Ok(next) = next_config(None, context) else { return Vec::new() };
    let is_selected = next.context_name().or(saved.current.as_deref()) == Some(name);
    match replaced_brokers(&next) {
        _ if !is_selected => replaced_properties(&named),
        Some(warning) => vec![warning],
        None => replaced_properties(&next),
    }
}

/// Like [`of_settings`], for a context that `--use` may also have selected.
pub(super) fn of_new_context(name: &str, is_selected: bool, saved: &Store, context: &Context) -> Vec<String> {
    let warnings = of_settings(name, saved, context);
    if warnings.is_empty() && is_selected { of_selection(name, context) } else { warnings }
}

/// Prints the warnings.
pub(super) fn warn(warnings: Vec<String>, context: &mut Context) {
    for warning in warnings {
        context.warning(warning);
    }
}

/// Returns the target of the next command, with or without `-c`.
fn next_config(name: Option<&str>, context: &Context) -> Result<Config, CliError> {
    let config = context.global.config.clone();
    let global = GlobalArgs { config, context: name.map(str::to_owned), ..GlobalArgs::default() };
    context.config.reload(&global, &context.environment)
}

fn replaced_brokers(next: &Config) -> Option<String> {
    let brokers = next.named_server(None)?;
    let source = &next.bootstrap.source;
    matches!(source, ValueSource::Variable(_))
        .then(|| format!("commands in this shell still use {}, which {source} selects", brokers.address))
}

fn replaced_properties(next: &Config) -> Vec<String> {
    let warning = |(key, source)| format!("in this shell, {source} overrides {key} of the context");
    next.overridden_properties().into_iter().map(warning).collect()
}
