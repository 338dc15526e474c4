"""Laws of the commands that read logs, which have transaction markers, aborted records and trimmed starts."""

from .case import Case
from .model import FIRST_SECOND, Commit, GroupPartition, Log, State, Topic, Write, generate_log

RECORDS = 16
SECONDS = range(FIRST_SECOND, FIRST_SECOND + RECORDS)


def time_splits_records(case: Case) -> None:
    logs = _build_logs(case, list(SECONDS))
    visible = sorted(record.second for log in logs for record in log.visible())

    for boundary in case.random.sample(range(SECONDS.start, SECONDS.stop + 1), 3):
        _expect_printed(case, f"--until @{boundary}", [second for second in visible if second < boundary])
        _expect_printed(case, f"--offset @{boundary}", [second for second in visible if second >= boundary])


def copy_has_all_records_before_time(case: Case) -> None:
    logs = _build_logs(case, list(SECONDS))
    boundary = case.random.choice(SECONDS[RECORDS // 2 :])

    case.run(f"copy {case.names.topic} --as {case.names.new_topic} --until @{boundary} --yes")

    expected = [record.second for log in logs for record in log.visible() if record.second < boundary]
    case.client.wait_for_brokers()
    _expect_printed(case, "", expected, topic=case.names.new_topic)


def tail_prints_last_records(case: Case) -> None:
    logs = _build_logs(case, case.random.sample(SECONDS, RECORDS))

    for count in (1, 2, 3, 5, RECORDS):
        last_of_each_partition = sorted(record.second for log in logs for record in log.visible()[-count:])
        _expect_printed(case, f"--tail {count}", last_of_each_partition[-count:])


def group_is_caught_up_after_last_record(case: Case) -> None:
    logs = _build_logs(case, list(SECONDS))
    for index, log in enumerate(logs):
        offset = max((record.offset + 1 for record in log.visible()), default=log.start)
        case.client.commit(GroupPartition(case.names.group, case.names.topic, index), Commit(offset))

    wait = f"wait --for 'lag={case.names.group}<1'"
    case.run(f"{wait} --timeout 30s")

    if records := logs[0].visible():
        case.client.commit(GroupPartition(case.names.group, case.names.topic, 0), Commit(records[-1].offset))
        assert case.run(f"{wait} --timeout 500ms", check=False).returncode != 0, "the group has one unread record"


def _build_logs(case: Case, seconds: list[int]) -> list[Log]:
    count = case.random.randint(1, 3)
    writes = [Write.PLAIN, Write.COMMITTED, Write.COMMITTED, Write.ABORTED]
    logs = [generate_log(case.random, seconds[index::count], writes) for index in range(count)]

    case.build(State({case.names.topic: Topic(logs)}))
    for index, log in enumerate(logs):
        case.transcript.extend(f"{index}/{record.offset}: {record.second} {record.write.name}" for record in log.records)
    return logs


def _expect_printed(case: Case, options: str, seconds: list[int], topic: str | None = None) -> None:
    """Compares records by their timestamps, which are unique."""
    output = case.run(f"consume {topic or case.names.topic} {options} -f '%T '").stdout
    printed = sorted(int(timestamp) // 1000 for timestamp in output.split())
    assert printed == sorted(seconds), f"records differ\nexpected: {sorted(seconds)}\nprinted:  {printed}"
