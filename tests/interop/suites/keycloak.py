"""Keycloak on a loopback port, with one realm in memory, and a node of Apache Kafka that accepts its tokens."""

import atexit
import contextlib
import json
import os
import pathlib
import signal
import tempfile
import urllib.parse
import urllib.request

from apache_cluster import KR, ApacheCluster, free_ports
from kafka_tools import CACHE
from versions import KEYCLOAK, NEWEST
from waiting import Background, until

PACKAGE = "org.apache.kafka.common.security.oauthbearer"
ALLOWED_URLS = "-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls"
AUDIENCE = "kafka"
_REALM, _ADMIN = "interop", "admin"
_HTTP = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def _call(url, body=None, headers=None):
    with _HTTP.open(urllib.request.Request(url, body, headers or {}), timeout=120) as response:
        return json.loads(response.read() or "null")


class Keycloak(contextlib.ExitStack):
    """Runs the server. Clients get tokens at `token_url`, and brokers get the public keys at `keys_url`."""

    def __init__(self):
        super().__init__()
        self._port = free_ports(1)[0]
        self._url = f"http://127.0.0.1:{self._port}"
        self.issuer = f"{self._url}/realms/{_REALM}"
        self.token_url = f"{self.issuer}/protocol/openid-connect/token"
        self.keys_url = f"{self.issuer}/protocol/openid-connect/certs"

    def __enter__(self):
        try:
            self._start()
            self._administer("", {"realm": _REALM, "enabled": True, "eventsEnabled": True})
        except BaseException:
            self.close()
            raise
        return self

    def add_client(self, name, secret, lifetime=3600, audience=AUDIENCE):
        """Adds a client whose tokens last `lifetime` seconds."""
        claim = {"included.custom.audience": audience, "access.token.claim": "true"}
        mapper = {"name": "audience", "protocol": "openid-connect", "protocolMapper": "oidc-audience-mapper", "config": claim}
        client = {"clientId": name, "secret": secret, "serviceAccountsEnabled": True, "protocolMappers": [mapper]}
        self._administer(f"/{_REALM}/clients", client | {"attributes": {"access.token.lifespan": str(lifetime)}})

    def issued_tokens(self, client):
        """Returns the number of tokens that a client has received."""
        return len(self._administer(f"/{_REALM}/events?type=CLIENT_LOGIN&client={client}&max=10000"))

    @contextlib.contextmanager
    def frozen(self):
        """Pauses the server. Its port still accepts connections."""
        self._signal(signal.SIGSTOP)
        try:
            yield
        finally:
            self._signal(signal.SIGCONT)

    def _start(self):
        home = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory(prefix="kr-keycloak-")))
        env = {name: value for name, value in os.environ.items() if not name.startswith("KC_")} | {
            "KC_BOOTSTRAP_ADMIN_USERNAME": _ADMIN,
            "KC_BOOTSTRAP_ADMIN_PASSWORD": _ADMIN,
            "JAVA_OPTS_KC_HEAP": "-Xms64m -Xmx400m",
            "JAVA_OPTS_APPEND": f"-XX:TieredStopAtLevel=1 -Djava.io.tmpdir={home}",
            # Keycloak looks for SSSD on the machine's message bus.
            "DBUS_SYSTEM_BUS_ADDRESS": f"unix:path={home}/no-bus",
        }
        # The default cache would listen for other nodes.
        command = [CACHE / f"keycloak-{KEYCLOAK}/bin/kc.sh", "start", "--optimized", "--cache=local", f"--hostname={self._url}"]
        command += ["--http-enabled=true", "--http-host=127.0.0.1", f"--http-port={self._port}"]
        self._server = self.enter_context(Background(["setsid", *command], home / "keycloak.log", env=env))
        self.callback(self._signal, signal.SIGKILL)
        # unittest skips the cleanups of a class after an interrupt.
        atexit.register(self.close)
        until("Keycloak has started", self._is_ready, 300, self._server.out.read_text, poll=0.5)

    def _signal(self, number):
        """Signals the process group, because the JVM is a child of the start script."""
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self._server.process.pid, number)

    def _is_ready(self):
        self._server.running()
        with contextlib.suppress(OSError):
            return self._admin_token()

    def _admin_token(self):
        form = {"grant_type": "password", "client_id": "admin-cli", "username": _ADMIN, "password": _ADMIN}
        url = f"{self._url}/realms/master/protocol/openid-connect/token"
        return _call(url, urllib.parse.urlencode(form).encode())["access_token"]

    def _administer(self, path, new=None):
        headers = {"Authorization": f"Bearer {self._admin_token()}", "Content-Type": "application/json"}
        return _call(f"{self._url}/admin/realms{path}", new and json.dumps(new).encode(), headers)


class OAuthBroker(ApacheCluster):
    """One node whose TLS listener takes only Keycloak's tokens, and ends a session when its token expires.

    The principal of a client is `service-account-NAME`.
    """

    def __init__(self, keycloak):
        listener = "listener.name.sasl_ssl.oauthbearer"
        settings = {
            "sasl.enabled.mechanisms": "OAUTHBEARER",
            f"{listener}.sasl.jaas.config": f"{PACKAGE}.OAuthBearerLoginModule required;",
            f"{listener}.sasl.server.callback.handler.class": f"{PACKAGE}.OAuthBearerValidatorCallbackHandler",
            # Without a limit, a session outlives its token.
            f"{listener}.connections.max.reauth.ms": 3_600_000,
            "sasl.oauthbearer.clock.skew.seconds": 0,
            "sasl.oauthbearer.jwks.endpoint.url": keycloak.keys_url,
            "sasl.oauthbearer.expected.issuer": keycloak.issuer,
            "sasl.oauthbearer.expected.audience": AUDIENCE,
            "sasl.oauthbearer.sub.claim.name": "preferred_username",
        }
        super().__init__("oauth", NEWEST, secure=True, nodes=(1,), settings=settings)
        self._jvm_options.append(f"{ALLOWED_URLS}={keycloak.keys_url}")

    def command(self, *words, user=None):
        """Returns the command line that runs `kr` as a super user, without a token."""
        return [KR, *words, "-b", self.bootstrap]
