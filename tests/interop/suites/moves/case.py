"""The random topics, standing throttles and plans of one scenario, and the checks at its end."""

import contextlib
import itertools
import json
import pathlib
import tempfile
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from random import Random
from typing import Protocol

from batches import Batch
from waiting import until

from .client import Client
from .model import BROKERS, TOPIC, Partition, Placement, random_placement, random_target, random_throttles
from .relay import Faults, Relay
from .run import Run
from .traffic import Traffic
from .watcher import Watcher

BATCH_BYTES = 16 << 10
# Copying this takes half a minute at the slow rate. A scenario trims it when the move should end.
BALLAST_BYTES = 1 << 20
NO_FAULTS = Faults()

_numbers = itertools.count()


class Nodes(Protocol):
    def kill(self, node: int) -> None: ...

    def restart(self, node: int) -> None: ...


class Case:
    """Has two plans that share a topic, but no partition. The partition `large` of the first one has the ballast."""

    def __init__(self, nodes: Nodes, client: Client, producer: Client, seed: str, home: pathlib.Path) -> None:
        self._nodes = nodes
        self.client = client
        self.random = Random(seed)
        self._home = home
        self._machine = home

        number = next(_numbers)
        self.topics = [f"case{number}-{role}" for role in ("first", "shared", "second", "unrelated")]
        first, shared, second, _ = self.topics
        self.initial = random_placement(self.random, self.topics)
        self.standing = random_throttles(self.random, self.topics)
        self.plan = self._random_plan(Partition(first, 0), Partition(first, 1), Partition(shared, 0))
        self.other_plan = self._random_plan(Partition(second, 0), Partition(shared, 1))
        self.large = self.random.choice(list(self.plan))
        self._ballast_end = 0

        self.watcher = Watcher(client)
        self.traffic = Traffic(producer, self.plan | self.other_plan)
        self.transcript: list[str | Run] = [f"placement: {self.initial}", f"throttles: {self.standing}", f"large: {self.large}"]
        self._runs: list[Run] = []
        self._throttled_runs: list[Run] = []

    def build(self) -> None:
        self.client.create_topics(self.initial)
        batch = Batch(int(time.time() * 1000), (bytes(BATCH_BYTES),)).encode()
        for _ in range(BALLAST_BYTES // BATCH_BYTES):
            self._ballast_end = self.client.produce(self.large, batch) + 1
        self.traffic.write()

        self.client.set_configs(self.standing)
        self.expect_standing_throttles()

    def close(self) -> None:
        for run in self._runs:
            run.close()
        self.client.wait_for_brokers()
        self.client.set_configs(dict.fromkeys(self.client.throttles(self.topics)))
        self.trim_ballast()
        self.wait_for_moves_to_end()
        self.client.delete_topics(self.topics)

    def start(self, *command: str, faults: Faults = NO_FAULTS) -> Run:
        relay = Relay(self.client.bootstrap, self.watcher, faults)
        run = Run([*command, "--yes"], relay, self._machine / f"run-{len(self._runs)}.out")
        self._runs.append(run)
        self.transcript += [f"$ kr {' '.join(command)} {'' if faults == NO_FAULTS else faults}", run]
        return run

    def start_plan(self, plan: Placement, rate: int | None, faults: Faults = NO_FAULTS, *, waves: Sequence[int] = (0, 1, 2)) -> Run:
        command = ["reassign", "run", self.write_plan(plan), "--interval", "100ms"]
        if wave := self.random.choice(waves):
            command += ["--wave", str(wave)]

        if rate is None:
            # The moves that are running keep their throttle.
            self.watcher.forget(plan.keys() - self.client.moves().keys())
            return self.start(*command, faults=faults)

        self.watcher.limit(plan, rate)
        run = self.start(*command, "--throttle", str(rate), faults=faults)
        self._throttled_runs.append(run)
        return run

    def write_plan(self, plan: Placement) -> str:
        moves = [{"topic": topic, "partition": number, "replicas": replicas} for (topic, number), replicas in plan.items()]
        path = self._home / f"plan-{len(self._runs)}.json"
        path.write_text(json.dumps({"version": 1, "partitions": moves}))
        self.transcript.append(f"{path.name}: {moves}")
        return str(path)

    def last_run_id(self) -> str:
        """Returns the id of the latest reassignment in the journal of this machine."""
        lines = (self._machine / ".local/state/kr/journal.jsonl").read_text().split("\n")
        entries = [json.loads(line) for line in lines if line]
        return str([entry["id"] for entry in entries if entry.get("action", "").startswith(("reassign", "elect"))][-1])

    @contextlib.contextmanager
    def on_second_machine(self) -> Iterator[None]:
        self.transcript.append("on a second machine")
        self._machine = self._home / "second"
        self._machine.mkdir()
        yield
        self.transcript.append("back on the first machine")
        self._machine = self._home

    @contextlib.contextmanager
    def without_broker(self, broker: int) -> Iterator[None]:
        """Keeps a broker dead during the block, in which only `kr` may use the cluster."""
        with self.watcher.paused(), self.traffic.paused():
            self.transcript.append(f"kill broker {broker}")
            self._nodes.kill(broker)
            try:
                # A broker cannot register again before its session has expired.
                until("the broker is fenced", lambda: len(self.client.running_brokers()) < len(BROKERS), 120)
                yield
            finally:
                self.transcript.append(f"restart broker {broker}")
                self._nodes.restart(broker)
                self.client.connect()

    def remove_standing_lists(self) -> None:
        lists = [config for config in self.standing if config[0].kind == TOPIC]
        self.transcript.append("remove the standing lists")
        self.client.set_configs(dict.fromkeys(lists))
        self.standing = {config: value for config, value in self.standing.items() if config not in lists}
        self.expect_standing_throttles()

    def trim_ballast(self) -> None:
        self.transcript.append("trim the ballast")
        self.client.trim(self.large, self._ballast_end)

    def delete_topic(self, topic: str) -> None:
        self.transcript.append(f"delete {topic}")
        partitions = [partition for partition in self.initial if partition.topic == topic]
        self.watcher.forget(partitions)
        self.traffic.forget(partitions)
        self.client.delete_topics([topic])

        self.topics.remove(topic)
        self.standing = {(resource, key): value for (resource, key), value in self.standing.items() if resource.name != topic}
        for partition in partitions:
            del self.initial[partition]
            self.plan.pop(partition, None)

    def clear_stale_throttles(self) -> None:
        """Does nothing before a throttled run has seen the standing throttles, because until then they count as stale."""
        if not self.standing or any(run.relay.has_written for run in self._throttled_runs):
            self.start("throttle", "clear", "--stale").expect_success()

    def wait_for_moves_to_end(self) -> None:
        until("no replica moves", lambda: not self.client.moves(), 120, self.client.moves, poll=0.1)

    def placement(self) -> Placement:
        return {partition: replicas for partition, replicas in self.client.placement().items() if partition in self.initial}

    def expect_result(self, moved: Placement) -> None:
        """Checks that exactly these moves are done, and that the throttles are those of the beginning."""
        running = self.client.moves().keys() & self.initial.keys()
        assert not running, f"still moving: {running}"
        self.expect_standing_throttles()
        until(f"only these have moved: {moved}", lambda: self.placement() == self.initial | moved, 30, self.placement)

    def expect_standing_throttles(self) -> None:
        self.client.wait_for_brokers()
        actual = self.client.throttles(self.topics)
        changed = sorted({config for config, _ in actual.items() ^ self.standing.items()})
        differences = [f"{config}: {actual.get(config)!r} instead of {self.standing.get(config)!r}" for config in changed]
        assert not differences, "\n".join(["the throttles are not those of the beginning", *differences])

    def _random_plan(self, *partitions: Partition) -> Placement:
        return {partition: random_target(self.random, self.initial[partition]) for partition in partitions}


def play(scenario: Callable[[Case], None], nodes: Nodes, client: Client, seed: str) -> None:
    """Runs a scenario under traffic and the watcher. Adds its transcript to a failure."""
    with (
        tempfile.TemporaryDirectory(prefix="kr-moves-") as home,
        contextlib.closing(Client(client.bootstrap)) as producer,
        contextlib.closing(Case(nodes, client, producer, seed, pathlib.Path(home))) as case,
    ):
        try:
            case.build()
            with _repeating(case.traffic.write), _repeating(case.watcher.sample):
                scenario(case)

            assert not case.watcher.violations, "replicas moved without their throttle"
            case.clear_stale_throttles()
            case.expect_standing_throttles()
            case.traffic.check()
        except Exception as error:
            error.add_note("\n".join(map(str, [*dict.fromkeys(case.watcher.violations), *case.transcript])))
            raise


@contextlib.contextmanager
def _repeating(action: Callable[[], None]) -> Iterator[None]:
    """Repeats an action in a thread until the end of the block, and then raises its error."""
    stopped = threading.Event()

    def repeat() -> None:
        while not stopped.wait(0.1):
            action()

    with ThreadPoolExecutor(1) as executor:
        task = executor.submit(repeat)
        try:
            yield
        finally:
            stopped.set()
            task.result()
