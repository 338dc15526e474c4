"""Apicurio Registry on a loopback port, with its data in memory. ../apicurio/install builds it."""

import atexit
import contextlib
import http
import json
import pathlib
import tempfile
import urllib.error
import urllib.parse
import urllib.request

from apache_cluster import free_ports
from kafka_tools import CACHE
from versions import APICURIO
from waiting import Background, until

_HTTP = urllib.request.build_opener(urllib.request.ProxyHandler({}))


class Apicurio(contextlib.ExitStack):
    """Runs an empty registry. `url` is that of its Confluent API."""

    def __enter__(self):
        port = free_ports(1)[0]
        self.url = f"http://127.0.0.1:{port}/apis/ccompat/v6"
        self._own_api = f"http://127.0.0.1:{port}/apis/registry/v2"
        home = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory(prefix="kr-apicurio-")))
        command = ["java", "-Xmx256m", "-XX:TieredStopAtLevel=1", f"-Djava.io.tmpdir={home}", "-Dregistry.enable.sentry=false"]
        command += ["-Dquarkus.http.host=127.0.0.1", f"-Dquarkus.http.port={port}"]
        command += ["-jar", CACHE / f"apicurio-{APICURIO['registry']}.jar"]
        # unittest skips the cleanups of a class after an interrupt.
        atexit.register(self.close)
        try:
            self._server = self.enter_context(Background(command, home / "apicurio.log"))
            until("Apicurio has started", self._is_ready, 300, self._server.out.read_text, poll=0.5)
        except BaseException:
            self.close()
            raise
        return self

    def read(self, path):
        """Returns the JSON at a path of the API."""
        with _HTTP.open(self.url + path, timeout=60) as response:
            return json.load(response)

    def accepts(self, subject, schema):
        """Registers an Avro schema. Returns false if it is rejected as incompatible."""
        body, headers = json.dumps({"schema": schema}).encode(), {"Content-Type": "application/json"}
        try:
            _HTTP.open(urllib.request.Request(f"{self.url}/subjects/{subject}/versions", body, headers), timeout=60).close()
        except urllib.error.HTTPError as error:
            if error.code != http.HTTPStatus.CONFLICT:
                raise
            return False
        return True

    def clear(self):
        """Deletes all subjects and the default compatibility level."""
        subjects = [f"{self.url}/subjects/{urllib.parse.quote(subject, safe='')}" for subject in self.read("/subjects")]
        for url in (*subjects, f"{self._own_api}/admin/rules"):
            _HTTP.open(urllib.request.Request(url, method="DELETE"), timeout=60).close()

    def _is_ready(self):
        self._server.running()
        with contextlib.suppress(OSError):
            return self.read("/subjects") == []
