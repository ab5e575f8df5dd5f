// The recipes in docs/guides/recipes.md, which quotes this file. Each test runs first with a bug, then with its fix.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test } from "node:test";
import { startKafka } from "kafka-terrarium";
import { Kafka, logLevel, Partitioners } from "kafkajs";
import { eventually } from "./common.mjs";

const CONFIG = { "offsets.topic.num.partitions": 1, "replica.lag.time.max.ms": 600_000 };
// Long timeouts keep a slow machine from adding faults, and short backoffs keep the tests quick.
const RETRY = { initialRetryTime: 50, maxRetryTime: 250, retries: 200 };
const CLIENT = { connectionTimeout: 60_000, requestTimeout: 120_000, retry: RETRY, logLevel: logLevel.NOTHING };
const CONSUMER = { groupId: "billing", sessionTimeout: 120_000, heartbeatInterval: 0, maxWaitTimeInMs: 100 };

/** Defines a recipe's two tests. Their clients disconnect before the cluster stops. */
function recipe(name, { brokers }, body) {
  for (const fixed of [false, true]) {
    test(`${name}, with the ${fixed ? "fix" : "bug"}`, async (t) => {
      const kafka = await startKafka({ brokers, topics: { orders: {} }, config: CONFIG });
      const clients = [];
      const gates = [];
      t.after(async () => {
        for (const { open } of gates) open();
        await Promise.allSettled(clients.map((client) => client.disconnect()));
        await kafka.stop();
      });

      async function connect(kind, clientId, options) {
        const client = new Kafka({ ...CLIENT, brokers: kafka.brokers, clientId })[kind]({ retry: RETRY, ...options });
        clients.push(client);
        await client.connect();
        return client;
      }

      /** Returns a connected producer. */
      function shop(options) {
        return connect("producer", "shop", { createPartitioner: Partitioners.DefaultPartitioner, ...options });
      }

      /** Returns a consumer in `billing` that's ready to run. */
      async function worker(clientId) {
        const consumer = await connect("consumer", clientId, CONSUMER);
        await consumer.subscribe({ topic: "orders", fromBeginning: true });
        return consumer;
      }

      await body({ kafka, fixed, shop, worker, gate: () => addGate(gates) });
    });
  }
}

/** A gate stalls a handler in `pass()` until the test calls `open()`. `reached()` waits until it's stalled. */
function addGate(gates) {
  let isReached = false;
  const gate = { reached: () => eventually(() => isReached) };
  const opened = new Promise((resolve) => (gate.open = resolve));
  gate.pass = () => {
    isReached = true;
    return opened;
  };
  gates.push(gate);
  return gate;
}

const stored = async (kafka) => (await kafka.records("orders")).map((record) => record.value);

recipe("a lost acknowledgment", { brokers: 1 }, async ({ kafka, fixed, shop }) => {
  const producer = await shop({ idempotent: fixed, maxInFlightRequests: 1 });

  await kafka.command("drop next Produce --response --client shop");
  const sent = producer.send({ topic: "orders", messages: [{ value: "tea" }] });
  await kafka.waitUntil("pending-faults() = 0 and hw(orders-0) > 0");
  await kafka.command("reset client shop broker 1"); // This is faster than a request timeout.
  await sent;

  assert.deepEqual(await stored(kafka), fixed ? ["tea"] : ["tea", "tea"]);
});

recipe("a zombie consumer", { brokers: 1 }, async ({ kafka, fixed, worker, gate }) => {
  let row = { offset: -1n };
  async function save({ message }) {
    if (fixed && BigInt(message.offset) <= row.offset) return;
    row = { status: String(message.value), offset: BigInt(message.offset) };
  }

  await kafka.produce("orders", ["paid"]);
  const [zombie, successor, stall] = [await worker("zombie"), await worker("successor"), gate()];
  await zombie.run({ eachMessage: (record) => stall.pass().then(() => save(record)) });
  await stall.reached();
  await kafka.command("pause client zombie");
  await kafka.command("run until state(billing) = Empty within 3m");
  await kafka.produce("orders", ["shipped"]);
  await successor.run({ eachMessage: save });
  await kafka.waitForGroup("billing");
  stall.open();
  await kafka.command("resume client zombie");

  assert.equal(row.status, fixed ? "shipped" : "paid");
});

recipe("a failed commit", { brokers: 1 }, async ({ kafka, fixed, worker }) => {
  const charges = new Map(); // The payment service charges once for each idempotency key.
  async function bill({ message }) {
    charges.set(fixed ? String(message.key) : randomUUID(), String(message.value));
  }

  await kafka.produce("orders", [{ key: "order-1", value: "tea" }]);
  await kafka.command("fail next OffsetCommit REBALANCE_IN_PROGRESS --client worker");
  const consumer = await worker("worker");
  await consumer.run({ eachMessage: bill });
  await kafka.waitUntil("pending-faults() = 0 and committed(billing, orders-0) = 1");

  assert.deepEqual([...charges.values()], fixed ? ["tea"] : ["tea", "tea"]);
});

recipe("a coordinator move", { brokers: 2 }, async ({ kafka, fixed, worker, gate }) => {
  const [billed, alerts, stall] = [[], [], gate()];
  async function eachMessage({ message, heartbeat, pause }) {
    try {
      await stall.pass();
      await heartbeat();
      billed.push(String(message.value));
    } catch (error) {
      if (fixed && error.name.startsWith("KafkaJS")) throw error;
      pause(); // Stop at a bad order until an operator has looked at it.
      alerts.push(error.type);
      throw error;
    }
  }

  await kafka.produce("orders", ["tea"]);
  const consumer = await worker("worker");
  await consumer.run({ eachMessage });
  await stall.reached();
  const { value: old } = await kafka.command("show coordinator(billing)");
  const plan = { version: 1, partitions: [{ topic: "__consumer_offsets", partition: 0, replicas: [3 - old] }] };
  await kafka.command(`cat > move.json <<END\n${JSON.stringify(plan)}\nEND`);
  await kafka.command("kafka-reassign-partitions.sh --execute --reassignment-json-file move.json");
  await kafka.command(`run until coordinator(billing) = ${3 - old} within 30s`);
  await kafka.advance("1s"); // Both brokers learn about the move.
  stall.open();
  await eventually(async () => consumer.paused().length > 0 || (await kafka.lag("billing")) === 0);

  assert.deepEqual([billed, alerts], fixed ? [["tea"], []] : [[], ["NOT_COORDINATOR_FOR_GROUP"]]);
});

recipe("a rebalance during processing", { brokers: 1 }, async ({ kafka, fixed, worker, gate }) => {
  const [billed, stall] = [new Set(), gate()];
  async function eachBatch({ batch, resolveOffset, heartbeat }) {
    try {
      for (const message of batch.messages) {
        await stall.pass();
        billed.add(String(message.value));
        resolveOffset(message.offset);
        await heartbeat();
      }
    } catch (error) {
      if (fixed) throw error;
    }
  }

  await kafka.produce("orders", ["tea", "coffee"]);
  const [first, second] = [await worker("first"), await worker("second")];
  await first.run({ eachBatch });
  await stall.reached();
  const joined = second.run({ eachBatch });
  await kafka.waitUntil("state(billing) = PreparingRebalance");
  stall.open();
  await joined;
  await kafka.waitForGroup("billing");

  assert.deepEqual([...billed], fixed ? ["tea", "coffee"] : ["tea"]);
});

recipe("a leader crash", { brokers: 2 }, async ({ kafka, fixed, shop }) => {
  const producer = await shop({ idempotent: fixed, maxInFlightRequests: 1 });

  await kafka.command("cut broker 1 broker 2");
  const sent = producer.send({ topic: "orders", acks: fixed ? -1 : 1, messages: [{ value: "tea" }] });
  await kafka.waitUntil("leo(orders-0) = 1");
  if (!fixed) await sent; // Only acks=1 gets its acknowledgment before the crash.
  await kafka.command("crash leader(orders-0)");
  await kafka.command("run until epoch(orders-0) = 1 and leader(orders-0) != none within 30s");
  await sent;

  assert.deepEqual(await stored(kafka), fixed ? ["tea"] : []);
});
