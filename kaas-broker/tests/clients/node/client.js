// kafkajs: client.js produce|stream|transact|steps|commands|consume|group|member|admin bootstrap=… topic=… [count=…] [group=…] [compression=…] [idempotent=true] [ca=FILE mechanism=… user=… password=… token=…]
'use strict'

const assert = require('node:assert')
const fs = require('node:fs')
const readline = require('node:readline')
const { Kafka, CompressionTypes, CompressionCodecs, ConfigResourceTypes, logLevel } = require('kafkajs')
const codecs = require('./codecs')

CompressionCodecs[CompressionTypes.Snappy] = () => codecs.snappy
CompressionCodecs[CompressionTypes.LZ4] = () => codecs.lz4
CompressionCodecs[CompressionTypes.ZSTD] = () => codecs.zstd

const types = { none: CompressionTypes.None, gzip: CompressionTypes.GZIP, snappy: CompressionTypes.Snappy, lz4: CompressionTypes.LZ4, zstd: CompressionTypes.ZSTD }

async function produce(kafka, { topic, compression = 'none', idempotent }) {
  const producer = kafka.producer({ idempotent: idempotent === 'true', allowAutoTopicCreation: false })
  await producer.connect()
  const messages = []
  for await (const line of readline.createInterface({ input: process.stdin })) {
    messages.push({ ...JSON.parse(line), partition: 0 })
  }
  for (let at = 0; at < messages.length; at += 100) {
    await producer.send({ topic, compression: types[compression], acks: -1, messages: messages.slice(at, at + 100) })
  }
  await producer.disconnect()
}

// Sends each record as it comes, and the next one when it is answered.
async function stream(kafka, { topic }) {
  const producer = kafka.producer({ idempotent: true, allowAutoTopicCreation: false })
  await producer.connect()
  for await (const line of readline.createInterface({ input: process.stdin })) {
    await producer.send({ topic, acks: -1, messages: [{ ...JSON.parse(line), partition: 0 }] })
  }
  await producer.disconnect()
}

// Sends all records in transactions: first in one that is aborted, then in one that commits, together with a group's offset.
async function transact(kafka, { topic, group }) {
  const producer = kafka.producer({ transactionalId: topic, maxInFlightRequests: 1, idempotent: true, allowAutoTopicCreation: false })
  await producer.connect()
  const messages = []
  for await (const line of readline.createInterface({ input: process.stdin })) {
    messages.push({ ...JSON.parse(line), partition: 0 })
  }
  for (let at = 0; at < messages.length; at += 20) {
    for (const end of ['abort', 'commit']) {
      const transaction = await producer.transaction()
      await transaction.send({ topic, messages: messages.slice(at, at + 20) })
      await transaction.sendOffsets({ consumerGroupId: group, topics: [{ topic, partitions: [{ partition: 0, offset: String(at + 20) }] }] })
      await transaction[end]()
    }
  }
  await producer.disconnect()
}

// A transactor of transactors_test.go.
async function steps(kafka, { topic }) {
  const producer = kafka.producer({ transactionalId: topic, maxInFlightRequests: 1, idempotent: true, allowAutoTopicCreation: false })
  await producer.connect()
  let transaction
  for await (const line of readline.createInterface({ input: process.stdin })) {
    const [verb, word] = line.split(' ')
    if (verb === 'begin') {
      transaction = await producer.transaction()
      // kafkajs drops a record whose partition has moved to a broker that has answered the same send.
      for (const partition of [0, 1]) {
        await transaction.send({ topic, messages: [{ partition, value: word }] })
      }
    } else if (verb === 'commit') {
      await transaction.sendOffsets({ consumerGroupId: topic, topics: [{ topic, partitions: [{ partition: 0, offset: word }] }] })
      await transaction.commit()
    } else {
      await transaction.abort()
    }
    console.log('done')
  }
  await producer.disconnect()
}

// Runs one command of the form ["send", messages], ["begin"], ["commit"], ["abort"] or ["renew"] a
// line, and prints "ok" or the type of its error. It carries on with the same producer until "renew".
async function commands(kafka, { topic, transactional }) {
  const options = { idempotent: true, allowAutoTopicCreation: false, transactionalId: transactional === 'true' ? topic : undefined }
  let producer = kafka.producer(options)
  await producer.connect()
  let transaction
  const run = {
    send: messages => (transaction ?? producer).send({ topic, messages }),
    begin: async () => { transaction = await producer.transaction() },
    commit: () => transaction.commit(),
    abort: () => transaction.abort(),
    renew: async () => {
      await producer.disconnect()
      producer = kafka.producer(options)
      await producer.connect()
    },
  }
  for await (const line of readline.createInterface({ input: process.stdin })) {
    const [verb, argument] = JSON.parse(line)
    const outcome = await run[verb](argument).then(() => 'ok', error => error.type ?? error.cause?.type ?? error.message)
    console.log(`outcome ${outcome}`)
  }
  await producer.disconnect()
}

// kafkajs itself consumes in groups only. Its connection to a broker is used here instead, so that no group is needed.
async function consume(kafka, { bootstrap, topic, count }) {
  const admin = kafka.admin()
  await admin.connect()
  const offsets = await admin.fetchTopicOffsets(topic)
  await admin.disconnect()
  assert.strictEqual(offsets[0].partition, 0)

  const broker = await connect(kafka, topic)
  let next = Number(offsets[0].low)
  let missing = Number(count)
  const deadline = Date.now() + 40_000
  while (missing > 0) {
    assert.ok(Date.now() < deadline, `${missing} records are missing`)
    const { responses } = await broker.fetch({
      maxWaitTime: 1000, minBytes: 1, maxBytes: 10 << 20, isolationLevel: 0,
      topics: [{ topic, partitions: [{ partition: 0, fetchOffset: next, maxBytes: 10 << 20 }] }],
    })
    for (const message of responses[0].partitions[0].messages) {
      if (Number(message.offset) < next || missing === 0) {
        continue
      }
      console.log(JSON.stringify({ key: message.key.toString(), value: message.value.toString() }))
      next = Number(message.offset) + 1
      missing -= 1
    }
  }
  await broker.disconnect()
}

// Consumes as a member of a group, and ends when what was read is committed.
async function consumeInGroup(kafka, { topic, group, count }) {
  const consumer = kafka.consumer({ groupId: group, sessionTimeout: 10_000, heartbeatInterval: 500 })
  await consumer.connect()
  await consumer.subscribe({ topic, fromBeginning: true })
  let missing = Number(count)
  await new Promise((resolve, reject) => {
    setTimeout(() => reject(new Error(`${missing} records are missing`)), 60_000)
    consumer.run({
      autoCommit: false,
      eachMessage: async ({ partition, message }) => {
        console.log(JSON.stringify({ key: message.key.toString(), value: message.value.toString() }))
        await consumer.commitOffsets([{ topic, partition, offset: String(Number(message.offset) + 1) }])
        missing -= 1
        if (missing === 0) {
          resolve()
        }
      },
    }).catch(reject)
  })
  await consumer.disconnect()
}

// A member of a group until SIGTERM. It writes partition, offset and a dot for each record before that is committed.
async function stayInGroup(kafka, { topic, group, session }) {
  const consumer = kafka.consumer({ groupId: group, sessionTimeout: Number(session), heartbeatInterval: 300, rebalanceTimeout: 5000, maxWaitTimeInMs: 100 })
  await consumer.connect()
  await consumer.subscribe({ topic, fromBeginning: true })
  const terminated = new Promise(resolve => process.once('SIGTERM', resolve))
  const running = consumer.run({
    autoCommitThreshold: 20,
    autoCommitInterval: 100,
    eachMessage: async ({ partition, message }) => console.log(`${partition} ${message.offset} .`),
  })
  // After a broker was killed, kafkajs can take more than 30 s to stop. Such a member exits without
  // leaving the group, and its session expires.
  const overdue = terminated.then(() => new Promise(resolve => setTimeout(resolve, 10_000)))
  await Promise.race([running.then(() => terminated).then(() => consumer.disconnect()), overdue])
}

async function connect(kafka, topic) {
  const createCluster = Object.getOwnPropertySymbols(kafka).map(symbol => kafka[symbol]).find(value => typeof value === 'function')
  const cluster = createCluster.call(kafka, {})
  await cluster.connect()
  await cluster.addTargetTopic(topic)
  const [leader] = Object.keys(cluster.findLeaderForPartitions(topic, [0]))
  return cluster.findBroker({ nodeId: leader })
}

// Apache Kafka answers a little before all of it knows what has changed.
function settle() {
  return new Promise(resolve => setTimeout(resolve, process.env.KAAS_TEST_BROKER === 'apache' ? 1000 : 0))
}

async function administer(kafka, { topic }) {
  const admin = kafka.admin()
  await admin.connect()
  assert.ok(await admin.createTopics({ topics: [{ topic, numPartitions: 2, configEntries: [{ name: 'retention.ms', value: '60000' }] }] }))
  assert.ok(!(await admin.createTopics({ topics: [{ topic, numPartitions: 2 }] })), 'created twice')
  await settle()
  await admin.createPartitions({ topicPartitions: [{ topic, count: 3 }] })
  await settle()
  const { topics } = await admin.fetchTopicMetadata({ topics: [topic] })
  assert.strictEqual(topics[0].partitions.length, 3)
  const { resources } = await admin.describeConfigs({ resources: [{ type: ConfigResourceTypes.TOPIC, name: topic, configNames: ['retention.ms'] }] })
  assert.strictEqual(resources[0].configEntries[0].configValue, '60000')
  const { brokers } = await admin.describeCluster()
  assert.strictEqual(brokers.length, 1)
  await admin.deleteTopics({ topics: [topic] })
  await settle()
  assert.ok(!(await admin.listTopics()).includes(topic))
  await admin.disconnect()
}

// The settings with which a client logs in over TLS, if it has to.
function login({ ca, mechanism, user: username, password, token }) {
  if (!ca) {
    return {}
  }
  const sasl = token ? { mechanism, oauthBearerProvider: async () => ({ value: token }) } : { mechanism, username, password }
  return { ssl: { ca: [fs.readFileSync(ca)] }, sasl }
}

async function main([verb, ...words]) {
  const settings = Object.fromEntries(words.map(word => word.split(/=(.*)/s).slice(0, 2)))
  const kafka = new Kafka({ brokers: settings.bootstrap.split(','), clientId: 'kaas-test', logLevel: logLevel.ERROR, retry: { retries: 8 }, ...login(settings) })
  await { produce, stream, transact, steps, commands, consume, group: consumeInGroup, member: stayInGroup, admin: administer }[verb](kafka, settings)
}

main(process.argv.slice(2)).then(() => process.exit(0), error => {
  console.error(error)
  process.exit(1)
})
