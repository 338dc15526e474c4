//! Converts options to ACLs for `kr acl add`, and to filters for `kr acl list` and `kr acl remove`. Pure.

use std::collections::BTreeSet;

use clap::{Args, ValueEnum};
use kr_client::admin::{Acl, AclIndex, AclOperation, CLUSTER_NAME, PatternType, Permission, ResourceType};
use kr_ops::acl::principal;

use crate::declaration::Names;
use crate::error::CliError;

// Heading in the help.
const RESOURCES: &str = "Resources";

/// Resources by type and name.
#[derive(Clone, Debug, Default, Args)]
pub struct ResourceArgs {
    /// Topic; `*` is every topic; may be repeated
    #[arg(short = 't', long = "topic", value_name = "NAME", help_heading = RESOURCES)]
    #[arg(add = Names::TOPICS)]
    topics: Vec<String>,
    /// Consumer group
    #[arg(short = 'g', long = "group", value_name = "NAME", help_heading = RESOURCES)]
    #[arg(add = Names::GROUPS)]
    groups: Vec<String>,
    /// The cluster itself
    #[arg(long, help_heading = RESOURCES)]
    cluster: bool,
    /// Transactional id
    #[arg(long = "transactional-id", value_name = "ID", help_heading = RESOURCES)]
    #[arg(add = Names::TRANSACTIONS)]
    transactional_ids: Vec<String>,
    /// Delegation token
    #[arg(long = "token", alias = "delegation-token", value_name = "ID", help_heading = RESOURCES)]
    #[arg(add = Names::TOKENS)]
    tokens: Vec<String>,
    /// User, for operations on the user's delegation tokens: NAME or User:NAME
    #[arg(long = "user", alias = "user-principal", value_name = "PRINCIPAL", help_heading = RESOURCES)]
    #[arg(add = Names::PRINCIPALS)]
    users: Vec<String>,
}

impl ResourceArgs {
    fn named(&self) -> Vec<(ResourceType, &str)> {
        let mut named = Vec::new();
        for (kind, names) in [
            (ResourceType::Topic, &self.topics),
            (ResourceType::Group, &self.groups),
            (ResourceType::TransactionalId, &self.transactional_ids),
            (ResourceType::DelegationToken, &self.tokens),
            (ResourceType::User, &self.users),
        ] {
            named.extend(names.iter().map(|name| (kind, name.as_str())));
        }
        if self.cluster {
            named.push((ResourceType::Cluster, CLUSTER_NAME));
        }
        named
    }
}

/// ACLs that a kind of client needs.
#[derive(Clone, Copy, Debug, Default, Args)]
pub struct RoleArgs {
    /// All ACLs of a producer: write, describe and create topics, use transactional ids
    #[arg(long)]
    producer: bool,
    /// All ACLs of a consumer: read and describe topics, read groups
    #[arg(long)]
    consumer: bool,
    /// With --producer: allow idempotent writes, which need an ACL of their own before Kafka 2.8
    #[arg(long, requires = "producer")]
    idempotent: bool,
}

impl RoleArgs {
    fn is_any(self) -> bool {
        self.producer || self.consumer
    }

    /// Operations that the selected roles need, by type of resource.
    fn operations(self) -> Vec<(ResourceType, AclOperation)> {
        use AclOperation::{Create, Describe, IdempotentWrite, Read, Write};
        let mut needed = Vec::new();
        if self.producer {
            needed.extend([Write, Describe, Create].map(|operation| (ResourceType::Topic, operation)));
            needed.extend([Write, Describe].map(|operation| (ResourceType::TransactionalId, operation)));
        }
        if self.consumer {
            needed.extend([Read, Describe].map(|operation| (ResourceType::Topic, operation)));
            needed.push((ResourceType::Group, Read));
        }
        if self.idempotent {
            needed.push((ResourceType::Cluster, IdempotentWrite));
        }
        needed
    }
}

/// ACLs to add.
#[derive(Clone, Debug, Default, Args)]
pub struct RuleArgs {
    /// Principal to allow: NAME or User:NAME; `*` is everyone; may be repeated
    #[arg(long, alias = "allow-principal", value_name = "PRINCIPAL", add = Names::PRINCIPALS)]
    allow: Vec<String>,
    /// Principal to deny
    #[arg(long, alias = "deny-principal", value_name = "PRINCIPAL", add = Names::PRINCIPALS)]
    deny: Vec<String>,
    /// Operations, separated by commas: all, read, write, create, delete, alter, describe, ...
    #[arg(long = "op", alias = "operation", value_name = "OPERATION", value_delimiter = ',')]
    #[arg(add = Names::AclOperations)]
    operations: Vec<AclOperation>,
    #[command(flatten)]
    resources: ResourceArgs,
    /// Match all resources whose name starts with the given name
    #[arg(long, help_heading = RESOURCES)]
    prefix: bool,
    /// IP address or subnet of the client; may be repeated [default: *]
    #[arg(long = "host", value_name = "ADDRESS")]
    hosts: Vec<String>,
    #[command(flatten)]
    roles: RoleArgs,
}

impl RuleArgs {
    /// Returns the ACLs that the options describe, sorted and without duplicates.
    ///
    /// Returns a usage error if something is missing or an operation does not apply to a resource.
    pub fn acls(&self) -> Result<Vec<Acl>, CliError> {
        let clients = self.clients()?;
        let mut acls = Vec::new();
        for (resource_type, resource_name, operation) in self.subjects()? {
            acls.extend(clients.iter().map(|(permission, principal, host)| Acl {
                resource_type,
                resource_name: name_in_acls(resource_type, resource_name),
                pattern: self.pattern_type(resource_type, resource_name),
                principal: principal.clone(),
                host: (*host).to_owned(),
                operation,
                permission: *permission,
            }));
        }

        acls.sort();
        acls.dedup();
        Ok(acls)
    }

    /// Returns each principal with its permission and each host.
    fn clients(&self) -> Result<Vec<(Permission, String, &str)>, CliError> {
        if self.allow.is_empty() && self.deny.is_empty() {
            return Err(CliError::usage("specify a principal").hint("use --allow or --deny"));
        }

        let hosts: Vec<&str> =
            if self.hosts.is_empty() { vec!["*"] } else { self.hosts.iter().map(String::as_str).collect() };
        let mut clients = Vec::new();
        for (permission, names) in [(Permission::Allow, &self.allow), (Permission::Deny, &self.deny)] {
            for name in names {
                clients.extend(hosts.iter().map(|host| (permission, principal(name), *host)));
            }
        }
        Ok(clients)
    }

    /// Returns the pattern type of a resource.
    fn pattern_type(&self, resource_type: ResourceType, resource_name: &str) -> PatternType {
        // There is only one cluster resource. `*` as a prefix would match only names that start with this character.
        let can_be_prefix = resource_type != ResourceType::Cluster && resource_name != "*";
        if self.prefix && can_be_prefix { PatternType::Prefixed } else { PatternType::Literal }
    }

    /// Returns all combinations of resource and operation.
    fn subjects(&self) -> Result<Vec<(ResourceType, &str, AclOperation)>, CliError> {
        let mut resources = self.resources.named();
        if self.operations.is_empty() && !self.roles.is_any() {
            return Err(
                CliError::usage("specify an operation").hint("use --op, or a role: --producer or --consumer")
            );
        }

        // The idempotent role needs the cluster resource even without --cluster. --op does not apply to it then.
        let is_cluster_implied = self.roles.idempotent && !self.resources.cluster;
        if is_cluster_implied {
            resources.push((ResourceType::Cluster, CLUSTER_NAME));
        }
        if resources.is_empty() {
            return Err(CliError::usage("specify a resource")
                .hint("use --topic, --group, --cluster, --transactional-id, --token or --user"));
        }

        let role_operations = self.roles.operations();
        let mut subjects = Vec::new();
        for (kind, name) in resources {
            let by_role = role_operations.iter().filter(|(resource_type, _)| *resource_type == kind);
            let mut operations: Vec<AclOperation> = by_role.map(|(_, operation)| *operation).collect();
            let is_implied = is_cluster_implied && kind == ResourceType::Cluster;
            if !is_implied {
                for operation in &self.operations {
                    check(kind, *operation)?;
                }
                operations.extend(&self.operations);
            }

            if operations.is_empty() {
                return Err(CliError::usage(format!(
                    "the chosen role (--producer or --consumer) needs no ACL on a {kind}"
                ))
                .hint("use --op to allow single operations"));
            }
            subjects.extend(operations.into_iter().map(|operation| (kind, name, operation)));
        }
        self.check_roles()?;
        Ok(subjects)
    }

    /// Returns a usage error for a role that none of the resources belongs to.
    fn check_roles(&self) -> Result<(), CliError> {
        let ResourceArgs { topics, groups, transactional_ids, .. } = &self.resources;
        if self.roles.producer && !self.roles.idempotent && topics.is_empty() && transactional_ids.is_empty()
        {
            return Err(CliError::usage("--producer needs --topic or --transactional-id"));
        }
        if self.roles.consumer && topics.is_empty() && groups.is_empty() {
            return Err(CliError::usage("--consumer needs --topic or --group"));
        }
        Ok(())
    }
}

fn check(kind: ResourceType, operation: AclOperation) -> Result<(), CliError> {
    if operation == AclOperation::All || kind.operations().contains(&operation) {
        return Ok(());
    }
    let known: Vec<&str> = kind.operations().iter().map(|operation| operation.name()).collect();
    Err(CliError::usage(format!("\"{operation}\" is not an operation on a {kind}"))
        .hint(format!("use all, {}", known.join(", "))))
}

/// Returns the name of a resource as brokers check it. A user is named by its whole principal.
fn name_in_acls(kind: ResourceType, name: &str) -> String {
    if kind == ResourceType::User && name != "*" { principal(name) } else { name.to_owned() }
}

/// `--pattern`: how the given name selects ACLs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Pattern {
    /// ACLs for exactly this name
    Literal,
    /// ACLs for exactly this prefix
    Prefixed,
    /// Both of these
    Any,
    /// Every ACL that applies to this name: for the name, one of its prefixes, or `*`
    Applies,
}

/// Filter for ACLs; a field that is not given matches everything.
#[derive(Clone, Debug, Default, Args)]
pub struct FilterArgs {
    /// Only ACLs of this principal, NAME or User:NAME; may be repeated
    #[arg(long = "principal", value_name = "PRINCIPAL", add = Names::PRINCIPALS)]
    principals: Vec<String>,
    /// Only ACLs that allow this principal
    #[arg(long, alias = "allow-principal", value_name = "PRINCIPAL", add = Names::PRINCIPALS)]
    allow: Vec<String>,
    /// Only ACLs that deny this principal
    #[arg(long, alias = "deny-principal", value_name = "PRINCIPAL", add = Names::PRINCIPALS)]
    deny: Vec<String>,
    /// Only ACLs for these operations, separated by commas
    #[arg(long = "op", alias = "operation", value_name = "OPERATION", value_delimiter = ',')]
    #[arg(add = Names::AclOperations)]
    operations: Vec<AclOperation>,
    #[command(flatten)]
    resources: ResourceArgs,
    /// Only ACLs for this type of resource
    #[arg(long = "type", value_name = "TYPE", help_heading = RESOURCES)]
    #[arg(add = Names::ResourceTypes)]
    types: Vec<ResourceType>,
    /// Pattern type of the resource names
    #[arg(long, alias = "resource-pattern-type", value_enum, conflicts_with = "prefix")]
    #[arg(help_heading = RESOURCES)]
    pattern: Option<Pattern>,
    /// Only ACLs for name prefixes; same as --pattern prefixed
    #[arg(long, help_heading = RESOURCES)]
    prefix: bool,
    /// Only ACLs for this client address
    #[arg(long = "host", value_name = "ADDRESS")]
    hosts: Vec<String>,
    #[command(flatten)]
    roles: RoleArgs,
}

impl FilterArgs {
    /// Returns true if no filter was given, so that it matches all ACLs.
    pub fn is_empty(&self) -> bool {
        self.principals.is_empty()
            && self.allow.is_empty()
            && self.deny.is_empty()
            && self.operations.is_empty()
            && self.resources.named().is_empty()
            && self.types.is_empty()
            && self.hosts.is_empty()
            && !self.roles.is_any()
    }

    /// Returns the ACLs that match the filter. `default` determines how names are compared without an option.
    pub fn select(&self, mut acls: Vec<Acl>, default: Pattern) -> Vec<Acl> {
        let mut principals = BTreeSet::new();
        for (names, permission) in [
            (&self.principals, None),
            (&self.allow, Some(Permission::Allow)),
            (&self.deny, Some(Permission::Deny)),
        ] {
            principals.extend(names.iter().map(|name| (principal(name), permission)));
        }
        let hosts: BTreeSet<&String> = self.hosts.iter().collect();
        acls.retain(|acl| {
            let is_named = |permission| principals.contains(&(acl.principal.clone(), permission));
            (principals.is_empty() || is_named(None) || is_named(Some(acl.permission)))
                && (hosts.is_empty() || hosts.contains(&acl.host))
                && (self.types.is_empty() || self.types.contains(&acl.resource_type))
                && self.finds_operation(acl)
        });
        self.select_resources(acls, default)
    }

    /// Returns the ACLs that `kr acl add` creates with these options, but that they do not select. Each has the options
    /// that do.
    pub fn overlooked(&self, acls: &[Acl]) -> Vec<(Acl, &'static str)> {
        let named = self.resources.named();
        let mut overlooked = Vec::new();
        if self.prefix && named.iter().any(|(_, name)| *name == "*") {
            let literal = Self { prefix: false, ..self.clone() }.select(acls.to_vec(), Pattern::Literal);
            let wildcards = literal.into_iter().filter(|acl| acl.resource_name == "*");
            overlooked.extend(wildcards.map(|acl| (acl, "name only `*`, without --prefix")));
        }
        if self.roles.idempotent && !self.resources.cluster && !named.is_empty() {
            let resources = ResourceArgs { cluster: true, ..self.resources.clone() };
            let wider = Self { resources, ..self.clone() }.select(acls.to_vec(), Pattern::Literal);
            let implied = wider.into_iter().filter(|acl| acl.operation == AclOperation::IdempotentWrite);
            overlooked.extend(implied.map(|acl| (acl, "add --cluster")));
        }
        overlooked
    }

    /// Returns the named principals and resources that none of the selected ACLs has.
    pub fn names_without(&self, selected: &[Acl]) -> Vec<String> {
        let principals =
            self.principals.iter().chain(&self.allow).chain(&self.deny).map(|name| principal(name));
        let mut names: Vec<String> =
            principals.filter(|name| selected.iter().all(|acl| acl.principal != *name)).collect();

        // The ACLs that apply to a resource may have other names.
        if self.pattern != Some(Pattern::Applies) {
            for (kind, name) in self.resources.named() {
                let spellings = [name.to_owned(), name_in_acls(kind, name)];
                if !selected
                    .iter()
                    .any(|acl| acl.resource_type == kind && spellings.contains(&acl.resource_name))
                {
                    names.push(format!("{kind} \"{name}\""));
                }
            }
        }
        names
    }

    fn finds_operation(&self, acl: &Acl) -> bool {
        let by_role = self.roles.operations().contains(&(acl.resource_type, acl.operation));
        match (self.operations.is_empty(), self.roles.is_any()) {
            (true, false) => true,
            (true, true) => by_role,
            (false, _) => by_role || self.operations.contains(&acl.operation),
        }
    }

    fn select_resources(&self, mut acls: Vec<Acl>, default: Pattern) -> Vec<Acl> {
        // The name as typed also finds an ACL whose user lacks `User:`, so that it can be removed.
        let spellings =
            |(kind, name): (ResourceType, &str)| [(kind, name.to_owned()), (kind, name_in_acls(kind, name))];
        let named: BTreeSet<_> = self.resources.named().into_iter().flat_map(spellings).collect();
        let given_pattern = if self.prefix { Some(Pattern::Prefixed) } else { self.pattern };

        // Without a name to compare, the pattern type is a filter of its own.
        if named.iter().all(|(kind, _)| *kind == ResourceType::Cluster) {
            match given_pattern {
                Some(Pattern::Literal) => acls.retain(|acl| acl.pattern == PatternType::Literal),
                Some(Pattern::Prefixed) => acls.retain(|acl| acl.pattern == PatternType::Prefixed),
                Some(Pattern::Any | Pattern::Applies) | None => {}
            }
        }
        if named.is_empty() {
            return acls;
        }

        let pattern = given_pattern.unwrap_or(default);
        let mut applying = BTreeSet::new();
        if pattern == Pattern::Applies {
            let index = AclIndex::new(&acls, true);
            let found: BTreeSet<&Acl> =
                named.iter().flat_map(|(kind, name)| index.about(*kind, name)).collect();
            applying.extend(found.into_iter().cloned());
        }
        acls.retain(|acl| {
            let is_named = named.contains(&(acl.resource_type, acl.resource_name.clone()));
            match pattern {
                // There is only one cluster resource.
                _ if acl.resource_type == ResourceType::Cluster => self.resources.cluster,
                Pattern::Literal => is_named && acl.pattern == PatternType::Literal,
                Pattern::Prefixed => is_named && acl.pattern == PatternType::Prefixed,
                Pattern::Any => is_named,
                Pattern::Applies => applying.contains(acl),
            }
        });
        acls
    }
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Parser)]
    struct Rules {
        #[command(flatten)]
        rules: RuleArgs,
    }

    #[derive(Parser)]
    struct Filter {
        #[command(flatten)]
        filter: FilterArgs,
    }

    fn rules(line: &str) -> Result<Vec<String>, CliError> {
        let words: Vec<String> = format!("x {line}").split(' ').map(str::to_owned).collect();
        let args = Rules::try_parse_from(&words).unwrap();
        Ok(args.rules.acls()?.iter().map(Acl::to_string).collect())
    }

    #[test]
    fn every_principal_gets_every_operation_on_every_resource() {
        assert_eq!(
            rules("--allow a --deny Group:b --op read,write --topic t").unwrap(),
            [
                "deny Group:b read on topic \"t\"",
                "deny Group:b write on topic \"t\"",
                "allow User:a read on topic \"t\"",
                "allow User:a write on topic \"t\"",
            ]
        );
        assert_eq!(
            rules("--allow a --op all --group g- --prefix --host 10.0.0.1").unwrap(),
            ["allow User:a all on group prefix \"g-\" from 10.0.0.1"]
        );
    }

    #[test]
    fn user_resource_is_named_by_its_principal() {
        assert_eq!(
            rules("--allow a --op create-tokens --user b").unwrap(),
            ["allow User:a create-tokens on user \"User:b\""]
        );
    }

    #[test]
    fn roles_have_the_same_acls_as_in_kafkas_own_tool() {
        assert_eq!(
            rules("--allow a --producer --idempotent --topic t --transactional-id x").unwrap(),
            [
                "allow User:a write on topic \"t\"",
                "allow User:a create on topic \"t\"",
                "allow User:a describe on topic \"t\"",
                "allow User:a idempotent-write on cluster \"kafka-cluster\"",
                "allow User:a write on transactional-id \"x\"",
                "allow User:a describe on transactional-id \"x\"",
            ]
        );
        assert_eq!(
            rules("--allow a --consumer --topic t --group g").unwrap(),
            [
                "allow User:a read on topic \"t\"",
                "allow User:a describe on topic \"t\"",
                "allow User:a read on group \"g\"",
            ]
        );
    }

    #[test]
    fn missing_or_invalid_options_are_reported() {
        for (line, message) in [
            ("--op read --topic t", "specify a principal"),
            ("--allow a --topic t", "specify an operation"),
            ("--allow a --op read", "specify a resource"),
            ("--allow a --op write --group g", "\"write\" is not an operation on a group"),
            (
                "--allow a --consumer --transactional-id x",
                "the chosen role (--producer or --consumer) needs no ACL on a transactional-id",
            ),
        ] {
            assert_eq!(rules(line).unwrap_err().message, message, "{line}");
        }
    }

    fn found(line: &str, default: Pattern) -> Vec<String> {
        let args = Filter::try_parse_from(format!("x {line}").split(' ').filter(|w| !w.is_empty())).unwrap();
        let acls = [
            "--allow a --op read --topic ord --prefix",
            "--allow a --op write --topic ord",
            "--deny a --op read --topic *",
            "--allow b --op read --group orders",
            "--allow c --op alter --cluster",
        ]
        .map(|line| Rules::try_parse_from(format!("x {line}").split(' ')).unwrap().rules.acls().unwrap());
        args.filter.select(acls.concat(), default).iter().map(Acl::to_string).collect()
    }

    #[test]
    fn filter_matches_by_all_given_options() {
        assert_eq!(found("", Pattern::Any).len(), 5);
        assert_eq!(found("--principal a", Pattern::Any).len(), 3);
        assert_eq!(found("--allow a", Pattern::Any).len(), 2);
        assert_eq!(found("--allow a --deny a --op read", Pattern::Any).len(), 2);
        assert_eq!(found("--type group", Pattern::Any), ["allow User:b read on group \"orders\""]);
    }

    #[test]
    fn acls_that_the_same_options_add_but_do_not_select_are_found() {
        for (options, count) in [
            ("--op read --topic * --group g --prefix", 1),
            ("--producer --idempotent --topic t", 1),
            ("--producer --idempotent --topic t --cluster", 0),
            ("--op read --topic * --group g", 0),
        ] {
            let line = format!("x --allow a {options}");
            let acls = Rules::try_parse_from(line.split(' ')).unwrap().rules.acls().unwrap();
            let filter = Filter::try_parse_from(line.split(' ')).unwrap().filter;
            assert_eq!(filter.overlooked(&acls).len(), count, "{options}");
            assert_eq!(filter.select(acls.clone(), Pattern::Literal).len() + count, acls.len(), "{options}");
        }
    }

    #[test]
    fn pattern_type_filters_without_a_name() {
        assert_eq!(
            found("--principal a --prefix", Pattern::Literal),
            ["allow User:a read on topic prefix \"ord\""]
        );
        assert_eq!(found("--principal a --pattern literal", Pattern::Any).len(), 2);
        assert_eq!(found("--principal a", Pattern::Literal).len(), 3);
        assert_eq!(found("--cluster --prefix", Pattern::Literal).len(), 0);
        assert_eq!(found("--cluster --topic ord --prefix", Pattern::Literal).len(), 2);
    }

    #[test]
    fn names_are_compared_with_the_given_pattern_type() {
        assert_eq!(found("--topic ord", Pattern::Any).len(), 2);
        assert_eq!(found("--topic ord", Pattern::Literal), ["allow User:a write on topic \"ord\""]);
        assert_eq!(
            found("--topic ord --prefix", Pattern::Literal),
            ["allow User:a read on topic prefix \"ord\""]
        );
        assert_eq!(
            found("--topic orders --pattern applies", Pattern::Any),
            ["allow User:a read on topic prefix \"ord\"", "deny User:a read on topic *"]
        );
    }
}
