// What the counters and `stop()` say about real clients.

import assert from "node:assert/strict";
import { test } from "node:test";
import { client, cluster, producer } from "./common.mjs";

/**
 * Joins `billing`, reads the first batch, and leaves without committing.
 * @param {string[]} brokers
 */
async function read(brokers) {
  const consumer = client(brokers).consumer({ groupId: "billing", maxWaitTimeInMs: 50 });
  await consumer.connect();
  await consumer.subscribe({ topic: "orders", fromBeginning: true });
  await new Promise((resolve, reject) => {
    consumer.run({ autoCommit: false, eachBatch: async () => resolve() }).catch(reject);
  });
  await consumer.disconnect();
}

test("lost records break a guarantee", async (t) => {
  const kafka = await cluster(t, { brokers: 1, topics: { orders: {} } });
  const checkout = await producer(t, kafka.brokers);
  await checkout.send({ topic: "orders", messages: [{ value: "tea" }, { value: "coffee" }] });
  await kafka.command("power-loss broker 1");
  await kafka.command("start broker 1");
  await kafka.advance("30s");
  await kafka.command("expect leo(orders-0) = 0 and lost() = 2");
  assert.deepEqual(await kafka.stop(), { ok: false, failedExpectations: 0, brokenGuarantees: ["acked-lost"] });
});

test("a group fails over with two brokers, and has refetches instead of duplicates", async (t) => {
  const kafka = await cluster(t, { brokers: 2, topics: { orders: {} } });
  await kafka.produce("orders", ["tea", "coffee"]);
  await read(kafka.brokers);
  await kafka.command("crash coordinator(billing)");
  await kafka.advance("60s");
  await kafka.command("expect offline() = 0 and refetched(billing) = 0");
  await read(kafka.brokers);
  await kafka.command("expect refetched(billing) = 2");
  await assert.rejects(kafka.command("expect duplicates(billing) = 0"), /duplicates\(billing\) is unknown/);
});

test("a `cluster` line with two brokers replicates the offsets", async (t) => {
  const kafka = await cluster(t, { script: "cluster --brokers 2\nconsumer c --topic t --group g\nrun 5s" });
  await kafka.command("expect replicas(__consumer_offsets-0) = {1,2}");
});

test("a `run until` that times out is a failed expectation", async (t) => {
  const kafka = await cluster(t);
  await assert.rejects(kafka.command("run until hw(orders-0) = 1 within 1s"), /waited for/);
  assert.deepEqual(await kafka.stop(), { ok: false, failedExpectations: 1, brokenGuarantees: [] });
});
