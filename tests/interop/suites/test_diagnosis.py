"""Every view names the true cause of an incident first, and none raises an alarm for a healthy cluster.

The views get only an address, so they know no more about `kr dev` than about Apache Kafka. All start during the incident.
"""

import concurrent.futures
import dataclasses
import json
import pathlib
import re
import shlex
import time
import unittest
import urllib.parse
import urllib.request

import incidents
from apache_cluster import ApacheCluster, free_ports
from cluster import KR, Cluster, is_disk_full
from versions import NEWEST
from waiting import Background, run, until

RULES = pathlib.Path(__file__).parents[3] / "docs" / "admin" / "alerts.yml"
DASHBOARD = RULES.with_name("dashboard.json")
SETTINGS = {
    "transaction.partition.verification.enable": "false",
    "replica.lag.time.max.ms": 4000,
    "offsets.topic.num.partitions": 4,
    "group.initial.rebalance.delay.ms": 0,
}
SEPARATE = ("--roles", "separate", "--controller-ids", "701,702,703")
DYNAMIC = (*SEPARATE, "--quorum", "dynamic")


@dataclasses.dataclass
class Incident:
    """`causes` has a pattern for the title of each alarm, in order. `name` is an object that the first one concerns."""

    stage: object
    causes: list
    name: str
    options: tuple = ()
    on_apache: bool = False


def fail(*words):
    return lambda stage: stage.fail(*words)


def both(*steps):
    return lambda stage: [step(stage) for step in steps]


DOWN, STUCK, LOOP = "broker 3 is down", "no progress in group billing", "group billing is in a rebalance loop"
DISK, HANGING, LOST = "a disk of broker 2 has failed", "hanging transaction in jobs-0", "the quorum is lost: controllers"
INCIDENTS = {
    "dead_broker": Incident(fail("kill", 3), [DOWN], "orders-0", on_apache=True),
    "stopped_broker": Incident(fail("stop", 3), [DOWN], "3"),
    "frozen_broker": Incident(fail("pause", 3), ["broker 3 is (down, )?frozen"], "orders-2", on_apache=True),
    "cut_off_controller": Incident(incidents.cut_off_controller, [r"broker \d is cut off"], "orders-0"),
    "failed_disk": Incident(incidents.failed_disk, [DISK], "orders", ("--log-dirs", "2")),
    "slow_link": Incident(lambda at: incidents.slow_links(at, 2, "--to", 3), ["the link .* 2 and 3"], "orders-1", SEPARATE),
    "slow_broker": Incident(lambda at: incidents.slow_links(at, 3, "--to", "1-2"), ["the network of broker 3"], "orders-0", SEPARATE),
    "throttled_follower": Incident(incidents.throttled_follower, ["a replication throttle holds"], "orders-0", ("--enforce-quotas",)),
    "lost_quorum": Incident(fail("kill", 2, 3), [f"{LOST} 2,3"], "orders-0", on_apache=True),
    "lost_separate_quorum": Incident(fail("kill", 701, 702), [f"{LOST} 701,702"], "orders-0", SEPARATE),
    "frozen_dynamic_quorum": Incident(fail("pause", 701, 703), [f"{LOST} 701,703"], "orders", DYNAMIC),
    "divided_controllers": Incident(lambda at: at.dev("partition", 701, 702, 703), ["the quorum has no leader"], "1", SEPARATE),
    "dead_controller": Incident(fail("kill", 702), ["controller 702 is down"], "702", SEPARATE),
    "lost_controller_disk": Incident(lambda at: at.dev("node", "replace-disk", 702, "-y"), [".* 702 has lost"], "702", DYNAMIC),
    "no_offsets_topic": Incident(both(), ["no consumer group can work"], "new", ("-n1", "--set=offsets.topic.replication.factor=3")),
    "hanging_transaction": Incident(incidents.hanging_transaction, [HANGING], "billing", on_apache=True),
    "one_stuck_group_of_many": Incident(incidents.one_stuck_group_of_many, [STUCK], "billing", on_apache=True),
    "slow_group": Incident(incidents.slow_group, ["group billing is too slow"], "billing"),
    "partition_left_behind": Incident(incidents.partition_left_behind, [f"{STUCK}: it leaves jobs-1"], "billing", on_apache=True),
    "quota": Incident(incidents.low_quota, [f"{STUCK}: a quota"], "billing", on_apache=True),
    "expiring_records": Incident(incidents.expiring_records, ["group billing is about to lose"], "billing", on_apache=True),
    "lost_records": Incident(incidents.lost_records, ["group billing has lost records"], "billing"),
    "stuck_rebalance": Incident(incidents.stuck_rebalance, ["stuck rebalance of group billing"], "billing"),
    "rebalance_loop": Incident(incidents.rebalance_loop, [LOOP], "billing", on_apache=True),
    "slow_polls": Incident(incidents.slow_polls, [LOOP], "billing"),
    "group_on_offline_partition": Incident(incidents.offline_partition, [DOWN], "billing", on_apache=True),
    "rebalance_without_quorum": Incident(incidents.rebalance_without_quorum, [LOST], "billing"),
    "dead_broker_and_stuck_group": Incident(both(incidents.stuck_group, fail("kill", 3)), [DOWN, STUCK], "jobs-0"),
    "dead_broker_and_controller": Incident(fail("kill", 3, 701), ["controller 701 is down", DOWN], "701", SEPARATE),
    "failed_disk_and_loop": Incident(both(incidents.rebalance_loop, incidents.failed_disk), [DISK, LOOP], "2", ("--log-dirs", "2")),
}
# Finding of `kr group explain` for the causes that lie in a group.
GROUP_FINDINGS = {
    "stuck-group": "stuck", "slow-group": "slow", "expiring-records": "expiring",
    "lost-records": "out-of-range", "stuck-rebalance": "rebalancing",
}  # fmt: skip


def fetch(url):
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, timeout=30) as response:
            return response.read().decode()
    except OSError:
        return ""


def setUpModule():
    if is_disk_full():
        raise RuntimeError("every view would report the full disk of this machine: set TMPDIR to another disk")


class Views:
    """A running screen, a running exporter, and the commands, for a user who has no dev clusters."""

    def __init__(self, test, cluster):
        self.home = cluster.home / "user"
        self.home.mkdir()
        self._env, self._address = {"HOME": str(self.home), "PATH": cluster.env["PATH"]}, ("-b", cluster.bootstrap)
        exporter = test.enterContext(Background([KR, "pulse", "--listen", "0", *self._address], self.home / "exporter", env=self._env))
        self.url = until("it listens", lambda: exporter.running() and re.search(r"http://\S+", exporter.err.read_text()))[0]
        self._tmux("new", "-d", "-x", 100, "-y", 40, shlex.join([KR, "tui", "--ascii", *self._address]))
        test.addCleanup(self._tmux, "kill-server")
        until("the screen is drawn", lambda: "Pulse" in self.screen())
        self._tmux("send-keys", "A")

    def _tmux(self, *words):
        return run(["tmux", "-S", self.home / "tmux", *words], env=self._env).stdout.decode()

    def screen(self):
        return self._tmux("capture-pane", "-p")

    def document(self, *words):
        done = run([KR, *words, *self._address, "-o", "json"], env=self._env, check=False)
        return json.loads(done.stdout)

    def of_screen(self):
        return re.findall(r"^\| (\S.*?) !!? *[|#]$", self.screen(), re.MULTILINE)

    def of_exporter(self):
        return re.findall(r'cause="([^"]*)",severity="(?:error|warning)"', fetch(self.url))

    def of_commands(self, *name):
        """Returns the alarms of `kr doctor`, `kr pulse` and `kr explain`."""
        with concurrent.futures.ThreadPoolExecutor() as pool:
            doctor, pulse, explain = pool.map(lambda words: self.document(*words), (["doctor"], ["pulse"], ["explain", *name]))
        found = (doctor["summary"]["causes"], pulse["items"][0]["causes"], explain["items"])
        return [[cause for cause in causes if cause["severity"] != "info"] for causes in found]


def dev_cluster(*options):
    return Cluster("diagnosis", "--profile", "real", *(f"--set={key}={value}" for key, value in SETTINGS.items()), *options)


def apache_cluster():
    return ApacheCluster("diagnosis", NEWEST, settings=SETTINGS)


def check(test, cluster, incident):
    incident.stage(incidents.Stage(test.enterContext(cluster), test))
    views = Views(test, cluster)
    fits = lambda titles: len(titles) == len(incident.causes) and all(map(re.match, incident.causes, titles))
    until("the screen names the causes", lambda: fits(views.of_screen()), 60, views.screen, poll=0.5)
    doctor, pulse, explain = views.of_commands(incident.name)
    for view, causes in (("doctor", doctor), ("pulse", pulse)):
        test.assertTrue(fits([cause["title"] for cause in causes]), f"{view}: {causes}")
    test.assertRegex(explain[0]["title"], incident.causes[0])
    test.assertIn("`kr ", " ".join(explain[0]["next"]))
    kinds = [cause["cause"] for cause in doctor]
    until(f"the exporter has {kinds}", lambda: views.of_exporter() == kinds, 30, views.of_exporter, poll=0.5)
    if incident.name == "billing":
        explained = views.document("group", "explain", "billing")
        test.assertEqual([], explained["errors"])
        findings = explained["items"][0]["findings"]
        test.assertEqual(GROUP_FINDINGS.get(kinds[0], kinds[0]), findings[0]["id"], findings)
    elif "-" in incident.name:
        evidence = views.document("partition", "explain", incident.name)["items"][0]["evidence"]
        test.assertRegex(evidence[0]["finding"], incident.causes[0])


class OnDev(unittest.TestCase):
    """One test for each incident, and the healthy situations."""

    def check_healthy(self, situation, seconds):
        cluster = self.enterContext(dev_cluster())
        situation(incidents.Stage(cluster, self))
        views, end = Views(self, cluster), time.monotonic() + seconds
        with concurrent.futures.ThreadPoolExecutor() as pool:
            while time.monotonic() < end:
                commands = pool.submit(views.of_commands)
                while not commands.done():
                    time.sleep(1)
                    self.assertEqual(([], []), (views.of_screen(), views.of_exporter()), views.screen())
                self.assertEqual([[], [], []], commands.result())
        until("everything was checked", lambda: re.search(r"^kr_pulse_alarms\S* 0$", fetch(views.url), re.MULTILINE))

    def test_healthy_new_cluster(self):
        self.check_healthy(both(), 5)

    def test_healthy_groups_of_ten_kinds(self):
        self.check_healthy(incidents.busy_groups, 140)

    def test_healthy_forgotten_group(self):
        self.check_healthy(incidents.forgotten_group, 15)

    def test_healthy_deployment(self):
        self.check_healthy(incidents.deployment, 35)

    def test_healthy_throttled_move(self):
        self.check_healthy(incidents.throttled_move, 15)

    def test_prometheus_scrapes_odd_names_fires_a_rule_and_fills_the_dashboard(self):
        cluster, odd = self.enterContext(dev_cluster()), 'a "b" \\ {c=1}\nd'
        stage = incidents.Stage(cluster, self)
        stage.topic("jobs", old=5)
        stage.member(odd).commit(1)
        views, address = Views(self, cluster), f"127.0.0.1:{free_ports(1)[0]}"
        config = {
            "global": {"scrape_interval": "2s", "evaluation_interval": "2s"},
            "rule_files": [str(RULES)],
            "scrape_configs": [{"job_name": "kr", "static_configs": [{"targets": [views.url.split("/")[2]]}]}],
        }
        (views.home / "prometheus.yml").write_text(json.dumps(config))
        paths = (f"--config.file={views.home}/prometheus.yml", f"--storage.tsdb.path={views.home}/data")
        server = self.enterContext(Background(["prometheus", *paths, f"--web.listen-address={address}"], views.home / "server"))
        alerts = lambda: fetch(f"http://{address}/api/v1/alerts")
        until("a rule fires", lambda: server.running() and "firing" in alerts(), 240, alerts, poll=1)
        labels = [alert["labels"] for alert in json.loads(alerts())["data"]["alerts"]]
        self.assertIn(("stuck-group", f"group {odd}"), [(found.get("cause"), found.get("target")) for found in labels])
        self.assertIn(odd, [found.get("group") for found in labels])
        run(["promtool", "check", "metrics"], stdin=fetch(views.url).encode())

        for panel in json.loads(DASHBOARD.read_text())["panels"]:
            query = urllib.parse.urlencode({"query": panel["targets"][0]["expr"].replace("$cluster", ".+")})
            answer = json.loads(fetch(f"http://{address}/api/v1/query?{query}"))
            self.assertTrue(answer["data"]["result"], panel["title"])

    def test_service_that_dies_is_an_alarm_where_it_was_seen_working(self):
        cluster = self.enterContext(dev_cluster())
        stage = incidents.Stage(cluster, self)
        stage.topic("jobs")
        member, views = stage.member().commit(0), Views(self, cluster)
        for _ in range(40):
            time.sleep(1)
            member.heartbeat()

        member.leave()
        stage.kr("produce", "jobs", "-T", "-1h", stdin=b"record\n")
        stage.write("jobs")
        until("the exporter has an alarm", lambda: views.of_exporter() == ["stopped-group"], 200, views.of_exporter, poll=1)
        until("the screen has it", lambda: "group billing has stopped" in "".join(views.of_screen()), 60, views.screen, poll=1)
        first = views.document("explain")["items"][0]
        self.assertEqual(("stopped-group", "info"), (first["cause"], first["severity"]))


class OnApache(unittest.TestCase):
    """The incidents that need no fault injection."""


for _name, _incident in INCIDENTS.items():
    setattr(OnDev, f"test_{_name}", lambda test, it=_incident: check(test, dev_cluster(*it.options), it))
    if _incident.on_apache:
        setattr(OnApache, f"test_{_name}", lambda test, it=_incident: check(test, apache_cluster(), it))
