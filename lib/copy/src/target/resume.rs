//! Finds out where each partition continues. The progress file counts only as far as the target ends where it says.
//! Any further records are compared with the source, so a run also continues the work of another machine.

use std::collections::BTreeSet;
use std::ops::Range;

use kr_client::admin::{OffsetSpec, TopicPartition};
use kr_client::{Error, ErrorClass};
use kr_maps::CollectMap;
use kr_ops::error::{Kind, OpsError};
use kr_ops::observer::{Observer, warn_each};
use kr_ops::report::Failure;
use kr_ops::topic::retention::Retention;
use kr_wire::fetch::IsolationLevel;
use kr_wire::ids::ProducerId;

use super::ClusterCopy;
use super::failures::{lost_records, other_records, repair_steps};
use super::progress::{Entry, PartitionProgress};
use crate::batch::{count_of, take_first};
use crate::compare::{
    Comparison, DigestList, DigestLists, DigestStore, Pairing, PartitionDigests, Rules, read_source,
    read_target,
};
use crate::contents::{Ranges, partition_of};
use crate::convert::Purpose;
use crate::losses::{Difference, Loss, is_purged};
use crate::problems::Problem;
use crate::tally::{Tally, length};

/// Origin of the records in a target that the progress does not explain.
enum UnknownRecords {
    /// They are copies of the source, so the partition continues after them.
    Copies,
    /// They come from elsewhere.
    Foreign,
}

impl ClusterCopy {
    /// Returns the selected partitions whose targets existed before this run.
    pub(super) fn existing_partitions(&self) -> Vec<TopicPartition> {
        let existed = |partition: &TopicPartition| {
            let topic = &self.topics[&*partition.topic];
            topic.new.is_none() && partition.partition.0 < topic.partitions
        };
        self.ranges().into_keys().filter(existed).collect()
    }

    /// Checks that neither side has lost what earlier runs have copied, and finds where the partitions continue.
    pub(super) async fn plan_resume(&mut self, observer: &mut dyn Observer) -> Result<(), OpsError> {
        for partition in self.existing_partitions() {
            if let Some(known) = self.progress(&partition)
                && let Some(failure) =
                    self.source.check_kept(&partition, known.next, known.leader_epoch).await
            {
                self.tally.fail(partition, failure);
            }
        }
        self.source.warn_of_unchecked_offsets(observer);

        let mut left = self.ranges();
        left.retain(|_, range| !range.is_empty());
        self.client
            .prepare_to_produce(&left.keys().map(|partition| self.target_of(partition)).collect::<Vec<_>>());
        self.resume(self.existing_partitions(), observer).await?;
        self.check_extra_partitions().await;

        let mut warnings = Vec::new();
        for name in self.topics.keys().cloned().collect::<Vec<_>>() {
            let starts =
                self.source.contents.topics[&name].offsets.iter().map(|(index, range)| (*index, range.start));
            for ((index, _), first_copy) in self.topics[&name].translate(starts.collect())? {
                warnings.extend(self.check_start(&partition_of(&name, index), first_copy));
            }
        }
        warn_each(observer, warnings);
        self.warn_of_tail_gaps(observer);
        self.check_moved_starts();
        Ok(())
    }

    /// Reports the partitions in which an earlier run has left no record that shows where a moving `--offset` was then.
    fn check_moved_starts(&mut self) {
        let selection = &self.source.selection;
        if !selection.has_moving_start() || selection.tail.is_some() {
            return;
        }
        let is_unknown = |partition: &TopicPartition| {
            self.with_other_runs.contains(&partition.topic)
                && self.discovered.contains(partition)
                && self.logs[partition].is_empty()
                && self.selected(partition).start > 0
        };
        let unknown: Vec<_> = self.ranges().into_keys().filter(is_unknown).collect();
        for partition in unknown {
            let start = self.selected(&partition).start;
            self.tally.problems.push(Loss::MovedStart { partition, start });
        }
    }

    fn warn_of_tail_gaps(&self, observer: &mut dyn Observer) {
        let gaps = self.ranges().into_keys().filter_map(|partition| {
            let next = self.progress(&partition)?.next;
            self.source.describe_tail_gap(&partition, &self.selected(&partition), next)
        });
        warn_each(observer, gaps);
    }

    /// Gives up the targets of new copies that have records in partitions which their sources lack. A source that is created
    /// again with fewer partitions may leave no other trace.
    async fn check_extra_partitions(&mut self) {
        if self.options.appends || self.options.only_compares || !self.copies_whole_topics() {
            return;
        }

        let mut extra = Vec::new();
        for (name, topic) in self.topics.iter().filter(|(_, topic)| !topic.is_continued) {
            let indexes = self.source.contents.topics[name].partitions..topic.partitions;
            extra.extend(indexes.map(|index| partition_of(name, index)));
        }

        for (partition, log) in self.locate(extra).await {
            self.topic_mut(&partition).has_other_records |= !log.is_empty();
        }
        self.drop_topics_with_other_records();
    }

    /// Handles a target that lacks the first selected records, and returns a warning if one is needed. `first_copy` is the
    /// target offset at which their copies started.
    ///
    /// A restore into an emptied target starts again. The partition fails if the records belong before those in the target.
    fn check_start(&mut self, partition: &TopicPartition, first_copy: i64) -> Option<String> {
        if self.tally.failed.contains(partition) {
            return None;
        }
        let log = self.logs.get(partition)?.clone();
        let known = self.progress(partition)?;
        let wanted = self.selected(partition);
        let target = self.target_of(partition);

        let has_tail = self.source.selection.tail.is_some();
        let wants_older_records = !has_tail && wanted.start < known.first && wanted.start < wanted.end;
        let was_first_copied = first_copy < known.target_end;
        let has_deleted_copies = was_first_copied && first_copy < log.start;
        if !wants_older_records && !has_deleted_copies {
            return None;
        }

        let is_restore = self.source.archive().is_some();
        if is_restore && log.is_empty() {
            let index = partition.partition.0;
            self.record(partition, Entry::Reset { partition: index });
            self.record(
                partition,
                Entry::At { partition: index, source: wanted.start, target: log.end, complete_run: None },
            );
            return Some(format!(
                "{target} has been emptied since the last restore, so it gets all records again"
            ));
        }
        // A target that has deleted nothing has never had the older records, and they cannot go before its first one.
        if wants_older_records && log.start == 0 {
            self.tally.fail(partition.clone(), Loss::OlderRecords { target });
            return None;
        }

        // Records that are past the retention of the target would only be deleted again.
        if self.is_oldest_record_overdue(&partition.topic) || self.tally.verifies {
            return None;
        }
        Some(format!(
            "{target} has deleted copied records that the source still has; to get them again, {}",
            repair_steps(&target.topic)
        ))
    }

    /// Returns true if the oldest selected record of a source topic is past the retention of its target.
    fn is_oldest_record_overdue(&self, topic: &str) -> bool {
        let retention = Retention::of(&self.topics[topic].configs);
        let oldest_ms = self.source.contents.topics[topic].oldest_timestamp;
        oldest_ms.is_some_and(|ms| retention.is_overdue(ms, jiff::Timestamp::now().as_millisecond()))
    }

    /// Returns the offsets that the targets of source partitions have now. Gives up those that do not answer.
    async fn locate(&mut self, partitions: Vec<TopicPartition>) -> Ranges {
        let mut tally = Tally::default();
        let logs = self.read_log_bounds(partitions, IsolationLevel::ReadUncommitted, &mut tally).await;
        self.tally.add_problems_of(tally);
        logs
    }

    /// Like [`Self::locate`], but notes the failures in another tally.
    pub(super) async fn read_log_bounds(
        &self,
        partitions: Vec<TopicPartition>,
        isolation: IsolationLevel,
        tally: &mut Tally,
    ) -> Ranges {
        let specs =
            |spec| partitions.iter().map(|partition| (self.target_of(partition), spec)).collect::<Vec<_>>();
        let earliest = specs(OffsetSpec::Earliest);
        let latest = specs(OffsetSpec::Latest);
        let mut logs = Ranges::new();
        if partitions.is_empty() {
            return logs;
        }

        let (starts, ends) =
            tokio::join!(self.client.offsets(&earliest, isolation), self.client.offsets(&latest, isolation));
        let mut found = [starts, ends];
        for (partition, (target, _)) in partitions.into_iter().zip(earliest) {
            let results =
                found.each_mut().map(|found| found.remove(&target).expect("each partition has a result"));
            match results.map(|result| result.map(|found| found.offset.map_or(0, |offset| offset.0))) {
                [Ok(start), Ok(end)] => drop(logs.insert(partition, start..end.max(start))),
                [Err(error), _] | [_, Err(error)] => {
                    tally.fail(partition, Failure::of(target.to_string(), &error))
                }
            }
        }
        logs
    }

    /// Brings the progress of partitions up to the end of their targets, and gives up targets with other records.
    pub(super) async fn resume(
        &mut self,
        partitions: Vec<TopicPartition>,
        observer: &mut dyn Observer,
    ) -> Result<(), OpsError> {
        let logs = self.locate(partitions).await;
        self.read_copied_keys_to_continue(&logs).await?;

        // Offsets of the targets that the progress does not explain, by source partition.
        let mut unknown = Ranges::new();
        for (partition, log) in logs {
            self.logs.insert(partition.clone(), log.clone());
            if !self.tally.failed.contains(&partition)
                && let Some(offsets) = self.resume_by_offsets(&partition, log)
            {
                unknown.insert(partition, offsets);
            }
        }
        if !unknown.is_empty() {
            self.compare_unknown(unknown, observer).await?;
        }

        // A run that only compares reports such records as differences.
        if !self.options.appends && !self.options.only_compares {
            self.drop_topics_with_other_records();
        }
        Ok(())
    }

    /// Resumes or fails a partition if the offsets in the `log` of its target are enough to decide. Otherwise returns the
    /// target offsets whose records must be compared with the source.
    fn resume_by_offsets(&mut self, partition: &TopicPartition, log: Range<i64>) -> Option<Range<i64>> {
        let wanted = self.selected(partition);
        let Some(known) = self.progress(partition) else {
            if !log.is_empty() {
                return Some(log);
            }
            self.continue_after_all(partition, wanted.start);
            self.discovered.insert(partition.clone());
            return None;
        };

        if known.has_lost_records || log.end < known.target_end {
            self.tally.fail(partition.clone(), lost_records(&self.target_of(partition)));
            return None;
        }
        let is_up_to_date = log.end == known.target_end;
        let is_fully_copied = known.next >= wanted.end;
        if is_up_to_date || is_fully_copied {
            return None;
        }
        if log.is_empty() {
            // The further records have been deleted, so they cannot be compared.
            self.resume_unread(partition);
            return None;
        }
        Some(known.target_end.max(log.start)..log.end)
    }

    fn drop_topics_with_other_records(&mut self) {
        let mut refused = Vec::new();
        for (source, topic) in self.topics.iter().filter(|(_, topic)| topic.has_other_records) {
            let mut failure = other_records(&topic.name);
            if self.tally.verifies {
                failure.kind = Kind::Condition;
            }
            refused.push((source.clone(), failure));
        }
        for (source, failure) in refused {
            self.drop_topic(&source, failure);
        }
    }

    /// Lets a partition continue at a source offset, and at the end of its target.
    fn continue_after_all(&mut self, partition: &TopicPartition, source: i64) {
        self.record(
            partition,
            Entry::At {
                partition: partition.partition.0,
                source,
                target: self.logs[partition].end,
                complete_run: None,
            },
        );
    }

    /// Notes that the unknown records of a target come from elsewhere.
    fn skip_other_records(&mut self, partition: &TopicPartition) {
        self.topic_mut(partition).has_other_records = true;
        self.continue_after_all(
            partition,
            self.progress(partition).map_or(self.selected(partition).start, |known| known.next),
        );
    }

    /// Continues after records that may not be read, or were deleted since. Their number has to decide. If they are not
    /// those in doubt, the broker rejects the next sequence number.
    fn resume_unread(&mut self, partition: &TopicPartition) {
        let index = partition.partition.0;
        let log = self.logs[partition].clone();
        let PartitionProgress { mut in_doubt, target_end, next, .. } =
            self.progress(partition).cloned().unwrap_or_default();
        let count = length(&(target_end..log.end)) as usize;
        let runs = take_first(&mut in_doubt, count);

        if count_of(&runs) == count {
            self.record(partition, Entry::Written { partition: index, runs, target: target_end });
        } else if log.is_empty() {
            self.continue_after_all(partition, next);
            let sequence = self.topics[&*partition.topic].progress.mark.sequence_at(log.end);
            self.record(partition, Entry::producer(index, sequence));
        } else {
            self.skip_other_records(partition);
        }
    }

    /// Compares the `unknown` offsets of the targets with the sources, and adds the records that are copies to the
    /// progress. The keys are source partitions.
    async fn compare_unknown(
        &mut self,
        unknown: Ranges,
        observer: &mut dyn Observer,
    ) -> Result<(), OpsError> {
        let mut store = DigestStore::new(&self.source.selection.temp_dir);
        let mut targets = DigestLists::new();
        let mut source_ranges = Ranges::new();
        for (partition, digests) in self.read_unknown(&unknown, &mut store, observer).await? {
            match digests {
                Err(error) if error.class() == ErrorClass::Denied => self.resume_unread(&partition),
                Err(error) => {
                    let failure = Failure::of(self.target_of(&partition).to_string(), &error);
                    self.tally.fail(partition, failure);
                }
                // None of these records is from this copy, so it appends after them.
                Ok(digests) if digests.newest_own.is_none() && self.options.appends => {
                    self.skip_other_records(&partition)
                }
                Ok(digests) => {
                    source_ranges.insert(partition.clone(), self.offsets_to_compare(&partition, &digests));
                    targets.insert(partition, digests);
                }
            }
        }

        // The comparison needs all records, so the list of the only offsets to copy is set aside.
        let only = std::mem::take(&mut self.source.converter.only);
        let sources = read_source(
            self.source.read(source_ranges, Purpose::Compare)?,
            &targets,
            &mut store,
            &mut self.tally,
            observer,
        )
        .await?;
        self.source.converter.only = only;

        self.adopt_copies(&sources, &targets, &store, observer)
    }

    /// Reads the `unknown` offsets of the targets, and returns their digests with the source partition of each.
    async fn read_unknown(
        &self,
        unknown: &Ranges,
        store: &mut DigestStore,
        observer: &mut dyn Observer,
    ) -> Result<Vec<(TopicPartition, Result<DigestList, Error>)>, OpsError> {
        let source_of = unknown.keys().map(|source| (self.target_of(source), source.clone())).collect_map();
        let ranges =
            source_of.iter().map(|(target, source)| (target.clone(), unknown[source].clone())).collect_map();
        let is_own = |target: &TopicPartition, producer: Option<ProducerId>, _| {
            self.is_own_producer(&source_of[target], producer)
        };

        let cluster = (&self.client, IsolationLevel::ReadUncommitted);
        let by_target = read_target(cluster, &ranges, &is_own, store, observer).await?;
        Ok(by_target.into_iter().map(|(target, digests)| (source_of[&target].clone(), digests)).collect())
    }

    /// Returns the source offsets among which the originals of the unknown records in a target must be.
    fn offsets_to_compare(&self, partition: &TopicPartition, target: &DigestList) -> Range<i64> {
        let wanted = self.selected(partition);
        if let Some(known) = self.progress(partition) {
            return known.next..wanted.end;
        }
        // A start such as `-1h` was earlier for the run that has written these records.
        let has_start_moved = target.newest_own.is_some() && self.source.selection.has_moving_start();
        if has_start_moved { 0..wanted.end } else { wanted }
    }

    /// Continues each partition after the copies that the target already has, and reports possible gaps.
    fn adopt_copies(
        &mut self,
        sources: &DigestLists,
        targets: &DigestLists,
        store: &DigestStore,
        observer: &mut dyn Observer,
    ) -> Result<(), OpsError> {
        let mut gaps = Vec::new();
        for (partition, source) in sources {
            let (source_origin, target_origin) =
                self.progress(partition).map_or((0, 0), |known| (known.next, known.target_end));
            let rules = Rules { source_origin, target_origin, ..self.rules(partition) };
            let digests = PartitionDigests { store, source, target: &targets[partition] };
            let comparison = Comparison::of(digests, &rules)?;

            match self.classify_unknown(partition, digests, &comparison) {
                Ok(UnknownRecords::Copies) => self.adopt(partition, digests, &comparison),
                Ok(UnknownRecords::Foreign) => {
                    self.skip_other_records(partition);
                    continue;
                }
                Err(failure) => {
                    self.tally.fail(partition.clone(), *failure);
                    continue;
                }
            }

            // Without a common record, only the numbers can show that the target has all that the source has deleted.
            let deleted_in_source = source.start - source_origin;
            let added_to_target = self.logs[partition].end - target_origin;
            let has_deleted_more = deleted_in_source > added_to_target;
            if comparison.pairing.equal == 0 && has_deleted_more && !is_purged(partition) {
                gaps.push(self.possible_gap(partition, digests)?);
            }
        }
        self.tally.differ(gaps, observer);
        Ok(())
    }

    /// Returns the difference for a source that has deleted more offsets than its target has. Transaction markers and records
    /// from before the first run also take offsets, so that is no loss in a topic that has just been quiet.
    fn possible_gap(
        &self,
        partition: &TopicPartition,
        digests: PartitionDigests<'_>,
    ) -> Result<Difference, OpsError> {
        let retention = Retention::of(&self.source.contents.topics[&*partition.topic].effective_configs);
        let now_ms = jiff::Timestamp::now().as_millisecond();
        let have_copies_expired =
            digests.target.newest_own.is_some_and(|ms| retention.is_overdue(ms, now_ms));

        // A busy partition has records of nearly its whole retention.
        let half = Retention { ms: retention.ms / 2, ..retention };
        let first = digests.store.first(digests.source)?;
        let was_quiet = first.is_none_or(|record| !half.is_overdue(record.timestamp, now_ms));

        let failure =
            Loss::UnknownGap { partition: partition.clone(), start: digests.source.start }.describe();
        Ok(if have_copies_expired && was_quiet {
            Difference::Harmless(failure)
        } else {
            Difference::Loss(failure)
        })
    }

    /// Decides whether the compared records of a target are a copy of the source. Fails if they are a copy that cannot be
    /// continued.
    fn classify_unknown(
        &self,
        partition: &TopicPartition,
        digests: PartitionDigests<'_>,
        comparison: &Comparison,
    ) -> Result<UnknownRecords, Box<Problem>> {
        let Pairing { equal, source: only_in_source, own: only_in_copy, .. } = &comparison.pairing;
        let lacks_inner_records = only_in_source.between.count > 0;

        // Without the producer ids of this copy, the records are a copy only if they match, except for a deleted start.
        let is_written_by_this_copy = digests.target.newest_own.is_some();
        if !is_written_by_this_copy {
            let lacks_only_deleted_start = !lacks_inner_records && self.logs[partition].start > 0;
            let is_complete = !comparison.has_missing() || lacks_only_deleted_start;
            let is_copy = *equal > 0 && is_complete && !comparison.has_extra();
            return Ok(if is_copy { UnknownRecords::Copies } else { UnknownRecords::Foreign });
        }

        // Records that are missing between two copies are lost, unless compaction or a filter explains that.
        let rules = self.rules(partition);
        let may_have_holes = rules.is_compacted() || rules.is_filtered;
        if lacks_inner_records && !may_have_holes && !self.options.only_compares {
            return Err(Box::new(lost_records(&self.target_of(partition))));
        }

        let has_diverged = only_in_copy.after.count > 0 && only_in_source.after.count > 0;
        if has_diverged
            && let Some(loss) = self.loss_by_divergence(partition, digests, &comparison.pairing, &rules)
        {
            return Err(Box::new(loss.into()));
        }
        Ok(UnknownRecords::Copies)
    }

    /// Returns the loss of a source and its copy that have different records after the last common one. There is none
    /// if the source may have compacted or deleted the originals.
    fn loss_by_divergence(
        &self,
        partition: &TopicPartition,
        PartitionDigests { source, target, .. }: PartitionDigests<'_>,
        pairing: &Pairing,
        rules: &Rules,
    ) -> Option<Loss> {
        let source_ends_in_past = self.source.archive().is_some() || rules.has_stop;
        let is_source_older = !target.has_append_time && source.newest_own < target.newest_own;
        if source_ends_in_past && is_source_older {
            return Some(Loss::OlderRecords { target: self.target_of(partition) });
        }
        if rules.is_source_compacted {
            return None;
        }

        let offset = match pairing.mapping.end() {
            Some((source_end, _)) => source_end,
            None if self.has_deleted_originals(partition, source) => return None,
            None => self.progress(partition).map_or(0, |known| known.next),
        };
        Some(Loss::SourceTruncated { partition: partition.clone(), offset })
    }

    /// Returns true if the compared records of a source start after the offset at which its progress continues.
    fn has_deleted_originals(&self, partition: &TopicPartition, source: &DigestList) -> bool {
        source.start > self.progress(partition).map_or(0, |known| known.next)
    }

    /// Adds the equal records to the progress, as if this run had written them. Also records where the partition continues,
    /// and with which producer sequence.
    fn adopt(
        &mut self,
        partition: &TopicPartition,
        PartitionDigests { source, target, .. }: PartitionDigests<'_>,
        comparison: &Comparison,
    ) {
        let index = partition.partition.0;
        let pairing = &comparison.pairing;
        let has_deleted_all_originals = pairing.equal == 0 && self.has_deleted_originals(partition, source);

        if self.progress(partition).is_none() {
            self.record_start_of_copy(partition, source, comparison);
        }
        for (run, target) in &pairing.mapping.0 {
            self.record(partition, Entry::Written { partition: index, runs: vec![*run], target: *target });
        }

        let next = pairing.mapping.end().map_or(source.start, |(source_end, _)| source_end);
        let has_records_to_copy = pairing.source.after.count > 0;
        let has_later_records_in_target = pairing.own.after.count + pairing.foreign.after.count > 0;
        if has_records_to_copy || has_deleted_all_originals {
            self.topic_mut(partition).has_other_records |= pairing.foreign.after.count > 0;
            self.continue_after_all(partition, next);
        } else if has_later_records_in_target {
            // Nothing is left to copy. The later records stay unknown, because a newer source may have them.
            let source_end = self.selected(partition).end;
            let copies_end =
                self.progress(partition).map_or(self.logs[partition].start, |known| known.target_end);
            self.record(
                partition,
                Entry::At { partition: index, source: source_end, target: copies_end, complete_run: None },
            );
        } else {
            self.continue_after_all(partition, next);
        }

        self.record_next_sequence(partition, target);
        self.record_leader_epoch(partition);
        self.topic_mut(partition).is_continued = true;
        if target.newest_own.is_some() {
            self.with_other_runs.insert(partition.topic.clone());
        }
        self.discovered.insert(partition.clone());
    }

    /// Records the offsets at which the copy of a partition without progress has started, as the comparison shows them.
    fn record_start_of_copy(
        &mut self,
        partition: &TopicPartition,
        source: &DigestList,
        comparison: &Comparison,
    ) {
        let index = partition.partition.0;
        let log = self.logs[partition].clone();
        let pairing = &comparison.pairing;
        let has_deleted_originals = self.has_deleted_originals(partition, source);

        // Each side starts at its first record, unless the records before the first pair are not part of the copy.
        let (source_start, target_start) = match pairing.mapping.start() {
            Some((first_original, first_copy)) => {
                let has_uncopied_start = pairing.source.before.count > 0 && comparison.has_missing();
                let has_unrelated_start = has_deleted_originals || pairing.foreign.before.count > 0;
                let source_start = if has_uncopied_start { first_original } else { source.start };
                let target_start = if has_unrelated_start { first_copy } else { log.start };
                (source_start, target_start)
            }
            None if has_deleted_originals => (source.start, log.end),
            None => (source.start, log.start),
        };
        self.record(
            partition,
            Entry::At { partition: index, source: source_start, target: target_start, complete_run: None },
        );

        if pairing.has_unmarked_copies
            && let Some((_, target)) = pairing.mapping.end()
        {
            self.record(partition, Entry::Adopted { partition: index, target });
        }
    }

    /// Records the producer sequence of the next batch. That of this copy's last batch continues if the batch ends the log,
    /// or if the copy appends.
    fn record_next_sequence(&mut self, partition: &TopicPartition, target: &DigestList) {
        let log_end = self.logs[partition].end;
        let sequence = match target.own_end {
            Some((sequence, batch_end)) if batch_end == log_end || self.options.appends => sequence,
            _ => self.topics[&*partition.topic].progress.mark.sequence_at(log_end),
        };
        self.record(partition, Entry::producer(partition.partition.0, sequence));
    }

    /// Gives a partition another producer id if the broker has forgotten or never accepted the current one.
    pub(super) async fn replace_unknown_producer(
        &mut self,
        partition: &TopicPartition,
        is_certain: bool,
    ) -> Result<(), OpsError> {
        let Some(PartitionProgress { sequence: Some(sequence), target_end, .. }) =
            self.progress(partition).cloned()
        else {
            return Ok(());
        };
        if !is_certain {
            let known =
                self.client.describe_producers(&BTreeSet::from([self.target_of(partition)]), None).await;
            if !known
                .values()
                .flatten()
                .any(|producers| producers.iter().all(|known| known.id != sequence.producer.0))
            {
                return Ok(());
            }
        }
        let marked = self.topics[&*partition.topic].progress.mark.sequence_at(target_end);
        let next = if marked == sequence { self.client.new_sequence().await? } else { marked };
        self.record(partition, Entry::producer(partition.partition.0, next));
        Ok(())
    }

    /// Returns the selected offsets of a source partition.
    pub(super) fn selected(&self, partition: &TopicPartition) -> Range<i64> {
        self.source.contents.topics[&*partition.topic].offsets[&partition.partition.0].clone()
    }
}
