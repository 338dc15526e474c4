"""Runs one history: `python -m histories [--shrink] STEP...`, with a Python that has confluent-kafka."""

import argparse
import signal
import sys

from .runner import Failure, run_history
from .shrinking import shrink
from .steps import Step

SETTLE_SECONDS = 30
# Shrinking runs many failing histories, and does not decide the verdict.
SHRINK_SETTLE_SECONDS = 3


def fails_alike(steps: list[Step], original: Failure) -> bool:
    failure = run_history(steps, SHRINK_SETTLE_SECONDS)
    return failure is not None and type(failure.error) is type(original.error)


def replay_command(steps: list[Step]) -> str:
    return f"KR_INTEROP_HISTORY='{' '.join(map(str, steps))}' tests/interop/run histories"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--shrink", action="store_true")
    parser.add_argument("steps", nargs="+", type=Step.from_text)
    arguments = parser.parse_args()

    failure = run_history(arguments.steps, SETTLE_SECONDS)
    if failure is None:
        return 0

    print(failure.cluster_report)
    print(f"step {len(failure.steps)} ({failure.steps[-1]}) failed: {failure.error}")
    print(f"to repeat and shrink this: {replay_command(failure.steps)}", flush=True)
    if arguments.shrink:
        for steps in shrink(failure.steps, lambda candidate: fails_alike(candidate, failure)):
            print(f"shrunk to {len(steps)} steps: {replay_command(steps)}", flush=True)
    return 1


if __name__ == "__main__":
    # Stop the cluster on SIGTERM too.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    sys.exit(main())
