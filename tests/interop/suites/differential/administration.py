"""Scenarios of an administrator: topics, partitions, configs, quotas and features."""

from differential.side import Target

TOPIC, BROKER, BROKER_LOGGER, CLIENT_METRICS, GROUP = 2, 4, 8, 16, 32
SET, DELETE, APPEND, SUBTRACT = range(4)
INTERNAL_TOPICS = ["__consumer_offsets", "__transaction_state", "__share_group_state"]
_TIMEOUT = {"timeoutMs": 30_000, "TimeoutMs": 30_000}
# Values for a key of each type (`ConfigType`), valid and invalid, and in unusual spellings.
_NUMBERS = ["0", "1", "-1", "-2", "9", " 20000 ", "+050000", "2000000", "3000000000", "1.0", "1e3", "x", ""]
_VALUES = {
    1: ["true", "FALSE", " True ", "yes", ""],
    2: ["gzip", " lz4 ", "LogAppendTime", "earliest", "by_duration:PT1H", "read_committed", "GZIP", "x", ""],
    3: _NUMBERS, 4: _NUMBERS, 5: _NUMBERS,
    6: ["0.5", ".25", "1", "0", "1e-4", " 0.10 ", "2", "-1", "x", ""],
    7: ["compact", "delete , compact", "compact,compact", "delete,", " ", "*", "0:1, 1:2", "0:1,*", "client_id=a", "x", ""],
}  # fmt: skip
# Dynamic broker configs that do not affect other requests of a scenario, and two that are not dynamic.
_BROKER_CONFIGS = {
    "log.retention.bytes": 5, "log.cleaner.min.cleanable.ratio": 6, "log.preallocate": 1, "log.cleanup.policy": 7,
    "compression.type": 2, "log.cleaner.backoff.ms": 5, "leader.replication.throttled.rate": 5, "log.retention.ms": 5,
    "log.segment.bytes": 3, "log.retention.hours": 3, "auto.create.topics.enable": 1, "plugin.setting": 2,
}  # fmt: skip

_UNSET_LISTS = ("match", "metrics", "streams.rack.aware.assignment.tags")
_NOT_DYNAMIC = ("log.retention.hours", "auto.create.topics.enable")


def _describe_topics(s, names):
    topics = [{"Name": name} for name in s.some_of(names)]
    by_id = [{"Name": None, "TopicId": s.topic(name)["TopicId"]} for name in names if "TopicId" in s.topic(name)]
    kind = s.one_of("names", "names", "ids", "all", "pages", "pages")
    if kind == "pages":
        cursor = s.one_of(None, {"TopicName": topics[0]["Name"], "PartitionIndex": s.one_of(0, 1)})
        request = {"Topics": topics, "ResponsePartitionLimit": s.one_of(1, 3, 100), "Cursor": cursor}
        # The pages of all topics would include those that other scenarios have just deleted.
        s.apply_metadata()
        return s.ask("DescribeTopicPartitions", request)
    asked, versions = {"names": (topics, range(4, 100)), "ids": (by_id, range(10, 100)), "all": (None, range(1, 100))}[kind]
    request = {"Topics": asked, "AllowAutoTopicCreation": False, "IncludeTopicAuthorizedOperations": s.one_of(True, False)}
    return s.ask("Metadata", request, versions=range(100) if kind != "ids" and asked and s.rng.random() < 0.3 else versions)


def topics(s):
    # Metadata must not create names that collide, because nothing tells when such a creation has failed.
    described = [s.create_topic("a"), s.name("b"), s.name("c")]
    names = [*described, f"{s.prefix}d.e", f"{s.prefix}d_e"]

    def new_topic(name):
        configs = s.one_of([], [{"Name": "retention.ms", "Value": " 1000"}, {"Name": "cleanup.policy", "Value": "compact"}])
        assigned = {"Assignments": [{"PartitionIndex": at, "BrokerIds": s.nodes} for at in range(2)]}
        counted = {"NumPartitions": s.one_of(-1, 2), "ReplicationFactor": s.one_of(-1, 1, len(s.nodes), 3)}
        return {"Name": name, "NumPartitions": -1, "ReplicationFactor": -1, "Configs": configs} | s.one_of(assigned, counted)

    def create():
        s.ask("CreateTopics", _TIMEOUT | {"Topics": [new_topic(name) for name in s.some_of(names, 2)]})

    def delete():
        chosen = s.some_of(names, 2)
        by_id = lambda name: {"Name": None} | {field: value for field, value in s.topic(name).items() if field == "TopicId"}
        states = [s.one_of({"Name": name}, by_id(name), s.topic(name)) for name in chosen]
        s.ask("DeleteTopics", _TIMEOUT | {"TopicNames": chosen, "Topics": states})

    def grow():
        name = s.rng.choice(names)
        topic = {"Name": name, "Count": len(s.partitions(name)) + 1, "Assignments": s.one_of(None, [{"BrokerIds": s.nodes}])}
        s.ask("CreatePartitions", _TIMEOUT | {"Topics": [topic]})

    def elect():
        partitions = [{"Topic": name, "Partitions": s.some_of(range(3))} for name in s.some_of(names, 2)]
        s.ask("ElectLeaders", _TIMEOUT | {"ElectionType": s.one_of(0, 1), "TopicPartitions": partitions})

    describe = lambda: _describe_topics(s, described)
    s.perform(16, create, create, delete, grow, elect, describe, describe, describe)


def _note(config):
    """Names a change that is known to have different results."""
    name, value, operation = config["Name"], config["Value"], config["ConfigOperation"]
    if (operation == APPEND and "" in map(str.strip, value.split(","))) or (operation >= APPEND and name in _UNSET_LISTS):
        return "odd list"
    if name == "log.retention.ms" and value in ("0", "-2"):
        return "retention"
    if name == "log.cleanup.policy" and value == "compact,compact":
        return "repeated element"
    return "not dynamic" if name in _NOT_DYNAMIC else ""


def _alter(s, resource, types, to=None):
    """Changes some of the keys in `types`, and describes them."""
    keys = s.some_of(types, s.one_of(1, 1, 2))
    operation = lambda key: s.one_of(SET, SET, SET, DELETE, *[APPEND, SUBTRACT] * (types[key] == 7))
    configs = [{"Name": key, "Value": s.rng.choice(_VALUES[types[key]]), "ConfigOperation": operation(key)} for key in keys]
    api = s.one_of("AlterConfigs", "IncrementalAlterConfigs", "IncrementalAlterConfigs")
    s.ask(api, {"Resources": [resource | {"Configs": configs}]}, to=to, note=next(filter(None, map(_note, configs)), ""))
    options = {"IncludeSynonyms": s.one_of(True, False), "IncludeDocumentation": s.one_of(True, False)}
    s.ask("DescribeConfigs", options | {"Resources": [resource | {"ConfigurationKeys": keys}]}, ["ResourceType"], to=Target("broker"))


def configs(s):
    kind = s.one_of(TOPIC, TOPIC, TOPIC, GROUP, GROUP, CLIENT_METRICS)
    resource = {"ResourceType": kind, "ResourceName": s.create_topic("topic", 1) if kind == TOPIC else s.name("resource")}
    described = s.need(s.send("DescribeConfigs", {"Resources": [resource | {"ConfigurationKeys": None}]}, versions=range(3, 100)))
    types = dict(sorted((config["Name"], config["ConfigType"]) for config in described["Results"][0]["Configs"]))
    types = {key: kind for key, kind in types.items() if not key.endswith("offload.enable")}
    listing = lambda: s.send("ListConfigResources", {"ResourceTypes": s.some_of([TOPIC, BROKER, CLIENT_METRICS, GROUP, 9])})
    s.perform(12, *[lambda: _alter(s, resource, types)] * 7, listing)
    s.ask("DescribeConfigs", {"Resources": [resource | {"ConfigurationKeys": None}], "IncludeSynonyms": True})
    for side in s.sides:
        side.ask("AlterConfigs", 2, {"Resources": [{"ResourceType": CLIENT_METRICS, "ResourceName": resource["ResourceName"]}]})


def broker_configs(s):
    resources = [{"ResourceType": BROKER, "ResourceName": name} for name in ("", "1")]
    try:
        s.perform(8, lambda: _alter(s, s.rng.choice(resources), _BROKER_CONFIGS, Target("broker")))
        for resource in resources:
            request = {"Resources": [resource | {"ConfigurationKeys": None}], "IncludeSynonyms": True}
            s.send("DescribeConfigs", request, to=Target("broker"))
        loggers = {"ResourceType": BROKER_LOGGER, "ResourceName": "1", "ConfigurationKeys": None}
        s.send("DescribeConfigs", {"Resources": [loggers]}, note="logger")
        s.send("ListConfigResources", {"ResourceTypes": [BROKER_LOGGER]}, note="logger")
    finally:
        # With eligible leader replicas, the default of `min.insync.replicas` cannot be removed.
        kept = [{"Name": "min.insync.replicas", "Value": str(min(2, len(s.sides[0].all_nodes)))}]
        for side in s.sides:
            side.succeed("AlterConfigs", 2, {"Resources": [resources[0] | {"Configs": kept}, resources[1]]})
        s.apply_metadata()


def quotas(s):
    user, client = {"EntityType": "user", "EntityName": s.name("user")}, {"EntityType": "client-id", "EntityName": s.name("app")}
    address = {"EntityType": "ip", "EntityName": "192.0.2.1"}
    entities = [user], [client], [user, client], [user, client | {"EntityName": None}], [address]
    keys = ["producer_byte_rate", "consumer_byte_rate", "request_percentage", "controller_mutation_rate", "connection_creation_rate"]

    def alter():
        operations = [{"Key": key, "Value": s.one_of(1e6, 2e6), "Remove": s.rng.random() < 0.2} for key in s.some_of(keys, 2)]
        # Kafka would resolve another name of an address, and a default quota would apply to the scenarios themselves.
        entity = s.one_of(*entities)
        s.ask(
            "AlterClientQuotas",
            {"Entries": [{"Entity": entity, "Ops": operations}]},
            ["EntityName"] if len(entity) == 1 else ["EntityType"],
        )

    def describe():
        component = lambda part: (
            {"EntityType": part["EntityType"]} | s.one_of({"Match": part["EntityName"]}, {"MatchType": s.one_of(1, 2), "Match": None})
        )
        s.ask(
            "DescribeClientQuotas", {"Components": [component(part) for part in s.one_of(*entities)], "Strict": s.one_of(True, False)}
        )

    try:
        s.perform(14, alter, describe)
    finally:
        for side in s.sides:
            entries = side.ask("DescribeClientQuotas", 1, {})["Entries"]
            removals = [entry | {"Ops": [{"Key": value["Key"], "Remove": True} for value in entry["Values"]]} for entry in entries]
            side.ask("AlterClientQuotas", 1, {"Entries": removals})
        s.apply_metadata()


def cluster(s):
    levels = {
        feature["Name"]: feature["MaxVersionLevel"] for feature in s.on_each("ApiVersions", 4, _SOFTWARE)[0]["FinalizedFeatures"]
    }
    levels = dict(sorted(levels.items()))
    # With several voters, the answer of Apache Kafka depends on the time since the election (docs/dev/differences.md).
    if len(s.sides[0].all_nodes) == 1:
        levels["kraft.version"] = 0

    def update(change, versions, is_checked_only):
        updates = [
            {"Feature": name, "MaxVersionLevel": levels[name] + change, "UpgradeType": s.one_of(1, 2, 3)}
            for name in s.some_of(levels, 2)
        ]
        request = _TIMEOUT | {"FeatureUpdates": updates, "ValidateOnly": is_checked_only}
        s.ask("UpdateFeatures", request, ["ValidateOnly"] if is_checked_only else ["MaxVersionLevel"], versions=versions)

    validate = lambda: update(s.one_of(-1, 0, 1), range(1, 100), True)
    describe = lambda: s.ask("DescribeCluster", {"EndpointType": s.one_of(1, 2), "IncludeClusterAuthorizedOperations": True})
    versions = lambda: s.ask(
        "ApiVersions",
        _SOFTWARE | s.one_of({}, {"ClusterId": "<cluster id>", "NodeId": 1}),
        to=Target(s.one_of("broker", "controller")),
    )
    quorum = lambda: s.ask("DescribeQuorum", {"Topics": [{"TopicName": "__cluster_metadata", "Partitions": [{}]}]})
    s.perform(16, validate, validate, lambda: update(0, range(100), False), describe, versions, quorum)


_SOFTWARE = {"ClientSoftwareName": "suite", "ClientSoftwareVersion": "1.0"}


def internal_topics_deleted(s):
    """Must be the last scenario of a cluster."""
    described = {"Topics": [{"Name": name} for name in INTERNAL_TOPICS], "AllowAutoTopicCreation": False}
    group, topic = s.name("group"), s.create_topic("topic")
    commit = {"GroupId": group, "Topics": [{"Name": topic, "Partitions": [{"CommittedOffset": 7}]}]}
    s.send("OffsetCommit", commit, versions=[8])
    s.send("DeleteTopics", _TIMEOUT | {"TopicNames": INTERNAL_TOPICS}, versions=[5])
    s.send("Metadata", described, versions=[12])
    s.send("Metadata", {"Topics": None}, versions=[12])
    s.send("OffsetCommit", commit, versions=[8])
    s.send("ListGroups", {})
    s.send("DescribeTransactions", {"TransactionalIds": [group]})
    for side in s.sides:
        side.load_coordinators()
    s.apply_metadata()
    s.send("OffsetFetch", {"GroupId": group, "Topics": None}, versions=[7])
    s.send("Metadata", described, versions=[12])
