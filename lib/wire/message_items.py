"""Derives the items of an API from its schemas, for generate_messages.py.

The notation that is written is explained in src/messages/layout.rs. Fields are recognised by their entity type or
name. The tables below hold the few facts that the schemas do not state.
"""

from dataclasses import dataclass

# Lists that name topics or partitions without asking for anything about them.
NOT_ITEMS = {
    "ConsumerGroupHeartbeat.subscribed_topic_names",
    "ConsumerGroupHeartbeat.topic_partitions",
    "CreateTopics.assignments",
    "Fetch.forgotten_topics_data",
    "ShareFetch.forgotten_topics_data",
    "ShareGroupHeartbeat.subscribed_topic_names",
}
# Lists whose items name no resource: the list of their results, and the fields that a result repeats.
UNNAMED = {
    "AlterClientQuotas.entries": ("entries", {}),
    "AlterClientQuotas.entity": ("entity", {"entity_type": "entity_type", "entity_name": "entity_name"}),
    "AlterUserScramCredentials.deletions": ("results", {"name": "user"}),
    "AlterUserScramCredentials.upsertions": ("results", {"name": "user"}),
    "CreateAcls.creations": ("results", {}),
    "DeleteAcls.filters": ("filter_results", {}),
    "DescribeUserScramCredentials.users": ("results", {}),
    "WriteTxnMarkers.markers": ("markers", {"producer_id": "producer_id"}),
}
# Lists that are rejected only with the error at the top level.
NO_RESULTS = {"AddPartitionsToTxn.transactions"}
# Lists whose rejected items get no message, although their results have a field for one.
NO_MESSAGE = {"DeleteGroups.groups_names", "DescribeGroups.groups", "DescribeShareGroupOffsets.groups"}
# Fields of a result that are -1 or null after an error, although their default is not.
UNSET = {
    "CreateTopics.configs",
    "DeleteRecords.low_watermark",
    "DescribeShareGroupOffsets.start_offset",
    "FindCoordinator.node_id",
    "FindCoordinator.port",
    "OffsetFetch.committed_offset",
}
# Exceptions to the usual refusal, which is at the top level if it has an error code, and otherwise in the items.
REFUSALS = {
    "AtTopAndInItems": "AddPartitionsToTxn DescribeUserScramCredentials ElectLeaders",
    "InItems": "FindCoordinator OffsetFetch",
    "Nowhere": "DeleteShareGroupState DescribeTopicPartitions Fetch InitProducerId InitializeShareGroupState Metadata "
    "Produce ReadShareGroupState ReadShareGroupStateSummary WriteShareGroupState",
}
PARTITION_FIELDS = ("index", "partition", "partition_id", "partition_index")
TOPIC_ROLES = {"Topic", "TopicOrNull", "TopicId"}


@dataclass
class Field:
    """A field of a schema. `fields` has those of its elements if it is a list of structs."""

    name: str
    kind: str
    entity: str
    is_list: bool
    is_nullable: bool
    versions: range
    fields: list


def role(field, parent, in_topic):
    """The role of a field, or of the elements of a list of names or numbers. `parent` is the name of the enclosing list."""
    if field.entity == "topicName":
        return "TopicOrNull" if field.is_nullable else "Topic"
    if field.entity == "groupId" or field.name == "group_id":
        return "Group"
    if field.entity == "transactionalId":
        return "TransactionalId"
    if field.name == "topic_id":
        return "TopicId"
    if in_topic and field.kind == "int32":
        is_partition = field.name.startswith("partition") if field.is_list else field.name in PARTITION_FIELDS
        return "Partition" if is_partition else None
    if parent in ("resources", "responses", "results"):
        return {"resource_type": "ConfigType", "resource_name": "ConfigName"}.get(field.name)
    if parent in ("", "coordinators"):
        keys = {"key_type": "CoordinatorType", "key": "CoordinatorKey", "coordinator_keys": "CoordinatorKey"}
        return keys.get(field.name)
    return None


def keys_of(fields, parent, in_topic):
    """The fields of a struct that name resources, by role."""
    roles = {role(field, parent, in_topic): field for field in fields if not field.is_list}
    return {name: field for name, field in roles.items() if name}


def element_keys(items, in_topic):
    if items.fields:
        return keys_of(items.fields, items.name, in_topic)
    return {name: items for name in [role(items, "", in_topic)] if name}


def family(roles):
    return {"Topic" if name in TOPIC_ROLES else name for name in roles}


def has_errors(fields):
    return any(field.name.endswith("error_code") or has_errors(field.fields) for field in fields)


def error_keys(results, with_message=True):
    names = [field.name for field in results]
    keys = [f"Code => {name}" for name in names if name in ("error_code", "partition_error_code")]
    return keys + ["Message => error_message"] * (with_message and "error_message" in names)


def find_results(api, items, keys, candidates, in_topic):
    """The list of the response that has one result for each item."""
    name = f"{api}.{items.name}"
    if name in UNNAMED:
        return next(field for field in candidates if field.name == UNNAMED[name][0])
    found = [
        field
        for field in candidates
        if keys
        and name not in NO_RESULTS
        and field.is_list
        and has_errors(field.fields)
        and set(field.versions) & set(items.versions)
        and family(element_keys(field, in_topic)) == family(keys)
    ]
    assert len(found) <= 1, f"{name} has several lists of results"
    return found[0] if found else None


def key_texts(api, items, keys, results, in_topic):
    name = f"{api}.{items.name}"
    answered = element_keys(results, in_topic) if results else {}
    texts = []
    for key, field in keys.items():
        same = [key] if key not in ("Topic", "TopicOrNull") else ["Topic", "TopicOrNull"]
        targets = [answered[other] for other in same if other in answered]
        assert all(target.kind == field.kind for target in targets), f"{name}: {key} changes its type"
        texts.append(f"{key} {field.name if items.fields else 'self'}" + "".join(f" => {t.name}" for t in targets))
    if results:
        texts += [f"Echo {source} => {target}" for source, target in UNNAMED.get(name, ("", {}))[1].items()]
        texts += error_keys(results.fields, name not in NO_MESSAGE)
        texts += [f"Unset => {field.name}" for field in results.fields if f"{api}.{field.name}" in UNSET]
    return texts


def lists(api, fields, candidates, in_topic):
    """The lines for the lists of items among the fields of a struct."""
    lines = []
    for items in fields:
        name = f"{api}.{items.name}"
        if not items.is_list or name in NOT_ITEMS:
            continue
        keys = element_keys(items, in_topic)
        results = find_results(api, items, keys, candidates, in_topic)
        # The results of a list that only groups its items are in the enclosing struct.
        inner = results.fields if results else [] if keys else candidates
        nested = lists(api, items.fields, inner, "Topic" in family(keys))
        if keys or results or nested:
            head = items.name + (f" => {results.name}" if results else "")
            head += f" ({', '.join(key_texts(api, items, keys, results, in_topic))})"
            lines += block(head, nested)
    return lines


def block(head, lines):
    return [head + " {", *("    " + line for line in lines), "}"] if lines else [head + " {}"]


def items(api, request, response):
    """The table of an API, from the fields of its request and its response."""
    keys = [f"{key} {field.name}" for key, field in keys_of(request, "", False).items()]
    # The type of a coordinator is needed to read its key.
    keys.sort(key=lambda key: not key.startswith("CoordinatorType"))
    errors = error_keys(response)
    nested = lists(api, request, response, False)
    usual = "AtTop" if errors else "InItems"
    refusal = next((form for form, apis in REFUSALS.items() if api in apis.split()), usual)
    assert refusal != "InItems" or any("Code =>" in line for line in nested), f"{api} has no place for an error"
    return "\n".join(block("items!", block(f"{refusal} ({', '.join(keys + errors)})", nested))) + "\n"
