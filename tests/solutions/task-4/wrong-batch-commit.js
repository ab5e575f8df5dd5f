// Fails: Duplicate parcels after one crash
const { Kafka } = require('kafkajs')

const kafka = new Kafka({ brokers: ['localhost:9092'] })
const producer = kafka.producer()
const consumer = kafka.consumer({
  groupId: 'parcels', // group.id
  sessionTimeout: 6000, // session.timeout.ms
  heartbeatInterval: 1000, // heartbeat.interval.ms
})
await producer.connect()
await consumer.connect()
await consumer.subscribe({
  topic: 'orders',
  fromBeginning: true, // auto.offset.reset=earliest
})
await consumer.run({
  autoCommit: true, // enable.auto.commit, after each batch
  autoCommitThreshold: 100, // or after this many records
  eachMessage: async ({ message }) => {
    const order = message.value.toString()
    try {
      await pack(order)
    } catch {
      await producer.send({
        topic: 'dead-letters',
        messages: [{ value: order }],
      })
    }
  },
})

// Don't change anything below this line.
async function pack(order) {
  if (!/^[a-z]+-\d+$/.test(order)) throw Error('garbled order')
  pack.doneAt = Math.max(pack.doneAt ?? 0, Date.now()) + 1000
  const wait = pack.doneAt - Date.now()
  await new Promise((done) => setTimeout(done, wait))
  console.log(`packed ${order}`)
}
