# A user who is created through ZooKeeper before the broker starts.
services:
  kafka:
    image: kr-kafka
    ports: ["9092:9092"]
    environment:
      KAFKA_CFG_ZOOKEEPER_CONNECT: zookeeper:2181
      KAFKA_CFG_LISTENERS: SASL_PLAINTEXT://:9092
      KAFKA_CFG_ADVERTISED_LISTENERS: SASL_PLAINTEXT://localhost:9092
    entrypoint:
      - bash
      - -ec
      - |
        kafka-configs.sh --zookeeper zookeeper:2181 --alter --user app --add-config 'SCRAM-SHA-256=[password=app-secret]'
        exec /entrypoint.sh /run.sh
