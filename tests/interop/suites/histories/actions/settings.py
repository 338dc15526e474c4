"""Actions that set, replace or remove an ACL, a user, a quota and a broker config, and that register schemas."""

from collections.abc import Iterable

from .. import registry
from ..admin import USER
from ..session import Session, require
from ..steps import Option, Step


def set_acl(session: Session, step: Step) -> None:
    settings = session.model.settings
    settings.acl_principal = _other_value(step, settings.acl_principal, ("User:alice", "User:bob"))
    session.admin.set_acl_principal(settings.acl_principal)
    session.check_content()


def set_user(session: Session, step: Step) -> None:
    settings = session.model.settings
    settings.scram_iterations = _other_value(step, settings.scram_iterations, (4096, 8192))
    session.admin.set_scram_iterations(settings.scram_iterations)
    session.check_content()


def set_quota(session: Session, step: Step) -> None:
    settings = session.model.settings
    settings.producer_byte_rate = _other_value(step, settings.producer_byte_rate, (1000, 2000))
    session.change("quota", *_edit("producer_byte_rate", settings.producer_byte_rate), "--user", USER)


def set_broker_config(session: Session, step: Step) -> None:
    settings = session.model.settings
    settings.default_retention_ms = _other_value(step, settings.default_retention_ms, ("1000000000", "2000000000"))
    session.change("broker", "config", *_edit("log.retention.ms", settings.default_retention_ms), "--default")


def register_schema(session: Session, _: Step) -> None:
    require(session.registry_url)
    field = {"name": f"field{next(session.numbers)}", "type": "int", "default": 0}
    schema = registry.normalize({"type": "record", "name": "Order", "fields": [field]})
    session.model.settings.schemas.append((registry.register(str(session.registry_url), schema), schema))


def _other_value(step: Step, current: Option | None, values: Iterable[Option]) -> Option | None:
    """Picks one of the values or None, but not the current one."""
    candidates: list[Option | None] = [*values, None]
    return step.pick(value for value in candidates if value != current)


def _edit(key: str, value: object) -> tuple[str, str]:
    return ("unset", key) if value is None else ("set", f"{key}={value}")
