"""Every view names the true cause of an incident first, and none raises an alarm for a healthy cluster.

The views start during the incident. Afterwards, the commands that they advise are run.
"""

import concurrent.futures
import dataclasses
import functools
import json
import pathlib
import re
import time
import unittest
import urllib.parse

import incidents
from apache_cluster import ApacheCluster, free_ports
from cluster import Cluster, require_free_disk
from situations import SITUATIONS
from versions import LAST_ZOOKEEPER, NEWEST, OLD_KRAFT, OLDEST_ZOOKEEPER
from views import Views, fetch
from waiting import Background, run, until

RULES = pathlib.Path(__file__).parents[3] / "docs" / "admin" / "alerts.yml"
DASHBOARD = RULES.with_name("dashboard.json")
SETTINGS = {
    "transaction.partition.verification.enable": "false",
    "replica.lag.time.max.ms": 4000,
    "offsets.topic.num.partitions": 4,
    "group.initial.rebalance.delay.ms": 0,
}
# Finding of `kr explain` for the causes that lie in a group.
GROUP_FINDINGS = {"late-group": "late", "expiring-records": "expiring", "lost-records": "out-of-range"}


def apache_cluster(**options):
    require_free_disk()
    return ApacheCluster("diagnosis", settings=SETTINGS, **options)


def dev_cluster(*options):
    return Cluster("diagnosis", "--profile", "real", *(f"--set={key}={value}" for key, value in SETTINGS.items()), *options)


def check(test, cluster, situation):
    test.maxDiff = None
    stage = incidents.Stage(test.enterContext(cluster), test)
    situation.stage(stage)
    views = Views(test, cluster, stage.view_options)
    if situation.causes:
        follow_advice(test, stage, views, check_incident(test, views, situation))
    else:
        check_healthy(test, views, stage.meanwhile, situation.seconds)


def check_incident(test, views, incident):
    """Returns the alarms."""
    fits = lambda titles: len(titles) == len(incident.causes) and all(map(re.match, incident.causes, titles))
    until("the screen names the causes", lambda: fits(views.of_screen()), 60, views.screen, poll=0.5)
    doctor, pulse, explain = views.of_commands(*incident.name.split())
    for view, causes in (("doctor", doctor), ("pulse", pulse)):
        test.assertTrue(fits([cause["title"] for cause in causes]), f"{view}: {causes}")
    test.assertRegex(explain[0]["title"], incident.causes[0])
    test.assertIn("`kr ", " ".join(explain[0]["next"]))
    for line in views.first_lines():
        test.assertRegex(line.replace(" and keeps restarting", ""), f"^Not healthy: (?:{incident.causes[0]})")
    kinds = [cause["cause"] for cause in doctor]
    # Kafka 3 does not list a fenced broker. Only a view that has its address from the metadata log finds it frozen.
    more_exact = ["broker-frozen" if "is down, frozen" in cause["title"] else cause["cause"] for cause in doctor]
    until(f"the exporter has {kinds}", lambda: views.of_exporter() in (kinds, more_exact), 30, views.of_exporter, poll=0.5)
    if incident.name == "billing":
        explained = views.document("explain", "--group", "billing")
        test.assertEqual([], explained["errors"])
        findings = explained["summary"]["group"]["findings"]
        alarms = [finding["id"] for finding in findings if finding["alarm"]]
        test.assertCountEqual([GROUP_FINDINGS.get(kind, kind) for kind in kinds], alarms, findings)
    elif "-" in incident.name:
        evidence = views.document("explain", incident.name)["summary"]["partitions"][0]["evidence"]
        test.assertRegex(evidence[0]["finding"], incident.causes[0])
    return doctor


def follow_advice(test, stage, views, causes):
    """Runs the advised commands, except for those that confirm a repair which the operator makes."""
    for cause in causes:
        for line in re.findall(r"`(kr [^`]+)`", " ".join(cause["next"])):
            if re.search(r" (wait --for|doctor --only) ", line):
                continue
            if "group reset" in line:
                stage.kr("group", "member", "remove", "billing", "--all", "--yes", check=False)
            done = views.type(line)
            # A check that finds the problem exits with 3, and the test of the connection with 4.
            expected = (0, 3, 4) if "context doctor" in line else (0, 3)
            test.assertIn(done.returncode, expected, f"{line}: {done.stderr.decode()}")


def check_healthy(test, views, meanwhile, seconds):
    end = time.monotonic() + seconds
    with concurrent.futures.ThreadPoolExecutor() as pool:
        action = pool.submit(meanwhile)
        while time.monotonic() < end or not action.done():
            commands = pool.submit(views.of_commands)
            while not commands.done():
                time.sleep(1)
                test.assertEqual(([], []), (views.of_screen(), views.of_exporter()), views.screen())
            test.assertEqual([[], [], []], commands.result())
        action.result()
    until("everything was checked", lambda: re.search(r"^kr_pulse_alarms\S* 0$", fetch(views.url), re.MULTILINE))


class OnDev(unittest.TestCase):
    """One test for each situation, and those that need more than the table offers."""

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
        self.assertIn(("late-group", f"group {odd}"), [(found.get("cause"), found.get("target")) for found in labels])
        self.assertIn(odd, [found.get("group") for found in labels])
        run(["promtool", "check", "metrics"], stdin=fetch(views.url).encode())

        for panel in json.loads(DASHBOARD.read_text())["panels"]:
            query = urllib.parse.urlencode({"query": panel["targets"][0]["expr"].replace("$cluster", ".+")})
            answer = json.loads(fetch(f"http://{address}/api/v1/query?{query}"))
            self.assertTrue(answer["data"]["result"], panel["title"])

    def test_group_that_stops_after_a_short_run_is_a_note_in_every_view(self):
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
        until("the exporter has a note", lambda: 'cause="stopped-group",severity="info"' in fetch(views.url), 200, poll=1)
        until("the screen has it", lambda: "note: group billing has no members" in views.screen(), 60, views.screen, poll=1)
        self.assertEqual(([], []), (views.of_screen(), views.of_exporter()))
        first = views.document("explain")["items"][0]
        self.assertEqual(("stopped-group", "info"), (first["cause"], first["severity"]))


def add_tests(case, release):
    """Adds the situations that need no fault injection, on a release of Apache Kafka."""
    for name, situation in SITUATIONS.items():
        if situation.causes_on_kafka_2 and release["version"].startswith("2."):
            situation = dataclasses.replace(situation, causes=situation.causes_on_kafka_2)
        if situation.apache and (release["mode"] == "kraft" or not situation.needs_kraft):
            cluster = functools.partial(apache_cluster, **release, **situation.apache)
            setattr(case, f"test_{name}", lambda test, cluster=cluster, it=situation: check(test, cluster(), it))


class OnApache(unittest.TestCase):
    """The newest release."""


class OnOldestZooKeeper(unittest.TestCase):
    """Kafka 2."""


class OnLastZooKeeper(unittest.TestCase):
    """Kafka 3 with ZooKeeper."""


class OnOldKraft(unittest.TestCase):
    """Kafka 3 with KRaft."""


add_tests(OnApache, {"version": NEWEST, "mode": "kraft"})
add_tests(OnOldestZooKeeper, OLDEST_ZOOKEEPER)
add_tests(OnLastZooKeeper, LAST_ZOOKEEPER)
add_tests(OnOldKraft, OLD_KRAFT)
for _name, _situation in SITUATIONS.items():
    if _situation.dev is not None:
        setattr(OnDev, f"test_{_name}", lambda test, it=_situation: check(test, dev_cluster(*it.dev), it))
