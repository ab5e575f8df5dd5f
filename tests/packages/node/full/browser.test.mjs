// Opens the package's own copy of the page in Chromium.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { chromium } from "playwright-core";
import { accepts, client, cluster, COMMAND, eventually, gateway, producer, start } from "../common.mjs";

const ARGS = ["--disable-gpu", "--disable-quic", "--disable-background-networking", "--disable-component-update"];

async function open(t, url) {
  const browser = await chromium.launch({ executablePath: process.env.CHROME_PATH, args: ARGS });
  t.after(() => browser.close());
  const page = await browser.newPage();
  page.setDefaultTimeout(90_000);
  await page.goto(url);
  await page.locator(".arriving").waitFor({ state: "detached" });
  return page;
}

test("a recording opens when it's dropped on the page", async (t) => {
  const kafka = await cluster(t, { topics: { dropped: {} } });
  await (await producer(t, kafka.brokers)).send({ topic: "dropped", messages: [{ value: "tea" }, { value: "jam" }] });
  await kafka.command("crash broker 2");
  await kafka.advance("1s");
  const bytes = [...readFileSync(await kafka.save("dropped.save"))];

  const page = await open(t, /http:\S+/.exec(await start(t, COMMAND, ["serve", "--port", "0"]).line())[0]);
  await page.evaluate((bytes) => {
    const dataTransfer = new DataTransfer();
    dataTransfer.items.add(new File([new Uint8Array(bytes)], "dropped.save"));
    document.body.dispatchEvent(new DragEvent("drop", { dataTransfer, bubbles: true, cancelable: true }));
  }, bytes);
  await page
    .getByRole("dialog", { name: "Sessions" })
    .getByRole("button", { name: /^Open / })
    .first()
    .click();
  await page.waitForFunction(() => window.terrarium.state()?.scene.partitions.some((it) => it.name === "dropped-0"));
  await page.evaluate(() => window.terrarium.seek(window.terrarium.state().end));
  const { partitions, brokers } = await page.evaluate(() => window.terrarium.state().scene);
  assert.equal(partitions.find((it) => it.name === "dropped-0").highWatermark, 2);
  assert.equal(brokers.find((it) => it.id === 2).process, "down");
});

test("the live view shows a real consumer, and can crash a broker", async (t) => {
  const { ready, child, line } = await gateway(t, "--live");
  const brokers = ready.bootstrap.split(",");
  child.stdin.write("kafka-topics.sh --create --topic watched --replication-factor 3\n");
  assert.equal(JSON.parse(await line()).ok.exit, 0);
  const page = await open(t, ready.live);
  const billing = client(brokers, "billing-1").consumer({ groupId: "billing", maxWaitTimeInMs: 100 });
  try {
    await billing.subscribe({ topic: "watched" });
    await billing.run({ eachMessage: async () => {} });
    await page.getByRole("row", { name: /billing-1 Consumer in billing ?: watched-0/ }).waitFor();
  } finally {
    await billing.disconnect();
  }
  await page.getByRole("button", { name: "Terminal" }).click();
  await page.getByRole("textbox", { name: "Command" }).fill("crash broker 3");
  await page.keyboard.press("Enter");
  await eventually(async () => !(await accepts(brokers[2])));
});
