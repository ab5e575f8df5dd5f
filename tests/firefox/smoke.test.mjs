// A smoke test in stock Firefox: a lesson, the sandbox, and saving. Playwright needs its own patched Firefox, so this file
// uses Puppeteer over WebDriver BiDi. Run it with `cargo xtask test --only firefox`, or against `cargo xtask serve`:
//
//   TERRARIUM_URL=http://127.0.0.1:8080/ FIREFOX_PATH=/usr/bin/firefox-esr node --test tests/firefox/smoke.test.mjs

import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import puppeteer from "puppeteer-core";

const { TERRARIUM_URL: url, FIREFOX_PATH: executablePath } = process.env;
assert.ok(url && executablePath, "missing TERRARIUM_URL or FIREFOX_PATH: run `cargo xtask test --only firefox`");

/** Firefox takes a while to compile a development build on a busy machine. */
const TIMEOUT_MS = 90_000;

let browser;
before(async () => {
  const defaultViewport = { width: 1280, height: 720 };
  browser = await puppeteer.launch({ browser: "firefox", executablePath, defaultViewport, timeout: TIMEOUT_MS });
});
after(() => browser?.close());

/** Opens `path` with empty storage and runs `check`. Any uncaught error, console error, or failed request fails the test. */
async function withPage(path, check) {
  const context = await browser.createBrowserContext();
  try {
    const page = await context.newPage();
    page.setDefaultTimeout(TIMEOUT_MS);
    const errors = [];
    page.on("pageerror", (error) => errors.push(`uncaught: ${error.message}`));
    page.on("console", (message) => message.type() === "error" && errors.push(`console: ${message.text()}`));
    page.on("response", (response) => response.status() >= 400 && errors.push(`${response.status()}: ${response.url()}`));
    try {
      await page.goto(new URL(path, url).href);
      await page.waitForSelector(".arriving", { hidden: true });
      await check(page);
    } finally {
      // A page error explains more than the timeout that it causes.
      assert.deepEqual(errors, []);
    }
  } finally {
    await context.close();
  }
}

/** Waits for an element that matches `selector` and contains `text`. */
const find = (page, selector, text = "") => page.locator(text ? `${selector}::-p-text(${text})` : selector);

/** Waits until the simulation is running, and returns its state. */
async function state(page) {
  await page.waitForFunction(() => window.terrarium?.state());
  return page.evaluate(() => window.terrarium.state());
}

test("a learner opens the first lesson, makes a prediction, and sees the result", () =>
  withPage("", async (page) => {
    await find(page, ".modules a", "What if no consumer is running").click();
    await find(page, ".lesson-foot button", "Make a prediction").click();
    await find(page, "[role=radio]").click();
    await find(page, ".lesson-foot .primary").click();
    await page.waitForSelector(".lesson[data-state=run]");
    // Clicks through the run's steps.
    await page.waitForFunction(() => (document.querySelector(".next-step")?.click(), document.querySelector(".lesson[data-state=look]")), { polling: 200 });
    const verdict = await find(page, ".verdict").map((element) => element.textContent).wait();
    assert.match(verdict, /read it late/);
  }));

test("the sandbox draws a running cluster and accepts a command", () =>
  withPage("?sandbox", async (page) => {
    await state(page);
    await page.waitForFunction(() => window.terrarium.state().scene.partitions.some((it) => it.logEndOffset > 0));
    await page.waitForFunction(() =>
      [...document.querySelectorAll("canvas")].some(
        (canvas) => new Set(canvas.getContext("2d").getImageData(0, 0, canvas.width, canvas.height).data).size > 20,
      ),
    );
    await find(page, "button", "Terminal").click();
    await find(page, "#line").click();
    await page.keyboard.type("kafka-topics.sh --create --topic firefox\n");
    await page.waitForFunction(() => window.terrarium.state().scene.topics.includes("firefox"));
  }));

test("a saved session survives a reload", () =>
  withPage("?sandbox", async (page) => {
    await state(page);
    await page.evaluate(async () => {
      await window.terrarium.pause();
      await window.terrarium.command("kafka-topics.sh --create --topic saved");
      await window.terrarium.advance(1);
    });
    assert.equal(await page.evaluate(() => window.terrarium.save()), true);
    await page.waitForFunction(() => document.querySelector(".saved")?.textContent === "Saved");
    const saved = await state(page);
    assert.ok(saved.scene.topics.includes("saved"));
    await page.reload();
    // `played` measures this visit's playback, and isn't part of the session.
    assert.deepEqual(await state(page), { ...saved, played: 0 });
  }));
