const { afterEach, beforeEach, expect, test } = require("@jest/globals");
const { startKafka } = require("kafka-terrarium");
const { Kafka, logLevel, Partitioners } = require("kafkajs");

let kafka, client;

beforeEach(async () => {
  kafka = await startKafka({ brokers: 3, topics: { orders: { partitions: 3 } } });
  client = new Kafka({ brokers: kafka.brokers, logLevel: logLevel.NOTHING });
});

afterEach(() => kafka.stop());

test("checkout keeps writing orders after their leader crashes", async () => {
  const producer = client.producer({ createPartitioner: Partitioners.DefaultPartitioner });
  await producer.connect();
  await producer.send({ topic: "orders", messages: [{ partition: 0, value: "tea" }] });

  await kafka.command("crash leader(orders-0)");
  // The controller takes about nine seconds to notice, but the test doesn't have to wait.
  await kafka.advance("15s");

  await producer.send({ topic: "orders", messages: [{ partition: 0, value: "coffee" }] });
  await producer.disconnect();
  const records = await kafka.records("orders");
  expect(records.map((record) => record.value)).toEqual(["tea", "coffee"]);
});

test("billing charges for every order", async () => {
  await kafka.produce("orders", [
    { key: "alice", value: "tea" },
    { key: "bob", value: "coffee" },
  ]);

  const charged = [];
  const consumer = client.consumer({ groupId: "billing", maxWaitTimeInMs: 100 });
  await consumer.subscribe({ topic: "orders", fromBeginning: true });
  await consumer.run({ eachMessage: async ({ message }) => void charged.push(message.key.toString()) });

  await kafka.waitForGroup("billing");
  await consumer.disconnect();
  expect(charged.toSorted()).toEqual(["alice", "bob"]);
});
