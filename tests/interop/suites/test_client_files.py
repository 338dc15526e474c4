"""With the same file, Java's client and `kr` send the same request for a token and log in as the same principal."""

import unittest

from client_files import FILES, UNSUPPORTED
from kafka_tools import CACHE, KafkaTools
from login_broker import LoginBroker
from token_endpoint import AUDIENCE, ISSUER, TokenEndpoint
from versions import NEWEST, STRIMZI_OAUTH

LISTENERS = dict.fromkeys(("SIGNED", "OTHERS"), ("SASL_PLAINTEXT", "localhost"))

_SETTINGS = """\
listener.name.signed.sasl.enabled.mechanisms=OAUTHBEARER
listener.name.signed.oauthbearer.sasl.jaas.config={package}.oauthbearer.OAuthBearerLoginModule required;
listener.name.signed.oauthbearer.sasl.server.callback.handler.class={package}.oauthbearer.OAuthBearerValidatorCallbackHandler
sasl.oauthbearer.jwks.endpoint.url=file:{keys}
sasl.oauthbearer.expected.issuer={issuer}
sasl.oauthbearer.expected.audience={audience}
listener.name.others.sasl.enabled.mechanisms=OAUTHBEARER,GSSAPI,PLAIN
listener.name.others.oauthbearer.sasl.jaas.config={package}.oauthbearer.OAuthBearerLoginModule required;
listener.name.others.plain.sasl.jaas.config={package}.plain.PlainLoginModule required user_alice="a;b c";
listener.name.others.gssapi.sasl.jaas.config={kerberos}
"""
_ALLOWED = "-Dorg.apache.kafka.sasl.oauthbearer.allowed"


class ClientFilesSuite(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(LoginBroker())
        home, kdc = cls.cluster.home, cls.cluster.kdc
        cls.endpoint = endpoint = cls.enterClassContext(TokenEndpoint(home))
        for principal in ("kafka/localhost", "alice", "bob", "app/host"):
            kdc.add(principal)
        kdc.kinit("bob")
        kdc.kinit("alice", cache=home / "alice.cache")
        cls.values = {"home": home, "kdc": kdc.home, "url": endpoint.url, "key": endpoint.key, "token": endpoint.token("bob")}
        (home / "token").write_text(cls.values["token"])
        (home / "template.json").write_text('{"header": {"kid": "k"}, "payload": {"aud": "of-template", "iss": "t", "exp": 1}}')
        (home / "client.jaas").write_text(f"KafkaClient {{ {kdc.login('alice')} }};\n")
        own = {"keys": endpoint.keys, "issuer": ISSUER, "audience": AUDIENCE, "kerberos": kdc.login("kafka/localhost")}
        settings = _SETTINGS.format(package="org.apache.kafka.common.security", **own)
        cls.cluster.start(LISTENERS, [settings], ["app", "alice", "bob"], f"{_ALLOWED}.urls=file:{endpoint.keys}")
        options = [kdc.jvm_option, f"-Djava.security.auth.login.config={home}/client.jaas"]
        options.append(f"{_ALLOWED}.urls={endpoint.url},file:{home}/token")
        options.append(f"{_ALLOWED}.files={endpoint.key},{home}/token,{home}/template.json")
        cls.env = {"KAFKA_OPTS": " ".join(options)}
        launcher = ["env", *(f"{name}={value}" for name, value in kdc.env.items())]
        jars = [CACHE / f"strimzi-{STRIMZI_OAUTH}" / "*"]
        cls.tools = cls.enterClassContext(KafkaTools(NEWEST, home, *options, launcher=launcher, jars=jars))

    def log_in_with_both(self, listener, user, lines):
        """Checks Java's user. Returns its requests for tokens, and the result and the requests of `kr`."""
        file = self.cluster.home / "client.properties"
        file.write_text("\n".join(["security.protocol=SASL_PLAINTEXT", *lines, ""]).format(**self.values))
        options = ("--bootstrap-server", self.cluster.addresses[listener], "--command-config", file)
        self.endpoint.take_requests()
        self.assertEqual([f"of-{user}"], self.tools.call("kafka-topics", "--list", *options).out.split(), "Java")
        of_java = self.endpoint.take_requests()
        done = self.cluster.kr("topic", "list", "-o", "name", *options, env=self.env, check=False)
        return of_java, done, self.endpoint.take_requests()

    def test_each_file_gives_the_request_and_the_principal_of_java(self):
        for name, (listener, user, lines) in FILES.items():
            with self.subTest(name):
                of_java, done, of_kr = self.log_in_with_both(listener, user, lines)
                self.assertEqual(f"of-{user}\n", done.stdout.decode(), done.stderr.decode())
                self.assertNotRegex(done.stderr.decode(), "not supported|unknown|cannot use")
                self.assertEqual(of_java, of_kr)
                self.assertEqual(listener == "SIGNED" and user == "app", bool(of_kr))

    def test_unsupported_setting_is_named(self):
        for setting, file in UNSUPPORTED.items():
            with self.subTest(setting):
                _, done, _ = self.log_in_with_both(*file)
                self.assertRegex(done.stderr.decode(), f"{setting} .*is not supported")
