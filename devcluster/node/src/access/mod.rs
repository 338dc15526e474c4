//! Authorizer of a node, with the rules of Kafka's StandardAuthorizer.
//!
//! [`Access`] answers whether the sender of a request may perform an operation. The operations that each API needs are
//! in the table of APIs. Without `authorizer.class.name`, ACLs are stored but everything is allowed.

mod audit;
pub(crate) mod principal;
pub(crate) mod tokens;

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::path::Path;
use std::sync::Arc;

use kr_kafka::acl::{
    Acl, AclIndex, AclOperation, AclQuestion, AclVerdict, CLUSTER_NAME, LEARNING_AUTHORIZER, ResourceType,
    VISIBILITY_PROBE, address_in_acls,
};
use kr_log::Disk;
use kr_metadata::image::Image;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::Uuid;
use kr_wire::message::ResponseKind;
use kr_wire::topic_ref::TopicRef;

use self::audit::Audit;
pub(crate) use self::audit::AuditLine;
use self::principal::Principal;

const STANDARD_AUTHORIZER: &str = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

/// Function that removes what the sender of a request may not see from the response.
pub(crate) type ResponseFilter = fn(&Access<'_>, &mut ResponseKind);

/// Use of the ACLs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Mode {
    Off,
    Enforce,
    /// Everything is allowed, and each access is recorded.
    Learn,
}

/// Settings and ACLs of a node.
pub(crate) struct Authorizer {
    mode: Mode,
    /// True if nodes log in to each other, so that they can be told from clients.
    knows_nodes: bool,
    super_users: BTreeSet<String>,
    /// `allow.everyone.if.no.acl.found`.
    allows_everyone: bool,
    /// Group requests that are still waiting may share them.
    acls: Arc<AclIndex>,
    /// True if `acls` has the ACLs of the metadata. It is empty until they apply to a client.
    is_indexed: bool,
    /// Handlers only read the node, but their checks must be reported.
    audit: RefCell<Audit>,
}

impl Authorizer {
    pub(crate) fn new(properties: &BTreeMap<String, String>, knows_nodes: bool, log_dir: &Path) -> Self {
        let property = |name: &str| properties.get(name).map_or("", |value| value.trim());
        let mut audit = Audit::new(log_dir);
        let mode = match property("authorizer.class.name") {
            "" => Mode::Off,
            STANDARD_AUTHORIZER => Mode::Enforce,
            LEARNING_AUTHORIZER => Mode::Learn,
            other => {
                audit
                    .warn(format!("kr dev cannot load {other}; it enforces ACLs like {STANDARD_AUTHORIZER}"));
                Mode::Enforce
            }
        };
        Self {
            mode,
            knows_nodes: knows_nodes || mode != Mode::Off,
            super_users: property("super.users").split(';').map(|name| name.trim().to_owned()).collect(),
            allows_everyone: property("allow.everyone.if.no.acl.found").eq_ignore_ascii_case("true"),
            acls: Arc::new(AclIndex::new(&[], true)),
            is_indexed: false,
            audit: RefCell::new(audit),
        }
    }

    /// Takes over the ACLs that have changed in the metadata.
    pub(crate) fn acls_changed(&mut self, ids: &BTreeSet<Uuid>, image: &Image) {
        self.audit.get_mut().forget_denials();
        if self.is_indexed {
            self.index(ids, image);
        }
    }

    fn index<'a>(&mut self, ids: impl IntoIterator<Item = &'a Uuid>, image: &Image) {
        let index = Arc::make_mut(&mut self.acls);
        for id in ids {
            match image.acls().get(id) {
                Some(acl) => index.insert(id.as_u128(), Acl::from(acl)),
                None => index.remove(id.as_u128()),
            }
        }
    }

    /// Prepares for a request. The first one to which ACLs apply builds their index.
    pub(crate) fn prepare(&mut self, principal: &Principal, image: &Image, disk: &dyn Disk) {
        if !self.restricts(principal) {
            return;
        }
        if self.mode == Mode::Learn {
            self.audit.get_mut().notice_reset(disk);
        } else if !self.is_indexed {
            self.index(image.acls().keys(), image);
            self.is_indexed = true;
        }
    }

    /// Saves the learned accesses, and returns the lines for the log.
    pub(crate) fn report(&mut self, disk: &dyn Disk) -> Vec<AuditLine> {
        self.audit.get_mut().flush(disk)
    }

    /// Returns the rights of a principal that connects from `host`.
    pub(crate) fn access<'a>(&'a self, principal: &'a Principal, host: IpAddr) -> Access<'a> {
        let host = self.restricts(principal).then(|| address_in_acls(host));
        Access { authorizer: self, principal, host }
    }

    fn restricts(&self, principal: &Principal) -> bool {
        self.mode != Mode::Off && !principal.is_node() && !self.super_users.contains(principal.as_str())
    }
}

/// Rights of the sender of a request.
pub(crate) struct Access<'a> {
    authorizer: &'a Authorizer,
    principal: &'a Principal,
    /// Address as ACLs spell it; `None` if ACLs do not apply to the sender.
    host: Option<String>,
}

impl Access<'_> {
    /// Returns true if ACLs apply to the sender.
    pub(crate) fn is_restricted(&self) -> bool {
        self.host.is_some()
    }

    /// Returns true if an operation that the request needs is allowed. Logs a denial, or learns the access.
    pub(crate) fn allows(&self, operation: AclOperation, kind: ResourceType, name: &str) -> bool {
        let Some(question) = self.question(operation, kind, name) else { return true };
        let verdict = self.authorizer.acls.decide(&question);
        let is_allowed = self.is_allowed(verdict);
        let mut audit = self.authorizer.audit.borrow_mut();
        match self.authorizer.mode {
            // The commands of `kr` ask for this name to find out what is hidden from them.
            _ if name.ends_with(VISIBILITY_PROBE) => {}
            Mode::Learn => audit.learn(&question),
            _ if !is_allowed => audit.deny(&question, verdict),
            _ => {}
        }
        is_allowed
    }

    /// Like [`Self::allows`], with Kafka's error for the type of the resource.
    pub(crate) fn require(
        &self,
        operation: AclOperation,
        kind: ResourceType,
        name: &str,
    ) -> Result<(), ErrorCode> {
        match kind {
            _ if self.allows(operation, kind, name) => Ok(()),
            ResourceType::Topic => Err(ErrorCode::TOPIC_AUTHORIZATION_FAILED),
            ResourceType::Group => Err(ErrorCode::GROUP_AUTHORIZATION_FAILED),
            ResourceType::TransactionalId => Err(ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED),
            ResourceType::DelegationToken | ResourceType::User => {
                Err(ErrorCode::DELEGATION_TOKEN_AUTHORIZATION_FAILED)
            }
            ResourceType::Cluster | ResourceType::Other(_) => Err(ErrorCode::CLUSTER_AUTHORIZATION_FAILED),
        }
    }

    /// Requires an operation on the cluster.
    pub(crate) fn require_on_cluster(&self, operation: AclOperation) -> Result<(), ErrorCode> {
        self.require(operation, ResourceType::Cluster, CLUSTER_NAME)
    }

    /// Requires an operation on a topic. An unknown id is an error too, because the topic's name is needed to decide.
    pub(crate) fn require_on_topic(
        &self,
        operation: AclOperation,
        topic: &TopicRef,
        image: &Image,
    ) -> Result<(), ErrorCode> {
        let name = match topic {
            _ if !self.is_restricted() => return Ok(()),
            TopicRef::Name(name) => name.as_str(),
            TopicRef::Id(id) => &*image.topic(*id).ok_or(ErrorCode::UNKNOWN_TOPIC_ID)?.name,
        };
        self.require(operation, ResourceType::Topic, name)
    }

    /// Like [`Self::allows`], but for an operation without which the request still succeeds. Nothing is logged or learned.
    pub(crate) fn allows_optional(&self, operation: AclOperation, kind: ResourceType, name: &str) -> bool {
        let question = self.question(operation, kind, name);
        question.is_none_or(|question| self.is_allowed(self.authorizer.acls.decide(&question)))
    }

    /// Returns true if a resource appears in listings.
    pub(crate) fn lists(&self, kind: ResourceType, name: &str) -> bool {
        self.allows_optional(AclOperation::Describe, kind, name)
    }

    /// Returns a test for the topics that [`Self::lists`] omits, which can outlive the request. Returns `None` if no ACLs
    /// are enforced for the sender.
    pub(crate) fn hidden_topics(&self) -> Option<impl Fn(&str) -> bool + Send + Sync + use<>> {
        if self.authorizer.mode != Mode::Enforce {
            return None;
        }
        let host = self.host.clone()?;
        let principal = self.principal.as_str().to_owned();
        let acls = Arc::clone(&self.authorizer.acls);
        let allows_everyone = self.authorizer.allows_everyone;

        Some(move |topic: &str| {
            let question = AclQuestion {
                principal: &principal,
                host: &host,
                operation: AclOperation::Describe,
                resource_type: ResourceType::Topic,
                resource_name: topic,
            };
            acls.decide(&question).is_allowed(Some(allows_everyone)) != Some(true)
        })
    }

    /// Returns true if an operation on the cluster replaces the narrower rights that are checked otherwise. It never does
    /// while ACLs are learned, because the narrower rights are the ones to record.
    pub(crate) fn has_wider_right(&self, operation: AclOperation) -> bool {
        !self.is_restricted()
            || self.authorizer.mode == Mode::Enforce
                && self.allows_optional(operation, ResourceType::Cluster, CLUSTER_NAME)
    }

    /// Returns true if the sender may create a topic.
    pub(crate) fn allows_creating(&self, topic: &str) -> bool {
        self.has_wider_right(AclOperation::Create)
            || self.allows(AclOperation::Create, ResourceType::Topic, topic)
    }

    /// Returns true if the ACLs allow an operation on at least one topic.
    pub(crate) fn allows_on_some_topic(&self, operation: AclOperation) -> bool {
        // Kafka asks for this name first, which covers `allow.everyone.if.no.acl.found`.
        let Some(question) = self.question(operation, ResourceType::Topic, "hardcode") else { return true };
        let acls = &self.authorizer.acls;
        self.authorizer.mode == Mode::Enforce
            && (self.is_allowed(acls.decide(&question)) || acls.allows_some_resource(&question))
    }

    /// Requires that the sender is a node. In an open cluster, nodes cannot be told from clients.
    pub(crate) fn require_node(&self) -> Result<(), ErrorCode> {
        if self.principal.is_node() || !self.authorizer.knows_nodes {
            return Ok(());
        }
        self.authorizer.audit.borrow_mut().deny_node_request(self.principal.as_str());
        Err(ErrorCode::CLUSTER_AUTHORIZATION_FAILED)
    }

    /// Requires that the sender is a node, or has the right to act as a broker.
    pub(crate) fn require_broker(&self) -> Result<(), ErrorCode> {
        match self.authorizer.mode {
            Mode::Enforce => self.require_on_cluster(AclOperation::ClusterAction),
            Mode::Off | Mode::Learn => self.require_node(),
        }
    }

    /// Returns the allowed operations on a resource, with one bit for each (KIP-430).
    pub(crate) fn operations(&self, kind: ResourceType, name: &str) -> i32 {
        let allowed =
            kind.operations().iter().filter(|operation| self.allows_optional(**operation, kind, name));
        allowed.map(|operation| 1 << operation.to_wire()).sum()
    }

    /// Returns the allowed operations on the cluster. Without Describe, there are none.
    pub(crate) fn cluster_operations(&self) -> i32 {
        match self.lists(ResourceType::Cluster, CLUSTER_NAME) {
            true => self.operations(ResourceType::Cluster, CLUSTER_NAME),
            false => 0,
        }
    }

    fn question<'a>(
        &'a self,
        operation: AclOperation,
        resource_type: ResourceType,
        resource_name: &'a str,
    ) -> Option<AclQuestion<'a>> {
        let principal = self.principal.as_str();
        let host = self.host.as_deref()?;
        Some(AclQuestion { principal, host, operation, resource_type, resource_name })
    }

    fn is_allowed(&self, verdict: AclVerdict<'_>) -> bool {
        self.authorizer.mode == Mode::Learn
            || verdict.is_allowed(Some(self.authorizer.allows_everyone)) == Some(true)
    }
}
