# Bitnami's users, volume and paths.
services:
  kafka:
    image: kr-kafka
    user: "1001"
    ports: ["9092:9092"]
    volumes:
      - data:/bitnami
      - ./secrets/broker.pem:/opt/bitnami/kafka/config/certs/kafka.keystore.pem:ro
      - ./secrets/broker.key:/opt/bitnami/kafka/config/certs/kafka.keystore.key:ro
    command: /opt/bitnami/scripts/kafka/entrypoint.sh /opt/bitnami/scripts/kafka/run.sh
    environment:
      KAFKA_CFG_NODE_ID: 0
      KAFKA_CFG_PROCESS_ROLES: controller,broker
      KAFKA_CFG_CONTROLLER_QUORUM_VOTERS: 0@kafka:9093
      KAFKA_CFG_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_CFG_LISTENERS: CLIENT://:9092,CONTROLLER://:9093,INNER://:9094
      KAFKA_CFG_ADVERTISED_LISTENERS: CLIENT://localhost:9092,INNER://:9094
      KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP: CLIENT:SASL_SSL,CONTROLLER:SASL_PLAINTEXT,INNER:PLAINTEXT
      KAFKA_CFG_SASL_MECHANISM_CONTROLLER_PROTOCOL: PLAIN
      KAFKA_CLIENT_USERS: other,app
      KAFKA_CLIENT_PASSWORDS: other-secret,app-secret
      KAFKA_OPTS: -Djava.security.auth.login.config=/opt/bitnami/kafka/config/kafka_jaas.conf
      KAFKA_TLS_TYPE: PEM
    healthcheck:
      test: /opt/bitnami/kafka/bin/kafka-topics.sh --bootstrap-server kafka:9094 --list && ls /bitnami/kafka/data/clusters
volumes:
  data:
