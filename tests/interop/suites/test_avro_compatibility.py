"""`kr schema check` gives the verdicts of Avro's Java library for random pairs of schemas, in both directions.

KR_INTEROP_PAIRS and KR_INTEROP_SEED set the number of pairs and their seed.
"""

import collections
import json
import os
import pathlib
import subprocess
import tempfile
import unittest

from avro_schemas import Drafts, render
from cluster import KR
from kafka_tools import CACHE
from versions import AVRO

PAIRS = int(os.environ.get("KR_INTEROP_PAIRS", "5000"))
SEED = int(os.environ.get("KR_INTEROP_SEED", "1"))
# Variants of one schema, which one run of `kr` compares with it.
VARIANTS = 10
PROGRAM = pathlib.Path(__file__).parent.parent / "avro" / "Verdicts.java"


def verdicts_of_java(pairs):
    """Returns for each pair if the first schema reads the second, and the second the first."""
    lines = "".join(f"{one}\t{other}\n" for one, other in pairs)
    command = ["java", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", CACHE / f"avro-{AVRO}" / "*", PROGRAM]
    ran = subprocess.run(command, input=lines, text=True, capture_output=True, check=False)
    assert ran.returncode == 0, ran.stderr
    return [tuple(word == "true" for word in line.split("\t")) for line in ran.stdout.splitlines()]


def verdicts_of_kr(schema, variants, directory):
    names = [f"{index}.avsc" for index in range(len(variants))]
    for name, text in zip([*names, "new.avsc"], [*variants, schema], strict=True):
        (directory / name).write_text(text)
    command = [KR, "schema", "check", *names, "new.avsc", "--level", "FULL", "-o", "json"]
    ran = subprocess.run(command, cwd=directory, env={"HOME": str(directory)}, text=True, capture_output=True, check=False)
    assert ran.returncode in (0, 3), ran.stderr
    broken = {(conflict["reader"], conflict["writer"]) for conflict in json.loads(ran.stdout)["items"][0]["conflicts"]}
    assert ran.returncode == (3 if broken else 0), ran.stdout
    return [(("new.avsc", name) not in broken, (name, "new.avsc") not in broken) for name in names]


class AvroCompatibilitySuite(unittest.TestCase):
    def test_verdicts_equal_those_of_java(self):
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        drafts, pairs, ours = Drafts(SEED), [], []
        for index in range(PAIRS // VARIANTS):
            draft = drafts.record(3) if index % 4 else drafts.any(2)
            schema, variants = render(draft), [render(drafts.variant(draft)) for _ in range(VARIANTS)]
            pairs += [(schema, variant) for variant in variants]
            ours += verdicts_of_kr(schema, variants, directory)
        theirs = verdicts_of_java(pairs)
        differing = [(pair, own, java) for pair, own, java in zip(pairs, ours, theirs, strict=True) if own != java]
        differing.sort(key=lambda entry: len(str(entry)))
        shown = "\n".join(f"kr {own}, Java {java}:\n  {one}\n  {other}" for (one, other), own, java in differing[:5])
        self.assertEqual(len(differing), 0, f"seed {SEED}\n{shown}")
        # Each of the four outcomes is common, so agreement is not trivial.
        counts = collections.Counter(theirs)
        self.assertTrue(len(counts) == 4 and min(counts.values()) > PAIRS // 20, counts)
