// Nothing carries over from one session, moment, or setting to the next. walk.test.mjs checks the same for the stage.

import assert from "node:assert/strict";
import { test } from "node:test";
import { becomes, withPage } from "./harness.mjs";
import { begun, opened, openTab, paused, state, until, useTool } from "./terrarium.mjs";

const still = { viewport: { width: 1440, height: 900 }, reducedMotion: "reduce" };
const button = (page, name) => page.getByRole("button", { name, exact: true });
const command = (page, line) => page.evaluate((it) => window.terrarium.command(it), line);

async function choose(page, title) {
  await useTool(page, "Clusters");
  await page.locator(".scenario", { hasText: title }).first().click();
  await page.locator(".session-name", { hasText: title }).waitFor();
}

test("after 4× and then 1×, a scenario plays at the default pace, also after a reload", () =>
  withPage(async (page) => {
    await opened(page);
    await page.locator(".tempo-button").click();
    for (const [key, speed] of [["ArrowRight", 4], ["ArrowLeft", 1]]) {
      await page.getByRole("slider", { name: "Speed" }).press(key);
      await until(page, `(it) => it.speed === ${speed}`);
    }
    await page.reload();
    await opened(page);
    await choose(page, "The leader dies");
    // With the speed fixed at 1×, the picture would take twenty minutes to reach the crash.
    await until(page, (it) => it.scene.brokers[0].process === "down" || it.played > 25);
    assert.equal((await state(page)).scene.brokers[0].process, "down");
  }, { viewport: still.viewport }));

test("after a seek, Metrics shows current values and leaves skipped time empty", () =>
  withPage(async (page) => {
    await begun(page, "cluster --brokers 3 --controllers 1\nkafka-topics.sh --create --topic t --replica-assignment 1:2:3\nrun 9s\ncrash broker 1\nrun 20s\n");
    await openTab(page, "Charts", "All metrics");
    const row = (name, of) => page.locator(".metrics tr", { hasText: name }).filter({ hasText: of });
    const now = (name, of) => row(name, of).locator("td.r").textContent();
    await page.evaluate(() => window.terrarium.seek(4).then(() => window.terrarium.advance(2)));
    await becomes(() => now("LeaderCount", "broker 1"), "1");
    await page.evaluate(() => window.terrarium.seek(25));
    await becomes(() => Promise.all([now("LeaderCount", "broker 1"), now("UnderReplicated", "broker 2")]), ["–", "1"]);
    await page.evaluate(() => window.terrarium.advance(2));
    const lines = async () => (await row("LeaderCount", "broker 2").locator("path").getAttribute("d")).match(/M/g).length;
    await becomes(lines, 2);
  }, still));

test("the selection, an armed tool, and the terminal's tools stay with their session", () =>
  withPage(async (page) => {
    await opened(page);
    const selected = () => page.locator(".glass [aria-selected=true]").getAttribute("id");
    const first = await selected();
    await page.locator(".session-name").click();
    page.once("dialog", (dialog) => dialog.accept("A copy"));
    await button(page, "Save a copy").click();
    await button(page, "Close").click();
    await page.locator("canvas[role=listbox]").press("ArrowRight");
    await becomes(async () => (await selected()) !== first, true);
    const producer = command(page, "kafka-console-producer.sh --topic orders").catch((error) => error.message);
    await page.locator("canvas[role=listbox]").press("k");
    await page.locator(".hint").waitFor();
    await page.locator(".session-name").click();
    await button(page, "Open A copy").click();
    assert.match(await producer, /another session was opened/);
    await becomes(selected, first);
    assert.equal(await page.locator(".hint").count(), 0);
    await openTab(page, "Terminal");
    await page.keyboard.type("show leo(orders-0)\n");
    await becomes(async () => (await page.locator(".term > li").allTextContents()).map((it) => /\$ show leo\(orders-0\)\d+$/.test(it)), [true]);
  }, still));

test("command() settles for a Kafka tool while playback is paused, and leaves it paused", () =>
  withPage(async (page) => {
    await opened(page);
    assert.match(await command(page, "kafka-topics.sh --list"), /^orders$/m);
    const both = await page.evaluate(() => Promise.all(["kafka-topics.sh --list", "status"].map((it) => window.terrarium.command(it))));
    assert.match(both[0], /^orders$/m);
    await assert.rejects(command(page, "kafka-topics.sh --create --topic orders"), /already exists/);
    assert.equal((await state(page)).playing, false);
  }, still));

test("advance() after command() still advances by exactly that much", () =>
  withPage(async (page) => {
    await opened(page);
    const before = await paused(page);
    await page.evaluate(() => Promise.all([window.terrarium.command("kafka-topics.sh --list"), window.terrarium.advance(3)]));
    const after = await state(page);
    assert.deepEqual([Math.round((after.time - before.time) * 1e3), after.playing], [3_000, false]);
    // If that's too short for the tool, time passes until it exits.
    const [listed] = await page.evaluate(() => Promise.all([window.terrarium.command("kafka-topics.sh --list"), window.terrarium.advance(0.001)]));
    assert.match(listed, /^orders$/m);
  }, still));
