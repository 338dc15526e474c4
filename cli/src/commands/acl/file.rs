//! Reads ACLs from the JSON or YAML output of `kr acl list` and `kr dev acls`.

use kr_client::admin::Acl;
use kr_text::document;
use serde::Deserialize;

use crate::commands::names;
use crate::commands::prelude::*;

const HINT: &str = "write the file with `kr acl list -o json` or `kr dev acls -o json`";

#[derive(Debug, Deserialize)]
struct AclDocument {
    items: Vec<FileAcl>,
}

/// ACL with the fields of [`super::AclRow`].
#[derive(Debug, Deserialize)]
struct FileAcl {
    principal: String,
    permission: String,
    operation: String,
    resource_type: String,
    resource_name: String,
    pattern: String,
    host: String,
}

impl FileAcl {
    fn parse(self) -> Result<Acl, String> {
        Ok(Acl {
            resource_type: self.resource_type.parse()?,
            resource_name: self.resource_name,
            pattern: self.pattern.parse()?,
            principal: self.principal,
            host: self.host,
            operation: self.operation.parse()?,
            permission: self.permission.parse()?,
        })
    }
}

/// Returns the ACLs of a file, sorted and without duplicates. The path `-` is standard input.
pub fn read_acls(path: &str, context: &mut Context) -> Result<Vec<Acl>, CliError> {
    let text = names::read_text(path, context)?;
    parse(&text).map_err(|why| CliError::usage(format!("cannot read ACLs from {path}: {why}")).hint(HINT))
}

fn parse(text: &str) -> Result<Vec<Acl>, String> {
    let documents: Vec<AclDocument> = document::yaml(text).map_err(|error| error.to_string())?;
    let items = documents.into_iter().flat_map(|document| document.items).enumerate();
    let acls = items.map(|(index, acl)| acl.parse().map_err(|why| format!("item {}: {why}", index + 1)));
    let mut acls = acls.collect::<Result<Vec<Acl>, String>>()?;
    acls.sort();
    acls.dedup();
    if acls.is_empty() { Err("it contains none".to_owned()) } else { Ok(acls) }
}

#[cfg(test)]
mod tests {
    use super::super::AclRow;
    use super::*;

    const FILE: &str = r#"{"items": [{"principal": "User:a", "permission": "deny", "operation": "describe-configs",
        "resource_type": "topic", "resource_name": "t-", "pattern": "prefixed", "host": "10.0.0.1"}]}"#;

    #[test]
    fn output_of_a_listing_is_read_back() {
        let acls = parse(FILE).unwrap();
        assert_eq!(acls[0].to_string(), "deny User:a describe-configs on topic \"t-\"... from 10.0.0.1");
        let listed = serde_json::json!({"items": [AclRow::of(&acls[0]), AclRow::of(&acls[0])]});
        assert_eq!(parse(&listed.to_string()), Ok(acls));
    }

    #[test]
    fn invalid_files_are_explained() {
        for (text, reason) in [
            (&*FILE.replace("deny", "forbid"), "item 1: `forbid` is not a valid permission"),
            (&FILE.replace("host", "address"), "missing field `host`"),
            (r#"{"items": []}"#, "contains none"),
        ] {
            assert!(parse(text).is_err_and(|error| error.contains(reason)), "{reason}");
        }
    }
}
