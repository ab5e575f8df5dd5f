// What can be read and done while the two wasm files are still downloading.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { fullTier, withPage } from "./harness.mjs";
import { drop, opened } from "./terrarium.mjs";

/** The most that may arrive before the first text, uncompressed. */
const MOST = 100_000;

/** Holds back the files that match until the returned function is called. */
async function holdBack(page, files) {
  let release;
  const released = new Promise((resolve) => (release = resolve));
  await page.route(files, async (route) => {
    await released;
    await route.continue();
  });
  return release;
}

/** @typedef {import("playwright-core").Page} Page */

/** @type {(page: Page) => Promise<void>} */
const appStarted = (page) => page.locator(".arriving").waitFor({ state: "detached" });

/**
 * Runs `check` in a browser that has never loaded the app.
 *
 * @param {(page: Page, visit: (path: string) => Promise<unknown>) => Promise<void>} check
 * @param {{ allow?: RegExp[] } & import("playwright-core").BrowserContextOptions} [options]
 */
function firstVisit(check, { allow = [], ...options } = {}) {
  const run = (page) => check(page, (path) => page.goto(new URL(path, process.env.TERRARIUM_URL).href, { waitUntil: "commit" }));
  return withPage(run, { path: "www/icon.svg", detail: null, allow: [/favicon/, ...allow], ...options });
}

/** @type {(page: Page, selectors: string[]) => Promise<object[]>} */
const boxes = (page, selectors) =>
  Promise.all(selectors.map(async (selector) => ({ selector, ...(await page.locator(`${selector}:visible`).first().boundingBox()) })));

test("the course list is readable without any wasm, in less than 100 kB", () =>
  withPage(
    async (page) => {
      const lessons = await page.locator(".modules li").count();
      // The running app is still fetching files, and those aren't part of the next load.
      const home = page.url();
      await page.goto("about:blank");
      const release = await holdBack(page, /page(_bg)?\.(js|wasm)/);
      const sizes = [];
      page.on("response", (response) => sizes.push(response.body().then((body) => [response.url(), body.length], () => [response.url(), 0])));
      await page.goto(home, { waitUntil: "commit" });
      await page.getByRole("heading", { name: "Learn Kafka by breaking it" }).waitFor();
      await page.waitForFunction(() => performance.getEntriesByName("first-contentful-paint").length > 0);
      assert.equal(await page.getByRole("navigation", { name: "Lessons" }).getByRole("listitem").getByRole("link").count(), lessons);
      const files = await Promise.all(sizes);
      const bytes = files.reduce((sum, [, size]) => sum + size, 0);
      assert.ok(bytes > 10_000 && bytes < MOST, `${bytes} bytes: ${files.join(" ")}`);
      release();
      await opened(page);
      assert.equal(await page.locator(".arriving").count(), 0, "the app replaces the static HTML");
    },
    { front: true },
  ));

test("on a later visit, a lesson's text is readable before the page's wasm, and stays until the engine runs it", () =>
  withPage(
    async (page) => {
      await page.locator(".lesson-stage canvas").waitFor();
      const title = await page.locator(".lesson-body h1").innerText();
      const text = await page.locator(".lesson-body .text").first().innerText();
      const [releasePage, releaseEngine] = [await holdBack(page, /page_bg/), await holdBack(page, /engine_bg/)];
      await page.goto(new URL("lesson-1.1.html", page.url()).href, { waitUntil: "commit" });
      await page.locator(".arriving").getByText(text).waitFor();
      assert.equal(await page.title(), `${title} · Kafka Terrarium`);
      releasePage();
      await appStarted(page);
      await page.locator(".lesson-body").getByText(text).waitFor();
      assert.equal(await page.locator(".lesson-stage canvas").count(), 0);
      assert.equal(new URL(page.url()).search, "?lesson=1.1");
      releaseEngine();
      await page.locator(".lesson-stage canvas").waitFor();
    },
    { path: "?lesson=1.1" },
  ));

test("a learner makes a prediction while both wasm files download, and the app continues there", () =>
  firstVisit(async (page, visit) => {
    const [releasePage, releaseEngine] = [await holdBack(page, /page_bg/), await holdBack(page, /engine_bg/)];
    await visit("?lesson=6.1");
    await page.getByRole("button", { name: "Make a prediction" }).click();
    const options = await page.getByRole("radio").allInnerTexts();
    await page.getByRole("radio").first().click();
    await page.keyboard.press("ArrowUp");
    assert.equal(await page.getByRole("radio", { checked: true }).innerText(), options[2]);
    await Promise.all([page.waitForRequest(/engine_bg/), releasePage()]);
    for (const [answer, name] of ["Less than 1 second", "About 9 seconds", "Until broker 1 restarts"].entries()) {
      await page.getByRole("radio", { name }).click();
      assert.deepEqual(await page.evaluate(() => window.earlyPrediction), { lesson: "6.1", answer });
    }
    releaseEngine();
    await appStarted(page);
    await page.locator(".lesson[data-state=bet] .choices").waitFor();
    assert.deepEqual(await page.getByRole("radio").allInnerTexts(), options, "the options keep their letters");
    await page.getByRole("radio", { name: "Until broker 1 restarts", checked: true }).waitFor();
  }));

fullTier("a lesson that's opened from the app shows its picture and takes a prediction before the engine has arrived", () =>
  firstVisit(async (page, visit) => {
    const release = await holdBack(page, /engine_bg/);
    await visit("");
    await page.locator(".modules a[href='?lesson=6.1']").click();
    await page.locator("img.setup-picture").evaluate((picture) => picture.decode());
    await page.getByRole("button", { name: "Make a prediction" }).click();
    await page.getByRole("radio", { name: "About 9 seconds" }).click();
    assert.equal(await page.getByRole("button", { name: "Crash broker 1" }).isDisabled(), true);
    assert.equal(await page.getByRole("button", { name: "Try it here" }).count(), 0, "there's no cluster to copy yet");
    release();
    await page.getByRole("button", { name: "Crash broker 1" }).click();
    await page.getByText("Your prediction: About 9 seconds").waitFor();
  }));

test("a lesson's shortcuts work before any wasm has arrived", () =>
  firstVisit(async (page, visit) => {
    await holdBack(page, /page_bg/);
    await visit("?lesson=6.1");
    await page.getByRole("button", { name: "Make a prediction", disabled: false }).waitFor();
    await page.keyboard.press("b");
    assert.equal(await page.evaluate(() => window.earlyPrediction), undefined, "the options aren't showing yet");
    await page.keyboard.press("Space");
    const options = await page.getByRole("radio").allInnerTexts();
    for (const [key, position] of [["b", 1], ["3", 2], ["Control+a", 2], ["d", 2], ["A", 0]]) {
      await page.keyboard.press(key);
      assert.equal(await page.getByRole("radio", { checked: true }).innerText(), options[position], key);
    }
  }));

fullTier("a session that's dropped while the engine downloads opens once it has arrived", () =>
  firstVisit(async (page, visit) => {
    const release = await holdBack(page, /engine_bg/);
    await visit("");
    await appStarted(page);
    await page.evaluate(() => {
      const { postMessage } = Worker.prototype;
      Worker.prototype.postMessage = function (...parts) {
        window.hasPosted = true;
        postMessage.apply(this, parts);
      };
    });
    await drop(page, "early.save", readFileSync(new URL("../released/current.save", import.meta.url)));
    await page.waitForFunction(() => window.hasPosted);
    release();
    await page.getByRole("dialog", { name: "Sessions" }).getByRole("button", { name: "Open A leader fails over" }).click();
    await opened(page);
  }));

test("a shortcut that needs the engine says what it's waiting for", () =>
  firstVisit(async (page, visit) => {
    await holdBack(page, /engine_bg/);
    for (const [path, key] of [["?sandbox", "c"], ["?lesson=6.1&present", "t"]]) {
      await visit(path);
      await page.locator(".shell:not(.arriving)").waitFor();
      await page.locator("main").waitFor();
      await page.keyboard.press(key);
      await page.getByRole("status").getByText("The cluster is still starting.").waitFor();
    }
  }));

test("every form of a lesson's link shows its text and its picture without any wasm", () =>
  firstVisit(async (page, visit) => {
    await holdBack(page, /page_bg/);
    const { title, question } = JSON.parse(readFileSync(new URL("../../www/previews/1.2.json", import.meta.url), "utf8"));
    for (const [path, heading, canPredict] of [
      ["lesson-1.2.html", title, true],
      ["lesson-1.2.html?step=bet", question, true],
      ["index.html?lesson=1.2&path=core", title, true],
      ["?lesson=1.2&step=why", question, true],
      ["?embed&lesson=1.2", title, true],
      ["?lesson=1.2&playlist=1.1,1.2", title, true],
      // Lesson 1.4 was merged into 1.2.
      ["lesson-1.4.html", title, true],
      ["?lesson=1.4", title, true],
      ["?lesson=1.2&present", title, false],
      ["?lesson=1.2&seed=2", title, false],
      ["?lesson=1.2&step=task", title, false],
    ]) {
      await visit(path);
      await page.waitForLoadState("domcontentloaded");
      await page.getByRole("heading", { name: heading.replaceAll("`", "") }).waitFor();
      await page.locator(".setup-picture").getByText("billing").first().waitFor();
      assert.equal(await page.locator("[data-go=bet]").isEnabled(), canPredict, path);
      assert.equal(await page.locator(".topbar").isVisible(), !path.includes("embed"), path);
    }
  }));

test("a lesson's picture is also a file, in both themes", () =>
  firstVisit(async (page, visit) => {
    for (const [theme, ink] of Object.entries({ light: "rgb(18, 32, 27)", dark: "rgb(233, 241, 237)" })) {
      await visit(`lessons/6.1.svg#${theme}`);
      await page.waitForLoadState();
      assert.equal(await page.getByText("checkout").evaluate((text) => getComputedStyle(text).fill), ink);
    }
  }));

for (const [file, path] of [["page_bg", ""], ["engine_bg", "?lesson=1.1"]]) {
  test(`if ${file}.wasm can't be downloaded, the static page says so and offers Reload`, () =>
    firstVisit(
      async (page, visit) => {
        await page.route(new RegExp(file), (route) => route.abort(), { times: 1 });
        await visit(path);
        await page.getByRole("alert").filter({ hasText: /Cannot start the simulator.*The download failed/ }).waitFor();
        assert.equal(await page.getByRole("status").count(), 0, "nothing says that it's still loading");
        await page.getByRole("button", { name: "Reload" }).click();
        await page.locator("canvas").waitFor();
      },
      { allow: [/ERR_FAILED|Failed to fetch/] },
    ));
}

for (const [name, path, selectors] of [
  ["home page", "", [".topbar", ".hero", ".pitch", ".hero-stage", ".tube", ".doors", ".module"]],
  ["lesson page", "lesson-6.1.html", [".topbar", ".lesson-panel", ".steps", ".lesson-body h1", ".lesson-foot", ":is(.lesson-stage, .stage-placeholder)", ".rail"]],
]) {
  test(`the static ${name} has the app's layout`, () =>
    firstVisit(
      async (page, visit) => {
        const release = await holdBack(page, /page_bg/);
        await visit(path);
        await page.waitForLoadState("domcontentloaded");
        const before = await boxes(page, selectors);
        release();
        await page.locator("canvas").waitFor();
        assert.deepEqual(before, await boxes(page, selectors), "update the markup in xtask/src/prerender");
      },
      { reducedMotion: "reduce" },
    ));
}

test("a file that is dropped before the engine has arrived opens when it does", () =>
  withPage(
    async (page) => {
      const release = await holdBack(page, /engine_bg/);
      await page.reload();
      await page.getByRole("button", { name: "Open the sandbox" }).waitFor();
      await drop(page, "compose.yml", readFileSync(new URL("../config/files/mistakes.yml", import.meta.url), "utf8"));
      await page.getByText("Starting the cluster…").waitFor();
      release();
      await page.getByRole("heading", { name: "6 warnings" }).waitFor();
      await page.locator(".session-name", { hasText: "compose.yml" }).waitFor();
    },
    { front: true },
  ));

test("a save that's chosen as a lesson file opens in Sessions", () =>
  withPage(
    async (page) => {
      const buffer = readFileSync(new URL("../released/current.save", import.meta.url));
      await page.getByLabel("Open a lesson file").setInputFiles({ name: "run.save", mimeType: "application/octet-stream", buffer });
      await page.getByRole("dialog", { name: "Sessions" }).getByRole("button", { name: "Open A leader fails over" }).waitFor();
    },
    { front: true },
  ));
