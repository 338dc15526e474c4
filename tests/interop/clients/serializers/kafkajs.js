// @kafkajs/confluent-schema-registry.
const assert = require('assert')
const { SchemaRegistry } = require('@kafkajs/confluent-schema-registry')
const { native, plain, run } = require('./cases')

const connect = () => new SchemaRegistry({ host: process.env.SCHEMA_REGISTRY_URL })

async function write(it) {
  const registry = connect()
  const { name, schema } = it.import
  await registry.register({ type: it.format, schema }, { subject: name })
  const own = { type: it.format, schema: it.schema, references: [{ name, subject: name, version: 1 }] }
  const subject = `${it.topic}-value`
  const { id } = await registry.register(own, { subject })
  assert.strictEqual(await connect().getLatestSchemaId(subject), id)
  return { data: (await registry.encode(id, native(it))).toString('base64'), header: '' }
}

async function read(it) {
  assert.deepStrictEqual(plain(await connect().decode(Buffer.from(it.data, 'base64'))), plain(native(it)))
}

run({ write, read })
