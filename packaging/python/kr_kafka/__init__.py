"""A real Kafka cluster for tests. The pytest plugin offers it as the fixture `kafka`."""

from .kafka import Kafka, Options, start
from .program import KrError, find_program

__all__ = ["Kafka", "KrError", "Options", "find_program", "start"]
