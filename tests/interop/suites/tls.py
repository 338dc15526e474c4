"""Generates TLS keys and certificates for each cluster, and the broker properties for SASL_SSL."""

from waiting import run

PASSWORD = "changeit"


def make(home):
    """Writes ca.pem, broker.p12 and trust.p12 into the directory."""
    ca = ["-keyout", home / "ca.key", "-out", home / "ca.pem", "-subj", "/CN=interop CA"]
    run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "30", *ca])
    make_keystore(home, "broker", "localhost", "DNS:localhost,IP:127.0.0.1", PASSWORD)
    trust = ["-keystore", home / "trust.p12", "-storetype", "PKCS12", "-storepass", PASSWORD]
    run(["keytool", "-importcert", "-noprompt", "-alias", "ca", "-file", home / "ca.pem", *trust])


def make_keystore(home, name, common_name, alternative_names, password):
    """Writes NAME.key, NAME.pem and NAME.p12, signed by the CA in the directory."""
    names = home / "names"
    names.write_text(f"subjectAltName={alternative_names}\n")
    key, request, certificate, store = (home / f"{name}.{ending}" for ending in ("key", "csr", "pem", "p12"))
    run(["openssl", "req", "-newkey", "rsa:2048", "-nodes", "-keyout", key, "-out", request, "-subj", f"/CN={common_name}"])
    signed = ["-CA", home / "ca.pem", "-CAkey", home / "ca.key", "-CAcreateserial", "-extfile", names, "-days", "30"]
    run(["openssl", "x509", "-req", "-in", request, *signed, "-out", certificate])
    chain = ["-in", certificate, "-inkey", key, "-certfile", home / "ca.pem", "-name", name]
    run(["openssl", "pkcs12", "-export", *chain, "-passout", f"pass:{password}", "-out", store])


def broker_properties(home):
    """Returns the broker properties for a SASL_SSL listener with SCRAM."""
    module = "org.apache.kafka.common.security.scram.ScramLoginModule required;"
    return (
        f"ssl.keystore.type=PKCS12\nssl.keystore.location={home}/broker.p12\nssl.keystore.password={PASSWORD}\n"
        f"ssl.key.password={PASSWORD}\n"
        "sasl.enabled.mechanisms=SCRAM-SHA-512,SCRAM-SHA-256\n"
        f"listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config={module}\n"
        f"listener.name.sasl_ssl.scram-sha-256.sasl.jaas.config={module}\n"
    )
