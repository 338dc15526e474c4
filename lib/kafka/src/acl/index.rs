//! Evaluates ACLs like Kafka's StandardAuthorizer.
//!
//! Super users (`super.users`) are left to the caller. They may do everything, whatever these functions return.

use std::collections::{BTreeMap, BTreeSet};

use super::host::Host;
use super::types::{ALL, Acl, AclOperation, CLUSTER_NAME, PatternType, Permission, ResourceType};

/// Principal that matches all users.
const WILDCARD_PRINCIPAL: &str = "User:*";

/// Access to check against the ACLs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AclQuestion<'a> {
    /// `User:NAME`.
    pub principal: &'a str,
    /// The client's address as [`super::address_in_acls`] spells it. A subnet stands for an address in it that no
    /// narrower ACL names.
    pub host: &'a str,
    /// Requested operation.
    pub operation: AclOperation,
    /// Type of the resource.
    pub resource_type: ResourceType,
    /// Name of the resource.
    pub resource_name: &'a str,
}

/// Result of the check, with the decisive ACL.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AclVerdict<'a> {
    /// Denied by this ACL.
    Denied(&'a Acl),
    /// Allowed by this ACL, and denied by none.
    Allowed(&'a Acl),
    /// Denied, because the resource has ACLs but none of them matches.
    NoneMatches,
    /// The resource has no ACLs, so `allow.everyone.if.no.acl.found` decides.
    NoAcls,
}

impl AclVerdict<'_> {
    /// Returns true if the access is allowed. `allow_everyone` is the config `allow.everyone.if.no.acl.found`. If the
    /// result depends on it and it is unknown, returns `None`.
    pub fn is_allowed(self, allow_everyone: Option<bool>) -> Option<bool> {
        match self {
            Self::Denied(_) | Self::NoneMatches => Some(false),
            Self::Allowed(_) => Some(true),
            Self::NoAcls => allow_everyone,
        }
    }
}

/// Positions of the ACLs of one resource pattern, by principal and host.
type Entries = BTreeMap<String, BTreeMap<Host, Vec<u128>>>;

/// ACLs of a cluster, arranged so that a question does not depend on their number. Results keep their order.
#[derive(Clone, Debug)]
pub struct AclIndex {
    /// ACLs by position.
    acls: BTreeMap<u128, Acl>,
    knows_subnets: bool,
    patterns: BTreeMap<(ResourceType, PatternType), BTreeMap<String, Entries>>,
    /// Lengths and sizes to search for. Those of removed ACLs stay, and find nothing.
    prefix_lengths: BTreeSet<usize>,
    subnet_sizes: BTreeSet<u32>,
}

impl AclIndex {
    /// Creates the index. Without `knows_subnets`, a subnet is just a text that no address equals.
    pub fn new(acls: &[Acl], knows_subnets: bool) -> Self {
        let mut index = Self {
            acls: BTreeMap::new(),
            knows_subnets,
            patterns: BTreeMap::new(),
            prefix_lengths: BTreeSet::new(),
            subnet_sizes: BTreeSet::new(),
        };
        for (position, acl) in (0..).zip(acls) {
            index.insert(position, acl.clone());
        }
        index
    }

    /// Adds an ACL, or replaces the one at this position. Positions order the results, and may be ids of ACLs.
    pub fn insert(&mut self, position: u128, acl: Acl) {
        self.remove(position);

        let host = Host::parse(&acl.host, self.knows_subnets);
        if let Host::Network(network) = host {
            self.subnet_sizes.insert(network.free_bits);
        }
        if acl.pattern == PatternType::Prefixed {
            self.prefix_lengths.insert(acl.resource_name.len());
        }

        let names = self.patterns.entry((acl.resource_type, acl.pattern)).or_default();
        let entries = names.entry(acl.resource_name.clone()).or_default();
        entries.entry(acl.principal.clone()).or_default().entry(host).or_default().push(position);
        self.acls.insert(position, acl);
    }

    /// Removes the ACL at a position, if there is one.
    pub fn remove(&mut self, position: u128) {
        let Some(acl) = self.acls.remove(&position) else { return };
        let host = Host::parse(&acl.host, self.knows_subnets);

        let names = self.patterns.entry((acl.resource_type, acl.pattern)).or_default();
        let entries = names.entry(acl.resource_name.clone()).or_default();
        let by_host = entries.entry(acl.principal.clone()).or_default();
        let mut positions = by_host.remove(&host).unwrap_or_default();
        positions.retain(|other| *other != position);

        // A pattern without ACLs must go, because it would still protect its resources.
        if !positions.is_empty() {
            by_host.insert(host, positions);
        }
        if by_host.is_empty() {
            entries.remove(&acl.principal);
        }
        if entries.is_empty() {
            names.remove(&acl.resource_name);
        }
    }

    /// Returns true if any ACL applies to a resource.
    pub fn protects(&self, kind: ResourceType, name: &str) -> bool {
        !self.entries(kind, name, PatternType::Literal).is_empty()
    }

    /// Returns the ACLs that apply to a resource.
    pub fn about(&self, kind: ResourceType, name: &str) -> Vec<&Acl> {
        let entries = self.entries(kind, name, PatternType::Literal);
        self.in_order(
            entries
                .into_iter()
                .flat_map(BTreeMap::values)
                .flat_map(BTreeMap::values)
                .flatten()
                .copied()
                .collect(),
        )
    }

    /// Returns the ACLs that apply to every request that this one applies to, including itself.
    pub fn covering(&self, acl: &Acl) -> Vec<&Acl> {
        let entries = self.entries(acl.resource_type, &acl.resource_name, acl.pattern);
        let mut found = self.of_client(&entries, &acl.principal, &acl.host);
        found.retain(|wider| wider.applies_to_operation(acl.operation));
        found
    }

    /// Evaluates the ACLs.
    pub fn decide(&self, question: &AclQuestion<'_>) -> AclVerdict<'_> {
        let entries = self.entries(question.resource_type, question.resource_name, PatternType::Literal);
        let found = self.of_client(&entries, question.principal, question.host);
        let first = |permission| {
            let decides =
                |acl: &&Acl| acl.permission == permission && acl.applies_to_operation(question.operation);
            found.iter().copied().find(decides)
        };
        match (first(Permission::Deny), first(Permission::Allow)) {
            (Some(acl), _) => AclVerdict::Denied(acl),
            (None, Some(acl)) => AclVerdict::Allowed(acl),
            (None, None) if entries.is_empty() => AclVerdict::NoAcls,
            (None, None) => AclVerdict::NoneMatches,
        }
    }

    /// Returns true if an ACL allows an operation on some resource of a type, and no other denies it for the same
    /// names (Kafka: `Authorizer.authorizeByResourceType`). The name in the question is ignored.
    pub fn allows_some_resource(&self, question: &AclQuestion<'_>) -> bool {
        let AclQuestion { principal, host, operation, resource_type, .. } = *question;
        let decides =
            |acl: &Acl, permission| acl.permission == permission && acl.applies_to_operation(operation);
        let is_denied = |allowed: &Acl| {
            let entries = self.entries(resource_type, &allowed.resource_name, allowed.pattern);
            self.of_client(&entries, principal, host).iter().any(|acl| decides(acl, Permission::Deny))
        };
        let patterns = self.patterns.iter().filter(|((kind, _), _)| *kind == resource_type);
        let entries: Vec<&Entries> = patterns.flat_map(|(_, names)| names.values()).collect();
        let own = self.of_client(&entries, principal, host);
        own.into_iter().any(|acl| decides(acl, Permission::Allow) && !is_denied(acl))
    }

    /// Returns the entries of the patterns that match all names that this pattern matches.
    fn entries(&self, kind: ResourceType, name: &str, pattern: PatternType) -> Vec<&Entries> {
        let find = |pattern, name: &str| self.patterns.get(&(kind, pattern))?.get(name);
        let mut found: Vec<_> = find(PatternType::Literal, ALL).into_iter().collect();
        if pattern == PatternType::Literal {
            if name == ALL {
                return found;
            }
            found.extend(find(PatternType::Literal, name));
        }
        let prefixes = self.prefix_lengths.range(..=name.len()).filter_map(|length| name.get(..*length));
        found.extend(prefixes.filter_map(|prefix| find(PatternType::Prefixed, prefix)));
        found
    }

    /// Returns the ACLs among the entries that apply to this principal and host.
    fn of_client(&self, entries: &[&Entries], principal: &str, host: &str) -> Vec<&Acl> {
        let mut hosts = vec![Host::Any];
        match Host::parse(host, self.knows_subnets) {
            Host::Network(network) => {
                let wider = self.subnet_sizes.iter().filter_map(|size| network.widened(*size));
                hosts.extend(wider.map(Host::Network));
            }
            other => hosts.push(other),
        }
        let mut positions = BTreeSet::new();
        for entries in entries {
            for by_host in [principal, WILDCARD_PRINCIPAL].into_iter().filter_map(|name| entries.get(name)) {
                positions.extend(hosts.iter().filter_map(|host| by_host.get(host)).flatten());
            }
        }
        self.in_order(positions)
    }

    fn in_order(&self, positions: BTreeSet<u128>) -> Vec<&Acl> {
        positions.into_iter().map(|position| &self.acls[&position]).collect()
    }
}

/// Returns the access that a broker checks first, if there is one: whoever may create topics in the cluster may create
/// any topic (`KafkaApis`, `ControllerApis`).
pub fn preceding_check<'a>(question: &AclQuestion<'a>) -> Option<AclQuestion<'a>> {
    let is_topic_creation =
        question.resource_type == ResourceType::Topic && question.operation == AclOperation::Create;
    is_topic_creation.then_some(AclQuestion {
        resource_type: ResourceType::Cluster,
        resource_name: CLUSTER_NAME,
        ..*question
    })
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;

    /// Parses `permission principal operation topic host`. A prefix ends with three dots.
    pub(in super::super) fn acl(rule: &str) -> Acl {
        let words: Vec<&str> = rule.split(' ').collect();
        let [permission, principal, operation, name, host] = words[..] else { panic!("{rule}") };
        let (name, pattern) = match name.strip_suffix("...") {
            Some(prefix) => (prefix, PatternType::Prefixed),
            None => (name, PatternType::Literal),
        };
        Acl {
            resource_type: ResourceType::Topic,
            resource_name: name.to_owned(),
            pattern,
            principal: format!("User:{principal}"),
            host: host.to_owned(),
            operation: operation.parse().unwrap(),
            permission: permission.parse().unwrap(),
        }
    }

    /// Evaluates `principal operation topic host` against rules.
    fn ask(rules: &[&str], question: &str) -> Option<bool> {
        let words: Vec<&str> = question.split(' ').collect();
        let acls: Vec<Acl> = rules.iter().map(|rule| acl(rule)).collect();
        let principal = format!("User:{}", words[0]);
        let question = AclQuestion {
            principal: &principal,
            host: words[3],
            operation: words[1].parse().unwrap(),
            resource_type: ResourceType::Topic,
            resource_name: words[2],
        };
        AclIndex::new(&acls, true).decide(&question).is_allowed(None)
    }

    const H: &str = "10.0.0.1";

    #[test]
    fn a_literal_a_prefix_and_a_wildcard_apply() {
        for name in ["orders", "ord...", "*"] {
            assert_eq!(
                ask(&[&format!("allow a read {name} *")], &format!("a read orders {H}")),
                Some(true),
                "{name}"
            );
        }
        assert_eq!(ask(&["allow a read order *"], "a read orders h"), None);
    }

    #[test]
    fn deny_overrides_allow_even_if_less_specific() {
        let rules = ["allow a read orders *", "deny a read ord... *"];
        assert_eq!(ask(&rules, "a read orders h"), Some(false));
        let rules = ["allow a all orders *", "deny * read * *"];
        assert_eq!(ask(&rules, "a read orders h"), Some(false));
        assert_eq!(ask(&rules, "a write orders h"), Some(true));
    }

    #[test]
    fn allow_implies_describe_but_deny_does_not() {
        for operation in ["read", "write", "delete", "alter"] {
            assert_eq!(ask(&[&format!("allow a {operation} t *")], "a describe t h"), Some(true));
            let rules = [format!("deny a {operation} t *"), "allow a describe t *".to_owned()];
            assert_eq!(ask(&[&rules[0], &rules[1]], "a describe t h"), Some(true));
        }
        assert_eq!(ask(&["allow a alter-configs t *"], "a describe-configs t h"), Some(true));
        assert_eq!(ask(&["allow a create t *"], "a describe t h"), Some(false));
    }

    #[test]
    fn acls_of_other_principals_disable_the_default() {
        assert_eq!(ask(&["allow b read t *"], "a read t h"), Some(false));
        assert_eq!(ask(&["allow b read u *"], "a read t h"), None);
    }

    #[test]
    fn index_after_removals_decides_like_a_new_one() {
        let acls = [
            "allow a read orders *",
            "allow a all orders *",
            "allow a read orders 10.0.0.0/8",
            "allow b read orders *",
            "deny a read ord... *",
            "allow b read * *",
        ]
        .map(acl);
        let question = AclQuestion {
            principal: "User:a",
            host: H,
            operation: AclOperation::Read,
            resource_type: ResourceType::Topic,
            resource_name: "orders",
        };

        for subset in 0..1 << acls.len() {
            let mut index = AclIndex::new(&acls, true);
            let mut kept = Vec::new();
            for (position, acl) in (0..).zip(&acls) {
                if subset & (1 << position) == 0 {
                    index.remove(position);
                } else {
                    index.insert(position, acl.clone());
                    kept.push(acl.clone());
                }
            }

            assert_eq!(index.decide(&question), AclIndex::new(&kept, true).decide(&question), "{kept:?}");
            assert_eq!(index.about(ResourceType::Topic, "orders"), Vec::from_iter(&kept));
        }
    }

    #[test]
    fn a_host_is_compared_as_text() {
        let rules = [&format!("allow a read t {H}")[..]];
        assert_eq!(ask(&rules, &format!("a read t {H}")), Some(true));
        assert_eq!(ask(&rules, "a read t 10.0.0.2"), Some(false));
    }

    #[test]
    fn a_subnet_applies_to_its_addresses() {
        for (subnet, host, is_inside) in [
            ("10.20.0.0/16", "10.20.255.255", true),
            ("10.20.0.0/16", "10.21.0.0", false),
            ("10.20.3.4/16", "10.20.0.0", true),
            ("0.0.0.0/0", "10.0.0.1", true),
            ("2001:db8::/32", "2001:db8:0:0:0:0:0:1", true),
            ("2001:db8::/32", "2001:db9:0:0:0:0:0:1", false),
            ("::/0", "0:0:0:0:0:0:0:1", true),
            ("::/0", "10.0.0.1", false),
        ] {
            let (allow, deny) = (format!("allow a read t {subnet}"), format!("deny a read t {subnet}"));
            let question = format!("a read t {host}");
            assert_eq!(ask(&[&allow], &question), Some(is_inside), "{subnet} {host}");
            assert_eq!(ask(&["allow a read t *", &deny], &question), Some(!is_inside), "{subnet} {host}");
        }
    }

    #[test]
    fn a_wider_acl_covers_a_narrower_one() {
        for (wide, narrow, covers) in [
            ("allow * all * *", "allow a read t h", true),
            ("allow a read t *", "allow a describe t *", true),
            ("allow a read ord... *", "allow a read orders... *", true),
            ("allow a read ord... *", "allow a read * *", false),
            ("allow a read ord *", "allow a read ord... *", false),
            ("allow a read t h", "allow a read t *", false),
            ("allow a read t 10.0.0.0/8", "allow a read t 10.1.0.0/16", true),
            ("allow a read t 10.0.0.0/16", "allow a read t 10.0.0.0/8", false),
            ("allow a read t *", "allow b read t *", false),
            ("allow a describe t *", "allow a read t *", false),
        ] {
            let acls = [acl(wide)];
            assert_eq!(
                !AclIndex::new(&acls, true).covering(&acl(narrow)).is_empty(),
                covers,
                "{wide} / {narrow}"
            );
        }
    }

    #[test]
    fn some_resource_is_allowed_unless_a_denial_covers_it() {
        let question = AclQuestion {
            principal: "User:a",
            host: H,
            operation: AclOperation::Write,
            resource_type: ResourceType::Topic,
            resource_name: "",
        };
        for (rules, expected) in [
            (&["allow a write t *"][..], true),
            (&["allow a read t *", "allow b write t *"], false),
            (&["allow a write orders *", "deny a all ord... *"], false),
            (&["allow a write ord... *", "deny a write ord *"], true),
            (&["allow a write * *", "deny a write ord... *"], true),
            (&["allow a write t *", "deny * write * *"], false),
        ] {
            let acls: Vec<Acl> = rules.iter().map(|rule| acl(rule)).collect();
            assert_eq!(AclIndex::new(&acls, true).allows_some_resource(&question), expected, "{rules:?}");
        }
    }

    #[test]
    fn topic_creation_is_checked_on_the_cluster_first() {
        let mut question = AclQuestion {
            principal: "User:a",
            host: "h",
            operation: AclOperation::Create,
            resource_type: ResourceType::Topic,
            resource_name: "t",
        };
        assert_eq!(preceding_check(&question).map(|q| q.resource_name), Some(CLUSTER_NAME));
        question.operation = AclOperation::Write;
        assert_eq!(preceding_check(&question), None);
    }
}
