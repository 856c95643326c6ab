// Usage: canary.js MODULES_FOLDER kafkajs|platformatic BOOTSTRAP TOPIC PARTITIONS INTERVAL_MS
const { createRequire } = require('node:module')
const { resolve } = require('node:path')
const { setTimeout: sleep } = require('node:timers/promises')

const [folder, library, bootstrap, topic, partitions, interval] = process.argv.slice(2)
const load = createRequire(resolve(folder, 'package.json'))
const brokers = bootstrap.split(',')

const report = (event, partition, offset, value) => console.log(`${event} ${partition} ${offset} ${value} ${Date.now()}`)
const describe = (error) => (error.errors?.length ? `${error.message} ${describe(error.errors.at(-1))}` : error.message)
const fail = (event, error) => console.log(event, describe(error).replaceAll('\n', ' '))

// produce awaits each send, which has one record for each partition. Their offsets are not checked.
async function produce(send) {
  for (let number = 0; ; number++) {
    const value = Buffer.from(`${number} ${Date.now()}`)
    const messages = Array.from({ length: Number(partitions) }, (_, partition) => ({ topic, partition, value }))
    try {
      await send(messages)
      messages.forEach(({ partition }) => report('acked', partition, -1, value))
    } catch (error) {
      fail('unsent', error)
    }
    await sleep(Number(interval))
  }
}

async function kafkajs() {
  const { Kafka, logLevel } = load('kafkajs')
  const kafka = new Kafka({ brokers, logLevel: logLevel.NOTHING })
  const producer = kafka.producer()
  const consumer = kafka.consumer({ groupId: topic })
  const consume = () => consumer.run({ eachMessage: async ({ partition, message }) => report('read', partition, message.offset, message.value) })
  consumer.on(consumer.events.GROUP_JOIN, () => console.log('assigned'))
  consumer.on(consumer.events.CRASH, ({ payload }) => {
    fail('failed', payload.error)
    if (!payload.restart) {
      setTimeout(consume, 1000)
    }
  })
  await Promise.all([producer.connect(), consumer.connect()])
  await consumer.subscribe({ topic, fromBeginning: true })
  await consume()
  await produce((messages) => producer.send({ topic, messages }))
}

// A stream that has ended counts as an error, and is replaced.
async function platformatic() {
  const { Consumer, Producer } = load('@platformatic/kafka')
  const connection = { clientId: topic, bootstrapBrokers: brokers }
  const producer = new Producer(connection)
  produce((messages) => producer.send({ messages }))
  const consumer = new Consumer({ ...connection, groupId: topic })
  consumer.on('error', (error) => fail('failed', error))
  consumer.on('consumer:group:join', () => console.log('assigned'))
  for (; ; await sleep(1000)) {
    try {
      for await (const m of await consumer.consume({ topics: [topic], mode: 'committed', fallbackMode: 'earliest' })) {
        report('read', m.partition, m.offset, m.value)
      }
      console.log('failed the stream has ended')
    } catch (error) {
      fail('failed', error)
    }
  }
}

process.stdout.on('error', () => process.exit(1)) // the parent process is gone
const run = { kafkajs, platformatic }[library]
run()
