//! AddRaftVoter, RemoveRaftVoter and UpdateRaftVoter requests, and the upgrade of a static quorum (KIP-853).
//!
//! A change adds or removes at most one voter, so every majority of the old voters overlaps every majority of the new
//! ones. For the same reason, the leader starts a change only after the previous one is committed, and after it has
//! committed a record of its own epoch, which rules out the uncommitted changes of earlier leaders.

use std::time::Duration;

use kr_wire::ids::Offset;

use crate::event::RequestId;
use crate::mutants::mutant;
use crate::output::Output;
use crate::raft::Raft;
use crate::rpc::{
    AddVoterRequest, Head, Refusal, RemoveVoterRequest, ReplicaKey, Response, UpdateVoterRequest,
    VoterChangeError,
};
use crate::state::{ChangeKind, Joining, PendingChange, State};
use crate::voters::{KRAFT_VERSIONS, Voter, VoterSet};

/// Maximum time that a response waits for the commit of its change.
const COMMIT_TIMEOUT: Duration = Duration::from_secs(30);

impl Raft {
    /// Starts to add a voter. The change is appended when its next fetch shows that it is running and has caught up.
    pub(crate) fn on_add_voter_request(&mut self, id: RequestId, request: AddVoterRequest) {
        let voter = match self.check_addition(&request) {
            Ok(voter) => voter,
            Err(error) => return self.reply_to_change(id, ChangeKind::Add, Err(error)),
        };
        let timeout = request.timeout.map_or(COMMIT_TIMEOUT, |timeout| timeout.min(COMMIT_TIMEOUT));
        let joining = Joining {
            replica: request.replica,
            voter,
            goal: self.log.end,
            commit_deadline: request.ack_when_committed.then(|| self.now.mono + timeout),
        };
        let deadline = self.now.mono + timeout.min(self.config.timers.request_timeout);
        let State::Leader(leader) = &mut self.state else { return };
        leader.change =
            Some(PendingChange { request: id, kind: ChangeKind::Add, deadline, joining: Some(joining) });
        // A fetch that is already waiting does not show that its sender is still running.
        for (id, _) in leader.unpark(|_| true) {
            self.emit(Output::Reply { id, response: Response::Fetch(self.fetch_accepted()) });
        }
    }

    /// Appends the pending addition if a fetch at `offset` is the one that it waits for.
    pub(crate) fn admit_joining_voter(&mut self, replica: ReplicaKey, offset: Offset) {
        let State::Leader(leader) = &mut self.state else { return };
        let Some(change) = &mut leader.change else { return };
        let is_awaited = |joining: &mut Joining| joining.replica == replica && offset >= joining.goal;
        let Some(joining) = change.joining.take_if(is_awaited) else { return };
        let request = change.request;
        match joining.commit_deadline {
            Some(deadline) => change.deadline = deadline,
            None => leader.change = None,
        }
        self.append_voters(self.voters().with(replica.id, joining.voter));
        if joining.commit_deadline.is_none() {
            self.reply_to_change(request, ChangeKind::Add, Ok(()));
        }
    }

    /// Removes a voter. The response waits for the commit.
    pub(crate) fn on_remove_voter_request(&mut self, id: RequestId, request: &RemoveVoterRequest) {
        if let Err(error) = self.check_removal(request) {
            return self.reply_to_change(id, ChangeKind::Remove, Err(error));
        }
        let State::Leader(leader) = &mut self.state else { return };
        let deadline = self.now.mono + COMMIT_TIMEOUT;
        leader.change =
            Some(PendingChange { request: id, kind: ChangeKind::Remove, deadline, joining: None });
        self.append_voters(self.voters().without(request.replica.id));
    }

    /// Replaces the addresses and supported versions of a voter. The response does not wait for the commit.
    pub(crate) fn on_update_voter_request(&mut self, request: UpdateVoterRequest) -> Head {
        let checked = self.check_update(&request);
        if checked.is_ok() && self.voters().get(request.id) != Some(&request.voter) {
            self.append_voters(self.voters().with(request.id, request.voter));
        }
        self.head(checked.err())
    }

    /// Returns the dynamic voters that an upgrade of a static quorum would write.
    ///
    /// # Errors
    /// This node is not the leader, the quorum is already dynamic, or the directory of a voter is unknown.
    pub fn check_upgrade(&self) -> Result<VoterSet, String> {
        let (State::Leader(leader), Some(_)) = (&self.state, self.leader_position()) else {
            return Err("this node is not the leader of the quorum".to_owned());
        };
        if self.voters().kraft_version() > 0 {
            return Err("the quorum is already dynamic".to_owned());
        }

        let voters = self.voters().iter().map(|(id, voter)| {
            let own = (id == self.config.node_id).then_some(self.config.directory_id);
            let directory =
                own.or(leader.progress.directory_of(id)).filter(|directory| !directory.is_reserved());
            if directory.is_none() {
                return Err(format!(
                    "voter {id} has not reported its directory id; all voters must be running"
                ));
            }
            Ok((id, Voter { directory, endpoints: voter.endpoints.clone(), kraft_versions: KRAFT_VERSIONS }))
        });
        voters.collect::<Result<Vec<_>, _>>().map(VoterSet::new)
    }

    pub(crate) fn on_upgrade(&mut self) {
        if let Ok(voters) = self.check_upgrade() {
            self.append_voters(voters);
        }
    }

    /// Answers the pending request if its change is committed. A leader that is no longer a voter then resigns.
    pub(crate) fn complete_committed_change(&mut self) {
        if !self.are_voters_committed() {
            return;
        }
        let State::Leader(leader) = &mut self.state else { return };
        if let Some(change) = leader.change.take_if(|change| change.joining.is_none()) {
            self.reply_to_change(change.request, change.kind, Ok(()));
        }
        if !self.is_voter() && !mutant!(self.config, removed_leader_stays) {
            self.become_resigned();
        }
    }

    /// Rejects the pending request if its deadline has passed.
    pub(crate) fn expire_change(&mut self) {
        let State::Leader(leader) = &mut self.state else { return };
        let Some(change) = leader.change.take_if(|change| change.deadline <= self.now.mono) else { return };
        let message = match change.joining {
            Some(joining) => format!(
                "{} has not caught up with the leader; it must be running with this directory",
                describe(joining.replica)
            ),
            None => "the change is not committed yet, and may still take effect".to_owned(),
        };
        let error = VoterChangeError::new(Refusal::RequestTimedOut, message);
        self.reply_to_change(change.request, change.kind, Err(error));
    }

    /// Rejects the pending request of a leader that has stopped leading.
    pub(crate) fn abandon_change(&mut self, change: &PendingChange) {
        let outcome = if change.joining.is_some() { "was not made" } else { "may still take effect" };
        let message = format!("the leader of the quorum has changed, and the change {outcome}");
        let error = VoterChangeError::new(Refusal::NotLeaderOrFollower, message);
        self.reply_to_change(change.request, change.kind, Err(error));
    }

    /// Appends a voter set, which applies at once.
    fn append_voters(&mut self, voters: VoterSet) {
        let epoch = self.state.epoch();
        let offset = self.log.end;
        let is_upgrade = self.voters().kraft_version() == 0;
        // An upgrade also writes the kraft.version record.
        let record_count = if is_upgrade { 2 } else { 1 };
        self.log.append(epoch, offset + record_count);
        self.voter_history.append(self.log.end, voters.clone());

        let check_quorum = self.start_check_quorum();
        if let State::Leader(leader) = &mut self.state {
            leader.progress.change_voters(&voters);
            leader.unacknowledged.retain(|id| voters.contains(*id));
            leader.check_quorum = check_quorum;
        }

        self.emit(Output::AppendVoters { epoch, offset, voters, is_upgrade });
        self.request_flush();
        self.answer_fetches_with_records();
    }

    fn reply_to_change(&mut self, id: RequestId, kind: ChangeKind, result: Result<(), VoterChangeError>) {
        let (refusal, message) = result.err().map(|error| (error.refusal, error.message)).unzip();
        let response = match kind {
            ChangeKind::Add => Response::AddVoter(self.head(refusal), message),
            ChangeKind::Remove => Response::RemoveVoter(self.head(refusal), message),
        };
        self.emit(Output::Reply { id, response });
    }

    fn check_addition(&self, request: &AddVoterRequest) -> Result<Voter, VoterChangeError> {
        self.check_change(request.cluster_id.as_deref(), request.replica, "adding")?;
        let id = request.replica.id;
        if self.voters().contains(id) {
            let advice =
                if self.voters().is_voter(request.replica) { "" } else { "; remove that voter first" };
            let message = format!("{} is already a voter{advice}", describe(self.voters().key(id)));
            return Err(VoterChangeError::new(Refusal::DuplicateVoter, message));
        }
        let voter = request.voter.clone()?;
        self.check_entry(&voter)?;
        Ok(voter)
    }

    fn check_removal(&self, request: &RemoveVoterRequest) -> Result<(), VoterChangeError> {
        self.check_change(request.cluster_id.as_deref(), request.replica, "removing")?;

        let replica = request.replica;
        let voters = self.voters();
        let message = if !voters.is_voter(replica) {
            let all: Vec<String> = voters.keys().map(describe).collect();
            format!("{} is not a voter; the voters are {}", describe(replica), all.join(", "))
        } else if voters.len() == 1 {
            format!("{} is the only voter", describe(replica))
        } else {
            return Ok(());
        };
        Err(VoterChangeError::new(Refusal::VoterNotFound, message))
    }

    fn check_update(&self, request: &UpdateVoterRequest) -> Result<(), Refusal> {
        self.check_cluster(request.cluster_id.as_deref())?;
        self.check_leader_request(request.epoch)?;
        let replica = ReplicaKey { id: request.id, directory: request.voter.directory };
        let checked =
            self.check_change(None, replica, "updating").and_then(|()| self.check_entry(&request.voter));
        checked.map_err(|error| error.refusal)?;
        if self.voters().is_voter(replica) { Ok(()) } else { Err(Refusal::VoterNotFound) }
    }

    /// Checks the conditions of all changes. `action` is a verb for the message.
    fn check_change(
        &self,
        cluster_id: Option<&str>,
        replica: ReplicaKey,
        action: &str,
    ) -> Result<(), VoterChangeError> {
        self.check_cluster(cluster_id)?;
        let State::Leader(leader) = &self.state else { return Err(Refusal::NotLeaderOrFollower.into()) };

        let refused = |refusal, message: &str| Err(VoterChangeError::new(refusal, message));
        if self.voters().kraft_version() == 0 {
            let message =
                format!("Cluster doesn't support {action} voter because the kraft.version feature is 0");
            return refused(Refusal::UnsupportedVersion, &message);
        }
        if replica.id.0 < 0 || replica.directory.is_none() {
            return refused(Refusal::InvalidRequest, "the request has no valid node id and directory id");
        }

        // A leader has no high watermark until it has committed a record in its own epoch.
        if leader.high_watermark.is_none() && !mutant!(self.config, changes_voters_before_commit) {
            return refused(
                Refusal::RequestTimedOut,
                "the new leader has not committed a record yet; try again",
            );
        }
        let is_overlapping = leader.change.is_some() || !self.are_voters_committed();
        if is_overlapping && !mutant!(self.config, voter_changes_overlap) {
            return refused(
                Refusal::RequestTimedOut,
                "another change of the voters is in progress; try again",
            );
        }
        Ok(())
    }

    fn check_entry(&self, voter: &Voter) -> Result<(), VoterChangeError> {
        let (min, max) = voter.kraft_versions;
        let level = self.voters().kraft_version();
        let message = if !(min..=max).contains(&level) {
            format!("the controller supports kraft.version {min} to {max}, but the quorum has {level}")
        } else if voter.endpoints.is_empty() {
            "the request has no address of the controller listener".to_owned()
        } else {
            return Ok(());
        };
        Err(VoterChangeError::new(Refusal::InvalidRequest, message))
    }
}

fn describe(replica: ReplicaKey) -> String {
    match replica.directory {
        Some(directory) => format!("node {} with directory {directory}", replica.id),
        None => format!("node {}", replica.id),
    }
}
