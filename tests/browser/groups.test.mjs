// Tests consumer groups on the stage: how they're drawn, every way to select them, and how a rebalance looks.

import assert from "node:assert/strict";
import { test } from "node:test";
import { fullTier, withPage } from "./harness.mjs";
import { opened, openTab, paused, pausedAfter, pointOf, select, shown, state, until } from "./terrarium.mjs";

const wide = { viewport: { width: 1440, height: 900 } };
const billing = (it) => it.scene.groups.find((group) => group.name === "billing");

test("the first session shows an active group", () =>
  withPage(async (page) => {
    const it = await pausedAfter(page, 6);
    const group = billing(it);
    assert.equal(group.state, "Stable");
    assert.deepEqual(group.members, ["bill-1", "bill-2"]);
    const owned = it.scene.consumers.filter((consumer) => consumer.group === "billing").flatMap((consumer) => consumer.assigned);
    assert.deepEqual(owned.sort(), ["orders-0", "orders-1", "orders-2"]);
    assert.equal(group.committed.length, 3);
    const told = `group billing, stable, generation 1, 2 members, lag ${group.lag}, coordinator broker ${group.coordinator}`;
    await page.locator("[role=option]", { hasText: new RegExp(`^${told}$`) }).waitFor({ state: "attached", timeout: 5_000 });
    assert.equal(await page.locator("[role=option]", { hasText: /^consumer bill-1, in group billing, owns orders-0/ }).count(), 1);
  }, wide));

test("a new member triggers a rebalance, which appears on the timeline", () =>
  withPage(async (page) => {
    const before = await pausedAfter(page, 2);
    await openTab(page, "Charts", "Charts");
    await page.evaluate(() => window.terrarium.command("consumer bill-3 --topic orders --group billing"));
    const states = new Set();
    for (let n = 0; n < 40; n += 1) {
      await page.evaluate(() => window.terrarium.advance(0.2));
      states.add(billing(await state(page)).state);
    }
    assert.ok(states.has("PreparingRebalance"), [...states].join());
    await shown(page);
    const after = await state(page);
    assert.equal(billing(after).members.length, 3);
    assert.ok(billing(after).generation > billing(before).generation);
    assert.ok(after.scene.consumers.filter((c) => c.group === "billing").every((c) => c.assigned.length === 1));
    assert.ok((await page.locator(".knot.rebalance").count()) > 0 || after.marks > before.marks);
  }, wide));

test("a group is selected by mouse and by keyboard", () =>
  withPage(async (page) => {
    await pausedAfter(page, 6);
    await openTab(page, "Inspect", "Selection");
    const heading = page.getByRole("heading", { name: "Group billing" });
    await select(page, "at-group-billing");
    await heading.waitFor();
    await select(page, "at-broker-1");
    const { x, y } = await pointOf(page, "at-group-billing");
    await select(page, "at-broker-1");
    await heading.waitFor({ state: "detached" });
    await page.mouse.click(x, y);
    await heading.waitFor();
  }, wide));

fullTier("on a phone, a tap on a group's frame selects it", () =>
  withPage(async (page) => {
    await pausedAfter(page, 6);
    const { x, y } = await pointOf(page, "at-group-billing");
    await select(page, "at-broker-1");
    await page.touchscreen.tap(x, y);
    await page.locator("[role=option][aria-selected=true]", { hasText: /^group billing/ }).waitFor({ state: "attached" });
  }, { viewport: { width: 390, height: 844 }, isMobile: true, hasTouch: true }));

test("a group's state is unknown while its coordinator is down, and its offsets are restored", () =>
  withPage(async (page) => {
    const before = await pausedAfter(page, 6);
    const { coordinator, committed } = billing(before);
    await page.evaluate((id) => window.terrarium.command(`crash broker ${id}`), coordinator);
    await page.evaluate(() => window.terrarium.advance(0.5));
    assert.equal(billing(await state(page)).state, "Unknown");
    await page.evaluate(() => window.terrarium.advance(25));
    const after = billing(await state(page));
    assert.notEqual(after.coordinator, coordinator);
    for (const { partition, offset } of committed) {
      const now = after.committed.find((entry) => entry.partition === partition);
      assert.ok(now && now.offset >= offset, `${partition} at ${offset}`);
    }
    await opened(page);
    await paused(page);
    await until(page, (it) => it.scene.laws.every((law) => law.holds));
  }, wide));

test("the timeline shows each member's assignments and the playback speed", () =>
  withPage(async (page) => {
    await opened(page);
    await openTab(page, "Charts", "Charts");
    assert.equal(await page.locator(".tempo i").count(), 0, "nothing has been watched yet");
    await page.evaluate(() => (window.terrarium.speed(16), window.terrarium.play()));
    await page.waitForFunction(() => document.querySelectorAll(".tempo i").length > 0);
    await paused(page);
    const lanes = await page.locator(".lane .lab").allTextContents();
    assert.ok(lanes.some((lane) => lane.includes("bill-1")) && lanes.some((lane) => lane.includes("bill-2")), lanes.join());
    assert.ok((await page.locator(".spell .part").count()) >= 3);
  }, { ...wide, reducedMotion: "reduce" }));

test("a custom script starts a session, and an invalid one shows an error and changes nothing", () =>
  withPage(async (page) => {
    const { seed } = await opened(page);
    await page.evaluate(() => window.terrarium.restart("cluster --brokers two"));
    await page.getByText(/The scenario stopped at line 1/).waitFor();
    assert.equal((await state(page)).seed, seed);
    await page.evaluate(() => window.terrarium.restart("cluster --brokers 2 --controllers 1\nrun 1s", 5));
    await until(page, (it) => it.scene.brokers.length === 2 && it.seed === "5");
    await page.getByText(/The scenario stopped at line 1/).waitFor({ state: "detached" });
  }, wide));
