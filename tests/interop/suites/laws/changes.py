"""Commands that ask for a state. Each generator applies its effect to the model, and returns its command line."""

import copy
import json
from collections.abc import Callable
from dataclasses import dataclass

from .case import Case
from .model import CONFIGS, FIRST_SECOND, Commit, GroupPartition, Log, State, Topic, generate_configs, generate_state

ChangeGenerator = Callable[[Case, State], str]


@dataclass(frozen=True)
class Change:
    command: str
    before: State
    after: State


def prepare(case: Case, generator: ChangeGenerator) -> Change:
    """Builds a state in the cluster, and returns a command that changes it."""
    state = generate_state(case.random, case.names)
    case.build(state)

    after = copy.deepcopy(state)
    command = generator(case, after)
    before = case.client.read(case.names)
    assert before != after, "the generated command has nothing to change"
    return Change(f"{command} --yes", before, after)


def create_topic(case: Case, state: State) -> str:
    topic = Topic([Log() for _ in range(case.random.randint(1, 3))], generate_configs(case.random))
    state.topics[case.names.new_topic] = topic
    configs = " ".join(f"-C {name}={value}" for name, value in topic.configs.items())
    return f"topic create {case.names.new_topic} --if-not-exists -p {len(topic.logs)} {configs}"


def delete_topic(case: Case, state: State) -> str:
    del state.topics[case.names.unread_topic]
    return f"topic delete {case.names.unread_topic} --if-exists"


def add_partitions(case: Case, state: State) -> str:
    logs = state.topics[case.names.topic].logs
    logs.extend(Log() for _ in range(case.random.randint(1, 2)))
    return f"topic add-partitions {case.names.topic} {len(logs)}"


def set_configs(case: Case, state: State) -> str:
    configs = state.topics[case.names.topic].configs
    pairs = []
    for name in case.random.sample(list(CONFIGS), 2):
        configs[name] = case.random.choice([value for value in CONFIGS[name] if value != configs.get(name)])
        # Brokers spell the ratio 1 as 1.0.
        pairs.append(f"{name}={configs[name].removesuffix('.0')}")
    return f"topic config set {case.names.topic} {' '.join(pairs)}"


def unset_config(case: Case, state: State) -> str:
    configs = state.topics[case.names.topic].configs
    name = case.random.choice(list(configs))
    del configs[name]
    return f"topic config unset {case.names.topic} {name}"


def apply_file(case: Case, state: State) -> str:
    for generator in case.random.sample([create_topic, add_partitions, set_configs], case.random.randint(2, 3)):
        generator(case, state)

    topics = [{"name": name, "partitions": len(topic.logs), "configs": topic.configs} for name, topic in state.topics.items()]
    case.write_file("topics.json", json.dumps(topics))
    return "apply topics.json"


def trim_topic(case: Case, state: State) -> str:
    logs = state.topics[case.names.topic].logs
    indexes = _choose_partitions(case, logs)
    second = case.random.choice(logs[0].visible()[1:]).second
    position = case.random.choice(["end", f"@{second}"])

    for index in indexes:
        log = logs[index]
        log.start = log.end if position == "end" else log.offset_at(second)
    return f"topic trim {case.names.topic} -p {','.join(map(str, indexes))} --to {position}"


def reset_offsets(case: Case, state: State) -> str:
    names = case.names
    logs = state.topics[names.topic].logs
    indexes = _choose_partitions(case, logs)
    offset = state.commits[GroupPartition(names.group, names.topic, 0)].offset + case.random.choice((-1, 1))
    targets = {
        "earliest": [log.start for log in logs],
        "latest": [log.end for log in logs],
        str(offset): [min(max(offset, log.start), log.end) for log in logs],
        f"@{FIRST_SECOND + offset}": [log.offset_at(FIRST_SECOND + offset) for log in logs],
    }
    position = case.random.choice(list(targets))
    is_beyond_end = position == str(offset) and any(offset > logs[index].end for index in indexes)
    override = " --unsafe=beyond-log-end" if is_beyond_end else ""

    for index in indexes:
        state.commits[GroupPartition(names.group, names.topic, index)] = Commit(targets[position][index])
    return f"offset reset {names.group} --topic {names.topic}:{','.join(map(str, indexes))} --to {position}{override}"


def import_offsets(case: Case, state: State) -> str:
    """Exports the offsets and lets the group read on. The import leads back to `state`."""
    output = case.random.choice(("json", "jsonl", "yaml", "csv", "tsv"))
    case.write_file(f"offsets.{output}", case.run(f"offset export {case.names.group} -o {output}").stdout)

    for key in state.commits_of(case.names.group):
        case.client.commit(key, Commit(state.topics[key.topic].logs[key.partition].end, "later"))
    return f"offset import offsets.{output}"


def delete_offset(case: Case, state: State) -> str:
    key = case.random.choice(list(state.commits_of(case.names.group)))
    del state.commits[key]
    return f"offset delete {key.group} --topic {key.topic}:{key.partition}"


def delete_group(case: Case, state: State) -> str:
    for key in state.commits_of(case.names.group):
        del state.commits[key]
    return f"group delete {case.names.group} --if-exists"


def _choose_partitions(case: Case, logs: list[Log]) -> list[int]:
    return [index for index in range(len(logs)) if index == 0 or case.random.random() < 0.6]


METADATA_CHANGES = (create_topic, delete_topic, add_partitions, set_configs, unset_config, apply_file)
GROUP_CHANGES = (reset_offsets, import_offsets, delete_offset, delete_group)
CHANGES = (*METADATA_CHANGES, trim_topic, *GROUP_CHANGES)
REVERSIBLE_CHANGES = (create_topic, delete_topic, set_configs, unset_config, *GROUP_CHANGES)
