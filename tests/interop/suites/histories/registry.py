"""Registers and reads the versions of one subject in the schema registry of a cluster."""

import json
import urllib.request
from typing import Any

from .client import TIMEOUT_SECONDS

SUBJECT = "orders-value"
VERSIONS_PATH = f"/subjects/{SUBJECT}/versions"


def register(url: str, schema: str) -> int:
    """Returns the id of the schema."""
    return int(_request(url + VERSIONS_PATH, {"schema": schema})["id"])


def read_versions(url: str) -> list[tuple[int, str]]:
    """Returns the id and the normalized text of each version."""
    if SUBJECT not in _request(f"{url}/subjects"):
        return []

    versions = [_request(f"{url}{VERSIONS_PATH}/{number}") for number in _request(url + VERSIONS_PATH)]
    return [(version["id"], normalize(json.loads(version["schema"]))) for version in versions]


def normalize(schema: object) -> str:
    return json.dumps(schema, sort_keys=True)


def _request(url: str, body: object = None) -> Any:
    data = None if body is None else json.dumps(body).encode()
    without_proxy = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with without_proxy.open(urllib.request.Request(url, data, {"Content-Type": "application/json"}), timeout=TIMEOUT_SECONDS) as reply:
        return json.load(reply)
