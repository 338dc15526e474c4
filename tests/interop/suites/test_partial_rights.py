"""Every command on a secured Apache Kafka as users with partial rights.

Each answer equals that of a super user, or names a missing right. Granting the named rights gives the full answer.
"""

import json
import pathlib
import re
import subprocess
import unittest
from concurrent.futures import ThreadPoolExecutor

from apache_cluster import ADMIN, KR, ApacheCluster
from rights_commands import CHANGES, FIRST_TASKS, NOT_COVERED, OWN_TASKS, READS
from screen import Screen
from versions import NEWEST
from waiting import Background, run, until

_MANUAL = {path.stem: path for path in (pathlib.Path(__file__).parents[3] / "man").glob("kr-*.1")}
_COMMANDS = {page for page in _MANUAL if not any(other.startswith(f"{page}-") for other in _MANUAL)}
_CONTRACT = pathlib.Path(__file__).parents[3] / "cli/tests/it/contract/rows.rs"
_EVERYTHING = "-t * -g * --transactional-id *"
# Options of `kr acl add` for each user.
_USERS = {
    "producer": ["--allow producer --producer -t orders --transactional-id import"],
    # Nothing reveals that a group without members also has offsets in a hidden topic.
    "consumer": ["--allow consumer --consumer -t orders -g billing", "--allow consumer --op describe -t wages"],
    "team": ["--allow team --op all -t team. -g team. --prefix"],
    "operator": [
        f"--allow operator --op all {_EVERYTHING}",
        "--allow operator --op alter,alter-configs --cluster",
        "--deny operator --op all -t wages",
        "--deny operator --op all -g hr- --transactional-id hr- --prefix",
    ],
    "observer": [
        f"--allow observer --op describe {_EVERYTHING} --cluster",
        "--allow observer --op describe-configs -t * -g * --cluster",
    ],
    "newcomer": [],
}
_RESOURCES = {"topic": "-t *", "group": "-g *", "transactional id": "--transactional-id *", "cluster": "--cluster"}
_RESOURCES |= {"owner": "--user *", "user": "--user *"}
_OPERATIONS = "Read|Write|Create|Delete|Alter|Describe|ClusterAction|DescribeConfigs|AlterConfigs|CreateTokens|DescribeTokens"
_RIGHT = re.compile(rf"\b({_OPERATIONS})(?=(?:(?:,| and) (?:{_OPERATIONS}))* on (?:the |all )?({'|'.join(_RESOURCES)}))")
# Fields that depend on the moment, the clock or the user's own name.
_VOLATILE = re.compile(r"_ms$|^rate_seconds$|^offsets_per_second$|^usable|^free|^context$")
# Part of a suggested command that names the context of its user.
_OWN_CONTEXT = re.compile(r" -c \w+`|`kr context edit \w+")


def page_of(words):
    """Returns the name of the manual page of a command line, or None if help does not show the command."""
    pages = ("-".join(["kr", *words[:depth]]) for depth in (4, 3, 2, 1))
    return next((page for page in pages if page in _COMMANDS), None)


def lines_of_contract(*effects):
    """Returns lines from the contract tests for the commands with these effects that `rights_commands` does not mention."""
    rows = re.findall(r'row\(\s*"(.*?)",\s*(\w+),\s*"(.*?)"', _CONTRACT.read_text())
    listed = {page_of(line.split()) for line in [*READS, *CHANGES]}
    unlisted = {page for page in _COMMANDS - listed if not page.startswith(NOT_COVERED)}
    return [f"{command} {args}" for command, effect, args in rows if effect in effects and page_of(command.split()) in unlisted]


_READS = READS + lines_of_contract("Reads")
_CHANGES = CHANGES + lines_of_contract("Changes", "LosesData")


def leaves(value, path=()):
    """Returns the values of a JSON document by their paths."""
    if isinstance(value, dict | list) and value:
        pairs = value.items() if isinstance(value, dict) else enumerate(value)
        return {at: leaf for key, inner in pairs for at, leaf in leaves(inner, (*path, key)).items()}
    is_volatile = value is not None and path and _VOLATILE.search(str(path[-1]))
    if isinstance(value, str):
        value = _OWN_CONTEXT.sub("`", value)
    return {path: "volatile" if is_volatile else value}


class Answer:
    """Result of a command: its exit code and data, and the rights that it says are missing."""

    def __init__(self, done, is_json):
        self.stderr = done.stderr.decode()
        self.text = f"exit {done.returncode}\n{done.stdout.decode(errors='replace')[:1500]}\n{self.stderr}"
        self.code = done.returncode
        self.data = {("exit",): done.returncode}
        if is_json:
            self.data |= leaves(json.loads(done.stdout)["items"], ("items",))
            # Programs see only the document.
            self.rights = set(_RIGHT.findall(done.stdout.decode()))
        else:
            self.data[("stdout",)] = done.stdout
            self.rights = set(_RIGHT.findall(self.stderr + done.stdout.decode(errors="replace")))

    def differences(self, before, after):
        """Returns the values that differ from two answers of the super user, as far as those agree with each other."""
        paths = self.data.keys() | before.data.keys()
        stable = (path for path in paths if before.data.get(path, ...) == after.data.get(path, ...))
        pairs = {path: (self.data.get(path, ...), before.data.get(path, ...)) for path in stable}
        return {path: pair for path, pair in pairs.items() if pair[0] != pair[1]}


class PartialRights(unittest.TestCase):
    """One broker with TLS, SCRAM and the StandardAuthorizer. The topic wages and the names with hr- are confidential."""

    @classmethod
    def setUpClass(cls):
        # One transaction stays open during all tests.
        settings = {"transaction.max.timeout.ms": 24 * 3_600_000}
        cls.cluster = cls.enterClassContext(ApacheCluster("rights", NEWEST, secure=True, nodes=(1,), settings=settings))
        cls.words = {"folder": cls.cluster.home}
        cls.add_users()
        cls.add_objects()
        cls.producer = cls.enterClassContext(
            Background(
                cls.cluster.command(*"produce orders -p 1 --transactional-id hr-import --transaction-timeout 24h".split()),
                cls.cluster.home / "open.out",
                stdin=subprocess.PIPE,
                env=cls.cluster.env,
            )
        )
        cls.producer.process.stdin.write(b"pending\n")
        cls.producer.process.stdin.flush()
        until("the transaction is open", lambda: cls.transaction_starts() == [0])

    @classmethod
    def kr(cls, line, user=ADMIN[0], **options):
        return run([KR, *line.format(user=user, **cls.words).split(), "-c", user], env=cls.cluster.env, **options)

    @classmethod
    def items(cls, line, **options):
        return json.loads(cls.kr(f"{line} -o json", **options).stdout)["items"]

    @classmethod
    def transaction_starts(cls):
        return [row["transaction_start_offset"] for row in cls.items("topic producers orders -p 1")]

    @classmethod
    def add_users(cls):
        for user in [ADMIN[0], *_USERS]:
            properties = cls.cluster.client_properties(user, ADMIN[1])
            run([KR, "context", "import", "java", properties, "--name", user], env=cls.cluster.env)
        for user, rules in _USERS.items():
            cls.kr(f"user set {user} --password-stdin --yes", stdin=ADMIN[1].encode())
            for rule in rules:
                cls.kr(f"acl add {rule} --yes")

    @classmethod
    def add_objects(cls):
        cls.kr("topic create orders -p 2 -r 1 -C segment.ms=900000000")
        cls.kr("topic create wages -p 1 -r 1 -C leader.replication.throttled.replicas=*")
        cls.kr("topic create spare -p 1 -r 1 -C cleanup.policy=compact,delete")
        cls.kr("topic create billing-counts-changelog -p 1 -r 1")
        cls.kr("produce orders -p 0 --transactional-id import", stdin=b"a\nb\nc\n")
        cls.kr("produce wages", stdin=b"x\n" * 7)
        for group in ("billing", "hr-payroll"):
            cls.kr(f"group create {group} -t orders -t wages --to earliest --yes")
        cls.kr("group config set billing consumer.heartbeat.interval.ms=6000 --yes")
        cls.kr("broker config set 1 log.cleaner.backoff.ms=16000 --yes")
        cls.kr("client-metrics set latency --interval 9s --yes")
        cls.kr("quota set --user consumer consumer_byte_rate=500000000 --yes")
        cls.words["change"] = [row for row in cls.items("journal") if row["undoable"]][-1]["id"]
        cls.words["token"] = cls.items("token create --yes")[0]["id"]
        used = next(row["dir"] for row in cls.items("logdir describe 1") if row["topic"] == "spare")
        cls.words["directory"] = next(path for path in cls.cluster.home.glob("node-1/data-*") if str(path) != used)
        cls.words["sections"] = "topics,quotas,users"
        cls.words["file"] = cls.cluster.home / "cluster.yaml"
        cls.words["file"].write_text("topics: [{name: declared, partitions: 1}, {name: spare, configs: {}}]")
        cls.words["offsets"] = cls.cluster.home / "offsets.csv"
        cls.words["offsets"].write_text("orders,0,1\n")
        cls.words["plan"] = cls.cluster.home / "plan.json"
        cls.words["plan"].write_text('{"version":1,"partitions":[{"topic":"orders","partition":0,"replicas":[1]}]}')

    def answer(self, line, user):
        page = page_of(line.split())
        # All hidden commands print items.
        is_json = page is None or "output\\-schema" in _MANUAL[page].read_text()
        return Answer(self.kr(f"{line} -o json" if is_json else line, user=user, check=False), is_json)

    def grant_named_rights(self, line):
        """Grants the newcomer the rights that the command names, until it names no others. Returns them."""
        granted = set()
        while missing := self.answer(line, "newcomer").rights - granted:
            for operation, resource in missing:
                self.kr(f"acl add --allow newcomer --op {operation} {_RESOURCES[resource]} --yes")
            granted |= missing
            until("the broker knows the ACLs", lambda: len(self.items("acl list --principal newcomer")) == len(granted))
        return granted

    def check_answers(self, line):
        """Checks a command that changes nothing for the users with partial rights."""
        users = ("producer", "consumer", "operator")
        granted = self.grant_named_rights(line)
        before = self.answer(line, ADMIN[0])
        with ThreadPoolExecutor() as pool:
            complete, *answers = pool.map(lambda user: self.answer(line, user), ("newcomer", *users))
        after = self.answer(line, ADMIN[0])
        if granted:
            self.kr("acl remove --principal newcomer --if-exists --yes")
        with self.subTest(line=line, user=ADMIN[0]):
            self.assertNotIn(before.code, (2, 4, 5), before.text)
            self.assertEqual(set(), before.rights, before.text)
        with self.subTest(line=line, granted=granted):
            # Brokers do not reveal who has this right.
            self.assertLessEqual(complete.rights, {("DescribeTokens", "user")}, complete.text)
            self.assertEqual({}, complete.differences(before, after), complete.text)
        for user, answer in zip(users, answers):
            with self.subTest(line=line, user=user):
                self.assertNotIn("Request(", answer.text)
                if not answer.rights:
                    self.assertEqual({}, answer.differences(before, after), answer.text)

    def test_reading_commands(self):
        for line in _READS:
            self.check_answers(line)

    def test_dry_runs(self):
        for line in _CHANGES:
            self.check_answers(f"{line} --dry-run")

    def test_denied_changes_name_the_right(self):
        for line in _CHANGES:
            with self.subTest(line=line):
                answer = self.answer(f"{line} --yes", "observer")
                if not answer.rights:
                    # The change is impossible or unnecessary on this cluster, so no request was sent.
                    self.assertEqual(self.answer(f"{line} --dry-run", ADMIN[0]).code, answer.code, answer.text)
                    self.assertNotIn("AUTHORIZATION_FAILED", answer.text)

    def test_records_are_written_and_read_with_the_rights_of_a_role(self):
        self.kr("topic create events -p 1 -r 1")
        self.addCleanup(self.kr, "topic delete events --yes")
        self.addCleanup(self.kr, "acl remove -t events --if-exists --yes")
        denied = lambda line, user: set(_RIGHT.findall(self.kr(line, user, stdin=b"a\n", check=False).stderr.decode()))
        self.assertEqual({("Write", "topic")}, denied("produce events", "observer"))
        self.assertEqual({("Write", "transactional id")}, denied("produce events --transactional-id import", "observer"))
        self.assertEqual({("Read", "group")}, denied("consume events -g billing", "observer"))
        self.kr("acl add --allow producer --producer -t events --yes")
        self.kr("acl add --allow consumer --consumer -t events --yes")
        self.assertEqual(set(), denied("produce events", "producer"))
        read = self.kr("consume events", "consumer")
        self.assertEqual((b"a\n", []), (read.stdout, _RIGHT.findall(read.stderr.decode())))

    def set_rights(self, rights):
        """Gives the newcomer exactly these rights, on the objects named `first`."""
        self.kr("acl remove --principal newcomer --if-exists --yes")
        for operation, resource in rights:
            self.kr(f"acl add --allow newcomer --op {operation} {_RESOURCES[resource].replace('*', 'first')} --yes")
        until("the broker knows the ACLs", lambda: len(self.items("acl list --principal newcomer")) == len(rights))

    def first_denial(self, line, rights):
        """Returns the rights that the errors of a command name, or None if it succeeds."""
        self.set_rights(rights)
        done = self.kr(line, "newcomer", stdin=b"a\n", check=False)
        errors = "\n".join(text for text in done.stderr.decode().splitlines() if text.startswith("error"))
        named = set(_RIGHT.findall(errors) or _RIGHT.findall(done.stderr.decode()))
        self.assertTrue(done.returncode == 0 or named, done.stderr)
        return named if done.returncode else None

    def test_one_request_for_each_object_is_enough_and_not_too_much(self):
        self.addCleanup(self.set_rights, [])
        for line in FIRST_TASKS:
            with self.subTest(line=line):
                granted = set()
                while named := self.first_denial(line, granted):
                    self.assertFalse({resource for _, resource in named} & {resource for _, resource in granted}, (granted, named))
                    granted |= named
                    for right in named:
                        self.assertIsNotNone(self.first_denial(line, granted - {right}), f"{right} is not needed")
                self.assertTrue(granted)

    def test_user_with_a_prefix_needs_no_other_rights(self):
        (self.cluster.home / "team.yaml").write_text("scope: {topics: [team.new.*]}\ntopics: [{name: team.new.a, partitions: 1}]")
        self.addCleanup(self.kr, "topic delete team. --prefix --yes")
        for line in OWN_TASKS:
            with self.subTest(line=line):
                answer = Answer(self.kr(line, "team", stdin=b"a\n", check=False), is_json=False)
                self.assertEqual((0, []), (answer.code, _RIGHT.findall(answer.stderr)), answer.text)

    def test_screen_says_that_topics_may_be_hidden(self):
        with Screen(["-c", "operator"], self.cluster.env) as screen:
            screen.wait_for("Describe on all topics")

    def test_transaction_of_a_hidden_id_is_not_aborted(self):
        for line, code in (("txn abort orders-1 --start-offset 0", 6), ("txn hung --older-than 1ms --abort", 1)):
            answer = self.answer(f"{line} --yes", "operator")
            self.assertEqual(code, answer.code, answer.text)
            self.assertIn(("Describe", "transactional id"), answer.rights)
        self.assertEqual([0], self.transaction_starts())

    def test_producer_may_terminate_its_own_transactional_id(self):
        self.kr("txn terminate import --dry-run", "producer")

    def test_acls_of_hidden_topics_are_not_stale(self):
        self.assertNotIn("no-such-topic", [row["finding"] for row in self.items("acl lint", user="operator")])

    def test_acl_can_agrees_with_the_broker_about_subnets(self):
        self.addCleanup(self.kr, "acl remove --principal newcomer --if-exists --yes")
        for rule, is_allowed in (
            ("--allow newcomer --host 10.0.0.0/8", False),
            ("--allow newcomer --host 127.0.0.0/8 --host ::/64", True),
            ("--deny newcomer --host localhost", True),
            ("--deny newcomer --host 127.0.0.0/30 --host ::/126", False),
        ):
            self.kr(f"acl add {rule} --op describe -t spare --yes --unsafe=acl-cannot-match")
            until("the broker knows the ACLs", lambda: self.items(f"acl list {rule}"))
            predicted = self.items("acl can newcomer describe topic:spare --host 127.0.0.1", check=False)[0]["allowed"]
            self.assertEqual(is_allowed, predicted, rule)
            self.assertEqual(is_allowed, self.answer("offset list spare", "newcomer").code == 0, rule)

    def test_every_command_is_covered(self):
        covered = {page_of(line.split()) for line in [*_READS, *_CHANGES, *lines_of_contract("Local"), "produce", "tui"]}
        self.assertEqual(set(), {page for page in _COMMANDS - covered if not page.startswith(NOT_COVERED)})
