// Every call of KafkaJS that `kr dev` serves, and those that it refuses. Results go out as the lines of JSON that
// ../scenario.toml describes.
// @ts-check
const assert = require("node:assert/strict");
const { setTimeout: pause } = require("node:timers/promises");
const {
  AclOperationTypes, AclPermissionTypes, AclResourceTypes, CompressionCodecs, CompressionTypes, ConfigResourceTypes,
  Kafka, ResourcePatternTypes, logLevel,
} = require("kafkajs");

CompressionCodecs[CompressionTypes.Snappy] = require("kafkajs-snappy");

const [bootstrap, prefix] = process.argv.slice(2);
const orders = `${prefix}-orders`;
const group = `${prefix}-readers`;
const value = "twenty bytes of value".repeat(10);
// Codecs that need no native module.
const codecs = { none: CompressionTypes.None, gzip: CompressionTypes.GZIP, snappy: CompressionTypes.Snappy };
const acknowledgements = [["all", -1], ["1", 1], ["0", 0]];
const compressed = Object.keys(codecs).length * acknowledgements.length;
const count = compressed + 12;
// The time of the record with headers. The tombstone is one second later.
const started = Date.now() - 60_000;

const kafka = new Kafka({ brokers: bootstrap.split(","), logLevel: logLevel.NOTHING });
const admin = kafka.admin();
const numbers = [...Array(10).keys()];

/** Polls a condition that the cluster meets a moment after its answer, such as new metadata on every broker. */
async function until(/** @type {string} */ what, /** @type {() => Promise<boolean>} */ met) {
  const deadline = Date.now() + 20_000;
  while (!(await met())) {
    assert(Date.now() < deadline, `waited until ${what}`);
    await pause(20);
  }
}

/** Writes records and returns what the brokers answered. */
async function produce(/** @type {object} */ settings, /** @type {object} */ batch) {
  const producer = kafka.producer(settings);
  await producer.connect();
  try {
    return await producer.send({ topic: orders, ...batch });
  } finally {
    await producer.disconnect();
  }
}

/** Reads as a member of a group and hands the consumer to `check` while it still has its partitions. */
async function consume(groupId, topic, check = async (_consumer) => {}) {
  // disconnect() waits for the fetch that is under way, by default up to 5 s.
  const consumer = kafka.consumer({ groupId, maxWaitTimeInMs: 100 });
  await consumer.connect();
  await consumer.subscribe({ topics: [topic], fromBeginning: true });
  const records = [];
  await consumer.run({
    eachMessage: async ({ topic, partition, message }) => {
      records.push({ topic, partition, ...message });
    },
  });
  await until(`${count} records are read`, async () => records.length >= count);
  await check(consumer);
  await consumer.disconnect();
  return records;
}

async function retention() {
  const { resources } = await admin.describeConfigs({
    includeSynonyms: false,
    resources: [{ type: ConfigResourceTypes.TOPIC, name: orders, configNames: ["retention.ms"] }],
  });
  return resources[0].configEntries[0].configValue;
}

async function committed() {
  const [{ partitions }] = await admin.fetchOffsets({ groupId: group, topics: [orders] });
  return partitions.sort((a, b) => a.partition - b.partition).map(({ offset }) => Number(offset));
}

const steps = {
  "create-topics": async () => {
    const configEntries = [{ name: "retention.ms", value: "7200000" }];
    const topics = [{ topic: orders, numPartitions: 3, replicationFactor: 3, configEntries }];
    assert.equal(await admin.createTopics({ topics }), true);
    assert.equal(await admin.createTopics({ topics }), false);
  },
  "produce-codecs": async () => {
    for (const [codec, compression] of Object.entries(codecs)) {
      for (const [name, acks] of acknowledgements) {
        await produce({}, { compression, acks, messages: [{ partition: 0, key: `${codec}/${name}`, value }] });
      }
    }
  },
  "produce-idempotent": async () => {
    const messages = numbers.map((number) => ({ partition: 1, key: `${number}`, value }));
    const [{ errorCode, baseOffset }] = await produce({ idempotent: true }, { messages });
    assert.deepEqual([errorCode, baseOffset], [0, "0"]);
  },
  "produce-headers": async () => {
    const headers = { trace: Buffer.from([0, 1]), empty: "" };
    const messages = [
      { partition: 2, key: "headers", value, headers, timestamp: `${started}` },
      { partition: 2, key: "deleted", value: null, timestamp: `${started + 1000}` },
    ];
    await produce({}, { messages });
  },
  "consume-group": async () => {
    const records = await consume(group, orders, async (consumer) => {
      const { groups } = await admin.describeGroups([group]);
      assert.deepEqual([groups[0].state, groups[0].members.length], ["Stable", 1]);
      await consumer.commitOffsets([{ topic: orders, partition: 1, offset: "10" }]);
    });
    const keys = (partition) => records.filter((record) => record.partition === partition).map(({ key }) => `${key}`);
    const written = Object.keys(codecs).flatMap((codec) => acknowledgements.map(([acks]) => `${codec}/${acks}`));
    assert.deepEqual([keys(0).sort(), keys(1), keys(2)], [written.sort(), numbers.map(String), ["headers", "deleted"]]);
    assert(records.every((record) => `${record.key}` === "deleted" || `${record.value}` === value));
    const [headers, deleted] = records.filter(({ partition }) => partition === 2);
    assert.deepEqual(headers.headers, { trace: Buffer.from([0, 1]), empty: Buffer.alloc(0) });
    assert.equal(deleted.value, null);
    assert.deepEqual(await committed(), [compressed, 10, 2]);
  },
  "consume-pattern": async () => {
    const records = await consume(`${prefix}-pattern`, new RegExp(`^${prefix}-ord.*`));
    assert.deepEqual(new Set(records.map(({ topic }) => topic)), new Set([orders]));
  },
  "list-offsets": async () => {
    const last = (await admin.fetchTopicOffsets(orders)).find(({ partition }) => partition === 2);
    assert.deepEqual(last, { partition: 2, offset: "2", low: "0", high: "2" });
    const byTime = (await admin.fetchTopicOffsetsByTimestamp(orders, started + 1)).find(({ partition }) => partition === 2);
    assert.equal(byTime?.offset, "1");
  },
  "describe-cluster": async () => {
    const { brokers, controller } = await admin.describeCluster();
    assert.deepEqual(brokers.map(({ nodeId }) => nodeId).sort(), [1, 2, 3]);
    assert(controller !== null && [1, 2, 3].includes(controller));
  },
  "list-topics": async () => assert((await admin.listTopics()).includes(orders)),
  "describe-topics": async () => {
    const { topics } = await admin.fetchTopicMetadata({ topics: [orders] });
    for (const { isr } of topics[0].partitions) assert.deepEqual(isr.sort(), [1, 2, 3]);
  },
  "describe-configs": async () => assert.equal(await retention(), "7200000"),
  "alter-configs": async () => {
    const resource = { type: ConfigResourceTypes.TOPIC, name: orders, configEntries: [{ name: "retention.ms", value: "3600000" }] };
    await admin.alterConfigs({ validateOnly: false, resources: [resource] });
    await until("the topic has its new configuration", async () => (await retention()) === "3600000");
  },
  "create-partitions": async () => {
    const topic = `${prefix}-growing`;
    await admin.createTopics({ topics: [{ topic, numPartitions: 1, replicationFactor: 1 }] });
    await admin.createPartitions({ topicPartitions: [{ topic, count: 4 }] });
    const partitions = async () => (await admin.fetchTopicMetadata({ topics: [topic] })).topics[0].partitions;
    await until("the topic has 4 partitions", async () => (await partitions()).length === 4);
  },
  "delete-records": async () => {
    // KafkaJS looks for leaders in the metadata that it has, and this call gets them.
    await admin.fetchTopicOffsets(orders);
    await admin.deleteTopicRecords({ topic: orders, partitions: [{ partition: 1, offset: "4" }] });
    const offsets = await admin.fetchTopicOffsets(orders);
    assert.equal(offsets.find(({ partition }) => partition === 1)?.low, "4");
  },
  "reassign-partitions": async () => {
    const partitionAssignment = [{ partition: 0, replicas: [3, 2, 1] }];
    await admin.alterPartitionReassignments({ topics: [{ topic: orders, partitionAssignment }] });
    await until("the reassignment is complete", async () => {
      const listed = await admin.listPartitionReassignments({ topics: [{ topic: orders, partitions: [0] }] });
      return listed.topics.length === 0;
    });
    await until("the replicas are in their new order", async () => {
      const { topics } = await admin.fetchTopicMetadata({ topics: [orders] });
      return topics[0].partitions.some(({ replicas }) => `${replicas}` === "3,2,1");
    });
  },
  "list-groups": async () => {
    const { groups } = await admin.listGroups();
    assert(groups.some(({ groupId }) => groupId === group));
  },
  "describe-groups": async () => assert.equal((await admin.describeGroups([group])).groups[0].state, "Empty"),
  "list-group-offsets": async () => assert.deepEqual(await committed(), [compressed, 10, 2]),
  "alter-group-offsets": async () => {
    await admin.setOffsets({ groupId: group, topic: orders, partitions: [{ partition: 1, offset: "5" }] });
    assert.equal((await committed())[1], 5);
    await admin.resetOffsets({ groupId: group, topic: orders, earliest: false });
    assert.equal((await committed())[1], -1);
  },
  "delete-groups": async () => assert.equal((await admin.deleteGroups([group]))[0].errorCode, 0),
  transactions: async () => {
    const producer = kafka.producer({ transactionalId: `${prefix}-transaction`, idempotent: true, maxInFlightRequests: 1 });
    await producer.connect();
    try {
      await (await producer.transaction()).abort();
    } finally {
      await producer.disconnect();
    }
  },
  "describe-acls": async () => {
    await admin.describeAcls({
      resourceType: AclResourceTypes.ANY, resourcePatternType: ResourcePatternTypes.ANY,
      operation: AclOperationTypes.ANY, permissionType: AclPermissionTypes.ANY,
    });
  },
  "create-acls": async () => {
    const acl = {
      resourceType: AclResourceTypes.TOPIC, resourceName: orders, resourcePatternType: ResourcePatternTypes.LITERAL,
      principal: "User:ann", host: "*", operation: AclOperationTypes.READ, permissionType: AclPermissionTypes.ALLOW,
    };
    await admin.createAcls({ acl: [acl] });
  },
  "delete-topics": async () => {
    await admin.deleteTopics({ topics: [orders] });
    await until("the topic is gone", async () => !(await admin.listTopics()).includes(orders));
  },
};

async function main() {
  await admin.connect();
  for (const [step, run] of Object.entries(steps)) {
    const began = performance.now();
    let error = null;
    try {
      await run();
    } catch (failure) {
      error = `${failure}`;
    }
    console.log(JSON.stringify({ step, seconds: (performance.now() - began) / 1000, error }));
  }
  await admin.disconnect();
}

main();
