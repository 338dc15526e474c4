//! `kr dev acls`: prints the ACLs that the clients of a cluster needed while it learned them.

use std::io::ErrorKind;
use std::path::Path;

use kr_kafka::acl::{
    LEARNED_FILE, LEARNING_AUTHORIZER, NextRun, SimilarNames, decode_accesses, for_next_run, minimized,
};
use kr_ops::acl::principal;
use kr_text::list::first_few;

use super::clusters::{WhichArgs, existing};
use crate::commands::prelude::*;
use crate::output::rows::acl::AclRow;

declare!("dev acls", selects: DevCluster, needs: []);

const EXAMPLES: &str = "\
Examples:
  kr dev acls
  kr dev acls --principal billing -o json > acls.json
  kr dev acls --reset";

/// Maximum number of names in a message.
const SHOWN_NAMES: usize = 5;

/// Arguments of `kr dev acls`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct AclsArgs {
    #[command(flatten)]
    name: WhichArgs,

    /// Only show the ACLs of this principal, NAME or User:NAME; may be repeated
    #[arg(long = "principal", value_name = "PRINCIPAL", add = Names::DevUsers)]
    principals: Vec<String>,

    /// Only allow what was seen: no prefixes for generated names, and nothing that Kafka Streams needs later
    #[arg(long)]
    exact: bool,

    /// Forget everything that was learned so far
    #[arg(long, conflicts_with_all = ["principals", "exact"])]
    reset: bool,
}

published_as! { AclRow, AclRow::table, is_in_review = false:
    /// An ACL that a client needed.
    LearnedAcl = "kr.dev.acls/v1", "dev acls", "no client has needed an ACL; super users need none";
}

/// Runs `kr dev acls`.
pub fn run(args: &AclsArgs, context: &mut Context) -> Result<Exit, CliError> {
    let (cluster_dir, state) = existing(context, &args.name.name(context)?)?;
    let files = state.nodes.iter().map(|node| cluster_dir.dir().join(node.dir_name()).join(LEARNED_FILE));
    let mut accesses = Vec::new();
    for file in files {
        let content =
            if args.reset { std::fs::remove_file(&file).map(|()| Vec::new()) } else { std::fs::read(&file) };
        accesses.extend(decode_accesses(&or_empty(content, &file)?));
    }
    if args.reset {
        context.status("the learned ACLs are deleted");
        return context.show(&Report::<LearnedAcl>::default());
    }
    let class = state.properties.get("authorizer.class.name");
    if accesses.is_empty() && !state.learns_acls && class.is_none_or(|class| class != LEARNING_AUTHORIZER) {
        return Err(CliError::failed(format!("cluster \"{}\" has not learned any ACLs", state.name))
            .hint("start it with `kr dev up --learn-acls`, and run your application"));
    }
    let wanted: Vec<String> = args.principals.iter().map(|name| principal(name)).collect();
    accesses.retain(|access| wanted.is_empty() || wanted.contains(&access.principal));
    let acls = if args.exact {
        minimized(accesses)
    } else {
        let next = for_next_run(accesses);
        report_guesses(&next, context);
        next.acls
    };
    context.show(&Report::of(acls.iter().map(|acl| LearnedAcl::from(AclRow::of(acl))).collect()))
}

/// Warns of each ACL that allows more than was seen, and names the literal ACLs that may not fit the next run.
fn report_guesses(next: &NextRun, context: &mut Context) {
    for similar in &next.widened {
        let SimilarNames { principal, resource_type, prefix, .. } = similar;
        let scope = match prefix.as_str() {
            "" => format!("all names of the type {resource_type}"),
            prefix => format!("every {resource_type} that starts with \"{prefix}\""),
        };
        context.warning(format!(
            "the ACLs of {principal} apply to {scope}, although it used only {}",
            listed(similar)
        ));
    }
    for acl in &next.added {
        context.warning(format!("'{acl}' was not used, but Kafka Streams needs it later"));
    }
    if !next.widened.is_empty() || !next.added.is_empty() {
        context.status("to allow only what was used, add --exact");
    }
    for similar in &next.kept {
        let SimilarNames { principal, resource_type, .. } = similar;
        context.status(format!(
            "{principal} gets literal ACLs for {resource_type} {}; add a prefixed ACL if these names can change",
            listed(similar)
        ));
    }
}

/// Returns the first names in quotes, and the number of the others.
fn listed(similar: &SimilarNames) -> String {
    first_few(similar.names.iter().map(|name| format!("\"{name}\"")), SHOWN_NAMES)
}

/// Treats a missing file as empty: a node creates it with the first access.
fn or_empty(content: std::io::Result<Vec<u8>>, file: &Path) -> Result<Vec<u8>, CliError> {
    match content {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(Vec::new()),
        other => {
            other.map_err(|error| CliError::failed(format!("cannot use {}", file.display())).caused_by(error))
        }
    }
}
