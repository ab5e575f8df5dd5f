// Fails: Duplicate records in the topic
const { Kafka, Partitioners } = require('kafkajs')

const kafka = new Kafka({ brokers: ['localhost:9092'] })
const producer = kafka.producer({
  createPartitioner: Partitioners.DefaultPartitioner,
  idempotent: false, // enable.idempotence
  metadataMaxAge: 300000, // metadata.max.age.ms
  retry: { retries: 10 }, // retries
})
await producer.connect()

async function place(id, note) {
  // send() returns a promise, which rejects if it fails.
  try {
    await producer.send({
      topic: 'orders',
      acks: -1,
      messages: [{ value: id, headers: { note } }],
    })
    confirm(id)
  } catch {
    decline(id)
  }
}

// Don't change anything below this line.
function confirm(id) { console.log(`confirmed ${id}`) }
function decline(id) { console.log(`declined ${id}`) }
for (let number = 1; number <= 10; number++) {
  const note = 'Enjoy! '.repeat(number === 8 ? 300 : 1)
  await place(`alice-${number}`, note)
  await new Promise((done) => setTimeout(done, 400))
}
