// Tests that the page keeps working when a browser translates it, or when an extension does so and ignores
// `translate="no"`.

import assert from "node:assert/strict";
import { test } from "node:test";
import { withPage } from "./harness.mjs";
import { opened, openTab, paused, shown, state, until } from "./terrarium.mjs";

/**
 * Imitates browser translation by replacing each text node with an element, both now and whenever new text appears.
 * Runs in the page. If `asks` is true, it respects `translate="no"`.
 */
function translate(asks) {
  window.translated = 0;
  const one = (text) => {
    const parent = text.parentElement;
    if (!text.data.trim() || !parent || parent.closest("font, script, style, textarea")) return;
    if (asks && parent.closest("[translate]")?.translate === false) return;
    const inner = document.createElement("font");
    inner.textContent = `»${text.data}«`;
    const outer = document.createElement("font");
    outer.append(inner);
    text.replaceWith(outer);
    window.translated += 1;
  };
  const all = (root) => {
    const walker = document.createTreeWalker(root, NodeFilter.SHOW_TEXT);
    const texts = [];
    while (walker.nextNode()) texts.push(walker.currentNode);
    texts.forEach(one);
  };
  all(document.body);
  new MutationObserver((changes) =>
    changes.flatMap((change) => [...change.addedNodes]).forEach((node) => (node.nodeType === Node.TEXT_NODE ? one(node) : all(node))),
  ).observe(document.body, { childList: true, subtree: true });
}

/** Exercises everything that makes the page render text: lists, panels, dialogs, and notices. */
async function use(page) {
  const before = await state(page);
  await page.evaluate(() => window.terrarium.play());
  for (const key of ["1", "2", "3", "4", "5", "Escape", "?", "Escape", "s", "Escape", "n", "Escape", "ArrowDown", "f", "Escape"]) {
    await page.keyboard.press(key);
    await page.waitForTimeout(150);
  }
  await paused(page);
  await openTab(page, "What happened");
  await page.evaluate(() => window.terrarium.command("crash broker 2"));
  await page.evaluate(() => window.terrarium.advance(12));
  await until(page, (it) => it.scene.brokers.some((b) => b.process === "down"));
  assert.ok((await state(page)).steps > before.steps);
  await page.evaluate(() => window.terrarium.undo());
  await until(page, (it) => it.scene.brokers.every((b) => b.process === "running"));
}

test("browser translation skips the text that the app keeps updating", () =>
  withPage(async (page) => {
    await opened(page);
    await page.evaluate(translate, true);
    await use(page);
    const clock = page.locator(".frame");
    assert.ok(!(await clock.innerText()).includes("»"), "nothing that changes is translated");
  }));

test("a translated lesson says what the English one does at every step, and keeps its names and code", async () => {
  const take = async (isTranslated) => {
    const texts = [];
    await withPage(async (page) => {
      await page.getByRole("button", { name: "Make a prediction" }).waitFor();
      await page.locator(".telling").waitFor();
      if (isTranslated) await page.evaluate(translate, true);
      while ((await page.locator(".lesson[data-state=task]").count()) === 0) {
        if ((await page.getByRole("radio").count()) > 0) await page.getByRole("radio").first().click();
        const read = async () => (await page.locator(".lesson-body > :not(.legend), .lesson-foot, .telling").allTextContents()).join();
        const before = await page.locator(".lesson-body h1, .telling").allTextContents();
        await page.locator(".lesson-foot .primary").click();
        await page.waitForFunction((old) => [...document.querySelectorAll(".lesson-body h1, .telling")].some((it, n) => it.textContent !== old[n]), before);
        await shown(page);
        texts.push((await read()).replaceAll(/[»«]/g, ""));
        assert.equal((await page.locator(".lesson-body h1").textContent()).includes("»"), isTranslated);
        assert.equal(await page.locator(":is(code, pre, .typed) font").count(), 0);
      }
    }, { path: "?lesson=1.1", reducedMotion: "reduce" });
    return texts;
  };
  assert.deepEqual(await take(true), await take(false));
});

test("an extension that replaces every text node doesn't break the page", () =>
  withPage(async (page) => {
    await opened(page);
    await page.evaluate(translate, false);
    assert.ok(await page.evaluate(() => window.translated > 20));
    const last = await page.evaluate(() => {
      const list = document.createElement("p");
      list.append("here");
      list.insertBefore(document.createElement("b"), document.createTextNode("replaced"));
      return list.lastChild.nodeName;
    });
    assert.equal(last, "B", "what the program puts before a text that is gone comes last");
    await use(page);
  }));
