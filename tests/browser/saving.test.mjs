// Tests that a session survives a reload. If it can't be saved, the page must say so and lose nothing.

import assert from "node:assert/strict";
import { test } from "node:test";
import { withPage } from "./harness.mjs";
import { opened, openTab, paused, pausedAfter, state, workerWith } from "./terrarium.mjs";

test("a reload restores the same session", () =>
  withPage(async (page) => {
    await pausedAfter(page, 2);
    await page.evaluate(() => window.terrarium.command("producer late --topic orders --rate 3/s"));
    await page.evaluate(() => window.terrarium.advance(1));
    const before = await state(page);
    assert.equal(await page.evaluate(() => window.terrarium.save()), true);
    await page.getByText("Saved", { exact: true }).waitFor();
    await page.reload();
    const after = await opened(page);
    // The first session plays until it's paused. Screen time belongs to the visit, so it isn't saved with the session.
    assert.deepEqual(after, { ...before, played: 0 });
    assert.ok(after.scene.producers.some((p) => p.name === "late"));
    await openTab(page, "Events", "Event log");
    await page.locator(".log li").nth(10).waitFor();
    await page.evaluate(() => window.terrarium.advance(1));
    assert.ok((await state(page)).steps > before.steps);
  }));

test("a playing session is saved automatically", () =>
  withPage(async (page) => {
    await opened(page);
    await page.evaluate(() => window.terrarium.speed(16));
    await page.waitForTimeout(1_000);
    await page.getByText("Saved", { exact: true }).waitFor({ timeout: 10_000 });
    await page.waitForTimeout(4_000);
    const { seed, time } = await state(page);
    await page.reload();
    const after = await opened(page);
    assert.equal(after.seed, seed);
    assert.ok(after.time > 0 && after.time > time / 4, `${after.time} of ${time}`);
  }));

test("if the browser denies storage, the session works and the page says how long it will last", () =>
  withPage(async (page) => {
    await workerWith(page, "Object.defineProperty(self, 'indexedDB', { value: undefined })");
    await page.reload();
    await opened(page);
    await page.getByText("This browser is blocking storage, so you’ll lose this session when you close the tab.").waitFor();
    await page.getByText("Not saved").waitFor({ timeout: 10_000 });
    const before = await paused(page);
    await page.evaluate(() => window.terrarium.step());
    assert.equal((await state(page)).steps, before.steps + 1);
  }));

test("the page opens even if the browser won't store preferences", () =>
  withPage(async (page) => {
    await page.addInitScript(() =>
      Object.defineProperty(window, "localStorage", {
        get() {
          throw new DOMException("refused", "SecurityError");
        },
      }),
    );
    await page.reload();
    await opened(page);
    await page.evaluate(() => window.terrarium.speed(4));
    await page.getByRole("button", { name: "Dark theme" }).click();
    assert.equal((await state(page)).speed, 4);
  }));

/** Overwrites the saved session with `bytes`, or reads all saves. Runs in a page on the same origin. */
const saves = (page, bytes) =>
  page.evaluate(
    (bytes) =>
      new Promise((done, failed) => {
        const request = indexedDB.open("terrarium /");
        request.onerror = () => failed(request.error);
        request.onsuccess = () => {
          const database = request.result;
          const transaction = database.transaction("saves", bytes ? "readwrite" : "readonly");
          const store = transaction.objectStore("saves");
          const all = {};
          if (bytes) store.put(new Uint8Array(bytes), "session");
          else
            store.openCursor().onsuccess = ({ target: { result: cursor } }) => {
              if (!cursor) return;
              all[cursor.key] = [...cursor.value];
              cursor.continue();
            };
          transaction.oncomplete = () => {
            database.close();
            done(all);
          };
        };
      }),
    bytes,
  );

test("an unreadable save is set aside, reported, offered for download, and never overwritten", () =>
  withPage(async (page) => {
    const address = page.url();
    await opened(page);
    await page.evaluate(() => window.terrarium.save());
    // The browser requests a favicon when it opens an image as a page.
    await page.route("**/favicon.ico", (route) => route.fulfill({ status: 204 }));
    const damage = async (bytes) => {
      await page.goto(new URL("www/icon.svg", address).href);
      await saves(page, bytes);
      await page.goto(address);
      await opened(page);
    };
    await damage([1, 2, 3]);
    await page.getByText("It was set aside as “unreadable-1”").waitFor();
    const download = page.waitForEvent("download");
    await page.getByRole("button", { name: "Download it" }).click();
    assert.equal((await download).suggestedFilename(), "kafka-terrarium-unreadable-1.save");
    await page.evaluate(() => window.terrarium.save());
    await damage([4, 5]);
    await page.getByText("It was set aside as “unreadable-2”").waitFor();
    await page.evaluate(() => window.terrarium.save());
    const all = await saves(page);
    assert.deepEqual([all["unreadable-1"], all["unreadable-2"]], [[1, 2, 3], [4, 5]]);
    assert.ok(all.session.length > 20);
  }));

test("a second tab says that it's using a copy, and doesn't overwrite the first tab's save", () =>
  withPage(async (page) => {
    await pausedAfter(page, 1);
    await page.evaluate(() => window.terrarium.save());
    const second = await page.context().newPage();
    await second.goto(page.url());
    await opened(second);
    await second.getByText("Another tab has this session open.").waitFor();
    await second.evaluate(() => window.terrarium.advance(5));
    assert.equal(await second.evaluate(() => window.terrarium.save()), false);
    second.on("dialog", (dialog) => dialog.accept("A copy"));
    await second.keyboard.press("s");
    await second.getByText("It isn’t being saved. Save a copy or export it.").waitFor();
    await second.getByRole("button", { name: "Save a copy" }).click();
    await second.getByRole("button", { name: "Open A copy" }).click();
    await second.getByText("only the tab that’s saving this session can open another one").waitFor();
    await second.close();
    const before = await state(page);
    await page.reload();
    assert.equal((await opened(page)).traceHash, before.traceHash);
  }));

test("a worker that dies silently is detected, and a new one resumes from the last save", () =>
  withPage(async (page) => {
    await page.addInitScript(() => {
      const Real = window.Worker;
      window.Worker = class extends Real {
        constructor(...of) {
          super(...of);
          (window.workers ??= []).push(this);
        }
      };
    });
    await page.reload();
    await pausedAfter(page, 2);
    await page.evaluate(() => window.terrarium.save());
    const before = await state(page);
    await page.evaluate(() => window.workers.at(-1).terminate());
    const refused = page.evaluate(() => window.terrarium.command("status").then(String, (error) => error.message));
    await page.getByText("The simulator stopped responding. The session continues from its last save.").waitFor({ timeout: 30_000 });
    assert.match(await refused, /stopped responding/);
    await page.waitForFunction(() => window.workers.length === 2);
    assert.equal((await state(page)).traceHash, before.traceHash);
    // The new worker may not be listening yet, so this request has to be queued for it.
    await page.evaluate(() => window.terrarium.advance(1));
    assert.ok((await state(page)).steps > before.steps);
    assert.equal(await page.evaluate(() => window.terrarium.save()), true, "the lock is the new worker's");
    // If the worker stops with an error, the page shows the error message.
    await page.waitForTimeout(20_000);
    await page.evaluate(() => window.workers.at(-1).dispatchEvent(new ErrorEvent("error", { message: "planted" })));
    await page.getByText("The simulator crashed (planted)").waitFor();
    await page.waitForFunction(() => window.workers.length === 3);
    await page.waitForFunction(() => window.terrarium.state()?.steps > 0);
  }));

test("running out of storage is reported in the top bar and the session list", () =>
  withPage(
    async (page) => {
      await workerWith(page, 'IDBObjectStore.prototype.put = () => { throw new DOMException("full", "QuotaExceededError"); }');
      await page.reload();
      await pausedAfter(page, 1);
      assert.equal(await page.evaluate(() => window.terrarium.save()), false);
      await page.getByText("Saving failed: this browser’s storage is full.").waitFor();
      await page.getByText("Can’t save", { exact: true }).waitFor();
      page.on("dialog", (dialog) => dialog.accept("A copy"));
      await page.keyboard.press("s");
      const dialog = page.getByRole("dialog", { name: "Sessions" });
      await dialog.getByRole("button", { name: "Save a copy" }).click();
      await dialog.getByRole("alert").filter({ hasText: "storage is full" }).waitFor();
      const before = await state(page);
      await page.evaluate(() => window.terrarium.step());
      assert.equal((await state(page)).steps, before.steps + 1, "the world goes on");
    },
    { viewport: { width: 1440, height: 900 } },
  ));
