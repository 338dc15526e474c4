// Writes a record to a topic and prints it as a group reads it: kafkajs with the variables of `kr dev env`.

const fs = require('node:fs')
const { Kafka, logLevel } = require('kafkajs')

const variable = (name) => process.env[`KAFKA_${name}`]
const file = (name) => variable(name) && fs.readFileSync(variable(name))

async function oauthBearerProvider() {
  const body = new URLSearchParams({
    grant_type: 'client_credentials',
    client_id: variable('SASL_OAUTHBEARER_CLIENT_ID'),
    client_secret: variable('SASL_OAUTHBEARER_CLIENT_SECRET'),
  })
  const response = await fetch(variable('SASL_OAUTHBEARER_TOKEN_ENDPOINT_URL'), { method: 'POST', body })
  if (!response.ok) throw new Error(`the token endpoint answered ${response.status}`)
  return { value: (await response.json()).access_token }
}

async function main(topic) {
  const mechanism = variable('SASL_MECHANISM')
  const kafka = new Kafka({
    brokers: variable('BOOTSTRAP_SERVERS').split(','),
    ssl: { ca: file('SSL_CA_LOCATION'), cert: file('SSL_CERTIFICATE_LOCATION'), key: file('SSL_KEY_LOCATION') },
    sasl: mechanism && { mechanism, username: variable('SASL_USERNAME'), password: variable('SASL_PASSWORD'), oauthBearerProvider },
    retry: { retries: 3 },
    logLevel: logLevel.NOTHING,
  })
  const producer = kafka.producer()
  await producer.connect()
  await producer.send({ topic, messages: [{ value: 'hello' }] })
  const consumer = kafka.consumer({ groupId: topic })
  await consumer.subscribe({ topic, fromBeginning: true })
  const message = await new Promise((resolve) => consumer.run({ eachMessage: async ({ message }) => resolve(message) }))
  process.stdout.write(`${message.value}\n`, () => process.exit(0))
}

main(process.argv[2]).catch((error) => {
  console.error(error)
  process.exit(1)
})
