// Tests sharing the current view as a link or a file.

import assert from "node:assert/strict";
import { test } from "node:test";
import { fullTier, withPage } from "./harness.mjs";
import { begun, opened, paused, pausedAfter, state, useTool, workerWith } from "./terrarium.mjs";

const SCRIPT = "> # Two orders\ncluster --brokers 1 --controllers 1\nkafka-topics.sh --create --topic orders\nproducer shop --topic orders --rate 5/s\nrun 5s";

/** Opens the Share dialog and returns its link. */
async function shared(page) {
  await page.keyboard.press("u");
  return page.getByRole("dialog", { name: "Share" }).getByLabel("Link", { exact: true }).inputValue();
}

/** Runs in a worker. Between `hold()` and `release()`, requests wait as if the worker were busy. */
function canHoldRequests() {
  let held;
  self.hold = () => (held = []);
  self.release = () => {
    const waiting = held;
    held = undefined;
    for (const data of waiting) dispatchEvent(new MessageEvent("message", { data }));
  };
  addEventListener("message", (event) => {
    if (held?.push(event.data)) event.stopImmediatePropagation();
  });
}

test("there is nothing to copy until the link is ready", () =>
  withPage(async (page) => {
    await workerWith(page, `(${canHoldRequests})()`);
    await page.reload();
    await opened(page);
    await paused(page);
    const inWorkers = (work) => Promise.all(page.workers().map((worker) => worker.evaluate(work)));
    await inWorkers(() => self.hold());
    await page.keyboard.press("u");
    const dialog = page.getByRole("dialog", { name: "Share" });
    await dialog.getByText("Creating the link…").waitFor();
    assert.equal(await dialog.getByRole("textbox").count(), 0);
    assert.ok(await dialog.getByRole("button", { name: "Copy link" }).isDisabled());
    await inWorkers(() => self.release());
    assert.match(await dialog.getByRole("textbox").inputValue(), /#session=./);
    assert.ok(await dialog.getByRole("button", { name: "Copy link" }).isEnabled());
  }));

test("a link opens the same session at the same moment, in the past too", () =>
  withPage(
    async (page) => {
      await begun(page, SCRIPT);
      await page.evaluate(() => window.terrarium.command("crash broker 1"));
      await page.evaluate(() => window.terrarium.advance(5));
      const end = await state(page);
      await page.evaluate((at) => window.terrarium.seek(at), end.time - 8);
      const before = await state(page);
      const link = await shared(page);
      await page.getByText(`It opens “Two orders” at ${before.time.toFixed(1)} s, paused`).waitFor();
      await page.getByRole("button", { name: "Copy link" }).click();
      await page.getByRole("button", { name: "Copied" }).waitFor();
      assert.equal(await page.evaluate(() => navigator.clipboard.readText()), link);

      const other = await (await page.context().browser().newContext()).newPage();
      await other.goto(link);
      await other.getByRole("button", { name: "Two orders" }).waitFor();
      await other.waitForFunction(() => !location.hash);
      const there = await state(other);
      assert.deepEqual([there.time, there.steps, there.traceHash], [before.time, before.steps, before.traceHash]);
      await other.waitForTimeout(600);
      assert.equal((await state(other)).time, before.time, "the session stays paused");
      await other.evaluate((at) => window.terrarium.seek(at), end.time);
      assert.equal((await state(other)).traceHash, end.traceHash, "the link includes the later history");
      await other.evaluate((at) => window.terrarium.seek(at), before.time);
      await other.evaluate(() => window.terrarium.save());
      await other.reload();
      assert.equal((await opened(other)).time, before.time, "a reload comes back to the moment");
    },
    { permissions: ["clipboard-read", "clipboard-write"] },
  ));

/** Runs in a worker. Its messages reach the page 100 ms apart, as if the page were busy. */
function sendSlowly() {
  const post = self.postMessage.bind(self);
  let queue = Promise.resolve();
  self.postMessage = (...parts) => {
    queue = queue.then(() => new Promise((done) => setTimeout(done, 100))).then(() => post(...parts));
  };
}

// A new visitor gets the first scenario until the link has opened. That scenario starts later than this session ends.
fullTier("playback of the session that a link replaces doesn't advance the link's session", () =>
  withPage(async (page) => {
    const before = await begun(page, SCRIPT);
    const link = await shared(page);
    const other = await (await page.context().browser().newContext()).newPage();
    await workerWith(other, `(${sendSlowly})()`);
    await other.goto(link);
    await other.waitForFunction(() => !location.hash);
    // The worker responds to every earlier request first.
    await other.evaluate(() => window.terrarium.save());
    assert.equal((await state(other)).time, before.time);
  }));

test("pasting a link into the open page keeps the previous session", () =>
  withPage(async (page) => {
    await begun(page, SCRIPT);
    const link = await shared(page);
    await page.keyboard.press("Escape");
    await begun(page, SCRIPT.replace("Two orders", "My own"));
    await page.evaluate(() => window.terrarium.command("crash broker 1"));
    await page.evaluate((link) => (location.href = link), link);
    await page.getByRole("button", { name: "Two orders" }).waitFor();
    await page.waitForFunction(() => !location.hash);
    await page.keyboard.press("s");
    await page.getByRole("button", { name: "Open My own" }).click();
    await page.getByRole("button", { name: "My own" }).waitFor();
  }));

test("an invalid link shows an error, and the session continues", () =>
  withPage(async (page) => {
    const before = await pausedAfter(page, 1);
    const link = await shared(page);
    await page.keyboard.press("Escape");
    // Closing a dialog goes back in the history, which would cancel a navigation that starts right now.
    await page.waitForURL((url) => !url.searchParams.has("dialog"));
    await page.evaluate((link) => (location.href = link), link.slice(0, -40));
    await page.getByText("this link is incomplete or damaged. Make sure you copied all of it").waitFor();
    await page.waitForFunction(() => !location.hash);
    await page.evaluate((link) => (location.href = link), link.replace("#session=1", "#session=2"));
    await page.getByText("a newer version of Kafka Terrarium made this link").waitFor();
    assert.equal((await state(page)).traceHash, before.traceHash);
  }));

test("a session that is too long for a link is saved as a file", () =>
  withPage(async (page) => {
    // Random text doesn't compress.
    let noise = "";
    for (let n = 0; n < 12_000; n += 1) noise += String.fromCharCode(97 + ((Math.imul(n ^ (n >>> 3), 2654435761) >>> 13) % 26));
    await begun(page, `> # Long\ncluster --brokers 1 --controllers 1\n# ${noise}\nrun 1s`);
    await page.keyboard.press("u");
    await page.getByText("This session is too long for a link").waitFor();
    const download = page.waitForEvent("download");
    await page.getByRole("button", { name: "Save as a file" }).click();
    assert.equal((await download).suggestedFilename(), "kafka-terrarium-Long.save");
  }));

test("a scenario is chosen by its thumbnail and starts just before the action", () =>
  withPage(async (page) => {
    await opened(page);
    await useTool(page, "Clusters");
    const dialog = page.getByRole("dialog", { name: "New cluster" });
    await dialog.locator(".thumbnail svg").nth(16).waitFor();
    // The scenario plays as soon as it opens, so read its state in the page at that moment.
    await page.evaluate(() => void window.terrarium.on("opened", () => (window.firstState = window.terrarium.state())));
    await dialog.getByRole("button", { name: /The wrong replica comes back first/ }).click();
    await page.getByRole("button", { name: "The wrong replica comes back first" }).waitFor();
    const { time, scene } = await page.evaluate(() => window.firstState);
    await page.waitForFunction((start) => window.terrarium.state().end > start, time);
    const { end } = await state(page);
    assert.ok(time > 3 && time < 6 && end > 40, `it begins at ${time} s of ${end}`);
    assert.deepEqual(scene.brokers.map((broker) => broker.process), ["running", "running", "running"], "and nothing has happened yet");
  }));

test("a URL can point to a specific time", () =>
  withPage(async (page) => {
    await pausedAfter(page, 4);
    const { time } = await state(page);
    await page.evaluate(() => window.terrarium.save());
    await page.goto(`${page.url().split("?")[0]}?sandbox&t=${(time - 2).toFixed(3)}`);
    await opened(page);
    await page.waitForFunction((at) => Math.abs(window.terrarium.state().time - at) < 0.002, time - 2);
  }));

test("a link to a lesson opens it at its prediction", () =>
  withPage(
    async (page) => {
      await page.getByRole("radio").first().waitFor();
      await page.getByRole("button", { name: "Share" }).click();
      await page.getByText("It opens this lesson at the prediction.").waitFor();
      assert.match(await page.getByLabel("Link", { exact: true }).inputValue(), /\?lesson=1\.1&step=bet$/);
    },
    { path: "?lesson=1.1&step=why" },
  ));
