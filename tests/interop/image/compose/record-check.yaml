# A health check that writes and reads a record, a user that the image does not know, and another published port.
services:
  kafka:
    image: kr-kafka
    user: "4711:4711"
    ports: ["9092:19092"]
    environment:
      KAFKA_LISTENERS: HOST://:19092,PLAINTEXT://:29092
      KAFKA_ADVERTISED_LISTENERS: HOST://localhost:9092,PLAINTEXT://kafka:29092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: HOST:PLAINTEXT,PLAINTEXT:PLAINTEXT
    healthcheck:
      test: >
        echo ping | kafka-console-producer.sh --bootstrap-server kafka:29092 --topic health &&
        kafka-console-consumer.sh --bootstrap-server kafka:29092 --topic health --from-beginning --max-messages 1 | grep ping &&
        kr consume health | grep ping
