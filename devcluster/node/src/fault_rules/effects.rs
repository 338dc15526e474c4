//! Combined effects of the rules that fire for one request.
//!
//! Delays add up, and the longest throttle time counts. Of the other actions, the first rule decides the outcome. Later
//! rules can only add errors to other items of the request; otherwise they wait for the next request.

use std::collections::BTreeMap;
use std::time::Duration;

use kr_wire::error_code::ErrorCode;
use kr_wire::ids::TopicId;
use kr_wire::items::{Rejection, Resource, TopicKey};
use kr_wire::message::ResponseKind;
use kr_wire::time::Mono;
use kr_wire::topic_ref::TopicRef;

use super::errors::{Scope, Timing};
use super::rule::FaultAction;
use crate::selection::Subject;

/// Rule that fires for a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Hit {
    /// Id of the rule.
    pub(crate) rule: u64,
    pub(crate) action: FaultAction,
    /// Time at which the rule expires.
    pub(crate) until: Option<Mono>,
}

/// Effects on one request.
#[derive(Debug, Default)]
pub(crate) struct Effects {
    pub(crate) hits: Vec<Hit>,
    /// Error of the whole request.
    pub(crate) refusal: Option<ErrorCode>,
    pub(crate) errors: ItemErrors,
}

impl Effects {
    /// Returns the hit that silences or closes the connection.
    pub(crate) fn ending(&self) -> Option<Hit> {
        use FaultAction::{CloseAfter, CloseBefore, Silence};
        self.hits.iter().copied().find(|hit| matches!(hit.action, Silence | CloseBefore | CloseAfter))
    }

    /// Returns true if a rule has decided the outcome of the whole request.
    pub(crate) fn is_decided(&self) -> bool {
        self.refusal.is_some()
            || self.ending().is_some()
            || self.hits.iter().any(|hit| matches!(hit.action, FaultAction::RegistryError(_)))
    }

    /// Returns the ids of the rules that delay the response, with their delays.
    pub(crate) fn delays(&self) -> Vec<(u64, Duration)> {
        let delay = |hit: &Hit| match hit.action {
            FaultAction::Delay { ms } => Some((hit.rule, Duration::from_millis(ms))),
            _ => None,
        };
        self.hits.iter().filter_map(delay).collect()
    }

    pub(crate) fn throttle_time(&self) -> Duration {
        let time = |hit: &Hit| match hit.action {
            FaultAction::Throttle { ms } => Duration::from_millis(ms),
            _ => Duration::ZERO,
        };
        self.hits.iter().map(time).max().unwrap_or_default()
    }
}

/// Item of a request that can have its own error.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ItemKey {
    pub(crate) topic: Option<TopicRef>,
    pub(crate) partition: Option<i32>,
    /// Group or transactional id, if the request can have several.
    pub(crate) id: Option<String>,
}

impl ItemKey {
    /// Returns the item that contains a subject, or `None` if the scope is narrower than the subject.
    pub(crate) fn of(subject: &Subject, scope: Scope) -> Option<Self> {
        let id =
            || subject.group.as_ref().or(subject.transactional_id.as_ref()).map(|id| id.as_str().to_owned());
        let topic = subject.topic.clone();
        Some(match scope {
            Scope::Request => Self::default(),
            Scope::Entry if topic.is_some() => Self { topic, ..Self::default() },
            Scope::Entry | Scope::Group => Self { id: id(), ..Self::default() },
            Scope::Partition => Self { topic, partition: Some(subject.partition?), id: None },
            Scope::GroupPartition => Self { topic, partition: Some(subject.partition?), id: id() },
        })
    }
}

/// Injected errors of the items of a request.
#[derive(Clone, Debug, Default)]
pub(crate) struct ItemErrors(pub(super) BTreeMap<ItemKey, (ErrorCode, Timing)>);

impl ItemErrors {
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the first error with this timing whose item is a partition, or is not one.
    pub(crate) fn first(&self, timing: Timing, of_partition: bool) -> Option<ErrorCode> {
        let mut errors = self.0.iter().filter(|(key, _)| key.partition.is_some() == of_partition);
        errors.find(|(_, (_, when))| *when == timing).map(|(_, (code, _))| *code)
    }

    /// Returns the error of an item if it has this timing.
    pub(crate) fn of_item(&self, key: &ItemKey, timing: Timing) -> Option<ErrorCode> {
        self.0.get(key).filter(|(_, when)| *when == timing).map(|(code, _)| *code)
    }

    /// Returns the error of a topic, or of one of its partitions, if it has this timing.
    pub(crate) fn of_topic(
        &self,
        topic: &TopicRef,
        partition: Option<i32>,
        timing: Timing,
    ) -> Option<ErrorCode> {
        self.of_item(&ItemKey { topic: Some(topic.clone()), partition, id: None }, timing)
    }

    /// Returns the error that replaces the result of a topic, or of one of its partitions. A result can have both the name
    /// and the id, although the request had only one of them.
    pub(crate) fn of_result(&self, topic: &TopicKey, partition: Option<i32>) -> Option<ErrorCode> {
        let mut topics =
            topic.name.clone().map(TopicRef::Name).into_iter().chain([TopicRef::Id(TopicId(topic.id))]);
        topics.find_map(|topic| self.of_topic(&topic, partition, Timing::After))
    }

    /// Replaces results with the errors that occur after the work. Items that have failed anyway keep their own error.
    pub(crate) fn replace_results(&self, response: &mut ResponseKind) {
        response.replace_errors(&mut |path, own| match path {
            [Resource::Topic(topic)] if own.is_ok() => self.of_result(topic, None).map(rejection),
            [Resource::Topic(topic), Resource::Partition(index)] if own.is_ok() => {
                self.of_result(topic, Some(*index)).map(rejection)
            }
            _ => None,
        });
    }
}

/// Returns the text of an injected error, for responses that have one.
pub(crate) fn error_message(code: ErrorCode) -> String {
    format!("{} (injected by a fault rule)", code.message())
}

/// Returns the rejection of an item with an injected error.
pub(crate) fn rejection(code: ErrorCode) -> Rejection {
    Rejection::new(code, &error_message(code))
}

/// Function that puts the errors that occur after the work into a response.
pub(crate) type LateErrors = fn(&ItemErrors, &mut ResponseKind);

/// Effects that apply when the response to a request is ready.
#[derive(Clone, Debug)]
pub(crate) struct ResponseFault {
    /// Ids of the rules that delay the response, with their delays.
    pub(crate) delays: Vec<(u64, Duration)>,
    pub(crate) errors: ItemErrors,
    pub(crate) late_errors: LateErrors,
}
