//! Access rules in the table of APIs, and the step of the request path that applies them (Kafka: `KafkaApis` and
//! `ControllerApis`).
//!
//! A rule denies the whole request, removes items from it, or has the response filtered. A rule about a kind of resource
//! that the request does not name denies it.

use kr_kafka::acl::{AclOperation, ResourceType};
use kr_metadata::image::{Image, ResourceType as ConfigResource};
use kr_wire::error_code::ErrorCode;
use kr_wire::items::{Level, RejectedItem, Rejection, Resource, ResourceKinds};
use kr_wire::message::{RequestKind, ResponseKind};

use crate::access::{Access, ResponseFilter};
use crate::event::Listener;
use crate::request::response_changes::ResponseChanges;
use crate::request::{Answer, Context, refusals};
use crate::view::ClusterView;

/// Error of a request that a rule cannot check.
const UNCHECKABLE: ErrorCode = ErrorCode::CLUSTER_AUTHORIZATION_FAILED;

/// Access rule. A request must pass all rules of its API, in their order.
#[derive(Clone, Copy)]
pub(super) enum Rule {
    /// No right is needed.
    Anyone,
    /// The handler asks the authorizer.
    InHandler,
    /// Only nodes may send the request, whatever the ACLs allow.
    OnlyNodes,
    /// Only nodes and principals with ClusterAction may send the request.
    OnlyBrokers,
    /// Operation on the cluster.
    OnCluster(AclOperation),
    /// Operation on the group of the request.
    OnGroup(AclOperation),
    /// Operation on the transactional id of the request.
    OnTransaction(AclOperation),
    /// Operation on the topic, group or other resource of each item. The allowed items are served.
    OnEach(AclOperation),
    /// Like `OnEach`, with a function that decides.
    OnEachWith(fn(&Review<'_>, &Resource) -> Result<(), Rejection>),
    /// The rule applies unless the sender may perform the operation on the cluster.
    Unless(AclOperation, &'static Rule),
    /// The rule applies on the controller listener.
    OnController(&'static Rule),
    /// The rule applies up to and including this version.
    UntilVersion(i16, &'static Rule),
    /// The response is filtered.
    Filtered(ResponseFilter),
    /// The allowed operations are added to the descriptions of groups on request, even without an authorizer (KIP-430).
    AddsOperations { is_requested: fn(&RequestKind) -> bool, add: ResponseFilter },
    /// Rule of a single API.
    Special(fn(&Review<'_>, &RequestKind) -> Decision),
}

/// Result of a special rule: further rules that the request must pass, or its denial.
pub(super) type Decision = Result<&'static [Rule], Denial>;

/// Denial of a whole request.
pub(super) enum Denial {
    Code(ErrorCode),
    /// Response with different errors for its items.
    Response(Box<ResponseKind>),
}

impl From<ErrorCode> for Denial {
    fn from(code: ErrorCode) -> Self {
        Self::Code(code)
    }
}

/// Form of the response if an access rule or a fault rule rejects a whole request.
#[derive(Clone, Copy)]
pub(super) enum DenialForm {
    /// The refusal that follows from the message schemas.
    Usual,
    /// Each item has the error, and so has the top level in versions with a field for it.
    WithItems,
    /// The function gets the error and the version. It returns `None` for the usual refusal.
    BuiltBy(fn(&RequestKind, ErrorCode, i16) -> Option<ResponseKind>),
}

impl DenialForm {
    /// Returns the answer that rejects a whole request. Only the usual refusal has `message`.
    pub(super) fn answer(
        self,
        request: &RequestKind,
        code: ErrorCode,
        version: i16,
        message: &str,
    ) -> Answer {
        let response = match self {
            Self::Usual => None,
            Self::WithItems => Some(request.refuse_with_items(&code.into(), version)),
            Self::BuiltBy(build) => build(request, code, version),
        };
        response.map_or_else(|| refusals::answer(request, code, message), Answer::now)
    }
}

/// Authorization of one request.
pub(super) struct Review<'a> {
    pub(super) access: Access<'a>,
    pub(super) image: &'a Image,
    pub(super) version: i16,
    listener: Listener,
    rejected: Vec<RejectedItem>,
    filters: Vec<ResponseFilter>,
}

/// Applies the rules of an API to a request, and removes its denied items. Returns the changes that the response needs,
/// or the answer if the whole request is denied.
pub(super) fn authorize(
    rules: &[Rule],
    form: DenialForm,
    view: &ClusterView<'_>,
    ctx: &Context,
    request: &mut RequestKind,
) -> Result<Option<ResponseChanges>, Answer> {
    let mut review = Review {
        access: view.access(ctx),
        image: view.image,
        version: ctx.version,
        listener: ctx.listener,
        rejected: Vec::new(),
        filters: Vec::new(),
    };
    match review.apply_all(rules, request) {
        Ok(()) if review.rejected.is_empty() && review.filters.is_empty() => Ok(None),
        Ok(()) => {
            let Review { rejected, filters, .. } = review;
            Ok(Some(ResponseChanges { rejected, filters, client: (ctx.principal.clone(), ctx.client) }))
        }
        Err(Denial::Response(response)) => Err(Answer::Now(response)),
        Err(Denial::Code(code)) => Err(form.answer(request, code, ctx.version, code.message())),
    }
}

impl Review<'_> {
    fn apply_all(&mut self, rules: &[Rule], request: &mut RequestKind) -> Result<(), Denial> {
        rules.iter().try_for_each(|rule| self.apply(*rule, request))
    }

    /// Applies one access rule. It may deny the request, remove denied items from it, or add a filter for the response.
    fn apply(&mut self, rule: Rule, request: &mut RequestKind) -> Result<(), Denial> {
        match rule {
            Rule::Anyone | Rule::InHandler => {}
            Rule::OnlyNodes => self.access.require_node()?,
            Rule::OnlyBrokers => self.access.require_broker()?,
            Rule::Special(decide) => self.apply_all(decide(self, request)?, request)?,
            Rule::AddsOperations { is_requested, add } => {
                self.filters.extend(is_requested(request).then_some(add))
            }
            // A conditional rule is skipped in these three cases. Otherwise, its inner rule applies.
            Rule::Unless(operation, _) if self.access.has_wider_right(operation) => {}
            Rule::OnController(_) if self.listener != Listener::Controller => {}
            Rule::UntilVersion(last, _) if self.version > last => {}
            Rule::Unless(_, rule) | Rule::OnController(rule) | Rule::UntilVersion(_, rule) => {
                self.apply(*rule, request)?;
            }
            // The remaining rules concern only senders with restricted access.
            Rule::OnCluster(_)
            | Rule::OnGroup(_)
            | Rule::OnTransaction(_)
            | Rule::OnEach(_)
            | Rule::OnEachWith(_)
            | Rule::Filtered(_)
                if !self.access.is_restricted() => {}
            Rule::OnCluster(operation) => self.access.require_on_cluster(operation)?,
            Rule::OnGroup(operation) => self.require_on_own(operation, ResourceType::Group, request)?,
            Rule::OnTransaction(operation) => {
                self.require_on_own(operation, ResourceType::TransactionalId, request)?;
            }
            Rule::OnEach(operation) => {
                self.split(request, &|review, item| Ok(review.require(operation, item)?))?
            }
            Rule::OnEachWith(check) => self.split(request, &check)?,
            Rule::Filtered(filter) => self.filters.push(filter),
        }
        Ok(())
    }

    /// Requires an operation on the resource of an item. An item that names no valid resource is left to the handler, which
    /// rejects it with the error that Kafka has for it.
    pub(super) fn require(&self, operation: AclOperation, resource: &Resource) -> Result<(), ErrorCode> {
        let access = &self.access;
        match resource {
            Resource::Topic(topic) => access.require_on_topic(operation, &topic.to_ref(), self.image),
            Resource::Group(id) => access.require(operation, ResourceType::Group, id),
            Resource::TransactionalId(id) => access.require(operation, ResourceType::TransactionalId, id),
            Resource::Config { kind, name } => match ConfigResource::from_wire(*kind) {
                Some(ConfigResource::Topic) => access.require(operation, ResourceType::Topic, name),
                Some(ConfigResource::Group) => access.require(operation, ResourceType::Group, name),
                Some(_) => access.require_on_cluster(operation),
                None => Ok(()),
            },
            Resource::AmbiguousTopic(_) | Resource::OtherCoordinatorKey => Ok(()),
            Resource::Partition(_) => Err(UNCHECKABLE),
        }
    }

    /// Requires an operation on the only group or transactional id of a request. A null id counts as an empty one.
    fn require_on_own(
        &self,
        operation: AclOperation,
        kind: ResourceType,
        request: &RequestKind,
    ) -> Result<(), ErrorCode> {
        let named = ResourceKinds::of(request.key());
        let own = request.own_resources(self.version);
        let names_kind = if kind == ResourceType::Group { named.groups } else { named.transactional_ids };
        if !names_kind {
            return Err(UNCHECKABLE);
        }

        let id = own.iter().find_map(|resource| match (resource, kind) {
            (Resource::Group(id), ResourceType::Group)
            | (Resource::TransactionalId(id), ResourceType::TransactionalId) => Some(id.as_str()),
            _ => None,
        });
        self.access.require(operation, kind, id.unwrap_or_default())
    }

    /// Removes the items that `check` rejects.
    fn split(&mut self, request: &mut RequestKind, check: ItemCheck<'_>) -> Result<(), ErrorCode> {
        if !request.has_separate_items(self.version) {
            return Err(UNCHECKABLE);
        }
        let rejected = request.take_rejected(self.version, Level::Entries, &mut |path| match path.last() {
            Some(resource) => check(self, resource),
            None => Err(UNCHECKABLE.into()),
        });
        self.rejected.extend(rejected);
        Ok(())
    }
}

/// Function that accepts or rejects the resource of an item.
type ItemCheck<'a> = &'a dyn Fn(&Review<'_>, &Resource) -> Result<(), Rejection>;

/// Returns true if the sender may describe all these topics. All are checked, so that the log names every missing ACL.
pub(super) fn may_describe_all(access: &Access<'_>, topics: &mut dyn Iterator<Item = &str>) -> bool {
    !access.is_restricted()
        || topics.filter(|topic| !access.allows(AclOperation::Describe, ResourceType::Topic, topic)).count()
            == 0
}

/// Requires Describe on all topics that a member subscribes to by name.
pub(super) fn require_subscription(review: &Review<'_>, topics: &mut dyn Iterator<Item = &str>) -> Decision {
    if may_describe_all(&review.access, topics) {
        Ok(&[])
    } else {
        Err(ErrorCode::TOPIC_AUTHORIZATION_FAILED.into())
    }
}

/// Returns the operations that the sender may perform on a group.
pub(super) fn allowed_operations(access: &Access<'_>, group: &str) -> i32 {
    access.operations(ResourceType::Group, group)
}

/// Replaces the description of a group with an error if the group uses a topic that the sender may not describe. The
/// descriptions of the group protocols have different types.
macro_rules! hide_group {
    ($access:ident, $group:ident, $topics:expr) => {
        if !$crate::api::access::may_describe_all($access, &mut $topics.map(|name| name.as_str())) {
            let group_id = std::mem::take($group).group_id;
            $group.group_id = group_id;
            $group.error_code = ErrorCode::TOPIC_AUTHORIZATION_FAILED.0;
            $group.error_message = Some("the group uses topics that this user may not describe".into());
        }
    };
}
pub(super) use hide_group;

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;
    use std::net::Ipv4Addr;
    use std::path::Path;

    use kr_wire::messages::{CreateAclsRequest, HeartbeatRequest};

    use super::*;
    use crate::access::Authorizer;
    use crate::access::principal::Principal;

    #[test]
    fn rule_about_a_resource_that_the_request_lacks_denies() {
        let properties = [("authorizer.class.name", "any"), ("allow.everyone.if.no.acl.found", "true")];
        let properties = BTreeMap::from(properties.map(|(key, value)| (key.to_owned(), value.to_owned())));
        let authorizer = Authorizer::new(&properties, true, Path::new("/data"));
        let (principal, image) = (Principal::anonymous(), Image::default());
        let passes = |rule, mut request: RequestKind| {
            let access = authorizer.access(&principal, Ipv4Addr::LOCALHOST.into());
            let (listener, rejected, filters) = (Listener::Broker, Vec::new(), Vec::new());
            Review { access, image: &image, version: 1, listener, rejected, filters }
                .apply(rule, &mut request)
                .is_ok()
        };
        let read = AclOperation::Read;
        assert!(passes(Rule::OnGroup(read), HeartbeatRequest::default().into()));
        for rule in [Rule::OnGroup(read), Rule::OnTransaction(read), Rule::OnEach(read)] {
            assert!(!passes(rule, CreateAclsRequest::default().into()));
        }
    }
}
