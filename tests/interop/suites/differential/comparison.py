"""Finds the fields in which two responses differ."""

# Lists whose order has a meaning: it matches the request, or it is the order of preference or of offsets.
_ORDERED = {"Records", "ReplicaNodes", "Replicas", "Synonyms", "FilterResults", "AcquiredRecords", "StateBatches"}
# Fields that identify an element of a list.
_KEYS = (
    "Name", "Topic", "TopicName", "TopicId", "GroupId", "Key", "TransactionalId", "ResourceType", "ResourceName", "User", "ApiKey",
    "Feature", "MemberId", "NodeId", "BrokerId", "ReplicaId", "Index", "Partition", "PartitionIndex", "ProducerId", "Entity",
)  # fmt: skip
MISSING = "missing"


def differences(theirs, ours, path=""):
    """Yields the path and both values of each field that differs. A config adds its name to the path."""
    if isinstance(theirs, dict) and isinstance(ours, dict):
        for field in theirs | ours:
            yield from differences(theirs.get(field, MISSING), ours.get(field, MISSING), f"{path}.{field}".lstrip("."))
    elif isinstance(theirs, list) and isinstance(ours, list):
        if path.endswith("Configs") and all("Name" in config for config in theirs + ours):
            yield from differences(*({config["Name"]: config for config in configs} for configs in (theirs, ours)), path)
        elif path.endswith("ApiKeys"):
            yield from differences(*({str(api["ApiKey"]): api for api in apis} for apis in (theirs, ours)), path)
        elif len(theirs) != len(ours):
            yield f"{path}.length", len(theirs), len(ours)
        else:
            for pair in zip(*(_in_order(path, elements) for elements in (theirs, ours))):
                yield from differences(*pair, path)
    elif theirs != ours:
        yield path, theirs, ours


def _in_order(path, elements):
    if path.rpartition(".")[2] in _ORDERED:
        return elements
    return sorted(elements, key=_identity)


def _identity(element):
    if not isinstance(element, dict):
        return [repr(element)]
    return [*(_canonical(element.get(key)) for key in _KEYS), _canonical(element)]


def _canonical(value):
    """A text that does not depend on the order of lists."""
    if isinstance(value, dict):
        return repr([_canonical(inner) for inner in value.values()])
    return repr(sorted(map(_canonical, value))) if isinstance(value, list) else repr(value)
