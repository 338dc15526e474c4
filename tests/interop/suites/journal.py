"""Lets a fixed command line name the id of a change, which is only known at run time."""

import json
import pathlib
from collections.abc import Mapping, Sequence

# Stands for the id of the newest change that can be undone and is no undo.
LAST_ID = "LAST_ID"


def with_last_id(words: Sequence[str], env: Mapping[str, str] | None) -> list[str]:
    """Replaces LAST_ID in a command line that runs with these variables."""
    if LAST_ID not in words or env is None:
        return list(words)

    state = pathlib.Path(env.get("XDG_STATE_HOME") or f"{env['HOME']}/.local/state")
    lines = [json.loads(line) for line in (state / "kr/journal.jsonl").read_text().split("\n") if line]
    undos = {line["id"]: line["undo"] for line in lines if line["event"] == "ended"}
    changes = [line["id"] for line in lines if line["event"] == "begun" and not line["action"].startswith("undo ")]
    undone = {line["id"] for line in lines if line["event"] == "undone"}
    last = [change for change in changes if undos.get(change) and change not in undone][-1]
    return [last if word == LAST_ID else word for word in words]
