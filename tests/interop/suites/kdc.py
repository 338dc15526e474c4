"""MIT's key distribution center for one Kerberos realm, on a loopback port. Nothing is looked up in DNS."""

import os
import subprocess

from apache_cluster import free_ports
from waiting import run, until

REALM = "KR.TEST"
LOGIN_MODULE = "com.sun.security.auth.module.Krb5LoginModule required"

_CLIENTS = """\
[libdefaults]
default_realm = {realm}
dns_lookup_kdc = false
dns_lookup_realm = false
dns_uri_lookup = false
dns_canonicalize_hostname = false
rdns = false
qualify_shortname = ""
udp_preference_limit = 1
{settings}
[realms]
{realm} = {{
  kdc = 127.0.0.1:{port}
}}
"""

_SERVER = """\
[kdcdefaults]
kdc_listen = 127.0.0.1:{port}
kdc_tcp_listen = 127.0.0.1:{port}
[realms]
{realm} = {{
  database_name = {home}/principals
  key_stash_file = {home}/stash
  max_renewable_life = 1d
  default_principal_flags = +preauth
}}
[logging]
kdc = FILE:{home}/kdc.log
"""


class Kdc:
    """Runs the KDC with its files in a new directory. `env` has the variables of its clients, and `jvm_option` is for Java."""

    def __init__(self, home, realm=REALM):
        self.home, self.realm = home, realm
        home.mkdir()
        self.port = free_ports(1)[0]
        self.config = self.client_config("krb5.conf")
        self.jvm_option = f"-Djava.security.krb5.conf={self.config}"
        self.env = {"KRB5_CONFIG": str(self.config), "KRB5CCNAME": f"FILE:{home}/default.cache"}
        (home / "kdc.conf").write_text(_SERVER.format(realm=self.realm, port=self.port, home=home))
        own = {"KRB5_KDC_PROFILE": str(home / "kdc.conf"), "PATH": f"{os.environ['PATH']}:/usr/sbin"}
        self._env = os.environ | self.env | own

    def __enter__(self):
        run(["kdb5_util", "create", "-s", "-P", "master password"], env=self._env)
        quiet = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.DEVNULL)
        self._process = subprocess.Popen(["krb5kdc", "-n"], env=self._env, **quiet)
        until("the KDC listens", lambda: "commencing operation" in self.log(), state=self.log)
        return self

    def __exit__(self, *_):
        self._process.kill()
        self._process.wait()

    def client_config(self, name, port=None, settings=""):
        """Writes a krb5.conf with further lines for [libdefaults]. Returns its path."""
        path = self.home / name
        path.write_text(_CLIENTS.format(realm=self.realm, port=port or self.port, settings=settings))
        return path

    def log(self):
        """Returns the log, which has a line for each ticket."""
        path = self.home / "kdc.log"
        return path.read_text() if path.exists() else ""

    def admin(self, *words):
        """Runs a command of kadmin."""
        run(["kadmin.local", *words], env=self._env)

    def add(self, principal, *options):
        """Creates a principal with options of kadmin. Returns its keytab."""
        self.admin("add_principal", "-randkey", *options, principal)
        self.admin("ktadd", "-k", self.keytab(principal), principal)
        return self.keytab(principal)

    def keytab(self, principal):
        """Returns the path of a principal's keytab."""
        return self.home / f"{principal.replace('/', '-')}.keytab"

    def kinit(self, principal, *options, cache=None):
        """Gets a ticket into the default cache, or into a file."""
        target = ["-c", cache] if cache else []
        run(["kinit", "-k", "-t", self.keytab(principal), *target, *options, principal], env=self._env)

    def login(self, principal):
        """Returns the JAAS entry for the keytab of a principal."""
        return f'{LOGIN_MODULE} useKeyTab=true storeKey=true keyTab="{self.keytab(principal)}" principal="{principal}@{self.realm}";'
