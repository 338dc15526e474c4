"""Performs an edit in `kr tui`."""

import json

from screen import TmuxScreen
from waiting import until

from edits.generator import CARTS, ITEM, Edit, Kind
from edits.model import REVERTS, Preview

# The longest preview fits without scrolling.
SIZE = (120, 60)


def open_preview(screen: TmuxScreen, topic: str, edit: Edit) -> str:
    """Makes the edit, and returns the page that asks for the last confirmation."""
    source = edit.source
    screen.press("4", topic)
    screen.enter(":", f"records {topic}")
    screen.wait_for("all listed")
    screen.enter("/", f"partition == {source.partition} and offset == {source.offset}")
    screen.wait_until("one match", lambda page: f" {topic}-{source.partition}, offset {source.offset} " in page and " 1 of 1 " in page)
    screen.press("e" if edit.key == source.key else "W", "$EDITOR")

    if edit.key != source.key:
        screen.tmux("send-keys", "BTab", "BTab", "C-x", *edit.key, "Tab", "Tab")
    if edit.kind is Kind.TOMBSTONE:
        screen.tmux("send-keys", "C-x")
    else:
        lines = json.dumps(source.value, indent=2).splitlines()
        line = [index for index, text in enumerate(lines) if f'"{edit.field}"' in text][ITEM if edit.kind in CARTS else 0]
        screen.tmux("send-keys", "PageUp", "PageUp", *["Down"] * line, "C-w", *str(edit.number))
    screen.tmux("send-keys", "Enter")

    page = _question(screen, topic)
    if edit.kind.is_rebased:
        assert REVERTS in page, f"the preview of an old version shows no reverts\n{page}"
        screen.tmux("send-keys", "n")
        screen.wait_until("no reverts", lambda page: REVERTS not in page)
        page = _question(screen, topic)
    return page


def _question(screen: TmuxScreen, topic: str) -> str:
    def complete_page() -> str | None:
        page = screen.text()
        is_asking = "y sends it" in page or f"type {topic} to confirm" in page
        # tmux can return a page that is drawn in part.
        return page if is_asking and Preview.from_page(page) == Preview.from_page(screen.text()) else None

    return until("the screen shows the preview", complete_page, state=screen.text)


def confirm(screen: TmuxScreen, topic: str, edit: Edit, page: str) -> None:
    """Sends the record. Only a tombstone may need more than one `y`."""
    if edit.kind is Kind.TOMBSTONE and f"type {topic} to confirm" in page:
        screen.tmux("send-keys", *topic, "Enter")
    else:
        assert "y sends it" in page, "the record needs more than `y`"
        screen.tmux("send-keys", "y")
