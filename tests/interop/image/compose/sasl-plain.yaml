# SASL/PLAIN with a JAAS file, which also has the login of the health check.
services:
  kafka:
    image: kr-kafka
    ports: ["9092:9092"]
    volumes: ["./secrets:/etc/kafka/secrets:ro"]
    environment:
      KAFKA_ADVERTISED_LISTENERS: SASL_PLAINTEXT://localhost:9092
      KAFKA_SASL_ENABLED_MECHANISMS: PLAIN
      KAFKA_SASL_MECHANISM_INTER_BROKER_PROTOCOL: PLAIN
      KAFKA_SECURITY_INTER_BROKER_PROTOCOL: SASL_PLAINTEXT
      KAFKA_OPTS: -Djava.security.auth.login.config=/etc/kafka/secrets/jaas.conf
    healthcheck:
      test: >
        kafka-topics --bootstrap-server localhost:9092 --list
        --command-config <(printf 'security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n')
