"""OAuth token endpoint on a loopback port. It records each request, and answers with a signed token for the user `app`."""

import base64
import http.server
import json
import re
import threading
import time

from waiting import run

ISSUER, AUDIENCE = "interop", "kafka"
# Headers that an endpoint may act on.
_HEADERS = ("Authorization", "Content-Type")


def _encoded(data):
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


def _decoded(text):
    return base64.urlsafe_b64decode(f"{text}==")


def _comparable(found):
    """Describes an assertion by its header and claims, with times relative to its creation, and without its random id."""
    header, claims = (json.loads(_decoded(part)) for part in found.groups())
    created = claims.pop("iat")
    claims |= {name: claims[name] - created for name in ("exp", "nbf") if name in claims}
    claims["jti"] = "jti" in claims
    return json.dumps([header, claims], sort_keys=True)


class TokenEndpoint:
    """Serves `url`. `keys` is the file with the key set for brokers, and `key` that of the private key."""

    def __init__(self, home):
        self.key, self.keys = home / "issuer.key", home / "issuer.jwks"
        run(["openssl", "genpkey", "-algorithm", "RSA", "-out", self.key])
        modulus = run(["openssl", "rsa", "-in", self.key, "-noout", "-modulus"]).stdout.decode().partition("=")[2]
        key = {"kty": "RSA", "kid": "1", "alg": "RS256", "e": "AQAB", "n": _encoded(bytes.fromhex(modulus))}
        self.keys.write_text(json.dumps({"keys": [key]}))
        self._requests = requests = []
        answer = json.dumps({"access_token": self.token("app"), "expires_in": 3600}).encode()

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                body = self.rfile.read(int(self.headers["Content-Length"])).decode()
                body = re.sub(r"(eyJ[\w-]+)\.([\w-]+)\.[\w-]+", _comparable, body)
                accepts_json = self.headers["Accept"] == "application/json"
                requests.append((self.path, *(self.headers[name] for name in _HEADERS), accepts_json, body))
                self.send_response(200)
                self.send_header("Content-Type", "application/json")
                self.send_header("Content-Length", str(len(answer)))
                self.end_headers()
                self.wfile.write(answer)

            def log_message(self, *_):
                pass

        self._server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self._server.server_port}/token"

    def __enter__(self):
        threading.Thread(target=self._server.serve_forever, daemon=True).start()
        return self

    def __exit__(self, *_):
        self._server.shutdown()
        self._server.server_close()

    def token(self, user):
        """Returns a token that is valid for an hour."""
        now = int(time.time())
        claims = {"sub": user, "iss": ISSUER, "aud": AUDIENCE, "iat": now, "exp": now + 3600}
        signed = ".".join(_encoded(json.dumps(part).encode()) for part in ({"alg": "RS256", "kid": "1"}, claims))
        return f"{signed}.{_encoded(run(['openssl', 'dgst', '-sha256', '-sign', self.key], stdin=signed.encode()).stdout)}"

    def take_requests(self):
        """Returns the different requests since the last call."""
        taken = set(self._requests)
        self._requests.clear()
        return taken
