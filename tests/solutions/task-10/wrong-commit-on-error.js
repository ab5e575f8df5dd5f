// Fails: The auditors see incomplete transfers
const { Kafka } = require('kafkajs')

const kafka = new Kafka({ brokers: ['localhost:9092'] })
// Also: transactionalId, transactionTimeout, metadataMaxAge
const producer = kafka.producer({
  idempotent: true,
  transactionalId: 'teller',
})
const groupId = 'tellers' // Auto-commit is on.
const consumer = kafka.consumer({
  groupId, sessionTimeout: 6000, heartbeatInterval: 1000,
})
// `await producer.transaction()` returns an object with
// async send(), commit(), abort(), and sendOffsets({
//   consumerGroupId,
//   topics: [{ topic, partitions: [{ partition, offset }] }],
// }). Offsets, including message.offset, are strings.
async function transfer({ topic, partition, message }) {
  const txn = await producer.transaction()
  try {
    await txn.send(entry('debits', message.value))
    await txn.send(entry('credits', message.value))
    const offset = String(Number(message.offset) + 1)
    await txn.sendOffsets({
      consumerGroupId: groupId,
      topics: [{ topic, partitions: [{ partition, offset }] }],
    })
    await txn.commit()
  } catch (error) {
    await txn.commit()
    if (error.type !== 'MESSAGE_TOO_LARGE') throw error
    console.log(`failed ${message.value}: ${error.type}`)
  }
}
await Promise.all([producer.connect(), consumer.connect()])
const topics = ['transfers']
await consumer.subscribe({ topics, fromBeginning: true })
await consumer.run({ eachMessage: transfer })

// Don't change anything below this line.
function entry(topic, value) {
  const isLong = topic === 'credits' && value.includes('carol')
  const memo = 'Thanks! '.repeat(isLong ? 300 : 1)
  return { topic, messages: [{ value, headers: { memo } }] }
}
