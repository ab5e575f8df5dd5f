// Tests breaking and repairing a replicated cluster with keys, cards, menus, and clicks. Each fault is a script
// command.

import assert from "node:assert/strict";
import { test } from "node:test";
import { withPage } from "./harness.mjs";
import { openTab, paused, pausedAfter, pointOf, select, showAllActions, state, until } from "./terrarium.mjs";

const wide = { viewport: { width: 1440, height: 900 } };

/** Returns the partitions of all non-internal topics. */
const own = (it) => it.scene.partitions.filter((p) => !p.name.startsWith("__"));
const broker = (it, id) => it.scene.brokers.find((b) => b.id === id);

/** Checks that the terminal shows `line`, then returns to the selection's details. */
async function typed(page, line) {
  await openTab(page, "Terminal");
  await page.locator(".term li", { hasText: line }).first().waitFor();
  await openTab(page, "Inspect", "Selection");
}

test("after a leader crash, another broker is elected, and the old leader returns and catches up", () =>
  withPage(async (page) => {
    const before = await pausedAfter(page, 2);
    assert.deepEqual(
      [before.scene.brokers.length, before.scene.controllers.length, own(before).length],
      [3, 3, 3],
    );
    const led = own(before).find((p) => p.leader === 2);
    assert.ok(led, "broker 2 leads one of three partitions");
    await select(page, "at-broker-2");
    await page.keyboard.press("x");
    await until(page, (s) => s.scene.brokers.find((b) => b.id === 2).process === "down");
    await typed(page, "crash broker 2");
    await page.evaluate(() => window.terrarium.advance(15));
    const after = await state(page);
    const partition = after.scene.partitions.find((p) => p.name === led.name);
    assert.ok(partition.leader && partition.leader !== 2 && partition.leaderEpoch > led.leaderEpoch, JSON.stringify(partition));
    assert.equal(broker(after, 2).fenced, true);
    assert.ok(!partition.isr.includes(2));
    await page.getByRole("heading", { name: "Broker 2" }).waitFor();
    await page.keyboard.press("r");
    await typed(page, "start broker 2");
    await until(page, (s) => s.scene.brokers.find((b) => b.id === 2).process === "running");
    await page.evaluate(() => window.terrarium.advance(25));
    const healed = await state(page);
    assert.ok(healed.scene.partitions.every((p) => p.isr.length === 3), JSON.stringify(healed.scene.partitions));
    assert.ok(healed.scene.laws.every((law) => law.holds));
  }, wide));

test("the active controller dies and another takes over", () =>
  withPage(async (page) => {
    const before = await pausedAfter(page, 1);
    const active = before.scene.controllers.find((c) => c.active);
    await page.evaluate((id) => window.terrarium.command(`crash controller ${id}`), active.id);
    await page.evaluate(() => window.terrarium.advance(10));
    const next = (await state(page)).scene.controllers.find((c) => c.active);
    assert.ok(next && next.id !== active.id && next.epoch > active.epoch, JSON.stringify(next));
  }, wide));

test("a link can be cut with a key and two clicks, and healed with the same key", () =>
  withPage(async (page) => {
    await pausedAfter(page, 1);
    const [one, three] = [await pointOf(page, "at-broker-1"), await pointOf(page, "at-broker-3")];
    await page.mouse.click(one.x, one.y);
    await page.getByRole("heading", { name: "Broker 1" }).waitFor();
    await page.keyboard.press("k");
    await page.getByText("choose the other end of the link from broker 1").waitFor();
    await page.mouse.click(three.x, three.y);
    await typed(page, "cut broker 1 broker 3");
    await page.getByRole("heading", { name: "broker 1 to broker 3" }).waitFor();
    // A follower leaves the ISR after `replica.lag.time.max.ms`. The leader checks at half that interval, so it takes
    // up to 45 s.
    await page.evaluate(() => window.terrarium.advance(50));
    const between = own(await state(page)).filter((p) => p.leader !== 2);
    assert.ok(between.length > 0 && between.every((p) => p.isr.length === 2 && p.isr.includes(2)), JSON.stringify(between));
    await page.keyboard.press("k");
    await typed(page, "heal broker 1 broker 3");
    await page.evaluate(() => window.terrarium.advance(30));
    assert.ok((await state(page)).scene.partitions.every((p) => p.isr.length === 3));
  }, wide));

test("a broker's menu opens by right-click or keyboard, and explains unavailable actions", () =>
  withPage(async (page) => {
    await pausedAfter(page, 1);
    const one = await pointOf(page, "at-broker-1");
    await page.mouse.click(one.x, one.y, { button: "right" });
    const menu = await showAllActions(page);
    await page.getByRole("menuitem", { name: "Pause it" }).click();
    await typed(page, "pause broker 1");
    await until(page, (s) => s.scene.brokers.find((b) => b.id === 1).process === "paused");
    await page.locator("canvas[role=listbox]").focus();
    await page.keyboard.press("Enter");
    await page.locator(".quick:focus").getByRole("button", { name: "More" }).press("Enter");
    await menu.waitFor();
    await page.waitForFunction(() => document.activeElement?.getAttribute("role") === "menuitem");
    await page.keyboard.press("Escape");
    await menu.waitFor({ state: "detached" });
    await page.keyboard.press("r");
    await page.getByText("broker 1 can’t restart. If it’s paused, resume it first.").waitFor();
    await page.keyboard.press("z");
    await typed(page, "resume broker 1");
    await page.keyboard.press("r");
    await typed(page, "restart broker 1");
  }, wide));

test("a phone shows the cluster and a broker's actions", () =>
  withPage(
    async (page) => {
      await pausedAfter(page, 2);
      const canvas = await page.locator("canvas[role=listbox]").boundingBox();
      assert.ok(canvas.height > 330, JSON.stringify(canvas));
      const { x, y } = await pointOf(page, "at-broker-1");
      await page.touchscreen.tap(x, y);
      await page.getByRole("button", { name: "More", exact: true }).tap();
      await page.getByRole("menuitem", { name: "Crash broker 1" }).tap();
      await until(page, (s) => s.scene.brokers.some((b) => b.process === "down"));
    },
    { viewport: { width: 390, height: 844 }, hasTouch: true, isMobile: true, deviceScaleFactor: 2 },
  ));

test("the state doesn't change while paused", () =>
  withPage(async (page) => {
    await pausedAfter(page, 1);
    const before = await paused(page);
    await page.waitForTimeout(500);
    assert.deepEqual(await state(page), before);
  }));
