//! Driver of the controller's state machine. While this node leads the quorum, it passes requests to the state machine,
//! appends the resulting records, and sends the responses after the records are committed.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use kr_metadata::controller::{Call, Controller, ControllerConfig, MutationBudget, Outcome, QuorumKind};
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{BrokerEpoch, NodeId, Offset};
use kr_wire::message::{RequestKind, ResponseKind};
use kr_wire::metadata_records::MetadataRecord;
use kr_wire::time::Mono;

use crate::env::Env;
use crate::network::links::{CallTag, Purpose};
use crate::output::Level;
use crate::quorum::Quorum;
use crate::quorum::driver::QuorumDriver;
use crate::quota::Charge;
use crate::quota::mutations::MutationQuota;
use crate::request::{Answer, Context, Token, refusals};
use crate::view::ClusterView;

pub(crate) mod registration;

/// Maximum number of records appended per turn, unless they must be in one batch. They take some milliseconds.
const RECORDS_PER_TURN: usize = 1_000;

/// End offset of an outcome whose records are not all appended yet. The quorum may add records of its own in between.
const UNFINISHED: Offset = Offset(i64::MAX);

/// Method of the state machine that handles the requests of one API. The table of APIs names it.
pub(crate) type Decide =
    fn(&mut Controller, &RequestKind, Call, (&ClusterView<'_>, &Context)) -> Outcome<ResponseKind>;

/// Method for a request, with the quota that its outcome is charged to.
#[derive(Clone, Copy)]
pub(crate) struct ControllerMethod {
    pub(crate) decide: Decide,
    pub(crate) charge: Charge,
}

/// Controller of a node, active or inactive.
pub(crate) struct ControllerState {
    machine: Controller,
    active: bool,
    /// Records from `bootstrap.checkpoint`, which are the first ones in an empty log.
    bootstrap: Vec<MetadataRecord>,
    /// Responses that wait until their records are committed, ordered by end offset.
    waiting: VecDeque<Waiting>,
    /// End offset of the last batch that the controller appended, or [`UNFINISHED`].
    appended: Offset,
    /// Records of the last outcome that are appended in the next turns.
    rest: VecDeque<MetadataRecord>,
    /// Requests that are handled after these records.
    held: VecDeque<(Context, RequestKind, ControllerMethod)>,
    /// Nodes whose connections were closed and that have not sent a heartbeat since then (profile `fast`).
    lost: BTreeSet<NodeId>,
}

/// Response that must not be sent before its records are committed.
struct Waiting {
    end: Offset,
    token: Token,
    request: RequestKind,
    response: ResponseKind,
}

impl ControllerState {
    pub(crate) fn new(config: ControllerConfig, bootstrap: Vec<MetadataRecord>, seed: u64) -> Self {
        Self {
            machine: Controller::new(config, seed),
            active: false,
            bootstrap,
            waiting: VecDeque::new(),
            appended: Offset::ZERO,
            rest: VecDeque::new(),
            held: VecDeque::new(),
            lost: BTreeSet::new(),
        }
    }

    pub(crate) fn is_active(&self) -> bool {
        self.active
    }

    pub(crate) fn session_ends(&self) -> BTreeMap<NodeId, Mono> {
        self.machine.session_ends()
    }

    pub(crate) fn next_deadline(&self) -> Option<Mono> {
        if self.active && !self.has_rest() { self.machine.next_deadline() } else { None }
    }

    /// Returns true if records of the last outcome are not appended yet.
    pub(crate) fn has_rest(&self) -> bool {
        !self.rest.is_empty()
    }
}

/// Controller with the parts of the node that it uses.
pub(crate) struct ControllerDriver<'a> {
    pub(crate) controller: &'a mut ControllerState,
    pub(crate) quorum: &'a mut Quorum,
    pub(crate) env: &'a mut Env,
}

impl ControllerDriver<'_> {
    /// Handles a request that only the active controller can answer.
    pub(crate) fn request(
        &mut self,
        ctx: &Context,
        request: RequestKind,
        method: ControllerMethod,
    ) -> Answer {
        if let RequestKind::BrokerHeartbeat(heartbeat) = &request {
            // If this connection closes, the broker is assumed to have failed.
            let broker = NodeId(heartbeat.broker_id.0);
            self.controller.lost.remove(&broker);
            self.env.conns.heartbeat_received(ctx.token, broker);
        }
        self.decide_or_hold(ctx, request, method)
    }

    fn decide_or_hold(&mut self, ctx: &Context, request: RequestKind, method: ControllerMethod) -> Answer {
        if !self.controller.active {
            return not_controller(self.quorum, &request);
        }
        if self.controller.has_rest() {
            self.controller.held.push_back((ctx.clone(), request, method));
            return Answer::Later;
        }
        if let RequestKind::UpdateFeatures(_) = request {
            self.observe_quorum();
        }
        let Outcome { records, response, atomic } = self.decide_within_quota(ctx, &request, method);
        let upgrades = self.controller.machine.take_quorum_upgrade();
        if !self.append_outcome(records, atomic) || upgrades && !self.upgrade_quorum() {
            return not_controller(self.quorum, &request);
        }
        let end = self.controller.appended;
        if end <= self.quorum.committed() {
            return Answer::now(response);
        }
        self.controller.waiting.push_back(Waiting { end, token: ctx.token, request, response });
        Answer::Later
    }

    fn observe_quorum(&mut self) {
        let raft = &self.quorum.raft;
        let kind = match raft.voters().kraft_version() {
            0 => QuorumKind::Static { obstacle: raft.check_upgrade().err() },
            _ => QuorumKind::Dynamic,
        };
        self.controller.machine.observe_quorum(raft.voters().ids().collect(), kind);
    }

    /// Appends the records that make the quorum dynamic. Returns `false` if this node is no longer the leader.
    fn upgrade_quorum(&mut self) -> bool {
        QuorumDriver { quorum: self.quorum, env: self.env }.raft_event(kr_raft::Event::Upgrade);
        self.controller.appended = self.quorum.log.end_offset();
        self.quorum.raft.voters().kraft_version() > 0
    }

    fn decide_within_quota(
        &mut self,
        ctx: &Context,
        request: &RequestKind,
        ControllerMethod { decide, charge }: ControllerMethod,
    ) -> Outcome<ResponseKind> {
        let mut call = self.controller_call(ctx.version);
        let view = &self.quorum.view(self.env);
        let machine = &mut self.controller.machine;
        let quotas = view.quotas;
        let now = call.now.mono;
        let Some(quota) = MutationQuota::of(quotas, ctx, charge) else {
            return decide(machine, request, call, (view, ctx));
        };

        call.budget = quota.budget(quotas, now);
        let mut outcome = decide(machine, request, call, (view, ctx));
        quota.charge(quotas, machine.image(), &mut outcome, now);
        outcome
    }

    fn controller_call(&self, version: i16) -> Call {
        let next_offset = self.quorum.log.end_offset();
        Call { version, now: self.env.now, next_offset, budget: MutationBudget::default() }
    }

    /// Appends records and replays them on the active controller. The rest of a long list follows in the next turns.
    /// Returns `false` if this node is no longer the leader.
    fn append_outcome(&mut self, mut records: Vec<MetadataRecord>, atomic: bool) -> bool {
        if !atomic && records.len() > RECORDS_PER_TURN {
            self.controller.rest = records.split_off(RECORDS_PER_TURN).into();
        }
        self.append_batch(&records)
    }

    /// Appends the next records of the last outcome. After the last ones, handles the requests that waited for them.
    pub(crate) fn append_rest(&mut self) {
        if !self.controller.has_rest() {
            return;
        }
        let count = self.controller.rest.len().min(RECORDS_PER_TURN);
        let records: Vec<MetadataRecord> = self.controller.rest.drain(..count).collect();
        self.append_batch(&records);
        while !self.controller.has_rest()
            && let Some((ctx, request, method)) = self.controller.held.pop_front()
        {
            let answer = self.decide_or_hold(&ctx, request, method);
            self.env.answer(ctx.token, answer);
        }
    }

    fn append_batch(&mut self, batch: &[MetadataRecord]) -> bool {
        if !batch.is_empty() {
            let version = self.controller.machine.image().metadata_version();
            let version = version.unwrap_or_else(|| bootstrap_version(&self.controller.bootstrap));
            let (base, end) = match self.quorum.propose(batch, version, self.env.now) {
                Ok(Some(span)) => span,
                Ok(None) => {
                    self.controller.rest.clear();
                    return false;
                }
                Err(error) => {
                    self.env.fatal(format!("cannot append to the metadata log: {error}"));
                    return false;
                }
            };
            self.controller.appended = if self.controller.has_rest() { UNFINISHED } else { end };
            if let Some(waiting) = self.controller.waiting.back_mut().filter(|last| last.end == UNFINISHED) {
                waiting.end = self.controller.appended;
            }
            for (index, record) in batch.iter().enumerate() {
                if let Err(error) = self.controller.machine.replay(record, base + index as i64) {
                    self.env.fatal(format!("the controller's own record does not replay: {error}"));
                    return false;
                }
            }
        }
        QuorumDriver { quorum: self.quorum, env: self.env }.drain_raft();
        true
    }

    /// Activates the controller if this node leads the quorum, and sends responses whose records are committed.
    pub(crate) fn run(&mut self) -> bool {
        let mut moved = false;
        let leads = self.quorum.led_epoch().is_some();
        let call = self.controller_call(0);
        if leads && !self.controller.active {
            self.controller.active = true;
            self.controller.machine.install(self.quorum.replayed_image().clone());
            let bootstrap = self.controller.bootstrap.clone();
            let outcome = self.controller.machine.activate(&bootstrap, call);
            self.append_outcome(outcome.records, outcome.atomic);
            self.env.log(Level::Info, "this node is the active controller".to_owned());
            for node in self.controller.lost.clone() {
                self.broker_lost(node);
            }
            moved = true;
        }
        let committed = self.quorum.committed();
        while self.controller.waiting.front().is_some_and(|w| w.end <= committed) {
            let Some(done) = self.controller.waiting.pop_front() else { break };
            self.env.respond(done.token, done.response);
            moved = true;
        }
        moved
    }

    /// Runs the periodic tasks that are due.
    pub(crate) fn tick(&mut self) {
        let now = self.env.now.mono;
        if self.controller.next_deadline().is_some_and(|at| at <= now) {
            self.extend_waiting_sessions();
        }
        while self.controller.next_deadline().is_some_and(|at| at <= now) {
            let call = self.controller_call(0);
            let outcome = self.controller.machine.tick(call);
            let queries = self.controller.machine.take_log_queries();
            let leads = self.append_outcome(outcome.records, outcome.atomic);
            for (broker, request) in queries {
                let request = RequestKind::OffsetForLeaderEpoch(request);
                if !leads
                    || !self.env.call_broker(
                        self.quorum,
                        Purpose::LogEnds(broker),
                        CallTag::LogEnds { broker },
                        request,
                    )
                {
                    self.log_ends_received(broker, None);
                }
            }
            if !leads {
                return;
            }
        }
    }

    /// Handles the response of a broker to a query for an unclean recovery, or `None` if there is none.
    pub(crate) fn log_ends_received(&mut self, broker: NodeId, response: Option<&ResponseKind>) {
        let response = match response {
            Some(ResponseKind::OffsetForLeaderEpoch(response)) => Some(response),
            _ => None,
        };
        self.controller.machine.log_ends_received(broker, response, self.env.now.mono);
    }

    /// Prevents brokers from being fenced while their heartbeats wait for a commit. A broker sends the next heartbeat
    /// only after it has received the response to the previous one.
    fn extend_waiting_sessions(&mut self) {
        for waiting in self.controller.waiting.iter().filter(|w| self.env.conns.is_waiting(w.token)) {
            if let RequestKind::BrokerHeartbeat(beat) = &waiting.request {
                let broker = NodeId(beat.broker_id.0);
                let epoch = BrokerEpoch(beat.broker_epoch);
                self.controller.machine.broker_waits(broker, epoch, self.env.now);
            }
        }
    }

    /// Handles the loss of leadership. Records that are not committed may be lost, so their requests are rejected.
    pub(crate) fn resign(&mut self) {
        if !self.controller.active {
            return;
        }
        self.controller.active = false;
        self.controller.machine.resign();
        self.controller.appended = Offset::ZERO;
        self.controller.rest.clear();
        let held = std::mem::take(&mut self.controller.held);
        for lost in std::mem::take(&mut self.controller.waiting) {
            let answer = not_controller(self.quorum, &lost.request);
            self.env.answer(lost.token, answer);
        }
        for (ctx, request, _) in held {
            let answer = not_controller(self.quorum, &request);
            self.env.answer(ctx.token, answer);
        }
        self.env.log(Level::Info, "this node is no longer the active controller".to_owned());
    }

    /// Applies a change of the working nodes to the sessions of the brokers.
    pub(crate) fn update_patience(&mut self) {
        self.controller.machine.set_patience(self.env.config.session_patience());
    }

    /// Remembers that a link to a node was closed (profile `fast`). It counts when this controller becomes active.
    pub(crate) fn link_lost(&mut self, node: NodeId) {
        self.controller.lost.insert(node);
    }

    /// Handles a hint that a broker has failed (profile `fast`).
    pub(crate) fn broker_lost(&mut self, broker: NodeId) {
        self.controller.lost.insert(broker);
        if self.controller.active {
            self.controller.machine.broker_lost(broker, self.env.now);
        }
    }
}

fn bootstrap_version(bootstrap: &[MetadataRecord]) -> i16 {
    bootstrap
        .iter()
        .find_map(|record| match record {
            MetadataRecord::FeatureLevel(level) if level.name == "metadata.version" => {
                Some(level.feature_level)
            }
            _ => None,
        })
        .unwrap_or(kr_kafka::features::LATEST_METADATA_VERSION)
}

/// Rejects a request because this node is not the active controller.
pub(crate) fn not_controller(quorum: &Quorum, request: &RequestKind) -> Answer {
    let message = match quorum.leader() {
        Some(id) => format!("the active controller appears to be node {id}"),
        None => "no controller is active".to_owned(),
    };
    refusals::answer(request, ErrorCode::NOT_CONTROLLER, &message)
}
