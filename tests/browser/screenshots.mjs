// Takes the manual's screenshots and the README's animation: `cargo xtask screenshots`. The argument is the folder to write them to.

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import UPNG from "upng-js";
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

// It's outside the manual, because every release file contains that.
const ANIMATION = new URL("../../.github/failover.png", import.meta.url);
const MAX_ANIMATION_BYTES = 2_000_000;

/** Records a leader's crash, its bar, and a rerun with the suggested setting, as an animated PNG. */
async function recordFailover(page) {
  const frames = [];
  const delays = [];
  const show = async (milliseconds) => {
    await shown(page);
    frames.push(UPNG.toRGBA8(UPNG.decode(await page.screenshot()))[0]);
    delays.push(milliseconds);
  };
  const play = async (count, seconds) => {
    for (let frame = 0; frame < count; frame += 1) {
      await page.evaluate((span) => window.terrarium.advance(span), seconds);
      await show(200);
    }
  };
  const click = async (button) => {
    await button.hover();
    await show(900);
    await button.click();
    await page.mouse.move(0, 0);
  };

  await opened(page);
  await play(8, 0.15);
  await click(page.getByRole("button", { name: "Crash broker 2" }));
  await page.locator(".drawer").waitFor();
  await play(20, 0.6);
  await page.getByText("took over orders-0").first().waitFor();
  await show(3_000);

  await click(page.locator(".drawer").getByRole("button", { name: /^Try \d/ }).first());
  await page.getByText("Trade-off:").waitFor();
  await show(5_000);

  const image = Buffer.from(UPNG.encode(frames, viewport.width, viewport.height, 256, delays));
  if (image.length > MAX_ANIMATION_BYTES) throw new Error(`the animation is too large: ${image.length} bytes`);
  await writeFile(ANIMATION, image);
}

await withPage(recordFailover, { path: "?sandbox&seed=1", detail: "Simple", viewport, reducedMotion: "reduce" });
