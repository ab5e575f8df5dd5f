// The schema registry and Connect, through their real ports.

import assert from "node:assert/strict";
import { test } from "node:test";
import confluent from "@confluentinc/schemaregistry";
import { accepts, cluster, eventually, producer } from "../common.mjs";

const { AvroDeserializer, AvroSerializer, Compatibility, SchemaRegistryClient, SerdeType } = confluent;

const order = (...fields) => ({
  schemaType: "AVRO",
  schema: JSON.stringify({ type: "record", name: "Order", fields: [{ name: "item", type: "string" }, ...fields] }),
});

const registryClient = (kafka) => new SchemaRegistryClient({ baseURLs: [kafka.schemaRegistryUrl], maxRetries: 0 });

test("Confluent's client manages subjects", async (t) => {
  const registry = registryClient(await cluster(t, { schemaRegistry: true }));
  const [first, optional] = [order(), order({ name: "note", type: "string", default: "" })];
  const required = order({ name: "price", type: "int" });
  assert.equal(await registry.register("orders-value", first), 1);
  assert.equal(await registry.testSubjectCompatibility("orders-value", required), false);
  await assert.rejects(registry.register("orders-value", required), { status: 409 });
  assert.equal(await registry.register("orders-value", optional), 2);
  assert.deepEqual(await registry.getAllVersions("orders-value"), [1, 2]);
  assert.equal((await registry.getLatestSchemaMetadata("orders-value")).schema, optional.schema);
  await registry.updateCompatibility("orders-value", Compatibility.NONE);
  assert.equal(await registry.register("orders-value", required), 3);
  assert.deepEqual(await registry.getAllSubjects(), ["orders-value"]);
  assert.deepEqual(await registry.deleteSubject("orders-value"), [1, 2, 3]);
  await assert.rejects(registry.getAllVersions("orders-value"), { status: 404, errorCode: 40401 });
});

test("an Avro record can be read after the registry restarts", async (t) => {
  const kafka = await cluster(t, { schemaRegistry: true, topics: { orders: {} } });
  const registry = registryClient(kafka);
  await registry.register("orders-value", order());
  const serializer = new AvroSerializer(registry, SerdeType.VALUE, { useLatestVersion: true });
  const checkout = await producer(t, kafka.brokers);
  await checkout.send({
    topic: "orders",
    messages: [{ value: await serializer.serialize("orders", { item: "tea" }) }],
  });

  await kafka.command("crash registry");
  assert.equal(await accepts(kafka.schemaRegistryUrl), false);
  await kafka.command("start registry");
  await kafka.advance("5s");
  const [{ value }] = await kafka.records("orders", { raw: true });
  const deserializer = new AvroDeserializer(registryClient(kafka), SerdeType.VALUE, {});
  assert.deepEqual({ ...(await deserializer.deserialize("orders", value)) }, { item: "tea" });
});

test("Connect's REST API runs a connector, which moves when its worker stops", async (t) => {
  const kafka = await cluster(t, { connect: 2, script: "echo tea > orders.txt" });
  const call = async (url, method, body) => {
    const response = await fetch(url, {
      method,
      headers: { "Content-Type": "application/json" },
      body: JSON.stringify(body),
    });
    return { status: response.status, body: await response.json().catch(() => null) };
  };
  const config = { "connector.class": "FileStreamSource", file: "orders.txt", topic: "lines" };
  assert.equal((await call(`${kafka.connectUrl}/connectors`, "POST", { name: "in", config })).status, 201);
  await kafka.command("run until copied(in) = 1 within 60s");
  await kafka.advance("1s");
  assert.equal(JSON.parse((await kafka.records("lines"))[0].value).payload, "tea");

  await kafka.command("stop worker w1");
  await kafka.advance("6m");
  assert.equal(await accepts(kafka.connectUrls[0]), false);
  const connector = `${kafka.connectUrls[1]}/connectors/in`;
  await eventually(async () => (await call(`${connector}/status`, "GET")).body.tasks[0].state === "RUNNING");
  assert.equal((await call(connector, "DELETE")).status, 204);
  assert.equal((await call(connector, "GET")).status, 404);
});
