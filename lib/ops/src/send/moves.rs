//! Runs a plan: sets throttles, starts waves, waits for them and verifies the result.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::{ChangeWait, TopicPartition};
use kr_client::cluster_view::Partition;
use kr_client::undo::UndoData;
use kr_client::{Client, Error, ErrorCode};
use kr_health::Replication;
use kr_maps::CollectMap;
use kr_text::count::counted;
use kr_text::list::comma_separated;
use kr_wire::ids::NodeId;

use super::undo;
use crate::change::ReplicaMoves;
use crate::error::OpsError;
use crate::identity::Identities;
use crate::observer::{Event, Observer, StepProgress, UndoEvent};
use crate::reassign::plan::{Move, RequestedReplicas};
use crate::reassign::progress::{self, PlanProgress};
use crate::reassign::throttle::Throttler;
use crate::reassign::throttle_alarm::ThrottleAlarm;
use crate::report::{Failure, Report, failures};
use crate::topic::lookup::existing_topics;

/// Execution of a plan.
pub(crate) struct PlanExecution<'a> {
    /// Client of the cluster.
    pub client: &'a Client,
    /// Moves to execute.
    pub step: &'a ReplicaMoves,
    /// Topics and replicas that were reviewed.
    pub identities: &'a Identities,
}

impl PlanExecution<'_> {
    /// Starts the moves wave by wave, and adds their results to the report. Waits for each wave unless the step only starts
    /// the moves.
    pub async fn carry_out(
        &self,
        mut throttler: Throttler<'_>,
        report: &mut Report<Move>,
        observer: &mut dyn Observer,
    ) -> Result<(), OpsError> {
        let size =
            self.step.how.wave.and_then(|size| usize::try_from(size).ok()).unwrap_or(self.step.moves.len());
        let mut waves = self.step.moves.chunks(size.max(1));
        let earlier = undo::of_earlier_runs(self.step);
        observer.record(UndoEvent::Planned(vec![
            earlier.clone(),
            undo::of_moves(self.step, self.step.moves.iter()),
        ]));
        observer.record(UndoEvent::Completed(vec![earlier]));

        let mut plan_progress = PlanProgress::new(&self.step.moves, waves.len());
        while let Some(wave) = waves.next() {
            if self.step.how.pauses_on_urp {
                self.wait_for_health(observer).await?;
            }
            // The undo of the moves also removes their throttles.
            observer.record(UndoEvent::Started(undo::of_moves(self.step, wave.iter())));
            let lock = Box::pin(throttler.throttle(wave, observer)).await?;
            let is_first_wave = report.items.is_empty() && report.failures.is_empty();
            if !is_first_wave || self.step.how.pauses_on_urp || self.step.how.is_throttled() {
                let names: Vec<&str> = wave.iter().map(|change| &*change.partition.topic).collect();
                Box::pin(self.identities.check_step(self.client, &names, wave)).await?;
            }

            let started = self.start(wave, report).await?;
            drop(lock);
            observer.record(UndoEvent::Completed(vec![self.undo_of_wave(wave, &started, report)]));
            if self.step.how.only_starts {
                report.items.extend(started.into_iter().cloned());
                continue;
            }

            plan_progress.start_wave(wave);
            let copied = self.wait(&started, &mut plan_progress, observer).await;
            observer.notify(Event::ProgressEnded);
            copied?;
            let copied = self.wait_for_directories(&started, observer).await;
            observer.notify(Event::ProgressEnded);
            copied?;

            // If this wave was cancelled by someone, do not start the next one.
            let is_cancelled = self.finish(&started, report).await?;
            if is_cancelled && waves.len() > 0 {
                report.failures.push(not_started(waves.map(<[Move]>::len).sum()));
                break;
            }
        }
        Ok(())
    }

    /// Returns the undo of the moves that have started, and of those whose outcome is unknown.
    fn undo_of_wave(&self, wave: &[Move], started: &[&Move], report: &Report<Move>) -> UndoData {
        let unknown = report.failures.iter().filter(|failure| failure.is_unknown_outcome());
        let mut names: BTreeSet<String> = unknown.map(|failure| failure.target.clone()).collect();
        names.extend(started.iter().map(|change| change.partition.to_string()));
        undo::of_moves(self.step, wave.iter().filter(|change| names.contains(&change.partition.to_string())))
    }

    /// Starts a wave with its moves between log directories, and returns the moves that have started. The others are added to
    /// the failures.
    async fn start<'m>(
        &self,
        wave: &'m [Move],
        report: &mut Report<Move>,
    ) -> Result<Vec<&'m Move>, OpsError> {
        let mut started: Vec<&Move> = wave.iter().collect();
        let names: Vec<_> = wave.iter().map(|change| change.partition.clone()).collect();
        let under_way = self.client.list_reassignments(Some(&names)).await?;
        let is_obstructed = |change: &Move| {
            under_way.get(&change.partition).is_some_and(|moving| moving.obstructs(&change.to))
        };

        // Running reassignments that obstruct the new ones are cancelled first. A request without replicas does that.
        let changes_replicas = |change: &&Move| change.from != change.to;
        let obstructed =
            started.iter().copied().filter(changes_replicas).filter(|change| is_obstructed(change));
        let cancellations = obstructed.map(|change| (change.partition.clone(), None)).collect_map();
        self.alter_reassignments(&cancellations, &mut started, report).await?;

        let remaining = started.iter().copied().filter(changes_replicas);
        let reassignments =
            remaining.map(|change| (change.partition.clone(), Some(change.to.clone()))).collect_map();
        self.alter_reassignments(&reassignments, &mut started, report).await?;

        let unmoved = self.start_directory_moves(&started, report).await?;
        // A move that keeps its brokers consists only of its moves between directories.
        started.retain(|change| change.from != change.to || !unmoved.contains(&change.partition));
        Ok(started)
    }

    /// Sends a request unless it is empty. The partitions that fail are removed from `moves`, and added to the failures.
    async fn alter_reassignments(
        &self,
        request: &BTreeMap<TopicPartition, Option<Vec<NodeId>>>,
        moves: &mut Vec<&Move>,
        report: &mut Report<Move>,
    ) -> Result<(), OpsError> {
        if request.is_empty() {
            return Ok(());
        }

        let mut results = self.client.alter_reassignments(request).await?;
        // A cancellation has not failed if the earlier move has ended in the meantime.
        let has_ended = |error: &Error| error.code() == Some(ErrorCode::NO_REASSIGNMENT_IN_PROGRESS);
        results.retain(|_, result| !result.as_ref().is_err_and(has_ended));
        moves.retain(|change| results.get(&change.partition).is_none_or(Result::is_ok));
        report.failures.extend(failures(results));
        Ok(())
    }

    /// Sends the requested log directories to the brokers. Adds rejections to the failures, and returns their partitions.
    async fn start_directory_moves(
        &self,
        started: &[&Move],
        report: &mut Report<Move>,
    ) -> Result<BTreeSet<TopicPartition>, OpsError> {
        let mut directories: BTreeMap<NodeId, BTreeMap<TopicPartition, String>> = BTreeMap::new();
        for change in started {
            let Some(wanted) = self.step.requested.get(&change.partition) else { continue };
            for (node, directory) in &wanted.directories {
                directories.entry(*node).or_default().insert(change.partition.clone(), directory.clone());
            }
        }

        let mut unmoved = BTreeSet::new();
        for (broker, moves) in directories {
            for (name, result) in self.client.move_replicas(broker, &moves).await? {
                // A replica that does not exist yet will be created in the requested directory.
                if let Err(error) = result
                    && error.code() != Some(ErrorCode::REPLICA_NOT_AVAILABLE)
                {
                    report.failures.push(Failure::of(format!("{name} on broker {broker}"), &error));
                    unmoved.insert(name);
                }
            }
        }
        Ok(unmoved)
    }

    /// Waits until a wave is complete, showing the progress of the plan and the slowest partition.
    async fn wait(
        &self,
        wave: &[&Move],
        plan_progress: &mut PlanProgress,
        observer: &mut dyn Observer,
    ) -> Result<(), OpsError> {
        let names: Vec<TopicPartition> = wave.iter().map(|change| change.partition.clone()).collect();

        let mut alarm = ThrottleAlarm::default();
        loop {
            let under_way = self.client.list_reassignments(Some(&names)).await?;
            if under_way.is_empty() {
                return Ok(());
            }

            // The partitions of the other waves use up the throttle too.
            let throttled = self.step.moves.iter().map(|change| &change.partition);
            if self.step.how.throttle.is_some() && alarm.check(self.client, throttled).await.is_some() {
                alarm.warn(observer);
                self.pause().await;
                continue;
            }

            let (rows, _) = progress::progress(self.client, &under_way).await;
            observer.notify(Event::Progress(plan_progress.update(&rows)));
            self.pause().await;
        }
    }

    /// Waits until the replicas of a wave are in their new directories.
    async fn wait_for_directories(
        &self,
        wave: &[&Move],
        observer: &mut dyn Observer,
    ) -> Result<(), OpsError> {
        let sent: BTreeMap<&TopicPartition, &RequestedReplicas> = wave
            .iter()
            .filter_map(|change| self.step.requested.get_key_value(&change.partition))
            .collect_map();
        let brokers: BTreeSet<NodeId> =
            sent.values().flat_map(|wanted| wanted.directories.keys().copied()).collect();
        if brokers.is_empty() {
            return Ok(());
        }
        let brokers: Vec<NodeId> = brokers.into_iter().collect();
        let topics: BTreeSet<String> = sent.keys().map(|name| name.topic.to_string()).collect();
        let topics: Vec<String> = topics.into_iter().collect();

        let mut peak_count = 0;
        loop {
            let mut in_progress = Vec::new();
            for (broker, dirs) in self.client.describe_log_dirs(&brokers, Some(&topics)).await {
                let replicas = dirs?.into_iter().flat_map(|dir| dir.replicas);
                // A future replica is the copy in the new directory, until it replaces the original.
                let is_ours = |replica: &kr_client::admin::LogDirReplica| {
                    replica.is_future && sent.contains_key(&replica.partition)
                };
                in_progress.extend(replicas.filter(is_ours).map(|replica| (broker, replica)));
            }
            let Some((broker, first)) = in_progress.first() else {
                return Ok(());
            };

            let add_bytes = |sum: u64, (_, replica): &(NodeId, kr_client::admin::LogDirReplica)| {
                sum.saturating_add(u64::try_from(replica.bytes).unwrap_or(0))
            };
            peak_count = peak_count.max(in_progress.len());
            let state = format!(
                "{} of {peak_count} replicas are being copied; {} on broker {broker} is {} behind",
                in_progress.len(),
                first.partition,
                counted(first.offset_lag.max(0), "record")
            );
            let label = "moving replicas between log directories";
            let done = in_progress.iter().fold(0, add_bytes);
            observer.notify(Event::Progress(StepProgress { label, done, total: 0, state }));
            self.pause().await;
        }
    }

    /// Waits until all partitions outside the plan are in sync.
    async fn wait_for_health(&self, observer: &mut dyn Observer) -> Result<(), OpsError> {
        let ours: BTreeSet<&TopicPartition> =
            self.step.moves.iter().map(|change| &change.partition).collect();
        let mut reported = 0;
        loop {
            let topics = self.client.list_topics().await?;
            let reassignments = self.client.reassignments_of(&topics).await;
            let sick = topics.iter().flat_map(|topic| {
                let is_sick = |p: &&Partition| {
                    Replication::of(p, reassignments.adding(&topic.name, p.id)).is_under_replicated()
                };
                let name = |p: &Partition| TopicPartition::new(topic.name.as_str(), p.id);
                topic.partitions.iter().filter(is_sick).map(name).collect::<Vec<_>>()
            });
            let count = sick.filter(|name| !ours.contains(name)).count();
            if count == 0 {
                return Ok(());
            }
            if count != reported {
                observer.status(format!("paused: {count} other partitions are under-replicated"));
                reported = count;
            }
            self.pause().await;
        }
    }

    async fn pause(&self) {
        tokio::time::sleep(self.step.how.interval).await;
    }

    /// Returns the replicas of a wave's partitions. Waits for the expected ones up to a time limit, because brokers
    /// learn of a completed reassignment with a delay. A partition that was deleted has `None`.
    async fn shown(&self, wave: &[&Move]) -> Result<Vec<Option<Vec<NodeId>>>, OpsError> {
        let mut names: Vec<&str> = wave.iter().map(|change| &*change.partition.topic).collect();
        names.dedup();
        let mut wait = ChangeWait::in_full(self.client);
        loop {
            let topics = existing_topics(self.client, &names).await?;
            let replicas = |change: &&Move| {
                let topic = topics.get(&*change.partition.topic)?;
                Some(topic.partition(change.partition.partition)?.replicas.clone())
            };
            let seen: Vec<Option<Vec<NodeId>>> = wave.iter().map(replicas).collect();
            let is_done =
                wave.iter().zip(&seen).all(|(change, now)| now.as_ref().is_none_or(|now| *now == change.to));
            if is_done || !wait.pause().await {
                return Ok(seen);
            }
        }
    }

    /// Compares the result of a wave with the plan. Returns true if someone cancelled or changed it.
    async fn finish(&self, wave: &[&Move], report: &mut Report<Move>) -> Result<bool, OpsError> {
        let mut is_stopped = false;
        for (change, now) in wave.iter().zip(self.shown(wave).await?) {
            match now {
                Some(now) if now == change.to => report.items.push(Move::clone(change)),
                None => {
                    let name = change.partition.to_string();
                    let message = format!("{name} was not moved, because its topic was deleted");
                    report.failures.push(Failure::new("NOT_REASSIGNED", name, message));
                }
                Some(now) => {
                    is_stopped = true;
                    let now = comma_separated(&now);
                    let to = comma_separated(&change.to);
                    let name = &change.partition;
                    report.failures.push(not_reassigned(
                        name.to_string(),
                        format!("{name} has replicas {now} instead of {to}: someone cancelled or changed the reassignment"),
                    ));
                }
            }
        }
        Ok(is_stopped)
    }
}

fn not_reassigned(target: String, message: String) -> Failure {
    Failure::new("NOT_REASSIGNED", target, message).hint("execute the plan again")
}

/// Returns a failure for the waves after a cancelled one.
fn not_started(partitions: usize) -> Failure {
    let message = format!(
        "did not start {}, because the reassignment was cancelled",
        counted(partitions, "more partition")
    );
    not_reassigned("later waves".to_owned(), message)
}
