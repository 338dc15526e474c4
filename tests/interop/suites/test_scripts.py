"""`kr` under the names of Kafka's scripts prints and does what they do. Each side has its own cluster, and gets the same calls.

KR_INTEROP_ROUNDS sets the number of drawn lines (default 130), and KR_INTEROP_SEED their seed (default 1).
"""

import json
import os
import pathlib
import re
import shlex
import time
import unittest

import script_lines
from cluster import KR, Cluster
from kafka_tools import KafkaTools, Result
from versions import NEWEST, SHORT
from waiting import Background, run, until

CALLS = pathlib.Path(__file__).parent.parent / "image" / "script_calls.txt"
PASTED_CALLS = CALLS.with_name("pasted_calls.txt")
SEED = int(os.environ.get("KR_INTEROP_SEED", "1"))
ROUNDS = int(os.environ.get("KR_INTEROP_ROUNDS", "13" if SHORT else "130"))


def comparable(script, output):
    """Masks ids, ports and times. Kafka's tools list everything but records in the order of a hash map."""
    output = re.sub(r"(?<=TopicId: )\S+|(?<=127.0.0.1:)\d+|(?<=CreateTime:)\d+|kr-[-\w]{36}|console-consumer-\d+\n", "", output)
    return output if script == "kafka-console-consumer" else sorted(re.split(r", ?|Configs: | are |\n ?(?=\t)|\n", output))


def state(cluster):
    """Returns everything that the calls can change."""
    commands = [
        "export",
        "user list",
        "broker config get --default",
        "offset export --all-groups",
        r"consume --regex [a-z].* -Z -f %t,%p,%o,%k,%v,%h\n",
    ]
    lines = [cluster.admin(*command.split()).stdout.decode().splitlines() for command in commands]
    *settings, records = lines
    return settings, sorted(records)


def start(test):
    """Starts a cluster with an active group."""
    cluster = test.enterContext(Cluster("scripts", "-n", "1", "--cluster-id", "scripts", "--topic", "idle:1"))
    test.enterContext(Background(cluster.command("consume", "idle", "-g", "live", "-F"), cluster.home / "live", env=cluster.env))
    until("the group is stable", lambda: b"Stable" in cluster.admin("group", "list").stdout)
    return cluster


class Scripts(unittest.TestCase):
    maxDiff = None

    def test_calls_have_kafkas_output_and_exit_code(self):
        theirs, ours = start(self), start(self)
        tools = self.enterContext(KafkaTools(NEWEST, theirs.home))
        for line in CALLS.read_text().splitlines()[1:]:
            call, _, text = line.partition(" < ")
            script, *words = call.split()
            stdin, link = theirs.home / "input", ours.home / script
            stdin.write_text(text.replace("|", "\n") + "\n")
            link.unlink(missing_ok=True)
            link.symlink_to(KR)
            with self.subTest(line):
                expected = tools.call(script, *words, "--bootstrap-server", theirs.bootstrap, stdin=stdin, check=False)
                done = run([link, *words, "--bootstrap-server", ours.bootstrap], env=ours.env, stdin=stdin.read_bytes(), check=False)
                self.assertEqual(expected.status, str(done.returncode), done.stderr)
                self.assertEqual(comparable(script, expected.out), comparable(script, done.stdout.decode()))

    def test_pasted_calls_have_kafkas_effect_or_change_nothing(self):
        theirs, ours = start(self), start(self)
        tools = self.enterContext(KafkaTools(NEWEST, theirs.home, "-Duser.timezone=GMT-5"))
        an_hour_ago = time.strftime("%Y-%m-%dT%H:%M:%S.000", time.gmtime(time.time() - 3600))
        stdin = theirs.home / "input"
        expected = state(theirs)

        for line in PASTED_CALLS.read_text().replace("AN_HOUR_AGO", an_hour_ago).splitlines()[1:]:
            call, _, text = line.lstrip("!? ").partition(" < ")
            script, *words = call.split()
            stdin.write_text(text.replace("|", "\n") + "\n")
            pasted = [KR, f"{script}.sh", *words, "--bootstrap-server", ours.bootstrap]
            options = {"env": ours.env | {"TZ": "EST5"}, "stdin": stdin.read_bytes()}

            with self.subTest(line):
                if line.startswith(("!", "?")):
                    self.assertEqual(1, run(pasted, check=False, **options).returncode)
                    self.assertEqual(expected, state(ours))
                    pasted.append("--yes")
                if not line.startswith("!"):
                    tools.call(script, *words, "--bootstrap-server", theirs.bootstrap, stdin=stdin)
                    expected = state(theirs)
                    run(pasted, **options)
                    self.assertEqual(expected, state(ours))


class DrawnLines(unittest.TestCase):
    """Random lines after `kr` have the output, the exit code and the effect of Kafka's scripts."""

    maxDiff = None

    def setUp(self) -> None:
        self.theirs, self.ours = start(self), start(self)
        self.tools = self.enterContext(KafkaTools(NEWEST, self.theirs.home, "-Dfile.encoding=UTF-8"))
        for name, plan in script_lines.PLANS.items():
            (self.theirs.home / name).write_text(plan)
        for cluster in self.theirs, self.ours:
            for topic, count in script_lines.TOPICS.items():
                cluster.admin("topic", "create", topic, "-p", count, "-C", "retention.ms=-1")
            cluster.admin("produce", "--json", stdin=script_lines.records())
            cluster.admin("topic", "trim", "events", "--to", script_lines.EVENTS_START, "--yes")

    def test_drawn_lines_have_kafkas_output_exit_code_and_effect(self) -> None:
        for line in script_lines.Lines(SEED, str(self.theirs.home)).draw(ROUNDS):
            self.restore_groups()
            exported = self.compare(line)

            if line.has("--export") and line.has("--reset-offsets") and exported.strip():
                plan = self.theirs.home / "exported.csv"
                plan.write_text(exported)
                groups = [option for option in line.options if option[0] in ("--group", "--all-groups")]
                self.compare(script_lines.Line(line.script, [("--reset-offsets", "--execute"), ("--from-file", str(plan)), *groups]))

    def restore_groups(self) -> None:
        """Also deletes the groups that Kafka's console consumer makes up."""
        for cluster in self.theirs, self.ours:
            cluster.admin("group", "delete", "--regex", "[^l].*", "--yes")
            cluster.admin("offset", "import", "-", "--yes", stdin=script_lines.COMMITS.encode())

    def compare(self, line: script_lines.Line) -> str:
        """Runs a line on both sides, unless `kr` may refuse it and does. Returns the output of `kr`."""
        words = line.words()
        consent = ["--yes"] if line.script in ("kafka-topics", "kafka-consumer-groups") else []
        command = [KR, line.script, "--bootstrap-server", self.ours.bootstrap, *consent, *words]
        done = run(command, env=self.ours.env, stdin=line.stdin.encode(), check=False)
        output, errors = done.stdout.decode(), done.stderr.decode()

        with self.subTest(shlex.join([line.script, *words]), stdin=line.stdin, seed=SEED):
            if done.returncode != 1 or not any(f"does not support {option} " in errors for option in line.refusable):
                stdin = self.theirs.home / "input"
                stdin.write_text(line.stdin)
                expected = self.tools.call(line.script, "--bootstrap-server", self.theirs.bootstrap, *words, stdin=stdin, check=False)
                if not (done.returncode == 0 and is_harmless_refusal(line, expected)):
                    details = f"{errors}\nKafka: {expected.out[:500]}{expected.err[:500]}"
                    self.assertEqual(exit_code(line, expected), done.returncode, details)
                    self.compare_output(line, expected, output)
        # Later lines mean nothing once the clusters differ.
        self.assertEqual(state(self.theirs), state(self.ours), f"seed {SEED}: {shlex.join([line.script, *words])} < {line.stdin!r}")
        return output

    def compare_output(self, line: script_lines.Line, expected: Result, output: str) -> None:
        wanted = expected.out
        if line.has("--export") and line.has("--reset-offsets"):
            # `kr` keeps messages out of the file, which could not be read with them.
            wanted = re.sub(r"\n(Error|Warn): .*\n", "", wanted)

        failure = re.search(
            r"Error while executing topic command : |Error: Executing consumer group command failed due to (?!exit)", wanted
        )
        if failure:
            # The reason is in the words of `kr`.
            self.assertIn(failure[0], output)
        elif expected.status == "0" and not line.has_fixed_order:
            self.assertEqual(sorted(wanted.splitlines()), sorted(output.splitlines()))
        elif expected.status == "0":
            self.assertEqual(comparable(line.script, each_name_alone(wanted)), comparable(line.script, each_name_alone(output)))


def exit_code(line: script_lines.Line, result: Result) -> int:
    """Returns the exit code that `kr` must have. It has 1 for the errors after which Kafka's tool for groups exits with 0."""
    is_error = line.script == "kafka-consumer-groups" and "Error: " in result.out
    resets_missing_group = line.has("--reset-offsets") and line.has("--all-topics") and ("--group", "new") in line.options
    return 1 if is_error or resets_missing_group else int(result.status)


def is_harmless_refusal(line: script_lines.Line, result: Result) -> bool:
    """Returns true if Kafka refuses a line that changes nothing, and that `kr` has always accepted."""
    has_unused_option = line.has("--describe") and line.has("--if-exists") and not line.has("--topic")
    return result.status != "0" and (has_unused_option or "already has" in result.out)


def each_name_alone(output: str) -> str:
    """Puts the names of deleted groups on lines of their own, so that their order does not count."""
    return re.sub(r"\('|'\)|: '|', '|'$", "\n", output, flags=re.MULTILINE)


class Readings(unittest.TestCase):
    """Options that only read. Both sides ask the same cluster, before and after a broker has died."""

    maxDiff = None

    def setUp(self) -> None:
        self.cluster = self.enterContext(Cluster("readings", "--quorum", "dynamic"))
        self.tools = self.enterContext(KafkaTools(NEWEST, self.cluster.home))
        # Kafka's tools wait this long for the dead node.
        self.properties = self.cluster.home / "client.properties"
        self.properties.write_text("default.api.timeout.ms=15000\nrequest.timeout.ms=15000\n")
        for line in (
            "topic create spread --assign 1:2,2:3",
            "topic create single --assign 1,3",
            "group create billing --topic spread --to earliest",
            "quota set --ip 127.0.0.9 connection_creation_rate=5 --yes",
            "quota set --ip-default connection_creation_rate=500 --yes",
            "client-metrics set slow --interval 5s --yes",
            "acl add --allow User:ann --topic spread --operation read --yes",
        ):
            self.cluster.admin(*line.split())
        self.cluster.admin("produce", "single", "-p", "0", stdin=b"a\nb\n")

    def compare(self, line: str, *address: str) -> None:
        script, *words = line.split()
        address = (*address, "--command-config", str(self.properties))
        # Only this script takes the address before its subcommand.
        words = [*address, *words] if script == "kafka-metadata-quorum" else [*words, *address]
        expected = self.tools.call(script, *words, check=False)
        done = run([KR, script, *words], env=self.cluster.env, check=False)
        with self.subTest(line, address=address):
            self.assertEqual(expected.status, str(done.returncode), done.stderr)
            if expected.status == "0":
                self.assertEqual(steady(script, expected.out), steady(script, done.stdout.decode()))

    def compare_all(self) -> None:
        node = self.cluster.status()["nodes"][0]
        topic_id = json.loads(self.cluster.admin("topic", "describe", "spread", "-o", "json").stdout)["items"][0]["id"]
        for line in script_lines.READINGS + script_lines.CONTROLLER_READINGS:
            self.compare(line.replace("TOPIC_ID", topic_id), "--bootstrap-server", f"127.0.0.1:{node['broker_port']}")
        for line in script_lines.CONTROLLER_READINGS:
            self.compare(line, "--bootstrap-controller", f"127.0.0.1:{node['controller_port']}")

    def test_healthy_cluster(self) -> None:
        self.compare_all()

    def test_dead_broker(self) -> None:
        self.cluster.kill(3)
        self.cluster.admin("wait", "--for", "broker=3:fenced")
        self.compare_all()


def steady(script: str, output: str) -> object:
    """Masks the offsets and times of the quorum, which change between two calls, and the padding that depends on them."""
    if script == "kafka-metadata-quorum":
        return re.sub(r"(?<=\t)\d+( ms ago)? *|^((?:HighWatermark|MaxFollowerLag\w*): +)\d+", r"\1\2N", output, flags=re.MULTILINE)
    # The reason why a node does not answer is in the words of `kr`.
    return re.sub(r"(?<=ERROR: ).*", "", output) if script == "kafka-cluster" else sorted(output.splitlines())


class Moves(unittest.TestCase):
    """Runbooks for reassignments and elections. In a plan or an output, HOME stands for the directory of the cluster."""

    maxDiff = None

    def setUp(self) -> None:
        options = ["--enforce-quotas", "--log-dirs", "2"]
        self.theirs = self.enterContext(Cluster("moves", *options))
        self.ours = self.enterContext(Cluster("moves", *options))
        self.tools = self.enterContext(KafkaTools(NEWEST, self.theirs.home))
        for cluster in self.theirs, self.ours:
            cluster.admin("topic", "create", "big", "--assign", "1:2")
            cluster.admin("topic", "create", "small", "--assign", "1:2,2:3")
            cluster.admin("produce", "big", "-X", "compression.type=none", stdin=(b"x" * 100_000 + b"\n") * 120)

    def write(self, content: object) -> None:
        for cluster in self.theirs, self.ours:
            (cluster.home / "plan.json").write_text(json.dumps(content).replace("HOME", str(cluster.home)))

    def plan(self, topic: str, *replicas: list[int], **more: list[str]) -> None:
        rows = [{"topic": topic, "partition": index, "replicas": brokers, **more} for index, brokers in enumerate(replicas)]
        self.write({"version": 1, "partitions": rows})

    def compare(self, line: str, mask: str = r"TopicId: \S+|Configs: .*") -> str:
        """Runs a line on both sides, compares the exit code, the output outside `mask` and the throttles, and returns our output."""

        def words(cluster: Cluster) -> list[str]:
            return [*line.replace("FILE", str(cluster.home / "plan.json")).split(), "--bootstrap-server", cluster.bootstrap]

        def throttles(cluster: Cluster) -> list[str]:
            listed = cluster.admin("throttle", "list", "--columns", "kind,name,config,value")
            return sorted(re.split(r"[\s,]+", listed.stdout.decode()))

        expected = self.tools.call(*words(self.theirs), check=False)
        done = run([KR, *words(self.ours)], env=self.ours.env, check=False)
        output = done.stdout.decode().replace(str(self.ours.home), "HOME")
        with self.subTest(line):
            self.assertEqual(expected.status, str(done.returncode), done.stderr)
            self.assertEqual(re.sub(mask, "", expected.out.replace(str(self.theirs.home), "HOME")), re.sub(mask, "", output))
            self.assertEqual(throttles(self.theirs), throttles(self.ours))
        return output

    def reassign(self, options: str, **mask: str) -> str:
        return self.compare(f"kafka-reassign-partitions --reassignment-json-file FILE {options}", **mask)

    def wait_for_moves(self) -> None:
        def is_moving(cluster: Cluster) -> bool:
            verify = ["--verify", "--preserve-throttles", "--reassignment-json-file", cluster.home / "plan.json"]
            return b"in progress" in cluster.kr("-b", cluster.bootstrap, "kafka-reassign-partitions", *verify).stdout

        until("the moves have ended", lambda: not any(map(is_moving, [self.theirs, self.ours])))

    def test_runbooks_have_kafkas_output_exit_code_and_throttles(self) -> None:
        self.move_between_directories()
        self.cancel_and_complete()
        self.elect()
        self.reject_plans()
        self.generate()

    def move_between_directories(self) -> None:
        self.plan("big", [1, 2])
        rollback = json.loads(self.reassign("--execute").splitlines()[2])
        current = rollback["partitions"][0]["log_dirs"][0]
        listed = json.loads(self.ours.admin("logdir", "list", "-o", "json").stdout)["items"]
        paths = {row["dir"].replace(str(self.ours.home), "HOME") for row in listed if row["broker"] == 1}

        self.plan("big", [1, 2], log_dirs=[*(paths - {current}), "any"])
        throttled = "--execute --replica-alter-log-dirs-throttle 1000 --timeout 30000"
        for options in "--verify", throttled, "--verify", "--cancel", "--execute":
            self.reassign(options)
        self.wait_for_moves()
        self.reassign("--verify")

    def cancel_and_complete(self) -> None:
        self.plan("big", [1, 3])
        for options in "--cancel", "--execute --throttle 1000", "--execute", "--verify":
            self.reassign(options)
        self.assertIn("adding: 3", self.compare("kafka-reassign-partitions --list"))
        self.compare("kafka-topics --describe --topic big")
        self.compare("kafka-topics --describe --under-replicated-partitions")
        for options in "--cancel --preserve-throttles", "--verify --preserve-throttles", "--verify":
            self.reassign(options)

        self.plan("big", [1, 2, 3])
        self.reassign("--execute --throttle 1000")
        self.compare("kafka-topics --describe --topic big")
        for options in "--cancel", "--execute --throttle 1000", "--execute --additional --throttle 900000000":
            self.reassign(options)
        self.wait_for_moves()
        self.assertIn("is completed", self.reassign("--verify"))
        self.compare("kafka-reassign-partitions --list")

    def elect(self) -> None:
        self.plan("small", [2, 1], [3, 2])
        self.reassign("--execute")
        partition = "--topic small --partition"
        for selection in f"{partition} 0", "--path-to-json-file FILE", "--all-topic-partitions", f"{partition} 9":
            self.compare(f"kafka-leader-election --election-type preferred {selection}", mask=r"(?<=small-9: ).*")
        self.plan("small", [1, 2])
        self.reassign("--execute")
        self.compare("kafka-leader-election --election-type PREFERRED --all-topic-partitions")
        self.compare("kafka-leader-election --election-type unclean --topic small --partition 0")
        self.compare("kafka-topics --describe --topic small")

    def reject_plans(self) -> None:
        self.plan("small", [1], [2, 3])
        self.reassign("--execute --disallow-replication-factor-change", mask=r"(?<=small-0: ).*")
        self.reassign("--verify")
        for topic, replicas in ("small", [1, 9]), ("small", [1, 1]), ("absent", [1]):
            self.plan(topic, replicas)
            self.reassign("--execute", mask=r"(?s)(?<=Error: ).*")
        self.reassign("--verify --preserve-throttles")

    def generate(self) -> None:
        self.write({"version": 1, "topics": [{"topic": "small"}]})
        line = "kafka-reassign-partitions --generate --topics-to-move-json-file FILE --broker-list 1,3"
        proposed = json.loads(self.compare(line, mask=r"\[1,3\]|\[3,1\]").splitlines()[-1])
        self.assertEqual([[1, 3], [3, 1]], sorted(row["replicas"] for row in proposed["partitions"]))
