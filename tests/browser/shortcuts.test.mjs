// Typing never triggers shortcuts, and the shortcuts that are on screen work.

import assert from "node:assert/strict";
import { test } from "node:test";
import { becomes, withPage } from "./harness.mjs";
import { opened, openTab, showAllActions, shown, state, until, useTool } from "./terrarium.mjs";

const still = { viewport: { width: 1440, height: 900 }, reducedMotion: "reduce" };
const LINE = "crash broker 2";

test("typing goes to the prompt however the terminal was reached", () =>
  withPage(async (page) => {
    const { traceHash } = await opened(page);
    const ways = {
      "its tab": () => openTab(page, "Terminal"),
      "its empty area": () => page.locator(".tscroll").click(),
      "one of its buttons": () => page.getByRole("button", { name: "Expand the drawer" }).click(),
      "a button elsewhere": () => page.getByRole("button", { name: "Dark theme" }).click(),
      "its number": () => openTab(page, "Inspect", "Cluster").then(() => page.keyboard.press("5")),
      "Enter on its tab": () => openTab(page, "Inspect", "Cluster").then(() => page.locator("#tab-terminal").press("Enter")),
      "a reload": () => page.reload().then(() => opened(page)),
    };
    for (const [way, reach] of Object.entries(ways)) {
      await reach();
      await page.locator("#line").waitFor();
      await page.keyboard.type(LINE);
      assert.equal(await page.locator("#line").inputValue(), LINE, way);
      await page.locator("#line").fill("");
    }
    assert.equal((await state(page)).traceHash, traceHash);
    await page.keyboard.type(`${LINE}\n`);
    await until(page, (it) => it.scene.brokers[1].process === "down");
    assert.equal(await page.locator(".term > li").count(), 1);
  }, still));

test("a key takes effect before the next one can arrive, however slow the machine is", () =>
  withPage(async (page) => {
    await opened(page);
    const focused = await page.evaluate(async () => {
      // Every piece of work now seems to take 20 ms.
      let now = Date.now();
      Date.now = () => (now += 20);
      document.body.dispatchEvent(new KeyboardEvent("keydown", { key: "5", bubbles: true }));
      for (let microtasks = 0; microtasks < 20; microtasks += 1) await Promise.resolve();
      return document.activeElement.id;
    });
    assert.equal(focused, "line");
  }, still));

test("letters don't change a cluster that is hidden or behind a dialog", () =>
  withPage(
    async (page) => {
      const { traceHash } = await opened(page);
      await page.keyboard.type("bxr");
      await page.getByRole("button", { name: "Open the sandbox" }).click();
      await useTool(page, "Clusters");
      await page.getByRole("heading", { name: "New cluster" }).click();
      await page.keyboard.type("bxr");
      await page.keyboard.press("Escape");
      await useTool(page, "Your app", "Code lab");
      await page.locator(".code button").first().focus();
      await page.keyboard.type("bxr");
      await page.evaluate(() => window.terrarium.save());
      assert.equal((await state(page)).traceHash, traceHash);
    },
    { ...still, front: true },
  ));

test("in a lesson's task, typing goes to the prompt", () =>
  withPage(
    async (page) => {
      await page.locator(".helps").getByRole("button", { name: "More" }).click();
      await page.locator(".lesson[data-state=task] #line").waitFor();
      await page.locator(".lesson-body h1").click();
      await page.keyboard.type(LINE);
      assert.equal(await page.locator("#line").inputValue(), LINE);
      assert.equal(await page.locator(".term > li").count(), 0);
    },
    { ...still, path: "?lesson=6.1&step=task" },
  ));

test("the shortcuts in an open menu work, and no others do", () =>
  withPage(async (page) => {
    await opened(page);
    const processes = async () => (await state(page)).scene.brokers.map((it) => it.process).sort();
    for (const [key, expected] of [["z", "paused"], ["z", "running"], ["X", "down"]]) {
      await page.locator("canvas[role=listbox]").press("Enter");
      await showAllActions(page);
      await shown(page);
      await page.keyboard.press("b");
      await page.keyboard.press(key);
      await page.getByRole("menu").waitFor({ state: "detached" });
      await becomes(processes, [expected, "running", "running"]);
    }
  }, still));
