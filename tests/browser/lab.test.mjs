// Tests the code lab, which runs KafkaJS in QuickJS against the simulated cluster.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { becomes, withPage } from "./harness.mjs";
import { begun, paused, state, useTool } from "./terrarium.mjs";

/** @typedef {import("playwright-core").Page} Page */

const LAB = fileURLToPath(new URL("../../lab/", import.meta.url));
const CLUSTER =
  "cluster --brokers 1 --controllers combined --network teaching --set group.initial.rebalance.delay.ms=0 " +
  "--set offsets.topic.num.partitions=1 --set transaction.state.log.num.partitions=1\n";

/** @param {string} example @param {(page: Page) => Promise<void>} check */
const inLab = (example, check) =>
  withPage(
    async (page) => {
      await begun(page, CLUSTER);
      await check(page);
    },
    { path: `?lab=${example}`, viewport: { width: 1440, height: 900 } },
  );

/** Clicks a deploy button, then pauses. @param {Page} page @param {string} name */
async function press(page, name) {
  await page.getByRole("button", { name: new RegExp(`^${name} (Ctrl|SIG)`) }).click();
  await page.locator(".deploy .primary[aria-disabled=false]").waitFor();
  await paused(page);
}

/** @param {Page} page @param {number} seconds */
const advance = (page, seconds) => page.evaluate((span) => window.terrarium.advance(span), seconds);
/** Returns the application's output, without log lines. @param {Page} page */
const printed = (page) => page.locator(".console-line.is-out:not(.is-log) span").allTextContents();
/** @param {Page} page @param {RegExp} text */
const shows = (page, text) => page.locator(".console-line", { hasText: text }).first().waitFor();
/** @param {Page} page @param {string} source */
const write = (page, source) => page.getByRole("textbox", { name: "Code" }).fill(source);

/**
 * Runs an example in Node.js against the gateway and returns its first non-log line.
 *
 * @param {string} file
 */
async function natively(file) {
  const gateway = spawn(process.env.TERRARIUM_BIN, ["gateway", "--listen", "127.0.0.1:0", "--quiet", "--until-eof"]);
  let node;
  try {
    const [first] = await once(createInterface({ input: gateway.stdout }), "line");
    const address = JSON.parse(first).ready.bootstrap.split(",")[0];
    const source = readFileSync(`${LAB}examples/${file}`, "utf8").replace("localhost:9092", address);
    const options = { cwd: LAB, timeout: 60_000, stdio: ["ignore", "pipe", "ignore"] };
    node = spawn(process.execPath, ["--input-type=commonjs", "--eval", source], options);
    for await (const line of createInterface({ input: node.stdout })) {
      if (!line.startsWith('{"level"')) return [line];
    }
    return [];
  } finally {
    node?.kill();
    gateway.stdin.end();
  }
}

test("the quickstart prints the same in the lab as in Node.js against the gateway", () =>
  inLab("quickstart", async (page) => {
    const native = natively("quickstart.js");
    await press(page, "Run");
    await advance(page, 4);
    const expected = ["{ partition: 0, offset: '0', value: 'Hello, Kafka!' }"];
    await becomes(() => printed(page), expected);
    assert.deepEqual(await native, expected);
    const { consumers } = (await state(page)).scene;
    assert.deepEqual(consumers, [{ name: "quickstart", delivered: 1, group: "greeters", assigned: ["greetings-0"] }]);
    const marked = await page.locator(".editor .marked").allTextContents();
    assert.deepEqual(marked.map((line) => line.split(" ")[1]), ["producer", "consumer"]);
  }));

test("a graceful restart leaves the group, a kill doesn't, and applications can be rewound", () =>
  inLab("graceful", async (page) => {
    const members = async () => (await state(page)).scene.groups[0].members.length;
    await press(page, "Run");
    await advance(page, 2);
    await page.getByRole("button", { name: "shipping.js", exact: true }).click();
    await press(page, "Run");
    await advance(page, 3);
    await shows(page, / pays \d+$/);
    const restart = () => page.evaluate(() => window.terrarium.command("restart program shipping"));
    await restart();
    await advance(page, 8);
    await shows(page, /exited with code 0/);
    assert.equal(await members(), 1);
    const end = await state(page);

    // Undo drops the recorded turns. Both applications run again from that point and behave the same way.
    await page.evaluate(() => window.terrarium.undo());
    await becomes(() => page.locator(".console-line", { hasText: "SIGTERM" }).count(), 0);
    await restart();
    await advance(page, 8);
    assert.equal((await state(page)).traceHash, end.traceHash);

    await press(page, "Kill and restart");
    await advance(page, 2);
    assert.equal(await members(), 2);
    await page.getByText("joining its group").first().waitFor();
  }));

test("the examples with transactions, Avro and TypeScript run", () =>
  inLab("transactions", async (page) => {
    await press(page, "Run");
    await advance(page, 2);
    await page.getByRole("button", { name: "invoicing.js", exact: true }).click();
    await press(page, "Run");
    await advance(page, 6);
    await shows(page, /invoiced \w+: \d+ EUR$/);
    for (const [example, line] of [
      ["typescript", /written to signups from offset 0$/],
      ["avro", /Payment { customer: 'alice', amount: 9.5 }$/],
    ]) {
      await page.getByRole("combobox", { name: "Examples" }).selectOption(example);
      await press(page, "Run");
      await advance(page, 5);
      await shows(page, line);
    }
  }));

test("code that can't run shows an error, and limits stop the application but not the page", () =>
  inLab("", async (page) => {
    for (const [source, reason] of [
      ["require('node-rdkafka')", /cannot run in a browser.*terrarium gateway/],
      ["import kafka from 'kafka-node'", /Kafka 4 has removed.*terrarium gateway/],
      ["\nconst = 1", /^Line 2: /],
    ]) {
      await write(page, source);
      await press(page, "Run");
      assert.match(await page.locator(".code .note").textContent(), reason);
    }
    for (const [source, line] of [
      ["async function main() {\n  throw new Error('lost')\n}\nmain()", /Uncaught Error: lost\s+at main \(quickstart.js:2/],
      ["const all = []; for (;;) all.push(new Uint8Array(1 << 22))", /more than 128 MiB|out of memory/],
      ["console.log('before'); for (;;) {}", /Is there an infinite loop\?/],
      ["setTimeout(() => console.log('after', process.uptime()), 50)", /after 0.05$/],
    ]) {
      await write(page, source);
      await press(page, "Run");
      await advance(page, 0.1);
      await shows(page, line);
    }
    assert.deepEqual(await printed(page), ["before", "after 0.05"]);
  }));

test("the lab loads on demand, and code from a shared session waits for Run", () =>
  withPage(async (page) => {
    const loaded = [];
    page.context().on("request", (request) => loaded.push(...(request.url().match(/lab\/[\w.]+/) ?? [])));
    await begun(page, `${CLUSTER}program gift <<END\nconsole.log('it ran')\nEND\n`);
    await advance(page, 1);
    assert.deepEqual(loaded, []);
    await useTool(page, "Your app", "Code lab");
    await page.getByText("It won't run until you click Run.").waitFor();
    assert.equal(await page.getByRole("textbox", { name: "Code" }).inputValue(), "console.log('it ran')\n");
    assert.deepEqual([await printed(page), loaded], [[], ["lab/panel.js"]]);
    assert.deepEqual(await page.locator(".code .state").allTextContents(), ["waiting for Run"]);
    assert.equal(await page.locator(".console-line, .programs [aria-label=running]").count(), 0);
    await press(page, "Run");
    await advance(page, 0.1);
    await becomes(() => printed(page), ["it ran"]);
  }));
