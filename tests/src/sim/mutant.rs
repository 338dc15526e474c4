//! Planted bugs that the simulator must detect (`--mutant NAME`).
//!
//! Each bug is part of the crate that it affects and is compiled only with the feature `mutants` of that crate.

#[cfg(feature = "mutants")]
use kr_log::mutants::Mutant as LogMutant;
use kr_node::NodeConfig;

/// Planted bug.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mutant {
    /// The high watermark of the quorum advances before a record of the leader's own epoch is committed.
    HighWatermarkIgnoresOwnEpoch,
    /// A diverging replica truncates its log at its high watermark.
    TruncateToHighWatermark,
    /// AlterPartition accepts requests with outdated epochs.
    AlterPartitionIgnoresEpochs,
    /// A vote is sent before it is durable.
    VoteNotPersisted,
    /// The producer state is not restored when a log is loaded.
    ProducerStateNotRebuilt,
    /// The quorum's leader counts records that it has not flushed.
    LeaderCountsUnflushed,
    /// A voter sends its next fetch before its flush is complete.
    FetchesBeforeFlush,
    /// Commits of members with an outdated generation are accepted.
    CommitIgnoresGeneration,
    /// A commit is acknowledged before it is replicated.
    CommitAnsweredEarly,
    /// A new coordinator does not load the committed offsets.
    OffsetsNotReloaded,
    /// A new coordinator starts again with the first generation.
    GenerationNotReloaded,
    /// Partitions of a consumer group are reassigned before their owner has released them.
    RevocationNotAwaited,
    /// A member of a consumer group can commit partitions that it has lost.
    CommitIgnoresMemberEpoch,
    /// A member of a share group acquires records that are locked for another one.
    ShareLocksIgnored,
    /// An acknowledgement of a share group is confirmed before it is saved.
    ShareAcknowledgedEarly,
    /// Released records of a share group are never delivered again.
    ShareReleaseLosesRecords,
    /// Active tasks of a streams group are reassigned before their owner has released them.
    TaskReleaseNotAwaited,
    /// A new replica rejects the batch that contains its log start offset.
    BatchAroundLogStartRefused,
    /// A new transaction coordinator does not write the remaining markers of its predecessor.
    MarkersNotResumed,
    /// A transaction is not aborted after its timeout.
    TransactionNeverTimesOut,
    /// A transaction is completed although a partition has no marker.
    MarkerSkipped,
    /// A transaction is committed after its timeout.
    TimeoutCommits,
    /// Compaction removes the newest record of a key.
    LastValueCleaned,
    /// A compacted segment replaces others before it is durable.
    CleanedSegmentNotSynced,
    /// A file operation that Windows refuses once is not repeated.
    RefusalNotRepeated,
    /// The files in a directory stay open although Windows refuses to rename it.
    RenamedFilesStayOpen,
    /// The leader changes the voters while the previous change is not committed.
    VoterChangesOverlap,
    /// A node keeps the voters of records that it has truncated.
    TruncationKeepsVoters,
    /// A node keeps its voters when it loads a snapshot from the leader.
    SnapshotKeepsVoters,
    /// A controller with a new disk votes in place of the voter that had its id.
    VotesIgnoreDirectory,
    /// The fetches of a controller with a new disk count for the voter that had its id.
    FetchesIgnoreDirectory,
    /// A leader that has removed itself counts its own log for the high watermark.
    RemovedLeaderCountsItself,
    /// A leader does not resign after its removal is committed.
    RemovedLeaderStays,
    /// A starting broker opens logs for outdated metadata, and so deletes those of a recreated topic.
    OpensLogsDuringReplay,
    /// The checkpoint entries of a deleted topic apply to a new topic with the same name.
    KeepsDeletedCheckpoints,
}

impl Mutant {
    /// All planted bugs.
    pub const ALL: [Self; 35] = [
        Self::HighWatermarkIgnoresOwnEpoch,
        Self::TruncateToHighWatermark,
        Self::AlterPartitionIgnoresEpochs,
        Self::VoteNotPersisted,
        Self::ProducerStateNotRebuilt,
        Self::LeaderCountsUnflushed,
        Self::FetchesBeforeFlush,
        Self::CommitIgnoresGeneration,
        Self::CommitAnsweredEarly,
        Self::OffsetsNotReloaded,
        Self::GenerationNotReloaded,
        Self::RevocationNotAwaited,
        Self::CommitIgnoresMemberEpoch,
        Self::ShareLocksIgnored,
        Self::ShareAcknowledgedEarly,
        Self::ShareReleaseLosesRecords,
        Self::TaskReleaseNotAwaited,
        Self::BatchAroundLogStartRefused,
        Self::MarkersNotResumed,
        Self::TransactionNeverTimesOut,
        Self::MarkerSkipped,
        Self::TimeoutCommits,
        Self::LastValueCleaned,
        Self::CleanedSegmentNotSynced,
        Self::RefusalNotRepeated,
        Self::RenamedFilesStayOpen,
        Self::VoterChangesOverlap,
        Self::TruncationKeepsVoters,
        Self::SnapshotKeepsVoters,
        Self::VotesIgnoreDirectory,
        Self::FetchesIgnoreDirectory,
        Self::RemovedLeaderCountsItself,
        Self::RemovedLeaderStays,
        Self::OpensLogsDuringReplay,
        Self::KeepsDeletedCheckpoints,
    ];

    /// Returns the name for the command line.
    pub fn name(self) -> &'static str {
        match self {
            Self::HighWatermarkIgnoresOwnEpoch => "hw-ignores-own-epoch",
            Self::TruncateToHighWatermark => "truncate-to-high-watermark",
            Self::AlterPartitionIgnoresEpochs => "alter-partition-ignores-epochs",
            Self::VoteNotPersisted => "vote-not-persisted",
            Self::ProducerStateNotRebuilt => "producer-state-not-rebuilt",
            Self::LeaderCountsUnflushed => "leader-counts-unflushed",
            Self::FetchesBeforeFlush => "fetches-before-flush",
            Self::CommitIgnoresGeneration => "commit-ignores-generation",
            Self::CommitAnsweredEarly => "commit-answered-early",
            Self::OffsetsNotReloaded => "offsets-not-reloaded",
            Self::GenerationNotReloaded => "generation-not-reloaded",
            Self::RevocationNotAwaited => "revocation-not-awaited",
            Self::CommitIgnoresMemberEpoch => "commit-ignores-member-epoch",
            Self::ShareLocksIgnored => "share-locks-ignored",
            Self::ShareAcknowledgedEarly => "share-acknowledged-early",
            Self::ShareReleaseLosesRecords => "share-release-loses-records",
            Self::TaskReleaseNotAwaited => "task-release-not-awaited",
            Self::BatchAroundLogStartRefused => "batch-around-log-start-refused",
            Self::MarkersNotResumed => "markers-not-resumed",
            Self::TransactionNeverTimesOut => "transaction-never-times-out",
            Self::MarkerSkipped => "marker-skipped",
            Self::TimeoutCommits => "timeout-commits",
            Self::LastValueCleaned => "last-value-cleaned",
            Self::CleanedSegmentNotSynced => "cleaned-segment-not-synced",
            Self::RefusalNotRepeated => "refusal-not-repeated",
            Self::RenamedFilesStayOpen => "renamed-files-stay-open",
            Self::VoterChangesOverlap => "voter-changes-overlap",
            Self::TruncationKeepsVoters => "truncation-keeps-voters",
            Self::SnapshotKeepsVoters => "snapshot-keeps-voters",
            Self::VotesIgnoreDirectory => "votes-ignore-directory",
            Self::FetchesIgnoreDirectory => "fetches-ignore-directory",
            Self::RemovedLeaderCountsItself => "removed-leader-counts-itself",
            Self::RemovedLeaderStays => "removed-leader-stays",
            Self::OpensLogsDuringReplay => "opens-logs-during-replay",
            Self::KeepsDeletedCheckpoints => "keeps-deleted-checkpoints",
        }
    }

    /// Returns the bug with this name.
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|mutant| mutant.name() == name)
    }

    /// Enables the bug in the configuration of a node.
    #[cfg(feature = "mutants")]
    pub fn plant(self, config: &mut NodeConfig) {
        let mutants = &mut config.mutants;
        match self {
            Self::HighWatermarkIgnoresOwnEpoch => mutants.raft.hw_ignores_own_epoch = true,
            Self::TruncateToHighWatermark => mutants.truncate_to_high_watermark = true,
            Self::AlterPartitionIgnoresEpochs => mutants.controller.alter_partition_ignores_epochs = true,
            Self::VoteNotPersisted => mutants.raft.vote_not_persisted = true,
            Self::ProducerStateNotRebuilt => mutants.log = Some(LogMutant::ProducerStateNotRebuilt),
            Self::LeaderCountsUnflushed => mutants.raft.leader_counts_unflushed = true,
            Self::FetchesBeforeFlush => mutants.raft.fetches_before_flush = true,
            Self::CommitIgnoresGeneration => mutants.groups.commit_ignores_generation = true,
            Self::CommitAnsweredEarly => mutants.groups.commit_answered_early = true,
            Self::OffsetsNotReloaded => mutants.groups.offsets_not_reloaded = true,
            Self::GenerationNotReloaded => mutants.groups.generation_not_reloaded = true,
            Self::RevocationNotAwaited => mutants.groups.revocation_not_awaited = true,
            Self::CommitIgnoresMemberEpoch => mutants.groups.commit_ignores_member_epoch = true,
            Self::ShareLocksIgnored => mutants.groups.share_locks_ignored = true,
            Self::ShareAcknowledgedEarly => mutants.groups.share_acknowledged_early = true,
            Self::ShareReleaseLosesRecords => mutants.groups.share_release_loses_records = true,
            Self::TaskReleaseNotAwaited => mutants.groups.task_release_not_awaited = true,
            Self::BatchAroundLogStartRefused => mutants.log = Some(LogMutant::BatchAroundLogStartRefused),
            Self::MarkersNotResumed => mutants.transactions.markers_not_resumed = true,
            Self::TransactionNeverTimesOut => mutants.transactions.never_times_out = true,
            Self::MarkerSkipped => mutants.transactions.marker_skipped = true,
            Self::TimeoutCommits => mutants.transactions.timeout_commits = true,
            Self::LastValueCleaned => mutants.log = Some(LogMutant::LastValueCleaned),
            Self::CleanedSegmentNotSynced => mutants.log = Some(LogMutant::CleanedSegmentNotSynced),
            Self::RefusalNotRepeated => mutants.log = Some(LogMutant::RefusalNotRepeated),
            Self::RenamedFilesStayOpen => mutants.log = Some(LogMutant::RenamedFilesStayOpen),
            Self::VoterChangesOverlap => mutants.raft.voter_changes_overlap = true,
            Self::TruncationKeepsVoters => mutants.raft.truncation_keeps_voters = true,
            Self::SnapshotKeepsVoters => mutants.raft.snapshot_keeps_voters = true,
            Self::VotesIgnoreDirectory => mutants.raft.votes_ignore_directory = true,
            Self::FetchesIgnoreDirectory => mutants.raft.fetches_ignore_directory = true,
            Self::RemovedLeaderCountsItself => mutants.raft.removed_leader_counts_itself = true,
            Self::RemovedLeaderStays => mutants.raft.removed_leader_stays = true,
            Self::OpensLogsDuringReplay => mutants.opens_logs_during_replay = true,
            Self::KeepsDeletedCheckpoints => mutants.keeps_deleted_checkpoints = true,
        }
    }

    /// Does nothing, because this build contains no planted bugs.
    #[cfg(not(feature = "mutants"))]
    pub fn plant(self, _config: &mut NodeConfig) {}
}
