# One broker that waits for one controller, and has its settings on the command line.
services:
  controller:
    image: kr-kafka
    environment:
      KAFKA_PROCESS_ROLES: controller
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@controller:9093
    healthcheck:
      test: nc -z localhost 9093
  kafka:
    image: kr-kafka
    ports: ["9092:9092"]
    depends_on:
      controller: {condition: service_healthy}
    command: >
      bin/kafka-server-start.sh config/server.properties --override process.roles=broker --override node.id=2
      --override controller.quorum.voters=1@controller:9093 --override offsets.topic.replication.factor=1
