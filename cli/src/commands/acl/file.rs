//! Reads ACLs from the output of `kr acl list` and `kr dev acls`, or from a cluster file.

use kr_client::admin::Acl;

use crate::commands::prelude::*;
use crate::inputs::cluster_files::{EnvFileArgs, load};

/// Returns the ACLs of a file, sorted and without duplicates. The path `-` is standard input.
pub fn read_acls(path: &str, variables: &EnvFileArgs, context: &mut Context) -> Result<Vec<Acl>, CliError> {
    let acls = load(&[path], variables, context)?.manifest.acls.unwrap_or_default();
    if acls.is_empty() {
        return Err(CliError::usage(format!("{path} contains no ACLs"))
            .hint("write the file with `kr acl list -o json`, `kr dev acls -o json` or `kr export`"));
    }
    Ok(acls.into_iter().collect())
}
