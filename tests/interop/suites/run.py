"""Runs the suites and prints a summary."""

import collections
import pathlib
import signal
import sys
import time
import unittest

from versions import SHORT

HERE = pathlib.Path(__file__).parent
# Suites of `--short`, which has a few minutes.
SHORT_SUITES = "admin_dev admin_kraft clients files histories kcat laws moves wheel".split()


class Result(unittest.TextTestResult):
    """Times each test. On a failure, prints the state of the cluster before it is torn down."""

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.seconds = {}

    def startTest(self, test):
        super().startTest(test)
        self.seconds[test.id()] = -time.monotonic()

    def stopTest(self, test):
        # unittest skips these after an interrupt.
        test.doCleanups()
        self.seconds[test.id()] += time.monotonic()
        super().stopTest(test)

    def addFailure(self, test, err):
        super().addFailure(test, err)
        self.show(test, self.failures)

    def addError(self, test, err):
        super().addError(test, err)
        self.show(test, self.errors)

    def show(self, test, kind):
        """Prints the latest failure immediately, followed by the state of the test's cluster."""
        self.stream.writeln(kind[-1][1])
        if hasattr(test, "cluster"):
            self.stream.writeln(test.cluster.report())


def main(words):
    names = [word for index, word in enumerate(words) if word != "-k" and words[index - 1 : index] != ["-k"]]
    patterns = [words[index + 1] for index, word in enumerate(words[:-1]) if word == "-k"]
    loader = unittest.TestLoader()
    loader.testNamePatterns = [f"*{pattern}*" for pattern in patterns] or None
    known = sorted(path.stem.removeprefix("test_") for path in HERE.glob("test_*.py"))
    unknown = set(names) - set(known)
    if unknown:
        sys.exit(f"interop: no suite {', '.join(sorted(unknown))}; there are {', '.join(known)}")
    default = SHORT_SUITES if SHORT else known
    suites = [loader.loadTestsFromName(f"test_{name}") for name in names or default]
    runner = unittest.TextTestRunner(stream=sys.stdout, verbosity=2, resultclass=Result)
    result = runner.run(unittest.TestSuite(suites))
    by_suite = collections.Counter()
    for name, seconds in result.seconds.items():
        by_suite[name.partition(".")[0]] += seconds
    print("interop: the suites:", *(f"{seconds:6.1f} s  {name}" for name, seconds in by_suite.most_common()), sep="\n  ")
    slowest = sorted(result.seconds.items(), key=lambda test: -test[1])[:20]
    print("interop: the slowest tests:", *(f"{seconds:6.1f} s  {name}" for name, seconds in slowest), sep="\n  ")
    # A test with several failed subtests counts once.
    bad = len({getattr(test, "test_case", test).id() for test, _ in result.failures + result.errors})
    print(f"interop: {result.testsRun - bad} passed, {bad} failed")
    sys.exit(bad > 0 or result.testsRun == 0)


if __name__ == "__main__":
    # Raise KeyboardInterrupt on SIGTERM, so that child processes are stopped. unittest treats any other exception as a
    # failed test.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    main(sys.argv[1:])
