// A smoke test in WebKitGTK, which shares its engine with Safari: a lesson, the sandbox, and leaving the page and coming
// back. Run it with `cargo xtask test --only webkit`, or against `cargo xtask serve`:
//
//   TERRARIUM_URL=http://127.0.0.1:8080/ xvfb-run --auto-servernum node --test tests/webkit/smoke.test.mjs

import assert from "node:assert/strict";
import { test } from "node:test";
import { withTab } from "./driver.mjs";

/** @typedef {import("./driver.mjs").Tab} Tab */

const url = process.env.TERRARIUM_URL;
assert.ok(url, "missing TERRARIUM_URL: run `cargo xtask test --only webkit`");

/** A document that isn't the app. */
const ELSEWHERE = "www/icon.svg";

/** @type {(tab: Tab, selector: string) => Promise<boolean>} */
const appShows = (tab, selector) => tab.waitFor((it) => !document.querySelector(".arriving") && !!document.querySelector(it), selector);

/** @type {(tab: Tab) => Promise<boolean>} */
const stageIsDrawn = (tab) =>
  tab.waitFor(() =>
    [...document.querySelectorAll("canvas")].some(
      (canvas) => new Set(canvas.getContext("2d").getImageData(0, 0, canvas.width, canvas.height).data).size > 20,
    ),
  );

/**
 * Adds a producer, and doesn't wait for the next save.
 *
 * @type {(tab: Tab, name: string) => Promise<void>}
 */
const addProducer = (tab, name) =>
  tab.evaluate(async (it) => {
    await window.terrarium.pause();
    await window.terrarium.command(`producer ${it} --topic orders`);
    // Back can show this document again for a moment, before it reloads.
    addEventListener("pagehide", () => (window.wasLeft = true));
  }, name);

/**
 * Checks that the session is open, has this producer, and belongs to this tab.
 *
 * @param {Tab} tab
 * @param {string} producer
 */
async function assertResumed(tab, producer) {
  await tab.waitFor((name) => !window.wasLeft && window.terrarium?.state()?.scene.producers.some((it) => it.name === name), producer);
  assert.doesNotMatch(await tab.evaluate(() => document.body.innerText), /Another tab/);
  assert.equal(await tab.evaluate(() => window.terrarium.save()), true);
}

test("a learner opens a lesson's link, makes a prediction, and watches the run", () =>
  withTab(url, async (tab) => {
    await tab.goto("lesson-6.1.html");
    await appShows(tab, ".explained");
    const underline = await tab.evaluate(() => {
      const style = getComputedStyle(document.querySelector(".explained"));
      return [style.textDecorationLine, style.textDecorationStyle];
    });
    assert.deepEqual(underline, ["underline", "dotted"], "a glossary term looks like one");
    await tab.click(".lesson-foot .primary");
    await tab.click(".choice");
    await tab.goto(ELSEWHERE);
    await tab.back();
    await appShows(tab, ".choice[aria-checked=true]");
    await tab.click(".lesson-foot .primary:enabled");
    await appShows(tab, ".lesson[data-state=run]");
    await stageIsDrawn(tab);
  }));

test("the sandbox draws a running cluster, and its session survives a reload", () =>
  withTab(url, async (tab) => {
    await tab.goto("?sandbox");
    await tab.waitFor(() => window.terrarium?.state()?.scene.partitions.some((it) => it.logEndOffset > 0));
    await stageIsDrawn(tab);
    // The journal protects commands only once the session has had its first save.
    await assertResumed(tab, "checkout");
    await addProducer(tab, "reloaded");
    await tab.reload();
    await assertResumed(tab, "reloaded");
  }));

test("the session opens after leaving the page and coming back, by a link or with Back", () =>
  withTab(url, async (tab) => {
    await tab.goto("?sandbox");
    await assertResumed(tab, "checkout");
    for (const [name, away, comeBack] of [
      ["by-link", ELSEWHERE, () => tab.goto("?sandbox")],
      ["by-back", ELSEWHERE, () => tab.back()],
      ["in-lab", "lesson-1.1.html", () => tab.goto("?lab")],
    ]) {
      await addProducer(tab, name);
      await tab.goto(away);
      await comeBack();
      await assertResumed(tab, name);
    }
  }));

test("going back to an earlier visit shows what a later visit did", () =>
  withTab(url, async (tab) => {
    await tab.goto("?sandbox");
    await assertResumed(tab, "checkout");
    await tab.goto("?sandbox&tab=log");
    await assertResumed(tab, "checkout");
    await addProducer(tab, "later");
    await tab.back();
    await assertResumed(tab, "later");
  }));
