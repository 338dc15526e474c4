//! `kafka-acls`: adds, lists and removes ACLs.

use std::collections::BTreeMap;

use super::call::{Call, ScriptError, parse, words};
use super::options::ScriptOptions;
use crate::commands::Command;
use crate::commands::acl::AclCommand;
use crate::commands::acl::add::AclAddRow;
use crate::error::CliError;
use crate::output::rows::acl::AclRow;

pub(super) const OPTIONS: &str = "bootstrap-server= bootstrap-controller= command-config= authorizer-properties= add list remove \
    force topic= group= cluster? transactional-id= delegation-token= user-principal= resource-pattern-type= principal= \
    allow-principal= deny-principal= allow-host= deny-host= operation= producer consumer idempotent yes y unsafe? dry-run";

fn constant(name: &str) -> String {
    name.to_uppercase().replace('-', "_")
}

fn resource(acl: &AclRow) -> String {
    let kind = constant(acl.resource_type);
    let pattern = constant(acl.pattern);
    format!("ResourcePattern(resourceType={kind}, name={}, patternType={pattern})", acl.resource_name)
}

fn entry(acl: &AclRow) -> String {
    let AclRow { principal, host, .. } = acl;
    let operation = constant(acl.operation);
    let permission = constant(acl.permission);
    format!("(principal={principal}, host={host}, operation={operation}, permissionType={permission})")
}

/// Runs `kafka-acls`: translates its options to a line of `kr acl`, and runs that once for each entry to add or remove.
pub(super) async fn run(call: &mut Call) -> Result<(), ScriptError> {
    let options = &mut call.options;
    options.rename("authorizer-properties", "zookeeper");
    let action = options.action("add list remove")?;

    let mut line = vec!["acl".to_owned(), action.to_owned()];
    line.extend(resource_selection(options, action)?);
    if action == "list" {
        return list(call, &words(&line)).await;
    }

    call.require_brokers(action)?;
    let options = &mut call.options;
    // Kafka's script asks before a removal too.
    if action == "remove" {
        call.consent.is_confirmed = call.consent.is_explicit;
    }
    let mut entries = entries(options);
    if entries.is_empty() && action == "add" {
        return Err(options.missing("--allow-principal or --deny-principal").into());
    }
    // Without a principal, all ACLs of the resource are removed.
    if entries.is_empty() {
        entries.push(Vec::new());
    }

    call.require_one_command(entries.len(), "use --deny-principal and --allow-principal in separate calls")?;
    call.connect().await?;
    for entry in entries {
        let line = [words(&line), words(&entry)].concat();
        if action == "add" {
            let rows = call.changed_items(&line).await?;
            print_added(call, &rows)?;
        } else {
            call.change(&line).await?;
        }
    }
    Ok(())
}

/// Takes the resources and their pattern type, and returns them as options of `kr acl`. Only `list` needs no resource.
fn resource_selection(options: &mut ScriptOptions, action: &str) -> Result<Vec<String>, CliError> {
    let mut selection = resources(options);
    if (options.has("producer") || options.has("consumer")) && !options.has("operation") {
        let is_refused =
            |option: &&String| *option == "--cluster" || option.starts_with("--transactional-id=");
        if let Some(option) = selection.iter().find(is_refused).filter(|_| !options.has("producer")) {
            return Err(options.unsupported(&format!("--consumer with {option}")));
        }
        // Kafka's script ignores the other resources that the roles do not need.
        selection.retain(|option| is_of_role(option, options));
    }

    let pattern = options.value("resource-pattern-type")?.map(|name| name.to_lowercase());
    let pattern = pattern.as_deref().unwrap_or("literal");
    // Kafka's script ignores --cluster with any other pattern type.
    if pattern != "literal" {
        selection.retain(|option| option != "--cluster");
    }
    if selection.is_empty() {
        return if action == "list" {
            Ok(selection)
        } else {
            Err(options.missing("a resource, such as --topic"))
        };
    }

    let has_wildcard = selection.iter().any(|option| option.ends_with("=*"));
    match (action, pattern) {
        ("add", "literal") => {}
        // For Kafka's script, `*` is then an ordinary character. `kr acl add` would grant access to all resources.
        ("add", "prefixed") if has_wildcard => {
            return Err(options.missing("the pattern type literal for the name *"));
        }
        ("add", "prefixed") => selection.push("--prefix".to_owned()),
        ("add", _) => return Err(options.missing("the pattern type literal or prefixed")),
        // Kafka's pattern type `match` is called `applies` in `kr`.
        (_, pattern) => selection.push(format!("--pattern={}", pattern.replace("match", "applies"))),
    }
    Ok(selection)
}

/// Returns true if `--producer` or `--consumer` needs the resource of an option of `kr acl`.
fn is_of_role(option: &str, options: &ScriptOptions) -> bool {
    match option.split('=').next().unwrap_or_default() {
        "--topic" => true,
        "--group" => options.has("consumer"),
        "--transactional-id" => options.has("producer"),
        "--cluster" => options.has("idempotent"),
        _ => false,
    }
}

/// Prints the ACLs that already existed, and then the new ones.
fn print_added(call: &mut Call, rows: &[AclAddRow]) -> Result<(), ScriptError> {
    let (existing, new): (Vec<_>, Vec<_>) = rows.iter().partition(|row| row.existed);
    for AclAddRow { acl, .. } in existing {
        call.print_escaped(&format!(
            "Acl (pattern={}, entry={}) already exists.",
            resource(acl),
            entry(acl)
        ))?;
    }
    print_by_resource(call, "Adding", " ", new.iter().map(|row| &row.acl).collect())
}

fn resources(options: &mut ScriptOptions) -> Vec<String> {
    let names = [
        ("topic", "topic"),
        ("group", "group"),
        ("transactional-id", "transactional-id"),
        ("delegation-token", "token"),
        ("user-principal", "user"),
    ];
    let mut line: Vec<String> =
        names.iter().flat_map(|(name, option)| options.translated(name, option)).collect();
    line.extend(options.flag("cluster").then(|| "--cluster".to_owned()));
    line
}

/// Returns the options for the allowed and for the denied principals. Kafka's defaults are the operation ALL and the host
/// `*`, also when it removes ACLs.
fn entries(options: &mut ScriptOptions) -> Vec<Vec<String>> {
    let mut entries = Vec::new();
    for permission in ["allow", "deny"] {
        let principals = options.translated(&format!("{permission}-principal"), permission);
        if !principals.is_empty() {
            let mut hosts = options.translated(&format!("{permission}-host"), "host");
            hosts.resize(hosts.len().max(1), "--host=*".to_owned());
            entries.push([principals, hosts].concat());
        }
    }
    if !entries.is_empty() {
        let mut operations = options.translated("operation", "op");
        let roles = ["producer", "consumer", "idempotent"].into_iter().filter(|role| options.flag(role));
        operations.extend(roles.map(|role| format!("--{role}")));
        operations.resize(operations.len().max(1), "--op=all".to_owned());
        entries.iter_mut().for_each(|entry| entry.extend(operations.clone()));
    }
    entries
}

async fn list(call: &mut Call, line: &[&str]) -> Result<(), ScriptError> {
    let principals = call.options.values("principal");
    call.connect().await?;
    let (Command::Acl(AclCommand::List(args)), _) = parse(line)? else {
        return Err(CliError::internal("the line lists no ACLs").into());
    };
    let acls = Vec::from_iter(args.find(&call.context.client().await?).await?.iter().map(AclRow::of));
    if principals.is_empty() {
        return print_by_resource(call, "Current", "", acls.iter().collect());
    }
    for principal in principals {
        call.print(&format!("ACLs for principal `{principal}`"))?;
        print_by_resource(
            call,
            "Current",
            "",
            acls.iter().filter(|acl| acl.principal == principal).collect(),
        )?;
    }
    Ok(())
}

/// Prints the ACLs below a title for each resource. Kafka has `padding` around the line break after the title.
fn print_by_resource(
    call: &mut Call,
    verb: &str,
    padding: &str,
    acls: Vec<&AclRow>,
) -> Result<(), ScriptError> {
    let mut entries: BTreeMap<String, Vec<String>> = BTreeMap::new();
    acls.iter().for_each(|acl| entries.entry(resource(acl)).or_default().push(entry(acl)));
    for (resource, entries) in entries {
        call.print_escaped(&format!("{verb} ACLs for resource `{resource}`:{padding}"))?;
        call.context.io.print_result(padding)?;
        entries.iter().try_for_each(|entry| call.print_escaped(&format!("\t{entry}")))?;
        call.print("")?;
    }
    Ok(())
}
