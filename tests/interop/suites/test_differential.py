"""Random requests of every API and version get the same answers from `kr dev` as from Apache Kafka, field by field.

KR_INTEROP_REQUESTS sets the number of requests for each seed (default 12,000), and KR_INTEROP_SEED the seeds (default 1,2,3,4,5).
KR_INTEROP_SCENARIOS selects scenarios by their names, separated by commas.
"""

import collections
import os
import pathlib
import unittest

from compared_broker import error_codes, schemas
from differential.known import KNOWN, explanation, matching
from differential.plan import Plan
from differential.planted import wrong_answers
from differential.scenario import Results

COUNT = int(os.environ.get("KR_INTEROP_REQUESTS", "12000"))
SEEDS = [int(seed) for seed in os.environ.get("KR_INTEROP_SEED", "1,2,3,4,5").split(",")]
ONLY = [name for name in os.environ.get("KR_INTEROP_SCENARIOS", "").split(",") if name]
IS_DEFAULT = not os.environ.keys() & {"KR_INTEROP_REQUESTS", "KR_INTEROP_SEED", "KR_INTEROP_SCENARIOS"}
PAGE = pathlib.Path(__file__).parents[3] / "docs" / "dev" / "differences.md"
# APIs that only get refusals: their quorum is static, and has no snapshot.
NEVER_SUCCEED = {"AddRaftVoter", "RemoveRaftVoter", "UpdateRaftVoter", "FetchSnapshot"}


def report(differences):
    """The first difference of each kind, with the requests before it."""
    kinds = collections.defaultdict(list)
    for difference in differences:
        kinds[difference.request.api, difference.path].append(difference)
    lines = []
    for first, *others in kinds.values():
        scenario, *exchanges = first.history
        lines.append(f"{1 + len(others)} times {first}, in {scenario}")
        for request, theirs, _ in exchanges[:-3]:
            lines.append(f"  {request.api} v{request.version} ({request.mutation}): {error_codes(theirs) or theirs}"[:200])
        for request, theirs, ours in exchanges[-3:]:
            lines += [f"  {request}"[:1000], f"    Kafka:  {theirs}"[:1000], f"    kr dev: {ours}"[:1000]]
    return "\n".join(lines)


class DifferentialSuite(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.results = Results()
        for seed in SEEDS:
            # The requests of a seed depend on the versions that were sent before.
            cls.plan = Plan(schemas(), results := Results(), seed, COUNT, ONLY)
            cls.plan.one_node()
            cls.plan.secured_node()
            cls.plan.three_nodes()
            cls.results.add(results)
        seen = collections.Counter(map(explanation, cls.results.differences))
        print(f"{cls.results.sent.total()} requests, {cls.results.mutated} of them mutated, in {len(cls.results.sent)} versions")
        print(*(f"{count:6} {situation}" for situation, count in seen.most_common()), sep="\n")

    def test_every_difference_is_known(self):
        unknown = [difference for difference in self.results.differences if not explanation(difference)]
        if unknown:
            self.fail(report(unknown))

    @unittest.skipUnless(IS_DEFAULT, "other requests reach other situations")
    def test_every_known_difference_occurs(self):
        used = {entry for difference in self.results.differences for _, entry in matching(difference)}
        self.assertEqual([], [entry.pattern.pattern for entries in KNOWN.values() for entry in entries if entry not in used])

    def test_planted_wrong_answers_are_not_excused(self):
        planted, excused = 0, []
        for found in wrong_answers(self.results.histories):
            self.assertNotEqual([], found)
            planted += 1
            excused += found if all(map(explanation, found)) else []
        print(f"{planted} wrong answers ", end="")
        self.assertGreater(planted, 0)
        if excused:
            self.fail(report(excused))

    def test_known_differences_are_in_the_manual(self):
        page = PAGE.read_text()
        self.assertEqual([], [situation for situation in KNOWN if f"| {situation} |" not in page])

    @unittest.skipIf(ONLY, "only some scenarios ran")
    def test_every_served_version_is_sent_to_each_listener(self):
        self.assertEqual([], [each for each in self.plan.unsent() if not self.results.sent[each]])

    @unittest.skipIf(ONLY, "only some scenarios ran")
    def test_requests_get_beyond_the_first_refusal(self):
        self.assertEqual(set(), {api for api, codes in self.results.codes.items() if 0 not in codes} - NEVER_SUCCEED)
