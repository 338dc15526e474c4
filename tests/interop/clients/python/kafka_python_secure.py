"""Writes a record to a topic and prints it as a group reads it: kafka-python with the variables of `kr dev env`."""

import json
import os
import sys
import urllib.parse
import urllib.request

from kafka import KafkaConsumer, KafkaProducer
from kafka.net.sasl.oauth import AbstractTokenProvider


def variable(name):
    return os.environ.get(f"KAFKA_{name}")


class TokenProvider(AbstractTokenProvider):
    def token(self):
        form = {
            "grant_type": "client_credentials",
            "client_id": variable("SASL_OAUTHBEARER_CLIENT_ID"),
            "client_secret": variable("SASL_OAUTHBEARER_CLIENT_SECRET"),
        }
        url = variable("SASL_OAUTHBEARER_TOKEN_ENDPOINT_URL")
        with urllib.request.urlopen(url, urllib.parse.urlencode(form).encode()) as response:
            return json.load(response)["access_token"]


topic = sys.argv[1]
config = {
    "bootstrap_servers": variable("BOOTSTRAP_SERVERS").split(","),
    "security_protocol": variable("SECURITY_PROTOCOL"),
    "ssl_cafile": variable("SSL_CA_LOCATION"),
    "ssl_certfile": variable("SSL_CERTIFICATE_LOCATION"),
    "ssl_keyfile": variable("SSL_KEY_LOCATION"),
    "sasl_mechanism": variable("SASL_MECHANISM"),
    "sasl_plain_username": variable("SASL_USERNAME"),
    "sasl_plain_password": variable("SASL_PASSWORD"),
    "sasl_oauth_token_provider": TokenProvider(),
}
producer = KafkaProducer(**config)
producer.send(topic, b"hello").get(60)
producer.close()
consumer = KafkaConsumer(topic, group_id=topic, auto_offset_reset="earliest", **config)
print(next(consumer).value.decode())
consumer.close()
