"""Shortens a history that fails."""

from collections.abc import Callable, Iterator

from .steps import Step


def shrink(steps: list[Step], fails: Callable[[list[Step]], bool]) -> Iterator[list[Step]]:
    """Yields ever shorter histories that fail, until no single step can be removed. Keeps the last step, which shows the failure."""
    size = len(steps)
    while True:
        size = max(size // 2, 1)
        length_before = len(steps)

        # Going backwards keeps the positions of the steps that were not tried yet.
        for end in range(len(steps) - 1, 0, -size):
            candidate = steps[: max(end - size, 0)] + steps[end:]
            if fails(candidate):
                steps = candidate
                yield steps

        if size == 1 and len(steps) == length_before:
            return
