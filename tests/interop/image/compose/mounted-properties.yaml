# Settings in a mounted file, of which a variable overrides one, and a check of the quorum.
services:
  kafka:
    image: kr-kafka
    ports: ["9092:9092"]
    volumes: ["./config:/mnt/shared/config:ro"]
    environment:
      KAFKA_NODE_ID: 2
    healthcheck:
      test: kafka-metadata-quorum.sh --bootstrap-controller localhost:9095 describe --status | grep -E 'LeaderId:\s+2'
