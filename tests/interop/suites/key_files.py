"""Generates a matrix of keys, stores and certificates with OpenSSL and keytool. Each case names the algorithm that `kr` lacks."""

import dataclasses
import itertools
import pathlib

from tls import PASSWORD
from waiting import run

_LEGACY = "-provider default -provider legacy"

# Options of `openssl req -newkey`, and the name of the algorithm if `kr` lacks it.
KEY_TYPES = {
    "rsa2048": ("rsa:2048", None),
    "rsa3072": ("rsa:3072", None),
    "p256": ("ec -pkeyopt ec_paramgen_curve:P-256", None),
    "p384": ("ec -pkeyopt ec_paramgen_curve:P-384", None),
    "ed25519": ("ed25519", None),
    "rsa1024": ("rsa:1024", "RSA with 1024 bits"),
    "p521": ("ec -pkeyopt ec_paramgen_curve:P-521", "P-521"),
    "ed448": ("ed448", "Ed448"),
    "pss": ("rsa-pss -pkeyopt rsa_keygen_bits:2048", "RSA-PSS"),
}
_SCHEMES = ["PBE-MD5-DES", *(f"PBE-SHA1-{cipher}" for cipher in ("3DES", "2DES", "RC2-40", "RC2-128", "RC4-40", "RC4-128"))]
_PEM = {
    "pkey -aes256": None,
    "pkcs8 -topk8": None,
    "pkcs8 -topk8 -scrypt": None,
    **{
        f"pkcs8 -topk8 -v2 {cipher} -v2prf hmacWith{digest}": None
        for cipher, digest in itertools.product(("des3", "aes128", "aes192", "aes256"), ("SHA1", "SHA256", "SHA512"))
    },
    **{f"pkcs8 -topk8 -v1 {scheme}": None for scheme in _SCHEMES},
    **{f"pkey -traditional -{cipher}": None for cipher in ("des3", "aes128", "aes192", "aes256")},
    "pkcs8 -topk8 -v2 camellia256": "CAMELLIA-256-CBC",
    "pkcs8 -topk8 -v1 PBE-SHA1-DES": "PBE-SHA1-DES",
    "pkey -traditional -aria128": "ARIA-128-CBC",
}
_PKCS12 = {
    "": None,
    "-legacy": None,
    "-nomac": None,
    "-keypbe NONE -certpbe NONE -nomaciter": None,
    "-keypbe des-ede3-cbc -certpbe aes-128-cbc": None,
    **{f"-macalg {digest}": None for digest in ("sha1", "sha224", "sha384", "sha512", "sha512-224", "sha512-256")},
    **{f"-keypbe {scheme} -certpbe {scheme}": None for scheme in _SCHEMES},
    "-keypbe camellia-128-cbc": "CAMELLIA-128-CBC",
}
_KEYTOOL = [
    ("PKCS12", "-keyalg RSA", None),
    ("PKCS12", "-keyalg RSA -J-Dkeystore.pkcs12.legacy", None),
    ("PKCS12", "-keyalg EC -J-Dkeystore.pkcs12.keyProtectionAlgorithm=PBEWithHmacSHA1AndAES_128", None),
    ("PKCS12", "-keyalg EC -groupname secp384r1", None),
    ("PKCS12", "-keyalg Ed25519", None),
    ("PKCS12", "-keyalg EC -groupname secp521r1", "P-521"),
    ("JKS", "-keyalg RSA", None),
    ("JKS", "-keyalg EC", None),
    ("JCEKS", "-keyalg EC", "JCEKS"),
]


@dataclasses.dataclass
class KeyFile:
    """A client's key with `PASSWORD`. A PEM key has its certificate in another file."""

    description: str
    kind: str
    path: pathlib.Path
    lacks: str | None
    certificate: pathlib.Path | None = None


def openssl(words):
    run(["openssl", *words.split()])


def make_authority(home, name, key_type):
    """Writes NAME.key and NAME.pem."""
    files = f"-keyout {home}/{name}.key -out {home}/{name}.pem"
    openssl(f"req -x509 -newkey {KEY_TYPES[key_type][0]} -nodes -days 30 -subj /CN={name} {files}")


def make_identity(home, name, key_type, authority="ca", options=""):
    """Writes NAME.key in the default encryption of `openssl req`, NAME.pem and NAME.p12, for localhost."""
    base = home / name
    request = f"-passout pass:{PASSWORD} -keyout {base}.key -out {base}.csr -subj /CN=localhost"
    openssl(f"req -newkey {KEY_TYPES[key_type][0]} {request} -addext subjectAltName=DNS:localhost")
    _sign(base, home / authority, options)
    openssl(f"pkcs12 -export -in {base}.pem -inkey {base}.key {_passwords(f'{base}.p12')}")


def client_keys(home):
    """Yields the matrix of client keys, signed by the authority `ca`."""
    for name, (_, lacks) in KEY_TYPES.items():
        make_identity(home, name, name, options="-copy_extensions copy")
        yield KeyFile(f"req {name}", "PEM", home / f"{name}.key", lacks, home / f"{name}.pem")

    paths = (home / f"key-{number}" for number in itertools.count())
    for name, (command, lacks) in itertools.product(("rsa2048", "p256"), _PEM.items()):
        path = next(paths)
        openssl(f"{command} {_LEGACY} -in {home}/{name}.key {_passwords(path)}")
        if name == "p256":
            path.write_bytes(run(["openssl", "ecparam", "-name", "prime256v1"]).stdout + path.read_bytes())
        yield KeyFile(f"{command} {name}", "PEM", path, lacks, home / f"{name}.pem")

    for options, lacks in _PKCS12.items():
        path = next(paths)
        chain = f"-in {home}/p256.pem -certfile {home}/ca.pem -inkey {home}/p256.key"
        openssl(f"pkcs12 -export {_LEGACY} {options} {chain} {_passwords(path)}")
        yield KeyFile(f"pkcs12 {options}", "PKCS12", path, lacks)

    for kind, options, lacks in _KEYTOOL:
        path = next(paths)
        _make_with_keytool(path, kind, options.split())
        yield KeyFile(f"keytool {kind} {options}", kind, path, lacks)


def _passwords(out):
    return f"-passin pass:{PASSWORD} -passout pass:{PASSWORD} -out {out}"


def _sign(base, authority, options=""):
    openssl(f"x509 -req -in {base}.csr -CA {authority}.pem -CAkey {authority}.key -days 30 {options} -out {base}.pem")


def _make_with_keytool(path, kind, options):
    store = ["-keystore", path, "-storetype", kind, "-storepass", PASSWORD, "-keypass", PASSWORD, "-alias", "client"]
    store += ["-J-XX:TieredStopAtLevel=1", *(option for option in options if option.startswith("-J"))]
    run(["keytool", "-genkeypair", "-dname", "CN=client", *options, *store])
    run(["keytool", "-certreq", "-file", f"{path}.csr", *store])
    _sign(path, path.with_name("ca"))
    chain = path.with_suffix(".pem").read_bytes() + path.with_name("ca.pem").read_bytes()
    run(["keytool", "-importcert", "-noprompt", *store], stdin=chain)
