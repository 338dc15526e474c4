//! Passes the parts of a request to the group coordinators, and answers it when all of them have responded.

use std::sync::Arc;

use kr_coordinator::{Caller, GroupRequest, GroupResponse, HiddenTopics, MISSING_INTERNAL_TOPICS};
use kr_wire::ids::PartitionId;
use kr_wire::message::StrBytes;
use kr_wire::time::Mono;

use super::GroupDriver;
use super::responses::{GroupApi, GroupWait};
use crate::access::Access;
use crate::broker::auto_create::AutoCreate;
use crate::request::{Answer, Context, Token};

/// Maximum number of failed topics in the status of a member.
const MAX_FAILURES: usize = 3;

impl GroupDriver<'_> {
    /// Passes a request to all group coordinators of this broker.
    pub(crate) fn ask_all_group_coordinators(
        &mut self,
        ctx: &Context,
        api: GroupApi,
        request: &dyn Fn() -> GroupRequest,
    ) -> Answer {
        let partitions = self.groups.coordinators.coordinated();
        let requests = partitions.iter().map(|_| request()).collect();
        self.begin_groups(ctx, api, partitions, requests);
        Answer::Later
    }

    /// Passes requests to the coordinators of their groups.
    pub(crate) fn ask_group_coordinators(
        &mut self,
        ctx: &Context,
        api: GroupApi,
        requests: Vec<GroupRequest>,
    ) -> Answer {
        let view = self.view();
        let partition =
            |request: &GroupRequest| view.offsets_partition(request.group_id().unwrap_or_default());
        let partitions = requests.iter().map(partition).collect();
        self.begin_groups(ctx, api, partitions, requests);
        Answer::Later
    }

    fn begin_groups(
        &mut self,
        ctx: &Context,
        api: GroupApi,
        partitions: Vec<PartitionId>,
        requests: Vec<GroupRequest>,
    ) {
        let parts = requests.iter().map(|_| None).collect();
        let wait = GroupWait { version: ctx.version, api, parts, missing: requests.len() };
        self.groups.waits.insert(ctx.token, wait);
        if requests.is_empty() {
            return self.finish_groups(ctx.token);
        }
        let caller = Caller {
            client_id: ctx.client_id.clone(),
            client_host: format!("/{}", ctx.client),
            api_version: ctx.version,
            hidden_topics: self.hidden_topics(ctx, &requests),
        };
        for (position, (partition, request)) in partitions.into_iter().zip(requests).enumerate() {
            self.ask_group(partition, request, caller.clone(), (ctx.token, position));
        }
    }

    /// Returns the topics that regular expressions must not match, because the sender may not describe them.
    fn hidden_topics(&self, ctx: &Context, requests: &[GroupRequest]) -> Option<HiddenTopics> {
        if !matches!(requests, [GroupRequest::ConsumerHeartbeat(_) | GroupRequest::Join(_)]) {
            return None;
        }
        let contains = Arc::new(self.env.authorizer.access(&ctx.principal, ctx.client).hidden_topics()?);
        Some(HiddenTopics { version: self.groups.coordinators.setup.cluster.version(), contains })
    }

    /// Handles the response of one coordinator.
    pub(crate) fn group_replied(&mut self, request: Token, position: usize, response: GroupResponse) {
        let Some(wait) = self.groups.waits.get_mut(&request) else { return };
        let response = match &wait.api {
            GroupApi::StreamsHeartbeat(sender) => {
                let access = self.env.authorizer.access(&sender.principal, sender.client);
                create_internal_topics(self.auto_create, &access, self.env.now.mono, response)
            }
            _ => response,
        };
        wait.missing -= usize::from(wait.parts[position].replace(response).is_none());
        if wait.missing == 0 {
            self.finish_groups(request);
        }
    }

    fn finish_groups(&mut self, token: Token) {
        let Some(wait) = self.groups.waits.remove(&token) else { return };
        let wait = match wait.api {
            GroupApi::ShareOffsets(groups) => {
                return self.share_driver().read_share_offsets(token, groups, wait.parts);
            }
            api => GroupWait { api, ..wait },
        };
        match wait.answer(self.quorum.image()) {
            Some(response) => self.env.respond(token, response),
            None => {
                self.env.answer(token, Answer::HangUp("a coordinator sent the wrong response".to_owned()))
            }
        }
    }
}

/// Schedules the creation of internal topics that do not exist yet. Adds the reason to the member's status if that
/// is denied or failed before.
fn create_internal_topics(
    auto_create: &mut AutoCreate,
    access: &Access<'_>,
    now: Mono,
    response: GroupResponse,
) -> GroupResponse {
    let GroupResponse::StreamsHeartbeat(mut heartbeat, topics) = response else { return response };
    let denied = topics.iter().map(|topic| topic.name.as_str()).filter(|name| !access.allows_creating(name));
    let mut failures: Vec<String> =
        denied.map(|name| format!("{name} (this user may not create it)")).collect();
    // As in Kafka, no topic is created if one is denied.
    for topic in if failures.is_empty() { topics } else { Vec::new() } {
        let name = topic.name.as_str().to_owned();
        failures.extend(auto_create.want_specified(topic, now).map(|reason| format!("{name} ({reason})")));
    }
    failures.truncate(MAX_FAILURES);
    let mut statuses = heartbeat.status.iter_mut().flatten();
    if let Some(status) = statuses.find(|status| status.status_code == MISSING_INTERNAL_TOPICS)
        && !failures.is_empty()
    {
        let detail = format!("{}; creation failed: {}", status.status_detail, failures.join(", "));
        status.status_detail = StrBytes::from_string(detail);
    }
    GroupResponse::StreamsHeartbeat(heartbeat, Vec::new())
}
