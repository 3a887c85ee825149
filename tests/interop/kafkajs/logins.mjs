// KafkaJS comes in by each mechanism, and by a certificate. Where the node is, and who may come in, is in the
// environment; see ../logins.sh.
import { readFileSync } from 'node:fs'
import kafkajs from 'kafkajs'

const { Kafka, logLevel } = kafkajs
const env = process.env
const topic = 'interop-logins'
const username = env.LOGIN_USER
const password = env.LOGIN_PASSWORD
const file = (name) => readFileSync(`${env.LOGIN_DIR}/${name}`)

async function token() {
  const authorization = 'Basic ' + Buffer.from(`${username}:${password}`).toString('base64')
  const body = new URLSearchParams({ grant_type: 'client_credentials' })
  const answer = await fetch(env.TOKENS, { method: 'POST', headers: { authorization }, body })
  return { value: (await answer.json()).access_token }
}

function settings(mechanism) {
  const common = { clientId: 'interop', logLevel: logLevel.NOTHING, retry: { retries: 2 } }
  const ssl = { ca: [file('ca.pem')] }
  if (mechanism === 'certificate') {
    return { ...common, brokers: [env.CERTIFICATE_ADDRESS], ssl: { ...ssl, key: file('client.key'), cert: file('client.pem') } }
  }
  const login = mechanism === 'oauthbearer' ? { oauthBearerProvider: token } : { username, password }
  return { ...common, brokers: [env.LOGIN_ADDRESS], ssl, sasl: { mechanism, ...login } }
}

// read takes the record at an offset. KafkaJS reads through groups only, so their coordinator is asked as well.
async function read(kafka, partition, offset) {
  const consumer = kafka.consumer({ groupId: `interop-logins-${offset}`, maxWaitTimeInMs: 100 })
  await consumer.connect()
  try {
    await consumer.subscribe({ topic, fromBeginning: true })
    return await new Promise((resolve, reject) => {
      const late = setTimeout(() => reject(new Error('the record did not come')), 180_000)
      consumer.on(consumer.events.CRASH, ({ payload }) => reject(payload.error))
      consumer.run({
        autoCommit: false,
        eachMessage: async ({ message }) => {
          if (message.offset !== offset) return
          clearTimeout(late)
          resolve(message.value.toString())
        },
      }).catch(reject)
      consumer.seek({ topic, partition, offset })
    })
  } finally {
    await consumer.disconnect()
  }
}

async function roundTrip(mechanism, value) {
  const kafka = new Kafka(settings(mechanism))
  const producer = kafka.producer()
  await producer.connect()
  let sent
  try {
    sent = await producer.send({ topic, messages: [{ value }] })
  } finally {
    await producer.disconnect()
  }
  const got = await read(kafka, sent[0].partition, sent[0].baseOffset)
  if (got !== value) throw new Error(`read ${got}, want ${value}`)
}

let passed = 0
let failed = 0
for (const mechanism of ['plain', 'scram-sha-256', 'scram-sha-512', 'oauthbearer', 'certificate']) {
  try {
    await roundTrip(mechanism, `kafkajs ${mechanism}`)
    passed++
  } catch (e) {
    failed++
    console.log(`FAIL kafkajs logins: ${mechanism}: ${String(e.message).slice(0, 400)}`)
  }
}
console.log(`${passed} passed, ${failed} failed`)
process.exit(failed ? 1 : 0)
