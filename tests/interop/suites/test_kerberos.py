"""`kr` logs in to Apache Kafka with Kerberos, outlives its tickets, and names the cause when it cannot log in."""

import json
import socket
import subprocess
import time
import unittest

from apache_cluster import KR, free_ports
from kdc import LOGIN_MODULE, REALM, Kdc
from login_broker import LoginBroker
from screen import Screen
from waiting import Background, run, until

# Name of the broker that only an address map can reach.
HIDDEN = "broker.invalid"
LISTENERS = {"CLEAR": ("SASL_PLAINTEXT", "localhost"), "TLS": ("SASL_SSL", "localhost"), "HIDDEN": ("SASL_PLAINTEXT", HIDDEN)}
# Lifetime of the tickets of the user `brief`, and of a session on the broker.
TICKET_SECONDS, SESSION_MS = 8, 3000


class KerberosSuite(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(LoginBroker())
        cls.kdc, cls.home = cls.cluster.kdc, cls.cluster.home
        for principal in ("kafka/localhost", f"kafka/{HIDDEN}", "kafka/alias.invalid", "admin", "alice"):
            cls.kdc.add(principal)
        cls.kdc.add("brief", "-maxlife", f"{TICKET_SECONDS}s")
        settings = [f"connections.max.reauth.ms={SESSION_MS}", "sasl.kerberos.principal.to.local.rules=RULE:[1:$1],DEFAULT"]
        for name, (_, host) in LISTENERS.items():
            settings.append(f"listener.name.{name.lower()}.gssapi.sasl.jaas.config={cls.kdc.login(f'kafka/{host}')}")
        cls.cluster.start(LISTENERS, settings, ["alice", "nobody"])

    def setUp(self):
        self.cache = self.home / f"{self._testMethodName}.cache"
        self.env = {"KRB5CCNAME": f"FILE:{self.cache}"}

    def options(self, *settings, listener="CLEAR", address=None):
        """Returns the options of `kr` for a listener."""
        settings = [f"security.protocol={LISTENERS[listener][0]}", "sasl.mechanism=GSSAPI", *settings]
        settings.append(f"ssl.ca.location={self.home}/ca.pem")
        return ["-b", address or self.cluster.addresses[listener], *(f"-X{setting}" for setting in settings)]

    def keytab(self, principal, owner=None):
        return f"sasl.kerberos.principal={principal}", f"sasl.kerberos.keytab={self.kdc.keytab(owner or principal)}"

    def kr(self, *words, **options):
        return self.cluster.kr(*words, env=self.env, **options).stdout.decode()

    def assert_fails(self, options, step, cause, hint, code=5, launcher=()):
        """A command reports the cause with a hint, and `kr context doctor` finds it in this step."""
        done = self.cluster.kr("topic", "list", *options, env=self.env, check=False, launcher=launcher)
        self.assertRegex(done.stderr.decode(), f"(?s){cause}.*hint: .*{hint}")
        self.assertEqual(code, done.returncode)
        report = self.kr("context", "doctor", "-o", "json", *options, check=False, launcher=launcher)
        last = json.loads(report)["items"][0]["steps"][-1]
        self.assertEqual((step, False), (last["step"], last["ok"]))
        self.assertRegex(last["detail"], cause)

    def test_ticket_and_keytab_administer_write_and_read_with_and_without_tls(self):
        self.kdc.kinit("admin", cache=self.cache)
        for listener in ("CLEAR", "TLS"):
            for source, settings in (("ticket", ()), ("keytab", self.keytab("admin"))):
                with self.subTest(listener=listener, source=source):
                    topic, options = f"{listener}-{source}", self.options(*settings, listener=listener)
                    self.kr("topic", "create", topic, *options)
                    self.kr("produce", topic, *options, stdin=b"one\ntwo\n")
                    self.assertEqual("one\ntwo\n", self.kr("consume", topic, *options))

    def test_keytab_neither_uses_nor_replaces_the_ticket_of_the_user(self):
        self.kdc.kinit("admin", cache=self.cache)
        before = self.cache.read_bytes()
        self.assertEqual("of-alice\n", self.kr("topic", "list", "-o", "name", *self.options(*self.keytab("alice"))))
        self.assertEqual(before, self.cache.read_bytes())

    def test_service_name_has_the_advertised_host_through_a_tunnel(self):
        options = [*self.options(*self.keytab("alice"), listener="HIDDEN"), "--address-map", f"{HIDDEN}=127.0.0.1"]
        self.assertEqual("of-alice\n", self.kr("topic", "list", "-o", "name", *options))
        steps = json.loads(self.kr("context", "doctor", "-o", "json", *options))["items"][0]["steps"]
        details = {step["step"]: step["detail"] for step in steps}
        self.assertIn(f"alice@{REALM} from {self.kdc.keytab('alice')}, valid for", details["ticket"])
        self.assertEqual(f"kafka/{HIDDEN}", details["service-ticket"])

    def test_jaas_file_and_krb5_conf_of_the_java_tools_are_used(self):
        jaas = self.home / "client.jaas"
        jaas.write_text(f"KafkaClient {{\n  {self.kdc.login('alice')}\n}};\n")
        self.env |= {"KAFKA_OPTS": f"-Djava.security.auth.login.config={jaas} {self.kdc.jvm_option}", "KRB5_CONFIG": ""}
        self.assertEqual("of-alice\n", self.kr("topic", "list", "-o", "name", *self.options()))

    def test_user_of_a_trusted_realm_finds_the_broker_in_the_default_realm(self):
        users = self.enterContext(Kdc(self.home / "users", "USERS.TEST"))
        for kdc in (users, self.kdc):
            kdc.admin("add_principal", "-pw", "trust", f"krbtgt/{REALM}@{users.realm}")
        users.add("alice")
        users.kinit("alice", cache=self.cache)
        # The first file decides the default realm.
        self.env["KRB5_CONFIG"] = f"{self.kdc.config}:{users.config}"
        options = [*self.options(listener="HIDDEN"), "--address-map", f"{HIDDEN}=127.0.0.1"]
        self.assertEqual("of-alice\n", self.kr("topic", "list", "-o", "name", *options))

    def test_default_keytab_is_that_of_krb5_conf_or_else_of_the_home_directory(self):
        login = lambda more: self.options(f"sasl.jaas.config={LOGIN_MODULE} useKeyTab=true {more};")
        configured = lambda user: str(self.kdc.client_config("keytab.conf", settings=f"default_keytab_name = {self.kdc.keytab(user)}"))
        (self.home / "krb5.keytab").symlink_to(self.kdc.keytab("alice"))
        self.assertEqual("of-alice\n", self.kr("topic", "list", "-o", "name", *login("principal=alice")))
        self.env["KRB5_CONFIG"] = configured("admin")
        self.assertIn("of-nobody", self.kr("topic", "list", *login("principal=admin")))
        self.env["KRB5_CONFIG"] = configured("missing")
        self.assert_fails(login("principal=alice useTicketCache=true"), "ticket", "there is no ticket", "kinit")

    def test_consumers_outlive_their_tickets_and_sessions(self):
        admin = self.options(*self.keytab("admin"))
        self.kr("topic", "create", "long", *admin)
        self.kdc.kinit("brief", "-r", "1h", cache=self.cache)
        consumers = []
        for name, settings in (("ticket", ()), ("keytab", self.keytab("brief"))):
            command = [KR, "consume", "long", "-F", *self.options(*settings)]
            consumers.append(self.enterContext(Background(command, self.home / f"{name}.out", env=self.cluster.env | self.env)))
        written, began = [], time.monotonic()
        while time.monotonic() - began < 3 * TICKET_SECONDS:
            written.append(str(len(written)))
            self.kr("produce", "long", *admin, stdin=written[-1].encode())
            has_all = lambda consumer: consumer.running() and consumer.out.read_text().split() == written
            until("both consumers have each record once", lambda: all(map(has_all, consumers)), poll=0.5)

    def test_consumer_ends_with_the_cause_if_its_ticket_cannot_be_renewed(self):
        self.kdc.admin("modify_principal", "-allow_renewable", "admin")
        self.kdc.kinit("admin", "-l", "4s", cache=self.cache)
        done = self.cluster.kr("consume", "of-alice", "-F", *self.options(), env=self.env, check=False)
        self.assertIn(b"the ticket has expired", done.stderr)
        self.assertEqual(5, done.returncode)

    def start(self, principal, *words):
        """Starts a command in the background, with the keytab of a principal."""
        command = [KR, *words, *self.options(*self.keytab(principal))]
        return self.enterContext(Background(command, self.home / f"{principal}.out", env=self.cluster.env | self.env))

    def test_rejected_key_is_not_repeated_until_the_keytab_changes(self):
        self.kdc.admin("add_policy", "-maxfailure", "2", "strict")
        keytab = self.kdc.add("rotated", "-policy", "strict", "-maxlife", f"{TICKET_SECONDS}s")
        watch = self.start("rotated", "topic", "list", "--watch")
        until("the first run has ended", lambda: watch.running() and watch.out.read_text())
        self.kdc.admin("ktadd", "-k", self.home / "new.keytab", "rotated")
        until("three logins were left out", lambda: watch.running() and watch.err.read_text().count("not tried again") >= 3)
        tickets = lambda: self.kdc.log().count(f"rotated@{REALM} for kafka/localhost")
        before = tickets()
        (self.home / "new.keytab").replace(keytab)
        until("the new key logs in, so the account is not locked", lambda: tickets() > before, state=self.kdc.log)

    def test_principal_is_used_as_soon_as_the_kdc_knows_it(self):
        self.kdc.add("late")
        self.kdc.admin("rename_principal", "late", "parked")
        watch = self.start("late", "watch")
        until("the login has failed", lambda: "cannot authenticate" in watch.err.read_text())
        self.kdc.admin("rename_principal", "parked", "late")
        until("the login succeeds", lambda: "answers again" in watch.err.read_text(), state=watch.err.read_text)

    def test_screen_advises_kinit_and_uses_the_new_ticket(self):
        with Screen(self.options(), self.cluster.env | self.env) as screen:
            screen.wait_for("kinit PRINCIPAL")
            self.kdc.kinit("alice", cache=self.cache)
            screen.wait_for("LIVE")

    def test_screen_repeats_a_rejected_key_on_request(self):
        self.kdc.add("disabled", "-allow_tix", "+requires_preauth")
        with Screen(self.options(*self.keytab("disabled")), self.cluster.env | self.env) as screen:
            screen.wait_for("not tried again")
            self.kdc.admin("modify_principal", "+allow_tix", "disabled")
            screen.press(b"\x12")
            screen.wait_for("LIVE")

    def test_missing_ticket_is_named(self):
        self.assert_fails(self.options(), "ticket", "there is no ticket", "kinit")

    def test_ticket_of_another_principal_is_not_used(self):
        self.kdc.kinit("admin", cache=self.cache)
        login = f"sasl.jaas.config={LOGIN_MODULE} useTicketCache=true principal=alice;"
        self.assert_fails(self.options(login), "ticket", f"there is no ticket .*alice@{REALM}", "kinit")

    def test_expired_ticket_is_named(self):
        self.kdc.kinit("alice", "-l", "2s", cache=self.cache)
        klist = lambda: run(["klist", "-s"], env=self.cluster.env | self.env, check=False)
        until("the ticket has expired", lambda: klist().returncode, poll=0.5)
        self.assert_fails(self.options(), "ticket", "the ticket has expired", "kinit")

    def test_unusable_keytabs_are_named(self):
        self.kdc.add("changed")
        self.kdc.admin("change_password", "-randkey", "changed")
        for settings, cause in [
            (self.keytab("alice", "missing"), "cannot read the keytab .*missing.keytab"),
            (self.keytab("alice", "admin"), "admin.keytab has no key for"),
            (self.keytab("changed"), "cannot authenticate with .*changed.keytab"),
        ]:
            with self.subTest(cause):
                self.assert_fails(self.options(*settings), "ticket", cause, "klist -k")

    def test_unknown_service_is_named(self):
        options = self.options(*self.keytab("alice"), "sasl.kerberos.service.name=other")
        self.assert_fails(options, "service-ticket", "does not know the service other/localhost", "sasl.kerberos.service.name")

    def test_wrong_host_names_are_named(self):
        port = self.cluster.ports["CLEAR"]
        options = self.options(*self.keytab("alice"), address=f"127.0.0.1:{port}")
        self.assert_fails(options, "service-ticket", "127.0.0.1 is not a host name", "use the host name")
        options = [*self.options(*self.keytab("alice"), address=f"alias.invalid:{port}"), "--address-map=alias.invalid=127.0.0.1"]
        self.assert_fails(options, "sasl", "the ticket is for kafka/alias.invalid", "keytab")

    def test_clock_skew_is_named(self):
        # By default, the library adopts the time of the KDC.
        self.env["KRB5_CONFIG"] = str(self.kdc.client_config("own-clock.conf", settings="kdc_timesync = 0"))
        launcher = ("faketime", "--exclude-monotonic", "-f", "+20m")
        self.assert_fails(self.options(*self.keytab("alice")), "ticket", "Clock skew", "clocks", launcher=launcher)

    def test_refusing_and_silent_kdc_are_named(self):
        options = [*self.options(*self.keytab("alice")), "--timeout", "2s"]
        port = free_ports(1)[0]
        self.env["KRB5_CONFIG"] = str(self.kdc.client_config("no-kdc.conf", port))
        self.assert_fails(options, "ticket", "Cannot contact any KDC", "krb5.conf", code=4)
        with socket.create_server(("127.0.0.1", port)):
            self.assert_fails(options, "ticket", "the KDC did not respond within", "krb5.conf", code=4)

    def test_missing_library_is_named(self):
        # The loader finds these empty libraries first.
        for name in ("libgssapi_krb5.so.2", "libgssapi.so.3"):
            subprocess.run(["cc", "-shared", "-xc", "/dev/null", "-o", self.home / name], check=True)
        self.env["LD_LIBRARY_PATH"] = str(self.home)
        self.assert_fails(self.options(), "ticket", "cannot load a GSSAPI library", "libgssapi-krb5-2")
