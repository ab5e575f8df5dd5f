// Tests the live view against a running gateway, with real KafkaJS clients.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { createInterface } from "node:readline";
import { test } from "node:test";
import { withPage } from "./harness.mjs";
import { opened, openTab, select, shown, state } from "./terrarium.mjs";

const { Kafka, Partitioners, logLevel } = createRequire(new URL("../../lab/package.json", import.meta.url))("kafkajs");
const axe = createRequire(import.meta.url).resolve("axe-core/axe.min.js");
const { TERRARIUM_BIN: program, TERRARIUM_BUILT: built } = process.env;
const options = { skip: !(program && built) && "no terrarium" };

/** Runs `check` with a gateway's ready line and a function that sends it a command. */
async function withGateway(check) {
  const flags = ["gateway", "--live", "--listen", "127.0.0.1:0", "--until-eof", "--quiet"];
  const gateway = spawn(program, flags, { env: { ...process.env, TERRARIUM_PAGE: built } });
  const exited = once(gateway, "exit");
  const lines = createInterface({ input: gateway.stdout })[Symbol.asyncIterator]();
  const next = async () => JSON.parse((await lines.next()).value);
  try {
    await check((await next()).ready, (line) => (gateway.stdin.write(`${line}\n`), next()));
  } finally {
    gateway.stdin.end();
    await exited;
  }
}

/** Waits until `read` returns something that satisfies `holds`. A real rebalance takes seconds. */
async function eventually(read, holds) {
  const until = Date.now() + 60_000;
  let seen = await read();
  while (!holds(seen) && Date.now() < until) {
    await new Promise((resolve) => setTimeout(resolve, 100));
    seen = await read();
  }
  assert.ok(holds(seen), `still ${JSON.stringify(seen)}`);
  return seen;
}

/** Returns each client's role, by name. */
const roles = (page) =>
  page.locator(".live-panel tbody tr").evaluateAll((rows) => Object.fromEntries(rows.map((row) => [row.cells[0].textContent, row.cells[1]?.textContent])));

const partitions = (role) => role?.match(/P\d/g) ?? [];

async function assertAccessible(page) {
  if (!(await page.evaluate(() => Boolean(window.axe)))) await page.addScriptTag({ path: axe });
  const { violations } = await page.evaluate(() => window.axe.run({ resultTypes: ["violations"] }));
  assert.deepEqual(violations.map(({ id, nodes }) => `${id}: ${nodes[0].html}`), []);
}

test("a real consumer group rebalances live, and a crash from the menu reaches the clients", options, async () => {
  await withGateway(async (ready, command) => {
    const kafka = (clientId) => new Kafka({ clientId, brokers: ready.bootstrap.split(","), logLevel: logLevel.NOTHING, retry: { retries: 20, maxRetryTime: 500 } });
    const clients = [];
    let received = 0;
    const join = async () => {
      const consumer = kafka("billing").consumer({ groupId: "billing", heartbeatInterval: 200, maxWaitTimeInMs: 200 });
      clients.push(consumer);
      await consumer.subscribe({ topic: "orders", fromBeginning: true });
      await consumer.run({ eachMessage: async () => void received++ });
      return consumer;
    };
    const producer = kafka("checkout-api").producer({ createPartitioner: Partitioners.DefaultPartitioner });
    clients.push(producer);
    const send = () => producer.send({ topic: "orders", messages: [0, 1, 2].map((partition) => ({ partition, value: "order" })) });

    const watch = async (page) => {
      const caption = page.getByRole("region", { name: "Caption" });
      await caption.getByText("Waiting for your first client").waitFor();
      await page.getByRole("complementary").getByText(`bootstrap.servers=${ready.bootstrap.split(",")[0]}`).waitFor();
      await assertAccessible(page);

      await producer.connect();
      await send();
      await join();
      const alone = await eventually(() => roles(page), (it) => partitions(it.billing).length === 3);
      assert.deepEqual(alone, { "checkout-api": "Producer, acks=all", billing: "Consumer in billing: P0, P1, P2" });

      // The second consumer has the same client.id, so it gets a number.
      const second = await join();
      const isShared = (it) => [it.billing, it["billing #2"]].map((role) => partitions(role).length).toSorted().join() === "1,2";
      const shared = await eventually(() => roles(page), isShared);
      assert.deepEqual([...partitions(shared.billing), ...partitions(shared["billing #2"])].toSorted(), ["P0", "P1", "P2"]);
      await page.locator("[role=option]", { hasText: /^consumer billing #2, in group billing, owns orders-\d/ }).waitFor({ state: "attached" });
      await assertAccessible(page);
      const sharedAt = await page.getByRole("slider", { name: "Time" }).inputValue();
      await second.disconnect();
      await eventually(() => roles(page), (it) => partitions(it.billing).length === 3 && !it["billing #2"]);

      // The past is a recording, and the clients keep running in the background.
      await page.getByRole("slider", { name: "Time" }).fill(String(Number(sharedAt) + 1));
      await eventually(() => roles(page), (it) => "billing #2" in it);
      const before = received;
      await send();
      await eventually(() => received, (count) => count >= before + 3);
      assert.ok("billing #2" in (await roles(page)));
      await page.getByRole("button", { name: "Back to live" }).click();
      await eventually(() => roles(page), (it) => !it["billing #2"]);

      const leader = (await command("show leader(orders-0)")).ok.value;
      await select(page, `at-broker-${leader}`);
      await page.keyboard.press("Enter");
      await page.getByRole("menu").getByText(/Used by .*checkout-api/).waitFor();
      await page.getByRole("menuitem", { name: `Crash broker ${leader}` }).click();
      await eventually(() => command(`show state(broker ${leader})`), (it) => it.ok.value === "crashed");
      const connections = page.getByRole("row", { name: /checkout-api/ }).getByRole("cell").nth(2);
      await eventually(() => connections.textContent(), (text) => !text.includes(String(leader)));

      await page.getByRole("button", { name: "Terminal" }).click();
      const type = async (line) => {
        await page.getByRole("textbox", { name: "Command" }).fill(line);
        await page.keyboard.press("Enter");
      };
      await type("run 15s");
      await type("crash broker 9");
      await page.getByText("there is no broker 9").waitFor();
      await send();
      assert.notEqual((await command("show leader(orders-0)")).ok.value, leader);

      await Promise.all(clients.map((client) => client.disconnect()));
      await type("quit");
      await caption.getByText("stopped or disconnected").waitFor();
      await page.getByRole("status").getByText("Not connected").waitFor();
    };
    try {
      await withPage(watch, { path: ready.live, detail: "Simple" });
    } finally {
      await Promise.all(clients.map((client) => client.disconnect()));
    }
  });
});

test("a link with the wrong token says what to do", options, async () => {
  await withGateway(async (ready) => {
    const check = async (page) => {
      await page.getByText("open the link that it prints").waitFor();
      assert.equal(await page.locator("canvas").count(), 0);
    };
    await withPage(check, { path: ready.live.replace(/=.*/, "=wrong"), allow: [/WebSocket.*403/] });
  });
});

test("a test's recording opens paused, under its name, and shows what its client went through", () =>
  withPage(async (page) => {
    await opened(page);
    await page.evaluate((bytes) => {
      const dataTransfer = new DataTransfer();
      dataTransfer.items.add(new File([new Uint8Array(bytes)], "lost-ack.save"));
      document.body.dispatchEvent(new DragEvent("drop", { dataTransfer, bubbles: true, cancelable: true }));
    }, [...readFileSync(new URL("lost-ack.save", import.meta.url))]);
    await page.getByRole("button", { name: "Open lost-ack" }).click();
    await page.locator(".log").getByText(/The Produce response from broker \d to \w+ is lost/).waitFor();
    assert.doesNotMatch(await page.locator(".log").innerText(), /outside (asks|connects)|message to outside/i);
    await shown(page);
    assert.equal((await state(page)).playing, false);
    await page.getByText(/Last fault, at .* reset outside/).first().waitFor();
    await page.getByText("lost-ack").filter({ visible: true }).first().waitFor();
    await openTab(page, "Events", "Messages");
    await page.getByRole("button", { name: /^Produce/ }).first().waitFor();
    assert.doesNotMatch(await page.locator("#panel table").innerText(), /broker \d to broker|controller|outside/);
  }));
