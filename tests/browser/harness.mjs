// Shared harness for the browser tests. Opens the served page in Chromium, with empty storage, and fails on any
// unexpected error.
//
// `cargo xtask test --only browser` sets the two environment variables. To run one file against `cargo xtask serve`:
//
//     TERRARIUM_URL=http://127.0.0.1:8080/ CHROME_PATH=/usr/bin/chromium node --test tests/browser/smoke.test.mjs

import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { test } from "node:test";
import { isDeepStrictEqual } from "node:util";
import { chromium } from "playwright-core";

const { TERRARIUM_URL: url, CHROME_PATH: executablePath } = process.env;
assert.ok(url && executablePath, "run this through `cargo xtask test --only browser`, or set the variables above");

/** The CI tier covers every feature, but repeats less. */
export const isCiTier = process.env.TERRARIUM_TIER === "ci";

/**
 * Declares a test that the CI tier skips because another test covers its feature, with a different screen size, theme,
 * input, or failure. It runs with `--full`, and whenever you run its file by hand.
 */
export const fullTier = isCiTier ? test.skip : test;

const CI_LESSONS = /^(1\.1|3\.4|6\.1|11\.1|12\.4)$/;

/** The lessons for the tests that go through the whole course. Set LESSONS to a regular expression to take only some. */
export const LESSON_IDS = readdirSync(new URL("../../www/lessons", import.meta.url))
  .flatMap((file) => file.match(/^\d+\.\d+(?=\.lesson$)/) ?? [])
  .filter((id) => new RegExp(process.env.LESSONS ?? (isCiTier ? CI_LESSONS : "")).test(id));
assert.ok(LESSON_IDS.length > 0, "LESSONS doesn't match any lesson");

const DISABLED_FEATURES = [
  // Chromium loads these pages for every new window, which takes as long as loading ours.
  "WebUIOmniboxPopup",
  "WebUIOmniboxAimPopup",
  // The flag replaces Playwright's own list, so the entries that matter here are repeated.
  "AimEnabled",
  "AvoidUnnecessaryBeforeUnloadCheckSync",
  "DestroyProfileOnBrowserClose",
  "HttpsUpgrades",
  "LensOverlay",
  "MediaRouter",
  "NetworkTimeServiceQuerying",
  "OptimizationHints",
  "PaintHolding",
  "PreconnectToSearch",
  "ThirdPartyStoragePartitioning",
  "Translate",
];

/** A name for 127.0.0.1 that the browser doesn't treat as secure. */
export const INSECURE_HOST = "classroom.test";

// Disable the sandbox, which doesn't work for root in a container, and everything that contacts the internet.
const args = [
  "--no-sandbox",
  "--disable-gpu",
  "--disable-quic",
  "--no-first-run",
  "--disable-background-networking",
  "--disable-component-update",
  "--disable-sync",
  // Pages in one process share their compiled wasm. See `keepCompiled`.
  "--process-per-site",
  `--host-resolver-rules=MAP ${INSECURE_HOST} 127.0.0.1`,
  `--disable-features=${DISABLED_FEATURES}`,
];

/**
 * Tests share one browser, because launching it takes longer than many tests. We can't tell which test is last, so a
 * timer closes it.
 */
let browser;
let closing;
const BETWEEN_TESTS_MS = 500;

/** The tab that stays open in the shared profile. */
let wasmTab;

/** Runs in the page. A level that the user has chosen is stored under a different key, and takes precedence. */
function startAt(detail) {
  const store = () => {
    try {
      localStorage.setItem("terrarium-detail", JSON.stringify(detail));
    } catch {
      // Blank pages and sandboxed frames have no storage.
    }
  };
  // A local file must not use its storage this early. See www/theme.js.
  if (location.protocol === "file:") addEventListener("DOMContentLoaded", store);
  else store();
}

/**
 * Runs in the page. Waits after each frame that draws text on a canvas. Without a GPU, 60 such frames per second take a
 * whole core, and every command from the test has to wait for one.
 */
function limitFrameRate() {
  const [request, pending, canvas] = [requestAnimationFrame, new Set(), CanvasRenderingContext2D.prototype];
  let [lastId, restsUntil] = [0, 0];
  const { fillText } = canvas;
  canvas.fillText = function (...all) {
    restsUntil = performance.now() + 40;
    fillText.apply(this, all);
  };
  window.requestAnimationFrame = (callback) => {
    const id = ++lastId;
    pending.add(id);
    const frame = (time) => pending.delete(id) && callback(time);
    const rest = restsUntil - performance.now();
    if (rest > 0) setTimeout(request, rest, frame);
    else request(frame);
    return id;
  };
  window.cancelAnimationFrame = (id) => pending.delete(id);
}

/**
 * Opens a tab that holds both wasm modules, and returns it. While it's open, other tabs of its profile reuse the code
 * that has been compiled so far, which halves the cost of a page load.
 */
export async function keepCompiled(profile) {
  const tab = await profile.newPage();
  await tab.goto(new URL("www/icon.svg", url).href);
  await tab.evaluate(async () => {
    window.modules = await Promise.all(["page", "engine"].map((name) => WebAssembly.compileStreaming(fetch(`../${name}_bg.wasm`))));
  });
  return tab;
}

/** The options that Playwright can set for one page. The others apply to a whole profile. */
const PAGE_OPTIONS = ["viewport", "reducedMotion", "colorScheme"];

/** Runs in the page. Returns whether nothing is stored, and no tab or worker has a session open. */
async function isEmpty() {
  const [databases, { held }] = await Promise.all([indexedDB.databases(), navigator.locks.query()]);
  return databases.length + held.length + localStorage.length === 0;
}

/** Erases the shared profile's storage. Returns `false` if that didn't work, because a closed page can still be saving. */
async function eraseStorage() {
  const devtools = await wasmTab.context().newCDPSession(wasmTab);
  await devtools.send("Storage.clearDataForOrigin", { origin: new URL(url).origin, storageTypes: "all" });
  await devtools.detach();
  return wasmTab.evaluate(isEmpty);
}

/** Opens a page in the profile that tests share, after erasing its storage or else replacing the profile. */
async function inSharedProfile({ viewport, ...media }) {
  if (wasmTab && !(await eraseStorage())) {
    await wasmTab.context().close();
    wasmTab = undefined;
  }
  wasmTab ??= await keepCompiled(await browser.newContext());
  const page = await wasmTab.context().newPage();
  if (viewport) await page.setViewportSize(viewport);
  await page.emulateMedia(media);
  return page;
}

/** Closes every page and profile that a test has opened. */
async function closePages() {
  const opened = browser.contexts().flatMap((profile) => (profile === wasmTab?.context() ? profile.pages() : profile));
  for (const it of opened) if (it !== wasmTab) await it.close();
}

/**
 * Opens the page with empty storage and passes it to `check`. An uncaught exception, a console error, or a
 * missing file fails the test even if `check` passes.
 *
 * Options:
 * - `path`: appended to the page's URL. The default is the sandbox.
 * - `front`: opens the home page instead of the sandbox.
 * - `detail`: the initial level of detail. The default is Expert. `null` is a real first visit.
 * - `allow`: errors that the test expects.
 * - `ownProfile`: uses a new browser profile. Set it if the test changes more of the profile than its storage.
 * - `everyFrame`: doesn't limit the frame rate.
 * - Everything else is passed to Playwright (`viewport`, `reducedMotion`, `colorScheme`, and so on).
 *
 * @param {(page: import("playwright-core").Page) => Promise<void>} check
 * @param {{ path?: string, front?: boolean, allow?: RegExp[], detail?: string | null, ownProfile?: boolean, everyFrame?: boolean } &
 * import("playwright-core").BrowserContextOptions} [options]
 */
export async function withPage(check, { path = "", front = false, allow = [], detail = "Expert", ownProfile = false, everyFrame = false, ...context } = {}) {
  clearTimeout(closing);
  if (!browser?.isConnected()) browser = await chromium.launch({ executablePath, args });
  const address = new URL(path, url);
  const isOurPage = address.origin + address.pathname === url;
  const canShare = isOurPage && !ownProfile && Object.keys(context).every((it) => PAGE_OPTIONS.includes(it));
  const page = canShare ? await inSharedProfile(context) : await (await browser.newContext(context)).newPage();
  const setsDetail = detail && (await page.context().addInitScript(startAt, detail));
  try {
    if (!everyFrame) await page.addInitScript(limitFrameRate);
    const complaints = [];
    const complain = (text) => allow.some((pattern) => pattern.test(text)) || complaints.push(text);
    page.on("pageerror", (error) => complain(`uncaught: ${error.message}`));
    page.on("console", (message) => message.type() === "error" && complain(`console: ${message.text()} (${message.location().url})`));
    page.on("response", (answer) => answer.status() >= 400 && complain(`${answer.status()}: ${answer.url()}`));
    if (!address.search && !front) address.search = "?sandbox";
    await page.goto(address.href);
    // Until the app has replaced the static HTML, nothing listens for clicks, keys, or drops.
    await page.locator(".arriving").waitFor({ state: "detached" });
    await check(page);
    assert.deepEqual(complaints, [], "the page complained");
  } finally {
    await setsDetail?.dispose();
    await closePages();
    closing = setTimeout(() => {
      browser.close();
      browser = wasmTab = undefined;
    }, BETWEEN_TESTS_MS);
  }
}

/**
 * Like `withPage`, without the shortcuts that would distort a benchmark.
 *
 * @type {typeof withPage}
 */
export const withPageToMeasure = (check, options) => withPage(check, { ...options, ownProfile: true, everyFrame: true });

/**
 * Waits until `read` returns `expected`. The page may need another turn of the event loop to show the effect of a key
 * or click.
 *
 * @param {() => Promise<unknown>} read
 * @param {unknown} expected
 */
export async function becomes(read, expected) {
  const until = Date.now() + 5_000;
  let seen = await read();
  while (!isDeepStrictEqual(seen, expected) && Date.now() < until) {
    await new Promise((resolve) => setTimeout(resolve, 50));
    seen = await read();
  }
  assert.deepEqual(seen, expected);
}
