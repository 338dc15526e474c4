"""Runs one scenario: sends its requests to both clusters, each possibly after a mutated copy, and compares the responses.

A scenario is a function that acts like a client. It gets the responses of Apache Kafka, with aliases. All its names start with a
prefix of its own, so a difference in one scenario cannot cause differences in the next.
"""

import collections
import dataclasses
import functools
import random
import re
import select
import time

from compared_broker import error_codes
from waiting import WaitTimeout

from differential.comparison import differences
from differential.mutations import mutate
from differential.side import Target, UnknownAlias

# APIs that change the metadata, which brokers apply later.
_CHANGES_METADATA = re.compile(
    "(Create|Delete)(Topics|Partitions|Acls)|.*Alter(Configs|ClientQuotas|User.*|Partition.*)|(Create|Renew|Expire)Delegation.*|"
    "ElectLeaders|UpdateFeatures|.*Registration|BrokerHeartbeat|Unregister.*|AssignReplicasToDirs|Envelope"
)
_ONLY_READS = re.compile(".*Describe.*|List.*|Metadata|ApiVersions|FindCoordinator|OffsetFetch|OffsetForLeaderEpoch|.*Summary")
# Requests that can append a record with the time of the broker's clock.
_READS_THE_CLOCK = {"Produce", "WriteTxnMarkers", "EndTxn", "InitProducerId"}
_OTHER_SCENARIO = re.compile(r"\bs\d+-")
# Requests that wait for other members of their group.
_MAY_WAIT = {"JoinGroup", "SyncGroup"}
CLOSED, WAITS = {"Connection": "closed"}, {"Connection": "waits"}
UNKNOWN_SERVER_ERROR, UNKNOWN_TOPIC_OR_PARTITION = -1, 3


class Ended(Exception):
    """The scenario cannot go on, because a mutation took effect or the clusters are in different states."""


@dataclasses.dataclass
class Request:
    """A request as both clusters get it."""

    api: str
    version: int
    target: Target
    fields: dict
    mutation: str = ""


@dataclasses.dataclass
class Difference:
    """A field in which the responses to a request differ."""

    request: Request
    path: str
    theirs: object
    ours: object
    # The scenario, and its last requests with both responses.
    history: list

    def __str__(self):
        request = self.request
        where = f"{request.api} v{request.version} to {request.target.listener} ({request.mutation})"
        return f"{where} {self.path}: {_short(self.theirs)} but {_short(self.ours)}"


def _short(value):
    is_nested = isinstance(value, dict) or isinstance(value, list) and any(isinstance(item, dict) for item in value)
    return type(value).__name__ if is_nested and value else repr(value)[:60]


@dataclasses.dataclass
class Results:
    """The outcome of all scenarios."""

    # Number of requests by listener, API and version.
    sent: collections.Counter = dataclasses.field(default_factory=collections.Counter)
    # Error codes that Apache Kafka returned for each API.
    codes: dict = dataclasses.field(default_factory=functools.partial(collections.defaultdict, set))
    # Scenarios that have sent requests, by listener and API.
    senders: dict = dataclasses.field(default_factory=functools.partial(collections.defaultdict, set))
    differences: list = dataclasses.field(default_factory=list)
    # The history of each scenario, as in a difference.
    histories: list = dataclasses.field(default_factory=list)
    mutated: int = 0

    def add(self, other):
        """Adds the outcome of another seed."""
        self.sent += other.sent
        self.differences += other.differences
        self.histories += other.histories
        self.mutated += other.mutated
        for api, codes in other.codes.items():
            self.codes[api] |= codes


class Scenario:
    """`sides` are Apache Kafka and `kr dev`. `served` has the range of versions for each listener and API."""

    def __init__(self, number, seed, sides, schemas, served, results):
        self.prefix, self.rng = f"s{number}-", random.Random(f"{seed} {number}")
        self.sides, self._schemas, self._served, self._results = sides, schemas, served, results
        self.unknown, self.invalid = f"{self.prefix}unknown", f"{self.prefix}not valid!"
        self.nodes, self._seed = sides[0].nodes, seed
        self._names, self._history, self._waiting = [self.unknown], [], []
        self._topics, self._count, self._ends = {}, 0, False
        # True to use the versions that were sent least. Otherwise the requests do not depend on earlier scenarios.
        self.prefers_unsent = False

    def run(self, function):
        """Runs a scenario, and removes the topics that it leaves behind."""
        self._history.append(f"seed {self._seed}, scenario {self.prefix}{function.__name__}")
        self._results.histories.append(self._history)
        for side in self.sides:
            side.forget_counts()
        try:
            function(self)
        except (Ended, UnknownAlias):
            pass
        except WaitTimeout as failure:
            self._record(Request("Scenario", 0, Target("broker"), {}, function.__name__), [("wait", "ends", str(failure))])
        for request, *_ in self._history[1:]:
            self._results.senders[request.target.listener, request.api].add(function)
        for _, connections in self._waiting:
            for connection in connections:
                connection.close()
        for side in self.sides:
            side.ask("DeleteGroups", 2, {"GroupsNames": [""]})
            topics = [topic["Name"] for topic in side.ask("Metadata", 12, {"Topics": None})["Topics"]]
            if own := [name for name in topics if _OTHER_SCENARIO.match(name)]:
                side.ask("DeleteTopics", 5, {"TopicNames": own, "TimeoutMs": 30_000})

    def name(self, suffix):
        """Returns a name that only this scenario uses. Mutations may put it into other fields."""
        self._names.append(self.prefix + suffix)
        return self._names[-1]

    def other(self):
        """Returns one of the names of the scenario."""
        return self.rng.choice(self._names)

    def one_of(self, *values):
        """Returns one of the values."""
        return self.rng.choice(values)

    def some_of(self, values, most=3):
        """Returns at least one of the values."""
        return self.rng.sample(list(values), self.rng.randint(1, min(most, len(values))))

    def perform(self, count, *steps):
        """Calls `count` random ones of the functions."""
        for _ in range(count):
            self.rng.choice(steps)()

    def topic(self, name):
        """Returns the fields that name a topic in the different requests and versions."""
        found = self._topics.get(name)
        return {"Name": name, "Topic": name, "TopicName": name} | ({"TopicId": found["TopicId"]} if found else {})

    def partitions(self, name):
        """Returns the partitions of a topic as Metadata describes them."""
        return sorted(self._topics.get(name, {}).get("Partitions", []), key=lambda partition: partition["PartitionIndex"])

    def create_topic(self, suffix, partitions=2, configs=None, replicas=None):
        """Creates a topic whose leader is the first broker, and returns its name."""
        name = self.name(suffix)
        assignments = [{"PartitionIndex": at, "BrokerIds": replicas or self.nodes} for at in range(partitions)]
        configs = [{"Name": key, "Value": value} for key, value in (configs or {}).items()]
        topic = {"Name": name, "NumPartitions": -1, "ReplicationFactor": -1, "Assignments": assignments, "Configs": configs}
        self.need(self.send("CreateTopics", {"Topics": [topic], "timeoutMs": 30_000}))
        return name

    @staticmethod
    def need(response):
        """Returns a response without errors. Otherwise ends the scenario."""
        if not succeeded(response):
            raise Ended
        return response

    def on_each(self, api, version, fields):
        """Sends a request that is not compared, and returns both responses."""
        return [side.ask(api, version, fields) for side in self.sides]

    def reconnect(self, target):
        """Closes the connections to a target."""
        for side in self.sides:
            side.connection(target)
            side.detach(target).close()

    def encode(self, api, version, fields):
        """Returns the header and body of a request."""
        return self._schemas.encode(self._schemas.key(api), version, fields, "client")

    def ask(self, api, fields, fixed=(), instead=False, **options):
        """Like `send`, but often sends a mutated copy first, or sometimes `instead`. The fields in `fixed` are not mutated."""
        request = self._request(api, fields, **options)
        if not request.mutation and self.rng.random() < (0.3 if instead else 0.6):
            places = self._schemas.places(self._schemas.key(api), request.version, fields)
            if mutation := mutate(self.rng, api, places, fields, self, {*fixed}):
                self._results.mutated += 1
                response = self._exchange(dataclasses.replace(request, fields=mutation[0], mutation=mutation[1]))
                if instead:
                    return response
        return self._exchange(request)

    def send(self, api, fields, **options):
        """Sends a request to both clusters and returns the response of Apache Kafka.

        Unless `versions` and `to` restrict them, the listener and the version are random. A `note` appears in differences in
        place of a mutation.
        """
        return self._exchange(self._request(api, fields, **options))

    def _request(self, api, fields, versions=range(100), to=None, note=""):
        controller = Target("controller", "active" if self.rng.random() < 0.9 or len(self.nodes) == 1 else "standby")
        targets = [to] if to else [Target("broker"), controller]
        served = lambda target: self._served.get(("broker" if target.listener == "sasl" else target.listener, api), ())
        choices = [(target, version) for target in targets for version in served(target) if version in versions]
        if not choices:
            raise Ended
        self.rng.shuffle(choices)
        target, version = choices[0]
        if self.prefers_unsent:
            target, version = min(choices, key=lambda choice: self._results.sent[choice[0].listener, api, choice[1]])
        return Request(api, version, target, fields, note)

    def _exchange(self, request):
        self._results.sent[request.target.listener, request.api, request.version] += 1
        self._count += 1
        responses = self._responses(request)
        if _ONLY_READS.fullmatch(request.api) and any(differences(*responses)):
            # Followers and coordinators may still be working on an earlier request.
            self.apply_metadata()
            responses = self._responses(request)
        return self._compare(request, responses)

    def _responses(self, request):
        api, target = request.api, request.target
        resolved = [side.resolve(request.fields) for side in self.sides]
        connections = [side.connection(target) for side in self.sides]
        if api in _READS_THE_CLOCK:
            # If two records shared a millisecond on one side only, the highest timestamp would have different offsets.
            time.sleep(0.001)
        for connection, fields in zip(connections, resolved):
            # The id of a new member starts with the client id, and so gets the same alias on both sides.
            connection.send(api, request.version, fields, f"{self.prefix}{self._count:03}" if api == "JoinGroup" else "client")
        if api == "Produce" and request.fields["Acks"] == 0:
            return [_is_open(connection) for connection in connections]
        if api in _MAY_WAIT and not select.select([each.socket for each in connections], [], [], 0.15)[0]:
            self._waiting.append((request, [side.detach(target) for side in self.sides]))
            return [WAITS, WAITS]
        responses = [connection.receive() for connection in connections]
        self._settle(request, responses)
        return self._comparable(request, responses)

    def _comparable(self, request, responses):
        own = zip(self.sides, map(self._without_others, responses))
        return [side.with_aliases(request.api, request.target, response) or CLOSED for side, response in own]

    def _without_others(self, value):
        """Removes the groups, transactions and other items of earlier scenarios from a listing."""
        if isinstance(value, dict):
            return {field: self._without_others(inner) for field, inner in value.items()}
        if not isinstance(value, list):
            return value
        is_foreign = lambda text: isinstance(text, str) and (found := _OTHER_SCENARIO.search(text)) and found[0] != self.prefix
        kept = (item for item in value if not (isinstance(item, dict) and any(map(is_foreign, item.values()))))
        return [self._without_others(item) for item in kept]

    def finished_waiting(self):
        """Compares the responses of the requests that have stopped waiting. Returns each request with its response."""
        finished = []
        for entry in list(self._waiting):
            request, connections = entry
            if select.select([each.socket for each in connections], [], [], 0.05)[0]:
                self._waiting.remove(entry)
                responses = [connection.receive() for connection in connections]
                for connection in connections:
                    connection.close()
                finished.append((request, self._compare(request, self._comparable(request, responses))))
        return finished

    def _settle(self, request, responses):
        """Waits for the effects that follow a response."""
        api, fields = request.api, request.fields
        if api == "Metadata" and (request.version < 4 or fields.get("AllowAutoTopicCreation", True)) and all(responses):
            missing = [topic for topic in responses[0]["Topics"] if topic["ErrorCode"] == UNKNOWN_TOPIC_OR_PARTITION]
            if missing:
                asked = {"Topics": missing, "AllowAutoTopicCreation": False}
                for side in self.sides:
                    side.repeat("Metadata", 9, asked, lambda answer: UNKNOWN_TOPIC_OR_PARTITION not in error_codes(answer))
                self.apply_metadata()
                self._end_if_placed_at_random()
        if _CHANGES_METADATA.fullmatch(api):
            self._settle_metadata(request, [error_codes(response) or {0} for response in responses])
        if api == "LeaveGroup":
            # If a member id was handed out but not used, a timer of 0 ms ends the rebalance after the last member has left.
            is_settled = lambda answer: all(each["Members"] or each["GroupState"] != "PreparingRebalance" for each in answer["Groups"])
            for side in self.sides:
                side.repeat("DescribeGroups", 5, {"Groups": [fields["GroupId"]]}, is_settled)
        if api in ("EndTxn", "InitProducerId") and fields["TransactionalId"]:
            is_done = lambda answer: not answer["TransactionStates"][0]["TransactionState"].startswith("Prepare")
            for side in self.sides:
                side.repeat("DescribeTransactions", 0, {"TransactionalIds": [fields["TransactionalId"]]}, is_done)

    def _settle_metadata(self, request, codes):
        if UNKNOWN_SERVER_ERROR in codes[0]:
            # The controller of Apache Kafka resigns after an unexpected exception, and forgets the sessions of brokers.
            self._ends = True
        elif not any(0 in each for each in codes):
            return
        self.apply_metadata()
        if request.api in ("CreateTopics", "CreatePartitions") and not all(
            each.get("Assignments") for each in request.fields["Topics"]
        ):
            self._end_if_placed_at_random()

    def _end_if_placed_at_random(self):
        if len(self.sides[0].ask("DescribeCluster", 2, {"IncludeFencedBrokers": True})["Brokers"]) > 1:
            self._ends = True

    def apply_metadata(self):
        """Waits until all brokers have applied the metadata, and learns the ids of new topics."""
        topics = [side.apply_metadata() for side in self.sides]
        self._topics = self.sides[0].with_aliases("Metadata", Target("broker"), topics[0])

    def _compare(self, request, responses):
        theirs, ours = responses
        self._results.codes[request.api] |= error_codes(theirs) or {0}
        self._history.append((request, theirs, ours))
        found = list(differences(theirs, ours))
        if CLOSED in responses and found:
            found = [("Connection", *("closed" if each == CLOSED else sorted(error_codes(each)) for each in responses))]
        # Other fields follow from the errors.
        self._record(request, [each for each in found if each[0].endswith("ErrorCode")] or found)
        has_diverged = found and not _ONLY_READS.fullmatch(request.api) and _has_diverged(request, responses, found)
        if self._ends or has_diverged or _differs_later(request):
            raise Ended
        return theirs

    def _record(self, request, found):
        self._results.differences += [Difference(request, *each, list(self._history)) for each in found]


def _differs_later(request):
    """Returns true for a mutation that the manual lists because it changes the responses to later requests."""
    if request.api == "Produce":
        return bool(request.fields.get("TransactionalId")) and request.mutation.endswith("{'sequence': -1}")
    return re.fullmatch("SubscribedTopicRegex=(?!empty).*", request.mutation) is not None


def _has_diverged(request, responses, found):
    """Returns true if a request with differences may have left the clusters in different states."""
    if any(path in ("SessionId", "Connection") or (path.endswith("ErrorCode") and 0 in codes) for path, *codes in found):
        return True
    if request.api.startswith("Share") or request.api == "ConsumerGroupHeartbeat":
        return True
    if request.api == "StreamsGroupHeartbeat" and responses[0]["MemberEpoch"] != request.fields.get("MemberEpoch"):
        return True
    return any(map(succeeded, responses)) and (bool(request.mutation) or not all(map(succeeded, responses)))


def succeeded(response):
    """Returns true if there is a response and it has no error."""
    return response not in (CLOSED, WAITS) and error_codes(response) <= {0}


def _is_open(connection):
    """Finds out whether a request without a response has made the broker close the connection."""
    try:
        return connection.ask("ApiVersions", 0, {}) and {"Connection": "open"} or CLOSED
    except BrokenPipeError:
        connection.receive()
        return CLOSED
