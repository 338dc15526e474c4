//! Changes to a cluster as data. Single commands, `kr apply`, `kr undo` and `kr tui` differ only in how they arrive at an
//! [`Intent`]. Its risk and findings come from [`crate::review`], and [`crate::send`] sends it.
//!
//! A [`Change`] is one step, with all the objects that are sent together.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::Address;
use kr_client::admin::{
    CommittedOffset, ConfigTarget, Election, GroupType, MemberName, NewOffset, NewTopic, OpenTransaction,
    Principal, Reassignment, TopicPartition, TransactionDescription, UpgradeType,
};
use kr_client::cluster_view::Topic;
use kr_client::options::Secret;
use kr_health::FaultTolerance;
use kr_kafka::scram::ScramMechanism;
use kr_registry::Registration;
use kr_wire::ids::{DirectoryId, NodeId, Offset, PartitionId, TopicId};

use crate::acl::right::Right;
use crate::config::key_change::{KeyChange, TargetName};
use crate::edit::{AclEdit, QuotaEdit};
use crate::finding::{Finding, Overrides};
use crate::keys::Placement;
use crate::manifest::plan::NewVersion;
use crate::passwords::PasswordSource;
use crate::reassign::earlier_runs::EarlierPart;
use crate::reassign::execution::ExecutionOptions;
use crate::reassign::plan::{Move, RequestedReplicas};
use crate::schema_deletion::DeletedSchemas;
use crate::topic::usage::TopicUsage;
use crate::used_defaults::UsedDefaults;

/// Changes that a user wants to make.
#[derive(Debug, Default)]
pub struct Intent {
    /// Steps in the order in which they are sent.
    pub changes: Vec<Change>,
    /// Origin of the changes.
    pub source: Source,
    /// Verb and object, such as `delete 2 topics`; by default those of the steps.
    pub action: Option<String>,
    /// Names of the changed objects; by default those of the steps.
    pub targets: Option<Vec<String>>,
    /// Rights that the user needs afterwards, besides those to manage ACLs.
    pub kept_rights: Vec<Right>,
    /// Consequences that an earlier review has found ([`crate::review::Review::consequences`]). Any other is refused.
    pub accepted: Option<BTreeSet<String>>,
    /// Mistakes that the user overrides with `--unsafe`.
    pub overrides: Overrides,
    /// True if the user asks for a state, so that it is no failure if someone else creates or deletes an object first.
    pub wants_state: bool,
    /// True if moves and cancellations leave the throttles that are no longer needed.
    pub keeps_throttles: bool,
    /// True if the configs are throttles, which may only change while no running move needs them.
    pub clears_stale_throttles: bool,
    /// Findings of the planner, which the review cannot derive from the steps.
    pub findings: Vec<Finding>,
    /// Id of the journal entry that the changes undo.
    pub undoes: Option<String>,
    /// Reason why the journal cannot be written.
    pub journal_failure: Option<String>,
    /// Defaults of variables that apply in the files.
    pub used_defaults: UsedDefaults,
    /// Topics that are known to have got no record since the change that is undone.
    pub unwritten_topics: BTreeSet<String>,
}

impl Intent {
    /// Returns true if the changes come from cluster files, so that all that they remove is pruned.
    pub fn is_from_files(&self) -> bool {
        self.source == Source::Computed && self.undoes.is_none()
    }
}

impl From<Change> for Intent {
    fn from(change: Change) -> Self {
        Self { changes: vec![change], ..Self::default() }
    }
}

/// Origin of changes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Source {
    /// The user has named them in a command.
    #[default]
    Command,
    /// They were computed from cluster files or from the journal, so the user has not seen them yet.
    Computed,
    /// The user has named them in a line for one of Kafka's scripts.
    Script,
}

/// One step of a change.
#[derive(Clone, Debug)]
pub enum Change {
    /// Creates topics.
    CreateTopics(Vec<NewTopic>),
    /// Adds partitions to topics.
    AddPartitions(Vec<PartitionIncrease>),
    /// Deletes the oldest records of partitions.
    TrimPartitions(Vec<Trim>),
    /// Deletes topics with their records.
    DeleteTopics(Vec<(Topic, TopicUsage)>),
    /// Sets or removes configs. The function names their resources.
    SetConfigs(Vec<KeyChange>, TargetName),
    /// Moves replicas between brokers.
    MoveReplicas(ReplicaMoves),
    /// Cancels reassignments, and deletes their new replicas. The second map has the original orders that are known.
    CancelMoves(BTreeMap<TopicPartition, Reassignment>, BTreeMap<TopicPartition, Vec<NodeId>>),
    /// Moves replicas between the log directories of their brokers.
    MoveDirectories(Vec<DirectoryMove>),
    /// Elects leaders.
    ElectLeaders(Election, Vec<TopicPartition>),
    /// Adds ACLs.
    AddAcls(Vec<AclEdit>),
    /// Removes ACLs.
    RemoveAcls(Vec<AclEdit>),
    /// Creates or replaces SCRAM credentials.
    SetCredentials(Vec<NewCredential>),
    /// Deletes SCRAM credentials, each given by its user and mechanism.
    DeleteCredentials(Vec<(String, ScramMechanism)>),
    /// Sets or removes quotas.
    SetQuotas(Vec<QuotaEdit>),
    /// Creates a delegation token for an owner, or for the current user.
    CreateToken { owner: Option<Principal>, renewers: Vec<Principal>, lifetime_ms: Option<i64> },
    /// Renews delegation tokens for a number of milliseconds, or for the default.
    RenewTokens(Vec<Token>, Option<i64>),
    /// Expires delegation tokens after a number of milliseconds, or at once.
    ExpireTokens(Vec<Token>, Option<i64>),
    /// Creates groups by committing their first offsets.
    CreateGroups(Vec<GroupOffsets>),
    /// Sets or deletes committed offsets of groups.
    SetOffsets(Vec<GroupOffsets>),
    /// Deletes groups with their offsets.
    DeleteGroups(Vec<DeletedGroup>),
    /// Copies records into topics, with the committed offsets of groups.
    CopyRecords(RecordCopy),
    /// Removes members from a group, which keeps `remaining` others.
    RemoveMembers { group: String, members: Vec<RemovedMember>, remaining: usize, reason: String },
    /// Sends records again, and stores the progress in a group.
    ResendRecords(Resend),
    /// Writes a record that the user has written or corrected.
    WriteRecord(WrittenRecord),
    /// Writes generated records into a topic.
    GenerateRecords(GeneratedLoad),
    /// Aborts transactions with markers in their partitions.
    AbortTransactions(Vec<OpenTransaction>),
    /// Fences the producer of a transactional id, and aborts its transaction if that is still possible.
    FenceProducer { transactional_id: String, transaction: TransactionDescription },
    /// Changes the levels of features.
    SetFeatures(UpgradeType, Vec<FeatureLevel>),
    /// Adds a voter to a quorum that has the tolerance `before`.
    AddVoter { id: NodeId, directory: DirectoryId, endpoints: Vec<(String, Address)>, before: FaultTolerance },
    /// Removes a voter from a quorum that then has the tolerance `after`.
    RemoveVoter { id: NodeId, directory: DirectoryId, is_leader: bool, after: FaultTolerance },
    /// Removes the registration of a broker.
    UnregisterBroker(NodeId),
    /// Removes the registration of a controller.
    UnregisterController(NodeId),
    /// Registers a schema and its imports, unless their subjects have them.
    RegisterSchemas(Registration),
    /// Registers the schemas of files in this order, each with its unified diff against the latest version.
    AddVersions(Vec<(NewVersion, Option<String>)>),
    /// Gives subjects the schemas of the records that a copy writes.
    CopySchemas(Vec<String>),
    /// Registers soft-deleted versions of subjects again, in this order.
    RestoreSchemas(Vec<(String, i32)>),
    /// Deletes versions of subjects.
    DeleteSchemas(Vec<DeletedSchemas>),
    /// Changes compatibility levels.
    SetCompatibility(Vec<CompatibilityLevel>),
    /// Changes connectors of Kafka Connect.
    Connectors(crate::connectors::ConnectorSteps),
}

/// Pattern for the steps that change a schema registry or Kafka Connect. Matches on [`Change`] have no catch-all, so that the
/// compiler lists the places that a new kind of step needs.
macro_rules! service_steps {
    () => {
        Change::RegisterSchemas(_)
            | Change::AddVersions(_)
            | Change::CopySchemas(_)
            | Change::RestoreSchemas(_)
            | Change::DeleteSchemas(_)
            | Change::SetCompatibility(_)
            | Change::Connectors(_)
    };
}

/// Pattern for the steps that write records, which have their own senders.
macro_rules! record_steps {
    () => {
        Change::CopyRecords(_)
            | Change::ResendRecords(_)
            | Change::WriteRecord(_)
            | Change::GenerateRecords(_)
    };
}

pub(crate) use {record_steps, service_steps};

/// New number of partitions of a topic.
#[derive(Clone, Debug)]
pub struct PartitionIncrease {
    /// Name of the topic.
    pub topic: String,
    /// Current number.
    pub before: usize,
    /// New number.
    pub after: usize,
    /// True if the step waits until the topic no longer moves.
    pub follows_moves: bool,
    /// Brokers of the new partitions; empty if the controller chooses.
    pub assignments: Vec<Vec<NodeId>>,
}

/// New log start offset of a partition.
#[derive(Clone, Debug)]
pub struct Trim {
    /// Partition.
    pub partition: TopicPartition,
    /// Id of the topic whose offsets these are, if the cluster has ids.
    pub topic_id: Option<TopicId>,
    /// Current log start offset.
    pub start: i64,
    /// High watermark.
    pub end: i64,
    /// Log start offset after the change.
    pub new_start: i64,
}

/// Reassignment of partitions.
#[derive(Clone, Debug, Default)]
pub struct ReplicaMoves {
    /// New replicas of each partition.
    pub moves: Vec<Move>,
    /// Throttles and waves.
    pub how: ExecutionOptions,
    /// Entries of the plan file, if the moves come from one.
    pub requested: BTreeMap<TopicPartition, RequestedReplicas>,
    /// Topics that an earlier step grows, each with its old number of partitions and its new replication factor. The
    /// controller places their new, empty partitions, so those moves are planned only when the step is sent.
    pub grown: BTreeMap<String, (i32, usize)>,
    /// Partitions whose preferred leaders are elected after the moves. A failed election leaves the moves in place.
    pub elections: BTreeSet<TopicPartition>,
    /// Part of the plan that earlier runs have begun.
    pub earlier: EarlierPart,
}

impl ReplicaMoves {
    /// Returns true if some moves may start only after a wave or a pause.
    pub fn starts_later(&self) -> bool {
        self.how.pauses_on_urp || self.how.wave.is_some_and(|size| u64::from(size) < self.moves.len() as u64)
    }

    /// Returns the partitions that get other replicas or an election.
    pub fn partitions(&self) -> BTreeSet<&TopicPartition> {
        self.moves.iter().map(|change| &change.partition).chain(&self.elections).collect()
    }
}

impl From<Vec<Move>> for Change {
    /// Creates the step that only starts these moves.
    fn from(moves: Vec<Move>) -> Self {
        Self::MoveReplicas(ReplicaMoves { moves, ..ReplicaMoves::default() })
    }
}

/// Move of a replica to another log directory.
#[derive(Clone, Debug)]
pub struct DirectoryMove {
    /// Partition, broker and new directory, as on the command line.
    pub name: String,
    /// Partition.
    pub partition: TopicPartition,
    /// Broker of the replica.
    pub broker: NodeId,
    /// New directory.
    pub to: String,
    /// Current directory.
    pub from: String,
    /// Size of the replica.
    pub bytes: u64,
}

/// Delegation token.
#[derive(Clone, Debug)]
pub struct Token {
    /// Id, if it is known.
    pub id: Option<String>,
    /// Secret, which identifies the token in requests.
    pub hmac: Vec<u8>,
}

/// SCRAM credential to set.
#[derive(Clone, Debug)]
pub struct NewCredential {
    /// Name of the user.
    pub user: String,
    /// Mechanism.
    pub mechanism: ScramMechanism,
    /// True if the user has a credential for this mechanism already.
    pub replaces: bool,
    /// True if the credential may have this password already, and is set only because Kafka cannot compare passwords.
    pub may_be_unchanged: bool,
    /// Number of iterations of the hash.
    pub iterations: u32,
    /// Password.
    pub password: Password,
}

/// Password of a new credential.
#[derive(Clone, Debug)]
pub enum Password {
    /// The password itself.
    Known(Secret),
    /// Reference that runs a program or asks, and is resolved only after the confirmation.
    Deferred(PasswordSource),
}

/// Committed offsets of a group that change.
#[derive(Clone, Debug)]
pub struct GroupOffsets {
    /// Group id.
    pub group: String,
    /// State of the group, if it exists and is known.
    pub state: Option<String>,
    /// Type of the group.
    pub group_type: GroupType,
    /// Change of each partition.
    pub offsets: Vec<OffsetEdit>,
}

impl GroupOffsets {
    /// Returns the edits that delete an existing offset.
    pub(crate) fn deletions(&self) -> impl Iterator<Item = &OffsetEdit> {
        self.offsets.iter().filter(|edit| edit.before.is_some() && edit.after.is_none())
    }
}

/// Change of one committed offset.
#[derive(Clone, Debug)]
pub struct OffsetEdit {
    /// Partition.
    pub partition: TopicPartition,
    /// Current offset, if one is committed.
    pub before: Option<CommittedOffset>,
    /// New offset; `None` deletes it.
    pub after: Option<NewOffset>,
    /// Upper bound of the records that the group skips; negative if it reads them again.
    pub skipped: i64,
    /// Timestamp of the record that the group reads next, in milliseconds since 1970.
    pub record_ms: Option<i64>,
    /// Requested offset, if it is outside the log.
    pub out_of_range: Option<i64>,
    /// True if a share group may get acknowledged records again, so that the number of records is unknown.
    pub redelivers: bool,
}

impl OffsetEdit {
    /// Creates the change between two offsets, without knowledge of the log.
    pub fn new(partition: TopicPartition, before: Option<CommittedOffset>, after: Option<NewOffset>) -> Self {
        let skipped = after
            .as_ref()
            .zip(before.as_ref())
            .map_or(0, |(after, before)| after.offset.0.saturating_sub(before.offset.0));
        Self { partition, before, after, skipped, record_ms: None, out_of_range: None, redelivers: false }
    }
}

/// Copy of records from a cluster or an archive.
#[derive(Clone, Debug)]
pub struct RecordCopy {
    /// Topics that get records.
    pub topics: Vec<CopiedTopic>,
    /// Groups that get offsets, each with true if they replace offsets that the copy has not set.
    pub groups: BTreeMap<String, bool>,
    /// Records of the target that these groups skip.
    pub skips: Vec<SkippedRecords>,
    /// Subjects whose latest version gives way to a schema that may be older.
    pub superseded_schemas: Vec<SupersededSchema>,
    /// True if earlier steps adapt existing topics to their sources.
    pub follows_source: bool,
    /// Current time in milliseconds since 1970.
    pub now_ms: i64,
}

/// Records from elsewhere in the target of a copy, which a group skips with the offsets of the source.
#[derive(Clone, Debug)]
pub struct SkippedRecords {
    /// Group id.
    pub group: String,
    /// Name of the topic in the target.
    pub topic: String,
    /// Number of records.
    pub records: u64,
    /// False if the group gets its first offsets in the target.
    pub has_offset: bool,
}

/// Latest version of a subject in the target of a copy, which is not known to be older than the copied one.
#[derive(Clone, Debug)]
pub struct SupersededSchema {
    /// Subject in the target.
    pub subject: String,
    /// Its latest version before the copy.
    pub version: i32,
    /// Version of the source that becomes the latest.
    pub source_version: i32,
    /// True if the target has had that schema, and has deleted it.
    pub was_deleted: bool,
}

/// Numbers of partitions on both sides of a copy.
#[derive(Clone, Copy, Debug)]
pub struct PartitionCounts {
    /// Number in the source.
    pub source: i32,
    /// Number in the target.
    pub target: i32,
}

/// Topic that gets copied records.
#[derive(Clone, Debug)]
pub struct CopiedTopic {
    /// Name in the target.
    pub name: String,
    /// Upper bound of the records.
    pub offsets: u64,
    /// True if the copy creates the topic.
    pub is_new: bool,
    /// True if the topic has records from elsewhere.
    pub has_other_records: bool,
    /// Timestamp of the oldest record to copy, if it is known.
    pub oldest_ms: Option<i64>,
    /// Highest timestamp of the records to copy, if they come from an archive.
    pub newest_ms: Option<i64>,
    /// Number of tombstones that are added, because compaction has removed them from the source.
    pub missed_tombstones: usize,
    /// Present if the records may have keys, and the two topics place keys differently.
    pub misplaced_keys: Option<PartitionCounts>,
    /// Size of the largest partition, if the records come from an archive.
    pub restored_bytes: Option<i64>,
    /// Effective configs in the source, as far as they are known.
    pub source_configs: BTreeMap<String, String>,
    /// Effective configs in the target, as far as they are known.
    pub target_configs: BTreeMap<String, String>,
}

/// Group to delete.
#[derive(Clone, Debug)]
pub struct DeletedGroup {
    /// Group id.
    pub group: String,
    /// Its type.
    pub group_type: GroupType,
    /// Its state.
    pub state: String,
    /// Its committed offsets.
    pub offsets: BTreeMap<TopicPartition, CommittedOffset>,
}

/// Member to remove from its group.
#[derive(Clone, Debug)]
pub struct RemovedMember {
    /// Member id or instance id.
    pub name: MemberName,
    /// Client id and host; `None` if it is not in the group.
    pub client: Option<(String, String)>,
    /// Number of its partitions.
    pub partitions: usize,
}

/// Generated records for a topic.
#[derive(Clone, Debug)]
pub struct GeneratedLoad {
    /// Name of the topic.
    pub topic: String,
    /// Amount and rate in words, such as `100 records, 5 per second`.
    pub amount: String,
    /// True if the topic is deleted afterwards.
    pub is_temporary: bool,
    /// Groups that are known to read the topic.
    pub groups: Vec<String>,
    /// False if other groups may read it too.
    pub knows_all_groups: bool,
    /// True if the records have keys, and the topic may be compacted.
    pub replaces_values: bool,
}

/// Records of a topic to send again.
#[derive(Clone, Debug)]
pub struct Resend {
    /// Topic with the records.
    pub source: String,
    /// Group that stores the progress, if there is one.
    pub group: Option<String>,
    /// Topics that receive records.
    pub targets: Vec<ResendTarget>,
    /// Number of records that are only marked as done.
    pub skipped: u64,
    /// Descriptions of the first selected records.
    pub examples: Vec<String>,
    /// Findings about the keys of the records, for each target.
    pub keys: Vec<ResentKeys>,
}

/// Findings about the keys of the records that one topic receives again.
#[derive(Clone, Debug)]
pub struct ResentKeys {
    /// Name of the topic.
    pub topic: String,
    /// `None` if its cleanup policy cannot be read.
    pub is_compacted: Option<bool>,
    /// Records with a finding, by their position as `PARTITION:OFFSET`.
    pub doubtful: Vec<(String, Placement)>,
    /// Positions of the records that are not the newest of their keys, in ascending order.
    pub outdated: Vec<(PartitionId, Offset)>,
    /// Number of records whose keys were not searched, although the topic may be compacted.
    pub unchecked: u64,
}

/// Record that the user has written or corrected.
#[derive(Clone, Debug)]
pub struct WrittenRecord {
    /// Topic that receives it.
    pub target: ResendTarget,
    /// Its partition, unless any will do.
    pub partition: Option<PartitionId>,
    /// Its place among the records of its key, if it has one.
    pub placement: Option<Box<Placement>>,
    /// True if its value is null.
    pub is_tombstone: bool,
    /// State of the transaction of the record that it corrects or copies.
    pub source_transaction: kr_client::TransactionState,
    /// Position of the dead letter that it corrects.
    pub letter: Option<(TopicPartition, Offset)>,
    /// True if that dead letter was sent or skipped before.
    pub is_repeated: bool,
    /// Group that stores which dead letters are sent.
    pub group: &'static str,
}

/// Topic that receives records again.
#[derive(Clone, Debug)]
pub struct ResendTarget {
    /// Name of the topic.
    pub topic: String,
    /// Number of records.
    pub records: u64,
    /// Groups that are known to read the topic.
    pub groups: Vec<String>,
    /// True if no other group reads it.
    pub knows_all_groups: bool,
    /// Topics from which originals are read in place of dead letters.
    pub originals: Vec<String>,
}

/// New level of a feature.
#[derive(Clone, Debug)]
pub struct FeatureLevel {
    /// Name of the feature.
    pub name: String,
    /// Current level.
    pub before: i16,
    /// New level.
    pub after: i16,
}

/// New compatibility level. `None` stands for the default.
#[derive(Clone, Debug)]
pub struct CompatibilityLevel {
    /// Subject; `None` for the default of the registry.
    pub subject: Option<String>,
    /// Subject, or the name for the default of the registry.
    pub target: String,
    /// Current level.
    pub before: Option<String>,
    /// New level.
    pub after: Option<String>,
}

impl Change {
    /// Returns true if Kafka can check the step without making it.
    pub fn has_validation(&self) -> bool {
        matches!(
            self,
            Self::CreateTopics(_)
                | Self::AddPartitions(_)
                | Self::SetConfigs(..)
                | Self::SetQuotas(_)
                | Self::SetFeatures(..)
        )
    }

    /// Returns the steps that change the order of replicas and elect the first ones. Each move has its present leader.
    pub fn reorder_and_elect(planned: &[(Move, Option<NodeId>)]) -> Vec<Self> {
        let moves: Vec<Move> =
            planned.iter().map(|(one, _)| one.clone()).filter(|one| one.from != one.to).collect();
        let elected = planned
            .iter()
            .filter(|(one, leader)| one.to.first() != leader.as_ref())
            .map(|(one, _)| one.partition.clone());
        vec![moves.into(), Self::ElectLeaders(Election::Preferred, elected.collect())]
    }

    /// Returns the moves of replicas between brokers; none for another kind of step.
    pub fn moves(&self) -> &[Move] {
        if let Self::MoveReplicas(step) = self { &step.moves } else { &[] }
    }

    /// Returns the names of the topics that the step changes or refers to, except those that it creates.
    pub fn topics(&self) -> BTreeSet<&str> {
        match self {
            Self::AddPartitions(increases) => increases.iter().map(|more| more.topic.as_str()).collect(),
            Self::TrimPartitions(trims) => trims.iter().map(|trim| &*trim.partition.topic).collect(),
            Self::DeleteTopics(topics) => topics.iter().map(|(topic, _)| topic.name.as_str()).collect(),
            Self::SetConfigs(changes, _) => {
                let names = changes.iter().filter_map(|change| match &change.target {
                    ConfigTarget::Topic(name) if !change.is_idle() => Some(name.as_str()),
                    _ => None,
                });
                names.collect()
            }
            Self::MoveReplicas(step) => step.partitions().into_iter().map(|name| &*name.topic).collect(),
            Self::CancelMoves(under_way, _) => under_way.keys().map(|name| &*name.topic).collect(),
            Self::MoveDirectories(moves) => moves.iter().map(|one| &*one.partition.topic).collect(),
            Self::ElectLeaders(_, partitions) => partitions.iter().map(|name| &*name.topic).collect(),
            Self::CreateGroups(groups) | Self::SetOffsets(groups) => {
                groups.iter().flat_map(|group| &group.offsets).map(|edit| &*edit.partition.topic).collect()
            }
            Self::CopyRecords(copy) => copy.topics.iter().map(|topic| topic.name.as_str()).collect(),
            Self::ResendRecords(resend) => {
                resend.targets.iter().map(|target| target.topic.as_str()).chain([&*resend.source]).collect()
            }
            Self::WriteRecord(record) => [record.target.topic.as_str()].into(),
            Self::GenerateRecords(load) if !load.is_temporary => [load.topic.as_str()].into(),
            Self::AbortTransactions(open) => open.iter().map(|one| &*one.topic_partition.topic).collect(),
            Self::CreateTopics(_)
            | Self::AddAcls(_)
            | Self::RemoveAcls(_)
            | Self::SetCredentials(_)
            | Self::DeleteCredentials(_)
            | Self::SetQuotas(_)
            | Self::CreateToken { .. }
            | Self::RenewTokens(..)
            | Self::ExpireTokens(..)
            | Self::DeleteGroups(_)
            | Self::RemoveMembers { .. }
            | Self::GenerateRecords(_)
            | Self::FenceProducer { .. }
            | Self::SetFeatures(..)
            | Self::AddVoter { .. }
            | Self::RemoveVoter { .. }
            | Self::UnregisterBroker(_)
            | Self::UnregisterController(_)
            | service_steps!() => BTreeSet::new(),
        }
    }

    /// Returns true if the step changes the schema registry or Kafka Connect, and not the brokers.
    pub fn is_of_service(&self) -> bool {
        matches!(self, service_steps!())
    }
}

/// Bit that is set in the producer id of each batch that `kr copy` writes. Brokers assign only far smaller ids.
pub const COPY_PRODUCER_BIT: u64 = 1 << 62;

/// Returns true if `kr copy` has written the batches of a producer.
pub(crate) fn is_of_copy(producer: kr_wire::ids::ProducerId) -> bool {
    producer.0.cast_unsigned() & COPY_PRODUCER_BIT != 0
}
