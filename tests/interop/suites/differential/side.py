"""One of the two compared clusters, with aliases for the values that it chooses itself.

An alias is a text in angle brackets, such as `<producer 3>`. Responses contain aliases in place of ids, ports and times, so
they are equal on both sides. Requests may use the aliases of earlier responses.
"""

import collections
import dataclasses
import itertools
import re
import time
import uuid

import batches
from compared_broker import NOT_READY, Connection, error_codes
from waiting import until

# Time of the records that the scenarios write. All later times come from the clock of a cluster.
RECORD_TIME = int(1000 * (time.time() - 3600))
_CLOCK_TIME = RECORD_TIME + 1_800_000
# Numbers and UUIDs that the scenarios invent. No cluster chooses them.
INVENTED_NUMBER, _INVENTED_UUIDS = 1 << 40, 1 << 32
# Fields with a number that the cluster counts up, each with the lowest number that is not a special value.
_COUNTED = {
    "ProducerId": ("producer", 0), "OngoingTxnProducerId": ("producer", 0), "SessionId": ("session", 1),
    "BrokerEpoch": ("broker epoch", 0), "ProducerIdStart": ("block", 0),
}  # fmt: skip
# Fields whose values say nothing about behaviour, unless they are null or negative.
_OPAQUE = {"Documentation", "StatusDetail", "TotalBytes", "UsableBytes", "FinalizedFeaturesEpoch", "ClientHost"}
_QUORUM_PROGRESS = {"HighWatermark", "LogEndOffset", "LeaderEpoch", "EndOffset", "LastStableOffset", "Epoch"}
_QUORUM_APIS = {"DescribeQuorum", "Vote", "BeginQuorumEpoch", "EndQuorumEpoch", "FetchSnapshot", "UpdateRaftVoter"}
_GENERATED_MEMBER = re.compile(r"(.*)-[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|[\w-]{22}", re.DOTALL)
_BARRIER = [{"EntityType": "user", "EntityName": "barrier"}]


class UnknownAlias(Exception):
    """A request uses an alias that only the other cluster has."""


@dataclasses.dataclass(frozen=True)
class Target:
    """A listener of a node: `broker`, `controller` or `sasl`."""

    listener: str
    node: int | str = 1


class Side:
    """`ports` has the port of each target, with the nodes by id."""

    def __init__(self, ports, schemas):
        self._ports, self._schemas = {}, schemas
        self.all_nodes = sorted({target.node for target in ports})
        # The nodes that are running.
        self.nodes = list(self.all_nodes)
        self._connections, self._barriers = {}, itertools.count(1)
        self._values, self._aliases, self._counts = {}, {}, collections.Counter()
        for target, port in ports.items():
            self.add_port(target, port)
        self._define("cluster", self.ask("Metadata", 12, {})["ClusterId"], "<cluster id>")

    def add_port(self, target, port):
        """Adds the port of a target, or without one the port at which nothing listens."""
        self._ports[target] = port
        self._define("port", port, f"<port of {target.listener} {target.node}>" if target else "<unused port>")

    def add_log_dir(self, node, path):
        self._define("path", str(path), f"<log dir of {node}>")

    @property
    def has_sasl(self):
        return Target("sasl") in self._ports

    def close(self):
        for connection in self._connections.values():
            connection.close()

    def _with_node_id(self, target):
        """Resolves the nodes `active` and `standby` to a controller with this role."""
        if target.node in ("active", "standby"):
            leader = self.quorum()["LeaderId"] if len(self.nodes) > 1 else self.nodes[0]
            return Target(target.listener, next(each for each in self.nodes if (each == leader) == (target.node == "active")))
        return target

    def connection(self, target):
        """Returns the connection to a target, which stays open for the next requests."""
        target = self._with_node_id(target)
        if target not in self._connections:
            self._connections[target] = Connection(("127.0.0.1", self._ports[target]), self._schemas, timeout=30)
        return self._connections[target]

    def detach(self, target):
        """Returns the connection to a target. The next requests get another one."""
        return self._connections.pop(target)

    def stopped(self, node):
        """Forgets a node. Another one may be the active controller now."""
        self.nodes.remove(node)
        self.close()
        self._connections.clear()

    def ask(self, name, version, fields, node=1):
        """Sends a request that is not compared to a broker, and returns its response without aliases."""
        return self.connection(Target("broker", node)).ask(name, version, self.resolve(fields))

    def repeat(self, name, version, fields, is_met, seconds=20, node=1):
        """Repeats a request until its response meets a condition, and returns that response."""
        answers = []
        met = lambda: answers.append(self.ask(name, version, fields, node)) or (answers[-1] and is_met(answers[-1]))
        until(f"{name} has the expected response", met, seconds, lambda: answers[-1], poll=0.002)
        return answers[-1]

    def succeed(self, name, version, fields):
        """Repeats a request until it has no error."""
        return self.repeat(name, version, fields, lambda answer: error_codes(answer) == {0}, 90)

    def load_coordinators(self):
        """Waits until all coordinators are loaded and producer ids are available."""
        is_ready = lambda answer: not error_codes(answer) & NOT_READY
        names = [f"name-{number}" for number in range(8)]
        for kind, key in enumerate(("group", "txn", "group:AAAAAAAAAAAAAAAAAAAATQ:0")):
            self.succeed("FindCoordinator", 6, {"KeyType": kind, "CoordinatorKeys": [key]})
        self.repeat("DescribeGroups", 5, {"Groups": names}, is_ready, 90)
        self.repeat("DescribeTransactions", 0, {"TransactionalIds": names}, is_ready, 90)
        for name in names:
            state = {"GroupId": name, "Topics": [{"TopicId": uuid.UUID(int=77), "Partitions": [{}]}]}
            self.repeat("ReadShareGroupStateSummary", 0, state, is_ready, 90)
        self.succeed("InitProducerId", 4, {"TransactionalId": None})

    def quorum(self):
        """The state of the metadata quorum."""
        request = {"Topics": [{"TopicName": "__cluster_metadata", "Partitions": [{}]}]}
        state = self.succeed("DescribeQuorum", 2, request)["Topics"][0]["Partitions"][0]
        self._values["<quorum epoch>"] = state["LeaderEpoch"]
        return state

    def apply_metadata(self):
        """Waits until all brokers have applied the earlier changes of the metadata. Returns the topics by name."""
        # A broker shows a change before all its parts have handled it, but handles the next change only afterwards.
        for _ in range(2):
            value = 1e9 + next(self._barriers)
            entry = {"Entity": _BARRIER, "Ops": [{"Key": "producer_byte_rate", "Value": value}]}
            self.succeed("AlterClientQuotas", 1, {"Entries": [entry]})
            describe = {"Components": [{"EntityType": "user", "Match": "barrier"}]}
            for node in self.nodes:
                is_applied = lambda answer: any(entry["Values"][0]["Value"] == value for entry in answer["Entries"])
                self.repeat("DescribeClientQuotas", 1, describe, is_applied, 60, node)
        topics = self.ask("Metadata", 12, {"Topics": None})["Topics"]
        for topic in topics:
            self._alias("uuid", topic["TopicId"], f"id of {topic['Name']}")
        return {topic["Name"]: topic for topic in topics}

    def _define(self, kind, value, alias):
        self._aliases[kind, value], self._values[alias] = alias, value

    def _alias(self, kind, value, label):
        """Returns the alias of a value. Values with the same label are numbered in the order in which they appear."""
        if (kind, value) not in self._aliases:
            self._counts[label] += 1
            self._define(kind, value, f"<{label} {self._counts[label]}>")
        return self._aliases[kind, value]

    def forget_counts(self):
        """Numbers new values from 1 again, so that a difference in one scenario does not shift the aliases of the next."""
        for label in {label for label, _ in _COUNTED.values()} | {"member", "Hmac", "TokenId"}:
            self._counts.pop(label, None)
            self._aliases = {(kind, value): alias for (kind, value), alias in self._aliases.items() if kind != label}

    def resolve(self, value):
        """Returns the fields of a request with this cluster's values in place of aliases."""
        if isinstance(value, dict):
            return {field: self.resolve(inner) for field, inner in value.items()}
        if isinstance(value, list):
            return [self.resolve(inner) for inner in value]
        if isinstance(value, batches.Batch):
            return dataclasses.replace(value, producer=self.resolve(value.producer)).encode()
        if isinstance(value, str) and value.startswith("<"):
            if value not in self._values:
                raise UnknownAlias(value)
            return self._values[value]
        return value

    def with_aliases(self, api, target, response):
        """Returns a response with aliases, and without error messages."""
        of_quorum = api in _QUORUM_APIS or (api == "Fetch" and target.listener == "controller")

        def convert(name, value):
            if name == "CurrentVoters" and isinstance(value, dict) and value["ReplicaId"] not in self.nodes:
                # The progress of a stopped voter depends on which node was the leader when it stopped.
                return {"ReplicaId": value["ReplicaId"]}
            if isinstance(value, dict):
                return {field: convert(field, inner) for field, inner in value.items() if not field.endswith("ErrorMessage")}
            if isinstance(value, list):
                return [convert(name, inner) for inner in value]
            if value is None:
                return None
            if name == "Records":
                return bool(value) if of_quorum else convert("Batches", batches.read(value))
            if of_quorum and name in _QUORUM_PROGRESS and value > 0:
                return "<progress>"
            # A broker names any broker as the controller, and any node may have won the election.
            if (name == "ControllerId" or (of_quorum and name == "LeaderId" and len(self.all_nodes) > 1)) and value >= 0:
                return "<a node>"
            return self._scalar(name, value)

        return convert("", response)

    def _scalar(self, name, value):
        if isinstance(value, uuid.UUID):
            return value if value.int < _INVENTED_UUIDS else self._aliases.get(("uuid", value), "<another id>")
        if name in _COUNTED:
            label, lowest = _COUNTED[name]
            return self._alias(label, value, label) if lowest <= value < INVENTED_NUMBER else value
        if name in ("MemberId", "Leader") and isinstance(value, str) and (found := _GENERATED_MEMBER.fullmatch(value)):
            return self._alias("member", value, f"member {found[1]}" if found[1] else "member")
        if name in ("Hmac", "TokenId") and value:
            return self._alias(name, value, name)
        if name in _OPAQUE and value != -1 and value != "":
            return f"<{name}>"
        if isinstance(value, int) and re.search("Time(stamp)?(Ms)?$", name) and _CLOCK_TIME < value < 2 * _CLOCK_TIME:
            # Scenarios take far less than a day, and lifetimes are whole days.
            return f"<now and {round((value / 1000 - time.time()) / 86_400)} days>"
        if name == "Host" and value in ("localhost", "127.0.0.1"):
            return "localhost"
        kind = {"Port": "port", "LogDir": "path", "ClusterId": "cluster"}.get(name)
        return self._aliases.get((kind, value), value)
