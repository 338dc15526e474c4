"""Plants wrong answers in the recorded responses of `kr dev`, to prove that no known difference excuses them.

Each field is changed in turn, in the successful responses to valid requests on which both clusters agreed.
"""

import collections

from differential.comparison import differences
from differential.scenario import Difference, succeeded

# Number of responses in which one field of an API is changed in one way.
_SAMPLES = 200


def _changes(value, path=()):
    """Yields the path of each field with wrong values for it, each with the name of the mistake."""
    if isinstance(value, dict):
        for field, inner in value.items():
            yield from _changes(inner, (*path, field))
    elif isinstance(value, list):
        yield (path, "shorter", value[1:]) if value else (path, "null", None)
        for at, inner in enumerate(value[:3]):
            yield from _changes(inner, (*path, at))
    elif isinstance(value, bool):
        yield path, "opposite", not value
    else:
        wrong = {"zero": 0, "none": -1} | ({"higher": 2 * value + 3} if isinstance(value, int) else {})
        yield from ((path, name, other) for name, other in wrong.items() if value not in (other, None))


def _replaced(message, path, value):
    if not path:
        return value
    changed = message.copy()
    changed[path[0]] = _replaced(message[path[0]], path[1:], value)
    return changed


def wrong_answers(histories):
    """Yields the differences that the comparison finds for each planted answer."""
    counts = collections.Counter()
    for history in histories:
        for at, (request, theirs, ours) in enumerate(history[1:], 1):
            if request.mutation or not succeeded(theirs) or any(differences(theirs, ours)):
                continue
            for path, mistake, value in _changes(ours):
                kind = request.api, mistake, *(step for step in path if isinstance(step, str))
                counts[kind] += 1
                if counts[kind] <= _SAMPLES:
                    wrong = _replaced(ours, path, value)
                    told = [*history[:at], (request, theirs, wrong)]
                    yield [Difference(request, *each, told) for each in differences(theirs, wrong)]
