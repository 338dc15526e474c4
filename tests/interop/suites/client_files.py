"""Files of Java clients for the suite `client_files`: each has a listener, the expected user, and its lines.

`{home}`, `{kdc}`, `{url}`, `{key}` and `{token}` stand for directories, the token endpoint, a private key and bob's token.
"""

from kdc import LOGIN_MODULE, REALM

_PACKAGE = "org.apache.kafka.common.security"
_PREFIX = "sasl.oauthbearer"
_OAUTH = f"sasl.jaas.config={_PACKAGE}.oauthbearer.OAuthBearerLoginModule required"
_HANDLER = f"sasl.login.callback.handler.class={_PACKAGE}.oauthbearer.OAuthBearerLoginCallbackHandler"
_URL = f"{_PREFIX}.token.endpoint.url={{url}}"
_ID, _SECRET = (f"{_PREFIX}.client.credentials.client.{name}" for name in ("id", "secret"))
_ENCODE = f"{_PREFIX}.header.urlencode=true"
_CLAIM = f"{_PREFIX}.assertion.claim"
_KEY = f"{_PREFIX}.assertion.private.key.file={{key}}"
_TEMPLATE = f"{_PREFIX}.assertion.template.file={{home}}/template.json"
_GRANT = f"{_PREFIX}.jwt.retriever.class={_PACKAGE}.oauthbearer.JwtBearerJwtRetriever"
_SERVICE = "sasl.kerberos.service.name=kafka"
_KEYTAB = 'useKeyTab=true keyTab="{kdc}/alice.keytab" principal="alice"'


def _kafka(options, *lines, user="app"):
    return "SIGNED", user, ["sasl.mechanism=OAUTHBEARER", _HANDLER, _URL, *lines, f"{_OAUTH} {options};"]


def _strimzi(options, *lines, user="app"):
    handler = "sasl.login.callback.handler.class=io.strimzi.kafka.oauth.client.JaasClientOauthLoginCallbackHandler"
    options = " ".join(f'oauth.{name}="{value}"' for name, value in {"token.endpoint.uri": "{url}", **options}.items())
    return "SIGNED", user, ["sasl.mechanism=OAUTHBEARER", handler, *lines, f"{_OAUTH} {options};"]


def _unsecured(options, *lines):
    return "OTHERS", "alice", ["sasl.mechanism=OAUTHBEARER", *lines, f"{_OAUTH} {options};"]


def _kerberos(user, options, *lines):
    return "OTHERS", user, [*lines, f"sasl.jaas.config={LOGIN_MODULE} {options};"]


def _plain(options):
    return "OTHERS", "alice", ["sasl.mechanism=PLAIN", f"sasl.jaas.config={_PACKAGE}.plain.PlainLoginModule required {options};"]


_CLIENT = {"client.id": "app", "client.secret": "pw"}

FILES = {
    "secret in the login module": _kafka('clientId="app" clientSecret="pw"'),
    "secret in properties": _kafka("", f"{_ID}=app", f"{_SECRET}=pw", f"{_PREFIX}.scope=read"),
    "properties and options": _kafka('clientId="old" clientSecret="x" scope="old"', f"{_ID}=new", f"{_SECRET}=pw"),
    "empty scope property": _kafka('clientId="app" clientSecret="pw" scope="old"', f"{_PREFIX}.scope="),
    "spaces around values": _kafka('clientSecret=" pw " scope=" a "', f"{_ID}=app  "),
    "scope with a space": _kafka('clientId="app" clientSecret="pw" scope="read write"'),
    "encoded scope": _kafka('clientId="app" clientSecret="pw" scope="read%20write"'),
    "scope with an audience": _kafka('clientId="app" clientSecret="pw" scope="api://x/.default&audience=y"'),
    "special characters": _kafka('clientId="a+b" clientSecret="p/w=~*\\u00e4" scope="\\u00e4"'),
    "urlencode": _kafka('clientId="a+b" clientSecret="p/w=~* \\u00e4" scope="a b:c"', _ENCODE),
    "extensions": _kafka('clientId="app" clientSecret="pw" extension_logicalCluster="lkc-1"'),
    "token file": _kafka("", f"{_PREFIX}.token.endpoint.url=file:{{home}}/token", user="bob"),
    "assertion": _kafka("", _KEY, f"{_CLAIM}.iss=app", f"{_CLAIM}.sub=me", f"{_CLAIM}.aud=idp", f"{_PREFIX}.scope=a b"),
    "assertion with an id": _kafka('clientId="app" clientSecret="pw"', _KEY, f"{_CLAIM}.iss=app", f"{_CLAIM}.jti.include=true"),
    "assertion with times": _kafka("", _KEY, f"{_CLAIM}.iss=app", f"{_CLAIM}.exp.seconds=90", f"{_CLAIM}.nbf.seconds=5"),
    "assertion with a template": _kafka("", _KEY, _TEMPLATE, f"{_CLAIM}.iss=app", f"{_CLAIM}.aud=of-property"),
    "key without an issuer": _kafka('clientId="app" clientSecret="pw"', _KEY, _TEMPLATE),
    "assertion file": _kafka('clientId="app"', f"{_PREFIX}.assertion.file={{home}}/token"),
    "assertion as the grant": _kafka("", _GRANT, _KEY, _TEMPLATE, f"{_PREFIX}.scope=a b"),
    "assertion file as the grant": _kafka("", _GRANT, f"{_PREFIX}.assertion.file={{home}}/token"),
    "unsecured token": _unsecured('unsecuredLoginStringClaim_sub="alice"'),
    "endpoint without a handler": _unsecured('unsecuredLoginStringClaim_sub="alice" clientId="a" clientSecret="b"', _URL),
    "Strimzi: secret": _strimzi(_CLIENT),
    "Strimzi: special characters": _strimzi({"client.id": "a b", "client.secret": "p/w+", "scope": "a b", "audience": "x:y"}),
    "Strimzi: Kafka's properties": _strimzi(_CLIENT, f"{_URL}/other", f"{_ID}=other", f"{_PREFIX}.scope=other"),
    "Strimzi: grant type": _strimzi({**_CLIENT, "client.credentials.grant.type": "own", "include.accept.header": "false"}),
    "Strimzi: refresh token": _strimzi({"client.id": "app", "refresh.token": "r/1"}),
    "Strimzi: refresh token file": _strimzi({**_CLIENT, "refresh.token": "r", "refresh.token.location": "{home}/token"}),
    "Strimzi: password": _strimzi({"client.id": "app", "password.grant.username": "u", "password.grant.password": "p w"}),
    "Strimzi: assertion": _strimzi({"client.id": "app", "client.assertion.location": "{home}/token", "scope": "s"}),
    "Strimzi: secret and assertion": _strimzi({**_CLIENT, "client.assertion": "a", "sasl.extension.pool": "7"}),
    "Strimzi: access token": _strimzi({**_CLIENT, "access.token": "{token}"}, user="bob"),
    "Strimzi: access token file": _strimzi({"access.token.location": "{home}/token", "username.claim": "sub"}, user="bob"),
    "Kerberos: keytab": _kerberos("alice", f"{_KEYTAB} storeKey=true", "sasl.mechanism=GSSAPI", _SERVICE),
    "Kerberos: no mechanism": _kerberos("alice", f'{_KEYTAB} serviceName="kafka"'),
    "Kerberos: ticket": _kerberos("bob", "useTicketCache=true renewTGT=true", _SERVICE),
    "Kerberos: named cache": _kerberos("alice", 'useTicketCache=true ticketCache="{home}/alice.cache"', _SERVICE),
    "Kerberos: ticket of another user": _kerberos("alice", f"useTicketCache=true {_KEYTAB}", _SERVICE),
    "Kerberos: instance": _kerberos("app", f'useKeyTab=true keyTab="{{kdc}}/app-host.keytab" principal="app/host@{REALM}"', _SERVICE),
    "Kerberos: JAAS file": ("OTHERS", "alice", [_SERVICE]),
    "PLAIN": _plain('username="alice" password="a;b c"'),
    "PLAIN with comments": _plain("/* old */ username=alice \\\n  password='a;b c'"),
}

# Files with a setting that `kr` does not support, and must name.
UNSUPPORTED = {
    "unsecuredLoginListClaim_scope": _unsecured('unsecuredLoginStringClaim_sub="alice" unsecuredLoginListClaim_scope=",a,b"'),
}
