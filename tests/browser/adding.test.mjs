// Tests adding, configuring, and removing brokers, topics, clients, and groups in the UI, and tracing an event's
// causes.

import assert from "node:assert/strict";
import { test } from "node:test";
import { withPage } from "./harness.mjs";
import { opened, openTab, pausedAfter, state, until, useTool } from "./terrarium.mjs";

const wide = { viewport: { width: 1440, height: 900 } };
const advance = (page, seconds) => page.evaluate((span) => window.terrarium.advance(span), seconds);
const command = (page, line) => page.evaluate((line) => window.terrarium.command(line), line);

test("a broker can be added with one click and removed permanently", () =>
  withPage(async (page) => {
    await pausedAfter(page, 1);
    await page.keyboard.press("b");
    await advance(page, 5);
    await until(page, (s) => s.scene.brokers.length === 4);
    await openTab(page, "Inspect", "Cluster");
    await page.locator("tr", { hasText: "Broker 4" }).locator("td", { hasText: "in service" }).waitFor();
    await command(page, "stop broker 4");
    await advance(page, 8);
    const answer = command(page, "kafka-cluster.sh unregister --id 4");
    await advance(page, 3);
    assert.match(await answer, /no longer registered/);
    await until(page, (s) => s.scene.brokers.length === 3);
    const { steps } = await state(page);
    await page.evaluate(() => window.terrarium.save());
    await page.reload();
    await opened(page);
    await until(page, `(s) => s.steps === ${steps} && s.scene.brokers.length === 3`);
  }, wide));

test("the add dialog validates input as you type, and adds the result", () =>
  withPage(async (page) => {
    await pausedAfter(page, 1);
    await page.keyboard.press("n");
    const dialog = page.getByRole("dialog", { name: "Add to the cluster" });
    await dialog.getByRole("button", { name: "Producer", exact: true }).click();
    await dialog.getByLabel("name", { exact: true }).fill("careful");
    await dialog.getByLabel("rate").fill("soon");
    await dialog.getByRole("alert").waitFor();
    assert.ok(await dialog.getByRole("button", { name: "Add producer" }).isDisabled());
    await dialog.getByLabel("rate").fill("2/s");
    await dialog.getByLabel("acks").selectOption("1");
    await dialog.getByLabel("configs, as name=value").fill("linger.ms=40 batch.size=2000");
    await dialog.getByText("--command-property linger.ms=40 --command-property batch.size=2000").waitFor();
    await dialog.getByRole("button", { name: "Add producer" }).click();
    await dialog.waitFor({ state: "detached" });
    await until(page, (s) => s.scene.producers.some((p) => p.name === "careful"));
    // The config dialog shows the chosen settings.
    await openTab(page, "Inspect", "Cluster");
    await page.locator(".panel").getByRole("button", { name: "careful" }).click();
    await page.getByRole("button", { name: "Configure careful" }).click();
    const configs = page.getByRole("dialog", { name: "Configs for careful" });
    const field = (name) => configs.getByLabel(new RegExp(`^${name.replaceAll(".", "\\.")}`));
    const shows = (name, value) => page.waitForFunction(([name, value]) => {
      const row = [...document.querySelectorAll(".configs li")].find((li) => li.querySelector("code").textContent === name);
      return row?.querySelector("input").value === value;
    }, [name, value]);
    await shows("linger.ms", "40");
    await shows("acks", "1");
    // A new value is validated as you type. Changing a setting, or what the producer sends, restarts the producer.
    await field("delivery.timeout.ms").fill("1");
    await configs.getByRole("alert").getByText("delivery.timeout.ms should be equal to or larger than").waitFor();
    assert.ok(await field("linger.ms").isDisabled(), "typing here would discard the invalid value");
    await field("delivery.timeout.ms").fill("");
    await field("linger.ms").fill("70");
    await configs.getByText("Click Set to apply linger.ms").waitFor();
    assert.ok(await field("--rate").isDisabled(), "typing here would discard the other value");
    await field("linger.ms").press("Enter");
    await shows("linger.ms", "70");
    await field("--rate").fill("9/s");
    await field("--rate").press("Enter");
    await shows("--rate", "9/s");
    await shows("linger.ms", "70");
    await page.keyboard.press("Escape");
    await advance(page, 2);
    await page.locator(".insp").getByText("restart producer careful --rate 9/s").waitFor();
    // Each change is a command, so it can be undone.
    await page.keyboard.press("Control+z");
    await page.keyboard.press("Control+z");
    await page.locator(".undo[title*='producer careful']:not([title*=restart])").waitFor();
    await until(page, (s) => s.scene.producers.some((p) => p.name === "careful"));
    await page.getByRole("button", { name: "Configure careful" }).click();
    await shows("linger.ms", "40");
    await shows("--rate", "2/s");
  }, wide));

async function configureCheckoutOnPhone(page) {
  await pausedAfter(page, 1);
  await openTab(page, "Inspect", "Cluster");
  await page.locator(".panel").getByRole("button", { name: "checkout" }).click();
  await page.getByRole("button", { name: "Configure checkout" }).click();
  await page.setViewportSize({ width: 390, height: 664 });
}

test("a config's description shows names as code, without backticks", () =>
  withPage(async (page) => {
    await pausedAfter(page, 1);
    await openTab(page, "Inspect", "Cluster");
    await page.locator(".panel").getByRole("button", { name: "Broker 2" }).click();
    await page.getByRole("button", { name: "Configure broker 2" }).click();
    assert.equal(await page.locator(".configs small code").first().evaluate((it) => getComputedStyle(it).display), "inline");
    assert.doesNotMatch(await page.locator(".configs").innerText(), /`/);
  }, wide));

test("on a phone, the hint about an unapplied value doesn't cover the list of configs", () =>
  withPage(async (page) => {
    await configureCheckoutOnPhone(page);
    const field = page.getByLabel(/^max\.in\.flight\.requests\.per\.connection/);
    await field.click();
    const list = page.locator(".dialog .body");
    const before = await list.boundingBox();
    await field.fill("1");
    await page.getByText("Click Set to apply max.in.flight").waitFor();
    assert.deepEqual(await list.boundingBox(), before);
  }, wide));

test("typing in the lowest visible config keeps its field in view", () =>
  withPage(async (page) => {
    await configureCheckoutOnPhone(page);
    const field = page.getByLabel(/^linger\.ms/);
    await field.fill("70");
    await page.getByText("Click Set to apply linger.ms").waitFor();
    const box = await field.boundingBox();
    const list = await page.locator(".dialog .body").boundingBox();
    assert.ok(box.y + box.height <= list.y + list.height, "the field is cut off");
  }, wide));

test("per-broker and cluster-wide configs can be set and reset", () =>
  withPage(async (page) => {
    await pausedAfter(page, 1);
    await openTab(page, "Inspect", "Cluster");
    await page.locator(".panel").getByRole("button", { name: "Broker 2" }).click();
    await page.getByRole("button", { name: "Configure all brokers" }).click();
    const all = page.getByRole("dialog", { name: "Configs for all brokers" });
    await all.getByRole("searchbox").fill("message.max");
    const field = all.getByLabel(/^message\.max\.bytes/);
    await field.fill("-1");
    await all.getByRole("alert").waitFor();
    await field.fill("2000000");
    await field.press("Enter");
    await advance(page, 2);
    await all.locator("li.set", { hasText: "message.max.bytes" }).waitFor();
    await page.keyboard.press("Escape");
    await page.getByRole("button", { name: "Configure broker 2" }).click();
    const one = page.getByRole("dialog", { name: "Configs for broker 2" });
    await one.getByRole("searchbox").fill("message.max");
    await one.getByText("2000000 in the cluster-wide default").waitFor();
    await one.getByRole("searchbox").fill("broker.session.timeout");
    assert.ok(await one.getByLabel(/^broker\.session\.timeout\.ms/).evaluate((input) => input.readOnly));
    await page.keyboard.press("Escape");
    await page.getByRole("button", { name: "Configure all brokers" }).click();
    await all.locator("li.set", { hasText: "message.max.bytes" }).getByRole("button", { name: "Reset" }).click();
    await advance(page, 2);
    await page.waitForFunction(() => ![...document.querySelectorAll(".configs li.set")].some((row) => row.textContent.includes("message.max.bytes")));
  }, wide));

test("a record can be inspected and traced back to its producer", () =>
  withPage(async (page) => {
    await pausedAfter(page, 3);
    await openTab(page, "Inspect", "Records");
    await page.locator(".browser tbody th button").nth(6).click();
    await page.getByRole("heading", { name: /orders-\d at \d+/ }).waitFor();
    const inspector = page.locator(".insp");
    await inspector.getByText("committed: the high watermark is").waitFor();
    await inspector.locator("table", { hasText: "Broker 3" }).waitFor();
    await inspector.locator(".why li", { hasText: "sends Produce to" }).first().waitFor();
    const { time } = await state(page);
    await inspector.locator(".why li", { hasText: "sends Produce to" }).first().getByRole("button").click();
    await page.getByRole("heading", { name: "Produce request" }).waitFor();
    await until(page, `(s) => s.time < ${time}`);
  }, wide));

test("a topic can get another partition and be deleted", () =>
  withPage(async (page) => {
    await pausedAfter(page, 1);
    // Use an idle topic, because clients would auto-create a deleted topic again.
    const made = command(page, "kafka-topics.sh --create --topic quiet --partitions 1 --replication-factor 3");
    await advance(page, 3);
    await made;
    await openTab(page, "Inspect", "Cluster");
    await page.locator(".panel").getByRole("button", { name: "quiet-0" }).click();
    await page.getByRole("button", { name: "Add a partition to quiet" }).click();
    await advance(page, 3);
    await until(page, (s) => s.scene.partitions.filter((p) => p.name.startsWith("quiet-")).length === 2);
    await page.getByRole("button", { name: "Delete topic quiet" }).click();
    await advance(page, 3);
    await until(page, (s) => !s.scene.topics.includes("quiet"));
  }, wide));

/** Starts a new cluster the way a first-time visitor would. */
async function begin(page, name) {
  await useTool(page, "Clusters");
  await page.getByRole("dialog", { name: "New cluster" }).getByRole("button", { name }).click();
}

test("a cluster can be built from scratch and deliver a custom record", () =>
  withPage(async (page) => {
    await pausedAfter(page, 1);
    await begin(page, /^Empty/);
    await until(page, (s) => s.scene.controllers.length === 1 && s.scene.brokers.length === 0);
    await page.keyboard.press("t");
    await page.getByText("There are no brokers yet. Add one first.").waitFor();
    await page.keyboard.press("b");
    await advance(page, 5);
    await page.keyboard.press("p");
    await page.getByText("Producer: there’s no topic yet. Add one first.").waitFor();
    await page.keyboard.press("t");
    await advance(page, 5);
    await until(page, (s) => s.scene.topics.includes("topic-1"));
    await openTab(page, "Inspect", "Records");
    await page.getByRole("button", { name: "Add one" }).click();
    await page.keyboard.press("c");
    await advance(page, 2);
    await page.getByLabel("key", { exact: true }).fill("alice");
    await page.getByLabel("value", { exact: true }).fill("Hello, Kafka");
    await page.getByRole("button", { name: /^Send to topic-1/ }).click();
    await advance(page, 3);
    await until(page, (s) => s.scene.consumers[0].delivered === 1);
    await page.locator(".browser tbody tr", { hasText: "Hello, Kafka" }).waitFor();
  }, wide));

test("undo reverts starting a new cluster", () =>
  withPage(async (page) => {
    const { seed } = await pausedAfter(page, 1);
    const undo = page.getByRole("button", { name: "Undo the last command" });
    assert.ok(await undo.isDisabled(), "there is nothing to undo");
    await begin(page, /^One broker/);
    await until(page, (s) => s.scene.brokers.length === 1);
    await undo.click();
    await until(page, `(s) => s.scene.brokers.length === 3 && s.seed === "${seed}"`);
    // Undo also restores the user's own changes.
    await page.keyboard.press("p");
    await until(page, (s) => s.scene.producers.length === 3);
    await begin(page, /^One broker/);
    await until(page, (s) => s.scene.brokers.length === 1);
    await page.keyboard.press("Control+z");
    await until(page, (s) => s.scene.producers.length === 3);
  }, wide));

test("a config that is set in the past starts a branch", () =>
  withPage(async (page) => {
    const { time } = await pausedAfter(page, 2);
    await page.keyboard.press("Shift+ArrowLeft");
    await until(page, `(s) => s.time < ${time}`);
    await openTab(page, "Inspect", "Selection");
    await page.getByRole("button", { name: "Configure topic orders" }).click();
    const configs = page.getByRole("dialog", { name: "Configs for orders" });
    await configs.getByLabel(/^min\.insync\.replicas/).fill("1");
    await page.keyboard.press("Enter");
    await until(page, (s) => s.branch === "what if");
    await advance(page, 2);
    await configs.locator("li.set", { hasText: "min.insync.replicas" }).waitFor();
  }, wide));
