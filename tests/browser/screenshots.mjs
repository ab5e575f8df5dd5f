// Takes the screenshots in the manual: `cargo xtask screenshots`. The argument is the folder to write them to.

import { join } from "node:path";
import { withPage } from "./harness.mjs";
import { opened, openTab, pausedAfter, shown, toExplanation } from "./terrarium.mjs";

/** @typedef {import("playwright-core").Page} Page */

const folder = process.argv[2];
const viewport = { width: 1280, height: 720 };

/** @param {Page} page @param {number} count */
async function playSteps(page, count) {
  await opened(page);
  for (let step = 0; step < count; step += 1) {
    await page.locator(".next-step").click();
    await shown(page);
  }
}

/** @param {Page} page @param {string} command */
async function type(page, command) {
  await page.getByLabel("Command line").fill(command);
  await page.getByLabel("Command line").press("Enter");
  await page.waitForTimeout(2_500);
}

/** @type {Record<string, [Parameters<typeof withPage>[1], (page: Page) => Promise<unknown>]>} */
const SHOTS = {
  sandbox: [
    { path: "?sandbox&seed=1", detail: "Simple", viewport: { width: 1440, height: 900 } },
    async (page) => {
      await opened(page);
      await page.getByRole("button", { name: "Crash broker 2" }).click();
      await page.locator(".drawer").waitFor();
      await pausedAfter(page, 12);
      await page.getByText("took over orders-0").first().waitFor();
    },
  ],
  lesson: [{ path: "?lesson=3.1", detail: "Simple" }, (page) => toExplanation(page)],
  terminal: [
    { path: "?sandbox&seed=1&tab=terminal", detail: "Simple" },
    async (page) => {
      await pausedAfter(page, 1);
      const describe = "kafka-topics.sh --describe --topic orders";
      for (const command of [describe, "crash broker 2", "run 15s", describe]) await type(page, command);
    },
  ],
  expert: [
    { path: "?sandbox&seed=1", viewport: { width: 1440, height: 900 } },
    async (page) => {
      await pausedAfter(page, 1);
      await openTab(page, "Events", "Messages");
      await page.getByRole("button", { name: /^Produce v\d+ request/ }).last().click();
    },
  ],
  presenter: [
    { path: "?scenario=group-eager", detail: "Simple", colorScheme: "dark" },
    async (page) => {
      await playSteps(page, 3);
      await page.keyboard.press("f");
    },
  ],
};

for (const [name, [options, prepare]] of Object.entries(SHOTS)) {
  await withPage(async (page) => {
    await prepare(page);
    await page.mouse.move(0, 0);
    await shown(page);
    await page.screenshot({ path: join(folder, `${name}.png`) });
  }, { viewport, reducedMotion: "reduce", ...options });
}
