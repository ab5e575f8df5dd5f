// Tests time travel: seeking restores any moment, acting in the past starts a branch, and commands can be undone.

import assert from "node:assert/strict";
import { test } from "node:test";
import { withPage } from "./harness.mjs";
import { openBranchMenu, opened, openTab, pausedAfter, shown, state, until } from "./terrarium.mjs";

const wide = { viewport: { width: 1440, height: 900 } };
const call = (page, name, ...given) => page.evaluate(([name, given]) => window.terrarium[name](...given), [name, given]);
const picture = ({ time, steps, events, traceHash, scene }) => ({ time, steps, events, traceHash, scene });

/** Crashes the leader of orders-0 and waits for a new one. Returns the states before and after. */
async function elected(page) {
  const before = await pausedAfter(page, 2);
  const { leader } = before.scene.partitions[0];
  // Seeking to a time includes the commands run at that time, so crash slightly later than `before`.
  await call(page, "advance", 0.01);
  await call(page, "command", `crash broker ${leader}`);
  await call(page, "advance", 12);
  const after = await state(page);
  assert.notEqual(after.scene.partitions[0].leader, leader);
  return { before, after, leader };
}

test("going back to before a leader crash and acting differently starts a branch", () =>
  withPage(async (page) => {
    const { before, after, leader } = await elected(page);
    assert.ok(after.marks > before.marks, "the crash and what followed are marked");
    await call(page, "seek", before.time);
    const back = await state(page);
    assert.deepEqual(picture(back).scene, picture(before).scene);
    assert.equal(back.end, after.time);
    await call(page, "seek", after.time);
    assert.deepEqual(picture(await state(page)), picture(after), "the same history follows");
    await call(page, "seek", before.time);
    const refused = await page.evaluate(() => window.terrarium.command("crash broker 3").catch((e) => e.message));
    assert.match(refused, /the past/);
    await page.locator("canvas[role=listbox]").focus();
    await page.keyboard.press("x");
    await until(page, (s) => s.branch === "what if");
    const menu = (await openBranchMenu(page)).filter({ hasText: "You’re in the branch “what if”. It split from main" });
    await menu.getByRole("button", { name: "Back to main" }).waitFor();
    await page.keyboard.press("Escape");
    await call(page, "undo");
    assert.equal((await state(page)).end, after.time, "nothing was replaced");
    const other = (leader % 3) + 1;
    await call(page, "command", `crash broker ${other}`, true);
    await call(page, "advance", 12);
    const { scene, end, time } = await state(page);
    assert.equal(end, time);
    const down = scene.brokers.filter((b) => b.process === "down").map((b) => b.id);
    assert.deepEqual(down, [other]);
    await call(page, "openBranch", "main");
    await call(page, "seek", after.time + 1);
    assert.deepEqual(picture(await state(page)), picture(after), "the first future is still there");
  }, wide));

test("a step back is undone by a step forward, and the arrow keys do both", () =>
  withPage(async (page) => {
    const there = await pausedAfter(page, 1);
    await call(page, "step");
    const stepped = await state(page);
    await page.keyboard.press("ArrowLeft");
    await until(page, `(s) => s.steps === ${there.steps}`);
    await page.keyboard.press("ArrowRight");
    await until(page, `(s) => s.steps === ${stepped.steps}`);
    assert.equal((await state(page)).traceHash, stepped.traceHash);
    for (let n = 0; n < 5; n += 1) await call(page, "stepBack");
    assert.equal((await state(page)).steps, stepped.steps - 5);
  }));

test("a command can be undone and redone from the keyboard", () =>
  withPage(async (page) => {
    await pausedAfter(page, 1);
    const before = await state(page);
    await call(page, "command", "crash broker 2");
    await call(page, "advance", 2);
    const after = await state(page);
    await page.getByRole("button", { name: "Undo the last command" }).waitFor();
    await page.keyboard.press("Control+z");
    await until(page, `(s) => s.steps === ${before.steps}`);
    const undone = await state(page);
    assert.deepEqual([undone.end, undone.scene.brokers[1].process], [undone.time, "running"]);
    await page.keyboard.press("Control+Shift+Z");
    await until(page, `(s) => s.steps === ${after.steps}`);
    assert.deepEqual(picture(await state(page)), picture(after));
  }));

test("timeline marks seek to their events, keys move the playhead, and lanes show the leaders", () =>
  withPage(async (page) => {
    const { after } = await elected(page);
    await openTab(page, "Charts", "Charts");
    await page.getByRole("button", { name: "Previous notable event" }).click();
    await until(page, `(s) => s.time < ${after.time}`);
    const crash = page.locator(".knot.octagon").last();
    await crash.click();
    await until(page, `(s) => s.time < ${after.time} - 5`);
    const moment = page.getByRole("slider", { name: "Moment" });
    const { time } = await state(page);
    await moment.focus();
    await page.keyboard.press("End");
    await until(page, `(s) => s.time > ${time}`);
    await shown(page);
    assert.ok((await page.locator(".span.gone").count()) > 0, "a lane shows that its leader was down");
    await page.getByRole("button", { name: "Next notable event" }).click();
    await page.waitForTimeout(500);
  }, wide));

test("reloading while viewing the past keeps the whole session", () =>
  withPage(async (page) => {
    const { before, after } = await elected(page);
    await call(page, "seek", before.time);
    assert.equal(await call(page, "save"), true);
    await page.reload();
    const loaded = await opened(page);
    assert.equal(loaded.marks, after.marks);
    assert.deepEqual(loaded.scene, before.scene, "the moment that was shown");
    await call(page, "seek", after.time);
    assert.equal((await state(page)).traceHash, after.traceHash);
  }));

test("pausing stops at the displayed time, even if the simulation has run ahead", () =>
  withPage(async (page) => {
    await opened(page);
    await call(page, "speed", 0.25);
    await call(page, "play");
    await page.waitForTimeout(700);
    const playing = await state(page);
    await call(page, "pause");
    await page.waitForTimeout(300);
    const { time, end } = await state(page);
    assert.equal(end, time, "what nobody saw has not happened");
    assert.ok(time - playing.time < 0.1, `${playing.time} to ${time}`);
  }));

test("a promise doesn't wait for a later pause, and openBranch waits for a session that's still opening", () =>
  withPage(async (page) => {
    await pausedAfter(page, 1);
    await page.evaluate(() => Promise.all([window.terrarium.advance(1), window.terrarium.play()]));
    assert.equal((await state(page)).playing, true);

    await call(page, "seek", (await state(page)).time - 0.5);
    await call(page, "command", "crash broker 1", true);
    const message = await page.evaluate(() => {
      window.terrarium.restart("cluster --brokers 1\nrun 1s");
      return window.terrarium.openBranch("what if").catch((error) => error.message);
    });
    assert.equal(message, "unknown branch `what if`");
  }));
