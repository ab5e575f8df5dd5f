// Fails: Existing orders with no receipt
const { Kafka } = require('kafkajs')

const kafka = new Kafka({ brokers: ['localhost:9092'] })
// KafkaJS commits the group's offsets automatically.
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
  fromBeginning: false,
})

await consumer.run({
  eachMessage: async ({ message }) => {
    email(message.value.toString())
  },
})
console.log('waiting for orders')

// Don't change anything below this line.
function email(order) {
  console.log(`emailed ${order}`)
}
