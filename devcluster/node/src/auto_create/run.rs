//! Sends the CreateTopics requests for automatically created topics, and handles their responses.

use kr_metadata::Delta;
use kr_wire::error_code::ErrorCode;
use kr_wire::message::{RequestKind, ResponseKind};
use kr_wire::messages::CreateTopicsRequest;

use super::{MAX_WANTED, TIMEOUT_MS, creatable};
use crate::links::CallTag;
use crate::node::Node;
use crate::output::Level;

impl Node {
    /// Sends a CreateTopics request if it is due.
    pub(crate) fn tick_auto_create(&mut self) {
        let now = self.now.mono;
        let Some(broker) = &mut self.broker else { return };
        let names = broker.auto_create.due(now);
        if names.is_empty() {
            return;
        }
        broker.auto_create.in_flight = true;
        let specified = &broker.auto_create.specified;
        let topic =
            |name: &String| specified.get(name).cloned().unwrap_or_else(|| creatable(name, &self.settings));
        let topics = names.iter().map(topic).collect();
        let request = CreateTopicsRequest::default().with_topics(topics).with_timeout_ms(TIMEOUT_MS);
        if !self.call_controller(CallTag::AutoCreate, RequestKind::CreateTopics(request)) {
            self.auto_create_answered(None);
        }
    }

    /// Handles the response of the controller. Without a response, the topics are requested again later.
    pub(crate) fn auto_create_answered(&mut self, response: Option<ResponseKind>) {
        let now = self.now.mono;
        let Some(broker) = &mut self.broker else { return };
        let state = &mut broker.auto_create;
        state.in_flight = false;
        state.retry_at = None;
        let Some(ResponseKind::CreateTopics(response)) = response else { return state.failed(now) };
        let mut refused = Vec::new();
        for topic in &response.topics {
            match ErrorCode(topic.error_code) {
                ErrorCode::NOT_CONTROLLER | ErrorCode::REQUEST_TIMED_OUT => state.failed(now),
                ErrorCode::NONE | ErrorCode::TOPIC_ALREADY_EXISTS => {
                    state.remove(topic.name.as_str());
                }
                // A retry would fail again. The client will request the topic again if it still needs it.
                code => {
                    let name = topic.name.as_str();
                    let why = topic.error_message.as_deref().unwrap_or_default();
                    let is_specified = state.specified.contains_key(name);
                    state.remove(name);
                    state.failed(now);
                    if is_specified && state.failures.len() < MAX_WANTED {
                        state.failures.insert(name.to_owned(), format!("{code} {why}"));
                    }
                    refused.push(format!(
                        "cannot create topic {:?} on demand: {code} {why}",
                        topic.name.as_str()
                    ));
                }
            }
        }
        for line in refused {
            self.log(Level::Warn, line);
        }
    }

    /// Removes topics that exist now.
    pub(crate) fn publish_to_auto_create(&mut self, delta: &Delta) {
        let image = self.quorum.image();
        let Some(broker) = &mut self.broker else { return };
        for topic in delta.created.iter().filter_map(|id| image.topic(*id)) {
            broker.auto_create.remove(&topic.name);
        }
    }
}
