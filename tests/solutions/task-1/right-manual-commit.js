const { Kafka } = require('kafkajs')

const kafka = new Kafka({ brokers: ['localhost:9092'] })
const consumer = kafka.consumer({
  groupId: 'receipts', // group.id
  sessionTimeout: 6000, // session.timeout.ms
  heartbeatInterval: 1000, // heartbeat.interval.ms
  maxWaitTimeInMs: 1000, // fetch.max.wait.ms
})
await consumer.connect()
await consumer.subscribe({
  topic: 'orders',
  // auto.offset.reset: true is earliest, false is latest
  fromBeginning: true,
})

await consumer.run({
  autoCommit: false,
  eachMessage: async ({ topic, partition, message }) => {
    email(message.value.toString())
    const offset = String(Number(message.offset) + 1)
    await consumer.commitOffsets([{ topic, partition, offset }])
  },
})
console.log('waiting for orders')

// Don't change anything below this line.
function email(order) {
  console.log(`emailed ${order}`)
}
