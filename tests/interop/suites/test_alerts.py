"""The rules of docs/admin/alerts.yml, which `promtool` evaluates in virtual time."""

import collections
import json
import pathlib
import subprocess
import tempfile
import unittest

RULES = pathlib.Path(__file__).parents[3] / "docs" / "admin" / "alerts.yml"


def series(name, **labels):
    return name, tuple(labels.items())


def cause(name, group="billing", **labels):
    return {series("kr_pulse_cause", cause=name, severity="warning", target=f"group {group}", **labels): 1}


def lag(group="billing", topics=("orders", "refunds"), **gauges):
    """Returns a scrape in which a group is measured. A gauge that is None has no sample."""
    gauges = {name: value for name, value in ({"end_offsets": 9} | gauges).items() if value is not None}
    samples = {series(f"kr_group_lag_{name}", group=group, topic=topic): gauges[name] for name in gauges for topic in topics}
    return NO_GROUPS | samples


EXPORTER_DOWN = {}
CLUSTER_DOWN = {series("kr_pulse_up"): 0}
COORDINATOR_DOWN = {series("kr_pulse_up"): 1, series("kr_group_lag_list_complete"): 0}
NO_GROUPS = {series("kr_pulse_up"): 1, series("kr_group_lag_list_complete"): 1}
UNMEASURED = NO_GROUPS | {series("kr_group_lag_unmeasured", group="billing"): 1}
LEADER_DOWN = lag(members=0, end_offsets=None)
HEALTHY = lag(members=2, seconds=3)
BEHIND = lag(members=2, seconds=1000)
STOPPED = lag(members=0, seconds=1000)
LATE = BEHIND | cause("late-group")
MISSING_DATA = [EXPORTER_DOWN, CLUSTER_DOWN, COORDINATOR_DOWN, UNMEASURED, LEADER_DOWN]


def input_series(scrapes):
    """Converts one scrape per minute to the input of promtool. The exporter has a new address after each restart."""
    values = collections.defaultdict(lambda: ["stale"] * len(scrapes))
    for minute, scrape in enumerate(scrapes):
        instance = f"exporter-{scrapes[:minute].count(EXPORTER_DOWN)}"
        for (name, labels), value in scrape.items():
            pairs = [f"{key}={json.dumps(text)}" for key, text in (*labels, ("cluster_id", "c"), ("instance", instance))]
            values[f"{name}{{{','.join(pairs)}}}"][minute] = str(value)
    return [{"series": name, "values": " ".join(samples)} for name, samples in values.items()]


class Alerts(unittest.TestCase):
    def check(self, scrapes, firing=(), alert="KafkaGroupBehind"):
        """Checks that exactly one alert about a group fires in the minutes `firing`, and none in the others."""
        query = 'count by (alertname) (ALERTS{alertstate="firing", target=~"(?s)group .+"})'
        one = [{"labels": f'{{alertname="{alert}"}}', "value": 1}]
        checks = [
            {"expr": query, "eval_time": f"{minute}m", "exp_samples": one if minute in firing else []}
            for minute in range(len(scrapes))
        ]
        self.evaluate(scrapes, promql_expr_test=checks)

    def evaluate(self, scrapes, **checks):
        test = {"interval": "1m", "input_series": input_series(scrapes), **checks}
        with tempfile.NamedTemporaryFile("w") as file:
            json.dump({"rule_files": [str(RULES)], "evaluation_interval": "30s", "tests": [test]}, file)
            file.flush()
            result = subprocess.run(["promtool", "test", "rules", file.name], capture_output=True, text=True, check=False)
        self.assertEqual(0, result.returncode, result.stdout + result.stderr)

    def test_late_group_has_one_alert_until_it_recovers_or_is_deleted_or_ignored(self):
        stuck, slow = (LATE | cause(name, explains="late-group") for name in ("stuck-group", "slow-group"))
        for end in (HEALTHY, BEHIND, NO_GROUPS, lag(members=0, seconds=1000, ignored=1), HEALTHY | COORDINATOR_DOWN):
            self.check([stuck] * 5 + [slow] * 5 + [end] * 10 + [EXPORTER_DOWN] * 5, firing=range(1, 13))

    def test_alert_has_the_evidence_of_the_exporter(self):
        scrape = lag(topics=["refunds"], members=2, seconds=1000, allowed_seconds=60, abandoned=1)
        scrape |= cause("late-group") | cause("stuck-group", explains="late-group")
        labels = {"cluster_id": "c", "group": "billing", "severity": "warning", "cause": "late-group", "target": "group billing"}
        annotations = {
            "summary": "group billing is late; run kr explain --group billing",
            "description": "Reason: stuck-group. A record in refunds has waited for 16m 40s. Members: 2. Limit: 1m 0s. "
            "A single command may not see this delay.",
        }
        alerts = [{"exp_labels": labels, "exp_annotations": annotations}]
        self.evaluate([scrape] * 4, alert_rule_test=[{"eval_time": "3m", "alertname": "KafkaGroupBehind", "exp_alerts": alerts}])

    def test_group_with_a_line_feed_in_its_name_recovers(self):
        odd = 'a "b"\nc'
        self.check([cause("late-group", odd)] * 5 + [lag(odd, members=1) | COORDINATOR_DOWN] * 9, firing=range(1, 8))

    def test_group_that_is_late_for_a_moment_has_no_alert(self):
        self.check([LATE] + [HEALTHY] * 5)

    def test_other_alarms_keep_their_alert(self):
        self.check([HEALTHY | cause("lost-records")] * 5 + [HEALTHY], firing=range(1, 5), alert="KafkaProblem")

    def test_missing_data_does_not_end_an_alert(self):
        for missing in MISSING_DATA:
            self.check([LATE] * 5 + [missing] * 80 + [BEHIND] * 2 + [LATE] * 3, firing=range(1, 90))

    def test_late_group_stays_late_without_members_after_a_restart(self):
        self.check([LATE] * 4 + [EXPORTER_DOWN] + [STOPPED] * 15, firing=range(1, 20))

    def test_stopped_service_has_one_alert_across_a_restart_until_it_recovers(self):
        outage = [STOPPED | cause("late-group")] * 5 + [EXPORTER_DOWN] * 2 + [STOPPED] * 180
        for end in (HEALTHY, NO_GROUPS, lag(members=0, seconds=0), lag(members=0, seconds=1000, allowed_seconds=3600)):
            self.check([HEALTHY] * 13 + outage + [end] * 10, firing=range(14, 203))

    def test_service_is_remembered_while_it_is_unknown_or_has_nothing_to_read(self):
        for pause in (*MISSING_DATA, lag(members=0, seconds=0)):
            self.check([HEALTHY] * 13 + [pause] * 87 + [STOPPED] * 5, firing=range(101, 105))

    def test_members_count_across_a_restart(self):
        self.check([HEALTHY] * 6 + [EXPORTER_DOWN] + [HEALTHY] * 6 + [STOPPED] * 5, firing=range(14, 18))

    def test_job_that_runs_for_less_than_twelve_minutes_has_no_alert(self):
        self.check(([HEALTHY] * 11 + [STOPPED] * 4) * 3)
        self.check([HEALTHY] * 5 + [EXPORTER_DOWN] * 10 + [STOPPED] * 5)

    def test_new_group_with_the_name_of_a_deleted_service_has_no_alert(self):
        self.check([HEALTHY] * 13 + [NO_GROUPS] * 5 + [STOPPED] * 5)

    def test_stopped_service_within_its_limit_or_ignored_has_no_alert(self):
        for gauges in ({"seconds": 110}, {"seconds": 1000, "allowed_seconds": 3600}, {"seconds": 1000, "ignored": 1}):
            self.check([HEALTHY] * 13 + [lag(members=0, **gauges)] * 5)

    def test_console_consumer_has_no_alert(self):
        self.check([lag("console-consumer-7", members=1)] * 13 + [lag("console-consumer-7", members=0, seconds=1000)] * 5)

    def test_topic_that_a_service_no_longer_read_has_no_alert(self):
        running = HEALTHY | lag(topics=["old"], members=2, seconds=1000, abandoned=1)
        stopped = lag(members=0, seconds=0) | lag(topics=["old"], members=0, seconds=1000)
        self.check([running] * 13 + [stopped] * 5)
