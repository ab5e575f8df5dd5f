// Shared harness for the browser tests. Opens the served page in a fresh Chromium profile and fails on any unexpected
// error.
//
// `cargo xtask test --only browser` sets the two environment variables. To run one file against `cargo xtask serve`:
//
//     TERRARIUM_URL=http://127.0.0.1:8080/ CHROME_PATH=/usr/bin/chromium node --test tests/browser/smoke.test.mjs

import assert from "node:assert/strict";
import { test } from "node:test";
import { isDeepStrictEqual } from "node:util";
import { chromium } from "playwright-core";

const { TERRARIUM_URL: url, CHROME_PATH: executablePath } = process.env;
assert.ok(url && executablePath, "run this through `cargo xtask test --only browser`, or set the variables above");

/** Declares a test that the default tier skips. The test runs with `--full`, and whenever you run its file by hand. */
export const fullTier = process.env.TERRARIUM_TIER === "default" ? test.skip : test;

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
  // Validate each wasm function when it first runs. Most never do.
  "--js-flags=--wasm-lazy-validation",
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
 * Opens the page in a fresh browser profile and passes it to `check`. An uncaught exception, a console error, or a
 * missing file fails the test even if `check` passes.
 *
 * Options:
 * - `path`: appended to the page's URL. The default is the sandbox.
 * - `front`: opens the home page instead of the sandbox.
 * - `detail`: the initial level of detail. The default, Expert, opens every panel. `null` is a real first visit.
 * - `allow`: errors that the test expects.
 * - Everything else is passed to Playwright (`viewport`, `reducedMotion`, `colorScheme`, and so on).
 *
 * @param {(page: import("playwright-core").Page) => Promise<void>} check
 * @param {{ path?: string, front?: boolean, allow?: RegExp[], detail?: string | null } &
 * import("playwright-core").BrowserContextOptions} [options]
 */
export async function withPage(check, { path = "", front = false, allow = [], detail = "Expert", ...context } = {}) {
  clearTimeout(closing);
  if (!browser?.isConnected()) browser = await chromium.launch({ executablePath, args });
  const visit = await browser.newContext(context);
  try {
    if (detail) await visit.addInitScript(startAt, detail);
    const page = await visit.newPage();
    const complaints = [];
    const complain = (text) => allow.some((pattern) => pattern.test(text)) || complaints.push(text);
    page.on("pageerror", (error) => complain(`uncaught: ${error.message}`));
    page.on("console", (message) => message.type() === "error" && complain(`console: ${message.text()} (${message.location().url})`));
    page.on("response", (answer) => answer.status() >= 400 && complain(`${answer.status()}: ${answer.url()}`));
    const address = new URL(path, url);
    if (!address.search && !front) address.search = "?sandbox";
    await page.goto(address.href);
    // Until the app has replaced the static HTML, nothing listens for clicks, keys, or drops.
    await page.locator(".arriving").waitFor({ state: "detached" });
    await check(page);
    assert.deepEqual(complaints, [], "the page complained");
  } finally {
    await visit.close();
    closing = setTimeout(() => {
      browser.close();
      browser = undefined;
    }, BETWEEN_TESTS_MS);
  }
}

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
