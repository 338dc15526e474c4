//! `kr context import`: imports contexts from the file of another tool. Secrets stay where they are.

use std::path::PathBuf;

use kr_client::options::tunnel::ADDRESS_MAP;
use kr_text::list::comma_separated;
use toml_edit::{Array, value};

use super::edit::enter_properties;
use super::overrides;
use crate::args::GlobalArgs;
use crate::commands::prelude::*;
use crate::config::import::{self, ImportFormat, ImportedContext, SecretDestination};
use crate::config::secret_files::SecretFiles;
use crate::config::{ContextEntry, Store, overlap, topic_formats};

declare!("context import", selects: ConfigFile, needs: []);

const EXAMPLES: &str = "\
Examples:
  kr context import java /etc/kafka/client.properties --name prod
  kr context import kafkactl ~/.config/kafkactl/config.yml --secrets-to ~/.config/kr/secrets
  kr context import rpk ~/.config/rpk/rpk.yaml --dry-run";

/// Arguments of `kr context import`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct ImportArgs {
    /// Client or tool that the file belongs to
    #[arg(value_enum)]
    format: ImportFormat,
    /// File to import
    file: PathBuf,
    /// Name of the new context, if the file describes one cluster [default: the name in the file, or the file name]
    #[arg(long, add = Names::FreeText)]
    name: Option<String>,
    /// Copy each secret to a file in this directory, instead of referring to FILE
    #[arg(long, value_name = "DIR")]
    secrets_to: Option<PathBuf>,
    /// Replace the brokers and client properties of existing contexts; their safety rules and tunnels stay
    #[arg(long)]
    replace: bool,
    /// Also make the file's current context the current one here
    #[arg(long = "use")]
    select: bool,
    /// Show what would be added, without adding anything
    #[arg(long)]
    dry_run: bool,
}

#[derive(Debug, Serialize, JsonSchema)]
struct ContextImportRow {
    name: String,
    bootstrap_servers: Vec<String>,
    /// Names of the imported properties.
    properties: Vec<String>,
    /// Names of the secrets the context refers to.
    secrets: Vec<String>,
    /// Settings that could not be imported.
    notes: Vec<String>,
}

impl Item for ContextImportRow {
    const KIND: &'static str = "kr.context.import/v1";
    const COLUMNS: Columns<Self> = &[
        ("NAME", |row| Cell::text(&row.name)),
        ("BOOTSTRAP SERVERS", |row| Cell::text(row.bootstrap_servers.join(","))),
        ("PROPERTIES", |row| Cell::number(row.properties.len())),
        ("SECRETS", |row| {
            Cell::text(if row.secrets.is_empty() { "-".to_owned() } else { row.secrets.join(", ") })
        }),
    ];
}

published!(ContextImportRow, "context import");

/// Returns the contexts in the file. Fails if an option does not fit them.
fn read_contexts(args: &ImportArgs, context: &mut Context) -> Result<Vec<ImportedContext>, CliError> {
    if (GlobalArgs { context: None, ..context.global.clone() }).selects_cluster() {
        return Err(CliError::usage("-b, -X and the other connection options have no effect on an import")
            .hint("import the file without them, and add them with `kr context edit`"));
    }

    let mut found = import::read(args.format, &args.file, &context.environment)?;
    // Contexts without brokers are skipped only if another one remains.
    if found.iter().any(|imported| !imported.servers.is_empty()) {
        for skipped in found.extract_if(.., |imported| imported.servers.is_empty()) {
            let name = skipped.name.unwrap_or_default();
            context.note(format!("context \"{name}\" is not imported: it has no brokers"));
        }
    }
    if args.name.is_some() && found.len() > 1 {
        return Err(CliError::usage(format!(
            "--name: {} defines {} clusters",
            args.file.display(),
            found.len()
        )));
    }

    if args.select && !found.iter().any(|imported| imported.is_current) {
        return Err(CliError::usage(format!("--use: {} has no current context", args.file.display()))
            .hint("import it without --use, and select a context with `kr context use NAME`"));
    }
    Ok(found)
}

/// Imports the contexts of a file.
pub fn run(args: &ImportArgs, context: &mut Context) -> Result<Exit, CliError> {
    let found = read_contexts(args, context)?;

    let file = super::user_file(context)?;
    let (mut store, lock) = if args.dry_run {
        (Store::read(&file, false)?, None)
    } else {
        let (store, lock) = Store::read_locked(&file)?;
        (store, Some(lock))
    };

    let destination = SecretDestination::of(args.secrets_to.as_deref(), &args.file);
    let names = checked_names(&store, &found, args)?;
    let mut secrets = SecretFiles::new(&store, &context.config.store);
    let mut report = Report { applied: Some(!args.dry_run), ..Report::default() };
    for (name, imported) in names.into_iter().zip(&found) {
        let mut properties = import::place_secrets(imported, &name, &destination, &mut secrets)?;
        import::refuse_shared_secrets(&name, imported, &properties, &store)?;
        properties
            .extend(store.contexts.get(&name).map(|entry| kept_tunnel(entry, imported)).unwrap_or_default());

        let mut notes = imported.notes.clone();
        notes.extend(store.contexts.get(&name).and_then(|entry| removed_properties(entry, &properties)));
        add_to_store(&mut store, &name, imported, properties)?;
        if imported.is_current && (args.select || store.current.is_none()) {
            store.set_current(&name);
        }
        report.items.push(ContextImportRow {
            name,
            bootstrap_servers: imported.servers.clone(),
            properties: imported.properties.iter().map(|(key, _)| key.clone()).collect(),
            secrets: imported.secrets.iter().map(|secret| secret.property.clone()).collect(),
            notes,
        });
    }

    // Parsing the new text validates it, also in a dry run.
    let validated = Store::of_text(&store.text(), &file)?;
    if let Some(lock) = lock {
        secrets.write_with(&validated, &file, lock)?;
    }

    for row in &report.items {
        for note in &row.notes {
            context.status(format!("context \"{}\": {note}", row.name));
        }
        if !args.dry_run {
            let is_selected = args.select && validated.current.as_ref() == Some(&row.name);
            if is_selected {
                overrides::require_effect(&row.name, context)?;
            }
            overrides::warn(overrides::of_new_context(&row.name, is_selected, &validated, context), context);
        }
    }
    let has_secrets = found.iter().any(|imported| !imported.secrets.is_empty());
    if has_secrets && args.secrets_to.is_none() {
        let file = args.file.display();
        context
            .status(format!("the context refers to the secrets in {file}, so keep that file in place, or use --secrets-to DIR to copy them"));
    }
    context.show(&report)
}

/// Returns the names of the new contexts.
fn checked_names(
    store: &Store,
    found: &[ImportedContext],
    args: &ImportArgs,
) -> Result<Vec<String>, CliError> {
    let mut names = Vec::new();
    for imported in found {
        let name = name_of(args, imported)?;
        if names.contains(&name) {
            let message =
                format!("cannot import {}: it defines context \"{name}\" twice", args.file.display());
            return Err(CliError::new(Kind::Config, message));
        }
        check(store, &name, imported, args)?;
        names.push(name);
    }
    Ok(names)
}

/// Returns the given name, the name in the file, or the file name. Characters that are hard to type are replaced by
/// dashes.
fn name_of(args: &ImportArgs, imported: &ImportedContext) -> Result<String, CliError> {
    let of_file = args.file.file_stem().map(|stem| stem.to_string_lossy().into_owned());
    let name = match &args.name {
        Some(name) => name.clone(),
        None => to_context_name(&imported.name.clone().or(of_file).unwrap_or_default()),
    };
    super::check_name(&name)?;
    Ok(name)
}

/// Converts `my cluster` to `my-cluster`.
fn to_context_name(name: &str) -> String {
    let words = name.split(|c: char| c.is_whitespace() || c.is_control()).filter(|word| !word.is_empty());
    words.collect::<Vec<_>>().join("-")
}

fn check(store: &Store, name: &str, imported: &ImportedContext, args: &ImportArgs) -> Result<(), CliError> {
    if imported.servers.is_empty() {
        let message = format!("cannot import {}: context \"{name}\" has no brokers", args.file.display());
        return Err(CliError::new(Kind::Config, message));
    }
    import::check_servers(&imported.servers)?;
    if let Some(entry) = store.contexts.get(name)
        && (!args.replace || entry.is_dev())
    {
        let error = CliError::new(Kind::Config, format!("context \"{name}\" already exists"));
        let otherwise = if entry.is_dev() { "" } else { ", or overwrite it with --replace" };
        return Err(error.hint(format!("choose another name with --name{otherwise}")));
    }
    Ok(())
}

/// Returns the tunnel of a replaced context, if the file has the same brokers and no tunnel. Without it, an address such as
/// `localhost:9092` would lead to another cluster.
fn kept_tunnel(replaced: &ContextEntry, imported: &ImportedContext) -> Vec<(String, String)> {
    let is_of_tunnel = |key: &str| key == ADDRESS_MAP || key.starts_with("proxy.");
    let has_tunnel = imported.properties.iter().any(|(key, _)| is_of_tunnel(key));
    if has_tunnel || !overlap(&replaced.bootstrap_servers, &imported.servers) {
        return Vec::new();
    }
    replaced.properties.clone().into_iter().filter(|(key, _)| is_of_tunnel(key)).collect()
}

/// Returns a note with the properties of a replaced context that the file does not have.
fn removed_properties(replaced: &ContextEntry, imported: &[(String, String)]) -> Option<String> {
    let is_removed = |key: &&String| imported.iter().all(|(other, _)| other != *key);
    let removed = comma_separated(replaced.properties.keys().filter(is_removed));
    (!removed.is_empty())
        .then(|| format!("--replace removes the properties that the file does not have: {removed}"))
}

/// Sets the brokers, properties and format of a context. Its other settings stay.
fn add_to_store(
    store: &mut Store,
    name: &str,
    imported: &ImportedContext,
    properties: Vec<(String, String)>,
) -> Result<(), CliError> {
    let table = store.table(name)?;
    table.remove("properties");
    table.insert("bootstrap_servers", value(imported.servers.iter().collect::<Array>()));
    enter_properties(table, properties);
    topic_formats::enter(table, "*", &imported.format);
    Ok(())
}
