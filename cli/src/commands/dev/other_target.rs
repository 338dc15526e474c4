//! Message of `kr dev up` if later commands go to another cluster, with the command that changes this.
//!
//! `kr dev up` never replaces the current context, because scripts and other terminals may rely on it.

use kr_text::message::Level;
use kr_text::shell::{Shell, word};

use super::ready::ReadyCluster;
use super::selection::clusters_at;
use crate::args::GlobalArgs;
use crate::config::{CONTEXT_VARIABLE, Config, ValueSource, project, split};
use crate::context::Context;

/// Warns unless a command without options would use this cluster. A user who has named it gets only a note.
pub(super) fn report_other_target(ready: &ReadyCluster, is_named: bool, context: &mut Context) {
    let global = GlobalArgs { config: context.global.config.clone(), ..GlobalArgs::default() };
    let Ok(next) = context.config.select(&global, &context.environment) else { return };
    let has_address =
        clusters_at(&next.bootstrap.value, context).is_ok_and(|names| names.contains(&ready.name));
    let is_secure = next.properties().any(|(key, protocol)| {
        key == "security.protocol" && !protocol.value.eq_ignore_ascii_case("PLAINTEXT")
    });
    let is_own = next
        .context
        .as_ref()
        .is_some_and(|chosen| chosen.value.is_dev && chosen.value.cluster() == ready.name);
    let has_login = is_own || is_secure == ready.secure.is_some();
    let target = match (next.check(), &next.bootstrap.source, &next.context) {
        (Err(error), ..) => error.message,
        _ if has_address && has_login => return,
        (_, ValueSource::Context { name, .. }, Some(chosen)) if chosen.source.is_default() => {
            format!("the current context is \"{name}\"")
        }
        (_, ValueSource::Context { name, .. }, _) => format!("$KR_CONTEXT selects the context \"{name}\""),
        (_, source, _) => format!("{source} selects {}", next.bootstrap.value.join(",")),
    };
    let problem = if has_address { "have the wrong security settings for" } else { "do not use" };
    let (level, hint_level) =
        if is_named { (Level::Note, Level::Tip) } else { (Level::Warning, Level::Hint) };
    context.print(&level.message(format!("other commands {problem} cluster \"{}\": {target}", ready.name)));
    let switch = switch_command(ready, &next, context);
    context.print(&hint_level.message(format!("switch to it with `{switch}`")));
}

/// Returns the weakest command that overrides the source of the other cluster.
fn switch_command(ready: &ReadyCluster, next: &Config, context: &Context) -> String {
    let environment = &context.environment;
    let is_set = |name: &str| environment.var(name).is_some() || environment.is_empty(name);

    // A context of the project can hide the one of the cluster.
    let servers = split(&ready.bootstrap_servers);
    let is_visible = |name: &&String| {
        next.store.contexts.get(*name).is_some_and(|entry| entry.bootstrap_servers == servers)
    };
    let has_bootstrap_variable = is_set("KR_BOOTSTRAP") || is_set("KR_BOOTSTRAP_SERVERS");
    let name = match ready.kr_context.as_ref().filter(is_visible) {
        Some(name) if !has_bootstrap_variable => name,
        _ => return Shell::current().eval(&format!("kr dev env --name {}", word(&ready.name))),
    };

    let project =
        project::find_project_file(environment).ok().flatten().filter(|file| file.is_trusted(environment));
    let project_selects =
        project.and_then(|file| file.store().ok()).is_some_and(|store| store.current.is_some());
    match &context.global.config {
        _ if is_set(CONTEXT_VARIABLE) || project_selects => Shell::current().export(CONTEXT_VARIABLE, name),
        Some(file) => format!("kr context use {} --config {}", word(name), word(&file.to_string_lossy())),
        None => format!("kr context use {}", word(name)),
    }
}
