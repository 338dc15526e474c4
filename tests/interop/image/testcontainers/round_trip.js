// round_trip.js IMAGE SECRETS: starts a container in each mode, writes a record, and prints what a group reads.
const { readFileSync } = require("node:fs");
const { KafkaContainer } = require("@testcontainers/kafka");
const { Kafka, logLevel } = require("kafkajs");

const [image, secrets] = process.argv.slice(2);
const user = { name: "app", password: "app-secret" };

async function roundTrip(container, port, value, options = {}) {
  const started = await container.start();
  const brokers = [`${started.getHost()}:${started.getMappedPort(port)}`];
  const kafka = new Kafka({ brokers, logLevel: logLevel.NOTHING, ...options });
  const [producer, consumer] = [kafka.producer(), kafka.consumer({ groupId: "readers", maxWaitTimeInMs: 100 })];
  await producer.connect();
  await producer.send({ topic: "orders", messages: [{ value }] });
  await consumer.subscribe({ topic: "orders", fromBeginning: true });
  const { message } = await new Promise((resolve) => consumer.run({ eachMessage: async (read) => resolve(read) }));
  console.log(message.value.toString());
  await Promise.all([producer.disconnect(), consumer.disconnect()]);
  await started.stop();
}

async function main() {
  await roundTrip(new KafkaContainer(image), 9093, "kraft");
  const listener = {
    port: 9096,
    sasl: { mechanism: "SCRAM-SHA-512", user },
    keystore: { content: readFileSync(`${secrets}/broker.p12`), passphrase: "changeit" },
  };
  await roundTrip(new KafkaContainer(image).withSaslSslListener(listener), 9096, "scram", {
    ssl: { ca: [readFileSync(`${secrets}/ca.pem`)] },
    sasl: { mechanism: "scram-sha-512", username: user.name, password: user.password },
  });
  // The module starts ZooKeeper for a tag below 8.
  await roundTrip(new KafkaContainer(image.replace(/:.*/, ":7.9.0")), 9093, "zookeeper");
}

main();
