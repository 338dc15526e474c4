"""Random Avro schemas, and variants of them with a few changes.

A draft is a schema in which a named type may occur in any number of places, also inside itself. `render` makes it valid.
"""

import copy
import json
import random

PRIMITIVES = ["null", "boolean", "int", "long", "float", "double", "bytes", "string"]
ANNOTATED = [
    {"logicalType": "date", "type": "int"},
    {"type": "long", "logicalType": "timestamp-millis"},
    {"type": "long", "logicalType": "timestamp-micros"},
    {"type": "string", "logicalType": "uuid"},
    {"type": "string", "avro.java.string": "String"},
    {"type": "bytes", "logicalType": "decimal", "precision": 9, "scale": 2},
    {"type": "bytes", "logicalType": "decimal", "precision": 12, "scale": 3},
]
# Few names, so that they often meet.
NAMES = [f"{space}{name}" for space in ("a.", "a.b.", "c.") for name in ("One", "Two", "Three", "Four", "Five")]
FIELDS = ["id", "name", "size", "kind", "next", "items"]
SYMBOLS = ["A", "B", "C", "D"]


class Drafts:
    def __init__(self, seed):
        self.random = random.Random(seed)

    def any(self, depth):
        pick = self.random.choice
        nested = ["record", "record", "union", "union", "array", "map"] if depth > 0 else []
        match pick(["primitive"] * 3 + ["annotated", "enum", "fixed", "again"] + nested):
            case "primitive":
                return {"type": pick(PRIMITIVES)}
            case "annotated":
                return dict(pick(ANNOTATED))
            case "enum":
                return {"type": "enum", "name": pick(NAMES), "symbols": self.random.sample(SYMBOLS, pick([1, 2, 3]))}
            case "fixed":
                logical = pick([{}, {}, {"logicalType": "decimal", "precision": 4, "scale": pick([1, 2])}])
                return {"type": "fixed", "name": pick(NAMES), "size": pick([4, 8]), **logical}
            case "again":
                return {"type": "again", "index": self.random.randrange(8)}
            case "record":
                return self.record(depth)
            case "union":
                return {"type": "union", "branches": [self.any(depth - 1) for _ in range(pick([0, 1, 2, 2, 3, 4]))]}
            case "array":
                return {"type": "array", "items": self.any(depth - 1)}
            case _:
                return {"type": "map", "values": self.any(depth - 1)}

    def record(self, depth):
        names = self.random.sample(FIELDS, self.random.randint(1, 4))
        return {"fields": [self.field(name, depth - 1) for name in names], "name": self.random.choice(NAMES), "type": "record"}

    def field(self, name, depth):
        rest = self.random.choice([{}, {}, {"default": None}, {"default": 1, "doc": "Text."}, {"z": 1, "order": "ignore", "a": [2]}])
        return {"name": name, **rest, "type": self.any(depth)}

    def variant(self, draft):
        draft = copy.deepcopy(draft)
        for _ in range(self.random.choice([1, 1, 1, 2, 3])):
            self.change(self.random.choice(list(parts(draft))))
        return draft

    def change(self, part):
        pick, chance = self.random.choice, self.random.random()
        if chance < 0.15:
            replace(part, {"type": "union", "branches": [{"type": "null"}, dict(part)]})
        elif chance < 0.25:
            replace(part, self.any(1))
        elif chance < 0.45 and "name" in part:
            old, part["name"] = part["name"], pick(NAMES)
            part["aliases"] = pick([[], [old], [old], [old.rpartition(".")[2], pick(NAMES)]])
        elif part["type"] == "record":
            self.change_fields(part["fields"])
        elif part["type"] == "enum":
            part["symbols"] = self.random.sample(SYMBOLS, pick([1, 2, 3, 4]))
            part["has_default"] = pick([False, True])
        elif part["type"] == "fixed":
            part.update(pick([{"size": 8}, {"size": 4}, {"scale": 3}, {"precision": 5}]))
        elif part["type"] == "union":
            part["branches"] = pick([part["branches"][1:], part["branches"][::-1], [self.any(1), *part["branches"]]])
        elif part["type"] in PRIMITIVES:
            replace(part, pick([{"type": pick(PRIMITIVES[2:])}, dict(pick(ANNOTATED))]))

    def change_fields(self, fields):
        pick = self.random.choice
        match pick(["add", "remove", "rename", "alias", "shuffle"]) if fields else "add":
            case "add":
                fields.append(self.field(pick(FIELDS), 1))
            case "remove":
                fields.remove(pick(fields))
            case "rename":
                field = pick(fields)
                field["aliases"], field["name"] = [field["name"]], pick(FIELDS)
            case "alias":
                pick(fields)["aliases"] = self.random.sample(FIELDS, 2)
            case _:
                self.random.shuffle(fields)


def replace(part, other):
    part.clear()
    part.update(other)


def parts(draft):
    yield draft
    fields = [field["type"] for field in draft.get("fields", [])]
    for inner in fields + draft.get("branches", []) + [draft[key] for key in ("items", "values") if key in draft]:
        yield from parts(inner)


def render(draft):
    """Returns the text of a draft. The first use of a name defines it, and duplicate fields and branches are dropped."""
    return json.dumps(_valid(draft, []))


def _valid(draft, defined):
    if draft["type"] == "again":
        return defined[draft["index"] % len(defined)] if defined else "int"
    if draft["type"] == "union":
        return _branches(draft, defined, {})
    if draft.get("name") in defined:
        return draft["name"]
    schema = dict(draft)
    if "name" in schema:
        defined.append(schema["name"])
    if schema.pop("has_default", False):
        schema["default"] = schema["symbols"][0]
    for key in {"items", "values"} & set(schema):
        schema[key] = _valid(schema[key], defined)
    if "fields" in schema:
        unique = {field["name"]: field for field in schema["fields"]}.values()
        schema["fields"] = [{**field, "type": _valid(field["type"], defined)} for field in unique]
    return schema


def _branches(union, defined, by_label):
    for branch in union["branches"]:
        if branch["type"] == "union":
            _branches(branch, defined, by_label)
            continue
        label = _valid(branch, defined) if branch["type"] == "again" else branch.get("name", branch["type"])
        if label not in by_label:
            by_label[label] = _valid(branch, defined)
    return list(by_label.values())
