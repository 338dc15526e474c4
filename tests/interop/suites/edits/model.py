"""Reads a preview, and judges it by the table of a consumer. Shares no code with `kr`, and does no I/O."""

import json
import re
from collections import Counter
from dataclasses import dataclass

from edits.generator import Edit, History, Kind, Letter, Record

# Value of each key in each partition. Compaction works within a partition.
Table = dict[tuple[int, str], dict]

REVERTS = "Sending this record also reverts"
_OWN_CHANGE = "Your change"
_OMITTED_LINES = r"and (\d+) more"
_BORDER = re.compile("[\u2500-\u259f]")
_CHANGED_LINE = re.compile(r"(?:(key|headers|value) +)?([-+]) (.+)")

# Parts of the warnings about a key.
_OUTDATED = "the key has a newer record, at"
_DELETED = "the key was deleted"
_ALSO_IN = r"the key also has a record in partition (\d+)"
_NEWER_IN = r"the key has a newer record in partition (\d+)"
_GROWN = r"producers write this key to partition (\d+)"
_GUESSED = "fit no single partitioner"
_CONFLICT = "cannot apply your change"
_ANY_WARNING = "|".join(
    ["warning", REVERTS, _OUTDATED, _DELETED, _ALSO_IN, _NEWER_IN, _GROWN, _GUESSED, "stopped after", "are unknown"]
)


def table(log: list[Record]) -> Table:
    """Returns what a consumer knows after it has read the records of each partition in order."""
    newest = {(record.partition, record.key): record.value for record in log}
    return {place: value for place, value in newest.items() if value is not None}


@dataclass(frozen=True)
class Preview:
    """Text of a page without borders and line breaks, and the signed lines of the value in its two sections."""

    text: str
    changes: list[tuple[str, str]]
    reverted: list[tuple[str, str]]

    @classmethod
    def from_page(cls, page: str) -> Preview:
        cells = [cell.strip() for line in page.splitlines() for cell in _BORDER.split(line) if cell.strip()]
        changes, reverted = [], []
        section, part = changes, None
        for cell in cells:
            if cell in (REVERTS, _OWN_CHANGE):
                section = reverted if cell == REVERTS else changes
            elif line := _CHANGED_LINE.fullmatch(cell):
                part = line[1] or part
                assert part != "headers", "the preview shows headers, but no record has any"
                if part == "value":
                    section.append((line[2], line[3]))
        return cls(" ".join(cells), changes, reverted)

    def number(self, pattern: str) -> int | None:
        found = re.search(pattern, self.text)
        return int(found[1]) if found else None

    @property
    def partition(self) -> int | None:
        return self.number(r"it goes to partition (\d+)")


def _lines(value: dict | None) -> Counter[str]:
    return Counter() if value is None else Counter(_leaves(value, ""))


def _leaves(value, path: str) -> list[str]:
    """Returns each scalar and each empty array with its path."""
    if isinstance(value, dict):
        return [line for name, member in value.items() for line in _leaves(member, f"{path}.{name}" if path else name)]
    if isinstance(value, list) and value:
        return [line for index, item in enumerate(value) for line in _leaves(item, f"{path}[{index}]")]
    return [f"{path}: {json.dumps(value)}"]


def _patched(value: dict | None, preview: Preview) -> Counter[str]:
    """Returns the lines of a value after the user's change and the reverts. A change that conflicts comes last."""
    lines = _lines(value)
    sections = [preview.reverted, preview.changes] if _CONFLICT in preview.text else [preview.changes, preview.reverted]
    for section in sections:
        removed = Counter(text for sign, text in section if sign == "-")
        added = Counter(text for sign, text in section if sign == "+")
        assert removed <= lines, f"the preview removes {list(removed - lines)}, which {value} lacks"
        lines = lines - removed + added
    return lines


def check_table(edit: Edit, preview: Preview, before: Table, after: Table) -> None:
    """Checks that the table has changed as the preview showed and as the user meant, and nowhere else."""
    assert preview.partition is not None, "the preview names no partition"
    place = (preview.partition, edit.key)
    changed = {other for other in before | after if before.get(other) != after.get(other)}
    assert changed == {place}, f"the preview is about {place}, but the table has changed at {changed}"

    old, new = before.get(place), after.get(place)
    # A new key replaces nothing, so its lines may be those that differ from the copied record.
    is_compared_with_source = edit.kind is Kind.NEW_KEY and any(sign == "-" for sign, _ in preview.changes)
    shown = _patched(edit.source.value if is_compared_with_source else old, preview)
    if edit.kind is Kind.TOMBSTONE:
        assert shown.total() == (preview.number(_OMITTED_LINES) or 0), f"the preview does not delete all of {old}"
        assert re.search(rf"(key +|\+ ){edit.key} ", preview.text), "the preview does not name the key"
    else:
        assert shown == _lines(new), f"{old} has become {new}, but the preview leads to {list(shown.elements())}"

    meant = None if edit.kind is Kind.TOMBSTONE else edit.applied_to(old if edit.kind.is_rebased else edit.source.value)
    assert new == meant, f"the user meant {meant}, but the table has {new}"


def check_warnings(history: History, edit: Edit, preview: Preview, log: list[Record]) -> None:
    """Checks the warnings by the log before the edit."""
    last = {record.partition: record for record in log if record.key == edit.key}
    replaced = last.pop(preview.partition, None)

    has_conflict = edit.kind is Kind.CHANGED_ITEM
    assert (_CONFLICT in preview.text) == has_conflict, "only an edit of a changed item conflicts"
    assert not (has_conflict and "n applies" in preview.text), "the preview offers to merge a changed item"

    if edit.kind.is_outdated and replaced != edit.source:
        assert replaced, "the record goes to a partition that lacks its key"
        expected = [_OUTDATED, REVERTS] if replaced.value else [_DELETED]
        assert all(text in preview.text for text in expected), f"it replaces {replaced} without {expected}"
    else:
        assert not preview.reverted and _OUTDATED not in preview.text, "the preview calls the record outdated"

    # A tombstone does not conflict with another one.
    others = [record for record in last.values() if record.value or edit.kind is not Kind.TOMBSTONE]
    newer = {record.partition for record in others if replaced and record.timestamp > replaced.timestamp}
    assert preview.number(_NEWER_IN) in (newer or {None}), f"the key has newer records in the partitions {newer}"
    kept = {record.partition for record in others if record.value and not newer}
    assert preview.number(_ALSO_IN) in (kept or {None}), f"the key keeps its records in the partitions {kept}"

    if history.is_regular and not edit.kind.is_outdated:
        assert not re.search(_ANY_WARNING, preview.text), "a harmless edit has a warning"


def outdated_letters(letters: list[Letter], current: Table) -> list[str]:
    """Returns the positions of the letters that would change the table, in a topic with one partition."""
    originals = [letter.original for letter in letters]
    return [f"0:{offset}" for offset, record in enumerate(originals) if current.get((record.partition, record.key)) != record.value]


def check_partition(history: History, edit: Edit, preview: Preview, producers_partition: int) -> None:
    """Checks that the record goes where the topic's producer writes its key now, or that the preview warns."""
    if len(history.libraries) > 1:
        assert edit.kind is not Kind.NEW_KEY or _GUESSED in preview.text, "the preview does not mention the mixed partitioners"
    elif history.is_regular or edit.kind is Kind.NEW_KEY:
        assert preview.partition == producers_partition, f"the producer writes the key to partition {producers_partition}"
    else:
        expected = None if preview.partition == producers_partition else producers_partition
        assert preview.number(_GROWN) == expected, f"the producer writes the key to partition {producers_partition}"
