// Tests playing, pausing, and stepping, and what the page shows during each.

import assert from "node:assert/strict";
import { test } from "node:test";
import { fullTier, withPage } from "./harness.mjs";
import { opened, openTab, paused, pausedAfter, state, until, useClock, useTool, written } from "./terrarium.mjs";

test("a new session plays automatically: offsets advance, commits keep up, and guarantees hold", () =>
  withPage(async (page) => {
    const first = await opened(page);
    assert.equal(first.playing, true);
    await page.evaluate(() => window.terrarium.speed(16));
    await until(page, `(s) => s.time > ${first.time + 1}`);
    const later = await state(page);
    const delivered = ({ scene }) => scene.consumers.reduce((sum, c) => sum + c.delivered, 0);
    assert.ok(written(later) > written(first) + 5, `${written(first)} to ${written(later)} records`);
    assert.ok(delivered(later) > delivered(first) + 5, `${delivered(first)} to ${delivered(later)} delivered`);
    assert.ok(later.scene.laws.length > 0 && later.scene.laws.every((law) => law.holds));
    assert.match(await page.getByRole("timer").innerText(), /^\d+\.\d{2}\s*s$/);
    await openTab(page, "Events", "Event log");
    await page.locator(".log li").nth(10).waitFor();
  }));

/**
 * Runs a command at the default playback settings. Returns the simulated time and the screen time until `isOver` is
 * true.
 */
async function story(page, line, isOver) {
  const before = await opened(page);
  assert.deepEqual([before.playing, before.speed, before.autoTempo], [true, 1, true]);
  await page.evaluate((line) => window.terrarium.command(line), line(before));
  const over = `(${isOver})(window.terrarium.state(), ${JSON.stringify(before.scene)})`;
  await page.waitForFunction(over, undefined, { timeout: 120_000, polling: 30 });
  const after = await state(page);
  return { world: after.time - before.time, screen: after.played - before.played };
}

test("after a leader crash, the new leader appears within 12 seconds of playback", () =>
  withPage(async (page) => {
    const crash = ({ scene }) => `crash broker ${scene.partitions[0].leader}`;
    const isOver = ({ scene: { partitions: [now] } }, { partitions: [old] }) => now.leader !== null && now.leader !== old.leader;
    const { world, screen } = await story(page, crash, isOver);
    // The session times out nine seconds after the last heartbeat, which was up to two seconds before the crash.
    assert.ok(world > 6.9, `the controller waits for a heartbeat for nine seconds, and not ${world}`);
    assert.ok(screen < 12, `${screen} s on screen`);
  }));

fullTier("a gallery scenario reaches its crash and its new leader automatically", () =>
  withPage(
    async (page) => {
      await opened(page);
      const isOver = () => window.terrarium.state().scene.partitions.some((it) => it.leader === 2);
      await page.waitForFunction(isOver, undefined, { timeout: 120_000, polling: 30 });
      const { time, played } = await state(page);
      assert.ok(time > 15 && played < 20, `${time} s of the world, ${played} s on screen`);
    },
    { path: "?scenario=leader-crash" },
  ));

fullTier("after a consumer crash, another one gets its partitions within 12 seconds of playback", () =>
  withPage(async (page) => {
    const isOver = ({ scene }) => scene.consumers.some((c) => c.group === "billing" && c.assigned.length === 3);
    const { world, screen } = await story(page, () => "crash consumer bill-1", isOver);
    assert.ok(world > 40, `the group waits for a heartbeat for 45 seconds, and not ${world}`);
    assert.ok(screen < 12, `${screen} s on screen`);
  }));

test("the clock stops while paused, and a step is one event", () =>
  withPage(async (page) => {
    await opened(page);
    const before = await paused(page);
    await page.waitForTimeout(400);
    assert.deepEqual(await state(page), before);
    for (let n = 1; n <= 5; n += 1) {
      await page.evaluate(() => window.terrarium.step());
      assert.equal((await state(page)).steps, before.steps + n);
    }
    await useClock(page, "Every event");
    await page.getByRole("button", { name: "Step forward one event" }).click();
    await until(page, `(s) => s.steps === ${before.steps + 6}`);
    await page.getByRole("button", { name: "Play", exact: true }).click();
    await until(page, `(s) => s.playing && s.steps > ${before.steps + 6}`);
  }));

test("the same seed gives the same history, at any speed", async () => {
  const hash = (speed) => async (page) => {
    await opened(page);
    await page.evaluate((factor) => window.terrarium.speed(factor), speed);
    await page.waitForTimeout(500);
    const { time } = await paused(page);
    await page.evaluate((span) => window.terrarium.advance(span), 30 - time);
    return (await state(page)).traceHash;
  };
  const seen = [];
  for (const speed of [1, 64]) {
    await withPage(async (page) => seen.push(await hash(speed)(page)), { path: "?seed=11" });
  }
  assert.match(seen[0], /^[0-9a-f]{16}$/);
  assert.equal(seen[0], seen[1]);
});

test("script commands show their output or an error with its column, and the Add menu works", () =>
  withPage(async (page) => {
    await pausedAfter(page, 1);
    const list = page.evaluate(() => window.terrarium.command("kafka-topics.sh --list"));
    await page.evaluate(() => window.terrarium.advance(1));
    assert.match(await list, /^orders$/m);
    const refused = await page.evaluate(() => window.terrarium.command("producer p9 --topic").catch((e) => e.message));
    assert.match(refused, /^column \d+: /);
    await page.getByRole("alert").filter({ hasText: "column" }).waitFor();
    for (const name of ["Topic", "Producer", "Consumer"]) await useTool(page, "Add", name);
    await page.evaluate(() => window.terrarium.advance(2));
    await until(page, (s) => s.scene.topics.includes("topic-1") && s.scene.producers.length === 3 && s.scene.consumers.length === 4);
    await openTab(page, "Terminal");
    await page.getByText("kafka-topics.sh --create --topic topic-1").waitFor();
    await page.getByLabel("Command line").fill("show hw(orders-0)");
    await page.getByRole("button", { name: "Run" }).click();
    await page.locator(".term pre").filter({ hasText: /^\d+$/ }).waitFor();
  }));

test("with reduced motion, nothing plays automatically, and stepping shows everything", () =>
  withPage(
    async (page) => {
      const first = await opened(page);
      assert.equal(first.playing, false);
      await page.evaluate(() => window.terrarium.step());
      assert.equal((await state(page)).steps, first.steps + 1);
    },
    { reducedMotion: "reduce" },
  ));
