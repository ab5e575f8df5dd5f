// Tests branches: comparing a what-if, restoring the tree after a reload, and showing the cluster in which a wrong
// prediction would be right.

import assert from "node:assert/strict";
import { test } from "node:test";
import { becomes, withPage } from "./harness.mjs";
import { opened, openEpisodeList, openTab, pausedAfter, skipRun, state, until, useClock } from "./terrarium.mjs";

const wide = { viewport: { width: 1440, height: 900 } };
const press = (page, name) => page.getByRole("button", { name }).click();

test("a what-if can be compared, shared, and undone", () =>
  withPage(async (page) => {
    await opened(page);
    await openEpisodeList(page);
    await press(page, "Try another change");
    await page.getByLabel("New value").fill("2");
    await press(page, "Run and compare");
    const sentence = { name: /^In this run, Kafka lost \d+ orders with min\.insync\.replicas=1 and none with min\.insync\.replicas=2\.$/ };
    await page.getByRole("heading", sentence).waitFor();
    const row = page.getByRole("button", { name: /Writes to orders-0 continue/ });
    await row.click();
    await becomes(() => page.getByRole("timer").textContent(), await row.locator("b").textContent());

    await press(page, "Share");
    const other = await page.context().newPage();
    await other.goto(await page.getByLabel("Link to this comparison").inputValue());
    await other.getByRole("heading", sentence).waitFor();
    await other.close();

    await press(page, "Continue in “what if”");
    await until(page, (s) => s.branch === "what if");
    await press(page, "Undo the last command");
    await until(page, (s) => s.branch === "main" && s.branches.length === 1);
  }, { ...wide, path: "?scenario=unclean-election" }));

test("branches and their names survive a reload", () =>
  withPage(async (page) => {
    const main = await pausedAfter(page, 2);
    await page.evaluate((at) => window.terrarium.seek(at), main.time - 1);
    await page.evaluate(() => window.terrarium.command("crash broker 2", true));
    await useClock(page, "Branches");
    await page.getByLabel("Name of what if").fill("crash");
    await page.keyboard.press("Enter");
    await until(page, (s) => s.branch === "crash");
    const { branches } = await state(page);
    await page.reload();
    assert.deepEqual((await opened(page)).branches, branches);
    await press(page, /^Close$/);
    await openTab(page, "Charts", "Charts");
    await page.evaluate(() => window.terrarium.save());
    // Block messages to the worker, so only the journal knows which branch is open.
    await page.evaluate(() => void (Worker.prototype.postMessage = () => {}));
    await press(page, /^Branch main/);
    await page.waitForFunction(() => Object.values(localStorage).some((it) => it.includes('{"Branch":0}')));
    await page.reload();
    assert.equal((await opened(page)).branch, "main");
    await page.evaluate(() => window.terrarium.seek(1e6));
    assert.equal((await state(page)).traceHash, main.traceHash);
  }, wide));

test("a wrong prediction leads to the cluster where it would be right", () =>
  withPage(async (page) => {
    await page.getByRole("radio", { name: /Less than 1 second/ }).click();
    await press(page, "Crash broker 1");
    await skipRun(page);
    await press(page, "See when you’d be right");
    await page.getByRole("heading", { name: "In this cluster, your prediction would be right." }).waitFor();
    await page.getByRole("region", { name: "your prediction" }).getByText("stop broker 1").waitFor();
    const label = page.locator(".one-lane > b", { hasText: "your prediction" });
    for (const viewport of [{ width: 390, height: 664 }, wide.viewport]) {
      await page.setViewportSize(viewport);
      await label.waitFor();
      const isWhole = await label.evaluate((it) => it.scrollWidth <= it.clientWidth && it.scrollHeight <= it.clientHeight + 1);
      assert.ok(isWhole, `the timeline's label is cut off at ${viewport.width} px`);
    }
    await page.keyboard.press("Escape");
    await page.getByRole("button", { name: "Next question" }).waitFor();
  }, { ...wide, path: "?lesson=6.1&step=bet" }));
