"""Draws the history of a seed. A focus selects the actions, so that those of one area meet often."""

import random
from enum import StrEnum, auto

from .steps import TOPICS, Action, History, Step
from .traits import OLD_RELEASES, Trait


class Focus(StrEnum):
    # A developer's ordinary steps, on a cluster without traits.
    BASICS = auto()
    ALL = auto()
    DIRECTORIES = auto()
    DISKS = auto()
    TRANSACTIONS = auto()


def _actions(names: str) -> list[Action]:
    return [Action(name) for name in names.split()]


LIFE_CYCLE = "write recreate_topic stop_node kill_node start_node restart crash save restore"
CLEANUP = "write_tombstones change_policy compact"
ACTIONS = {
    Focus.BASICS: _actions(
        "write commit_transaction abort_transaction recreate_topic delete_topic add_partition trim reassign configure "
        "commit_offset delete_group age stop_node kill_node start_node restart crash save restore"
    ),
    Focus.ALL: list(Action),
    Focus.DIRECTORIES: _actions(f"{LIFE_CYCLE} copy_directory rename_directory load_in_parallel kill_load commit_offset trim"),
    Focus.DISKS: _actions(
        f"{LIFE_CYCLE} {CLEANUP} purge trim share_jobs move cancel_move elect_unclean fail_log_dir replace_disk change_brokers"
    ),
    Focus.TRANSACTIONS: _actions(
        f"{LIFE_CYCLE} {CLEANUP} begin_transaction end_transaction time_out_transaction commit_transaction commit_offset "
        "expire_offsets upgrade set_feature move replace_disk"
    ),
}

# The other actions have the weight 1.
BASIC_WEIGHTS = {Action.WRITE: 7, Action.RECREATE_TOPIC: 4, Action.AGE: 3, Action.TRIM: 3, Action.COMMIT_OFFSET: 2, Action.CRASH: 2}
WEIGHTS = {Action.WRITE: 5, Action.BEGIN_TRANSACTION: 4, Action.END_TRANSACTION: 3, Action.START_NODE: 3} | dict.fromkeys(
    _actions(f"{CLEANUP} recreate_topic commit_offset share_jobs move elect_unclean replace_disk change_voters save restore"), 2
)
# Most faults need several steps on one topic.
TOPIC_WEIGHTS = (4, 1, 2)

# Each seed draws from a part of its actions, so that these meet more often.
ACTION_CHANCE = 0.7
ESSENTIAL_ACTIONS = (Action.WRITE, Action.START_NODE)
TRAIT_CHANCES = {
    Trait.TWO_LOG_DIRS: 1,
    Trait.SCHEMA_REGISTRY: 1,
    Trait.FAST_CLEANUP: 1,
    Trait.SEPARATE_CONTROLLERS: 0.5,
    Trait.DYNAMIC_QUORUM: 0.5,
    Trait.FREQUENT_SNAPSHOTS: 0.7,
    Trait.EARLY_EXPIRY: 0.5,
}
# Makes the records behind open transactions readable.
ENDING = (Action.START_NODE, Action.END_TRANSACTION, Action.END_TRANSACTION)
# More than any action has options.
CHOICES = 360


def generate(seed: int, focus: Focus, length: int) -> History:
    """Returns the history of a seed. It ends with a new process, which must find everything on the disk."""
    chance = random.Random(seed)
    if focus is Focus.BASICS:
        actions = _draw_actions(chance, ACTIONS[focus], BASIC_WEIGHTS, length - 1)
        return History([], _draw_steps(chance, actions, choices=12))

    traits = [trait for trait, likelihood in TRAIT_CHANCES.items() if chance.random() < likelihood]
    if chance.random() < 0.5:
        traits.append(chance.choice(list(OLD_RELEASES)))

    candidates = [action for action in ACTIONS[focus] if action in ESSENTIAL_ACTIONS or chance.random() < ACTION_CHANCE]
    actions = _draw_actions(chance, candidates, WEIGHTS, length - len(ENDING) - 1)
    return History(traits, _draw_steps(chance, [*actions, *ENDING], CHOICES))


def _draw_actions(chance: random.Random, candidates: list[Action], weights: dict[Action, int], count: int) -> list[Action]:
    return chance.choices(candidates, [weights.get(action, 1) for action in candidates], k=count)


def _draw_steps(chance: random.Random, actions: list[Action], choices: int) -> list[Step]:
    actions = [*actions, chance.choice([Action.RESTART, Action.CRASH])]
    topics = chance.choices(TOPICS, TOPIC_WEIGHTS, k=len(actions))
    return [Step(action, topic, chance.randrange(choices)) for action, topic in zip(actions, topics)]
