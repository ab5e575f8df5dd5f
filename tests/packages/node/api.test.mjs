import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { test } from "node:test";
import { startKafka, TerrariumError } from "kafka-terrarium";
import { accepts, client, cluster, eventually, portOf, producer, random, start } from "./common.mjs";

const require = createRequire(import.meta.url);
const fails = (promise, message) => assert.rejects(promise, { name: "TerrariumError", message });

test("the package has no dependencies or scripts, and is the same in CommonJS", () => {
  const manifest = require("kafka-terrarium/package.json");
  const extras = Object.keys(manifest).filter((key) => /dependencies|scripts/i.test(key));
  assert.deepEqual(extras, []);
  assert.deepEqual({ ...require("kafka-terrarium") }, { startKafka, TerrariumError });
});

test("a broker's log is readable after it crashes", async (t) => {
  const kafka = await cluster(t);
  await kafka.command("crash broker 2");
  const log = await kafka.logs(2);
  assert.match(log, /INFO \[KafkaRaftServer nodeId=2\] Kafka Server started/);
  assert.doesNotMatch(log, /nodeId=1/);
  await fails(kafka.logs(9), /unknown process `broker 9`/);
  await fails(kafka.logs("two"), /a broker ID/);
});

test("a KafkaJS producer survives its leader's crash", async (t) => {
  const kafka = await cluster(t);
  const checkout = await producer(t, kafka.brokers);
  const send = (value) => checkout.send({ topic: "orders", messages: [{ partition: 0, value }] });
  await send("tea");
  const { value: leader, time } = await kafka.command("show leader(orders-0)");

  await kafka.command("crash leader(orders-0)");
  assert.equal(await accepts(kafka.brokers[leader - 1]), false);
  await kafka.advance("15s");
  // Node.js always sets SO_REUSEADDR, so it can't tell whether a port is reserved.
  const bind = `import socket; socket.socket().bind(("127.0.0.1", ${portOf(kafka.brokers[leader - 1])}))`;
  assert.match((await start(t, "python3", ["-c", bind]).exited()).stderr, /Address already in use|WinError 10048/);
  await send("coffee");

  const after = await kafka.command("show leader(orders-0)");
  assert.ok(after.value !== leader && after.time >= time + 15, JSON.stringify(after));
  assert.deepEqual(
    (await kafka.records("orders")).map((record) => record.value),
    ["tea", "coffee"],
  );
  await kafka.command(`start broker ${leader}`);
  await kafka.advance(20_000);
  assert.equal(await accepts(kafka.brokers[leader - 1]), true);
  assert.deepEqual(await kafka.stop(), { ok: true, failedExpectations: 0, brokenGuarantees: [] });
  assert.deepEqual(await Promise.all(kafka.brokers.map(accepts)), [false, false, false]);
});

test("a consumer group catches up with seeded records", async (t) => {
  const kafka = await cluster(t);
  const keys = Array.from({ length: 20 }, (_, n) => `customer-${n}`);
  const seeded = await kafka.produce(
    "orders",
    keys.map((key) => ({ key, value: "seeded" })),
  );
  const checkout = await producer(t, kafka.brokers);
  await checkout.send({ topic: "orders", messages: keys.map((key) => ({ key, value: "sent" })) });
  for (const { key, partition } of await kafka.records("orders")) {
    assert.equal(partition, seeded[keys.indexOf(key)].partition, "keys are partitioned as in KafkaJS");
  }
  assert.equal(await kafka.lag("billing"), null);
  await fails(
    kafka.waitForGroup("billing", { timeout: "50ms" }),
    /`billing` didn't catch up .* no consumer has joined/,
  );

  let [count, release] = [0];
  const held = new Promise((resolve) => (release = resolve));
  const billing = client(kafka.brokers).consumer({ groupId: "billing", maxWaitTimeInMs: 100 });
  try {
    await billing.subscribe({ topic: "orders", fromBeginning: true });
    await billing.run({ eachMessage: () => held.then(() => count++) });
    await fails(kafka.waitForGroup("billing", { timeout: 0, topics: ["orders"] }), /its lag is still 40$/);
    release();
    await kafka.waitForGroup("billing");
    assert.equal(count, 40);
  } finally {
    release();
    await billing.disconnect();
  }
});

test("records keep their bytes, even when they take several requests", async (t) => {
  const kafka = await cluster(t, { brokers: 1, topics: { small: {}, large: {} } });
  const headers = { trace: "é", empty: null, twice: ["a", "b"] };
  await kafka.produce("small", ["plain", { key: "", headers, timestamp: 1_700_000_000_000 }]);
  const [plain, full] = await kafka.records("small");
  assert.deepEqual([plain.key, plain.value, plain.headers], [null, "plain", {}]);
  assert.deepEqual(full, { partition: 0, offset: 1, timestamp: 1_700_000_000_000, key: "", value: null, headers });

  const values = Array.from({ length: 5 }, (_, n) => Buffer.alloc(n === 0 ? 750_000 : 300_000, 250 + n));
  assert.deepEqual(
    (await kafka.produce("large", values)).map((it) => it.offset),
    [0, 1, 2, 3, 4],
  );
  assert.ok((await kafka.records("large", { raw: true })).every(({ value }, n) => value.equals(values[n])));
  await fails(kafka.records("large"), /offset 0 of large-0 as text.*raw: true/);
  await fails(kafka.produce("large", [Buffer.alloc(800_000)]), /use a Kafka client for records over 750 kB/);
  await fails(kafka.produce("small", [{ value: { id: 1 } }]), /invalid `records\[0\].value`: expected a string/);
  await fails(kafka.produce("small", [{ vlaue: "" }]), /unknown key `vlaue`/);
  await fails(kafka.produce("smal", []), /unknown topic `smal`/);
});

test("options configure the cluster, and any text survives quoting", async (t) => {
  const pick = random(1);
  const pieces = ["'", '"', "\\", "#", " ", "$a", "<<END", ";", "|", "`", "é", "=", "x", "\\'"];
  const racks = Array.from({ length: 20 }, () => pieces[pick(pieces.length)] + pieces[pick(pieces.length)]);
  const rack = `a${racks.join("")}z`;
  const kafka = await cluster(t, {
    brokers: 2,
    controllers: 3,
    config: { "num.partitions": 4, "broker.rack": rack },
    topics: { orders: { config: { "cleanup.policy": "compact,delete", "unclean.leader.election.enable": true } } },
    script: "broker 2 --set log.retention.hours=24\necho tea | kafka-console-producer.sh --topic orders",
  });
  assert.equal(kafka.bootstrapServers, `${kafka.brokers[0]},${kafka.brokers[1]}`);
  const { stdout } = await kafka.command("kafka-topics.sh --describe --topic orders");
  assert.match(stdout, /PartitionCount: 4\tReplicationFactor: 2\t.*cleanup.policy=compact,delete/);
  assert.match((await kafka.command("status")).stdout, /controller 103/);
  assert.match((await kafka.command("crash controller 103\nwhy")).stdout, /: crash controller 103\n *No client has stalled\.\n.*still a majority/);
  await kafka.command("start controller 103\nrun 10s");
  const broker = await kafka.command("kafka-configs.sh --describe --all --broker 2");
  for (const config of [`broker.rack=${rack} `, "log.retention.hours=24 ", "group.initial.rebalance.delay.ms=0 "]) {
    assert.ok(broker.stdout.includes(config), config);
  }

  const own = await cluster(t, { script: "# Mine\ncluster \\\n  --brokers 1 --first-id 7", topics: { orders: {} } });
  assert.deepEqual((await own.command("show replicas(orders-0)")).value, [7]);
});

test("an invalid option is named in the error", async () => {
  const cases = [
    [{ broker: 3 }, /^unknown key `broker` in `options`: expected one of brokers, controllers/],
    [{ brokers: "3" }, /^invalid `brokers`: expected a whole number of at least 1, found '3'$/],
    [{ topics: ["orders"] }, /^invalid `topics`: expected an object/],
    [{ topics: { "a b": {} } }, /^invalid `topics`: expected topic names/],
    [{ topics: { a: { replicationFactor: 4 } } }, /^invalid `topics.a.replicationFactor`: .* at most 3/],
    [{ topics: { a: { config: { "retention.mss": 1 } } } }, /^invalid `topics.a`: .*retention\.mss/s],
    [{ config: { "num.partitions": "x" } }, /^invalid cluster options: .*num\.partitions/],
    [{ config: { a: "1\ncrash broker 1" } }, /one line of text/],
    [{ brokers: 1, script: "cluster" }, /its own `cluster` line/],
    [{ topics: { a: {} }, script: "status\ncrahs broker 1" }, /^invalid `script`, line 2: .*crahs/],
    [{ script: "expect 1 = 2" }, /^invalid `script`, line 1: /],
  ];
  for (const [options, message] of cases) await fails(startKafka(options), message);
});

test("a failed command rejects, and later commands still work", async (t) => {
  const kafka = await cluster(t);
  await fails(kafka.command("crash broker 9"), /^`crash broker 9` failed: .*broker 9/);
  await fails(kafka.command("kafka-topics.sh --create --topic orders"), /exit status 1\n.*already exists/s);
  await fails(kafka.command("kafka-console-producer.sh --topic orders <<END\ntea"), /END/);
  await fails(kafka.command("crash broker 9\nstatus"), /broker 9/);
  await fails(kafka.command("expect offline() = 1"), /offline/);
  await fails(kafka.advance("10"), /^invalid `duration`: expected a duration such as '10s'/);
  assert.throws(() => kafka.schemaRegistryUrl, /pass `schemaRegistry: true`/);
  assert.equal((await kafka.command("status\nshow offline()\n")).value, 0);

  const waiting = kafka.command("kafka-console-consumer.sh --topic orders");
  assert.equal((await kafka.command("kafka-topics.sh --list")).stdout.includes("orders\n"), true);
  const rejected = assert.rejects(waiting, TerrariumError);
  assert.deepEqual(await kafka.stop(), { ok: false, failedExpectations: 1, brokenGuarantees: [] });
  await rejected;
  await fails(kafka.command("status"), /it has stopped/);
  assert.ok(readFileSync(await kafka.save("recordings/stopped.save")).length > 100);
});

test("the cluster keeps running while the test's thread is blocked and its timers are fake", async (t) => {
  t.mock.timers.enable();
  const kafka = await cluster(t, { record: false });
  const before = await kafka.command("show time()");
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 300);
  assert.ok((await kafka.command("show time()")).time >= before.time + 0.29);
  await fails(kafka.waitForGroup("billing", { timeout: 100 }), /didn't catch up/);
  await fails(kafka.save("never.save"), /`record: false`/);
});

test("a cluster doesn't outlive its process, or keep it alive", async (t) => {
  const program = (rest) =>
    `require("kafka-terrarium").startKafka().then((it) => { console.log(it.brokers[0]); ${rest} })`;
  const forgetful = start(t, "node", ["-e", program("")]);
  assert.deepEqual(await forgetful.exited(), { status: 0, stderr: "" });

  const killed = start(t, "node", ["-e", program("process.stdin.resume()")]);
  const address = await killed.line();
  assert.equal(await accepts(address), true);
  killed.child.kill("SIGKILL");
  await killed.exited();
  await eventually(async () => !(await accepts(address)));
});
