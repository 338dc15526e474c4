"""The real Compose client."""

import json

from kafka_tools import CACHE
from versions import COMPOSE
from waiting import run

CLIENT = CACHE / f"compose-{COMPOSE}" / "bin" / "docker-compose"


def merge(files, *options):
    """Returns the project that the real Compose makes of these files. That needs no engine."""
    return json.loads(run([CLIENT, *(f"--file={file}" for file in files), *options, "config", "--format=json"]).stdout)
