//! Passes the parts of a request to the group coordinators, and answers it when all of them have responded.

use kr_coordinator::{Caller, GroupRequest, GroupResponse};
use kr_wire::ids::PartitionId;
use kr_wire::message::ResponseKind;
use kr_wire::messages::ListGroupsRequest;

use super::offset_topics::add_topic_ids;
use super::responses::{GroupApi, GroupWait};
use crate::api::handlers::streams_groups::create_internal_topics;
use crate::network::conns::Token;
use crate::network::request::{Answer, Context};
use crate::node::Node;

impl Node {
    /// Passes a request to all group coordinators of this broker.
    pub(crate) fn list_groups(&mut self, ctx: &Context, request: &ListGroupsRequest) {
        let partitions = self.broker.as_ref().map(|b| b.groups.coordinated()).unwrap_or_default();
        let requests = partitions.iter().map(|_| GroupRequest::List(request.clone())).collect();
        self.begin_groups(ctx, GroupApi::List, partitions, requests);
    }

    /// Passes requests to the coordinators of their groups.
    pub(crate) fn ask_group_coordinators(
        &mut self,
        ctx: &Context,
        api: GroupApi,
        requests: Vec<GroupRequest>,
    ) {
        let view = self.view();
        let partition =
            |request: &GroupRequest| view.offsets_partition(request.group_id().unwrap_or_default());
        let partitions = requests.iter().map(partition).collect();
        self.begin_groups(ctx, api, partitions, requests);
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
        let Some(broker) = &mut self.broker else { return };
        broker.group_waits.insert(ctx.token, wait);
        if requests.is_empty() {
            return self.finish_groups(ctx.token);
        }
        let caller = Caller {
            client_id: ctx.client_id.clone(),
            client_host: format!("/{}", ctx.client),
            api_version: ctx.version,
        };
        for (place, (partition, request)) in partitions.into_iter().zip(requests).enumerate() {
            self.ask_group(partition, request, caller.clone(), (ctx.token, place));
        }
    }

    /// Handles the response of one coordinator.
    pub(crate) fn group_replied(&mut self, request: Token, place: usize, response: GroupResponse) {
        let Some(broker) = &mut self.broker else { return };
        let response = create_internal_topics(&mut broker.auto_create, self.now.mono, response);
        let Some(wait) = broker.group_waits.get_mut(&request) else { return };
        wait.missing -= usize::from(wait.parts[place].replace(response).is_none());
        if wait.missing == 0 {
            self.finish_groups(request);
        }
    }

    fn finish_groups(&mut self, token: Token) {
        let Some(wait) = self.broker.as_mut().and_then(|b| b.group_waits.remove(&token)) else { return };
        let version = wait.version;
        let wait = match wait.api {
            GroupApi::ShareOffsets(groups) => return self.read_share_offsets(token, groups, wait.parts),
            api => GroupWait { api, ..wait },
        };
        match wait.answer() {
            Some(ResponseKind::OffsetFetch(mut response)) => {
                add_topic_ids(self.quorum.image(), &mut response, version);
                self.respond(token, ResponseKind::OffsetFetch(response));
            }
            Some(response) => self.respond(token, response),
            None => self.answer(token, Answer::HangUp("a coordinator sent the wrong response".to_owned())),
        }
    }
}
