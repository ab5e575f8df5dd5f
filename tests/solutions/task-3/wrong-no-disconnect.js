// Fails: after the SIGTERM
const { Kafka } = require('kafkajs')

const kafka = new Kafka({ brokers: ['localhost:9092'] })

async function startService(name, handle) {
  const consumer = kafka.consumer({
    groupId: name, // group.id
    sessionTimeout: 6000, // session.timeout.ms
    rebalanceTimeout: 60000, // like max.poll.interval.ms
    heartbeatInterval: 1000, // heartbeat.interval.ms
    maxWaitTimeInMs: 500, // fetch.max.wait.ms
  })
  await consumer.connect() // disconnect() is Java's close()
  await consumer.subscribe({
    topic: 'orders',
    fromBeginning: true, // auto.offset.reset=earliest
  })
  await consumer.run({
    eachMessage: async ({ message }) => handle(message.value),
  })
  console.log(`started ${name}`)
  return consumer
}
await Promise.all([
  startService('billing', charge),
  startService('shipping', ship),
])
process.on('SIGTERM', async () => {
  process.exit()
})

// Don't change anything below this line.
function charge(order) { console.log(`charged ${order}`) }
function ship(order) { console.log(`shipped ${order}`) }
