//! Driver of the controller's state machine. While this node leads the quorum, it passes requests to the state machine,
//! appends the resulting records, and sends the responses after the records are committed.

use std::collections::VecDeque;

use kr_metadata::controller::{Call, Controller, ControllerConfig, Outcome};
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{BrokerEpoch, NodeId, Offset};
use kr_wire::message::{RequestKind, ResponseKind};
use kr_wire::metadata_records::MetadataRecord;
use kr_wire::time::Mono;

use crate::network::conns::Token;
use crate::network::links::{CallTag, Purpose};
use crate::network::refusals;
use crate::network::request::{Answer, Context};
use crate::node::Node;
use crate::output::Level;

/// Maximum number of records appended per turn, unless they must be in one batch. They take some milliseconds.
const RECORDS_PER_TURN: usize = 1_000;

/// Controller of a node, active or inactive.
pub(crate) struct ControllerDrive {
    machine: Controller,
    active: bool,
    /// Records from `bootstrap.checkpoint`, which are the first ones in an empty log.
    bootstrap: Vec<MetadataRecord>,
    /// Responses that wait until their records are committed, ordered by end offset.
    waiting: VecDeque<Waiting>,
    /// End offset of the last batch that the controller appended.
    appended: Offset,
    /// Records of the last outcome that are appended in the next turns.
    rest: VecDeque<MetadataRecord>,
    /// Requests that are handled after these records.
    held: VecDeque<(Context, RequestKind)>,
}

/// Response that must not be sent before its records are committed.
struct Waiting {
    end: Offset,
    token: Token,
    request: RequestKind,
    response: ResponseKind,
}

impl ControllerDrive {
    pub(crate) fn new(config: ControllerConfig, bootstrap: Vec<MetadataRecord>, seed: u64) -> Self {
        Self {
            machine: Controller::new(config, seed),
            active: false,
            bootstrap,
            waiting: VecDeque::new(),
            appended: Offset::ZERO,
            rest: VecDeque::new(),
            held: VecDeque::new(),
        }
    }

    pub(crate) fn next_deadline(&self) -> Option<Mono> {
        if self.active && !self.has_rest() { self.machine.next_deadline() } else { None }
    }

    /// Returns true if records of the last outcome are not appended yet.
    pub(crate) fn has_rest(&self) -> bool {
        !self.rest.is_empty()
    }
}

/// Passes a request to the method of the state machine for its type.
macro_rules! ask {
    ($machine:expr, $request:expr, $call:expr, { $($kind:ident => $method:ident),* $(,)? }) => {
        match $request {
            $(RequestKind::$kind(request) => {
                let outcome = $machine.$method(request, $call);
                Some(Outcome {
                    records: outcome.records,
                    response: ResponseKind::$kind(outcome.response),
                    atomic: outcome.atomic,
                })
            })*
            _ => None,
        }
    };
}

impl Node {
    pub(crate) fn is_active_controller(&self) -> bool {
        self.controller.as_ref().is_some_and(|c| c.active)
    }

    /// Handles a request that only the active controller can answer.
    pub(crate) fn controller_request(&mut self, ctx: &Context, request: RequestKind) -> Answer {
        let call = self.controller_call(ctx.version);
        let Some(drive) = self.controller.as_mut().filter(|c| c.active) else {
            return self.not_controller(&request);
        };
        if drive.has_rest() {
            drive.held.push_back((ctx.clone(), request));
            return Answer::Later;
        }
        let asked = ask!(drive.machine, &request, call, {
            BrokerRegistration => register_broker,
            BrokerHeartbeat => heartbeat,
            UnregisterBroker => unregister_broker,
            UnregisterController => unregister_controller,
            ControllerRegistration => register_controller,
            CreateTopics => create_topics,
            DeleteTopics => delete_topics,
            CreatePartitions => create_partitions,
            AlterPartition => alter_partition,
            ElectLeaders => elect_leaders,
            IncrementalAlterConfigs => incremental_alter_configs,
            AlterConfigs => alter_configs,
            UpdateFeatures => update_features,
            AllocateProducerIds => allocate_producer_ids,
            AssignReplicasToDirs => assign_replicas_to_dirs,
            AlterPartitionReassignments => alter_partition_reassignments,
            ListPartitionReassignments => list_partition_reassignments,
            AlterClientQuotas => alter_client_quotas,
            AlterUserScramCredentials => alter_user_scram_credentials,
            CreateAcls => create_acls,
            DeleteAcls => delete_acls,
        });
        let Some(outcome) = asked else {
            return Answer::HangUp(format!("API key {} has no controller", ctx.api_key));
        };
        if !self.append_outcome(outcome.records, outcome.atomic) {
            return self.not_controller(&request);
        }
        let committed = self.quorum.committed();
        let drive = self.controller.as_mut().expect("the controller answered just now");
        if drive.appended <= committed {
            return Answer::now(outcome.response);
        }
        drive.waiting.push_back(Waiting {
            end: drive.appended,
            token: ctx.token,
            request,
            response: outcome.response,
        });
        Answer::Later
    }

    fn controller_call(&self, version: i16) -> Call {
        let next_offset = self.quorum.log.end_offset();
        Call { version, now: self.now, next_offset }
    }

    /// Appends records and replays them on the active controller. The rest of a long list follows in the next turns.
    /// Returns `false` if this node is no longer the leader.
    fn append_outcome(&mut self, mut records: Vec<MetadataRecord>, atomic: bool) -> bool {
        let Some(drive) = self.controller.as_mut() else { return false };
        if !atomic && records.len() > RECORDS_PER_TURN {
            drive.rest = records.split_off(RECORDS_PER_TURN).into();
        }
        self.append_batch(&records)
    }

    /// Appends the next records of the last outcome. After the last ones, handles the requests that waited for them.
    pub(crate) fn append_rest(&mut self) {
        let Some(drive) = self.controller.as_mut().filter(|drive| drive.has_rest()) else { return };
        let records: Vec<MetadataRecord> =
            drive.rest.drain(..drive.rest.len().min(RECORDS_PER_TURN)).collect();
        self.append_batch(&records);
        while let Some((ctx, request)) = self.next_held() {
            let answer = self.controller_request(&ctx, request);
            self.answer(ctx.token, answer);
        }
    }

    fn next_held(&mut self) -> Option<(Context, RequestKind)> {
        self.controller.as_mut().filter(|drive| !drive.has_rest())?.held.pop_front()
    }

    fn append_batch(&mut self, batch: &[MetadataRecord]) -> bool {
        let Some(drive) = self.controller.as_mut() else { return false };
        if !batch.is_empty() {
            let version = drive.machine.image().metadata_version();
            let version = version.unwrap_or_else(|| bootstrap_version(&drive.bootstrap));
            let (base, end) = match self.quorum.propose(batch, version, self.now) {
                Ok(Some(span)) => span,
                Ok(None) => {
                    drive.rest.clear();
                    return false;
                }
                Err(error) => {
                    self.fatal(format!("cannot append to the metadata log: {error}"));
                    return false;
                }
            };
            // Nothing else is appended before the rest.
            drive.appended = end + drive.rest.len() as i64;
            for (index, record) in batch.iter().enumerate() {
                if let Err(error) = drive.machine.replay(record, base + index as i64) {
                    self.fatal(format!("the controller's own record does not replay: {error}"));
                    return false;
                }
            }
        }
        self.drain_raft();
        true
    }

    fn not_controller(&self, request: &RequestKind) -> Answer {
        let message = match self.quorum.leader() {
            Some(id) => format!("the active controller appears to be node {id}"),
            None => "no controller is active".to_owned(),
        };
        refusals::answer(request, ErrorCode::NOT_CONTROLLER, &message)
    }

    /// Activates the controller if this node leads the quorum, and sends responses whose records are committed.
    pub(crate) fn run_controller(&mut self) -> bool {
        let mut moved = false;
        let leads = self.quorum.led_epoch().is_some();
        let call = self.controller_call(0);
        let Some(drive) = self.controller.as_mut() else { return false };
        if leads && !drive.active {
            drive.active = true;
            drive.machine.install(self.quorum.replayed_image().clone());
            let bootstrap = drive.bootstrap.clone();
            let outcome = drive.machine.activate(&bootstrap, call);
            self.append_outcome(outcome.records, outcome.atomic);
            self.log(Level::Info, "this node is the active controller".to_owned());
            for node in self.lost.clone() {
                self.broker_lost(node);
            }
            moved = true;
        }
        let committed = self.quorum.committed();
        while let Some(drive) = self.controller.as_mut()
            && drive.waiting.front().is_some_and(|w| w.end <= committed)
        {
            let Some(done) = drive.waiting.pop_front() else { break };
            self.respond(done.token, done.response);
            moved = true;
        }
        moved
    }

    /// Runs the periodic tasks that are due.
    pub(crate) fn tick_controller(&mut self) {
        let now = self.now.mono;
        if self.controller.as_ref().and_then(ControllerDrive::next_deadline).is_some_and(|at| at <= now) {
            self.extend_waiting_sessions();
        }
        while self.controller.as_ref().and_then(ControllerDrive::next_deadline).is_some_and(|at| at <= now) {
            let call = self.controller_call(0);
            let Some(drive) = self.controller.as_mut() else { return };
            let outcome = drive.machine.tick(call);
            let queries = drive.machine.take_log_queries();
            let leads = self.append_outcome(outcome.records, outcome.atomic);
            for (broker, request) in queries {
                let request = RequestKind::OffsetForLeaderEpoch(request);
                if !leads || !self.call_broker(Purpose::LogEnds(broker), CallTag::LogEnds { broker }, request)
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
        if let Some(drive) = &mut self.controller {
            drive.machine.log_ends_received(broker, response, self.now.mono);
        }
    }

    /// Prevents brokers from being fenced while their heartbeats wait for a commit. A broker sends the next heartbeat
    /// only after it has received the response to the previous one.
    fn extend_waiting_sessions(&mut self) {
        let Some(drive) = self.controller.as_mut() else { return };
        for waiting in drive.waiting.iter().filter(|w| self.conns.is_waiting(w.token)) {
            if let RequestKind::BrokerHeartbeat(beat) = &waiting.request {
                let (broker, epoch) = (NodeId(beat.broker_id.0), BrokerEpoch(beat.broker_epoch));
                drive.machine.broker_waits(broker, epoch, self.now);
            }
        }
    }

    /// Handles the loss of leadership. Records that are not committed may be lost, so their requests are rejected.
    pub(crate) fn controller_resigned(&mut self) {
        let Some(drive) = self.controller.as_mut() else { return };
        if !drive.active {
            return;
        }
        drive.active = false;
        drive.machine.resign();
        drive.rest.clear();
        let held = std::mem::take(&mut drive.held);
        for lost in std::mem::take(&mut drive.waiting) {
            let answer = self.not_controller(&lost.request);
            self.answer(lost.token, answer);
        }
        for (ctx, request) in held {
            let answer = self.not_controller(&request);
            self.answer(ctx.token, answer);
        }
        self.log(Level::Info, "this node is no longer the active controller".to_owned());
    }

    /// Handles a hint that a broker has failed (profile `fast`).
    pub(crate) fn broker_lost(&mut self, broker: NodeId) {
        let now = self.now;
        if let Some(drive) = self.controller.as_mut().filter(|c| c.active) {
            drive.machine.broker_lost(broker, now);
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
        .unwrap_or(kr_metadata::features::LATEST_METADATA_VERSION)
}
