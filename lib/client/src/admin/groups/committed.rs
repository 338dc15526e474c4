//! Committed offsets of groups. One request to each coordinator covers many groups (KIP-709). Older brokers need one
//! request per group.

use std::collections::BTreeMap;

use kafka_protocol::messages::offset_fetch_request::OffsetFetchRequestGroup;
use kafka_protocol::messages::{GroupId, OffsetFetchRequest};
use kr_maps::CollectMap;
use kr_wire::api::ApiKey;
use kr_wire::ids::{LeaderEpoch, NodeId, Offset};
use kr_wire::message::StrBytes;
use kr_wire::messages::OffsetFetchResponse;
use kr_wire::messages::offset_fetch_response::OffsetFetchResponseGroup;

use super::super::{all_results, by_partition, check_code, wire_text};
use super::coordinators::PerGroup;
use super::missing;
use crate::Client;
use crate::attempt::Attempt;
use crate::calls::Call;
use crate::error::Error;
use crate::pool::ConnectionUse;
use crate::routing::Route;
use crate::topic_partition::TopicPartition;

/// First version of OffsetFetch that supports several groups (KIP-709).
const MANY_GROUPS: i16 = 8;

/// First version of OffsetFetch that can wait for open transactions (KIP-447).
const REQUIRE_STABLE: i16 = 7;

/// Name of the data that is missing if a group is denied.
pub(super) const OFFSETS_SUBJECT: &str = "offsets of groups";

/// Committed offset of a group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CommittedOffset {
    /// Offset of the next record to read. For share groups, the start offset: the first record that is not completely
    /// processed.
    pub offset: Offset,
    /// Leader epoch of the record before the offset.
    pub leader_epoch: Option<LeaderEpoch>,
    /// Metadata that was committed with the offset.
    pub metadata: String,
    /// Number of records that are not completely processed, as counted by the broker. Only share groups have it: some
    /// records after their start offset may be processed already.
    pub lag: Option<i64>,
}

/// Committed offsets of a group, by partition.
pub type Offsets = BTreeMap<TopicPartition, CommittedOffset>;

impl Client {
    /// Returns the committed offsets of a group. Empty if the group does not exist.
    pub async fn committed_offsets(&self, id: &str) -> Result<Offsets, Error> {
        let mut found = self.committed_offsets_of(&[id.to_owned()]).await;
        found.remove(id).unwrap_or_else(|| Err(missing(error_subject(id))))
    }

    /// Like [`Client::committed_offsets`], but waits for offsets in open transactions (`require.stable`). Needed by a
    /// member that continues from these offsets, because it would otherwise read records twice.
    pub(crate) async fn stable_offsets(&self, id: &str) -> Result<Offsets, Error> {
        let mut found = self.fetch_offsets(&[id.to_owned()], true).await;
        found.remove(id).unwrap_or_else(|| Err(missing(error_subject(id))))
    }

    /// Returns the committed offsets of several groups. The result contains every group.
    pub async fn committed_offsets_of(&self, ids: &[String]) -> PerGroup<Offsets> {
        let found = self.fetch_offsets(ids, false).await;
        self.note_hidden_offsets(&found).await;
        found
    }

    /// Records whether offsets were denied, or may have been omitted because of their topics.
    pub(super) async fn note_hidden_offsets<T>(&self, found: &PerGroup<T>) {
        self.note_denials(OFFSETS_SUBJECT, found.values());
        if found.values().any(Result::is_ok) {
            self.hidden_offsets().await;
        }
    }

    pub(super) async fn fetch_offsets(&self, ids: &[String], is_stable: bool) -> PerGroup<Offsets> {
        let ask = move |client: Client, node, groups: Vec<String>| async move {
            let connection = client.reach(Route::Broker(node), ConnectionUse::Control).await?;
            if connection.choose(OffsetFetchRequest::KEY, OffsetFetchRequest::NAME)? >= MANY_GROUPS {
                client.fetch_many(node, &groups, is_stable).await
            } else {
                Ok(client.fetch_each(node, groups, is_stable).await)
            }
        };
        self.ask_coordinators(ids, "read the offsets of groups", ask).await
    }

    /// Reads all committed offsets of several groups from their coordinator with one request. With `is_stable`, offsets
    /// that an open transaction may still change cause an error.
    async fn fetch_many(
        &self,
        node: NodeId,
        groups: &[String],
        is_stable: bool,
    ) -> Result<PerGroup<Offsets>, Error> {
        let group = |id: &String| {
            OffsetFetchRequestGroup::default()
                .with_group_id(GroupId(wire_text(id)))
                .with_member_id(None)
                .with_member_epoch(-1)
                .with_topics(None)
        };
        let build = |_| {
            let groups = groups.iter().map(group).collect();
            OffsetFetchRequest::default().with_groups(groups).with_require_stable(is_stable)
        };
        let (_, response) = self.ask_node(node, build).await?;

        let fetched = |group: OffsetFetchResponseGroup| {
            let id = group.group_id.as_str().to_owned();
            let found = by_partition(group.topics, |t| (t.name, t.partitions), |p| p.partition_index);
            let offsets = found.filter_map(|(partition, p)| {
                committed(
                    &id,
                    partition,
                    p.error_code,
                    p.committed_offset,
                    p.committed_leader_epoch,
                    p.metadata,
                )
            });
            let outcome = check_code(ApiKey::OffsetFetch, error_subject(&id), group.error_code, None)
                .and_then(|()| offsets.collect());
            (id, outcome)
        };
        Ok(response.groups.into_iter().map(fetched).collect_map())
    }

    async fn fetch_each(&self, node: NodeId, groups: Vec<String>, is_stable: bool) -> PerGroup<Offsets> {
        let asked = groups.into_iter().map(|id| {
            let client = self.clone();
            async move {
                let build = |version| {
                    let request = OffsetFetchRequest::default().with_group_id(GroupId(wire_text(&id)));
                    request.with_topics(None).with_require_stable(is_stable && version >= REQUIRE_STABLE)
                };
                let outcome = client.ask_node(node, build).await;
                let outcome = outcome.and_then(|(_, response)| of_one(&id, response));
                (id, outcome)
            }
        });
        all_results(asked.collect()).await.into_iter().collect_map()
    }
}

fn of_one(id: &str, response: OffsetFetchResponse) -> Result<Offsets, Error> {
    check_code(ApiKey::OffsetFetch, error_subject(id), response.error_code, None)?;
    let found = by_partition(response.topics, |t| (t.name, t.partitions), |p| p.partition_index);
    let offsets = found.filter_map(|(partition, p)| {
        committed(id, partition, p.error_code, p.committed_offset, p.committed_leader_epoch, p.metadata)
    });
    offsets.collect()
}

/// Converts the result of a partition. Returns `None` if the group has no offset there.
fn committed(
    id: &str,
    partition: TopicPartition,
    code: i16,
    offset: i64,
    epoch: i32,
    metadata: Option<StrBytes>,
) -> Option<Result<(TopicPartition, CommittedOffset), Error>> {
    if let Err(error) = check_code(
        ApiKey::OffsetFetch,
        format!("read the offset of group \"{id}\" in {partition}"),
        code,
        None,
    ) {
        return Some(Err(error));
    }
    let offset = Offset::from_wire(offset)?;
    let metadata = metadata.map_or_else(String::new, |text| text.as_str().to_owned());
    let leader_epoch = LeaderEpoch::from_wire(epoch);
    Some(Ok((partition, CommittedOffset { offset, leader_epoch, metadata, lag: None })))
}

fn error_subject(id: &str) -> Attempt {
    Attempt::on_group("read the offsets of", id)
}
