"""Reads the layout and configs of a cluster, and manages one ACL and one user, with the admin client of confluent-kafka."""

from collections.abc import Iterable
from typing import Any

from confluent_kafka.admin import (
    AclBinding,
    AclBindingFilter,
    AclOperation,
    AclPermissionType,
    AdminClient,
    ConfigResource,
    ConfigSource,
    ResourcePatternType,
    ResourceType,
    ScramCredentialInfo,
    ScramMechanism,
    UserScramCredentialDeletion,
    UserScramCredentialUpsertion,
)

from .client import TIMEOUT_SECONDS, Client
from .model import Layout, Placement
from .steps import TOPICS

USER = "alice"
MECHANISM = ScramMechanism.SCRAM_SHA_512


class Admin:
    def __init__(self, client: Client) -> None:
        self.client = AdminClient(client.config)

    def layout(self) -> Layout:
        metadata = self.client.list_topics(timeout=TIMEOUT_SECONDS)
        partitions = {
            (name, index): Placement(partition.replicas, set(partition.isrs), partition.leader)
            for name, topic in metadata.topics.items()
            for index, partition in topic.partitions.items()
        }
        return Layout(set(metadata.brokers), partitions)

    def topic_configs(self, topic: str) -> dict[str, str]:
        return self._configs(ConfigResource(ResourceType.TOPIC, topic), ConfigSource.DYNAMIC_TOPIC_CONFIG)

    def default_configs(self, broker: int) -> dict[str, str]:
        """Returns the dynamic defaults of the cluster, as one broker applies them."""
        return self._configs(ConfigResource(ResourceType.BROKER, str(broker)), ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG)

    def acl_principal(self) -> str | None:
        acls = self.client.describe_acls(_acl(AclBindingFilter, None)).result(TIMEOUT_SECONDS)
        return ",".join(acl.principal for acl in acls) or None

    def set_acl_principal(self, principal: str | None) -> None:
        _wait(self.client.delete_acls([_acl(AclBindingFilter, None)]).values())
        if principal is not None:
            _wait(self.client.create_acls([_acl(AclBinding, principal)]).values())

    def scram_iterations(self) -> int | None:
        described: Any = self.client.describe_user_scram_credentials()
        user = described.result(TIMEOUT_SECONDS).get(USER)
        return None if user is None else int(user.scram_credential_infos[0].iterations)

    def set_scram_iterations(self, iterations: int | None) -> None:
        if iterations is None:
            change = UserScramCredentialDeletion(USER, MECHANISM)
        else:
            change = UserScramCredentialUpsertion(USER, ScramCredentialInfo(MECHANISM, iterations), b"example")
        _wait(self.client.alter_user_scram_credentials([change]).values())

    def _configs(self, resource: ConfigResource, source: ConfigSource) -> dict[str, str]:
        entries = self.client.describe_configs([resource])[resource].result(TIMEOUT_SECONDS)
        return {name: entry.value for name, entry in entries.items() if ConfigSource(entry.source) == source}


def _acl(kind: Any, principal: str | None) -> Any:
    return kind(ResourceType.TOPIC, TOPICS[0], ResourcePatternType.LITERAL, principal, "*", AclOperation.READ, AclPermissionType.ALLOW)


def _wait(futures: Iterable[Any]) -> None:
    for future in futures:
        future.result(TIMEOUT_SECONDS)
