// The serializers of @confluentinc/schemaregistry.
const assert = require('assert')
const fs = require('fs')
const buf = require('@bufbuild/protobuf')
const { FileDescriptorSetSchema } = require('@bufbuild/protobuf/wkt')
const sr = require('@confluentinc/schemaregistry')
const { native, plain, run } = require('./cases')

const HEADER = '__value_schema_id'
const SERIALIZERS = { AVRO: sr.AvroSerializer, PROTOBUF: sr.ProtobufSerializer, JSON: sr.JsonSerializer }
const DESERIALIZERS = { AVRO: sr.AvroDeserializer, PROTOBUF: sr.ProtobufDeserializer, JSON: sr.JsonDeserializer }
const files = buf.createFileRegistry(buf.fromBinary(FileDescriptorSetSchema, fs.readFileSync(process.argv[3])))

const connect = () => new sr.SchemaRegistryClient({ baseURLs: [process.env.SCHEMA_REGISTRY_URL] })
const valueOf = (it) => (it.message ? buf.fromJson(files.getMessage(it.message), it.value) : native(it))

async function write(it) {
  const client = connect()
  const settings = it.in_header ? { schemaIdSerializer: sr.HeaderSchemaIdSerializer } : {}
  if (it.message) {
    Object.assign(settings, { autoRegisterSchemas: true, registry: buf.createMutableRegistry(files) })
  } else {
    // These serializers can register only a schema that they derive from the value.
    const { name, schema } = it.import
    const { version } = await client.registerFullResponse(name, { schemaType: it.format, schema })
    const references = [{ name, subject: name, version }]
    await client.register(`${it.topic}-value`, { schemaType: it.format, schema: it.schema, references })
    Object.assign(settings, { useLatestVersion: true, validate: true })
  }
  const headers = {}
  const serializer = new SERIALIZERS[it.format](client, sr.SerdeType.VALUE, settings)
  const data = await serializer.serialize(it.topic, valueOf(it), headers)
  return { data: data.toString('base64'), header: headers[HEADER]?.toString('base64') ?? '' }
}

async function read(it) {
  const deserializer = new DESERIALIZERS[it.format](connect(), sr.SerdeType.VALUE, { validate: true })
  const headers = it.header ? { [HEADER]: Buffer.from(it.header, 'base64') } : {}
  const found = await deserializer.deserialize(it.topic, Buffer.from(it.data, 'base64'), headers)
  if (it.message) assert.deepStrictEqual(found, valueOf(it))
  else assert.deepStrictEqual(plain(found), plain(valueOf(it)))
}

run({ write, read })
