// Tests that "Saved" really means stored, despite full disks, closed tabs, closed connections, denied locks, and other
// tabs.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import { becomes, fullTier, withPage } from "./harness.mjs";
import { opened, openTab, paused, pausedAfter, state, workerWith } from "./terrarium.mjs";

const command = (page, line) => page.evaluate((line) => window.terrarium.command(line), line);
const save = (page) => page.evaluate(() => window.terrarium.save());
const producers = async (page) => (await state(page)).scene.producers.map((p) => p.name);

/** Exhausts the origin's storage quota, or restores it. */
async function quota(page, isFull) {
  const devtools = await page.context().newCDPSession(page);
  const origin = new URL(page.url()).origin;
  await devtools.send("Storage.overrideQuotaForOrigin", isFull ? { origin, quotaSize: 1 } : { origin });
  // Chromium only rechecks the quota 30 seconds after its last check.
  for (let tries = 0; isFull && tries < 50 && (await save(page)); tries += 1) await page.waitForTimeout(1_000);
}

/** Opens the Sessions dialog and returns it. */
async function sessions(page) {
  await page.keyboard.press("s");
  return page.getByRole("dialog", { name: "Sessions" });
}

test("a full disk is reported, the session continues, stored data survives, and saving is retried", () =>
  withPage(async (page) => {
    await pausedAfter(page, 1);
    await command(page, "producer early --topic orders --rate 3/s");
    assert.equal(await save(page), true);
    await quota(page, true);
    await command(page, "producer late --topic orders --rate 3/s");
    assert.equal(await save(page), false);
    await page.getByText("Saving failed: this browser’s storage is full.").waitFor();
    await page.getByText("Can’t save", { exact: true }).waitFor();
    const before = await state(page);
    await page.evaluate(() => window.terrarium.step());
    assert.equal((await state(page)).steps, before.steps + 1, "the world goes on");
    await page.reload();
    assert.equal((await opened(page)).traceHash, before.traceHash, "the history is the one that was seen");
    const names = await producers(page);
    assert.ok(names.includes("early") && names.includes("late"), `what was typed is there all the same: ${names}`);
    await page.getByText("Saving failed").waitFor();
    await quota(page, false);
    await page.getByText("Saving works again").waitFor({ timeout: 120_000 });
    await page.getByText("Saving failed").waitFor({ state: "detached" });
    assert.equal(await save(page), true);
  }, { ownProfile: true }));

fullTier("on a full disk, no session replaces another", () =>
  withPage(async (page) => {
    page.on("dialog", (dialog) => dialog.accept("A copy"));
    await pausedAfter(page, 1);
    await command(page, "producer mine --topic orders --rate 3/s");
    const dialog = await sessions(page);
    await dialog.getByRole("button", { name: "Save a copy" }).click();
    await dialog.getByText("1 session saved").waitFor();
    await command(page, "producer later --topic orders --rate 3/s");
    assert.equal(await save(page), true);
    await quota(page, true);
    await dialog.getByRole("button", { name: "Open A copy" }).click();
    await page.getByText("That session could not be opened: this browser’s storage is full").waitFor();
    assert.ok((await producers(page)).includes("later"));
    await page.evaluate(() => window.terrarium.restart());
    await page.waitForFunction(() => !window.terrarium.state()?.scene.producers.some((p) => p.name === "mine"));
    await page.reload();
    await opened(page);
    assert.ok((await producers(page)).includes("later"), "the new session is not stored: the one before is still there");
    await quota(page, false);
    await (await sessions(page)).getByRole("button", { name: "Open A copy" }).click();
    await page.waitForFunction(() => !window.terrarium.state()?.scene.producers.some((p) => p.name === "later"));
    await (await sessions(page)).getByText("1 session saved").waitFor();
  }, { ownProfile: true }));

for (const [how, leave] of [
  [
    "is loaded again",
    async (page) => {
      await page.reload();
      return page;
    },
  ],
  [
    "is closed",
    async (page) => {
      const [address, context] = [page.url(), page.context()];
      await page.close();
      const another = await context.newPage();
      await another.goto(address);
      return another;
    },
  ],
]) {
  (how === "is closed" ? test : fullTier)(`a command typed just before the tab ${how} is saved`, () =>
    withPage(async (page) => {
      await page.getByText("Saved", { exact: true }).waitFor();
      for (let n = 1; n <= 6; n += 1) {
        await opened(page);
        // Alternate between paused and playing.
        if (n % 2) await paused(page);
        else await page.evaluate(() => window.terrarium.play());
        await openTab(page, "Terminal");
        const prompt = page.getByRole("textbox").last();
        await prompt.fill(`producer last${n} --topic orders --rate 3/s`);
        await prompt.press("Enter");
        page = await leave(page);
        await opened(page);
        assert.ok((await producers(page)).includes(`last${n}`), `try ${n}: ${await producers(page)}`);
      }
      assert.equal((await producers(page)).filter((name) => name.startsWith("last")).length, 6);
    }));
}

test("an undo or a run command just before a reload is saved", () =>
  withPage(async (page) => {
    await pausedAfter(page, 1);
    await command(page, "producer wrong --topic orders --rate 3/s");
    await save(page);
    const leave = async (act) => {
      await page.evaluate(`void (${act})()`);
      await page.reload();
      await opened(page);
    };
    await leave(() => window.terrarium.undo());
    assert.ok(!(await producers(page)).includes("wrong"));
    const { time } = await state(page);
    await leave(() => window.terrarium.command("run 20s"));
    assert.ok((await state(page)).time >= time + 20 - 1e-6);
  }));

test("a database connection that the browser closes is reopened", () =>
  withPage(async (page) => {
    await workerWith(
      page,
      `const open = IDBFactory.prototype.open;
       IDBFactory.prototype.open = function (...of) {
         const request = open.apply(this, of);
         request.addEventListener("success", () => (self.connection = request.result));
         return request;
       }`,
    );
    await page.reload();
    await pausedAfter(page, 1);
    assert.equal(await save(page), true);
    const worker = page.workers().at(-1);
    // First close the connection silently, as after an InvalidStateError. Then close it the way Chromium does, which
    // also deletes all data.
    await worker.evaluate(() => self.connection.close());
    await command(page, "producer one --topic orders --rate 3/s");
    assert.equal(await save(page), true);
    const devtools = await page.context().newCDPSession(page);
    await devtools.send("Storage.clearDataForOrigin", { origin: new URL(page.url()).origin, storageTypes: "indexeddb" });
    await command(page, "producer two --topic orders --rate 3/s");
    assert.equal(await save(page), true);
    await page.reload();
    await opened(page);
    const names = await producers(page);
    assert.ok(names.includes("one") && names.includes("two"), `${names}`);
  }));

fullTier("if the browser denies locks, the page opens and two tabs don't overwrite each other", () =>
  withPage(async (page) => {
    const refuse = `LockManager.prototype.request = () => Promise.reject(new DOMException("refused", "SecurityError"))`;
    await workerWith(page, refuse);
    await page.reload();
    await pausedAfter(page, 1);
    assert.equal(await save(page), true);
    const second = await page.context().newPage();
    await workerWith(second, refuse);
    await second.goto(page.url());
    await pausedAfter(second, 1);
    await command(second, "producer second --topic orders --rate 3/s");
    assert.equal(await save(second), true);
    await command(page, "producer first --topic orders --rate 3/s");
    assert.equal(await save(page), false);
    await page.getByText("Another tab has this session open.").waitFor();
    await second.reload();
    await opened(second);
    assert.ok((await producers(second)).includes("second"));
  }));

test("persistent storage is requested once, after the first command, and the result is shown", () =>
  withPage(async (page) => {
    await page.addInitScript(() => {
      StorageManager.prototype.persist = async () => {
        localStorage.setItem("asked", Number(localStorage.getItem("asked")) + 1);
        return true;
      };
    });
    const asked = () => page.evaluate(() => Number(localStorage.getItem("asked")));
    await page.reload();
    await pausedAfter(page, 1);
    await save(page);
    assert.equal(await asked(), 0, "there is nothing worth keeping yet");
    await (await sessions(page)).getByText("Sessions are stored in this browser.").waitFor();
    await page.keyboard.press("Escape");
    await command(page, "producer one --topic orders --rate 3/s");
    await command(page, "producer two --topic orders --rate 3/s");
    await page.reload();
    await opened(page);
    await command(page, "producer three --topic orders --rate 3/s");
    assert.equal(await asked(), 1);
    await (await sessions(page)).getByText("This browser will keep your sessions until you remove them.").waitFor();
  }));

test("a modified session is kept when a new one replaces it", () =>
  withPage(async (page) => {
    await pausedAfter(page, 1);
    await page.evaluate(() => window.terrarium.restart());
    await page.evaluate(() => window.terrarium.advance(1));
    await command(page, "producer mine --topic orders --rate 3/s");
    await page.evaluate(() => window.terrarium.restart());
    await page.waitForFunction(() => !window.terrarium.state()?.scene.producers.some((p) => p.name === "mine"));
    await save(page);
    const dialog = await sessions(page);
    await dialog.getByText("replaced by a new session").waitFor();
    await dialog.getByText("1 session saved").waitFor();
    await dialog.getByRole("button", { name: /^Open / }).click();
    await page.waitForFunction(() => window.terrarium.state()?.scene.producers.some((p) => p.name === "mine"));
  }));

/**
 * Stores a session the way the first versions did, in a database shared by the whole host. Runs in a page without the
 * app.
 */
const storedBefore = (bytes) =>
  new Promise((done) => {
    const request = indexedDB.open("terrarium", 1);
    request.onupgradeneeded = () => request.result.createObjectStore("saves");
    request.onsuccess = () => {
      const transaction = request.result.transaction("saves", "readwrite");
      transaction.objectStore("saves").put(new Uint8Array(bytes), "session");
      transaction.oncomplete = () => done(request.result.close());
    };
  });

test("a save from the first version opens, warns once that its history differs, and keeps the original", () =>
  withPage(
    async (page) => {
      const bytes = await readFile(new URL("../released/format-1.save", import.meta.url));
      await page.evaluate(storedBefore, [...bytes]);
      await page.goto(new URL("../?sandbox", page.url()).href);
      assert.equal((await opened(page)).scene.brokers.length, 1);
      const notice = page.getByText("so its history differs from");
      await notice.waitFor();
      const download = page.waitForEvent("download");
      await page.getByRole("button", { name: "Export the original" }).click();
      assert.deepEqual(await readFile(await (await download).path()), bytes);
      assert.equal(await save(page), true);
      await page.reload();
      await opened(page);
      await (await sessions(page)).getByText("as saved by an earlier version").waitFor();
      assert.equal(await notice.count(), 0);
    },
    { path: "www/icon.svg", allow: [/favicon/] },
  ));

test("a class, its homework, and an incident from the previous release open with the same results", () =>
  withPage(async (page) => {
    const released = (name) => readFile(new URL(`../released/f9808fe9/${name}`, import.meta.url), "utf8");
    const openWith = async (name, path) => {
      const entries = Object.entries(JSON.parse(await released(`localStorage-${name}.json`)));
      await page.evaluate((all) => (localStorage.clear(), all.forEach(([key, value]) => localStorage.setItem(key, value))), entries);
      await page.goto(new URL(path, page.url()).href);
    };
    const link = new URL((await released("homework-link.txt")).trim());

    await openWith("student", link.search + link.hash);
    await becomes(() => page.locator(".hand-in code").innerText(), (await released("result-code.txt")).trim());

    await openWith("teacher", "?teach");
    await becomes(() => page.locator(".t-points").allInnerTexts(), ["5 of 8"]);
    assert.equal(new URL(await page.getByLabel("Homework link").inputValue()).search, link.search);

    await openWith("after-on-call", "?incident=9");
    await page.locator(".postmortem").waitFor({ timeout: 90_000 });
  }, { path: "?course", detail: null }));
