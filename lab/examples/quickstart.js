// Write a record, then read it. Change anything, and press Run.
// KafkaJS logs errors while Kafka creates the topic, and retries.
const { Kafka } = require('kafkajs')

const kafka = new Kafka({ clientId: 'hello', brokers: ['localhost:9092'] })
const producer = kafka.producer()
const consumer = kafka.consumer({ groupId: 'greeters' })

async function main() {
  await producer.connect()
  await producer.send({
    topic: 'greetings',
    messages: [{ key: 'alice', value: 'Hello, Kafka!' }],
  })
  await producer.disconnect()

  await consumer.connect()
  await consumer.subscribe({ topic: 'greetings', fromBeginning: true })
  await consumer.run({
    eachMessage: async ({ partition, message }) => {
      const value = message.value.toString()
      console.log({ partition, offset: message.offset, value })
    },
  })
}

main().catch(console.error)
