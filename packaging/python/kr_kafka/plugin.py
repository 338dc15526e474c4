"""pytest plugin: the fixtures `kafka`, `kafka_session` and `kafka_options`, and the marker `kafka`."""

import contextlib
from collections.abc import Generator, Iterator
from typing import Any, cast

import pytest

from .kafka import Kafka, Options, start
from .program import KrError

KAFKA = pytest.StashKey[Kafka]()


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "kafka(**options): give the test a Kafka cluster of its own with these options")


@pytest.fixture(scope="session")
def kafka_options() -> Options:
    """Options of the shared cluster. Override this fixture in conftest.py to change them."""
    return {}


@pytest.fixture(scope="session")
def kafka_session(kafka_options: Options) -> Iterator[Kafka]:
    """The cluster that the tests of this process share, for fixtures that outlive a test."""
    with start(kafka_options) as cluster:
        yield cluster
        cluster.check_faults()


@pytest.fixture
def kafka(request: pytest.FixtureRequest, kafka_options: Options) -> Iterator[Kafka]:
    """A Kafka cluster. The topics of `topic` and the faults are removed after the test."""
    options: dict[str, Any] = {}
    # The marker that is closest to the test comes first.
    for marker in request.node.iter_markers("kafka"):
        if marker.args:
            raise TypeError("the marker kafka takes only named options, such as nodes=1")
        options = {**marker.kwargs, **options}
    with contextlib.ExitStack() as stack:
        if options or kafka_options.get("fresh"):
            cluster = stack.enter_context(start(cast(Options, kafka_options | options)))
        else:
            cluster = request.getfixturevalue("kafka_session").for_test()
        request.node.stash[KAFKA] = cluster
        yield cluster
        del request.node.stash[KAFKA]
        cluster.reset()


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item: pytest.Item) -> Generator[None, Any]:
    """Fails a test with a fault rule that never fired, and adds the cluster's log to a failure."""
    report = (yield).get_result()
    cluster = item.stash.get(KAFKA, None)
    if cluster is None:
        return
    if report.when == "call" or not report.passed:
        try:
            cluster.check_faults()
        except KrError as error:
            if report.passed:
                report.outcome, report.longrepr = "failed", str(error)
    if report.failed:
        with contextlib.suppress(KrError):
            report.sections.append(("Kafka log", cluster.log_of_test()))
