//! Reads the sender of any request, and the topics, partitions, groups and transactional ids that it names.

use std::sync::Arc;

use kr_metadata::image::{Image, ResourceType as ConfigResource};
use kr_wire::items::Resource;
use kr_wire::message::RequestKind;
use kr_wire::topic_ref::TopicRef;

use super::body::Body;
use super::handlers::api_versions;
use super::row::{Row, Subjects};
use crate::broker::Broker;
use crate::env::Env;
use crate::event::{ConnId, Listener};
use crate::request::Context;
use crate::selection::{RequestInfo, Source, Subject};

/// Returns the API, sender and receiver of a request on a connection.
pub(super) fn request_info<'a>(env: &Env, conn: ConnId, ctx: &'a Context, body: &Body) -> RequestInfo<'a> {
    let software = match body.message().and_then(api_versions::software_name) {
        Some(name) => Some(name).filter(|name| !name.is_empty()),
        None => env.conns.get(conn).and_then(|state| state.software_name()),
    };
    RequestInfo {
        node: env.config.node_id.0,
        api_key: ctx.api_key,
        client_id: &ctx.client_id,
        user: ctx.principal.name(),
        source: if ctx.is_node() { Source::Node } else { Source::of(&ctx.client_id, software) },
    }
}

/// Returns the subjects of a request, at least one. Those of a fetch include the partitions in its session, so the
/// handler must not have seen the request yet.
pub(super) fn subjects(
    row: &Row,
    image: &Image,
    broker: Option<&Broker>,
    ctx: &Context,
    body: &Body,
) -> Vec<Subject> {
    let broker = if ctx.listener == Listener::Broker { broker } else { None };
    let mut reader = SubjectReader { image, owner: Subject::default(), subjects: Vec::new() };
    match (body, row.options.subjects) {
        (_, Subjects::Ignored | Subjects::Login) => {}
        (Body::Produce(request), _) => {
            reader.owner.transactional_id.clone_from(&request.transactional_id);
            for topic in &request.topics {
                reader.topic(topic.topic.clone(), &mut topic.partitions.iter().map(|p| p.index.0));
            }
        }
        (Body::Fetch(request), _) => {
            for topic in &request.topics {
                reader.topic(topic.topic.clone(), &mut topic.partitions.iter().map(|p| p.index.0));
            }
            if let Some(broker) = broker {
                for key in broker.replicas.fetch_sessions.implied_partitions(request) {
                    reader.topic(key.topic, &mut [key.partition.0].into_iter());
                }
            }
        }
        (Body::Message(request), Subjects::Named | Subjects::Listed(_)) => reader.items(request, ctx.version),
        (Body::Message(request), Subjects::WithSession(implied)) => {
            reader.items(request, ctx.version);
            for key in broker.map(|broker| implied(broker, request)).unwrap_or_default() {
                reader.topic(TopicRef::Id(key.topic), &mut [key.partition.0].into_iter());
            }
        }
    }

    // A request without items has one subject: the group or transactional id that it names, if any.
    if reader.subjects.is_empty() { vec![reader.owner] } else { reader.subjects }
}

struct SubjectReader<'a> {
    image: &'a Image,
    /// Group and transactional id of the whole request.
    owner: Subject,
    subjects: Vec<Subject>,
}

impl SubjectReader<'_> {
    /// Adds the partitions of a topic, or the topic itself if there are none.
    fn topic(&mut self, topic: TopicRef, partitions: &mut dyn Iterator<Item = i32>) {
        let subject = self.with_topic(self.owner.clone(), topic);
        let before = self.subjects.len();
        self.subjects.extend(partitions.map(|index| Subject { partition: Some(index), ..subject.clone() }));
        if self.subjects.len() == before {
            self.subjects.push(subject);
        }
    }

    fn items(&mut self, request: &RequestKind, version: i16) {
        self.owner = self.subject(&request.own_resources(version));
        request.visit_items(version, &mut |path| self.subjects.push(self.subject(path)));
    }

    fn subject(&self, path: &[Resource]) -> Subject {
        path.iter().fold(Subject::default(), |subject, resource| match resource {
            Resource::Topic(topic) => self.with_topic(subject, topic.to_ref()),
            Resource::AmbiguousTopic(topic) => self.with_topic(subject, topic.clone()),
            Resource::Partition(index) => Subject { partition: Some(*index), ..subject },
            Resource::Group(id) => Subject { group: Some(id.clone()), ..subject },
            Resource::TransactionalId(id) => Subject { transactional_id: Some(id.clone()), ..subject },
            Resource::Config { kind, name } => match ConfigResource::from_wire(*kind) {
                Some(ConfigResource::Topic) => self.with_topic(subject, TopicRef::Name(name.clone())),
                Some(ConfigResource::Group) => Subject { group: Some(name.clone()), ..subject },
                Some(_) | None => subject,
            },
            Resource::OtherCoordinatorKey => subject,
        })
    }

    fn with_topic(&self, subject: Subject, topic: TopicRef) -> Subject {
        let topic_name = match &topic {
            TopicRef::Name(name) => Some(Arc::from(name.as_str())),
            TopicRef::Id(id) => self.image.topic(*id).map(|topic| Arc::clone(&topic.name)),
        };
        Subject { topic: Some(topic), topic_name, ..subject }
    }
}
