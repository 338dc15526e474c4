"""Differences that docs/dev/differences.md lists, by the text in its first column.

An entry has a pattern for the description of a difference: `API vN to LISTENER (MUTATION) PATH: APACHE KAFKA but KR DEV`. It must
also prove its situation: by the mutation, by a value that only occurs there, or by a condition on the requests of the scenario.
"""

import re


class Entry:
    """One form of a known difference. `when` gets the difference."""

    def __init__(self, api, path, theirs=".*", ours=".*", mutation=".*", listener=r"\w+", when=None):
        self.pattern = re.compile(rf"({api}) v\d+ to ({listener}) \(({mutation})\) ({path}): ({theirs}) but ({ours})")
        self.when = when


def _values(message, field):
    """Returns the values of a field at any depth."""
    if isinstance(message, list):
        return [value for item in message for value in _values(item, field)]
    if not isinstance(message, dict):
        return []
    return [value for name, inner in message.items() for value in ([inner] if name == field else _values(inner, field))]


def _earlier(difference, api):
    """Returns the fields of the earlier requests of an API, each with the response of Apache Kafka."""
    return [(request.fields, theirs) for request, theirs, _ in difference.history[1:-1] if request.api == api]


def _responses(difference):
    return difference.history[-1][1:]


def _all_failed(difference):
    """Each innermost result has an error."""
    results = _values(_responses(difference)[0], "Partitions") or _responses(difference)[0]
    return all(_values(results, "ErrorCode"))


def _has_exception(difference):
    return set(_values(_responses(difference)[0], "ErrorCode")) == {-1}


def _repeats_batch(difference):
    keys = lambda fields: {(each.producer, each.epoch, each.sequence) for each in _values(fields, "Records") if each.producer != -1}
    accepted = [fields for fields, theirs in _earlier(difference, "Produce") if not any(_values(theirs, "ErrorCode"))]
    return bool(keys(difference.request.fields) & keys(accepted))


def _repeats_old_batch(difference):
    (offset,) = _values(_responses(difference)[1], "BaseOffset")
    written = set(_values([theirs for _, theirs in _earlier(difference, "Produce")], "BaseOffset"))
    return _repeats_batch(difference) and offset in written and sum(each > offset for each in written) >= 5


def _follows_inverted_range(difference):
    written = _values([fields for fields, _ in _earlier(difference, "WriteShareGroupState")], "StateBatches")
    return any(batch["FirstOffset"] > batch["LastOffset"] for batches in written for batch in batches)


def _broker_compresses(difference):
    return any("compression.type" in _values(fields, "Name") for fields, _ in _earlier(difference, "CreateTopics"))


def _differs_by_compression(difference):
    # A request for all topics also gets the internal ones, whose records have the ids and times of each cluster.
    is_internal = any(difference.theirs in _values(topic, "PartitionSize") for topic in _internal_topics(difference))
    return is_internal or (_broker_compresses(difference) and abs(difference.theirs - difference.ours) < difference.theirs / 10)


def _internal_topics(difference):
    return [topic for topics in _values(_responses(difference)[0], "Topics") for topic in topics if topic["Name"].startswith("__")]


def _highest_is_deleted(difference):
    results = lambda response: [each for partitions in _values(response, "Partitions") for each in partitions]
    deleted = [each for _, theirs in _earlier(difference, "DeleteRecords") for each in results(theirs)]
    theirs, ours = map(results, _responses(difference))
    is_below = lambda found, start: found["PartitionIndex"] == start["PartitionIndex"] and 0 <= found["Offset"] < start["LowWatermark"]
    return all(any(is_below(found, start) for start in deleted) for found in theirs if found not in ours)


def _aborted_after_records(difference):
    """Only transactions that begin after the fetched records are missing."""

    def needed(partition):
        end = max((batch["BaseOffset"] + batch["LastOffsetDelta"] for batch in partition["Records"] or []), default=-1)
        return partition["PartitionIndex"], [each for each in partition["AbortedTransactions"] or [] if each["FirstOffset"] <= end]

    theirs, ours = (dict(needed(each) for found in _values(side, "Partitions") for each in found) for side in _responses(difference))
    return theirs == ours


def _ends_with_old_segment(difference):
    """Apache Kafka stops where the time of the records leaps from 1970 to the present, which starts a new segment."""
    is_old = lambda batch: batch["MaxTimestamp"] in range(1000)
    theirs, ours = (_values(response, "Records") for response in _responses(difference))
    cut = [(short, whole) for short, whole in zip(theirs, ours) if short != whole]
    is_prefix = lambda short, whole: short and whole[: len(short)] == short
    return bool(cut) and all(is_prefix(short, whole) and is_old(short[-1]) and not is_old(whole[len(short)]) for short, whole in cut)


def _gets_all_of_closed_session(difference):
    earlier = _earlier(difference, "ShareFetch") + _earlier(difference, "ShareAcknowledge")
    is_closed = any(fields.get("ShareSessionEpoch") == -1 and theirs.get("ErrorCode") == 0 for fields, theirs in earlier)
    ends = _values([theirs for _, theirs in earlier], "LastOffset")
    theirs, ours = (max(_values(response, "LastOffset"), default=-1) for response in _responses(difference))
    return is_closed and difference.request.fields.get("ShareSessionEpoch") == 0 and theirs in ends and theirs < ours == max(ends)


def _has_left(difference):
    left = [fields for fields, theirs in _earlier(difference, "LeaveGroup") if not any(_values(theirs, "ErrorCode"))]
    return difference.request.fields["MemberId"] in _values(left, "MemberId")


def _tasks_of_other_members(difference):
    tasks = {}
    for fields, theirs in _earlier(difference, "StreamsGroupHeartbeat"):
        if theirs.get("MemberEpoch") == -1:
            tasks.pop(fields["MemberId"], None)
        elif theirs.get("ActiveTasks") is not None and fields["MemberId"] != difference.request.fields["MemberId"]:
            tasks[fields["MemberId"]] = sum(_values(theirs["ActiveTasks"], "Partitions"), [])
    return tasks


def _joins_an_idle_member(difference):
    return not difference.request.fields.get("MemberEpoch") and [] in _tasks_of_other_members(difference).values()


def _either_task_is_free(difference):
    # Both clusters put the usual ids of processes in the same order.
    if not any(request.mutation.startswith("ProcessId=") for request, *_ in difference.history[1:]):
        return False
    tasks = _tasks_of_other_members(difference)
    exist = sum(_values([theirs for _, theirs in _earlier(difference, "StreamsGroupHeartbeat")], "Partitions"), [])
    return bool(tasks) and {difference.theirs, difference.ours} <= set(exist).difference(*tasks.values())


def _assignments(difference):
    """Returns the active tasks that Apache Kafka has sent to this member of a streams group, in order."""
    same = lambda fields: all(fields[key] == difference.request.fields[key] for key in ("GroupId", "MemberId"))
    sent = [theirs.get("ActiveTasks") for fields, theirs in _earlier(difference, "StreamsGroupHeartbeat") if same(fields)]
    return [tasks for tasks in sent if tasks is not None]


def _repeats_tasks(difference):
    last = _assignments(difference)[-1:]
    return last == [_responses(difference)[1]["ActiveTasks"]] and last != [difference.request.fields.get("ActiveTasks")]


def _returns_revoked_task(difference):
    theirs, ours = _responses(difference)
    is_new_epoch = theirs["MemberEpoch"] != difference.request.fields.get("MemberEpoch")
    return is_new_epoch and theirs["ActiveTasks"] != ours["ActiveTasks"] and ours["ActiveTasks"] in _assignments(difference)[:-1]


def _creates_group(difference):
    accepted = [fields["GroupId"] for fields, theirs in _earlier(difference, "StreamsGroupHeartbeat") if theirs.get("ErrorCode") == 0]
    return difference.request.fields["GroupId"] not in accepted


def _elr_has_removed_replica(difference):
    partitions = [each for found in _values(_responses(difference)[0], "Partitions") for each in found]
    return any({*each["EligibleLeaderReplicas"]} - {*each["ReplicaNodes"]} for each in partitions)


def _lacks_only_the_observer(difference):
    theirs, ours = (set(_values(response, "BrokerId")) for response in _responses(difference))
    return theirs - ours <= {fields["ControllerId"] for fields, _ in _earlier(difference, "ControllerRegistration")}


def _is_to_standby(difference):
    return difference.request.target.node == "standby"


def _repeats_an_item(difference):
    """A mutated name or index equals another one."""
    fields = difference.request.fields
    lists = [_values(fields, key) for key in ("Name", "Partition", "PartitionIndex")]
    lists += [found for key in ("TopicNames", "Partitions") for found in _values(fields, key)]
    return any(items.count(item) > 1 for items in lists for item in items)


def _appends_with_blanks(difference):
    configs = [each for found in _values(difference.request.fields, "Configs") for each in found]
    return any(each["ConfigOperation"] == 2 and " ," in (each["Value"] or "") for each in configs)


_ANY, _CODE, _CLOSED, _MISSING = ".*", ".*ErrorCode", "'closed'", "'missing'"
_BATCH = "TopicData.PartitionData.Records="
_ACLS, _ALTER_CONFIGS = "(Create|Delete|Describe)Acls", "(Incremental)?AlterConfigs"
_CONFIG = r"Results\.Configs\."
_DEPLOYMENT = "(advertised.)?listeners|controller.quorum.voters|log.dirs|listener.security.protocol.map|inter.broker.listener.name"
_STREAMS_TASKS = "(Active|Standby|Warmup)Tasks"
# Length of a list with one result for each item of the request.
_RESULTS = r"(.*\.)?(\w*Res(ponse|ult)s\w*|Topics|Partitions|Markers|Entries|Entity)\.length"

KNOWN = {
    # On purpose.
    "The cluster has no authorizer.": [Entry(_ACLS, _CODE, "54", "0|42|41|35")],
    "A client asks for the supported APIs.": [
        Entry("ApiVersions", r"ApiKeys\.93", "dict", _MISSING, listener="broker|sasl"),
        Entry("ApiVersions", r"ApiKeys\.50", "dict", _MISSING, listener="controller"),
    ],
    "A client describes the configs of a broker or a group.": [
        Entry("DescribeConfigs", rf"{_CONFIG}({_DEPLOYMENT})\.(Value|ConfigSource|Synonyms.(Value|length))"),
        Entry("DescribeConfigs", rf"{_CONFIG}super.users\..*", "None|True|0"),
        Entry("DescribeConfigs", rf"{_CONFIG}.*offload.enable", "dict", _MISSING),
        Entry("DescribeConfigs", rf"{_CONFIG}leader.replication.throttled.rate.(Value|Documentation)", "None|'[ +].*"),
    ],
    "A client lists or describes the loggers of a broker.": [
        Entry("DescribeConfigs", _CODE, "0", "42", mutation="logger"),
        Entry("ListConfigResources", "ConfigResources.length", ours="0", mutation="logger"),
    ],
    "The broker compresses a batch, or writes an internal topic.": [
        Entry("DescribeLogDirs", ".*PartitionSize", r"[1-9]\d*", r"[1-9]\d*", when=_differs_by_compression),
    ],
    "A member of a consumer group subscribes with a regular expression.": [
        Entry("ConsumerGroupHeartbeat", "MemberEpoch|Assignment.*", mutation="SubscribedTopicRegex=(?!empty).*"),
    ],
    "A task of a streams group can go to several processes with the same load.": [
        Entry("StreamsGroupHeartbeat", r"ActiveTasks\.Partitions", r"\d", r"\d", when=_either_task_is_free),
        Entry("StreamsGroupHeartbeat", ".*Active(Tasks|Partitions).length", "1", "0", "ProcessId=.*", when=_joins_an_idle_member),
    ],
    "An idempotent producer repeats a batch that is not among its last five.": [
        Entry("Produce", _CODE, "45", "0", when=_repeats_old_batch),
    ],
    "A fetch reaches the end of a segment.": [
        Entry("(Share)?Fetch", r".*\.(Records.length|AcquiredRecords.(LastOffset|length))", when=_ends_with_old_segment),
    ],
    "A controller that is not a voter of a static quorum has registered.": [
        Entry("DescribeCluster", "Brokers.length", "2", "1", listener="controller", when=_lacks_only_the_observer),
    ],
    "A share session ends with records from several fetches, and the next one has a low `max.poll.records`.": [
        Entry("ShareFetch", r".*\.(Records.length|AcquiredRecords.LastOffset)", when=_gets_all_of_closed_session),
    ],
    # Bugs of Apache Kafka.
    "An idempotent producer repeats a batch.": [Entry("Produce", ".*LogAppendTimeMs", r"\d+", "-1", when=_repeats_batch)],
    "The broker compresses a batch without a producer id.": [
        Entry("Fetch", ".*Records.(BaseSequence|ProducerEpoch)", ours="-1", when=_broker_compresses),
    ],
    "ListOffsets asks for the highest timestamp, and its record was deleted.": [
        Entry("ListOffsets", "Topics.Partitions.(Offset|Timestamp|LeaderEpoch)", mutation="after deletion", when=_highest_is_deleted),
    ],
    "A broker gets a `log.retention.ms` of 0 or below -1.": [Entry(_ALTER_CONFIGS, _CODE, "0|40", "42", "retention")],
    "A change of a broker's configs appends a list with blanks.": [
        Entry("IncrementalAlterConfigs", _CODE, "42", "0", when=_appends_with_blanks),
    ],
    "A member leaves its group while its SyncGroup waits.": [Entry("SyncGroup", "Connection", _CLOSED, r"\[25\]", when=_has_left)],
    "A heartbeat creates a streams group.": [
        Entry("StreamsGroupHeartbeat", "EndpointInformationEpoch", "0", "1", when=_creates_group),
    ],
    "A member of a streams group reports other tasks than it has, because it missed a response.": [
        Entry("StreamsGroupHeartbeat", _STREAMS_TASKS, "None", when=_repeats_tasks),
    ],
    "A task returns to the member of a streams group that is just giving it up.": [
        Entry("StreamsGroupHeartbeat", f"{_STREAMS_TASKS}|EndpointInformationEpoch|PartitionsByUser.*", when=_returns_revoked_task),
    ],
    "A reassignment replaces one that is still running.": [Entry("ListPartitionReassignments", "Topics.*", mutation="replaced")],
    "A reassignment removes a replica, and the ISR falls below `min.insync.replicas`.": [
        Entry("DescribeTopicPartitions", ".*EligibleLeaderReplicas.length", when=_elr_has_removed_replica),
    ],
    # Not visible through client libraries.
    "A result has an error.": [
        Entry("Produce", ".*LogStartOffset", "-1", mutation=_BATCH + ".*", when=_all_failed),
        Entry("Fetch", ".*AbortedTransactions", r"\[\]", "None", mutation=r"Topics\.(Topic|TopicId|Partitions.Partition)=.*"),
        Entry("CreateTopics", "Topics.Configs", r"\[\]", "None", when=_all_failed),
        Entry("(Renew|Expire)DelegationToken", "ExpiryTimestampMs", "0", "-1", when=_all_failed),
        Entry("ElectLeaders", "ReplicaElectionResults.length", ours="0", mutation="ElectionType=(-.|[2-9])"),
    ],
    "A `read_committed` fetch ends before an aborted transaction.": [
        Entry("Fetch", ".*AbortedTransactions.length", when=_aborted_after_records),
    ],
    "A controller answers a Fetch.": [
        Entry("Fetch", "NodeEndpoints", _MISSING, "list", listener="controller"),
        Entry("Fetch", ".*AbortedTransactions", r"\[\]", "None", listener="controller"),
    ],
    "A standby controller gets DeleteTopics for a topic that does not exist.": [
        Entry("DeleteTopics", _CODE, "3|42|100", "41", when=_is_to_standby),
    ],
    # Invalid requests.
    "A request makes Apache Kafka fail with an exception, such as a negative partition or an unknown isolation level.": [
        Entry(_ANY, _CODE, "-1", mutation=".+=.+"),
        Entry("DescribeDelegationToken", "ErrorCode", "-1", "64", listener="controller"),
        Entry("DescribeTopicPartitions", "Topics.length|NextCursor", mutation="Topics.Name=empty", when=_has_exception),
        Entry("WriteShareGroupState", _CODE, "-1", "0", when=_follows_inverted_range),
        Entry("FetchSnapshot", "ErrorCode", "-1", "0", listener="controller"),
        Entry(f"{_ACLS}|AddPartitionsToTxn", "Connection", _CLOSED, mutation=".+=(0|empty)"),
        Entry("Fetch", "Connection", ours=_CLOSED, mutation="IsolationLevel=(-.|[2-9])"),
    ],
    "A request names an item twice, or a topic without partitions.": [
        Entry(_ANY, _RESULTS, mutation=".*=twice|.*(Topics|Partitions|PartitionData|PartitionIndexes)=empty"),
        Entry(_ANY, _RESULTS, mutation=r".*Names?=other|.*Partition(s|Index)?=\d", when=_repeats_an_item),
        Entry("AddPartitionsToTxn", _CODE, "0", "51", "Transactions=twice"),
        Entry(f"AlterClientQuotas|{_ALTER_CONFIGS}", _CODE, ours="42", mutation=".*(Entity|Configs)=twice"),
    ],
    "A batch is malformed.": [Entry("Produce", _CODE, "2|87", "2|87", _BATCH + r"{'(magic|values': \(\)|wrong_length).*")],
    "The records of an uncompressed batch have wrong offsets.": [Entry("Produce", _CODE, ".*", "87", _BATCH + "{'wrong_offsets': 1}")],
    "A producer marks its batch with LogAppendTime.": [Entry("Produce", _CODE, ".*", "32", _BATCH + "{'attributes': 8}")],
    "A fetch comes from a broker that is no replica, or has an epoch that the log does not have yet.": [
        Entry("Fetch", _CODE, "6", "75", mutation=".*ReplicaId=.*"),
        Entry("Fetch", _CODE, "1", "0", mutation=".*LastFetchedEpoch=.*"),
    ],
    "OffsetFetch has the topic id zero, or ShareAcknowledge acknowledges nothing for an unknown topic.": [
        Entry("OffsetFetch", "Groups.Topics.length", "1", "0", ".*TopicId=zero"),
        Entry("ShareAcknowledge", "Responses.length", "1", "0", "Topics.(TopicId|Partitions.PartitionIndex)=.*"),
    ],
    "ShareFetch has a batch size below 1.": [Entry("ShareFetch", ".*AcquiredRecords.length", mutation=r"BatchSize=(0|-\d)")],
    "An epoch, an acknowledged offset or the id of a leader is negative.": [
        Entry("OffsetForLeaderEpoch", "Topics.Partitions.(ErrorCode|EndOffset|LeaderEpoch)", mutation=".*Epoch=-2"),
        Entry("ListOffsets|WriteTxnMarkers", _CODE, "74|52", "0", ".*(CurrentLeader|Coordinator)Epoch=-2"),
        Entry("ShareFetch|ShareAcknowledge|(Begin|End)QuorumEpoch|Vote", _CODE, ours="42", mutation=r".*(Offset|Id)=-\d"),
    ],
    "A controller gets a Fetch below version 13.": [
        Entry("Fetch", "ErrorCode", "42", "0", listener="controller", when=lambda each: each.request.version < 13),
    ],
    "An ACL filter has an unknown type or operation.": [Entry("DeleteAcls", _CODE, "42", "0", mutation=r".*=-?\d+")],
    "A change of configs appends an empty element to a list, or edits a list without a value.": [
        Entry("IncrementalAlterConfigs", _CODE, "40|42", "0|42", "odd list|.*ConfigOperation=[23]|.*Value=empty")
    ],
    "A change of configs that is sent to a controller has a null value or an unknown resource type.": [
        Entry(_ALTER_CONFIGS, _CODE, "0|35|40", "42", ".*(Value=null|ResourceType=.*)", "controller"),
    ],
    "A list in a broker config has an element twice.": [Entry(_ALTER_CONFIGS, _CODE, "42", "0|40", "repeated element")],
    "A broker registers without `metadata.version`.": [Entry("BrokerRegistration", "ErrorCode", "35", "119", "Features.*")],
    "The owner of a delegation token is not of type `User`.": [
        Entry("CreateDelegationToken", "ErrorCode", "0", "67", "OwnerPrincipalType=.*"),
    ],
    "An unknown feature is set to level 0.": [Entry("UpdateFeatures", "ErrorCode", "95", "0", mutation=".*Feature=.*")],
    "A request is invalid in two ways, or an Envelope has no request.": [
        Entry("(Add|Remove|Update)RaftVoter|DescribeClientQuotas", "ErrorCode", "42", "35", mutation=".+"),
        Entry(_ALTER_CONFIGS, _CODE, "35", "41", ".*ResourceType=.*", when=_is_to_standby),
        Entry("UpdateRaftVoter", "ErrorCode", "127", "35"),
        Entry("Envelope", "ErrorCode", "35", "42", "RequestData=.*"),
        Entry("Vote", _CODE, "42", "74", when=lambda each: 0 in _values(each.request.fields, "ReplicaEpoch")),
        Entry("FetchSnapshot", "ErrorCode", "42", "3", ".*=(empty|twice)"),
        Entry("Produce", _CODE, "48|87", "[1-9].*", "Acks=(-2|[2-9])|" + _BATCH + "{'wrong_length': -?1}"),
    ],
}


def matching(difference):
    """Yields each situation and entry that excuses a difference. Its description alone meets no condition."""
    text = str(difference)
    for situation, entries in KNOWN.items():
        for entry in entries:
            if entry.pattern.fullmatch(text) and (not entry.when or (difference is not text and entry.when(difference))):
                yield situation, entry


def explanation(difference):
    """Returns the situation that a difference is listed under, or None."""
    return next((situation for situation, _ in matching(difference)), None)
