"""Member of a classic group that joins, commits and leaves when a test says so."""

import functools
import struct

from compared_broker import Connection, schemas
from waiting import until

# The longest session that brokers allow, so that a member without heartbeats stays in its group.
SESSION_MS = 1_800_000
_schemas = functools.cache(schemas)


def connect(address):
    """Opens a connection to `HOST:PORT`, or to the first of a list."""
    host, port = address.split(",")[0].rsplit(":", 1)
    return Connection((host, int(port)), _schemas(), timeout=600)


def coordinator(bootstrap, key, kind=0):
    """Opens a connection to the coordinator of a group, or with `kind` 1 of a transactional id."""
    connection = connect(bootstrap)

    def find():
        found = connection.ask("FindCoordinator", 2, {"Key": key, "KeyType": kind})
        return found["ErrorCode"] == 0 and f"{found['Host']}:{found['Port']}"

    address = until(f"{key} has a coordinator", find)
    connection.close()
    return connect(address)


class ScriptedMember:
    """As the leader of its group, it assigns all partitions to itself."""

    def __init__(self, bootstrap, group, topic, client="app", partitions=1):
        self.connection = coordinator(bootstrap, group)
        self._topic, self._client, self._partitions = topic, client, range(partitions)
        self._identity = {"GroupId": group, "MemberId": ""}

    def _ask(self, name, version, **fields):
        self.connection.send(name, version, self._identity | fields, self._client)
        return self.connection.receive()

    def join(self):
        """Takes part in a rebalance, and returns when it is over."""
        topics = struct.pack(">hih", 0, 1, len(self._topic)) + self._topic.encode()
        protocols = [{"Name": "range", "Metadata": topics + struct.pack(">i", -1)}]
        timeouts = {"SessionTimeoutMs": SESSION_MS, "RebalanceTimeoutMs": SESSION_MS}

        def attempt():
            answer = self._ask("JoinGroup", 3, ProtocolType="consumer", Protocols=protocols, **timeouts)
            return answer["ErrorCode"] == 0 and answer

        joined = until("the member has joined", attempt)
        generation = joined["GenerationId"]
        self._identity |= {"MemberId": joined["MemberId"], "GenerationId": generation, "GenerationIdOrMemberEpoch": generation}
        count = len(self._partitions)
        assignment = topics + struct.pack(f">{count + 2}i", count, *self._partitions, -1)
        nothing = struct.pack(">hii", 0, 0, -1)
        shares = {member["MemberId"]: nothing for member in joined["Members"]} | {joined["MemberId"]: assignment}
        self._ask("SyncGroup", 2, Assignments=[{"MemberId": member, "Assignment": share} for member, share in shares.items()])
        return self

    def heartbeat(self):
        """Joins again if the group is rebalancing."""
        if self._ask("Heartbeat", 2)["ErrorCode"]:
            self.join()

    def commit(self, offset, only=None):
        """Commits the same offset in all partitions, or only in these."""
        partitions = [{"PartitionIndex": index, "CommittedOffset": offset} for index in only or self._partitions]
        self._ask("OffsetCommit", 6, Topics=[{"Name": self._topic, "Partitions": partitions}])
        return self

    def leave(self):
        self._ask("LeaveGroup", 2)
        self.connection.close()
