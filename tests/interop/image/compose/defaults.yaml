# No variables, and a check of the port.
services:
  kafka:
    image: kr-kafka
    ports: ["9092:9092"]
    healthcheck:
      test: [CMD, nc, -z, localhost, "9092"]
