//! `kr context add` and `edit`: set servers, properties and safety rules of a context.
//!
//! Servers and properties come from the global options -b, -X, --command-config and those for tunnels. A password is
//! read from standard input or the terminal, and stored in its own file, to which the context refers.

use std::path::{Path, PathBuf};

use kr_client::Options;
use kr_client::options::tunnel::{PROXY_COMMAND, PROXY_URL};
use toml_edit::{Array, InlineTable, Item, TableLike, Value, value};

use super::expectations::{ExpectationArgs, add_patterns};
use super::topic_format::StoredFormatArgs;
use super::{by_hand, overrides, spellings};
use crate::commands::prelude::*;
use crate::config::import::{self, SecretDestination};
use crate::config::paths::PathBase;
use crate::config::property_file::Syntax;
use crate::config::secret_files::SecretFiles;
use crate::config::secrets::SecretReference;
use crate::config::store::{USER_KEYS, is_connect_property, set_value};
use crate::config::{Color, Store, is_brokers_of_rpk, topic_formats};
use crate::error::unanswered;

declare!("context add" | "context edit", selects: ConfigFile, needs: []);

const EXAMPLES: &str = "\
Examples:
  kr context add prod -b kafka-1:9093,kafka-2:9093 -X security.protocol=SSL -X ssl.ca.location=/etc/ca.pem
  kr context add prod --command-config client.properties --read-only
  kr context add prod -b kafka-1:9092 --proxy-command 'ssh -W %h:%p bastion'
  kr context edit prod --schema-registry-url https://registry:8081 -X basic.auth.user.info=env:REGISTRY_LOGIN
  kr context edit prod --protect topic.delete --max-blast 10 --color red
  kr context edit prod --ignore-group 'test-*' --max-lag billing=5m
  kr context edit prod --topic 'parcels-*' --value-schema shop.proto --value-message Parcel
  kr context edit prod";

/// Safety rules of a context.
#[derive(Debug, Default, PartialEq, Eq, Args)]
pub struct SafetyArgs {
    /// Refuse all changes to this cluster; --read-only=false allows them again
    #[arg(long, num_args = 0..=1, default_missing_value = "true", require_equals = true)]
    read_only: Option<bool>,
    /// Require the name of the target to be typed before these operations, such as topic.delete, topic or *; adds to the protected ones
    #[arg(long, value_name = "OPERATION", value_delimiter = ',', add = Names::Operations)]
    protect: Vec<String>,
    /// Confirm changes with yes, or by typing the name of the target
    #[arg(long, value_parser = ["ask", "type-name"])]
    confirm: Option<String>,
    /// Maximum number of targets that one command may change
    #[arg(long, value_name = "NUMBER")]
    max_blast: Option<u32>,
    /// Allow `kr tui` to delete topics and groups; --tui-deletes=false forbids it again
    #[arg(long, num_args = 0..=1, default_missing_value = "true", require_equals = true)]
    tui_deletes: Option<bool>,
    /// Refuse changes if the brokers belong to a cluster with another id
    #[arg(long, value_name = "ID", add = Names::FreeText)]
    expect_cluster_id: Option<String>,
    /// Color of the context in prompts and in `kr tui`
    #[arg(long, value_enum)]
    color: Option<Color>,
    /// Ask for the SASL password and store it in a file
    #[arg(long)]
    ask_password: bool,
    /// Directory for files with secrets [default: `secrets` next to the configuration file]
    #[arg(long, value_name = "DIR")]
    secrets_to: Option<PathBuf>,
}

/// Arguments of `kr context add`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct AddArgs {
    /// Name of the new context
    #[arg(add = Names::FreeText, add = Dash::PipedNames)]
    name: String,
    #[command(flatten)]
    safety: SafetyArgs,
    #[command(flatten)]
    expectations: ExpectationArgs,
    /// Make it the current context
    #[arg(long = "use")]
    select: bool,
    #[command(flatten)]
    format: StoredFormatArgs,
}

/// Arguments of `kr context edit`. Without options, the context opens in $VISUAL or $EDITOR.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct EditArgs {
    /// Name of the context
    #[arg(add = Names::Contexts, add = Dash::PipedNames)]
    name: String,
    #[command(flatten)]
    safety: SafetyArgs,
    #[command(flatten)]
    expectations: ExpectationArgs,
    /// Remove a property or key, such as sasl.username, protected or color; with --topic, one such as value-schema
    #[arg(long, value_name = "KEY", value_delimiter = ',', add = Names::ClientProperties)]
    unset: Vec<String>,
    #[command(flatten)]
    format: StoredFormatArgs,
}

/// Adds a context.
pub fn add(args: &AddArgs, context: &mut Context) -> Result<Exit, CliError> {
    super::check_name(&args.name)?;
    args.format.check_usage(&[])?;
    check_secrets_to(&args.safety, context)?;
    let file = super::user_file(context)?;
    check_unused(&args.name, &Store::read(&file, false)?, &file)?;
    let password = read_password(&args.safety, context)?;

    // Another command may have changed the file while the user typed.
    let (mut store, lock) = Store::read_locked(&file)?;
    check_unused(&args.name, &store, &file)?;
    let mut secrets = SecretFiles::new(&store, &context.config.store);
    let given = GlobalSettings::of(&args.name, &args.safety, &mut secrets, context)?;
    if given.servers.is_empty() {
        return Err(CliError::usage("specify the brokers of the context").hint("use -b HOST:PORT"));
    }

    let password =
        password.map(|secret| plan_password(&secret, &args.safety, &args.name, &file, &mut secrets));
    let table = store.table(&args.name)?;
    given.enter(table, password);
    enter_safety(table, &args.safety)?;
    args.expectations.enter(table);
    args.format.enter(table, &file, context);
    if args.select || store.current.is_none() {
        store.set_current(&args.name);
    }
    finish(&mut store, &file)?;
    args.format.check_result(&store, &args.name, context)?;
    secrets.write_with(&store, &file, lock)?;

    context.status(format!("added context \"{}\" to {}", args.name, file.display()));
    if args.select {
        overrides::require_effect(&args.name, context)?;
    }
    overrides::warn(overrides::of_new_context(&args.name, args.select, &store, context), context);
    Ok(Exit::DONE)
}

/// Changes a context with the options. Without any, opens it in the editor at a terminal, and otherwise fails.
pub fn edit(args: &EditArgs, context: &mut Context) -> Result<Exit, CliError> {
    args.format.check_usage(&args.unset)?;
    check_secrets_to(&args.safety, context)?;
    let file = super::user_file(context)?;
    let mut store = Store::read(&file, false)?;
    check_editable(args, &store, &file, context)?;

    let has_changed = if has_options(args, context) {
        edit_with_options(args, &file, context)?
    } else if context.io.is_interactive() {
        by_hand::edit(&args.name, &mut store, &file, context)?
    } else {
        return Err(CliError::usage("specify what to change")
            .hint(format!("use options such as -X KEY=VALUE, or edit {}", file.display())));
    };

    if has_changed {
        context.status(format!("changed context \"{}\" in {}", args.name, file.display()));
        super::note_abandoned_secrets(&file, context);
    } else {
        context.status(format!("context \"{}\" is unchanged", args.name));
    }
    overrides::warn(overrides::of_settings(&args.name, &store, context), context);
    Ok(Exit::DONE)
}

/// Saves the options in a context. Returns false if it has these settings already.
fn edit_with_options(args: &EditArgs, file: &Path, context: &mut Context) -> Result<bool, CliError> {
    let password = read_password(&args.safety, context)?;

    // Another command may have changed the file while the user typed.
    let (mut store, lock) = Store::read_locked(file)?;
    check_editable(args, &store, file, context)?;
    let mut secrets = SecretFiles::new(&store, &context.config.store);
    let settings = GlobalSettings::of(&args.name, &args.safety, &mut secrets, context)?;
    let password =
        password.map(|secret| plan_password(&secret, &args.safety, &args.name, file, &mut secrets));

    let before = store.text();
    let table = store.table(&args.name)?;
    // Keys are removed first, so that `--unset protected --protect acl` replaces the list.
    for key in &args.unset {
        let is_removed = match &args.format.topic {
            Some(pattern) => topic_formats::unset(table, pattern, key),
            None => unset(table, key),
        };
        if !is_removed {
            return Err(CliError::usage(format!("context \"{}\" has no key {key}", args.name)));
        }
    }
    refuse_erased_values(table, context)?;
    spellings::check(&args.name, table, &settings.properties)?;
    settings.enter(table, password);
    enter_safety(table, &args.safety)?;
    args.expectations.enter(table);
    args.format.enter(table, file, context);
    if store.text() == before && secrets.is_empty() {
        return Ok(false);
    }

    finish(&mut store, file)?;
    args.format.check_result(&store, &args.name, context)?;
    secrets.write_with(&store, file, lock).map(|()| true)
}

/// Refuses an empty option in place of a stored value. A script may have set it from a variable that does not exist.
fn refuse_erased_values(table: &dyn TableLike, context: &Context) -> Result<(), CliError> {
    let global = &context.global;
    let urls =
        global.service_options().map(|(option, service, url)| (option, service.url_property(), url.clone()));
    let tunnels = global.tunnel_options().map(|option| (option.flag, option.property, option.value));
    for (option, key, value) in urls.chain(tunnels) {
        let stored = table.get("properties").and_then(|properties| properties.get(key)?.as_str());
        if value.trim().is_empty() && stored.is_some_and(|stored| !stored.is_empty()) {
            return Err(CliError::usage(format!("{option} is empty"))
                .hint(format!("to remove the stored value, use --unset {key}")));
        }
    }
    Ok(())
}

/// Returns true if the command line names something to change.
fn has_options(args: &EditArgs, context: &Context) -> bool {
    let global = &context.global;
    let changes_rules =
        args.safety != SafetyArgs { secrets_to: args.safety.secrets_to.clone(), ..SafetyArgs::default() };
    let changes_connection = !global.bootstrap.is_empty()
        || global.command_config.is_some()
        || global.sasl_password_stdin
        || !properties_of_options(context).is_empty();
    changes_rules
        || changes_connection
        || args.format.topic.is_some()
        || !args.expectations.is_empty()
        || !args.unset.is_empty()
}

fn check_unused(name: &str, store: &Store, file: &Path) -> Result<(), CliError> {
    if store.contexts.contains_key(name) {
        let message = format!("context \"{name}\" already exists in {}", file.display());
        return Err(CliError::new(Kind::Config, message).hint("change it with `kr context edit`"));
    }
    Ok(())
}

fn check_editable(args: &EditArgs, store: &Store, file: &Path, context: &Context) -> Result<(), CliError> {
    let name = &args.name;
    let Some(entry) = store.contexts.get(name) else {
        return Err(store.unknown(name, file));
    };
    if entry.is_dev() && !changes_only_kept_settings(args, context) {
        let message = format!("context \"{name}\" is managed by `kr dev`");
        return Err(CliError::new(Kind::Refused, message).hint("create another one with `kr context add`"));
    }
    Ok(())
}

/// Returns true if the options change only what `kr dev` keeps: expectations, formats, and the workers of Kafka Connect.
fn changes_only_kept_settings(args: &EditArgs, context: &Context) -> bool {
    let properties = properties_of_options(context);
    let has_connection_options = !context.global.bootstrap.is_empty()
        || context.global.command_config.is_some()
        || context.global.sasl_password_stdin
        || properties.iter().any(|(key, _)| !is_connect_property(key));
    let has_other_options = has_connection_options
        || args.safety != SafetyArgs::default()
        || args.unset.iter().any(|key| {
            args.format.topic.is_none() && !USER_KEYS.contains(&key.as_str()) && !is_connect_property(key)
        });
    let names_settings = args.format.topic.is_some()
        || !args.expectations.is_empty()
        || !args.unset.is_empty()
        || !properties.is_empty();
    names_settings && !has_other_options
}

/// Removes a property of a context, or else a setting. Returns false if there is neither. The bootstrap servers cannot be
/// removed.
fn unset(table: &mut dyn TableLike, key: &str) -> bool {
    if let Some(properties) = table.get_mut("properties").and_then(Item::as_table_like_mut)
        && properties.remove(key).is_some()
    {
        return true;
    }
    key != "bootstrap_servers" && table.remove(key).is_some()
}

/// Context settings from the global options.
struct GlobalSettings {
    servers: Vec<String>,
    properties: Vec<(String, String)>,
}

impl GlobalSettings {
    /// Collects the servers and properties of `--command-config`, `-X`, the tunnel and service options, and `-b`. With
    /// `--secrets-to`, also adds the secrets of the file to `secrets`.
    fn of(
        name: &str,
        args: &SafetyArgs,
        secrets: &mut SecretFiles,
        context: &mut Context,
    ) -> Result<Self, CliError> {
        let mut servers = Vec::new();
        let mut pairs = Vec::new();
        let of_options = properties_of_options(context);
        if let Some(file) = context.global.command_config.clone() {
            let text = context.config.command_config.expose();
            import::refuse_safety_rules(text)?;
            let mut imported = import::of_properties(&file, text, Syntax::of(text), &context.environment);
            spellings::remove_overriding(&mut imported, &of_options);
            let destination = SecretDestination::of(args.secrets_to.as_deref(), &file);
            pairs = import::place_secrets(&imported, name, &destination, secrets)?;
            import::refuse_shared_secrets(name, &imported, &pairs, &context.config.store)?;
            for note in &imported.notes {
                context.status(format!("context \"{name}\": {note}"));
            }
            servers = imported.servers;
        }

        pairs.extend(of_options);

        // `-b` overrides a bootstrap property, which overrides the servers of the file.
        let is_bootstrap = |key: &str| matches!(key, "bootstrap.servers" | "metadata.broker.list");
        if !context.global.bootstrap.is_empty() {
            servers.clone_from(&context.global.bootstrap);
        } else if let Some((_, named)) = pairs.iter().rfind(|(key, _)| is_bootstrap(key)) {
            servers = crate::config::split(named);
        }
        import::check_servers(&servers)?;
        // The variable of a provider is replaced when the context is used.
        if !servers.is_empty() && !servers.iter().any(|server| server.contains("${")) {
            Options::default()
                .set_bootstrap(&servers)
                .map_err(|error| CliError::usage(error.to_string()).hint("use -b HOST:PORT,HOST:PORT"))?;
        }
        pairs.retain(|(key, _)| !is_bootstrap(key));
        Ok(Self { servers, properties: pairs })
    }

    fn enter(&self, table: &mut dyn TableLike, password: Option<(String, String)>) {
        if !self.servers.is_empty() {
            set_value(table, "bootstrap_servers", value(self.servers.iter().collect::<Array>()));
        }
        enter_properties(table, self.properties.iter().cloned().chain(password));
    }
}

/// Returns the properties of `-X`, with absolute paths, and then those of the tunnel and service options.
fn properties_of_options(context: &Context) -> Vec<(String, String)> {
    let base = PathBase { environment: &context.environment, beside: None };
    // A reference to a file that is not in the current directory stays relative to the configuration.
    let absolute_if_found = |path: &Path| {
        let file = base.locate(path);
        if file.exists() { file } else { path.to_owned() }
    };

    let mut pairs = Vec::new();
    // Config::load has already rejected invalid pairs and plain secrets.
    let flags = context.global.properties.iter().filter(|flag| !is_brokers_of_rpk(flag));
    for (key, value) in flags.filter_map(|flag| flag.split_once('=')) {
        let key = key.trim();
        let value = SecretReference::with_paths(key, value, &absolute_if_found);
        pairs.push((key.to_owned(), base.absolute(key, &value)));
    }
    for option in context.global.tunnel_options() {
        pairs.push((option.property.to_owned(), option.value));
    }
    for (_, service, url) in context.global.service_options() {
        pairs.push((service.url_property().to_owned(), url.clone()));
    }
    pairs
}

/// Adds properties to the table of a context. Existing ones with the same name are replaced.
pub fn enter_properties(table: &mut dyn TableLike, pairs: impl IntoIterator<Item = (String, String)>) {
    for (key, text) in pairs {
        let properties = table.entry("properties").or_insert_with(|| Item::Value(InlineTable::new().into()));
        if let Some(properties) = properties.as_table_like_mut() {
            // A context has only one proxy.
            match key.as_str() {
                PROXY_URL => _ = properties.remove(PROXY_COMMAND),
                PROXY_COMMAND => _ = properties.remove(PROXY_URL),
                _ => {}
            }
            set_value(properties, &key, Item::Value(Value::from(text)));
        }
    }
}

/// Rejects a rule that protects nothing: it names no operation, or only those of `kr produce` and `kr consume -g`, which
/// never ask for confirmation.
fn check_protection(rule: &str) -> Result<(), CliError> {
    let asks = |operation: &&Operation| ![Operation::PRODUCE, Operation::GROUP_JOIN].contains(operation);
    let named: Vec<&Operation> =
        Operation::ALL.iter().filter(|operation| operation.is_named_by(rule)).collect();
    if named.is_empty() {
        let all: Vec<&str> = Operation::ALL.iter().filter(asks).map(|operation| operation.name()).collect();
        return Err(CliError::usage(format!("\"{rule}\" is not an operation"))
            .hint(format!("use one of: {}", all.join(", "))));
    }
    if !named.iter().any(asks) {
        return Err(CliError::usage(format!(
            "{rule} cannot be protected, because it never asks for confirmation"
        ))
        .hint("to forbid it, use a context with --read-only"));
    }
    Ok(())
}

fn enter_safety(table: &mut dyn TableLike, args: &SafetyArgs) -> Result<(), CliError> {
    if let Some(read_only) = args.read_only {
        set_value(table, "read_only", value(read_only));
    }
    if !args.protect.is_empty() {
        args.protect.iter().try_for_each(|rule| check_protection(rule))?;
        add_patterns(table, "protected", &args.protect);
    }
    if let Some(confirm) = &args.confirm {
        set_value(table, "confirm", value(confirm));
    }
    if let Some(most) = args.max_blast {
        set_value(table, "max_blast", value(i64::from(most)));
    }
    if let Some(deletes) = args.tui_deletes {
        set_value(table, "tui_deletes", value(deletes));
    }
    if let Some(id) = &args.expect_cluster_id {
        if id.trim().is_empty() {
            return Err(CliError::usage("--expect-cluster-id is empty")
                .hint("omit it, or remove a stored id with --unset expect_cluster_id"));
        }
        set_value(table, "expect_cluster_id", value(id));
    }
    if let Some(color) = args.color {
        set_value(table, "color", value(color.name()));
    }
    Ok(())
}

/// Reads a password from standard input or the terminal, if an option asks for that.
fn read_password(args: &SafetyArgs, context: &mut Context) -> Result<Option<String>, CliError> {
    if context.global.sasl_password_stdin {
        return Ok(Some(context.io.secret_line()?));
    }
    if !args.ask_password {
        return Ok(None);
    }
    if !context.io.is_interactive() {
        return Err(CliError::new(Kind::Refused, "cannot ask for a password: there is no terminal")
            .hint("use --sasl-password-stdin"));
    }
    context.io.ask.secret("password").map(Some).map_err(unanswered)
}

/// Returns a usage error for `--secrets-to` without an option that supplies secrets.
fn check_secrets_to(args: &SafetyArgs, context: &Context) -> Result<(), CliError> {
    let has_secrets =
        args.ask_password || context.global.sasl_password_stdin || context.global.command_config.is_some();
    if args.secrets_to.is_some() && !has_secrets {
        return Err(CliError::usage(
            "--secrets-to needs --ask-password, --sasl-password-stdin or --command-config",
        ));
    }
    Ok(())
}

/// Chooses the file of a password, and returns the property that refers to it.
fn plan_password(
    secret: &str,
    args: &SafetyArgs,
    name: &str,
    file: &Path,
    secrets: &mut SecretFiles,
) -> (String, String) {
    const KEY: &str = "sasl.password";
    let beside = file.parent().unwrap_or(Path::new(".")).join("secrets");
    let target = secrets.plan(args.secrets_to.as_ref().unwrap_or(&beside), name, KEY, secret);
    (KEY.to_owned(), format!("file:{}", target.display()))
}

/// Parses the new configuration again, so that an invalid file is never written.
fn finish(store: &mut Store, file: &Path) -> Result<(), CliError> {
    *store = Store::of_text(&store.text(), file)?;
    Ok(())
}
