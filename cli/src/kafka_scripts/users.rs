//! `kafka-configs` for users and clients: quotas and SCRAM credentials.

use std::collections::BTreeMap;
use std::io::Cursor;

use kr_devcluster::ClusterDir;
use kr_ops::report::successes;
use kr_text::java_number::java_number;

use super::call::{Call, ScriptError, words};
use super::storage::{ScramFields, edit_format};
use crate::context::dev_clusters::root;

/// Entities of one type that a call selects.
pub(super) enum EntityName {
    Named(String),
    Default,
    All,
}

impl EntityName {
    /// Returns true if it selects this name, or the default entity for `None`.
    fn selects(&self, name: Option<&str>) -> bool {
        match self {
            Self::Named(own) => name == Some(own),
            Self::Default => name.is_none(),
            Self::All => true,
        }
    }
}

/// Values of `--add-config` and `--delete-config`.
pub(super) struct ConfigEdits {
    pub(super) added: Vec<(String, String)>,
    pub(super) deleted: Vec<String>,
}

impl ConfigEdits {
    /// Runs `kr NOUN set` and `kr NOUN unset` for an entity.
    pub(super) async fn apply(
        &self,
        call: &mut Call,
        noun: &[&str],
        entity: &[&str],
    ) -> Result<(), ScriptError> {
        let added: Vec<String> = self.added.iter().map(|(key, value)| format!("{key}={value}")).collect();
        let mut commands = vec![("set", &added), ("unset", &self.deleted)];
        commands.retain(|(_, entries)| !entries.is_empty());
        call.require_one_command(commands.len(), "use --add-config and --delete-config in separate calls")?;

        for (verb, entries) in commands {
            call.change(&[noun, &[verb], entity, &words(entries)].concat()).await?;
        }
        Ok(())
    }
}

/// Changes the quotas or the credentials of a `user` or a `client`.
pub(super) async fn alter(
    call: &mut Call,
    kind: &str,
    name: &EntityName,
    edits: &ConfigEdits,
) -> Result<(), ScriptError> {
    let mut keys = edits.added.iter().map(|(key, _)| key).chain(&edits.deleted);
    let entity = match (kind, name, keys.any(|key| key.starts_with("SCRAM-"))) {
        ("user", EntityName::Named(name), true) => return alter_credentials(call, name, edits).await,
        (_, _, true) => return Err(call.options.missing("the name of a user for SCRAM credentials").into()),
        ("user", EntityName::Named(name), _) => format!("--user={name}"),
        (_, EntityName::Named(name), _) => format!("--client-id={name}"),
        _ => format!("--{kind}-default"),
    };
    call.connect().await?;
    edits.apply(call, &["quota"], &[&entity, "--"]).await
}

/// Sets and deletes the SCRAM credentials of a user. In a broker's container whose cluster does not run yet, stores new
/// credentials for its start instead.
async fn alter_credentials(call: &mut Call, name: &str, edits: &ConfigEdits) -> Result<(), ScriptError> {
    let parse = |(mechanism, fields): &(String, String)| {
        ScramFields::parse(&call.options, mechanism, fields, Some(name))
    };
    let credentials = edits.added.iter().map(parse).collect::<Result<Vec<_>, _>>()?;
    call.require_one_command(credentials.len() + edits.deleted.len(), "change one mechanism at a time")?;

    // In ZooKeeper mode, a broker's container can create users before it starts the broker.
    let only_creates = edits.deleted.is_empty() && !call.consent.is_dry_run;
    if call.is_link && is_unstarted_broker_container(call) && only_creates && call.options.flag("zookeeper") {
        call.options.finish()?;
        call.context.status("the user is created when this container starts a new cluster");
        edit_format(&call.context, |format| {
            for fields in &credentials {
                format.add(fields.credential(fields.hash));
            }
        })?;
        return Ok(());
    }

    call.connect().await?;
    for ScramFields { hash, password, iterations, .. } in credentials {
        // `kr user set` accepts no password as an argument.
        call.context.io.stdin = Some(Box::new(Cursor::new(password)));
        let mechanism = format!("--mechanism={}", hash.mechanism().name().to_lowercase());
        let iterations = format!("--iterations={iterations}");
        call.change(&["user", "set", "--password-stdin", &mechanism, &iterations, "--", name]).await?;
    }
    for mechanism in &edits.deleted {
        let mechanism = mechanism.to_lowercase();
        call.change(&["user", "delete", "--mechanism", &mechanism, "--", name]).await?;
    }
    Ok(())
}

/// Returns true if the environment configures the listeners of a broker, and no cluster runs here yet.
fn is_unstarted_broker_container(call: &Call) -> bool {
    let is_broker_container = call
        .context
        .environment
        .variables()
        .any(|(name, _)| name.starts_with("KAFKA_") && name.ends_with("_LISTENERS"));
    let is_running =
        root(&call.context).is_ok_and(|root| ClusterDir::all(&root).iter().any(ClusterDir::is_running));
    is_broker_container && !is_running
}

/// Prints the quotas and the credentials of users, clients or addresses.
pub(super) async fn describe(call: &mut Call, kind: &str, selected: &EntityName) -> Result<(), ScriptError> {
    call.connect().await?;
    let label = match kind {
        "user" => "user-principal",
        "client" => "client-id",
        other => other,
    };
    let client = call.context.client().await?;
    let mut lines = BTreeMap::new();
    for (entity, values) in client.list_quotas().await? {
        // Quotas for a combination of user and client have two parts, and are left out.
        if let [(entity_type, name)] = Vec::from_iter(&entity.0)[..]
            && entity_type.starts_with(kind)
            && selected.selects(name.as_deref())
        {
            let entity = name
                .as_ref()
                .map_or_else(|| format!("the default {label}"), |name| format!("{label} '{name}'"));
            let values =
                Vec::from_iter(values.iter().map(|(key, value)| format!("{key}={}", java_number(*value))));
            let line = format!("Quota configs for {entity} are {}", values.join(", "));
            lines.insert(entity, line);
        }
    }
    call.print_all_escaped(lines.into_values())?;

    let mut failures = Vec::new();
    let users = if kind == "user" { client.describe_users(None).await? } else { Vec::new() };
    for (name, credentials) in successes(users, &mut failures) {
        if selected.selects(Some(&name)) {
            let shown = credentials
                .iter()
                .map(|each| format!("{}=iterations={}", each.mechanism.name(), each.iterations));
            let shown = Vec::from_iter(shown).join(", ");
            call.print_escaped(&format!("SCRAM credential configs for {label} '{name}' are {shown}"))?;
        }
    }
    call.report(&failures)
}
