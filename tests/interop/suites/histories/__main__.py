"""Runs one history: `python -m histories [--shrink] [--no-skips] TRAIT... STEP...`, with a Python that has confluent-kafka."""

import argparse
import signal
import sys

from .runner import Failure, run_history
from .shrinking import shrink
from .steps import History, Step

SETTLE_SECONDS = 30
# Shrinking runs many failing histories, and does not decide the verdict.
SHRINK_SETTLE_SECONDS = 3


def fails_alike(steps: list[Step], original: Failure) -> bool:
    failure = run_history(History(original.history.traits, steps), SHRINK_SETTLE_SECONDS).failure
    return failure is not None and type(failure.error) is type(original.error)


def replay_command(history: History) -> str:
    return f"KR_INTEROP_HISTORY='{' '.join(history.words())}' tests/interop/run histories"


def report(failure: Failure, *, shrinks: bool) -> None:
    history = failure.history
    print(failure.cluster_report)
    print(f"step {len(history.steps)} ({history.steps[-1]}) failed: {failure.error}")
    print(f"to repeat and shrink this: {replay_command(history)}", flush=True)

    if shrinks:
        for steps in shrink(history.steps, lambda candidate: fails_alike(candidate, failure)):
            print(f"shrunk to {len(steps)} steps: {replay_command(History(history.traits, steps))}", flush=True)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--shrink", action="store_true", help="shorten the history if it fails")
    parser.add_argument("--no-skips", action="store_true", help="fail if a step does not apply")
    parser.add_argument("words", nargs="+")
    arguments = parser.parse_args()

    history = History.from_words(arguments.words)
    outcome = run_history(history, SETTLE_SECONDS)
    if outcome.failure is not None:
        report(outcome.failure, shrinks=arguments.shrink)
        return 1
    if arguments.no_skips and outcome.skipped:
        print("these steps did not apply:", *outcome.skipped)
        return 1

    print(f"agrees; {len(history.steps) - len(outcome.skipped)} of {len(history.steps)} steps applied")
    return 0


if __name__ == "__main__":
    # Stop the cluster on SIGTERM too.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    sys.exit(main())
