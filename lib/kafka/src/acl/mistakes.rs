//! Finds ACLs that Kafka stores without complaint, but that do not match what they seem to match.
//!
//! The rules are those of Kafka's StandardAuthorizer. Another authorizer may understand more.

use super::host::{Host, Network, address_in_acls};
use super::types::{Acl, AclOperation, CLUSTER_NAME, PatternType, ResourceType};
use crate::topic_name::{self, MAX_LENGTH};

impl Acl {
    /// Returns the reason why the ACL never matches as intended, or `None` if it can.
    pub fn mistake(&self, knows_subnets: bool) -> Option<String> {
        principal_mistake(&self.principal)
            .or_else(|| self.name_mistake())
            .or_else(|| host_mistake(&self.host, knows_subnets))
            .or_else(|| self.operation_mistake())
    }

    /// Returns true if a client can have an address that the ACL matches.
    pub fn has_possible_host(&self, knows_subnets: bool) -> bool {
        host_mistake(&self.host, knows_subnets).is_none()
    }

    /// Returns true if a resource can have a name that the ACL matches.
    pub fn has_possible_name(&self) -> bool {
        let name = &self.resource_name;
        let is_prefix_of = |whole: &str| self.pattern == PatternType::Prefixed && whole.starts_with(name);
        match self.resource_type {
            _ if self.has_wildcard_name() => true,
            ResourceType::Topic => name.len() <= MAX_LENGTH && name.chars().all(topic_name::is_legal_char),
            ResourceType::Cluster => name == CLUSTER_NAME || is_prefix_of(CLUSTER_NAME),
            ResourceType::User => name.contains(':') || is_prefix_of("User:"),
            _ => true,
        }
    }

    fn name_mistake(&self) -> Option<String> {
        let name = &self.resource_name;
        if name.contains('*') && !self.has_wildcard_name() {
            return Some("* is a wildcard only as a whole literal name; use a prefix without it".to_owned());
        }
        (!self.has_possible_name()).then(|| match self.resource_type {
            ResourceType::Cluster => format!("the name of the cluster is always {CLUSTER_NAME}"),
            ResourceType::User => format!("a user is named by its whole principal, User:{name}"),
            _ => format!("a topic name has up to {MAX_LENGTH} letters, digits, '.', '_' and '-'"),
        })
    }

    fn operation_mistake(&self) -> Option<String> {
        let operation = self.operation;
        let kind = self.resource_type;
        let is_possible = matches!(operation, AclOperation::All | AclOperation::Other(_))
            || matches!(kind, ResourceType::Other(_))
            || kind.operations().contains(&operation);

        let implied = kind.operations().iter().find(|other| self.applies_to_operation(**other));
        (!is_possible).then(|| match implied {
            Some(implied) => {
                format!("{operation} is not an operation on a {kind}, so it only allows {implied}")
            }
            None => format!("{operation} is not an operation on a {kind}"),
        })
    }
}

fn principal_mistake(principal: &str) -> Option<String> {
    let Some((kind, name)) = principal.split_once(':') else {
        return Some(format!("a principal needs a type, as in User:{principal}"));
    };
    let mistake = if resembles_user_type(kind) {
        "the type of a principal must be spelled User"
    } else if name.starts_with("User:") {
        "the type of the principal is given twice"
    } else if name.is_empty() || name.trim() != name {
        "the name of the principal is empty, or starts or ends with a space"
    } else if name.contains('*') && principal != "User:*" && !name.contains('=') {
        // The name of a certificate may contain a star: CN=*.example.com.
        "* is a wildcard only in the principal User:*"
    } else if name.contains(',') && !name.contains('=') {
        "a comma does not separate principals; give each its own option or entry"
    } else if name.starts_with("CN=") && name.replace("\\,", "").contains(", ") {
        "brokers write the name of a certificate without spaces after its commas"
    } else {
        return None;
    };
    Some(mistake.to_owned())
}

/// Returns true if the type of a principal is a misspelling of `User`, and not that of a custom principal builder.
pub fn resembles_user_type(kind: &str) -> bool {
    kind != "User"
        && matches!(kind.trim().to_lowercase().as_str(), "user" | "users" | "usr" | "uesr" | "usre")
}

fn host_mistake(host: &str, knows_subnets: bool) -> Option<String> {
    // Java appends the scope to a link-local address.
    let host = host.split_once('%').map_or(host, |(address, _)| address);
    let Host::Text(_) = Host::parse(host, knows_subnets) else { return None };
    Some(match host.parse() {
        Ok(address) => {
            format!("brokers compare addresses as text, and write this one as {}", address_in_acls(address))
        }
        Err(_) if Network::parse(host).is_some() => "subnets require Kafka 4.4 or newer".to_owned(),
        Err(_) => "the host must be *, an IP address or a subnet; brokers do not resolve names".to_owned(),
    })
}

#[cfg(test)]
mod tests {
    use super::super::index::tests::acl;
    use super::*;

    #[test]
    fn acls_that_cannot_match_have_a_mistake() {
        let valid = acl("allow a read t *");
        let principal = |principal: &str| Acl { principal: principal.to_owned(), ..valid.clone() };
        let on = |resource_type, rule| Acl { resource_type, ..acl(rule) };
        for (acl, mistake) in [
            (acl("deny a read wage* *"), "wildcard"),
            (acl("deny a read *... *"), "wildcard"),
            (acl("deny a read t,u *"), "a topic name"),
            (acl("deny a read t desk.example"), "do not resolve"),
            (acl("deny a read t 10.0.0.0/33"), "an IP address"),
            (acl("deny a read t ::1"), "0:0:0:0:0:0:0:1"),
            (acl("deny app-* read t *"), "User:*"),
            (principal("user:a"), "spelled User"),
            (principal("Users:a"), "spelled User"),
            (principal("User:a,b"), "comma"),
            (principal("User: a"), "space"),
            (principal("User:CN=a, O=b"), "certificate"),
            (on(ResourceType::Group, "deny a read g* *"), "wildcard"),
            (on(ResourceType::Group, "deny a write g *"), "not an operation"),
            (on(ResourceType::Group, "allow a write g *"), "only allows describe"),
            (on(ResourceType::Cluster, "allow a alter prod *"), CLUSTER_NAME),
            (on(ResourceType::User, "allow a create-tokens b *"), "User:b"),
        ] {
            assert!(acl.mistake(true).is_some_and(|found| found.contains(mistake)), "{acl}: {mistake}");
        }
    }

    #[test]
    fn ordinary_acls_have_no_mistake() {
        for rule in [
            "allow * all * *",
            "allow CN=*.example.com,O=b read hr-... 10.0.0.1",
            "deny a read t 2001:db8::/32",
            "deny a read t 0:0:0:0:0:0:0:1",
        ] {
            assert_eq!(acl(rule).mistake(true), None, "{rule}");
        }
    }

    #[test]
    fn subnet_is_a_mistake_on_old_brokers() {
        assert!(acl("deny a read t 10.0.0.0/8").mistake(false).is_some_and(|found| found.contains("4.4")));
    }
}
