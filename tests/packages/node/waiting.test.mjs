// Waiting in real time, canceling a skip, and reporting faults that never fired.

import assert from "node:assert/strict";
import { test } from "node:test";
import { accepts, client, cluster, COMMAND, eventually, gateway, IS_WINDOWS, start } from "./common.mjs";

test("waitUntil lets a real consumer work, and functions accept its client.id", async (t) => {
  const kafka = await cluster(t);
  const consumer = client(kafka.brokers, "worker").consumer({ groupId: "billing", maxWaitTimeInMs: 100 });
  try {
    const assigned = kafka.waitUntil("assigned(worker) = {orders-0,orders-1,orders-2}");
    await consumer.subscribe({ topic: "orders" });
    await consumer.run({ eachMessage: async () => {} });
    await assigned;
    await assert.rejects(kafka.waitUntil("state(billing) = Empty", { timeout: 50 }), /state\(billing\) is Stable/);
    await assert.rejects(kafka.command("run until state(billing) = Empty within 1s"), /use `wait until`/);
  } finally {
    await consumer.disconnect();
  }
});

test("an abort signal or a stop cancels a long skip", async (t) => {
  const kafka = await cluster(t);
  await assert.rejects(kafka.advance("365d", { signal: AbortSignal.timeout(200) }), /the skip was canceled/);
  assert.equal((await kafka.produce("orders", ["tea"])).length, 1);
  const skip = assert.rejects(kafka.advance("365d"));
  assert.equal((await kafka.stop()).ok, true);
  await skip;
});

test("SIGTERM or a dead parent stops a gateway in a long skip", { skip: IS_WINDOWS }, async (t) => {
  const running = await gateway(t, "--quiet");
  running.child.stdin.write("help\nrun 365d\n");
  assert.match(await running.line(), /wait until/);
  running.child.kill("SIGTERM");
  assert.equal((await running.exited()).status, 0);

  const parent = start(t, "sh", ["-c", `echo run 365d | ${COMMAND} gateway --listen 127.0.0.1:0 --until-eof --quiet`]);
  const { control } = JSON.parse(await parent.line()).ready;
  parent.child.kill("SIGKILL");
  await eventually(async () => !(await accepts(control)));
});

test("a note about a late acknowledgment is printed once for each command", async (t) => {
  const kafka = await cluster(t);
  const producer = client(kafka.brokers, "shop").producer();
  try {
    await producer.connect();
    await kafka.command("delay next Produce 500ms");
    await producer.send({ topic: "orders", messages: [{ value: "tea" }] });
  } finally {
    await producer.disconnect();
  }
  const warn = t.mock.method(console, "warn", () => {});
  await kafka.command("show acked(shop)");
  await kafka.command("show acked(shop)");
  assert.equal(warn.mock.callCount(), 1);
  await kafka.waitUntil("acked(shop) = 1");
  assert.match(warn.mock.calls[1].arguments[0], /Client shop may have timed out on up to 1 record/);
});

test("a fault that never fired is reported once", async (t) => {
  const [kafka, warn] = [await cluster(t), t.mock.method(console, "warn", () => {})];
  await kafka.command("drop next Produce");
  await kafka.produce("orders", ["tea"]);
  await kafka.stop();
  assert.deepEqual((await kafka.stop()).unfiredFaults, ["drop next Produce"]);
  assert.equal(warn.mock.callCount(), 1);
  assert.match(warn.mock.calls[0].arguments[0], /`drop next Produce` never fired/);
});
