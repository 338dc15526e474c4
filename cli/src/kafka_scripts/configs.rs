//! `kafka-configs`: describes and changes the configs of topics, brokers and groups. [`super::users`] has users and clients.

use kr_client::admin::{ConfigDetail, ConfigEntry, ConfigSource, ConfigSynonym, ConfigTarget};
use kr_ops::config::entity::Entity;

use super::call::{Call, ScriptError, words};
use super::cluster::nodes;
use super::options::{ScriptOptions, pairs};
use super::topics::matching;
use super::users::{self, ConfigEdits, EntityName};
use crate::error::CliError;

pub(super) const OPTIONS: &str = "bootstrap-server= bootstrap-controller= command-config= zookeeper= alter describe all \
    add-config= delete-config= ip= ip-defaults client-metrics= broker-logger= entity-type= entity-name= entity-default \
    topic= broker= group= user= client= broker-defaults user-defaults client-defaults yes y unsafe? dry-run";

/// Kinds of entities. Each is also an option, and `--entity-type` takes its plural.
pub(super) const KINDS: [&str; 8] =
    ["topic", "broker", "group", "user", "client", "ip", "client-metrics", "broker-logger"];

/// Kinds that can only be described, with the command that changes them.
const READ_ONLY: [(&str, &str); 3] =
    [("ip", "quota set"), ("client-metrics", "client-metrics set"), ("broker-logger", "broker logger set")];

const ENTITIES_AT_ONCE: usize = 1_000;

/// Runs `kafka-configs`.
pub(super) async fn run(call: &mut Call) -> Result<(), ScriptError> {
    let options = &mut call.options;
    let action = options.action("alter describe")?;
    if action == "alter" && options.has("user") && options.has("client") {
        return Err(options.replaced("--user with --client", Some("use `kr quota set`".to_owned())).into());
    }
    let (kind, name) = entity(options)?;
    // These have quotas and credentials in place of configs.
    let has_quotas = ["user", "client", "ip"].contains(&kind);
    if action == "describe" {
        return if has_quotas {
            users::describe(call, kind, &name).await
        } else {
            describe(call, kind, name).await
        };
    }

    call.require_brokers(action)?;
    let options = &mut call.options;
    if let Some((_, command)) = READ_ONLY.iter().find(|(other, _)| *other == kind) {
        return Err(options
            .replaced(&format!("--alter with --{kind}"), Some(format!("use `kr {command}`")))
            .into());
    }

    let added = pairs("--add-config", &options.value("add-config")?.unwrap_or_default())?;
    let deleted =
        options.values("delete-config").iter().flat_map(|keys| crate::config::split(keys)).collect();
    let edits = ConfigEdits { added, deleted };
    if edits.added.is_empty() && edits.deleted.is_empty() {
        return Err(options.missing("--add-config or --delete-config").into());
    }

    let (description, entity) = match &name {
        EntityName::Named(name) => (format!("config for {kind} {name}"), ["--", name]),
        EntityName::Default => (format!("default config for {kind}s in the cluster"), ["--default", "--"]),
        EntityName::All => return Err(options.missing("--entity-name").into()),
    };

    if has_quotas {
        users::alter(call, kind, &name, &edits).await?;
    } else {
        call.connect().await?;
        edits.apply(call, &[kind, "config"], &entity).await?;
    }
    call.print_success(&format!("Completed updating {description}."))
}

pub(super) fn singular(kind: &str) -> &str {
    kind.trim_end_matches('s')
}

fn entity(options: &mut ScriptOptions) -> Result<(&'static str, EntityName), CliError> {
    for kind in KINDS {
        if let Some(name) = options.value(kind)? {
            return Ok((kind, EntityName::Named(name)));
        } else if options.flag(&format!("{kind}-defaults")) {
            return Ok((kind, EntityName::Default));
        }
    }
    let kind = match &words(&options.values("entity-type"))[..] {
        [] => Err(options.missing("--entity-type")),
        [typed] => KINDS
            .into_iter()
            .find(|kind| typed.strip_suffix('s') == Some(singular(kind)))
            .ok_or_else(|| options.unsupported(typed)),
        _ => Err(options.unsupported("several entity types").hint("for quotas, use `kr quota`")),
    }?;
    Ok(match options.value("entity-name")? {
        Some(name) => (kind, EntityName::Named(name)),
        None if ["broker", "user", "client", "ip"].contains(&kind) && options.flag("entity-default") => {
            (kind, EntityName::Default)
        }
        None => (kind, EntityName::All),
    })
}

/// Prints the configs that are set on the selected entities themselves, or with `--all` every config.
async fn describe(call: &mut Call, kind: &str, name: EntityName) -> Result<(), ScriptError> {
    let shows_all = call.options.flag("all");
    call.connect().await?;
    let names = match (name, kind) {
        (EntityName::Named(name), _) => vec![name],
        (EntityName::Default, _) => vec!["default".to_owned()],
        (EntityName::All, "topic") => matching(call, None, true).await?,
        (EntityName::All, "broker") => nodes(call, false)
            .await?
            .iter()
            .map(|broker| broker.id.to_string())
            .chain(["default".to_owned()])
            .collect(),
        (EntityName::All, "client-metrics") => call.context.client().await?.list_client_metrics().await?,
        (EntityName::All, _) => return Err(call.options.missing("--entity-name").into()),
    };

    let target = |name: &String| format!("{kind}/{name}").parse().map(|Entity(target)| target);
    let targets: Vec<ConfigTarget> =
        names.iter().map(target).collect::<Result<_, _>>().map_err(CliError::usage)?;
    let detail = ConfigDetail { synonyms: true, ..ConfigDetail::default() };
    let client = call.context.client().await?;
    // Each part is printed before the next is read, because the configs of all topics take much memory.
    for (names, targets) in names.chunks(ENTITIES_AT_ONCE).zip(targets.chunks(ENTITIES_AT_ONCE)) {
        for (name, (target, entries)) in names.iter().zip(client.describe_all_configs(targets, detail).await?)
        {
            let title = match target {
                ConfigTarget::BrokerDefault => "Default configs for brokers in the cluster are:".to_owned(),
                _ => format!(
                    "{} configs for {} {name} are:",
                    if shows_all { "All" } else { "Dynamic" },
                    singular(kind)
                ),
            };
            let shown = entries?.into_iter().filter(|entry| shows_all || entry.source == target.own_source());
            call.print_all_escaped(std::iter::once(title).chain(shown.map(entry_line)))?;
        }
    }
    Ok(())
}

fn entry_line(ConfigEntry { name, value, is_sensitive, synonyms, .. }: ConfigEntry) -> String {
    let value = value.as_deref().unwrap_or("null");
    let synonyms = Vec::from_iter(synonyms.iter().map(synonym)).join(", ");
    format!("  {name}={value} sensitive={is_sensitive} synonyms={{{synonyms}}}")
}

fn synonym(ConfigSynonym { name, value, source }: &ConfigSynonym) -> String {
    let source = match source {
        ConfigSource::Topic => "DYNAMIC_TOPIC_CONFIG",
        ConfigSource::Broker => "DYNAMIC_BROKER_CONFIG",
        ConfigSource::BrokerDefault => "DYNAMIC_DEFAULT_BROKER_CONFIG",
        ConfigSource::Group => "DYNAMIC_GROUP_CONFIG",
        ConfigSource::ClientMetrics => "DYNAMIC_CLIENT_METRICS_CONFIG",
        ConfigSource::Static => "STATIC_BROKER_CONFIG",
        ConfigSource::Default => "DEFAULT_CONFIG",
        _ => "UNKNOWN",
    };
    format!("{source}:{name}={}", value.as_deref().unwrap_or("null"))
}
