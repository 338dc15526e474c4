"""Scenarios with ACLs, SCRAM users, delegation tokens and logins. An open cluster refuses most of their requests."""

from access_requests import ALLOW, CLUSTER, DENY, GROUP, LITERAL, PREFIXED, TOPIC, TRANSACTIONAL_ID, acl

from differential.scenario import succeeded
from differential.side import Target

USER, PASSWORD = "admin", "secret"
ANY, MATCH = 1, 2
DAY_MS = 86_400_000


def acls(s):
    names, principal = [s.name("a"), s.name("ab")], f"User:{s.name('user')}"

    def binding():
        kind = s.one_of(TOPIC, TOPIC, GROUP, TRANSACTIONAL_ID, CLUSTER, 6, 7)
        name = "kafka-cluster" if kind == CLUSTER else s.one_of(*names, "*")
        rest = s.one_of("*", "192.0.2.1", "192.0.2.0/24"), s.one_of(LITERAL, PREFIXED), s.one_of(ALLOW, DENY), principal
        return acl(kind, name, s.rng.randint(2, 15), *rest)

    def matching():
        pattern = {"ResourceNameFilter": s.one_of(None, *names), "PatternTypeFilter": s.one_of(ANY, MATCH, LITERAL, PREFIXED)}
        entry = {"PrincipalFilter": s.one_of(None, principal), "HostFilter": s.one_of(None, None, "*"), "Operation": ANY}
        return pattern | entry | {"ResourceTypeFilter": s.one_of(ANY, TOPIC), "PermissionType": s.one_of(ANY, ALLOW)}

    create = lambda: s.ask("CreateAcls", {"Creations": [binding(), binding()]})
    delete = lambda: s.ask("DeleteAcls", {"Filters": [matching() for _ in range(s.one_of(1, 2))]})
    try:
        s.perform(14, create, create, delete, *[lambda: s.ask("DescribeAcls", matching())] * 2)
    finally:
        everything = {"ResourceNameFilter": None, "PrincipalFilter": None, "HostFilter": None, "PatternTypeFilter": ANY}
        s.on_each("DeleteAcls", 3, {"Filters": [everything | {"ResourceTypeFilter": ANY, "Operation": ANY, "PermissionType": ANY}]})
        s.apply_metadata()


def scram_users(s):
    users = [{"Name": s.name("ann")}, {"Name": s.name("bob")}]
    credential = lambda user: user | {"Mechanism": s.one_of(1, 2), "Iterations": 4096, "Salt": b"salt", "SaltedPassword": b"p" * 32}
    credentials = lambda: [credential(user) for user in s.some_of(users)]
    alter = lambda: s.ask(
        "AlterUserScramCredentials", {field: credentials() for field in s.some_of(["Upsertions", "Deletions"], s.one_of(1, 1, 2))}
    )
    s.perform(10, alter, lambda: s.ask("DescribeUserScramCredentials", {"Users": s.one_of(None, s.some_of(users))}))


def _log_in(s, target, send):
    s.reconnect(target)
    send("SaslHandshake", {"Mechanism": "PLAIN"}, to=target, versions=[1])
    return send("SaslAuthenticate", {"AuthBytes": f"\0{USER}\0{PASSWORD}".encode()}, to=target)


def logins(s):
    for target in [Target("broker"), Target("controller")]:
        s.ask("SaslHandshake", {"Mechanism": "PLAIN"}, to=target)
        s.ask("SaslAuthenticate", {"AuthBytes": b"\0a\0b"}, to=target)
    if s.sides[0].has_sasl:
        s.perform(3, lambda: _log_in(s, Target("sasl"), lambda *request, **options: s.ask(*request, instead=True, **options)))


def delegation_tokens(s):
    to = Target("sasl") if s.sides[0].has_sasl and s.rng.random() < 0.8 else None
    if to:
        s.need(_log_in(s, to, s.send))
    principal = lambda name: {"PrincipalType": "User", "PrincipalName": name}
    tokens, owner = [b"unknown"], s.name("owner")

    def create():
        owned = s.one_of((None, None), ("User", owner))
        request = dict(zip(("OwnerPrincipalType", "OwnerPrincipalName"), owned))
        request |= {"Renewers": [principal(s.name("renewer"))], "MaxLifetimeMs": s.one_of(-1, 3 * DAY_MS)}
        if succeeded(response := s.ask("CreateDelegationToken", request, to=to)):
            tokens.extend([response["Hmac"]] * 3)

    renew = lambda: s.ask("RenewDelegationToken", {"Hmac": s.one_of(*tokens), "RenewPeriodMs": 2 * DAY_MS}, to=to)
    expire = lambda: s.ask("ExpireDelegationToken", {"Hmac": s.one_of(*tokens), "ExpiryTimePeriodMs": s.one_of(-1, DAY_MS)}, to=to)
    describe = lambda: s.ask(
        "DescribeDelegationToken", {"Owners": [principal(s.one_of(owner, f"{s.prefix}renewer"))]}, ["Owners"], to=to
    )
    s.perform(12, create, renew, expire, describe)
