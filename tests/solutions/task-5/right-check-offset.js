const { Kafka, Partitioners } = require('kafkajs')

const kafka = new Kafka({ brokers: ['localhost:9092'] })
const producer = kafka.producer({
  createPartitioner: Partitioners.DefaultPartitioner,
  idempotent: false, // enable.idempotence
  metadataMaxAge: 300000, // metadata.max.age.ms
  retry: { retries: 0 }, // retries
})
await producer.connect()

// This works only because cashier is the topic's only producer.
const admin = kafka.admin()
let stored = 0

async function place(id, note) {
  // send() returns a promise, which rejects if it fails.
  for (;;) {
    try {
      const messages = [{ value: id, headers: { note } }]
      await producer.send({ topic: 'orders', acks: 1, messages })
      break
    } catch (error) {
      if (error.type === 'MESSAGE_TOO_LARGE') return decline(id)
      await admin.connect()
      const [{ high }] = await admin.fetchTopicOffsets('orders')
      if (Number(high) > stored) break
    }
  }
  stored++
  confirm(id)
}

// Don't change anything below this line.
function confirm(id) { console.log(`confirmed ${id}`) }
function decline(id) { console.log(`declined ${id}`) }
for (let number = 1; number <= 10; number++) {
  const note = 'Enjoy! '.repeat(number === 8 ? 300 : 1)
  await place(`alice-${number}`, note)
  await new Promise((done) => setTimeout(done, 400))
}
