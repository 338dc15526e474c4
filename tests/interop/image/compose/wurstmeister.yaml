# The variables and paths of wurstmeister's image.
services:
  kafka:
    image: kr-kafka
    ports: ["9092:9094"]
    command: start-kafka.sh
    environment:
      HOSTNAME_COMMAND: echo 127.0.0.1
      PORT_COMMAND: expr 9000 + 92
      KAFKA_PORT: 9094
      KAFKA_ADVERTISED_PORT: _{PORT_COMMAND}
      KAFKA_ZOOKEEPER_CONNECT: zookeeper:2181
      KAFKA_AUTO_CREATE_TOPICS_ENABLE: "false"
      KAFKA_CREATE_TOPICS: orders:2:1,prices:1:1:compact
    healthcheck:
      test: $$KAFKA_HOME/bin/kafka-topics.sh --zookeeper zookeeper:2181 --describe --topic prices | grep compact
