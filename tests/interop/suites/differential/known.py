"""Differences that docs/dev/differences.md lists, by the text in its first column.

A pattern must match the whole description of a difference: `API vN to LISTENER (MUTATION) PATH: APACHE KAFKA but KR DEV`.
"""

import re


def _seen(api, path, theirs=".*", ours=".*", mutation=".*", listener=r"\w+"):
    return re.compile(rf"({api}) v\d+ to ({listener}) \(({mutation})\) ({path}): ({theirs}) but ({ours})")


_ANY, _CODE, _CLOSED, _MISSING = ".*", ".*ErrorCode", "'closed'", "'missing'"
_BATCH = "TopicData.PartitionData.Records="
_ACLS, _ALTER_CONFIGS = "(Create|Delete|Describe)Acls", "(Incremental)?AlterConfigs"
_CONFIG = r"Results\.Configs\."
_DEPLOYMENT = "(advertised.)?listeners|controller.quorum.voters|log.dirs|listener.security.protocol.map|inter.broker.listener.name"

_STREAMS_TASKS = "(Active|Standby|Warmup)Tasks"
_A_NUMBER = r".*=-?\d+"

KNOWN = {
    # Valid requests.
    "The cluster has no authorizer.": [_seen(_ACLS, _CODE, "54")],
    "A client asks for the supported APIs.": [_seen("ApiVersions", r"ApiKeys\.(50|93)", "dict", _MISSING)],
    "A client describes the configs of a broker.": [
        _seen("DescribeConfigs", rf"{_CONFIG}({_DEPLOYMENT}|super.users)\..*"),
        _seen("DescribeConfigs", rf"{_CONFIG}.*offload.enable", "dict", _MISSING),
        _seen("DescribeConfigs", rf"{_CONFIG}leader.replication.throttled.rate.(Value|Documentation)"),
    ],
    "A client describes the configs of a group.": [_seen("DescribeConfigs", rf"{_CONFIG}streams.assignor.name.Synonyms.*")],
    "A client lists or describes the loggers of a broker.": [
        _seen("DescribeConfigs", _CODE, "0", "42", mutation="logger"),
        _seen("ListConfigResources", "ConfigResources.length", mutation="logger"),
    ],
    "A client deletes a broker config that is not dynamic.": [_seen("IncrementalAlterConfigs", _CODE, "0", "42", "not dynamic")],
    "An idempotent producer repeats a batch.": [_seen("Produce", ".*LogAppendTimeMs", r"\d+", "-1")],
    "The broker compresses a batch without a producer id.": [_seen("Fetch", ".*Records.(BaseSequence|ProducerEpoch)", ours="-1")],
    "A result has an error.": [
        _seen("Produce", ".*LogStartOffset", r"\d+", "-1"),
        _seen("Produce", ".*LogStartOffset", "-1", mutation=_BATCH + ".*"),
        _seen("Fetch", ".*AbortedTransactions", r"\[\]", "None"),
        _seen("AlterPartition", "Topics.Partitions.(Isr.length|LeaderId|LeaderEpoch|PartitionEpoch)", "0"),
        _seen("CreateTopics", "Topics.Configs", r"\[\]", "None"),
        _seen("(Renew|Expire)DelegationToken", "ExpiryTimestampMs", "0", "-1"),
        _seen("ElectLeaders", "ReplicaElectionResults.length", mutation="ElectionType=.*"),
        _seen("ElectLeaders", "ReplicaElectionResults.length", ours="0", listener="controller"),
    ],
    "A fetch session has no partitions.": [_seen("Fetch", "SessionId", "0"), _seen("Fetch", "SessionId", ours="0")],
    "ListOffsets asks for the highest timestamp, and its record was deleted.": [
        _seen("ListOffsets", "Topics.Partitions.(Offset|Timestamp|LeaderEpoch)", r"\d+", mutation="after deletion"),
    ],
    "The first fetch of a share session finds no records.": [_seen("ShareFetch", "Responses.length", "1", "0")],
    "A partition was added to a share session, and has no records or does not exist.": [
        _seen("ShareFetch", "Responses(.Partitions)?.length", "2", "1"),
    ],
    "A `read_committed` fetch ends before an aborted transaction.": [_seen("Fetch", ".*AbortedTransactions.length", "1", "0")],
    "The broker compresses a batch.": [_seen("DescribeLogDirs", ".*PartitionSize", r"[1-9]\d*", r"[1-9]\d*")],
    "The members of a consumer group (KIP-848) have different subscriptions.": [
        _seen("ConsumerGroupDescribe", r"Groups\.Members\.TargetAssignment\..*"),
        _seen("ConsumerGroupHeartbeat", "Assignment.TopicPartitions.length", "[01]", "[01]"),
    ],
    "A reassignment replaces one that is still running.": [_seen("ListPartitionReassignments", "Topics.*", mutation="replaced")],
    "A controller refuses a Fetch of version 16 because of an old epoch.": [
        _seen("Fetch", "NodeEndpoints", _MISSING, "list", listener="controller"),
    ],
    "The internal topic of a coordinator does not exist.": [_seen(_ANY, _CODE, "16", "15")],
    "A leader proposes the ISR that its partition already has.": [_seen("AlterPartition", "Topics.Partitions.PartitionEpoch")],
    "A broker gets a `log.retention.ms` of 0 or below -1.": [_seen(_ALTER_CONFIGS, _CODE, "0", "42", "retention")],
    "A share consumer fetches released records with a low `max.poll.records`.": [
        _seen("ShareFetch", r"Responses\.Partitions\.(Acquired)?Records\..*"),
    ],
    "A member of a streams group reports other tasks than it has, because it missed a response.": [
        _seen("StreamsGroupHeartbeat", _STREAMS_TASKS, "None"),
    ],
    "A heartbeat creates a streams group.": [_seen("StreamsGroupHeartbeat", "EndpointInformationEpoch", "0", "1")],
    "A task of a streams group can go to several processes with the same load.": [
        _seen("StreamsGroupHeartbeat", r"(ActiveTasks|PartitionsByUserEndpoint\.ActivePartitions)\.Partitions", r"\d", r"\d"),
    ],
    "A member of a consumer group subscribes with a regular expression.": [
        _seen("ConsumerGroupHeartbeat", "MemberEpoch|Assignment.*", mutation="SubscribedTopicRegex=.*"),
    ],
    "`kraft.version` is upgraded while a voter is down.": [_seen("UpdateFeatures", "ErrorCode", "95", "0", mutation="")],
    "A controller that is not a voter of a static quorum has registered.": [
        _seen("DescribeCluster", "Brokers.length", "2", "1", listener="controller"),
    ],
    # Invalid requests.
    "A request makes Apache Kafka fail with an exception, such as a negative partition or an unknown isolation level.": [
        _seen(_ANY, _CODE, "-1", mutation=".+"),
        _seen("DescribeDelegationToken|FetchSnapshot", _CODE, "-1", listener="controller"),
        _seen(f"{_ACLS}|AddPartitionsToTxn", "Connection", _CLOSED, mutation=".+"),
        _seen("Fetch", "Connection", ours=_CLOSED, mutation="IsolationLevel=.*"),
        _seen("JoinGroup", "ErrorCode", "-1", "25"),
    ],
    "A request names an item twice, or a topic without partitions.": [
        _seen(_ANY, r".*\.length", mutation=".*=twice|.*(Topics|Partitions|PartitionData|PartitionIndexes)=empty"),
        _seen(_ANY, r"(Responses|Results|Topics)\.length", mutation=r"\w*Names=other|Topics.(Topic)?Name=other"),
        _seen("Fetch|ListOffsets|DeleteRecords|AddPartitionsToTxn", r".*\.length", mutation=r".*Partition(s|Index)?=[0-3]"),
        _seen("AddPartitionsToTxn", _CODE, "0", "51", "Transactions=twice"),
        _seen(f"AlterClientQuotas|{_ALTER_CONFIGS}", _CODE, ours="42", mutation=".*(Entity|Configs)=twice"),
    ],
    "A batch is malformed.": [_seen("Produce", _CODE, "2|87", "2|87", _BATCH + ".*")],
    "The records of an uncompressed batch have wrong offsets.": [_seen("Produce", _CODE, "0", "87", _BATCH + "{'wrong_offsets': 1}")],
    "A producer marks its batch with LogAppendTime.": [_seen("Produce", _CODE, ".*", "32", _BATCH + "{'attributes': 8}")],
    "A fetch comes from a broker that is no replica, or has an epoch that the log does not have yet.": [
        _seen("Fetch", _CODE, "6", "75", mutation=".*ReplicaId=.*"),
        _seen("Fetch", _CODE, "1", "0", mutation=".*LastFetchedEpoch=.*"),
    ],
    "A fetch without topics switches its session between topic names and ids.": [
        _seen("Fetch", "Connection|ErrorCode", r"106|\[106\]")
    ],
    "OffsetFetch has the topic id zero, or ShareAcknowledge acknowledges nothing for an unknown topic.": [
        _seen("OffsetFetch", "Groups.Topics.length", "1", "0", ".*TopicId=zero"),
        _seen("ShareAcknowledge", "Responses.length", "1", "0", "Topics.(TopicId|Partitions.PartitionIndex)=.*"),
    ],
    "An epoch, an acknowledged offset or the id of a leader is negative.": [
        _seen("OffsetForLeaderEpoch|InitProducerId", _ANY, mutation=".*Epoch=-2"),
        _seen("ListOffsets", _CODE, "74", "0", ".*CurrentLeaderEpoch=-2"),
        _seen("ShareFetch|ShareAcknowledge", _CODE, ours="42", mutation=r".*Offset=-\d"),
        _seen("(Begin|End)QuorumEpoch", _CODE, ours="42", mutation=r".*LeaderId=-\d"),
        _seen("Vote", "ErrorCode", "0", "42", r".*ReplicaId=-\d"),
        _seen("WriteTxnMarkers", _CODE, "52", "0", ".*CoordinatorEpoch=-2"),
    ],
    "A controller gets a Fetch below version 13.": [_seen("Fetch", "ErrorCode", "42", "0", listener="controller")],
    "An ACL filter has an unknown type or operation.": [_seen("DeleteAcls", _CODE, "42", "0", mutation=_A_NUMBER)],
    "A change of configs appends an empty element to a list, or edits a list without a value.": [
        _seen("IncrementalAlterConfigs", _CODE, "40|42", "0", "odd list|.*ConfigOperation=[23]|.*Value=empty")
    ],
    "A change of configs that is sent to a controller has a null value or an unknown resource type.": [
        _seen(_ALTER_CONFIGS, _CODE, "0|35|40", "42", ".*(Value=null|ResourceType=.*)", "controller"),
    ],
    "A list in a broker config has an element twice.": [_seen(_ALTER_CONFIGS, _CODE, "42", "0", "repeated element")],
    "AlterPartition has no topics, and a wrong broker epoch.": [_seen("AlterPartition", "ErrorCode", "0", "77", "Topics=empty")],
    "A broker registers without `metadata.version`.": [_seen("BrokerRegistration", "ErrorCode", "35", "119", "Features.*")],
    "The owner of a delegation token is not of type `User`.": [
        _seen("CreateDelegationToken", "ErrorCode", "0", "67", "OwnerPrincipalType=.*"),
    ],
    "An unknown feature is set to level 0.": [_seen("UpdateFeatures", "ErrorCode", "95", "0", mutation=".*Feature=.*")],
    "A request is invalid in two ways, or an Envelope has no request.": [
        _seen("(Add|Remove|Update)RaftVoter|DescribeClientQuotas", "ErrorCode", "42|127", "35"),
        _seen("Envelope", "ErrorCode", "35", "42", "RequestData=.*"),
        _seen("Vote", _CODE, "42", "74"),
        _seen("FetchSnapshot", "ErrorCode", "42", "3", ".*=(empty|twice)"),
        _seen("Produce", _CODE, "87", "[1-9].*", _BATCH + "{'wrong_length': -?1}"),
        _seen("Produce", _CODE, "48", "21", "Acks=.*"),
        _seen("Produce", _CODE, "47", "87", _BATCH + "{'wrong_offsets': 1}"),
        _seen("AlterConfigs", _CODE, "42", "40"),
        _seen("IncrementalAlterConfigs", _CODE, "40", "42", "odd list"),
    ],
}


def explanation(difference):
    """Returns the situation that a difference is listed under, or None."""
    text = str(difference)
    return next((situation for situation, patterns in KNOWN.items() if any(each.fullmatch(text) for each in patterns)), None)
