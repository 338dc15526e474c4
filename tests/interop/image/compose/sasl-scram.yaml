# SCRAM over TLS beside an open listener, through which an init container creates the user.
services:
  kafka:
    image: kr-kafka
    ports: ["9092:9092"]
    volumes: ["./secrets:/etc/kafka/secrets:ro"]
    environment:
      KAFKA_ADVERTISED_LISTENERS: CLIENTS://localhost:9092,PLAINTEXT://kafka:29092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: CLIENTS:SASL_SSL,PLAINTEXT:PLAINTEXT
      KAFKA_LISTENER_NAME_CLIENTS_SASL_ENABLED_MECHANISMS: SCRAM-SHA-512
      KAFKA_LISTENER_NAME_CLIENTS_SCRAM___SHA___512_SASL_JAAS_CONFIG: org.apache.kafka.common.security.scram.ScramLoginModule required;
      KAFKA_SSL_KEYSTORE_TYPE: PKCS12
      KAFKA_SSL_KEYSTORE_LOCATION: /etc/kafka/secrets/broker.p12
      KAFKA_SSL_KEYSTORE_PASSWORD: changeit
    healthcheck:
      test: [CMD-SHELL, "kafka-topics --bootstrap-server kafka:29092 --list && kr topic list"]
  init:
    image: kr-kafka
    command: >
      kafka-configs --bootstrap-server kafka:29092 --alter --entity-type users --entity-name app
      --add-config SCRAM-SHA-512=[password=app-secret]
