// Checks with KafkaJS that a cluster of the npm package keeps its records across a kill and a restart.
'use strict';

const assert = require('node:assert');
const { connect } = require('node:net');
const { Kafka, logLevel } = require('kafkajs');
const { startKafka } = require('kr-kafka');

// The default sets an option for keep-alive that Wine lacks.
const socketFactory = ({ host, port, onConnect }) => connect({ host, port }, onConnect);

startKafka().then(async (kafka) => {
  const topic = await kafka.topic();
  const commands = [`dev kill @leader:${topic}-0 --wait`, 'dev heal', 'dev restart --wait'];
  for (const command of commands) {
    const producer = new Kafka({ ...kafka.kafkaJsConfig(), socketFactory, logLevel: logLevel.NOTHING }).producer({ idempotent: true });
    await producer.connect();
    await producer.send({ topic, messages: [{ value: command }] });
    await producer.disconnect();
    await kafka.kr(command);
  }
  assert.deepStrictEqual((await kafka.kr(`consume ${topic}`)).trim().split('\n'), commands);
  await kafka.stop();
});
