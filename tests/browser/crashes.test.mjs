// When a worker traps or runs out of memory, the page says so and offers a way to continue.

import assert from "node:assert/strict";
import { test } from "node:test";
import { fullTier, withPage } from "./harness.mjs";
import { drop, goTo, opened, paused, state, toExplanation, until, workerWith } from "./terrarium.mjs";

const options = { allow: [/unreachable|Out of memory|ERR_FAILED/], reducedMotion: "reduce" };
const CRASHED = "The simulator crashed, probably because it ran out of memory.";

const button = (page, name) => page.getByRole("button", { name, exact: true });
const alert = (page, hasText) => page.getByRole("alert").filter({ hasText });
const repair = (page) => page.unroute("**/www/worker.js");
const visit = (page, address) => page.goto(new URL(address, page.url()).href);
const reload = (page) => Promise.all([page.waitForEvent("load"), button(page, "Reload the page").click()]);

/** Runs in a worker. It traps instead of sending a message that contains `word`, or when a test calls `trap`. */
function trapAt(word) {
  // The start function of this module is the instruction `unreachable`.
  const module = Uint8Array.of(0, 97, 115, 109, 1, 0, 0, 0, 1, 4, 1, 96, 0, 0, 3, 2, 1, 0, 8, 1, 0, 10, 5, 1, 3, 0, 0, 11);
  const post = self.postMessage.bind(self);
  self.trap = () => {
    self.postMessage = () => {};
    void WebAssembly.instantiate(module);
  };
  self.postMessage = (bytes, transfer) => (new TextDecoder().decode(bytes).includes(word) ? self.trap() : post(bytes, transfer));
}

/** Runs in a worker. Once the engine has started, this takes the rest of its address space, so its allocator runs dry. */
function exhaustMemory() {
  const { instantiate } = WebAssembly;
  WebAssembly.instantiate = async (...parts) => {
    const instance = await instantiate(...parts);
    const { memory } = instance.exports;
    addEventListener("message", () => memory.grow(65_536 - memory.buffer.byteLength / 65_536), { once: true });
    return instance;
  };
}

const poison = (page, word = "poisoned") => workerWith(page, `(${trapAt})(${JSON.stringify(word)})`);

async function addPoisonedTopic(page) {
  await opened(page);
  await paused(page);
  await page.evaluate(() => window.terrarium.command("kafka-topics.sh --create --topic poisoned"));
  await page.evaluate(() => window.terrarium.save());
}

test("a saved session that crashes every worker can be set aside", () =>
  withPage(async (page) => {
    await addPoisonedTopic(page);
    await poison(page);
    await page.reload();
    await alert(page, CRASHED).waitFor();
    await button(page, "Start a new session").click();
    await button(page, "Download it").waitFor();
    await page.reload();
    assert.ok(!(await opened(page)).scene.topics.includes("poisoned"));
    await repair(page);
    await page.reload();
    await opened(page);
    await page.locator(".session-name").click();
    await page.getByRole("dialog").getByRole("button", { name: /^Open / }).click();
    await until(page, (it) => it.scene.topics.includes("poisoned"));
  }, options));

for (const [what, sabotage, message] of [
  ["runs out of memory", (page) => workerWith(page, `(${exhaustMemory})()`), CRASHED],
  ["can't be instantiated", (page) => workerWith(page, 'WebAssembly.instantiate = () => Promise.reject(new RangeError("Out of memory"))'), "Out of memory"],
  ["has no worker script", (page) => page.route("**/www/worker.js", (route) => route.abort()), "Cannot load the simulator."],
]) {
  (what === "runs out of memory" ? test : fullTier)(`every view says so if the engine ${what}`, () =>
    withPage(async (page) => {
      await sabotage(page);
      for (const address of ["?course", "?experiments", "?lesson=1.1", "?summary=1", "?sandbox&present", "?sandbox"]) {
        await visit(page, address);
        await alert(page, message).getByRole("button", { name: "Reload the page" }).waitFor();
        assert.equal(await page.getByText(/Loading the simulator|Starting the cluster/).count(), 0, address);
      }
      await repair(page);
      await reload(page);
      await opened(page);
    }, options));
}

fullTier("a link that crashes the worker is removed from the URL, and the user's session continues", async () => {
  let link;
  await withPage(async (page) => {
    await addPoisonedTopic(page);
    await button(page, "Share").click();
    link = await page.getByRole("dialog").getByRole("textbox").first().inputValue();
  }, options);
  await withPage(async (page) => {
    const { seed } = await opened(page);
    await page.evaluate(() => window.terrarium.save());
    // This worker traps as soon as it gets the link.
    await workerWith(page, `(${trapAt})("poisoned"); addEventListener("message", (event) => {
      if (!ArrayBuffer.isView(event.data) || !new TextDecoder().decode(event.data).includes("${link.slice(-30)}")) return;
      event.stopImmediatePropagation();
      trap();
    })`);
    await page.reload();
    await opened(page);
    await page.goto(link);
    await page.getByText(`${CRASHED} The session continues from its last save.`).waitFor();
    assert.equal(new URL(page.url()).hash, "");
    await page.reload();
    assert.equal((await opened(page)).seed, seed);
  }, options);
});

test("a dropped file that crashes the worker says so on the home page", () =>
  withPage(async (page) => {
    await poison(page);
    await visit(page, "?course");
    await opened(page);
    await drop(page, "mine.terra", "> # poisoned\ncluster --brokers 1\n");
    await alert(page, CRASHED).waitFor();
  }, options));

fullTier("a comparison that crashes the worker closes", () =>
  withPage(async (page) => {
    await poison(page, "In this run");
    await visit(page, "?sandbox&present");
    await button(page, "What if acks=1?").click();
    await page.locator("main.hall").getByText(CRASHED).waitFor();
    await page.evaluate(() => window.terrarium.advance(1));
    assert.equal(new URL(page.url()).searchParams.get("dialog"), null);
    assert.ok((await state(page)).steps > 0);
  }, options));

test("after a crash, a lesson resumes at its step, and the next lesson gets a new worker", () =>
  withPage(async (page) => {
    const crash = async () => {
      await Promise.all(page.workers().map((worker) => worker.evaluate(() => void setTimeout(self.trap))));
      await alert(page, CRASHED).waitFor();
    };
    await poison(page);
    await visit(page, "?lesson=1.1");
    await toExplanation(page);
    await crash();
    await reload(page);
    await page.getByRole("heading", { name: "Why it happened" }).waitFor();
    await crash();
    await goTo(page, "Learn");
    await page.getByRole("link", { name: "Start with lesson 1" }).first().click();
    await page.locator(".lesson-stage canvas").waitFor();
  }, options));

test("an experiment that crashes the worker or the pool says so, and another one can run", () =>
  withPage(async (page) => {
    const run = page.getByRole("button", { name: /^Run \d+ simulation/ });
    await button(page, "Script").click();
    const editor = page.locator("#results textarea");
    await editor.fill(`${await editor.inputValue()}\n# poisoned\n`);
    await button(page, "Use this script").click();
    await editor.waitFor({ state: "detached" });
    await button(page, "Share").click();
    await page.getByText("Copied a link").waitFor();
    const link = await page.evaluate(() => navigator.clipboard.readText());
    await poison(page);
    await visit(page, "?sandbox");
    await page.goto(link);
    await page.getByText(CRASHED).waitFor();
    await page.getByRole("heading", { name: "Cannot open this experiment" }).waitFor();
    assert.equal(new URL(page.url()).hash, "");
    // The first question still has the poisoned script.
    await page.locator(".questions button", { hasText: "Zone outage" }).click();
    await button(page, "Use your own numbers").click();
    await page.getByText(CRASHED).waitFor({ state: "detached" });

    await workerWith(page, `(${exhaustMemory})()`);
    await run.click();
    await page.getByText(`${CRASHED} It was running “`).waitFor();
    assert.ok(await run.isEnabled());
    assert.ok(await page.locator(".outcome .variants td b").first().isVisible(), "the earlier results stay");
  }, { ...options, path: "?experiments", permissions: ["clipboard-read", "clipboard-write"] }));
