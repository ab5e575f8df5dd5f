// Fails: Customers whose orders are in more than one partition
const { Kafka, Partitioners } = require('kafkajs')

const kafka = new Kafka({ brokers: ['localhost:9092'] })
const producer = kafka.producer({
  // partitioner.class: KafkaJS comes with
  // DefaultPartitioner and LegacyPartitioner.
  createPartitioner: Partitioners.DefaultPartitioner,
  metadataMaxAge: 300000, // metadata.max.age.ms
})
await producer.connect()

// An order: { id: 'bob-2', customer: 'bob', country: 'US' }
async function place(order) {
  const [result] = await producer.send({
    topic: 'orders',
    // A message can also have a partition number.
    messages: [{ value: order.id }],
  })
  console.log(`${order.id} is in partition ${result.partition}`)
}

// Don't change anything below this line.
const names = 'alice bob carol erin frank heidi'.split(' ')
for (const number of [2, 3, 4]) {
  for (const customer of names) {
    const country = customer === 'heidi' ? 'CA' : 'US'
    const id = `${customer}-${number}`
    console.log(`placed ${id}`)
    await place({ id, customer, country })
    await new Promise((done) => setTimeout(done, 100))
  }
}
