"""Parts of the suite `differential`, which sends the same requests to Apache Kafka and to `kr dev`."""
