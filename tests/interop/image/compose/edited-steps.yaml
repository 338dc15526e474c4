# A command that edits the start scripts, as files for the first releases with KRaft do.
services:
  kafka:
    image: kr-kafka
    ports: ["9092:9092"]
    environment:
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://localhost:9092
    command:
      - bash
      - -ec
      - |
        sed -i '/KAFKA_ZOOKEEPER_CONNECT/d' /etc/confluent/docker/configure
        echo "kafka-storage format --ignore-formatted -t formatted -c /etc/kafka/kafka.properties" >>/etc/confluent/docker/ensure
        /etc/confluent/docker/run
    healthcheck:
      test: (echo >/dev/tcp/localhost/9092) && kafka-cluster cluster-id -b localhost:9092 | grep formatted
